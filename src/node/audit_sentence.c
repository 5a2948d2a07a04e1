#include "node/audit_sentence.h"

#include "base/words.h"
#include "chat/messages/deletions.h"

static bool is_leaving(const struct audit_entry *entry)
{
    return entry->kind == EVENT_MEMBER_REMOVED && sender_id_equal(&entry->by, &entry->account);
}

/* The kind's sentence (chat/kinds.h), unless the subject's role or a detail calls for another. */
static const char *find_sentence(const struct audit_entry *entry, bool is_bot)
{
    static const char *const ways[WAYS] = {AUDIT_("%1$s signed in with a password (%2$s)"),
                                           AUDIT_("%1$s signed in through the provider (%2$s)"),
                                           AUDIT_("%1$s signed in through the proxy (%2$s)")};
    static const char *const tokens[ACCESS_LEVELS] = {
        [ACCESS_READ] = AUDIT_("%1$s made a token that reads: %2$s"),
        [ACCESS_WRITE] = AUDIT_("%1$s made a token that reads and posts: %2$s"),
        [ACCESS_FULL] = AUDIT_("%1$s made a token with full access: %2$s")};
    enum event_kind kind = entry->kind;
    bool is_admin = entry->role == ROLE_ADMIN, is_new = kind == EVENT_ACCOUNT_CREATED;
    if (is_new && sender_id_equal(&entry->by, &entry->account))
        return is_admin ? AUDIT_("%s joined as an administrator") : AUDIT_("%s joined");
    if (kind == EVENT_GUEST_CREATED && sender_id_equal(&entry->by, &entry->account))
        return AUDIT_("%s joined as a guest");
    if (is_bot && is_new) return AUDIT_("%1$s added the bot %2$s");
    if (is_bot && kind == EVENT_ACCOUNT_DEACTIVATED) return AUDIT_("%1$s removed the bot %2$s");
    if (is_admin && is_new) return AUDIT_("%1$s added %2$s as an administrator");
    if (is_admin && kind == EVENT_ROLE_SET) return AUDIT_("%1$s made %2$s an administrator");
    if (is_admin && kind == EVENT_INVITATION_MADE)
        return AUDIT_("%s made an invitation for an administrator");
    if (kind == EVENT_ROOM_RETENTION_SET && entry->retention_s == RETENTION_DEFAULT)
        return AUDIT_("%1$s set %2$s to keep messages as long as the chat");
    if (entry->is_undoing) return AUDIT_("%1$s took %2$s out of the bin");
    if (is_leaving(entry)) return AUDIT_("%1$s left %2$s");
    if (entry->token[0] != '\0') return tokens[entry->access];
    if (entry->settings[0] != '\0') return AUDIT_("%1$s changed the shared settings: %2$s");
    return entry->client[0] != '\0' ? ways[entry->way] : event_kinds[kind].audit_words;
}

static void add_detail(struct buf *out, const struct audit_entry *entry, uint8_t language)
{
    buf_add(out, slice_from(entry->settings));
    buf_add(out, slice_from(entry->item));
    buf_add(out, slice_from(entry->token));
    if (entry->kind == EVENT_SIGN_IN_RULE_SET) buf_add(out, slice_from(rule_names[entry->rule]));
    if (entry->kind == EVENT_ROOM_RETENTION_SET || entry->kind == EVENT_RETENTION_SET)
        retention_add_words(out, entry->retention_s, language);
}

/* The values are the sender, then the subject, the room and the detail, if the entry has them. */
void audit_add_sentence(struct buf *out, const struct audit_entry *entry,
                        const struct audit_names *names, uint8_t language)
{
    struct word values[4] = {WORD_TEXT(names->by)};
    size_t count = 1;
    LOCAL_BUF(detail, RESPONSE_MAX);
    LOCAL_BUF(act, RESPONSE_MAX);
    buf_add(&detail, names->client);
    add_detail(&detail, entry, language);
    if (detail.len == 0 && event_kinds[entry->kind].subject != SUBJECT_ROOM && !is_leaving(entry))
        values[count++] = WORD_TEXT(names->subject);
    if (names->room.len > 0) values[count++] = WORD_TEXT(names->room);
    values[count++] = WORD_TEXT(buf_slice(&detail));
    bool is_invited = names->inviter.len > 0;
    words_add(is_invited ? &act : out, false, tr(language, find_sentence(entry, names->is_bot)),
              values, count);
    if (!is_invited) return;
    /* Translators: %1$s is a whole line of the audit log, such as "ola joined as a guest". */
    words_text(out, tr(language, "%1$s, invited by %2$s"), WORD_TEXT(buf_slice(&act)),
               WORD_TEXT(names->inviter));
}

#include "node/domain/access_log.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "chat/event.h"

/* Sessions and links do not survive a restore. The end of an unknown credential is logged, because
 * the table may be some events old. */
static bool takes_access(const struct event *event, const struct accounts *before)
{
    enum event_kind kind = event->kind;
    if (kind == EVENT_MEMBER_REMOVED || kind == EVENT_ROOM_DELETED) return true;
    if (!is_account_kind(kind)) return false;
    const struct account *account = accounts_find(before, &event->account);
    if (kind == EVENT_TOKEN_SET)
        return account != NULL && account_first(account, CREDENTIAL_TOKEN) != NULL;
    if (kind == EVENT_PASSWORD_SET || kind == EVENT_RESET_LINK_MADE)
        return account != NULL && account->proof_number != 0;
    if (kind == EVENT_CREDENTIAL_ENDED) {
        uint64_t number = 0;
        (void)slice_to_u64(event->body, &number);
        const struct credential *ended =
            account == NULL ? NULL : account_credential(account, number);
        return ended == NULL || ended->kind == CREDENTIAL_TOKEN;
    }
    /* An activation shows that a deactivation is not to be repeated. */
    return kind == EVENT_ACCOUNT_DEACTIVATED || kind == EVENT_ACCOUNT_ACTIVATED ||
           kind == EVENT_ACCOUNT_ERASED || general_kind(kind) == EVENT_ROLE_SET ||
           kind == EVENT_PROVIDER_REFUSED || kind == EVENT_FACTOR_SET ||
           kind == EVENT_FACTOR_ENDED || kind == EVENT_SIGN_IN_RULE_SET;
}

void access_log_event(const struct event *event, const struct accounts *before)
{
    char room[LOG_LINE_MAX / 2];
    if (!takes_access(event, before)) return;
    LOCAL_BUF(facts, LOG_LINE_MAX);
    buf_add(&facts, event_kinds[event->kind].type);
    if (event->kind != EVENT_ROOM_DELETED) buf_add(&facts, slice_of(" account="));
    if (event->kind == EVENT_MEMBER_REMOVED) buf_add(&facts, event->body);
    if (is_account_kind(event->kind))
        buf_add_hex(&facts, &event->account, sizeof event->account);
    else
        buf_printf(&facts, " room=%s", log_quote(room, sizeof room, event->room));
    if (event->kind == EVENT_ROLE_SET || event->kind == EVENT_SIGN_IN_RULE_SET)
        buf_printf(&facts, " %s=%.*s", event->kind == EVENT_ROLE_SET ? "role" : "rule",
                   (int)event->body.len, event->body.at);
    buf_printf(&facts, " number=%" PRIu64 " at=", event->number);
    clock_add_rfc3339(&facts, event->at_ms, false);
    log_each("access changed", "event=%.*s", (int)facts.len, facts.at);
}

void access_log_entry(const struct audit_entry *entry)
{
    char room[LOG_LINE_MAX / 2];
    LOCAL_BUF(facts, LOG_LINE_MAX);
    buf_add(&facts, event_kinds[entry->kind].type);
    buf_add(&facts, slice_of(" by="));
    buf_add_hex(&facts, &entry->by, sizeof entry->by);
    if (!sender_id_equal(&entry->account, &(struct sender_id){{0}})) {
        buf_add(&facts, slice_of(" account="));
        buf_add_hex(&facts, &entry->account, sizeof entry->account);
    }
    if (entry->room[0] != '\0')
        buf_printf(&facts, " room=%s", log_quote(room, sizeof room, slice_from(entry->room)));
    if (entry->client[0] != '\0') buf_printf(&facts, " way=%s", way_names[entry->way]);
    buf_printf(&facts, " number=%" PRIu64 " at=", entry->number);
    clock_add_rfc3339(&facts, entry->at_ms, false);
    log_each("audit", "event=%.*s", (int)facts.len, facts.at);
}

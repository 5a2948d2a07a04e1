#include "store/audit.h"

#include "base/text.h"
#include "chat/body.h"
#include "store/read_all.h"

static int read_names(struct audit_entry *entry, struct event_reader *reader, struct event event)
{
    struct command_id id;
    uint64_t number;
    command_id_own(&id, &event.id, &event.sender_id, slice_of(""));
    int rv = event_reader_command(reader, &id, &number);
    if (rv == 0) rv = event_reader_get(reader, number, &event, NULL);
    if (rv == 0 && event.kind == EVENT_SETTINGS_NAMED)
        text_copy(entry->settings, sizeof entry->settings, event.body);
    return rv == ERR_NOT_FOUND ? 0 : rv;
}

void audit_entry_of(struct audit_entry *entry, const struct event *event)
{
    struct account_body body = {.role = ROLE_MEMBER};
    enum event_kind kind = event->kind;
    if (is_account_kind(kind)) (void)account_body_read(&body, kind, event->body); /* or erased */
    *entry = (struct audit_entry){.number = event->number,
                                  .at_ms = event->at_ms,
                                  .kind = kind,
                                  .by = event->sender_id,
                                  .account = event->account,
                                  .role = kind == EVENT_INVITATION_MADE ? body.credential.role
                                                                        : body.role,
                                  .rule = body.rule,
                                  .access = body.access,
                                  .inviter = body.inviter,
                                  .way = body.credential.way};
    memcpy(entry->client, body.credential.client, sizeof entry->client);
    if (is_item_kind(kind)) text_copy(entry->item, sizeof entry->item, body.text);
    if (event->room.len > 0) memcpy(entry->room, event->room.at, event->room.len);
    if (kind == EVENT_PURGE_BEGAN || kind == EVENT_MEMBERS_ADDED)
        (void)slice_to_bytes(event->body, &entry->account, sizeof entry->account);
    if (kind == EVENT_RETENTION_SET || kind == EVENT_ROOM_RETENTION_SET)
        (void)retention_read(&entry->retention_s, event->body);
    entry->is_undoing = kind == EVENT_ROOM_BINNED && slice_is(event->body, "no");
    if (kind == EVENT_NAMED_TOKEN_MADE) text_copy(entry->token, sizeof entry->token, body.text);
    if (kind != EVENT_SETTINGS_NAMED) return;
    entry->kind = EVENT_SETTINGS_SHARED;
    text_copy(entry->settings, sizeof entry->settings, event->body);
}

static bool hide_token_name(void *owner, const struct event *event, struct slice bytes)
{
    struct audit_entry *entry = owner;
    (void)bytes;
    if (event->is_erased) entry->token[0] = '\0';
    return false;
}

int audit_entry_read(struct audit_entry *entry, struct event_reader *reader, uint64_t number)
{
    struct event event, message;
    int rv = event_reader_get(reader, number, &event, NULL);
    if (rv != 0) return rv;
    enum event_kind kind = event.kind;
    audit_entry_of(entry, &event);
    if (kind == EVENT_SETTINGS_SHARED) return read_names(entry, reader, event);
    if (kind == EVENT_NAMED_TOKEN_MADE) /* unlike event_reader_get, this hides erased people's */
        return event_reader_from(reader, number, 1, hide_token_name, entry);
    if (kind != EVENT_MESSAGE_REMOVED) return 0;
    rv = event_reader_get(reader, event.about, &message, NULL);
    if (rv == 0) entry->account = message.sender_id;
    return rv;
}

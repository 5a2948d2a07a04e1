#include "chat/rescue/overruling.h"

#include "base/checksum.h"
#include "base/hash_table.h"
#include "chat/body.h"
#include "chat/rescue/rescue_kinds.h"
#include "chat/schedules/schedules.h"

struct target_row {
    struct target target;
    uint64_t number;
    UT_hash_handle hh;
};

/* Ignores variation selectors, as changes_find_reaction does. */
static uint64_t hash_of_emoji(struct slice emoji)
{
    LOCAL_BUF(plain, REACTION_BYTES_MAX);
    while (emoji.len > 0) {
        if (slice_take(&emoji, "\xef\xb8\x8f")) continue;
        buf_add_char(&plain, emoji.at[0]);
        emoji = slice_skip(emoji, 1);
    }
    return hash_fnv1a(buf_slice(&plain));
}

struct target target_of(const struct event *event, uint64_t birth)
{
    enum event_kind shared = rescue_rules[event->kind].target;
    struct target target = {
        .kind = shared != 0 ? shared : event->kind, .birth = birth, .about = event->about};
    struct slice unsigned_body = slice_skip(event->body, 1);
    if (!is_roomless_kind(event->kind)) target.room = room_id_of(event->room);
    if (is_account_kind(event->kind)) target.who = event->account;
    if (is_item_kind(event->kind)) target.detail = hash_fnv1a(event->body);
    switch ((int)event->kind) {
    case EVENT_MEMBER_REMOVED:
    case EVENT_PURGE_BEGAN:
        (void)slice_to_bytes(event->body, &target.who, sizeof target.who);
        break;
    case EVENT_MANAGER_SET:
        (void)slice_to_bytes(unsigned_body, &target.who, sizeof target.who);
        break;
    case EVENT_THREAD_FOLLOWED:
    case EVENT_VOTE_SET:
    case EVENT_LATER_SET: target.who = event->sender_id; break;
    case EVENT_ROOM_MARKED:
    case EVENT_REACTION_CHANGED:
        target.who = event->sender_id;
        target.detail = hash_of_emoji(unsigned_body);
        break;
    case EVENT_REACTION_REMOVED: target.detail = hash_of_emoji(event->body); break;
    case EVENT_SCHEDULE_SET:
    case EVENT_SCHEDULE_DONE:
    case EVENT_SCHEDULE_ENDED:
        target.kind = EVENT_SCHEDULE_SET;
        target.detail = schedule_changed_by(event);
        break;
    case EVENT_MESSAGES_EXPIRED: target.about = 0; break;
    default: break;
    }
    return target;
}

void targets_set(struct targets *targets, struct target target, uint64_t number)
{
    struct target_row *row;
    HASH_FIND(hh, targets->rows, &target, sizeof target, row);
    if (row == NULL) {
        row = mem_new(sizeof *row);
        row->target = target;
        HASH_ADD(hh, targets->rows, target, sizeof target, row);
    }
    row->number = number;
}

void targets_add(struct targets *targets, const struct event *event, uint64_t birth)
{
    if (is_message(event)) return;
    struct target target = target_of(event, birth);
    if (event->kind == EVENT_MEMBERS_ADDED) {
        struct id_list people;
        (void)id_list_read(&people, event->body);
        for (size_t i = 0; i < people.count; i++) {
            target.who = people.ids[i];
            targets_set(targets, target, event->number);
        }
        return;
    }
    targets_set(targets, target, event->number);
    if (event->kind != EVENT_MEMBER_REMOVED) return;
    target.kind = EVENT_MANAGER_SET; /* it also ends an appointment */
    targets_set(targets, target, event->number);
}

uint64_t targets_last(const struct targets *targets, struct target target)
{
    const struct target_row *row;
    HASH_FIND(hh, targets->rows, &target, sizeof target, row);
    return row == NULL ? 0 : row->number;
}

void targets_close(struct targets *targets)
{
    struct target_row *row = targets->rows;
    HASH_CLEAR(hh, targets->rows);
    while (row != NULL) {
        struct target_row *next = row->hh.next;
        mem_free(row);
        row = next;
    }
}

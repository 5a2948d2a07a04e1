/* Keeps the messages of a backup, and reads them as the chat shows them. A backup may have texts
 * that the sweeper had yet to delete, so this file also applies purges. Only events say what has
 * expired, because the date of the backup may be wrong. */
#include "base/mem.h"
#include "export/leaving.h"

enum { TS_AHEAD_MAX_US = 60 * 1000 * 1000 };

struct leaving_row {
    uint64_t offset;      /* of the event in the spool */
    uint32_t len;         /* 0 = it is not kept */
    uint32_t first, last; /* numbers in the list of a message's changes and replies; 0 = none */
    uint32_t next;        /* in such a list */
};

static int keep(struct leaving *leaving, uint32_t number, struct spool_item *item,
                const struct shared *bytes)
{
    int rv = spool_store(&leaving->spool, item, shared_slice(bytes), &leaving->errmsg);
    leaving->rows[number] = (struct leaving_row){.offset = item->offset, .len = item->len};
    return rv;
}

int leaving_take(void *owner, const struct event *event, struct shared *bytes)
{
    struct leaving *leaving = owner;
    uint32_t number = (uint32_t)event->number;
    struct sender_id purged;
    struct leaving_row *rows = leaving->rows =
        mem_room(leaving->rows, number, &leaving->rows_size, sizeof *rows);
    rows[0] = rows[number] = (struct leaving_row){.len = 0};
    if (!folder_goes_on(leaving)) return leaving->failure;
    if (event->kind == EVENT_PURGE_BEGAN && slice_to_bytes(event->body, &purged, sizeof purged))
        *table_at(&leaving->purges, sender_key(&purged)) = number;
    bool is_for_record = event->kind == EVENT_PICTURE_SET || event->kind == EVENT_SESSION_BEGAN ||
                         event->kind == EVENT_SCHEDULE_SET;
    if (is_for_record && leaving->login != NULL)
        return keep(leaving, number, &(struct spool_item){.order = number}, bytes);
    if (event->room.len == 0 || (room_is_private(event->room) && !leaving->takes_private)) return 0;
    if (is_reacting_kind(event->kind) && event->sender.len > 0)
        *table_at(&leaving->reactors, sender_key(&event->sender_id)) = number;
    if (event->kind == EVENT_ROOM_DESCRIBED)
        *table_at(&leaving->descriptions, event->room) = number;
    uint64_t *room = table_at(&leaving->rooms, event->room);
    if (*room == 0) *room = number;
    struct spool_item item = {.at_us = (event->at_ms - event->at_ms % DAY_IN_MS) * 1000,
                              .room = (uint32_t)*room,
                              .order = number};
    if (event->kind == EVENT_ROOM_DELETED) *room = 0; /* a new room may get its name */
    int rv = keep(leaving, number, &item, bytes);
    if (is_message(event)) (void)spool_add(&leaving->spool, item);
    uint64_t about = is_change(event) ? event->about : event->thread;
    if (about == 0 || about >= number) return rv;
    *(rows[about].first == 0 ? &rows[about].first : &rows[rows[about].last].next) = number;
    rows[about].last = number;
    return rv;
}

bool leaving_load(struct leaving *leaving, uint64_t number, struct event *event)
{
    struct slice bytes;
    const struct leaving_row *row = &leaving->rows[number <= leaving->chat.number ? number : 0];
    struct spool_item item = {.offset = row->offset, .len = row->len};
    if (row->len == 0 || leaving->failure != 0) return false;
    leaving->failure = spool_load(&leaving->spool, &item, &bytes, &leaving->errmsg);
    if (leaving->failure == 0) leaving->failure = event_decode(event, bytes, &leaving->errmsg);
    if (leaving->failure != 0) return false;
    /* After a wrong date each ts stays ahead (chat/messages/slack_ts.h), but importers take it for
     * the time. */
    if (event->version >= FORMAT_TS && event->ts_offset > TS_AHEAD_MAX_US)
        event->ts_offset = number % 1000;
    return true;
}

bool leaving_read(void *owner, uint64_t number, struct event *message)
{
    struct leaving *leaving = owner;
    if (!leaving_load(leaving, number, message)) return false;
    const struct chat_room *room = chat_find_room(&leaving->chat, message->room);
    assert(room != NULL); /* the aggregate keeps deleted rooms too */
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    return !room_state_hides(&state, message);
}

uint64_t leaving_count_replies(struct leaving *leaving, uint64_t thread, uint64_t end)
{
    const struct leaving_row *rows = leaving->rows;
    struct event event;
    uint64_t count = 0;
    for (uint32_t at = rows[thread].first; at < end && leaving_load(leaving, at, &event);
         at = rows[at].next)
        count += is_message(&event);
    return count;
}

bool leaving_is_purged(const struct leaving *leaving, const struct event *event)
{
    return event->number < table_get(&leaving->purges, sender_key(&event->sender_id));
}

/* Takes over the reference to `changed`. */
static void replace(struct buf *value, struct shared *changed)
{
    buf_reset(value);
    buf_add(value, shared_slice(changed));
    shared_unref(changed);
}

/* NOLINTNEXTLINE(misc-no-recursion): one level, for the replies */
bool leaving_changes(struct leaving *leaving, const struct event *message, struct buf *value)
{
    const struct leaving_row *rows = leaving->rows;
    struct changes changes;
    struct event event;
    bool is_doomed = leaving_is_purged(leaving, message);
    for (uint32_t at = rows[message->number].first; leaving_load(leaving, at, &event);
         at = rows[at].next) {
        LOCAL_BUF(of_reply, value->max);
        if ((is_message(&event) || is_reacting_kind(event.kind)) &&
            subject_excludes(leaving, &event.sender_id))
            continue;
        if (is_change(&event))
            replace(value, changes_apply(buf_slice(value), &event));
        else if (message->thread == 0 && leaving_changes(leaving, &event, &of_reply))
            replace(value, changes_apply_to_thread(buf_slice(value), &event));
        /* As in store/sweep.c, an edit saves a message that a purge of release 0.3.0 missed. */
        if (event.kind == EVENT_MESSAGE_EDITED && leaving->chat.deletions.purges_count == 0)
            is_doomed &= leaving_is_purged(leaving, &event);
    }
    event = (struct event){.kind = EVENT_MESSAGE_REMOVED};
    if (is_doomed || message->is_erased) replace(value, changes_apply(buf_slice(value), &event));
    return changes_read(&changes, buf_slice(value)) &&
           (!changes.is_removed || changes.replies_count > 0);
}

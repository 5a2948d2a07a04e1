/* Makes the placeholder for a damaged message (mend.h). Any of the damaged bytes may be wrong, so
 * all that it says comes from the derived tables and from other events. It leaves its room in the
 * same state as the message did, so that the later events still continue the history.
 */
#include "chat/messages/changes.h"
#include "chat/messages/slack_ts.h"
#include "store/event_store_internal.h"
#include "store/times.h"

/* Finds the key of the row that points to the event. Reads the whole table if there is none. */
static bool find_key(MDB_txn *txn, MDB_dbi table, uint64_t number, MDB_val *key)
{
    MDB_cursor *cursor = NULL;
    MDB_val data;
    uint64_t found = 0;
    int rv = mdb_cursor_open(txn, table, &cursor);
    while (rv == 0 && found != number && (rv = mdb_cursor_get(cursor, key, &data, MDB_NEXT)) == 0)
        rv = number_of(&data, &found);
    mdb_cursor_close(cursor);
    return rv == 0;
}

/* A reply is listed at its thread's first message, until a removal names that thread. */
static void find_thread(const struct event_store *store, MDB_txn *txn, struct event *message,
                        bool is_removed)
{
    struct changes changes;
    struct event later;
    for (uint64_t at = message->number + 1; is_removed && at <= store->marks.number; at++) {
        if (event_get(store, txn, at, &later, NULL) != 0 || later.kind != EVENT_MESSAGE_REMOVED ||
            later.about != message->number)
            continue;
        message->thread = later.thread;
        return;
    }
    for (uint64_t seq = message->seq - 1; seq > 0 && message->thread == 0; seq--) {
        uint64_t first = stream_row_read(store, txn, message->room, seq, &changes);
        if (first == 0) continue;
        uint32_t place = changes_replies_before(&changes, message->number);
        if (place == changes_replies_before(&changes, message->number + 1)) continue;
        message->thread = first;
        message->sender_id = changes_reply(&changes, place).sender_id;
    }
}

static bool get_message(const struct event_store *store, MDB_txn *txn, struct slice room,
                        uint64_t seq, struct event *message)
{
    struct changes changes;
    uint64_t number = stream_row_read(store, txn, room, seq, &changes);
    return event_get(store, txn, number, message, NULL) == 0;
}

/* A removal hides whether a reply was also sent to its room. Most are not. */
static bool seems_only_in_thread(const struct event_store *store, MDB_txn *txn, struct slice room,
                                 uint64_t seq)
{
    struct changes changes;
    struct event message = {.room = room, .seq = seq};
    message.number = stream_row_read(store, txn, room, seq, &changes);
    if (message.number == 0) return false;
    if (changes.is_removed) find_thread(store, txn, &message, true);
    return changes.is_only_in_thread || message.thread != 0;
}

/* Returns the room's time before the damaged message `seq`, or 0 if that is unknown. Replies in
 * threads leave it as it is, so the first sound message after them has it. */
static int64_t room_ms_before(const struct event_store *store, MDB_txn *txn, struct slice name,
                              uint64_t seq)
{
    struct chat_room room;
    struct event next;
    for (; seems_only_in_thread(store, txn, name, seq); seq++) {
        if (room_get(store, txn, name, &room) == 0 && room.seq == seq) return room.last_at_ms;
        if (get_message(store, txn, name, seq + 1, &next)) return next.previous_at_ms;
    }
    return 0;
}

/* Finds the state that the message has left its room in. The time is 0 if that is unknown. */
static struct chat_room room_after(const struct event_store *store, MDB_txn *txn,
                                   const struct event *message)
{
    struct chat_room room;
    struct event next;
    if (room_get(store, txn, message->room, &room) == 0 && room.seq == message->seq) return room;
    if (!get_message(store, txn, message->room, message->seq + 1, &next))
        return (struct chat_room){.last_at_ms =
                                      room_ms_before(store, txn, message->room, message->seq + 1),
                                  .last_sender_id = sender_id_unknown()};
    return (struct chat_room){.last_at_ms = next.previous_at_ms,
                              .last_sender_id = next.run > 0 ? next.sender_id : message->sender_id,
                              .run = next.run > 0 ? next.run - 1 : RUN_MAX - 1};
}

/* Returns the latest time that the event can have, according to the events after it. */
static int64_t latest_ms(const struct event_store *store, MDB_txn *txn, uint64_t number,
                         struct slice set_backs)
{
    struct event next;
    uint64_t at = number + 1;
    while (at <= store->marks.number && event_get(store, txn, at, &next, NULL) != 0)
        at++;
    int64_t ms = at <= store->marks.number ? next.at_ms : store->marks.at_ms;
    for (struct set_back back; set_backs_pop(&set_backs, &back);)
        if (back.number > number && back.number <= at) ms = back.from_ms;
    return ms;
}

/* Sets the times, the version and the heading. */
static void place(const struct event_store *store, MDB_txn *txn, struct event *message,
                  const struct changes *changes)
{
    struct event before = {.number = 0}, other;
    for (uint64_t number = message->number - 1; number > 0 && before.number == 0; number--)
        if (event_get(store, txn, number, &other, NULL) == 0) before = other;
    if (before.number == 0 && event_get(store, txn, message->number + 1, &other, NULL) == 0)
        before.version = other.version;
    if (get_message(store, txn, message->room, message->seq - 1, &other))
        message->previous_at_ms = is_only_in_thread(&other) ? other.previous_at_ms : other.at_ms;

    struct chat_room room = room_after(store, txn, message);
    struct slice set_backs;
    (void)set_backs_get(store, txn, &set_backs);
    /* A reply may have left the room's time as it was, also at a date that has been set back. */
    bool has_time = !changes->is_only_in_thread && room.last_at_ms >= before.at_ms &&
                    room.last_at_ms <= latest_ms(store, txn, message->number, set_backs);
    message->at_ms = has_time ? room.last_at_ms : before.at_ms;
    for (struct set_back back; set_backs_pop(&set_backs, &back);)
        if (back.number == message->number + 1) message->at_ms = back.from_ms;
    message->is_broadcast = has_time && message->thread != 0;
    message->sender_id = room.last_sender_id;
    message->run = room.run;
    if (message->number == store->marks.number) {
        message->at_ms = store->marks.at_ms;
        message->digest = store->marks.digest;
    }
    if (message->thread != 0) message->version = FORMAT_NAMED_VERSION;
    if (before.version > FORMAT_NAMED_VERSION) message->version = before.version;
    message->salt.is_set = message->version != 0;
    ts_assign(message, ts_lowest(ts_after(&before), before.at_ms, message->at_ms));
}

int placeholders_follow(const struct event_store *store, MDB_txn *txn, const struct event *copy)
{
    struct event before = *copy, next;
    int rv = 0;
    while (rv == 0 && event_get(store, txn, before.number + 1, &next, NULL) == 0 &&
           next.is_unreadable && next.at_ms < copy->at_ms) {
        next.at_ms = copy->at_ms;
        next.is_broadcast = false; /* its room's time has turned out not to be its own */
        next.ts_offset = 0;
        ts_assign(&next, ts_after(&before));
        struct shared *bytes = event_encode(&next);
        rv = event_replace(store, txn, next.number, shared_slice(bytes));
        shared_unref(bytes);
        before = next;
    }
    return rv;
}

int placeholder_make(const struct event_store *store, MDB_txn *txn, uint64_t number,
                     struct event *message)
{
    MDB_val key = {0}, id = {0};
    struct changes changes;
    struct event edit;
    if (!find_key(txn, store->streams, number, &key)) return ERR_UNREADABLE;
    if (key.mv_size <= 1 + 8 || key.mv_size > STREAM_KEY_MAX) return ERR_DATA;
    *message = (struct event){.kind = EVENT_MESSAGE_SENT,
                              .is_unreadable = true,
                              .number = number,
                              .room = slice_make(key.mv_data, key.mv_size - 1 - 8),
                              .seq = stream_key_seq(&key),
                              .sender = slice_of("Unknown"),
                              .sender_id = sender_id_unknown(),
                              .body = slice_of("This message is unreadable."),
                              .digest = digest_unknown()};
    if (!find_key(txn, store->commands, number, &id) || id.mv_size != sizeof message->id ||
        message->seq == 0 || message->seq > number ||
        stream_row_read(store, txn, message->room, message->seq, &changes) != number)
        return ERR_DATA;
    memcpy(&message->id, id.mv_data, sizeof message->id);
    if (changes.edits_count > 0 &&
        event_get(store, txn, changes_edit(&changes, 0), &edit, NULL) == 0)
        message->sender_id = edit.sender_id;
    find_thread(store, txn, message, changes.is_removed);
    place(store, txn, message, &changes);
    return 0;
}

#include "cluster/recovery/node_leftovers.h"

#include <inttypes.h>

#include "base/log.h"
#include "chat/rescue/overruling.h"
#include "chat/rooms/room.h"
#include "cluster/node_state.h"
#include "store/read_all.h"

enum { TICK_EVENTS = 1000, AGE_EVERY_MS = 10 * 1000 };

/* ---- for people ---- */

bool node_rescue_leftover(const struct node *node, size_t place, struct rescue_leftover *leftover)
{
    const struct leftovers *left = &node->rescuing.file.left;
    if (place >= left->count) return false;
    *leftover = (struct rescue_leftover){left->all[place].event, left->all[place].why};
    return true;
}

int node_rescue_dismiss(struct node *node, size_t *count, struct errmsg *errmsg)
{
    struct rescuing *rescuing = &node->rescuing;
    struct rescue_file rest = rescuing->file;
    rest.left.count = 0;
    *count = rescuing->file.left.count;
    if (*count == 0 && rescuing->flaw == NULL) return 0;
    int rv = rescue_file_save(&rest, node_data_path(node), errmsg);
    if (rv != 0) return rv;
    log_warn("the rest of a rescue is dismissed", "events=%zu", *count);
    leftovers_close(&rescuing->file.left);
    rescuing->flaw = NULL;
    if (rest.parts_count == 0)
        node_healing(node, HEALING_RESCUE, HEALING_DONE, "The rest was dismissed.");
    return 0;
}

/* ---- erasure ---- */

typedef bool (*erases_fn)(const void *reason, const struct leftover *leftover);

/* Returns true if it has replaced the bytes. */
static bool erase_if(struct leftover *leftover, erases_fn erases, const void *reason)
{
    const struct event *event = &leftover->event;
    if (event->is_erased || !is_erasable(event) || !erases(reason, leftover)) return false;
    struct shared *erased = event_erase(event);
    shared_unref(leftover->bytes);
    leftover->bytes = erased;
    (void)event_decode(&leftover->event, shared_slice(erased), NULL);
    return true;
}

static void erase_all(struct rescuing *rescuing, erases_fn erases, const void *reason)
{
    struct rescue_file *file = &rescuing->file;
    for (size_t i = 0; i < file->left.count; i++)
        rescuing->is_unsaved |= erase_if(&file->left.all[i], erases, reason);
}

static bool is_in_room(const struct leftover *leftover, struct slice room)
{
    struct room_id id = room_id_of(room);
    return !is_roomless_kind(leftover->event.kind) && memcmp(&id, &leftover->room, sizeof id) == 0;
}

/* ---- later events ---- */

struct sweep {
    struct rescuing *rescuing;
    struct event_reader *reader;
    const struct event *later;
    struct event removed; /* by `later`; its number is 0 if there is none */
};

static bool is_same(const struct event *one, const struct event *other)
{
    return command_id_equal(&one->id, &other->id) && one->kind == other->kind &&
           sender_id_equal(&one->sender_id, &other->sender_id);
}

static bool is_deleted(const void *reason, const struct leftover *leftover)
{
    const struct sweep *sweep = reason;
    const struct event *later = sweep->later, *event = &leftover->event;
    if (later->number <= leftover->fork) return false;
    if (is_removal(later))
        return later->about == leftover->subject ||
               (sweep->removed.number != 0 && is_same(&sweep->removed, event));
    if (later->kind == EVENT_ROOM_DELETED) return is_in_room(leftover, later->room);
    struct sender_id who = target_of(later, 0).who;
    if (!is_account_kind(event->kind)) return sender_id_equal(&who, &event->sender_id);
    return later->kind == EVENT_ACCOUNT_ERASED && sender_id_equal(&who, &event->account);
}

/* Has another node sent the lost event, or found that its longer lost part has undone it? */
static bool settles(const struct event *later, const struct event *lost)
{
    return is_same(later, lost) ||
           (later->kind == EVENT_RESCUE_SKIPPED && command_id_equal(&later->id, &lost->id));
}

static bool follow_event(void *owner, const struct event *later, struct slice bytes)
{
    struct sweep *sweep = owner;
    struct rescuing *rescuing = sweep->rescuing;
    struct leftovers *left = &rescuing->file.left;
    (void)bytes;
    sweep->later = later;
    if (!is_removal(later) ||
        event_reader_get(sweep->reader, later->about, &sweep->removed, NULL) != 0)
        sweep->removed.number = 0;
    if (is_removal(later) || later->kind == EVENT_ROOM_DELETED ||
        later->kind == EVENT_PURGE_BEGAN || later->kind == EVENT_ACCOUNT_ERASED)
        erase_all(rescuing, is_deleted, sweep);
    for (size_t i = left->count; i > 0; i--) {
        if (!settles(later, &left->all[i - 1].event)) continue;
        leftovers_remove(left, i - 1);
        rescuing->is_unsaved = true;
    }
    rescuing->swept = later->number;
    return true;
}

static uint64_t lowest_fork(const struct rescue_file *file)
{
    uint64_t fork = UINT64_MAX;
    for (size_t i = 0; i < file->left.count; i++)
        if (file->left.all[i].fork < fork) fork = file->left.all[i].fork;
    return fork;
}

static void follow_history(struct node *node)
{
    struct rescuing *rescuing = &node->rescuing;
    struct sweep sweep = {.rescuing = rescuing};
    if (rescuing->swept == 0) rescuing->swept = lowest_fork(&rescuing->file);
    if (rescuing->swept >= node->guard.durable) return;
    if (event_reader_once(&sweep.reader, node->options.store, NULL) != 0) return;
    /* After an error, a later tick goes on, when the event is mended. */
    (void)event_reader_from(sweep.reader, rescuing->swept + 1, TICK_EVENTS, follow_event, &sweep);
    event_reader_close(sweep.reader);
}

/* ---- retention times ---- */

/* The rescue may have made the room under another name. */
static struct room_state state_of(const struct chat *chat, const struct leftover *leftover)
{
    const struct chat_room *room = chat_find_room(chat, leftover->event.room);
    if (!is_in_room(leftover, leftover->event.room)) {
        room = chat->rooms;
        while (room != NULL && !is_in_room(leftover, chat_room_name(room)))
            room = room->hh.next;
    }
    return room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
}

static bool has_expired(const void *reason, const struct leftover *leftover)
{
    const struct node *node = reason;
    const struct chat *chat = node->options.chat;
    const struct event *event = &leftover->event;
    if (!is_message(event) && !is_change(event)) return false;
    struct room_state state = state_of(chat, leftover);
    uint32_t kept_s = retention_in(state.retention_s, chat->deletions.retention_s);
    return (leftover->subject != 0 && leftover->subject <= state.gone_number) ||
           retention_is_over(kept_s, event->at_ms, trusted_date_now(node->clocks.date));
}

/* Does nothing while a part is still to be sent. That soon ends, and may add leftovers. */
void node_leftovers_tick(struct node *node, uint64_t now_ms)
{
    struct rescuing *rescuing = &node->rescuing;
    const struct rescue_file *file = &rescuing->file;
    if (file->parts_count > 0 || file->left.count == 0) return;
    follow_history(node);
    if (is_due(&rescuing->aged_ms, now_ms, AGE_EVERY_MS)) erase_all(rescuing, has_expired, node);
}

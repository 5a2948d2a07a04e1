#include "cluster/recovery/node_leftovers.h"

#include <inttypes.h>

#include "base/log.h"
#include "chat/body.h"
#include "chat/rescue/overruling.h"
#include "chat/rooms/room.h"
#include "cluster/node_state.h"
#include "store/read_all.h"

enum { TICK_EVENTS = 1000, AGE_EVERY_MS = 10 * 1000 };

/* ---- acts ---- */

/* Returns the key of the act that the event belongs to. Its kind is that of the main event. */
static struct target act_of(const struct event *event)
{
    enum event_kind kind = general_kind(event->kind);
    if (is_message(event) || is_edit_kind(kind))
        return (struct target){.kind = EVENT_MESSAGE_SENT,
                               .about = is_message(event) ? event->number : event->about,
                               .who = event->sender_id};
    if (kind == EVENT_SETTINGS_SHARED || kind == EVENT_SETTINGS_NAMED)
        return (struct target){.kind = EVENT_SETTINGS_NAMED};
    if (event->kind == EVENT_LOGIN_SET || kind == EVENT_TOKEN_SET || kind == EVENT_ALL_EVENTS_SET)
        kind = EVENT_ACCOUNT_CREATED;
    if (kind == EVENT_FORMER_LOGIN_SET) kind = EVENT_LOGIN_SET;
    return (struct target){.kind = kind, .who = event->account};
}

static bool is_detail(const struct targets *acts, const struct event *event)
{
    struct id_list people = {.count = 0};
    struct target act = act_of(event);
    if (event->kind == EVENT_ROOM_CREATED) (void)id_list_read(&people, event->body);
    for (size_t i = 0; i < people.count; i++) /* a conversation with a lost account */
        if (targets_last(acts,
                         (struct target){.kind = EVENT_ACCOUNT_CREATED, .who = people.ids[i]}))
            return true;
    return act.kind != general_kind(event->kind) && targets_last(acts, act) != 0;
}

size_t node_leftovers_count(struct node *node)
{
    struct leftovers *left = &node->rescuing.file.left;
    struct targets acts = {NULL};
    if (left->acts != 0) return left->acts;
    for (size_t i = 0; i < left->count; i++) {
        const struct event *event = &left->all[i].event;
        struct target act = act_of(event);
        if (act.kind == general_kind(event->kind)) targets_set(&acts, act, event->number);
    }
    for (size_t i = 0; i < left->count; i++) {
        left->all[i].is_detail = is_detail(&acts, &left->all[i].event);
        left->acts += !left->all[i].is_detail;
    }
    targets_close(&acts);
    return left->acts;
}

/* ---- for people ---- */

bool node_rescue_leftover(const struct node *node, size_t place, struct rescue_leftover *leftover)
{
    const struct leftovers *left = &node->rescuing.file.left;
    if (place >= left->count) return false;
    const struct leftover *one = &left->all[place];
    *leftover = (struct rescue_leftover){one->event, one->why, one->is_detail};
    return true;
}

int node_rescue_dismiss(struct node *node, size_t *count, struct errmsg *errmsg)
{
    struct rescuing *rescuing = &node->rescuing;
    struct rescue_file rest = rescuing->file;
    rest.left.count = 0;
    *count = node_leftovers_count(node);
    if (*count == 0 && rescuing->flaw == NULL) return 0;
    int rv = rescue_file_save(&rest, node_data_path(node), errmsg);
    if (rv != 0) return rv;
    log_warn("the rest of a rescue is dismissed", "changes=%zu", *count);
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

bool node_rescue_prepare(struct node *node)
{
    const struct rescuing *rescuing = &node->rescuing;
    if (rescuing->file.left.count == 0) return true;
    if (rescuing->file.parts_count > 0 || !node->raft_is_open) return false;
    follow_history(node);
    (void)node_leftovers_count(node);
    return rescuing->swept >= node->guard.durable;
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

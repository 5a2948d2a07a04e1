#include "node/worker/page_markers.h"

#include <sys/param.h>

#include <utlist.h>

#include "base/mem.h"
#include "node/worker/web_thread.h"
#include "pages/sidebar/badges.h"

/* ---- what this thread's readers have seen ---- */

static void send_marker_msg(const struct page_markers *markers, const struct sender_id *sender_id,
                            bool has_name, const struct room_key *room, uint64_t seq)
{
    struct marker_msg *msg = mem_new(sizeof *msg);
    *msg = (struct marker_msg){.msg.kind = MSG_MARKER,
                               .sender_id = *sender_id,
                               .has_name = has_name,
                               .room = *room,
                               .seq = seq};
    web_thread_to_domain(markers->thread, &msg->msg);
}

static void send_position(const struct page_markers *markers, struct reading *reading)
{
    const struct session *session = reading->live->session;
    if (reading->seen <= reading->told) return;
    reading->told = reading->seen;
    send_marker_msg(markers, &session->principal.id, session->principal.name_len > 0,
                    &reading->room, reading->seen);
}

void page_markers_tell(struct page_markers *markers)
{
    struct reading *reading;
    DL_FOREACH(markers->all, reading) {
        send_position(markers, reading);
    }
}

void page_markers_seen(struct reading *reading, uint64_t seq)
{
    if (seq > reading->seen) reading->seen = seq;
}

uint64_t page_markers_up_to(const struct page_markers *markers, const struct session *session,
                            const struct room_key *room)
{
    return markers_up_to(&markers->view, &session->principal.id, room);
}

void page_markers_raise(const struct page_markers *markers, const struct session *session,
                        const struct room_key *room, uint64_t position)
{
    send_marker_msg(markers, &session->principal.id, session->principal.name_len > 0, room,
                    position);
}

void page_markers_keep_name(const struct page_markers *markers, const struct session *session)
{
    /* A thread without pages learns `applied` only from reports, but the projections at once. */
    const struct web_thread *thread = markers->thread;
    uint64_t last = MAX(thread->applied, thread->projections.number), ways[NAME_WAYS];
    name_ways(ways, session_name(session), slice_of(""));
    for (size_t i = 0; i < NAME_WAYS; i++) {
        struct room_key marker = marker_of_name(ways[i]);
        if (ways[i] != 0) page_markers_raise(markers, session, &marker, last + 1);
    }
}

struct heir {
    const struct page_markers *markers;
    const struct sender_id *sender_id;
};

static void hand_over(void *owner, const struct room_key *room, uint64_t seq)
{
    const struct heir *heir = owner;
    send_marker_msg(heir->markers, heir->sender_id, true, room, seq);
}

bool page_markers_hand_over(struct page_markers *markers, const struct sender_id *before,
                            const struct sender_id *sender_id)
{
    struct heir heir = {markers, sender_id};
    bool is_new = markers_sum(&markers->view, sender_id) == 0;
    return markers_ahead(&markers->view, before, sender_id, hand_over, &heir) > 0 && is_new;
}

/* ---- what they have seen elsewhere ---- */

static void cancel_due(struct page_markers *markers, struct reading *reading)
{
    if (!reading->is_due) return;
    reading->is_due = false;
    DL_DELETE2(markers->due, reading, prev_due, next_due);
}

static void on_idle(uv_idle_t *idle)
{
    struct page_markers *markers = idle->data;
    for (int i = 0; i < MARKER_PAGES_PER_TURN && markers->due != NULL; i++) {
        struct live *live = markers->due->live; /* live_inform may free it */
        bool is_only_counts = markers->due->is_only_counts;
        cancel_due(markers, markers->due);
        if (!is_only_counts || !badges_send(live)) live_inform(live, PAGE_LISTS, NULL);
    }
    if (markers->due == NULL) uv_idle_stop(idle);
}

void page_markers_recount(struct page_markers *markers, struct reading *reading)
{
    if (reading->is_due) return;
    reading->is_due = reading->is_only_counts = true;
    DL_APPEND2(markers->due, reading, prev_due, next_due);
    uv_idle_start(&markers->idle, on_idle);
}

void page_markers_refresh(struct page_markers *markers, struct reading *reading)
{
    page_markers_recount(markers, reading);
    reading->is_only_counts = false;
}

/* Both buckets are sorted by the key with which each record begins. */
static void compare_buckets(struct slice before, struct slice after, marker_fn take, void *owner)
{
    enum { KEY_SIZE = sizeof(struct sender_id) + sizeof(struct room_key) };
    while (before.len > 0 || after.len > 0) {
        int order = before.len == 0  ? 1
                    : after.len == 0 ? -1
                                     : memcmp(before.at, after.at, KEY_SIZE);
        const char *key = order < 0 ? before.at : after.at;
        struct marker_change change = {
            .before = order <= 0 ? little_load(before.at + KEY_SIZE, 8) : 0,
            .after = order >= 0 ? little_load(after.at + KEY_SIZE, 8) : 0};
        if (order <= 0) before = slice_skip(before, READ_RECORD_SIZE);
        if (order >= 0) after = slice_skip(after, READ_RECORD_SIZE);
        if (change.before == change.after) continue;
        memcpy(&change.person, key, sizeof change.person);
        memcpy(&change.marker, key + sizeof change.person, sizeof change.marker);
        take(owner, &change);
    }
}

void page_markers_take(struct page_markers *markers, const struct markers_msg *msg, marker_fn take,
                       void *owner)
{
    for (size_t i = 0; i < msg->count; i++) {
        struct shared **bucket = &markers->view.buckets[msg->changes[i].bucket], *before = *bucket;
        *bucket = msg->changes[i].records;
        compare_buckets(shared_slice_or_empty(before), shared_slice_or_empty(*bucket), take, owner);
        shared_unref(before);
    }
}

/* ---- pages come and go ---- */

void page_markers_add(struct page_markers *markers, struct reading *reading, struct live *live)
{
    *reading = (struct reading){.live = live};
    if (live->route->room_len > 0) reading->room = room_key_of(route_room(live->route));
    DL_APPEND(markers->all, reading);
}

void page_markers_remove(struct page_markers *markers, struct reading *reading)
{
    send_position(markers, reading);
    cancel_due(markers, reading);
    DL_DELETE(markers->all, reading);
}

void page_markers_init(struct page_markers *markers, struct web_thread *thread)
{
    *markers = (struct page_markers){.thread = thread};
    uv_idle_init(&thread->loop, &markers->idle);
    markers->idle.data = markers;
}

void page_markers_stop(struct page_markers *markers)
{
    uv_close((uv_handle_t *)&markers->idle, NULL);
}

void page_markers_close(struct page_markers *markers)
{
    shared_unref_all(markers->view.buckets, READ_BUCKETS);
}

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *room)
{
    return markers_up_to(reader->owner, reader->id, room);
}

struct inbox_reader page_markers_inbox(const struct page_markers *markers,
                                       const struct sender_id *id)
{
    struct inbox_reader reader = {.projections = &markers->thread->projections,
                                  .accounts = markers->thread->accounts,
                                  .id = id,
                                  .position = position_of,
                                  .owner = &markers->view};
    inbox_open(&reader);
    return reader;
}

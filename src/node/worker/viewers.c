#include "node/worker/viewers.h"

#include <stdlib.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/hash_table.h"
#include "base/mem.h"
#include "cluster/gossip/presence.h"
#include "node/worker/page_frames.h"
#include "node/worker/page_markers.h"
#include "node/worker/page_requests.h"
#include "node/worker/rooms.h"
#include "node/worker/sessions.h"
#include "node/worker/summaries.h"
#include "pages/pages.h"
#include "pages/people/person.h"
#include "pages/sidebar/notices.h"
#include "pages/visitor.h"

struct viewer {
    uint64_t id;
    struct live *live;
    struct viewers *viewers;
    struct room_access *access; /* NULL if it shows no room, or is not open yet */
    struct room_waiter waiter;
    bool is_queued;           /* waits in viewers->queued */
    bool is_held;             /* waits for the event reader->seen */
    bool is_present;          /* the domain thread counts this person as present */
    bool is_active;           /* and as active */
    struct later *wake;       /* the timer of host_wake, or NULL */
    struct later *refresh;    /* the timer of host_refresh_at, or NULL */
    int64_t refresh_ms;       /* its wall time */
    int64_t opened_ms;        /* wall time */
    uint64_t typed_ms;        /* when the last PRESENCE_TYPING was sent; 0 = never */
    struct sender_id present; /* the id that was sent with PRESENCE_ENTER */
    struct reading reading;
    struct watcher watcher;
    uint64_t lists;             /* viewers->lists when it was last told */
    uint64_t online;            /* and viewers->online */
    uint64_t texts;             /* the projections' number then */
    struct viewer *next, *prev; /* in viewers->all */
    struct viewer *next_queued, *prev_queued;
    UT_hash_handle hh; /* by id */
};

struct viewers {
    struct web_thread *thread;
    struct page_host host;
    struct viewer *by_id, *all, *queued;
    struct page_markers markers;
    struct viewer *to_tell; /* the next view that needs the newest lists; NULL = none */
    bool tells_again;       /* the lists have changed again: start over afterwards */
    uint64_t counted_ms;    /* loop time of the last viewers_counts */
    uint64_t lists;         /* counts the calls of viewers_lists */
    uint64_t online;        /* counts the calls of viewers_online */
    uint64_t invalidations; /* their count in the last overview */
    uint64_t texts;         /* no text was edited or removed after this event */
    struct summaries summaries;
    struct buf notices;       /* events that may notify, oldest first; a struct shared * each */
    struct viewer *to_notify; /* the next view for the first of them; NULL = it has not begun */
    size_t queued_count;
    uint64_t last_id;
    unsigned joins_in_turn;
    uint64_t join_ns;          /* time to open a view, smoothed */
    uv_idle_t idle;            /* active while views or notices wait */
    struct buf scratch, words; /* see struct live_host */
    uint64_t turn_ms;          /* loop time of the turn that joins_in_turn counts */
};

enum {
    LISTS_PER_TURN = 16,   /* views that get new lists in one turn of the loop */
    FRESH_MS = 60 * 1000,  /* a view gets no notice of what was older when it opened */
    CHECKS_PER_TURN = 256, /* views that are checked for news, or for a notice, in one turn */
    PAGES_PER_REST = 1000, /* for each such number of views, counts skip one report */
    RESTS_MAX = 2,
    REFRESH_MAX_MS = 60 * 60 * 1000, /* the page then asks for the rest of its time */
    NOTICES_MAX = 1024,   /* events that wait; if more come, the oldest are sent at once */
    TYPING_EVERY_MS = 500 /* between two reports to the domain thread that a person is typing */
};

/* ---- presence ---- */

static void tell_presence(struct viewer *viewer, enum presence_what what)
{
    const struct live *live = viewer->live;
    if (what == PRESENCE_ENTER) viewer->present = live->session->principal.id;
    struct presence_msg *msg = mem_new(sizeof *msg);
    *msg = (struct presence_msg){.msg.kind = MSG_PRESENCE,
                                 .what = what,
                                 .sender_id = viewer->present,
                                 .room_len = live->route->room_len,
                                 .name_len = live->session->principal.name_len};
    memcpy(msg->room, live->route->room, live->route->room_len);
    memcpy(msg->name, live->session->principal.name, live->session->principal.name_len);
    web_thread_to_domain(viewer->viewers->thread, &msg->msg);
}

/* ---- opening ---- */

static bool shows_room(const struct viewer *viewer)
{
    return viewer->live->route->room_len > 0;
}

static struct topic *topic_for(struct viewer *viewer)
{
    struct rooms *rooms = viewer->viewers->thread->rooms;
    struct locale locale = viewer->live->locale;
    if (shows_room(viewer)) return room_topic(rooms, viewer->waiter.room, locale);
    return rooms_page_topic(rooms, viewer->live->route->page, locale);
}

static void opened(struct viewer *viewer)
{
    uint64_t before_ns = clock_ns();
    struct viewers *viewers = viewer->viewers;
    if (shows_room(viewer) ? viewer->live->session->principal.name_len > 0
                           : page_account(viewer->live) != NULL) {
        viewer->is_present = true;
        tell_presence(viewer, PRESENCE_ENTER);
    }
    notices_tell_missed(viewer->live);
    struct channel *channel = viewer->live->channel; /* live_opened may free the live and viewer */
    live_opened(viewer->live, topic_for(viewer));
    if (channel->live != NULL) conn_joined(channel->connection);
    viewers->join_ns += (clock_ns() - before_ns) / 8 - viewers->join_ns / 8;
}

static void on_room_ready(struct room_waiter *waiter, int status)
{
    struct viewer *viewer = CONTAINER_OF(waiter, struct viewer, waiter);
    if (status != 0) {
        live_rejected(viewer->live, "unreadable");
        return;
    }
    opened(viewer);
}

/* The page renders its panel again in a later turn, once for all changes until then. */
static void on_room_change(struct room_waiter *waiter, const struct event *message)
{
    struct viewer *viewer = CONTAINER_OF(waiter, struct viewer, waiter);
    struct live *live = viewer->live;
    if (live->reader->thread == 0 && live->route->panel != PANEL_PINS) return;
    struct room_state state = room_state_of(waiter->room);
    bool is_shown = message == NULL ||
                    (live->reader->thread == 0 ? room_state_has_pin(&state, message->number)
                                               : message->number == live->reader->thread ||
                                                     message->thread == live->reader->thread);
    if (!is_shown) return;
    live->reader->is_panel_stale = true;
    page_markers_refresh(&viewer->viewers->markers, &viewer->reading);
}

static void open_room(struct viewer *viewer)
{
    if (!shows_room(viewer)) {
        opened(viewer);
        return;
    }
    const struct web_thread *thread = viewer->viewers->thread;
    struct slice room = route_room(viewer->live->route);
    if (!accounts_enabled(thread->accounts) || page_card(viewer->live, room) != NULL)
        viewer->access = web_thread_room(thread, &viewer->live->session->principal, room);
    if (viewer->access == NULL)
        live_rejected(viewer->live, "stale"); /* the browser loads the page, and gets 404 */
    else
        rooms_open(viewer->viewers->thread->rooms, &viewer->waiter, viewer->access);
}

static void send_event_wait(const struct viewer *viewer, int kind)
{
    struct web_thread *thread = viewer->viewers->thread;
    struct event_wait *msg = mem_new(sizeof *msg);
    *msg = (struct event_wait){.msg.kind = kind,
                               .view = {.thread = thread, .viewer = viewer->id},
                               .number = viewer->live->reader->seen};
    web_thread_to_domain(thread, &msg->msg);
}

/* Opens the view. A page that comes from another node must not lose messages that it has shown, so
 * it waits until this node has them, too. */
static void open_when_reached(struct viewer *viewer)
{
    struct viewers *viewers = viewer->viewers;
    if (viewer->live->is_patch || viewer->live->reader->seen <= viewers->thread->applied) {
        open_room(viewer);
        return;
    }
    viewer->is_held = true;
    send_event_wait(viewer, MSG_EVENT_WAIT);
}

void viewers_reached(struct viewers *viewers, struct event_wait *msg)
{
    struct viewer *viewer;
    HASH_FIND(hh, viewers->by_id, &msg->view.viewer, sizeof viewer->id, viewer);
    if (viewer == NULL) return;
    viewer->is_held = false;
    viewer->live->reader->behind = !msg->reached;
    open_room(viewer);
}

static void next_turn(struct viewers *viewers)
{
    uint64_t now_ms = uv_now(&viewers->thread->loop);
    if (now_ms == viewers->turn_ms) return;
    viewers->turn_ms = now_ms;
    viewers->joins_in_turn = 0;
}

static void open_queued(struct viewers *viewers)
{
    viewers->joins_in_turn = 0;
    while (viewers->queued != NULL && viewers->joins_in_turn < JOINS_PER_TURN_MAX) {
        struct viewer *viewer = viewers->queued;
        DL_DELETE2(viewers->queued, viewer, prev_queued, next_queued);
        viewers->queued_count--;
        viewer->is_queued = false;
        viewers->joins_in_turn++;
        open_when_reached(viewer);
    }
}

/* The news that no summary follows: the counts of an open cluster's rooms, and the texts on pages
 * without a room. Those come from the store, which has what the projections have. */
static bool has_other_news(const struct viewer *viewer)
{
    const struct viewers *viewers = viewer->viewers;
    return !accounts_enabled(viewers->thread->accounts) || viewer->lists != viewers->lists ||
           (!shows_room(viewer) && viewer->texts < viewers->texts);
}

static void send_lists(struct viewers *viewers)
{
    for (int i = 0, told = 0; i < CHECKS_PER_TURN && told < LISTS_PER_TURN; i++) {
        struct viewer *viewer = viewers->to_tell;
        if (viewer == NULL) break;
        viewers->to_tell = viewer->next; /* live_inform may free the viewer */
        if (viewer->live->state != LIVE_MOUNTED) continue;
        notices_tell_followed(viewer->live, viewers->thread->overview);
        summaries_follow(&viewers->summaries, &viewer->watcher, false);
        if (has_other_news(viewer)) page_markers_refresh(&viewers->markers, &viewer->reading);
        bool has_news = viewer->online != viewers->online;
        if (has_news &&
            (viewer->live->route->panel == PANEL_MEMBERS || person_has_new_state(viewer->live)))
            page_markers_refresh(&viewers->markers, &viewer->reading);
        else if (has_news && visitor_has_new_dots(viewer->live))
            page_markers_recount(&viewers->markers, &viewer->reading);
        viewer->online = viewers->online;
        viewer->lists = viewers->lists;
        viewer->texts = viewers->thread->projections.number;
        told += viewer->reading.is_due;
    }
    if (viewers->to_tell != NULL || !viewers->tells_again) return;
    viewers->tells_again = false;
    viewers->to_tell = viewers->all;
}

static void end_notice(struct viewers *viewers)
{
    struct shared **waiting = (void *)viewers->notices.at;
    size_t rest = viewers->notices.len - sizeof(void *);
    shared_unref(waiting[0]);
    memmove(waiting, waiting + 1, rest);
    buf_truncate(&viewers->notices, rest);
}

/* A notice comes together with its counts. */
static void send_notices(struct viewers *viewers)
{
    struct shared **waiting = (void *)viewers->notices.at;
    struct event event;
    if (viewers->notices.len == 0) return;
    int rv = event_decode(&event, shared_slice(waiting[0]), NULL);
    assert(rv == 0);
    struct room_id room = room_id_of(event.room);
    if (viewers->to_notify == NULL) viewers->to_notify = viewers->all;
    for (int i = 0; i < CHECKS_PER_TURN && viewers->to_notify != NULL; i++) {
        struct viewer *viewer = viewers->to_notify;
        viewers->to_notify = viewer->next;
        if (event.at_ms + FRESH_MS <= viewer->opened_ms) continue;
        if (!summaries_is_for(&viewers->summaries, &viewer->watcher, short_id(&room), &event) ||
            viewer->live->session->principal.name_len == 0)
            continue;
        notices_tell_mention(viewer->live, &event);
        summaries_follow(&viewers->summaries, &viewer->watcher, false);
    }
    if (viewers->to_notify == NULL) end_notice(viewers);
}

static void on_idle(uv_idle_t *idle)
{
    struct viewers *viewers = idle->data;
    open_queued(viewers);
    send_lists(viewers);
    send_notices(viewers);
    if (viewers->queued == NULL && viewers->to_tell == NULL && viewers->notices.len == 0)
        uv_idle_stop(idle);
}

/* The owner of the host's functions is the thread. */
static struct viewers *viewers_of(void *owner)
{
    return ((struct web_thread *)owner)->viewers;
}

static void host_open(void *owner, struct live *live)
{
    struct viewers *viewers = viewers_of(owner);
    struct viewer *viewer = mem_new(sizeof *viewer);
    viewer->id = ++viewers->last_id;
    viewer->live = live;
    viewer->opened_ms = clock_wall_ms();
    viewer->viewers = viewers;
    live->reader->behind = false;
    viewer->waiter.on_ready = on_room_ready;
    viewer->waiter.on_change = on_room_change;
    live->host_data = viewer;
    HASH_ADD(hh, viewers->by_id, id, sizeof viewer->id, viewer);
    DL_APPEND(viewers->all, viewer);
    page_markers_add(&viewers->markers, &viewer->reading, live);
    summaries_add(&viewers->summaries, &viewer->watcher, &viewer->reading);
    viewer->lists = viewers->lists;
    viewer->texts = viewers->thread->projections.number;

    next_turn(viewers);
    if (viewers->queued == NULL && viewers->joins_in_turn < JOINS_PER_TURN_MAX) {
        viewers->joins_in_turn++;
        open_when_reached(viewer);
        return;
    }
    DL_APPEND2(viewers->queued, viewer, prev_queued, next_queued);
    viewers->queued_count++;
    viewer->is_queued = true;
    uv_idle_start(&viewers->idle, on_idle);
}

static void cancel_wake(struct viewer *viewer)
{
    if (viewer->wake != NULL) background_cancel(viewer->wake);
    viewer->wake = NULL;
}

static void host_close(void *owner, struct live *live)
{
    struct viewers *viewers = viewers_of(owner);
    struct viewer *viewer = live->host_data;
    if (viewer == NULL) return;
    live->host_data = NULL;
    if (viewer->is_active) tell_presence(viewer, PRESENCE_IDLE);
    if (viewer->is_present) tell_presence(viewer, PRESENCE_LEAVE);
    if (viewer->is_held) send_event_wait(viewer, MSG_EVENT_WAIT_END);
    if (viewer->is_queued) {
        DL_DELETE2(viewers->queued, viewer, prev_queued, next_queued);
        viewers->queued_count--;
    }
    cancel_wake(viewer);
    if (viewer->refresh != NULL) background_cancel(viewer->refresh);
    summaries_remove(&viewers->summaries, &viewer->watcher);
    page_markers_remove(&viewers->markers, &viewer->reading);
    rooms_leave(viewers->thread->rooms, &viewer->waiter);
    if (viewers->to_tell == viewer) viewers->to_tell = viewer->next;
    bool was_to_notify = viewers->to_notify == viewer;
    if (was_to_notify) viewers->to_notify = viewer->next;
    DL_DELETE(viewers->all, viewer);
    if (was_to_notify && viewers->to_notify == NULL) end_notice(viewers);
    HASH_DEL(viewers->by_id, viewer);
    room_access_unref(viewer->access);
    mem_free(viewer);
}

/* ---- the timer, presence and read markers of a view ---- */

static void on_wake(void *owner)
{
    struct viewer *viewer = owner;
    viewer->wake = NULL;
    live_inform(viewer->live, LIVE_WOKEN, NULL);
}

static void host_wake(void *owner, struct live *live, uint32_t ms)
{
    const struct web_thread *thread = owner;
    struct viewer *viewer = live->host_data;
    cancel_wake(viewer); /* each view has only one timer, so browsers cannot pile them up */
    viewer->wake = background_later(thread->background, ms, on_wake, viewer);
}

static void on_refresh(void *owner)
{
    struct viewer *viewer = owner;
    viewer->refresh = NULL;
    page_markers_refresh(&viewer->viewers->markers, &viewer->reading);
}

static void host_refresh_at(void *owner, const struct live *live, int64_t at_ms)
{
    const struct web_thread *thread = owner;
    struct viewer *viewer = live->host_data;
    if (viewer == NULL || (viewer->refresh != NULL && viewer->refresh_ms <= at_ms)) return;
    int64_t ms = at_ms - clock_wall_ms();
    if (ms > REFRESH_MAX_MS) ms = REFRESH_MAX_MS;
    if (viewer->refresh != NULL) background_cancel(viewer->refresh);
    viewer->refresh_ms = at_ms;
    viewer->refresh =
        background_later(thread->background, ms > 0 ? (uint32_t)ms : 1, on_refresh, viewer);
}

static void host_typing(void *owner, struct live *live)
{
    struct viewer *viewer = live->host_data;
    uint64_t now_ms = uv_now(&((struct web_thread *)owner)->loop);
    bool is_too_soon = viewer->typed_ms != 0 && now_ms - viewer->typed_ms < TYPING_EVERY_MS;
    if (!viewer->is_present || is_too_soon) return;
    viewer->typed_ms = now_ms;
    tell_presence(viewer, PRESENCE_TYPING);
}

static void host_active(void *owner, struct live *live, bool is_active)
{
    struct viewer *viewer = live->host_data;
    (void)owner;
    if (!viewer->is_present || viewer->is_active == is_active || page_account(live) == NULL) return;
    viewer->is_active = is_active;
    tell_presence(viewer, is_active ? PRESENCE_ACTIVE : PRESENCE_IDLE);
}

static enum person_state host_state_of(void *owner, const struct sender_id *id)
{
    const struct report *report = ((const struct web_thread *)owner)->report;
    if (report == NULL) return PERSON_OFFLINE;
    const struct online_person *found = bsearch(
        id, report->online->bytes, report->online->len / sizeof *found, sizeof *found, id_compare);
    if (found == NULL) return PERSON_OFFLINE;
    return found->is_away ? PERSON_AWAY : PERSON_ONLINE;
}

static void host_mark(void *owner, const struct live *live, const struct room_key *room,
                      uint64_t position)
{
    struct viewers *viewers = viewers_of(owner);
    const struct viewer *viewer = live->host_data;
    page_markers_raise(&viewers->markers, live->session, room, position);
    if (viewer != NULL) summaries_mark(&viewers->summaries, &viewer->watcher, room, position);
}

static void host_read(void *owner, struct live *live, uint64_t position)
{
    struct viewer *viewer = live->host_data;
    page_markers_seen(&viewer->reading, position);
    summaries_mark(&viewers_of(owner)->summaries, &viewer->watcher, &viewer->reading.room,
                   position);
}

static const struct my_summary *host_summary(void *owner, const struct live *live)
{
    const struct viewer *viewer = live->host_data;
    if (viewer == NULL) return NULL;
    return summaries_follow(&viewers_of(owner)->summaries, &viewer->watcher, true);
}

static uint64_t host_read_up_to(void *owner, const struct live *live, const struct room_key *room)
{
    return page_markers_up_to(&viewers_of(owner)->markers, live->session, room);
}

static int64_t host_wall_ms(void *owner)
{
    (void)owner;
    return clock_wall_ms();
}

static uint64_t host_now_ms(void *owner)
{
    return uv_now(&((struct web_thread *)owner)->loop);
}

static bool host_has_mail(void *owner)
{
    return web_thread_has_mail(owner);
}

static void host_random(void *owner, void *out, size_t len)
{
    (void)owner;
    crypto_random(out, len);
}

/* ---- for the thread ---- */

bool viewers_are_resting(const struct viewers *viewers)
{
    size_t rests = viewers_count(viewers) / PAGES_PER_REST;
    uint64_t rest_ms = (rests < RESTS_MAX ? rests : RESTS_MAX) * LISTS_EVERY_MS;
    return rests > 0 && viewers->thread->overview->invalidations.count == viewers->invalidations &&
           uv_now(&viewers->thread->loop) - viewers->counted_ms < rest_ms + LISTS_EVERY_MS / 2;
}

/* Only LISTS_PER_TURN views get the lists in one turn of the loop, so that thousands of readers do
 * not block it. New lists wait until every view has got the last ones. */
void viewers_counts(struct viewers *viewers)
{
    const struct overview *overview = viewers->thread->overview;
    viewers->counted_ms = uv_now(&viewers->thread->loop);
    if (overview != NULL && overview->invalidations.count != viewers->invalidations) {
        viewers->invalidations = overview->invalidations.count;
        viewers->texts = overview->number;
    }
    if (viewers->to_tell != NULL) {
        viewers->tells_again = true;
        return;
    }
    viewers->to_tell = viewers->all;
    if (viewers->to_tell != NULL) uv_idle_start(&viewers->idle, on_idle);
}

void viewers_lists(struct viewers *viewers)
{
    viewers->lists++;
    viewers_counts(viewers);
}

void viewers_configure(struct viewers *viewers, const struct config *config)
{
    viewers->host.call_url = config->ui.call_url;
    viewers->host.message_max = config->chat.message_max;
    viewers->host.restrictions = config->chat.restrictions;
    if (viewers_count(viewers) > 0) viewers_lists(viewers);
}

void viewers_online(struct viewers *viewers)
{
    viewers->online++;
}

void viewers_catalog(struct viewers *viewers)
{
    if (summaries_take_catalog(&viewers->summaries)) viewers_counts(viewers);
}

void viewers_rename(struct viewers *viewers)
{
    summaries_outdate(&viewers->summaries, NULL);
    viewers_lists(viewers);
}

void viewers_take_markers(struct viewers *viewers, const struct markers_msg *msg)
{
    page_markers_take(&viewers->markers, msg, summaries_take_marker, &viewers->summaries);
}

size_t viewers_count(const struct viewers *viewers)
{
    return HASH_COUNT(viewers->by_id);
}

uint32_t viewers_backlog_ms(const struct viewers *viewers)
{
    return (uint32_t)(viewers->queued_count * viewers->join_ns / 1000000);
}

struct viewers *viewers_new(struct web_thread *thread)
{
    struct viewers *viewers = mem_new(sizeof *viewers);
    viewers->thread = thread;
    viewers->host = (struct page_host){.live = {.app = &chat_app,
                                                .owner = thread,
                                                .zones = thread->zones,
                                                .scratch = &viewers->scratch,
                                                .words = &viewers->words,
                                                .open = host_open,
                                                .close = host_close,
                                                .wake = host_wake,
                                                .wall_ms = host_wall_ms,
                                                .now_ms = host_now_ms},
                                       .keys = thread->keys,
                                       .node = thread->config->node.name,
                                       .accounts = &thread->accounts,
                                       .catalog = &thread->catalog,
                                       .overview = &thread->overview,
                                       .projections = &thread->projections,
                                       .owner = thread,
                                       .random = host_random,
                                       .has_mail = host_has_mail,
                                       .admit = sessions_admit,
                                       .release = sessions_release,
                                       .typing = host_typing,
                                       .active = host_active,
                                       .state_of = host_state_of,
                                       .refresh_at = host_refresh_at,
                                       .markers = &viewers->markers.view,
                                       .read = host_read,
                                       .summary = host_summary,
                                       .mark = host_mark,
                                       .read_up_to = host_read_up_to};
    page_frames_offer(&viewers->host.live);
    page_requests_offer(&viewers->host);
    buf_init(&viewers->scratch, RESPONSE_MAX);
    buf_init(&viewers->words, HTTP_LINE_MAX);
    uv_idle_init(&thread->loop, &viewers->idle);
    viewers->idle.data = viewers;
    page_markers_init(&viewers->markers, thread);
    viewers->summaries.markers = &viewers->markers;
    buf_init(&viewers->notices, NOTICES_MAX * sizeof(void *));
    return viewers;
}

void viewers_stop(struct viewers *viewers)
{
    uv_close((uv_handle_t *)&viewers->idle, NULL);
    page_markers_stop(&viewers->markers);
}

struct page_markers *viewers_markers(struct viewers *viewers)
{
    return &viewers->markers;
}

void viewers_free(struct viewers *viewers)
{
    assert(viewers->all == NULL);
    while (viewers->notices.len > 0)
        end_notice(viewers);
    buf_close(&viewers->notices);
    summaries_close(&viewers->summaries);
    page_markers_close(&viewers->markers);
    buf_close(&viewers->scratch);
    buf_close(&viewers->words);
    mem_free(viewers);
}

const struct live_host *viewers_host(const struct viewers *viewers)
{
    return &viewers->host.live;
}

/* ---- changes of access, and mentions ---- */

/* The members of a private room may post its announcements once its creator is gone, unless another
 * account is its manager. */
static bool depends_on_managers(const struct viewers *viewers, const struct viewer *viewer,
                                const struct id_list *changed)
{
    struct slice room = route_room(viewer->live->route);
    const struct room_card *card =
        room_is_private(room) ? room_access_card(viewer->access, viewers->thread->catalog) : NULL;
    return card != NULL && card->state.is_announcement &&
           (id_list_has(changed, &card->state.creator) ||
            room_has_lost_creator(viewers->thread->accounts, card));
}

void viewers_check(struct viewers *viewers, const struct id_list *changed)
{
    const struct accounts *accounts = viewers->thread->accounts;
    struct viewer *viewer, *next;
    summaries_outdate(&viewers->summaries, changed);
    DL_FOREACH_SAFE(viewers->all, viewer, next) {
        const struct principal *principal = &viewer->live->session->principal;
        bool lists_members = viewer->live->route->panel == PANEL_MEMBERS;
        if (changed != NULL && !id_list_has(changed, &principal->id) && !lists_members &&
            !depends_on_managers(viewers, viewer, changed) &&
            !person_is_shown(viewer->live, changed))
            continue;
        struct slice room =
            viewer->access == NULL ? slice_of("") : room_access_name(viewer->access);
        if (room.len > 0 && accounts_enabled(accounts) &&
            room_access_card(viewer->access, viewers->thread->catalog) == NULL)
            live_send_away(viewer->live, slice_of("/?e=room_deleted"));
        else if (may_read_room(accounts, principal, room))
            page_markers_refresh(&viewers->markers, &viewer->reading);
        else
            live_send_away(viewer->live, slice_of("/?e=left_room"));
    }
}

void viewers_project(struct viewers *viewers, const struct projections_msg *msg)
{
    summaries_project(&viewers->summaries, msg->changes);
    if (viewers->all == NULL) return;
    for (size_t i = 0; i < msg->count; i++) {
        while (viewers->notices.len == NOTICES_MAX * sizeof(void *))
            send_notices(viewers);
        struct shared *event = shared_ref(msg->events[i]);
        buf_append(&viewers->notices, (const void *)&event, sizeof(void *));
        uv_idle_start(&viewers->idle, on_idle);
    }
}

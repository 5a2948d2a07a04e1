#include "node/worker/viewers.h"

#include <utlist.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/hash_table.h"
#include "base/mem.h"
#include "chat/changes.h"
#include "live/say.h"
#include "node/worker/history_page.h"
#include "node/worker/notices.h"
#include "node/worker/page_markers.h"
#include "node/worker/rooms.h"
#include "node/worker/sessions.h"
#include "node/worker/submit.h"
#include "node/worker/upload_rules.h"
#include "pages/inbox.h"
#include "pages/markup/names.h"
#include "pages/pages.h"
#include "store/find.h"
#include "web/gzip.h"

struct viewer {
    uint64_t id;
    struct live *live;
    struct viewers *viewers;
    struct room_access *access; /* NULL if it shows no room, or is not open yet */
    struct room_waiter waiter;
    uint64_t seen;            /* the view opens after this event is applied; 0 = at once */
    bool is_queued;           /* waits in viewers->queued */
    bool is_held;             /* waits for the event `seen` */
    bool is_present;          /* the domain thread counts this person as present */
    bool is_active;           /* and as active */
    bool behind;              /* opened before `seen` was applied */
    struct later *wake;       /* the timer of host_wake, or NULL */
    uint64_t typed_ms;        /* when the last PRESENCE_TYPING was sent; 0 = never */
    struct sender_id present; /* the id that was sent with PRESENCE_ENTER */
    struct reading reading;
    uint64_t lists, catalog;    /* viewers->lists and the catalog's version when it was last told */
    uint64_t ways[NAME_WAYS];   /* the ways to write this person's name in a mention */
    struct viewer *next, *prev; /* in viewers->all */
    struct viewer *next_queued, *prev_queued;
    UT_hash_handle hh; /* by id */
};

struct viewers {
    struct web_thread *thread;
    struct live_host host;
    struct viewer *by_id, *all, *queued;
    struct page_markers markers;
    struct viewer *to_tell; /* the next view that needs the newest lists; NULL = none */
    bool tells_again;       /* the lists have changed again: start over afterwards */
    uint64_t lists;         /* counts the calls of viewers_lists */
    size_t queued_count;
    uint64_t last_id;
    unsigned joins_in_turn;
    struct gzip_budget gzip_budget;
    uint64_t join_ns;          /* time to open a view, smoothed */
    uv_idle_t idle;            /* active while views are in `queued` or `to_tell` */
    struct buf scratch, words; /* see struct live_host */
    struct live_found found;   /* the same */
    uint64_t turn_ms;          /* loop time of the turn that joins_in_turn counts */
};

/* NULL if the view has gone. */
static struct viewer *viewers_find(struct viewers *viewers, uint64_t id)
{
    struct viewer *viewer;
    HASH_FIND(hh, viewers->by_id, &id, sizeof id, viewer);
    return viewer;
}

enum {
    LISTS_PER_TURN = 16,  /* views that get new lists in one turn of the loop */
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
                                 .room_len = live->address.room_len,
                                 .name_len = live->session->principal.name_len};
    memcpy(msg->room, live->address.room, live->address.room_len);
    memcpy(msg->name, live->session->principal.name, live->session->principal.name_len);
    web_thread_to_domain(viewer->viewers->thread, &msg->msg);
}

/* ---- opening ---- */

static bool shows_room(const struct viewer *viewer)
{
    return viewer->live->address.room_len > 0;
}

static struct topic *topic_for(struct viewer *viewer)
{
    struct rooms *rooms = viewer->viewers->thread->rooms;
    struct zone zone = viewer->live->zone;
    if (shows_room(viewer)) return room_topic(rooms, viewer->waiter.room, zone);
    return rooms_page_topic(rooms, viewer->live->address.page, zone);
}

static void opened(struct viewer *viewer)
{
    uint64_t before_ns = clock_ns();
    struct viewers *viewers = viewer->viewers;
    if (shows_room(viewer) && viewer->live->session->principal.name_len > 0) {
        viewer->is_present = true;
        tell_presence(viewer, PRESENCE_ENTER);
    }
    struct channel *channel = viewer->live->channel; /* live_opened may free the live and viewer */
    live_opened(viewer->live, topic_for(viewer), viewer->behind);
    if (channel->is_joined_once) conn_joined(channel->connection);
    viewers->join_ns += (clock_ns() - before_ns) / 8 - viewers->join_ns / 8;
}

static void on_room_ready(struct room_waiter *waiter, int status)
{
    struct viewer *viewer = (struct viewer *)((char *)waiter - offsetof(struct viewer, waiter));
    if (status != 0) {
        live_rejected(viewer->live, "reload");
        return;
    }
    opened(viewer);
}

/* The page renders its panel again in a later turn, once for all changes until then. */
static void on_room_change(struct room_waiter *waiter, const struct event *message)
{
    struct viewer *viewer = (struct viewer *)((char *)waiter - offsetof(struct viewer, waiter));
    struct live *live = viewer->live;
    if (live->thread == 0 && live->address.panel != PANEL_PINS) return;
    struct room_state state = room_state_of(waiter->room);
    bool is_shown =
        message == NULL ||
        (live->thread == 0 ? room_state_has_pin(&state, message->number)
                           : message->number == live->thread || message->thread == live->thread);
    if (!is_shown) return;
    live->is_panel_stale = true;
    page_markers_refresh(&viewer->viewers->markers, &viewer->reading);
}

struct page_search { /* runs on the pool, and may outlive its view */
    struct viewers *viewers;
    uint64_t viewer;
    struct principal principal;
    struct accounts *accounts; /* both with a reference */
    struct catalog *catalog;
    struct search search;
    struct finding finding;
    struct live_found found;
};

static bool take_found(void *owner, const struct event *message, struct slice bytes)
{
    struct live_found *found = owner;
    (void)bytes;
    found->numbers[found->count++] = message->number;
    return true;
}

static void search_slice(void *owner, struct event_reader *reader, int status)
{
    struct page_search *job = owner;
    job->found.is_searched = status == 0 && event_reader_find_slice(reader, &job->finding) == 0;
    job->found.next = job->finding.before;
}

static void end_search(struct page_search *job, struct viewer *viewer)
{
    if (viewer != NULL) {
        job->viewers->found = job->found;
        opened(viewer);
    }
    accounts_unref(job->accounts);
    catalog_unref(job->catalog);
    mem_free(job);
}

static void on_searched(void *owner);

static void search_on(struct page_search *job, struct viewer *viewer)
{
    struct slice ip = conn_client(viewer->live->channel->connection);
    if (background_search(job->viewers->thread->background, ip, search_slice, on_searched, job) !=
        0)
        end_search(job, viewer);
}

static void on_searched(void *owner)
{
    struct page_search *job = owner;
    struct viewer *viewer = viewers_find(job->viewers, job->viewer);
    if (viewer == NULL || !job->found.is_searched || finding_is_over(&job->finding))
        end_search(job, viewer);
    else
        search_on(job, viewer);
}

/* The page opens with its results, so that it stays as it is when it moves to another node. */
static void open_search(struct viewer *viewer)
{
    const struct live *live = viewer->live;
    const struct web_thread *thread = viewer->viewers->thread;
    struct page_search *job = mem_new(sizeof *job);
    *job = (struct page_search){.viewers = viewer->viewers,
                                .viewer = viewer->id,
                                .principal = live->session->principal,
                                .accounts = accounts_ref(thread->accounts),
                                .catalog = catalog_ref(thread->catalog)};
    if (search_parse(&job->search, live_route_words(&live->address), NULL) != 0) {
        end_search(job, viewer); /* the page shows the reason */
        return;
    }
    search_set_reader(&job->search, &job->principal.id, job->accounts, job->catalog);
    job->search.zone = live->zone;
    job->finding = (struct finding){.principal = &job->principal,
                                    .search = &job->search,
                                    .filter = thread->search_filter,
                                    .before = live->address.before,
                                    .limit = LIVE_FOUND_MAX,
                                    .deadline_ns = clock_ns() + (uint64_t)FIND_WAIT_MS * 1000000,
                                    .on_found = take_found,
                                    .owner = &job->found};
    search_on(job, viewer);
}

static void open_room(struct viewer *viewer)
{
    const struct live_route *address = &viewer->live->address;
    if (live_route_searches(address)) {
        open_search(viewer);
        return;
    }
    if (!shows_room(viewer)) {
        opened(viewer);
        return;
    }
    const struct web_thread *thread = viewer->viewers->thread;
    struct slice room = live_route_room(address);
    if (!accounts_enabled(thread->accounts) || catalog_find(thread->catalog, room) != NULL)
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
    *msg = (struct event_wait){
        .msg.kind = kind, .view = {.thread = thread, .viewer = viewer->id}, .number = viewer->seen};
    web_thread_to_domain(thread, &msg->msg);
}

/* Opens the view. A page that comes from another node must not lose messages that it has shown, so
 * it waits until this node has them, too. */
static void open_when_reached(struct viewer *viewer)
{
    struct viewers *viewers = viewer->viewers;
    if (viewer->seen <= viewers->thread->applied) {
        open_room(viewer);
        return;
    }
    viewer->is_held = true;
    send_event_wait(viewer, MSG_EVENT_WAIT);
}

void viewers_reached(struct viewers *viewers, struct event_wait *msg)
{
    struct viewer *viewer = viewers_find(viewers, msg->view.viewer);
    if (viewer == NULL) return;
    viewer->is_held = false;
    viewer->behind = !msg->reached;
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

/* Pages without a room show more than counts, such as the texts of mentions. */
static bool has_news(const struct viewer *viewer)
{
    const struct catalog *catalog = viewer->viewers->thread->catalog;
    const struct account *account = live_account(viewer->live);
    if (account == NULL || !shows_room(viewer) || viewer->lists != viewer->viewers->lists)
        return true;
    const struct room_card *open = catalog_find(catalog, live_route_room(&viewer->live->address));
    return open == NULL || open->version > viewer->catalog ||
           catalog_has_news(catalog, account, viewer->catalog);
}

static void send_lists(struct viewers *viewers)
{
    struct live_info info = {.kind = LIVE_LISTS};
    for (int i = 0; i < LISTS_PER_TURN && viewers->to_tell != NULL; i++) {
        struct viewer *viewer = viewers->to_tell;
        viewers->to_tell = viewer->next; /* live_inform may free the viewer */
        if (viewer->live->state != LIVE_MOUNTED) continue;
        notices_tell_followed(viewer->live, viewers->thread->overview);
        if (!has_news(viewer)) continue;
        viewer->lists = viewers->lists;
        viewer->catalog = catalog_version(viewers->thread->catalog);
        live_inform(viewer->live, NULL, &info);
    }
    if (viewers->to_tell != NULL || !viewers->tells_again) return;
    viewers->tells_again = false;
    viewers->to_tell = viewers->all;
}

static void on_idle(uv_idle_t *idle)
{
    struct viewers *viewers = idle->data;
    open_queued(viewers);
    send_lists(viewers);
    if (viewers->queued == NULL && viewers->to_tell == NULL) uv_idle_stop(idle);
}

static void host_open(void *owner, struct live *live, uint64_t seen)
{
    struct viewers *viewers = owner;
    struct viewer *viewer = mem_new(sizeof *viewer);
    viewer->id = ++viewers->last_id;
    viewer->live = live;
    viewer->viewers = viewers;
    viewer->seen = seen;
    viewer->waiter.on_ready = on_room_ready;
    viewer->waiter.on_change = on_room_change;
    live->host_data = viewer;
    HASH_ADD(hh, viewers->by_id, id, sizeof viewer->id, viewer);
    DL_APPEND(viewers->all, viewer);
    page_markers_add(&viewers->markers, &viewer->reading, live);
    name_ways(viewer->ways, session_name(live->session),
              slice_from(live->session->principal.login));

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
    struct viewers *viewers = owner;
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
    page_markers_remove(&viewers->markers, &viewer->reading);
    rooms_leave(viewers->thread->rooms, &viewer->waiter);
    if (viewers->to_tell == viewer) viewers->to_tell = viewer->next;
    DL_DELETE(viewers->all, viewer);
    HASH_DEL(viewers->by_id, viewer);
    room_access_unref(viewer->access);
    mem_free(viewer);
}

/* ---- to the browser ---- */

static struct shared *host_frame(void *owner, struct slice payload)
{
    (void)owner;
    return ws_text_frame(payload);
}

static void host_send_frame(void *owner, void *connection, struct shared *frame)
{
    (void)owner;
    conn_send(connection, frame);
}

static void host_send(void *owner, void *connection, struct shared *const pieces[], size_t count)
{
    enum { PIECES_MAX = 8 };
    struct shared *all[PIECES_MAX];
    uint64_t len = 0;
    uint8_t head[WS_HEAD_MAX];
    (void)owner;
    assert(count < PIECES_MAX);
    for (size_t i = 0; i < count; i++) {
        all[i + 1] = pieces[i];
        len += pieces[i]->len;
    }
    size_t head_len = ws_text_head(head, len);
    all[0] = shared_copy(slice_make(head, head_len));
    conn_send_pieces(connection, all, count + 1);
    shared_unref(all[0]);
}

static bool host_send_gzip(void *owner, void *connection, struct shared *const pieces[],
                           size_t count, const struct spans *spans)
{
    struct viewers *viewers = owner;
    LOCAL_BUF(text, GZIP_TEXT_MAX);
    LOCAL_BUF(compressed, GZIP_TEXT_MAX);
    for (size_t i = 0; i < count; i++)
        buf_add(&text, shared_slice(pieces[i]));
    bool is_done =
        !text.overflowed && gzip_add(&compressed, buf_slice(&text), spans, &viewers->gzip_budget,
                                     uv_now(&viewers->thread->loop));
    if (is_done) {
        struct shared *frame = ws_binary_frame(buf_slice(&compressed));
        conn_send(connection, frame);
        shared_unref(frame);
    }
    return is_done;
}

static bool is_too_soon(const struct viewers *viewers, uint64_t *last_ms, uint64_t every_ms)
{
    uint64_t now_ms = uv_now(&viewers->thread->loop);
    if (*last_ms != 0 && now_ms - *last_ms < every_ms) return true;
    *last_ms = now_ms;
    return false;
}

/* ---- commands from pages ---- */

struct dispatched { /* a view's command that waits for its response */
    struct viewers *viewers;
    uint64_t viewer;
    struct live_ref ref;
};

static void on_joined(void *owner, struct command_msg *msg)
{
    (void)owner;
    (void)msg; /* if it has failed, the page still offers to join */
}

/* Somebody who writes in a public room from a page wants it in their sidebar. */
static void join_by_writing(const struct command_msg *msg)
{
    const struct command *sent = &msg->request.command;
    struct room_id room;
    if (msg->response.kind != RESPONSE_ACCEPTED || sent->kind != EVENT_MESSAGE_SENT ||
        msg->principal.kind != PRINCIPAL_ACCOUNT || msg->thread->is_draining ||
        room_is_private(sent->room))
        return;
    room_id_of(&room, sent->room);
    if (account_membership(accounts_find(msg->thread->accounts, &sent->sender_id), &room) != NULL)
        return;
    LOCAL_BUF(body, 2 * sizeof sent->sender_id);
    buf_add_hex(&body, &sent->sender_id, sizeof sent->sender_id);
    struct command join = {
        .kind = EVENT_MEMBERS_ADDED, .room = sent->room, .text = buf_slice(&body)};
    submit(msg->thread, &msg->principal, NULL,
           &(struct submission){.command = join, .on_response = on_joined});
}

static void on_response(void *owner, struct command_msg *msg)
{
    join_by_writing(msg);
    struct dispatched dispatched = *(struct dispatched *)owner;
    mem_free(owner);
    static const enum live_outcome of_response[] = {[RESPONSE_ACCEPTED] = LIVE_ACCEPTED,
                                                    [RESPONSE_REJECTED] = LIVE_REJECTED,
                                                    [RESPONSE_UNKNOWN] = LIVE_UNKNOWN,
                                                    [RESPONSE_SEARCH_AGAIN] = LIVE_UNKNOWN};
    struct viewer *viewer = viewers_find(dispatched.viewers, dispatched.viewer);
    if (viewer == NULL) return; /* the page has gone */
    struct errmsg error_message;
    struct live_info info = {.kind = LIVE_RESPONDED,
                             .command = msg->request.command.kind,
                             .id = msg->request.command.id,
                             .room = msg->request.command.room,
                             .text = msg->request.command.text,
                             .outcome = of_response[msg->response.kind],
                             .rejection = msg->response.rejection,
                             .number = msg->response.number};
    if (info.outcome == LIVE_REJECTED)
        info.error_message = slice_from(submit_explain(&error_message, msg));
    live_inform(viewer->live, dispatched.ref.len == 0 ? NULL : &dispatched.ref, &info);
}

static void host_dispatch(void *owner, struct live *live, const struct live_ref *ref,
                          const struct command *command)
{
    struct viewers *viewers = owner;
    const struct viewer *viewer = live->host_data;
    struct dispatched *dispatched = mem_new(sizeof *dispatched);
    *dispatched = (struct dispatched){.viewers = viewers, .viewer = viewer->id, .ref = *ref};
    submit(viewers->thread, &live->session->principal, live->channel->connection,
           &(struct submission){.command = *command,
                                .has_id = true,
                                .is_for_page = true,
                                .on_response = on_response,
                                .owner = dispatched});
}

static void on_said(void *owner, struct command_msg *msg)
{
    const struct command_response *response = &msg->response;
    struct errmsg error_message;
    struct say_response said = {.wait_ms = SAY_AGAIN_MS, .command = &msg->request.command};
    join_by_writing(msg);
    bool is_rejected = response->kind == RESPONSE_REJECTED;
    if (response->kind == RESPONSE_ACCEPTED) said.number = response->number;
    if (is_rejected && response->rejection == CHAT_TOO_FAST) said.wait_ms = response->wait_ms;
    bool may_pass = response->rejection == CHAT_TOO_FAST || response->rejection == CHAT_BUSY ||
                    response->rejection == CHAT_NO_LEADER;
    if (is_rejected && !may_pass) said.rejected = submit_explain(&error_message, msg);
    if (said.rejected != NULL && msg->request.command.files.len > 0)
        said.code = chat_rejection_code(response->rejection);
    say_responded(owner, &said);
}

static void host_say(void *owner, const struct channel *channel, struct saying *saying,
                     const struct command *command)
{
    struct viewers *viewers = owner;
    submit(viewers->thread, &channel->session.principal, channel->connection,
           &(struct submission){.command = *command,
                                .has_id = true,
                                .is_for_page = true,
                                .on_response = on_said,
                                .owner = saying});
}

static void on_ticket(void *owner, struct slice ticket, const struct upload_refusal *refusal)
{
    struct say_response said = {.ticket = ticket, .wait_ms = SAY_AGAIN_MS};
    if (refusal != NULL && refusal->status != 503) {
        said.rejected = refusal->message.text;
        said.code = refusal->code;
    }
    say_responded(owner, &said);
}

static void host_ticket(void *owner, const struct channel *channel, struct saying *saying,
                        struct slice name, uint64_t size)
{
    struct viewers *viewers = owner;
    upload_ticket(viewers->thread, &(struct ticket_order){.principal = &channel->session.principal,
                                                          .address = conn_ip(channel->connection),
                                                          .name = name,
                                                          .size = size,
                                                          .done = on_ticket,
                                                          .owner = saying});
}

static bool host_source(void *owner, const struct room_access *room, uint64_t number,
                        struct buf *out)
{
    const struct viewers *viewers = owner;
    struct message message;
    struct changes changes;
    if (!rooms_read(viewers->thread->rooms, room, number, &message)) return false;
    bool has_text = changes_read(&changes, message.event.changes) && !changes.is_removed;
    if (has_text) buf_add(out, changes_text(&changes, &message.event));
    message_drop(&message);
    return has_text;
}

static bool keep_event(void *owner, const struct event *event, struct slice bytes)
{
    struct shared *copy = shared_copy(bytes);
    message_keep(owner, copy, event);
    shared_unref(copy);
    return false;
}

static bool host_event(void *owner, const struct principal *principal, uint64_t number,
                       struct message *event)
{
    *event = (struct message){.bytes = NULL};
    const struct web_thread *thread = ((const struct viewers *)owner)->thread;
    struct feed feed = {.accounts = thread->accounts,
                        .next = number,
                        .limit = 1,
                        .on_event = keep_event,
                        .owner = event};
    if (event_reader_begin(thread->reader, NULL) != 0) return false;
    (void)event_reader_feed(thread->reader, principal, &feed);
    event_reader_end(thread->reader);
    return event->bytes != NULL;
}

static bool host_message(void *owner, const struct principal *principal, uint64_t number,
                         struct message *message)
{
    const struct web_thread *thread = ((const struct viewers *)owner)->thread;
    struct message stored;
    if (!host_event(owner, principal, number, &stored)) return false;
    struct room_access *access = web_thread_room(thread, principal, stored.event.room);
    message_drop(&stored);
    bool is_found = access != NULL && rooms_read(thread->rooms, access, number, message);
    room_access_unref(access);
    return is_found;
}

static struct slice host_room_at(void *owner, size_t place)
{
    const struct overview *overview = ((const struct viewers *)owner)->thread->overview;
    if (overview == NULL || place >= overview->rooms_count) return slice_of("");
    return slice_make(overview->rooms[place].name, overview->rooms[place].name_len);
}

/* ---- history ---- */

struct history { /* a view's request for older messages */
    struct history_page page;
    struct viewers *viewers;
    uint64_t viewer;
    struct live_ref ref;
};

static void on_older(struct history_page *page)
{
    struct history *history = (struct history *)page;
    struct viewer *viewer = viewers_find(history->viewers, history->viewer);
    struct live_info info = {.kind = LIVE_HISTORY,
                             .messages = page->messages,
                             .messages_count = page->count,
                             .reached_start = history_page_reached_start(page)};
    if (viewer != NULL) live_inform(viewer->live, &history->ref, &info);
    mem_free(history);
}

static void host_history(void *owner, struct live *live, const struct live_ref *ref,
                         struct live_history wanted)
{
    struct viewers *viewers = owner;
    const struct viewer *viewer = live->host_data;
    struct history *history = mem_new(sizeof *history);
    *history = (struct history){.page = {.thread = viewers->thread,
                                         .room = viewer->access,
                                         .number = wanted.number,
                                         .seq = wanted.seq,
                                         .ahead = wanted.ahead,
                                         .ip = conn_client(live->channel->connection),
                                         .on_read = on_older},
                                .viewers = viewers,
                                .viewer = viewer->id,
                                .ref = *ref};
    history_page_read(&history->page, room_recent(viewer->waiter.room));
}

/* ---- the other functions of struct live_host ---- */

static void on_wake(void *owner)
{
    struct viewer *viewer = owner;
    struct live_info info = {.kind = LIVE_WOKEN};
    viewer->wake = NULL;
    live_inform(viewer->live, NULL, &info);
}

static void host_wake(void *owner, struct live *live, uint32_t ms)
{
    struct viewers *viewers = owner;
    struct viewer *viewer = live->host_data;
    cancel_wake(viewer); /* each view has only one timer, so browsers cannot pile them up */
    viewer->wake = background_later(viewers->thread->background, ms, on_wake, viewer);
}

static void host_typing(void *owner, struct live *live)
{
    struct viewers *viewers = owner;
    struct viewer *viewer = live->host_data;
    if (!viewer->is_present || is_too_soon(viewers, &viewer->typed_ms, TYPING_EVERY_MS)) return;
    tell_presence(viewer, PRESENCE_TYPING);
}

static bool host_is_sent(void *owner, struct slice room)
{
    const struct viewers *viewers = owner;
    return rooms_is_sent(viewers->thread->rooms, room);
}

static void host_active(void *owner, struct live *live, bool is_active)
{
    struct viewer *viewer = live->host_data;
    (void)owner;
    if (!viewer->is_present || viewer->is_active == is_active || live_account(live) == NULL) return;
    viewer->is_active = is_active;
    tell_presence(viewer, is_active ? PRESENCE_ACTIVE : PRESENCE_IDLE);
}

static void host_mark(void *owner, const struct live *live, const struct room_key *room,
                      uint64_t position)
{
    const struct viewers *viewers = owner;
    page_markers_raise(&viewers->markers, live->session, room, position);
}

static void host_read(void *owner, struct live *live, uint64_t position)
{
    struct viewers *viewers = owner;
    struct viewer *viewer = live->host_data;
    page_markers_seen(&viewers->markers, &viewer->reading, position);
}

static uint64_t host_read_up_to(void *owner, const struct live *live, const struct room_key *room)
{
    const struct viewers *viewers = owner;
    return page_markers_up_to(&viewers->markers, live->session, room);
}

static enum live_find host_find(void *owner, struct slice path, struct live_route *address,
                                struct buf *to)
{
    const struct viewers *viewers = owner;
    enum live_find found = pages_find(path, address, to);
    const struct room_card *card = catalog_find(viewers->thread->catalog, live_route_room(address));
    if (found == LIVE_FOUND && card != NULL) live_route_set_room(address, card->key);
    return found;
}

static bool host_admit(void *owner, struct channel *channel, struct session *session)
{
    const struct viewers *viewers = owner;
    return sessions_admit(viewers->thread, channel, session);
}

static void host_release(void *owner, struct channel *channel)
{
    const struct viewers *viewers = owner;
    sessions_release(viewers->thread, channel);
}

static int64_t host_wall_ms(void *owner)
{
    (void)owner;
    return clock_wall_ms();
}

static uint64_t host_now_ms(void *owner)
{
    const struct viewers *viewers = owner;
    return uv_now(&viewers->thread->loop);
}

static void host_random(void *owner, void *out, size_t len)
{
    (void)owner;
    crypto_random(out, len);
}

/* Only LISTS_PER_TURN views get the lists in one turn of the loop, so that thousands of readers do
 * not block it. New lists wait until every view has got the last ones. */
void viewers_counts(struct viewers *viewers)
{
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
    viewers->host = (struct live_host){.owner = viewers,
                                       .keys = thread->keys,
                                       .node = thread->config->node.name,
                                       .zones = thread->zones,
                                       .accounts = &thread->accounts,
                                       .catalog = &thread->catalog,
                                       .mentions = thread->mentions,
                                       .scratch = &viewers->scratch,
                                       .words = &viewers->words,
                                       .found = &viewers->found,
                                       .frame = host_frame,
                                       .send_frame = host_send_frame,
                                       .send = host_send,
                                       .send_gzip = host_send_gzip,
                                       .find = host_find,
                                       .admit = host_admit,
                                       .release = host_release,
                                       .open = host_open,
                                       .close = host_close,
                                       .dispatch = host_dispatch,
                                       .history = host_history,
                                       .wake = host_wake,
                                       .typing = host_typing,
                                       .active = host_active,
                                       .is_sent = host_is_sent,
                                       .read = host_read,
                                       .mark = host_mark,
                                       .read_up_to = host_read_up_to,
                                       .say = host_say,
                                       .ticket = host_ticket,
                                       .source = host_source,
                                       .event = host_event,
                                       .message = host_message,
                                       .room_at = host_room_at,
                                       .wall_ms = host_wall_ms,
                                       .now_ms = host_now_ms,
                                       .random = host_random};
    buf_init(&viewers->scratch, RESPONSE_MAX);
    buf_init(&viewers->words, HTTP_LINE_MAX);
    uv_idle_init(&thread->loop, &viewers->idle);
    viewers->idle.data = viewers;
    page_markers_init(&viewers->markers, thread);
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
    page_markers_close(&viewers->markers);
    buf_close(&viewers->scratch);
    buf_close(&viewers->words);
    mem_free(viewers);
}

const struct live_host *viewers_host(const struct viewers *viewers)
{
    return &viewers->host;
}

/* ---- changes of access, and mentions ---- */

void viewers_check(struct viewers *viewers, const struct id_list *changed)
{
    const struct accounts *accounts = viewers->thread->accounts;
    struct viewer *viewer, *next;
    DL_FOREACH_SAFE(viewers->all, viewer, next) {
        const struct principal *principal = &viewer->live->session->principal;
        if (changed != NULL && !id_list_has(changed, &principal->id)) continue;
        struct slice room =
            viewer->access == NULL ? slice_of("") : room_access_name(viewer->access);
        if (room.len > 0 && accounts_enabled(accounts) &&
            catalog_find(viewers->thread->catalog, room) == NULL)
            live_send_away(viewer->live, slice_of("/?e=room_deleted"));
        else if (may_read_room(accounts, principal, room))
            page_markers_refresh(&viewers->markers, &viewer->reading);
        else
            live_send_away(viewer->live, slice_of("/?e=left_room"));
    }
}

void viewers_mention(struct viewers *viewers, const struct mentions_msg *msg)
{
    struct viewer *viewer;
    if (msg->has_others) viewers_lists(viewers);
    if (msg->count == 0) return;
    DL_FOREACH(viewers->all, viewer) {
        for (size_t i = 0; i < msg->count; i++) {
            const struct mention_news *news = &msg->news[i];
            if (!inbox_takes(viewer->live, viewer->ways, &news->mention,
                             (const void *)news->targets->bytes,
                             news->targets->len / sizeof(uint64_t)))
                continue;
            notices_tell_mention(viewer->live, news);
            page_markers_refresh(&viewers->markers, &viewer->reading);
        }
    }
}

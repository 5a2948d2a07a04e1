/* A reply is written to the host's scratch buffer: the frame's head, the tree or diff, the title.
 * Then it is copied once, into the bytes that the connection queues. The reply to a join does not
 * copy the stream: all readers of the topic share its bytes.
 */
#include "live/live.h"

#include <assert.h>

#include "base/crypto.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/not_zeroed.h"
#include "live/channel.h"

static void reply(struct live *live, const struct live_ref *ref, const char *status,
                  struct slice response)
{
    channel_reply(live->channel, live_ref_text(&live->join_ref), live_ref_text(ref), channel_topic,
                  status, response);
}

static void reply_ok(struct live *live, const struct live_ref *ref)
{
    reply(live, ref, "ok", slice_of("{}"));
}

/* ---- mounting and closing ---- */

static size_t hashes_count(const struct view *view)
{
    return view->template->private_slots + 1u;
}

static void mount(struct live *live, struct topic *topic)
{
    const struct view *view = live->view;
    live->topic = topic;
    topic->users++;
    live->page = mem_new(view->page_size);
    if (view->mount != NULL) view->mount(live, live->page);
}

static void unmount(struct live *live)
{
    const struct view *view = live->view;
    if (live->page == NULL) return;
    if (view->unmount != NULL) view->unmount(live, live->page);
    live->topic->users--;
    mem_free(live->page);
    live->page = NULL;
}

static void forget_sent(struct live *live)
{
    mem_free(live->hashes);
    render_rows_free(live->rows);
    live->hashes = NULL;
    live->rows = NULL;
}

/* Unsubscribes the live, unmounts its page, and removes it from the host. */
static void detach(struct live *live)
{
    if (live->state == LIVE_MOUNTED) topic_remove(live->topic, live);
    live->state = LIVE_OPENING;
    unmount(live); /* before `close`, which may free the topic that the page reads */
    if (live->host->close != NULL) live->host->close(live->host->owner, live);
    live->topic = NULL;
}

static void forget_wishes(struct live *live)
{
    mem_free(live->redirect_to);
    live->redirect_to = NULL;
    live->redirect = LIVE_STAY;
    live->stream_shared = NULL;
    live->part = NULL;
}

void live_close(struct live *live)
{
    live->channel->live = NULL;
    channel_page_joined(live->channel);
    detach(live);
    forget_sent(live);
    forget_wishes(live);
    live_waits_abandon(&live->waits);
    mem_free(live->route);
    mem_free(live);
}

/* ---- replies ---- */

/* Adds the title to the object that `r` has written, if it has changed or `always`. Returns true if
 * it did. The output ends with an object in any case. */
static bool add_title(struct live *live, const struct render *r, bool always)
{
    const struct view *view = live->view;
    struct buf *title = live->host->words;
    uint64_t *slot = &live->hashes[hashes_count(view) - 1];

    buf_reset(title);
    view->title(title, live);
    uint64_t hash = hash_keyed(title->at, title->len) | 1;
    bool is_added = always || hash != *slot;
    *slot = hash;
    if (r->changed)
        buf_truncate(r->out, r->out->len - 1);
    else
        buf_add_char(r->out, '{');
    if (is_added) json_add_text(r->out, "t", buf_slice(title));
    buf_add_char(r->out, '}');
    return is_added;
}

void live_crash(struct live *live)
{
    if (live == NULL) return;
    struct slice join_ref = live_ref_text(&live->join_ref);
    struct buf *out = channel_begin(live->channel, join_ref, join_ref, "phx_error");
    buf_add(out, slice_of("{\"reason\":\"channel_crash\"}"));
    channel_end(live->channel);
    live_close(live);
}

/* A diff that does not fit is lost, so the client must join again. */
static void crash(struct live *live)
{
    log_error("page does not fit into an answer", "view=%s", live->view->name);
    live_crash(live);
}

/* Sends the page's changes: in the reply to `ref`, or as a message if `ref` is NULL or empty. */
static void send_changes(struct live *live, const struct live_ref *ref, live_render_fn render)
{
    bool is_response = ref != NULL && ref->len > 0;
    struct slice ref_text = is_response ? live_ref_text(ref) : slice_of("");
    struct buf *out = channel_begin(live->channel, live_ref_text(&live->join_ref), ref_text,
                                    is_response ? "phx_reply" : "diff");
    if (is_response) buf_add(out, slice_of("{\"status\":\"ok\",\"response\":{\"diff\":"));

    struct render r;
    bool has_stream = live->stream_shared != NULL;
    render_init(&r, RENDER_DIFF, RENDER_PRIVATE | (has_stream ? RENDER_STREAM : 0u), out);
    r.language = live->topic->language;
    r.private_hashes = live->hashes;
    r.rows = &live->rows;
    r.stream_at = 0; /* see live_stream */
    render(&r, live->page, has_stream ? live->stream_shared : live->topic->shared);

    bool changed = add_title(live, &r, false) || r.changed;
    if (out->overflowed) {
        crash(live);
    } else if (changed) {
        if (is_response) buf_append(out, "}}", 2);
        if (!channel_end(live->channel)) crash(live);
    } else if (is_response) {
        reply_ok(live, ref);
    }
}

static void add_redirect(struct buf *out, const struct live *live)
{
    bool navigates = live->redirect == LIVE_NAVIGATE;
    buf_add(out, slice_of("{"));
    json_add_text(out, "to", slice_from(live->redirect_to));
    if (navigates) json_add_text(out, "kind", slice_of("push"));
    buf_add_char(out, '}');
}

static const char *redirect_word(const struct live *live)
{
    return live->redirect == LIVE_NAVIGATE ? "live_redirect" : "redirect";
}

static void send_redirect(struct live *live, const struct live_ref *ref, const char *status)
{
    bool is_response = ref != NULL && ref->len > 0;
    struct slice join_ref = live_ref_text(&live->join_ref);
    struct buf *out =
        channel_begin(live->channel, join_ref, is_response ? live_ref_text(ref) : slice_of(""),
                      is_response ? "phx_reply" : redirect_word(live));
    if (is_response) {
        buf_add_char(out, '{');
        json_add_text(out, "status", slice_from(status));
        buf_add(out, slice_of(",\"response\":{"));
        json_add_key(out, redirect_word(live));
    }
    add_redirect(out, live);
    if (is_response) buf_append(out, "}}", 2);
    channel_end(live->channel);
}

/* Sends the result of a handler: a redirect, or the page's changes. */
static void respond(struct live *live, const struct live_ref *ref)
{
    if (live->redirect != LIVE_STAY) {
        send_redirect(live, ref, "ok");
        forget_wishes(live);
        return;
    }
    struct channel *channel = live->channel;
    send_changes(live, ref, live->part != NULL ? live->part : live->view->render);
    if (channel->live == live) forget_wishes(live); /* else crash() has freed it */
}

/* Encodes the stream for joins, unless the topic has it already. */
static void encode_stream(struct topic *topic, struct buf *scratch)
{
    struct render r;
    if (topic->stream_json != NULL) return;
    buf_reset(scratch);
    render_init_stream(&r, scratch);
    r.language = topic->language;
    topic->view->template->render(&r, NULL, topic->shared);
    if (r.changed && !scratch->overflowed) topic->stream_json = shared_copy(buf_slice(scratch));
}

/* Later joins are not compressed: they come in storms, when the thread has no time to spare. */
static bool wants_gzip(const struct live *live)
{
    const struct channel *channel = live->channel;
    bool is_first = !channel->is_joined_once && !live->is_rejoin && !live->is_patch;
    return channel->wants_gzip && is_first && live->host->send_gzip != NULL && live->may_compress;
}

/* `spans`: what to compress, or NULL for nothing. */
static void send_spliced(struct live *live, size_t splice_at, const struct spans *spans)
{
    const struct live_host *host = live->host;
    struct slice all = buf_slice(host->scratch);
    if (splice_at == SIZE_MAX) splice_at = all.len;
    struct shared *before = shared_copy(slice_first(all, splice_at));
    struct shared *behind = shared_copy(slice_skip(all, splice_at));
    struct shared *pieces[] = {before, live->topic->stream_json, behind};
    size_t count = behind->len > 0 ? 3 : 1;
    void *connection = live->channel->connection;
    if (spans == NULL || !host->send_gzip(host->owner, connection, pieces, count, spans))
        host->send(host->owner, connection, pieces, count);
    shared_unref(before);
    shared_unref(behind);
}

/* Answers a join or a patch with the whole tree. If the client has another page of this view, it
 * keeps the statics and the private holes that are the same. Sends nothing and returns false if the
 * reply does not fit. */
static bool send_page(struct live *live)
{
    const struct view *view = live->view;
    struct topic *topic = live->topic;
    enum render_mode mode = live->hashes == NULL ? RENDER_TREE : RENDER_DIFF;
    if (mode == RENDER_TREE) live->hashes = mem_new_array(hashes_count(view), sizeof *live->hashes);
    encode_stream(topic, live->host->scratch);
    struct buf *out = channel_begin(live->channel, live_ref_text(&live->join_ref),
                                    live_ref_text(&live->ref), "phx_reply");
    buf_add(out, slice_of("{\"status\":\"ok\",\"response\":{"));
    buf_add(out, live->is_patch ? slice_of("\"diff\":") : slice_of("\"rendered\":"));

    struct render r;
    NOT_ZEROED struct spans spans;
    spans.count = 0;
    render_init(&r, mode, RENDER_ALL, out);
    r.language = live->topic->language;
    r.spans = wants_gzip(live) ? &spans : NULL;
    r.private_hashes = live->hashes;
    r.rows = &live->rows;
    /* If there are other readers, the topic's hashes describe the last broadcast. This reply may
     * contain newer values, so it must not change them. */
    r.shared_hashes = topic->readers == NULL ? topic->hashes : NULL;
    if (r.shared_hashes != NULL) /* the client has none of them */
        memset(r.shared_hashes, 0, view->template->shared_slots * sizeof *r.shared_hashes);
    r.stream_reset = live->is_patch;
    r.stream_json = topic->stream_json;
    view->render(&r, live->page, topic->shared);

    add_title(live, &r, true);
    if (!live->is_patch) {
        json_add_text(out, "liveview_version", slice_from(channel_client_version));
    }
    buf_append(out, "}}]", 3);
    if (out->overflowed) return false;
    if (live->ref.len > 0) send_spliced(live, r.splice_at, r.spans);
    return true;
}

static void render_get(struct live *live)
{
    struct live_get *get = live->get;
    struct render r;
    buf_reset(get->html);
    buf_reset(get->title);
    render_init(&r, RENDER_HTML, RENDER_ALL, get->html);
    r.language = live->topic->language;
    r.spans = get->spans;
    live->view->render(&r, live->page, live->topic->shared);
    live->view->title(get->title, live);
    unmount(live);
    forget_wishes(live);
    mem_free(live);
    if (get->on_rendered != NULL) get->on_rendered(get);
}

/* Sends a page for the first time, unless it still waits for a result. */
static void render_first(struct live *live)
{
    if (live->waits.count > 0) return;
    if (live->state == LIVE_DEAD) {
        render_get(live);
        return;
    }
    if (live->redirect != LIVE_STAY) {
        send_redirect(live, &live->ref, live->is_patch ? "ok" : "error");
        live_close(live);
        return;
    }
    if (!send_page(live)) {
        log_error("page does not fit into an answer", "view=%s", live->view->name);
        live_rejected(live, "too large");
        return;
    }
    live->state = LIVE_MOUNTED;
    topic_add(live->topic, live);
    live->is_patch = false;
    live->channel->is_joined_once = true;
    channel_page_joined(live->channel);
    if (live->view->after_mount != NULL) live->view->after_mount(live, live->page);
}

/* ---- for the host ---- */

void live_opened(struct live *live, struct topic *topic)
{
    assert(live->state == LIVE_OPENING && topic->view == live->view);
    mount(live, topic);
    render_first(live);
}

void live_rejected(struct live *live, const char *reason)
{
    assert(live->state == LIVE_OPENING);
    LOCAL_BUF(response, HTTP_LINE_MAX);
    if (live->is_patch) {
        reply(live, &live->ref, "ok", slice_of("{\"link_redirect\":true}"));
    } else {
        buf_add_char(&response, '{');
        json_add_text(&response, "reason", slice_from(reason));
        buf_add_char(&response, '}');
        reply(live, &live->ref, "error", buf_slice(&response));
    }
    live_close(live);
}

void live_send_away(struct live *live, struct slice to)
{
    if (live->state == LIVE_OPENING) {
        live_rejected(live, "stale");
        return;
    }
    live_navigate(live, to);
    send_redirect(live, NULL, "ok");
    live_close(live);
}

void live_inform(struct live *live, int kind, const struct page_info *info)
{
    if (live->state == LIVE_MOUNTED) live_update(live, NULL, kind, info);
}

void live_send_part(struct live *live, live_render_fn part)
{
    send_changes(live, NULL, part);
}

/* The reader's memory follows the live's, in one allocation. */
static struct live *allocate(const struct live_host *host)
{
    struct live *live = mem_new(sizeof *live + host->app->reader_size);
    live->host = host;
    live->reader = (void *)(live + 1);
    return live;
}

void live_dead_render(struct live_get *get)
{
    struct live *live = allocate(get->host);
    live->get = get;
    live->view = get->topic->view;
    live->state = LIVE_DEAD;
    live->locale = get->locale;
    live->session = get->session;
    live->route = get->route;
    mount(live, get->topic);
    render_first(live);
}

/* ---- for the engine ---- */

static void set_target(struct live *live, const struct live_target *target)
{
    mem_free(live->route);
    live->route = target->route;
    live->view = target->view;
    live->has_costly_events = target->has_costly_events;
    live->may_compress = target->may_compress;
}

struct live *live_new(struct channel *channel, const struct live_target *target)
{
    struct live *live = allocate(channel->host);
    live->channel = channel;
    live->session = channel->session;
    set_target(live, target);
    channel->live = live;
    return live;
}

void live_receive(struct live *live, struct slice name, struct live_event *event)
{
    if (live->state != LIVE_MOUNTED || live->waits.count >= EVENTS_PENDING_MAX) {
        reply_ok(live, &event->ref);
        return;
    }
    event->live = live;
    event->page = live->page;
    live->running = event;
    handle_event(live->view->events, name, event);
    live->running = NULL;
    if (event->is_taken)
        live->stream_shared = NULL; /* it was only for an immediate reply */
    else
        respond(live, &event->ref);
}

void live_update(struct live *live, const struct live_ref *ref, int kind,
                 const struct page_info *info)
{
    if (live->view->handle_info != NULL) live->view->handle_info(live, live->page, kind, info);
    if (live->state == LIVE_MOUNTED)
        respond(live, ref);
    else
        render_first(live);
}

static void stay(struct live *live, const struct live_ref *ref, const struct live_target *target)
{
    set_target(live, target);
    if (live->state == LIVE_MOUNTED)
        live_update(live, ref, LIVE_PATCHED, NULL);
    else
        reply_ok(live, ref);
}

void live_patch(struct live *live, const struct live_ref *ref, const struct live_target *target)
{
    if (target->is_same) {
        stay(live, ref, target);
        return;
    }
    if (live->state == LIVE_OPENING && !live->is_patch) {
        mem_free(target->route);
        reply_ok(live, ref); /* a view cannot be patched before its join is answered */
        return;
    }
    bool was_patching = live->state == LIVE_OPENING;
    detach(live);
    for (const struct live_wait *wait = live->waits.first; wait != NULL; wait = wait->next)
        reply_ok(live, &wait->ref);
    live_waits_abandon(&live->waits);
    forget_wishes(live);
    if (was_patching) reply_ok(live, &live->ref); /* the user left that page before it came */

    if (target->view != live->view) forget_sent(live);
    live->ref = *ref;
    live->is_patch = true;
    set_target(live, target);
    live->host->open(live->host->owner, live);
}

/* ---- for pages ---- */

void live_wake(struct live *live, uint32_t ms)
{
    if (live->state == LIVE_DEAD) return;
    live->host->wake(live->host->owner, live, ms);
}

int64_t live_wall_ms(const struct live *live)
{
    return live->host->wall_ms(live->host->owner);
}

static void go(struct live *live, enum live_redirect_kind kind, struct slice to)
{
    mem_free(live->redirect_to);
    live->redirect_to = mem_string(to.at, to.len);
    live->redirect = kind;
}

void live_navigate(struct live *live, struct slice to)
{
    go(live, LIVE_NAVIGATE, to);
}

void live_redirect(struct live *live, struct slice to)
{
    go(live, LIVE_REDIRECT, to);
}

void live_stream(struct live *live, const void *shared)
{
    live->stream_shared = shared;
}

void live_render_only(struct live *live, live_render_fn part)
{
    if (live->state == LIVE_MOUNTED) live->part = part;
}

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
#include "chat/room.h"
#include "live/channel.h"
#include "live/say.h"

void live_ref_set(struct live_ref *ref, struct slice text)
{
    assert(text.len <= REF_MAX);
    *ref = (struct live_ref){.len = (uint8_t)text.len};
    if (text.len > 0) memcpy(ref->text, text.at, text.len);
}

bool live_route_equal(const struct live_route *a, const struct live_route *b)
{
    /* The same words again mean that the reader wants new results. */
    return a->view == b->view && a->words_len == 0 && b->words_len == 0 &&
           slice_equal(slice_make(a->room, a->room_len), slice_make(b->room, b->room_len));
}

/* Messages show the current names of their authors. So somebody who has left a private room could
 * still put guesses among its messages. */
bool live_route_may_compress(const struct live_route *address)
{
    return address->room_len > 0 && !room_is_private(live_route_room(address));
}

/* ---- waiting events ---- */

static void add_pending(struct live *live, const struct live_ref *ref)
{
    struct live_pending *pending = mem_new(sizeof *pending);
    *pending = (struct live_pending){.next = live->pending, .ref = *ref};
    live->pending = pending;
    live->pending_count++;
}

/* Returns false if the event was answered already. */
static bool take_pending(struct live *live, const struct live_ref *ref)
{
    for (struct live_pending **at = &live->pending; *at != NULL; at = &(*at)->next) {
        struct live_pending *found = *at;
        if (!slice_equal(live_ref_text(&found->ref), live_ref_text(ref))) continue;
        *at = found->next;
        live->pending_count--;
        mem_free(found);
        return true;
    }
    return false;
}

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
    const struct view *view = live->address.view;
    live->topic = topic;
    live->page = mem_new(view->page_size);
    live->hashes = mem_new_array(hashes_count(view), sizeof *live->hashes);
    view->mount(live, live->page);
}

static void unmount(struct live *live)
{
    const struct view *view = live->address.view;
    if (live->page == NULL) return;
    if (view->unmount != NULL) view->unmount(live, live->page);
    mem_free(live->page);
    mem_free(live->hashes);
    live->page = NULL;
    live->hashes = NULL;
}

/* Unsubscribes the live, unmounts its page, and removes it from the host. */
static void detach(struct live *live)
{
    if (live->state == LIVE_MOUNTED) topic_remove(live->topic, live);
    live->state = LIVE_OPENING;
    unmount(live); /* before `close`, which may free the topic that the page reads */
    live->host->close(live->host->owner, live);
    live->topic = NULL;
    live->thread = 0;
}

static void forget_wishes(struct live *live)
{
    mem_free(live->redirect_to);
    live->redirect_to = NULL;
    live->redirect = LIVE_STAY;
    live->stream_shared = NULL;
}

void live_close(struct live *live)
{
    live->channel->live = NULL;
    say_page_joined(live->channel);
    detach(live);
    forget_wishes(live);
    while (live->pending != NULL) {
        struct live_pending *next = live->pending->next;
        mem_free(live->pending);
        live->pending = next;
    }
    mem_free(live->reader);
    mem_free(live);
}

/* ---- replies ---- */

/* Adds the title to the object that is open in the scratch buffer, if it has changed or `always`.
 * Returns true if it did. */
static bool add_title(struct live *live, bool always)
{
    const struct view *view = live->address.view;
    struct buf *out = live->host->scratch;
    struct buf *title = live->host->words;
    uint64_t *slot = &live->hashes[hashes_count(view) - 1];

    buf_reset(title);
    view->title(title, live->page, live->topic->shared);
    uint64_t hash = hash_keyed(title->at, title->len) | 1;
    if (!always && hash == *slot) return false;
    *slot = hash;
    json_add_text(out, "t", buf_slice(title));
    return true;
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
    log_error("page does not fit into an answer", "view=%s", live->address.view->name);
    live_crash(live);
}

/* Sends the page's changes: in the reply to `ref`, or as a message if `ref` is NULL or empty. */
static void send_changes(struct live *live, const struct live_ref *ref)
{
    const struct view *view = live->address.view;
    bool is_response = ref != NULL && ref->len > 0;
    struct slice ref_text = is_response ? live_ref_text(ref) : slice_of("");
    struct buf *out = channel_begin(live->channel, live_ref_text(&live->join_ref), ref_text,
                                    is_response ? "phx_reply" : "diff");
    if (is_response) buf_add(out, slice_of("{\"status\":\"ok\",\"response\":{\"diff\":"));

    struct render r;
    bool has_stream = live->stream_shared != NULL;
    render_init(&r, RENDER_DIFF, RENDER_PRIVATE | (has_stream ? RENDER_STREAM : 0u), out);
    r.private_hashes = live->hashes;
    r.stream_at = live->stream_at;
    view->render(&r, live->page, has_stream ? live->stream_shared : live->topic->shared);

    if (r.changed)
        buf_truncate(out, out->len - 1);
    else
        buf_add_char(out, '{');
    bool changed = add_title(live, false) || r.changed;
    buf_add_char(out, '}');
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
    send_changes(live, ref);
    if (channel->live == live) forget_wishes(live); /* else crash() has freed it */
}

/* Encodes the stream for joins, unless the topic has it already. */
static void encode_stream(struct topic *topic, struct buf *scratch)
{
    struct render r;
    if (topic->stream_json != NULL) return;
    buf_reset(scratch);
    render_init_stream(&r, scratch);
    topic->view->render(&r, NULL, topic->shared);
    if (r.changed && !scratch->overflowed) topic->stream_json = shared_copy(buf_slice(scratch));
}

/* Later joins are not compressed: they come in storms, when the thread has no time to spare. */
static bool wants_gzip(const struct live *live)
{
    const struct channel *channel = live->channel;
    bool is_first = !channel->is_joined_once && !live->is_rejoin && !live->is_patch;
    return channel->wants_gzip && is_first && live->host->send_gzip != NULL &&
           live_route_may_compress(&live->address);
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

/* Answers a join or a patch with the whole tree. If that does not fit, sends nothing and returns
 * false. */
static bool send_tree(struct live *live)
{
    const struct view *view = live->address.view;
    struct topic *topic = live->topic;
    encode_stream(topic, live->host->scratch);
    struct buf *out = channel_begin(live->channel, live_ref_text(&live->join_ref),
                                    live_ref_text(&live->ref), "phx_reply");
    buf_add(out, slice_of("{\"status\":\"ok\",\"response\":{"));
    buf_add(out, live->is_patch ? slice_of("\"diff\":") : slice_of("\"rendered\":"));

    struct render r;
    struct spans spans;
    spans.count = 0;
    render_init(&r, RENDER_TREE, RENDER_ALL, out);
    r.spans = wants_gzip(live) ? &spans : NULL;
    r.private_hashes = live->hashes;
    /* If there are other readers, the topic's hashes describe the last broadcast. This reply may
     * contain newer values, so it must not change them. */
    r.shared_hashes = topic->readers == NULL ? topic->hashes : NULL;
    r.stream_reset = live->is_patch;
    r.stream_json = topic->stream_json;
    view->render(&r, live->page, topic->shared);

    buf_truncate(out, out->len - 1);
    add_title(live, true);
    buf_add_char(out, '}');
    if (!live->is_patch) {
        json_add_text(out, "liveview_version", slice_from(channel_client_version));
    }
    buf_append(out, "}}]", 3);
    if (out->overflowed) return false;
    if (live->ref.len > 0) send_spliced(live, r.splice_at, r.spans);
    return true;
}

/* ---- for the host ---- */

void live_opened(struct live *live, struct topic *topic, bool behind)
{
    assert(live->state == LIVE_OPENING && topic->view == live->address.view);
    live->behind = behind;
    mount(live, topic);
    if (live->redirect != LIVE_STAY) {
        send_redirect(live, &live->ref, live->is_patch ? "ok" : "error");
        live_close(live);
        return;
    }
    if (!send_tree(live)) {
        log_error("page does not fit into an answer", "view=%s", live->address.view->name);
        live_rejected(live, "too large");
        return;
    }
    live->state = LIVE_MOUNTED;
    topic_add(topic, live);
    live->is_patch = false;
    live->channel->is_joined_once = true;
    say_page_joined(live->channel);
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
        if (strcmp(reason, "reload") == 0) {
            json_add_u64(&response, "status", 503);
            json_add_text(&response, "token", slice_of(""));
        }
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

void live_inform(struct live *live, const struct live_ref *ref, const struct live_info *info)
{
    if (live->state != LIVE_MOUNTED) return;
    struct live_ref own = {.len = 0};
    if (ref != NULL && ref->len > 0 && take_pending(live, ref)) own = *ref;
    live->running = NULL;
    if (live->address.view->handle_info != NULL)
        live->address.view->handle_info(live, live->page, info);
    respond(live, &own);
}

/* ---- for the channel ---- */

void live_join(struct channel *channel, const struct live_join *join)
{
    const struct live_host *host = channel->host;
    struct live *live = mem_new(sizeof *live);
    *live = (struct live){.channel = channel,
                          .host = host,
                          .state = LIVE_OPENING,
                          .is_rejoin = join->is_rejoin,
                          .seen = join->is_redirect ? 0 : join->seen,
                          .touch = join->touch,
                          .has_say = join->has_say,
                          .read = join->read,
                          .line = join->line,
                          .zone = join->zone,
                          .address = *join->address,
                          .session = &channel->session};
    if (join->from.len > 0 && join->from.len <= NODE_NAME_MAX)
        memcpy(live->from, join->from.at, join->from.len);
    live_ref_set(&live->ref, join->ref);
    live_ref_set(&live->join_ref, join->join_ref);
    channel->live = live;
    host->open(host->owner, live, join->seen);
}

void live_event(struct live *live, const struct live_ref *ref, struct slice event,
                const struct params *params)
{
    if (live->state != LIVE_MOUNTED || live->pending_count >= EVENTS_PENDING_MAX) {
        reply_ok(live, ref);
        return;
    }
    live->running = ref;
    enum live_reply how = live->address.view->handle_event(live, live->page, event, params);
    live->running = NULL;
    if (how == LIVE_REPLY) {
        respond(live, ref);
        return;
    }
    live->stream_shared = NULL; /* it was only for an immediate reply */
    add_pending(live, ref);
}

/* Answers all waiting events with {}, before the page goes to another address. */
static void respond_pending(struct live *live)
{
    while (live->pending != NULL) {
        struct live_ref ref = live->pending->ref;
        take_pending(live, &ref);
        reply_ok(live, &ref);
    }
}

static void stay(struct live *live, const struct live_ref *ref, const struct live_route *address)
{
    live->address = *address;
    live->address.hint = CHAT_ACCEPTED;
    if (live->state != LIVE_MOUNTED) {
        reply_ok(live, ref);
        return;
    }
    if (ref->len > 0) add_pending(live, ref);
    live_inform(live, ref, &(struct live_info){.kind = LIVE_PATCHED});
}

void live_patch(struct live *live, const struct live_ref *ref, const struct live_route *address)
{
    bool is_joining = live->state == LIVE_OPENING && !live->is_patch;
    if (live_route_equal(&live->address, address)) {
        stay(live, ref, address);
        return;
    }
    if (is_joining) {
        reply_ok(live, ref); /* a view cannot be patched before its join is answered */
        return;
    }
    bool was_patching = live->state == LIVE_OPENING;
    struct live_ref before = live->ref;
    detach(live);
    respond_pending(live);
    forget_wishes(live);
    if (was_patching) reply_ok(live, &before); /* the user left that page before it came */

    live->ref = *ref;
    live->address = *address;
    live->is_patch = true;
    live->behind = false;
    live->host->open(live->host->owner, live, 0);
}

/* ---- for pages ---- */

static const struct live_ref nobody = {.len = 0};

static const struct live_ref *waiting(const struct live *live)
{
    return live->running == NULL ? &nobody : live->running;
}

void live_dispatch(struct live *live, struct slice text, const struct command_id *id)
{
    if (live->state == LIVE_DEAD) return;
    struct command command = {.room = live_route_room(&live->address), .text = text, .id = *id};
    live->host->dispatch(live->host->owner, live, waiting(live), &command);
}

void live_command(struct live *live, enum event_kind kind, struct slice room, struct slice body)
{
    struct command command = {.kind = kind, .room = room, .text = body};
    live_new_id(live, &command.id);
    live->host->dispatch(live->host->owner, live, waiting(live), &command);
}

void live_history(struct live *live, struct live_history wanted)
{
    if (live->state == LIVE_DEAD) return;
    live->host->history(live->host->owner, live, waiting(live), wanted);
}

void live_wake(struct live *live, uint32_t ms)
{
    if (live->state == LIVE_DEAD) return;
    live->host->wake(live->host->owner, live, ms);
}

void live_typing(struct live *live)
{
    if (live->state == LIVE_DEAD) return;
    live->host->typing(live->host->owner, live);
}

void live_read(struct live *live, uint64_t position)
{
    if (live->state == LIVE_DEAD) return;
    live->host->read(live->host->owner, live, position);
}

void live_mark(const struct live *live, const struct room_key *room, uint64_t position)
{
    live->host->mark(live->host->owner, live, room, position);
}

const struct account *live_account(const struct live *live)
{
    const struct principal *principal = &live->session->principal;
    if (principal->kind != PRINCIPAL_ACCOUNT) return NULL;
    return accounts_find(live_accounts(live->host), &principal->id);
}

uint64_t live_read_up_to(const struct live *live, const struct room_key *room)
{
    return live->host->read_up_to(live->host->owner, live, room);
}

int live_hint(const struct live *live)
{
    return live->is_rejoin || live->is_patch ? CHAT_ACCEPTED : live->address.hint;
}

void live_new_id(struct live *live, struct command_id *id)
{
    uint8_t random[10];
    live->host->random(live->host->owner, random, sizeof random);
    command_id_make(id, live_wall_ms(live), random);
}

int64_t live_wall_ms(struct live *live)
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

void live_stream(struct live *live, const void *shared, int at)
{
    live->stream_shared = shared;
    live->stream_at = at;
}

/* ---- the HTML for a GET ---- */

/* NOLINTNEXTLINE(readability-function-size): a page needs all of these, and there is one caller */
void live_dead_render(const struct live_host *host, const struct live_route *address,
                      const struct session *session, struct topic *topic, struct zone zone,
                      const char *style_nonce, struct buf *html, struct buf *title,
                      struct spans *spans)
{
    struct live live = {.host = host,
                        .state = LIVE_DEAD,
                        .zone = zone,
                        .address = *address,
                        .session = session,
                        .style_nonce = style_nonce};
    struct render r;
    mount(&live, topic);
    render_init(&r, RENDER_HTML, RENDER_ALL, html);
    r.spans = spans;
    address->view->render(&r, live.page, topic->shared);
    address->view->title(title, live.page, topic->shared);
    unmount(&live);
    forget_wishes(&live);
    mem_free(live.reader);
}

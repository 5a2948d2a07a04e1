/* GET /api/events: the whole history, one event a line. Only messages, unless ?kinds= names others:
 * programs of release 0.1.0 know nothing else.
 */
#include "api/parameters.h"
#include "base/clock.h"
#include "base/mem.h"
#include "chat/event_json.h"
#include "node/worker/web_thread.h"

enum {
    EVENTS_BYTES_MAX = 2 * 1024 * 1024, /* of one response; the client then asks for what follows */
    EVENTS_STEP = 20000,                /* events in one read; the next one goes on after them */
    EVENTS_POLL_MS = 50
};

struct history { /* a request for /api/events */
    struct request_context *ctx;
    struct api_query query;
    uint64_t deadline_ms;
    struct buf body;
    uint64_t seen;  /* number of the last event that was read */
    uint32_t count; /* lines in `body` */
    size_t step;    /* events in the last read */
    bool has_more;  /* the response is full, and another event of these kinds follows */
    int status;
};

static bool is_full(const struct history *history)
{
    return history->count == history->query.limit || history->body.len >= EVENTS_BYTES_MAX;
}

static bool on_history_event(void *owner, const struct event *event, struct slice bytes)
{
    struct history *history = owner;
    const struct api_query *query = &history->query;
    bool is_wanted = (query->kinds >> event->kind & 1) != 0 &&
                     (query->room_len == 0 ||
                      slice_equal(event->room, slice_make(query->room, query->room_len)));
    const struct request_context *ctx = history->ctx;
    /* With accounts, only the operator gets the history as it is stored, which an import needs. */
    bool is_export =
        !accounts_enabled(ctx->accounts) ||
        (ctx->caller.principal.kind == PRINCIPAL_OPERATOR && query->kinds == ALL_KINDS);
    (void)bytes;
    if (!is_export && !is_published_kind(event->kind)) return true;
    history->has_more = is_wanted && is_full(history);
    if (history->has_more) return false;
    if (is_wanted) {
        event_json_add_line(&history->body, event, is_export ? NULL : ctx->accounts);
        history->count++;
    }
    return true;
}

static void read_history(void *owner, struct event_reader *reader, int status)
{
    struct history *history = owner;
    struct feed feed = {.accounts = history->ctx->accounts,
                        .next = history->seen + 1,
                        .limit = EVENTS_STEP,
                        .on_event = on_history_event,
                        .owner = history};
    if (status == 0) status = event_reader_feed(reader, &history->ctx->caller.principal, &feed);
    history->step = (size_t)(feed.next - 1 - history->seen);
    history->seen = feed.next - 1;
    history->status = status == ERR_NOT_FOUND ? 0 : status;
}

static void respond(struct history *history)
{
    struct request_context *ctx = history->ctx;
    if (history->has_more) event_json_add_more(&history->body);
    if (history->status != 0) {
        context_error(ctx, 500, "unreadable", "The history could not be read.");
    } else {
        context_respond_with(ctx, 200, "application/x-ndjson", buf_slice(&history->body));
    }
    buf_close(&history->body);
    mem_free(history);
}

static void on_history_read(void *owner);

static void start_read(struct history *history)
{
    struct request_context *ctx = history->ctx;
    context_update(ctx);
    if (background_read(ctx->thread->background, context_ip(ctx), read_history, on_history_read,
                        history) == 0)
        return;
    context_retry_after(ctx, 503, "busy",
                        "Too many requests are reading the history. Try again in a moment.", 1000);
    buf_close(&history->body);
    mem_free(history);
}

static bool is_there(struct history *history)
{
    struct web_thread *thread = history->ctx->thread;
    uint64_t number;
    if (newest_stored(&thread->newest_stored, uv_now(&thread->loop), &number) != 0)
        return true; /* the read will report the error */
    return number > history->seen;
}

static bool is_over(const struct history *history)
{
    return history->ctx->thread->is_draining || clock_ms() >= history->deadline_ms ||
           context_is_revoked(history->ctx);
}

static void wait_for_history(void *owner)
{
    struct history *history = owner;
    if (history->ctx->conn == NULL)
        respond(history); /* the client is gone */
    else if (is_over(history) || is_there(history))
        start_read(history);
    else
        background_later(history->ctx->thread->background, EVENTS_POLL_MS, wait_for_history,
                         history);
}

static void on_history_read(void *owner)
{
    struct history *history = owner;
    const struct request_context *ctx = history->ctx;
    bool is_at_end = history->step < EVENTS_STEP;
    if (has_lost_a_room(ctx->accounts, ctx->thread->accounts, &ctx->caller.principal)) {
        buf_reset(&history->body); /* and begins again */
        history->seen = history->query.after;
        history->count = 0;
        history->has_more = is_at_end = false;
    }
    if (history->status != 0 || history->has_more || history->ctx->conn == NULL)
        respond(history);
    else if (!is_at_end)
        start_read(history);
    else if (history->count == 0 && !is_over(history))
        wait_for_history(history);
    else
        respond(history);
}

void handle_events(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    struct api_query query;
    (void)match;
    if (!api_query_read(ctx, request, &query)) return;
    const struct room_card *card =
        catalog_find(ctx->catalog, slice_make(query.room, query.room_len));
    if (card != NULL) {
        memcpy(query.room, card->key.at, card->key.len);
        query.room_len = card->key.len;
    }
    struct history *history = mem_new(sizeof *history);
    *history = (struct history){
        .ctx = ctx, .query = query, .seen = query.after, .deadline_ms = clock_ms() + query.wait_ms};
    buf_init(&history->body, 2 * (size_t)EVENTS_BYTES_MAX);
    wait_for_history(history);
}

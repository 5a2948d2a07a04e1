/* GET /api/events: the whole history, one event a line. Only messages, unless ?kinds= names others:
 * programs of release 0.1.0 know nothing else.
 */
#include "api/parameters.h"
#include "base/clock.h"
#include "base/mem.h"
#include "chat/event_json.h"
#include "node/worker/history.h"

enum {
    EVENTS_BYTES_MAX = 2 * 1024 * 1024, /* of one response; the client then asks for what follows */
    EVENTS_STEP = 20000                 /* events in one read; the next one goes on after them */
};

struct history { /* a request for /api/events */
    struct request_context *ctx;
    struct api_query query;
    uint64_t begun_ms;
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

static void respond(struct history *history, struct outcome outcome)
{
    if (history->has_more) event_json_add_more(&history->body);
    if (outcome.status != 0)
        outcome_respond(history->ctx, &outcome);
    else
        context_respond_with(history->ctx, 200, "application/x-ndjson", buf_slice(&history->body));
    buf_close(&history->body);
    mem_free(history);
}

static void on_history_read(void *owner);

static void start_read(struct history *history)
{
    struct request_context *ctx = history->ctx;
    context_update(ctx);
    if (background_read(ctx->thread->background, context_ip(ctx), read_history, on_history_read,
                        history) != 0)
        respond(history, history_busy());
}

/* How long the next step of a long poll lasts; 0 = the poll is over. */
static uint32_t step_ms(const struct history *history)
{
    const struct request_context *ctx = history->ctx;
    if (context_is_revoked(ctx)) return 0;
    return history_step_ms(ctx->thread, history->begun_ms, history->query.wait_ms);
}

static void wait_for_history(void *owner)
{
    struct history *history = owner;
    struct web_thread *thread = history->ctx->thread;
    uint32_t ms = step_ms(history);
    if (history->ctx->conn == NULL)
        respond(history, (struct outcome){0}); /* the client is gone */
    else if (ms == 0 || history_stored(thread) > history->seen)
        start_read(history);
    else
        history_await(thread, history->seen + 1, ms, wait_for_history, history);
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
    bool goes_on = !history->has_more && ctx->conn != NULL;
    if (history->status != 0)
        respond(history, history_unreadable());
    else if (goes_on && !is_at_end)
        start_read(history);
    else if (goes_on && history->count == 0 && step_ms(history) > 0)
        wait_for_history(history);
    else if (history->count == 0)
        respond(history, history_nothing(ctx->thread, history->query.wait_ms));
    else
        respond(history, (struct outcome){0});
}

void handle_events(struct request_context *ctx, const struct http_request *request)
{
    struct api_query query;
    if (!api_query_read(ctx, request, &query)) return;
    const struct room_card *card =
        catalog_find(ctx->catalog, slice_make(query.room, query.room_len));
    if (card != NULL) {
        memcpy(query.room, card->key.at, card->key.len);
        query.room_len = card->key.len;
    }
    if (query.after == UINT64_MAX) query.after--; /* so that the next number does not wrap */
    struct history *history = mem_new(sizeof *history);
    *history =
        (struct history){.ctx = ctx, .query = query, .seen = query.after, .begun_ms = clock_ms()};
    buf_init(&history->body, 2 * (size_t)EVENTS_BYTES_MAX);
    wait_for_history(history);
}

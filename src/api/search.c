#include "api/search.h"

#include "api/access.h"
#include "api/input.h"
#include "api/messages.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "chat/event_json.h"
#include "node/worker/web_thread.h"

enum { WAIT_MAX_MS = 5000, RESULTS_DEFAULT = 20, RESULTS_MAX = 100 };
enum { BODY_MAX = RESULTS_MAX * 80 * 1024 }; /* the longest text, with ten files and previews */

static bool on_match(void *owner, const struct event *event, struct slice bytes)
{
    struct searching *searching = owner;
    (void)bytes;
    searching->add_result(searching, event);
    return true;
}

static void read_slice(void *owner, struct event_reader *reader, int status)
{
    struct searching *searching = owner;
    searching->status = status;
    if (status != 0) return;
    searching->status = event_reader_find_slice(reader, &searching->finding);
    searching->next = searching->finding.before;
}

void searching_free(struct searching *searching)
{
    buf_close(&searching->body);
    mem_free(searching->request);
    mem_free(searching);
}

static void respond(struct searching *searching)
{
    struct request_context *ctx = searching->ctx;
    if (has_lost_a_room(ctx->accounts, ctx->thread->accounts, &ctx->caller.principal))
        context_retry_after(ctx, 503, "busy", "Your rooms have just changed. Search again.", 0);
    else if (searching->status != 0)
        context_error(searching->ctx, 500, "unreadable", "The history could not be read.");
    else
        searching->respond(searching);
    searching_free(searching);
}

static void run(struct searching *searching);

static void on_slice(void *owner)
{
    struct searching *searching = owner;
    bool is_over = searching->status != 0 || finding_is_over(&searching->finding) ||
                   searching->ctx->conn == NULL;
    if (is_over)
        respond(searching);
    else
        run(searching);
}

static void run(struct searching *searching)
{
    struct request_context *ctx = searching->ctx;
    if (background_search(ctx->thread->background, context_client(ctx), read_slice, on_slice,
                          searching) == 0)
        return;
    if (searching->next != 0) {
        respond(searching); /* what it has; `next` goes on from there */
        return;
    }
    context_retry_after(ctx, 503, "busy",
                        "Too many requests are reading the history. Try again in a moment.", 1000);
    searching_free(searching);
}

void searching_start(struct searching *searching, uint64_t before, size_t limit, uint64_t wait_ms)
{
    const struct request_context *ctx = searching->ctx;
    search_set_reader(&searching->search, &ctx->caller.principal.id, ctx->accounts, ctx->catalog);
    searching->finding = (struct finding){.principal = &ctx->caller.principal,
                                          .search = &searching->search,
                                          .filter = ctx->thread->search_filter,
                                          .before = before,
                                          .limit = limit,
                                          .deadline_ns = clock_ns() + wait_ms * 1000000,
                                          .on_found = on_match,
                                          .owner = searching};
    run(searching);
}

struct searching *searching_new(struct request_context *ctx)
{
    struct searching *searching = mem_new(sizeof *searching);
    searching->ctx = ctx;
    buf_init(&searching->body, BODY_MAX);
    return searching;
}

static void on_found(void *owner, const struct history_result *result)
{
    struct request_context *ctx = owner;
    if (messages_respond_failure(ctx, &result->outcome)) return;
    LOCAL_BUF(body, BODY_MAX);
    buf_add(&body, slice_of("{\"results\":["));
    for (size_t i = 0; i < result->count; i++) {
        json_add_key(&body, NULL);
        event_json_add(&body, &result->messages[i].event, ctx->thread->accounts);
    }
    buf_add_char(&body, ']');
    if (result->next == 0)
        json_add_null(&body, "next");
    else
        json_add_u64(&body, "next", result->next);
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, 200, buf_slice(&body));
}

void handle_search(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    static const struct field fields[] = {
        {"q", .type = FIELD_TEXT, .is_required = true},
        {"limit", .type = FIELD_NUMBER, .least = 1, .most = RESULTS_MAX},
        {"wait_ms", .type = FIELD_NUMBER, .most = WAIT_MAX_MS},
        {"before", .type = FIELD_NUMBER, .least = 1},
        {0},
    };
    (void)match;
    if (access_is_old(ctx)) return;
    const struct params *query = input_query(ctx, request, fields, QUERY_LENIENT);
    if (query == NULL) return;
    struct search_query search = {.words = params_get(query, "q"),
                                  .before = params_number(query, "before", 0),
                                  .limit = (size_t)params_number(query, "limit", RESULTS_DEFAULT),
                                  .wait_ms =
                                      (uint32_t)params_number(query, "wait_ms", FIND_WAIT_MS)};
    struct history_asker asker = messages_asker(ctx, on_found);
    history_search(ctx->thread, &search, &asker);
}

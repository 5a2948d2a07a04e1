#include "api/search.h"

#include "api/access.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "chat/event_json.h"
#include "node/worker/web_thread.h"

enum { WAIT_MAX_MS = 5000, RESULTS_DEFAULT = 20, RESULTS_MAX = 100 };
enum { BODY_MAX = RESULTS_MAX * 80 * 1024 }; /* the longest text, with ten files and previews */

static bool on_found(void *owner, const struct event *event, struct slice bytes)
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

static void add_json(struct searching *searching, const struct event *message)
{
    json_add_key(&searching->body, NULL);
    event_json_add(&searching->body, message, searching->ctx->accounts);
}

static void respond_json(struct searching *searching)
{
    struct buf *body = &searching->body;
    buf_add(body, slice_of("]"));
    if (searching->next == 0)
        json_add_null(body, "next");
    else
        json_add_u64(body, "next", searching->next);
    buf_add(body, slice_of("}\n"));
    context_json(searching->ctx, 200, buf_slice(body));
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

/* Reads a number between `least` and `most`. A missing one keeps its default. */
static bool read_number(const struct http_request *request, const char *name, uint64_t least,
                        uint64_t most, uint64_t *value)
{
    LOCAL_BUF(text, 64);
    bool is_there = http_query_get(request, name, &text);
    return !is_there ||
           (slice_to_u64(buf_slice(&text), value) && *value >= least && *value <= most);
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
                                          .on_found = on_found,
                                          .owner = searching};
    run(searching);
}

/* These two return NULL, or what is wrong with the parameters. */
static const char *read_words(struct search *search, const struct http_request *request,
                              struct errmsg *errmsg)
{
    const char *wrong = NULL;
    LOCAL_BUF(words, 2 * SEARCH_BYTES_MAX);
    if (!http_query_get(request, "q", &words))
        wrong = "The parameter 'q' is missing: the words to search for.";
    else if (search_parse(search, buf_slice(&words), errmsg) != 0)
        wrong = errmsg->text;
    return wrong;
}

static const char *start_as_asked(struct searching *searching, const struct http_request *request)
{
    uint64_t limit = RESULTS_DEFAULT, wait_ms = FIND_WAIT_MS, before = 0;
    if (!read_number(request, "limit", 1, RESULTS_MAX, &limit))
        return "The parameter 'limit' must be 1 to 100.";
    if (!read_number(request, "wait_ms", 0, WAIT_MAX_MS, &wait_ms))
        return "The parameter 'wait_ms' must be 0 to 5000.";
    if (!read_number(request, "before", 1, UINT64_MAX, &before))
        return "The parameter 'before' must be a number.";
    searching_start(searching, before, (size_t)limit, wait_ms);
    return NULL;
}

struct searching *searching_new(struct request_context *ctx)
{
    struct searching *searching = mem_new(sizeof *searching);
    searching->ctx = ctx;
    buf_init(&searching->body, BODY_MAX);
    return searching;
}

void handle_search(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    struct errmsg errmsg;
    (void)match;
    if (access_is_old(ctx)) return;
    struct searching *searching = searching_new(ctx);
    searching->add_result = add_json;
    searching->respond = respond_json;
    buf_add(&searching->body, slice_of("{\"results\":["));
    const char *wrong = read_words(&searching->search, request, &errmsg);
    if (wrong == NULL) wrong = start_as_asked(searching, request);
    if (wrong == NULL) return;
    context_error(ctx, 400, "bad_parameter", wrong);
    searching_free(searching);
}

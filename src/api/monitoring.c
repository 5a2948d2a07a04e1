/* GET /livez, /readyz, /status and /metrics. */
#include "api/access.h"
#include "api/input.h"
#include "api/metrics.h"
#include "api/status.h"
#include "base/clock.h"
#include "base/version.h"
#include "node/mail_thread.h"
#include "node/readiness.h"
#include "node/worker/web_thread.h"

enum { REPORT_AGE_MAX_MS = 15 * 1000 }; /* an older report means that the domain thread hangs */

static const char text_type[] = "text/plain; charset=utf-8";

static bool is_outdated(const struct report *report)
{
    return clock_ms() - report->made_ms > REPORT_AGE_MAX_MS;
}

void handle_livez(struct request_context *ctx, const struct http_request *request)
{
    (void)request;
    const struct report *report = ctx->thread->report;
    if (report != NULL && is_outdated(report)) {
        context_respond_with(ctx, 503, text_type, slice_of("the domain thread is silent\n"));
    } else {
        context_respond_with(ctx, 200, text_type, slice_of("ok\n"));
    }
}

/* Monitors may add a value, or parameters against caches. The name is not percent-decoded, because
 * a proxy must recognise every such request, and not avoid this node after its 503. */
static bool asks_about_cluster(struct slice query)
{
    while (query.len > 0) {
        struct slice parameter = slice_cut(&query, '&');
        if (slice_is(slice_cut(&parameter, '='), "cluster")) return true;
    }
    return false;
}

/* Fails whenever `livetea status` does. Anybody may ask, so the response has no details. */
static void respond_with_health(struct request_context *ctx)
{
    const struct report *report = ctx->thread->report;
    bool is_well = report != NULL && !is_outdated(report) &&
                   overview_of(report->overview)->health == HEALTH_OK;
    context_respond_with(ctx, is_well ? 200 : 503, text_type,
                         is_well ? slice_of("ok\n") : slice_of("needs attention\n"));
}

void handle_readyz(struct request_context *ctx, const struct http_request *request)
{
    static const struct field fields[] = {
        {"verbose", .type = FIELD_SWITCH}, {"origin_token", .type = FIELD_TEXT}, {0}};
    if (asks_about_cluster(request->query)) {
        respond_with_health(ctx);
        return;
    }
    const struct params *query = input_query(ctx, request, fields, QUERY_STRICT);
    if (query == NULL) return;
    LOCAL_BUF(lines, 4096);
    bool ready = readiness_write(&lines, ctx->thread->report, ctx->caller.is_trusted);
    if (ready && ctx->thread->is_draining) {
        ready = false;
        buf_add(&lines, slice_of("[-]not_draining draining\n"));
    }
    /* A page of another node looks for one to move to. */
    if (!params_has(query, "verbose") && access_allows_moved(ctx->api, request))
        buf_add(&ctx->headers, slice_of("Access-Control-Allow-Origin: *\r\n"));
    if (!params_has(query, "verbose")) buf_reset(&lines);
    buf_add(&lines, ready ? slice_of("ready\n") : slice_of("not ready\n"));
    context_respond_with(ctx, ready ? 200 : 503, text_type, buf_slice(&lines));
}

void handle_status(struct request_context *ctx, const struct http_request *request)
{
    static const struct field fields[] = {{"pretty", .type = FIELD_SWITCH}, {0}};
    const struct report *report = ctx->thread->report;
    const struct params *query = input_query(ctx, request, fields, QUERY_STRICT);
    if (query == NULL) return;
    if (context_is_starting(ctx)) return;
    LOCAL_BUF(plain, STATUS_MAX);
    LOCAL_BUF(pretty, 4 * STATUS_MAX);
    status_write(&plain, report,
                 &(struct status_view){.version = LIVETEA_VERSION,
                                       .commit = LIVETEA_COMMIT,
                                       .has_old_secret = ctx->thread->keys.secrets[1].len > 0,
                                       .is_trusted = ctx->caller.is_trusted});
    struct buf *body = params_has(query, "pretty") ? &pretty : &plain;
    if (body == &pretty) status_pretty(&pretty, buf_slice(&plain));
    buf_add_char(body, '\n');
    context_respond_with(ctx, 200, "application/json", buf_slice(body));
}

void handle_metrics(struct request_context *ctx, const struct http_request *request)
{
    (void)request;
    const struct report *report = ctx->thread->report;
    struct process_figures process;
    if (context_is_starting(ctx)) return;
    process_figures_read(&process);
    LOCAL_BUF(text, METRICS_MAX);
    metrics_write(
        &text, &(struct metrics_input){.report = report,
                                       .process = &process,
                                       .mails = mail_thread_figures(ctx->thread->mails),
                                       .search = search_filter_figures(ctx->thread->search_filter),
                                       .version = LIVETEA_VERSION,
                                       .commit = LIVETEA_COMMIT,
                                       .raft = LIVETEA_RAFT_VERSION,
                                       .libuv = LIVETEA_LIBUV_VERSION});
    context_respond_with(ctx, 200, "text/plain; version=0.0.4; charset=utf-8", buf_slice(&text));
}

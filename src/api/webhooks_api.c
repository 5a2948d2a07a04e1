/* POST /api/cluster/webhooks/:name/skip: gives up on events that an outgoing webhook rejects. */
#include <inttypes.h>

#include "api/input.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/worker/web_thread.h"

static const struct webhook_status *find_webhook(const struct report *report, struct slice name)
{
    for (size_t i = 0; i < report->webhooks_count; i++)
        if (slice_is(name, report->webhooks[i].name)) return &report->webhooks[i];
    return NULL;
}

static void skip(struct request_context *ctx, const struct webhook_status *webhook, uint64_t number)
{
    struct webhook_skip_msg *msg = mem_new(sizeof *msg);
    *msg = (struct webhook_skip_msg){.msg.kind = MSG_WEBHOOK_SKIP, .number = number};
    memcpy(msg->name, webhook->name, sizeof msg->name);
    web_thread_to_domain(ctx->thread, &msg->msg);
    log_info("an administrator skips events of a webhook", "name=%s number=%" PRIu64, webhook->name,
             number);
    json_add_bool(context_begin_json(ctx), "skipping", true);
    context_end_json(ctx, 202);
}

void handle_webhook_skip(struct request_context *ctx, const struct http_request *request)
{
    static const struct field fields[] = {
        {"number", .type = FIELD_NUMBER, .least = 1, .is_required = true}, {0}};
    const struct report *report = ctx->thread->report;
    if (context_is_starting(ctx)) return;
    const struct params *body = input_body(ctx, request, fields);
    if (body == NULL) return;
    uint64_t number = params_number(body, "number", 0); /* of the last event to skip */
    const struct webhook_status *webhook = find_webhook(report, ctx->match.values[0]);
    if (webhook == NULL) {
        context_error(ctx, 404, "no_webhook",
                      "This node's hooks_file has no webhook with that name.");
    } else if (number > report->events) {
        context_error(ctx, 409, "no_event",
                      "There is no event %" PRIu64 " yet. The newest is %" PRIu64 ".", number,
                      report->events);
    } else {
        skip(ctx, webhook, number);
    }
}

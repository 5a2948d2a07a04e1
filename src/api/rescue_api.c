/* /api/cluster/rescue: GET lists what this node's rescue has left, and DELETE dismisses it. */
#include "api/input.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/worker/web_thread.h"

static void on_returned(void *owner, const struct round_trip *trip)
{
    struct request_context *ctx = owner;
    const struct rescue_msg *msg = (const struct rescue_msg *)trip;
    if (msg->status == ERR_CLOSED) {
        context_error(ctx, 503, "stopping", "This node is stopping.");
    } else if (msg->status == ERR_BUSY) {
        context_error(ctx, 503, "busy", "This node has not finished its rescue. Try again later.");
    } else if (msg->status != 0) {
        context_error(ctx, 500, "unwritable", "Cannot dismiss the rest: %s.", msg->errmsg.text);
    } else if (msg->is_dismissal) {
        log_info("an administrator dismissed the rest of a rescue", "changes=%zu", msg->dismissed);
        json_add_u64(context_begin_json(ctx), "dismissed", msg->dismissed);
        context_end_json(ctx, 200);
    } else {
        buf_add(context_begin_json(ctx), shared_slice(msg->page));
        context_end_json(ctx, 200);
    }
    shared_unref(msg->page);
}

void handle_leftovers(struct request_context *ctx, const struct http_request *request)
{
    static const struct field fields[] = {{"from", .type = FIELD_NUMBER, .most = UINT32_MAX}, {0}};
    if (context_is_starting(ctx)) return;
    bool is_dismissal = ctx->method == HTTP_METHOD_DELETE;
    const struct params *input = is_dismissal ? input_body(ctx, request, NULL)
                                              : input_query(ctx, request, fields, QUERY_STRICT);
    if (input == NULL) return;
    struct rescue_msg *msg = mem_new(sizeof *msg);
    *msg = (struct rescue_msg){.trip = {.msg.kind = MSG_RESCUE, .done = on_returned, .owner = ctx},
                               .is_dismissal = is_dismissal,
                               .from = params_number(input, "from", 0)};
    web_thread_ask(ctx->thread, ctx->thread->domain, &msg->trip);
}

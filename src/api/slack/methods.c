/* The part of Slack's Web API that tools use: /api/:method, with a bot's token. */
#include "api/slack/arguments.h"
#include "api/slack/call.h"
#include "api/slack/token.h"
#include "node/worker/web_thread.h"

static void test_token(struct slack_call *call)
{
    struct buf *answer = call->answer;
    struct slice name = principal_name(&call->post.bot);
    buf_add(answer, slice_of(",\"url\":\""));
    json_add_escaped(answer, slice_from(call->post.thread->config->http.public_url));
    buf_add(answer, slice_of("/\",\"team\":\"Live Tea\",\"team_id\":\"livetea\""));
    json_add_text(answer, "user", name);
    json_add_text(answer, "user_id", name);
    json_add_text(answer, "bot_id", name);
    call_ok(call);
}

static const struct method {
    const char *name;
    slack_method *run;
    bool needs_post; /* it changes something, and proxies repeat a GET */
} methods[] = {
    {"auth.test", test_token, false},
    {"chat.delete", slack_delete, true},
    {"chat.getPermalink", slack_permalink, false},
    {"chat.postMessage", slack_post_message, true},
    {"chat.update", slack_update, true},
    {"files.completeUploadExternal", slack_complete_upload, true},
    {"files.getUploadURLExternal", slack_begin_upload, false},
    {"reactions.add", slack_react, true},
};

static const struct method *find_method(struct slice name)
{
    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++)
        if (slice_is(name, methods[i].name)) return &methods[i];
    return NULL;
}

/* A node that is behind may not know the newest bots. */
static bool is_ready(const struct request_context *ctx)
{
    const struct overview *overview = ctx->thread->overview;
    if (overview == NULL || overview->door != OVERVIEW_OPEN) return false;
    return ctx->caller.has_token || ctx->thread->report->cluster.is_ready;
}

static void reject_token(struct slack_call *call)
{
    LOCAL_BUF(token, SLACK_TOKEN_MAX);
    slack_token_add(&token, call->request, &call->ctx->match);
    call_fail(call, 200, token.len > 0 ? "invalid_auth" : "not_authed",
              "This needs a bot's token, as a Bearer header or in a form's field 'token'.");
}

static void run(struct slack_call *call, const struct method *method)
{
    struct errmsg message;
    const char *error = arguments_read(&call->arguments, call->request, &message);
    if (error != NULL)
        call_fail(call, 200, error, message.text);
    else
        method->run(call);
}

void handle_slack(struct request_context *ctx, const struct http_request *request)
{
    const struct method *method = find_method(ctx->match.values[0]);
    struct slack_call *call = call_new(ctx, request);
    if (method != NULL) call->method = method->name;
    if (method == NULL) {
        call_fail(call, 200, "unknown_method", "Live Tea has only a few of Slack's methods.");
    } else if (request->is_too_large) {
        call_fail(call, 200, "msg_too_long",
                  "A body has at most 1 MiB, or 64 KiB without a valid token in its header.");
    } else if (!is_ready(ctx)) {
        call_fail(call, 503, "service_unavailable", "This node is catching up. Try again.");
    } else if (!ctx->caller.has_token) {
        reject_token(call);
    } else if (method->needs_post && ctx->method != HTTP_METHOD_POST) {
        call_fail(call, 200, "invalid_arguments", "This method needs a POST.");
    } else {
        run(call, method);
    }
}

/* The part of Slack's Web API that tools use: /api/:method, with a bot's token. */
#include "api/apps/join.h"
#include "api/apps/socket.h"
#include "api/slack/arguments.h"
#include "api/slack/call.h"
#include "api/slack/token.h"
#include "chat/accounts/account_rules.h"
#include "node/worker/web_thread.h"

static void add_team(struct slack_call *call, const char *id_key, const char *name_key)
{
    const struct config *config = call->post.thread->config;
    buf_add(call->answer, slice_of(",\"url\":\""));
    json_add_escaped(call->answer, slice_from(config->http.public_url));
    buf_add(call->answer, slice_of("/\""));
    json_add_text(call->answer, name_key, accounts_team(call->ctx->accounts, config->ui.title));
    json_add_text(call->answer, id_key,
                  slice_from(call->style == SLACK_FOR_APPS ? SLACK_TEAM_ID : "livetea"));
}

/* The domain is empty, because apps would make a link to DOMAIN.slack.com of it. */
static void describe_team(struct slack_call *call)
{
    json_open(call->answer, "team");
    buf_add(call->answer, slice_of("\"domain\":\"\",\"email_domain\":\"\",\"icon\":{}"));
    add_team(call, "id", "name");
    buf_add_char(call->answer, '}');
    call_ok(call);
}

static void test_token(struct slack_call *call)
{
    struct buf *answer = call->answer;
    struct slack_writer writer = call_writer(call);
    add_team(call, "team_id", "team");
    json_add_text(answer, "user", principal_name(&call->post.bot));
    slack_write_user_id(&writer, "user_id", &writer.reader);
    slack_write_bot_id(&writer, "bot_id", &writer.reader);
    call_ok(call);
}

static void test_api(struct slack_call *call)
{
    struct slice error = call_text(call, "error");
    json_add_bool(context_begin_json(call->ctx), "ok", error.len == 0);
    if (error.len > 0) json_add_text(call->answer, "error", error);
    json_add_key(call->answer, "args");
    json_add_tree(call->answer, call->arguments);
    call_ok(call);
}

enum need {
    NO_TOKEN,
    TOKEN,
    READ_TOKEN,
    POST /* it changes something, and proxies repeat a GET */
};

static const struct method {
    const char *name;
    slack_method *run;
    enum need need;
} methods[] = {
    {"agents.sessions.rename", slack_set_status, TOKEN},
    {"agents.sessions.setStatus", slack_set_status, TOKEN},
    {"api.test", test_api, NO_TOKEN},
    {"apps.connections.open", slack_open_socket, READ_TOKEN},
    {"assistant.threads.setStatus", slack_set_status, TOKEN},
    {"assistant.threads.setSuggestedPrompts", slack_set_status, TOKEN},
    {"assistant.threads.setTitle", slack_set_status, TOKEN},
    {"auth.test", test_token, TOKEN},
    {"bots.info", slack_bot_info, READ_TOKEN},
    {"chat.appendStream", slack_append_stream, POST},
    {"chat.delete", slack_delete, POST},
    {"chat.getPermalink", slack_permalink, TOKEN},
    {"chat.postMessage", slack_post_message, POST},
    {"chat.startStream", slack_start_stream, POST},
    {"chat.stopStream", slack_stop_stream, POST},
    {"chat.update", slack_update, POST},
    {"conversations.history", slack_history, READ_TOKEN},
    {"conversations.info", slack_room_info, READ_TOKEN},
    {"conversations.join", slack_join, READ_TOKEN},
    {"conversations.list", slack_list_rooms, READ_TOKEN},
    {"conversations.members", slack_list_members, READ_TOKEN},
    {"conversations.open", slack_open, POST},
    {"conversations.replies", slack_replies, READ_TOKEN},
    {"files.completeUploadExternal", slack_complete_upload, POST},
    {"files.getUploadURLExternal", slack_begin_upload, TOKEN},
    {"files.info", slack_file_info, READ_TOKEN},
    {"reactions.add", slack_react, POST},
    {"reactions.remove", slack_react, POST},
    {"team.info", describe_team, TOKEN},
    {"users.conversations", slack_list_joined_rooms, READ_TOKEN},
    {"users.info", slack_user_info, READ_TOKEN},
    {"users.list", slack_list_users, READ_TOKEN},
    {"users.lookupByEmail", slack_user_info, READ_TOKEN},
    {"users.profile.get", slack_user_info, READ_TOKEN},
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
    if (overview == NULL || overview->availability != AVAILABLE) return false;
    return ctx->caller.has_token || (ctx->thread->report->cluster.is_ready && !ctx->is_outdated);
}

static void run(struct slack_call *call, const struct method *method)
{
    struct errmsg message;
    const char *error = arguments_read(&call->arguments, call->request, &message);
    if (error != NULL)
        call_fail(call, error, message.text);
    else if (method->need != READ_TOKEN || call_catch_up(call))
        method->run(call);
}

void handle_slack(struct request_context *ctx, const struct http_request *request)
{
    const struct method *method = find_method(ctx->match.values[0]);
    struct slack_call *call = call_new(ctx, request);
    LOCAL_BUF(token, SLACK_TOKEN_MAX);
    slack_token_add(&token, request, &ctx->match);
    if (bot_token_plain(buf_slice(&token)).len < token.len) call->style = SLACK_FOR_APPS;
    call->may_read = bot_token_may_read(buf_slice(&token)) &&
                     !account_has_lost_reading(accounts_find(ctx->accounts, &call->post.bot.id));
    if (method != NULL) call->method = method->name;
    if (method == NULL) {
        call_fail(call, "unknown_method", "Live Tea has only some of Slack's methods.");
    } else if (!is_ready(ctx)) {
        call_fail(call, "service_unavailable", "This node is catching up. Try again.");
    } else if (request->is_too_large) {
        call_fail(call, "msg_too_long",
                  "A body has at most 1 MiB, or 64 KiB without a valid token in its header.");
    } else if (method->need != NO_TOKEN && !ctx->caller.has_token) {
        call_fail(call, token.len > 0 ? "invalid_auth" : "not_authed",
                  "This needs a bot's token, as a Bearer header or in a form's field 'token'.");
    } else if (method->need == READ_TOKEN && !call->may_read) {
        call_fail(call, "missing_scope",
                  "This token may only write. To read, create one with 'livetea bots add NAME "
                  "--read'.");
    } else if (method->need == POST && ctx->method != HTTP_METHOD_POST) {
        call_fail(call, "invalid_arguments", "This method needs a POST.");
    } else {
        ctx->caller.is_reading = method->need == READ_TOKEN;
        run(call, method);
    }
}

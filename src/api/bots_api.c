/* The API with which administrators manage bots (chat/accounts.h):
 *
 *     GET    /api/cluster/programs          {"programs":[{"name","created_at"}]}
 *     POST   /api/cluster/programs          {"name"} or {"name","read":true}: 201 {"name","token"}
 *     DELETE /api/cluster/programs/:name
 *
 * Nodes store only the token's digest, so only this one response contains the token. Before data
 * format 3, the leader changes a list instead of accounts (cluster/members/node_bots.h).
 */
#include "actions/actions.h"
#include "api/access.h"
#include "api/accounts/lists.h"
#include "api/admin_api.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/formats.h"
#include "node/worker/tasks.h"

void bots_respond_list(struct request_context *ctx, const char *member)
{
    struct list bots = list_bots(ctx->accounts);
    struct buf *body = context_begin_json(ctx);
    buf_printf(body, "\"%s\":[", member);
    for (size_t i = 0; i < bots.count; i++) {
        const struct account *bot = bots.items[i].account;
        json_open(body, NULL);
        json_add_text(body, "name", slice_from(bot->login));
        json_add_time(body, "created_at", bot->created_ms);
        if (account_is_guest(bot)) json_add_bool(body, "guest", true);
        if (account_is_app(bot)) {
            json_add_bool(body, "connected", report_has_app(ctx->thread->report, &bot->id));
            json_add_bool(body, "all_events", bot->app_events == APP_EVENTS_ALL);
        }
        if (bot->credentials_count == 0) json_add_bool(body, "needs_token", true);
        buf_add_char(body, '}');
    }
    buf_add_char(body, ']');
    mem_free(bots.items);
    context_end_json(ctx, 200);
}

struct bot_change { /* until the cluster has committed it */
    struct request_context *ctx;
    struct change_request request;      /* `address` has the digest of a new token, in hex */
    char token[BOT_READ_TOKEN_LEN + 1]; /* for the list; the action makes its own */
    bool may_read;
};

static void finish(struct bot_change *change, const struct change_response *response,
                   struct slice token)
{
    if (response->result == CHANGE_DONE && change->request.kind == CHANGE_BOT_ADD) {
        log_info("change asked for by an administrator",
                 "kind=add_program name=%s status=201 word=done", change->request.name);
        LOCAL_BUF(body, 1024);
        buf_add_char(&body, '{');
        json_add_text(&body, "name", slice_from(change->request.name));
        json_add_text(&body, "token", token);
        buf_add(&body, slice_of("}\n"));
        context_respond_with(change->ctx, 201, "application/json", buf_slice(&body));
        crypto_forget(body.at, body.len);
    } else {
        admin_change_respond(change->ctx, &change->request, response);
    }
    crypto_forget(change, sizeof *change);
    mem_free(change);
}

static void on_done(const struct task *task)
{
    struct bot_change *change = task->owner;
    const struct outcome *outcome = &task->outcome;
    struct change_response response;
    if (outcome->status == 0)
        change_say(&response, CHANGE_DONE, "done", "%s no longer has a token", task->name);
    else if (outcome->rejection == CHAT_BOT_EXISTS)
        change_say(&response, CHANGE_REJECTED, outcome->code,
                   "%s is the name of another bot, or looks like one", task->name);
    else
        change_say(&response, outcome->status == OUTCOME_UNKNOWN ? CHANGE_UNKNOWN : CHANGE_REJECTED,
                   outcome->code, "%s", outcome->message.text);
    finish(change, &response, buf_slice(&task->token));
}

static void change_account(struct bot_change *change)
{
    bool is_added = change->request.kind == CHANGE_BOT_ADD;
    LOCAL_PARAMS(params);
    params_set(&params, "read", slice_from(change->may_read ? "true" : "false"));
    struct deed deed = {.action = is_added ? &action_add_program : &action_remove_program,
                        .target = slice_from(change->request.name),
                        .params = &params};
    tasks_run(change->ctx->thread, &change->ctx->caller.principal, &deed, on_done, change);
}

static void on_list_changed(void *owner, const struct round_trip *trip)
{
    const struct change_msg *msg = (const struct change_msg *)trip;
    struct bot_change *change = owner;
    if (strcmp(msg->response.error_code, "new_format") == 0)
        change_account(change); /* the cluster has switched since the last report */
    else
        finish(change, &msg->response, slice_from(change->token));
}

static void make_token(struct bot_change *change)
{
    uint8_t digest[SHA256_SIZE];
    bot_token_make(change->token, change->may_read);
    bot_token_digest(digest, slice_from(change->token));
    ascii_write_hex(change->request.address, digest, sizeof digest); /* zeros follow */
}

void handle_bots(struct request_context *ctx, const struct http_request *request)
{
    const struct report *report = ctx->thread->report;
    struct change_request wanted;
    if (context_is_starting(ctx)) return;
    if (context_is_read(ctx)) {
        if (access_may_change(ctx, request)) bots_respond_list(ctx, "programs");
        return;
    }
    enum change_kind kind = ctx->method == HTTP_METHOD_DELETE ? CHANGE_BOT_REMOVE : CHANGE_BOT_ADD;
    const struct params *body =
        admin_change_read(ctx, request, kind, ctx->match.values[0], &wanted);
    if (body == NULL) return;
    struct bot_change *change = mem_new(sizeof *change);
    *change =
        (struct bot_change){.ctx = ctx, .request = wanted, .may_read = params_flag(body, "read")};
    if (kind == CHANGE_BOT_ADD) make_token(change);
    if (report->cluster.format >= FORMAT_ACCOUNTS)
        change_account(change);
    else
        web_thread_change(ctx->thread, &change->request, on_list_changed, change);
}

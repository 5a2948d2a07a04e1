/* The API's responses to the actions that first say what they would do: those that delete many
 * messages (actions/deleting.c), and the sign-in rule.
 */
#include "api/acting.h"
#include "base/json.h"
#include "chat/accounts/account_rules.h"

void reply_retention(struct request_context *ctx, const struct task *task)
{
    struct buf *body = context_begin_json(ctx);
    json_add_text(body, "summary", task->summary);
    json_add_key(body, "keep");
    buf_add_char(body, '"');
    retention_add(body,
                  task->room.len == 0 ? retention_in(0, task->tally.of_chat) : task->tally.of_room);
    buf_add_char(body, '"');
    json_add_u64(body, "purges", ctx->thread->overview->deletions.purges_count);
    context_end_json(ctx, 200);
}

void reply_deletion(struct request_context *ctx, const struct task *task)
{
    struct buf *body = context_begin_json(ctx);
    json_add_text(body, "summary", task->summary);
    json_add_u64(body, "messages", task->tally.messages);
    json_add_bool(body, "done", !task->is_unconfirmed);
    if (task->tally.kind == EVENT_ROOM_DELETED && task->is_unconfirmed) {
        const struct room_card *card = context_card(ctx, task->room); /* NULL without accounts */
        json_add_bool(body, "may_bin",
                      card != NULL && !card_is_direct(card) && !card->state.is_binned);
    }
    context_end_json(ctx, 200);
}

void reply_rule(struct request_context *ctx, const struct task *task)
{
    struct buf *body = context_begin_json(ctx);
    json_add_text(body, "summary", task->summary);
    json_add_text(body, "rule", slice_from(rule_names[accounts_rule(ctx->accounts)]));
    if (ctx->method == HTTP_METHOD_POST) json_add_bool(body, "done", !task->is_unconfirmed);
    context_end_json(ctx, 200);
}

/* The API's responses to the actions that delete many messages (actions/deleting.c). */
#include "api/acting.h"
#include "base/json.h"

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
    context_end_json(ctx, 200);
}

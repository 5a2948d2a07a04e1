/* GET and PUT /api/rooms/:room/threads/:number/following. */
#include "api/acting.h"
#include "base/json.h"
#include "projections/threads.h"

void reply_following(struct request_context *ctx, const struct task *task)
{
    struct buf *body = context_begin_json(ctx);
    json_add_text(body, "room", task->room);
    json_add_u64(body, "thread", task->first.number);
    json_add_bool(body, "following",
                  task->steps_count > 0 ? params_flag(&task->params, "following")
                                        : threads_is_followed(&ctx->thread->projections,
                                                              &task->actor.id, &task->first));
    context_end_json(ctx, 200);
}

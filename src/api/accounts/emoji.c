/* GET /api/emoji, and the reply to PUT /api/emoji/:name. */
#include "pages/message/emoji.h"

#include "actions/task.h"
#include "api/access.h"
#include "api/input.h"
#include "base/json.h"

void handle_emoji(struct request_context *ctx, const struct http_request *request)
{
    if (access_is_old(ctx) || input_query(ctx, request, NULL, QUERY_STRICT) == NULL) return;
    emoji_add_json(context_begin_json(ctx), ctx->accounts);
    context_end_json(ctx, 200);
}

void reply_emoji(struct request_context *ctx, const struct task *task)
{
    struct file_info file;
    struct buf *body = context_begin_json(ctx);
    (void)file_list_at(task->steps[0].files, 0, &file);
    LOCAL_BUF(path, HTTP_LINE_MAX);
    emoji_add_path(&path, &(struct item){.file = file.digest});
    json_add_text(body, "name", task->steps[0].body.text);
    json_add_text(body, "url", buf_slice(&path));
    context_end_json(ctx, 200);
}

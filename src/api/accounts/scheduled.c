/* GET /api/me/scheduled, and the responses to the actions on scheduled messages. */
#include "api/access.h"
#include "api/accounts/lists.h"
#include "api/acting.h"
#include "api/input.h"
#include "base/clock.h"
#include "base/json.h"
#include "chat/schedules/schedules.h"
#include "node/worker/history.h"
#include "store/schedule_text.h"

enum { RETRY_MS = 20 }; /* if the list has changed while the request waited for the store */

/* Returns false if this node cannot read its text at the moment. */
static bool add_item(struct buf *out, const struct web_thread *thread, const struct account *owner,
                     const struct scheduled *schedule)
{
    const struct room_card *card = schedule_card(schedule, owner, thread->catalog);
    struct directory directory = web_thread_directory(thread);
    enum chat_rejection failure = schedule_failure(schedule, directory.cluster);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    if (!schedule_add_text(&text, thread->reader, schedule)) return false;
    json_open(out, NULL);
    json_add_u64(out, "id", schedule->id);
    if (card != NULL) json_add_text(out, "room", card->key);
    json_add_text(out, "text", buf_slice(&text));
    json_add_time(out, "due", schedule->due_ms);
    if (schedule->thread != 0) json_add_u64(out, "thread", schedule->thread);
    list_add_days(out, "repeat", schedule->days);
    if (schedule->days != 0) json_add_text(out, "time_zone", slice_from(schedule->zone));
    if (failure != CHAT_ACCEPTED)
        json_add_text(out, "failed", slice_from(chat_rejection_code(failure)));
    buf_add_char(out, '}');
    return true;
}

/* Returns false if the store and the table of accounts disagree. */
static bool add_items(struct buf *out, const struct request_context *ctx)
{
    const struct account *owner = accounts_find(ctx->thread->accounts, &ctx->caller.principal.id);
    for (size_t i = 0; owner != NULL && i < owner->schedules_count; i++)
        if (!add_item(out, ctx->thread, owner, &owner->schedules[i])) return false;
    return true;
}

static void on_stored(void *owner)
{
    struct request_context *ctx = owner;
    struct buf *body = context_begin_json(ctx);
    json_open_array(body, "items");
    if (add_items(body, ctx)) {
        buf_add_char(body, ']');
        context_end_json(ctx, 200);
    } else if ((clock_ns() - ctx->started_ns) / 1000000 < HISTORY_STORE_MAX_MS) {
        background_await(ctx->thread->background, UINT64_MAX, RETRY_MS, on_stored, ctx);
    } else {
        rejection_respond(ctx, CHAT_BUSY);
    }
}

void handle_scheduled(struct request_context *ctx, const struct http_request *request)
{
    if (list_is_for_person(ctx) && input_query(ctx, request, NULL, QUERY_STRICT) != NULL &&
        !access_is_old(ctx))
        history_await_level(ctx->thread, on_stored, ctx);
}

void reply_scheduled(struct request_context *ctx, const struct task *task)
{
    json_add_u64(context_begin_json(ctx), "id", task->schedule);
    context_end_json(ctx, ctx->route == ROUTE_SCHEDULE ? 201 : 200);
}

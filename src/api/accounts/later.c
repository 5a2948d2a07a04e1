/* GET /api/me/later, and the responses to PUT and DELETE /api/me/later/:number. */
#include "api/access.h"
#include "api/accounts/lists.h"
#include "api/acting.h"
#include "api/input.h"
#include "base/json.h"
#include "projections/inbox.h"

static void add_item(struct buf *out, uint64_t number, struct slice room, uint64_t due_ms)
{
    json_add_u64(out, "number", number);
    json_add_text(out, "room", room);
    if (due_ms != 0) json_add_time(out, "due", (int64_t)due_ms);
}

static void on_projected(void *owner, int status)
{
    struct request_context *ctx = owner;
    const struct web_thread *thread = ctx->thread;
    if (status != 0) {
        rejection_outdated(ctx, status);
        return;
    }
    struct inbox_reader reader = {.projections = &thread->projections,
                                  .accounts = thread->accounts,
                                  .id = &ctx->caller.principal.id};
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_open(&reader);
    inbox_later(&list, &reader, INBOX_ALL_ROOMS);
    const struct later_row *items = (const void *)list.at;
    struct buf *body = context_begin_json(ctx);
    json_open_array(body, "items");
    for (size_t i = 0; i < list.len / sizeof *items; i++) {
        const struct room_row *room = projections_room(reader.projections, items[i].room);
        const struct room_card *card = catalog_find_id(thread->catalog, &room->id);
        if (card == NULL) continue; /* it was deleted a moment ago */
        json_open(body, NULL);
        add_item(body, items[i].number, card->key, items[i].due_ms);
        json_add_bool(body, "is_due", items[i].due_since != 0);
        buf_add_char(body, '}');
    }
    buf_add_char(body, ']');
    context_end_json(ctx, 200);
}

void handle_later(struct request_context *ctx, const struct http_request *request)
{
    if (list_is_for_person(ctx) && input_query(ctx, request, NULL, QUERY_STRICT) != NULL &&
        !access_is_old(ctx))
        web_thread_await_projections(ctx->thread, on_projected, ctx);
}

void reply_later(struct request_context *ctx, const struct task *task)
{
    uint64_t due_ms = 0;
    bool is_saved = slice_to_u64(task->steps[0].body.text, &due_ms);
    struct buf *body = context_begin_json(ctx);
    add_item(body, task->steps[0].about, task->room, due_ms);
    json_add_bool(body, "saved", is_saved);
    context_end_json(ctx, 200);
}

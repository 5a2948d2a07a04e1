/* GET /api/me/unread: a person's counts for each room (projections/summary.h). */
#include "api/access.h"
#include "api/accounts/lists.h"
#include "api/input.h"
#include "base/json.h"
#include "node/worker/page_markers.h"
#include "node/worker/viewers.h"
#include "projections/summary.h"

static void add_rooms(struct buf *out, const struct web_thread *thread, const struct sender_id *id)
{
    struct summary summary;
    struct inbox_reader reader = page_markers_inbox(viewers_markers(thread->viewers), id);
    summary_load(&summary, &reader);
    json_open_array(out, "rooms");
    for (size_t i = 0; i < summary.count; i++) {
        const struct summary_row *row = &summary.rows[i];
        const struct room_card *card =
            catalog_find_id(thread->catalog, &projections_room(reader.projections, row->room)->id);
        if (card == NULL) continue; /* it was deleted a moment ago */
        if (row->unread.messages + row->unread.mentions + row->unread.replies == 0) continue;
        json_open(out, NULL);
        json_add_text(out, "room", card->key);
        json_add_u64(out, "messages", row->unread.messages);
        json_add_u64(out, "mentions", row->unread.mentions);
        json_add_u64(out, "replies", row->unread.replies);
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
    json_add_u64(out, "reminders", summary.total.reminders);
    summary_close(&summary);
}

static void on_projected(void *owner, int status)
{
    struct request_context *ctx = owner;
    const struct web_thread *thread = ctx->thread;
    bool is_pending = status == ERR_BUSY && thread->report->is_projecting;
    if (status != 0 && !is_pending) {
        rejection_outdated(ctx, status);
        return;
    }
    struct buf *body = context_begin_json(ctx);
    add_rooms(body, thread, &ctx->caller.principal.id);
    json_add_u64(body, "number", thread->projections.number);
    json_add_bool(body, "pending", is_pending);
    context_end_json(ctx, 200);
}

void handle_unread(struct request_context *ctx, const struct http_request *request)
{
    if (list_is_for_person(ctx) && input_query(ctx, request, NULL, QUERY_STRICT) != NULL &&
        !access_is_old(ctx))
        web_thread_await_projections(ctx->thread, on_projected, ctx);
}

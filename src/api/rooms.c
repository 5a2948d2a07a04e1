/* GET /api/rooms, and GET and POST /api/rooms/:room/messages. */
#include "api/access.h"
#include "api/messages.h"
#include "api/send.h"
#include "base/json.h"
#include "chat/chat.h"
#include "node/worker/web_thread.h"

enum { BODY_MAX = 1024 * 1024 };

static void add_room(struct buf *out, const struct overview_room *room)
{
    json_add_key(out, NULL);
    buf_add_char(out, '{');
    json_add_text(out, "room", slice_make(room->name, room->name_len));
    json_add_u64(out, "messages", room->messages);
    json_add_key(out, "last");
    buf_add_char(out, '{');
    json_add_u64(out, "number", room->last_number);
    json_add_text(out, "sender", slice_make(room->sender, room->sender_len));
    json_add_text(out, "text", slice_make(room->text, room->text_len));
    json_add_time(out, "at", room->last_at_ms);
    buf_add_char(out, '}');
    json_add_u64(out, "here", room->here);
    buf_add_char(out, '}');
}

void handle_rooms(struct request_context *ctx, const struct http_request *request,
                  const struct route_match *match)
{
    (void)match;
    struct buf body;
    if (request->query.len > 0) {
        context_error(ctx, 400, "bad_parameter", "There are no parameters here.");
        return;
    }
    if (access_is_old(ctx)) return;
    const struct overview *overview = ctx->thread->overview;
    buf_init(&body, BODY_MAX);
    buf_add(&body, slice_of("{\"rooms\":["));
    for (size_t i = 0; i < overview->rooms_count; i++)
        add_room(&body, &overview->rooms[i]);
    buf_add(&body, slice_of("]"));
    json_add_u64(&body, "total", overview->rooms_total);
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, 200, buf_slice(&body));
    buf_close(&body);
}

void handle_messages(struct request_context *ctx, const struct http_request *request,
                     const struct route_match *match)
{
    struct slice room = match->values[0];
    struct api_query query;
    if (ctx->method == HTTP_METHOD_POST) {
        api_send(ctx, request, &(struct api_target){.kind = EVENT_MESSAGE_SENT, .room = room});
        return;
    }
    if (!api_query_read(ctx, request, &query) || access_is_old(ctx)) return;
    struct room_access *access = room_access_new(&ctx->caller.principal, room);
    if (access == NULL) {
        context_error(ctx, 404, "no_room", chat_rejection_message(CHAT_ROOM_INVALID));
    } else {
        messages_respond(ctx, access, &query);
    }
    room_access_unref(access);
}

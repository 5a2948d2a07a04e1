/* A single message, its reactions, and the description of a room:
 *
 *     GET, PATCH, DELETE  /api/rooms/:room/messages/:number
 *     PUT, DELETE         /api/rooms/:room/messages/:number/reactions/:emoji
 *     PATCH               /api/rooms/:room
 *     DELETE              /api/cluster/rooms/:room/messages/:number[/reactions/:emoji] (operators)
 */
#include "api/access.h"
#include "api/messages.h"
#include "api/rejection.h"
#include "api/send.h"
#include "base/mem.h"
#include "node/worker/web_thread.h"

/* Reads the message's number from the path. If it is invalid, responds and returns false. */
static bool take_number(struct request_context *ctx, const struct route_match *match,
                        uint64_t *number)
{
    if (slice_to_u64(match->values[1], number) && *number > 0) return true;
    rejection_respond(ctx, CHAT_NO_MESSAGE, 0);
    return false;
}

struct look { /* at a message that this node may lack */
    struct request_context *ctx;
    uint64_t number;
};

static void respond_with(struct request_context *ctx, uint64_t number)
{
    messages_respond(ctx, ctx->room,
                     &(struct api_query){.is_single = true,
                                         .has_after = true,
                                         .after = number - 1,
                                         .has_before = number < UINT64_MAX,
                                         .before = number + 1,
                                         .limit = 1});
}

static void on_barrier(void *owner, int status)
{
    struct look *look = owner;
    if (status == 0 || status == ERR_BUSY) /* ERR_BUSY: it has all, but not on disk yet */
        respond_with(look->ctx, look->number);
    else
        rejection_outdated(look->ctx, status);
    mem_free(look);
}

/* Responds with the message as it is now. If its number is higher than any that this node has,
 * another node may have accepted it a moment ago. */
static void read_message(struct request_context *ctx, const struct http_request *request,
                         struct slice name, uint64_t number)
{
    if (request->query.len > 0) {
        context_error(ctx, 400, "bad_parameter", "There are no parameters here.");
        return;
    }
    if (access_is_old(ctx)) return;
    if (ctx->room == NULL) {
        bool is_private = room_access_refusal(ctx->accounts, name) == CHAT_NO_ROOM;
        rejection_respond(ctx, is_private ? CHAT_NO_ROOM : CHAT_NO_MESSAGE, 0);
    } else if (number <= ctx->thread->applied) {
        respond_with(ctx, number);
    } else {
        struct look *look = mem_new(sizeof *look);
        *look = (struct look){.ctx = ctx, .number = number};
        web_thread_barrier(ctx->thread, on_barrier, look);
    }
}

/* ---- the routes ---- */

void handle_message(struct request_context *ctx, const struct http_request *request,
                    const struct route_match *match)
{
    struct api_target target = {.kind = EVENT_MESSAGE_EDITED, .room = match->values[0]};
    if (!take_number(ctx, match, &target.about)) return;
    if (ctx->method == HTTP_METHOD_DELETE) target.kind = EVENT_MESSAGE_REMOVED;
    if (ctx->method == HTTP_METHOD_DELETE || ctx->method == HTTP_METHOD_PATCH)
        api_send(ctx, request, &target);
    else
        read_message(ctx, request, target.room, target.about);
}

void handle_removal(struct request_context *ctx, const struct http_request *request,
                    const struct route_match *match)
{
    struct api_target target = {.kind = EVENT_MESSAGE_REMOVED, .room = match->values[0]};
    if (take_number(ctx, match, &target.about)) api_send(ctx, request, &target);
}

void handle_reaction_removal(struct request_context *ctx, const struct http_request *request,
                             const struct route_match *match)
{
    struct api_target target = {
        .kind = EVENT_REACTION_REMOVED, .room = match->values[0], .reaction = match->values[2]};
    if (take_number(ctx, match, &target.about)) api_send(ctx, request, &target);
}

void handle_reaction(struct request_context *ctx, const struct http_request *request,
                     const struct route_match *match)
{
    struct api_target target = {.kind = EVENT_REACTION_CHANGED, .room = match->values[0]};
    struct buf body;
    if (!take_number(ctx, match, &target.about)) return;
    buf_init(&body, HTTP_LINE_MAX);
    buf_add_char(&body, ctx->method == HTTP_METHOD_DELETE ? '-' : '+');
    buf_add(&body, match->values[2]);
    target.reaction = buf_slice(&body);
    api_send(ctx, request, &target);
    buf_close(&body);
}

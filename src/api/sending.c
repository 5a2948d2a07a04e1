#include "api/sending.h"

#include <sys/param.h>

#include "api/slack/channel.h"
#include "api/slack/post.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"

struct sending {
    struct request_context *ctx;
    size_t count, waiting;
    bool is_batch, has_traced;
    /* A message that was sent before may not be in the store yet, so that only its number is known.
     * This is the highest such number. */
    uint64_t incomplete;
    struct submit_queue queue;
    struct sending_slot slots[];
};

struct sending_slot *sending_begin(struct request_context *ctx, size_t count, bool is_batch)
{
    struct sending *sending = mem_new(sizeof *sending + count * sizeof *sending->slots);
    *sending = (struct sending){.ctx = ctx, .count = count, .waiting = count, .is_batch = is_batch};
    for (size_t i = 0; i < count; i++)
        sending->slots[i].sending = sending;
    return sending->slots;
}

struct submit_queue *sending_queue(const struct sending_slot *slot)
{
    return &slot->sending->queue;
}

static void complete(struct request_context *ctx, struct outcome *outcome)
{
    struct message stored;
    if (outcome->status != 0 || outcome->index != 0 ||
        !history_event(ctx->thread, &ctx->caller.principal, outcome->number, &stored))
        return;
    outcome->index = stored.event.index;
    outcome->at_ms = stored.event.at_ms;
    message_drop(&stored);
}

static void add_sent(struct buf *body, const struct outcome *outcome)
{
    json_add_u64(body, "number", outcome->number);
    if (outcome->index != 0) {
        json_add_u64(body, "index", outcome->index);
        json_add_time(body, "at", outcome->at_ms);
    } else {
        json_add_null(body, "index");
        json_add_null(body, "at");
    }
}

static void respond_one(struct request_context *ctx, const struct outcome *outcome)
{
    if (outcome->status != 0) {
        outcome_respond(ctx, outcome);
        return;
    }
    add_sent(context_begin_json(ctx), outcome);
    /* Only POST makes something that has an address of its own. */
    context_end_json(ctx, ctx->method == HTTP_METHOD_POST ? 201 : 200);
}

static void respond_batch(const struct sending *sending)
{
    struct request_context *ctx = sending->ctx;
    struct buf *body = context_begin_json(ctx);
    uint32_t wait_ms = 0;
    json_open_array(body, "results");
    for (size_t i = 0; i < sending->count; i++) {
        const struct outcome *outcome = &sending->slots[i].outcome;
        json_open(body, NULL);
        if (outcome->status == 0) {
            add_sent(body, outcome);
        } else {
            json_add_u64(body, "status", (uint64_t)outcome->status);
            json_add_text(body, "error", slice_from(outcome->code));
            json_add_text(body, "message", slice_from(outcome->message.text));
        }
        buf_add_char(body, '}');
        if (outcome_may_pass(outcome)) wait_ms = MAX(wait_ms, MAX(outcome->wait_ms, 1U));
    }
    buf_add_char(body, ']');
    if (wait_ms > 0) context_add_wait(ctx, wait_ms);
    context_end_json(ctx, 200);
}

static void respond(void *owner)
{
    struct sending *sending = owner;
    for (size_t i = 0; i < sending->count; i++)
        complete(sending->ctx, &sending->slots[i].outcome);
    if (sending->is_batch)
        respond_batch(sending);
    else
        respond_one(sending->ctx, &sending->slots[0].outcome);
    mem_free(sending);
}

void sending_trace(struct request_context *ctx, struct slice typed, enum chat_rejection rejection)
{
    char bot[6 * BOT_NAME_MAX], room[6 * ROOM_CODE_POINTS_MAX + 3];
    struct post post;
    post_init(&post, ctx);
    slack_channel_add_name(&post.room, typed);
    log_warn("a bot's message was refused", "bot=%s room=%s cause=%s",
             log_quote(bot, sizeof bot, principal_name(&post.bot)),
             log_quote(room, sizeof room, buf_slice(&post.room)), chat_rejection_code(rejection));
    post_count_refusal(&post, chat_rejection_code(rejection));
    post_close(&post);
}

void sending_take(void *slot, const struct command *command, const struct outcome *outcome)
{
    struct sending *sending = ((struct sending_slot *)slot)->sending;
    struct request_context *ctx = sending->ctx;
    ((struct sending_slot *)slot)->outcome = *outcome;
    if (command != NULL && command->kind == EVENT_MESSAGE_SENT && !sending->has_traced &&
        ctx->caller.principal.kind == PRINCIPAL_BOT &&
        (outcome->rejection == CHAT_NO_ROOM ||
         post_warn_if_closed(ctx->thread, &ctx->caller.principal, command, outcome))) {
        sending->has_traced = true;
        sending_trace(ctx, command->room, outcome->rejection);
    }
    if (outcome->status == 0 && outcome->index == 0)
        sending->incomplete = MAX(sending->incomplete, outcome->number);
    if (--sending->waiting > 0) return;
    if (sending->incomplete == 0)
        respond(sending);
    else
        history_await(ctx->thread, sending->incomplete, HISTORY_STORE_MAX_MS, respond, sending);
}

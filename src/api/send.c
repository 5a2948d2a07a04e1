#include "api/send.h"

#include "api/access.h"
#include "api/rejection.h"
#include "api/slack/channel.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "live/file_tokens.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"
#include "node/worker/web_thread.h"

/* Which members the body of this command may have: "'sender', 'text' and 'id'". */
static const char *allowed(enum event_kind kind, struct errmsg *out)
{
    const char *member = event_kinds[kind].member;
    if (kind == EVENT_MESSAGE_SENT)
        errmsg_set(out, "'sender', 'text', 'files', 'id', 'reply_to', 'thread' and 'in_room'");
    else if (kind == EVENT_MESSAGE_PINNED)
        errmsg_set(out, "'sender', 'pinned' and 'id'");
    else if (member == NULL)
        errmsg_set(out, "'sender' and 'id'");
    else
        errmsg_set(out, "'sender', '%s' and 'id'", member);
    return out->text;
}

/* These parse one member, if the body has it, and count it in `known`. */

static int parse_number(uint64_t *number, const struct json *body, const char *name, size_t *known,
                        struct errmsg *errmsg)
{
    int64_t value = 0;
    if (json_get(body, name) == NULL) return 0;
    if (!json_to_i64(json_get(body, name), &value) || value <= 0) {
        errmsg_set(errmsg, "The body's member '%s' must be the number of a message.", name);
        return ERR_FORMAT;
    }
    *number = (uint64_t)value;
    ++*known;
    return 0;
}

static int parse_flag(bool *flag, const struct json *body, const char *name, size_t *known,
                      struct errmsg *errmsg)
{
    const struct json *value = json_get(body, name);
    if (value == NULL) return 0;
    *flag = json_to_bool(value, false);
    if (*flag != json_to_bool(value, true)) {
        errmsg_set(errmsg, "The body's member '%s' must be true or false.", name);
        return ERR_FORMAT;
    }
    ++*known;
    return 0;
}

static int parse_message(struct api_post *post, const struct json *body, size_t *known,
                         struct errmsg *errmsg)
{
    if (post->files != NULL && !uploads_is_json(post->files)) {
        errmsg_set(errmsg,
                   "The body's member 'files' must be an array of the tokens of uploads, or "
                   "of objects with 'upload' and 'preview'.");
        return ERR_FORMAT;
    }
    if (post->files != NULL) ++*known;
    int rv = parse_number(&post->reply_to, body, "reply_to", known, errmsg);
    if (rv == 0) rv = parse_number(&post->thread, body, "thread", known, errmsg);
    if (rv == 0) rv = parse_flag(&post->is_in_room, body, "in_room", known, errmsg);
    if (rv != 0 || !post->is_in_room || post->thread != 0) return rv;
    errmsg_set(errmsg, "The body's member 'in_room' needs 'thread'.");
    return ERR_FORMAT;
}

static int parse_pin(struct api_post *post, const struct json *body, size_t *known,
                     struct errmsg *errmsg)
{
    bool is_pinned = false;
    int rv = parse_flag(&is_pinned, body, "pinned", known, errmsg);
    post->text = slice_from(is_pinned ? "yes" : "no");
    return rv;
}

int api_post_parse(struct api_post *post, enum event_kind kind, const struct json *body,
                   struct errmsg *errmsg)
{
    const char *const names[] = {"sender", "id", event_kinds[kind].member};
    struct slice *const places[] = {&post->sender, &post->id, &post->text};
    size_t known = 0;
    struct errmsg members;
    *post = (struct api_post){0};
    if (json_type(body) != JSON_T_OBJECT) {
        errmsg_set(errmsg, "The body must be an object with %s.", allowed(kind, &members));
        return ERR_FORMAT;
    }
    if (kind == EVENT_MESSAGE_SENT) post->files = json_get(body, "files");
    for (size_t i = 0; i < sizeof names / sizeof *names && names[i] != NULL; i++) {
        const struct json *value = json_get(body, names[i]);
        if (value == NULL && (places[i] != &post->text || post->files != NULL)) continue;
        if (!json_is_string(value)) {
            errmsg_set(errmsg, "The body's member '%s' %s.", names[i],
                       value == NULL ? "is missing" : "must be a string");
            return ERR_FORMAT;
        }
        *places[i] = json_slice(value);
        known++;
        if (places[i] == &post->id) post->has_id = true;
    }
    if (kind == EVENT_MESSAGE_SENT && parse_message(post, body, &known, errmsg) != 0)
        return ERR_FORMAT;
    if (kind == EVENT_MESSAGE_PINNED && parse_pin(post, body, &known, errmsg) != 0)
        return ERR_FORMAT;
    if (json_count(body) == known) return 0;
    errmsg_set(errmsg, "The body may contain %s, and nothing else.", allowed(kind, &members));
    return ERR_FORMAT;
}

static void respond_sent(struct request_context *ctx, const struct outcome *outcome)
{
    LOCAL_BUF(body, 512);
    buf_add_char(&body, '{');
    json_add_u64(&body, "number", outcome->number);
    if (outcome->index != 0) {
        json_add_u64(&body, "index", outcome->index);
        json_add_time(&body, "at", outcome->at_ms);
    } else {
        json_add_null(&body, "index");
        json_add_null(&body, "at");
    }
    buf_add(&body, slice_of("}\n"));
    /* Only POST makes something that has an address of its own. */
    context_json(ctx, ctx->method == HTTP_METHOD_POST ? 201 : 200, buf_slice(&body));
}

/* A message that was sent before but is not yet in the store. So far only its number is known. The
 * rest is read from the store some milliseconds later. */
struct known {
    struct request_context *ctx;
    struct outcome outcome;
};

static void respond_known(void *owner)
{
    struct known *known = owner;
    struct request_context *ctx = known->ctx;
    struct message stored;
    if (history_event(ctx->thread, &ctx->caller.principal, known->outcome.number, &stored)) {
        known->outcome.index = stored.event.index;
        known->outcome.at_ms = stored.event.at_ms;
        message_drop(&stored);
    }
    respond_sent(ctx, &known->outcome);
    mem_free(known);
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct request_context *ctx = owner;
    (void)command;
    if (outcome->status != 0) {
        outcome_respond(ctx, outcome);
    } else if (outcome->index != 0) {
        respond_sent(ctx, outcome);
    } else {
        struct known known = {.ctx = ctx, .outcome = *outcome};
        history_await(ctx->thread, outcome->number, HISTORY_STORE_MAX_MS, respond_known,
                      mem_copy(&known, sizeof known));
    }
}

static void respond_bad_json(struct request_context *ctx, const struct errmsg *why)
{
    struct errmsg error_message;
    errmsg_set(&error_message, "The body is invalid: %s.", why->text);
    context_error(ctx, 400, "bad_json", error_message.text);
}

/* Anonymous clients and operators may choose their name. If something is wrong, responds and
 * returns false. */
static bool take_sender(struct request_context *ctx, const struct api_post *post,
                        struct principal *principal)
{
    struct errmsg errmsg;
    struct slice name = principal_name(principal);
    bool has_sender = post->sender.at != NULL;
    if (principal->kind == PRINCIPAL_ANONYMOUS && !has_sender) {
        context_error(ctx, 400, "bad_body", "The body's member 'sender' is missing.");
        return false;
    }
    if (principal->kind == PRINCIPAL_BOT && has_sender && !slice_equal(post->sender, name)) {
        errmsg_set(&errmsg, "This is the token of %.*s: leave 'sender' out.", (int)name.len,
                   name.at);
        context_error(ctx, 400, "bad_body", errmsg.text);
        return false;
    }
    if (has_sender &&
        (principal->kind == PRINCIPAL_ANONYMOUS || principal->kind == PRINCIPAL_OPERATOR))
        *principal = principal_named(principal->kind, post->sender);
    return true;
}

static void take_post(struct request_context *ctx, const struct api_target *target,
                      const struct api_post *post)
{
    struct principal principal = ctx->caller.principal;
    struct submission submission = {
        .command = {.kind = target->kind,
                    .room = target->room,
                    .about = target->kind == EVENT_MESSAGE_SENT ? post->reply_to : target->about,
                    .thread = post->thread,
                    .is_broadcast = post->is_in_room,
                    .text = target->reaction.len > 0 ? target->reaction : post->text},
        .uploads = post->files,
        .has_id = post->has_id,
        .on_outcome = on_outcome,
        .owner = ctx};
    struct command *command = &submission.command;
    /* A missing token is reported before a missing sender, which the token would replace. */
    if (may_send(&principal, command) == CHAT_NEEDS_TOKEN) {
        rejection_respond(ctx, CHAT_NEEDS_TOKEN);
        return;
    }
    if (!take_sender(ctx, post, &principal)) return;
    command->id_is_text = post->has_id && !command_id_parse(&command->id, post->id);
    if (post->has_id && !command_id_from(&command->id, post->id))
        context_error(ctx, 400, "bad_id", "'id' must be a UUID or 1 to 64 bytes of text.");
    else
        submit(ctx->thread, &principal, ctx->conn, &submission);
}

/* A bot's text must not land in a public room if the name means a private one. This API takes a
 * private room only by its key. */
static void take_bot_post(struct request_context *ctx, const struct http_request *request,
                          struct api_target target, const struct api_post *post)
{
    char bot[6 * BOT_NAME_MAX], room[6 * ROOM_CODE_POINTS_MAX + 3];
    bool has_message = post->reply_to != 0 || post->thread != 0;
    LOCAL_BUF(key, ROOM_MAX);
    enum channel_result result = slack_channel_by_name(
        &key, ctx, target.room, has_message ? CHANNEL_TO_CHANGE : CHANNEL_TO_CREATE);
    bool is_title = room_is_private(buf_slice(&key));
    if (result == CHANNEL_UNDECIDED && !ctx->has_waited) {
        ctx->api->wait_for_events(ctx, request);
    } else if (result == CHANNEL_UNDECIDED) {
        rejection_outdated(ctx, ERR_BUSY);
    } else if (result == CHANNEL_MISSING || (result == CHANNEL_FOUND && !is_title)) {
        if (result == CHANNEL_FOUND) target.room = buf_slice(&key);
        take_post(ctx, &target, post);
    } else {
        buf_reset(&key);
        slack_channel_add_name(&key, target.room);
        log_warn("a bot's message was refused", "bot=%s room=%s cause=no_room",
                 log_quote(bot, sizeof bot, principal_name(&ctx->caller.principal)),
                 log_quote(room, sizeof room, buf_slice(&key)));
        context_error(ctx, 404, chat_rejection_code(CHAT_NO_ROOM),
                      is_title ? "That is a private room's title. Use the room's key."
                               : slack_channel_explain(result));
    }
}

void api_send(struct request_context *ctx, const struct http_request *request,
              const struct api_target *target)
{
    struct json *body = NULL;
    struct api_post post;
    struct errmsg errmsg;
    bool may_be_empty = event_kinds[target->kind].member == NULL && request->body.len == 0;
    if (!access_may_change(ctx, request) || access_is_closed(ctx)) return;
    if (json_parse(&body, may_be_empty ? slice_of("{}") : request->body, &errmsg) != 0) {
        respond_bad_json(ctx, &errmsg);
    } else if (api_post_parse(&post, target->kind, body, &errmsg) != 0) {
        context_error(ctx, 400, "bad_body", errmsg.text);
    } else if (ctx->caller.principal.kind == PRINCIPAL_BOT && !room_is_private(target->room) &&
               target->about == 0) {
        take_bot_post(ctx, request, *target, &post);
    } else {
        take_post(ctx, target, &post);
    }
    json_free(body);
}

#include "api/slack_hook.h"

#include "api/access.h"
#include "api/api.h"
#include "api/programs_api.h"
#include "api/refusal.h"
#include "api/slack.h"
#include "api/slack_body.h"
#include "base/clock.h"
#include "base/crypto.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/split.h"
#include "node/commands.h"
#include "node/web_thread.h"
#include "pages/pages.h"

enum { FOLDED_MAX = 32 * NAME_MAX_BYTES }; /* text_fold may turn one code point into 18 */

struct hook { /* until all its messages are in the log */
    struct web_thread *thread;
    struct exchange *exchange;
    struct buf room;   /* empty if the name is invalid */
    struct buf sender; /* the bot's name; empty if the token is unknown */
    struct buf text;
    struct slice unsent;  /* the end of `text`, from the message on its way */
    struct slice after;   /* the end of `text`, after that message */
    size_t held;          /* bytes that it has added to thread->hooks_held */
    uint64_t deadline_ms; /* it waits for the rate limit until then */
};

static void end(struct hook *hook)
{
    hook->thread->hooks_held -= hook->held;
    buf_close(&hook->text);
    buf_close(&hook->sender);
    buf_close(&hook->room);
    mem_free(hook);
}

/* ---- refusals ---- */

/* Every refusal ends here, after its response. Most tools neither retry nor report it, so the log
 * and the counter may be the only trace of a lost alert. */
static void end_refused(struct hook *hook, int status, const char *cause)
{
    char bot[6 * PROGRAM_NAME_MAX], room[6 * ROOM_CODE_POINTS_MAX + 3];
    /* The log limits the repeats of each text, so strangers must not share the one for bots. */
    log_warn(hook->sender.len > 0 ? "incoming webhook refused"
                                  : "incoming webhook with an unknown token refused",
             "bot=%s room=%s status=%d cause=%s",
             log_quote(bot, sizeof bot, buf_slice(&hook->sender)),
             log_quote(room, sizeof room, buf_slice(&hook->room)), status, cause);
    if (hook->sender.len > 0) {
        struct bot_refusals one = {.count = 1, .last_at_ms = clock_wall_ms(), .last_cause = cause};
        memcpy(one.bot, hook->sender.at, hook->sender.len);
        web_counters_add_refusals(&hook->thread->counters, &one);
    }
    end(hook);
}

static void refuse(struct hook *hook, int status, const char *cause, const char *sentence)
{
    exchange_error(hook->exchange, status, cause, sentence);
    end_refused(hook, status, cause);
}

static void refuse_as_chat(struct hook *hook, enum chat_refusal refusal, uint32_t wait_ms)
{
    refusal_answer(hook->exchange, refusal, wait_ms);
    end_refused(hook, refusal_status(refusal), chat_refusal_word(refusal));
}

/* ---- sending ---- */

static void send_next(void *owner);

/* A text that has begun waits for the rate limit, because the tool would repeat all of it. */
static bool may_wait(const struct hook *hook, const struct answer *answer)
{
    return answer->refusal == CHAT_TOO_FAST && hook->unsent.len < hook->text.len &&
           !hook->thread->is_draining && clock_ms() + answer->wait_ms < hook->deadline_ms;
}

static void on_answer(void *owner, struct command_mail *mail)
{
    struct hook *hook = owner;
    const struct answer *answer = &mail->answer;
    if (answer->kind == ANSWER_ACCEPTED) {
        hook->unsent = hook->after;
        send_next(hook);
    } else if (answer->kind != ANSWER_REFUSED) {
        refuse(hook, 504, "unknown", "It is not known whether this was sent.");
    } else if (may_wait(hook, answer)) {
        background_later(hook->thread->background, answer->wait_ms, send_next, hook);
    } else {
        refuse_as_chat(hook, answer->refusal, answer->wait_ms);
    }
}

static void send_next(void *owner)
{
    struct hook *hook = owner;
    struct send_message command = {.room = buf_slice(&hook->room),
                                   .sender = buf_slice(&hook->sender)};
    uint8_t random[10];
    hook->after = hook->unsent;
    command.text = split_next(&hook->after, hook->thread->config->chat.message_max);
    if (command.text.len == 0) {
        exchange_answer(hook->exchange, 200, "text/plain; charset=utf-8", slice_of("ok"));
        end(hook);
        return;
    }
    crypto_random(random, sizeof random);
    command_id_make(&command.id, clock_wall_ms(), random);
    sender_id_of_program(&command.sender_id, command.sender);
    struct command_mail *mail = command_mail_new(hook->thread, &command);
    mail->on_answer = on_answer;
    mail->owner = hook;
    commands_send(hook->thread, mail, NULL);
}

/* Short texts are always sent: COMMANDS_WAITING_MAX limits their memory. */
static void send_text(struct hook *hook)
{
    if (hook->text.len > CHAT_TEXT_MAX) hook->held = hook->text.len;
    hook->thread->hooks_held += hook->held;
    hook->unsent = buf_slice(&hook->text);
    if (hook->held > 0 && hook->thread->hooks_held > HOOKS_HELD_MAX)
        refuse_as_chat(hook, CHAT_BUSY, 0);
    else
        send_next(hook);
}

/* ---- the request ---- */

/* Adds the name that the tool gives itself, unless readers see it anyway. */
static void add_name(struct hook *hook, struct slice name)
{
    struct buf clean, folded, own;
    buf_init(&clean, NAME_MAX_BYTES);
    buf_init(&folded, FOLDED_MAX);
    buf_init(&own, FOLDED_MAX);
    text_name(&clean, name);
    text_fold(&folded, buf_slice(&clean));
    text_fold(&own, buf_slice(&hook->sender));
    if (clean.len > 0 && !slice_equal(buf_slice(&folded), buf_slice(&own)))
        buf_printf(&hook->text, "**%.*s**\n", (int)clean.len, clean.at);
    buf_close(&own);
    buf_close(&folded);
    buf_close(&clean);
}

/* Adds the payload without control characters, which messages may not contain. */
static void add_payload(struct hook *hook, const struct json *payload)
{
    struct buf raw;
    buf_init(&raw, JSON_TEXT_MAX);
    slack_add(&raw, payload);
    for (struct slice rest = buf_slice(&raw); rest.len > 0;) {
        struct slice point = slice_first(rest, text_prefix(rest, 1));
        if (!text_has_controls(point)) buf_add(&hook->text, point);
        rest = slice_skip(rest, point.len);
    }
    buf_close(&raw);
}

static void take_body(struct hook *hook, const struct http_request *request)
{
    struct json *payload = NULL;
    struct errmsg why, sentence;
    if (request->is_too_large) {
        errmsg_set(&sentence, "The body has more than %d bytes.", (int)HOOK_BODY_MAX);
        refuse(hook, 413, "too_large", sentence.text);
    } else if (slack_body_parse(&payload, request->body, &why) != 0) {
        errmsg_set(&sentence, "The body is invalid: %s.", why.text);
        refuse(hook, 400, "bad_json", sentence.text);
    } else if (hook->room.len == 0) {
        refuse_as_chat(hook, CHAT_ROOM_INVALID, 0);
    } else {
        add_name(hook, json_slice(json_get(payload, "username")));
        add_payload(hook, payload);
        send_text(hook);
    }
    json_free(payload);
}

/* Returns the name of the bot with this token, or an empty slice. */
static struct slice bot_of(const struct web_thread *thread, struct slice token)
{
    struct program bot = {.name = {NULL, 0}};
    if (thread->report != NULL)
        programs_find_token(programs_list(&thread->report->programs), token, &bot);
    return bot.name;
}

size_t slack_hook_body_max(void *owner, const struct http_request *head)
{
    struct api *api = owner;
    struct route_match match;
    const struct route *route = router_find(web_routes, ROUTE_NONE, head, &api->decoded, &match);
    if (route == NULL || route->id != ROUTE_HOOK) return 0;
    return bot_of(api->thread, match.values[1]).len > 0 ? HOOK_BODY_MAX : HTTP_BODY_MAX;
}

static struct hook *hook_new(struct exchange *exchange, struct slice room, struct slice token)
{
    struct hook *hook = mem_new(sizeof *hook);
    *hook = (struct hook){.thread = exchange->thread,
                          .exchange = exchange,
                          .deadline_ms = clock_ms() + HOOK_WAIT_MAX_MS};
    buf_init(&hook->room, ROOM_MAX);
    buf_init(&hook->sender, NAME_MAX_BYTES);
    buf_init(&hook->text, JSON_TEXT_MAX);
    buf_add(&hook->sender, bot_of(hook->thread, token));
    /* A URL with room and token swapped must not put the token into the log. */
    bool is_swapped = hook->sender.len == 0 && program_token_is(room);
    if (is_swapped || !text_room(&hook->room, room) || pages_is_reserved(buf_slice(&hook->room)))
        buf_reset(&hook->room);
    return hook;
}

void answer_hook(struct exchange *exchange, const struct http_request *request,
                 const struct route_match *match)
{
    const struct report *report = exchange->thread->report;
    bool is_ready = report != NULL && report->cluster.is_ready;
    struct hook *hook = hook_new(exchange, match->values[0], match->values[1]);
    struct slice bot;
    if (access_is_closed(exchange))
        end_refused(hook, 503, "not_ready");
    else if (!programs_api_find(exchange, match->values[1], &bot))
        end_refused(hook, is_ready ? 401 : 503, is_ready ? "unauthorized" : "not_ready");
    else
        take_body(hook, request);
}

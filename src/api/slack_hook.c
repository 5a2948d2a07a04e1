/* Messages from tools that can post to Slack (api/slack.h): POST /api/hooks/:room/:token. The token
 * is a program's, so its owner creates, lists and revokes such addresses as programs. Like Slack,
 * answers "ok". A long text becomes several messages.
 */
#include "api/access.h"
#include "api/programs_api.h"
#include "api/refusal.h"
#include "api/slack.h"
#include "base/clock.h"
#include "base/crypto.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "node/commands.h"
#include "node/web_thread.h"
#include "pages/pages.h"

enum { FOLDED_MAX = 32 * NAME_MAX_BYTES }; /* text_fold may turn one code point into 18 */

struct hook { /* until all its messages are in the log */
    struct exchange *exchange;
    struct buf room, sender, text;
    size_t sent, sending; /* bytes of `text`: before the message on its way, and with it */
};

static void end(struct hook *hook)
{
    buf_close(&hook->text);
    buf_close(&hook->sender);
    buf_close(&hook->room);
    mem_free(hook);
}

/* Takes what fits in a message, up to the end of a line or a word if there is one. */
static struct slice next_text(struct hook *hook)
{
    struct slice rest = slice_skip(buf_slice(&hook->text), hook->sent);
    struct slice part =
        slice_first(rest, text_prefix(rest, hook->exchange->thread->config->chat.message_max));
    if (part.len < rest.len) {
        static const char ends[] = {'\n', ' '};
        for (size_t i = 0; i < sizeof ends; i++) {
            size_t len = part.len;
            while (len > part.len / 2 && part.at[len - 1] != ends[i])
                len--;
            if (len == part.len / 2) continue;
            part.len = len;
            break;
        }
    }
    hook->sending = hook->sent + part.len;
    return part;
}

static void send_next(void *owner);

static void on_answer(void *owner, struct command_mail *mail)
{
    struct hook *hook = owner;
    if (mail->answer.kind == ANSWER_ACCEPTED) {
        hook->sent = hook->sending;
        send_next(hook);
        return;
    }
    bool is_too_fast = mail->answer.kind == ANSWER_REFUSED && mail->answer.refusal == CHAT_TOO_FAST;
    struct web_thread *thread = hook->exchange->thread;
    if (is_too_fast && hook->sent > 0 && !thread->is_draining) {
        /* The tool would repeat the whole text. */
        background_later(thread->background, mail->answer.wait_ms, send_next, hook);
        return;
    }
    if (mail->answer.kind == ANSWER_REFUSED)
        refusal_answer(hook->exchange, mail->answer.refusal, mail->answer.wait_ms);
    else
        exchange_error(hook->exchange, 504, "unknown", "It is not known whether this was sent.");
    end(hook);
}

static void send_next(void *owner)
{
    struct hook *hook = owner;
    struct send_message command = {.room = buf_slice(&hook->room),
                                   .sender = buf_slice(&hook->sender)};
    uint8_t random[10];
    command.text = next_text(hook);
    while (text_blank(command.text) && hook->sending < hook->text.len) {
        hook->sent = hook->sending;
        command.text = next_text(hook);
    }
    if (text_blank(command.text)) {
        exchange_answer(hook->exchange, 200, "text/plain; charset=utf-8", slice_of("ok"));
        end(hook);
        return;
    }
    crypto_random(random, sizeof random);
    command_id_make(&command.id, clock_wall_ms(), random);
    sender_id_of_program(&command.sender_id, command.sender);
    struct command_mail *mail = command_mail_new(hook->exchange->thread, &command);
    mail->on_answer = on_answer;
    mail->owner = hook;
    commands_send(hook->exchange->thread, mail, NULL);
}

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

/* Tools send JSON, or a form with JSON in "payload". */
static int read_payload(struct json **payload, struct slice body, struct errmsg *errmsg)
{
    struct slice start = slice_trim(body);
    struct buf decoded;
    int err;
    if (!slice_starts(start, slice_of("payload="))) return json_parse(payload, body, errmsg);
    start = slice_skip(start, strlen("payload="));
    buf_init(&decoded, HTTP_BODY_MAX);
    text_unescape_url(&decoded, slice_first(start, slice_find(start, '&')), true);
    err = json_parse(payload, buf_slice(&decoded), errmsg);
    buf_close(&decoded);
    return err;
}

void answer_hook(struct exchange *exchange, const struct http_request *request,
                 const struct route_match *match)
{
    struct hook *hook;
    struct json *payload = NULL;
    struct errmsg errmsg;
    struct slice program;
    if (access_is_closed(exchange)) return;
    if (!programs_api_find(exchange, match->values[1], &program)) return;
    if (read_payload(&payload, request->body, &errmsg) != 0) {
        struct errmsg sentence;
        errmsg_set(&sentence, "The body is invalid: %s.", errmsg.text);
        exchange_error(exchange, 400, "bad_json", sentence.text);
        return;
    }
    hook = mem_new(sizeof *hook);
    *hook = (struct hook){.exchange = exchange};
    buf_init(&hook->room, ROOM_MAX);
    buf_init(&hook->sender, NAME_MAX_BYTES);
    buf_init(&hook->text, JSON_TEXT_MAX);
    buf_add(&hook->sender, program);
    if (!text_room(&hook->room, match->values[0]) || pages_is_reserved(buf_slice(&hook->room))) {
        refusal_answer(exchange, CHAT_ROOM_INVALID, 0);
        end(hook);
    } else {
        add_name(hook, json_slice(json_get(payload, "username")));
        add_payload(hook, payload);
        send_next(hook);
    }
    json_free(payload);
}

/* The methods of Slack's Web API about messages. No response has a stored text, so a token that
 * may only write can use them all. */
#include "api/slack/call.h"
#include "base/text.h"
#include "node/worker/submit.h"
#include "slack/emoji.h"
#include "slack/mrkdwn.h"

/* Sets post.text. Returns false if it has ended the call. */
static bool take_text(struct slack_call *call)
{
    const struct json *arguments = call->arguments;
    if (call_text(call, "text").len > 0 || json_count(json_get(arguments, "blocks")) > 0 ||
        json_count(json_get(arguments, "attachments")) > 0)
        post_add(&call->post, arguments);
    else
        post_add_words(&call->post, call_text(call, "markdown_text"), SLACK_MARKDOWN);
    if (!text_blank(buf_slice(&call->post.text))) return true;
    call_fail(call, 200, "no_text", "The message needs 'text', 'blocks' or 'attachments'.");
    return false;
}

/* Begins the member "message", with what the client has sent. */
static void begin_message(struct slack_call *call)
{
    struct buf *answer = call->answer;
    json_add_text(answer, "channel", buf_slice(&call->post.room));
    buf_add(answer, slice_of(",\"message\":{\"type\":\"message\""));
    json_add_text(answer, "user", principal_name(&call->post.bot));
    json_add_text(answer, "bot_id", principal_name(&call->post.bot));
    json_add_text(answer, "text", call_text(call, "text"));
}

/* ---- chat.postMessage ---- */

static void respond_posted(struct slack_call *call, int64_t at_ms)
{
    begin_message(call);
    if (call->post.parent != 0)
        json_add_text(call->answer, "thread_ts", call_text(call, "thread_ts"));
    call_add_ts(call, "ts", call->number, at_ms);
    buf_add_char(call->answer, '}');
    call_add_ts(call, "ts", call->number, at_ms);
    call_ok(call);
}

static void on_stored(void *owner, int status)
{
    struct slack_call *call = owner;
    int64_t at_ms;
    (void)status;
    if (call_read_time(call, call->number, &at_ms))
        respond_posted(call, at_ms);
    else /* with status 200, so that the client does not send it again */
        call_fail(call, 200, "internal_error", "The message was sent, but its ts is not known.");
}

static void on_posted(void *owner, const struct outcome *outcome)
{
    struct slack_call *call = owner;
    call->number = outcome->number;
    if (outcome->status != 0)
        call_end(call, outcome);
    else if (outcome->index != 0)
        respond_posted(call, outcome->at_ms);
    else /* The command was repeated for a new leader, and only the store has its time. */
        web_thread_barrier(call->post.thread, on_stored, call);
}

void slack_post_message(struct slack_call *call)
{
    if (call_find_place(call, "channel") && take_text(call))
        post_send(&call->post, on_posted, call);
}

/* ---- changes ---- */

static void on_changed(void *owner, const struct command *command, const struct outcome *outcome)
{
    (void)command;
    call_end(owner, outcome);
}

static void change(struct slack_call *call, enum event_kind kind)
{
    struct post *post = &call->post;
    submit(post->thread, &post->bot, NULL,
           &(struct submission){.command = {.kind = kind,
                                            .room = buf_slice(&post->room),
                                            .about = call->number,
                                            .text = buf_slice(&post->text)},
                                .on_outcome = on_changed,
                                .owner = call});
}

static bool find(struct slack_call *call, const char *name)
{
    return call_find_room(call, "channel", true) && call_find_message(call, name, &call->number);
}

void slack_update(struct slack_call *call)
{
    if (!find(call, "ts") || !take_text(call)) return;
    if (call->post.text.len > CHAT_TEXT_MAX) {
        call_fail(call, 200, "msg_too_long", chat_rejection_message(CHAT_TEXT_TOO_LONG));
        return;
    }
    begin_message(call);
    buf_add_char(call->answer, '}');
    json_add_text(call->answer, "ts", call_text(call, "ts"));
    json_add_text(call->answer, "text", call_text(call, "text"));
    change(call, EVENT_MESSAGE_EDITED);
}

void slack_delete(struct slack_call *call)
{
    if (!find(call, "ts")) return;
    json_add_text(call->answer, "channel", buf_slice(&call->post.room));
    json_add_text(call->answer, "ts", call_text(call, "ts"));
    change(call, EVENT_MESSAGE_REMOVED);
}

void slack_react(struct slack_call *call)
{
    if (!find(call, "timestamp")) return;
    buf_add_char(&call->post.text, '+');
    if (slack_emoji_add(&call->post.text, call_text(call, "name")))
        change(call, EVENT_REACTION_CHANGED);
    else
        call_fail(call, 200, "invalid_name", "'name' must be the name of a standard emoji.");
}

/* ---- chat.getPermalink ---- */

void slack_permalink(struct slack_call *call)
{
    struct buf *answer = call->answer;
    if (!find(call, "message_ts")) return;
    json_add_text(answer, "channel", buf_slice(&call->post.room));
    buf_add(answer, slice_of(",\"permalink\":\""));
    json_add_escaped(answer, slice_from(call->post.thread->config->http.public_url));
    buf_add_char(answer, '/');
    text_escape_url(answer, buf_slice(&call->post.room));
    buf_add_char(answer, '/');
    buf_add_u64(answer, call->number);
    buf_add_char(answer, '"');
    call_ok(call);
}

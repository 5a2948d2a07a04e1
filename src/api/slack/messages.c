/* The methods of Slack's Web API that write. No response has a stored text, so a token that
 * may only write can use them all. */
#include "api/slack/call.h"
#include "base/text.h"
#include "chat/messages/changes.h"
#include "chat/messages/link_stamp.h"
#include "node/worker/rooms.h"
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
    return !text_blank(buf_slice(&call->post.text)) ||
           call_fail(call, "no_text", "The message needs 'text', 'blocks' or 'attachments'.");
}

void call_begin_message(struct slack_call *call)
{
    struct buf *answer = call->answer;
    struct slack_writer writer = call_writer(call);
    call_add_room(call, "channel");
    buf_add(answer, slice_of(",\"message\":{\"type\":\"message\""));
    slack_write_user_id(&writer, "user", &writer.reader);
    slack_write_bot_id(&writer, "bot_id", &writer.reader);
    json_add_text(answer, "text", call_text(call, "text"));
}

/* ---- chat.postMessage ---- */

static void respond_posted(struct slack_call *call, int64_t ts_us)
{
    call_begin_message(call);
    if (call->post.parent != 0)
        json_add_text(call->answer, "thread_ts", call_text(call, "thread_ts"));
    slack_write_ts(call->answer, "ts", ts_us);
    buf_add_char(call->answer, '}');
    slack_write_ts(call->answer, "ts", ts_us);
    call_ok(call);
}

static void on_stored(void *owner, int status)
{
    struct slack_call *call = owner;
    struct event head;
    (void)status;
    if (post_read(&call->post, call->number, &head))
        respond_posted(call, ts_of(&head));
    else /* with status 200, so that the client does not send it again */
        call_fail(call, "internal_error", "The message was sent, but its ts is not known.");
}

void call_end_posted(void *owner, const struct outcome *outcome)
{
    struct slack_call *call = owner;
    call->number = outcome->number;
    if (outcome->status != 0)
        call_end(call, outcome);
    else if (outcome->index != 0)
        respond_posted(call, outcome->ts_us);
    else /* The command was repeated for a new leader, and only the store has its ts. */
        web_thread_barrier(call->post.thread, on_stored, call);
}

void slack_post_message(struct slack_call *call)
{
    if (call_find_place(call, "channel") && take_text(call))
        post_send(&call->post, call_end_posted, call);
}

/* ---- conversations.open and assistant.threads.setStatus ---- */

/* A post without a text only opens its conversation. */
void slack_open(struct slack_call *call)
{
    bool has_users = call_text(call, "users").len > 0;
    if (!call_find_room(call, has_users ? "users" : "channel", false)) return;
    json_open(call->answer, "channel");
    if (call->style == SLACK_FOR_APPS)
        call_add_room(call, "id");
    else
        json_add_text(call->answer, "id", buf_slice(&call->post.room));
    buf_add_char(call->answer, '}');
    post_send(&call->post, call_end, call);
}

/* Pages show no assistant's status, but after an error an app would not go on to answer. */
void slack_set_status(struct slack_call *call)
{
    if (call_find_room(call, "channel_id", true)) call_ok(call);
}

/* ---- changes ---- */

static bool find(struct slack_call *call, const char *name)
{
    return call_find_room(call, "channel", true) && call_find_message(call, name, &call->number);
}

static void replace(struct slack_call *call)
{
    json_add_text(call->answer, "ts", call_text(call, "ts"));
    call->post.replaced = call->number;
    post_send(&call->post, call_end, call);
}

void slack_update(struct slack_call *call)
{
    if (!call_catch_up(call) || !find(call, "ts") || !take_text(call)) return;
    call_begin_message(call);
    buf_add_char(call->answer, '}');
    json_add_text(call->answer, "text", call_text(call, "text"));
    replace(call);
}

void slack_delete(struct slack_call *call)
{
    if (!call_catch_up(call) || !find(call, "ts")) return;
    call_add_room(call, "channel");
    replace(call);
}

static void on_reacted(void *owner, const struct command *command, const struct outcome *outcome)
{
    (void)command;
    call_end(owner, outcome);
}

static bool has_reacted(struct slack_call *call, struct slice emoji)
{
    struct request_context *ctx = call->ctx;
    struct message message;
    struct changes changes;
    ctx->room = web_thread_room(ctx->thread, &call->post.bot, buf_slice(&call->post.room));
    if (!rooms_read(ctx->thread->rooms, ctx->room, call->number, &message)) return false;
    bool is_read = changes_read(&changes, message.event.changes);
    const struct reaction *reaction = is_read ? changes_find_reaction(&changes, emoji) : NULL;
    bool is_there = reaction != NULL && reaction_is_by(reaction, &call->post.bot.id);
    message_drop(&message);
    return is_there;
}

/* reactions.add and reactions.remove */
void slack_react(struct slack_call *call)
{
    struct post *post = &call->post;
    struct slice name = call_text(call, "name");
    bool adds = strcmp(call->method, "reactions.add") == 0;
    if ((!adds && !call_catch_up(call)) || !find(call, "timestamp")) return;
    buf_add_char(&post->text, adds ? '+' : '-');
    if (!slack_emoji_add(&post->text, name)) /* it may be a custom one */
        buf_printf(&post->text, ":%.*s:", (int)name.len, name.at);
    if (!adds && !has_reacted(call, slice_skip(buf_slice(&post->text), 1))) {
        call_fail(call, "no_reaction", "This bot has no such reaction on the message.");
        return;
    }
    submit(post->thread, &post->bot, NULL,
           &(struct submission){.command = {.kind = EVENT_REACTION_CHANGED,
                                            .room = buf_slice(&post->room),
                                            .about = call->number,
                                            .text = buf_slice(&post->text)},
                                .on_outcome = on_reacted,
                                .owner = call});
}

/* ---- chat.getPermalink ---- */

void slack_permalink(struct slack_call *call)
{
    struct buf *answer = call->answer;
    struct event head;
    if (!find(call, "message_ts")) return;
    if (!post_read(&call->post, call->number, &head)) {
        call_fail(call, "message_not_found", "The message cannot be read.");
        return;
    }
    call_add_room(call, "channel");
    buf_add(answer, slice_of(",\"permalink\":\""));
    json_add_escaped(answer, slice_from(call->post.thread->config->http.public_url));
    buf_add_char(answer, '/');
    text_escape_url(answer, buf_slice(&call->post.room));
    stamp_add_place(answer, &head);
    buf_add_char(answer, '"');
    call_ok(call);
}

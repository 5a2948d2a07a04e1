#include "api/slack/objects.h"

#include "api/slack/channel.h"
#include "api/slack/ids.h"
#include "chat/changes.h"
#include "chat/event_json.h"
#include "chat/markup/people.h"
#include "node/worker/web_thread.h"
#include "slack/emoji.h"
#include "slack/text.h"

enum { REACTORS_MAX = 50 }; /* people that a reaction names. As in Slack, `count` has all */

/* ---- ids ---- */

static void add_user_id(struct slack_call *call, const char *key, const struct sender_id *id)
{
    LOCAL_BUF(text, SLACK_ID_MAX);
    slack_add_user_id(&text, call->ctx->accounts, id);
    json_add_text(call->answer, key, buf_slice(&text));
}

/* The id leads the bot to this room, even if one of its private rooms has or had the same name. */
static void add_room_id(struct buf *out, struct request_context *ctx, const struct room_card *card)
{
    LOCAL_BUF(found, ROOM_MAX);
    struct slice id = card->state.slack_id.len > 0 ? card->state.slack_id : card->key;
    if (card->state.slack_id.len == 0 && accounts_enabled(ctx->accounts)) {
        (void)slack_channel_by_name(&found, ctx, id, CHANNEL_TO_WRITE);
        if (!slice_equal(buf_slice(&found), id)) buf_add(out, slice_of(CHANNEL_PUBLIC));
    }
    buf_add(out, id);
}

/* ---- our markup as mrkdwn ---- */

struct writer {
    struct request_context *ctx;
    struct slack_text text;
    size_t quote;     /* where the last quote begins in the text */
    bool is_in_label; /* of a link, which cannot contain a mention */
};

static void add_escaped(struct buf *out, struct slice text)
{
    static const struct slice escapes[256] = {
        ['&'] = SLICE("&amp;"), ['<'] = SLICE("&lt;"), ['>'] = SLICE("&gt;")};
    buf_add_escaped(out, text, escapes);
}

/* Appends "<" and the address, in which a bar would begin the label. */
static void begin_link(struct buf *out, const struct part *part)
{
    static const struct slice escapes[256] = {['&'] = SLICE("&amp;"), ['|'] = SLICE("%7C")};
    buf_add_char(out, '<');
    buf_add(out, part->scheme);
    buf_add_escaped(out, part->text, escapes);
}

/* Appends a mention, a room or an address without its ">". Returns false if it is plain text. */
static bool begin_reference(struct request_context *ctx, struct buf *out, const struct part *part)
{
    const struct account *account = part->person;
    const struct room_card *card =
        part->kind == PART_ROOM ? context_card(ctx, slice_skip(part->text, 1)) : NULL;
    if (part->kind == PART_PERSON && !accounts_enabled(ctx->accounts))
        account = slack_find_user(ctx->accounts, part_name(part));
    if (account != NULL) {
        buf_add(out, slice_of("<@"));
        slack_add_user_id(out, ctx->accounts, &account->id);
    } else if (part->kind == PART_PERSON && name_is_everybody(part_name(part))) {
        buf_add(out, slice_from(name_is_here(part_name(part)) ? "<!here" : "<!channel"));
    } else if (card != NULL && !room_is_private(card->key)) {
        buf_add(out, slice_of("<#"));
        add_room_id(out, ctx, card);
        buf_printf(out, "|%.*s", (int)card->name.len, card->name.at);
    } else if (part->kind == PART_ADDRESS) {
        begin_link(out, part);
        if (part->scheme.len == 0) return true;
        buf_add_char(out, '|');
        add_escaped(out, part->text);
    } else {
        return false;
    }
    return true;
}

static void add_part(void *owner, const struct part *part)
{
    static const char *const marks[PART_ITEM + 1] = {[PART_STRONG] = "*",
                                                     [PART_ITALICS] = "_",
                                                     [PART_STRUCK] = "~",
                                                     [PART_CODE] = "`",
                                                     [PART_CODE_LINES] = "```\n"};
    struct writer *writer = owner;
    struct buf *out = writer->text.out;
    bool is_block = part->kind >= PART_CODE_LINES;
    if (is_block && slack_text_last(&writer->text) != '\n') buf_add_char(out, '\n');
    if (marks[part->kind] != NULL) {
        buf_add(out, slice_from(marks[part->kind]));
    } else if (part->kind == PART_LINK) {
        writer->is_in_label = !part->is_end;
        if (!part->is_end) begin_link(out, part);
        buf_add_char(out, part->is_end ? '>' : '|');
    } else if (part->kind == PART_QUOTE) {
        if (part->is_end)
            slack_text_prefix(&writer->text, writer->quote, slice_of("&gt; "), slice_of("&gt; "));
        writer->quote = out->len;
    } else if (!writer->is_in_label && begin_reference(writer->ctx, out, part)) {
        buf_add_char(out, '>');
    } else {
        buf_append(out, "      ", 2 * (size_t)part->depth); /* of a list's item */
        add_escaped(out, part->text);
    }
}

static void add_mrkdwn(struct slack_call *call, const char *key, struct wording wording)
{
    struct writer writer = {.ctx = call->ctx};
    LOCAL_BUF(out, JSON_TEXT_MAX);
    slack_text_init(&writer.text, &out, NULL);
    wording_read(&wording, call->ctx->accounts, NULL, add_part, &writer);
    slack_text_close(&writer.text);
    if (out.len > 0 && out.at[out.len - 1] == '\n') out.len--;
    json_add_text(call->answer, key, buf_slice(&out));
}

/* ---- users and channels ---- */

/* Typed clients reject an object that lacks a member which Slack's OpenAPI file requires. Members
 * that are unknown, or not for bots, are therefore false, 0 or empty. */

void slack_add_user(struct slack_call *call, const char *key, const struct account *account)
{
    struct buf *answer = call->answer;
    json_open(answer, key);
    add_user_id(call, "id", &account->id);
    json_add_text(answer, "name", slice_from(account->login));
    json_add_text(answer, "real_name", account_name(account));
    json_add_bool(answer, "deleted", !account->is_active);
    json_add_bool(answer, "is_admin", account->role == ROLE_ADMIN);
    json_add_bool(answer, "is_restricted", account_is_guest(account));
    json_add_bool(answer, "is_bot", account->role == ROLE_BOT);
    buf_add(answer, slice_of(",\"is_app_user\":false,\"updated\":0"));
    json_open(answer, "profile");
    json_add_text(answer, "real_name", account_name(account));
    json_add_text(answer, "display_name", account_name(account));
    json_add_text(answer, "real_name_normalized", account_name(account));
    json_add_text(answer, "display_name_normalized", account_name(account));
    buf_add(answer, slice_of(",\"status_text\":\"\",\"status_emoji\":\"\",\"avatar_hash\":\"\","
                             "\"title\":\"\",\"phone\":\"\",\"skype\":\"\",\"fields\":null}}"));
}

void slack_add_channel(struct slack_call *call, const char *key, const struct room_card *card)
{
    const struct accounts *accounts = call->ctx->accounts;
    const struct sender_id *bot = &call->post.bot.id;
    const struct sender_id *people = (const void *)card->state.people.at;
    size_t count = card->state.people.len / sizeof *people;
    struct buf *answer = call->answer;
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    json_open(answer, key);
    add_room_id(&text, call->ctx, card);
    json_add_text(answer, "id", buf_slice(&text));
    buf_reset(&text);
    card_add_title(&text, card, accounts, bot);
    json_add_text(answer, "name", count > 0 ? buf_slice(&text) : card->name);
    json_add_text(answer, "name_normalized", count > 0 ? buf_slice(&text) : card->name);
    add_user_id(call, "creator", &card->state.creator);
    buf_add(answer, slice_of(",\"created\":0,\"priority\":0,\"is_group\":false,"
                             "\"is_shared\":false,\"is_org_shared\":false"));
    json_add_bool(answer, "is_general", card->state.is_default);
    json_add_bool(answer, "is_channel", count == 0);
    json_add_bool(answer, "is_im", count == 2);
    json_add_bool(answer, "is_mpim", count > 2);
    json_add_bool(answer, "is_private", room_is_private(card->key));
    json_add_bool(answer, "is_archived", card->state.is_archived);
    json_add_bool(answer, "is_member",
                  account_membership(accounts_find(accounts, bot), &card->id) != NULL);
    json_add_u64(answer, "num_members", count + accounts_count_members(accounts, &card->id));
    if (count == 2) add_user_id(call, "user", people + sender_id_equal(people, bot));
    json_open(answer, "topic");
    add_mrkdwn(call, "value", (struct wording){.text = card->state.description});
    buf_add(answer, slice_of(",\"creator\":\"\",\"last_set\":0},"
                             "\"purpose\":{\"value\":\"\",\"creator\":\"\",\"last_set\":0}}"));
}

/* ---- messages ---- */

static void add_stored_ts(struct slack_call *call, const char *key, uint64_t number)
{
    struct event head;
    if (post_read(&call->post, number, &head)) call_add_ts(call, key, ts_of(&head));
}

static void add_files(struct slack_call *call, const struct event *message)
{
    struct buf *answer = call->answer;
    struct file_info file;
    json_open_array(answer, "files");
    for (size_t place = 0; file_list_at(message->files, place, &file); place++) {
        if (file.is_preview) continue;
        LOCAL_BUF(url, CHAT_TEXT_MAX);
        buf_add(&url, slice_from(call->post.thread->config->http.public_url));
        event_add_files_path(&url, message);
        buf_printf(&url, "/%zu", place);
        json_open(answer, NULL);
        json_add_hex(answer, "id", &file.id, sizeof file.id);
        json_add_text(answer, "name", file.name);
        json_add_text(answer, "mimetype", slice_from(file_media_types[file.type]));
        json_add_u64(answer, "size", file.size);
        json_add_text(answer, "url_private", buf_slice(&url));
        buf_add_char(answer, '}');
    }
    buf_add_char(answer, ']');
}

static void add_reactions(struct slack_call *call, const struct changes *changes)
{
    struct buf *answer = call->answer;
    json_open_array(answer, "reactions");
    for (size_t i = 0; i < changes->reactions_count; i++) {
        const struct reaction *reaction = &changes->reactions[i];
        LOCAL_BUF(name, CHAT_TEXT_MAX);
        slack_emoji_add_name(&name, reaction->emoji);
        json_open(answer, NULL);
        json_add_text(answer, "name", buf_slice(&name));
        json_add_u64(answer, "count", reaction->people);
        json_open_array(answer, "users");
        for (size_t k = 0; k < reaction->people && k < REACTORS_MAX; k++)
            add_user_id(call, NULL, (const struct sender_id *)(const void *)reaction->ids + k);
        buf_add(answer, slice_of("]}"));
    }
    buf_add_char(answer, ']');
}

void slack_add_message(struct slack_call *call, const struct event *message)
{
    const struct account *account = accounts_find(call->ctx->accounts, &message->sender_id);
    struct buf *answer = call->answer;
    struct changes changes;
    struct event parent;
    if (!changes_read(&changes, message->changes)) changes = (struct changes){.is_removed = false};
    json_open(answer, NULL);
    json_add_text(answer, "type", slice_of("message"));
    if (changes.is_removed || message->is_broadcast)
        json_add_text(answer, "subtype",
                      slice_from(changes.is_removed ? "tombstone" : "thread_broadcast"));
    call_add_ts(call, "ts", ts_of(message));
    add_user_id(call, "user", &message->sender_id);
    if (account_is_bot(account)) add_user_id(call, "bot_id", &account->id);
    if (!account_is_person(account)) json_add_text(answer, "username", message->sender);
    add_mrkdwn(call, "text", changes_wording(&changes, message));
    if (post_read(&call->post, message->thread, &parent)) {
        call_add_ts(call, "thread_ts", ts_of(&parent));
        add_user_id(call, "parent_user_id", &parent.sender_id);
    }
    if (changes.replies_count > 0) {
        call_add_ts(call, "thread_ts", ts_of(message));
        json_add_u64(answer, "reply_count", changes.replies_count);
        json_add_bool(answer, "subscribed", false);
        add_stored_ts(call, "latest_reply",
                      changes_reply(&changes, changes.replies_count - 1).number);
    }
    if (changes.is_edited) {
        json_open(answer, "edited");
        add_user_id(call, "user", &message->sender_id);
        call_add_ts(call, "ts", changes.edited_at_ms / 1000 * TS_PER_SECOND);
        buf_add_char(answer, '}');
    }
    if (!changes.is_removed && message->files.len > 0) add_files(call, message);
    if (changes.reactions_count > 0) add_reactions(call, &changes);
    buf_add_char(answer, '}');
}

#include "slack/objects.h"

#include <inttypes.h>

#include "base/ascii.h"
#include "base/json.h"
#include "base/words.h"
#include "chat/event_json.h"
#include "chat/files/files.h"
#include "chat/files/media.h"
#include "chat/markup/people.h"
#include "chat/messages/slack_ts.h"
#include "chat/messages/streaming.h"
#include "chat/rooms/bot_rooms.h"
#include "slack/emoji.h"
#include "slack/text.h"

enum { REACTORS_MAX = 50 }; /* people that a reaction names, except in an export */

/* ---- ids ---- */

void slack_write_ts(struct buf *out, const char *key, int64_t ts_us)
{
    json_add_key(out, key);
    buf_printf(out, "\"%" PRId64 ".%06" PRId64 "\"", ts_us / TS_PER_SECOND, ts_us % TS_PER_SECOND);
}

void slack_write_hex_id(struct buf *out, const char *key, char letter, struct slice bytes)
{
    LOCAL_BUF(text, 1 + 2 * bytes.len);
    slack_add_hex_id(&text, letter, bytes.at, bytes.len);
    json_add_text(out, key, buf_slice(&text));
}

void slack_write_user_id(const struct slack_writer *writer, const char *key,
                         const struct sender_id *id)
{
    LOCAL_BUF(text, SLACK_ID_MAX);
    slack_add_user_id(&text, writer->style, writer->accounts, id);
    json_add_text(writer->out, key, buf_slice(&text));
}

void slack_write_bot_id(const struct slack_writer *writer, const char *key,
                        const struct sender_id *id)
{
    const struct account *bot = accounts_find(writer->accounts, id);
    if (!account_is_bot(bot)) return;
    if (writer->style == SLACK_FOR_TOOLS)
        json_add_text(writer->out, key, slice_from(bot->login));
    else if (bot->slack_id[0] == 'B')
        json_add_text(writer->out, key, slice_from(bot->slack_id));
    else
        slack_write_hex_id(writer->out, key, 'B', slice_make(id, sizeof *id));
}

/* The id leads the bot to this room, even if one of its private rooms has or had the same name. */
static void add_room_id(struct buf *out, const struct slack_writer *writer,
                        const struct room_card *card)
{
    struct slice imported = card->state.slack_id;
    bool is_direct = card_is_direct(card);
    /* An id from another Live Tea follows from a name, which another room may get here. */
    bool fits = imported.len > 0 && imported.len != HEX_ID_LEN;
    if (fits && (writer->style != SLACK_FOR_APPS || (imported.at[0] == 'D') == is_direct)) {
        buf_add(out, imported);
    } else if (writer->style == SLACK_FOR_TOOLS) {
        if (writer->is_shadowed(writer->owner, card->key)) buf_add(out, slice_of(CHANNEL_PUBLIC));
        buf_add(out, card->key);
    } else {
        slack_add_hex_id(out, is_direct ? 'D' : 'C', &card->id, sizeof card->id);
    }
}

void slack_write_room_id(const struct slack_writer *writer, const char *key,
                         const struct room_card *card)
{
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    add_room_id(&text, writer, card);
    json_add_text(writer->out, key, buf_slice(&text));
}

/* ---- our markup as mrkdwn ---- */

struct mrkdwn {
    const struct slack_writer *writer;
    struct slack_text text;
    size_t quote;     /* where the last quote begins in the text */
    bool is_in_label; /* of a link, which cannot contain a mention */
    bool is_in_cell;
    struct buf *dashes; /* the row that follows the head of a table, while the head is written */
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
static bool begin_reference(const struct slack_writer *writer, struct buf *out,
                            const struct part *part)
{
    const struct account *account = part->person;
    const struct account *reader = accounts_find(writer->accounts, &writer->reader);
    const struct room_card *card =
        part->kind == PART_ROOM
            ? catalog_find_for(writer->catalog, reader, slice_skip(part->text, 1))
            : NULL;
    if (part->kind == PART_PERSON && !accounts_enabled(writer->accounts))
        account = slack_find_user(writer->accounts, reader, part_name(part));
    if (account != NULL) {
        buf_add(out, slice_of("<@"));
        slack_add_user_id(out, writer->style, writer->accounts, &account->id);
    } else if (part->kind == PART_PERSON && name_is_everybody(part_name(part))) {
        buf_add(out, slice_from(name_is_here(part_name(part)) ? "<!here" : "<!channel"));
    } else if (card != NULL) {
        buf_add(out, slice_of("<#"));
        add_room_id(out, writer, card);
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

/* Slack's mrkdwn has no tables. So a table keeps our marks, and an import reads it back. */
static void add_table_part(struct mrkdwn *mrkdwn, const struct part *part)
{
    static const char *const dashes[] = {
        [ALIGN_START] = " --- |", [ALIGN_CENTER] = " :-: |", [ALIGN_RIGHT] = " --: |"};
    struct buf *out = mrkdwn->text.out;
    if (part->kind == PART_CELL) {
        mrkdwn->is_in_cell = !part->is_end;
        buf_add(out, slice_from(part->is_end ? " |" : " "));
        if (part->is_head && part->is_end) buf_add(mrkdwn->dashes, slice_from(dashes[part->align]));
    } else if (!part->is_end) {
        buf_add_char(out, '|');
    } else if (part->is_head) {
        buf_add_char(out, '|');
        buf_add(out, buf_slice(mrkdwn->dashes));
        buf_reset(mrkdwn->dashes);
    }
}

static void add_cell_text(struct buf *out, struct slice text)
{
    for (size_t bar; (bar = slice_find(text, '|')) < text.len; text = slice_skip(text, bar + 1)) {
        add_escaped(out, slice_first(text, bar));
        buf_add(out, slice_of("\\|"));
    }
    add_escaped(out, text);
}

static void add_part(void *owner, const struct part *part)
{
    static const char *const marks[PART_ITEM + 1] = {[PART_STRONG] = "*",
                                                     [PART_ITALICS] = "_",
                                                     [PART_STRUCK] = "~",
                                                     [PART_CODE] = "`",
                                                     [PART_CODE_LINES] = "```\n"};
    struct mrkdwn *mrkdwn = owner;
    struct buf *out = mrkdwn->text.out;
    if (part_breaks_line(part) && slack_text_last(&mrkdwn->text) != '\n') buf_add_char(out, '\n');
    if (marks[part->kind] != NULL) {
        bool is_star = part->has_star && mrkdwn->writer->keeps_stars;
        buf_add(out, slice_from(is_star ? "*" : marks[part->kind]));
    } else if (part->kind == PART_LINK) {
        mrkdwn->is_in_label = !part->is_end;
        if (!part->is_end) begin_link(out, part);
        buf_add_char(out, part->is_end ? '>' : '|');
    } else if (part->kind == PART_ROW || part->kind == PART_CELL) {
        add_table_part(mrkdwn, part);
    } else if (part->kind == PART_QUOTE) {
        if (part->is_end)
            slack_text_prefix(&mrkdwn->text, mrkdwn->quote, slice_of("&gt; "), slice_of("&gt; "));
        mrkdwn->quote = out->len;
    } else if (!mrkdwn->is_in_label && begin_reference(mrkdwn->writer, out, part)) {
        buf_add_char(out, '>');
    } else if (mrkdwn->is_in_cell) {
        add_cell_text(out, part->text);
    } else {
        buf_append(out, "      ", 2 * (size_t)part->depth); /* of a list's item */
        add_escaped(out, part->text);
    }
}

static void add_mrkdwn(const struct slack_writer *writer, const char *key, struct wording wording)
{
    LOCAL_BUF(dashes, JSON_TEXT_MAX);
    struct mrkdwn mrkdwn = {.writer = writer, .dashes = &dashes};
    LOCAL_BUF(out, JSON_TEXT_MAX);
    slack_text_init(&mrkdwn.text, &out, NULL);
    wording_read(&wording, writer->accounts, NULL, add_part, &mrkdwn);
    slack_text_close(&mrkdwn.text);
    if (out.len > 0 && out.at[out.len - 1] == '\n') out.len--;
    json_add_text(writer->out, key, buf_slice(&out));
}

/* ---- users and channels ---- */

/* Only the operator may see the full name that an import has kept. */
static struct slice real_name(const struct slack_writer *writer, const struct account *account)
{
    bool is_shown = writer->style == SLACK_FOR_EXPORT && account->full_name[0] != '\0';
    return is_shown ? slice_from(account->full_name) : account_name(account);
}

/* Typed clients reject an object that lacks a member which Slack's OpenAPI file requires. Members
 * that are unknown, or not for bots, are therefore false, 0 or empty. */

void slack_begin_user(const struct slack_writer *writer, const char *key,
                      const struct account *account)
{
    struct buf *out = writer->out;
    json_open(out, key);
    slack_write_user_id(writer, "id", &account->id);
    if (writer->style != SLACK_FOR_TOOLS) json_add_text(out, "team_id", slice_of(SLACK_TEAM_ID));
    json_add_text(out, "name", slice_from(account->login));
    json_add_text(out, "real_name", real_name(writer, account));
    json_add_bool(out, "deleted", !account->is_active);
    json_add_bool(out, "is_admin", account->role == ROLE_ADMIN);
    json_add_bool(out, "is_restricted", account_is_guest(account));
    json_add_bool(out, "is_bot", account->role == ROLE_BOT);
    buf_add(out, slice_of(",\"is_app_user\":false,\"updated\":0"));
    slack_begin_profile(writer, account);
}

void slack_begin_profile(const struct slack_writer *writer, const struct account *account)
{
    struct buf *out = writer->out;
    json_open(out, "profile");
    if (writer->style != SLACK_FOR_TOOLS) slack_write_bot_id(writer, "bot_id", &account->id);
    if (writer->style == SLACK_FOR_APPS) json_add_text(out, "team", slice_of(SLACK_TEAM_ID));
    json_add_text(out, "real_name", real_name(writer, account));
    json_add_text(out, "display_name", account_name(account));
    json_add_text(out, "real_name_normalized", real_name(writer, account));
    json_add_text(out, "display_name_normalized", account_name(account));
    buf_add(out, slice_of(",\"status_text\":\"\",\"status_emoji\":\"\",\"avatar_hash\":\"\""));
    json_add_text(out, "title", slice_from(account->title));
    buf_add(out, slice_of(",\"phone\":\"\",\"skype\":\"\",\"fields\":null"));
}

void slack_begin_channel(const struct slack_writer *writer, const char *key,
                         const struct room_card *card)
{
    const struct accounts *accounts = writer->accounts;
    const struct sender_id *bot = &writer->reader;
    const struct sender_id *people = (const void *)card->state.people.at;
    size_t count = card->state.people.len / sizeof *people;
    struct buf *out = writer->out;
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    json_open(out, key);
    slack_write_room_id(writer, "id", card);
    buf_add(&text, card->name);
    if (count > 0 && text.len == 0) card_add_title(&text, card, accounts, bot, LANGUAGE_ENGLISH);
    bool is_export = writer->style == SLACK_FOR_EXPORT;
    if (!is_export || count == 0 || count > 2) json_add_text(out, "name", buf_slice(&text));
    json_add_text(out, "name_normalized", buf_slice(&text));
    slack_write_user_id(writer, "creator", &card->state.creator);
    if (!is_export) json_add_u64(out, "created", 0); /* an export adds the real time */
    buf_add(out, slice_of(",\"priority\":0,\"is_group\":false,"
                          "\"is_shared\":false,\"is_org_shared\":false"));
    json_add_bool(out, "is_general", card->state.is_default);
    json_add_bool(out, "is_channel", count == 0);
    json_add_bool(out, "is_im", count == 2);
    json_add_bool(out, "is_mpim", count > 2);
    json_add_bool(out, "is_private", room_is_private(card->key));
    json_add_bool(out, "is_archived", card->state.is_archived);
    json_add_bool(out, "is_member",
                  account_membership(accounts_find(accounts, bot), &card->id) != NULL);
    json_add_u64(out, "num_members", count + accounts_count_members(accounts, &card->id));
    if (count == 2 && !is_export)
        slack_write_user_id(writer, "user", people + sender_id_equal(people, bot));
    json_open(out, "topic");
    add_mrkdwn(writer, "value", (struct wording){.text = card->state.description});
    buf_add(out, slice_of(",\"creator\":\"\",\"last_set\":0},"
                          "\"purpose\":{\"value\":\"\",\"creator\":\"\",\"last_set\":0}"));
}

/* ---- messages ---- */

static void add_stored_ts(const struct slack_writer *writer, const char *key, uint64_t number)
{
    struct event head;
    if (writer->read(writer->owner, number, &head)) slack_write_ts(writer->out, key, ts_of(&head));
}

/* Apps choose by this type which files they read. Browsers get texts only as downloads. */
static const char *media_type(const struct slack_writer *writer, const struct file_info *file)
{
    static const char *const texts[] = {"csv", "json", "log", "md", "txt"};
    if (writer->style == SLACK_FOR_TOOLS) return file_media_types[file->type];
    struct slice rest = file->name, ending = {0};
    for (slice_cut(&rest, '.'); rest.len > 0;)
        ending = slice_cut(&rest, '.');
    for (size_t i = 0; file->type == FILE_OTHER && i < sizeof texts / sizeof *texts; i++)
        if (ascii_is(ending, texts[i])) return ascii_is(ending, "csv") ? "text/csv" : "text/plain";
    return media_view_of(file).type;
}

void slack_begin_file(const struct slack_writer *writer, const char *key,
                      const struct event *message, size_t place)
{
    struct buf *out = writer->out;
    struct file_info file = {.size = 0};
    (void)file_list_at(message->files, place, &file);
    LOCAL_BUF(url, CHAT_TEXT_MAX);
    if (writer->style == SLACK_FOR_EXPORT) {
        writer->add_path(&url, &file);
    } else {
        buf_add(&url, slice_from(writer->url));
        event_add_files_path(&url, message);
        buf_printf(&url, "/%zu", place);
    }
    json_open(out, key);
    if (writer->style == SLACK_FOR_TOOLS)
        json_add_hex(out, "id", &file.id, sizeof file.id);
    else
        slack_write_hex_id(out, "id", 'F', slice_make(&file.id, sizeof file.id));
    json_add_text(out, "name", file.name);
    if (writer->style != SLACK_FOR_TOOLS) json_add_text(out, "title", file.name);
    json_add_text(out, "mimetype", slice_from(media_type(writer, &file)));
    json_add_u64(out, "size", file.size);
    json_add_text(out, "url_private", buf_slice(&url));
    json_add_text(out, "url_private_download", buf_slice(&url));
}

static void add_files(const struct slack_writer *writer, const struct event *message)
{
    struct file_info file;
    json_open_array(writer->out, "files");
    for (size_t place = 0; file_list_at(message->files, place, &file); place++) {
        if (file.is_preview) continue;
        slack_begin_file(writer, NULL, message, place);
        buf_add_char(writer->out, '}');
    }
    buf_add_char(writer->out, ']');
}

static void add_reactions(const struct slack_writer *writer, const struct changes *changes)
{
    struct buf *out = writer->out;
    size_t named_max = writer->style == SLACK_FOR_EXPORT ? SIZE_MAX : REACTORS_MAX;
    json_open_array(out, "reactions");
    for (size_t i = 0; i < changes->reactions_count; i++) {
        const struct reaction *reaction = &changes->reactions[i];
        LOCAL_BUF(name, CHAT_TEXT_MAX);
        slack_emoji_add_name(&name, reaction->emoji);
        json_open(out, NULL);
        json_add_text(out, "name", buf_slice(&name));
        json_add_u64(out, "count", reaction->people);
        json_open_array(out, "users");
        for (size_t k = 0; k < reaction->people && k < named_max; k++)
            slack_write_user_id(writer, NULL,
                                (const struct sender_id *)(const void *)reaction->ids + k);
        buf_add(out, slice_of("]}"));
    }
    buf_add_char(out, ']');
}

void slack_write_quote(const struct slack_writer *writer, const struct room_card *card,
                       const struct event *quoted)
{
    struct buf *out = writer->out;
    json_open_array(out, "attachments");
    json_open(out, NULL);
    buf_add(out, slice_of("\"id\":1,\"is_share\":true,\"is_msg_unfurl\":true,"
                          "\"mrkdwn_in\":[\"text\"]"));
    slack_write_ts(out, "ts", ts_of(quoted));
    slack_write_room_id(writer, "channel_id", card);
    slack_write_user_id(writer, "author_id", &quoted->sender_id);
    json_add_text(out, "author_name", accounts_author(writer->accounts, quoted).name);
    add_mrkdwn(writer, "text", event_wording(quoted));
    add_mrkdwn(writer, "fallback", event_wording(quoted));
    if (quoted->files.len > 0) add_files(writer, quoted);
    buf_add(out, slice_of("}]"));
}

struct event slack_shown_event(const struct slack_writer *writer, const struct event *event)
{
    return writer->is_for_outsiders ? accounts_shown_event(writer->accounts, event)
                                    : accounts_event_for(writer->accounts, &writer->reader, event);
}

void slack_begin_message(const struct slack_writer *writer, const char *key,
                         const struct event *stored)
{
    const struct event shown = slack_shown_event(writer, stored), *message = &shown;
    const struct account *account = accounts_find(writer->accounts, &message->sender_id);
    struct buf *out = writer->out;
    struct changes changes;
    struct event parent;
    if (!changes_read(&changes, message->changes)) changes = (struct changes){.is_removed = false};
    json_open(out, key);
    json_add_text(out, "type", slice_from(writer->is_for_mention ? "app_mention" : "message"));
    if (changes.is_removed || message->is_broadcast)
        json_add_text(out, "subtype",
                      slice_from(changes.is_removed ? "tombstone" : "thread_broadcast"));
    slack_write_ts(writer->out, "ts", ts_of(message));
    slack_write_user_id(writer, "user", &message->sender_id);
    slack_write_bot_id(writer, "bot_id", &message->sender_id);
    if (!account_is_person(account)) json_add_text(out, "username", message->sender);
    add_mrkdwn(writer, "text", changes_wording(&changes, message));
    if (message->thread != 0 && writer->read(writer->owner, message->thread, &parent)) {
        parent = slack_shown_event(writer, &parent);
        slack_write_ts(writer->out, "thread_ts", ts_of(&parent));
        slack_write_user_id(writer, "parent_user_id", &parent.sender_id);
    }
    if (changes.replies_count > 0) {
        slack_write_ts(writer->out, "thread_ts", ts_of(message));
        json_add_u64(out, "reply_count", changes.replies_count);
        json_add_bool(out, "subscribed", false);
        add_stored_ts(writer, "latest_reply",
                      changes_reply(&changes, changes.replies_count - 1).number);
    }
    /* An import knows no streams, and would show the end of one as an edit. */
    if (writer->style == SLACK_FOR_EXPORT ? is_edited_later(message, &changes)
                                          : changes.is_edited) {
        json_open(out, "edited");
        slack_write_user_id(writer, "user", &message->sender_id);
        int64_t step_ms = writer->style == SLACK_FOR_EXPORT ? 1 : 1000;
        slack_write_ts(out, "ts", changes.edited_at_ms / step_ms * step_ms * 1000);
        buf_add_char(out, '}');
    }
    if (!changes.is_removed && message->files.len > 0) add_files(writer, message);
    if (changes.reactions_count > 0) add_reactions(writer, &changes);
}

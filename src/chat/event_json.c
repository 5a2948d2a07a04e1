#include "chat/event_json.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/not_zeroed.h"
#include "base/text.h"
#include "chat/messages/poll.h"
#include "chat/messages/slack_ts.h"
#include "chat/messages/streaming.h"

/* The member for event.about. */
static const char *about_key(enum event_kind kind)
{
    return kind == EVENT_MESSAGE_SENT ? "reply_to" : "about";
}

/* ---- writing ---- */

/* The members that all forms have. Only messages have no "type", as before there were others. */
static void add_members(struct buf *out, const struct event *event, struct slice text,
                        const struct accounts *accounts)
{
    struct author author = {.name = event->sender};
    if (accounts != NULL) author = accounts_author(accounts, event);
    char id[COMMAND_ID_TEXT];
    command_id_text(id, &event->id);
    buf_add_char(out, '{');
    if (!is_message(event)) json_add_text(out, "type", event_kinds[event->kind].type);
    json_add_u64(out, "number", event->number);
    json_add_u64(out, "index", event->index);
    if (event->is_imported) json_add_bool(out, "imported", true);
    if (event->is_rescued) json_add_bool(out, "rescued", true);
    if (event->is_unreadable) json_add_bool(out, "unreadable", true);
    json_add_text(out, "room", event->room);
    json_add_u64(out, "seq", event->seq);
    json_add_text(out, "id", slice_make(id, sizeof id));
    json_add_hex(out, "sender_id", event->sender_id.bytes, sizeof event->sender_id.bytes);
    json_add_text(out, "sender", author.name);
    if (author.login.len > 0) json_add_text(out, "login", author.login);
    json_add_text(out, "text", text);
    json_add_time(out, "at", event->at_ms);
    if (event->about != 0) json_add_u64(out, about_key(event->kind), event->about);
    if (event->thread != 0) json_add_u64(out, "thread", event->thread);
    if (event->is_broadcast) json_add_bool(out, "in_room", true);
    if (is_account_kind(event->kind))
        json_add_hex(out, "account", &event->account, sizeof event->account);
}

void event_add_files_path(struct buf *out, const struct event *event)
{
    if (is_message(event)) {
        buf_add(out, slice_of("/api/rooms/"));
        text_escape_url(out, event->room);
        buf_add(out, slice_of("/files/"));
    } else {
        buf_add(out, slice_of("/api/pictures/"));
    }
    buf_add_u64(out, event->number);
}

static void add_files(struct buf *out, const struct event *event, bool is_whole)
{
    if (event->files.len == 0) return;
    LOCAL_BUF(path, 3 * ROOM_MAX + 64);
    event_add_files_path(&path, event);
    file_list_add_json(out, event->files, buf_slice(&path), is_whole);
}

static void add_mentions(struct buf *out, struct slice list, const struct accounts *accounts)
{
    NOT_ZEROED const struct account *named[MENTIONED_MAX];
    size_t count = 0;
    for (struct mention one; count < MENTIONED_MAX && mentions_next(&list, &one);) {
        size_t first = 0;
        if (one.kind != MENTION_PERSON) continue;
        named[count] = accounts_find(accounts, (const void *)one.ids.at);
        while (named[first] != named[count])
            first++;
        if (first == count && named[count] != NULL) count++;
    }
    if (count == 0) return;
    json_open_array(out, "mentions");
    for (size_t i = 0; i < count; i++) {
        json_open(out, NULL);
        json_add_hex(out, "id", &named[i]->id, sizeof named[i]->id);
        json_add_text(out, "login", slice_from(named[i]->login));
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}

void event_json_add(struct buf *out, const struct event *message, const struct accounts *accounts)
{
    struct changes changes;
    if (!changes_read(&changes, message->changes)) changes = (struct changes){.is_removed = false};
    add_members(out, message, changes_text(&changes, message), accounts);
    if (!changes.is_removed) add_files(out, message, false);
    add_mentions(out, changes_wording(&changes, message).mentions, accounts);
    if (is_unfinished(message, &changes)) json_add_bool(out, "unfinished", true);
    changes_add_json(out, &changes);
    poll_add_json(out, message, &changes);
    buf_add_char(out, '}');
}

void event_json_add_line(struct buf *out, const struct event *event,
                         const struct accounts *accounts)
{
    bool has_body = !event->is_erased && !is_secret_kind(event->kind);
    add_members(out, event, has_body ? event->body : slice_of(""), accounts);
    add_files(out, event, true);
    add_mentions(out, event->mentions, accounts);
    if (accounts == NULL && event->mentions.len > 0)
        json_add_hex(out, "mention_list", event->mentions.at, event->mentions.len);
    if (event->version >= FORMAT_NAMED_VERSION) json_add_u64(out, "v", event->version);
    if (event->ts_offset != 0) json_add_u64(out, "ts_offset", event->ts_offset);
    if (!has_body) {
        struct digest hash;
        event_body_hash(&hash, event);
        json_add_bool(out, "removed", true);
        json_add_hex(out, "hash", hash.bytes, sizeof hash.bytes);
    } else if (event->salt.is_set) {
        json_add_hex(out, "salt", event->salt.bytes, sizeof event->salt.bytes);
    }
    json_add_hex(out, "digest", event->digest.bytes, sizeof event->digest.bytes);
    buf_add(out, slice_of("}\n"));
}

void event_json_add_more(struct buf *out)
{
    buf_truncate(out, out->len - strlen("}\n"));
    json_add_bool(out, "more", true);
    buf_add(out, slice_of("}\n"));
}

/* ---- reading ---- */

static bool take_number(const struct json *json, const char *key, uint64_t *value)
{
    int64_t number = 0;
    if (!json_to_i64(json_get(json, key), &number) || number < 0) return false;
    *value = (uint64_t)number;
    return true;
}

static bool take_text(const struct json *json, const char *key, struct slice *text)
{
    const struct json *member = json_get(json, key);
    *text = json_slice(member);
    return json_is_string(member);
}

static bool take_hex(const struct json *json, const char *key, uint8_t out[16])
{
    struct slice text;
    return take_text(json, key, &text) && slice_to_bytes(text, out, 16);
}

static bool take_kind(const struct json *json, enum event_kind *kind)
{
    struct slice type;
    return json_get(json, "type") == NULL ||
           (take_text(json, "type", &type) && event_find_kind(type, kind));
}

/* Reads "hash", which an erased event has instead of a text and a salt. */
static bool take_hash(const struct json *json, struct event *event)
{
    static const struct digest zeros; /* version 1 */
    event->is_erased = json_get(json, "hash") != NULL;
    if (!event->is_erased) return true;
    if (!take_hex(json, "hash", event->body_hash.bytes)) return false;
    event->is_plain = memcmp(&event->body_hash, &zeros, sizeof zeros) == 0;
    return event->body.len == 0 && event->files.len == 0 && !event->salt.is_set;
}

static bool take_thread(const struct json *json, struct event *event)
{
    event->is_broadcast = json_flag(json, "in_room");
    if (json_get(json, "thread") != NULL && !take_number(json, "thread", &event->thread))
        return false;
    return (event->thread == 0 || event->thread < event->number) &&
           is_thread_lawful(event->kind, event->thread, event->is_broadcast);
}

static bool take_version(const struct json *json, struct event *event)
{
    uint64_t version = 0;
    event->is_imported = json_flag(json, "imported");
    event->is_rescued = json_flag(json, "rescued");
    event->is_unreadable = is_message(event) && json_flag(json, "unreadable");
    if (json_get(json, "v") == NULL)
        return event->thread == 0 && event->files.len == 0 && !event->is_imported &&
               !event->is_rescued;
    if (!take_number(json, "v", &version) || version < FORMAT_NAMED_VERSION || version > UINT32_MAX)
        return false;
    event->version = (uint32_t)version;
    bool has_salt = event->is_erased ? !event->is_plain : event->salt.is_set;
    return has_salt && is_version_lawful(event);
}

static bool take_salt(const struct json *json, struct event *event)
{
    event->salt.is_set = json_get(json, "salt") != NULL;
    return !event->salt.is_set || take_hex(json, "salt", event->salt.bytes);
}

static bool take_ts_offset(const struct json *json, struct event *event)
{
    return json_get(json, "ts_offset") == NULL ||
           (take_number(json, "ts_offset", &event->ts_offset) && ts_is_lawful(event));
}

/* Appends the list to `lists`, which has the event's files. */
static bool take_mentions(const struct json *json, struct event *event, struct buf *lists)
{
    struct slice hex;
    if (json_get(json, "mention_list") == NULL) return true;
    if (!take_text(json, "mention_list", &hex) || hex.len < 2 || event->version < FORMAT_MENTIONS)
        return false;
    char *list = buf_extend(lists, hex.len / 2);
    if (list == NULL || !slice_to_bytes(hex, list, hex.len / 2)) return false;
    event->files.at = lists->at; /* it may have moved */
    event->mentions = slice_make(list, hex.len / 2);
    return event->version >= mentions_format(event->mentions) &&
           mentions_are_lawful(event->mentions, event->kind, event->body);
}

const char *event_json_read(struct event *event, bool *has_more, const struct json *json,
                            struct buf *lists)
{
    struct slice text;
    *event = (struct event){.number = 0};
    *has_more = json_flag(json, "more");
    if (!take_kind(json, &event->kind)) return "type";
    if (!take_number(json, "number", &event->number)) return "number";
    if (!take_number(json, "index", &event->index)) return "index";
    if (!take_number(json, "seq", &event->seq)) return "seq";
    if (!take_text(json, "room", &event->room)) return "room";
    if (!take_text(json, "sender", &event->sender)) return "sender";
    if (!take_text(json, "text", &event->body)) return "text";
    if (!take_text(json, "id", &text) || !command_id_parse(&event->id, text)) return "id";
    if (!take_hex(json, "sender_id", event->sender_id.bytes)) return "sender_id";
    if (!take_text(json, "at", &text) || !clock_parse_rfc3339(text, &event->at_ms)) return "at";
    const char *about = about_key(event->kind);
    if (json_get(json, about) != NULL && !take_number(json, about, &event->about)) return about;
    if (is_account_kind(event->kind) && !take_hex(json, "account", event->account.bytes))
        return "account";
    if (!take_thread(json, event)) return "thread";
    buf_reset(lists);
    if (json_get(json, "files") != NULL && !file_list_read_json(lists, json_get(json, "files")))
        return "files";
    event->files = buf_slice(lists);
    if (!take_salt(json, event)) return "salt";
    if (!take_hash(json, event)) return "hash";
    if (!take_version(json, event)) return "v";
    if (!take_ts_offset(json, event)) return "ts_offset";
    if (!take_mentions(json, event, lists)) return "mention_list";
    if (!take_hex(json, "digest", event->digest.bytes)) return "digest";
    return NULL;
}

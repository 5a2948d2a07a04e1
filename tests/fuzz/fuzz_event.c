/* Commands and events as they are in the log, in the store and in frames of other nodes. Byte 0:
 *
 *   'b' 'c' 'e'   a batch, commands, an event
 *   'B' 'E'       the same with a corrected checksum, which random inputs would never have
 *   'f' 'F'       a list of files: its records, its JSON
 *   'n'           the name of an uploaded file, or of a file in a backup's folder
 *   'a'           commands that are applied, one per line: "TYPE SENDER SUBJECT ABOUT BODY". The
 *                 subject is a room or an account. An account is "-" for the operator, or a
 *                 character that all bytes of its id have
 */
#include <strings.h>

#include "base/buf.h"
#include "base/checksum.h"
#include "base/json.h"
#include "base/mem.h"
#include "chat/accounts/all_accounts.h"
#include "chat/chat.h"
#include "chat/markup/people.h"
#include "chat/permissions.h"
#include "fuzz.h"
#include "store/backup_files.h"

enum { BATCH_HEAD = 8, CHECKSUM = 4, COPY_MAX = 1024 * 1024 };

static void put_u32(char *at, uint32_t value)
{
    for (size_t i = 0; i < CHECKSUM; i++)
        at[i] = (char)(unsigned char)(value >> (8 * i));
}

static void on_command(void *owner, const struct command *command)
{
    size_t *count = owner;
    FUZZ_HOLDS(command->text.len <= CHAT_TEXT_MAX && command->room.len <= ROOM_MAX);
    FUZZ_HOLDS(command->at_ms >= 0 && command->at_ms <= AT_MS_MAX);
    ++*count;
}

static void read_batch(struct slice bytes)
{
    size_t count = 0;
    struct errmsg errmsg = {""};
    int code = batch_read(bytes, on_command, &count, &errmsg);
    FUZZ_HOLDS(code == 0 ? count > 0 : count == 0 && errmsg.text[0] != '\0');
}

/* A decoded value can be encoded again, and is then the same. */
static void read_command(struct slice bytes)
{
    struct command command, again;
    struct errmsg errmsg = {""};
    struct buf out;
    while (bytes.len > 0 && command_decode(&command, &bytes, &errmsg) == 0) {
        buf_init(&out, COPY_MAX);
        command_encode(&out, &command);
        FUZZ_HOLDS(!out.overflowed);
        struct slice rest = buf_slice(&out);
        FUZZ_HOLDS(command_decode(&again, &rest, &errmsg) == 0 && rest.len == 0);
        FUZZ_HOLDS(slice_equal(again.text, command.text) && again.address == command.address);
        FUZZ_HOLDS(command_id_equal(&again.id, &command.id));
        FUZZ_HOLDS(again.thread == command.thread && again.is_broadcast == command.is_broadcast);
        buf_close(&out);
    }
}

static void read_event(struct slice bytes)
{
    struct event event, again;
    struct errmsg errmsg = {""};
    if (event_decode(&event, bytes, &errmsg) != 0) {
        FUZZ_HOLDS(errmsg.text[0] != '\0');
        return;
    }
    struct shared *encoded = event_encode(&event);
    FUZZ_HOLDS(encoded->len <= EVENT_BYTES_MAX);
    FUZZ_HOLDS(event_decode(&again, shared_slice(encoded), &errmsg) == 0);
    FUZZ_HOLDS(again.number == event.number && again.seq == event.seq && again.run == event.run);
    FUZZ_HOLDS(slice_equal(again.body, event.body) && slice_equal(again.room, event.room));
    FUZZ_HOLDS(slice_equal(again.sender, event.sender));
    FUZZ_HOLDS(again.salt.is_set == event.salt.is_set && again.is_erased == event.is_erased);
    FUZZ_HOLDS(again.thread == event.thread && again.is_broadcast == event.is_broadcast);
    FUZZ_HOLDS(event.thread == 0 ? !event.is_broadcast : event.thread < event.number);
    FUZZ_HOLDS(!event.is_erased || event.body.len == 0);
    shared_unref(encoded);
}

/* ---- files ---- */

/* A lawful list is the same after an export and an import. */
static void read_files(struct slice list)
{
    struct json *json = NULL;
    struct buf text, again;
    if (list.len == 0 || !file_list_is_lawful(list)) return;
    buf_init(&text, COPY_MAX);
    buf_init(&again, FILE_LIST_MAX);
    buf_add_char(&text, '{');
    file_list_add_json(&text, list, slice_of("/files"), true);
    buf_add_char(&text, '}');
    FUZZ_HOLDS(json_parse(&json, buf_slice(&text), NULL) == 0);
    FUZZ_HOLDS(file_list_read_json(&again, json_get(json, "files")));
    FUZZ_HOLDS(slice_equal(buf_slice(&again), list));
    json_free(json);
    buf_close(&again);
    buf_close(&text);
}

static void read_files_json(struct slice text)
{
    struct json *json = NULL;
    struct buf list;
    buf_init(&list, FILE_LIST_MAX);
    if (json_parse(&json, text, NULL) == 0 && file_list_read_json(&list, json))
        read_files(buf_slice(&list));
    json_free(json);
    buf_close(&list);
}

static void read_file_name(struct slice raw)
{
    char path[BACKUP_FILE_PATH_SIZE];
    struct backup_file kept;
    struct buf name, list;
    buf_init(&name, COPY_MAX);
    buf_init(&list, FILE_LIST_MAX);
    file_name_clean(&name, raw);
    file_list_add(&list, &(struct file_info){.name = buf_slice(&name)});
    FUZZ_HOLDS(file_list_is_lawful(buf_slice(&list)));
    if (backup_file_read_name(&kept, raw)) {
        backup_file_path(path, "", &(struct file_info){.id = kept.id, .digest = kept.digest});
        FUZZ_HOLDS(strlen(path + 1) == raw.len && strncasecmp(path + 1, raw.at, raw.len) == 0);
    }
    buf_close(&list);
    buf_close(&name);
}

/* ---- applying ---- */

/* Returns the name under which the account sends. */
static struct slice account_named(struct sender_id *id, struct slice word)
{
    if (word.len > 0 && word.at[0] != '-') {
        memset(id, word.at[0], sizeof *id);
        return slice_skip(word, 1);
    }
    sender_id_of_api(id, slice_of(OPERATOR_NAME));
    return slice_of(OPERATOR_NAME);
}

static bool read_line(struct command *command, const struct chat *chat, struct slice line)
{
    *command = (struct command){.unseen_up_to = chat->number,
                                .at_ms = chat->at_ms + 1000,
                                .format = DATA_FORMAT_NEWEST,
                                .salt.is_set = true};
    memcpy(&command->id, &chat->number, sizeof chat->number);
    if (!event_find_kind(slice_cut(&line, ' '), &command->kind)) return false;
    command->sender = account_named(&command->sender_id, slice_cut(&line, ' '));
    struct slice subject = slice_cut(&line, ' ');
    if (is_account_kind(command->kind)) (void)account_named(&command->account, subject);
    if (!is_roomless_kind(command->kind)) command->room = subject;
    if (!slice_to_u64(slice_cut(&line, ' '), &command->about)) return false;
    /* The first node would have looked up the message. Here it is the room's last one. */
    const struct chat_room *room = chat_find_room(chat, command->room);
    if (command->about != 0 && room != NULL) command->about_seq = room->seq;
    command->text = line;
    return command->about == 0 ||
           (room != NULL && room->seq > 0 && command->about == room->last_number);
}

/* Each account can be stored and loaded. */
static void check_accounts(const struct accounts *accounts)
{
    struct buf stored;
    buf_init(&stored, COPY_MAX);
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        buf_reset(&stored);
        account_encode(&stored, account);
        struct shared *loaded = account_decode(&account->id, buf_slice(&stored));
        FUZZ_HOLDS(loaded != NULL);
        FUZZ_HOLDS(account_of(loaded)->memberships_count == account->memberships_count);
        shared_unref(loaded);
    }
    buf_close(&stored);
}

/* Unlike in fuzz_markup.c, a text can mention groups here. */
static void find_mentions(const struct chat *chat, const struct command *command)
{
    const struct mention_context context = {
        .catalog = chat->catalog, .writer = {.kind = PRINCIPAL_ACCOUNT, .id = command->sender_id}};
    LOCAL_BUF(list, MENTION_LIST_MAX);
    if (!accounts_enabled(chat->accounts) || !command_may_mention(command)) return;
    if (mentions_find(&list, command, chat->accounts, &context, (struct wording){0}) ==
            CHAT_ACCEPTED &&
        list.len > 0)
        FUZZ_HOLDS(mentions_are_lawful(buf_slice(&list), command->kind, command->text));
}

/* A command that the leader accepts makes an event, and a node that backfills takes that event. */
static void apply_all(struct slice lines)
{
    static const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    struct chat leader, other;
    struct errmsg errmsg = {""};
    chat_init(&leader, &limits);
    chat_init(&other, &limits);
    while (lines.len > 0) {
        struct command command;
        struct event event, copy;
        if (!read_line(&command, &leader, slice_cut(&lines, '\n'))) continue;
        (void)catalog_find_typed(leader.catalog, accounts_find(leader.accounts, &command.sender_id),
                                 command.text, NULL);
        if (chat_judge(&leader, &command) != CHAT_ACCEPTED) continue;
        find_mentions(&leader, &command);
        FUZZ_HOLDS(chat_apply(&leader, &command, leader.number + 1, &event) == CHAT_APPLIED);
        struct shared *bytes = event_encode(&event);
        chat_remember(&leader, &event, bytes);
        FUZZ_HOLDS(event_decode(&copy, shared_slice(bytes), &errmsg) == 0);
        FUZZ_HOLDS(chat_take(&other, &copy, &errmsg) == 0);
        chat_remember(&other, &copy, bytes);
        shared_unref(bytes);
    }
    check_accounts(other.accounts);
    chat_close(&other);
    chat_close(&leader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1) return 0;
    size_t len = size - 1;
    char *copy = mem_copy(data + 1, len);
    struct slice bytes = slice_make(copy, len);
    switch (data[0]) {
    case 'b': read_batch(bytes); break;
    case 'c': read_command(bytes); break;
    case 'e': read_event(bytes); break;
    case 'f': read_files(bytes); break;
    case 'F': read_files_json(bytes); break;
    case 'n': read_file_name(bytes); break;
    case 'a': apply_all(bytes); break;
    case 'B':
        if (len >= BATCH_HEAD)
            put_u32(copy + BATCH_HEAD - CHECKSUM, crc32c(slice_skip(bytes, BATCH_HEAD)));
        read_batch(bytes);
        break;
    case 'E':
        if (len >= CHECKSUM)
            put_u32(copy + len - CHECKSUM, crc32c(slice_first(bytes, len - CHECKSUM)));
        read_event(bytes);
        break;
    default: break;
    }
    mem_free(copy);
    return 0;
}

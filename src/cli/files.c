/* livetea files: the uploaded files that take the most space.
 *
 * It reads the history as a backup does, and writes nothing. The node erases the list of files of
 * whatever is deleted, so every listed file still exists. Memory grows only with the accounts and
 * rooms, whose present names it prints.
 */
#include <stdlib.h>

#include "base/hash_table.h"
#include "base/json.h"
#include "chat/accounts/accounts.h"
#include "chat/rooms/room.h"
#include "cli/file_words.h"
#include "cli/history.h"
#include "cli/table.h"

enum { LINES_DEFAULT = 20, LINES_MAX = 10000, OUTPUT_MAX = 64 * 1024 * 1024 };

static const struct option_spec files_options[] = {
    ADMIN_OPTION_ROWS,
    {.name = "lines",
     .argument = "N",
     .help = "Number of files and of rooms to list, 1 to 10000. Default: 20.",
     .type = VALUE_NUMBER,
     .least = 1,
     .most = LINES_MAX},
    OUTPUT_OPTION_ROW("text|json", "Tables, or one JSON object. Default: text.")};

enum use { USE_MESSAGE, USE_PREVIEW, USE_PICTURE, USE_EMOJI, USE_ANY, USES };

static const struct {
    const char *key, *title;
} uses[USES] = {[USE_MESSAGE] = {"messages", "In messages"},
                [USE_PREVIEW] = {"previews", "Previews of pictures"},
                [USE_PICTURE] = {"pictures", "Profile pictures"},
                [USE_EMOJI] = {"emoji", "Custom emoji"},
                [USE_ANY] = {"all", "Total"}};

struct total {
    uint64_t count, bytes;
};

struct listed_room {
    struct shared *key;
    struct shared *state; /* see room.h */
    struct total total;   /* without previews */
    UT_hash_handle hh;
};

struct listed_file {
    uint64_t size;
    uint64_t number; /* of its message */
    size_t place;    /* in that message's list */
    int64_t at_ms;
    const struct listed_room *room;
    struct sender_id sender_id;
    struct shared *sender, *name;
};

struct listing {
    size_t lines;
    struct accounts *accounts;
    struct listed_room *rooms; /* a uthash by key */
    struct listed_file *files; /* has space for twice `lines`, so that it is seldom sorted */
    size_t files_count;
    struct total totals[USES];
};

/* ---- reading the history ---- */

static void count_file(struct total *total, const struct file_info *file)
{
    total->count++;
    total->bytes += file->size;
}

static struct listed_room *room_of(struct listing *listing, struct slice key)
{
    struct listed_room *room = NULL;
    HASH_FIND(hh, listing->rooms, key.at, key.len, room);
    if (room != NULL) return room;
    room = mem_new(sizeof *room);
    room->key = shared_copy(key);
    HASH_ADD_KEYPTR(hh, listing->rooms, room->key->bytes, key.len, room);
    return room;
}

/* The older of two equal files comes first. */
static int by_size(const void *left, const void *right)
{
    const struct listed_file *a = left, *b = right;
    if (a->size != b->size) return a->size > b->size ? -1 : 1;
    if (a->number != b->number) return a->number < b->number ? -1 : 1;
    return (a->place > b->place) - (a->place < b->place);
}

static void keep_largest(struct listing *listing, size_t count)
{
    qsort(listing->files, listing->files_count, sizeof *listing->files, by_size);
    while (listing->files_count > count) {
        struct listed_file *file = &listing->files[--listing->files_count];
        shared_unref(file->sender);
        shared_unref(file->name);
    }
}

static void list_file(struct listing *listing, const struct event *message, size_t place,
                      const struct file_info *file)
{
    struct listed_room *room = room_of(listing, message->room);
    count_file(&room->total, file);
    if (listing->files_count == 2 * listing->lines) keep_largest(listing, listing->lines);
    listing->files[listing->files_count++] =
        (struct listed_file){.size = file->size,
                             .number = message->number,
                             .place = place,
                             .at_ms = message->at_ms,
                             .room = room,
                             .sender_id = message->sender_id,
                             .sender = shared_copy(message->sender),
                             .name = shared_copy(file->name)};
}

static enum use use_of(const struct event *event, const struct file_info *file)
{
    if (file->is_preview) return USE_PREVIEW;
    if (is_message(event)) return USE_MESSAGE;
    return event->kind == EVENT_EMOJI_SET ? USE_EMOJI : USE_PICTURE;
}

static int on_event(void *owner, const struct event *event, struct slice framed)
{
    struct listing *listing = owner;
    struct slice rest = event->files;
    struct file_info file;
    (void)framed;
    if (changes_accounts(event->kind)) accounts_apply(&listing->accounts, event);
    if (is_room_change(event)) {
        struct listed_room *room = room_of(listing, event->room);
        uint64_t replaced;
        room->state = room_state_apply(room->state, event, &replaced);
    }
    for (size_t place = 0; file_list_next(&rest, &file); place++) {
        enum use use = use_of(event, &file);
        count_file(&listing->totals[use], &file);
        count_file(&listing->totals[USE_ANY], &file);
        if (use == USE_MESSAGE) list_file(listing, event, place, &file);
    }
    return 0;
}

static void listing_close(struct listing *listing)
{
    struct listed_room *room = listing->rooms;
    keep_largest(listing, 0);
    mem_free(listing->files);
    HASH_CLEAR(hh, listing->rooms);
    while (room != NULL) {
        struct listed_room *next = room->hh.next;
        shared_unref(room->key);
        shared_unref(room->state);
        mem_free(room);
        room = next;
    }
    accounts_unref(listing->accounts);
}

/* ---- the result as JSON ---- */

/* Adds the name that `livetea remove` takes. A private room also gets its title, and a direct
 * conversation the names of its people. */
static void add_room(struct buf *out, const struct listing *listing, const struct listed_room *room)
{
    struct slice key = shared_slice(room->key);
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    struct slice name = room_state_name(&state, key);
    json_add_text(out, "room", room_is_private(key) ? key : name);
    if (!room_is_private(key)) return;
    LOCAL_BUF(title, ROOM_TITLE_MAX + DIRECT_PEOPLE_MAX * (NAME_MAX_BYTES + 2));
    buf_add(&title, name);
    for (size_t at = 0; at < state.people.len; at += sizeof(struct sender_id)) {
        const struct account *person =
            accounts_find(listing->accounts, (const void *)(state.people.at + at));
        if (person == NULL) continue;
        if (title.len > 0) buf_add(&title, slice_of(", "));
        buf_add(&title, account_name(person));
    }
    json_add_text(out, "title", buf_slice(&title));
}

static void add_files(struct buf *out, struct listing *listing)
{
    keep_largest(listing, listing->lines);
    json_open_array(out, "files");
    for (size_t i = 0; i < listing->files_count; i++) {
        const struct listed_file *file = &listing->files[i];
        struct event head = {.sender = shared_slice(file->sender), .sender_id = file->sender_id};
        struct author author = accounts_author(listing->accounts, &head);
        json_open(out, NULL);
        json_add_u64(out, "size", file->size);
        add_room(out, listing, file->room);
        json_add_u64(out, "number", file->number);
        json_add_time(out, "at", file->at_ms);
        json_add_text(out, "sender", author.name);
        if (author.login.len > 0) json_add_text(out, "login", author.login);
        json_add_text(out, "name", shared_slice(file->name));
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}

static void add_total(struct buf *out, struct total total)
{
    json_add_u64(out, "size", total.bytes);
    json_add_u64(out, "count", total.count);
}

static int by_total(const struct listed_room *a, const struct listed_room *b)
{
    if (a->total.bytes != b->total.bytes) return a->total.bytes > b->total.bytes ? -1 : 1;
    return (a->total.count < b->total.count) - (a->total.count > b->total.count);
}

static void add_rooms(struct buf *out, struct listing *listing)
{
    HASH_SORT(listing->rooms, by_total);
    json_open_array(out, "rooms");
    const struct listed_room *room = listing->rooms;
    for (size_t i = 0; i < listing->lines && room != NULL && room->total.count > 0; i++) {
        json_open(out, NULL);
        add_total(out, room->total);
        add_room(out, listing, room);
        buf_add_char(out, '}');
        room = room->hh.next;
    }
    buf_add_char(out, ']');
}

static void add_listing(struct buf *out, struct listing *listing)
{
    json_open(out, NULL);
    add_files(out, listing);
    add_rooms(out, listing);
    json_open(out, "totals");
    for (enum use use = 0; use < USES; use++) {
        json_open(out, uses[use].key);
        add_total(out, listing->totals[use]);
        buf_add_char(out, '}');
    }
    buf_add(out, slice_of("}}\n"));
}

/* ---- the result as text ---- */

static void add_date(struct buf *out, struct table_item item)
{
    struct slice at = json_text(item.row, "at");
    buf_add(out, slice_cut(&at, 'T'));
}

/* Several people can have one name, and `livetea purge` takes the login. */
static void add_sender(struct buf *out, struct table_item item)
{
    struct slice login = json_text(item.row, "login");
    buf_add(out, login.len > 0 ? login : json_text(item.row, "sender"));
}

static const struct table_column file_columns[] = {
    {"SIZE", "size", table_add_bytes, .is_right = true},
    {"ROOM", .key = "room"},
    {"NUMBER", "number", .is_right = true},
    {"DATE", .add = add_date},
    {"SENDER", .add = add_sender},
    {"NAME", .key = "name"},
    {0}};

static const struct table_column room_columns[] = {
    {"SIZE", "size", table_add_bytes, .is_right = true},
    {"FILES", "count", .is_right = true},
    {"ROOM", .key = "room"},
    {"TITLE", .key = "title"},
    {0}};

static void add_text(struct buf *out, const struct listing *listing, struct slice json)
{
    struct json *document = NULL;
    if (listing->files_count > 0 && json_parse(&document, json, NULL) == 0) {
        table_print(out, file_columns, document, "files");
        buf_add_char(out, '\n');
        table_print(out, room_columns, document, "rooms");
        buf_add_char(out, '\n');
    }
    json_free(document);
    for (enum use use = 0; use < USES; use++) {
        struct total total = listing->totals[use];
        if (total.count == 0 && use != USE_ANY) continue;
        buf_printf(out, "%s: ", uses[use].title);
        file_words_add_count(out, total.count, total.bytes);
        buf_add_char(out, '\n');
    }
}

static void print_listing(const struct args *args, struct listing *listing)
{
    LOCAL_BUF(json, OUTPUT_MAX);
    LOCAL_BUF(text, OUTPUT_MAX);
    bool is_json = args_wants_json(args, false);
    add_listing(&json, listing);
    if (!is_json) add_text(&text, listing, buf_slice(&json));
    struct slice out = buf_slice(is_json ? &json : &text);
    fwrite(out.at, 1, out.len, args->cli->out);
}

static int run_files(const struct args *args)
{
    /* A node whose disk is full gives its history only as a stale one. */
    struct history history = {
        .admin = admin_of(args), .may_be_stale = true, .file.is_quiet = true, .files.is_off = true};
    struct listing listing = {.lines = (size_t)args_number(args, "lines", LINES_DEFAULT)};
    listing.files = mem_new_array(2 * listing.lines, sizeof *listing.files);
    int code = admin_open(&history.admin);
    if (code == 0) code = history_find(&history);
    if (code == 0) code = history_read_events(&history, on_event, &listing);
    if (code == 0) print_listing(args, &listing);
    if (code == 0 && history.is_stale)
        admin_report(&history.admin, 0, "this is what %s has, which may lack the latest changes",
                     history.admin.client.nodes[0].url);
    listing_close(&listing);
    return cli_finish(args->cli, code);
}

const struct cli_command files_command = {
    .name = "files",
    .arguments = "[--lines N] [-o text|json]",
    .summary = "lists the largest uploaded files, and the rooms that have the most",
    .help = "To delete a file, give its ROOM and NUMBER to 'livetea remove'. The command needs\n"
            "the cluster's secret, and also lists private rooms. It reads the node's whole\n"
            "history, and works with a full disk or without a majority.\n"
            "Exit: 0 done, 1 refused, 2 bad option, 4 no node could be reached.",
    COMMAND_OPTIONS(files_options),
    .run = run_files};

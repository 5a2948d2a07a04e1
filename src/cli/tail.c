/* livetea tail: prints a room's messages. */

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "chat/messages/streaming.h"
#include "cli/bearer.h"
#include "cli/cli.h"
#include "cli/file_words.h"
#include "cli/write_request.h"
#include "client/client.h"

enum { ASK_MS = 5000, WAIT_S = 30, AGAIN_MS = 1000, LINES_DEFAULT = 50 };
/* Only a poll that does not end shows that a node is silent. With other nodes to try, polls are
 * short. */
enum { SHORT_WAIT_S = 2 };
enum { AWAITED_MAX = 64 }; /* further streams are printed as far as they have come */

static const struct option_spec tail_options[] = {
    NODE_OPTION_ROW,
    CONFIG_OPTION_ROW,
    {.name = "follow", .letter = 'f', .help = "Also print new messages as they come."},
    {.name = "lines",
     .argument = "N",
     .help = "Number of newest messages to print, 0 to 500. Default: 50.",
     .type = VALUE_NUMBER,
     .most = API_MESSAGES_MAX},
    {.name = "all", .help = "All messages, from the first."},
    OUTPUT_OPTION_ROW("text|json", "Text, or JSON with one object per line. Default: text."),
    {.name = "changes", .help = "Print message numbers, and with -f also edits and removals."},
    {.name = "thread",
     .argument = "N",
     .help = "Only the thread of message N.",
     .type = VALUE_NUMBER,
     .least = 1,
     .most = UINT64_MAX,
     .expected = "a message's number"},
    {.name = "pinned", .help = "Only pinned messages."},
    BEARER_OPTION_ROW};

struct reading {
    const char *room;
    struct bearer bearer;
    uint64_t lines;  /* how many of the newest messages are still to be read */
    uint64_t before; /* they have smaller numbers than this; 0 = no limit */
    uint64_t after;  /* number of the last message that was printed */
    char position[CLIENT_POSITION_MAX + 1]; /* where to continue; empty = at `after` */
    uint64_t thread;                        /* --thread; 0 = not given */
    bool follow, all, is_json, is_quiet, is_pinned;
    bool is_unserved; /* the last request got 503, after the client had tried all nodes */
    bool changes;     /* --changes */
    bool has_marks;   /* show which messages were edited, removed, pinned or in a thread */
    uint64_t awaited[AWAITED_MAX]; /* messages that bots are still writing */
    size_t awaited_count;
};

static void copy_text(struct buf *out, const struct json *message, const char *key)
{
    json_add_text(out, key, json_text(message, key));
}

static void copy_number(struct buf *out, const struct json *message, const char *key)
{
    json_add_u64(out, key, cli_number(message, key));
}

static void copy_tree(struct buf *out, const struct json *message, const char *key)
{
    if (json_get(message, key) == NULL) return;
    json_add_key(out, key);
    json_add_tree(out, json_get(message, key));
}

static void copy_reactions(struct buf *out, const struct json *reactions)
{
    if (json_count(reactions) == 0) return;
    json_open_array(out, "reactions");
    for (size_t i = 0; i < json_count(reactions); i++) {
        json_open(out, NULL);
        copy_text(out, json_at(reactions, i), "emoji");
        copy_number(out, json_at(reactions, i), "count");
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}

static void add_json(struct buf *out, const struct json *message)
{
    buf_add_char(out, '{');
    if (json_get(message, "type") != NULL) copy_text(out, message, "type");
    copy_number(out, message, "number");
    copy_number(out, message, "index");
    copy_text(out, message, "room");
    copy_number(out, message, "seq");
    copy_text(out, message, "id");
    copy_text(out, message, "sender_id");
    copy_text(out, message, "sender");
    copy_text(out, message, "text");
    copy_text(out, message, "at");
    if (json_get(message, "about") != NULL) copy_number(out, message, "about");
    if (json_get(message, "reply_to") != NULL) copy_number(out, message, "reply_to");
    if (json_get(message, "thread") != NULL) copy_number(out, message, "thread");
    if (json_flag(message, "in_room")) json_add_bool(out, "in_room", true);
    if (json_get(message, "replies") != NULL) copy_number(out, message, "replies");
    if (json_flag(message, "pinned")) json_add_bool(out, "pinned", true);
    if (json_get(message, "edited_at") != NULL) copy_text(out, message, "edited_at");
    if (json_flag(message, "removed")) json_add_bool(out, "removed", true);
    copy_reactions(out, json_get(message, "reactions"));
    copy_tree(out, message, "poll");
    copy_tree(out, message, "files");
    buf_add(out, slice_of("}\n"));
}

/* " (edited)", " (removed)" or "" */
static const char *mark_of(const struct json *message)
{
    if (json_flag(message, "removed")) return " (removed)";
    bool is_edit = slice_is(json_text(message, "type"), "message_edited");
    return is_edit || json_get(message, "edited_at") != NULL ? " (edited)" : "";
}

static void add_marks(struct buf *out, const struct json *message, const struct reading *reading)
{
    unsigned long long thread = cli_number(message, "thread");
    unsigned long long replies = cli_number(message, "replies");
    buf_add(out, slice_from(mark_of(message)));
    if (thread != 0 && reading->thread == 0) buf_printf(out, " (in thread %llu)", thread);
    if (replies != 0) buf_printf(out, " (%llu %s)", replies, replies == 1 ? "reply" : "replies");
    if (json_flag(message, "pinned") && !reading->is_pinned) buf_add(out, slice_of(" (pinned)"));
}

/* "TIME SENDER: TEXT". Indents all lines but the first, so that a text cannot pass for another
 * message. Programs expect just that, so only a terminal and --changes get marks, such as
 * "(edited)". --changes also puts the message's number before the sender. */
static void add_text(struct buf *out, const struct json *message, const struct reading *reading)
{
    struct slice text = json_text(message, "text");
    uint64_t about = cli_number(message, "about");
    bool is_removal = slice_is(json_text(message, "type"), "message_removed");
    text_add_plain(out, json_text(message, "at"));
    if (reading->changes)
        buf_printf(out, " %llu",
                   (unsigned long long)(about != 0 ? about : cli_number(message, "number")));
    buf_add(out, slice_from(is_removal ? " removed by " : " "));
    text_add_plain(out, json_text(message, "sender"));
    if (reading->has_marks) add_marks(out, message, reading);
    bool has_text = !is_removal && !(reading->has_marks && json_flag(message, "removed"));
    if (has_text) buf_add_char(out, ':');
    for (const char *before = " "; has_text && text.len > 0; before = "\n    ") {
        buf_add(out, slice_from(before));
        text_add_plain(out, slice_cut(&text, '\n'));
    }
    file_words_add_all(out, message);
    buf_add_char(out, '\n');
}

static bool is_being_written(const struct json *message)
{
    struct slice moved = json_text(message, json_get(message, "edited_at") ? "edited_at" : "at");
    int64_t moved_ms;
    return json_flag(message, "unfinished") && clock_parse_rfc3339(moved, &moved_ms) &&
           clock_wall_ms() < moved_ms + STREAM_IDLE_MS;
}

static void print_message(const struct cli *cli, const struct reading *reading,
                          const struct json *message)
{
    LOCAL_BUF(out, 2 * (size_t)CLIENT_BODY_MAX);
    if (reading->is_json)
        add_json(&out, message);
    else
        add_text(&out, message, reading);
    fwrite(out.at, 1, out.len, cli->out);
}

static void print_messages(const struct cli *cli, struct reading *reading,
                           const struct json *messages)
{
    bool may_await = reading->follow && !reading->changes;
    for (size_t i = 0; i < json_count(messages); i++) {
        const struct json *message = json_at(messages, i);
        uint64_t number = cli_number(message, "number");
        if (number > reading->after) reading->after = number;
        if (reading->is_quiet) continue;
        if (may_await && reading->awaited_count < AWAITED_MAX && is_being_written(message))
            reading->awaited[reading->awaited_count++] = number;
        else
            print_message(cli, reading, message);
    }
}

/* Returns false if the message must be asked for again. */
static bool print_awaited(const struct cli *cli, struct client *client, struct reading *reading,
                          uint64_t number)
{
    LOCAL_BUF(path, WRITE_REQUEST_PATH_MAX);
    LOCAL_RESPONSE(response);
    write_request_add_room(&path, reading->room);
    buf_printf(&path, "/messages/%llu", (unsigned long long)number);
    if (bearer_get(&reading->bearer, client, buf_slice(&path), ASK_MS, &response, NULL) != 0)
        return false;
    if (response.status != 200) return response.status == 404;
    if (is_being_written(response.json)) return false;
    print_message(cli, reading, response.json);
    return true;
}

static void print_finished(const struct cli *cli, struct client *client, struct reading *reading)
{
    size_t kept = 0;
    for (size_t i = 0; i < reading->awaited_count; i++)
        if (!print_awaited(cli, client, reading, reading->awaited[i]))
            reading->awaited[kept++] = reading->awaited[i];
    reading->awaited_count = kept;
}

enum part { PART_NEWEST, PART_AFTER, PART_WAIT, PART_CHANGES };

/* For PART_CHANGES, which needs the right to read the history. */
static void add_history(struct buf *path, const char *room)
{
    buf_add(path, slice_of("/api/events?kinds=message_sent,message_edited,message_removed&room="));
    text_escape_url(path, slice_from(*room == '#' ? room + 1 : room));
}

static int ask_messages(struct client *client, struct reading *reading, enum part part,
                        struct client_response *response, struct errmsg *errmsg)
{
    LOCAL_BUF(path, WRITE_REQUEST_PATH_MAX);
    if (part == PART_CHANGES) {
        add_history(&path, reading->room);
    } else {
        write_request_add_room(&path, reading->room);
        buf_add(&path, slice_of("/messages?"));
        if (reading->thread != 0)
            buf_printf(&path, "thread=%llu&", (unsigned long long)reading->thread);
        if (reading->is_pinned) buf_add(&path, slice_of("pinned=true&"));
    }
    if (part == PART_NEWEST) {
        buf_printf(&path, "limit=%llu", (unsigned long long)reading->lines);
        if (reading->before > 0)
            buf_printf(&path, "&before=%llu", (unsigned long long)reading->before);
    } else {
        buf_printf(&path, "&limit=%d&after=", (int)API_MESSAGES_MAX);
        if (reading->position[0] != '\0')
            text_escape_url(&path, slice_from(reading->position));
        else
            buf_add_u64(&path, reading->after);
    }
    bool waits = part == PART_WAIT || part == PART_CHANGES;
    unsigned wait_s = client->nodes_count > 1 || reading->awaited_count > 0 ? SHORT_WAIT_S : WAIT_S;
    if (waits) buf_printf(&path, "&wait=%us", wait_s);
    return bearer_get(&reading->bearer, client, buf_slice(&path),
                      ASK_MS + (waits ? wait_s * 1000 : 0), response, errmsg);
}

static int show_part(const struct cli *cli, struct client *client, struct reading *reading,
                     enum part part);

/* Prints older messages first if the response has fewer than requested: its size is limited too.
 * `seq` counts a room's messages from 1, so it shows whether there are older ones. */
static int show_older(const struct cli *cli, struct client *client, struct reading *reading,
                      const struct json *messages)
{
    size_t count = json_count(messages);
    if (count == 0) return 0;
    uint64_t seq = cli_number(json_at(messages, count - 1), "seq");
    uint64_t before = cli_number(json_at(messages, 0), "number");
    if (count >= reading->lines || count >= seq || before <= 1) return 0;
    if (reading->before != 0 && before >= reading->before) return 0; /* a broken answer */
    reading->lines -= count;
    reading->before = before;
    return show_part(cli, client, reading, PART_NEWEST);
}

/* Returns the objects, one on each line, as an array. NULL if they are invalid. */
static struct json *read_lines(struct slice lines)
{
    struct json *tree = NULL;
    LOCAL_BUF(array, 2 * (size_t)CLIENT_BODY_MAX);
    buf_add_char(&array, '[');
    while (lines.len > 0) {
        json_add_key(&array, NULL);
        buf_add(&array, slice_cut(&lines, '\n'));
    }
    buf_add_char(&array, ']');
    (void)json_parse(&tree, buf_slice(&array), NULL);
    return tree;
}

/* The numbers that were read before may now belong to other messages. */
static void forget_numbers(const struct cli *cli, struct reading *reading)
{
    cli_report(cli, "tail", CLI_DONE,
               "the history has gone back, as after a restore. Messages may be printed again");
    reading->after = 0;
    reading->awaited_count = 0;
}

/* Requests messages and prints them. Returns their number, or minus an exit code. */
static int show_part(const struct cli *cli, struct client *client, struct reading *reading,
                     enum part part)
{
    LOCAL_RESPONSE(response);
    struct errmsg errmsg;
    bool was_unserved = reading->is_unserved;
    int rv = ask_messages(client, reading, part, &response, &errmsg);
    reading->is_unserved = rv == 0 && response.status == 503;
    if (rv != 0) return -cli_report(cli, "tail", CLI_UNREACHABLE, "%s", errmsg.text);
    if (response.status != 200) {
        if (!was_unserved || !reading->is_unserved) cli_tell_response(cli, "tail", &response);
        bool is_late = response.status == 429 || response.status == 408; /* `follow` tries again */
        bool passes = response.status >= 500 || (reading->follow && is_late);
        return passes ? -CLI_UNREACHABLE : -CLI_REJECTED;
    }
    struct json *lines = part == PART_CHANGES ? read_lines(buf_slice(&response.body)) : NULL;
    const struct json *messages =
        part == PART_CHANGES ? lines : json_get(response.json, "messages");
    if (json_type(messages) != JSON_T_ARRAY)
        return -cli_report(cli, "tail", CLI_UNREACHABLE, "%s is not a Live Tea node",
                           response.node);
    int count = (int)json_count(messages);
    int older = part == PART_NEWEST ? show_older(cli, client, reading, messages) : 0;
    if (response.is_renumbered) forget_numbers(cli, reading);
    if (older >= 0) print_messages(cli, reading, messages);
    memcpy(reading->position, response.position, sizeof reading->position);
    json_free(lines);
    return older < 0 ? older : count;
}

/* Goes on when nodes fail. Ends only when a node rejects or the reader has closed the pipe. */
static int follow(const struct cli *cli, struct client *client, struct reading *reading)
{
    for (;;) {
        if (fflush(cli->out) != 0) return CLI_DONE;
        size_t node = client->preferred;
        int count = show_part(cli, client, reading, reading->changes ? PART_CHANGES : PART_WAIT);
        if (count == -CLI_REJECTED) return CLI_REJECTED;
        if (count >= 0) {
            print_finished(cli, client, reading);
            continue;
        }
        client->preferred =
            reading->is_unserved ? node : (client->preferred + 1) % client->nodes_count;
        admin_rest(AGAIN_MS);
    }
}

static int run_tail(const struct args *args)
{
    const struct cli *cli = args->cli;
    struct client client;
    struct reading reading = {.room = args->words[0],
                              .lines = args_number(args, "lines", LINES_DEFAULT),
                              .thread = args_number(args, "thread", 0),
                              .follow = args_has(args, "follow"),
                              .all = args_has(args, "all"),
                              .is_json = args_wants_json(args, false),
                              .is_pinned = args_has(args, "pinned"),
                              .changes = args_has(args, "changes")};
    if (reading.is_pinned && (reading.follow || reading.thread != 0))
        return args_error(args, "--pinned cannot be used with -f or --thread");
    if (reading.thread != 0 && reading.follow && reading.changes)
        return args_error(args, "--thread cannot be used with -f --changes");
    int code = cli_client(cli, "tail", args_text(args, "node"), &client);
    if (code == 0) code = bearer_load_for_reading(&reading.bearer, args);
    if (code != 0) return code;

    int count;
    uint64_t after;
    reading.has_marks = cli->is_terminal || reading.changes;
    enum part part = reading.all ? PART_AFTER : PART_NEWEST;
    reading.is_quiet = !reading.all && reading.lines == 0;
    if (reading.is_quiet) reading.lines = 1; /* to learn the number of the newest message */
    do { /* until a response is empty: one with few messages may have reached its limit in bytes */
        after = reading.after;
        count = show_part(cli, &client, &reading, part);
    } while (reading.all && count > 0 && reading.after > after);
    reading.is_quiet = false;
    if (count < 0) return cli_finish(cli, -count);
    if (reading.follow) return follow(cli, &client, &reading);
    return cli_finish(cli, CLI_DONE);
}

const struct cli_command tail_command = {
    .name = "tail",
    .arguments = "ROOM [-f] [--lines N] [--all] [-o text|json] [--changes] [--thread N]",
    .summary = "prints a room's messages, and with -f also new ones",
    .help = "With both -f and --changes, it reads the private /api/events: run it on a node's "
            "machine.\n"
            "Exit: 0 done, 1 refused, 4 no node could be reached.",
    COMMAND_OPTIONS(tail_options),
    .words_max = 1,
    .without_words = "the room is missing",
    .run = run_tail};

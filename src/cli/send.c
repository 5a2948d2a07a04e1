/* The commands that write: `send`, `edit`, `remove`, `react`, `pin` and `describe`. */
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "chat/messages/split.h"
#include "cli/diagnosis.h"
#include "cli/upload.h"
#include "cli/write_request.h"

#define EXIT_WORDS                                                             \
    "Exit: 0 done, 1 refused, 2 invalid option, 4 no node could be reached,\n" \
    "5 result unknown (try again with the same --id)."

#define AS_ROW                                                    \
    {                                                             \
        .name = "as", .argument = "NAME",                         \
        .help = "Your name, if you use no token. Default: $USER." \
    }

/* "/api/rooms/ROOM/messages/NUMBER" */
static int add_message(struct write_request *write)
{
    uint64_t number;
    int code = write_request_take_number(write, write->args->words[1], &number);
    write_request_add_room(&write->path, write->args->words[0]);
    buf_printf(&write->path, "/messages/%llu", (unsigned long long)number);
    return code;
}

/* Continues that path with "/reactions/EMOJI". */
static int add_reaction(struct write_request *write, const char *emoji)
{
    buf_add(&write->path, slice_of("/reactions/"));
    text_escape_url(&write->path, slice_from(emoji));
    return slice_from(emoji).len > 0 ? 0 : args_error(write->args, "the emoji is missing");
}

/* ---- send ---- */

static const struct option_spec send_options[] = {
    WRITE_REQUEST_OPTION_ROWS,
    AS_ROW,
    {.name = "reply-to",
     .argument = "N",
     .help = "The number of the message that this one answers."},
    {.name = "thread", .argument = "N", .help = "Send it into the thread of message N."},
    {.name = "in-room", .help = "With --thread: show it in the room, too."},
    {.name = "split", .help = "Send a long text as several messages."},
    {.name = "file", .argument = "PATH", .help = "Attach a file. Repeat it for up to ten."}};

struct placing { /* of a new message; 0 = no such message */
    uint64_t reply_to, thread;
    bool is_in_room;
};

static int take_placing(const struct write_request *write, struct placing *placing)
{
    const char *reply = args_text(write->args, "reply-to");
    const char *thread = args_text(write->args, "thread");
    placing->is_in_room = args_has(write->args, "in-room");
    if (placing->is_in_room && thread == NULL)
        return args_error(write->args, "--in-room needs --thread");
    int code = reply == NULL ? 0 : write_request_take_number(write, reply, &placing->reply_to);
    if (code != 0 || thread == NULL) return code;
    return write_request_take_number(write, thread, &placing->thread);
}

/* The first part has the files. */
static int send_part(struct write_request *write, const struct placing *placing,
                     struct uploads *uploads, struct slice text)
{
    json_add_text(&write->body, "text", text);
    if (placing->reply_to != 0 && write->part == 0)
        json_add_u64(&write->body, "reply_to", placing->reply_to);
    if (placing->thread != 0) json_add_u64(&write->body, "thread", placing->thread);
    if (placing->is_in_room) json_add_bool(&write->body, "in_room", true);
    int code = write->part == 0 ? uploads_send(uploads, write) : 0;
    return code != 0 ? code : write_request_send(write, "POST");
}

/* Sends the text as one message or, with --split, as several. */
static int send_text(struct write_request *write, const struct placing *placing,
                     struct uploads *uploads)
{
    struct split split = {.rest = buf_slice(&write->text)};
    struct slice text = split.rest;
    LOCAL_BUF(scratch, CHAT_TEXT_MAX);
    if (write->is_split) text = split_next(&split, CHAT_TEXT_CODE_POINTS_MAX, &scratch);
    int code;
    do {
        write->again_on = "upload_gone";
        code = send_part(write, placing, uploads, text);
        write->again_on = NULL;
        if (code == WRITE_REQUEST_AGAIN) code = send_part(write, placing, uploads, text);
        if (code != 0 || !write->is_split) break;
        write->part++;
        text = split_next(&split, CHAT_TEXT_CODE_POINTS_MAX, &scratch);
    } while (text.len > 0);
    if (code != 0 && write->part > 0) {
        fprintf(write->admin.cli->err,
                "livetea send: Only a part of the text was sent. To send the rest, repeat the "
                "command with --id %s\n",
                write->id);
    }
    return code;
}

static int run_send(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    struct placing placing = {.reply_to = 0};
    struct uploads uploads = {.count = 0};
    const char *text = args->words[1];
    int code = write_request_open(&write, args);
    write.is_split = args_has(args, "split");
    if (!write.is_split) write.too_long_hint = "Use --split to send it as several messages.";
    if (code == 0) code = write_request_take_sender(&write);
    if (code == 0) code = take_placing(&write, &placing);
    if (code == 0) code = uploads_open(&uploads, args);
    /* In a shell's loop, standard input is the rest of the loop's lines. */
    if (text == NULL && uploads.count > 0) text = "";
    if (code == 0) code = write_request_take_text(&write, text);
    write_request_add_room(&write.path, args->words[0]);
    buf_add(&write.path, slice_of("/messages"));
    if (code == 0) code = send_text(&write, &placing, &uploads);
    uploads_close(&uploads);
    return code;
}

const struct cli_command send_command = {
    .name = "send",
    .arguments = "ROOM [TEXT] [--file PATH]... [--as NAME] [--id KEY] [--thread N] [--split]",
    .summary = "sends one message: TEXT, or standard input",
    .help = "Prints the message's number once a majority of the nodes has stored it.\n"
            "Removes colour codes and other control characters from standard input. With --split,\n"
            "a text is cut into messages of up to 4000 characters, and each number is printed.\n"
            "With --file, TEXT is optional, and standard input is not read. An upload goes on\n"
            "at the next node of -n if its node fails.\n"
            "Exit: 0 sent, 1 refused, 4 no node could be reached,\n"
            "5 result unknown (try again with the same --id).",
    COMMAND_OPTIONS(send_options),
    .words_max = 2,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_send};

/* ---- edit ---- */

static int need_token(const struct write_request *write)
{
    if (write->bearer.token[0] != '\0') return 0;
    return args_error(write->args,
                      "this needs the token of the bot that sent it: use --token-file");
}

static const struct option_spec edit_options[] = {WRITE_REQUEST_OPTION_ROWS};

static int run_edit(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    int code = write_request_open(&write, args);
    if (code == 0) code = add_message(&write);
    if (code == 0) code = need_token(&write);
    if (code == 0) code = write_request_take_text(&write, args->words[2]);
    if (code != 0) return code;
    write.done = "The message was edited.";
    json_add_text(&write.body, "text", buf_slice(&write.text));
    return write_request_send(&write, "PATCH");
}

const struct cli_command edit_command = {
    .name = "edit",
    .arguments = "ROOM NUMBER [TEXT] [--token-file FILE]",
    .summary = "changes your message to TEXT, or standard input",
    .help =
        "NUMBER is what 'livetea send' printed. Only the bot or person that sent a message can\n"
        "edit it, with their token.\n" EXIT_WORDS,
    COMMAND_OPTIONS(edit_options),
    .words_max = 3,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_edit};

/* ---- remove ---- */

static const struct option_spec remove_options[] = {
    WRITE_REQUEST_OPTION_ROWS,
    SECRET_OPTION_ROW,
    {.name = "reaction",
     .argument = "EMOJI",
     .help = "Remove only this reaction, of everybody. Needs the secret."}};

/* Without a token, an administrator removes the message. */
static int sign(struct write_request *write)
{
    write->is_signed = true;
    LOCAL_BUF(rest, WRITE_REQUEST_PATH_MAX);
    buf_add(&rest, slice_skip(buf_slice(&write->path), strlen("/api")));
    buf_truncate(&write->path, strlen("/api"));
    buf_add(&write->path, slice_of("/cluster"));
    buf_add(&write->path, buf_slice(&rest));
    return admin_open(&write->admin);
}

static int run_remove(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    const char *emoji = args_text(args, "reaction");
    int code = write_request_open(&write, args);
    if (code == 0) code = add_message(&write);
    if (code == 0 && emoji != NULL) code = add_reaction(&write, emoji);
    if (code == 0 && (write.bearer.token[0] == '\0' || emoji != NULL)) code = sign(&write);
    write.done = emoji == NULL ? "The message was removed." : "The reaction was removed.";
    if (code == 0) code = write_request_send(&write, "DELETE");
    if (code == 0) diagnosis_print_stale(&write.admin);
    return code;
}

const struct cli_command remove_command = {
    .name = "remove",
    .arguments = "ROOM NUMBER [--token-file FILE | --reaction EMOJI]",
    .summary = "removes a message and its text",
    .help = "With a bot's or a person's token, it removes their message. Without one, it needs\n"
            "the cluster's secret and removes any message. With the secret, it also removes\n"
            "a room's description, whose NUMBER is in GET "
            "/api/events?kinds=room_described.\n" EXIT_WORDS,
    COMMAND_OPTIONS(remove_options),
    .words_max = 2,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_remove};

/* ---- react ---- */

static const struct option_spec react_options[] = {
    WRITE_REQUEST_OPTION_ROWS,
    AS_ROW,
    {.name = "undo", .help = "Take the reaction back. Needs a token."}};

static int run_react(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    bool is_undo = args_has(args, "undo");
    int code = write_request_open(&write, args);
    if (code == 0) code = add_message(&write);
    if (code == 0) code = add_reaction(&write, args->words[2]);
    if (code == 0) code = is_undo ? need_token(&write) : write_request_take_sender(&write);
    write.done = is_undo ? "The reaction was taken back." : "The reaction was added.";
    return code != 0 ? code : write_request_send(&write, is_undo ? "DELETE" : "PUT");
}

const struct cli_command react_command = {
    .name = "react",
    .arguments = "ROOM NUMBER EMOJI [--as NAME] [--undo]",
    .summary = "adds an emoji to a message",
    .help = "An emoji counts once for each sender and message.\n" EXIT_WORDS,
    COMMAND_OPTIONS(react_options),
    .words_max = 3,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_react};

/* ---- pin ---- */

static const struct option_spec pin_options[] = {
    WRITE_REQUEST_OPTION_ROWS,
    AS_ROW,
    {.name = "undo", .help = "Unpin the message. Needs a token."}};

static int run_pin(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    bool is_undo = args_has(args, "undo");
    int code = write_request_open(&write, args);
    if (code == 0) code = add_message(&write);
    if (code == 0 && is_undo && write.bearer.token[0] == '\0')
        return args_error(args, "--undo needs a token: use --token-file");
    if (code == 0) code = write_request_take_sender(&write);
    write.done = is_undo ? "The message was unpinned." : "The message was pinned.";
    json_add_bool(&write.body, "pinned", !is_undo);
    return code != 0 ? code : write_request_send(&write, "PATCH");
}

const struct cli_command pin_command = {
    .name = "pin",
    .arguments = "ROOM NUMBER [--as NAME] [--undo]",
    .summary = "pins a message to its room",
    .help = "A room has up to 50 pins. 'livetea tail ROOM --pinned' prints them.\n" EXIT_WORDS,
    COMMAND_OPTIONS(pin_options),
    .words_max = 2,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_pin};

/* ---- describe ---- */

static const struct option_spec describe_options[] = {WRITE_REQUEST_OPTION_ROWS, AS_ROW};

static int run_describe(const struct args *args)
{
    LOCAL_WRITE_REQUEST(write);
    int code = write_request_open(&write, args);
    if (code == 0) code = write_request_take_sender(&write);
    if (code == 0) code = write_request_take_text(&write, args->words[1]);
    if (code != 0) return code;
    write.done = "The description was changed.";
    write_request_add_room(&write.path, args->words[0]);
    json_add_text(&write.body, "description", buf_slice(&write.text));
    return write_request_send(&write, "PATCH");
}

const struct cli_command describe_command = {
    .name = "describe",
    .arguments = "ROOM [TEXT] [--as NAME]",
    .summary = "changes a room's description to TEXT, or standard input",
    .help = "The description is one line at the top of the room. An empty TEXT removes "
            "it.\n" EXIT_WORDS,
    COMMAND_OPTIONS(describe_options),
    .words_max = 2,
    .without_words = "the room is missing",
    .takes_text = true,
    .run = run_describe};

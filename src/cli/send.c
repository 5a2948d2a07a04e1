/* The commands that write: `send`, `edit`, `remove`, `react` and `describe`. */
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "chat/split.h"
#include "cli/letter.h"

#define EXIT_WORDS                                                             \
    "Exit: 0 done, 1 refused, 2 invalid option, 4 no node could be reached,\n" \
    "5 result unknown (try again with the same --id)."

#define AS_ROW                                                                                   \
    {                                                                                            \
        .name = "as", .argument = "NAME", .help = "The sender, without a token. Default: $USER." \
    }

/* "/api/rooms/ROOM/messages/NUMBER" */
static int add_message(struct letter *letter)
{
    uint64_t number;
    int code = letter_take_number(letter, letter->words[1], &number);
    letter_add_room(&letter->path, letter->words[0]);
    buf_printf(&letter->path, "/messages/%llu", (unsigned long long)number);
    return code;
}

/* ---- send ---- */

enum { SEND_AS = LETTER_OPTIONS, SEND_REPLY, SEND_SPLIT };
static const struct option_spec send_options[] = {
    LETTER_OPTION_ROWS, [SEND_AS] = AS_ROW,
    [SEND_REPLY] = {.name = "reply-to",
                    .argument = "N",
                    .help = "The number of the message that this one answers."},
    [SEND_SPLIT] = {.name = "split", .help = "Send a long text as several messages."}};

/* Sends the text as one message or, with --split, as several. `reply_to`: 0 = no reply. */
static int send_text(struct letter *letter, uint64_t reply_to)
{
    struct slice rest = buf_slice(&letter->text);
    struct slice text = letter->is_split ? split_next(&rest, CHAT_TEXT_CODE_POINTS_MAX) : rest;
    int code;
    do {
        json_add_text(&letter->body, "text", text);
        if (reply_to != 0 && letter->part == 0) json_add_u64(&letter->body, "reply_to", reply_to);
        code = letter_send(letter, "POST");
        if (code != 0 || !letter->is_split) break;
        letter->part++;
        text = split_next(&rest, CHAT_TEXT_CODE_POINTS_MAX);
    } while (text.len > 0);
    if (code != 0 && letter->part > 0)
        fprintf(letter->admin.cli->err,
                "livetea send: Only a part of the text was sent. To send the rest, repeat the "
                "command with --id %s\n",
                letter->id);
    return code;
}

static int run_send(const struct cli *cli, int argc, char *const *argv)
{
    struct letter letter;
    uint64_t reply_to = 0;
    int code = letter_open(&letter, cli, &send_command, 2, argc, argv);
    letter.sender = letter.more[SEND_AS - LETTER_OPTIONS];
    const char *reply = letter.more[SEND_REPLY - LETTER_OPTIONS];
    letter.is_split = letter.more[SEND_SPLIT - LETTER_OPTIONS] != NULL;
    if (!letter.is_split) letter.too_long_hint = "Use --split to send it as several messages.";
    if (code == 0) code = letter_take_sender(&letter);
    if (code == 0 && reply != NULL) code = letter_take_number(&letter, reply, &reply_to);
    if (code == 0) code = letter_take_text(&letter, letter.words[1]);
    if (code == 0) {
        letter_add_room(&letter.path, letter.words[0]);
        buf_add(&letter.path, slice_of("/messages"));
        code = send_text(&letter, reply_to);
    }
    letter_close(&letter);
    return code;
}

const struct cli_command send_command = {
    .name = "send",
    .arguments = "ROOM [TEXT] [--as NAME] [--id KEY] [--reply-to N] [--split]",
    .summary = "sends one message: TEXT, or standard input",
    .help = "Prints the message's number once a majority of the nodes has stored it.\n"
            "Removes colour codes and other control characters from standard input. With --split,\n"
            "a text is cut into messages of up to 4000 characters, and each number is printed.\n"
            "Exit: 0 sent, 1 refused, 4 no node could be reached,\n"
            "5 result unknown (try again with the same --id).",
    .options = send_options,
    .options_count = sizeof send_options / sizeof *send_options,
    .run = run_send};

/* ---- edit ---- */

static int need_token(const struct letter *letter)
{
    if (letter->token[0] != '\0') return 0;
    return cli_usage_error(letter->admin.cli, letter->command->name,
                           "this needs the token of the program that sent it: use --token-file");
}

static const struct option_spec edit_options[] = {LETTER_OPTION_ROWS};

static int run_edit(const struct cli *cli, int argc, char *const *argv)
{
    struct letter letter;
    int code = letter_open(&letter, cli, &edit_command, 3, argc, argv);
    if (code == 0) code = add_message(&letter);
    if (code == 0) code = need_token(&letter);
    if (code == 0) code = letter_take_text(&letter, letter.words[2]);
    if (code == 0) {
        letter.done = "The message was edited.";
        json_add_text(&letter.body, "text", buf_slice(&letter.text));
        code = letter_send(&letter, "PATCH");
    }
    letter_close(&letter);
    return code;
}

const struct cli_command edit_command = {
    .name = "edit",
    .arguments = "ROOM NUMBER [TEXT] [--token-file FILE]",
    .summary = "changes a program's message to TEXT, or standard input",
    .help = "NUMBER is what 'livetea send' printed. Only the program that sent a message can edit\n"
            "it, with its token.\n" EXIT_WORDS,
    .options = edit_options,
    .options_count = sizeof edit_options / sizeof *edit_options,
    .run = run_edit};

/* ---- remove ---- */

enum { REMOVE_SECRET = LETTER_OPTIONS, REMOVE_CONFIG };
static const struct option_spec remove_options[] = {
    LETTER_OPTION_ROWS,
    [REMOVE_SECRET] = {.name = "secret-file",
                       .argument = "FILE",
                       .help = "The cluster's secret, if not /etc/livetea/secret."},
    [REMOVE_CONFIG] = {.name = "config",
                       .letter = 'c',
                       .argument = "FILE",
                       .help = "A node's settings, which may name that file."}};

/* Without a token, an administrator removes the message. */
static int sign(struct letter *letter)
{
    struct buf rest;
    letter->is_signed = true;
    letter->admin.secret_file = letter->more[REMOVE_SECRET - LETTER_OPTIONS];
    letter->admin.config_file = letter->more[REMOVE_CONFIG - LETTER_OPTIONS];
    buf_init(&rest, LETTER_PATH_MAX);
    buf_add(&rest, slice_skip(buf_slice(&letter->path), strlen("/api")));
    buf_truncate(&letter->path, strlen("/api"));
    buf_add(&letter->path, slice_of("/cluster"));
    buf_add(&letter->path, buf_slice(&rest));
    buf_close(&rest);
    return admin_open(&letter->admin);
}

static int run_remove(const struct cli *cli, int argc, char *const *argv)
{
    struct letter letter;
    int code = letter_open(&letter, cli, &remove_command, 2, argc, argv);
    if (code == 0) code = add_message(&letter);
    if (code == 0 && letter.token[0] == '\0') code = sign(&letter);
    letter.done = "The message was removed.";
    if (code == 0) code = letter_send(&letter, "DELETE");
    letter_close(&letter);
    return code;
}

const struct cli_command remove_command = {
    .name = "remove",
    .arguments = "ROOM NUMBER [--token-file FILE]",
    .summary = "removes a message and its text",
    .help = "With a program's token, it removes a message of that program. Without one, it needs\n"
            "the cluster's secret and removes any message.\n" EXIT_WORDS,
    .options = remove_options,
    .options_count = sizeof remove_options / sizeof *remove_options,
    .run = run_remove};

/* ---- react ---- */

enum { REACT_AS = LETTER_OPTIONS, REACT_UNDO };
static const struct option_spec react_options[] = {
    LETTER_OPTION_ROWS, [REACT_AS] = AS_ROW,
    [REACT_UNDO] = {.name = "undo", .help = "Take the reaction back. Needs a token."}};

static int run_react(const struct cli *cli, int argc, char *const *argv)
{
    struct letter letter;
    int code = letter_open(&letter, cli, &react_command, 3, argc, argv);
    bool is_undo = letter.more[REACT_UNDO - LETTER_OPTIONS] != NULL;
    letter.sender = letter.more[REACT_AS - LETTER_OPTIONS];
    if (code == 0) code = add_message(&letter);
    if (code == 0 && (letter.words[2] == NULL || letter.words[2][0] == '\0'))
        code = cli_usage_error(cli, "react", "the emoji is missing");
    if (code == 0) code = is_undo ? need_token(&letter) : letter_take_sender(&letter);
    if (code == 0) {
        letter.done = is_undo ? "The reaction was taken back." : "The reaction was added.";
        buf_add(&letter.path, slice_of("/reactions/"));
        text_escape_url(&letter.path, slice_from(letter.words[2]));
        code = letter_send(&letter, is_undo ? "DELETE" : "PUT");
    }
    letter_close(&letter);
    return code;
}

const struct cli_command react_command = {
    .name = "react",
    .arguments = "ROOM NUMBER EMOJI [--as NAME] [--undo]",
    .summary = "adds an emoji to a message",
    .help = "An emoji counts once for each sender and message.\n" EXIT_WORDS,
    .options = react_options,
    .options_count = sizeof react_options / sizeof *react_options,
    .run = run_react};

/* ---- describe ---- */

enum { DESCRIBE_AS = LETTER_OPTIONS };
static const struct option_spec describe_options[] = {LETTER_OPTION_ROWS, [DESCRIBE_AS] = AS_ROW};

static int run_describe(const struct cli *cli, int argc, char *const *argv)
{
    struct letter letter;
    int code = letter_open(&letter, cli, &describe_command, 2, argc, argv);
    letter.sender = letter.more[DESCRIBE_AS - LETTER_OPTIONS];
    if (code == 0) code = letter_take_sender(&letter);
    if (code == 0) code = letter_take_text(&letter, letter.words[1]);
    if (code == 0) {
        letter.done = "The description was changed.";
        letter_add_room(&letter.path, letter.words[0]);
        json_add_text(&letter.body, "description", buf_slice(&letter.text));
        code = letter_send(&letter, "PATCH");
    }
    letter_close(&letter);
    return code;
}

const struct cli_command describe_command = {
    .name = "describe",
    .arguments = "ROOM [TEXT] [--as NAME]",
    .summary = "changes a room's description to TEXT, or standard input",
    .help = "The description is one line at the top of the room. An empty TEXT removes "
            "it.\n" EXIT_WORDS,
    .options = describe_options,
    .options_count = sizeof describe_options / sizeof *describe_options,
    .run = run_describe};

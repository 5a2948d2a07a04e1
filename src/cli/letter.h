/* What `send`, `edit`, `remove`, `react` and `describe` have in common: the options, the sender or
 * its token, and a request that may be repeated with the same id. One thread.
 */
#pragma once
#include "chat/ids.h"
#include "cli/admin.h"

/* The first options of each of these commands. A command numbers its own from LETTER_OPTIONS. */
enum { LETTER_NODE, LETTER_ID, LETTER_TOKEN, LETTER_NO_WAIT, LETTER_OPTIONS };
/* clang-format off */
#define LETTER_OPTION_ROWS                                                                     \
    [LETTER_NODE] = {.name = "node",                                                           \
                     .letter = 'n',                                                            \
                     .argument = "NODE[,...]",                                                 \
                     .help = "The node to send to; with several, the first that takes it."},   \
    [LETTER_ID] = {.name = "id",                                                               \
                   .argument = "KEY",                                                          \
                   .help = "Any text. With the same one this is done only once."},             \
    [LETTER_TOKEN] = {.name = "token-file",                                                    \
                      .argument = "FILE",                                                      \
                      .help = "The program's token. Default: $LIVETEA_TOKEN."},                \
    [LETTER_NO_WAIT] = {.name = "no-wait",                                                     \
                        .help = "Fail at the rate limit. Default: retry for up to a minute."}
/* clang-format on */

enum {
    LETTER_WORDS_MAX = 3,
    LETTER_MORE_MAX = 3,
    LETTER_TOKEN_MAX = 255, /* bytes */
    LETTER_PATH_MAX = 4096,
    LETTER_INPUT_MAX = 1024 * 1024, /* bytes of standard input */
    LETTER_WAIT_MAX_S = 60          /* total wait of one request for the rate limit */
};

struct letter {
    struct admin admin; /* its cli and client are used without a signature, too */
    const struct cli_command *command;
    const char *words[LETTER_WORDS_MAX]; /* ROOM and what follows; NULL = not given */
    const char *more[LETTER_MORE_MAX];   /* values of the command's own options; "" for a switch */
    const char *id, *token_file, *sender;
    char token[LETTER_TOKEN_MAX + 1]; /* or empty */
    char fresh_id[COMMAND_ID_TEXT + 1];
    struct buf text;
    struct buf path, body;     /* of the request; letter_send completes the body's object */
    bool is_signed;            /* by an administrator */
    bool is_impatient;         /* --no-wait */
    bool is_split;             /* `text` may be longer than one message */
    unsigned part;             /* messages of a split text that were sent so far */
    const char *too_long_hint; /* printed if the text is too long; may be NULL */
    const char *done; /* printed after success; NULL = the number of the event is printed */
};

/* Reads the options, and up to `words_max` words. Call letter_close in any case. Like the functions
 * below, returns 0, or an exit code after it has reported the error. */
int letter_open(struct letter *letter, const struct cli *cli, const struct cli_command *command,
                size_t words_max, int argc, char *const *argv);
void letter_close(struct letter *letter);

/* Sets `text` to this word, or to standard input if it is NULL. Cleans standard input of what only
 * a terminal understands, such as colour codes and carriage returns. */
int letter_take_text(struct letter *letter, const char *word);
/* Sets `sender` if there is no token and none was given: to $USER. */
int letter_take_sender(struct letter *letter);
/* Parses the number of a message. */
int letter_take_number(const struct letter *letter, const char *word, uint64_t *number);

/* Adds "/api/rooms/ROOM". */
void letter_add_room(struct buf *path, const char *room);

/* Sends the request, retries it while it is rate limited, and prints the result. Then `body` is
 * ready for the next request. */
int letter_send(struct letter *letter, const char *method);

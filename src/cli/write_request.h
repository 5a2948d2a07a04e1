/* What `send`, `edit`, `remove`, `react`, `pin` and `describe` have in common: the options, the
 * sender or its token, and a request that may be repeated with the same id. One thread.
 */
#pragma once
#include "chat/files/files.h"
#include "cli/admin.h"
#include "cli/bearer.h"

/* The first options of each of these commands. */
/* clang-format off */
#define WRITE_REQUEST_OPTION_ROWS                                                                 \
    CONFIG_OPTION_ROW,                                                                            \
    {.name = "node", .letter = 'n', .argument = "NODE[,...]",                                     \
     .help = "The node to send to; with several, the first that takes it."},                      \
    {.name = "id", .argument = "KEY",                                                             \
     .help = "Any text. A retry with the same KEY takes effect only once."},                              \
    BEARER_OPTION_ROW,                                                                            \
    {.name = "no-wait", .help = "Fail if rate limited or busy. Default: retry for a minute."}
/* clang-format on */

enum {
    WRITE_REQUEST_PATH_MAX = 4096,
    WRITE_REQUEST_INPUT_MAX = 1024 * 1024, /* bytes of standard input */
    WRITE_REQUEST_WAIT_MAX_MS = 60 * 1000  /* how long one refused request is retried */
};

struct write_request {
    struct admin admin; /* its cli and client are used without a signature, too */
    const struct args *args;
    const char *id, *sender;
    struct bearer bearer;
    char fresh_id[COMMAND_ID_TEXT + 1];
    struct buf text;
    struct buf path, body;     /* of the request; write_request_send completes the body's object */
    bool is_signed;            /* by an administrator */
    bool is_split;             /* `text` may be longer than one message */
    unsigned part;             /* messages of a split text that were sent so far */
    const char *again_on;      /* an error word that the caller can mend; may be NULL */
    const char *too_long_hint; /* printed if the text is too long; may be NULL */
    const char *done; /* printed after success; NULL = the number of the event is printed */
};

/* Declares a request that is closed when its block ends. */
#define LOCAL_WRITE_REQUEST(name) \
    __attribute__((cleanup(write_request_close))) struct write_request name = {0}
void write_request_close(struct write_request *write);

/* Prepares a request from the options. Like the functions below, returns 0, or an exit code after
 * it has reported the error. */
int write_request_open(struct write_request *write, const struct args *args);

/* Sets `text` to this word, or to standard input if it is NULL. Cleans standard input of what only
 * a terminal understands, such as colour codes and carriage returns, and repairs its encoding. */
int write_request_take_text(struct write_request *write, const char *word);
/* Sets `sender` if there is no token and none was given: to $USER. */
int write_request_take_sender(struct write_request *write);
/* Parses the number of a message. */
int write_request_take_number(const struct write_request *write, const char *word,
                              uint64_t *number);

/* Adds "/api/rooms/ROOM". */
void write_request_add_room(struct buf *path, const char *room);

/* Like client_ask, but retries the request while it is rate limited or the node is busy.
 * Reports nothing. */
int write_request_ask(struct write_request *write, const struct client_request *request,
                      struct client_response *response, struct errmsg *errmsg);

enum { WRITE_REQUEST_AGAIN = -1 };

/* Sends the request with write_request_ask, and prints the result. Then `body` is ready for the
 * next request. Returns WRITE_REQUEST_AGAIN, without a report, for the error `again_on`. */
int write_request_send(struct write_request *write, const char *method);

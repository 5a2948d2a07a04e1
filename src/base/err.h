/* Error codes and error messages.
 *
 * A function that can fail returns 0 or one of these codes. Where it fails, it describes the cause
 * in the caller's errmsg. A message that the chat rejects is not an error: see chat/chat.h.
 */
#pragma once
#include <stddef.h>

#define ERR_TABLE(X)                                 \
    X(ERR_IO, -1, "input/output error")              \
    X(ERR_FORMAT, -2, "not in the expected format")  \
    X(ERR_TOO_LARGE, -3, "larger than allowed")      \
    X(ERR_NOT_FOUND, -4, "not found")                \
    X(ERR_BUSY, -5, "busy")                          \
    X(ERR_CLOSED, -6, "closed")                      \
    X(ERR_TIMEOUT, -7, "timed out")                  \
    X(ERR_CONFIG, -8, "not a usable configuration")  \
    X(ERR_DATA, -9, "data not usable")               \
    X(ERR_BIND, -10, "cannot listen on the address") \
    X(ERR_DENIED, -11, "not allowed")                \
    X(ERR_NO_LEADER, -12, "no leader")               \
    X(ERR_FULL, -13, "full")                         \
    X(ERR_UNREADABLE, -14, "an event is damaged")    \
    X(ERR_AWAY, -15, "the folder cannot be used")

#define ERR_ENUM(name, value, words) name = (value),
enum err { ERR_TABLE(ERR_ENUM) ERR_LAST = 0 };
#undef ERR_ENUM

enum { ERRMSG_MAX = 512 };

struct errmsg {
    char text[ERRMSG_MAX]; /* a sentence without a full stop, NUL-terminated; empty = none */
};

/* Truncates text that does not fit. `errmsg` may be NULL. */
__attribute__((format(printf, 2, 3))) void errmsg_set(struct errmsg *errmsg, const char *format,
                                                      ...);
/* Sets the message and yields `code`: return errmsg_fail(errmsg, ERR_IO, "cannot open %s", path);
 * A macro, so that compilers and analysers see which value the caller returns. */
#define errmsg_fail(errmsg, code, ...) (errmsg_set(errmsg, __VA_ARGS__), (code))

/* Describes a code. Never NULL. */
const char *err_words(int code);

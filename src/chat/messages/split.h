/* Splits a long text into messages. Pure. */
#pragma once
#include "base/buf.h"

enum { SPLIT_FENCED_MIN = 32 }; /* characters; shorter messages have no space for fences */

/* The rest of a text. It begins as `{.rest = text}`, and may be copied. */
struct split {
    struct slice rest;     /* valid UTF-8 */
    bool is_in_code;       /* the previous message ended inside a block of code */
    struct slice language; /* that this block names; else empty */
    bool is_code_quoted;   /* this block is in a quote */
    bool is_mid_line;      /* `rest` begins inside a line */
    bool is_line_quoted;   /* this line is in a quote */
    struct slice head;     /* the first two lines of the table in which it ended; else empty */
};

/* Removes the next message from the front of the text, and returns it. It has at most
 * `code_points_max` characters, and ends with a line or a word if its second half has such an end.
 * A block of code is closed at a cut, and opened again with its language. A quote goes on as a
 * quote. A table outside quotes gets its head again, unless that would fill half a message. Skips
 * messages that would be blank. Returns an empty slice if no message is left.
 *
 * The result points into the text or into `scratch`, which needs room for 4 bytes a character. */
struct slice split_next(struct split *split, size_t code_points_max, struct buf *scratch);

/* Loads a text file that a person has saved, such as settings, a token or a table. Any thread.
 *
 * The result is the same whichever editor wrote the file: it has no byte order mark, its lines end
 * with LF, and they have no trailing blanks. A mark of UTF-16 makes iconv convert the file. Nothing
 * else is guessed, so other bytes stay as they are: a comment may be in any encoding, and the
 * caller checks the values that it uses.
 */
#pragma once
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"

/* Appends the text of `stream`, or of the file `name` if `stream` is NULL. Returns 0,
 * ERR_NOT_FOUND, ERR_IO, ERR_TOO_LARGE if it does not fit, or ERR_FORMAT if it is not text. */
int saved_text_load(struct buf *out, const char *name, FILE *stream, struct errmsg *errmsg);
/* The same for a text that is passed on, such as a message. It only follows the byte order mark,
 * and keeps line ends, blanks and zero bytes. */
int saved_text_decode(struct buf *out, const char *name, FILE *stream, struct errmsg *errmsg);

/* The loaded text of a file that holds one value, without the line ends after it. */
static inline struct slice saved_text_value(const struct buf *text)
{
    struct slice value = buf_slice(text);
    while (value.len > 0 && value.at[value.len - 1] == '\n')
        value.len--;
    return value;
}

/* A growing byte buffer with a fixed maximum size.
 *
 * Bytes that do not fit are dropped and set `overflowed`. So the writer checks once at the end, not
 * after each append. Reset and reuse a buffer instead of making a new one. One thread at a time.
 */
#pragma once
#include "base/slice.h"

struct buf {
    char *at;
    size_t len;      /* bytes written */
    size_t size;     /* bytes allocated */
    size_t max;      /* the largest `len` */
    bool overflowed; /* something did not fit, so the text is incomplete */
};

/* Allocates nothing yet. */
void buf_init(struct buf *buf, size_t max);

/* Frees the memory. The buffer may be used again. */
void buf_close(struct buf *buf);

/* Declares an empty buffer that is closed when its scope ends. Do not copy or return it. */
#define LOCAL_BUF(name, most) __attribute__((cleanup(buf_close))) struct buf name = {.max = (most)}

/* Empties the buffer and keeps its memory. */
void buf_reset(struct buf *buf);

/* Empties the buffer, and frees its memory if that is more than `keep` bytes. */
void buf_shrink(struct buf *buf, size_t keep);

void buf_append(struct buf *buf, const void *bytes, size_t len);
void buf_add(struct buf *buf, struct slice text);
void buf_add_char(struct buf *buf, char c);
void buf_add_u64(struct buf *buf, uint64_t value);
void buf_add_i64(struct buf *buf, int64_t value);
/* Lower case hexadecimal, two digits a byte. */
void buf_add_hex(struct buf *buf, const void *bytes, size_t len);
__attribute__((format(printf, 2, 3))) void buf_printf(struct buf *buf, const char *format, ...);

/* Adds `len` bytes that the caller fills. NULL if they do not fit. */
char *buf_extend(struct buf *buf, size_t len);

/* Drops everything after the first `len` bytes. */
static inline void buf_truncate(struct buf *buf, size_t len)
{
    if (len < buf->len) buf->len = len;
}

/* The content, borrowed until the next change. */
static inline struct slice buf_slice(const struct buf *buf)
{
    return slice_make(buf->at, buf->len);
}

/* Appends `text`, with each byte replaced by its entry in `escapes` unless that is empty. */
void buf_add_escaped(struct buf *buf, struct slice text, const struct slice escapes[256]);
/* Escapes & < > " ' for HTML text and quoted attributes. */
void buf_add_html(struct buf *buf, struct slice text);

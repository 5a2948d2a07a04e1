/* Borrowed text: a pointer and a length, passed by value, not NUL-terminated.
 *
 * A function that keeps a slice after it returns copies the text, unless its header says who owns
 * the memory. An empty slice may have a NULL pointer.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct slice {
    const char *at;
    size_t len; /* bytes */
};

/* A slice of a string literal. Also works in static initialisers. */
#define SLICE(literal)                 \
    {                                  \
        (literal), sizeof(literal) - 1 \
    }
#define slice_of(literal) ((struct slice)SLICE(literal))

static inline struct slice slice_make(const void *at, size_t len)
{
    return (struct slice){.at = (const char *)at, .len = len};
}

static inline struct slice slice_from(const char *string)
{
    return (struct slice){.at = string, .len = string == NULL ? 0 : strlen(string)};
}

static inline bool slice_equal(struct slice a, struct slice b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.at, b.at, a.len) == 0);
}

/* Compares bytes like strcmp: a beginning comes before the longer text. */
static inline int slice_compare(struct slice a, struct slice b)
{
    size_t len = a.len < b.len ? a.len : b.len;
    int order = len == 0 ? 0 : memcmp(a.at, b.at, len);
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static inline bool slice_is(struct slice a, const char *string)
{
    return slice_equal(a, slice_from(string));
}

static inline bool slice_starts(struct slice a, struct slice prefix)
{
    return a.len >= prefix.len && (prefix.len == 0 || memcmp(a.at, prefix.at, prefix.len) == 0);
}

/* `a` without its first `count` bytes. Empty if `a` is not longer. */
static inline struct slice slice_skip(struct slice a, size_t count)
{
    return count >= a.len ? (struct slice){NULL, 0} : slice_make(a.at + count, a.len - count);
}

/* The first `count` bytes of `a`, or all of it. */
static inline struct slice slice_first(struct slice a, size_t count)
{
    return slice_make(a.at, count < a.len ? count : a.len);
}

/* The position of the first `byte` in `a`, or a.len. */
static inline size_t slice_find(struct slice a, char byte)
{
    const char *found = a.len == 0 ? NULL : memchr(a.at, byte, a.len);
    return found == NULL ? a.len : (size_t)(found - a.at);
}

/* The position of the first `word` in `a`, or a.len. */
static inline size_t slice_search(struct slice a, struct slice word)
{
    if (a.at == NULL || a.len < word.len) return a.len;
    const char *found = memmem(a.at, a.len, word.at, word.len);
    return found == NULL ? a.len : (size_t)(found - a.at);
}

/* Does `a` contain `word`? `word` is not empty. */
static inline bool slice_contains(struct slice a, const char *word)
{
    return slice_search(a, slice_from(word)) < a.len;
}

/* Removes `prefix` from the front of `rest`. Returns false if `rest` does not start with it. */
static inline bool slice_take(struct slice *rest, const char *prefix)
{
    if (!slice_starts(*rest, slice_from(prefix))) return false;
    *rest = slice_skip(*rest, strlen(prefix));
    return true;
}

/* Splits `rest` at the first `byte`: returns the text before it and leaves the text after it.
 * Without such a byte, returns everything and leaves nothing. */
static inline struct slice slice_cut(struct slice *rest, char byte)
{
    struct slice whole = *rest;
    size_t place = slice_find(whole, byte);
    *rest = slice_skip(slice_skip(whole, place), 1); /* place + 1 could overflow */
    return slice_first(whole, place);
}

/* Is `word` in the list? The list is separated by blanks. */
static inline bool slice_has_word(struct slice list, struct slice word)
{
    while (list.len > 0)
        if (slice_equal(slice_cut(&list, ' '), word)) return true;
    return false;
}

/* Copies `text` to `*to`, which must have room for it, and advances `*to`. Returns the copy. */
static inline struct slice slice_keep(char **to, struct slice text)
{
    struct slice copy = slice_make(*to, text.len);
    if (text.len > 0) memcpy(*to, text.at, text.len);
    *to += text.len;
    return copy;
}

/* Removes blanks and tabs at both ends. */
static inline struct slice slice_trim(struct slice a)
{
    while (a.len > 0 && (a.at[0] == ' ' || a.at[0] == '\t'))
        a = slice_skip(a, 1);
    while (a.len > 0 && (a.at[a.len - 1] == ' ' || a.at[a.len - 1] == '\t'))
        a.len--;
    return a;
}

/* Reads a decimal number of 1 to 19 digits. False for anything else. */
static inline bool slice_to_u64(struct slice a, uint64_t *value)
{
    uint64_t sum = 0;
    if (a.len == 0 || a.len > 19) return false;
    for (size_t i = 0; i < a.len; i++) {
        if (a.at[i] < '0' || a.at[i] > '9') return false;
        sum = sum * 10 + (uint64_t)(a.at[i] - '0');
    }
    *value = sum;
    return true;
}

static inline int slice_hex_digit(char c)
{
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    return -1;
}

/* Reads exactly 2 * size digits of lower-case hexadecimal, as buf_add_hex writes them. */
static inline bool slice_to_bytes(struct slice a, void *bytes, size_t size)
{
    uint8_t *out = (uint8_t *)bytes;
    if (a.len != 2 * size) return false;
    for (size_t i = 0; i < size; i++) {
        int high = slice_hex_digit(a.at[2 * i]);
        int low = slice_hex_digit(a.at[2 * i + 1]);
        if (high < 0 || low < 0) return false;
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

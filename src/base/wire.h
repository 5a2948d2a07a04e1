/* Encodes and decodes the numbers and short texts of frames and stored records: little-endian,
 * with fixed widths.
 *
 * New fields go to the end of a record, where older programs ignore them. Reading beyond the end
 * returns zeros and sets `failed`, so one check at the end is enough.
 */
#pragma once
#include "base/buf.h"
#include "base/little_endian.h"
#include "base/text.h"

/* Writes the lowest `size` bytes (1 to 8) of `value`. */
static inline void wire_put(struct buf *buf, uint64_t value, size_t size)
{
    uint8_t bytes[8];
    little_store(bytes, value, size);
    buf_append(buf, bytes, size);
}

static inline void wire_put_u8(struct buf *buf, uint8_t value)
{
    buf_append(buf, &value, 1);
}

static inline void wire_put_u32(struct buf *buf, uint32_t value)
{
    wire_put(buf, value, 4);
}

static inline void wire_put_u64(struct buf *buf, uint64_t value)
{
    wire_put(buf, value, 8);
}

/* Writes the length and up to 255 bytes. Longer texts are cut. */
static inline void wire_put_text(struct buf *buf, struct slice text)
{
    text = slice_first(text, 255);
    wire_put_u8(buf, (uint8_t)text.len);
    buf_add(buf, text);
}

/* Writes the length in two bytes, and the text. The caller limits it to 65,535 bytes. */
static inline void wire_put_long_text(struct buf *buf, struct slice text)
{
    wire_put(buf, text.len, 2);
    buf_add(buf, text);
}

struct wire {
    struct slice rest;
    bool failed;
};

static inline struct wire wire_of(struct slice bytes)
{
    return (struct wire){.rest = bytes};
}

static inline struct slice wire_take(struct wire *wire, size_t len)
{
    if (wire->failed || wire->rest.len < len) {
        wire->failed = true;
        return (struct slice){NULL, 0};
    }
    struct slice taken = slice_first(wire->rest, len);
    wire->rest = slice_skip(wire->rest, len);
    return taken;
}

/* Copies the next `size` bytes. Leaves `out` unchanged if they are missing. */
static inline void wire_copy(struct wire *wire, void *out, size_t size)
{
    struct slice bytes = wire_take(wire, size);
    if (bytes.len > 0) memcpy(out, bytes.at, bytes.len);
}

static inline uint64_t wire_get(struct wire *wire, size_t size)
{
    struct slice bytes = wire_take(wire, size);
    return bytes.len == size ? little_load(bytes.at, size) : 0;
}

static inline uint8_t wire_get_u8(struct wire *wire)
{
    return (uint8_t)wire_get(wire, 1);
}

static inline uint32_t wire_get_u32(struct wire *wire)
{
    return (uint32_t)wire_get(wire, 4);
}

static inline uint64_t wire_get_u64(struct wire *wire)
{
    return wire_get(wire, 8);
}

static inline struct slice wire_get_text(struct wire *wire)
{
    return wire_take(wire, wire_get_u8(wire));
}

static inline struct slice wire_get_long_text(struct wire *wire)
{
    return wire_take(wire, wire_get(wire, 2));
}

/* Makes a string of a text from `wire`. Fails, with an empty string, if the text does not fit or
 * contains a NUL. */
static inline void wire_to_string(struct wire *wire, struct slice text, char *out, size_t size)
{
    if (text.len >= size || slice_find(text, '\0') < text.len) wire->failed = true;
    if (wire->failed) text.len = 0;
    if (text.len > 0) memcpy(out, text.at, text.len);
    out[text.len] = '\0';
}

/* Is it valid UTF-8 without control characters? An invalid byte would end the connection of each
 * page that shows it. */
static inline bool wire_is_line(struct slice text)
{
    return text_valid(text) && !text_has_controls(text) && slice_find(text, '\n') == text.len &&
           slice_find(text, '\t') == text.len;
}

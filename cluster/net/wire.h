/* Encodes and decodes the numbers and short texts of frames between nodes: little-endian, with
 * fixed widths.
 *
 * New fields go to the end of a record, where older programs ignore them. Reading beyond the end
 * returns zeros and sets `failed`, so one check at the end is enough.
 */
#pragma once
#include "base/buf.h"
#include "base/little_endian.h"
#include "base/text.h"

static inline void wire_put_u8(struct buf *buf, uint8_t value)
{
    buf_append(buf, &value, 1);
}

static inline void wire_put_u32(struct buf *buf, uint32_t value)
{
    uint8_t bytes[4];
    little_store(bytes, value, sizeof bytes);
    buf_append(buf, bytes, sizeof bytes);
}

static inline void wire_put_u64(struct buf *buf, uint64_t value)
{
    uint8_t bytes[8];
    little_store(bytes, value, sizeof bytes);
    buf_append(buf, bytes, sizeof bytes);
}

/* Writes the length and up to 255 bytes. Longer texts are cut. */
static inline void wire_put_text(struct buf *buf, struct slice text)
{
    text = slice_first(text, 255);
    wire_put_u8(buf, (uint8_t)text.len);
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

/* Is it valid UTF-8 without control characters? An invalid byte would end the connection of each
 * page that shows it. */
static inline bool wire_is_line(struct slice text)
{
    return text_valid(text) && !text_has_controls(text) && slice_find(text, '\n') == text.len &&
           slice_find(text, '\t') == text.len;
}

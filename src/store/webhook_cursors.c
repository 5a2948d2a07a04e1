#include "store/webhook_cursors.h"

#include <stdio.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "base/wire.h"

enum { AT_COUNT = 8, AT_RECORDS = 12, RECORD_SIZE = BOT_NAME_MAX + 8, CRC_SIZE = 4 };

static const char magic[AT_COUNT] = {'L', 'T', 'E', 'A', 'H', 'O', 'O', 'K'};

static size_t place_of(const struct webhook_cursors *cursors, const char *name)
{
    size_t place = 0;
    while (place < cursors->count && strcmp(cursors->all[place].name, name) != 0)
        place++;
    return place;
}

uint64_t webhook_cursor(const struct webhook_cursors *cursors, const char *name)
{
    size_t place = place_of(cursors, name);
    return place < cursors->count ? cursors->all[place].next : 0;
}

static size_t lowest(const struct webhook_cursors *cursors)
{
    size_t place = 0;
    for (size_t i = 1; i < cursors->count; i++)
        if (cursors->all[i].next < cursors->all[place].next) place = i;
    return place;
}

void webhook_cursors_raise(struct webhook_cursors *cursors, const char *name, uint64_t next)
{
    if (next <= webhook_cursor(cursors, name)) return;
    size_t place = place_of(cursors, name);
    if (place == WEBHOOK_CURSORS_MAX) place = lowest(cursors);
    if (place == cursors->count) cursors->count++;
    cursors->all[place] = (struct webhook_cursor){.next = next};
    snprintf(cursors->all[place].name, sizeof cursors->all[place].name, "%s", name);
}

void webhook_cursors_encode(struct buf *out, const struct webhook_cursors *cursors)
{
    size_t start = out->len;
    buf_append(out, magic, sizeof magic);
    wire_put(out, cursors->count, 4);
    for (size_t i = 0; i < cursors->count; i++) {
        buf_append(out, cursors->all[i].name, BOT_NAME_MAX);
        wire_put_u64(out, cursors->all[i].next);
    }
    wire_put_u32(out, crc32c(slice_skip(buf_slice(out), start)));
}

bool webhook_cursors_valid(struct slice bytes)
{
    if (bytes.len < AT_RECORDS || memcmp(bytes.at, magic, sizeof magic) != 0) return false;
    size_t len = AT_RECORDS + (size_t)little_load_u32(bytes.at + AT_COUNT) * RECORD_SIZE;
    return bytes.len == len + CRC_SIZE && bytes.len <= WEBHOOK_CURSORS_SIZE_MAX &&
           little_load_u32(bytes.at + len) == crc32c(slice_first(bytes, len));
}

void webhook_cursors_merge(struct webhook_cursors *cursors, struct slice bytes)
{
    for (size_t at = AT_RECORDS; at + RECORD_SIZE <= bytes.len; at += RECORD_SIZE) {
        char name[BOT_NAME_MAX + 1] = {0};
        memcpy(name, bytes.at + at, BOT_NAME_MAX);
        webhook_cursors_raise(cursors, name, little_load(bytes.at + at + BOT_NAME_MAX, 8));
    }
}

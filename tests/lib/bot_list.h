/* Writes the list of bots of data format 2 (chat/accounts/bots.h), which the program only reads. */
#pragma once
#include "base/checksum.h"
#include "base/wire.h"
#include "chat/accounts/bots.h"

static inline void bot_list_add(struct buf *out, const struct bot *bots, size_t count)
{
    size_t start = out->len;
    buf_add(out, slice_of("LTEAPROG"));
    wire_put_u32(out, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        char name[BOT_NAME_MAX] = {0};
        memcpy(name, bots[i].name.at, bots[i].name.len);
        buf_append(out, name, sizeof name);
        buf_append(out, bots[i].token, sizeof bots[i].token);
        wire_put_u64(out, (uint64_t)bots[i].created_ms);
    }
    wire_put_u32(out, crc32c(slice_skip(buf_slice(out), start)));
}

#include "cluster/raft/manifest.h"

#include <assert.h>
#include <string.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "chat/data_formats.h"

enum { /* offsets */
       AT_VERSION = 8,
       AT_LENGTH = 12,
       AT_CLUSTER = 16,
       AT_INDEX = 32,
       AT_NUMBER = 40,
       AT_AT_MS = 48,
       AT_DIGEST = 56,
       AT_FORMAT = 72,
       AT_CRC = 76
};

static const char magic[AT_VERSION] = {'L', 'T', 'E', 'A', 'M', 'A', 'N', '1'};

static_assert(AT_CRC + 4 == MANIFEST_SIZE, "the checksum is last");

void manifest_encode(char out[MANIFEST_SIZE], const struct manifest *manifest)
{
    memset(out, 0, MANIFEST_SIZE);
    memcpy(out, magic, sizeof magic);
    bool is_old = manifest->format <= 1;
    little_store(out + AT_VERSION, is_old ? 1 : 2, 4);
    little_store(out + AT_FORMAT, is_old ? 0 : manifest->format, 4);
    little_store(out + AT_LENGTH, MANIFEST_SIZE + manifest->lists_size, 4);
    memcpy(out + AT_CLUSTER, manifest->cluster, sizeof manifest->cluster);
    little_store(out + AT_INDEX, manifest->index, 8);
    little_store(out + AT_NUMBER, manifest->number, 8);
    little_store(out + AT_AT_MS, (uint64_t)manifest->at_ms, 8);
    memcpy(out + AT_DIGEST, &manifest->digest, sizeof manifest->digest);
    little_store(out + AT_CRC, crc32c(slice_make(out, AT_CRC)), 4);
}

static bool has_intact_head(struct slice bytes)
{
    return bytes.len >= MANIFEST_SIZE &&
           little_load_u32(bytes.at + AT_CRC) == crc32c(slice_first(bytes, AT_CRC));
}

static bool is_whole(struct slice bytes, uint32_t version)
{
    if (!has_intact_head(bytes) || version < 1) return false;
    if (little_load_u32(bytes.at + AT_LENGTH) != bytes.len) return false;
    struct slice bots = manifest_bots(bytes), cursors = manifest_cursors(bytes);
    return (bots.len == 0 || bots_valid(bots)) &&
           (cursors.len == 0 || webhook_cursors_valid(cursors));
}

int manifest_decode(struct manifest *manifest, struct slice bytes, struct errmsg *errmsg)
{
    if (bytes.len < AT_CLUSTER || memcmp(bytes.at, magic, sizeof magic) != 0)
        return errmsg_fail(errmsg, ERR_FORMAT, "the raft log's snapshot was not made by Live Tea");
    /* This comes before the lists, because a newer format may have other ones. */
    uint32_t version = little_load_u32(bytes.at + AT_VERSION);
    if (has_intact_head(bytes) &&
        (version > MANIFEST_VERSION || little_load_u32(bytes.at + AT_FORMAT) > DATA_FORMAT_NEWEST))
        return errmsg_fail(errmsg, ERR_TOO_LARGE, "the raft log's snapshot " MADE_BY_NEWER_RELEASE);
    if (!is_whole(bytes, version))
        return errmsg_fail(errmsg, ERR_FORMAT,
                           "the raft log's snapshot is damaged: its checksum is wrong");
    *manifest = (struct manifest){.index = little_load(bytes.at + AT_INDEX, 8),
                                  .number = little_load(bytes.at + AT_NUMBER, 8),
                                  .at_ms = (int64_t)little_load(bytes.at + AT_AT_MS, 8)};
    memcpy(manifest->cluster, bytes.at + AT_CLUSTER, sizeof manifest->cluster);
    memcpy(&manifest->digest, bytes.at + AT_DIGEST, sizeof manifest->digest);
    manifest->lists_size = (uint32_t)(bytes.len - MANIFEST_SIZE);
    manifest->format = version == 1 ? 1 : little_load_u32(bytes.at + AT_FORMAT);
    return 0;
}

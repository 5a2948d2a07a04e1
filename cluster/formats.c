#include "cluster/formats.h"

#include <string.h>

#include "base/checksum.h"
#include "base/little_endian.h"

enum { AT_FORMAT = 8, AT_CRC = 20 };

static const char magic[AT_FORMAT] = {'L', 'T', 'E', 'A', 'F', 'O', 'R', 'M'};

void format_switch_encode(char out[FORMAT_SWITCH_SIZE], uint32_t format)
{
    memset(out, 0, FORMAT_SWITCH_SIZE);
    memcpy(out, magic, sizeof magic);
    little_store(out + AT_FORMAT, format, 4);
    little_store(out + AT_CRC, crc32c(slice_make(out, AT_CRC)), 4);
}

bool format_switch_decode(uint32_t *format, struct slice entry)
{
    if (entry.len != FORMAT_SWITCH_SIZE || memcmp(entry.at, magic, sizeof magic) != 0) return false;
    if (little_load_u32(entry.at + AT_CRC) != crc32c(slice_first(entry, AT_CRC))) return false;
    *format = little_load_u32(entry.at + AT_FORMAT);
    return true;
}

uint32_t formats_common(const struct change_view *members, uint64_t self,
                        const struct peer_progress *progress, const char **oldest)
{
    uint32_t common = DATA_FORMAT_NEWEST;
    *oldest = NULL;
    for (size_t i = 0; i < members->members_count; i++) {
        const struct change_member *member = &members->members[i];
        uint32_t reads = peer_progress_of(progress, member->id).formats_max;
        if (reads == 0) reads = 1; /* it has not reported yet */
        if (member->id == self || reads >= common) continue;
        common = reads;
        *oldest = member->name;
    }
    return common;
}

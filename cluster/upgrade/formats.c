#include "cluster/upgrade/formats.h"

#include <inttypes.h>
#include <string.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "cluster/raft/manifest.h"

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

static void ignore_command(void *owner, const struct command *command)
{
    (void)owner;
    (void)command;
}

static bool is_newer_entry(struct slice entry)
{
    uint32_t format;
    struct manifest manifest;
    if (format_switch_decode(&format, entry)) return format > DATA_FORMAT_NEWEST;
    if (manifest_decode(&manifest, entry, NULL) == ERR_TOO_LARGE) return true;
    if (batch_read(entry, ignore_command, NULL, NULL) == ERR_TOO_LARGE) return true;
    /* Every other type of entry begins with "LTEA" and four characters. */
    return slice_take(&entry, "LTEA") &&
           !slice_has_word(slice_of("FORM HOOK MAN1 PROG"), slice_first(entry, 4));
}

int formats_check_entry(uint64_t index, struct slice entry, struct errmsg *errmsg)
{
    if (!is_newer_entry(entry)) return 0;
    return errmsg_fail(errmsg, ERR_TOO_LARGE,
                       "entry %" PRIu64 " of the raft log " MADE_BY_NEWER_RELEASE, index);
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

#include "cluster/recovery/peer_progress.h"

#include <inttypes.h>
#include <string.h>

#include "base/checksum.h"

bool peer_progress_is_same_file(const struct file_identity *is, const struct file_identity *was)
{
    bool knows_birth = is->born_ns != 0 && was->born_ns != 0;
    return knows_birth ? is->born_ns == was->born_ns : is->inode == was->inode;
}

struct peer_progress_entry peer_progress_of(const struct peer_progress *progress, uint64_t id)
{
    for (size_t i = 0; i < progress->count; i++) {
        if (progress->entries[i].id == id) return progress->entries[i];
    }
    return (struct peer_progress_entry){.id = id};
}

static struct peer_progress_entry *find_or_add(struct peer_progress *progress, uint64_t id)
{
    for (size_t i = 0; i < progress->count; i++) {
        if (progress->entries[i].id == id) return &progress->entries[i];
    }
    if (progress->count == sizeof progress->entries / sizeof *progress->entries) return NULL;
    progress->entries[progress->count] = (struct peer_progress_entry){.id = id};
    return &progress->entries[progress->count++];
}

void peer_progress_note(struct peer_progress *progress, uint64_t id,
                        const struct heartbeat *heartbeat)
{
    struct peer_progress_entry *entry = find_or_add(progress, id);
    if (entry == NULL) return;
    struct peer_progress_entry before = *entry;
    entry->formats_max = heartbeat->formats_max;
    /* After a jump of the term, the chat's log may be shorter than the one that it has lost. */
    if (may_be_lost_history(entry->reached.term, heartbeat->term)) entry->reached.stored = 0;
    if (heartbeat->term > entry->reached.term) entry->reached.term = heartbeat->term;
    if (heartbeat->stored_index > entry->reached.stored)
        entry->reached.stored = heartbeat->stored_index;
    if (entry->formats_max != before.formats_max || entry->reached.term != before.reached.term ||
        entry->reached.stored != before.reached.stored)
        progress->is_changed = true;
}

void peer_progress_keep(struct peer_progress *progress,
                        bool (*is_member)(const void *owner, uint64_t id), const void *owner)
{
    size_t kept = 0;
    for (size_t i = 0; i < progress->count; i++) {
        if (is_member(owner, progress->entries[i].id))
            progress->entries[kept++] = progress->entries[i];
    }
    if (kept != progress->count) progress->is_changed = true;
    progress->count = kept;
}

void peer_progress_encode(struct buf *out, const struct peer_progress *progress,
                          const uint8_t cluster[16], const struct file_identity *file)
{
    buf_printf(out, "file %" PRIu64 " %" PRIu64 "\n", file->inode, file->born_ns);
    buf_add(out, slice_of("cluster "));
    buf_add_hex(out, cluster, 16);
    buf_add_char(out, '\n');
    for (size_t i = 0; i < progress->count; i++) {
        const struct peer_progress_entry *entry = &progress->entries[i];
        buf_printf(out, "member %016" PRIx64 " %" PRIu64 " %" PRIu64 " %u\n", entry->id,
                   entry->reached.term, entry->reached.stored, (unsigned)entry->formats_max);
    }
    buf_printf(out, "crc %08" PRIx32 "\n", crc32c(buf_slice(out)));
}

static bool parse_member(struct peer_progress *progress, struct slice line)
{
    uint8_t bytes[8];
    uint64_t id = 0, formats_max;
    struct slice hex = slice_cut(&line, ' ');
    struct slice term = slice_cut(&line, ' '), stored = slice_cut(&line, ' ');
    if (!slice_to_bytes(hex, bytes, sizeof bytes)) return false;
    for (size_t i = 0; i < sizeof bytes; i++)
        id = id << 8 | bytes[i];
    struct peer_progress_entry *entry = find_or_add(progress, id);
    if (entry == NULL || !slice_to_u64(line, &formats_max) || formats_max > UINT8_MAX) return false;
    entry->formats_max = (uint8_t)formats_max;
    return slice_to_u64(term, &entry->reached.term) && slice_to_u64(stored, &entry->reached.stored);
}

static bool parse_file(struct file_identity *file, struct slice line)
{
    if (!slice_is(slice_cut(&line, ' '), "file")) return false;
    return slice_to_u64(slice_cut(&line, ' '), &file->inode) && slice_to_u64(line, &file->born_ns);
}

bool peer_progress_decode(struct peer_progress *progress, struct slice text,
                          const uint8_t cluster[16], struct file_identity *file)
{
    enum { CRC_LINE = sizeof "crc 00000000" };
    uint8_t bytes[16];
    *progress = (struct peer_progress){.count = 0};
    if (text.len < CRC_LINE) return false;
    struct slice rest = slice_first(text, text.len - CRC_LINE);
    LOCAL_BUF(crc, 32);
    buf_printf(&crc, "crc %08" PRIx32 "\n", crc32c(rest));
    bool is_whole = slice_equal(buf_slice(&crc), slice_skip(text, rest.len));
    is_whole = is_whole && parse_file(file, slice_cut(&rest, '\n'));
    struct slice owner = slice_cut(&rest, '\n');
    is_whole = is_whole && slice_is(slice_cut(&owner, ' '), "cluster") &&
               slice_to_bytes(owner, bytes, sizeof bytes) &&
               memcmp(bytes, cluster, sizeof bytes) == 0;
    while (is_whole && rest.len > 0) {
        struct slice line = slice_cut(&rest, '\n');
        is_whole = slice_is(slice_cut(&line, ' '), "member") && parse_member(progress, line);
    }
    if (!is_whole) *progress = (struct peer_progress){.count = 0};
    return is_whole;
}

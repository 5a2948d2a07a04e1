#include "store/backup.h"

#include <inttypes.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "base/wire.h"
#include "chat/command.h"

enum {
    FIXED = 16 + 16 + 8 + 8 + 16, /* up to the texts */
    HEAD_MIN = FIXED + 3 * 2 + 4,
    END_CHECKED = 28
};

static const char magic[8] = {'L', 'T', 'E', 'A', 'B', 'A', 'K', '1'};

/* ---- head ---- */

void backup_head_encode(struct buf *out, const struct backup_head *head)
{
    size_t start = out->len;
    size_t len = HEAD_MIN + strlen(head->node) + strlen(head->cluster_name) + strlen(head->members);
    buf_append(out, magic, sizeof magic);
    wire_put_u32(out, head->version);
    wire_put_u32(out, (uint32_t)len);
    buf_append(out, head->cluster, 16);
    wire_put_u64(out, head->number);
    wire_put_u64(out, (uint64_t)head->at_ms);
    buf_append(out, head->digest.bytes, 16);
    wire_put_long_text(out, slice_from(head->node));
    wire_put_long_text(out, slice_from(head->cluster_name));
    wire_put_long_text(out, slice_from(head->members));
    wire_put_u32(out, crc32c(slice_skip(buf_slice(out), start)));
}

size_t backup_head_size(struct slice fixed, struct errmsg *errmsg)
{
    if (fixed.len < BACKUP_HEAD_FIXED) {
        errmsg_set(errmsg, "no backup of Live Tea: it ends after %zu bytes", fixed.len);
        return 0;
    }
    if (memcmp(fixed.at, magic, sizeof magic) != 0) {
        errmsg_set(errmsg, "no backup of Live Tea");
        return 0;
    }
    uint32_t version = little_load_u32(fixed.at + 8);
    if (version > DATA_FORMAT_NEWEST) {
        errmsg_set(errmsg,
                   "the backup has version %" PRIu32
                   ", made by a newer Live Tea; this one reads up to %d",
                   version, (int)DATA_FORMAT_NEWEST);
        return 0;
    }
    size_t len = little_load_u32(fixed.at + 12);
    if (version == 0 || len < HEAD_MIN || len > BACKUP_HEAD_MAX) {
        errmsg_set(errmsg, "the backup's head is damaged");
        return 0;
    }
    return len;
}

int backup_head_decode(struct backup_head *head, struct slice bytes, struct errmsg *errmsg)
{
    *head = (struct backup_head){.number = 0};
    size_t len = backup_head_size(bytes, errmsg);
    if (len == 0) return ERR_FORMAT;
    if (bytes.len < len)
        return errmsg_fail(errmsg, ERR_FORMAT,
                           "the backup is cut off in its head, after %zu of %zu bytes", bytes.len,
                           len);
    struct slice checked = slice_first(bytes, len - 4);
    struct wire texts = wire_of(slice_skip(checked, FIXED));
    wire_to_string(&texts, wire_get_long_text(&texts), head->node, sizeof head->node);
    wire_to_string(&texts, wire_get_long_text(&texts), head->cluster_name,
                   sizeof head->cluster_name);
    wire_to_string(&texts, wire_get_long_text(&texts), head->members, sizeof head->members);
    if (texts.failed || texts.rest.len > 0 ||
        little_load_u32(bytes.at + checked.len) != crc32c(checked))
        return errmsg_fail(errmsg, ERR_FORMAT, "the backup's head is damaged");
    head->version = little_load_u32(bytes.at + 8);
    memcpy(head->cluster, bytes.at + 16, 16);
    head->number = little_load(bytes.at + 32, 8);
    head->at_ms = (int64_t)little_load(bytes.at + 40, 8);
    memcpy(head->digest.bytes, bytes.at + 48, 16);
    return 0;
}

/* ---- end ---- */

void backup_end_encode(char out[BACKUP_END_SIZE], const struct backup_head *head)
{
    little_store(out, BACKUP_END, 4);
    little_store(out + 4, head->number, 8);
    memcpy(out + 12, head->digest.bytes, 16);
    little_store(out + END_CHECKED, crc32c(slice_make(out, END_CHECKED)), 4);
}

int backup_end_check(const struct backup_head *head, struct slice bytes, struct errmsg *errmsg)
{
    char expected[BACKUP_END_SIZE];
    backup_end_encode(expected, head);
    if (bytes.len < BACKUP_END_SIZE)
        return errmsg_fail(errmsg, ERR_FORMAT, "the backup is cut off: its end is missing");
    if (slice_equal(bytes, slice_make(expected, sizeof expected))) return 0;
    bool is_whole =
        little_load_u32(bytes.at + END_CHECKED) == crc32c(slice_first(bytes, END_CHECKED));
    return errmsg_fail(errmsg, ERR_FORMAT,
                       is_whole && bytes.len == BACKUP_END_SIZE
                           ? "the backup's end belongs to another history than its head"
                           : "the backup's end is damaged");
}

#include "cluster/recovery/boot_file.h"

#include "base/checksum.h"
#include "base/file.h"
#include "base/log.h"
#include "base/wire.h"
#include "cluster/members/membership.h"

enum { BOOT_BYTES_MAX = 64 + ADDRESS_MAX };

int boot_file_load(struct boot_file *file, const struct data_dir *dir)
{
    LOCAL_BUF(bytes, BOOT_BYTES_MAX);
    uint8_t cluster[16];
    *file = (struct boot_file){.id = dir->raft_id};
    memcpy(file->cluster, dir->cluster, sizeof file->cluster);
    int rv = file_load_checked(dir->path, "BOOT", &bytes, NULL);
    if (rv != 0) return rv;
    struct wire wire = wire_of(buf_slice(&bytes));
    wire_copy(&wire, cluster, sizeof cluster);
    if (wire_get_u64(&wire) != file->id ||
        (cluster_id_is_set(cluster) && memcmp(cluster, dir->cluster, sizeof cluster) != 0))
        return ERR_NOT_FOUND;
    file->boot = wire_get_u32(&wire);
    file->booted_ms = wire_get_u64(&wire);
    file->is_old = wire_get_u8(&wire) != 0;
    wire_to_string(&wire, wire_get_text(&wire), file->address, sizeof file->address);
    return wire.failed ? ERR_DATA : 0;
}

bool boot_file_save(const struct boot_file *file, const char *dir)
{
    struct errmsg errmsg;
    LOCAL_BUF(bytes, BOOT_BYTES_MAX);
    buf_append(&bytes, file->cluster, sizeof file->cluster);
    wire_put_u64(&bytes, file->id);
    wire_put_u32(&bytes, file->boot);
    wire_put_u64(&bytes, file->booted_ms);
    wire_put_u8(&bytes, file->is_old);
    wire_put_text(&bytes, slice_from(file->address));
    if (file_save_checked(dir, "BOOT", &bytes, &errmsg) == 0) return true;
    log_warn("cannot write a file", "reason=\"%s\"", errmsg.text);
    return false;
}

void boot_file_begin(const char *dir, uint64_t id, const char *boot_id)
{
    (void)boot_file_save(&(struct boot_file){.id = id, .boot = crc32c(slice_from(boot_id))}, dir);
}

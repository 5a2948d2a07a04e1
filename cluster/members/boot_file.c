#include "cluster/members/boot_file.h"

#include <errno.h>

#include "base/checksum.h"
#include "base/file.h"
#include "base/log.h"
#include "base/wire.h"

enum { BOOT_BYTES_MAX = 64 + ADDRESS_MAX };

int boot_file_load(struct boot_file *file, const struct data_dir *dir, uint64_t id)
{
    char path[512];
    LOCAL_BUF(bytes, BOOT_BYTES_MAX);
    *file = (struct boot_file){.boot = 0};
    data_dir_path(dir, "BOOT", path, sizeof path);
    if (file_load(path, &bytes, NULL) == ERR_NOT_FOUND) return ERR_NOT_FOUND;
    struct wire wire = wire_of(buf_slice(&bytes));
    struct slice cluster = wire_take(&wire, sizeof dir->cluster);
    uint64_t owner = wire_get_u64(&wire);
    struct boot_file found = {.boot = wire_get_u32(&wire)};
    found.booted_ms = wire_get_u64(&wire);
    found.is_old = wire_get_u8(&wire) != 0;
    wire_to_string(&wire, wire_get_text(&wire), found.address, sizeof found.address);
    uint32_t crc = crc32c(slice_make(bytes.at, bytes.len - wire.rest.len));
    if (wire_get_u32(&wire) != crc || wire.failed) return ERR_DATA;
    if (owner != id || memcmp(cluster.at, dir->cluster, cluster.len) != 0) return ERR_NOT_FOUND;
    *file = found;
    return 0;
}

bool boot_file_save(const struct boot_file *file, const struct data_dir *dir, uint64_t id)
{
    char path[512];
    LOCAL_BUF(bytes, BOOT_BYTES_MAX);
    buf_append(&bytes, dir->cluster, sizeof dir->cluster);
    wire_put_u64(&bytes, id);
    wire_put_u32(&bytes, file->boot);
    wire_put_u64(&bytes, file->booted_ms);
    wire_put_u8(&bytes, file->is_old);
    wire_put_text(&bytes, slice_from(file->address));
    wire_put_u32(&bytes, crc32c(buf_slice(&bytes)));
    data_dir_path(dir, "BOOT", path, sizeof path);
    if (file_replace(path, buf_slice(&bytes)) == 0 && data_dir_sync(dir, NULL) == 0) return true;
    log_warn("cannot write a file", "path=%s reason=\"%s\"", path, strerror(errno));
    return false;
}

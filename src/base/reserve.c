#include "base/reserve.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/limits.h"

enum { RESERVES_MAX = 64, MIB = 1024 * 1024 };

static struct reserve reserves[RESERVES_MAX];
static size_t reserves_count;

struct space { /* zeros: unknown */
    uint64_t disk, size, free_bytes;
};

/* The subvolumes of a btrfs share their space, but only the first half of the id. Some file systems
 * have no id. */
static struct space space_of(const struct statfs *system, const struct stat *file)
{
    uint32_t id[2];
    memcpy(id, &system->f_fsid, sizeof id);
    if ((uint32_t)system->f_type != BTRFS_SUPER_MAGIC) id[0] ^= id[1];
    return (struct space){.disk = id[0] != 0 ? id[0] : file->st_dev,
                          .size = (uint64_t)system->f_blocks * (uint64_t)system->f_frsize,
                          .free_bytes = (uint64_t)system->f_bavail * (uint64_t)system->f_frsize};
}

/* Measures the nearest directory above if the path is missing or closed to us. */
static struct space space_at(const char *path)
{
    char copy[PATH_MAX], *at = copy;
    struct statfs system;
    struct stat file;
    snprintf(copy, sizeof copy, "%s", path);
    for (; statfs(at, &system) != 0 || stat(at, &file) != 0; at = dirname(at))
        if (strcmp(at, "/") == 0 || strcmp(at, ".") == 0) return (struct space){0};
    return space_of(&system, &file);
}

static struct space space_of_file(int fd)
{
    struct statfs system;
    struct stat file;
    bool is_file = fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && fstatfs(fd, &system) == 0;
    return is_file ? space_of(&system, &file) : (struct space){0};
}

/* ---- the table ---- */

static struct reserve *find(uint64_t disk)
{
    for (size_t i = 0; i < reserves_count; i++)
        if (reserves[i].disk == disk) return &reserves[i];
    return NULL;
}

static uint64_t bytes_on(uint64_t disk)
{
    const struct reserve *reserve = find(disk);
    return reserve == NULL ? 0 : reserve->bytes;
}

uint64_t reserve_disk_of(const char *path)
{
    return space_at(path).disk;
}

uint64_t reserve_scaled(const char *path, uint64_t bytes)
{
    uint64_t quarter = space_at(path).size / 4;
    return quarter > 0 && quarter < bytes ? quarter : bytes;
}

void reserve_keep(struct reserve reserve)
{
    struct reserve *known = find(reserve.disk);
    if (reserve.disk == 0 || reserve.bytes <= bytes_on(reserve.disk)) return;
    if (known == NULL && reserves_count < RESERVES_MAX) known = &reserves[reserves_count++];
    if (known != NULL) *known = reserve;
}

void reserve_clear(void)
{
    reserves_count = 0;
}

void reserve_keep_for_history(const char *path, uint64_t bytes)
{
    reserve_keep(
        (struct reserve){reserve_disk_of(path), bytes > DISK_FREE_LOW ? bytes : DISK_FREE_LOW});
}

const struct reserve *reserve_at(size_t place)
{
    return place < reserves_count ? &reserves[place] : NULL;
}

uint64_t reserve_on(const char *path)
{
    return bytes_on(reserve_disk_of(path));
}

/* ---- checks ---- */

static uint64_t lack_of(struct space space, uint64_t bytes)
{
    uint64_t needed = bytes + bytes_on(space.disk);
    return space.disk != 0 && needed > space.free_bytes ? needed - space.free_bytes : 0;
}

static int check(struct space space, uint64_t bytes, struct errmsg *errmsg)
{
    uint64_t reserve = bytes_on(space.disk);
    if (reserve == 0 || lack_of(space, bytes) == 0) return 0;
    return errmsg_fail(
        errmsg, ERR_FULL,
        "no room for %" PRIu64 " MiB more: the disk has %" PRIu64 " MiB free, and %" PRIu64
        " MiB must stay free for a node's messages. Free some space%s or use another disk",
        (bytes + MIB - 1) / MIB, space.free_bytes / MIB, reserve / MIB,
        reserve > DISK_FREE_LOW ? ", lower files.min_free," : "");
}

uint64_t reserve_lack(const char *path, uint64_t bytes)
{
    return lack_of(space_at(path), bytes);
}

int reserve_check(const char *path, uint64_t bytes, struct errmsg *errmsg)
{
    return check(space_at(path), bytes, errmsg);
}

int reserve_check_file(int fd, uint64_t bytes, struct errmsg *errmsg)
{
    return check(space_of_file(fd), bytes, errmsg);
}

bool reserve_is_low(int fd)
{
    struct space space = space_of_file(fd);
    return space.free_bytes < DISK_FREE_LOW && space.free_bytes < bytes_on(space.disk);
}

#include "base/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/clock.h"
#include "base/wire.h"

int file_write(int fd, struct slice bytes)
{
    while (bytes.len > 0) {
        ssize_t count = write(fd, bytes.at, bytes.len);
        if (count < 0 && errno != EINTR) return -1;
        if (count > 0) bytes = slice_skip(bytes, (size_t)count);
    }
    return 0;
}

int file_read(int fd, char *into, size_t size, size_t *len)
{
    *len = 0;
    while (*len < size) {
        ssize_t count = read(fd, into + *len, size - *len);
        if (count < 0 && errno != EINTR) return -1;
        if (count == 0) break;
        if (count > 0) *len += (size_t)count;
    }
    return 0;
}

int file_try_read(const char *path)
{
    char byte;
    size_t len;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return -1;
    int rv = file_read(fd, &byte, 1, &len), error = errno;
    close(fd);
    errno = error;
    return rv;
}

int file_load(const char *path, struct buf *out, struct errmsg *errmsg)
{
    char block[4096];
    size_t len = sizeof block;
    int fd = open(path, O_RDONLY | O_CLOEXEC), rv = fd < 0 ? -1 : 0;
    while (rv == 0 && len == sizeof block && !out->overflowed) {
        rv = file_read(fd, block, sizeof block, &len);
        buf_append(out, block, len);
    }
    int error = errno;
    if (fd >= 0) close(fd);
    if (rv != 0)
        return errmsg_fail(errmsg, error == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s: %s", path,
                           strerror(error));
    if (!out->overflowed) return 0;
    return errmsg_fail(errmsg, ERR_TOO_LARGE, "%s: larger than %zu bytes", path, out->max);
}

/* Leaves a file with several hard links alone: it may be in use elsewhere. A failing fchown is
 * ignored, as in a container whose root may not change owners. */
static void give_to_owner(int fd, const struct stat *around)
{
    struct stat file;
    if (geteuid() != 0 || around->st_uid == 0 || fstat(fd, &file) != 0 || file.st_uid != 0) return;
    if (S_ISDIR(file.st_mode) || (S_ISREG(file.st_mode) && file.st_nlink == 1))
        (void)!fchown(fd, around->st_uid, around->st_gid);
}

int file_open_own(const char *path, int flags)
{
    char dir[PATH_MAX];
    struct stat around;
    const char *name = strrchr(path, '/');
    snprintf(dir, sizeof dir, "%.*s", name == NULL ? 1 : (int)(name - path + 1),
             name == NULL ? "." : path);
    int fd = open(path, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0 && stat(dir, &around) == 0) give_to_owner(fd, &around);
    return fd;
}

int file_replace(const char *path, struct slice text)
{
    char path_new[PATH_MAX];
    int len = snprintf(path_new, sizeof path_new, "%s.new", path);
    if (len < 0 || (size_t)len >= sizeof path_new) {
        errno = ENAMETOOLONG;
        return -1;
    }
    (void)unlink(path_new); /* left by an interrupted write, or a link to another file */
    int fd = file_open_own(path_new, O_WRONLY | O_CREAT | O_EXCL);
    if (fd < 0) return -1;
    int rv = file_write(fd, text) == 0 && fsync(fd) == 0 ? rename(path_new, path) : -1;
    int error = errno;
    close(fd);
    errno = error;
    return rv;
}

int file_save(const char *dir, const char *name, struct slice bytes, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    if (file_replace(path, bytes) == 0) return file_sync_directory(dir, errmsg);
    return errmsg_fail(errmsg, ERR_IO, "cannot write %s: %s", path, strerror(errno));
}

int file_save_checked(const char *dir, const char *name, struct buf *bytes, struct errmsg *errmsg)
{
    wire_put_u32(bytes, crc32c(buf_slice(bytes)));
    return file_save(dir, name, buf_slice(bytes), errmsg);
}

int file_load_checked(const char *dir, const char *name, struct buf *out, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    int rv = file_load(path, out, errmsg);
    if (rv != 0) return rv;
    if (out->len <= 4) return ERR_DATA;
    out->len -= 4;
    return little_load_u32(out->at + out->len) == crc32c(buf_slice(out)) ? 0 : ERR_DATA;
}

int file_make_directory(const char *path)
{
    struct stat around;
    if (mkdir(path, 0700) != 0) return -1;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && fstatat(fd, "..", &around, 0) == 0) give_to_owner(fd, &around);
    if (fd >= 0) close(fd);
    return 0;
}

int file_sync_directory(const char *path, struct errmsg *errmsg)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = fd < 0 || fsync(fd) != 0 ? ERR_IO : 0;
    if (rv != 0) errmsg_set(errmsg, "cannot sync %s: %s", path, strerror(errno));
    if (fd >= 0) close(fd);
    return rv;
}

int file_sync_parent(const char *path, struct errmsg *errmsg)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int parent = fd < 0 ? -1 : openat(fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = parent < 0 ? -1 : fsync(parent);
    /* Without permission to read the parent, sync its whole file system. A read-only parent
     * needs no sync. */
    if (fd >= 0 && parent < 0 && errno == EACCES) rv = syncfs(fd);
    if (parent >= 0 && rv != 0 && (errno == EINVAL || errno == EROFS)) rv = 0;
    if (rv != 0) errmsg_set(errmsg, "cannot sync the directory of %s: %s", path, strerror(errno));
    if (parent >= 0) close(parent);
    if (fd >= 0) close(fd);
    return rv == 0 ? 0 : ERR_IO;
}

static int room_error(int error)
{
    return error == ENOSPC || error == EDQUOT ? error : 0;
}

int file_room_error(const char *dir, uint64_t bytes)
{
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0) return room_error(errno);
    /* posix_fallocate would write the whole file if the file system does not support this. */
    int error = fallocate(fd, 0, 0, (off_t)bytes) == 0 ? 0 : room_error(errno);
    close(fd);
    return error;
}

uint64_t file_identity(const char *path)
{
    struct statx about;
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &about) != 0) return 0;
    if ((about.stx_mask & STATX_BTIME) == 0) return about.stx_ino; /* new disks repeat these */
    return (uint64_t)about.stx_btime.tv_sec * 1000000000 + about.stx_btime.tv_nsec;
}

int file_exists(const char *path, bool *is_there, struct errmsg *errmsg)
{
    *is_there = access(path, F_OK) == 0;
    if (*is_there || errno == ENOENT || errno == ENOTDIR) return 0;
    return errmsg_fail(errmsg, ERR_IO, "cannot look for %s: %s", path, strerror(errno));
}

int file_list(const char *path, file_name_fn on_name, void *owner, struct errmsg *errmsg)
{
    DIR *listing = opendir(path);
    int rv = 0, error = listing == NULL ? errno : 0;
    while (listing != NULL && rv == 0) {
        errno = 0; /* only errno tells a failure from the end */
        struct dirent *entry = readdir(listing);
        error = errno;
        if (entry == NULL) break;
        error = 0;
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        rv = on_name(owner, entry->d_name);
    }
    if (listing != NULL) closedir(listing);
    if (error == 0) return rv;
    errmsg_set(errmsg, "cannot list %s: %s", path, strerror(error));
    return listing == NULL && error == ENOENT ? ERR_NOT_FOUND : ERR_IO;
}

int file_wait(int fd, short events, uint64_t deadline_ms)
{
    for (;;) {
        uint64_t now = clock_ms();
        if (now >= deadline_ms) return ERR_TIMEOUT;
        struct pollfd poll_fd = {.fd = fd, .events = events};
        int rv = poll(&poll_fd, 1, (int)(deadline_ms - now));
        if (rv > 0) return 0;
        if (rv < 0 && errno != EINTR) return ERR_IO;
    }
}

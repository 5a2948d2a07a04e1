#include "file_disk.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "cluster/files/files_state.h"
#include "computer.h"
#include "faulty_io.h"
#include "healings.h"
#include "store/data_dir.h"
#include "store/event_store_internal.h"

enum { BLOCK = 4096, DESCRIPTORS_MAX = 128 };

struct synced_file {
    struct synced_file *next;
    ino_t inode; /* 0: it has lost its last name */
    char *bytes;
    size_t len;
};

struct synced_name {
    struct synced_name *next;
    struct synced_file *file; /* NULL: a folder */
    char path[FILE_PATH_SIZE];
};

/* ---- the real files ---- */

static bool is_inside(const struct file_disk *disk, const char *path)
{
    return disk->dir[0] != '\0' && strncmp(path, disk->dir, strlen(disk->dir)) == 0;
}

static bool is_child(const char *path, const char *folder)
{
    size_t len = (size_t)(strrchr(path, '/') - path);
    return len == strlen(folder) && memcmp(path, folder, len) == 0;
}

static void path_of(char out[FILE_PATH_SIZE], int fd)
{
    char link_path[32];
    snprintf(link_path, sizeof link_path, "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link_path, out, FILE_PATH_SIZE - 1);
    out[len < 0 ? 0 : len] = '\0';
}

/* Sorted, so that a seed repeats its run on any file system. */
static void each_in(const char *folder, void (*on_path)(void *owner, const char *path), void *owner)
{
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        char path[FILE_PATH_SIZE];
        snprintf(path, sizeof path, "%.250s/%.140s", folder, entries[i]->d_name);
        if (entries[i]->d_name[0] != '.') on_path(owner, path);
        free(entries[i]);
    }
    free((void *)entries);
}

struct walk {
    void (*on_path)(void *owner, const char *path);
    void *owner;
};

static void walk_folder(void *owner, const char *path)
{
    const struct walk *walk = owner;
    each_in(path, walk->on_path, walk->owner);
}

void file_disk_each(const struct file_disk *disk, void (*on_path)(void *owner, const char *path),
                    void *owner)
{
    each_in(disk->dir, walk_folder, &(struct walk){.on_path = on_path, .owner = owner});
}

static char *load(const char *path, size_t *len)
{
    struct stat status;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0) abort();
    char *bytes = outside_new((size_t)status.st_size + 1);
    if (file_read(fd, bytes, (size_t)status.st_size, len) != 0) abort();
    close(fd);
    return bytes;
}

static void save(const char *path, const char *bytes, size_t len)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || file_write(fd, slice_make(bytes, len)) != 0) abort();
    close(fd);
}

/* The kernel has given the file the real time. */
static void stamp(const char *path, int64_t wall_ms)
{
    const struct timespec now = {.tv_sec = wall_ms / 1000};
    (void)utimensat(AT_FDCWD, path, (struct timespec[]){now, now}, 0);
}

/* ---- what is synced ---- */

/* Returns NULL for a folder, or if there is no such file. */
static struct synced_file *file_at(struct file_disk *disk, const char *path)
{
    struct stat status;
    struct synced_file *file;
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode)) return NULL;
    LL_SEARCH_SCALAR(disk->files, file, inode, status.st_ino);
    if (file != NULL) return file;
    file = outside_new(sizeof *file);
    file->inode = status.st_ino;
    LL_PREPEND(disk->files, file);
    return file;
}

static const struct synced_name *name_at(const struct file_disk *disk, const char *path)
{
    const struct synced_name *name = disk->names;
    while (name != NULL && strcmp(name->path, path) != 0)
        name = name->next;
    return name;
}

static void sync_name(void *owner, const char *path)
{
    struct file_disk *disk = owner;
    if (!is_inside(disk, path)) return;
    struct synced_name *name = outside_new(sizeof *name);
    name->file = file_at(disk, path);
    snprintf(name->path, sizeof name->path, "%s", path);
    LL_PREPEND(disk->names, name);
}

static void sync_path(struct file_disk *disk, const char *path)
{
    struct synced_name *name, *next;
    struct synced_file *file = file_at(disk, path);
    if (file != NULL) {
        mem_free(file->bytes);
        file->bytes = load(path, &file->len);
        return;
    }
    LL_FOREACH_SAFE(disk->names, name, next) {
        if (!is_child(name->path, path)) continue;
        LL_DELETE(disk->names, name);
        mem_free(name);
    }
    each_in(path, sync_name, disk);
}

bool file_disk_synced(const struct file_disk *disk, const char *path, struct slice *bytes)
{
    struct stat status;
    char folder[FILE_PATH_SIZE];
    snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    const struct synced_name *name = name_at(disk, path);
    if (name == NULL || name_at(disk, folder) == NULL || name_at(disk, disk->dir) == NULL ||
        stat(path, &status) != 0 || status.st_ino != name->file->inode)
        return false;
    *bytes = slice_make(name->file->bytes, name->file->len);
    return true;
}

void file_disk_free(struct file_disk *disk)
{
    while (disk->files != NULL) {
        struct synced_file *file = disk->files;
        disk->files = file->next;
        mem_free(file->bytes);
        mem_free(file);
    }
    while (disk->names != NULL) {
        struct synced_name *name = disk->names;
        disk->names = name->next;
        mem_free(name);
    }
}

struct visit {
    struct file_disk *disk;
    const struct process *process;
};

static void accept_path(void *owner, const char *path)
{
    const struct visit *visit = owner;
    sync_path(visit->disk, path);
    stamp(path, clock_wall_ms() + visit->process->clock_wrong_ms);
    each_in(path, accept_path, owner);
}

void file_disk_accept(struct file_disk *disk, const struct process *process)
{
    file_disk_free(disk);
    if (access(disk->dir, F_OK) != 0) return;
    sync_name(disk, disk->dir);
    accept_path(&(struct visit){.disk = disk, .process = process}, disk->dir);
}

/* ---- a power loss ---- */

/* The file gets any length from the synced to the present one. Each block is old or new. */
static void damage(const struct synced_file *file, const char *path, struct schedule *schedule)
{
    size_t len;
    char *bytes = load(path, &len);
    unsigned percent = draw_chance(schedule, 50) ? 50 : 1;
    for (size_t at = 0; at < len; at += BLOCK) {
        if (!draw_chance(schedule, percent)) continue;
        for (size_t i = at; i < at + BLOCK && i < len; i++)
            bytes[i] = (char)(i < file->len ? file->bytes[i] : 0);
    }
    if (len > file->len && draw_chance(schedule, 30)) len = draw_between(schedule, file->len, len);
    if (len < file->len && draw_chance(schedule, 50))
        save(path, file->bytes, file->len);
    else
        save(path, bytes, len);
    mem_free(bytes);
}

static void lose_path(void *owner, const char *path)
{
    const struct visit *visit = owner;
    struct schedule *schedule = visit->process->schedule;
    const struct synced_name *name = name_at(visit->disk, path);
    const struct synced_file *file = file_at(visit->disk, path);
    if ((name == NULL || name->file != file) && draw_chance(schedule, file == NULL ? 30 : 50))
        directory_remove(path);
    else if (file != NULL)
        damage(file, path, schedule);
    else
        each_in(path, lose_path, owner);
}

static void bring_back(const struct synced_name *name, struct schedule *schedule)
{
    char folder[FILE_PATH_SIZE];
    snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(name->path, '/') - name->path),
             name->path);
    if (name->file != NULL && access(folder, F_OK) == 0 && access(name->path, F_OK) != 0 &&
        draw_chance(schedule, 50))
        save(name->path, name->file->bytes, name->file->len);
}

void file_disk_lose_power(struct file_disk *disk, const struct process *process)
{
    if (access(disk->dir, F_OK) != 0) return;
    lose_path(&(struct visit){.disk = disk, .process = process}, disk->dir);
    for (const struct synced_name *name = disk->names; name != NULL; name = name->next)
        bring_back(name, process->schedule);
    file_disk_accept(disk, process);
}

void file_disk_close_all(const struct file_disk *disk)
{
    char path[FILE_PATH_SIZE];
    for (int fd = 0; disk->dir[0] != '\0' && fd < DESCRIPTORS_MAX; fd++) {
        path_of(path, fd);
        if (is_inside(disk, path) || is_child(disk->dir, path)) close(fd);
    }
}

/* ---- the program's calls ---- */

/* Returns NULL outside of a process, and for one without files. */
static struct file_disk *disk_now(void)
{
    struct computer *computer = (struct computer *)process_now();
    return computer == NULL || computer->file_disk.dir[0] == '\0' ? NULL : &computer->file_disk;
}

/* Counts a call that changes this path, and may end the process. Returns NULL for other paths. */
static struct file_disk *count_call(const char *path)
{
    struct file_disk *disk = disk_now();
    if (disk == NULL || !is_inside(disk, path)) return NULL;
    if (disk->calls_left == 0 || --disk->calls_left > 0) return disk;
    disk->has_struck = true;
    stamp(path, clock_wall_ms());
    process_exit(-1, disk->cuts_power ? "power loss in a call" : "killed in a call");
}

/* The model's own calls must not count for faulty_io.h. */
static void resume_faults(void)
{
    if (process_now()->has_faulty_files) faulty_resume();
}

WRAP(ssize_t, write, int fd, const void *bytes, size_t len);
ssize_t __wrap_write(int fd, const void *bytes, size_t len)
{
    char path[FILE_PATH_SIZE];
    if (disk_now() == NULL) return __real_write(fd, bytes, len);
    path_of(path, fd);
    const struct file_disk *disk = count_call(path);
    if (disk == NULL) return __real_write(fd, bytes, len);
    ssize_t count = -1;
    errno = ENOSPC;
    if (!((struct computer *)process_now())->is_over_quota)
        count = __real_write(fd, bytes, disk->calls_left == 1 ? (len + 1) / 2 : len);
    int error = errno;
    stamp(path, clock_wall_ms());
    errno = error;
    return count;
}

WRAP(int, ftruncate, int fd, off_t len);
int __wrap_ftruncate(int fd, off_t len)
{
    char path[FILE_PATH_SIZE];
    path_of(path, fd);
    bool is_ours = count_call(path) != NULL;
    int rv = __real_ftruncate(fd, len);
    if (is_ours && rv == 0) stamp(path, clock_wall_ms());
    return rv;
}

WRAP(int, fsync, int fd);
int __wrap_fsync(int fd)
{
    char path[FILE_PATH_SIZE];
    struct file_disk *disk = disk_now();
    healings_sync(fd);
    if (disk == NULL) return __real_fsync(fd);
    path_of(path, fd);
    bool is_ours = count_call(path) != NULL || is_child(disk->dir, path);
    int rv = __real_fsync(fd);
    if (rv != 0 || !is_ours) return rv;
    faulty_disarm();
    sync_path(disk, path);
    resume_faults();
    return 0;
}

WRAP(int, unlink, const char *path);
int __wrap_unlink(const char *path)
{
    struct stat status;
    struct file_disk *disk = count_call(path);
    if (disk == NULL) return __real_unlink(path);
    faulty_disarm();
    bool is_last = stat(path, &status) == 0 && status.st_nlink == 1;
    struct synced_file *file = is_last ? file_at(disk, path) : NULL;
    resume_faults();
    int rv = __real_unlink(path);
    if (rv == 0 && file != NULL) file->inode = 0; /* a new file may get its number */
    return rv;
}

WRAP(int, link, const char *from, const char *to);
int __wrap_link(const char *from, const char *to)
{
    count_call(to);
    return __real_link(from, to);
}

WRAP(int, mkdir, const char *path, mode_t mode);
int __wrap_mkdir(const char *path, mode_t mode)
{
    const struct file_disk *disk = disk_now();
    if (disk != NULL && strcmp(path, disk->dir) != 0) count_call(path);
    return __real_mkdir(path, mode);
}

WRAP(int, statvfs, const char *path, struct statvfs *out);
int __wrap_statvfs(const char *path, struct statvfs *out)
{
    if (disk_now() == NULL) return __real_statvfs(path, out);
    uint64_t free_bytes = ((struct computer *)process_now())->free_bytes;
    *out = (struct statvfs){.f_frsize = BLOCK, .f_bavail = free_bytes / BLOCK};
    return 0;
}

static void add_name(void *owner, const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    buf_append(owner, name, strlen(name) + 1);
}

/* Reads all names first, because a process that ends in on_name would leak the listing. */
WRAP(int, file_list, const char *path, file_name_fn on_name, void *owner, struct errmsg *errmsg);
int __wrap_file_list(const char *path, file_name_fn on_name, void *owner, struct errmsg *errmsg)
{
    const struct file_disk *disk = disk_now();
    struct buf names;
    if (disk == NULL || !is_inside(disk, path))
        return __real_file_list(path, on_name, owner, errmsg);
    struct process *process = process_now();
    const struct files *files = ((const struct computer *)process)->files;
    /* A real disk may hang here, and an open read would then keep the history from being wiped. */
    assert(files == NULL || !files->reader->open);
    uint64_t allocations_left = process->allocations_left;
    process->allocations_left = 0;
    buf_init(&names, 1 << 20);
    each_in(path, add_name, &names);
    process->allocations_left = allocations_left;
    for (size_t at = 0; at < names.len; at += strlen(names.at + at) + 1)
        on_name(owner, names.at + at);
    buf_close(&names);
    return 0;
}

enum { WALKED_MAX = 64 };

static struct walked {
    char path[512];
    struct stat status;
    int kind;
    struct FTW place;
} walked[WALKED_MAX];
static size_t walked_count;

static int add_walked(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    if (walked_count == WALKED_MAX) abort();
    struct walked *one = &walked[walked_count++];
    *one = (struct walked){.status = *status, .kind = kind, .place = *place};
    snprintf(one->path, sizeof one->path, "%s", path);
    return 0;
}

typedef int (*walk_fn)(const char *path, const struct stat *status, int kind, struct FTW *place);

/* Walks the whole tree first, for the same reason. */
WRAP(int, nftw, const char *path, walk_fn on_file, int descriptors, int flags);
int __wrap_nftw(const char *path, walk_fn on_file, int descriptors, int flags)
{
    if (process_now() == NULL) return __real_nftw(path, on_file, descriptors, flags);
    walked_count = 0;
    int rv = __real_nftw(path, add_walked, descriptors, flags);
    for (size_t i = 0; rv == 0 && i < walked_count; i++)
        rv = on_file(walked[i].path, &walked[i].status, walked[i].kind, &walked[i].place);
    return rv;
}

/* Nothing is mounted here. The calls of each tick would use up the injected errors, which are meant
 * for reads and writes. */
WRAP(int, data_dir_check_same, const struct data_dir *dir, struct errmsg *errmsg);
int __wrap_data_dir_check_same(const struct data_dir *dir, struct errmsg *errmsg)
{
    return 0;
}

/* --prune: deletes the files that no backup needs from their folder (file_copies.h). */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/little_endian.h"
#include "cli/backup_scan.h"
#include "cli/file_copies.h"
#include "cli/new_file.h"
#include "store/backup.h"

static int by_name(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct backup_file));
}

/* Sorts `needed`, and drops repetitions: most backups need the same files. */
static void sort_needed(struct buf *needed)
{
    const size_t size = sizeof(struct backup_file);
    size_t kept = size;
    if (needed->len == 0) return;
    qsort(needed->at, needed->len / size, size, by_name);
    for (size_t at = size; at < needed->len; at += size) {
        if (by_name(needed->at + at, needed->at + kept - size) == 0) continue;
        memmove(needed->at + kept, needed->at + at, size);
        kept += size;
    }
    buf_truncate(needed, kept);
}

static bool is_spare(const struct file_copies *copies, const char *name)
{
    struct backup_file file;
    size_t count = copies->needed.len / sizeof file;
    return backup_file_read_name(&file, slice_from(name)) &&
           (count == 0 || bsearch(&file, copies->needed.at, count, sizeof file, by_name) == NULL);
}

/* ---- other backups ---- */

#define MARK_FORMAT "%s" BACKUP_MARK_ENDING

void file_copies_mark(const struct file_copies *copies, const char *path)
{
    char mark[PATH_MAX], dir[PATH_MAX];
    snprintf(mark, sizeof mark, MARK_FORMAT, path);
    /* Without a node's folder, this backup has copied all its files. */
    if (copies->node.dir[0] == '\0' || realpath(copies->node.dir, dir) == NULL)
        (void)unlink(mark);
    else if (file_replace(mark, slice_from(dir)) != 0)
        admin_report(copies->admin, 0, "%s: %s. A restore may need --files", mark, strerror(errno));
}

/* Stops at the first damage, because such a backup cannot be restored. */
static void need_files_of(struct file_copies *copies, FILE *backup, const char *path)
{
    char mark[PATH_MAX + sizeof MARK_FORMAT];
    snprintf(mark, sizeof mark, MARK_FORMAT, path);
    bool is_marked = access(mark, F_OK) == 0;
    if (!backup_skip_head(backup)) {
        admin_report(copies->admin, 0,
                     "%s is not a backup, or is compressed, so no files are kept for it", path);
        return;
    }
    for (struct slice row; (row = backup_next_event(backup)).len > 0;) {
        struct event event;
        struct slice list = event_peek_files(row);
        bool is_in_place = is_marked && list.len > 0 && event_decode(&event, row, NULL) == 0;
        file_copies_need(copies, list, is_in_place ? &event.id : NULL);
    }
}

static int keep_files_of(struct file_copies *copies, const char *path)
{
    struct stat about;
    if (stat(path, &about) != 0) return errno == ENOENT ? 0 : file_copies_fail(copies, path);
    if (!S_ISREG(about.st_mode) || about.st_size == 0) return 0;
    FILE *backup = fopen(path, "rbe");
    if (backup == NULL) return file_copies_fail(copies, path);
    size_t before = copies->needed.len;
    need_files_of(copies, backup, path);
    int code = ferror(backup) ? file_copies_fail(copies, path) : 0;
    fclose(backup);
    if (copies->needed.len > before) sort_needed(&copies->needed);
    return code;
}

static int on_backup(void *owner, const char *name)
{
    struct file_copies *copies = owner;
    char path[PATH_MAX];
    const char *ending = strrchr(name, '.');
    if (ending != NULL && strcmp(ending, BACKUP_MARK_ENDING) == 0) return 0;
    snprintf(path, sizeof path, "%s/%s", copies->keep_for, name);
    return keep_files_of(copies, path);
}

/* Does it have a backup's head, but not its end? */
static bool is_cut_off(const char *path)
{
    char bytes[BACKUP_HEAD_FIXED];
    struct stat about;
    FILE *file = lstat(path, &about) == 0 && S_ISREG(about.st_mode) ? fopen(path, "rbe") : NULL;
    if (file == NULL) return false;
    size_t len = fread(bytes, 1, sizeof bytes, file);
    bool is_cut = backup_head_size(slice_make(bytes, len), NULL) > 0 &&
                  fseek(file, -BACKUP_END_SIZE, SEEK_END) == 0 && fread(bytes, 1, 4, file) == 4 &&
                  little_load_u32(bytes) != BACKUP_END;
    fclose(file);
    return is_cut;
}

static int drop_partial(void *dir, const char *name)
{
    char path[PATH_MAX];
    const char *ending = strrchr(name, '.');
    snprintf(path, sizeof path, "%s/%s", *(const char **)dir, name);
    if (ending != NULL && strcmp(ending, ".partial") == 0 && is_cut_off(path))
        new_file_drop_partial(path);
    return 0;
}

void file_copies_drop_partials(const struct file_copies *copies)
{
    const char *dir = copies->keep_for;
    if (dir != NULL) (void)file_list(dir, drop_partial, (void *)&dir, NULL);
}

/* ---- the folder ---- */

static int list(struct file_copies *copies, const char *dir, file_name_fn on_name)
{
    struct errmsg errmsg = {{0}};
    int rv = file_list(dir, on_name, copies, &errmsg);
    if (rv >= 0) return rv;
    return admin_report(copies->admin, CLI_REJECTED, "%s", errmsg.text);
}

enum { HAS_SPARE = 100 }; /* no exit code */

static int find_spare(void *owner, const char *name)
{
    return is_spare(owner, name) ? HAS_SPARE : 0;
}

static int delete_spare(void *owner, const char *name)
{
    struct file_copies *copies = owner;
    if (!is_spare(copies, name)) return 0;
    if (unlinkat(copies->fd, name, 0) != 0) return file_copies_fail(copies, copies->dir);
    copies->pruned++;
    return 0;
}

int file_copies_prune(struct file_copies *copies)
{
    if (!copies->must_prune || (access(copies->dir, F_OK) != 0 && errno == ENOENT)) return 0;
    int code = file_copies_open(copies);
    sort_needed(&copies->needed);
    /* Reading the other backups takes long, so first see whether anything could go. */
    if (code == 0) code = list(copies, copies->dir, find_spare);
    if (code != HAS_SPARE) return code;
    code = copies->keep_for == NULL ? 0 : list(copies, copies->keep_for, on_backup);
    if (code == 0) code = list(copies, copies->dir, delete_spare);
    return code != 0 ? code : file_copies_sync(copies);
}

int file_copies_prune_first(struct file_copies *copies, const char *path)
{
    if (copies->keep_for == NULL || access(copies->dir, F_OK) != 0) return 0;
    int code = file_copies_open(copies);
    if (code == 0) code = keep_files_of(copies, path);
    return code != 0 ? code : file_copies_prune(copies);
}

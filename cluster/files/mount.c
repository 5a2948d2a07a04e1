/* Watches the folder of the files, which may be on a mount that goes away.
 *
 * A missing mount looks like an empty folder. A node that believed it would call its files lost,
 * fetch them all onto the disk below, and acknowledge uploads that the mount later hides. So while
 * the folder is away, the node writes nothing, and answers that it does not know.
 *
 * A read of files.mount_check may be a request to a server that charges for it. So the node reads
 * it only at its start, when a file seems to be missing, and while the folder is away. Otherwise a
 * stat will do.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/files/files_state.h"

static void set_state(struct files *files, enum mount_state state, const char *text)
{
    struct mount_report *report = &files->mount.report;
    if (state != report->state && state == MOUNT_USABLE)
        log_info("the folder of files is usable again", "path=%s", files->disk.dir);
    else if (state != report->state)
        log_warn("the folder of files is not usable", "reason=\"this node %s\"", text);
    report->state = (uint8_t)state;
    text_copy(report->text, sizeof report->text, slice_from(text));
}

void mount_close(struct files *files)
{
    if (files->mount.lock_fd >= 0) close(files->mount.lock_fd);
    files->mount.lock_fd = -1;
}

/* Reads errno, and returns false. The next mount may be another file system. */
static bool lose(struct files *files, const char *path)
{
    struct errmsg why;
    errmsg_set(&why, "cannot reach its files, so check their mount: %s: %s", path, strerror(errno));
    set_state(files, MOUNT_AWAY, why.text);
    mount_close(files);
    memset(files->disk.is_synced, 0, sizeof files->disk.is_synced);
    return false;
}

enum depth { BY_NAME, BY_READING };

static bool look(struct files *files, enum depth depth, uint64_t *free_bytes)
{
    const char *check = files->options.mount_check;
    struct stat found;
    if (check != NULL && (depth == BY_NAME ? stat(check, &found) : file_try_read(check)) != 0)
        return lose(files, check);
    return file_store_free_bytes(&files->disk, free_bytes) == 0 || lose(files, files->disk.dir);
}

bool mount_measure(struct files *files, uint64_t *free_bytes)
{
    return !mount_has_failed(&files->mount.report) && look(files, BY_NAME, free_bytes);
}

bool mount_is_there(struct files *files)
{
    if (mount_hides_files(&files->mount.report)) return false;
    return files->options.mount_check == NULL || look(files, BY_NAME, &(uint64_t){0});
}

bool mount_confirm(struct files *files)
{
    return !mount_hides_files(&files->mount.report) && look(files, BY_READING, &(uint64_t){0});
}

void mount_doubt(struct files *files)
{
    files->mount.wants_probe = true;
}

static void probe(struct files *files)
{
    struct mount *mount = &files->mount;
    struct errmsg why, text;
    bool needs_lock = files->options.is_outside && mount->lock_fd < 0;
    int rv = needs_lock ? file_store_lock(files->disk.dir, &mount->lock_fd, &why) : 0;
    if (rv == 0) rv = file_store_probe(&files->disk, &why);
    mount->wants_probe = false;
    if (rv != 0) errmsg_set(&text, "cannot store files: %s", why.text);
    set_state(files, rv == 0 ? MOUNT_USABLE : MOUNT_BROKEN, rv == 0 ? "" : text.text);
}

bool mount_tick(struct files *files, uint64_t now_ms)
{
    struct mount *mount = &files->mount;
    if (now_ms < mount->next_ms) return false;
    bool is_first = mount->next_ms == 0;
    mount->next_ms = now_ms + FILES_LOOK_MS;
    enum depth depth = is_first || mount_hides_files(&mount->report) ? BY_READING : BY_NAME;
    if (!look(files, depth, &(uint64_t){0})) return true;
    if ((is_first && files->options.is_outside) || mount->wants_probe ||
        mount_has_failed(&mount->report))
        probe(files);
    return true;
}

void mount_status(const struct files *files, struct mount_report *report)
{
    struct errmsg text;
    *report = files->mount.report;
    if (report->state != MOUNT_USABLE) return;
    if (files->ownership.is_foreign) {
        errmsg_set(&text,
                   "deletes no files, because their folder belongs to another node. If that node "
                   "is gone for good, remove %s/" FILE_OWNER,
                   files->disk.dir);
    } else if (files->collection.has_failed || files->collection.had_failed) {
        errmsg_set(&text, "cannot delete removed files in %s: its log says why", files->disk.dir);
    } else {
        return;
    }
    report->state = MOUNT_KEEPS_ALL;
    text_copy(report->text, sizeof report->text, slice_from(text.text));
}

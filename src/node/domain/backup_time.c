#include "node/domain/backup_time.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/file.h"
#include "base/log.h"
#include "node/loop.h"

int64_t backup_time_load(struct backup_time *file, const struct data_dir *dir)
{
    LOCAL_BUF(text, 32);
    uint64_t at_ms;
    *file = (struct backup_time){.dir = dir};
    data_dir_path(dir, "last-backup", file->path, sizeof file->path);
    if (file_load(file->path, &text, NULL) == ERR_NOT_FOUND) return 0;
    struct slice rest = buf_slice(&text);
    if (slice_to_u64(slice_cut(&rest, '\n'), &at_ms) && at_ms <= INT64_MAX)
        file->at_ms = (int64_t)at_ms;
    else
        log_warn("file ignored", "path=%s reason=\"damaged\"", file->path);
    return file->at_ms;
}

static void on_pool(uv_work_t *work)
{
    struct backup_time *file = work->data;
    char text[32];
    snprintf(text, sizeof text, "%" PRId64 "\n", file->at_ms);
    bool is_saved = file_replace(file->path, slice_from(text)) == 0 &&
                    file_sync_directory(file->dir->path, NULL) == 0;
    int error = is_saved ? 0 : errno;
    if (error != 0 && error != file->error)
        log_warn("time of the backup not saved", "path=%s reason=\"%s\"", file->path,
                 strerror(error));
    file->error = error;
}

static void on_saved(uv_work_t *work, int status)
{
    struct backup_time *file = work->data;
    (void)status;
    file->is_saving = false;
}

void backup_time_save(struct backup_time *file, uv_loop_t *loop, int64_t at_ms)
{
    /* A directory with files but without VERSION would be rejected at the next start. */
    if (file->is_saving || at_ms == 0 || file->dir->state != DATA_DIR_FORMED) return;
    if (at_ms == file->at_ms && file->error == 0) return;
    file->at_ms = at_ms;
    file->is_saving = true;
    loop_queue(loop, &file->work, file, on_pool, on_saved);
}

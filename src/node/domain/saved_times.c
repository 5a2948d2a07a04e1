#include "node/domain/saved_times.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "node/loop.h"

int64_t saved_times_open(struct saved_times *times, const struct data_dir *dir)
{
    LOCAL_BUF(text, 32);
    uint64_t at_ms;
    *times = (struct saved_times){.backup.dir = dir, .date.dir = dir};
    data_dir_path(dir, "last-backup", times->backup.path, sizeof times->backup.path);
    data_dir_path(dir, TRUSTED_DATE_FILE, times->date.path, sizeof times->date.path);
    if (file_load(times->backup.path, &text, NULL) == ERR_NOT_FOUND) return 0;
    struct slice rest = buf_slice(&text);
    if (slice_to_u64(slice_cut(&rest, '\n'), &at_ms) && at_ms <= INT64_MAX) return (int64_t)at_ms;
    log_warn("file ignored", "path=%s reason=\"damaged\"", times->backup.path);
    return 0;
}

/* A full disk has no room for a second file. But a `clock` that grows old would look like a jump of
 * the date. Readers ignore what remains after the first line. */
static bool overwrite(const struct time_file *file)
{
    int fd = file_open_own(file->path, O_WRONLY);
    if (fd < 0) return false;
    bool is_written = file_write(fd, slice_from(file->text)) == 0;
    return close(fd) == 0 && is_written;
}

static void on_pool(uv_work_t *work)
{
    struct time_file *file = work->data;
    bool is_saved = file_replace(file->path, slice_from(file->text)) == 0 &&
                    file_sync_directory(file->dir->path, NULL) == 0;
    int error = is_saved ? 0 : errno;
    if (error != 0 && overwrite(file)) error = 0;
    if (error != 0 && error != file->error)
        log_warn("time not saved", "path=%s reason=\"%s\"", file->path, strerror(error));
    file->error = error;
}

static void on_saved(uv_work_t *work, int status)
{
    struct time_file *file = work->data;
    (void)status;
    file->is_saving = false;
}

static void save(struct time_file *file, uv_loop_t *loop, struct slice text)
{
    /* A directory with files but without VERSION would be rejected at the next start. */
    if (file->is_saving || file->dir->state != DATA_DIR_FORMED) return;
    if (slice_equal(text, slice_from(file->text)) && file->error == 0) return;
    snprintf(file->text, sizeof file->text, "%.*s", (int)text.len, text.at);
    file->is_saving = true;
    loop_queue(loop, &file->work, file, on_pool, on_saved);
}

void saved_times_update(struct saved_times *times, uv_loop_t *loop,
                        const struct cluster_status *status)
{
    LOCAL_BUF(backup, sizeof times->backup.text);
    LOCAL_BUF(date, sizeof times->date.text);
    buf_printf(&backup, "%" PRId64 "\n", status->last_backup_at_ms);
    if (status->last_backup_at_ms != 0) save(&times->backup, loop, buf_slice(&backup));
    trusted_date_add(&date, status->date);
    save(&times->date, loop, buf_slice(&date));
}

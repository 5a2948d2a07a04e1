/* Deletes files that are not needed, and counts the others. It walks through the directory after
 * the start, after erasures, and every PASS_EVERY_MS.
 *
 *   an upload                       goes when nothing was added for UPLOAD_IDLE_MS
 *   a file whose command is stored  goes unless the event lists it and is not erased
 *   any other file                  goes when a stored event is later than its deadline
 *
 * The last rule cannot race with sending, because the chat rejects the command from then on
 * (chat/files.h). It spares files that are older than the history: an operator may have given the
 * directory to the wrong cluster.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "cluster/files/files_state.h"
#include "store/read_all.h"
#include "store/times.h"

enum {
    UPLOAD_IDLE_MS = 45 * 60 * 1000, /* with PASS_EVERY_MS, less than the promised hour */
    PASS_EVERY_MS = 5 * 60 * 1000,
    PASS_PAUSE_MS = 1000,
    TICK_FILES = 400 /* after this many, the next folder waits for the next tick */
};

struct pass {
    struct files *files;
    int64_t first_ms, last_ms; /* of the stored events */
    uint64_t bytes, count;
};

static bool lists(const struct event *event, const struct file_ref *stored)
{
    struct file_info file;
    for (struct slice rest = event->files; file_list_next(&rest, &file);) {
        struct file_ref listed = file_ref_of(&file, &event->id);
        if (file_ref_equal(&listed, stored)) return true;
    }
    return false;
}

/* The upload may be from before a jump of the date, or from after it. One from a date that the
 * clock has left again must not stay for years. */
static bool is_upload_fresh(const struct files *files, int64_t written_ms)
{
    return llabs(clock_wall_ms() - written_ms) < UPLOAD_IDLE_MS ||
           llabs(trusted_date_now(files->view.date) - written_ms) < UPLOAD_IDLE_MS;
}

static bool is_needed(const struct pass *pass, const struct stored_file *file)
{
    struct event_reader *reader = pass->files->reader;
    struct event event;
    uint64_t number;
    if (!file->ref.is_sent) return is_upload_fresh(pass->files, file->written_ms);
    int64_t began_ms = file_id_time(&file->ref.id);
    int rv = event_reader_command(reader, &file->ref.command, &number);
    if (rv == ERR_NOT_FOUND)
        return pass->last_ms <= began_ms + FILE_SEND_MAX_MS || began_ms < pass->first_ms;
    if (rv != 0 || event_reader_get(reader, number, &event, NULL) != 0) return true;
    if (awaits_copy(&event)) return true;
    if (lists(&event, &file->ref) && !event_reader_hides(reader, &event)) return true;
    /* A node that was away during the removal still has the upload, too. */
    if (event.is_erased || event_reader_hides(reader, &event))
        file_store_remove(&pass->files->disk, &(struct file_ref){.id = file->ref.id});
    return false;
}

static void on_file(void *owner, const struct stored_file *file)
{
    struct pass *pass = owner;
    pass->count++;
    if (pass->files->view.is_rejoining || is_needed(pass, file))
        pass->bytes += file->ref.size;
    else
        file_store_remove(&pass->files->disk, &file->ref);
}

static bool is_due(const struct files *files, uint64_t stored, uint64_t now_ms)
{
    const struct collection *collection = &files->collection;
    uint64_t erasure = files->view.last_erasure, paused_ms = now_ms - collection->ended_ms;
    bool has_erased = erasure > collection->number && stored > collection->number;
    return paused_ms >= (has_erased ? PASS_PAUSE_MS : PASS_EVERY_MS);
}

void collect_tick(struct files *files, uint64_t now_ms)
{
    struct collection *collection = &files->collection;
    struct pass pass = {.files = files};
    struct event_meta meta;
    struct event first;
    if (files->view.id == 0) return; /* the first view brings the trusted date */
    if (event_reader_begin(files->reader, &meta) != 0) return;
    if (collection->bucket == FILE_BUCKETS && is_due(files, meta.number, now_ms))
        collection->bucket = 0;
    if (collection->bucket == 0) collection->number = meta.number;
    if (collection->bucket < FILE_BUCKETS &&
        event_reader_get(files->reader, 1, &first, NULL) == 0) {
        pass.first_ms = first.at_ms;
        pass.last_ms = meta.at_ms + set_backs_total_ms(event_reader_set_backs(files->reader));
    }
    for (; collection->bucket < FILE_BUCKETS && pass.count < TICK_FILES; collection->bucket++) {
        pass.bytes = 0;
        if (file_store_list(&files->disk, collection->bucket, on_file, &pass) == 0)
            files->bytes[collection->bucket] = pass.bytes;
        collection->ended_ms = now_ms;
    }
    event_reader_end(files->reader);
}

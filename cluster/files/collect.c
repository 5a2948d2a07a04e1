/* Deletes files that are not needed, and counts the others. It walks through the directory after
 * the start, after erasures, and every PASS_EVERY_MS.
 *
 *   an upload                       goes when nothing was added for UPLOAD_IDLE_MS
 *   a file whose command is stored  goes unless the event lists it and is not erased
 *   any other file                  goes when a stored event is later than its deadline
 *
 * A file that RESCUE names stays (recovery/rescue_file.h), unless the chat has erased its message.
 *
 * The last rule cannot race with sending, because the chat rejects the command from then on
 * (chat/files/files.h). It spares files that are older than the history: an operator may have given
 * the directory to the wrong cluster. Nothing goes from a folder that is not this node's, except
 * for old uploads and removed files once it is abandoned (owner.c).
 *
 * The disk may hang. So no read transaction is open meanwhile: it would keep the history from
 * reusing its pages, and from being wiped.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "cluster/files/files_state.h"
#include "cluster/recovery/rescue_file.h"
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
    struct rescue_file rescue;
    bool has_rescue, is_rescue_unreadable;
};

/* The upload may be from before a jump of the date, or from after it. One from a date that the
 * clock has left again must not stay for years. */
static bool is_upload_fresh(const struct files *files, int64_t written_ms)
{
    return llabs(clock_wall_ms() - written_ms) < UPLOAD_IDLE_MS ||
           llabs(trusted_date_now(files->view.date) - written_ms) < UPLOAD_IDLE_MS;
}

enum fate { STAYS, GOES, GOES_WITH_UPLOAD };

/* Needs a read transaction. */
static enum fate fate_of_sent(const struct pass *pass, const struct file_ref *file)
{
    struct event_reader *reader = pass->files->reader;
    struct event event;
    uint64_t number;
    int64_t began_ms = file_id_time(&file->id);
    int rv = event_reader_command(reader, &file->command, &number);
    if (rv == ERR_NOT_FOUND)
        return pass->last_ms <= began_ms + FILE_SEND_MAX_MS || began_ms < pass->first_ms ? STAYS
                                                                                         : GOES;
    if (rv != 0 || event_reader_get(reader, number, &event, NULL) != 0) return STAYS;
    if (awaits_copy(&event)) return STAYS;
    if (file_list_names(event.files, &event.id, file) && !event_reader_hides(reader, &event))
        return STAYS;
    /* A node that was away during the removal still has the upload, too. */
    return event.is_erased || event_reader_hides(reader, &event) ? GOES_WITH_UPLOAD : GOES;
}

/* The node saves RESCUE before it stores any event that could make such a file look unsent. */
static bool is_rescued(struct pass *pass, const struct file_ref *file)
{
    if (!pass->has_rescue)
        pass->is_rescue_unreadable =
            rescue_file_load(&pass->rescue, pass->files->view.data_dir, NULL) != 0;
    pass->has_rescue = true;
    return pass->is_rescue_unreadable || rescue_file_names(&pass->rescue, file);
}

static enum fate fate_of(struct pass *pass, const struct stored_file *file)
{
    struct files *files = pass->files;
    bool may_delete = files->ownership.is_ours || files->ownership.is_abandoned;
    if (files->view.is_rejoining || !may_delete) return STAYS;
    if (!file->ref.is_sent) return is_upload_fresh(files, file->written_ms) ? STAYS : GOES;
    if (event_reader_begin(files->reader, NULL) != 0) return STAYS;
    enum fate fate = fate_of_sent(pass, &file->ref);
    event_reader_end(files->reader);
    if (fate == GOES && !files->ownership.is_ours) return STAYS;
    return fate == GOES && is_rescued(pass, &file->ref) ? STAYS : fate;
}

static void on_file(void *owner, const struct stored_file *file)
{
    struct pass *pass = owner;
    const struct file_store *disk = &pass->files->disk;
    enum fate fate = fate_of(pass, file);
    pass->count++;
    if (fate == GOES_WITH_UPLOAD) file_store_remove(disk, &(struct file_ref){.id = file->ref.id});
    if (fate != STAYS && file_store_remove(disk, &file->ref)) return;
    pass->files->collection.has_failed |= fate != STAYS;
    pass->bytes += file->ref.size;
}

static bool is_due(const struct files *files, uint64_t stored, uint64_t now_ms)
{
    const struct collection *collection = &files->collection;
    uint64_t erasure = files->view.last_erasure, paused_ms = now_ms - collection->ended_ms;
    bool has_erased = erasure > collection->number && stored > collection->number;
    bool may_delete_now = collection->has_spared && files->ownership.is_ours;
    return paused_ms >= (has_erased || may_delete_now ? PASS_PAUSE_MS : PASS_EVERY_MS);
}

/* A missing mount shows empty folders, so the pass must begin again. */
static bool restarts_if_away(struct files *files)
{
    if (mount_is_there(files)) return false;
    files->collection.bucket = 0;
    return true;
}

void collect_tick(struct files *files, uint64_t now_ms)
{
    struct collection *collection = &files->collection;
    struct pass pass = {.files = files};
    struct event_meta meta;
    struct event first;
    if (files->view.id == 0) return; /* the first view brings the trusted date */
    if (mount_hides_files(&files->mount.report)) {
        collection->bucket = 0; /* the pass may have seen empty folders */
        return;
    }
    if (event_reader_begin(files->reader, &meta) != 0) return;
    if (collection->bucket == FILE_BUCKETS && is_due(files, meta.number, now_ms))
        collection->bucket = 0;
    if (collection->bucket == 0)
        *collection =
            (struct collection){.number = meta.number, .had_failed = collection->has_failed};
    if (collection->bucket < FILE_BUCKETS &&
        event_reader_get(files->reader, 1, &first, NULL) == 0) {
        pass.first_ms = first.at_ms;
        pass.last_ms = meta.at_ms + set_backs_total_ms(event_reader_set_backs(files->reader));
    }
    event_reader_end(files->reader);
    if (collection->bucket == FILE_BUCKETS || restarts_if_away(files)) return;
    for (bool is_enough = false; collection->bucket < FILE_BUCKETS && !is_enough;
         collection->bucket++) {
        pass.bytes = 0;
        if (file_store_list(&files->disk, collection->bucket, on_file, &pass) == 0)
            files->bytes[collection->bucket] = pass.bytes;
        collection->ended_ms = now_ms;
        collection->has_spared |= !files->ownership.is_ours;
        /* Requests wait meanwhile, and each folder may take a round trip to a server. */
        is_enough = pass.count >= TICK_FILES || clock_ms() - now_ms > FILES_TICK_MS;
    }
    rescue_file_close(&pass.rescue);
    if (restarts_if_away(files)) return;
    if (collection->bucket == FILE_BUCKETS) collection->had_failed = false;
}

/* Gets files from other members. The pieces go into an upload here, whose digest this node computes
 * itself. So a sent file is right, wherever its pieces came from. */
#include <utlist.h>

#include "base/mem.h"
#include "cluster/files/files_state.h"

enum {
    FETCHES_MAX = 1024,
    FETCHES_RUNNING_MAX = 8,
    WINDOW = 3,   /* pieces of one file that are asked for, or wait for an earlier one */
    TRIES_MAX = 3 /* the upload here may turn out damaged, or to have other bytes */
};

enum { RUNNING = 1 }; /* a result, like the error codes */

struct fetch {
    struct fetch *next, *prev;
    struct file_ref file;
    uint64_t source;
    unsigned tries;
    bool has_begun;
    uint64_t have, asked;    /* pieces */
    struct ask asks[WINDOW]; /* for the pieces from `have` to `asked`: a ring */
};

bool fetch_want(struct files *files, const struct file_ref *file, uint64_t source)
{
    struct fetch *fetch = files->fetches;
    while (fetch != NULL && !file_id_equal(&fetch->file.id, &file->id))
        fetch = fetch->next;
    if (fetch != NULL && fetch->file.is_sent) return file_ref_equal(&fetch->file, file);
    if (fetch == NULL) {
        if (files->fetches_count == FETCHES_MAX) return false;
        fetch = mem_new(sizeof *fetch);
        DL_APPEND(files->fetches, fetch);
        files->fetches_count++;
    } else if (!file->is_sent && file->size <= fetch->file.size) {
        return true;
    }
    fetch->file = *file;
    if (source != 0) fetch->source = source;
    files_wake(files);
    return true;
}

static void drop_asks(struct files *files, struct fetch *fetch)
{
    for (; fetch->asked > fetch->have; fetch->asked--)
        pieces_drop(files, &fetch->asks[(fetch->asked - 1) % WINDOW]);
}

static void end(struct files *files, struct fetch *fetch)
{
    drop_asks(files, fetch);
    DL_DELETE(files->fetches, fetch);
    files->fetches_count--;
    mem_free(fetch);
}

/* Goes on from what is on disk. */
static int begin(struct files *files, struct fetch *fetch)
{
    struct upload_state state;
    if (fetch->tries++ == TRIES_MAX) return ERR_IO;
    drop_asks(files, fetch);
    fetch->has_begun = true;
    if (fetch->file.is_sent && file_store_has(&files->disk, &fetch->file))
        return file_store_keep(&files->disk, &fetch->file);
    int rv = file_store_upload(&files->disk, &fetch->file.id, &state);
    fetch->have = fetch->asked = state.pieces;
    return rv == 0 ? RUNNING : rv;
}

static int take_piece(struct files *files, struct fetch *fetch, struct ask *ask)
{
    /* The upload may have been sent since we asked. Then the others have it under that name. */
    if (ask->status != 0)
        return ask->file.is_sent == fetch->file.is_sent ? ask->status : begin(files, fetch);
    struct file_append append = {
        .id = fetch->file.id, .offset = ask->offset, .piece = shared_slice(ask->piece.bytes)};
    int rv = files_check_room(files, 0);
    if (rv == 0) rv = file_store_append(&files->disk, &append);
    if (append.is_new) files->bytes[file_bucket(&append.id)] += append.piece.len;
    pieces_drop(files, ask);
    fetch->have++;
    if (rv == ERR_DATA) file_store_remove(&files->disk, &(struct file_ref){.id = append.id});
    if (rv == ERR_DATA || rv == ERR_NOT_FOUND) return begin(files, fetch);
    return rv == 0 ? RUNNING : rv;
}

static int ask_next(struct files *files, struct fetch *fetch)
{
    int rv = files_check_room(files, 0);
    if (rv != 0) return rv;
    struct ask *ask = &fetch->asks[fetch->asked % WINDOW];
    *ask = (struct ask){
        .file = fetch->file, .offset = fetch->asked++ * FILE_PIECE, .first = fetch->source};
    pieces_ask(files, ask);
    return RUNNING;
}

static int advance(struct files *files, struct fetch *fetch)
{
    uint64_t pieces = file_pieces(fetch->file.size);
    if (mount_hides_files(&files->mount.report)) return ERR_AWAY;
    int rv = fetch->has_begun ? RUNNING : begin(files, fetch);
    while (rv == RUNNING) {
        struct ask *oldest = &fetch->asks[fetch->have % WINDOW];
        if (fetch->have >= pieces) {
            rv = fetch->file.is_sent ? file_store_keep(&files->disk, &fetch->file) : 0;
            if (rv == ERR_NOT_FOUND) rv = begin(files, fetch);
        } else if (fetch->asked > fetch->have && oldest->is_done) {
            rv = take_piece(files, fetch, oldest);
        } else if (fetch->asked == pieces || fetch->asked == fetch->have + WINDOW) {
            break;
        } else {
            rv = ask_next(files, fetch);
        }
    }
    return rv;
}

bool fetch_step(struct files *files, struct fetched *result)
{
    struct fetch *fetch = files->fetches;
    for (size_t i = 0; fetch != NULL && i < FETCHES_RUNNING_MAX; i++, fetch = fetch->next) {
        uint64_t had = fetch->have;
        *result = (struct fetched){.status = advance(files, fetch)};
        result->file = fetch->file;
        if (result->status != RUNNING) {
            result->needs_absent =
                result->status == ERR_NO_LEADER && fetch->asks[fetch->have % WINDOW].needs_absent;
            end(files, fetch);
            return true;
        }
        if (fetch->have <= had) continue;
        /* The uploader waits for each piece, and may be ahead of us all the time. */
        *result =
            (struct fetched){.file = {.id = fetch->file.id, .size = fetch->have * FILE_PIECE}};
        if (!fetch->file.is_sent) return true;
    }
    return false;
}

void fetch_close(struct files *files)
{
    while (files->fetches != NULL)
        end(files, files->fetches);
}

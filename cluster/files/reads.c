/* Reads a piece for a client: from this node's disk, or else from another member. A missing file is
 * then fetched, and a damaged piece is mended. If that fails, repair.c keeps trying. */
#include <inttypes.h>

#include <utlist.h>

#include "base/log.h"
#include "cluster/files/files_state.h"

static void take(struct file_request *request, const struct file_piece *piece)
{
    request->bytes = piece->bytes;
    if (!request->file.is_sent) request->file.digest = piece->digest;
}

void reads_begin(struct files *files, struct file_request *request)
{
    struct file_piece piece = {.bytes = NULL};
    int rv = file_store_read(&files->disk, &request->file, request->offset, &piece);
    if (rv == 0) {
        take(request, &piece);
        file_request_end(request, 0);
        return;
    }
    /* A failing mount may hide a file, or break off its read. */
    bool needs_repair = request->file.is_sent && mount_confirm(files);
    request->is_damaged =
        needs_repair && rv == ERR_DATA && file_store_has(&files->disk, &request->file);
    if (needs_repair && !request->is_damaged) (void)fetch_want(files, &request->file, 0);
    request->ask = (struct ask){.file = request->file, .offset = request->offset};
    pieces_ask(files, &request->ask);
    DL_APPEND(files->reads, request);
}

static bool mend(struct files *files, const struct file_request *request)
{
    const struct ask *ask = &request->ask;
    bool is_mended = ask->status == 0 &&
                     file_store_mend(&files->disk, &ask->file, ask->offset, &ask->piece) == 0;
    files->mended += is_mended;
    LOCAL_BUF(id, 2 * sizeof ask->file.id);
    buf_add_hex(&id, &ask->file.id, sizeof ask->file.id);
    log_warn("a file is damaged", "id=%.*s offset=%" PRIu64 " mended=%s", (int)id.len, id.at,
             ask->offset, is_mended ? "yes" : "no");
    return is_mended;
}

/* Mends a damaged piece if it can. */
static bool stays_troubled(struct files *files, const struct file_request *request)
{
    if (!request->file.is_sent || files->is_stopping || mount_hides_files(&files->mount.report))
        return false;
    return request->is_damaged ? !mend(files, request) : request->ask.status != 0;
}

void reads_step(struct files *files,
                bool (*on_trouble)(struct files *, const struct file_request *))
{
    struct file_request *request, *next;
    DL_FOREACH_SAFE(files->reads, request, next) {
        if (files->is_stopping) pieces_drop(files, &request->ask);
        if (!request->ask.is_done) continue;
        DL_DELETE(files->reads, request);
        if (request->ask.status == ERR_NO_LEADER && files_try_later(files, request)) continue;
        int status = files->is_stopping ? ERR_CLOSED : request->ask.status;
        if (stays_troubled(files, request) && !on_trouble(files, request) &&
            status == ERR_NOT_FOUND)
            status = ERR_AWAY;
        take(request, &request->ask.piece);
        file_request_end(request, status);
    }
}

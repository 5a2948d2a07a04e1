/* Brings a file of a lost event to a majority, before the rescue sends its command again
 * (recovery/node_rescue.h). The view asks for one file at a time, and the status answers. */
#include "cluster/files/files_state.h"

/* A piece's checksum covers the file's id, so a link would not do. */
static int copy(struct files *files, const struct file_ref *lost, const struct file_ref *file)
{
    if (file_store_has(&files->disk, file)) return 0;
    if (!file_store_has(&files->disk, lost)) return mount_confirm(files) ? ERR_NOT_FOUND : ERR_AWAY;
    int rv = files_check_room(files, file->size);
    if (rv == 0) (void)file_store_remove(&files->disk, &(struct file_ref){.id = file->id});
    for (uint64_t i = 0; rv == 0 && i < file_pieces(file->size); i++) {
        struct file_piece piece;
        rv = file_store_read(&files->disk, lost, i * FILE_PIECE, &piece);
        if (rv != 0) break;
        struct file_append append = {
            .id = file->id, .offset = i * FILE_PIECE, .piece = shared_slice(piece.bytes)};
        rv = file_store_append(&files->disk, &append);
        if (append.is_new) files->bytes[file_bucket(&append.id)] += append.piece.len;
        shared_unref(piece.bytes);
    }
    return rv == 0 ? file_store_keep(&files->disk, file) : rv;
}

static void on_secured(struct file_request *request)
{
    struct rescued *rescued = (struct rescued *)request;
    rescued->answered = rescued->begun;
    rescued->status = request->status;
}

void rescued_step(struct files *files)
{
    struct rescued *rescued = &files->rescued;
    const struct rescued_file *wanted = &files->view.rescued;
    if (wanted->request == rescued->begun || rescued->answered != rescued->begun) return;
    rescued->begun = wanted->request;
    rescued->request =
        (struct file_request){.task = FILE_SECURE, .file = wanted->file, .on_done = on_secured};
    int rv = copy(files, &wanted->lost, &wanted->file);
    /* If this node lacks the file, another one may have it. */
    if (rv == 0 || rv == ERR_NOT_FOUND || rv == ERR_DATA)
        copies_secure_file(files, &rescued->request);
    else
        file_request_end(&rescued->request, rv);
}

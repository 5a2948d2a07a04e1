#include "api/files/upload_bytes.h"

#include "base/mem.h"
#include "chat/files/media.h"
#include "node/worker/upload_rules.h"

struct bytes_upload {
    struct web_thread *thread;
    struct slice bytes;
    struct file_info file; /* its size and digest cover the pieces that are stored */
    struct file_allowance allowance;
    void (*done)(void *owner, const struct file_info *file);
    void *owner;
};

static void append_next(struct bytes_upload *upload);

static void on_appended(void *owner, const struct file_request *request)
{
    struct bytes_upload *upload = owner;
    upload->file.size = request->file.size;
    upload->file.digest = request->file.digest;
    if (request->status == 0 && upload->file.size < upload->bytes.len) {
        append_next(upload);
        return;
    }
    upload->done(upload->owner, request->status == 0 ? &upload->file : NULL);
    mem_free(upload);
}

static void append_next(struct bytes_upload *upload)
{
    struct slice piece = slice_first(slice_skip(upload->bytes, upload->file.size), FILE_PIECE);
    struct file_request request = {.task = FILE_APPEND,
                                   .file.id = upload->file.id,
                                   .offset = upload->file.size,
                                   .bytes = shared_copy(piece),
                                   .allowance = upload->allowance};
    web_thread_files(upload->thread, &request, on_appended, upload);
}

void upload_bytes(struct web_thread *thread, const struct principal *sender, struct slice name,
                  struct slice bytes, void (*done)(void *owner, const struct file_info *file),
                  void *owner)
{
    struct outcome refusal;
    if (!upload_is_allowed(thread, bytes.len, &refusal, LANGUAGE_ENGLISH)) {
        done(owner, NULL);
        return;
    }
    struct ticket ticket = upload_begin(thread, sender, slice_of(""));
    struct bytes_upload *upload = mem_new(sizeof *upload);
    *upload = (struct bytes_upload){.thread = thread,
                                    .bytes = bytes,
                                    .file = {.id = ticket.id, .name = name},
                                    .allowance = {ticket.payer, ticket.per_day},
                                    .done = done,
                                    .owner = owner};
    media_describe(&upload->file, bytes);
    append_next(upload);
}

#include "api/files/upload.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "chat/files/media.h"
#include "web/multipart.h"
#include "web/stream.h"

enum { APPENDS_MAX = 3 };

static const char not_whole[] =
    "The body must be whole pieces of 512 KiB, or all the rest of the ticket's file.";

struct upload {
    struct piece_user user;      /* must be first */
    struct request_context *ctx; /* NULL after the response */
    struct piece_pool *pool;
    struct ticket ticket;
    struct multipart form;
    struct file_info file; /* size and digest: of the furthest piece that is stored */
    struct shared *piece;  /* that is being filled, or NULL; its `len` grows */
    uint64_t offset;       /* of that piece */
    unsigned requests;     /* at the files thread */
    bool is_whole, is_form, is_streamed, is_admitted;
    bool is_exact;     /* the body must have all of the ticket's file */
    bool has_piece;    /* this request has appended one */
    bool is_described; /* `file` has its type */
};

/* ---- responses ---- */

void upload_refuse(struct request_context *ctx, const struct outcome *refusal)
{
    context_error(ctx, refusal->status, refusal->code, "%s", refusal->message.text);
}

static void drop_piece(struct upload *upload)
{
    if (upload->piece == NULL) return;
    shared_unref(upload->piece);
    upload->piece = NULL;
    upload->user.stalled_ms = 0;
    piece_pool_give(upload->pool, &upload->user);
}

/* Returns the context, which the caller must answer. */
static struct request_context *end(struct upload *upload)
{
    struct request_context *ctx = upload->ctx;
    upload->ctx = NULL;
    drop_piece(upload);
    piece_pool_leave(upload->pool, &upload->user);
    return ctx;
}

static void respond_wrong_size(struct upload *upload)
{
    context_error(end(upload), 400, "bad_body", "%s",
                  upload->is_exact ? "The file must have the 'length' that was announced."
                                   : not_whole);
}

static void respond_complete(struct upload *upload)
{
    struct file_info *file = &upload->file;
    struct buf *body = context_begin_json(upload->ctx);
    if (upload->ticket.name_len == 0)
        ticket_set_name(&upload->ticket, buf_slice(&upload->form.name));
    file->id = upload->ticket.id;
    file->name = slice_make(upload->ticket.name, upload->ticket.name_len);
    buf_add(body, slice_of("\"upload\":\""));
    upload_token_add(body, &upload->ctx->thread->keys, file);
    buf_add_char(body, '"');
    json_add_text(body, "name", file->name);
    json_add_u64(body, "size", file->size);
    json_add_text(body, "type", slice_from(file_media_types[file->type]));
    if (file->width != 0) json_add_u64(body, "width", file->width);
    if (file->height != 0) json_add_u64(body, "height", file->height);
    context_end_json(end(upload), upload->is_exact ? 200 : 201);
}

static void respond_failed(struct upload *upload, const struct file_request *request)
{
    if (request->status == ERR_NOT_FOUND && request->task == FILE_APPEND && !upload->is_whole) {
        struct buf *body = context_begin_json(upload->ctx);
        json_add_text(body, "error", slice_of("wrong_offset"));
        json_add_text(body, "message",
                      slice_from(tr(upload->ctx->error_language,
                                    "Earlier pieces are missing. Go on from 'offset'.")));
        json_add_u64(body, "offset", request->file.size);
        context_end_json(end(upload), 409);
    } else if (request->status == ERR_NOT_FOUND) {
        context_error(end(upload), 410, "upload_gone", N_("The upload was lost. Begin again."));
    } else {
        struct outcome refusal = upload_explain(request, upload->ctx->error_language);
        upload_refuse(end(upload), &refusal);
    }
}

/* ---- the files thread ---- */

static void go_on(struct upload *upload);

static void describe(struct upload *upload, const struct shared *first_piece)
{
    media_describe(&upload->file, shared_slice(first_piece));
    upload->is_described = true;
}

static void on_done(void *owner, const struct file_request *request)
{
    struct upload *upload = owner;
    upload->requests--;
    if (request->task != FILE_ADMIT) piece_pool_give(upload->pool, &upload->user);
    if (request->status != 0) {
        if (upload->ctx != NULL) respond_failed(upload, request);
    } else if (request->task == FILE_ADMIT) {
        upload->is_admitted = true;
    } else if (request->task == FILE_READ) {
        describe(upload, request->bytes);
    } else if (request->file.size >= upload->file.size) {
        upload->file.size = request->file.size;
        upload->file.digest = request->file.digest;
    }
    go_on(upload);
}

static void ask(struct upload *upload, struct file_request request)
{
    request.file.id = upload->ticket.id;
    request.allowance = (struct file_allowance){upload->ticket.payer, upload->ticket.per_day};
    upload->requests++;
    web_thread_files(upload->ctx->thread, &request, on_done, upload);
}

static void append(struct upload *upload)
{
    struct shared *piece = upload->piece;
    uint64_t offset = upload->offset;
    if (offset == 0) describe(upload, piece);
    upload->offset += piece->len;
    upload->piece = NULL;
    upload->has_piece = true;
    upload->user.stalled_ms = 0;
    ask(upload, (struct file_request){.task = FILE_APPEND, .offset = offset, .bytes = piece});
}

/* ---- the body ---- */

static bool begin_piece(struct upload *upload)
{
    if (upload->piece != NULL) return true;
    if (upload->requests == APPENDS_MAX || !piece_pool_take(upload->pool, &upload->user))
        return false;
    upload->piece = shared_new(FILE_PIECE);
    upload->piece->len = 0;
    upload->user.stalled_ms = clock_ms();
    return true;
}

/* Moves bytes from the connection into the piece. */
static void fill(struct upload *upload, struct slice bytes)
{
    struct shared *piece = upload->piece;
    struct slice rest = bytes;
    struct outcome refusal;
    while (rest.len > 0 && piece->len < FILE_PIECE && upload->form.error == NULL) {
        size_t room = FILE_PIECE - piece->len;
        struct slice content = slice_first(rest, room);
        if (upload->is_form)
            content = multipart_read(&upload->form, &rest, room);
        else
            rest = slice_skip(rest, room);
        if (content.len > 0) memcpy(piece->bytes + piece->len, content.at, content.len);
        piece->len += content.len;
    }
    stream_take(upload->ctx->conn, bytes.len - rest.len);
    uint64_t size = upload->offset + piece->len;
    if (upload->form.error != NULL)
        context_error(end(upload), 400, "bad_body", "%s", upload->form.error);
    else if (!upload->is_whole && size > upload->ticket.size)
        respond_wrong_size(upload);
    else if (!upload_is_allowed(upload->ctx->thread, size, &refusal, upload->ctx->error_language))
        upload_refuse(end(upload), &refusal);
    else if (piece->len == FILE_PIECE)
        append(upload);
}

/* All pieces of this request are stored. */
static void conclude(struct upload *upload)
{
    if (upload->is_exact && upload->offset < upload->ticket.size) {
        respond_wrong_size(upload);
    } else if (!upload->is_whole && upload->offset < upload->ticket.size) {
        json_add_u64(context_begin_json(upload->ctx), "offset", upload->offset);
        context_end_json(end(upload), 200);
    } else if (upload->is_described) {
        respond_complete(upload);
    } else if (piece_pool_take(upload->pool, &upload->user)) {
        /* The first piece came with an earlier request. */
        ask(upload, (struct file_request){.task = FILE_READ, .file.size = upload->offset});
    }
}

static void end_body(struct upload *upload)
{
    size_t left = upload->piece == NULL ? 0 : upload->piece->len;
    bool needs_append = left > 0 || !upload->has_piece;
    if (upload->is_form) multipart_end(&upload->form);
    if (upload->form.error != NULL) {
        context_error(end(upload), 400, "bad_body", "%s", upload->form.error);
    } else if (needs_append && !upload->is_whole && upload->offset + left != upload->ticket.size) {
        respond_wrong_size(upload);
    } else if (needs_append) {
        if (begin_piece(upload)) append(upload);
    } else {
        drop_piece(upload);
        if (upload->requests == 0) conclude(upload);
    }
}

/* Does all that is possible now. It may free the upload, so every callback ends with it. */
static void go_on(struct upload *upload)
{
    if (upload->ctx != NULL && upload->ctx->conn == NULL) (void)context_finish(end(upload), 400);
    while (upload->ctx != NULL && upload->is_admitted) {
        bool is_last = true;
        struct slice bytes = {NULL, 0};
        if (upload->is_streamed) bytes = stream_peek(upload->ctx->conn, &is_last);
        if (bytes.len == 0 && is_last) end_body(upload);
        if (bytes.len == 0 || !begin_piece(upload)) break;
        fill(upload, bytes);
    }
    if (upload->ctx != NULL || upload->requests > 0) return;
    multipart_close(&upload->form);
    mem_free(upload);
}

static void on_stream(struct request_context *ctx)
{
    go_on(ctx->data);
}

static void on_turn(struct piece_user *user)
{
    go_on((struct upload *)user);
}

static void on_evicted(struct piece_user *user)
{
    struct upload *upload = (struct upload *)user;
    context_error(end(upload), 503, "busy",
                  N_("This node is receiving too many files. Try again in a moment."));
    go_on(upload);
}

/* ---- the start ---- */

static struct upload *upload_new(struct request_context *ctx, const struct http_request *request,
                                 const struct ticket *ticket)
{
    struct upload *upload = mem_new(sizeof *upload);
    *upload = (struct upload){
        .user = {.client = ticket->payer, .on_turn = on_turn, .on_evicted = on_evicted},
        .ctx = ctx,
        .pool = &ctx->api->uploads,
        .ticket = *ticket,
        .is_streamed = request->is_streamed};
    ctx->data = upload;
    ctx->on_stream = on_stream;
    return upload;
}

static void admit(struct upload *upload, uint64_t file_size, uint64_t new_bytes)
{
    struct outcome refusal;
    if (upload_is_allowed(upload->ctx->thread, file_size, &refusal, upload->ctx->error_language))
        ask(upload, (struct file_request){.task = FILE_ADMIT, .file.size = new_bytes});
    else
        upload_refuse(end(upload), &refusal);
}

void upload_whole(struct request_context *ctx, const struct http_request *request,
                  const struct ticket *ticket)
{
    struct upload *upload = upload_new(ctx, request, ticket);
    uint64_t least = request->length;
    upload->is_whole = true;
    upload->is_form = multipart_init(&upload->form, http_header_get(request, "content-type"));
    if (upload->is_form) least = least > MULTIPART_AROUND_MAX ? least - MULTIPART_AROUND_MAX : 0;
    if (upload->form.error != NULL)
        context_error(end(upload), 400, "bad_body", "%s", upload->form.error);
    else if (!upload->is_form && ticket->name_len == 0)
        context_error(end(upload), 400, "bad_parameter", "The parameter 'name' is missing.");
    else
        admit(upload, least, least);
    go_on(upload);
}

void upload_part(struct request_context *ctx, const struct http_request *request,
                 const struct ticket *ticket, uint64_t offset)
{
    struct upload *upload = upload_new(ctx, request, ticket);
    uint64_t left = ticket->size - offset, length = request->length;
    upload->offset = offset;
    if (length > left || (length < left && length % FILE_PIECE != 0))
        respond_wrong_size(upload);
    else /* The ticket has passed for the whole size, and the pieces may be here already. */
        admit(upload, ticket->size, 0);
    go_on(upload);
}

void upload_exact(struct request_context *ctx, const struct http_request *request,
                  const struct ticket *ticket)
{
    struct upload *upload = upload_new(ctx, request, ticket);
    upload->is_exact = true;
    upload->is_form = multipart_init(&upload->form, http_header_get(request, "content-type"));
    if (upload->form.error != NULL)
        context_error(end(upload), 400, "bad_body", "%s", upload->form.error);
    else
        admit(upload, ticket->size, 0);
    go_on(upload);
}

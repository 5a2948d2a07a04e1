#include "api/files/download.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/body.h"
#include "chat/files/media.h"
#include "node/worker/web_thread.h"
#include "web/range.h"
#include "web/stream.h"

enum { PIECES_MAX = 3, ETAG_SIZE = 2 * sizeof(struct digest) + 3 };

struct download {
    struct piece_user user;      /* must be first */
    struct request_context *ctx; /* NULL after the end */
    struct piece_pool *pool;
    struct file_ref file;
    struct http_response head;
    uint64_t at, to;                   /* the bytes that are still to be sent */
    uint64_t next_read;                /* offset of the first piece that is not requested yet */
    struct shared *pieces[PIECES_MAX]; /* a ring */
    unsigned reads;                    /* at the files thread */
    bool has_begun;                    /* the head is sent */
    bool is_blocked;                   /* the connection takes no more now */
};

/* ---- headers ---- */

static bool is_plain(char c)
{
    return text_is_alnum(c) || c == '.' || c == '-' || c == '_';
}

/* RFC 6266: `filename` in ASCII for old clients, and `filename*` for all others. */
static void add_disposition(struct buf *out, struct slice name, bool is_inline)
{
    buf_printf(out, "Content-Disposition: %s; filename=\"", is_inline ? "inline" : "attachment");
    for (size_t i = 0; i < name.len; i++) {
        if (is_plain(name.at[i]) || strchr(" #+&(),=@[]~", name.at[i]) != NULL)
            buf_add_char(out, name.at[i]);
        else if (((uint8_t)name.at[i] & 0xc0) != 0x80) /* once for each character */
            buf_add_char(out, '_');
    }
    buf_add(out, slice_of("\"; filename*=UTF-8''"));
    for (size_t i = 0; i < name.len; i++) {
        if (is_plain(name.at[i]))
            buf_add_char(out, name.at[i]);
        else
            buf_printf(out, "%%%02X", (uint8_t)name.at[i]);
    }
    buf_add(out, slice_of("\r\n"));
}

static const char *const policies[] = {
    [MEDIA_DOWNLOAD] = "sandbox",
    [MEDIA_PICTURE] = "sandbox",
    /* A browser that opens these by themselves requests them again, and needs its cookie. */
    [MEDIA_VIDEO] = "media-src 'self'; sandbox allow-same-origin",
    [MEDIA_AUDIO] = "media-src 'self'; sandbox allow-same-origin",
    /* Safari's viewer is a plug-in, which a sandbox would forbid. */
    [MEDIA_PDF] = "object-src 'self'; frame-ancestors 'none'",
};

static void add_policies(struct buf *out, const struct request_context *ctx, enum media_kind kind)
{
    buf_printf(out,
               "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; %s\r\n"
               "X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n",
               policies[kind]);
    /* Another member may be another site. Only its pages have a reader's token. */
    buf_printf(out, "Cross-Origin-Resource-Policy: %s\r\n",
               ctx->caller.has_reader_token ? "cross-origin" : "same-site");
    /* A page that is older than this member may show its pictures only as copies. */
    if (ctx->caller.has_reader_token) buf_add(out, slice_of("Access-Control-Allow-Origin: *\r\n"));
    /* A copy in the browser's cache would outlive the reader's access, and the message. An emoji is
     * for everybody, and its path names its content. */
    buf_printf(out, "Cache-Control: private, %s\r\nAccept-Ranges: bytes\r\n",
               ctx->route == ROUTE_EMOJI_PICTURE ? "max-age=31536000, immutable" : "no-store");
}

static bool wants_attachment(const struct http_request *request)
{
    LOCAL_BUF(value, HTTP_LINE_MAX);
    return http_query_get(request, "download", &value) && !slice_is(buf_slice(&value), "0");
}

/* ---- pieces ---- */

static struct shared **place_of(struct download *download, uint64_t offset)
{
    return &download->pieces[offset / FILE_PIECE % PIECES_MAX];
}

static void drop_piece(struct download *download, struct shared **piece)
{
    if (*piece == NULL) return;
    shared_unref(*piece);
    *piece = NULL;
    piece_pool_give(download->pool, &download->user);
}

static void drop_pieces(struct download *download)
{
    for (size_t i = 0; i < PIECES_MAX; i++)
        drop_piece(download, &download->pieces[i]);
    download->next_read = download->at - download->at % FILE_PIECE;
    download->user.stalled_ms = 0;
}

/* Returns the context, which the caller must finish. */
static struct request_context *end(struct download *download)
{
    struct request_context *ctx = download->ctx;
    download->ctx = NULL;
    drop_pieces(download);
    piece_pool_leave(download->pool, &download->user);
    return ctx;
}

/* After the head, only a body that is too short can tell the client. */
static void fail(struct download *download, int status, const char *code, const char *message)
{
    if (!download->has_begun) {
        buf_reset(&download->ctx->headers); /* they describe the file */
        context_error(end(download), status, code, "%s", message);
        return;
    }
    struct conn *conn = context_finish(end(download), status);
    if (conn != NULL) conn_close(conn, 0, CONN_END_IDLE);
}

static void write_pieces(struct download *download)
{
    struct shared **piece;
    while (!download->is_blocked && download->at < download->to &&
           *(piece = place_of(download, download->at)) != NULL) {
        struct slice bytes = slice_skip(shared_slice(*piece), download->at % FILE_PIECE);
        bytes = slice_first(bytes, download->to - download->at);
        if (!download->has_begun)
            stream_begin(download->ctx->conn, &download->head, download->to - download->at);
        download->has_begun = true;
        size_t taken = stream_write(download->ctx->conn, bytes);
        download->at += taken;
        download->is_blocked = taken < bytes.len;
        if (!download->is_blocked) drop_piece(download, piece);
    }
}

static void go_on(struct download *download);

static void on_read(void *owner, const struct file_request *request)
{
    struct download *download = owner;
    download->reads--;
    if (download->ctx != NULL && request->status == 0) {
        *place_of(download, request->offset) =
            download->ctx->caller.keys.is_set
                ? context_encrypt(download->ctx, shared_slice(request->bytes), request->offset)
                : shared_ref(request->bytes);
    } else {
        piece_pool_give(download->pool, &download->user);
    }
    if (download->ctx != NULL && request->status == ERR_NOT_FOUND) {
        fail(download, 410, "file_lost",
             N_("No node has this file any more. Tell an administrator."));
    } else if (download->ctx != NULL && request->status != 0) {
        fail(download, 503, "file_away",
             N_("No node that has this file can be reached. Try again in a moment."));
    }
    go_on(download);
}

static void read_pieces(struct download *download)
{
    unsigned wanted = download->has_begun ? PIECES_MAX : 1;
    while (!download->is_blocked && download->next_read < download->to &&
           download->user.held < wanted && piece_pool_take(download->pool, &download->user)) {
        struct file_request request = {
            .task = FILE_READ, .file = download->file, .offset = download->next_read};
        download->next_read += FILE_PIECE;
        download->reads++;
        web_thread_files(download->ctx->thread, &request, on_read, download);
    }
}

static void send_some(struct download *download)
{
    struct request_context *ctx = download->ctx;
    if (ctx->conn != NULL && (context_is_revoked(ctx) || context_has_lost_room(ctx))) {
        fail(download, 404, "no_file", N_("There is no such file."));
        return;
    }
    if (ctx->conn != NULL) write_pieces(download);
    if (ctx->conn == NULL || download->at == download->to) {
        (void)context_finish(end(download), download->head.status);
        return;
    }
    read_pieces(download);
    download->user.stalled_ms = download->is_blocked && download->reads == 0 ? clock_ms() : 0;
}

/* Does all that is possible now. It may free the download, so every callback ends with it. */
static void go_on(struct download *download)
{
    if (download->ctx != NULL) send_some(download);
    if (download->ctx != NULL || download->reads > 0) return;
    mem_free(download);
}

static void on_stream(struct request_context *ctx)
{
    struct download *download = ctx->data;
    download->is_blocked = false;
    go_on(download);
}

static void on_turn(struct piece_user *user)
{
    go_on((struct download *)user);
}

/* It reads the pieces again when its client goes on. */
static void on_evicted(struct piece_user *user)
{
    struct download *download = (struct download *)user;
    if (user->held == 0)
        fail(download, 503, "busy",
             N_("This node is sending too many files. Try again in a moment."));
    drop_pieces(download);
    go_on(download);
}

/* ---- the start ---- */

static void make_etag(char etag[ETAG_SIZE], const struct digest *digest)
{
    LOCAL_BUF(hex, ETAG_SIZE);
    buf_add_hex(&hex, digest, sizeof *digest);
    snprintf(etag, ETAG_SIZE, "\"%.*s\"", (int)hex.len, hex.at);
}

void download_start(struct request_context *ctx, const struct http_request *request,
                    const struct event *event, const struct file_info *file)
{
    char etag[ETAG_SIZE];
    struct buf *headers = &ctx->headers;
    make_etag(etag, &file->digest);
    struct range range = range_of(request, file->size, etag);
    if (range.status == 412) {
        context_error(ctx, 412, "precondition_failed", "If-Match does not have this file's ETag.");
        return;
    }
    if (range.status == 416) {
        buf_printf(headers, "Content-Range: bytes */%" PRIu64 "\r\n", file->size);
        context_error(ctx, 416, "bad_range", "That range is outside the file.");
        return;
    }
    buf_printf(headers, "ETag: %s\r\n", etag);
    if (ctx->route == ROUTE_ANY_FILE) auth_add_nonce(&ctx->api->auth, headers);
    struct media_view view = {MEDIA_DOWNLOAD, file_media_types[file->type]};
    if (!wants_attachment(request)) view = media_view_of(file);
    add_policies(headers, ctx, view.kind);
    struct slice name = file->is_preview ? slice_of("preview") : file->name;
    if (is_item_kind(event->kind)) name = event->body; /* a file name can reveal the uploader */
    add_disposition(headers, name, view.kind != MEDIA_DOWNLOAD);
    if (range.status == 206)
        buf_printf(headers, "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n",
                   range.from, range.to - 1, file->size);
    struct http_response head = {.status = range.status, .type = slice_from(view.type)};
    if (range.from == range.to || ctx->method == HTTP_METHOD_HEAD) {
        head.head_length = range.to - range.from;
        context_respond(ctx, &head);
        return;
    }
    if (ctx->caller.keys.is_set) buf_add(headers, slice_of(CONTEXT_ENCRYPTED));
    head.headers = buf_slice(headers); /* for stream_begin */
    struct download *download = mem_new(sizeof *download);
    *download = (struct download){.user = {.client = ip_number(context_client(ctx)),
                                           .on_turn = on_turn,
                                           .on_evicted = on_evicted},
                                  .ctx = ctx,
                                  .pool = &ctx->api->downloads,
                                  .file = file_ref_of(file, &event->id),
                                  .head = head,
                                  .at = range.from,
                                  .to = range.to,
                                  .next_read = range.from - range.from % FILE_PIECE};
    ctx->data = download;
    ctx->on_stream = on_stream;
    go_on(download);
}

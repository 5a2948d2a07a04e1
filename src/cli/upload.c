#include "cli/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/text.h"
#include "cli/diagnosis.h"

enum {
    REQUEST_BYTES = 4 * FILE_PIECE,
    REQUEST_MS = 30 * 1000,
    PATIENCE_MS = 15 * 1000, /* how long a request is repeated; enough for an election */
    REST_MS = 250,
    SETBACKS_MAX = 20, /* how often one file's upload may have to go back */
    SIGNED_MAX = 2048  /* bytes of a ticket or a token */
};

/* ---- the files ---- */

/* Returns NULL, or why the file cannot be sent. */
static const char *open_file(struct upload *file)
{
    struct stat about;
    char byte;
    file->fd = open(file->path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (file->fd < 0 || fstat(file->fd, &about) != 0) return strerror(errno);
    if (S_ISDIR(about.st_mode)) return "it is a directory: pack it into a file first";
    file->size = (uint64_t)about.st_size;
    /* Files in /proc claim to be empty. */
    if (!S_ISREG(about.st_mode) || (file->size == 0 && read(file->fd, &byte, 1) > 0))
        return "it is a pipe, a device or another file of unknown size: save it to a file first";
    return NULL;
}

int uploads_open(struct uploads *uploads, const struct args *args)
{
    if (args_nth(args, "file", FILES_MAX) != NULL)
        return args_error(args, "a message can have at most %d files", (int)FILES_MAX);
    for (const char *path; (path = args_nth(args, "file", uploads->count)) != NULL;) {
        struct upload *file = &uploads->files[uploads->count++];
        file->path = path;
        buf_init(&file->ticket, SIGNED_MAX);
        buf_init(&file->token, SIGNED_MAX);
        const char *problem = open_file(file);
        if (problem != NULL) return args_error(args, "%s: %s", path, problem);
    }
    return 0;
}

void uploads_close(struct uploads *uploads)
{
    for (size_t i = 0; i < uploads->count; i++) {
        struct upload *file = &uploads->files[i];
        if (file->fd >= 0) close(file->fd);
        buf_close(&file->ticket);
        buf_close(&file->token);
    }
}

/* ---- requests ---- */

struct transfer { /* of one file */
    struct uploads *uploads;
    struct write_request *write;
    struct upload *file;
    struct client_response *response;
    uint64_t offset;
};

static int give_up(const struct transfer *transfer, int code, const char *why)
{
    return admin_report(&transfer->write->admin, code, "%s: %s. The message was not sent.",
                        transfer->file->path, why);
}

static int tell_refusal(const struct transfer *transfer)
{
    const struct client_response *response = transfer->response;
    struct admin *admin = &transfer->write->admin;
    if (response->status == 413 && !response->from_node)
        return give_up(transfer, CLI_REJECTED, "a proxy refuses requests of 512 KiB (413)");
    if (client_response_is(response, "not_found") || response->status == 405)
        return give_up(transfer, CLI_REJECTED, "the node runs a release that takes no files");
    if (response->status != 503 || !diagnosis_print(admin, ""))
        cli_tell_response(admin->cli, "send", response);
    return give_up(transfer, CLI_REJECTED, "the file was not uploaded");
}

/* Repeats the request while the nodes cannot answer. Returns 0 if there is a response. */
static int ask(struct transfer *transfer, struct client_request *request)
{
    struct client_response *response = transfer->response;
    struct uploads *uploads = transfer->uploads;
    struct errmsg errmsg = {{0}};
    for (uint64_t until_ms = 0;;) {
        int rv = write_request_ask(transfer->write, request, response, &errmsg);
        uploads->has_reached |= rv == 0;
        bool may_pass = rv != 0 ? uploads->has_reached
                                : response->status == 408 ||
                                      (response->status >= 502 && response->status <= 504);
        bool is_too_long = rv == 0 && response->status == 413 && request->body.len > FILE_PIECE;
        if (until_ms == 0) until_ms = clock_ms() + PATIENCE_MS;
        if (!is_too_long && (!may_pass || clock_ms() >= until_ms))
            return rv == 0 ? 0 : give_up(transfer, CLI_UNREACHABLE, errmsg.text);
        /* A slow link or a proxy's limit may allow a shorter request. */
        uploads->is_careful |= request->body.len > FILE_PIECE;
        request->body = slice_first(request->body, FILE_PIECE);
        admin_rest(REST_MS);
    }
}

/* Sets `out` to a text in the response. */
static int take_text(const struct transfer *transfer, const char *key, struct buf *out)
{
    buf_reset(out);
    buf_add(out, json_text(transfer->response->json, key));
    if (out->len > 0 && !out->overflowed) return 0;
    return give_up(transfer, CLI_UNREACHABLE, "the answer is not one of a Live Tea node");
}

static int get_ticket(struct transfer *transfer)
{
    struct upload *file = transfer->file;
    const char *slash = strrchr(file->path, '/');
    LOCAL_BUF(name, FILE_NAME_MAX);
    LOCAL_BUF(body, (size_t)8 * FILE_NAME_MAX);
    file_name_clean(&name, slice_from(slash == NULL ? file->path : slash + 1));
    buf_add_char(&body, '{');
    json_add_text(&body, "name", buf_slice(&name));
    json_add_u64(&body, "size", file->size);
    buf_add_char(&body, '}');
    struct client_request request = {.method = "POST",
                                     .path = slice_of("/api/uploads/tickets"),
                                     .body = buf_slice(&body),
                                     .deadline_ms = PATIENCE_MS};
    if (transfer->write->bearer.token[0] != '\0') request.bearer = transfer->write->bearer.token;
    int code = ask(transfer, &request);
    buf_reset(&file->token);
    transfer->offset = 0;
    if (code == 0 && transfer->response->status != 201) code = tell_refusal(transfer);
    return code != 0 ? code : take_text(transfer, "ticket", &file->ticket);
}

/* `bytes` has room for REQUEST_BYTES. */
static int put_pieces(struct transfer *transfer, char *bytes)
{
    struct upload *file = transfer->file;
    size_t len = transfer->uploads->is_careful ? FILE_PIECE : REQUEST_BYTES, got = 0;
    if (len > file->size - transfer->offset) len = (size_t)(file->size - transfer->offset);
    if (lseek(file->fd, (off_t)transfer->offset, SEEK_SET) < 0 ||
        file_read(file->fd, bytes, len, &got) != 0)
        return give_up(transfer, CLI_REJECTED, strerror(errno));
    if (got < len) return give_up(transfer, CLI_REJECTED, "it became shorter during the upload");
    LOCAL_BUF(path, (size_t)4 * SIGNED_MAX);
    buf_add(&path, slice_of("/api/uploads/"));
    text_escape_url(&path, buf_slice(&file->ticket));
    buf_printf(&path, "?offset=%" PRIu64, transfer->offset);
    return ask(transfer, &(struct client_request){.method = "PUT",
                                                  .path = buf_slice(&path),
                                                  .body = slice_make(bytes, len),
                                                  .is_binary = true,
                                                  .deadline_ms = REQUEST_MS});
}

/* Does what the response to put_pieces asks for. */
static int follow(struct transfer *transfer)
{
    const struct client_response *response = transfer->response;
    int64_t offset = -1;
    if (response->status == 201) return take_text(transfer, "upload", &transfer->file->token);
    if (client_response_is(response, "upload_gone")) return get_ticket(transfer);
    json_to_i64(json_get(response->json, "offset"), &offset);
    if (offset < 0 || (uint64_t)offset > transfer->file->size) return tell_refusal(transfer);
    transfer->offset = (uint64_t)offset;
    return 0;
}

static int put_file(struct transfer *transfer)
{
    char *bytes = mem_new(REQUEST_BYTES);
    int code = 0;
    transfer->offset = 0;
    for (int setbacks = 0; code == 0 && transfer->file->token.len == 0;) {
        uint64_t before = transfer->offset;
        code = put_pieces(transfer, bytes);
        if (code == 0) code = follow(transfer);
        if (code == 0 && transfer->offset <= before && ++setbacks > SETBACKS_MAX)
            code = give_up(transfer, CLI_REJECTED, "the nodes keep losing the upload");
    }
    mem_free(bytes);
    return code;
}

int uploads_send(struct uploads *uploads, struct write_request *write)
{
    LOCAL_RESPONSE(response);
    struct transfer transfer = {.uploads = uploads, .write = write, .response = &response};
    int code = 0;
    if (uploads->count == 0) return 0;
    /* All tickets first, so that a file that is too large is refused before any upload. */
    for (size_t i = 0; code == 0 && i < uploads->count; i++) {
        transfer.file = &uploads->files[i];
        code = get_ticket(&transfer);
    }
    json_open_array(&write->body, "files");
    for (size_t i = 0; code == 0 && i < uploads->count; i++) {
        transfer.file = &uploads->files[i];
        code = put_file(&transfer);
        json_add_text(&write->body, NULL, buf_slice(&transfer.file->token));
    }
    buf_add_char(&write->body, ']');
    return code;
}

/* Reads HTTP/1.1 requests and writes responses. Uses llhttp.
 *
 * The owner gets complete requests, within base/limits.h, and one at a time per connection. Only a
 * body that it has chosen to stream comes later (stream.h).
 * An invalid request gets one response, usually 400, and the connection closes. So no bytes after
 * it can pass for another request.
 *
 * A proxy in front of us might be more tolerant and see other requests than we do. So we check the
 * head line by line before llhttp parses it, with all its lenient flags off, and both must agree.
 * The lines between the chunks of a body are checked too. Not supported: trailers, transfer
 * codings other than "chunked", and bodies of GET and HEAD.
 *
 * One web thread.
 */
#pragma once
#include "base/buf.h"
#include "base/shared.h"

struct conn;

enum http_method {
    HTTP_METHOD_GET,
    HTTP_METHOD_HEAD,
    HTTP_METHOD_POST,
    HTTP_METHOD_PUT,
    HTTP_METHOD_PATCH,
    HTTP_METHOD_DELETE,
    HTTP_METHOD_OTHER
};

extern const char *const http_method_names[HTTP_METHOD_OTHER + 1];

struct http_header {
    struct slice name, value; /* the value is trimmed; the name is as sent */
};

struct http_request { /* borrowed: valid until the handler returns */
    enum http_method method;
    struct slice method_name;
    struct slice target; /* "/lobby?x=1", also when "http://host/lobby?x=1" was sent */
    struct slice path;   /* up to '?', still percent-encoded */
    struct slice query;  /* after '?'; may be empty */
    const struct http_header *headers;
    size_t headers_count;
    struct slice body;
    struct slice host; /* from an absolute target, else from the Host header */
    bool is_upgrade;   /* Connection: upgrade and Upgrade: websocket, any case */
    bool is_old;       /* HTTP/1.0 */
    bool keep;         /* the client wants to keep the connection open */
    bool is_too_large; /* the body exceeds the limit from http_body_max_fn, and is missing */
    bool is_streamed;  /* the body is missing here, and follows in parts: stream.h */
    uint64_t length;   /* from Content-Length, or 0 */
};

/* Returns a copy in one allocation, for a request that is handled later. Free it with mem_free. */
struct http_request *http_request_copy(const struct http_request *request);
/* The value of the first header with that name in any case, or an empty slice. */
struct slice http_header_get(const struct http_request *request, const char *name);
/* The value of one cookie, or an empty slice. */
struct slice http_cookie_get(const struct http_request *request, const char *name);
/* Appends the decoded value of a query field. False if it is missing or invalid. */
bool http_query_get(const struct http_request *request, const char *name, struct buf *out);

struct http_response {
    int status;
    struct slice type;          /* Content-Type; empty = none */
    struct slice headers;       /* more header lines, each with CRLF; never untrusted text */
    struct slice body;          /* copied, unless body_shared is set */
    struct shared *body_shared; /* sent by reference; the connection takes the caller's reference */
    uint64_t head_length;       /* for HEAD: the length of a body that is not given */
    bool close;                 /* close the connection afterwards */
};

/* ---- reading; used by conn.c ---- */

struct http_reader; /* a request being received */

enum http_progress {
    HTTP_READ_MORE, /* all bytes are read; the request needs more */
    HTTP_READ_HEAD, /* the head is complete and a body follows; returned once */
    HTTP_READ_ALL,  /* the request is complete; bytes after `used` belong to the next one */
    HTTP_READ_BAD   /* invalid: answer with http_reader_status and read no more */
};

/* Returns the most bytes that the body of this request may have. A request with more is passed on
 * with is_too_large set, and ends its connection. 0 = the reader applies HTTP_BODY_MAX itself, and
 * reports a larger body as invalid (413). */
typedef size_t (*http_body_max_fn)(void *owner, const struct http_request *head);

/* Is the body of this request streamed? Then the reader sets no limit for it. */
typedef bool (*http_streams_fn)(void *owner, const struct http_request *head);

struct http_reader *http_reader_new(void);
/* Lets the owner set the limit for a body that is chunked or exceeds HTTP_BODY_MAX, and choose
 * bodies to stream. Call it before http_read. `body_max` and `streams` may be NULL. */
void http_reader_ask(struct http_reader *reader, http_body_max_fn body_max, http_streams_fn streams,
                     void *owner);
/* The bytes of a streamed body that were read and not dropped yet. The caller reads no more while
 * there are over HTTP_BODY_MAX. */
struct slice http_reader_body(const struct http_reader *reader);
void http_reader_drop(struct http_reader *reader, size_t len);
bool http_reader_is_complete(const struct http_reader *reader);
/* Accepts NULL. */
void http_reader_free(struct http_reader *reader);
enum http_progress http_read(struct http_reader *reader, struct slice bytes, size_t *used);
/* The request, without its body if only the head is complete. */
const struct http_request *http_reader_request(const struct http_reader *reader);
int http_reader_status(const struct http_reader *reader);
/* Does the client wait for "100 Continue" before it sends the body? */
bool http_reader_expects(const struct http_reader *reader);

/* Is there a header with this name, whatever its value? */
bool http_header_is_there(const struct http_request *request, const char *name);

/* Does a header with this name contain `word`, in any case, as one of its
 * comma-separated elements? */
bool http_header_has(const struct http_request *request, const char *name, const char *word);

/* ---- writing ---- */

struct http_frame { /* what the head of a response depends on besides the response */
    bool is_head;   /* the request was HEAD: send no body */
    bool keep;      /* the connection stays open */
    bool is_old;    /* HTTP/1.0: say so if it stays open */
    struct slice every, date;
};

/* Appends the head of a response. */
void http_add_head(struct buf *out, const struct http_response *response,
                   const struct http_frame *frame, uint64_t body_len);

/* Answers the current request, now or in a later turn of the loop. Call it once for each request.
 * Adds Content-Length, Connection and the server's headers (conn_server_options.every), and omits
 * the body for HEAD. Does nothing if the connection is closing. */
void http_respond(struct conn *conn, const struct http_response *response);

/* Responds with one line of plain text. */
void http_respond_text(struct conn *conn, int status, struct slice text);
/* Responds with 405 with an Allow header. */
void http_respond_method(struct conn *conn, const char *allow);

const char *http_status_words(int status);

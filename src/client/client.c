#include "client/client.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/json.h"
#include "client/connection.h"
#include "client/response.h"

enum {
    HEAD_MAX = 16 * 1024,
    TRIES_MAX = 3 /* of a signed request, whose nonce may be too old or from another node */
};

int client_init(struct client *client, const char *nodes, struct errmsg *errmsg)
{
    struct slice rest = slice_from(nodes);
    *client = (struct client){0};
    while (rest.len > 0) {
        struct slice text = slice_trim(slice_cut(&rest, ','));
        if (text.len == 0) continue; /* scripts that join addresses may leave an extra comma */
        if (client->nodes_count == CLIENT_NODES_MAX) {
            errmsg_set(errmsg, "more than %d nodes", (int)CLIENT_NODES_MAX);
            return ERR_CONFIG;
        }
        int rv = address_parse(&client->nodes[client->nodes_count++], text, errmsg);
        if (rv != 0) return rv;
    }
    if (client->nodes_count > 0) return 0;
    errmsg_set(errmsg, "it contains no address");
    return ERR_CONFIG;
}

/* ---- answers ---- */

void client_response_init(struct client_response *response)
{
    *response = (struct client_response){0};
    buf_init(&response->body, CLIENT_BODY_MAX);
}

static void let_go(struct client_response *response)
{
    if (response->is_held) close(response->held_fd);
    response->is_held = false;
}

void client_response_close(struct client_response *response)
{
    let_go(response);
    buf_close(&response->body);
}

bool client_response_is(const struct client_response *response, const char *error_code)
{
    struct json *body = NULL;
    if (response->status < 400 || json_parse(&body, buf_slice(&response->body), NULL) != 0)
        return false;
    bool is_it = slice_is(json_slice(json_get(body, "error")), error_code);
    json_free(body);
    return is_it;
}

bool client_is_rejected_by_proxy(const struct client_response *response)
{
    return !response->from_node && (response->status == 401 || response->status == 403);
}

bool client_may_ask_next(const struct client_response *response)
{
    return response->status == 421 || response->status == 502 || response->status == 503 ||
           client_is_rejected_by_proxy(response);
}

/* ---- one node ---- */

struct line { /* a connection to a node */
    const struct address *node;
    struct connection connection;
    bool is_open;
    bool may_stay; /* for more than one request */
};

static void hang_up(struct line *line)
{
    if (line->is_open) connection_close(&line->connection);
    line->is_open = false;
}

static void add_host(struct buf *out, const struct address *node)
{
    bool is_v6 = strchr(node->host, ':') != NULL;
    buf_printf(out, "%s%.*s%s", is_v6 ? "[" : "", (int)strcspn(node->host, "%"), node->host,
               is_v6 ? "]" : "");
}

static void add_signature(struct buf *head, const struct line *line,
                          const struct client_request *request, const char *nonce)
{
    const struct address *node = line->node;
    struct sockaddr_storage peer = {0};
    socklen_t len = sizeof peer;
    char address[SIGNATURE_AUDIENCE_MAX + 1] = "";
    if (getpeername(line->connection.fd, (struct sockaddr *)&peer, &len) == 0)
        signature_audience(address, (const struct sockaddr *)&peer);
    LOCAL_BUF(url, 2 * URL_MAX);
    buf_printf(&url, "%s://", node->is_https ? "https" : "http");
    add_host(&url, node);
    buf_printf(&url, ":%s", node->port);
    buf_add(head, slice_of("Authorization: "));
    signature_add(head, request->key,
                  &(struct signed_request){.method = slice_from(request->method),
                                           .target = request->path,
                                           .body = request->body,
                                           .node = buf_slice(&url),
                                           .address = slice_from(address),
                                           .nonce = slice_from(nonce)});
    buf_add(head, slice_of("\r\n"));
}

/* `wait_s`: the node must answer within this time; -1 = the node decides. */
static void add_request(struct buf *out, const struct client *client, const struct line *line,
                        const struct client_request *request, int wait_s)
{
    const struct address *node = line->node;
    bool is_usual = strcmp(node->port, node->is_https ? "443" : "80") == 0;
    buf_printf(out, "%s %.*s HTTP/1.1\r\nHost: ", request->method, (int)request->path.len,
               request->path.at);
    add_host(out, node);
    buf_printf(out, "%s%s\r\n", is_usual ? "" : ":", is_usual ? "" : node->port);
    if (!line->may_stay) buf_add(out, slice_of("Connection: close\r\n"));
    if (request->bearer != NULL) buf_printf(out, "Authorization: Bearer %s\r\n", request->bearer);
    if (request->key != NULL) add_signature(out, line, request, client->nonce);
    if (wait_s >= 0) buf_printf(out, "Prefer: wait=%d\r\n", wait_s);
    if (request->range_len > 0) {
        buf_printf(out, "Range: bytes=%" PRIu64 "-%" PRIu64 "\r\n", request->range_from,
                   request->range_from + request->range_len - 1);
    }
    if (request->body.len > 0 || request->is_binary) {
        buf_printf(out, "Content-Type: application/%s\r\nContent-Length: %zu\r\n",
                   request->is_binary ? "octet-stream" : "json", request->body.len);
    } else if (strcmp(request->method, "POST") == 0) {
        buf_add(out, slice_of("Content-Length: 0\r\n"));
    }
    buf_add(out, slice_of("\r\n"));
    buf_add(out, request->body);
}

/* Replaces `answer` only by a complete one. Otherwise an earlier node's response is still
 * needed. */
static int receive(struct line *line, uint64_t deadline_ms, struct client_response *response)
{
    char block[16 * 1024];
    struct client_response fresh;
    client_response_init(&fresh);
    struct response_reader *reader = response_reader_new(&fresh);
    enum response_progress progress = RESPONSE_MORE;
    bool is_silent = true;
    int rv = 0;
    while (rv == 0 && progress == RESPONSE_MORE) {
        size_t got;
        rv = connection_read(&line->connection, block, sizeof block, deadline_ms, &got);
        if (rv == 0 && got == 0 && is_silent) {
            errno = ECONNRESET;
            rv = ERR_IO;
        }
        if (rv == 0) progress = response_read(reader, slice_make(block, got));
        is_silent = false;
    }
    line->may_stay = line->may_stay && rv == 0 && response_reader_may_go_on(reader);
    response_reader_free(reader);
    if (rv == 0 && progress == RESPONSE_BAD) rv = ERR_FORMAT;
    if (rv == 0) {
        fresh.was_sent = response->was_sent;
        client_response_close(response);
        *response = fresh;
    } else {
        client_response_close(&fresh);
    }
    return rv;
}

struct times {
    uint64_t open_ms;     /* deadline for the connection, on clock_ms */
    uint64_t response_ms; /* deadline for the whole response, on clock_ms */
};

/* Divides the remaining time among the remaining nodes, so that a silent one does not use it up.
 * The response to a `once` request may take all of it, because no other node gets that request. */
static struct times times_of(const struct client *client, const struct client_request *request,
                             size_t nodes_left)
{
    uint64_t now = clock_ms(), own = now + request->deadline_ms;
    if (client->until_ms == 0) return (struct times){own, own};
    uint64_t left = client->until_ms > now ? client->until_ms - now : 0;
    struct times times = {now + left / nodes_left, client->until_ms};
    if (!request->once) times.response_ms = times.open_ms;
    if (times.open_ms > own) times.open_ms = own;
    if (times.response_ms > own) times.response_ms = own;
    return times;
}

/* Asks the node to give up a second before we do. Its rejection then guarantees that nothing will
 * be changed later. */
static int wait_of(const struct client *client, const struct client_request *request,
                   const struct times *times)
{
    uint64_t now = clock_ms(),
             left_s = times->response_ms > now ? (times->response_ms - now) / 1000 : 0;
    if (client->until_ms == 0 || !request->once) return -1;
    return left_s > 1 ? (int)left_s - 1 : 0;
}

static void keep_nonce(struct client *client, const struct address *node,
                       const struct client_response *response)
{
    memcpy(client->nonce, response->nonce, sizeof client->nonce);
    memcpy(client->nonce_from, node->url, sizeof client->nonce_from);
}

/* Sends a request and receives the response. Leaves the line open if `may_stay` allows it. */
static int ctx(struct client *client, struct line *line, struct times times,
               const struct client_request *request, struct client_response *response,
               struct errmsg *errmsg)
{
    const struct address *node = line->node;
    int rv = line->is_open
                 ? 0
                 : connection_open(&line->connection, node, client->ca_file, times.open_ms, errmsg);
    if (rv != 0) return rv;
    line->is_open = true;

    LOCAL_BUF(bytes, HEAD_MAX + CLIENT_BODY_MAX);
    add_request(&bytes, client, line, request, wait_of(client, request, &times));
    if (request->key != NULL) client->nonce[0] = '\0'; /* it is used */
    rv = connection_write(&line->connection, buf_slice(&bytes), times.response_ms);
    /* A node that rejects early closes the connection while we still send. Read its response. */
    if (rv != ERR_TIMEOUT) rv = receive(line, times.response_ms, response);
    if (rv == ERR_FORMAT) {
        errmsg_set(errmsg, "%s: the answer is not valid HTTP, or is too long", node->url);
    } else if (rv != 0) {
        errmsg_set(errmsg, "%s: %s", node->url,
                   rv == ERR_TIMEOUT ? "no answer in time" : strerror(errno));
    }
    if (rv != 0) response->was_sent = true;
    if (rv == 0 && response->nonce[0] != '\0') keep_nonce(client, node, response);
    if (rv == 0 && request->hold && response->status == 202 && line->connection.tls == NULL) {
        response->is_held = true;
        response->held_fd = line->connection.fd;
        line->is_open = false;
    }
    if (!line->may_stay) hang_up(line);
    return rv;
}

/* Gets a nonce: a node sends one when it rejects an unsigned request. If there is none, `answer`
 * becomes that rejection. */
static int get_nonce(struct client *client, struct line *line, struct times times,
                     struct client_response *response, struct errmsg *errmsg)
{
    const struct client_request question = {.method = "GET",
                                            .path = slice_of("/api/cluster/backup")};
    struct client_response rejection;
    client_response_init(&rejection);
    client->nonce[0] = '\0';
    int rv = ctx(client, line, times, &question, &rejection, errmsg);
    if (rv == 0 && rejection.status < 300) {
        errmsg_set(errmsg, "%s is not a Live Tea node", line->node->url);
        rv = ERR_FORMAT;
    }
    if (rv == 0 && client->nonce[0] == '\0') {
        rejection.was_sent = response->was_sent;
        client_response_close(response);
        *response = rejection;
    } else {
        client_response_close(&rejection);
    }
    return rv;
}

/* Sends the request on the connection that brought its nonce. A new connection to the same address
 * may end at another node, which does not know the nonce. */
static int ask_signed(struct client *client, struct line *line, struct times times,
                      const struct client_request *request, struct client_response *response,
                      struct errmsg *errmsg)
{
    bool has_nonce = client->nonce[0] != '\0' && strcmp(client->nonce_from, line->node->url) == 0;
    int rv = has_nonce ? 0 : get_nonce(client, line, times, response, errmsg);
    for (int tries = 0; rv == 0 && client->nonce[0] != '\0' && tries < TRIES_MAX; tries++) {
        rv = ctx(client, line, times, request, response, errmsg);
        if (rv != 0 || !client_response_is(response, "nonce_used")) break;
    }
    return rv;
}

void client_kept_close(struct client_kept *kept)
{
    if (kept->node != NULL) connection_close(&kept->connection);
    kept->node = NULL;
}

static int ask_node(struct client *client, const struct address *node, struct times times,
                    const struct client_request *request, struct client_response *response,
                    struct errmsg *errmsg)
{
    bool is_signed = request->key != NULL;
    struct client_kept *kept = request->kept;
    struct line line = {.node = node, .may_stay = is_signed || kept != NULL};
    if (kept != NULL && kept->node == node) {
        line.connection = kept->connection;
        line.is_open = true;
        kept->node = NULL;
    }
    int rv = (is_signed ? ask_signed : ctx)(client, &line, times, request, response, errmsg);
    if (kept != NULL && kept->node == NULL && rv == 0 && line.is_open)
        *kept = (struct client_kept){.connection = line.connection, .node = node};
    else
        hang_up(&line);
    return rv;
}

/* May the next node get the request? A release that cannot check signatures sends 401, no nonce. */
static bool may_go_on(const struct client_request *request, const struct client_response *response)
{
    bool is_older = request->key != NULL && response->status == 401 && response->nonce[0] == '\0';
    return client_may_ask_next(response) || is_older;
}

int client_ask(struct client *client, const struct client_request *request,
               struct client_response *response, struct errmsg *errmsg)
{
    int rv = ERR_IO;
    bool responded = false;
    let_go(response);
    response->was_sent = false;
    for (size_t i = 0; i < client->nodes_count; i++) {
        size_t place = (client->preferred + i) % client->nodes_count;
        const struct address *node = &client->nodes[place];
        bool is_last = i + 1 == client->nodes_count;
        struct times times = times_of(client, request, client->nodes_count - i);
        rv = ask_node(client, node, times, request, response, errmsg);
        if (rv != 0 && request->once && response->was_sent) return rv;
        if (rv != 0) continue; /* `answer` still has an earlier node's response */
        responded = true;
        response->node = node->url;
        client->preferred = place;
        if (is_last || !may_go_on(request, response)) return 0;
    }
    return responded ? 0 : rv;
}

int client_wait_end(struct client_response *response, unsigned ms)
{
    char block[1024];
    uint64_t deadline_ms = clock_ms() + ms;
    for (;;) {
        ssize_t got = recv(response->held_fd, block, sizeof block, 0);
        if (got == 0) return 0;
        if (got > 0 || errno == EINTR) continue;
        if (errno != EAGAIN) return ERR_IO;
        int rv = file_wait(response->held_fd, POLLIN, deadline_ms);
        if (rv != 0) return rv;
    }
}

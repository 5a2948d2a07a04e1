#include "client/client.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "client/requester.h"

enum {
    HEADERS_MAX = 16 * 1024,
    SALT_SIZE = 16,
    STARTING_MS = 3000, /* a restarted node hears its leader within this time */
    AGAIN_MS = 200,
    TRIES_MAX = 3 /* of a signed request, whose nonce may be too old or from another node */
};

int client_init(struct client *client, const char *nodes, struct errmsg *errmsg)
{
    struct slice rest = slice_from(nodes);
    *client = (struct client){0};
    while (rest.len > 0) {
        struct slice text = slice_trim(slice_cut(&rest, ','));
        if (text.len == 0) continue; /* scripts that join addresses may leave an extra comma */
        if (client->nodes_count == CLIENT_NODES_MAX)
            return errmsg_fail(errmsg, ERR_CONFIG, "more than %d nodes", (int)CLIENT_NODES_MAX);
        int rv = address_parse(&client->nodes[client->nodes_count++], text, errmsg);
        if (rv != 0) return rv;
    }
    if (client->nodes_count > 0) return 0;
    return errmsg_fail(errmsg, ERR_CONFIG, "it contains no address");
}

/* ---- responses ---- */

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
    json_free(response->json);
    response->json = NULL;
}

void client_response_replace(struct client_response *response, struct client_response *fresh)
{
    struct client_response old = *response;
    *response = *fresh;
    response->was_sent = old.was_sent;
    *fresh = old;
}

bool client_response_is(const struct client_response *response, const char *error_code)
{
    return response->status >= 400 && slice_is(json_text(response->json, "error"), error_code);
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

/* One node's turn to answer a request. */
struct turn {
    struct client *client;
    const struct address *node;
    struct requester *requester;
    struct times times;
    bool may_stay; /* the connection is for more than one request */
};

/* Can others on a network read the connection that the nonce came from? */
static bool is_exposed(const struct turn *turn)
{
    struct slice peer = slice_from(turn->client->nonce_peer);
    return !turn->node->is_https && !slice_take(&peer, "127.") && !slice_take(&peer, "[::1]");
}

/* Appends the signature's header line. First encrypts the body, if it returns keys that are set. */
static struct body_keys sign(struct buf *out, struct buf *body, const struct turn *turn,
                             const struct client_request *request)
{
    uint8_t random[SALT_SIZE];
    LOCAL_BUF(salt, 2 * sizeof random);
    LOCAL_BUF(origin, 2 * URL_MAX);
    address_add_origin(&origin, turn->node, false);
    if (is_exposed(turn)) {
        crypto_random(random, sizeof random);
        buf_add_hex(&salt, random, sizeof random);
    }
    struct signed_request signed_one = {.method = slice_from(request->method),
                                        .target = request->path,
                                        .body = buf_slice(body),
                                        .node = buf_slice(&origin),
                                        .address = slice_from(turn->client->nonce_peer),
                                        .nonce = slice_from(turn->client->nonce),
                                        .salt = buf_slice(&salt)};
    struct body_keys keys = signature_body_keys(request->key, &signed_one);
    if (keys.is_set) crypto_apply_cipher(keys.request, 0, body->at, body->len);
    buf_add(out, slice_of("Authorization: "));
    signature_add(out, request->key, &signed_one);
    buf_add_char(out, '\n');
    return keys;
}

/* Returns false if the response is forged. Refusals need no proof, because a proxy or a node with
 * another secret cannot make one. */
static bool decrypt(struct client_response *response, const struct body_keys *keys,
                    const struct client_request *request)
{
    bool is_success = response->status < 300;
    if (response->proof[0] == '\0') return !is_success;
    if (!(is_success && request->range_len > 0) &&
        !signature_verify_response(keys, response->status, buf_slice(&response->body),
                                   slice_from(response->proof)))
        return false;
    crypto_apply_cipher(keys->response, response->status == 206 ? request->range_from : 0,
                        response->body.at, response->body.len);
    return true;
}

static void add_headers(struct buf *out, const struct turn *turn,
                        const struct client_request *request)
{
    int wait_s = wait_of(turn->client, request, &turn->times);
    if (!turn->may_stay) buf_add(out, slice_of("Connection: close\n"));
    if (request->bearer != NULL) buf_printf(out, "Authorization: Bearer %s\n", request->bearer);
    if (wait_s >= 0) buf_printf(out, "Prefer: wait=%d\n", wait_s);
    if (request->range_len > 0) {
        buf_printf(out, "Range: bytes=%" PRIu64 "-%" PRIu64 "\n", request->range_from,
                   request->range_from + request->range_len - 1);
    }
    if (request->body.len > 0 || request->is_binary) {
        buf_printf(out, "Content-Type: application/%s\nContent-Length: %zu\n",
                   request->is_binary ? "octet-stream" : "json", request->body.len);
    } else if (strcmp(request->method, "POST") == 0) {
        buf_add(out, slice_of("Content-Length: 0\n"));
    }
}

/* Sends a request and receives the response. Replaces `response` only by a complete one, because an
 * earlier node's response is still needed otherwise. */
static int exchange(const struct turn *turn, const struct client_request *request,
                    struct client_response *response, struct errmsg *errmsg)
{
    struct client *client = turn->client;
    LOCAL_RESPONSE(fresh);
    LOCAL_BUF(headers, HEADERS_MAX);
    add_headers(&headers, turn, request);
    LOCAL_BUF(body, request->body.len);
    buf_add(&body, request->body);
    struct body_keys keys = {.is_set = false};
    if (request->key != NULL) {
        keys = sign(&headers, &body, turn, request);
        client->nonce[0] = '\0'; /* it is used */
    }
    int rv = requester_ask(
        turn->requester,
        &(struct plain_request){.method = request->method,
                                .path = request->path,
                                .headers = buf_slice(&headers),
                                .body = buf_slice(&body),
                                .peer = request->key != NULL ? client->nonce_peer : NULL,
                                .hold = request->hold,
                                .open_ms = turn->times.open_ms,
                                .response_ms = turn->times.response_ms},
        &fresh, errmsg);
    response->was_sent |= fresh.was_sent;
    if (rv != 0) return rv;
    if (keys.is_set && !decrypt(&fresh, &keys, request))
        return errmsg_fail(errmsg, ERR_FORMAT, "the response of %s was changed on the way",
                           turn->node->url);
    if (!request->wants_bytes || fresh.status >= 400)
        (void)json_parse(&fresh.json, buf_slice(&fresh.body), NULL);
    if (fresh.nonce[0] != '\0') {
        memcpy(client->nonce, fresh.nonce, sizeof client->nonce);
        memcpy(client->nonce_from, turn->node->url, sizeof client->nonce_from);
        memcpy(client->nonce_peer, requester_peer(turn->requester), sizeof client->nonce_peer);
        client->nonce_has_cipher = fresh.has_cipher;
    }
    client_response_replace(response, &fresh);
    return 0;
}

/* Gets a nonce: a node sends one when it rejects an unsigned request. If there is none, `response`
 * becomes that rejection. */
static int get_nonce(const struct turn *turn, struct client_response *response,
                     struct errmsg *errmsg)
{
    const struct client_request question = {.method = "GET",
                                            .path = slice_of("/api/cluster/backup")};
    LOCAL_RESPONSE(rejection);
    turn->client->nonce[0] = '\0';
    int rv = exchange(turn, &question, &rejection, errmsg);
    if (rv == 0 && rejection.status < 300)
        rv = errmsg_fail(errmsg, ERR_FORMAT, "%s is not a Live Tea node", turn->node->url);
    if (rv == 0 && turn->client->nonce[0] == '\0') client_response_replace(response, &rejection);
    return rv;
}

/* Signs the request for the address that sent the nonce, and sends it there, on the same connection
 * if that is still open. A new connection may end at another node, which does not know the nonce,
 * or at another address of the same name, to which the requester sends nothing. */
static int ask_signed(const struct turn *turn, const struct client_request *request,
                      struct client_response *response, struct errmsg *errmsg)
{
    const struct client *client = turn->client;
    bool has_nonce = client->nonce[0] != '\0' && strcmp(client->nonce_from, turn->node->url) == 0;
    int rv = has_nonce ? 0 : get_nonce(turn, response, errmsg);
    for (int tries = 1; rv == 0 && client->nonce[0] != '\0'; tries++) {
        if (is_exposed(turn) && !client->nonce_has_cipher) {
            return errmsg_fail(errmsg, ERR_DENIED,
                               "%s cannot encrypt, so others on the network could read this. "
                               "Upgrade that node, run the command on its machine, or use HTTPS",
                               turn->node->url);
        }
        rv = exchange(turn, request, response, errmsg);
        if (tries == TRIES_MAX) break;
        if (rv == ERR_NOT_FOUND)
            rv = get_nonce(turn, response, errmsg);
        else if (rv == 0 && !client_response_is(response, "nonce_used"))
            break;
    }
    return rv;
}

void client_kept_close(struct client_kept *kept)
{
    requester_free(kept->requester);
    *kept = (struct client_kept){0};
}

static int ask_node(struct client *client, const struct address *node, struct times times,
                    const struct client_request *request, struct client_response *response,
                    struct errmsg *errmsg)
{
    bool is_signed = request->key != NULL;
    struct client_kept own = {0}, *kept = request->kept != NULL ? request->kept : &own;
    if (kept->node != node) {
        client_kept_close(kept);
        *kept =
            (struct client_kept){.requester = requester_new(node, client->ca_file), .node = node};
    }
    const struct turn turn = {.client = client,
                              .node = node,
                              .requester = kept->requester,
                              .times = times,
                              .may_stay = is_signed || kept != &own};
    int rv = (is_signed ? ask_signed : exchange)(&turn, request, response, errmsg);
    client_kept_close(&own);
    return rv;
}

/* May the next node get the request? A release that cannot check signatures sends 401, no nonce. */
static bool may_go_on(const struct client_request *request, const struct client_response *response)
{
    bool is_older = request->key != NULL && response->status == 401 && response->nonce[0] == '\0';
    return client_may_ask_next(response) || is_older;
}

static int ask_in_turn(struct client *client, const struct client_request *request,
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
        if (rv != 0) continue; /* `response` still has an earlier node's response */
        responded = true;
        response->node = node->url;
        client->preferred = place;
        if (is_last || !may_go_on(request, response)) return 0;
    }
    return responded ? 0 : rv;
}

int client_ask(struct client *client, const struct client_request *request,
               struct client_response *response, struct errmsg *errmsg)
{
    uint64_t until_ms = clock_ms() + STARTING_MS;
    if (client->until_ms != 0 && client->until_ms < until_ms) until_ms = client->until_ms;
    for (;;) {
        int rv = ask_in_turn(client, request, response, errmsg);
        if (rv != 0 || response->status != 503 || !client_response_is(response, "catching_up") ||
            response->was_sent || clock_ms() + 2 * (uint64_t)AGAIN_MS > until_ms)
            return rv;
        (void)poll(NULL, 0, AGAIN_MS);
    }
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

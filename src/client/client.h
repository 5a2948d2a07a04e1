/* A small HTTP client that sends a request to several nodes in turn, until one answers it.
 *
 * Calls block. Each opens its own connection, with a deadline for each node. The client tries the
 * next node if one cannot be reached, cannot handle the request (client_may_ask_next), or is too
 * old to check a signature. It returns the last answer. Set `once` for a request that must not be
 * carried out twice: it goes to the next node only if this one certainly did not take it. Chat
 * messages do not need that, because they have ids. A node that has just started answers
 * `catching_up` and does nothing, so the client then repeats the request for a few seconds.
 *
 * The client contacts only the nodes that the user named, and follows no redirects. It signs an
 * administrator's requests (base/signature.h) with a nonce from the node's last answer. If it has
 * none, it requests one first, on the same connection. Over plain HTTP to another machine, it also
 * encrypts their bodies and those of the responses. Bodies may contain any bytes. One thread.
 *
 * To learn when a node's process ends, set `hold`. After a 202 the connection then stays open, and
 * client_wait_end waits until the node closes it. A new request with the same response closes it
 * too. An https connection ends at a proxy and says nothing about the node, so it is never held.
 */
#pragma once
#include "base/buf.h"
#include "base/json.h"
#include "base/signature.h"
#include "client/address.h"

enum { CLIENT_NODES_MAX = 16, CLIENT_BODY_MAX = JSON_TEXT_MAX };

struct client {
    struct address nodes[CLIENT_NODES_MAX];
    size_t nodes_count;
    size_t preferred;    /* index of the node that answered last */
    uint64_t until_ms;   /* deadline of the whole command, on clock_ms; 0 = none */
    const char *ca_file; /* more CA certificates for https; NULL = only the system's */
    char nonce[SIGNATURE_NONCE_MAX + 1]; /* for the next request to `nonce_from`; empty = none */
    char nonce_from[URL_MAX + 1];
    char nonce_peer[SIGNATURE_AUDIENCE_MAX + 1]; /* IP address and port that sent the nonce */
    bool nonce_has_cipher;                       /* the node there can encrypt */
};

/* A connection that stays open between requests to one node. Thousands of connections in a minute
 * would use up the local ports. If the node closes it just as a request leaves, that one fails. */
struct client_kept {
    struct requester *requester;
    const struct address *node; /* NULL = it is closed */
};

void client_kept_close(struct client_kept *kept);

struct client_request {
    const char *method;             /* "GET" */
    struct slice path;              /* with the query, percent-encoded */
    struct slice body;              /* JSON, or empty */
    bool is_binary;                 /* the body is not JSON */
    bool wants_bytes;               /* a successful response is not JSON */
    uint64_t range_from, range_len; /* the bytes to get; a length of 0 = all */
    const uint8_t *key;             /* signs the request, SHA256_SIZE bytes; NULL = not signed */
    const char *bearer;             /* a token that is sent as it is, or NULL */
    struct client_kept *kept;       /* NULL = a connection of its own */
    bool once, hold;
    unsigned deadline_ms; /* for each node */
};

enum { CLIENT_POSITION_MAX = 255 };

struct client_response {
    int status;
    unsigned retry_after_s; /* 0 = the response has no Retry-After */
    const char *node;       /* URL of the node that answered */
    bool was_sent;          /* a node may have taken the request without answering it */
    bool is_held;
    int held_fd;
    bool has_cipher;            /* it has X-Livetea-Cipher */
    bool from_node;             /* it comes from a node, not from a proxy */
    char location[URL_MAX + 1]; /* target of a redirect; else empty */
    char nonce[SIGNATURE_NONCE_MAX + 1];
    char proof[2 * SHA256_SIZE + 1];        /* the header X-Livetea-Encrypted; else empty */
    char position[CLIENT_POSITION_MAX + 1]; /* the header Livetea-Position; else empty */
    bool is_renumbered;                     /* it has the header Livetea-Renumbered */
    struct buf body;
    struct json *json; /* the parsed body; NULL if it is not JSON */
};

/* `nodes`: addresses as in address.h, for example "http://127.0.0.1:4000, tea-2:4000". Returns 0,
 * or ERR_CONFIG with the reason. */
int client_init(struct client *client, const char *nodes, struct errmsg *errmsg);

void client_response_init(struct client_response *response);
void client_response_close(struct client_response *response);
/* Declares a response that is closed when its block ends. */
#define LOCAL_RESPONSE(name)                                                     \
    __attribute__((cleanup(client_response_close))) struct client_response name; \
    client_response_init(&(name))
/* Replaces `response` by `fresh`, except for `was_sent`. The caller still closes both. */
void client_response_replace(struct client_response *response, struct client_response *fresh);

/* Did a proxy reject the request, because it wants a password or hides the address? */
bool client_is_rejected_by_proxy(const struct client_response *response);
/* Did the node do nothing, so that another one may try? True for 502, 503, a proxy's rejection, and
 * 421: the request was signed for an address that this node does not know as its own. */
bool client_may_ask_next(const struct client_response *response);
/* Is it an error response with this word in "error"? */
bool client_response_is(const struct client_response *response, const char *error_code);

/* Returns 0 after a response with any status. If no node answered, returns an ERR_ code with the
 * reason of the last one. `response` may be used again. */
int client_ask(struct client *client, const struct client_request *request,
               struct client_response *response, struct errmsg *errmsg);

/* Waits until the node closes the held connection. Returns 0, ERR_TIMEOUT, or ERR_IO if the
 * connection broke, which says nothing about the node. */
int client_wait_end(struct client_response *response, unsigned ms);

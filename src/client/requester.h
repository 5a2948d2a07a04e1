/* Sends requests to one node. They share a connection as long as the node keeps it open.
 *
 * Uses libcurl, with the rules in easy.h. Each request is sent at most once. Calls block, and their
 * deadlines include the name lookup and the TLS handshake. One thread.
 */
#pragma once
#include "client/client.h"

struct plain_request { /* ready to send */
    const char *method;
    struct slice path;    /* sent as it is */
    struct slice headers; /* lines such as "Name: value", each with a newline */
    struct slice body;
    const char *peer; /* send only to this address, as requester_peer writes it; NULL = to any */
    bool hold;        /* after a 202 without TLS, the response gets the socket */
    uint64_t open_ms; /* deadline for the connection, on clock_ms */
    uint64_t response_ms; /* deadline for the whole response, on clock_ms */
};

/* Does not connect yet. Borrows both. `ca_file`: more CA certificates to trust, or NULL. */
struct requester *requester_new(const struct address *node, const char *ca_file);
/* `requester` may be NULL. */
void requester_free(struct requester *requester);

/* Fills `response`, which must be empty. Returns 0 after a whole response, or one of these with the
 * reason: ERR_TIMEOUT, ERR_IO, ERR_FORMAT, ERR_CONFIG (cannot read `ca_file`), ERR_DENIED (cannot
 * verify the certificate), ERR_NOT_FOUND (connected to another address than `peer`). After an
 * error, only `was_sent` is valid. */
int requester_ask(struct requester *requester, const struct plain_request *request,
                  struct client_response *response, struct errmsg *errmsg);

/* The address of the last connection, as a signature names it: "10.0.0.11:4000". */
const char *requester_peer(const struct requester *requester);

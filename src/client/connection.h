/* A connection to one node, plain or with TLS. Every call has a deadline on clock_ms, which
 * includes the name lookup and the TLS handshake. Only the given address is contacted: http_proxy
 * and similar variables are ignored. One thread.
 */
#pragma once
#include "client/address.h"

struct tls;

struct connection {
    int fd;          /* non-blocking */
    struct tls *tls; /* NULL: plain */
};

/* `ca_file`: more CA certificates to trust, or NULL. Returns 0, or one of these with the reason:
 * ERR_TIMEOUT, ERR_IO, or ERR_DENIED if the certificate cannot be verified. */
int connection_open(struct connection *connection, const struct address *address,
                    const char *ca_file, uint64_t deadline_ms, struct errmsg *errmsg);
void connection_close(struct connection *connection);

/* Returns 0, ERR_TIMEOUT, or ERR_IO with errno. */
int connection_write(const struct connection *connection, struct slice bytes, uint64_t deadline_ms);
/* Returns the same. Sets `got` to 0 when the other side has closed the connection. */
int connection_read(const struct connection *connection, void *at, size_t size,
                    uint64_t deadline_ms, size_t *got);

/* TLS to a proxy in front of a node; the only user of libssl. The certificate must be signed by a
 * trusted CA and valid for the host that the user named. Neither check can be turned off. It trusts
 * the system's CA certificates (SSL_CERT_DIR names another folder) and those in `ca_file`. One
 * thread.
 */
#pragma once
#include "client/address.h"

struct tls;

/* `fd`: a connected, non-blocking socket, which the caller closes. Returns 0, or one of these with
 * the reason: ERR_TIMEOUT, ERR_IO, ERR_CONFIG (cannot read `ca_file`), ERR_DENIED (cannot verify
 * the certificate). */
int tls_open(struct tls **tls, int fd, const struct address *address, const char *ca_file,
             uint64_t deadline_ms, struct errmsg *errmsg);
/* `tls` may be NULL. */
void tls_close(struct tls *tls);

/* Like connection_write and connection_read. */
int tls_write(struct tls *tls, struct slice bytes, uint64_t deadline_ms);
int tls_read(struct tls *tls, void *at, size_t size, uint64_t deadline_ms, size_t *got);

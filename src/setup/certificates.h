/* X.509 certificates for Caddy, by libcrypto. Pure. */
#pragma once
#include "base/buf.h"

/* Appends the certificate and the key with which the machines' proxies recognise each other, in
 * PEM. Both follow from the secret, so all machines get the same ones, and they never expire. */
void certificates_add_internal(struct buf *certificate, struct buf *key, struct slice secret);

/* Checks an operator's certificate and key, in PEM. Returns NULL, or what is wrong. */
const char *certificates_problem(struct slice certificate, struct slice key, const char *name);

/* Proves to a node that a request comes from an administrator. A proof is valid once, for one
 * request at one node.
 *
 * The client first sends the request without a proof. The node responds with 401 with a nonce in
 * X-Livetea-Nonce, which is valid for 30 s. The client sends the request again on the same
 * connection, with this header in one line:
 *
 *     Authorization: Livetea node="http://tea-1:4000", address="10.0.0.11:4000", nonce="...",
 *                    proof="..."
 *
 *     key   = HMAC-SHA-256(secret, "livetea admin request")
 *     proof = HMAC-SHA-256(key, method, target, SHA-256(body), node, address, nonce), hexadecimal
 *
 * In the proof, each part follows its length in 4 bytes, little-endian. `node` is the address that
 * the user typed, always with the port, and `address` the one that the client connected to. A node
 * that does not know them as its own responds with 421. Pure.
 */
#pragma once
#include "base/crypto.h"

struct sockaddr;

enum {
    SIGNATURE_AUDIENCE_MAX = 63, /* "[IPv6]:port" */
    SIGNATURE_NONCE_MAX = 63
};

struct signed_request {
    struct slice method, target, body; /* "POST", "/path?query" */
    struct slice node, address, nonce;
};

void signature_key(uint8_t key[SHA256_SIZE], struct slice secret);

/* Appends the value of the Authorization header. */
void signature_add(struct buf *out, const uint8_t key[SHA256_SIZE],
                   const struct signed_request *request);

/* Splits such a value into node, address, nonce and proof. False for anything else. */
bool signature_read(struct signed_request *request, struct slice *signature,
                    struct slice authorization);

/* Compares in constant time. */
bool signature_verify(const uint8_t key[SHA256_SIZE], const struct signed_request *request,
                      struct slice signature);

/* "10.0.0.11:4000" or "[2001:db8::1]:4000". An IPv4 address in an IPv6 one is written as IPv4.
 * Empty for other families. */
void signature_audience(char out[SIGNATURE_AUDIENCE_MAX + 1], const struct sockaddr *address);

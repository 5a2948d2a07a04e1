/* Encrypts and authenticates one direction of a link.
 *
 * The bytes travel in records:
 *
 *   length u32 of the encrypted bytes (1 to CIPHER_BYTES_MAX) | encrypted bytes | tag 16
 *
 * AES-128-GCM. The tag also covers the length. The nonce is the record's number, counted from 0,
 * as 12 bytes little-endian. So a record opens only in its own place: one that was changed,
 * repeated, dropped or moved is an error. Each direction of each link has its own key
 * (transport.h).
 *
 * The bytes are a stream. Record boundaries carry no meaning.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"

enum { CIPHER_KEY_SIZE = 16, CIPHER_TAG_SIZE = 16, CIPHER_BYTES_MAX = 16 * 1024 };

struct cipher;

struct cipher *cipher_new(const uint8_t key[CIPHER_KEY_SIZE]);
/* Accepts NULL. */
void cipher_free(struct cipher *cipher);

/* The size of `len` bytes once encrypted. */
size_t cipher_size(size_t len);

/* Encrypts the concatenated parts into `out`, which has room for cipher_size of their sum. */
void cipher_encrypt(struct cipher *cipher, char *out, const struct slice *parts, size_t count);

/* Removes all complete records from the front of `encrypted` and appends their bytes to `out`.
 * Returns 0, ERR_TOO_LARGE if `out` is full, or ERR_FORMAT if a record is not the next one that was
 * sent. Close the link after an error. */
int cipher_decrypt(struct cipher *cipher, struct buf *encrypted, struct buf *out);

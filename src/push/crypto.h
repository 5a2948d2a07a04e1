/* The cryptography of Web Push, by libcrypto: messages that only the browser can read (RFC 8291),
 * and tokens that tell the push service who sends them (VAPID, RFC 8292). All keys are on the curve
 * P-256; public ones are uncompressed points. Any thread.
 */
#pragma once
#include "chat/accounts/notifications.h"

enum { PUSH_SALT_SIZE = 16, PUSH_OVERHEAD = 103 /* bytes that encryption adds */ };

void push_key_make(uint8_t private[PUSH_PRIVATE_SIZE]);
/* Returns false if `private` is not a valid key. */
bool push_key_public(uint8_t public[PUSH_PUBLIC_SIZE], const uint8_t private[PUSH_PRIVATE_SIZE]);
bool push_key_is_valid(const uint8_t public[PUSH_PUBLIC_SIZE]);

struct push_once { /* must be new for each message */
    uint8_t private[PUSH_PRIVATE_SIZE], salt[PUSH_SALT_SIZE];
};

void push_once_make(struct push_once *once);
/* Appends one aes128gcm record with its header. `text` has at most 3993 bytes. Returns false if a
 * key is invalid, or if `out` is too small. */
bool push_encrypt(struct buf *out, struct slice text, const struct subscription *to,
                  const struct push_once *once);

struct vapid_claims {
    struct slice audience; /* the origin of the endpoint */
    struct slice contact;  /* a mailto: or https: URL */
    int64_t expires_s;     /* since 1970 */
};

/* Appends the value of the Authorization header. Returns false if the key is invalid. */
bool vapid_add(struct buf *out, const uint8_t private[PUSH_PRIVATE_SIZE],
               const struct vapid_claims *claims);

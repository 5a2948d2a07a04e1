/* Nonces for signed requests (base/signature.h). Each is valid for one request to this process,
 * within NONCE_MS.
 *
 * A nonce consists of the time and an authentication code with a key of this process. So the node
 * keeps no list of issued nonces, which strangers could fill. It only remembers the last
 * NONCES_USED_MAX that were used. When it forgets one, all older nonces become invalid.
 *
 * All web threads share one struct, because a client's next connection may belong to
 * another thread.
 */
#pragma once
#include <uv.h>

#include "base/crypto.h"

enum { NONCE_MS = 30 * 1000, NONCES_USED_MAX = 256 };

struct nonces {
    uv_mutex_t mutex; /* guards the fields below */
    uint8_t key[SHA256_SIZE];
    uint64_t newest;    /* time of the newest nonce, clock_ns */
    uint64_t forgotten; /* nonces up to this time are invalid */
    /* Times of used nonces. The oldest use is at used_count % NONCES_USED_MAX. */
    uint64_t used[NONCES_USED_MAX];
    size_t used_count;
};

void nonces_init(struct nonces *nonces);
void nonces_close(struct nonces *nonces);

/* Appends a new nonce. */
void nonces_add(struct nonces *nonces, struct buf *out, uint64_t now_ns);

/* True once for each valid nonce: made by this process, and not too old. */
bool nonces_use(struct nonces *nonces, struct slice nonce, uint64_t now_ns);

#include "auth/nonces.h"

#include <assert.h>

#include "base/little_endian.h"

enum { TIME_SIZE = 8, NONCE_SIZE = TIME_SIZE + SHA256_SIZE / 2 };

void nonces_init(struct nonces *nonces)
{
    *nonces = (struct nonces){0};
    int rv = uv_mutex_init(&nonces->mutex);
    assert(rv == 0);
    crypto_random(nonces->key, sizeof nonces->key);
}

void nonces_close(struct nonces *nonces)
{
    uv_mutex_destroy(&nonces->mutex);
}

static void make(const struct nonces *nonces, uint8_t nonce[NONCE_SIZE], uint64_t time)
{
    uint8_t code[SHA256_SIZE];
    little_store(nonce, time, TIME_SIZE);
    struct slice text = slice_make(nonce, TIME_SIZE);
    crypto_hmac(code, slice_make(nonces->key, sizeof nonces->key), &text, 1);
    memcpy(nonce + TIME_SIZE, code, NONCE_SIZE - TIME_SIZE);
}

void nonces_add(struct nonces *nonces, struct buf *out, uint64_t now_ns)
{
    uint8_t nonce[NONCE_SIZE];
    uv_mutex_lock(&nonces->mutex);
    nonces->newest = now_ns > nonces->newest ? now_ns : nonces->newest + 1;
    uint64_t time = nonces->newest;
    uv_mutex_unlock(&nonces->mutex);
    make(nonces, nonce, time);
    buf_add_hex(out, nonce, sizeof nonce);
}

static bool use(struct nonces *nonces, uint64_t time)
{
    if (time <= nonces->forgotten) return false;
    for (size_t i = 0; i < NONCES_USED_MAX; i++)
        if (nonces->used[i] == time) return false;
    uint64_t *place = &nonces->used[nonces->used_count++ % NONCES_USED_MAX];
    if (*place > nonces->forgotten) nonces->forgotten = *place;
    *place = time;
    return true;
}

bool nonces_use(struct nonces *nonces, struct slice nonce, uint64_t now_ns)
{
    uint8_t given[NONCE_SIZE], right[NONCE_SIZE];
    if (!slice_to_bytes(nonce, given, sizeof given)) return false;
    uint64_t time = little_load(given, TIME_SIZE);
    make(nonces, right, time);
    if (!crypto_equal(given, right, sizeof right)) return false;
    if (now_ns > time && now_ns - time > NONCE_MS * 1000000ull) return false;
    uv_mutex_lock(&nonces->mutex);
    bool is_first = use(nonces, time);
    uv_mutex_unlock(&nonces->mutex);
    return is_first;
}

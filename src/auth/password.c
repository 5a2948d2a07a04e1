#include "auth/password.h"

#include <sodium.h>

#include "base/mem.h"
#include "base/text.h"

enum { PASSES = 2, MEMORY_BYTES = 19 * 1024 * 1024, COMPOSED_MAX = 16 * PASSWORD_CODE_POINTS_MAX };

static_assert(crypto_pwhash_argon2id_STRBYTES == PASSWORD_HASH_MAX + 1, "a hash fits an account");

static void compose(struct buf *out, struct slice password)
{
    int rv = sodium_init(); /* may be called again, from any thread */
    assert(rv >= 0);
    buf_init(out, COMPOSED_MAX);
    (void)buf_extend(out, COMPOSED_MAX); /* so that no copy is left behind by growing */
    buf_reset(out);
    (void)text_compose(out, password);
}

static void forget(struct buf *composed)
{
    crypto_forget(composed->at, composed->len);
    buf_close(composed);
}

void password_hash(char out[PASSWORD_HASH_MAX + 1], struct slice password)
{
    struct buf composed;
    compose(&composed, password);
    if (crypto_pwhash_argon2id_str(out, composed.at, composed.len, PASSES, MEMORY_BYTES) != 0)
        mem_exhausted(MEMORY_BYTES);
    forget(&composed);
}

bool password_matches(const char *hash, struct slice password)
{
    char dummy[PASSWORD_HASH_MAX + 1];
    struct buf composed;
    if (hash[0] == '\0') {
        password_hash(dummy, password);
        return false;
    }
    compose(&composed, password);
    bool matches = crypto_pwhash_argon2id_str_verify(hash, composed.at, composed.len) == 0;
    forget(&composed);
    return matches;
}

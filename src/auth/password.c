#include "auth/password.h"

#include <sodium.h>

#include "base/mem.h"
#include "base/text.h"
#include "common_passwords.h" /* generated; each one is between two newlines */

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

/* ---- common passwords ---- */

/* The list leaves out some runs of keys. */
static const char common_runs[] = "01234567890123 09876543210 abcdefghijklmnopqrstuvwxyz "
                                  "qwertyuiop qwertzuiop azertyuiop asdfghjkl poiuytrewq "
                                  "1q2w3e4r5t6y q1w2e3r4t5y6 1qaz2wsx3edc qazwsxedc 123qweasdzxc";

/* Does it repeat its first four bytes, or fewer? */
static bool is_repetition(struct slice text)
{
    for (size_t period = 1; period <= 4 && 2 * period <= text.len; period++)
        if (memcmp(text.at, text.at + period, text.len - period) == 0) return true;
    return false;
}

bool password_is_common(struct slice password)
{
    enum { SUFFIX_MAX = 6 }; /* digits and signs after a word, as in "Summer2024!" */
    if (text_code_points(password) < PASSWORD_CODE_POINTS_MIN ||
        text_code_points(password) > PASSWORD_CODE_POINTS_MAX || !text_valid(password))
        return false;
    LOCAL_BUF(folded, 4 * COMPOSED_MAX);
    buf_add_char(&folded, '\n');
    text_fold_bare(&folded, password);
    buf_add_char(&folded, '\n');
    struct slice word = slice_make(folded.at + 1, folded.len - 2);
    if (word.len == 0) return true;
    bool is_common = is_repetition(word) ||
                     memmem(common_runs, sizeof common_runs - 1, word.at, word.len) != NULL;
    for (size_t cut = 0; !is_common && word.len > 0 && cut <= SUFFIX_MAX; cut++, word.len--) {
        folded.at[word.len + 1] = '\n';
        is_common =
            memmem(common_passwords, sizeof common_passwords, folded.at, word.len + 2) != NULL;
        if (strchr("0123456789!?.@#$*_-", word.at[word.len - 1]) == NULL) break;
    }
    crypto_forget(folded.at, folded.len);
    return is_common;
}

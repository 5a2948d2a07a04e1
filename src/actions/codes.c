#include "actions/codes.h"

#include <stdio.h>

#include <openssl/hmac.h>

#include "base/crypto.h"

enum { DIGITS = 6 };

static bool is_code_of(const uint8_t seed[FACTOR_SEED_SIZE], uint64_t step, const char *digits)
{
    uint8_t counter[8], mac[SHA1_SIZE];
    char code[DIGITS + 1];
    uint32_t number = 0;
    for (size_t i = 0; i < sizeof counter; i++)
        counter[i] = (uint8_t)(step >> (56 - 8 * i));
    if (HMAC(EVP_sha1(), seed, FACTOR_SEED_SIZE, counter, sizeof counter, mac, NULL) == NULL)
        return false;
    for (size_t i = 0; i < 4; i++)
        number = number << 8 | mac[(mac[SHA1_SIZE - 1] & 15u) + i];
    snprintf(code, sizeof code, "%06u", (unsigned)((number & INT32_MAX) % 1000000));
    return crypto_equal(code, digits, DIGITS);
}

uint64_t code_step_of(const uint8_t seed[FACTOR_SEED_SIZE], struct slice typed, int64_t now_ms)
{
    char digits[DIGITS + 1];
    size_t count = 0;
    uint64_t now = (uint64_t)(now_ms / CODE_STEP_MS), found = 0;
    for (size_t i = 0; i < typed.len && count <= DIGITS; i++)
        if (typed.at[i] != ' ') digits[count++] = typed.at[i];
    for (uint64_t step = now - 1; count == DIGITS && step <= now + 1; step++)
        if (is_code_of(seed, step, digits)) found = step;
    return found;
}

void code_add_key(struct buf *out, const uint8_t seed[FACTOR_SEED_SIZE])
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    unsigned bits = 0, count = 0;
    for (size_t i = 0; i < FACTOR_SEED_SIZE; i++) {
        bits = (bits & 15u) << 8 | seed[i];
        for (count += 8; count >= 5; count -= 5)
            buf_add_char(out, letters[(bits >> (count - 5)) & 31u]);
    }
}

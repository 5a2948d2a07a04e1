/* One-time codes (RFC 6238) as authenticator apps make them: HMAC-SHA-1, 6 digits, 30 seconds. */
#pragma once
#include "chat/accounts/account.h"

/* Returns the time step of the typed code, or 0 if it is wrong. Blanks are ignored. The app's clock
 * may be off by one step. */
uint64_t code_step_of(const uint8_t seed[FACTOR_SEED_SIZE], struct slice typed, int64_t now_ms);
/* Appends the seed as apps take it, in base32. */
void code_add_key(struct buf *out, const uint8_t seed[FACTOR_SEED_SIZE]);

/* Hashes and checks passwords with Argon2id (19 MiB, two passes). Uses libsodium.
 *
 * Each call takes some tens of milliseconds, so it belongs on a job thread (node/job_thread.h).
 * Passwords are compared in NFC, because keyboards differ in how they write accents.
 */
#pragma once
#include "chat/accounts/account.h"

void password_hash(char out[PASSWORD_HASH_MAX + 1], struct slice password);
/* An empty hash matches nothing, but takes as long as any other. */
bool password_matches(const char *hash, struct slice password);
/* Is it among the first that anybody would guess? False if it is too short or too long anyway. This
 * one is fast. */
bool password_is_common(struct slice password);

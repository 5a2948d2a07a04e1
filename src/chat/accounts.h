/* Accounts. So far every account is a bot: a name that nobody else can use, and a token.
 *
 * An account's state follows from its events (SUBJECT_ACCOUNT in kinds.h). Its id is its sender id,
 * which for a bot follows from the name. So a bot that is removed and added again still owns its
 * messages.
 *
 * A bot is added with two commands, account_created and token_set. An export leaves out the token's
 * digest, so an imported bot has no token until it is added again.
 *
 * The table of all accounts is an immutable array in shared bytes, which the domain thread replaces
 * at each change and gives to the web threads. NULL is an empty table. Pure.
 */
#pragma once
#include "chat/bots.h"
#include "chat/event.h"
#include "chat/rejections.h"

struct account {
    struct sender_id id;
    bool is_active; /* false = it was deactivated, or never created */
    bool has_token; /* false = it never had one, or its history came from an export */
    uint8_t token[SHA256_SIZE];
    int64_t created_ms;
    char name[BOT_NAME_MAX + 1];
    uint64_t look; /* a hash of what the name looks like; not stored */
};

/* The stored form: flags u8 (1 active, 2 has a token) | created_ms i64 | token 32
 * | name 32, padded with zeros */
enum { ACCOUNT_STATE_SIZE = 1 + 8 + SHA256_SIZE + BOT_NAME_MAX };

void account_encode(char out[ACCOUNT_STATE_SIZE], const struct account *account);
void account_decode(struct account *account, const struct sender_id *id,
                    const char value[ACCOUNT_STATE_SIZE]);

void account_apply(struct account *account, const struct event *event);

enum { ACCOUNT_BODY_MAX = 128 }; /* bytes in the body of an event about an account */

/* The body of account_created: "bot CREATED_MS NAME". */
void account_created_add(struct buf *out, struct slice name, int64_t created_ms);
/* Makes a new account, without its id. Returns false if the body is invalid. */
bool account_created_read(struct account *account, struct slice body);

/* ---- the table ---- */

size_t accounts_count(const struct shared *accounts); /* including those that are not active */
const struct account *accounts_at(const struct shared *accounts, size_t place);
size_t accounts_count_active(const struct shared *accounts);
/* Replaces the table by a copy with this account. */
void accounts_put(struct shared **accounts, const struct account *account);

/* Makes the table from a list of data format 2 (bots.h). */
struct shared *accounts_of_list(struct slice list);

/* May the command change its account in this way? Uses only rules that never change. */
enum chat_rejection accounts_judge(const struct shared *accounts, const struct command *command);

/* Returns NULL if the account was never created. */
const struct account *accounts_find(const struct shared *accounts, const struct sender_id *id);
/* Returns the active account with this token digest, or NULL. Compares in constant time. */
const struct account *accounts_find_token(const struct shared *accounts,
                                          const uint8_t digest[SHA256_SIZE]);
/* Returns the active account whose name looks like this one, or NULL. Ignores case and width, and
 * takes similar letters for the same, such as l and I. */
const struct account *accounts_find_name(const struct shared *accounts, struct slice name);
/* May this sender use this name? Only an active bot may use its name, or one that looks like it. */
bool accounts_allow(const struct shared *accounts, struct slice name,
                    const struct sender_id *sender_id);

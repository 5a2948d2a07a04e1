/* The names and tokens of bots, and the list of bots in data format 2.
 *
 * From format 3 on, bots are accounts (accounts.h), and the migration converts the list. In format
 * 2, each change has put the whole new list into the log, and snapshots contain it
 * (cluster/raft/manifest.h). Numbers are little-endian:
 *
 *   "LTEAPROG" | count u32 | for each bot: name 32, padded with zeros; SHA-256 of its token 32;
 *   when it was created, u64 ms | CRC-32C of all before u32              = 16 + 72 * count bytes
 *
 * The token itself is not stored. A `list` below is empty, or bots_valid has accepted it. Pure,
 * except bot_token_make.
 */
#pragma once
#include "base/crypto.h"
#include "chat/ids.h"

enum {
    BOTS_MAX = 64,     /* before data format 4 */
    BOT_NAME_MAX = 32, /* bytes */
    BOT_SIZE = BOT_NAME_MAX + SHA256_SIZE + 8,
    BOTS_SIZE_MIN = 16,
    BOTS_SIZE_MAX = BOTS_SIZE_MIN + BOTS_MAX * BOT_SIZE
};

struct bot {
    struct slice name;
    uint8_t token[SHA256_SIZE]; /* its digest */
    int64_t created_ms;
};

/* Is it a whole, undamaged list? */
bool bots_valid(struct slice bytes);

/* Returns the list at the start of `bytes`, unchecked, or an empty slice if they begin
 * otherwise. */
struct slice bots_prefix(struct slice bytes);

size_t bots_count(struct slice list);
/* `place` counts from 0 in the order in which the bots were added. The name points into the
 * list. */
struct bot bots_at(struct slice list, size_t place);

/* A valid name has at most BOT_NAME_MAX bytes: letters, digits, '-', '_' and '.', as text_name
 * writes them. It begins with a letter or digit. */
bool bots_name_valid(struct slice name);

/* ---- tokens ---- */

/* A token is a prefix and 32 random bytes in base64url. The prefix is "lvt_", or "lvt_read_" for a
 * read token. The digest covers the prefix, so nobody can turn one kind into the other. */
enum { BOT_TOKEN_LEN = 47, BOT_READ_TOKEN_LEN = 52 };

/* Makes a random token with a NUL at its end. */
void bot_token_make(char out[BOT_READ_TOKEN_LEN + 1], bool may_read);
/* Slack's apps need "xoxb-" or "xapp-" before a token. Returns the token without that. The
 * functions below take both forms. */
struct slice bot_token_plain(struct slice token);
void bot_token_digest(uint8_t out[SHA256_SIZE], struct slice token);
/* Does the text begin like a bot's token? */
bool bot_token_is(struct slice text);
/* Is this known token a read token, which may also read without the proxy's login? */
bool bot_token_may_read(struct slice token);

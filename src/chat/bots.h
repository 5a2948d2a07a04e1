/* Programs that have a token, such as "backup" or "alarm". Nobody else can use a program's name.
 *
 * All nodes have the same list. Each change puts the whole new list into the log, and snapshots
 * contain it (cluster/raft/manifest.h). This needs data format 2. Numbers are little-endian:
 *
 *   "LTEAPROG" | count u32 | for each program: name 32, padded with zeros; SHA-256 of its token 32;
 *   when it was created, u64 ms | CRC-32C of all before u32              = 16 + 72 * count bytes
 *
 * The token itself is not stored. A `list` below is empty, or bots_valid has accepted it. Pure,
 * except bot_token_make.
 */
#pragma once
#include "base/crypto.h"
#include "base/shared.h"
#include "chat/ids.h"

enum {
    BOTS_MAX = 64,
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

size_t bots_count(struct slice list);
/* `place` counts from 0 in the order in which the programs were added. The name points into the
 * list. */
struct bot bots_at(struct slice list, size_t place);

/* Finds the program with exactly this name. Returns false if there is none. `program` may be
 * NULL. */
bool bots_find(struct slice list, struct slice name, struct bot *bot);
/* These find the program with this token, or with this digest of it, in constant time. */
bool bots_find_token(struct slice list, struct slice token, struct bot *bot);
bool bots_find_digest(struct slice list, const uint8_t digest[SHA256_SIZE], struct bot *bot);
/* These append a copy of the list to `out`, with another program or without one. Before it adds
 * one, the caller checks that the name is valid and free, and that there are fewer than
 * BOTS_MAX. */
void bots_add(struct buf *out, struct slice list, const struct bot *bot);
void bots_remove(struct buf *out, struct slice list, struct slice name);

/* A valid name has at most BOT_NAME_MAX bytes: letters, digits, '-', '_' and '.', as text_name
 * writes them. It begins with a letter or digit. */
bool bots_name_valid(struct slice name);

/* ---- the list in use ---- */

struct bots { /* all zero = there was never a list */
    struct shared *list;
    uint64_t looks[BOTS_MAX]; /* a hash of what each name looks like */
};

static inline struct slice bots_list(const struct bots *bots)
{
    return bots->list == NULL ? (struct slice){NULL, 0} : shared_slice(bots->list);
}

/* Replaces the list by a copy of this one. An empty slice removes it. */
void bots_use(struct bots *bots, struct slice list);

/* Does this name look like a program's? Ignores case and width, and takes similar letters for the
 * same, such as l and I. */
bool bots_reserve(const struct bots *bots, struct slice name);

/* May this sender use this name? Only a program that is in the list may use its name, or one that
 * looks like it. */
bool bots_allow(const struct bots *bots, struct slice name, const struct sender_id *sender_id);

/* ---- tokens ---- */

/* A token is a prefix and 32 random bytes in base64url. The prefix is "lvt_", or "lvt_read_" for a
 * read token. The digest covers the prefix, so nobody can turn one kind into the other. */
enum { BOT_TOKEN_LEN = 47, BOT_READ_TOKEN_LEN = 52 };

/* Makes a random token with a NUL at its end. */
void bot_token_make(char out[BOT_READ_TOKEN_LEN + 1], bool may_read);
void bot_token_digest(uint8_t out[SHA256_SIZE], struct slice token);
/* Does the text begin like a program's token? */
bool bot_token_is(struct slice text);
/* Is this known token a read token, which may also read without the proxy's login? */
bool bot_token_may_read(struct slice token);

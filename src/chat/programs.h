/* Programs that have a token, such as "backup" or "alarm". Nobody else can use a program's name.
 *
 * All nodes have the same list. Each change puts the whole new list into the log, and snapshots
 * contain it (cluster/manifest.h). This needs data format 2. Numbers are little-endian:
 *
 *   "LTEAPROG" | count u32 | for each program: name 32, padded with zeros; SHA-256 of its token 32;
 *   when it was created, u64 ms | CRC-32C of all before u32              = 16 + 72 * count bytes
 *
 * The token itself is not stored. A `list` below is empty, or programs_valid has accepted it. Pure,
 * except program_token_make.
 */
#pragma once
#include "base/crypto.h"
#include "base/shared.h"
#include "chat/ids.h"

enum {
    PROGRAMS_MAX = 64,
    PROGRAM_NAME_MAX = 32, /* bytes */
    PROGRAM_SIZE = PROGRAM_NAME_MAX + SHA256_SIZE + 8,
    PROGRAMS_SIZE_MIN = 16,
    PROGRAMS_SIZE_MAX = PROGRAMS_SIZE_MIN + PROGRAMS_MAX * PROGRAM_SIZE
};

struct program {
    struct slice name;
    uint8_t token[SHA256_SIZE]; /* its digest */
    int64_t created_ms;
};

/* Is it a whole, undamaged list? */
bool programs_valid(struct slice bytes);

size_t programs_count(struct slice list);
/* `place` counts from 0 in the order in which the programs were added. The name points into the
 * list. */
struct program programs_at(struct slice list, size_t place);

/* Finds the program with exactly this name. Returns false if there is none. `program` may be
 * NULL. */
bool programs_find(struct slice list, struct slice name, struct program *program);
/* These find the program with this token, or with this digest of it, in constant time. */
bool programs_find_token(struct slice list, struct slice token, struct program *program);
bool programs_find_digest(struct slice list, const uint8_t digest[SHA256_SIZE],
                          struct program *program);
/* These append a copy of the list to `out`, with another program or without one. Before it adds
 * one, the caller checks that the name is valid and free, and that there are fewer than
 * PROGRAMS_MAX. */
void programs_add(struct buf *out, struct slice list, const struct program *program);
void programs_remove(struct buf *out, struct slice list, struct slice name);

/* A valid name has at most PROGRAM_NAME_MAX bytes: letters, digits, '-', '_' and '.', as text_name
 * writes them. It begins with a letter or digit. */
bool programs_name_valid(struct slice name);

/* ---- the list in use ---- */

struct programs { /* all zero = there was never a list */
    struct shared *list;
    uint64_t looks[PROGRAMS_MAX]; /* a hash of what each name looks like */
};

static inline struct slice programs_list(const struct programs *programs)
{
    return programs->list == NULL ? (struct slice){NULL, 0} : shared_slice(programs->list);
}

/* Replaces the list by a copy of this one. An empty slice removes it. */
void programs_use(struct programs *programs, struct slice list);

/* Does this name look like a program's? Ignores case and width, and takes similar letters for the
 * same, such as l and I. */
bool programs_reserve(const struct programs *programs, struct slice name);

/* May this sender use this name? Only a program that is in the list may use its name, or one that
 * looks like it. */
bool programs_allow(const struct programs *programs, struct slice name,
                    const struct sender_id *sender_id);

/* ---- tokens ---- */

/* A token is a prefix and 32 random bytes in base64url. The prefix is "lvt_", or "lvt_read_" for a
 * read token. The digest covers the prefix, so nobody can turn one kind into the other. */
enum { PROGRAM_TOKEN_LEN = 47, PROGRAM_READ_TOKEN_LEN = 52 };

/* Makes a random token with a NUL at its end. */
void program_token_make(char out[PROGRAM_READ_TOKEN_LEN + 1], bool may_read);
void program_token_digest(uint8_t out[SHA256_SIZE], struct slice token);
/* Does the text begin like a program's token? */
bool program_token_is(struct slice text);
/* Is this known token a read token, which may also read without the proxy's login? */
bool program_token_may_read(struct slice token);

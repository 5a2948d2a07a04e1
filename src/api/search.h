/* A search for one request: GET /api/search, or the search page (site/search.c).
 *
 *     ?q=WORDS &before=N &limit=1..100 &wait_ms=0..5000      {"results":[MESSAGE...],"next":N}
 *
 * The newest messages come first. A search ends after `limit` messages or `wait_ms`, and `next` is
 * the value of `before` that continues it; null = the whole history was searched. One search reads
 * for a tenth of a second at a time on libuv's pool, so that others get their turn and no read of
 * the store stays open for long.
 */
#pragma once
#include "api/context.h"
#include "store/find.h"

struct searching {
    struct request_context *ctx;
    struct http_request *request; /* a copy for `respond`, or NULL; freed with the search */
    struct search search;
    struct finding finding;
    uint64_t next;
    struct buf body; /* the response so far */
    int status;
    void (*add_result)(struct searching *searching, const struct event *message); /* on the pool */
    void (*respond)(struct searching *searching);
};

struct searching *searching_new(struct request_context *ctx);
void searching_free(struct searching *searching);
/* Set search, add_result and respond first. Frees `searching` after the response. */
void searching_start(struct searching *searching, uint64_t before, size_t limit, uint64_t wait_ms);

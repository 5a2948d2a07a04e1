/* A question to the other members for one piece of a file (pieces.c). */
#pragma once
#include "base/limits.h"
#include "store/file_store.h"

struct ask {
    struct file_ref file;
    uint64_t offset;
    uint64_t first; /* the member to ask first, or 0 */

    /* ---- the result ---- */
    bool is_done;
    /* 0, ERR_NOT_FOUND if no member has it, ERR_NO_LEADER if one did not say, or ERR_AWAY if this
     * node cannot tell whether it has it */
    int status;
    bool needs_absent; /* ERR_NO_LEADER, although all members that are up have answered */
    struct file_piece piece;

    /* ---- private to pieces.c ---- */
    struct ask *next, *prev;
    uint64_t id, peer, sent_ms; /* peer 0: it is not under way */
    bool is_unsure;
    size_t tried_count;
    uint64_t tried[MEMBERS_MAX];
};

/* Explains why another node cannot be reached, for the log and /status. The sentence names the
 * address, the reason and the setting to check. Pure.
 */
#pragma once
#include "cluster/members/membership.h"
#include "cluster/members/peers.h"
#include "cluster/net/transport.h"
#include "cluster/status.h"

struct dial_error {
    const char *address;   /* the other node's host:port */
    const char *here;      /* this node's own, as the others dial it */
    bool is_dialed;        /* our last dial worked */
    int error;             /* libuv's error if it failed; 0: no dial has ended yet */
    enum dial_stage stage; /* how far it came */
    bool is_loopback; /* this node listens on a loopback address, and the other one is elsewhere */
};

/* Writes an empty string if no dial has ended yet. */
void dial_error_explain(char out[REASON_MAX], const struct dial_error *dial_error);

/* Returns how many milliseconds to wait before the same problem is logged again. `last_ms` is the
 * previous wait; 0: it was logged for the first time. */
uint64_t dial_error_backoff(uint64_t last_ms);

/* True for addresses that lead back to the machine that uses them: 127.0.0.1:7000,
 * localhost:7000. */
bool dial_error_is_loopback(const char *address);

/* Describes the first difference between this node's peers line and another node's. Returns false,
 * and an empty string, if they are equal. Both must be sorted by name. */
bool dial_error_difference(char out[REASON_MAX], const struct peer *mine, size_t mine_count,
                           const struct listed_member *theirs, size_t theirs_count);

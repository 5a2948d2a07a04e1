/* Chooses the one socket of a bot that gets its events, and keeps the app's cursor. Decision 0041
 * describes the rules. The lease is in the bot's account, and changes by compare-and-swap. Between
 * those changes, two read markers carry the holder's progress (chat/messages/read_marker.h). */
#pragma once
#include "node/worker/web_thread.h"

/* The position of an event's first slot (payload.h) is twice its number. Its other slots share the
 * next position. */
enum { POSITIONS_PER_EVENT = 2 };

struct claim { /* one socket's part in the lease */
    struct web_thread *thread;
    struct session bot; /* has only the principal */
    uint64_t id, epoch; /* as in struct app_lease */
    uint64_t cursor;    /* the app needs no envelope before this position; the socket raises it */
    bool was_named;     /* as holder or successor, so the app misses nothing from now on */
    bool holds;         /* this socket is the holder */
    struct app_lease lease; /* as last seen, with `previous` ready for the next change */
    /* private to lease.c */
    uint64_t fresh;           /* events after this number are recent, whatever a clock shows */
    uint64_t signs, signs_ms; /* a sum that changes while the holder lives, and when it last did */
    uint64_t asked_ms; /* when this socket last proposed to replace `lease`; 0 = it has not */
};

void claim_init(struct claim *claim, struct web_thread *thread, const struct account *bot);
/* Reads the lease, and publishes a holder's progress. Call it before the next two functions. */
void claim_update(struct claim *claim);
/* Requests or takes the lease if this socket should have it. */
void claim_pursue(struct claim *claim);
/* Passes the lease on, or withdraws the request for it. Call it until it returns true. */
bool claim_release(struct claim *claim);

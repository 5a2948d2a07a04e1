/* A twin is another machine with all settings of a member, including its cluster.advertise. It can
 * call everybody, but no address leads to it. Users and the ledger do not know it, so it excuses
 * nothing. The run fails if a twin gets a link, begins to heal, or runs on beside its original.
 *
 * There is one twin at a time. Set simulation.has_twins before any node starts.
 */
#pragma once
#include "simulation.h"

enum twin_kind { TWIN_CLONE, TWIN_EMPTY, TWIN_RESTORED, TWIN_KINDS };

/* Ends the last twin, and returns a new one that is off. */
struct computer *twins_make(struct computer *original, enum twin_kind kind);
/* Call it before a random fault. May start a twin of the victim in the next seconds, hide the
 * victim from it, or put nodes behind NAT, where they cannot reach their own address. */
void twins_strike(struct computer *victim);

void twins_end(struct simulation *simulation);
/* Call it after the schedule is closed. */
void twins_free(struct simulation *simulation);

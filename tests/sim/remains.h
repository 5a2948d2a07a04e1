/* Checks that no node deletes what `livetea recover` could save from its directory: the history,
 * raft's log and the files. After more faults than a cluster survives, they may be the last copy.
 *
 * A node may delete its history and its log only once a committed list of members has its new id.
 * It must always keep the files of messages. No exception of the ledger excuses a deletion.
 *
 * Faults replace a directory only while its computer is off, so the checks cover one process each.
 * In a simulation without a ledger, they do nothing.
 */
#pragma once
#include "computer.h"

struct remains { /* what a directory had at the last look */
    uint64_t events;
    bool has_log;
};

/* Call it before the computer's process starts. */
void remains_note(const struct computer *computer);
/* Call it when the process has opened its directory, when it ends, and when the run ends. */
void remains_check(const struct computer *computer);

/* Opens the history on the computer's disk, whether or not its node runs or uses it. Returns NULL
 * if there is none. Call it outside of a process. */
struct event_store *remains_open(const struct computer *computer);

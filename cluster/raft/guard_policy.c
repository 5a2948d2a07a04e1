/* Decides when this node may lead and take entries, and watches that it makes progress. */
#include <stdio.h>

#include "base/clock.h"
#include "cluster/raft/guard_internal.h"

/* raft has one record for each term, with the index of the term's last entry. */
raft_term guard_term_at(const struct raft *raft, raft_index index)
{
    const struct raft_trail *trail = &raft->trail;
    if (index == 0) return 0;
    if (index == trail->snapshot.index) return trail->snapshot.term;
    if (index <= trail->offset || trail->size == 0) return 0;
    for (unsigned i = trail->front; i != trail->back; i = (i + 1) % trail->size) {
        if (index <= trail->records[i].index) return trail->records[i].term;
    }
    return 0;
}

/* ---- who leads, and readiness ---- */

static void update_readiness(struct guard *guard)
{
    struct raft *raft = guard->raft;
    if (raft->state != RAFT_LEADER) return;
    if (guard->seen_term != raft->current_term) { /* just elected */
        guard->seen_term = raft->current_term;
        guard->ready_at = raft_last_index(raft);
    }
    if (raft_last_applied(raft) >= guard->ready_at) guard->ready_term = raft->current_term;
}

static bool takes_commands(const struct guard *guard)
{
    const struct raft *raft = guard->raft;
    return !guard_is_unfit(guard) && raft->state == RAFT_LEADER && !is_held(guard) &&
           guard->ready_term == raft->current_term && raft_transferee(raft) == 0;
}

void guard_note_leader(struct guard *guard, raft_id id, raft_term term)
{
    raft_time now = guard->real.time(guard->raft->io);
    if (guard->heard_from != id || guard->heard_term != term) {
        guard->silence = guard->heard_from == 0 ? 0 : now - guard->heard;
        guard->heard_from = id;
        guard->heard_term = term;
    }
    guard->heard = now;
}

int *guard_own_role(struct raft *raft)
{
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        struct raft_server *server = &raft->configuration.servers[i];
        if (server->id == raft->id) return &server->role;
    }
    return NULL;
}

/* raft drops a silent leader within two election timeouts if this node is a voter, but never if it
 * is not. */
static bool has_silent_leader(const struct guard *guard)
{
    struct raft *raft = guard->raft;
    if (raft->state != RAFT_FOLLOWER || raft->snapshot.installing) return false;
    const int *role = guard_own_role(raft);
    if (role != NULL && *role == RAFT_VOTER) return false;
    return guard->real.time(raft->io) - guard->heard >= 2 * raft->election_timeout;
}

/* A round of an election needs four synchronous writes, one after another: the term and the vote on
 * the candidate, then on a voter. If they take longer than the timeout, every round fails. So later
 * rounds double it. An outage must not count, or the first election after it would be late. raft
 * asks for pre-votes only before the first round, so rounds in which nobody was heard are left out.
 * So are rounds in which this node did not vote: its log may be the only one that can win, and it
 * must not wait longer and longer behind a candidate that cannot. A node with a slow disk keeps
 * some doublings, so that one write does not depose a leader. */
static void back_off(struct guard *guard, raft_id leader)
{
    struct raft *raft = guard->raft;
    bool is_new_term = guard->view.term != 0 && raft->current_term != guard->view.term;
    if (leader != 0) {
        unsigned kept = guard_disk_is_slow(guard) ? GUARD_DOUBLINGS_KEPT : 0;
        if (guard->doublings > kept) guard->doublings = kept;
        guard->rounds = 0;
    } else if (is_new_term && guard->is_round_heard && raft->voted_for != 0) {
        guard->is_round_heard = false;
        if (++guard->rounds > GUARD_QUICK_ROUNDS && guard->doublings < GUARD_DOUBLINGS_MAX)
            guard->doublings++;
    }
    unsigned timeout = guard->election_timeout << guard->doublings;
    if (timeout != raft->election_timeout) raft_set_election_timeout(raft, timeout);
}

void guard_note_sync(struct guard *guard, uint64_t from_ns)
{
    uint64_t took_ms = (clock_ns() - from_ns) / 1000000;
    guard->usual_sync_ms = took_ms < guard->last_sync_ms ? took_ms : guard->last_sync_ms;
    guard->last_sync_ms = took_ms;
    if (took_ms < guard->election_timeout / 2) return;
    guard->sync_ms = took_ms;
    if (!guard_disk_is_slow(guard)) guard->slow_syncs++;
}

/* Only a quick commit clears the count. A quick write of the log proves less, as it needs no fsync.
 * A slow commit proves nothing, as it may be large. */
void guard_committed(struct guard *guard, uint64_t took_ms)
{
    if (took_ms < guard->election_timeout / 2) guard->slow_syncs = 0;
}

void guard_after_step(struct guard *guard)
{
    struct raft *raft = guard->raft;
    raft_id leader;
    const char *address;
    update_readiness(guard);
    if (raft->state == RAFT_LEADER) guard_note_leader(guard, raft->id, raft->current_term);
    raft_leader(raft, &leader, &address);
    /* A follower that votes in a handover enters the new term, but raft keeps its old leader. */
    bool is_of_term = guard->heard_from == leader && guard->heard_term == raft->current_term;
    if (has_silent_leader(guard) || !is_of_term) leader = 0;
    back_off(guard, leader);
    struct raft_view now = {.state = raft->state,
                            .term = raft->current_term,
                            .leader = leader,
                            .takes_commands = takes_commands(guard)};
    struct raft_view *seen = &guard->view;
    bool is_same = now.state == seen->state && now.term == seen->term &&
                   now.leader == seen->leader && now.takes_commands == seen->takes_commands;
    if (is_same) return;
    *seen = now;
    if (guard->handler.on_change != NULL) guard->handler.on_change(guard->handler.owner);
}

bool guard_takes_commands(struct guard *guard)
{
    update_readiness(guard);
    return takes_commands(guard);
}

void guard_gap(struct guard *guard, bool has_gap, size_t bytes)
{
    guard->has_gap = has_gap;
    guard->gap_bytes = bytes;
    if (guard->tick != NULL) guard_after_step(guard);
}

void guard_lag(struct guard *guard, size_t bytes)
{
    guard->lag_bytes = bytes;
}

void guard_disk_full(struct guard *guard, bool is_full)
{
    guard->is_disk_full = is_full;
    if (guard->tick != NULL) guard_after_step(guard);
}

/* ---- the watchdog ---- */

bool guard_is_recent(const struct guard *guard, raft_time at)
{
    const struct raft *raft = guard->raft;
    return at != 0 && guard->real.time(raft->io) - at < raft->election_timeout;
}

static struct watchdog_view view_for_watchdog(const struct guard *guard)
{
    struct raft *raft = guard->raft;
    /* A follower that drops its leader's entries soon counts as a candidate in raft, though it
     * still hears the leader. So raft's state does not tell. */
    bool follows = raft->state != RAFT_LEADER && guard->heard_from != raft->id &&
                   guard->heard_term >= raft->current_term;
    bool knows_last = guard->leader_last_term == guard->heard_term;
    return (struct watchdog_view){.is_leader = raft->state == RAFT_LEADER,
                                  .hears_leader = follows && guard_is_recent(guard, guard->heard),
                                  .committed = raft->commit_index,
                                  .applied = raft_last_applied(raft),
                                  .wanted = knows_last ? guard->leader_last : 0,
                                  .stored = raft->last_stored,
                                  .appended = guard->appended,
                                  .is_appending = guard->appending > 0,
                                  .bytes = guard->appending_bytes,
                                  .is_installing = raft->snapshot.installing,
                                  .is_waiting = guard_is_recent(guard, guard->waited_at),
                                  .lacks_room = guard->is_disk_full || guard->lacks_room,
                                  .has_gap = guard->has_gap};
}

static void end_stuck(struct guard *guard)
{
    char error_message[192];
    snprintf(error_message, sizeof error_message,
             "raft's log has stood still for %u s while the leader's grew. After a restart this "
             "node fetches what it lacks. If this happens again, check its disk",
             guard->watchdog.not_stored_ms / 1000);
    fatal(guard, error_message, RAFT_IOERR);
}

void guard_watch(struct guard *guard)
{
    struct watchdog_view view = view_for_watchdog(guard);
    guard->lacks_room = false;
    switch (watchdog_tick(&guard->watchdog, &view, guard->raft->heartbeat_timeout)) {
    case WATCHDOG_WELL: break;
    case WATCHDOG_NOT_APPLIED:
        fatal(guard, "committed entries are not applied", RAFT_SHUTDOWN);
        break;
    case WATCHDOG_NOT_STORED: end_stuck(guard); break;
    }
}

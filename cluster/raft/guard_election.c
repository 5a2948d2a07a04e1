/* The fast election, after the leader's process is known to have ended.
 *
 * With raft alone a follower refuses votes until its own timer ends. Here it forgets the leader at
 * once, and asks for pre-votes again and again. All followers do that at about the same time, so
 * they rank each other, and only the best one gets pre-votes. Then the real vote does not split.
 *
 * This only changes timers and drops pre-votes, which a slow clock and a lossy network can do too.
 * So Raft's safety rules stay as they are. A follower that is wrong about the leader, for example
 * because a firewall rejects its connections, gets no pre-votes from those that still hear it.
 */
#include "cluster/raft/guard_internal.h"

enum {
    RANK_MS = 10,     /* a voter's head start over the voter with the next larger id */
    ASK_AGAIN_MS = 20 /* another voter may notice a moment later that the leader is gone */
};

static bool is_under_way(const struct guard *guard)
{
    const struct raft *raft = guard->raft;
    return !raft->legacy.closing && raft->current_term == guard->fast.term &&
           guard->view.leader == 0 && guard->real.time(raft->io) < guard->fast.until;
}

static unsigned voters_before_us(const struct raft *raft, raft_id leader)
{
    unsigned count = 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->role == RAFT_VOTER && server->id != leader && server->id < raft->id) count++;
    }
    return count;
}

void guard_clear_leader(struct raft *raft)
{
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

bool guard_forget_leader(struct guard *guard, raft_id id)
{
    struct raft *raft = guard->raft;
    const int *role = guard_own_role(raft);
    if (raft->legacy.closing || raft->state != RAFT_FOLLOWER || raft->snapshot.installing)
        return false;
    if (raft->follower_state.current_leader.id != id || role == NULL || *role != RAFT_VOTER)
        return false;
    guard_clear_leader(raft);
    raft_time now = guard->real.time(raft->io);
    /* After two timeouts every voter has given the leader up, also one that saw only silence. */
    guard->fast = (struct guard_fast_election){
        .term = raft->current_term,
        .until = now + 2 * (raft_time)guard->election_timeout,
        .ask_at = now + RANK_MS * (raft_time)voters_before_us(raft, id)};
    guard_after_step(guard);
    return true;
}

bool guard_wants_pre_votes(const struct guard *guard)
{
    const struct raft *raft = guard->raft;
    if (!is_under_way(guard) || guard->fast.best.id != 0 || guard_is_unfit(guard)) return false;
    /* A real vote is never hurried: a slow disk needs its time. */
    return raft->state == RAFT_FOLLOWER ||
           (raft->state == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote);
}

bool guard_expire_timer(struct guard *guard)
{
    struct raft *raft = guard->raft;
    raft_time now = guard->real.time(raft->io);
    /* While entries are being written, raft would only restart the whole timer. */
    if (now < guard->fast.ask_at || raft->last_stored < raft_last_index(raft)) return false;
    guard->fast.ask_at = now + ASK_AGAIN_MS;
    if (raft->state == RAFT_FOLLOWER)
        raft->follower_state.randomized_election_timeout = 0;
    else
        raft->candidate_state.randomized_election_timeout = 0;
    return true;
}

static bool outranks(struct guard_rank one, struct guard_rank other)
{
    if (one.last_term != other.last_term) return one.last_term > other.last_term;
    if (one.last_index != other.last_index) return one.last_index > other.last_index;
    return one.id < other.id;
}

bool guard_drops_pre_vote(struct guard *guard, const struct raft_message *message)
{
    struct raft *raft = guard->raft;
    struct guard_rank *best = &guard->fast.best;
    const struct raft_request_vote *vote = &message->request_vote;
    if (!is_under_way(guard)) return false;
    if (message->type == RAFT_REQUEST_VOTE_RESULT)
        return message->request_vote_result.pre_vote && best->id != 0;
    if (message->type != RAFT_REQUEST_VOTE || !vote->pre_vote) return false;
    raft_index last = raft_last_index(raft);
    struct guard_rank own = {guard_term_at(raft, last), last, raft->id};
    struct guard_rank theirs = {vote->last_log_term, vote->last_log_index, vote->candidate_id};
    if (!guard_is_unfit(guard) && outranks(own, theirs)) return true;
    if (best->id != 0 && outranks(*best, theirs)) return true;
    *best = theirs;
    return false;
}

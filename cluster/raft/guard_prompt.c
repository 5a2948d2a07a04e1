/* Keeps messages from waiting for raft's heartbeats. With raft alone a single message waits for one
 * twice, up to 40 ms each: 33 ms until the leader answers, and 78 ms until another node shows it.
 * With the guard it takes 0.4 and 0.5 ms.
 *
 *   commit    raft reports a new commit index only with its next message. guard_send_commit sends
 *             it at the end of each turn of the loop, unless raft has just done so. Followers do
 *             not answer that: they have acknowledged those entries already.
 *   pipeline  raft sends new entries at once only to followers that it heard from since its last
 *             tick. After a tick at which it sent them nothing, there is no response to hear. So
 *             the guard sends a heartbeat at each such tick.
 *   barrier   A new leader counts all followers as unheard until they acknowledge an entry. So the
 *             guard begins each term with an empty entry, a barrier, and sends it at once.
 */
#include <assert.h>

#include "base/mem.h"
#include "cluster/raft/guard_internal.h"
#include "cluster/raft/raft_codec.h"

struct guard_follower *guard_follower_of(struct guard *guard, raft_id id)
{
    if (guard->followers_term != guard->raft->current_term) {
        guard->followers_term = guard->raft->current_term;
        guard->followers_count = 0;
    }
    for (size_t i = 0; i < guard->followers_count; i++) {
        if (guard->followers[i].id == id) return &guard->followers[i];
    }
    if (guard->followers_count == GUARD_SERVERS_MAX) guard->followers_count = 0;
    struct guard_follower *follower = &guard->followers[guard->followers_count++];
    *follower = (struct guard_follower){.id = id};
    return follower;
}

void guard_note_sent(struct guard *guard, const struct raft_message *message)
{
    const struct raft_append_entries *entries = &message->append_entries;
    if (message->type != RAFT_APPEND_ENTRIES || entries->term != guard->raft->current_term) return;
    struct guard_follower *follower = guard_follower_of(guard, message->server_id);
    raft_index usable = usable_commit(entries);
    if (usable > follower->commit_sent) follower->commit_sent = usable;
    if (entries->version != RAFT_CODEC_NO_RESPONSE)
        follower->sent_at = guard->real.time(guard->raft->io);
}

static void on_sent(struct raft_io_send *request, int status)
{
    (void)status; /* the next heartbeat makes up for a lost one */
    mem_free(request);
}

/* Sends an AppendEntries without entries. It follows the last entry that the follower has
 * acknowledged, and names no higher commit index, so it can only raise the follower's. */
static void send_heartbeat(struct guard *guard, const struct raft_server *server, raft_index match,
                           unsigned char version)
{
    struct raft *raft = guard->raft;
    raft_term term = guard_term_at(raft, match);
    if (term == 0) return; /* no longer in our log: the follower needs a snapshot */
    struct raft_message message = {
        .type = RAFT_APPEND_ENTRIES,
        .server_id = server->id,
        .server_address = server->address,
        .append_entries = {.version = version,
                           .term = raft->current_term,
                           .prev_log_index = match,
                           .prev_log_term = term,
                           .leader_commit = raft->commit_index},
    };
    /* The follower's own commit index may already be higher than `match`. */
    message.append_entries.leader_commit = usable_commit(&message.append_entries);
    struct raft_io_send *request = mem_new(sizeof *request);
    int rv = guard->real.send(raft->io, request, &message, on_sent);
    assert(rv == 0); /* see guard_install */
    guard_note_sent(guard, &message);
}

typedef bool (*wants_fn)(struct guard *guard, const struct guard_follower *follower,
                         raft_index match);

static void send_heartbeats(struct guard *guard, wants_fn wants, unsigned char version)
{
    struct raft *raft = guard->raft;
    if (raft->state != RAFT_LEADER || raft->legacy.closing) return;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_index match;
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->id == raft->id || server->role == RAFT_SPARE) continue;
        if (raft_match_index(raft, server->id, &match) != 0 || match == 0) continue;
        const struct guard_follower *follower = guard_follower_of(guard, server->id);
        if (wants(guard, follower, match)) {
            send_heartbeat(guard, server, match, version);
        }
    }
}

static bool lacks_commit(struct guard *guard, const struct guard_follower *follower,
                         raft_index match)
{
    raft_index commit = guard->raft->commit_index;
    return (commit < match ? commit : match) > follower->commit_sent;
}

void guard_send_commit(struct guard *guard)
{
    send_heartbeats(guard, lacks_commit, RAFT_CODEC_NO_RESPONSE);
}

static bool got_nothing(struct guard *guard, const struct guard_follower *follower,
                        raft_index match)
{
    (void)match;
    return follower->sent_at != guard->real.time(guard->raft->io);
}

void guard_keep_pipeline(struct guard *guard)
{
    send_heartbeats(guard, got_nothing, 0);
}

static void on_barrier(struct raft_barrier *barrier, int status)
{
    (void)status;
    mem_free(barrier);
}

/* Appends a new leader's first entry. If there are uncommitted entries, raft has done so itself. */
void guard_begin_term(struct guard *guard)
{
    struct raft *raft = guard->raft;
    if (raft->state != RAFT_LEADER || raft->legacy.closing) return;
    if (guard->barrier_term == raft->current_term) return;
    if (guard_term_at(raft, raft_last_index(raft)) == raft->current_term) return;
    if (raft_transferee(raft) != 0) return;
    /* All followers have just got a heartbeat, and raft would not send them anything before the
     * next one. With a heartbeat timeout of 0 it sends this entry at once. */
    unsigned heartbeat_ms = raft->heartbeat_timeout;
    unsigned short room = raft->capacity_threshold;
    struct raft_barrier *barrier = mem_new(sizeof *barrier);
    raft->heartbeat_timeout = 0;
    raft->capacity_threshold = 0; /* as in guard.c: receive */
    int rv = raft_barrier(raft, barrier, on_barrier);
    raft->heartbeat_timeout = heartbeat_ms;
    raft->capacity_threshold = room;
    if (rv == 0) {
        guard->barrier_term = raft->current_term;
    } else {
        mem_free(barrier);
    }
}

#include "cluster/recovery/node_doubt.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/checksum.h"
#include "base/clock.h"
#include "base/crypto.h"
#include "base/log.h"
#include "cluster/node_state.h"

enum {
    VOTES_MS = 3 * LINK_DEADLINE_MS, /* enough to connect, even if the first attempt hangs */
    CLONE_MS = 5000,                 /* enough for a member to notice that the original is gone */
    TERM_JUMP_SPREAD = 1000 * 1000,
    TERMS_PER_MS = 1000, /* outgrows a jump within seconds, and stays exact in JavaScript */
    SAVE_AGAIN_MS = 10 * 1000,
    WAIT_LOG_MS = 30 * 1000 /* between two log lines that the node waits */
};

/* ---- reasons for doubt ---- */

static void save(struct node *node)
{
    bool is_saved = boot_file_save(&node->doubt.file, node->options.dir->path);
    node->doubt.unsaved_ms = is_saved ? 0 : clock_ms();
}

/* Without BOOT this node is new, or has just been upgraded. A damaged one may hide a boot. */
void node_doubt_start(struct node *node)
{
    struct boot_file *file = &node->doubt.file;
    uint32_t boot = crc32c(slice_from(node->options.boot_id));
    int rv = boot_file_load(file, node->options.dir);
    node_pulse_start(node);
    bool is_copied = node_progress_load(node), has_met_others = node->progress.peers.count > 0;
    bool has_booted = rv == 0 ? boot != 0 && boot != file->boot : rv != ERR_NOT_FOUND;
    node->doubt.is_copied = is_copied || file->is_old;
    node->doubt.since_ms = clock_ms();
    /* A single server needs MEMBERS, too, to notice that it is a copy. */
    bool began_alone = node->options.peers_count <= 1 && node->options.dir->joined == 0;
    if (began_alone && !has_met_others && node_may_have_grown(node)) node_progress_rewrite(node);
    if (rv == 0 && !has_booted && file->address[0] != '\0') return;
    file->boot = boot;
    if (has_booted) file->booted_ms = clock_ms();
    if (file->address[0] == '\0' && !has_met_others)
        snprintf(file->address, sizeof file->address, "%s", node->options.advertise);
    save(node);
}

/* Without BOOT, only this node's first address is known. That suffices to refuse an old copy. */
static bool has_moved(const struct node *node)
{
    const char *known = node->doubt.file.address;
    if (known[0] != '\0') return strcmp(known, node->options.advertise) != 0;
    const struct raft_server *first = node_server(&node->raft.configuration, node->id);
    return first != NULL && strcmp(first->address, node->self) != 0;
}

static bool waits_after_move(const struct node *node)
{
    return node->doubt.file.address[0] != '\0' && has_moved(node);
}

bool node_is_old(const struct node *node)
{
    return node->doubt.file.is_old && node->options.may_heal;
}

bool node_is_in_doubt(const struct node *node)
{
    return node->doubt.is_copied || node->doubt.file.booted_ms != 0 || waits_after_move(node);
}

bool node_is_waiting(const struct node *node)
{
    return node_is_in_doubt(node) || node_is_old(node);
}

static bool waits_after_boot(const struct node *node)
{
    return node->doubt.file.booted_ms != 0;
}

static bool waits_to_be_asked(const struct node *node)
{
    return (waits_after_boot(node) || (node->doubt.is_copied && node_may_have_grown(node))) &&
           node_is_only_voter(node);
}

static bool stays_out(const struct node *node)
{
    return !node->doubt.has_heard && (node_is_old(node) || waits_after_boot(node) ||
                                      waits_after_move(node) || waits_to_be_asked(node));
}

/* raft would let an old only voter lead again, before it has received the other voters. */
bool node_is_held(void *owner)
{
    return stays_out(owner) || (node_is_old(owner) && node_is_only_voter(owner));
}

/* ---- what the others know ---- */

/* The node that knows may be away at the next start, so BOOT must say it at once. */
static void found_old(struct node *node, const char *evidence)
{
    struct doubt *doubt = &node->doubt;
    if (node_is_only_voter(node) && !node_is_held(node)) doubt->has_led_alone = true;
    doubt->is_copied = doubt->file.is_old = true;
    doubt->has_heard = false;
    doubt->since_ms = clock_ms();
    doubt->gave_up_ms = 0;
    save(node);
    if (!node->options.may_heal || has_moved(node)) {
        node_fatal_data(
            node,
            "%s is an older copy of this node's data, or its disk lost data. %s. If the "
            "newer directory still exists, put it back. Otherwise replace this node",
            node->options.dir->path, evidence);
    }
    log_warn("this node's data is an older copy", "reason=\"%s\"", evidence);
    node_progress_rewrite(node);
    if (node->leadership.leader != 0) guard_enter_term(&node->guard, node->raft.current_term + 1);
    node_drop_readiness(node);
}

void node_doubt_heard(struct node *node, struct neighbour *from)
{
    from->refuses_ms = 0;
    struct progress_mark *forgotten = &node->doubt.forgotten;
    struct progress_mark recalled = from->recalled;
    /* Nothing is committed before the only voter has it, whatever the other node remembers. */
    if (node_is_only_voter(node) && from->last.stored_index > recalled.stored)
        recalled.stored = from->last.stored_index;
    uint64_t last = raft_last_index(&node->raft), term = raft_current_term(&node->raft);
    bool lacks_entries = recalled.stored > last && recalled.stored > forgotten->stored;
    bool lacks_term = recalled.term > term && recalled.term > forgotten->term;
    if (!lacks_entries && !lacks_term) return;
    /* It recalls a log that the chat has since replaced. Waiting would only stop the chat. */
    if (node_left_out_at(node, from->id) != 0 && node_log_end(node).term > recalled.term) return;
    if (may_be_lost_history(from->last.log_end.term, node_log_end(node).term)) return;
    if (lacks_entries) forgotten->stored = recalled.stored;
    if (lacks_term) forgotten->term = recalled.term;
    struct errmsg evidence;
    errmsg_set(&evidence,
               "According to %s, this node had entry %" PRIu64 " of term %" PRIu64
               " on disk, but the log ends at entry %" PRIu64 " of term %" PRIu64,
               from->name, recalled.stored, recalled.term, last, term);
    found_old(node, evidence.text);
}

/* If this node is the only voter, no list of members is committed without it. So if another node
 * has a newer list than ours, this node has lost that list. */
static void check_forgotten(struct node *node, struct slice other, uint64_t list_index)
{
    const struct raft *raft = &node->raft;
    if (!node->raft_is_open || !node_is_only_voter(node) || node_is_old(node)) return;
    uint64_t newest = raft->configuration_committed_index;
    if (newest < raft->configuration_uncommitted_index)
        newest = raft->configuration_uncommitted_index;
    if (list_index <= newest) return;
    struct errmsg evidence;
    errmsg_set(&evidence,
               "%.*s has the list of members of entry %" PRIu64
               ", but the newest one here is entry %" PRIu64,
               (int)other.len, other.at, list_index, newest);
    found_old(node, evidence.text);
}

/* Has a machine gone back to the id that our newest list replaces? Then it has lost the data of its
 * new id. But if its log is newer than ours, the cluster may have gone on without that list. */
static bool is_former_id(const struct node *node, const struct membership_question *question)
{
    return node->raft_is_open && !node_has_member(node, question->id) &&
           node_server(&node->raft.configuration_committed, question->id) != NULL &&
           !log_end_is_newer(question->log_end, node_log_end(node));
}

void node_doubt_asked(struct node *node, const struct membership_question *question)
{
    const struct data_dir *dir = node->options.dir;
    if (memcmp(question->cluster, dir->cluster, sizeof dir->cluster) == 0)
        check_forgotten(node, self_name(question->self), question->joined);
    if (question->joined != 0 && !is_former_id(node, question)) return;
    /* An emptied voter cannot tell a clone from its original. A stand-by always counts, because it
     * may be new, and then only a leader can let it in. */
    bool do_voters_count = node->options.may_heal && !waits_after_move(node);
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_votes(node, other->id) && !do_voters_count) continue;
        if (slice_is(self_name(question->self), other->name) &&
            strcmp(self_address(question->self), other->address) == 0)
            other->emptied_ms = clock_ms();
    }
}

/* Do all other voters, or a majority, hear another process in this node's place? */
static bool is_replaced(const struct node *node)
{
    size_t others = 0, refusing = 0;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_votes(node, other->id)) continue;
        others++;
        refusing += other->refuses_ms != 0 && other->listed_ms >= other->refuses_ms + CLONE_MS;
    }
    return refusing > 0 &&
           (refusing == others || 2 * refusing > others + node_votes(node, node->id));
}

/* A member takes our address from our question, unless it hears another process under our id
 * (node_met). A node that has moved gives way to any such process. An original needs more proof, or
 * both might end. */
static void check_clone(const struct node *node, struct neighbour *other, const char *listed)
{
    bool is_refused = !neighbour_is_up(other) && strcmp(listed, node->self) != 0;
    if (!is_refused || other->refuses_ms == 0) other->refuses_ms = is_refused ? clock_ms() : 0;
    if (!is_refused || clock_ms() - other->refuses_ms < CLONE_MS) return;
    if (waits_after_move(node)) {
        node_fatal(node, 3,
                   "%s is a copy of a member that still runs: %s hears %s. To add this machine, "
                   "give it another node.name and an empty directory",
                   node->options.dir->path, other->name, listed);
    } else if (is_replaced(node)) {
        node_fatal(node, 3,
                   "a clone has taken this node's place: %s hears %s. Switch one of the two off. "
                   "To keep this one, stop the clone first, and start this node again",
                   other->name, listed);
    }
}

void node_doubt_answered(struct node *node, const char *where,
                         const struct membership_response *response)
{
    if (response->verdict == MEMBERSHIP_ADMITTED)
        check_forgotten(node, slice_from(where), response->index);
    if (node_is_in_doubt(node) || node->leadership.leader == 0) node_take_newer(node, response);
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        struct neighbour *other = &node->heartbeats.neighbours[i];
        if (strcmp(other->address, where) != 0) continue;
        other->listed_ms = clock_ms();
        for (size_t k = 0; k < response->members_count; k++)
            if (response->members[k].id == node->id)
                check_clone(node, other, response->members[k].self);
    }
}

/* ---- the three steps ---- */

bool node_needs_list(const struct node *node, const struct neighbour *other)
{
    return node_is_in_doubt(node) && other->listed_ms < node->doubt.since_ms &&
           log_end_is_newer(other->last.log_end, node_log_end(node));
}

/* A member that has lost its data knows nothing more, and needs a leader to come back. */
static bool is_emptied(const struct neighbour *other)
{
    return other->emptied_ms > other->heard_ms;
}

/* Such a member counts again as soon as it is heard. */
static bool is_given_up(const struct node *node, const struct neighbour *other)
{
    return node_left_out_at(node, other->id) != 0 && !neighbour_is_up(other) &&
           other->heard_ms < node->doubt.gave_up_ms;
}

/* A member that does not hear a clone yet would still give its place back to the original. Both
 * could then lead, each with another member's vote. */
static bool is_heard(const struct node *node, const struct neighbour *other)
{
    if (waits_after_move(node) && !heartbeat_hears(&other->last, node->id)) return false;
    return neighbour_is_up(other) && other->heard_ms >= node->doubt.since_ms &&
           !node_needs_list(node, other);
}

static bool is_one_of_two_voters(const struct node *node)
{
    size_t others = 0;
    for (size_t i = 0; i < node->heartbeats.count; i++)
        others += node_votes(node, node->heartbeats.neighbours[i].id);
    return others == 1 && node_votes(node, node->id);
}

/* May it know of commits that this node has forgotten? A promotion counts as soon as the leader
 * appends it. So one of two voters can make a majority with a stand-by, unknown to the other. */
static bool is_witness(const struct node *node, const struct neighbour *other)
{
    return node_votes(node, other->id) || is_one_of_two_voters(node);
}

/* Has it heard all witnesses, or a majority of voters that are not in doubt themselves? */
static bool has_heard_enough(const struct node *node, uint64_t now_ms)
{
    size_t others = 0, heard = 0, sound = 0;
    if (node->doubt.has_led_alone) return false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!is_witness(node, other)) continue;
        others++;
        heard += is_heard(node, other) || is_emptied(other) || is_given_up(node, other);
        sound += node_votes(node, other->id) && is_heard(node, other) &&
                 (other->last.flags & HEARTBEAT_COPIED) == 0;
    }
    if (others > 0) return heard == others || 2 * sound > others + node_votes(node, node->id);
    if (!node_is_only_voter(node) || node_is_old(node)) return false;
    return !waits_to_be_asked(node) || now_ms >= node->doubt.since_ms + TO_BE_ASKED_MS;
}

static raft_term highest_term(struct node *node)
{
    raft_term term = raft_current_term(&node->raft);
    if (node->doubt.forgotten.term > term) term = node->doubt.forgotten.term;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (other->last.term > term) term = other->last.term;
    }
    return term;
}

static void enter_term(struct node *node)
{
    node->doubt.has_heard = true;
    guard_enter_term(&node->guard, highest_term(node) + node_is_old(node));
}

/* Does a log that ends there have all that may be committed? It does if every voter would vote for
 * it. What they report as committed is not enough, because a restart forgets that. It still counts,
 * because a forked log may have a later term and be shorter. A stand-by counts only if it has been
 * promoted: otherwise its log may end in an entry that no voter has. */
static bool has_all_committed(const struct node *node, struct log_end end)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool is_promoted = other->last.is_voter && is_witness(node, other);
        if (!(node_votes(node, other->id) || is_promoted) || is_emptied(other)) continue;
        if (is_given_up(node, other)) continue;
        /* The chat has gone on without what that voter has committed. It will bring that back. */
        if (may_be_lost_history(other->last.log_end.term, end.term)) continue;
        if (log_end_is_newer(other->last.log_end, end) || other->last.stored_index > end.index)
            return false;
    }
    return true;
}

static bool may_elect(const struct node *node, const struct raft_message *message)
{
    if (message->type != RAFT_REQUEST_VOTE || !node->doubt.has_heard) return false;
    const struct raft_request_vote *vote = &message->request_vote;
    return has_all_committed(node, (struct log_end){vote->last_log_term, vote->last_log_index});
}

bool node_may_receive(void *owner, const struct raft_message *message)
{
    struct node *node = owner;
    struct neighbour *from = heartbeats_find(&node->heartbeats, message->server_id);
    bool is_election = message->type == RAFT_REQUEST_VOTE ||
                       message->type == RAFT_REQUEST_VOTE_RESULT ||
                       message->type == RAFT_TIMEOUT_NOW;
    if (node->raft_is_open) node_note_begun(node);
    if (stays_out(node)) return false;
    if (node_is_in_doubt(node) && is_election && !may_elect(node, message)) return false;
    if (from == NULL || from->is_known) return true;
    /* Wait for the first status heartbeat, but not forever. A node that was away does not know new
     * members and sends them no status heartbeats, and only raft's messages can tell it about
     * them. */
    uint64_t now_ms = clock_ms();
    if (from->first_raft_ms == 0) from->first_raft_ms = now_ms;
    return now_ms - from->first_raft_ms >= (is_election ? VOTES_MS : HEARTBEAT_AWAY_MS);
}

/* A new leader does not know at once what is committed, so its log counts, too. */
static bool has_caught_up(const struct node *node)
{
    const struct neighbour *leader = heartbeats_know(&node->heartbeats, node->leadership.leader);
    return leader != NULL && leader->last.term == node->leadership.term &&
           node_is_up_to_date(node, 0) &&
           !log_end_is_newer(leader->last.log_end, node_log_end(node)) &&
           node->raft.last_stored >= leader->last.log_end.index;
}

static bool lacks_nothing(const struct node *node)
{
    struct log_end end = node_log_end(node);
    bool is_whole = node->raft.last_stored >= end.index && has_all_committed(node, end);
    return (node->doubt.has_heard && is_whole) || has_caught_up(node);
}

static void end_doubt(struct node *node)
{
    struct doubt *doubt = &node->doubt;
    if (doubt->is_copied && !node_is_old(node))
        log_info("the data directory was copied, and nothing is missing in it", "path=%s",
                 node->options.dir->path);
    if (doubt->is_copied) node_progress_rewrite(node);
    doubt->is_copied = false;
    doubt->gave_up_ms = 0;
    doubt->file.booted_ms = 0;
    if (node_is_up_to_date(node, 0)) doubt->file.is_old = false;
    snprintf(doubt->file.address, sizeof doubt->file.address, "%s", node->options.advertise);
    save(node);
    node_changed(node);
}

/* ---- going on without absent members ---- */

/* Has it reported a log that is newer than ours, and than those of the voters that are up? */
static bool had_newest_log(const struct node *node, const struct neighbour *absent)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_votes(node, other->id) && neighbour_is_up(other) &&
            !log_end_is_newer(absent->last.log_end, other->last.log_end))
            return false;
    }
    return log_end_is_newer(absent->last.log_end, node_log_end(node));
}

bool node_awaits(const struct node *node, const struct neighbour *other)
{
    if (!node_is_in_doubt(node) || !is_witness(node, other) || neighbour_is_up(other)) return false;
    if (is_emptied(other) || is_given_up(node, other)) return false;
    return !node->doubt.has_heard || had_newest_log(node, other);
}

static bool awaits_any(const struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++)
        if (node_awaits(node, &node->heartbeats.neighbours[i])) return true;
    return false;
}

/* Do this voter and those that vouch for it make a majority, and does nothing speak against it? A
 * clone has its original's pulse. A stand-by goes on once the voters have. */
static bool is_vouched(const struct node *node)
{
    size_t voters = 1, vouchers = 1;
    if (node->doubt.is_copied || has_moved(node) || !node_votes(node, node->id)) return false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        enum pulse_verdict verdict = node_pulse_verdict(node, other);
        if (verdict == PULSE_KNOWS_MORE) return false;
        if (node_awaits(node, other) && had_newest_log(node, other)) return false;
        if (!node_votes(node, other->id)) continue;
        voters++;
        vouchers += verdict == PULSE_VOUCHES && is_heard(node, other) &&
                    !healing_is_open(&other->last.healings.of[HEALING_OLD]);
    }
    return 2 * vouchers > voters;
}

/* Is a member awaited, and have all of them had their time to boot and to connect? */
static bool is_grace_over(const struct node *node, uint64_t now_ms)
{
    uint64_t limit_ms = node->options.boot_wait_ms;
    bool is_early = now_ms < node->doubt.file.booted_ms + limit_ms;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_awaits(node, other)) continue;
        if (!other->is_away || (is_early && !node_is_long_gone(node, other->id))) return false;
    }
    return awaits_any(node) && limit_ms != UINT32_MAX;
}

/* An absent member may have entries of the next terms, which raft would take for the cluster's own.
 * It may also have seen jumps that an image has forgotten. If those had ended higher, it would win
 * an election, and the majority would have to heal. So a jump begins no lower than the date. The
 * random part keeps two jumps apart even if the clock is wrong. */
static raft_term term_after_jump(struct node *node)
{
    uint32_t random;
    raft_term term = highest_term(node), dated = (raft_term)clock_wall_ms() * TERMS_PER_MS;
    crypto_random(&random, sizeof random);
    return (dated > term ? dated : term) + TERM_JUMP + random % TERM_JUMP_SPREAD;
}

static void give_up_absent(struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_awaits(node, other)) continue;
        log_warn("going on without a member", "peer=%s", other->name);
        node_leave_out(node, other->id);
    }
    node->doubt.gave_up_ms = clock_ms();
    guard_enter_term(&node->guard, term_after_jump(node));
}

/* ---- the first reads after a start ---- */

bool node_is_unverified(const struct node *node)
{
    return !node->doubt.is_verified && !(node->raft_is_open && node_is_only_voter(node));
}

bool node_misses(const struct node *node, const struct neighbour *other)
{
    if (node_is_in_doubt(node)) return node_awaits(node, other);
    return node_is_unverified(node) && !node_is_old(node) && node->leadership.leader == 0 &&
           node_votes(node, other->id) && !neighbour_is_up(other);
}

/* A new leader knows what is committed only when it has committed an entry of its own term. */
static bool has_all_changes(const struct node *node)
{
    raft_index decided = fsm_decided(&node->fsm);
    return node_is_ready(node) && (node_leads(node) || decided >= node->guard.leader_last ||
                                   guard_term_at(&node->raft, decided) == node->leadership.term);
}

/* Does it hear a majority of the voters, and no member with more events? */
static bool has_most_events(const struct node *node)
{
    size_t voters = node_votes(node, node->id), up = voters;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (neighbour_is_up(other) && other->last.number > node->options.chat->number) return false;
        voters += node_votes(node, other->id);
        up += node_votes(node, other->id) && neighbour_is_up(other);
    }
    return 2 * up > voters;
}

static void allow_reads(struct node *node)
{
    node->doubt.is_verified = true;
    node_changed(node);
}

/* A node with a full disk never gets ready, and all disks may be full. */
static void verify(struct node *node)
{
    if (has_all_changes(node) || (node->guard.is_disk_full && has_most_events(node)))
        allow_reads(node);
}

static bool misses_any(const struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++)
        if (node_misses(node, &node->heartbeats.neighbours[i])) return true;
    return false;
}

/* After a mere restart the disk has forgotten nothing, so nobody needs to be left out. */
void node_go_on(struct node *node, struct change_response *response)
{
    if (node->phase != NODE_RUNNING || node->is_silent || !misses_any(node)) {
        change_say(response, CHANGE_REJECTED, "not_waiting",
                   "This node does not wait for a member that is down");
        return;
    }
    if (awaits_any(node))
        give_up_absent(node);
    else
        log_warn("serving reads without a leader", "note=\"%s\"", "the data may be out of date");
    allow_reads(node);
    change_say(response, CHANGE_DONE, "done", "This node goes on");
}

/* ---- reports ---- */

/* Returns the voter that has the newest log, if it runs and waits while another voter is absent. */
static const struct neighbour *waiting_with_newest_log(const struct node *node)
{
    const struct neighbour *newest = NULL;
    struct log_end end = node_log_end(node);
    bool is_any_absent = false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_votes(node, other->id)) continue;
        is_any_absent |= !neighbour_is_up(other);
        if (!neighbour_is_up(other) || !log_end_is_newer(other->last.log_end, end)) continue;
        newest = other;
        end = other->last.log_end;
    }
    bool waits = newest != NULL && (newest->last.flags & HEARTBEAT_COPIED) != 0;
    return waits && is_any_absent ? newest : NULL;
}

static void report_wait(struct node *node, enum healing_cause cause, uint64_t now_ms)
{
    static const char *const reasons[] = {
        [HEALING_BOOT] = "Its machine has booted, so its disk may be an old image",
        [HEALING_MOVE] = "Its address has changed, so it may be a clone",
        [HEALING_COPY] = "Its directory was copied, and may be out of date",
        [HEALING_OLD] = "Its data is an older copy"};
    struct errmsg advice = {"If a majority is lost for good, see livetea recover"};
    const struct neighbour *blocker = waiting_with_newest_log(node);
    LOCAL_BUF(names, 2 * MEMBERS_MAX * (NODE_NAME_MAX + 1));
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool is_missed = is_witness(node, other) && !is_heard(node, other);
        if ((is_missed && !node->doubt.has_heard) || node_awaits(node, other))
            buf_printf(&names, "%s%s", names.len > 0 ? "," : "", other->name);
    }
    if (names.len == 0) buf_add(&names, slice_of("a leader"));
    if (awaits_any(node) && is_vouched(node) && node->options.boot_wait_ms != UINT32_MAX) {
        errmsg_set(&advice, "After %u s (cluster.boot_wait), it goes on without them",
                   (unsigned)(node->options.boot_wait_ms / 1000));
    } else if (awaits_any(node)) {
        errmsg_set(&advice, "If you cannot start them, run livetea go-on on %s",
                   node->options.name);
    } else if (blocker != NULL) {
        errmsg_set(&advice, "If you cannot start the absent members, run livetea go-on on %s",
                   blocker->name);
    }
    node->doubt.waited_ms = now_ms;
    node_healing(node, cause, HEALING_WAITS, "%s. It waits for %.*s. %s.", reasons[cause],
                 (int)names.len, names.at, advice.text);
    if (!is_due(&node->doubt.logged_ms, now_ms, WAIT_LOG_MS)) return;
    log_warn("this node does not vote yet", "waits_for=%.*s reason=\"%s. %s\"", (int)names.len,
             names.at, reasons[cause], advice.text);
}

/* Reports the gravest reason. The short wait of an ordinary start is not worth a report. */
static void report(struct node *node, uint64_t now_ms)
{
    enum healing_cause cause = HEALING_CAUSES;
    if (node->doubt.file.booted_ms != 0 && !node_is_only_voter(node)) cause = HEALING_BOOT;
    if (node->doubt.is_copied && !node_is_only_voter(node)) cause = HEALING_COPY;
    if (waits_after_move(node)) cause = HEALING_MOVE;
    if (node_is_old(node)) cause = HEALING_OLD;
    for (enum healing_cause over = HEALING_BOOT; over <= HEALING_OLD; over++) {
        enum healing_step step = node->healings.of[over].step;
        /* A mere wait has repaired nothing, so only the timelines keep it. */
        if (over != HEALING_OLD && step == HEALING_DONE &&
            now_ms - node->doubt.waited_ms > HEARTBEAT_AWAY_MS)
            node_healing(node, over, HEALING_NONE, "%s", "");
        if (over == cause || step == HEALING_NONE || step == HEALING_DONE) continue;
        node_healing(node, over, HEALING_DONE, "%s",
                     over == HEALING_OLD ? "Its data was an older copy, and it has caught up."
                                         : "The wait after its start is over.");
    }
    bool follows = node->doubt.has_heard && node_has_leader(node);
    bool is_electing = node->doubt.has_heard && now_ms - node->doubt.since_ms < VOTES_MS;
    if (cause == HEALING_OLD && (follows || is_electing))
        node_healing(node, cause, HEALING_REPAIRS, "Its data is an older copy. It catches up.");
    else if (cause != HEALING_CAUSES && !follows && now_ms - node->started_ms >= HEARTBEAT_AWAY_MS)
        report_wait(node, cause, now_ms);
}

/* ---- time ---- */

/* The members admit it again only if its events are theirs. A stand-by cannot help at all. */
static void check_old_only_voter(struct node *node, uint64_t now_ms)
{
    bool has_voters = node->options.dir->rejoin.is_possible;
    bool is_hopeless = node->heartbeats.count > 0 && now_ms >= node->doubt.since_ms + VOTES_MS;
    if (!(has_voters ? node->doubt.has_led_alone : is_hopeless)) return;
    struct errmsg reason;
    errmsg_set(&reason, "%s is an older copy of this node's data, in which it is the only voter",
               node->options.dir->path);
    if (has_voters)
        node_forked(node, true, reason.text);
    else
        node_damaged(node, "%s", reason.text);
}

void node_doubt_tick(struct node *node, uint64_t now_ms)
{
    struct doubt *doubt = &node->doubt;
    if (node_is_old(node) && node_is_only_voter(node)) check_old_only_voter(node, now_ms);
    if (node_is_in_doubt(node)) {
        if (!has_heard_enough(node, now_ms) && is_vouched(node) && is_grace_over(node, now_ms))
            give_up_absent(node);
        if (!doubt->has_heard && has_heard_enough(node, now_ms)) enter_term(node);
        if (!node_is_held(node) && lacks_nothing(node)) end_doubt(node);
    } else if (doubt->file.is_old || strcmp(doubt->file.address, node->options.advertise) != 0) {
        if (node_is_up_to_date(node, 0)) end_doubt(node);
    }
    if (!doubt->is_verified) verify(node);
    if (doubt->unsaved_ms != 0 && now_ms >= doubt->unsaved_ms + SAVE_AGAIN_MS) save(node);
    report(node, now_ms);
}

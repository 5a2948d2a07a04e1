#include "ledger.h"

#include <inttypes.h>

#include "bad_events.h"
#include "base/mem.h"
#include "cluster/node_state.h"
#include "cluster/raft/guard_internal.h"
#include "simulation.h"

enum {
    MEET_MS = 2500,  /* until two nodes that can reach each other have heard each other */
    ASKED_MS = 1800, /* until a member whose calls are refused at once asks a node that starts */
    ONLY_VOTER_MS = 2000, /* an only voter waits this long to be asked */
    CONNECT_MS = 5000,    /* any other node waits at least this long for absent ones */
    MINUTE_PULSES = 6
};

const char *exception_words(enum exception exception)
{
#define EXCEPTION_WORDS(name, words) [name] = (words),
    static const char *const names[] = {EXCEPTION_TABLE(EXCEPTION_WORDS)};
#undef EXCEPTION_WORDS
    return names[exception];
}

void ledger_close(struct ledger *ledger)
{
    mem_free(ledger->terms);
    mem_free(ledger->lines);
    mem_free(ledger->indexes);
    mem_free(ledger->admitted);
    mem_free(ledger->bad_events);
}

void ledger_new_cluster(struct simulation *simulation)
{
    struct ledger *ledger = simulation->ledger;
    if (ledger == NULL) return;
    mem_free(ledger->terms);
    mem_free(ledger->admitted);
    *ledger = (struct ledger){.bad_events = ledger->bad_events,
                              .bad_events_count = ledger->bad_events_count,
                              .lines = ledger->lines,
                              .indexes = ledger->indexes,
                              .events = ledger->events};
    for (uint64_t i = 0; i < ledger->events; i++)
        ledger->indexes[i] = 1;
}

/* ---- what the disks have ---- */

static const struct raft *raft_of(const struct computer *computer)
{
    if (!computer->process.is_running || computer->disk.io == NULL) return NULL;
    const struct raft *raft = computer->disk.io->data;
    return raft == NULL || raft->state == RAFT_UNAVAILABLE ? NULL : raft;
}

static bool is_usable(const struct computer *computer)
{
    const struct disk_log *log = &computer->disk.log;
    const uint8_t *cluster = computer->simulation->ledger->cluster;
    /* An emptied node that founds a cluster again has the same id, indexes and terms as before. */
    if (cluster_id_is_set(log->cluster) && memcmp(log->cluster, cluster, sizeof log->cluster) != 0)
        return false;
    return log->id != 0 && log->id != computer->lost_id && !log->is_damaged;
}

uint64_t ledger_held(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    const struct disk_log *log = &computer->disk.log;
    if (!is_usable(computer)) return 0;
    for (size_t i = log->count; i > 0; i--) {
        uint64_t index = log->first + i - 1;
        if (index <= log->snapshot.index) break;
        if (index <= ledger->committed && ledger->terms[index] == log->entries[i - 1].term)
            return index;
    }
    return log->snapshot.index;
}

static bool is_voter(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    for (size_t i = 0; i < ledger->voters_count; i++)
        if (ledger->voters[i] == computer->disk.log.id) return !computer->is_clone;
    return false;
}

static size_t list_voters(const struct raft_configuration *list, raft_id voters[MEMBERS_MAX])
{
    size_t count = 0;
    for (unsigned i = 0; i < list->n; i++)
        if (list->servers[i].role == RAFT_VOTER) voters[count++] = list->servers[i].id;
    return count;
}

/* A committed entry was on a majority of the disks, or on half of them during a change of the
 * members. So faults can destroy it only by striking that many. */
static void check_copies(struct simulation *simulation, uint64_t index)
{
    const struct ledger *ledger = simulation->ledger;
    size_t copies = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        const struct machine *machine = &ledger->machines[i];
        raft_index lost = is_usable(computer) ? machine->forgotten : machine->longest;
        copies += lost >= index || ledger_held(computer) >= index;
    }
    if (2 * copies >= ledger->voters_count) return;
    ledger_blame_leader(simulation);
    simulation_complain(simulation,
                        "NOT_DURABLE: the committed entry %" PRIu64 " was on only %zu of %zu disks",
                        index, copies, ledger->voters_count);
}

void ledger_lost(struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    struct ledger *ledger = simulation->ledger;
    uint64_t kept = 0;
    if (ledger == NULL) return;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (is_voter(other) && ledger_held(other) > kept) kept = ledger_held(other);
    }
    ledger->lost_from = kept < ledger->committed ? kept + 1 : 0;
    trace(&simulation->schedule,
          "ledger: %s has entry %" PRIu64 ", the best voter %" PRIu64 ", of %" PRIu64,
          computer->name, ledger_held(computer), kept, ledger->committed);
    struct machine *machine = &ledger->machines[computer->place];
    machine->forgotten = machine->longest;
    machine->is_outdated = true;
    if (ledger->lost_from != 0) check_copies(simulation, ledger->committed);
}

void ledger_bad_event(struct simulation *simulation, uint64_t number)
{
    struct ledger *ledger = simulation->ledger;
    if (ledger == NULL) return;
    ledger->bad_events =
        outside_grow(ledger->bad_events, (ledger->bad_events_count + 1) * sizeof number);
    ledger->bad_events[ledger->bad_events_count++] = number;
}

bool ledger_is_outdated(const struct computer *computer)
{
    return computer->is_odd && computer->simulation->ledger->machines[computer->place].is_outdated;
}

/* Without cluster.heal or at a new address, a node refuses an older disk. */
bool ledger_may_use_data(const struct computer *computer)
{
    bool may_refuse = !computer->simulation->may_heal || computer->has_moved;
    bool has_refused = !computer->process.is_running && computer->exit_code == 3;
    return is_usable(computer) && !(has_refused && may_refuse && ledger_is_outdated(computer));
}

static bool is_troubled(const struct computer *computer)
{
    bool has_wrong_peers = computer->peers[0] != '\0';
    return has_wrong_peers || computer->simulation->is_rough ||
           computer->free_bytes < DISK_FREE_MIN;
}

bool ledger_may_fail(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    if (ledger == NULL || is_troubled(computer) || bad_events_are_on_disk(computer)) return true;
    const struct machine *machine = &ledger->machines[computer->place];
    return machine->was_troubled && machine->life == computer->process.life;
}

/* ---- older disks ---- */

static struct disk_mark mark_of(const struct disk_log *log)
{
    return (struct disk_mark){.term = log->term,
                              .vote = log->vote,
                              .last = log->count == 0 ? log->snapshot.index : disk_log_last(log),
                              .last_term = log->count == 0 ? 0 : log->entries[log->count - 1].term};
}

static bool may_a_stand_by_know(const struct computer *older)
{
    const struct simulation *simulation = older->simulation;
    struct disk_mark own = mark_of(&older->disk.log);
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (other == older || is_voter(other)) continue;
        struct disk_mark mark = mark_of(&other->disk.log);
        if (simulation->ledger->machines[i].ran_until > ledger_held(older) ||
            mark.last > own.last || mark.term > own.term)
            return true;
    }
    return false;
}

void ledger_put_back(struct computer *computer)
{
    struct ledger *ledger = computer->simulation->ledger;
    if (ledger == NULL) return;
    struct lapse *lapse = &ledger->lapses[computer->place];
    /* The node's votes and entries from an earlier image may still lead to a loss. */
    bool has_taken_part = lapse->is_open && lapse->has_taken_part;
    *lapse = (struct lapse){.is_open = true,
                            .is_image = computer->copy.is_image,
                            .is_whole = ledger_held(computer) >= ledger->committed,
                            .has_taken_part = has_taken_part,
                            .may_be_known = may_a_stand_by_know(computer),
                            .mark = mark_of(&computer->disk.log),
                            .committed = ledger->committed};
    ledger_lost(computer);
}

/* The operator gives up only what neither this node nor a voter that it hears has. */
void ledger_go_on(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    if (simulation->ledger == NULL) return;
    struct lapse *lapse = &simulation->ledger->lapses[computer->place];
    uint64_t kept = ledger_held(computer);
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        const struct neighbour *known =
            heartbeats_know(&computer->node->heartbeats, other->disk.log.id);
        if (known == NULL || !neighbour_is_up(known) || !node_votes(computer->node, known->id))
            continue;
        if (ledger_held(other) > kept) kept = ledger_held(other);
    }
    if (lapse->given_up_from == 0 || kept < lapse->given_up_from) lapse->given_up_from = kept + 1;
}

static bool is_good(const struct line *line)
{
    return !line->is_cut && line->loss_percent == 0 && line->jitter_ms < HEARTBEAT_MS;
}

static bool are_connected(const struct computer *one, const struct computer *other)
{
    const struct network *network = &one->simulation->network;
    return is_good(&network->lines[one->place][other->place]) &&
           is_good(&network->lines[other->place][one->place]);
}

static bool can_meet(const struct computer *one, const struct computer *other)
{
    return one != other && raft_of(other) != NULL && !other->process.is_paused && is_voter(other) &&
           are_connected(one, other);
}

/* An only voter calls nobody, so the witness must know its address. A call that began on a bad line
 * may hang, and delay the next one. */
static bool has_met(const struct computer *computer, const struct computer *witness)
{
    const struct ledger *ledger = computer->simulation->ledger;
    const struct lapse *lapse = &ledger->lapses[computer->place];
    uint64_t now_ms = computer->simulation->schedule.now_ms;
    uint64_t reached_for_ms = now_ms - lapse->reached_ms[witness->place];
    if (!lapse->is_only_voter) return reached_for_ms >= MEET_MS;
    const struct neighbour *known = heartbeats_named(&witness->node->heartbeats, computer->name);
    uint64_t good_for_ms = now_ms - ledger->machines[witness->place].bad_line_ms[computer->place];
    return !computer->is_clone && known != NULL && strcmp(known->address, computer->address) == 0 &&
           reached_for_ms >= ASKED_MS && good_for_ms >= LINK_DEADLINE_MS + ASKED_MS;
}

static void follow_machine(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    struct machine *machines = simulation->ledger->machines, *own = &machines[computer->place];
    if (own->life != computer->process.life) {
        own->life = computer->process.life;
        own->started_ms = simulation->schedule.now_ms;
        own->was_troubled = false;
    }
    own->ran_until = simulation->ledger->committed;
    if (!computer->is_odd) own->is_outdated = false;
    if (is_troubled(computer)) own->was_troubled = true;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        raft_index last = mark_of(&other->disk.log).last;
        if (last > machines[i].longest) machines[i].longest = last;
        if (other->process.is_paused || !are_connected(computer, other))
            own->bad_line_ms[i] = simulation->schedule.now_ms;
    }
}

/* A node that knows that its disk is old has to wait for a witness, whatever the settings. */
static void follow_warning(const struct computer *computer, struct lapse *lapse)
{
    struct disk_mark mark = mark_of(&computer->disk.log);
    if (lapse->has_taken_part) return;
    lapse->was_warned = node_is_old(computer->node);
    lapse->has_taken_part = memcmp(&mark, &lapse->mark, sizeof mark) != 0;
}

static unsigned find_long_gone(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    const struct pulses *pulses = &computer->node->pulses;
    unsigned gone = 0;
    for (size_t i = 0; i < pulses->count; i++) {
        const struct peer_pulse *peer = &pulses->peers[i];
        if (peer->left_out_at_ms == 0 && pulses->own <= peer->heard_at + MINUTE_PULSES) continue;
        for (unsigned k = 0; k < simulation->count; k++)
            if (simulation->computers[k].disk.log.id == peer->id) gone |= 1u << k;
    }
    return gone;
}

/* A node gives those that were long gone no time to boot. */
static bool misses_only_long_gone(const struct simulation *simulation, const struct lapse *lapse)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        bool is_other =
            &simulation->ledger->lapses[i] != lapse && is_voter(&simulation->computers[i]);
        if (is_other && lapse->reached_ms[i] == 0 && (lapse->long_gone >> i & 1) == 0) return false;
    }
    return lapse->long_gone != 0;
}

static bool has_waited(const struct simulation *simulation, const struct lapse *lapse)
{
    uint64_t wait_ms =
        simulation->boot_wait_ms < CONNECT_MS ? CONNECT_MS : simulation->boot_wait_ms;
    if (misses_only_long_gone(simulation, lapse)) wait_ms = CONNECT_MS;
    if (lapse->is_only_voter) wait_ms = ONLY_VOTER_MS;
    return lapse->began_ms != 0 && simulation->schedule.now_ms - lapse->began_ms >= wait_ms;
}

/* The pulse that `other` has stored for this computer. */
static uint64_t recalled_pulse(const struct computer *computer, const struct computer *other)
{
    const struct pulses *pulses = &other->node->pulses;
    for (size_t i = 0; i < pulses->count; i++)
        if (pulses->peers[i].id == computer->disk.log.id) return pulses->peers[i].pulse;
    return 0;
}

/* Does its disk end at most a minute after a majority of its voters last heard it? Until old data
 * has migrated, a voter may also have heard no pulse at all. */
static bool has_vouchers(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    const struct node *node = computer->node;
    size_t voters = 1, vouchers = 1;
    for (size_t i = 0; i < node->heartbeats.count; i++)
        voters += node_votes(node, node->heartbeats.neighbours[i].id);
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (other->disk.log.id == node->id || raft_of(other) == NULL ||
            !node_votes(node, other->disk.log.id))
            continue;
        uint64_t recalled = recalled_pulse(computer, other), own = node->pulses.own;
        if (recalled == 0)
            vouchers += computer->dir.format < 7 && other->dir.format < 7;
        else
            vouchers += recalled <= own && own - recalled <= MINUTE_PULSES;
    }
    return 2 * vouchers > voters;
}

static void follow_lapse(const struct computer *computer, const struct raft *raft)
{
    struct simulation *simulation = computer->simulation;
    struct lapse *lapse = &simulation->ledger->lapses[computer->place];
    uint64_t now_ms = simulation->schedule.now_ms;
    raft_id voters[MEMBERS_MAX];
    if (raft->commit_index > lapse->committed && !computer->is_clone) lapse->is_open = false;
    if (!lapse->is_open) return;
    follow_warning(computer, lapse);
    if (computer->node->doubt.file.booted_ms != 0 && has_vouchers(computer))
        lapse->is_vouched = true;
    if (has_waited(simulation, lapse)) return;
    if (lapse->began_ms == 0) {
        lapse->began_ms = now_ms;
        lapse->long_gone = find_long_gone(computer);
    }
    lapse->is_only_voter = list_voters(&raft->configuration, voters) == 1 && voters[0] == raft->id;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (!can_meet(computer, other))
            lapse->reached_ms[i] = 0;
        else if (lapse->reached_ms[i] == 0)
            lapse->reached_ms[i] = now_ms;
        else if (has_met(computer, other) && ledger_held(other) > lapse->witnessed)
            lapse->witnessed = ledger_held(other);
    }
}

static bool is_clone_of(const struct computer *clone, const struct computer *original)
{
    return clone->is_clone && clone != original && strcmp(clone->name, original->name) == 0;
}

bool ledger_is_behind_clone(const struct computer *original)
{
    for (unsigned i = 0; i < original->simulation->count; i++) {
        const struct computer *clone = &original->simulation->computers[i];
        if (is_clone_of(clone, original) && ledger_held(clone) > ledger_held(original)) return true;
    }
    return false;
}

/* A clone that starts while its original is silent looks like a move. Once the clone has taken
 * part, the original is the older copy, and its address is not the member's any more. */
static void follow_clone(const struct computer *clone)
{
    struct simulation *simulation = clone->simulation;
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *original = &simulation->computers[i];
        if (!is_clone_of(clone, original)) continue;
        /* If both are at new addresses, either may be refused as the copy. */
        if (!original->has_moved && ledger_held(clone) <= ledger_held(original) &&
            clone->disk.log.term <= original->disk.log.term)
            continue;
        original->is_odd = original->has_moved = true;
        simulation->ledger->machines[i].is_outdated = true;
    }
}

/* A clone never catches up. But once it is off, a later term's commit ends its effects. */
static bool is_clone_over(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    if (!computer->is_clone || computer->process.is_running || ledger->committed == 0) return false;
    return ledger->terms[ledger->committed] > computer->disk.log.term;
}

/* Returns why this computer's older disk could not help losing the entry, or NO_EXCEPTION. */
static enum exception why_forgotten(const struct computer *computer, uint64_t index)
{
    const struct simulation *simulation = computer->simulation;
    const struct lapse *lapse = &simulation->ledger->lapses[computer->place];
    if (lapse->is_open && lapse->given_up_from != 0 && index >= lapse->given_up_from)
        return GONE_ON;
    if (!lapse->is_open || lapse->began_ms == 0 || lapse->was_warned || is_clone_over(computer))
        return NO_EXCEPTION;
    if (lapse->is_whole && index <= lapse->committed) return NO_EXCEPTION;
    if (!lapse->is_image && !lapse->is_only_voter) return NO_EXCEPTION;
    if (!has_waited(simulation, lapse) || lapse->witnessed >= index) return NO_EXCEPTION;
    if (lapse->is_only_voter) return ONLY_VOTER;
    return lapse->is_vouched && !computer->is_clone ? LIKE_POWER_CUT : NO_EXCEPTION;
}

static enum exception why_lost(const struct simulation *simulation, uint64_t index)
{
    const struct ledger *ledger = simulation->ledger;
    if (ledger->lost_from != 0 && index >= ledger->lost_from) return EVERY_COPY_LOST;
    for (unsigned i = 0; i < simulation->count; i++) {
        enum exception exception = why_forgotten(&simulation->computers[i], index);
        if (exception != NO_EXCEPTION) return exception;
    }
    bool is_split = index <= ledger->committed && ledger->terms[index] == ledger->split_term;
    return is_split ? ledger->split_excuse : NO_EXCEPTION;
}

/* An older disk may vote twice in a term. The entries of both leaders then look alike, and the disk
 * seems to catch up. So the excuse for a fork in that term is decided at the second election. */
static void follow_leader(const struct computer *computer, raft_term term)
{
    struct ledger *ledger = computer->simulation->ledger;
    struct lapse *lapse = &ledger->lapses[computer->place];
    if (lapse->has_led && ledger->led[computer->place] == term) return;
    for (unsigned i = 0; i < COMPUTERS_MAX; i++) {
        if (ledger->led[i] != term) continue;
        ledger->split_excuse = why_lost(computer->simulation, ledger_held(computer) + 1);
        ledger->split_term = term;
    }
    lapse->has_led = true;
    ledger->led[computer->place] = term;
}

void ledger_missed(struct simulation *simulation, uint64_t number)
{
    struct ledger *ledger = simulation->ledger;
    if (ledger == NULL || simulation->complaint[0] != '\0') return;
    ledger->excuse = why_lost(simulation, ledger->indexes[number - 1]);
}

void ledger_blame_leader(struct simulation *simulation)
{
    struct ledger *ledger = simulation->ledger;
    if (ledger != NULL && simulation->complaint[0] == '\0') ledger->excuse = ledger->leader_excuse;
}

void ledger_blame_split(struct simulation *simulation)
{
    struct ledger *ledger = simulation->ledger;
    if (ledger != NULL && simulation->complaint[0] == '\0') ledger->excuse = ledger->split_excuse;
}

/* ---- what is committed ---- */

bool ledger_has_admitted(const struct ledger *ledger, raft_id id)
{
    for (size_t i = 0; i < ledger->admitted_count; i++)
        if (ledger->admitted[i] == id) return true;
    return false;
}

static void follow_admissions(struct ledger *ledger, const struct raft_configuration *list)
{
    for (unsigned i = 0; i < list->n; i++) {
        raft_id id = list->servers[i].id;
        if (ledger_has_admitted(ledger, id)) continue;
        ledger->admitted = outside_grow(ledger->admitted, (ledger->admitted_count + 1) * sizeof id);
        ledger->admitted[ledger->admitted_count++] = id;
    }
}

/* A fork begins when a leader lacks committed entries, and shows when its own are committed. A
 * further image in between must not hide how it began. */
static enum exception why_replaced(const struct computer *computer, uint64_t index)
{
    const struct ledger *ledger = computer->simulation->ledger;
    const struct raft *raft = raft_of(computer);
    enum exception exception = why_lost(computer->simulation, index);
    if (exception != NO_EXCEPTION || raft == NULL) return exception;
    bool is_by_that_leader = guard_term_at(raft, index) == ledger->lacking_term;
    return is_by_that_leader ? ledger->lacking_excuse : NO_EXCEPTION;
}

static void end_in_loss(const struct computer *computer, uint64_t index)
{
    struct simulation *simulation = computer->simulation;
    simulation->schedule.is_halted = true;
    simulation->ledger->forked_at = index;
    trace(&simulation->schedule, "ledger: %s replaces entry %" PRIu64, computer->name, index);
    if (simulation->complaint[0] != '\0') return;
    simulation->ledger->excuse = why_replaced(computer, index);
    simulation_complain(simulation, "FORK: %s has replaced the committed entry %" PRIu64,
                        computer->name, index);
}

/* Returns the first committed entry up to `last` that this log lacks, or 0. */
static uint64_t first_lacking(const struct ledger *ledger, const struct raft *raft, uint64_t last)
{
    uint64_t lacking = 0;
    for (uint64_t i = last; i > 0 && i >= raft->trail.snapshot.index; i--) {
        if (ledger->terms[i] == 0 || ledger->terms[i] == guard_term_at(raft, i)) break;
        lacking = i;
    }
    return lacking;
}

/* No disk has these entries, and they changed neither the chat nor the members. */
static bool is_harmless(const struct ledger *ledger, uint64_t from)
{
    return ledger->lost_from != 0 && from >= ledger->lost_from && from > ledger->voters_index &&
           (ledger->events == 0 || from > ledger->indexes[ledger->events - 1]);
}

static void take_entries(struct simulation *simulation, const struct raft *raft)
{
    struct ledger *ledger = simulation->ledger;
    ledger->terms = outside_grow(ledger->terms, (raft->commit_index + 1) * sizeof *ledger->terms);
    for (uint64_t i = ledger->committed + 1; i <= raft->commit_index; i++)
        ledger->terms[i] = guard_term_at(raft, i);
    ledger->committed = raft->commit_index;
    ledger->lost_from = 0;
    ledger->leader_excuse = NO_EXCEPTION;
    ledger->lacking_excuse = NO_EXCEPTION;
}

static bool is_foreign(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    return memcmp(ledger->cluster, computer->dir.cluster, sizeof ledger->cluster) != 0;
}

/* Returns false if an emptied node has begun another cluster. */
static bool follow_cluster(const struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    struct ledger *ledger = simulation->ledger;
    if (!is_foreign(computer)) return true;
    if (ledger->events == 0 && ledger->lost_from == 1) ledger_new_cluster(simulation);
    if (ledger->committed == 0) {
        memcpy(ledger->cluster, computer->dir.cluster, sizeof ledger->cluster);
        return true;
    }
    ledger->leader_excuse = why_lost(simulation, 1);
    return false;
}

void ledger_turn(struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    struct ledger *ledger = simulation->ledger;
    const struct raft *raft = raft_of(computer);
    if (ledger == NULL || simulation->schedule.is_halted) return;
    follow_machine(computer);
    if (raft == NULL) return;
    memcpy(computer->disk.log.cluster, computer->dir.cluster, sizeof computer->dir.cluster);
    if (!follow_cluster(computer)) return;
    if (computer->is_clone) follow_clone(computer);
    uint64_t last = raft->commit_index < ledger->committed ? raft->commit_index : ledger->committed;
    uint64_t lacking =
        first_lacking(ledger, raft, raft->state == RAFT_LEADER ? ledger->committed : last);
    if (lacking != 0 && lacking <= last) {
        if (!is_harmless(ledger, lacking)) {
            end_in_loss(computer, lacking);
            return;
        }
        ledger->committed = lacking - 1;
    } else if (lacking != 0 && raft->current_term >= ledger->terms[lacking]) {
        ledger->leader_excuse = why_lost(simulation, lacking);
        if (exception_needs_rescue(ledger->leader_excuse)) {
            ledger->lacking_term = raft->current_term;
            ledger->lacking_excuse = ledger->leader_excuse;
        }
    }
    if (raft->commit_index > ledger->committed) take_entries(simulation, raft);
    if (raft->configuration_committed_index > ledger->voters_index) {
        ledger->voters_index = raft->configuration_committed_index;
        ledger->voters_count = list_voters(&raft->configuration_committed, ledger->voters);
    }
    follow_admissions(ledger, &raft->configuration_committed);
    follow_lapse(computer, raft);
    if (raft->state == RAFT_LEADER) follow_leader(computer, raft->current_term);
}

void ledger_event(struct computer *computer, const struct event *event)
{
    struct ledger *ledger = computer->simulation->ledger;
    const struct checker_line *line = &computer->lines[event->number - 1];
    if (ledger == NULL || computer->simulation->schedule.is_halted) return;
    if (event->number <= ledger->events) {
        if (line->digest != ledger->lines[event->number - 1].digest)
            end_in_loss(computer, ledger->indexes[event->number - 1]);
        return;
    }
    ledger->lines = outside_grow(ledger->lines, event->number * sizeof *ledger->lines);
    ledger->indexes = outside_grow(ledger->indexes, event->number * sizeof *ledger->indexes);
    /* A restore can add events before the log's first entry, and no node has applied those. */
    for (; ledger->events < event->number; ledger->events++) {
        ledger->lines[ledger->events] = computer->lines[ledger->events];
        ledger->indexes[ledger->events] = ledger->events + 1 < event->number ? 1 : event->index;
    }
}

void ledger_check_leader(struct simulation *simulation)
{
    unsigned place = simulation_leader(simulation);
    if (place == simulation->count || simulation->ledger->events == 0) return;
    if (is_foreign(&simulation->computers[place])) end_in_loss(&simulation->computers[place], 1);
}

/* ---- a cluster that has stopped ---- */

/* Has it led alone on an older disk, and without a warning? No other voter can use that log. */
static bool has_forked(const struct computer *computer)
{
    const struct lapse *lapse = &computer->simulation->ledger->lapses[computer->place];
    return lapse->is_open && lapse->is_only_voter && lapse->has_taken_part && !lapse->was_warned;
}

/* Does it lack events that only nodes which have lost their other data could send? */
static bool has_hopeless_gap(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    if (raft_of(computer) == NULL || !computer->node->fsm.has_gap) return false;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        bool is_source = !other->is_clone && ledger_may_use_data(other);
        if (is_source && other->durable > computer->applied) return false;
    }
    return true;
}

static bool has_majority(const struct simulation *simulation, const raft_id *voters, size_t count)
{
    size_t usable = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        /* A node that has joined has no vote until it has stored its first entry. */
        bool has_joined = raft_of(computer) != NULL && computer->dir.joined != 0;
        bool asks_again = computer->dir.rejoin.step == REJOIN_ASKS;
        bool is_too_new = (has_joined || asks_again) && ledger_held(computer) == 0;
        if (computer->is_clone || is_too_new || !ledger_may_use_data(computer)) continue;
        if ((asks_again && has_forked(computer)) || has_hopeless_gap(computer)) continue;
        for (size_t k = 0; k < count; k++)
            usable += voters[k] == computer->disk.log.id;
    }
    return 2 * usable > count;
}

bool ledger_lacks_healers(const struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    size_t usable = 0, forked = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (!is_voter(computer) || !ledger_may_use_data(computer) || ledger_held(computer) == 0)
            continue;
        bool has_jumped = ledger->excuse == LIKE_POWER_CUT || ledger->excuse == GONE_ON;
        bool has_lost_part =
            has_jumped && ledger->forked_at != 0 && ledger_held(computer) >= ledger->forked_at;
        usable++;
        forked += has_lost_part || has_forked(computer);
    }
    return usable < ledger->voters_count && 2 * (usable - forked) <= ledger->voters_count;
}

/* Does a node wait for this voter's new id, which an older disk has undone? It cannot know that the
 * list with that id was never committed. */
static bool has_lost_new_id(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        const struct raft *raft = raft_of(other);
        if (raft == NULL || !node_is_in_doubt(other->node) ||
            raft->configuration_uncommitted_index <= simulation->ledger->voters_index)
            continue;
        const struct neighbour *known = heartbeats_named(&other->node->heartbeats, computer->name);
        if (known != NULL && known->id != computer->disk.log.id) return true;
    }
    return false;
}

/* Does a node wait for this voter at a former address, because its disk is older than the move? */
static bool is_move_forgotten(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (raft_of(other) == NULL || !node_is_in_doubt(other->node) ||
            !simulation->ledger->lapses[i].is_open)
            continue;
        const struct neighbour *known = heartbeats_named(&other->node->heartbeats, computer->name);
        if (known != NULL && strcmp(known->address, computer->address) != 0) return true;
    }
    return false;
}

static bool is_on_a_voters_disk(const struct simulation *simulation, struct log_end end)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *voter = &simulation->computers[i];
        const struct raft *raft = raft_of(voter);
        if (raft != NULL && is_voter(voter) && !log_end_is_newer(end, node_log_end(voter->node)))
            return true;
    }
    return false;
}

/* Has it heard of a log that no running voter has? If its disk is an image, it may have helped to
 * commit that log. A fork after such a report has no excuse (why_forgotten), so it has to wait. */
static bool has_met_lost_witness(const struct computer *computer)
{
    const struct heartbeats *heartbeats = &computer->node->heartbeats;
    for (size_t i = 0; i < heartbeats->count; i++) {
        const struct neighbour *other = &heartbeats->neighbours[i];
        if (node_votes(computer->node, other->id) &&
            !is_on_a_voters_disk(computer->simulation, other->last.log_end))
            return true;
    }
    return false;
}

/* The wait after a boot ends by itself, given vouchers and no witness against them. That of a moved
 * node or a copy does not. */
static bool has_reason_to_wait(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    if (computer->is_clone || raft_of(computer) == NULL || !node_is_in_doubt(computer->node))
        return false;
    uint64_t running_ms =
        simulation->schedule.now_ms - simulation->ledger->machines[computer->place].started_ms;
    return running_ms < simulation->boot_wait_ms || computer->has_moved ||
           computer->node->doubt.is_copied || !has_vouchers(computer) ||
           has_met_lost_witness(computer);
}

/* A voter that has lost its data needs a leader, while another node waits to hear that voter. Its
 * request to heal ends the wait, unless healing is off or one of the two may be a clone. */
static bool is_wait_unanswered(const struct simulation *simulation)
{
    size_t silent = 0, certain = 0, waiting = 0;
    bool is_deadlock = !simulation->may_heal;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        waiting += has_reason_to_wait(computer);
        if (!computer->is_member && !is_voter(computer)) continue;
        bool runs = raft_of(computer) != NULL && is_voter(computer) && !has_lost_new_id(computer);
        bool is_certain = runs && !node_is_in_doubt(computer->node);
        certain += is_certain;
        bool is_silent = !runs && ledger_is_outdated(computer);
        silent += is_silent;
        is_deadlock = is_deadlock || (!is_certain && computer->has_moved) ||
                      (is_silent && is_move_forgotten(computer));
    }
    return is_deadlock && silent > 0 && waiting > 0 &&
           2 * certain <= simulation->ledger->voters_count;
}

/* One of two voters has an older disk, which lists a removed voter. It must wait for that one if no
 * running node knows that the removal was committed. */
static bool is_removal_unproven(const struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    bool waits_for_removed = false;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        const struct raft *raft = raft_of(computer);
        raft_id voters[MEMBERS_MAX];
        uint64_t index;
        if (raft == NULL) continue;
        (void)node_committed_list(computer->node, &index);
        if (index >= ledger->voters_index) return false;
        waits_for_removed |= ledger_is_outdated(computer) && has_reason_to_wait(computer) &&
                             list_voters(&raft->configuration, voters) > ledger->voters_count;
    }
    return waits_for_removed && ledger->voters_count == 2;
}

/* Has the only voter lost committed entries, and could a stand-by tell it so? */
static bool is_only_voter_exposed(const struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    if (ledger->voters_count != 1 || ledger->lost_from == 0) return false;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct lapse *lapse = &ledger->lapses[i];
        if (is_voter(&simulation->computers[i]) && lapse->is_open && lapse->may_be_known)
            return true;
    }
    return false;
}

/* Has a voter exited, rather than let a leader replace its committed entries? */
static bool is_fork_refused(const struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (is_voter(computer) && !computer->process.is_running &&
            strstr(computer->last_words, "the leader has other entries") != NULL)
            return true;
    }
    return false;
}

/* A node with a placeholder never counts as healed, but the chat must go on. */
static bool is_event_missing(struct simulation *simulation)
{
    if (!bad_events_lack_a_copy(simulation)) return false;
    for (unsigned i = 0; i < simulation->count; i++)
        if (bad_events_are_on_disk(&simulation->computers[i])) return true;
    return simulation_leader(simulation) < simulation->count;
}

enum exception ledger_why_stuck(struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    if (simulation->losses == 0) return NO_EXCEPTION;
    if (!has_majority(simulation, ledger->voters, ledger->voters_count)) return MAJORITY_LOST;
    /* A list counts in elections before it is committed. */
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct raft *raft = raft_of(&simulation->computers[i]);
        raft_id voters[MEMBERS_MAX];
        if (raft == NULL || raft->configuration_uncommitted_index <= ledger->voters_index) continue;
        if (!has_majority(simulation, voters, list_voters(&raft->configuration, voters)))
            return MAJORITY_LOST;
    }
    /* The excuse is that for electing this leader. */
    if (ledger->leader_excuse != NO_EXCEPTION && is_fork_refused(simulation))
        return ledger->leader_excuse;
    if (is_only_voter_exposed(simulation)) return OLD_ONLY_VOTER;
    if (is_removal_unproven(simulation)) return MAJORITY_LOST;
    if (is_wait_unanswered(simulation)) return WAIT_UNANSWERED;
    return is_event_missing(simulation) ? EVENT_DESTROYED : NO_EXCEPTION;
}

enum exception ledger_judge(struct simulation *simulation, bool is_finished)
{
    for (unsigned i = 0; i < simulation->count; i++)
        if (simulation->computers[i].process.is_running) remains_check(&simulation->computers[i]);
    if (simulation->complaint[0] != '\0') return simulation->ledger->excuse;
    if (!is_finished) return ledger_why_stuck(simulation);
    return bad_events_lack_a_copy(simulation) ? EVENT_DESTROYED : NO_EXCEPTION;
}

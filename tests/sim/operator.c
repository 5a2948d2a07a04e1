#include "operator.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cluster/node_state.h"

enum { STEP_MS = 100, PATIENCE_MS = 10 * 1000, JOIN_MS = 1500 };

/* ---- requests ---- */

static void on_changed(struct change_request *request, const struct change_response *response)
{
    struct operator_request *asked = (struct operator_request *)request;
    struct simulation *simulation = asked->simulation;
    trace(&simulation->schedule, "operator: %s: %s %s", request->name,
          response->result == CHANGE_DONE ? "done" : response->error_code, response->error_message);
    if (response->result == CHANGE_DONE) simulation->changes++;
}

static void ask(void *argument)
{
    struct operator_request *asked = argument;
    node_change(asked->at->node, &asked->request);
}

/* Prefers one that knows a leader: others refuse. */
static struct computer *choose(struct simulation *simulation)
{
    struct computer *chosen = NULL;
    unsigned first = (unsigned)draw(&simulation->schedule, simulation->count);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[(first + i) % simulation->count];
        struct cluster_status status;
        if (computer->process.is_paused || !computer->is_member) continue;
        if (!computer_status(computer, &status)) continue;
        if (status.leader[0] != '\0') return computer;
        chosen = computer;
    }
    return chosen;
}

bool operator_ask(struct simulation *simulation, enum change_kind kind, unsigned place)
{
    struct computer *computer = &simulation->computers[place];
    struct computer *at = choose(simulation);
    if (at == NULL) return false;
    if (kind == CHANGE_REMOVE) computer->is_dismissed = true;
    struct operator_request *asked = outside_new(sizeof *asked);
    *asked = (struct operator_request){.request = {.kind = kind, .on_changed = on_changed},
                                       .simulation = simulation,
                                       .at = at,
                                       .next = simulation->asked};
    simulation->asked = asked;
    snprintf(asked->request.name, sizeof asked->request.name, "%s", computer->name);
    if (kind == CHANGE_ADD)
        snprintf(asked->request.address, sizeof asked->request.address, "%s", computer->address);
    return computer_run(at, ask, asked);
}

void operator_look(struct simulation *simulation)
{
    struct cluster_status status;
    unsigned leader = simulation_leader(simulation);
    if (leader == simulation->count) return;
    computer_status(&simulation->computers[leader], &status);
    if (status.is_changing) return;
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        computer->is_member = computer->is_listed = false;
        for (size_t k = 0; k < status.members_count; k++) {
            if (computer->is_clone || strcmp(status.members[k].name, computer->name) != 0) continue;
            computer->is_listed = true;
            computer->is_member = status.members[k].is_voter;
            computer->is_misplaced = strcmp(status.members[k].address, computer->address) != 0;
            computer->has_moved = computer->has_moved || computer->is_misplaced;
            computer->has_voted = computer->has_voted || computer->is_member;
        }
    }
}

unsigned operator_count(const struct simulation *simulation)
{
    unsigned count = 0;
    for (unsigned i = 0; i < simulation->count; i++)
        count += simulation->computers[i].is_member;
    return count;
}

static bool is_so(struct simulation *simulation, enum change_kind kind, unsigned place)
{
    const struct computer *computer = &simulation->computers[place];
    operator_look(simulation);
    if (kind == CHANGE_ADD) return computer->is_listed;
    if (kind == CHANGE_PROMOTE) return computer->is_member;
    return !computer->is_listed;
}

bool operator_change(struct simulation *simulation, enum change_kind kind, unsigned place,
                     uint64_t for_ms)
{
    uint64_t until_ms = simulation->schedule.now_ms + for_ms;
    while (!is_so(simulation, kind, place)) {
        if (simulation->schedule.now_ms >= until_ms) return false;
        uint64_t again_ms = simulation->schedule.now_ms + JOIN_MS;
        operator_ask(simulation, kind, place);
        while (simulation->schedule.now_ms < again_ms && !is_so(simulation, kind, place))
            simulation_run(simulation, STEP_MS);
    }
    return true;
}

/* ---- go-on ---- */

static void on_gone_on(struct change_request *request, const struct change_response *response)
{
    struct operator_request *asked = (struct operator_request *)request;
    trace(&asked->simulation->schedule, "operator: go-on on %s: %s", asked->at->name,
          response->error_code);
    asked->simulation->go_ons += response->result == CHANGE_DONE;
}

bool operator_go_on(struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    struct operator_request asked = {.request = {.kind = CHANGE_GO_ON, .on_changed = on_gone_on},
                                     .simulation = simulation,
                                     .at = computer};
    uint64_t before = simulation->go_ons;
    bool is_in_doubt = node_is_in_doubt(computer->node);
    if (!computer_run(computer, ask, &asked) || simulation->go_ons == before) return false;
    simulation->go_ons_in_doubt += is_in_doubt;
    if (is_in_doubt) ledger_go_on(computer);
    return true;
}

static bool waits_for_absent(struct computer *computer)
{
    struct cluster_status status;
    if (computer->process.is_paused || !computer_status(computer, &status)) return false;
    for (size_t i = 0; i < status.members_count; i++)
        if (status.members[i].is_awaited) return true;
    return false;
}

/* The command warns of clones, so the operator runs it on none, and beside none. */
static bool should_go_on(struct simulation *simulation)
{
    bool waits = false;
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (computer->is_clone && computer->process.is_running) return false;
        waits = waits || waits_for_absent(computer);
    }
    return waits && !simulation->schedule.is_halted;
}

void operator_end_waits(struct simulation *simulation)
{
    struct schedule *schedule = &simulation->schedule;
    if (!simulation->uses_go_on || !should_go_on(simulation)) return;
    simulation_run(simulation, draw_between(schedule, JOIN_MS, PATIENCE_MS));
    unsigned first = (unsigned)draw(schedule, simulation->count);
    for (unsigned i = 0; i < simulation->count && should_go_on(simulation); i++) {
        struct computer *computer = &simulation->computers[(first + i) % simulation->count];
        if (waits_for_absent(computer) && operator_go_on(computer))
            simulation_run(simulation, draw(schedule, 3 * ELECTION_MS));
    }
}

/* ---- backups ---- */

struct backup {
    struct barrier_request request; /* first */
    struct computer *computer;
    uint64_t acknowledged; /* before it began */
};

static void on_barrier(struct barrier_request *request, int status)
{
    struct backup *backup = (struct backup *)request;
    struct simulation *simulation = backup->computer->simulation;
    bool lacks_some = backup->computer->applied < backup->acknowledged;
    simulation->backups += status == 0;
    if (status == 0 && lacks_some) ledger_missed(simulation, backup->computer->applied + 1);
    if (status == 0 && lacks_some && simulation->complaint[0] == '\0')
        snprintf(simulation->complaint, sizeof simulation->complaint,
                 "a backup of %s ends at %" PRIu64 ", but %" PRIu64 " was acknowledged before",
                 backup->computer->name, backup->computer->applied, backup->acknowledged);
    mem_free(backup);
}

static void begin_backup(void *argument)
{
    struct computer *computer = argument;
    if (computer->is_stopping) return;
    struct backup *backup = mem_new(sizeof *backup);
    *backup = (struct backup){.request.on_barrier = on_barrier,
                              .computer = computer,
                              .acknowledged = computer->simulation->acknowledged};
    node_barrier(computer->node, &backup->request);
}

void operator_backup(struct simulation *simulation)
{
    unsigned place = (unsigned)draw(&simulation->schedule, simulation->count);
    struct computer *computer = &simulation->computers[place];
    if (!computer->process.is_paused) computer_run(computer, begin_backup, computer);
}

/* ---- nodes ---- */

void operator_grow(struct simulation *simulation)
{
    if (simulation->count == COMPUTERS_MAX) return;
    unsigned place = simulation_add(simulation);
    simulation->computers[place].is_wanted = true;
    computer_start(&simulation->computers[place]);
    if (!operator_change(simulation, CHANGE_ADD, place, PATIENCE_MS)) return;
    /* Without a `join` line, the first node would begin anew if it lost its data. */
    if (simulation->founders == 1) simulation->computers[0].joins = true;
    operator_change(simulation, CHANGE_PROMOTE, place, PATIENCE_MS);
}

void operator_shrink(struct simulation *simulation, unsigned place)
{
    struct computer *computer = &simulation->computers[place];
    if (!operator_change(simulation, CHANGE_REMOVE, place, PATIENCE_MS)) return;
    simulation_run(simulation, JOIN_MS);
    computer->is_wanted = false;
    computer_kill(computer, false);
}

void operator_rejoin(struct simulation *simulation, unsigned place)
{
    struct computer *computer = &simulation->computers[place];
    trace(&simulation->schedule, "operator: %s has to rejoin", computer->name);
    computer_kill(computer, false);
    if (!operator_change(simulation, CHANGE_REMOVE, place, PATIENCE_MS)) return;
    computer_empty(computer);
    computer->joins = true;
    simulation->rejoined++;
    computer_start(computer);
    if (operator_change(simulation, CHANGE_ADD, place, PATIENCE_MS))
        operator_change(simulation, CHANGE_PROMOTE, place, PATIENCE_MS);
}

/* The node asks to join, but its earlier self is still a member. */
static bool is_doubled(struct computer *computer)
{
    return computer->process.is_running && computer->node->phase == NODE_JOINING &&
           (computer->is_misplaced ||
            strstr(computer->node->answer.note, "There already is a member") != NULL);
}

/* In a random run with cluster.heal, the operator only finishes changes that they have begun. */
static bool may_help(struct simulation *simulation, const struct computer *computer)
{
    if (simulation->ledger == NULL || !simulation->may_heal) return true;
    if (!computer->has_voted || computer->is_dismissed) return true;
    if (!computer->has_moved || !ledger_is_outdated(computer)) return false;
    simulation->exceptions[NEW_ADDRESS] = true;
    return true;
}

/* The members that a new or removed node asks may have moved. Each start writes its `join` line
 * anew. */
static void correct_join_line(const struct simulation *simulation, struct computer *computer)
{
    const char *asked = computer->joins ? computer->join : computer->dir.rejoin.voters;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (other->is_listed && strstr(asked, other->address) != NULL) return;
    }
    computer->joins = true;
    computer_stop(computer);
}

/* An emptied founder that was removed or has a new address is a stranger to the members, and
 * advises a `join` line. */
static bool needs_join_line(struct computer *computer)
{
    bool is_removed = computer->is_dismissed && !computer->is_listed;
    if (computer->joins || !(computer->has_moved || is_removed)) return false;
    struct cluster_status status;
    return computer_status(computer, &status) &&
           strstr(status.waiting_reason, "start it with cluster.join") != NULL;
}

/* Have all members moved, before this one has learned of any new address? The manual asks for a
 * `join` line then. */
static bool has_lost_all_addresses(const struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    if (computer->joins || !computer->has_moved || computer->node->heartbeats.count == 0)
        return false;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        const struct neighbour *known = heartbeats_named(&computer->node->heartbeats, other->name);
        if (known != NULL && !other->is_clone && strcmp(known->address, other->address) == 0)
            return false;
    }
    return true;
}

/* An earlier request may have failed, or a removal may have been done although nobody heard. */
static void ask_again(struct simulation *simulation, struct computer *computer)
{
    uint64_t now_ms = simulation->schedule.now_ms;
    if (has_lost_all_addresses(computer) ||
        (needs_join_line(computer) && may_help(simulation, computer))) {
        computer->joins = true;
        computer_stop(computer);
        return;
    }
    bool is_old = computer->is_listed && is_doubled(computer);
    bool is_settled = computer->is_member && !is_old;
    if (!computer->is_wanted || is_settled || now_ms < computer->ask_ms) return;
    if (!may_help(simulation, computer)) return;
    computer->ask_ms = now_ms + JOIN_MS;
    if (computer->dir.state == DATA_DIR_JOINING && (computer->joins || !computer->is_listed))
        correct_join_line(simulation, computer);
    enum change_kind kind = computer->is_listed ? CHANGE_PROMOTE : CHANGE_ADD;
    operator_ask(simulation, is_old ? CHANGE_REMOVE : kind, computer->place);
}

/* It has the cluster's data again. */
static void forget_oddness(struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    struct cluster_status status;
    if (ledger != NULL && ledger->lapses[computer->place].is_open) return;
    if (ledger != NULL && ledger_is_behind_clone(computer)) return;
    if (computer_status(computer, &status) && status.is_ready && computer->is_member &&
        computer_has_all_files(computer))
        computer->is_odd = false;
}

static bool is_known_to_all(const struct computer *moved)
{
    struct cluster_status status;
    if (moved->is_odd || !moved->process.is_running || node_is_in_doubt(moved->node)) return false;
    for (unsigned i = 0; i < moved->simulation->count; i++) {
        struct computer *other = &moved->simulation->computers[i];
        bool knows = false;
        if (!other->is_member) continue;
        if (!computer_status(other, &status)) return false;
        for (size_t k = 0; k < status.members_count; k++)
            knows = knows || strcmp(status.members[k].address, moved->address) == 0;
        if (!knows) return false;
    }
    return true;
}

/* In a random run they come from commands that were cut before anybody got an answer. */
static bool has_leftovers(const struct computer *computer)
{
    return computer->simulation->ledger != NULL && computer->process.is_running &&
           !computer->process.is_paused && computer->node->rescuing.file.left.count > 0;
}

static void dismiss(void *argument)
{
    struct computer *computer = argument;
    size_t count;
    (void)node_rescue_dismiss(computer->node, &count, NULL); /* the next look tries again */
}

/* Runs finish-upgrade at some time, and again until the leader uses the newest data format. */
static void finish_upgrade(struct simulation *simulation)
{
    uint64_t now_ms = simulation->schedule.now_ms;
    unsigned leader = simulation_leader(simulation);
    if (simulation->oldest_reads != 0 && !draw_chance(&simulation->schedule, 15)) return;
    simulation->oldest_reads = 0;
    bool is_done = leader == simulation->count ||
                   simulation->computers[leader].dir.format == DATA_FORMAT_NEWEST;
    if (is_done || now_ms < simulation->format_ms) return;
    simulation->format_ms = now_ms + JOIN_MS;
    operator_ask(simulation, CHANGE_FORMAT, leader);
}

void operator_tend(struct simulation *simulation)
{
    finish_upgrade(simulation);
    operator_look(simulation);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (!computer->is_wanted && !computer->is_listed) continue;
        if (!computer->process.is_running && simulation->schedule.now_ms < computer->away_ms)
            continue;
        if (computer->has_moved && is_known_to_all(computer)) computer->has_moved = false;
        if (computer->is_odd) forget_oddness(computer);
        if (has_leftovers(computer)) computer_run(computer, dismiss, computer);
        if (computer->process.is_running)
            ask_again(simulation, computer);
        else if (computer->exit_code != 3)
            computer_start(computer);
        else if (may_help(simulation, computer))
            operator_rejoin(simulation, i);
    }
}

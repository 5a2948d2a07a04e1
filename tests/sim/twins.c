#include "twins.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "cluster/node_state.h"
#include "loop.h"
#include "restoring.h"

enum { FINDS_OUT_MS = 6000, STARTS_WITHIN_MS = 3000 };

struct twin {
    struct computer computer; /* first */
    struct simulation world;  /* has its settings, and takes what its node reports */
    struct computer *original;
    void (*on_exit)(struct process *process, int exit_code, const char *error_message);
    uint64_t hidden_ms; /* when it last could not have reached its original */
    bool is_due;        /* a scheduled start may use it */
};

/* ---- what a twin must not do ---- */

/* Otherwise the twin may rightly count as a node that is new or has moved. */
static bool is_listed_by_all(const struct twin *twin)
{
    const struct simulation *simulation = twin->original->simulation;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct node *node = simulation->computers[i].node;
        if (node == NULL || !node->raft_is_open) continue;
        uint64_t index;
        const struct raft_configuration *list = node_committed_list(node, &index);
        bool is_listed = index == 0;
        for (unsigned k = 0; k < list->n; k++) {
            char self[SELF_SIZE];
            node_member_self(self, node, &list->servers[k]);
            is_listed = is_listed || strcmp(self, twin->computer.node->self) == 0;
        }
        if (!is_listed) return false;
    }
    return true;
}

static bool reaches_original(const struct twin *twin)
{
    const struct computer *original = twin->original;
    return original->process.is_running && !original->process.is_paused &&
           original->process.blocked_ms == 0 &&
           strcmp(original->address, twin->computer.address) == 0 &&
           !network_simulated()->lines[TWIN_PLACE][original->place].is_cut;
}

/* Returns NULL if all is well. */
static const char *find_harm(const struct twin *twin)
{
    const struct node *node = twin->computer.node;
    for (size_t i = 0; i < node->heartbeats.count; i++)
        if (node_reaches(node, node->heartbeats.neighbours[i].id)) return "has a link";
    if (node->is_silent) return "has begun to heal";
    bool is_late = twin->computer.process.schedule->now_ms - twin->hidden_ms > FINDS_OUT_MS;
    return is_late ? "runs on beside its original" : NULL;
}

static void on_turn(struct process *process)
{
    struct twin *twin = (struct twin *)process;
    if (!is_listed_by_all(twin)) process_exit(0, "its original has moved or left");
    if (!reaches_original(twin)) twin->hidden_ms = process->schedule->now_ms;
    const char *harm = find_harm(twin);
    if (harm != NULL) {
        simulation_complain(twin->original->simulation, "the twin of %s %s", twin->computer.name,
                            harm);
        process_exit(99, harm);
    }
    loop_turn(process);
}

static void on_ended(struct process *process, int exit_code, const char *error_message)
{
    struct twin *twin = (struct twin *)process;
    twin->original->simulation->twins_refused += exit_code == 3;
    twin->on_exit(process, exit_code, error_message);
}

/* ---- making one ---- */

static struct twin *twin_new(struct simulation *simulation)
{
    struct twin *twin = outside_new(sizeof *twin);
    struct simulation *world = &twin->world;
    struct process *process = &twin->computer.process;
    memcpy(world->root, simulation->root, sizeof world->root);
    memcpy(world->peers, simulation->peers, sizeof world->peers);
    world->founders = simulation->founders;
    world->window = simulation->window;
    world->keep_log = simulation->keep_log;
    world->disk_ms = simulation->disk_ms;
    world->may_heal = simulation->may_heal;
    world->boot_wait_ms = simulation->boot_wait_ms;
    world->has_twins = true;
    world->checker = checker_new();
    computer_init(&twin->computer, world, 0);
    snprintf(twin->computer.path, sizeof twin->computer.path, "%s/twin", simulation->root);

    /* Its process shares the time and the network with the others. */
    twin->on_exit = process->on_exit;
    process_init(process, &simulation->schedule, "the twin");
    process->on_turn = on_turn;
    process->on_exit = on_ended;
    simulation->network.processes[TWIN_PLACE] = process;
    for (unsigned i = 0; i < COMPUTERS_MAX; i++) {
        const struct line line = {.latency_ms = 1, .jitter_ms = 20};
        simulation->network.lines[TWIN_PLACE][i] = simulation->network.lines[i][TWIN_PLACE] = line;
    }
    return twin;
}

struct computer *twins_make(struct computer *original, enum twin_kind kind)
{
    struct simulation *simulation = original->simulation;
    twins_end(simulation);
    if (simulation->twin == NULL) simulation->twin = twin_new(simulation);
    struct computer *computer = &simulation->twin->computer;
    simulation->twin->original = original;
    simulation->twin->hidden_ms = simulation->schedule.now_ms;
    memcpy(computer->name, original->name, sizeof computer->name);
    memcpy(computer->address, original->address, sizeof computer->address);
    memcpy(computer->join, original->join, sizeof computer->join);
    computer->joins = original->joins;
    directory_empty(computer->path, &computer->disk.log);
    if (kind == TWIN_EMPTY) return computer;
    directory_save(&computer->copy, original->path, &original->disk.log, true);
    directory_put_back(&computer->copy, computer->path, &computer->disk.log);
    if (kind == TWIN_RESTORED && !restore_in_place(computer)) abort();
    return computer;
}

void twins_end(struct simulation *simulation)
{
    if (simulation->twin != NULL) computer_kill(&simulation->twin->computer, true);
}

void twins_free(struct simulation *simulation)
{
    if (simulation->twin == NULL) return;
    computer_free(&simulation->twin->computer);
    checker_free(simulation->twin->world.checker);
    mem_free(simulation->twin);
}

/* ---- as a random fault ---- */

struct start {
    struct event_due event; /* first */
    struct twin *twin;
};

static void on_start(struct event_due *event, bool is_over)
{
    struct twin *twin = ((struct start *)event)->twin;
    mem_free(event);
    if (is_over || !twin->is_due) return;
    twin->is_due = false;
    twin->original->simulation->twins++;
    twin->hidden_ms = twin->computer.process.schedule->now_ms;
    computer_start(&twin->computer);
}

void twins_strike(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    struct schedule *schedule = &simulation->schedule;
    unsigned nat_percent = 50 * (unsigned)draw(schedule, 3);
    for (unsigned i = 0; i < simulation->count; i++) {
        network_cut(&simulation->network, i, i, draw_chance(schedule, nat_percent));
        network_cut(&simulation->network, TWIN_PLACE, i, false);
    }
    bool is_sound = victim->node != NULL && victim->node->raft_is_open && !victim->is_odd &&
                    !victim->had_bad_event && victim->dir.rejoin.step == REJOIN_NONE;
    if (!is_sound || draw_chance(schedule, 30)) return;
    twins_make(victim, (enum twin_kind)draw(schedule, TWIN_KINDS));
    network_cut(&simulation->network, TWIN_PLACE, victim->place, draw_chance(schedule, 30));
    struct start *start = outside_new(sizeof *start);
    *start = (struct start){.event.on_due = on_start, .twin = simulation->twin};
    simulation->twin->is_due = true;
    schedule_add(schedule, draw(schedule, STARTS_WITHIN_MS), &start->event);
}

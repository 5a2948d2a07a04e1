/* The projections of a simulated computer, and their comparison with the oracle.
 *
 * This runs outside of the processes and draws nothing before the end, so it leaves the course of a
 * seed alone. The checkpoint is in the data directory, and shares its fate.
 */
#include "computer_counts.h"

#include <stdio.h>

#include "base/mem.h"
#include "projections/checkpoint.h"
#include "simulation.h"

enum {
    LAG_EVENTS = 3,        /* a node applies this many for each step of its projections, or more */
    SAVE_EVENTS = 25,      /* between checkpoints */
    READINGS = 80,         /* at the end of a run */
    SPREAD_MS = 40 * 1000, /* until all nodes have compared their markers */
    STEP_MS = 500
};

static const char *path_of(char path[256], const struct computer *computer)
{
    snprintf(path, 256, "%.200s/" CHECKPOINT_FILE, computer->dir.path);
    return path;
}

void computer_counts_start(struct computer *computer)
{
    char path[256];
    struct process *process = process_leave();
    projections_close(&computer->projections);
    if (computer->simulation->oracle != NULL)
        counts_start(&computer->projections, computer->reader, path_of(path, computer));
    process_return(process);
}

void computer_counts_event(struct computer *computer, const struct event *event)
{
    struct oracle *oracle = computer->simulation->oracle;
    struct process *process = process_leave();
    if (oracle != NULL && event->number == oracle->number + 1) oracle_take(oracle, event);
    process_return(process);
}

void computer_counts_stored(struct computer *computer)
{
    struct projections *projections = &computer->projections;
    uint64_t before = projections->number;
    struct errmsg errmsg;
    char path[256];
    if (computer->simulation->oracle == NULL || computer->durable < before + LAG_EVENTS) return;
    struct process *process = process_leave();
    (void)counts_follow(projections, computer->reader, SIZE_MAX, NULL);
    if (projections->number / SAVE_EVENTS > before / SAVE_EVENTS)
        (void)checkpoint_save(path_of(path, computer), projections, &errmsg);
    process_return(process);
}

/* ---- the end of a run ---- */

struct reading {
    struct computer *computer;
    struct oracle_marker marker;
};

static void read_on(void *argument)
{
    const struct reading *reading = argument;
    counts_raise(reading->computer->markers, reading->computer->simulation->oracle->has_accounts,
                 &reading->marker);
}

static bool is_counted(const struct computer *computer)
{
    return computer->is_member && computer->process.is_running;
}

static bool have_markers_spread(const struct simulation *simulation)
{
    const struct read_markers *first = NULL;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct read_markers *markers = simulation->computers[i].markers;
        if (!is_counted(&simulation->computers[i])) continue;
        if (first == NULL) first = markers;
        if (memcmp(first->digests, markers->digests, sizeof first->digests) != 0) return false;
    }
    return true;
}

static void let_people_read(struct simulation *simulation)
{
    struct schedule *chance = &simulation->schedule;
    for (unsigned i = 0; i < READINGS; i++) {
        struct reading reading = {.computer =
                                      &simulation->computers[draw(chance, simulation->count)]};
        if (is_counted(reading.computer) &&
            counts_draw_marker(&reading.marker, simulation->oracle, chance) &&
            computer_run(reading.computer, read_on, &reading))
            oracle_raise(simulation->oracle, &reading.marker);
    }
    for (unsigned ms = 0; ms < SPREAD_MS && !have_markers_spread(simulation); ms += STEP_MS)
        simulation_run(simulation, STEP_MS);
}

bool simulation_check_counts(struct simulation *simulation, struct errmsg *errmsg)
{
    struct counted_node nodes[COMPUTERS_MAX];
    size_t count = 0;
    let_people_read(simulation);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (!is_counted(computer)) continue;
        (void)counts_follow(&computer->projections, computer->reader, SIZE_MAX, NULL);
        nodes[count++] = (struct counted_node){.name = computer->name,
                                               .projections = &computer->projections,
                                               .accounts = chat_accounts(&computer->chat),
                                               .markers = computer->markers,
                                               .reader = computer->reader};
    }
    return counts_check(simulation->oracle, nodes, count, &simulation->counted, errmsg);
}

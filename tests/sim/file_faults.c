#include "file_faults.h"

#include "base/clock.h"

enum {
    HOUR_MS = 3600 * 1000,
    ALMOST_A_DAY_MS = FILE_SEND_MAX_MS - 1000,
    NOTICED_MS = 300, /* until a node has looked at its clock */
    FIRST_EVENT_MS = 20 * 1000,
    CALLS_MAX = 30
};

void file_faults_pass_time(struct simulation *simulation, int64_t by_ms)
{
    trace(&simulation->schedule, "---- %d s pass", (int)(by_ms / 1000));
    for (unsigned i = 0; i < simulation->count; i++) {
        simulation->computers[i].process.clock_wrong_ms += by_ms;
        computer_hurry_collector(&simulation->computers[i]);
    }
    simulation->passed_ms += by_ms;
}

void file_faults_open(struct simulation *simulation)
{
    for (unsigned ms = 0; simulation->acknowledged == 0; ms += NOTICED_MS) {
        if (ms > FIRST_EVENT_MS) return;
        simulation_run(simulation, NOTICED_MS);
    }
    simulation->uploads_from_ms = clock_wall_ms();
    file_faults_pass_time(simulation, ALMOST_A_DAY_MS);
}

void file_faults_begin(struct simulation *simulation)
{
    struct schedule *schedule = &simulation->schedule;
    if (simulation->uploads_from_ms == 0) return;
    if (draw_chance(schedule, 20))
        file_faults_pass_time(simulation, draw_chance(schedule, 50) ? HOUR_MS : ALMOST_A_DAY_MS);
    while (draw_chance(schedule, 45)) {
        struct computer *victim = &simulation->computers[draw(schedule, simulation->count)];
        victim->file_disk.calls_left = (unsigned)draw_between(schedule, 1, CALLS_MAX);
        victim->file_disk.cuts_power = draw_chance(schedule, 60);
        simulation->is_rough = true;
    }
}

int64_t file_faults_align_clocks(struct simulation *simulation)
{
    int64_t latest_ms = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        int64_t wrong_ms = simulation->computers[i].process.clock_wrong_ms;
        if (wrong_ms > latest_ms) latest_ms = wrong_ms;
    }
    for (unsigned i = 0; i < simulation->count; i++)
        simulation->computers[i].process.clock_wrong_ms = latest_ms;
    return latest_ms;
}

void file_faults_pass_deadlines(struct simulation *simulation)
{
    file_faults_align_clocks(simulation);
    file_faults_pass_time(simulation, FILE_SEND_MAX_MS + 2 * HOUR_MS);
    /* Nodes delete by the new date only when it has lasted a day. */
    for (int half = 0; half < 2; half++) {
        simulation_run(simulation, NOTICED_MS);
        file_faults_pass_time(simulation, 12 * (int64_t)HOUR_MS);
    }
}

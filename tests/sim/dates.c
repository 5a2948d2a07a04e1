#include "dates.h"

#include <stdio.h>

#include "base/clock.h"
#include "cluster/gossip/node_clocks.h"
#include "file_faults.h"
#include "operator.h"
#include "store/read_all.h"
#include "store/times.h"

enum { WRONG_PERCENT = 12, ALL_PERCENT = 60, STEP_MS = 100, RECOVER_MS = 2 * WALL_CLOCK_DOUBT_MS };
enum { AHEAD_DAYS = 400, NEAR_DAYS = 40, TO_1970_DAYS = 19600, TOLERATED_MS = 60 * 1000 };

static void set_date(struct computer *computer, int64_t wrong_ms)
{
    computer->process.clock_wrong_ms += wrong_ms - computer->date_wrong_ms;
    computer->date_wrong_ms = wrong_ms;
}

/* The check needs a first event with the right date. */
void dates_begin(struct simulation *simulation)
{
    static const int choices[] = {AHEAD_DAYS, AHEAD_DAYS, NEAR_DAYS, -AHEAD_DAYS, -TO_1970_DAYS};
    struct schedule *schedule = &simulation->schedule;
    if (simulation->acknowledged == 0 || !draw_chance(schedule, WRONG_PERCENT)) return;
    int days = choices[draw(schedule, sizeof choices / sizeof *choices)];
    bool is_all = draw_chance(schedule, ALL_PERCENT);
    uint64_t one = draw(schedule, simulation->count);
    trace(schedule, "---- the date of %s is off by %d days",
          is_all ? "all" : simulation->computers[one].name, days);
    for (unsigned i = 0; i < simulation->count; i++)
        if (is_all || i == one) set_date(&simulation->computers[i], days * DAY_IN_MS);
    simulation->wrong_dates++;
}

void dates_repair(struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++)
        set_date(&simulation->computers[i], 0);
}

static bool has_recovered(struct simulation *simulation, int64_t now_ms)
{
    if (!simulation_is_level(simulation)) return false;
    const struct chat *chat = &simulation->computers[simulation_leader(simulation)].chat;
    return chat->format < FORMAT_SET_BACK || chat->at_ms < now_ms + TOLERATED_MS;
}

/* The tour sets the time back to any clock. So the first fall counts, unless it is the tour's. */
static bool has_fallen(struct computer *computer)
{
    if (event_reader_begin(computer->reader, NULL) != 0) return false;
    bool has = false;
    struct slice list = event_reader_set_backs(computer->reader);
    for (struct set_back back; set_backs_pop(&list, &back);) {
        struct event event;
        if (back.to_ms < clock_wall_ms() - NEAR_DAYS * DAY_IN_MS &&
            event_reader_get(computer->reader, back.number, &event, NULL) == 0)
            has = !slice_is(event.body, "2");
    }
    event_reader_end(computer->reader);
    return has;
}

static const char *find_error(struct simulation *simulation)
{
    int64_t offset_ms = file_faults_align_clocks(simulation);
    for (unsigned ms = 0; !has_recovered(simulation, clock_wall_ms() + offset_ms); ms += STEP_MS) {
        if (ms > RECOVER_MS) return "the time stays ahead, although all clocks are right";
        simulation_run(simulation, STEP_MS);
        operator_tend(simulation);
    }
    return has_fallen(&simulation->computers[simulation_leader(simulation)])
               ? "a clock in the past has set the time back"
               : NULL;
}

void dates_check(struct simulation *simulation)
{
    if (simulation->wrong_dates == 0) return;
    const char *error = find_error(simulation);
    if (error != NULL && !simulation->schedule.is_halted && simulation->complaint[0] == '\0')
        snprintf(simulation->complaint, sizeof simulation->complaint, "%s", error);
    /* A node that was ahead alone has given its uploads deadlines from that date. */
    if (simulation->has_files) file_faults_pass_time(simulation, AHEAD_DAYS * DAY_IN_MS);
}

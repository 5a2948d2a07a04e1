/* For tests in which one computer gets an older copy of its data, boots or moves. */
#pragma once
#include <string.h>

#include "nodes.h"
#include "operator.h"

enum { WAIT_MS = 20 * 1000 };
#define FOREVER UINT32_MAX

static struct computer *copy; /* that computer */

static inline bool members_are_written(void)
{
    return copy->node->progress.written_ms != 0 && copy->node->progress.write == NULL;
}

/* This also changes what the copy will remember of the others. */
static inline void write_some(unsigned count)
{
    WAIT_FOR(nodes_leader() != NULL);
    nodes_write_many(nodes_leader()->place, count, "hello");
}

static inline void stop(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        nodes_stop(i);
}

static inline bool nobody_doubts(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        if (one->process.is_running && one->node != NULL && node_is_waiting(one->node))
            return false;
    }
    return true;
}

static inline void assert_all_have(uint64_t count)
{
    WAIT_FOR(nodes_are_ready() && nobody_doubts());
    nodes_reach(count);
    assert_true(copy->process.is_running);
    assert_int_equal(copy->applied, count);
}

/* Sets `copy` to a follower whose MEMBERS is written. */
static inline void begin(unsigned count, unsigned keep_log, uint32_t boot_wait_ms)
{
    nodes_begin_healing(count, keep_log, boot_wait_ms);
    simulation_run(&cluster, 1000);
    copy = &cluster.computers[count == 1 ? 0 : nodes_follower()];
}

static inline unsigned third(void)
{
    return 3 - copy->place - nodes_leader()->place;
}

static inline void assert_waits(enum healing_cause cause, unsigned place)
{
    const struct healing *healing = &copy->node->healings.of[cause];
    assert_int_equal(healing->step, HEALING_WAITS);
    assert_non_null(strstr(healing->detail, cluster.computers[place].name));
}

static inline void grow(void)
{
    unsigned voters = operator_count(&cluster);
    operator_grow(&cluster);
    for (unsigned i = 0; i < 600 && operator_count(&cluster) == voters; i++) {
        simulation_run(&cluster, 100);
        operator_look(&cluster);
        operator_tend(&cluster);
    }
    assert_int_equal(operator_count(&cluster), voters + 1);
    simulation_run(&cluster, 1000);
}

struct going_on {
    struct change_request request; /* first */
    struct change_response response;
};

static inline void on_gone_on(struct change_request *request,
                              const struct change_response *response)
{
    ((struct going_on *)request)->response = *response;
}

/* As `livetea go-on`. */
static inline struct change_response go_on(struct computer *computer)
{
    struct going_on call = {.request = {.kind = CHANGE_GO_ON, .on_changed = on_gone_on}};
    nodes_change(computer, &call.request);
    return call.response;
}

static inline void restart(void)
{
    computer_kill(copy, false);
    nodes_start(copy->place);
}

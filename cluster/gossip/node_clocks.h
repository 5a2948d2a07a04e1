/* Wall clocks: the time that a leader gives to new messages, and how far other nodes' clocks are
 * from ours.
 *
 * A message never gets an earlier time than the event before it. So the leader compares its
 * clock with those of the nodes that it hears, and takes the one in the middle if its own is off.
 * If there are two in the middle and they disagree, the one nearer to the newest message wins.
 *
 * A node that hears nobody compares its clock with the time that has passed since it last looked.
 * It believes a jump of a day or more only after it has lasted for a minute.
 *
 * If a wrong date has entered the history all the same, the leader ends it with a time_set_back.
 * That needs a majority of the voters' clocks, and a history that may be ahead (store/times.h).
 *
 * Only the leader's choice goes into the log, so all nodes still compute the same. Deleting needs
 * more certainty than this: see store/trusted_date.h.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/trusted_date.h"

enum {
    WALL_CLOCK_DIFFERS_MS = 5000,          /* clocks that differ by less are as good as equal */
    WALL_CLOCK_JUMP_MS = 24 * 3600 * 1000, /* without other clocks: a larger jump is doubted */
    WALL_CLOCK_DOUBT_MS = 60 * 1000,       /* and believed after this time */
    WALL_CLOCK_OTHERS_MAX = 28
};

struct wall_clock {     /* begins as zeros */
    int64_t offset;     /* wall clock minus boot-time clock, as last believed */
    bool is_known;      /* offset is set */
    uint64_t doubts_ms; /* boot-time clock at which the present doubt began; 0 = none */
};

struct wall_clock_view {
    int64_t own_ms;  /* this node's wall clock */
    uint64_t now_ms; /* clock_boot_ms */
    int64_t last_ms; /* time of the newest message; 0 = none */
    size_t others_count;
    int64_t others_ms[WALL_CLOCK_OTHERS_MAX]; /* wall clocks of other nodes now */
};

/* Returns the time to use. It differs from own_ms if this node's clock seems to be wrong.
 * Pure. */
int64_t wall_clock_choose(struct wall_clock *wall, const struct wall_clock_view *view);

struct node;

struct clocks { /* after the start, only node_clocks.c changes it */
    struct wall_clock wall;
    struct trusted_date date;
    int64_t reached_ms;   /* for struct directory (chat/accounts/credentials.h) */
    bool is_behind;       /* the chosen time is before the history's, and the history is right */
    bool has_inherited;   /* `date` has been compared with a leader's */
    uint64_t jump_log_ms; /* when it was last logged that deleting waits */
    uint64_t disbelieved_log_ms; /* when it was last logged that ours is not believed */
    uint64_t future_log_ms;      /* when a message from the future was last logged */
};

/* Returns the time for messages that are proposed now. Also updates the trusted date. */
int64_t node_message_time(struct node *node, uint64_t now_ms);
/* On the leader, before it proposes commands at `time_ms`: sets the time back, if that is due. */
void node_set_time_back(struct node *node, int64_t time_ms);
/* Sets *ahead_ms to the node's wall clock minus ours. Returns false if it is unknown. */
bool node_clock_ahead(const struct node *node, uint64_t id, int64_t *ahead_ms);
/* Call it with a leader's trusted date. A node that has just joined knows no earlier date, so it
 * counts the step from the leader's date to its own clock as a jump. A node that was stopped trusts
 * its clock again if the leader already deletes by that date. */
void node_inherit_date(struct node *node, int64_t trusted_ms);
/* Notices a jump of our clock, even if nobody writes. */
void node_check_clock(struct node *node, uint64_t now_ms);

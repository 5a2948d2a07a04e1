/* Makes a report, with its overview, from what the domain thread owns. Domain thread. */
#pragma once
#include "config/config.h"
#include "node/domain/message_cache.h"
#include "node/domain/projector.h"
#include "node/domain/stats.h"

struct report_input {
    const struct config *config;
    bool is_open; /* pages show the addresses of nodes */
    struct node *node;
    struct chat *chat;
    const struct message_cache *cache;
    const struct projector *projector;
    struct webhooks *webhooks; /* may be NULL */
    const struct push_status *push;
    struct stats *stats; /* its overview version is incremented */
    bool is_second;      /* a second has passed: move the statistics on */
    uint64_t now_ms;     /* the loop's time */
    int64_t wall_ms;
};

/* Completes the members' figures: this node's are newer than those it last sent to the others, and
 * `behind` compares each member with the highest number that any has reported. A member whose
 * report is merely older is not behind. */
void report_complete(struct report *report);

/* Returns one reference. The configuration's strings must outlive the report. */
struct report *report_make(const struct report_input *input);

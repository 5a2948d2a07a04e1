/* Should load balancers send people to this node, and may the next node be replaced? The checks of
 * /readyz. Pure. */
#pragma once
#include "node/report.h"

enum { READY_CHECKS = 5, READY_BEHIND_MAX = 1000, READY_WORDS_MAX = 256 };

struct ready_check {
    const char *name; /* "caught_up" */
    bool holds;
    char why[READY_WORDS_MAX]; /* the reason if it does not hold */
};

/* Runs the checks of /readyz in order. Returns true if all hold. `is_trusted`: the client may read
 * addresses (auth/trusted_networks.h). */
bool readiness_checks(struct ready_check checks[READY_CHECKS], const struct report *report,
                      bool is_trusted);

/* Would /readyz answer 200? Appends a line for each check unless `out` is NULL. `report` is NULL
 * if there is none yet. */
bool readiness_write(struct buf *out, const struct report *report, bool is_trusted);

/* Returns the members' last answer to this node's request to join. Without a response or
 * `is_trusted`, returns "asking to join". */
const char *readiness_joining(const struct cluster_status *cluster, bool is_trusted);

/* Opens the chat through this machine's Caddy, and leaves the result for the node
 * (cluster/health/checks.h). */
#pragma once
#include "setup/setup.h"

struct watch {         /* begins as zeros */
    uint64_t next_ms;  /* of the next request */
    unsigned failures; /* requests in a row that have failed */
    uint32_t failed;   /* the checks that have failed */
};

/* Call it every few seconds while the node runs. `is_current`: the site was written without an
 * error. */
void watch_https(struct watch *watch, const struct setup *setup, bool is_current);

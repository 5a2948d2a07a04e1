/* Opens the chat through this machine's Caddy, tries the other machines' port 443, and leaves the
 * result for the node (cluster/health/checks.h). */
#pragma once
#include "setup/setup.h"

struct watch {         /* begins as zeros */
    uint64_t next_ms;  /* of the next request */
    unsigned failures; /* requests in a row that have failed */
    uint32_t failed;   /* the checks that have failed */
    size_t other;      /* the place of the member to try next */
    unsigned misses;   /* tries in a row that did not reach it */
};

/* Call it every few seconds while the node runs. `is_current`: the site was written without an
 * error. */
void watch_https(struct watch *watch, struct setup *setup, bool is_current);

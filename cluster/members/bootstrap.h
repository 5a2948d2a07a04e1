/* Decides when founders may form a cluster.
 *
 * An empty directory may be new, or it may belong to a node that has lost everything, including
 * its votes. If such a node formed the cluster again, there could be two histories. So all nodes
 * of the peers line must be up once, at the first start, and ask each other for the state of their
 * directories:
 *
 *   1. If all others are EMPTY or FORMING, the node marks its directory FORMING.
 *   2. If all others are FORMING, or one is FORMED, it bootstraps raft and marks its directory
 *      FORMED.
 *   3. If its directory is EMPTY and another is FORMED, the node is too late. It ends and explains
 *      why.
 *
 * A node that ends between steps 1 and 2 continues there. Only answers to this run of the process
 * count.
 *
 * Pure.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "store/data_dir.h"

enum bootstrap_step { BOOTSTRAP_WAIT, BOOTSTRAP_MARK, BOOTSTRAP_NOW, BOOTSTRAP_TOO_LATE };

struct bootstrap_peer {
    const char *name;
    bool is_heard;
    enum data_dir_state state;
};

/* Sets `waits_for` to the name of a node that it waits for, or, if it returns BOOTSTRAP_TOO_LATE,
 * of one that is FORMED. */
enum bootstrap_step bootstrap_decide(enum data_dir_state mine, const struct bootstrap_peer *others,
                                     size_t others_count, const char **waits_for);

/* Checks what events of any kind have left on nodes that have stored the same history.
 *
 * - All nodes have the same accounts, rooms, deletions and settings, and would have them after a
 *   restart. They have erased the same bodies.
 * - An account has the values of each property's newest event, until it is erased.
 * - The bodies of replaced properties, secrets and settings are erased. So are removed and deleted
 *   texts.
 */
#pragma once
#include "chat/chat.h"
#include "store/event_store.h"

struct checked_node {
    const char *name;
    const struct chat *chat;
    struct event_store *store;
    struct event_reader *reader;
};

/* Events up to the number `restored` are from a backup that was made while people wrote. They may
 * lack a body although nothing has replaced it. */
bool states_check(const struct checked_node *nodes, size_t count, uint64_t restored,
                  struct errmsg *errmsg);

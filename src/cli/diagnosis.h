/* Explains why the cluster rejects a command, from a node's /status. "Try again" does not help
 * while two of three nodes are away or a disk is full.
 */
#pragma once
#include "cli/admin.h"

/* Returns /status of the first node that answers; `response` owns it. NULL on failure, with the
 * reason in errmsg. Needs no token. */
const struct json *diagnosis_fetch_status(struct client *client, struct client_response *response,
                                          struct errmsg *errmsg);

/* Does the node hide addresses and versions from this machine (http.inside)? */
bool diagnosis_is_hidden(const struct json *status);
#define DIAGNOSIS_HIDDEN                                                            \
    "Addresses and versions are hidden from this machine. Run this command on the " \
    "node's machine, or add this machine's address to http.inside there."

/* Requests /status. If it shows a cause that will last, prints the cause, what to do and `outcome`
 * on err, and returns true. Otherwise prints nothing and returns false. */
bool diagnosis_print(struct admin *admin, const char *outcome);
/* Call it after a change. Names on err the nodes that may still show what the change took away. */
void diagnosis_print_stale(struct admin *admin);
/* Returns the member of that name in a status, or NULL. `status` may be NULL. */
const struct json *diagnosis_member(const struct json *status, struct slice name);

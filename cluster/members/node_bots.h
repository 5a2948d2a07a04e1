/* Adds and removes bots in data format 2 (chat/bots.h), and converts their list to accounts for
 * format 3. The leader computes the new list. Its log takes no commands meanwhile (node_change.h),
 * so nothing else can change the list.
 */
#pragma once
#include "base/buf.h"
#include "cluster/requests.h"

struct node;

/* Does the cluster's data format have a list of bots? If not, fills in a rejection. */
bool node_bots_known(const struct node *node, struct change_response *response);
/* May the leader make this change? If not, fills in a rejection. */
bool node_bots_may(const struct node *node, const struct change_request *request,
                   struct change_response *response);
/* Appends the new list to `out`. Only after node_bots_may has returned true. */
void node_bots_entry(const struct node *node, const struct change_request *request,
                     struct buf *out);
/* Appends a batch of commands that makes an account of each bot in the list. */
void node_bots_conversion(const struct node *node, int64_t at_ms, struct buf *out);
/* Is the list as the request wants it? */
bool node_bots_is_so(const struct node *node, const struct change_request *request);

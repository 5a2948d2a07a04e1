/* Lists what a rescue could not bring back (cluster/node.h), for the operator. Each item is one
 * act, with all that is needed to repeat it, but without secrets such as the values of settings.
 * For the domain thread.
 */
#pragma once
#include "base/buf.h"

struct chat;
struct node;

enum { LEFTOVERS_PAGE = 100 };

/* Appends the members "left" and "next" of a JSON object. `from` counts acts, from 0. Call
 * node_rescue_prepare first. */
void leftovers_add_page(struct buf *out, const struct node *node, const struct chat *chat,
                        size_t from);

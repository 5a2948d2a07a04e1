/* Keeps threads read after their markers are evicted (store/read_markers.h).
 *
 * A marker_of_threads says that in a whole range of threads, all replies below its position are
 * read. For an evicted marker, this module raises the widest range in which that is true. So one
 * marker replaces thousands, and an unread reply only makes the ranges around it narrower.
 *
 * Each such marker is true by itself, and stays true. A node that lacks some markers chooses
 * narrower ranges. So nodes need not agree, and gossip may arrive in any order. Pure.
 */
#pragma once
#include "projections/inbox.h"
#include "store/read_markers.h"

/* Call it before others see the table. It works for a few people at a time, and a marker waits
 * until the projections have reached its position. */
void read_threads_keep(struct read_markers *markers, const struct projections *projections,
                       const struct accounts *accounts);

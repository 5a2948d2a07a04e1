/* Reads the projection of threads. Pure. */
#pragma once
#include "projections/projections.h"

/* Would the next reply to this message concern the person? Uses only the message's head. */
bool threads_is_followed(const struct projections *projections, const struct sender_id *id,
                         const struct event *first);

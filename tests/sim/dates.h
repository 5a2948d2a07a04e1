/* Wrong dates: the clocks of one computer or of all are far ahead or behind, and then right again.
 * They come on top of the other faults. */
#pragma once
#include "simulation.h"

/* Sometimes begins a wrong date. */
void dates_begin(struct simulation *simulation);
void dates_repair(struct simulation *simulation);
/* For a cluster at rest. Complains if its time does not recover, or has ever followed a clock into
 * the past. */
void dates_check(struct simulation *simulation);

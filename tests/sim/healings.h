/* Counts the healings of simulated nodes, and interrupts some with a kill or a power loss. */
#pragma once
#include "computer.h"

const char *healings_words(enum healing_cause cause);
/* Call it in the computer's process, after each turn. */
void healings_turn(struct computer *computer);
/* Call it before the running process syncs `fd`. May close it and end the process. */
void healings_sync(int fd);

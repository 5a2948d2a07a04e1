/* Counts the runs in which the chat stood still for a waiting node, although no older disk was ever
 * used. That is the price of not trusting a timer. */
#pragma once

struct computer;

#define WAIT_TABLE(X)                                                              \
    X(WAIT_MOVED, "it had a new address")                                          \
    X(WAIT_NO_PULSE, "it or a voter had just joined or healed, or had lost PULSE") \
    X(WAIT_APART, "it had gone on without the voters that were left")              \
    X(WAIT_OTHER, "an absent voter had reported the newest log")

#define WAIT_ENUM(name, words) name,
enum wait_kind { WAIT_TABLE(WAIT_ENUM) WAIT_KINDS };
#undef WAIT_ENUM

const char *waits_words(enum wait_kind kind);
/* Call it in the computer's process, after each turn. */
void waits_turn(const struct computer *computer);

/* Mistakes in what the simulation replaces: clients, pages, the disk, and the threads around the
 * node. The checker must find each of them: test_mutations.c. Mistakes in the program itself are
 * rows of tests/mutations/data.txt. */
#pragma once

#define MISTAKE_TABLE(X)                                                          \
    X(ACK_BEFORE_FLUSH, "the log reports a write before it is on disk")           \
    X(FORGETS_TAIL, "the log loses its last entries, and nobody notices")         \
    X(STORE_AHEAD, "the store records a later entry than its events have")        \
    X(GAP_NOT_TOLD, "pages do not get events that were fetched from other nodes") \
    X(BACKFILL_STOPS, "a node with missing events serves pages")                  \
    X(STALE_RECONNECT, "a page moves to a node that is behind it")                \
    X(SLOW_PAGE_LOSES, "events are dropped if a page is slow")                    \
    X(NEW_ID_WHEN_REFUSED, "a refused command is sent again under a new id")      \
    X(GOES_ON_AFTER_UNKNOWN, "a client sends its next command while one is undecided")

#define MISTAKE_ENUM(name, words) name,
enum mistake { NO_MISTAKE, MISTAKE_TABLE(MISTAKE_ENUM) MISTAKES };
#undef MISTAKE_ENUM

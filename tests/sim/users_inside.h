/* What users.c (clients) and pages.c share. */
#pragma once
#include "users.h"

/* Two commands may be sent under one id. The second is a message by somebody else. It has this bit
 * in its id for the checker. */
#define OTHER_MESSAGE (UINT64_C(1) << 63)
enum { OTHERS = 2000 }; /* the first client who uses the ids of others */

struct deed { /* what a command does */
    uint64_t id;
    enum checker_kind kind;
    unsigned room, emoji;
    uint64_t about;
};

struct client {
    struct users *users;
    unsigned index, name, room, place;
    uint64_t sequence;
    struct deed deed;
    unsigned tries, unsettled; /* tries of this id, and those that were not refused */
    uint64_t attempt;          /* the one that it waits for; 0: none */
    bool is_waiting, needs_proof;
};

enum { SLOW_MAX = 8 }; /* events that wait for a slow page */

struct page {
    struct users *users;
    unsigned index, room, client; /* its own client */
    struct computer *computer;    /* NULL: it looks for one */
    bool is_mounted, is_behind, is_trying, is_slow;
    uint64_t seen; /* the last number that it has shown, or that its client was acknowledged */
    uint64_t held_since_ms;
    unsigned misses;
    uint64_t epoch; /* changes when it mounts or leaves */
    struct checker_line queue[SLOW_MAX];
    size_t queued;
};

enum { HEARD_MAX = 16 };

struct heard { /* the newest acknowledged messages of a room, and their authors */
    uint64_t numbers[HEARD_MAX];
    unsigned clients[HEARD_MAX];
    size_t count; /* all that were put into the ring */
};

struct users {
    struct simulation *simulation;
    struct heard heard[ROOMS];
    bool is_crowd; /* they react to one message of each room most of the time */
    struct users_options options;
    struct attempt *attempts;
    size_t attempts_count, attempts_size;
    size_t settled; /* all attempts before this one are answered */
    struct client *clients;
    struct page *pages;
    unsigned left, names;
    bool is_finishing;
    uint64_t leaderless_ms[COMPUTERS_MAX]; /* since when a node knows no leader; 0: it does */
};

struct soon {
    struct event_due event;
    struct users *users;
    void (*what)(struct users *users, const struct soon *soon);
    uint64_t a, b;
    struct command_response response;
};

struct soon *users_later(struct users *users, uint64_t in_ms,
                         void (*what)(struct users *, const struct soon *), uint64_t a, uint64_t b);
/* Another member than this one. */
unsigned users_another(struct users *users, unsigned place);
void users_check_waits(struct users *users);

void pages_start(struct users *users);
/* A client's own page knows what the client was acknowledged. */
void pages_acknowledged(struct users *users, unsigned client, uint64_t number);
void pages_node_ended(struct users *users, const struct computer *computer);
bool pages_are_done(const struct users *users);

/* The sidebar's part of an overview: the rooms and the state of the nodes.
 *
 * A web thread makes it once for each new overview and gives it to all its pages, which may be
 * thousands. A sidebar adds what depends on its own room. It keeps the lists, and so the overview,
 * until it gets the next ones.
 *
 * One thread.
 */
#pragma once
#include "base/arena.h"
#include "base/words.h"
#include "pages/overview.h"

enum { ROOM_MARK = 10, LISTS_PEOPLE_SLOTS = 2 * 2048 };
static_assert(LISTS_PEOPLE_SLOTS >= 2 * OVERVIEW_PEOPLE_MAX, "a search must find a free slot");

struct sidebar_room {
    struct slice name, path;
    struct slice current; /* "page" for the open room, else empty */
    struct slice mark;    /* a class for readers' private styles: "r-" and 8 hex digits */
    struct room_key key;  /* for read markers */
    uint64_t messages;    /* number of messages in the room */
    uint64_t last_number;
    const struct overview_room *listed; /* NULL if it is not in the overview */
};

struct node_words {
    struct slice nodes_up;              /* "3 of 3 nodes" */
    struct slice leader;                /* "leader is tea-3" */
    struct slice reading_only, lagging; /* texts of two strips, or empty */
};

struct lists {
    unsigned references;
    struct shared *bytes; /* the overview, with a reference */
    const struct overview *overview;
    struct arena arena;
    struct sidebar_room rooms[LIST_ROOMS_MAX]; /* newest activity first */
    uint8_t by_name[LIST_ROOMS_MAX];           /* their places, in the order of the names */
    size_t rooms_count;                        /* 0 in a cluster with accounts */
    struct slice dot;                          /* class: "dot", "dot warn", "dot down" */
    struct node_words words[LANGUAGES_MAX];    /* see lists_words */
    uint64_t hash; /* of what a page beside a room shows, except people; see lists_alike */
    uint16_t people[LISTS_PEOPLE_SLOTS]; /* hash table: 1 + index of a room's first person */
};

struct people { /* of one room, as the overview lists them */
    const struct overview_person *at;
    size_t count;
};

/* Returns one reference. Takes its own reference to the overview. */
struct lists *lists_new(struct shared *overview);
struct lists *lists_ref(struct lists *lists);
void lists_unref(struct lists *lists); /* accepts NULL */

/* Makes the texts when the first page in this language needs them. */
struct node_words lists_words(struct lists *lists, uint8_t language);
struct people lists_people(const struct lists *lists, struct slice room);
bool lists_people_alike(const struct lists *some, const struct lists *others, struct slice room);
/* Would a page show the same of both beside this room? `before` may be NULL. */
bool lists_alike(const struct lists *before, const struct lists *now, struct slice room);

/* The order of names in all lists. Case and accents only decide between names that are alike. */
int room_names_compare(struct slice a, struct slice b);

/* Sets name, path, mark and key. `mark` must have room for ROOM_MARK characters and a 0. */
void sidebar_room_name(struct sidebar_room *room, struct slice name, struct slice path, char *mark);

/* Adds links to the same path on other nodes that serve pages, if they have their own addresses:
 * " Or go on at <a>tea-1</a> or <a>tea-3</a>." */
void side_add_elsewhere(struct buf *out, const struct overview *overview, struct slice path,
                        uint8_t language);
/* Adds a room's path, "/lobby". */
void side_add_path(struct buf *out, struct slice room);

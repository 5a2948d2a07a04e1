/* A light simulation for the projections: a small company, and three replicas of its history.
 *
 * A replica has a real chat, event store, projections and checkpoint. But a plain list of events
 * takes the place of raft and the network, so thousands of seeds take a minute. company.c decides
 * what people do, replicas.c what happens to the replicas, and test_counts.c runs the seeds.
 */
#pragma once
#include "chat/chat.h"
#include "checker_counts.h"
#include "kind_counts.h"
#include "projections/summary.h"
#include "schedule.h"
#include "tour.h"

enum { PEOPLE = 5, REPLICAS = 3, COMPANY_EVENTS = 1024 };

#define COMPANY_FACT_TABLE(X)                                \
    X(FROM_CHECKPOINTS, "starts from a checkpoint")          \
    X(FOREIGN_CHECKPOINTS, "checkpoints of another history") \
    X(FETCHED_ERASED, "events fetched without a body")       \
    X(LISTS, "texts with a list of mentions")                \
    X(GROUPED, "people reached through a group")             \
    X(RESTORES, "restores")                                  \
    X(WIPES, "wipes")

#define COMPANY_FACT_ENUM(name, words) name,
enum company_fact { COMPANY_FACT_TABLE(COMPANY_FACT_ENUM) COMPANY_FACTS };
#undef COMPANY_FACT_ENUM

struct company_totals { /* of all seeds */
    uint64_t facts[COMPANY_FACTS];
    struct kind_counts applied;
    struct counted counted;
};

struct replica {
    char name[16], dir[96], checkpoint[128];
    struct chat chat;
    struct event_store *store;
    struct event_reader *reader;
    struct shared *unstored[COMPANY_EVENTS];
    size_t unstored_count;
    struct projections projections;
    struct summary summaries[PEOPLE];
    struct accounts *summarized; /* the table that the summaries know; one reference */
    bool has_summaries;
};

struct company {
    struct schedule chance; /* only for its draws and traces */
    struct replica replicas[REPLICAS], *leader;
    struct shared *log[COMPANY_EVENTS]; /* the events as they were written, or restored */
    uint64_t founded;                   /* number of the last event that set the company up */
    uint64_t commands;                  /* that were tried; each has its count as its id */
    uint64_t restored;                  /* number of the last event that came from a backup */
    uint32_t format;
    struct tour tour;
    struct oracle oracle;
    struct read_markers *markers; /* all replicas have the same */
    struct errmsg stale;          /* about the first wrong live summary or group; else empty */
    struct company_totals *totals;
};

/* ---- company.c ---- */

extern const char *const company_logins[PEOPLE];

struct sender_id company_id(unsigned person);
/* Enables accounts, and adds people and rooms. */
void company_found(struct company *company);
/* Somebody tries something, which the chat may reject. */
void company_act(struct company *company);
/* Takes the next step of the tour, if there are accounts. */
void company_tour(struct company *company);

/* ---- replicas.c ---- */

void replicas_open(struct company *company, const char *root);
void replicas_close(struct company *company);
/* Applies the command at the leader, unless that rejects it. */
void replicas_submit(struct company *company, struct command *command);
/* A replica makes some progress, or has a fault. */
void replicas_disturb(struct company *company);
/* Lets all catch up, and compares them with each other and the oracle. */
bool replicas_check(struct company *company, struct errmsg *errmsg);

/* ---- summaries.c ---- */

/* Call it when the projections have `changes`, or a marker has risen. `risen` may be NULL. */
void summaries_follow(struct company *company, struct replica *replica, struct slice changes,
                      const struct oracle_marker *risen);
void summaries_close(struct replica *replica);

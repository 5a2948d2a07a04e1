/* A whole simulated cluster: computers, the network between them, the people who use them, and what
 * checks what they saw. */
#pragma once
#include "checker_counts.h"
#include "computer.h"
#include "kind_counts.h"
#include "ledger.h"
#include "mutations.h"
#include "rescues.h"
#include "waits.h"

enum { HEARTBEAT_MS = 100, ELECTION_MS = 1000, ROOMS = 2, RATE_MS = 4000 };

/* Counters for rooms in a cluster with accounts. All but the first two count private rooms. */
#define ROOM_FACT_TABLE(X)                   \
    X(PUBLIC_ROOMS, "public ones created")   \
    X(PUBLIC_MESSAGES, "public messages")    \
    X(PRIVATE_ROOMS, "private ones created") \
    X(PRIVATE_MESSAGES, "private messages")  \
    X(DIRECT_ROOMS, "direct conversations")  \
    X(DIRECT_MESSAGES, "direct messages")    \
    X(TITLES, "titles")                      \
    X(ARCHIVINGS, "archived or reopened")    \
    X(ADDITIONS, "additions")                \
    X(REMOVALS, "removals")                  \
    X(LEAVINGS, "left")                      \
    X(RACES, "lost the race with a removal") \
    X(SHUT_OUT, "rejected after a removal")

#define ROOM_FACT_ENUM(name, words) name,
enum room_fact { ROOM_FACT_TABLE(ROOM_FACT_ENUM) ROOM_FACTS };
#undef ROOM_FACT_ENUM

#define FILE_FACT_TABLE(X)                                   \
    X(FILES_ACKNOWLEDGED, "acknowledged")                    \
    X(FILES_LARGE, "of several pieces")                      \
    X(FILES_REMOVED, "removed")                              \
    X(FILES_UNSENT, "never sent")                            \
    X(FILES_GONE, "uploaded anew")                           \
    X(FILES_IN_CHANGES, "checked at a change of the voters") \
    X(KILLS, "kills in a call")                              \
    X(CUTS, "power losses in a call")

#define FILE_FACT_ENUM(name, words) name,
enum file_fact { FILE_FACT_TABLE(FILE_FACT_ENUM) FILE_FACTS };
#undef FILE_FACT_ENUM

struct known_file;
struct twin;
struct users;

/* A request of the operator. It outlives the process that it was sent to. */
struct operator_request {
    struct change_request request; /* first */
    struct simulation *simulation;
    struct computer *at;
    struct operator_request *next;
};

struct simulation {
    struct schedule schedule;
    struct network network;
    struct computer computers[COMPUTERS_MAX];
    unsigned count, founders;
    char root[64];   /* the directory with those of the nodes */
    char peers[512]; /* the founders' setting */
    struct checker *checker;
    struct users *users;     /* may be NULL */
    struct oracle *oracle;   /* may be NULL */
    struct ledger *ledger;   /* may be NULL */
    struct rescues *rescues; /* may be NULL */
    struct twin *twin;       /* twins.h; may be NULL */
    struct operator_request *asked;
    struct known_file *files; /* checker_files.h */
    enum mistake mistake;
    bool is_rough;           /* nodes may promise more than they can hold */
    bool uses_names;         /* nodes know each other by host names, so that addresses may change */
    bool is_blind;           /* leaders do not look for ids before they append a command */
    bool holds_migration;    /* leaders stay in an old data format: old_data.h */
    uint32_t oldest_reads;   /* the newest format of a member with an earlier release, or 0 */
    bool is_lost;            /* at some time all data is lost, and a backup is restored */
    bool has_accounts;       /* the operator enables accounts after some commands */
    bool has_files;          /* nodes run cluster/files/files.h */
    bool has_twins;          /* nodes listen on all addresses, and twins.h starts copies */
    bool seeks_forks;        /* see run.h */
    bool uses_go_on;         /* the operator ends waits with `livetea go-on` */
    bool has_bad_events;     /* some store has had a bad bit */
    int64_t uploads_from_ms; /* no upload began before this wall time; 0: clients upload nothing */
    int64_t passed_ms;       /* all wall clocks have jumped by this much */
    uint64_t format_ms;      /* when the operator may ask again for the newest data format */
    unsigned interruptions_left; /* kills and power losses in the middle of a healing */
    /* Settings, which may be changed before the first start */
    unsigned window;   /* ids that the chat remembers */
    unsigned keep_log; /* see struct node_options */
    uint64_t keep_log_bytes;
    unsigned rate;         /* commands of one sender in RATE_MS; 0: any number */
    unsigned lookup_ms;    /* between searching the store for a command and sending it */
    unsigned disk_ms;      /* for a write, unless something makes the disk slow */
    bool may_heal;         /* cluster.heal; off unless a test sets it */
    uint32_t boot_wait_ms; /* cluster.boot_wait; 0 unless a test sets it */
    /* What happened */
    char complaint[1100]; /* a node that exited for no good reason; empty: none */
    uint64_t kills, exits, elections, gaps, searched_again, found, changes, rejoined, outlooks,
        backups, restored;
    uint64_t twins, twins_refused;    /* that were started, and that exited with 3 */
    uint64_t go_ons, go_ons_in_doubt; /* that a node has accepted, and that left members out */
    uint64_t wrong_dates;             /* that dates.h has begun */
    uint64_t links_used_up;           /* clients who came too late for an invitation */
    uint64_t locked_out;              /* messages of deactivated accounts that were rejected */
    uint64_t fetched_erased; /* events about accounts that nodes got without their bodies */
    uint64_t room_facts[ROOM_FACTS], file_facts[FILE_FACTS];
    uint64_t losses; /* faults that took data from a machine */
    uint64_t healed[HEALING_CAUSES], interrupted;
    bool exceptions[EXCEPTIONS], waits[WAIT_KINDS];
    bool has_older_disk; /* some computer has got an image or a copy */
    struct counted counted;
    struct kind_counts applied;
    uint64_t last_applied; /* the highest number that any node has applied */
    uint64_t acknowledged; /* the highest number that anybody was told */
    uint64_t wait_max_ms;  /* for an answer */
};

/* Makes the founders' computers, and starts nothing. */
void simulation_init(struct simulation *simulation, uint64_t seed, unsigned founders,
                     bool uses_names);
void simulation_close(struct simulation *simulation);
void simulation_run(struct simulation *simulation, uint64_t for_ms);
/* Fails the run. Only the first complaint is kept. */
__attribute__((format(printf, 2, 3))) void simulation_complain(struct simulation *simulation,
                                                               const char *format, ...);
/* Adds an empty computer, which asks to join. Returns its place. */
unsigned simulation_add(struct simulation *simulation);
/* Adds a computer at a new address, with the name, the settings and a disk image of this one. It
 * is off, and takes the place of an earlier clone that is off. Returns its place. */
unsigned simulation_clone(struct simulation *simulation, unsigned original);

/* The place of the leader in the highest term, or `count`. */
unsigned simulation_leader(struct simulation *simulation);
/* Is there a ready leader, and is every member up, and has stored everything? */
bool simulation_is_level(struct simulation *simulation);
/* Cuts all lines to and from a computer, or repairs them. */
void simulation_isolate(struct simulation *simulation, unsigned place, bool is_cut);

/* The ground truth of a random run: what was committed, and which disks have forgotten it.
 *
 * A node that commits another entry or applies another event in the same place has broken a
 * promise, and the run ends there. It fails, unless the ledger shows one of the exceptions below,
 * in which no design can keep that promise. The ledger decides that from the disks, the lines and
 * the settings. Each exception has a bug in tests/mutations/excuses.txt that it must not excuse.
 *
 * Three of them excuse only that numbers are used again, and no loss. The run then goes on, and the
 * rescue must bring the messages back (rescues.h).
 *
 * In a simulation without a ledger, these functions do nothing.
 */
#pragma once
#include "computer.h"
#include "remains.h"

#define EXCEPTION_TABLE(X)                                                                        \
    X(EVERY_COPY_LOST, "loss: no voter's disk had the entry any more")                            \
    X(LIKE_POWER_CUT, "fork: an image ended when its vouchers last heard it, and met no witness") \
    X(ONLY_VOTER, "fork: a copy of an only voter met no witness")                                 \
    X(GONE_ON, "fork: the operator ran go-on on an older disk, which heard no witness")           \
    X(KEPT_WITHOUT_HEALING, "kept: cluster.heal was off, so a forked node exited")                \
    X(KEPT_BY_STRANGER, "kept: a forked node had a new address, or was removed")                  \
    X(KEPT_FROM_BEGINNING, "kept: the two histories shared no event")                             \
    X(KEPT_WHILE_STOPPED, "kept: too few voters were left to heal a forked node")                 \
    X(FILE_DESTROYED, "loss: no voter's disk had a file any more")                                \
    X(EVENT_DESTROYED, "loss: every copy of an event had a bad bit")                              \
    X(MAJORITY_LOST, "stop: half of the voters or more had no usable data")                       \
    X(WAIT_UNANSWERED, "stop: a node waited for a lost voter, after a move or without healing")   \
    X(OLD_ONLY_VOTER, "stop: a stand-by knew that the only voter had an older disk")              \
    X(NEW_ADDRESS, "commands: a node had a new address, and lost data or had a clone")

#define EXCEPTION_ENUM(name, words) name,
enum exception { NO_EXCEPTION, EXCEPTION_TABLE(EXCEPTION_ENUM) EXCEPTIONS };
#undef EXCEPTION_ENUM

struct disk_mark { /* changes when a node takes part in raft */
    raft_term term;
    raft_id vote;
    raft_index last;
    raft_term last_term;
};

struct lapse { /* a computer runs on an older disk, and has not caught up since */
    bool is_open;
    bool is_image;
    bool is_only_voter;     /* according to that disk */
    bool has_led;           /* with that disk */
    bool is_whole;          /* that disk had all entries that were committed when it came back */
    bool has_taken_part;    /* its node has stored a term, a vote or an entry since */
    bool was_warned;        /* before that, its process learned that the disk is old */
    bool is_vouched;        /* it has looked like a power cut to a majority */
    bool may_be_known;      /* a stand-by has run since the first commit that the disk lacks */
    struct disk_mark mark;  /* of that disk */
    unsigned long_gone;     /* a bit for each computer that was long gone, according to that disk */
    uint64_t began_ms;      /* when its node first ran on that disk; 0: not yet */
    uint64_t committed;     /* the ledger's last index when the disk was replaced */
    uint64_t witnessed;     /* the newest index that a node within its reach had */
    uint64_t given_up_from; /* go-on has given up the entries from this index on; 0: none */
    uint64_t reached_ms[COMPUTERS_MAX]; /* since when it can reach each node; 0: it cannot */
};

struct machine { /* what the ledger has seen of one computer */
    struct remains remains;
    raft_index longest;   /* the highest index that its log has ever had */
    raft_index forgotten; /* `longest` when a fault last took its data */
    raft_index ran_until; /* the ledger's last index when its node last ran */
    bool is_outdated;     /* it has lost data, or a clone has passed it; until it has recovered */
    uint64_t life;        /* its last process */
    uint64_t started_ms;  /* when that process started */
    bool was_troubled;    /* that process has run while a fault could end it */
    uint64_t bad_line_ms[COMPUTERS_MAX]; /* when its node last had no good line to each computer */
};

struct ledger {
    struct machine machines[COMPUTERS_MAX];
    raft_id *admitted; /* all ids that a committed list has had */
    size_t admitted_count;
    uint64_t *bad_events; /* the numbers of the events that faults have damaged */
    size_t bad_events_count;
    uint8_t cluster[16];
    raft_term *terms; /* of the committed entries, by index; 0: unknown */
    uint64_t committed;
    struct checker_line *lines; /* the events */
    uint64_t *indexes;          /* of their entries */
    uint64_t events;
    raft_id voters[MEMBERS_MAX]; /* of the newest committed list */
    size_t voters_count;
    uint64_t voters_index;
    uint64_t lost_from; /* no voter has the entries from this index on; 0: none are lost */
    uint64_t forked_at; /* the committed entry that a node has replaced; 0: none */
    struct lapse lapses[COMPUTERS_MAX];
    enum exception excuse;        /* for the simulation's complaint */
    enum exception leader_excuse; /* why a leader lacks committed entries */
    raft_term lacking_term;       /* the newest term whose leader lacked them with an excuse */
    enum exception lacking_excuse;
    raft_term led[COMPUTERS_MAX]; /* the last term in which each computer was elected */
    raft_term split_term;         /* a term with two elections; 0: none */
    enum exception split_excuse;  /* why its second election was possible */
};

const char *exception_words(enum exception exception);
static inline bool exception_needs_rescue(enum exception exception)
{
    return exception == LIKE_POWER_CUT || exception == ONLY_VOTER || exception == GONE_ON;
}
static inline bool exception_keeps_messages(enum exception exception)
{
    return exception >= KEPT_WITHOUT_HEALING && exception <= KEPT_WHILE_STOPPED;
}

void ledger_close(struct ledger *ledger);
/* A restored backup has the events, but begins a new log. */
void ledger_new_cluster(struct simulation *simulation);

/* Call these in the computer's process: after each turn, and after each new line. */
void ledger_turn(struct computer *computer);
void ledger_event(struct computer *computer, const struct event *event);

/* The computer's disk was emptied or damaged. */
void ledger_lost(struct computer *computer);
/* The computer has got its copy back. */
void ledger_put_back(struct computer *computer);
/* The operator has ended the doubt of the computer's node. */
void ledger_go_on(const struct computer *computer);
/* A fault has damaged a copy of this event. */
void ledger_bad_event(struct simulation *simulation, uint64_t number);
/* Has any committed list of members had this id? */
bool ledger_has_admitted(const struct ledger *ledger, raft_id id);
/* Is its data neither lost, nor a copy that its node has rightly refused? */
bool ledger_may_use_data(const struct computer *computer);
/* Has it lost data, or has a clone passed it, and has it not recovered since? */
bool ledger_is_outdated(const struct computer *computer);
/* Can a fault explain that its process exits with an error? True without a ledger. */
bool ledger_may_fail(const struct computer *computer);
/* Returns the last committed entry that its disk has. */
uint64_t ledger_held(const struct computer *computer);
/* Does the disk of its clone, running or not, have committed entries that it lacks? */
bool ledger_is_behind_clone(const struct computer *original);

/* Call it before a complaint that a node did not know of this acknowledged event. */
void ledger_missed(struct simulation *simulation, uint64_t number);
/* Call it before a complaint that a leader without all committed entries would explain. */
void ledger_blame_leader(struct simulation *simulation);
/* Call it before a complaint that two elections in one term would explain. */
void ledger_blame_split(struct simulation *simulation);
/* Ends the run if the nodes have settled on a new cluster. No event may ever show that loss,
 * because clients cannot write there without their accounts. */
void ledger_check_leader(struct simulation *simulation);
/* The cluster has not recovered. Returns why it could not, or NO_EXCEPTION. */
enum exception ledger_why_stuck(struct simulation *simulation);
/* Have faults taken the data of so many voters that too few are left to heal the forked ones? */
bool ledger_lacks_healers(const struct simulation *simulation);
/* The run is over. Returns the exception that excuses its complaint, its stop or a lost event. */
enum exception ledger_judge(struct simulation *simulation, bool is_finished);

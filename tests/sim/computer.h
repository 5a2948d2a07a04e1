/* A simulated computer with a real node on it.
 *
 * The node is cluster/node.c with everything below it, an event store and a data directory.
 * computer.c, computer_files.c and commands.c do what the threads of src/app do around it.
 */
#pragma once
#include "checker.h"
#include "cluster/files/files.h"
#include "cluster/node.h"
#include "cluster/recovery/healing.h"
#include "directory.h"
#include "file_disk.h"
#include "network.h"
#include "projections/projections.h"
#include "raft_disk.h"

#define SIMULATED_SECRET "a secret that all of them know"
enum { FILES_MIN_FREE = 500 * 1024 * 1024 };

struct simulation;
struct taken; /* a command that the node has not answered yet */

struct computer {
    struct process process; /* first */
    struct simulation *simulation;
    unsigned place;
    char name[16], address[32];
    char path[200]; /* of the data directory */
    struct raft_disk disk;
    struct file_disk file_disk;
    struct directory_copy copy;
    unsigned boots;     /* how often it has lost power */
    unsigned restarts;  /* of its node inside a process */
    raft_id lost_id;    /* a fault has made this member's data in the directory useless; or 0 */
    bool is_clone;      /* it has another computer's name, and nobody tends it */
    bool has_moved;     /* some member, or its own disk, may not know its new address yet */
    bool had_bad_event; /* at any time, so its images may have one, too */
    bool is_odd;        /* somebody has touched its directory */
    int exit_code;      /* of the last process: -1 if it was killed */
    char last_words[1024];
    int64_t date_wrong_ms; /* the part of process.clock_wrong_ms that dates.c has added */

    unsigned told[CLUSTER_OTHER_HISTORY + 1];        /* cluster events by kind */
    char heir[NODE_NAME_MAX + 1];                    /* who last took over leadership from it */
    enum healing_step healing_steps[HEALING_CAUSES]; /* the last ones that it has reported */
    uint64_t healing_lives[HEALING_CAUSES];          /* the process that reported each */

    /* Settings for the next start */
    bool is_member;    /* a voter, as far as the simulation knows */
    bool is_listed;    /* a member, with a vote or without */
    bool is_wanted;    /* it should run, and be a voter */
    bool is_misplaced; /* the leader lists it at another address */
    bool has_voted;    /* the operator has seen it as a voter */
    bool is_dismissed; /* the operator has asked to remove it */
    uint64_t ask_ms;   /* when the operator may ask again to make it one */
    uint64_t away_ms;  /* until then the operator leaves it off */
    bool joins;        /* with cluster.join instead of peers */
    char peers[512];   /* empty: the right ones */
    char join[512];
    unsigned store_ms; /* until events are in the store */
    bool is_store_stuck;
    uint64_t free_bytes; /* on its disk */
    bool is_over_quota;  /* no file can grow, whatever free_bytes says */

    /* All events that this node has applied, as the checker compares them */
    struct checker_line *lines;
    size_t lines_size;
    uint64_t applied; /* number of the last one */
    uint64_t durable; /* number of the last one in the store */

    struct slice saved_markers;     /* records that each start loads, as from the file `reads` */
    struct projections projections; /* computer_counts.h; each start replaces them */

    /* The process's */
    struct data_dir dir;
    char boot_id[40];
    char saved_date[64]; /* what this process last wrote to TRUSTED_DATE_FILE */
    struct chat chat;
    struct event_store *store;
    struct event_reader *reader;
    struct read_markers *markers;
    struct node *node;
    struct files *files; /* NULL in a simulation without files */
    struct files_view files_view;
    struct files_status files_status;
    struct shared **unstored; /* events that are not in the store yet */
    size_t unstored_count, unstored_size;
    uint64_t entry;     /* index of the last entry */
    uint64_t marked;    /* node_raft_durable that the store has */
    uint64_t committed; /* raft's commit index */
    bool is_storing, is_in_entry, is_removed, is_stopping;
    bool must_end;                            /* otherwise a node that has stopped starts again */
    struct taken *responded, **answered_last; /* in this entry */
};

void computer_init(struct computer *computer, struct simulation *simulation, unsigned place);
void computer_free(struct computer *computer);
/* Returns false if the process exits at once. */
bool computer_start(struct computer *computer);
/* Kills the process. After a power loss the others learn nothing of it, and the next process sees
 * another boot id. */
void computer_kill(struct computer *computer, bool is_power_loss);
/* As SIGTERM. */
void computer_stop(struct computer *computer);
/* Deletes everything on the disk of a computer that is off. */
void computer_empty(struct computer *computer);
/* Notes that a fault has made its directory useless. */
void computer_lose_data(struct computer *computer);
/* Copies the directory; see directory.h. */
void computer_save(struct computer *computer, bool is_image);
/* Replaces the directory of a computer that is off by that copy. An image needs a boot. */
void computer_put_back(struct computer *computer);
/* Cuts the power, and gives the computer another address, also in cluster.advertise. */
void computer_move(struct computer *computer);
void computer_fill_disk(struct computer *computer, bool is_full);
/* Reads the whole event store, for the checker. */
void computer_tell_history(struct computer *computer);
/* Lets a store that was stuck go on. */
void computer_store(struct computer *computer);

/* Runs in the computer's process, if it is up. */
bool computer_run(struct computer *computer, void (*what)(void *argument), void *argument);
/* False if it is down. */
bool computer_status(struct computer *computer, struct cluster_status *status);

/* ---- computer_files.c ---- */

/* These are for the computer's process. */
void computer_start_files(struct computer *computer);
/* Passes on the node's view, if it has changed. */
void computer_tell_files(struct computer *computer);
void computer_on_file_link(void *owner, uint64_t id, struct link *link);
void computer_request(struct computer *computer, struct file_request *request);
void computer_stop_files(struct computer *computer);

/* The process has ended. */
void computer_end_files(struct computer *computer, bool is_power_loss);
/* Ends the minutes that the collector waits between two passes. */
void computer_hurry_collector(struct computer *computer);
/* Does the node say that it has the files of all its events? */
bool computer_has_all_files(const struct computer *computer);

/* ---- commands.c ---- */

/* Sends a command to the node. The answer goes to users_answered with `attempt`. Copies the
 * texts. */
void computer_take(struct computer *computer, const struct command *command, uint64_t attempt);
/* The node has applied an entry: sends the answers that waited for its events. */
void computer_answer(struct computer *computer);

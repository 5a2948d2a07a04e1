/* Tells a power cut from an old disk image while a voter is absent (node_doubt.h).
 *
 * A node's pulse is a counter on its disk. It rises every PULSE_MS while the node has a leader and
 * is not in doubt, also in an idle chat. The node announces only a pulse that is on disk, and the
 * others store the highest one. After a boot, the node compares its pulse with what they recall. No
 * clocks are compared.
 *
 * A node in doubt neither raises nor announces its pulse, or an image would make its own evidence.
 * Afterwards it continues from the highest pulse that anybody recalls.
 *
 * The file also names the members that are left out: the chat went on without them, and their
 * disks may have messages that it lacks. Nodes pass that on, until the member has caught up.
 *
 *   PULSE   cluster 16 | raft id u64 | pulse u64 | wall clock ms u64
 *           | for each member: raft id u64, pulse u64, heard at u64, left out at ms u64
 *           | CRC-32C u32
 *   frame   pulse u64, 0 in doubt | your pulse u64
 *           | left out u8, then for each: raft id u64, at ms u64
 *
 * A file that is missing, damaged or another member's counts as zeros, which prove nothing. A
 * single server writes none.
 */
#pragma once
#include "cluster/gossip/heartbeat.h"
#include "cluster/net/rpc.h"

struct node;
struct pulse_write;

enum { PULSE_MS = 10 * 1000, PULSE_SLACK = 6 };

struct peer_pulse {
    uint64_t id;
    uint64_t pulse;         /* the highest that it has announced; 0: none */
    uint64_t heard_at;      /* our pulse when we last heard it */
    int64_t left_out_at_ms; /* wall clock; 0: it is not left out */
    uint64_t recalled;      /* our pulse, according to it; not in the file */
    bool has_told;          /* `recalled` is known */
    uint64_t saved;         /* `pulse` at the last write of the file */
};

struct pulses {        /* only node_pulse.c changes it */
    uint64_t own;      /* on disk */
    int64_t own_at_ms; /* wall clock when `own` rose; only for people */
    struct peer_pulse peers[2 * MEMBERS_MAX];
    size_t count;
    struct pulse_write *write;            /* under way; or NULL */
    bool must_save;                       /* before the next rise */
    bool is_left_out;                     /* another node has said that; until it is up to date */
    uint64_t risen_ms, saved_ms, sent_ms; /* clock_ms */
};

enum pulse_verdict {
    PULSE_NO_EVIDENCE, /* this node went on without the other, which cannot know how far */
    PULSE_VOUCHES,     /* this disk ends at most PULSE_SLACK after the other last heard it */
    PULSE_KNOWS_MORE   /* the other heard this node after this disk ends */
};

void node_pulse_start(struct node *node);
void node_pulse_tick(struct node *node, uint64_t now_ms, bool is_waiting);
void node_pulse_close(struct node *node);
int node_on_pulse(struct node *node, const struct rpc_frame *frame, bool is_waiting);

/* Until data from before format 7 has migrated, a member that recalls no pulse vouches. */
enum pulse_verdict node_pulse_verdict(const struct node *node, const struct neighbour *other);
/* Is this member left out, or had it been silent for more than PULSE_SLACK when this disk ends? */
bool node_is_long_gone(const struct node *node, uint64_t id);

void node_leave_out(struct node *node, uint64_t id);
/* Returns the wall clock at which the chat went on without this member, or 0. */
int64_t node_left_out_at(const struct node *node, uint64_t id);

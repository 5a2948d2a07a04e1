/* Exchanges read markers between nodes (store/read_markers.h).
 *
 *   news        Each node sends the markers that its own readers raise to all other nodes, about
 *               once a second. Nobody passes them on. If a node dies, its readers may lose the
 *               last two seconds.
 *   comparing   News get lost when a link breaks or a node is away. So each node also compares its
 *               table with every other node's: when their link comes up, and every
 *               MARKER_SYNC_COMPARE_MS. It sends the digests of its buckets. The other node
 *               responds with the buckets that differ, at most READ_FRAME_MAX bytes and the rest of
 *               a bucket at a time, and the question goes on from there.
 *
 * A new or replaced node gets the whole table in this way, and two nodes that cannot reach each
 * other get each other's news through a third.
 *
 * A node that the chat went on without may have markers of a lost history, which would make new
 * messages count as read or delivered. So its answers are empty, and count as empty, until its log
 * has reached the chat's terms. If it has such a history, it drops its table
 * (recovery/node_fork.h).
 *
 * There is one question to a node at a time, and the next one waits for the response. So markers
 * never pile up in front of heartbeats and messages.
 *
 *   question   first bucket u32 | digest u64 of each bucket from there on
 *   answer     bucket to go on from u32: READ_BUCKETS = all are compared, MARKER_SYNC_NEWS =
 *              these are news | records (store/read_markers.h)
 *
 * A person's bucket is the first two bytes of the id, little-endian, modulo READ_BUCKETS. A digest
 * is the sum of the 64-bit FNV-1a hashes of the bucket's records.
 *
 * The marker_sync functions do no I/O. For the domain thread.
 */
#pragma once
#include "store/read_markers.h"

enum {
    MARKER_SYNC_NEWS = 0xffffff,
    MARKER_SYNC_NEWS_MS = 1000,
    MARKER_SYNC_COMPARE_MS = 30 * 1000,
    MARKER_SYNC_TRIES = 6,
    MARKER_SYNC_RESPONSE_MS = 5000 /* after this time a response counts as lost */
};

struct marker_sync_peer { /* another node; zeros when the link to it comes up */
    uint32_t next;        /* first bucket of the next question */
    uint64_t due_ms;      /* when to ask; clock_ms */
    unsigned unanswered;  /* questions in a row */
    bool is_settled;      /* a comparison has ended, or MARKER_SYNC_TRIES responses were lost */
};

/* Appends a question if one is due. */
bool marker_sync_ask(struct marker_sync_peer *peer, const struct read_markers *markers,
                     uint64_t now_ms, struct buf *out);
/* Appends the response. Returns 0 or ERR_FORMAT. */
int marker_sync_respond(const struct read_markers *markers, struct slice question, struct buf *out);
/* Takes a response or news. Returns 0 or ERR_FORMAT. */
int marker_sync_receive(struct marker_sync_peer *peer, struct read_markers *markers,
                        struct slice body, uint64_t now_ms);

/* ---- calls from the node ---- */

struct node;
struct rpc_frame;

void node_markers_tick(struct node *node, uint64_t now_ms);
/* Has this node got the tables of all nodes that respond? */
bool node_has_markers(const struct node *node);
/* Our link to `peer` is up. Messages may have been lost, so begin again. */
void node_markers_linked(struct node *node, uint64_t peer);
int node_on_markers_ask(struct node *node, const struct rpc_frame *frame);
int node_on_markers(struct node *node, const struct rpc_frame *frame);

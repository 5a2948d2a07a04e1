/* A simulated network.
 *
 * A computer has an address and at most one process. TCP keeps its promises: bytes arrive complete
 * and in order, or the connection ends. So faults show as they do to a program:
 *
 *   slow       each piece of a stream takes a while; a lost one is sent again after 200 ms
 *   cut        pieces wait until the line is back. After TIMEOUT_MS both ends learn that the
 *              connection has ended
 *   half sent  a write may arrive in several pieces, and a line may be cut between them
 *   ended      the kernel of a killed process closes its connections; after a power loss none does
 *   paused     a process that does not read: up to SOCKET_BYTES wait for it, then its peer waits
 *
 * The program under test is linked with sockets.c instead of libuv's functions, so nothing here can
 * reach a real network.
 */
#pragma once
#include "process.h"

enum { COMPUTERS_MAX = 8 };
enum { TWIN_PLACE = COMPUTERS_MAX, PLACES }; /* no address leads to a twin (twins.h) */
#define SUBNET 0x0a000000u                   /* 10.0.0.0 */

struct line { /* from one computer to another */
    bool is_cut;
    uint64_t cuts;       /* how often it was cut */
    unsigned latency_ms; /* and up to `jitter_ms` more */
    unsigned jitter_ms;
    unsigned loss_percent;
};

struct socket;

struct network {
    struct schedule *schedule;
    struct process *processes[PLACES];
    unsigned count;
    struct line lines[PLACES][PLACES]; /* from, to */
    struct socket *sockets;
    uint64_t sockets_made;
    unsigned moves[PLACES]; /* how often it got another address */
    unsigned lookup_ms;     /* until a name is found */
};

void network_init(struct network *network, struct schedule *schedule);
uint32_t network_address(const struct network *network, unsigned computer);
/* There is one at a time. */
struct network *network_simulated(void);
void network_close(struct network *network);
/* The n-th computer has the name tea-N.example, from 1, and the address 10.0.M.N after M moves. */
void network_add(struct network *network, struct process *process);
void network_cut(struct network *network, unsigned from, unsigned to, bool is_cut);
/* Ends all connections between two computers at once, as a firewall may. */
void network_break(struct network *network, unsigned a, unsigned b);
/* Closes the connections of a process that has ended. After a power loss its peers learn nothing
 * of it. */
void network_process_ended(struct network *network, const struct process *process,
                           bool is_power_loss);

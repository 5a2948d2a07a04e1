#include "waits.h"

#include "base/clock.h"
#include "cluster/node_state.h"
#include "simulation.h"

enum {
    CONNECTED_MS = 2500, /* until nodes have exchanged their pulses and lists */
    ABSENT_MS = 5500     /* until a node has stopped trying to reach another, and could go on */
};

const char *waits_words(enum wait_kind kind)
{
#define WAIT_WORDS(name, words) [name] = (words),
    static const char *const names[] = {WAIT_TABLE(WAIT_WORDS)};
#undef WAIT_WORDS
    return names[kind];
}

/* Would a timer have let it go on with a majority? */
static bool is_overdue(const struct node *node)
{
    size_t voters = 1, up = 1, awaited = 0;
    uint64_t booted_ms = node->doubt.file.booted_ms;
    if (booted_ms == 0 || clock_ms() < booted_ms + node->options.boot_wait_ms + CONNECTED_MS)
        return false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool is_voter = node_votes(node, other->id);
        if (node_awaits(node, other) && clock_ms() - other->heard_ms < ABSENT_MS) return false;
        awaited += node_awaits(node, other);
        voters += is_voter;
        up += is_voter && neighbour_is_up(other) && other->last.uptime_ms >= CONNECTED_MS;
    }
    return awaited > 0 && node_votes(node, node->id) && 2 * up > voters;
}

/* Returns WAIT_KINDS while a voter's pulse is on its way. */
static enum wait_kind kind_of(const struct node *node)
{
    enum wait_kind kind = WAIT_OTHER;
    const char *address = node->doubt.file.address;
    if (address[0] != '\0' && strcmp(address, node->options.advertise) != 0) return WAIT_MOVED;
    for (size_t i = 0; i < node->pulses.count; i++) {
        const struct peer_pulse *peer = &node->pulses.peers[i];
        const struct neighbour *other = heartbeats_know(&node->heartbeats, peer->id);
        if (other == NULL || !neighbour_is_up(other) || !node_votes(node, peer->id)) continue;
        if (!peer->has_told) return WAIT_KINDS;
        if (node->pulses.own == 0 || peer->recalled == 0) return WAIT_NO_PULSE;
        if (node->pulses.own > peer->recalled + PULSE_SLACK) kind = WAIT_APART;
    }
    return kind;
}

void waits_turn(const struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    const struct node *node = computer->node;
    if (simulation->has_older_disk || node == NULL || !node->raft_is_open) return;
    if (!is_overdue(node) || simulation_leader(simulation) < simulation->count) return;
    enum wait_kind kind = kind_of(node);
    if (kind == WAIT_KINDS || simulation->waits[kind]) return;
    trace(&simulation->schedule, "---- %s waits: %s", computer->name, waits_words(kind));
    simulation->waits[kind] = true;
}

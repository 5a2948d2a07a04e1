#include "cluster/health/node_disk.h"

#include <assert.h>
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/node_state.h"

enum { READY_SLACK = 256 };        /* entries that a ready node may fall behind before it is not */
enum { SLOW_LOG_MS = 600 * 1000 }; /* between two log lines about a slow disk */

/* ---- readiness ---- */

bool node_is_up_to_date(const struct node *node, uint64_t slack)
{
    const struct guard *guard = &node->guard;
    bool has_leader = node->raft_is_open && node->leadership.leader != 0;
    if (!has_leader || guard_is_unfit(guard) || node_is_superseded(node)) return false;
    if (node_leads(node)) return guard->view.takes_commands;
    return guard->leader_commit > 0 && fsm_decided(&node->fsm) + slack >= guard->leader_commit;
}

bool node_is_ready(const struct node *node)
{
    return node->fitness.readiness == READY;
}

bool node_has_been_ready(const struct node *node)
{
    return node->fitness.readiness != NOT_YET_READY;
}

static void set_readiness(struct node *node, enum readiness readiness)
{
    enum readiness *now = &node->fitness.readiness;
    assert(readiness == READY ? *now != READY : *now == READY && readiness == NO_LONGER_READY);
    *now = readiness;
}

void node_drop_readiness(struct node *node)
{
    if (node_is_ready(node)) set_readiness(node, NO_LONGER_READY);
    node_changed(node);
}

static void update_readiness(struct node *node)
{
    bool was_ready = node_is_ready(node);
    if (node_is_up_to_date(node, was_ready ? READY_SLACK : 0) == was_ready) return;
    set_readiness(node, was_ready ? NO_LONGER_READY : READY);
    node_changed(node);
}

/* ---- the disk ---- */

static enum disk_room room_of(enum disk_room before, uint64_t free_bytes)
{
    if (free_bytes < (before == DISK_IS_FULL ? DISK_FREE_AGAIN : DISK_FREE_MIN))
        return DISK_IS_FULL;
    return free_bytes < DISK_FREE_LOW ? DISK_IS_LOW : DISK_HAS_ROOM;
}

/* Tries several times, as the other node may be gone. Once another node has taken over, this one
 * does not hand over again before it has had room: the others may have no more than it. */
static void hand_over_low(struct node *node)
{
    unsigned *tries = &node->fitness.disk_low_tries;
    if (!node_leads(node)) {
        if (*tries > 0) *tries = DISK_LOW_TRIES_MAX;
        return;
    }
    if (node->leadership.handover != NO_HANDOVER || *tries >= DISK_LOW_TRIES_MAX) return;
    ++*tries;
    node_give_away(node, 0, "disk_low");
}

static enum disk_room room_in_map(const struct fitness *fitness)
{
    const struct store_use *store = &fitness->store;
    uint64_t left = store->map_bytes > store->bytes ? store->map_bytes - store->bytes : 0;
    uint64_t reserve = store->map_bytes / MAP_RESERVE_PART;
    if (reserve > STORE_LAG_BYTES_MAX) reserve = STORE_LAG_BYTES_MAX;
    /* One large commit may need more than the reserve. With much more left, blame a quota. */
    bool is_tight = left < fitness->free_bytes && left < 4 * (uint64_t)STORE_LAG_BYTES_MAX;
    if (left < reserve || (store->is_refusing && is_tight)) return DISK_IS_FULL;
    return left < store->map_bytes / MAP_LOW_PART ? DISK_IS_LOW : DISK_HAS_ROOM;
}

static void update_map(struct node *node)
{
    struct fitness *fitness = &node->fitness;
    enum disk_room before = fitness->map;
    fitness->map = room_in_map(fitness);
    if (fitness->map <= before) return;
    log_error(fitness->map == DISK_IS_FULL ? "history full" : "history nearly full",
              "size_mib=%" PRIu64 " map_size_mib=%" PRIu64
              " note=\"raise store.map_size and restart this node\"",
              fitness->store.bytes >> 20, fitness->store.map_bytes >> 20);
}

/* Stops or resumes taking entries. */
static void update_fullness(struct node *node)
{
    const struct fitness *fitness = &node->fitness;
    const char *path = node->options.dir->path;
    uint64_t free_mib = fitness->free_bytes >> 20;
    update_map(node);
    bool is_map_full = fitness->map == DISK_IS_FULL;
    bool is_full = fitness->disk == DISK_IS_FULL || is_map_full || fitness->store.is_refusing;
    if (is_full == node->guard.is_disk_full) return;

    guard_disk_full(&node->guard, is_full);
    node_event(node, is_full ? CLUSTER_DISK_FULL : CLUSTER_DISK_FREE, node->options.name, 0);
    if (is_full) {
        if (!is_map_full) log_error("disk full", "path=%s free_mib=%" PRIu64, path, free_mib);
        node_drop_readiness(node);
    } else {
        log_info("disk has room again", "path=%s free_mib=%" PRIu64, path, free_mib);
    }
}

void node_disk(struct node *node, uint64_t free_bytes)
{
    if (node->phase != NODE_RUNNING) return;
    enum disk_room before = node->fitness.disk, room = room_of(before, free_bytes);
    node->fitness.disk = room;
    node->fitness.free_bytes = free_bytes;
    if (before == DISK_HAS_ROOM && room != DISK_HAS_ROOM) {
        log_error("disk nearly full", "path=%s free_mib=%" PRIu64, node->options.dir->path,
                  free_bytes >> 20);
    }
    if (room == DISK_HAS_ROOM)
        node->fitness.disk_low_tries = 0;
    else
        hand_over_low(node);
    update_fullness(node);
}

void node_store_use(struct node *node, const struct store_use *use)
{
    node->fitness.store = *use;
    if (node->phase == NODE_RUNNING) update_fullness(node);
}

static bool is_full(const struct node *node, uint64_t id)
{
    if (id == node->id) return node->guard.is_disk_full;
    const struct neighbour *other = heartbeats_know(&node->heartbeats, id);
    return other != NULL && neighbour_is_up(other) &&
           (other->last.flags & HEARTBEAT_DISK_FULL) != 0;
}

bool node_lacks_room(const struct node *node)
{
    const struct raft_configuration *members = &node->raft.configuration;
    size_t voters = 0, full = 0;
    for (unsigned i = 0; i < members->n; i++) {
        if (members->servers[i].role != RAFT_VOTER) continue;
        voters++;
        full += is_full(node, members->servers[i].id);
    }
    return 2 * full >= voters && voters > 0;
}

/* ---- raft's log ---- */

/* A leader can go on while its own disk is stuck, but not well, so it tries to hand over. It does
 * so rarely, because the other node may have the same problem, and no commands are taken
 * meanwhile. */
static void check_log(struct node *node, uint64_t now_ms)
{
    const struct guard *guard = &node->guard;
    uint64_t *logged_ms = &node->fitness.log_stuck_ms;
    if (!watchdog_stands_still(&guard->watchdog)) {
        if (*logged_ms != 0)
            log_info("raft's log goes on", "stored=%" PRIu64, (uint64_t)node->raft.last_stored);
        *logged_ms = 0;
        return;
    }
    if (!is_due(logged_ms, now_ms, LOG_STILL_LEADER_MS)) return;
    log_error("raft's log stands still", "stored=%" PRIu64 " last=%" PRIu64 " still_ms=%u",
              (uint64_t)node->raft.last_stored, (uint64_t)raft_last_index(&node->raft),
              guard->watchdog.not_stored_ms);
    if (node_leads(node)) node_give_away(node, 0, "log_still");
}

static void check_speed(struct node *node, uint64_t now_ms)
{
    uint64_t *logged_ms = &node->fitness.slow_logged_ms;
    if (!guard_disk_is_slow(&node->guard) || !is_due(logged_ms, now_ms, SLOW_LOG_MS)) return;
    log_warn("slow disk",
             "path=%s sync_ms=%" PRIu64 " election_timeout_ms=%u note=\"use a faster disk, or "
             "raise cluster.election_timeout on all nodes to five times sync_ms\"",
             node->options.dir->path, node->guard.sync_ms, node->options.election_timeout_ms);
    node_changed(node);
}

/* ---- the event store ---- */

void node_durable(struct node *node, uint64_t number)
{
    node->fitness.store_moved_ms = clock_ms();
    if (node->raft_is_open) guard_durable(&node->guard, number);
}

void node_committed(struct node *node, uint64_t took_ms)
{
    if (node->raft_is_open) guard_committed(&node->guard, took_ms);
}

/* With a slow event store a leader just takes fewer commands. With a stuck one it would take none,
 * so it hands leadership over. */
static void check_store(struct node *node, uint64_t now_ms)
{
    struct fitness *fitness = &node->fitness;
    uint64_t silent_ms = now_ms - fitness->store_moved_ms;
    bool is_stuck = guard_store_lags(&node->guard) && silent_ms > STORE_STUCK_MS;
    if (is_stuck && !fitness->is_store_stuck) {
        log_error("the event store does not move", "waiting_mib=%zu silent_ms=%" PRIu64,
                  node->guard.lag_bytes >> 20, silent_ms);
    }
    fitness->is_store_stuck = is_stuck;
    /* The other node may reject or be gone, so try again later. */
    bool must_try = is_stuck && node_leads(node);
    if (must_try && is_due(&fitness->store_handed_ms, now_ms, STORE_STUCK_MS))
        node_give_away(node, 0, "store_hangs");
}

/* ---- the tick ---- */

static void hand_over_unfit(struct node *node)
{
    bool is_busy = node->leadership.handover != NO_HANDOVER;
    if (!node_leads(node) || !guard_is_unfit(&node->guard) || is_busy) return;
    uint64_t to = node_healthy_voter(node);
    if (to != 0) node_give_away(node, to, node->guard.has_gap ? "gap" : "disk_full");
}

void node_fitness_tick(struct node *node, uint64_t now_ms)
{
    update_readiness(node);
    check_store(node, now_ms);
    check_log(node, now_ms);
    check_speed(node, now_ms);
    hand_over_unfit(node);
}

#include "cluster/node_state.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "cluster/net/dial_error.h"
#include "store/read_all.h"

void node_enter(struct node *node, enum node_phase phase)
{
    static const unsigned next[] = {[NODE_STARTING] =
                                        1 << NODE_JOINING | 1 << NODE_FORMING | 1 << NODE_RUNNING,
                                    [NODE_JOINING] = 1 << NODE_RUNNING | 1 << NODE_CLOSING,
                                    [NODE_FORMING] = 1 << NODE_RUNNING | 1 << NODE_CLOSING,
                                    [NODE_RUNNING] = 1 << NODE_HANDING_OVER,
                                    [NODE_HANDING_OVER] = 1 << NODE_CLOSING,
                                    [NODE_CLOSING] = 0};
    assert((next[node->phase] & 1U << phase) != 0);
    node->phase = phase;
}

void node_fatal(const struct node *node, int exit_code, const char *format, ...)
{
    char error_message[REJOIN_WORDS_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error_message, sizeof error_message, format, arguments);
    va_end(arguments);
    node->options.handler.on_fatal(node->options.handler.owner, exit_code, error_message);
}

/* Returns the stand-by with the most events. Returns NULL unless all others are stand-bys. */
static const struct neighbour *best_stand_by(const struct node *node)
{
    const struct neighbour *best = NULL;
    for (size_t i = 0; node->raft_is_open && i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_votes(node, other->id)) return NULL;
        if (best == NULL || other->last.number > best->last.number) best = other;
    }
    return best;
}

void node_fatal_data(const struct node *node, const char *format, ...)
{
    char error_message[REJOIN_WORDS_MAX], rejoin[REJOIN_WORDS_MAX], text[2 * REJOIN_WORDS_MAX + 2];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error_message, sizeof error_message, format, arguments);
    va_end(arguments);
    const struct neighbour *stand_by = best_stand_by(node);
    if (stand_by == NULL) {
        data_dir_rejoin_words(node->options.dir, node->options.advertise, rejoin);
    } else {
        snprintf(rejoin, sizeof rejoin,
                 "To go on with the stand-by's history, stop that node and run livetea recover on "
                 "%s. Then move the content of %s aside%s, and let this node join with a token "
                 "from livetea members invite",
                 stand_by->name, node_data_path(node), data_dir_keep_words(node_data_path(node)));
    }
    snprintf(text, sizeof text, "%s. %s", error_message, rejoin);
    node->options.handler.on_fatal(node->options.handler.owner, 3, text);
}

void node_restart(struct node *node)
{
    if (node->is_silent) return;
    node->is_silent = true;
    node->options.handler.on_restart(node->options.handler.owner);
}

void node_changed(const struct node *node)
{
    node->options.handler.on_change(node->options.handler.owner);
}

void node_event(const struct node *node, enum cluster_event_kind kind, const char *name,
                uint64_t took_ms)
{
    struct cluster_event event = {.at_ms = clock_wall_ms(), .kind = kind, .took_ms = took_ms};
    if (node->raft_is_open) event.term = node->raft.current_term;
    snprintf(event.node, sizeof event.node, "%s", name);
    node->options.handler.on_cluster_event(node->options.handler.owner, &event);
}

const char *node_name_of(const struct node *node, uint64_t id)
{
    if (id == node->id) return node->options.name;
    const struct neighbour *neighbour = heartbeats_know(&node->heartbeats, id);
    return neighbour == NULL ? "" : neighbour->name;
}

const struct raft_server *node_server(const struct raft_configuration *list, uint64_t id)
{
    for (unsigned i = 0; i < list->n; i++) {
        if (list->servers[i].id == id) return &list->servers[i];
    }
    return NULL;
}

void node_member_self(char out[SELF_SIZE], const struct node *node,
                      const struct raft_server *server)
{
    const struct neighbour *other = heartbeats_know(&node->heartbeats, server->id);
    if (other != NULL)
        snprintf(out, SELF_SIZE, "%s=%s", other->name, other->address);
    else
        snprintf(out, SELF_SIZE, "%s", server->id == node->id ? node->self : server->address);
}

bool node_is_told_more(const struct node *node)
{
    return node->members.told_index > node->raft.configuration_committed_index;
}

const struct listed_member *node_told(const struct node *node, uint64_t id)
{
    for (size_t i = 0; i < node->members.told_count; i++)
        if (node->members.told[i].id == id) return &node->members.told[i];
    return NULL;
}

bool node_may_have_grown(const struct node *node)
{
    return !dial_error_is_loopback(node->options.advertise);
}

bool node_votes(const struct node *node, uint64_t id)
{
    const struct listed_member *told = node_told(node, id);
    if (node_is_told_more(node)) return told != NULL && told->role == RAFT_VOTER;
    const struct raft_server *server = node_server(&node->raft.configuration, id);
    return server != NULL && server->role == RAFT_VOTER;
}

bool node_is_only_voter(const struct node *node)
{
    const struct raft_configuration *list = &node->raft.configuration;
    for (unsigned i = 0; i < list->n; i++)
        if ((list->servers[i].role == RAFT_VOTER) != (list->servers[i].id == node->id))
            return false;
    return node_server(list, node->id) != NULL;
}

const char *node_data_path(const struct node *node)
{
    const struct data_dir *dir = node->options.dir;
    return dir->rejoin.path[0] == '\0' ? dir->path : dir->rejoin.path;
}

bool node_reaches(const struct node *node, uint64_t id)
{
    struct mesh_peer_status link;
    return mesh_peer_status(node->links, id, &link) && link.is_up;
}

uint64_t node_raft_durable(const struct node *node)
{
    if (!node->raft_is_open) return 0;
    uint64_t stored = node->raft.last_stored, committed = node->raft.commit_index;
    return stored < committed ? stored : committed;
}

struct log_end node_log_end(const struct node *node)
{
    const struct raft_trail *trail = &node->raft.trail;
    if (trail->front == trail->back)
        return (struct log_end){.term = trail->snapshot.term, .index = trail->snapshot.index};
    unsigned last = (trail->back + trail->size - 1) % trail->size;
    return (struct log_end){.term = trail->records[last].term, .index = trail->records[last].index};
}

int node_event_at(const struct node *node, uint64_t number, struct event *event)
{
    struct event_reader *reader;
    int rv = event_reader_once(&reader, node->options.store, NULL);
    if (rv != 0) return rv;
    rv = event_reader_get(reader, number, event, NULL);
    if (rv == 0 && event->is_unreadable) rv = ERR_UNREADABLE;
    event->room = event->sender = event->body = slice_make(NULL, 0); /* they point into the store */
    event_reader_close(reader);
    return rv;
}

#include "cluster/raft/node_append.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "cluster/node_state.h"

struct in_flight { /* raft's callback frees it, even if the node no longer waits for it */
    union {
        struct raft_apply apply;
        struct raft_barrier barrier;
    };
    struct node *node;
    enum entry_kind kind;
    void (*on_done)(struct node *node, bool is_committed);
};

static struct in_flight *new_entry(struct node *node, enum entry_kind kind,
                                   void (*on_done)(struct node *node, bool is_committed))
{
    struct in_flight *entry = mem_new(sizeof *entry);
    assert(node->in_flight[kind] == NULL);
    *entry = (struct in_flight){.node = node, .kind = kind, .on_done = on_done};
    return entry;
}

static void end(struct in_flight *ended, int status)
{
    struct in_flight entry = *ended;
    struct in_flight **place = &entry.node->in_flight[entry.kind];
    bool is_current = *place == ended;
    mem_free(ended);
    if (!is_current) return; /* this node has stopped leading since */
    *place = NULL;
    entry.on_done(entry.node, status == 0);
}

static void on_applied(struct raft_apply *apply, int status, void *result)
{
    (void)result;
    end((struct in_flight *)apply, status);
}

static enum submitted append(struct node *node, struct slice bytes, enum entry_kind kind,
                             void (*on_done)(struct node *node, bool is_committed))
{
    assert(bytes.len > 0 && bytes.len % 8 == 0);
    struct raft_buffer buffer = {.base = raft_malloc(bytes.len), .len = bytes.len};
    memcpy(buffer.base, bytes.at, bytes.len);
    struct in_flight *entry = new_entry(node, kind, on_done);
    int rv = raft_apply(&node->raft, &entry->apply, &buffer, 1, on_applied);
    if (rv == 0) {
        node->in_flight[kind] = entry;
        return SUBMITTED;
    }
    /* After any other error, raft may or may not have freed the buffer. */
    if (rv != RAFT_NOTLEADER && rv != RAFT_NOSPACE)
        node_fatal(node, 1, "raft_apply (%s)", raft_strerror(rv));
    raft_free(buffer.base);
    mem_free(entry);
    return rv == RAFT_NOSPACE ? SUBMIT_FULL : SUBMIT_LATER;
}

static void on_commands(struct node *node, bool is_committed)
{
    if (is_committed) {
        propose_done(node->propose);
    } else {
        propose_drop(node->propose);
    }
}

enum submitted node_submit(void *owner, struct slice entry)
{
    return append(owner, entry, ENTRY_COMMANDS, on_commands);
}

bool node_append_change(struct node *node, struct slice entry,
                        void (*on_done)(struct node *node, bool is_committed))
{
    return append(node, entry, ENTRY_CHANGE, on_done) == SUBMITTED;
}

/* For entries that are appended again as long as they are needed. */
static void ignore_result(struct node *node, bool is_committed)
{
    (void)node;
    (void)is_committed;
}

bool node_begins_log(struct node *node)
{
    const struct chat *chat = node->options.chat;
    if (chat->number == 0 || chat->index > 0) return false;
    if (node->in_flight[ENTRY_BASE] != NULL) return true;
    char entry[MANIFEST_SIZE];
    fsm_base_entry(&node->fsm, entry);
    if (append(node, slice_make(entry, sizeof entry), ENTRY_BASE, ignore_result) == SUBMITTED)
        log_info("the log begins after a history", "number=%" PRIu64, chat->number);
    return true;
}

void node_append_cursors(struct node *node, struct slice entry)
{
    (void)append(node, entry, ENTRY_CURSORS, ignore_result);
}

static void on_raft_barrier(struct raft_barrier *barrier, int status)
{
    end((struct in_flight *)barrier, status);
}

static void on_barrier(struct node *node, bool is_committed)
{
    barrier_committed(node->barrier, is_committed);
}

bool node_append_barrier(void *owner)
{
    struct node *node = owner;
    struct in_flight *entry = new_entry(node, ENTRY_BARRIER, on_barrier);
    if (raft_barrier(&node->raft, &entry->barrier, on_raft_barrier) != 0) {
        mem_free(entry);
        return false;
    }
    node->in_flight[ENTRY_BARRIER] = entry;
    return true;
}

bool node_is_appending(const struct node *node)
{
    for (size_t i = 0; i < ENTRIES_KINDS; i++) {
        if (node->in_flight[i] != NULL) return true;
    }
    return false;
}

void node_drop_entries(struct node *node)
{
    memset(node->in_flight, 0, sizeof node->in_flight);
    propose_drop(node->propose);
    barrier_committed(node->barrier, false);
}

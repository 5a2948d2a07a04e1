/* Entries that this node, as the leader, has given to raft, and that are not committed yet. There
 * is at most one of each kind.
 */
#pragma once
#include "base/slice.h"
#include "cluster/replicate/propose.h"

struct node;

enum entry_kind {
    ENTRY_COMMANDS,
    ENTRY_BARRIER, /* see barrier.h */
    ENTRY_BASE,    /* a manifest that begins a log, see node_begins_log */
    ENTRY_CHANGE,  /* the data format, or the bots */
    ENTRY_CURSORS, /* of the webhooks: node_save_cursors */
    ENTRIES_KINDS
};

enum submitted node_submit(void *owner, struct slice entry); /* the submit of propose.h */
bool node_append_barrier(void *owner);                       /* the append of barrier.h */
/* Appends an entry of kind ENTRY_CHANGE. Returns false if raft rejects. */
bool node_append_change(struct node *node, struct slice entry,
                        void (*on_done)(struct node *node, bool is_committed));
/* Appends an entry of kind ENTRY_CURSORS. It may get lost. */
void node_append_cursors(struct node *node, struct slice entry);
/* After a restore the log is new, but the history is not, so the log must begin with an entry that
 * says how far the history reached. A leader calls this before it appends anything else. Returns
 * true until that entry is committed. */
bool node_begins_log(struct node *node);

/* Is any entry in flight? */
bool node_is_appending(const struct node *node);
/* This node no longer leads. The next leader may still commit what is in flight. */
void node_drop_entries(struct node *node);

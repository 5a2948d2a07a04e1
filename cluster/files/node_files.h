/* Tracks which members have all files (files.h). */
#pragma once
#include "cluster/files/view.h"

struct node;

struct node_files {            /* only node_files.c changes it */
    struct files_status own;   /* lacks_from is 0 if it is unknown */
    uint64_t settled, waiting; /* values of node_files_newest, from two moments */
    uint64_t waiting_ms;       /* the later moment */
    uint64_t goal;             /* the last event when this node had first caught up */
    bool has_goal;
    bool has_had_all;   /* files up to `goal` */
    bool was_refilling; /* at the last tick */
};

/* The last event with files that any member knows of. */
uint64_t node_files_newest(const struct node *node);
void node_files_tick(struct node *node, uint64_t now_ms);
/* May this node lack files from before its start that it can get? It cannot know which of them it
 * once helped to store. Newer files are on a majority of the disks without it. */
bool node_is_refilling(const struct node *node);
/* Has it stored all events from before its start, and their files except for lost ones? */
bool node_is_refilled(const struct node *node);

/* Does it lack a file of an event up to `number`? */
static inline bool files_status_lacks(const struct files_status *status, uint64_t number)
{
    return status->lacks_from != 0 && status->lacks_from <= number;
}

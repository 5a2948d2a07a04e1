/* The plain data that a node (node.h) and its files (files.h) exchange. */
#pragma once
#include <stdbool.h>

#include "cluster/members/peers.h"
#include "store/file_store.h"
#include "store/trusted_date.h"

/* Heartbeats carry these, so append new ones. */
enum mount_state {
    MOUNT_USABLE,
    MOUNT_KEEPS_ALL, /* usable, but the node may not or cannot delete there */
    MOUNT_BROKEN,    /* it can be read, but takes no files */
    MOUNT_AWAY,      /* the node cannot tell which files it has */
    MOUNT_STALLED    /* the files thread is stuck; only the domain thread can report this */
};

struct mount_report { /* about the folder of a node's files (mount.c) */
    uint8_t state;    /* an enum mount_state */
    char text[400];   /* continues the node's name: "cannot store files: ..."; empty if usable */
};

static inline bool mount_has_failed(const struct mount_report *report)
{
    return report->state >= MOUNT_BROKEN;
}

static inline bool mount_hides_files(const struct mount_report *report)
{
    return report->state >= MOUNT_AWAY;
}

struct rescued_file {           /* a majority must get it (rescued.c) */
    uint64_t request;           /* rises with each; 0: none */
    struct file_ref lost, file; /* its name in the lost event, and in the new command */
};

struct files_view { /* compared with memcmp, so its padding is zeros */
    uint64_t id;
    char self[SELF_SIZE]; /* name=host:port */
    uint8_t cluster[16];
    struct trusted_date date;
    uint64_t last_erasure; /* as in struct chat */
    bool is_rejoining;     /* it has kept its files, but lacks the events that list them */
    bool is_suspect;       /* it may be a copy, and must open no link (node_clones.h) */
    bool may_refill;       /* its folder is away, and a running member has all files */
    char data_dir[256];    /* the files that its RESCUE names must stay */
    struct rescued_file rescued;
    size_t members_count; /* including this node; 0 until the cluster has data format 3 */
    struct files_member {
        uint64_t id;
        char self[SELF_SIZE];
        bool is_voter, is_up;
        bool is_stalled; /* it is up, but will not answer */
    } members[MEMBERS_MAX];
};

struct files_status {
    uint64_t lacks_from;  /* the first event whose files it may lack, not counting lost ones */
    uint64_t awaits_from; /* the same, but only for files that a member that is up may have */
    uint64_t newest;      /* the last event with files that it has seen; 0 = none */
    uint64_t bytes;       /* on its disk */
    uint64_t lost;        /* files that no member has */
    uint64_t mended;      /* damaged pieces that it has fetched again since it started */
    bool is_full;         /* it takes no more files */
    struct mount_report mount;
    uint64_t rescued;   /* the last request of the view that has ended; not in heartbeats */
    int rescued_status; /* its result, as of FILE_SECURE */
};

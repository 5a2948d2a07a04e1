/* Opens a node's data directory, secret and event store, and decides what follows damage to the
 * store: new derived tables, a healing (store/rejoin.h), a new file (store/renew.h), or exit
 * code 3. */
#pragma once
#include "config/config.h"
#include "config/secret.h"
#include "node/thread_messages.h"
#include "store/data_dir.h"

struct damage_msg { /* MSG_DAMAGED */
    struct msg msg;
    struct errmsg damage;
};

struct storage {
    const struct config *config; /* as at the start, so any thread may read it */
    struct mailbox *main;        /* gets MSG_DAMAGED */
    struct data_dir dir;
    struct secret secret; /* stays when the rest is closed */
    struct event_store *events;
    char history[512]; /* the path of `events` */
};

/* Any thread. Returns only if the node may heal. */
void storage_note_damage(struct storage *storage, const char *error_message);

/* These may take minutes, and no other thread may use the storage meanwhile. */
int storage_open(struct storage *storage, struct errmsg *errmsg);
/* Returns 0 if the node can start again after storage_close. */
int storage_heal(struct storage *storage, const char *damage, struct errmsg *errmsg);
void storage_close(struct storage *storage);

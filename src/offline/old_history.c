#include "offline/old_history.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/interrupt.h"
#include "base/mem.h"
#include "cluster/raft/log_check.h"
#include "cluster/raft/log_replay.h"
#include "store/data_dir.h"
#include "store/lmdb_file.h"
#include "store/read_all.h"

enum { RENEW_EVENTS = 100 * 1000 }; /* see event_reader_renew */

struct reading {
    uint64_t after;
    old_event_fn on_event;
    void *owner;
};

int old_history_open(struct old_history *old, const char *dir, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    struct event_store_damage damage;
    *old = (struct old_history){.dir = dir};
    snprintf(path, sizeof path, "%s/history", dir);
    const struct event_store_options options = {.dir = path, .read_only = true, .may_heal = true};
    int rv = lmdb_file_check(path, NULL, NULL, &damage, errmsg);
    if (rv == 0) rv = event_store_open(&old->store, &options, errmsg);
    if (rv == 0) event_store_meta(old->store, &old->meta);
    return rv;
}

void old_history_close(struct old_history *old)
{
    event_store_close(old->store);
    old->store = NULL;
}

static bool on_stored(void *owner, const struct event *event, struct slice bytes)
{
    const struct reading *reading = owner;
    if (event->number > reading->after) reading->on_event(reading->owner, event, bytes);
    return true;
}

/* Goes on after a damaged event, and reports the first. */
static int read_store(const struct old_history *old, struct reading *reading, struct errmsg *errmsg)
{
    struct event_reader *reader;
    uint64_t damaged = 0;
    int rv = event_reader_once(&reader, old->store, NULL);
    for (uint64_t number = reading->after + 1; rv == 0 && number <= old->meta.number; number++) {
        if (event_reader_from(reader, number, 1, on_stored, reading) != 0 && damaged == 0)
            damaged = number;
        rv = number % RENEW_EVENTS == 0 ? event_reader_renew(reader) : interrupt_check(NULL);
    }
    event_reader_close(reader);
    if (damaged != 0) return errmsg_fail(errmsg, ERR_DATA, "event %" PRIu64 " is damaged", damaged);
    return rv == 0 ? 0 : errmsg_fail(errmsg, rv, "its history cannot be read: %s", err_words(rv));
}

static void on_replayed(void *owner, const struct event *event, struct shared *bytes)
{
    (void)on_stored(owner, event, shared_slice(bytes));
    shared_unref(bytes);
}

/* Reads as much as it can, also of a damaged log. */
static int replay_log(const struct old_history *old, struct log_replay *replay,
                      struct errmsg *errmsg)
{
    char path[PATH_MAX];
    struct log_check_found found = {.has_snapshot = false};
    snprintf(path, sizeof path, "%s/raft", old->dir);
    int damage = log_check_raft_dir(&found, path, LOG_CHECK_ALL, errmsg);
    replay->index = log_replay_start(&found, &old->meta);
    int rv = log_replay(replay, path);
    if (rv != 0 || damage != 0) return rv != 0 ? rv : damage;
    uint64_t end = MAX(found.segments > 0 ? found.last : 0, found.snapshot_index);
    if (replay->index >= end && end >= MAX(old->meta.index, old->meta.raft_durable)) return 0;
    return errmsg_fail(errmsg, ERR_DATA, "its history and its Raft log do not fit together");
}

static int read_log_end(const struct old_history *old, struct reading *reading,
                        struct errmsg *errmsg)
{
    static const struct chat_limits no_limits;
    struct chat *chat = mem_new(sizeof *chat);
    struct log_replay replay = {
        .chat = chat, .on_event = on_replayed, .owner = reading, .errmsg = errmsg};
    chat_init(chat, &no_limits);
    int rv = event_store_restore(old->store, chat, errmsg);
    if (rv == 0) rv = replay_log(old, &replay, errmsg);
    if (rv == 0 && chat->number < reading->after)
        rv = errmsg_fail(errmsg, ERR_DATA, "it ends before the backup does");
    chat_close(chat);
    mem_free(chat);
    return rv;
}

int old_history_read(struct old_history *old, uint64_t after, old_event_fn on_event, void *owner,
                     struct errmsg *errmsg)
{
    struct errmsg later;
    struct reading reading = {after, on_event, owner};
    int damage = read_store(old, &reading, errmsg);
    int rv = read_log_end(old, &reading, damage == 0 ? errmsg : &later);
    if (damage != 0 || rv != 0) return damage != 0 ? damage : rv;
    if (!data_dir_has_rescue(old->dir)) return 0;
    return errmsg_fail(errmsg, ERR_DATA, "its file RESCUE has changes that the history lacks");
}

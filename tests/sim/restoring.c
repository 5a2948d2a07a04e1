#include "restoring.h"

#include <stdio.h>
#include <stdlib.h>

#include "offline/fresh_dir.h"
#include "store/read_all.h"

struct restoring {
    struct fresh_dir *dir;
    struct errmsg errmsg;
    int rv;
};

/* As restore_command.c does with each event of the file. */
static bool take(void *owner, const struct event *event, struct slice bytes)
{
    struct restoring *restoring = owner;
    struct event copy;
    struct shared *kept = shared_copy(bytes);
    restoring->rv = event_decode(&copy, shared_slice(kept), &restoring->errmsg);
    if (restoring->rv == 0)
        restoring->rv = chat_take(fresh_dir_chat(restoring->dir), &copy, &restoring->errmsg);
    if (restoring->rv == 0) restoring->rv = fresh_dir_add(restoring->dir, kept, &restoring->errmsg);
    shared_unref(kept);
    return restoring->rv == 0;
}

static int read_events(struct restoring *restoring, const char *from)
{
    char path[256];
    struct event_store *store;
    struct event_reader *reader;
    struct event_meta meta;
    snprintf(path, sizeof path, "%.200s/history", from);
    const struct event_store_options options = {.dir = path, .read_only = true};
    int rv = event_store_open(&store, &options, &restoring->errmsg);
    if (rv != 0) return rv;
    rv = event_reader_open(&reader, store, &restoring->errmsg);
    if (rv == 0) {
        rv = event_reader_begin(reader, &meta);
        if (rv == 0) rv = event_reader_from(reader, 1, SIZE_MAX, take, restoring);
        event_reader_end(reader);
        event_reader_close(reader);
    }
    event_store_close(store);
    return rv == 0 ? restoring->rv : rv;
}

/* Makes the new directory of `computer` from the history in `from`. */
static int make_directory(struct restoring *restoring, const char *path,
                          const struct computer *computer, const char *from)
{
    int rv = fresh_dir_begin(&restoring->dir, path, computer->name, &restoring->errmsg);
    if (rv == 0) rv = read_events(restoring, from);
    return rv == 0 ? fresh_dir_finish(restoring->dir, &restoring->errmsg) : rv;
}

/* Seeds without twins skip this wait, so that the pinned ones keep their course. */
WRAP(bool, node_looks_for_cluster, const struct node *node);
bool __wrap_node_looks_for_cluster(const struct node *node)
{
    const struct simulation *simulation = ((const struct computer *)process_now())->simulation;
    bool is_skipped = simulation->ledger != NULL && !simulation->has_twins;
    return !is_skipped && __real_node_looks_for_cluster(node);
}

void restore_backup(struct simulation *simulation)
{
    char path[128], files[140];
    struct restoring restoring = {.rv = 0};
    struct computer *first = &simulation->computers[draw(&simulation->schedule, simulation->count)];
    if (first->is_clone) first = &simulation->computers[0];
    const struct computer *last = &simulation->computers[simulation_leader(simulation)];
    trace(&simulation->schedule, "---- all is lost, and %s gets a backup", first->name);
    for (unsigned i = 0; i < simulation->count; i++)
        computer_kill(&simulation->computers[i], true);
    snprintf(path, sizeof path, "%s/restored", simulation->root);
    if (make_directory(&restoring, path, first, last->path) != 0) {
        snprintf(simulation->complaint, sizeof simulation->complaint,
                 "a backup cannot be restored: %s", restoring.errmsg.text);
        return;
    }
    snprintf(files, sizeof files, "%s/files", path);
    (void)rename(last->file_disk.dir, files); /* there may be none */
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        computer_empty(computer);
        directory_copy_free(&computer->copy); /* of the old cluster */
        computer->is_member = computer->is_listed = computer == first;
        computer->is_wanted = computer->is_wanted || computer == first;
        computer->is_odd = computer->has_voted = false;
        computer->joins = true;
    }
    if (rename(path, first->path) != 0) abort();
    file_disk_accept(&first->file_disk, &first->process);
    ledger_new_cluster(simulation);
    simulation->restored++;
    computer_start(first);
    while (first->process.is_running && first->dir.state == DATA_DIR_ALONE &&
           !simulation->schedule.is_halted)
        simulation_run(simulation, HEARTBEAT_MS);
}

bool restore_in_place(struct computer *computer)
{
    char path[128];
    struct restoring restoring = {.rv = 0};
    snprintf(path, sizeof path, "%s/restored", computer->simulation->root);
    if (make_directory(&restoring, path, computer, computer->path) != 0) return false;
    computer_empty(computer);
    return rename(path, computer->path) == 0;
}

#include "remains.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "checker_files.h"
#include "simulation.h"

struct event_store *remains_open(const struct computer *computer)
{
    char path[256];
    struct event_store *store;
    struct errmsg errmsg;
    snprintf(path, sizeof path, "%s/history", computer->path);
    const struct event_store_options options = {
        .dir = path, .read_only = true, .is_unchecked = true};
    return event_store_open(&store, &options, &errmsg) == 0 ? store : NULL;
}

static struct remains look(const struct computer *computer)
{
    char path[256];
    struct event_meta meta = {.number = 0};
    struct event_store *store = remains_open(computer);
    if (store != NULL) event_store_meta(store, &meta);
    event_store_close(store);
    snprintf(path, sizeof path, "%s/raft/simulated", computer->path);
    return (struct remains){.events = meta.number, .has_log = access(path, F_OK) == 0};
}

void remains_note(const struct computer *computer)
{
    struct ledger *ledger = computer->simulation->ledger;
    if (ledger == NULL) return;
    ledger->machines[computer->place].remains = look(computer);
    check_files_note(computer);
}

static bool is_replaced(const struct computer *computer)
{
    raft_id new_id = computer->dir.rejoin.new_id;
    return new_id != computer->disk.log.id &&
           ledger_has_admitted(computer->simulation->ledger, new_id);
}

static void compare(const struct computer *computer, struct remains before, struct remains now)
{
    if (computer->node != NULL && computer->durable > before.events)
        before.events = computer->durable;
    if (now.events < before.events) {
        simulation_complain(computer->simulation,
                            "DELETED: %s had %" PRIu64 " events on disk, and now has %" PRIu64,
                            computer->name, before.events, now.events);
    }
    /* The first entry only lists the founders, who may begin again. */
    if (before.has_log && !now.has_log && computer->disk.log.count > 1)
        simulation_complain(computer->simulation, "DELETED: the log of %s", computer->name);
}

void remains_check(const struct computer *computer)
{
    struct ledger *ledger = computer->simulation->ledger;
    if (ledger == NULL) return;
    struct remains *remains = &ledger->machines[computer->place].remains;
    struct process *process = process_leave();
    struct remains now = look(computer);
    if (!is_replaced(computer)) compare(computer, *remains, now);
    *remains = now;
    check_files_kept(computer);
    process_return(process);
}

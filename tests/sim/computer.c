#include "computer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "bad_events.h"
#include "base/file.h"
#include "base/mem.h"
#include "checker_files.h"
#include "cluster/gossip/heartbeat.h"
#include "cluster/replicate/propose.h"
#include "cluster/upgrade/formats.h"
#include "computer_counts.h"
#include "healings.h"
#include "loop.h"
#include "projections/checkpoint.h"
#include "simulation.h"
#include "store/read_all.h"
#include "users.h"

enum { SECOND_MS = 1000, MIB = 1024 * 1024 };
enum { RESTARTS = -2 }; /* in place of an exit code: the node starts again inside its process */

static struct computer *computer_of(struct process *process)
{
    return (struct computer *)process;
}

/* ---- the event store ---- */

static void put_line(struct computer *computer, struct checker_line line)
{
    if (line.number > computer->lines_size) {
        computer->lines_size = 2 * line.number + 64;
        computer->lines =
            outside_grow(computer->lines, computer->lines_size * sizeof *computer->lines);
    }
    computer->lines[line.number - 1] = line;
    computer->applied = line.number;
}

/* The checker knows which message a placeholder stands for. */
static void add_line(struct computer *computer, const struct event *event)
{
    const struct ledger *ledger = computer->simulation->ledger;
    struct checker_line line = users_line(event);
    if (event->is_unreadable && ledger != NULL) {
        line = ledger->lines[event->number - 1];
        line.text = 0;
    }
    put_line(computer, line);
}

/* LMDB's lock belongs to the real thread, so no simulated process may end while it holds it. */
static int append(struct computer *computer, struct errmsg *errmsg)
{
    uint64_t allocations_left = computer->process.allocations_left;
    computer->process.allocations_left = 0;
    const struct event_append events = {.events = computer->unstored,
                                        .events_count = computer->unstored_count,
                                        .index = computer->entry,
                                        .raft_durable = computer->marked};
    int rv = event_store_append(computer->store, &events, errmsg);
    computer->process.allocations_left = allocations_left;
    return rv;
}

static void store(void *argument)
{
    struct computer *computer = argument;
    struct errmsg errmsg = {.text = ""};
    if (computer->is_store_stuck || !computer->is_storing) return;
    int rv = append(computer, &errmsg);
    if (rv == ERR_FULL || rv == ERR_UNREADABLE) {
        process_call(&computer->process, SECOND_MS, store, computer);
        return;
    }
    if (rv != 0) process_exit(1, errmsg.text);
    computer->is_storing = false;
    computer->durable += computer->unstored_count;
    for (size_t i = 0; i < computer->unstored_count; i++)
        shared_unref(computer->unstored[i]);
    computer->unstored_count = 0;
    computer_counts_stored(computer);
    node_durable(computer->node, computer->durable);
    node_committed(computer->node, computer->disk.vote_ms);
    node_lag(computer->node, 0);
}

static void store_later(struct computer *computer)
{
    if (computer->is_storing) return;
    computer->is_storing = true;
    uint64_t in_ms = draw_between(computer->process.schedule, 1, computer->store_ms);
    process_call(&computer->process, in_ms, store, computer);
}

void computer_store(struct computer *computer)
{
    if (computer->process.is_running && computer->is_storing)
        process_call(&computer->process, 0, store, computer);
}

static void mend(void *argument)
{
    struct computer *computer = computer_of(process_now());
    struct mending *mending = argument;
    struct errmsg errmsg = {.text = ""};
    uint64_t allocations_left = computer->process.allocations_left;
    computer->process.allocations_left = 0;
    int rv = event_store_mend(computer->store, mending, &errmsg);
    computer->process.allocations_left = allocations_left;
    if (rv == ERR_IO) process_exit(1, errmsg.text);
    shared_unref(mending->copy);
    mem_free(mending);
    node_mended(computer->node, rv);
}

static void on_mend(void *owner, const struct mending *mending)
{
    struct computer *computer = owner;
    uint64_t in_ms = draw_between(computer->process.schedule, 1, computer->store_ms);
    process_call(&computer->process, in_ms, mend, mem_copy(mending, sizeof *mending));
}

/* ---- what the node reports ---- */

static bool has_gap(const struct computer *computer)
{
    struct cluster_status status;
    node_status(computer->node, &status);
    return status.gap.goal != 0;
}

static void count_kind(const struct computer *computer, const struct event *event)
{
    struct simulation *simulation = computer->simulation;
    if (event->number <= simulation->last_applied) return;
    simulation->last_applied = event->number;
    kind_counts_note(&simulation->applied, event->kind, computer->chat.format);
}

static void on_event(void *owner, const struct event *event, struct shared *bytes)
{
    struct computer *computer = owner;
    computer->is_in_entry = true;
    if (event->number != computer->applied + 1) process_exit(99, "an event is missing");
    add_line(computer, event);
    ledger_event(computer, event);
    if (computer->simulation->schedule.is_halted) process_exit(-1, "the run has ended");
    rescues_event(computer, event);
    count_kind(computer, event);
    computer_counts_event(computer, event);
    check_files_event(computer->simulation, event);
    users_tell_readers(computer);
    computer->simulation->fetched_erased += event->is_erased && is_account_kind(event->kind);
    if (computer->unstored_count == computer->unstored_size) {
        computer->unstored_size = 2 * computer->unstored_size + 64;
        computer->unstored =
            mem_grow(computer->unstored, computer->unstored_size * sizeof *computer->unstored);
    }
    computer->unstored[computer->unstored_count++] = shared_ref(bytes);
    if (computer->simulation->mistake == GAP_NOT_TOLD && has_gap(computer)) return;
    users_event(computer->simulation->users, computer, &computer->lines[event->number - 1]);
}

static void on_entry(void *owner, uint64_t index)
{
    struct computer *computer = owner;
    computer->entry = index;
    computer->marked = computer->node == NULL ? 0 : node_raft_durable(computer->node);
    store_later(computer);
    if (computer->node != NULL) node_lag(computer->node, computer->unstored_count * 100);
    computer_answer(computer);
    users_entry(computer->simulation->users, computer);
}

static void on_change(void *owner)
{
}

static void on_cluster_event(void *owner, const struct cluster_event *event)
{
    struct computer *computer = owner;
    struct simulation *simulation = computer->simulation;
    bool is_own = strcmp(event->node, computer->name) == 0;
    computer->told[event->kind]++;
    if (event->kind == CLUSTER_TRANSFERRED)
        snprintf(computer->heir, sizeof computer->heir, "%s", event->node);
    if (event->kind == CLUSTER_ELECTED && is_own) simulation->elections++;
    if (event->kind == CLUSTER_CATCHING_UP) simulation->gaps++;
}

static void on_fatal(void *owner, int exit_code, const char *error_message)
{
    process_exit(exit_code, error_message);
}

static void stop(void *argument);

static void on_removed(void *owner)
{
    struct computer *computer = owner;
    computer->is_removed = computer->must_end = true;
    process_call(&computer->process, 0, stop, computer);
}

static void on_restart(void *owner)
{
    struct computer *computer = owner;
    process_call(&computer->process, 0, stop, computer);
}

/* ---- start and end ---- */

static void look_at_disk(void *argument)
{
    struct computer *computer = argument;
    node_disk(computer->node, computer->free_bytes);
}

/* As src/node/domain/saved_times.c does. */
static void save_date(struct computer *computer)
{
    struct cluster_status status;
    char path[256];
    LOCAL_BUF(text, sizeof computer->saved_date);
    if (computer->dir.state != DATA_DIR_FORMED) return;
    node_status(computer->node, &status);
    trusted_date_add(&text, status.date);
    data_dir_path(&computer->dir, TRUSTED_DATE_FILE, path, sizeof path);
    if (slice_equal(buf_slice(&text), slice_from(computer->saved_date))) return;
    if (file_replace(path, buf_slice(&text)) != 0) return;
    snprintf(computer->saved_date, sizeof computer->saved_date, "%.*s", (int)text.len, text.at);
}

static void patrol(struct computer *computer)
{
    uint64_t allocations_left = computer->process.allocations_left;
    computer->process.allocations_left = 0;
    event_store_patrol(computer->store, 1);
    computer->process.allocations_left = allocations_left;
}

static void on_second(void *argument)
{
    struct computer *computer = argument;
    process_call(&computer->process, SECOND_MS, on_second, computer);
    look_at_disk(computer);
    save_date(computer);
    if (computer->had_bad_event) patrol(computer); /* elsewhere it would only cost time */
    uint64_t mark = node_raft_durable(computer->node);
    if (mark <= computer->marked) return;
    computer->marked = mark;
    store_later(computer);
}

static bool add_old_line(void *owner, const struct event *event, struct slice bytes)
{
    add_line(owner, event);
    return true;
}

static void read_history(void *argument)
{
    struct computer *computer = argument;
    struct event_meta meta;
    computer->applied = 0;
    if (event_reader_begin(computer->reader, &meta) != 0) process_exit(99, "no reading");
    int rv = event_reader_from(computer->reader, 1, SIZE_MAX, add_old_line, computer);
    /* After a fork, no ledger knows the line of a damaged event. The node mends the event later. */
    while (rv == ERR_UNREADABLE && computer->had_bad_event) {
        put_line(computer, (struct checker_line){.number = computer->applied + 1, .room = ROOMS});
        rv = event_reader_from(computer->reader, computer->applied + 1, SIZE_MAX, add_old_line,
                               computer);
    }
    event_reader_end(computer->reader);
    if (rv == ERR_DATA && computer->had_bad_event) process_exit(3, "an event is damaged");
    if (rv != 0 || computer->applied != meta.number) process_exit(99, "the store has a hole");
}

/* As src/app/serve.c does. */
static void must(int rv, const struct errmsg *errmsg)
{
    bool is_useless = rv == ERR_DATA || rv == ERR_DENIED || rv == ERR_BUSY || rv == ERR_FORMAT ||
                      rv == ERR_TOO_LARGE;
    if (rv != 0) process_exit(is_useless ? 3 : 1, errmsg->text);
}

static void must_read(struct computer *computer, int rv, const struct errmsg *found)
{
    struct errmsg errmsg = {.text = ""};
    if (rv == ERR_DATA && computer->dir.rejoin.is_possible) {
        must(rejoin_begin(&computer->dir, false, found->text, &errmsg), &errmsg);
        process_exit(RESTARTS, found->text);
    }
    must(rv, found);
}

static void open_directory(struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    struct errmsg errmsg = {.text = ""};
    const struct rejoin_options options = {.path = computer->path,
                                           .node = computer->name,
                                           .may_heal = simulation->may_heal,
                                           .has_others =
                                               computer->joins || simulation->founders > 1};
    must(rejoin_open(&computer->dir, &options, &errmsg), &errmsg);
}

static void rebuild(struct computer *computer)
{
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    char path[256];
    data_dir_path(&computer->dir, CHECKPOINT_FILE, path, sizeof path);
    checkpoint_clean(path, false);
    uint64_t allocations_left = computer->process.allocations_left;
    computer->process.allocations_left = 0;
    int rv = event_store_rebuild(computer->store, NULL, NULL, &damage, &errmsg);
    computer->process.allocations_left = allocations_left;
    must_read(computer, rv, &errmsg);
}

/* A real node does not read all events at its start, so it has to find a bad one by itself. */
static void load_lines(struct computer *computer, uint64_t count)
{
    const struct simulation *simulation = computer->simulation;
    if (!computer->had_bad_event || !simulation->may_heal || simulation->ledger == NULL) {
        read_history(computer);
        return;
    }
    for (computer->applied = 0; computer->applied < count;)
        put_line(computer, simulation->ledger->lines[computer->applied]);
}

static void open_store(struct computer *computer, struct event_meta *meta)
{
    const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX,
                                       .rate = computer->simulation->rate,
                                       .rate_window_ms = RATE_MS};
    struct errmsg errmsg = {.text = ""};
    char path[256];
    data_dir_path(&computer->dir, "history", path, sizeof path);
    const struct event_store_options options = {
        .dir = path, .map_bytes = 64 << 20, .may_heal = computer->simulation->may_heal};
    must_read(computer, event_store_open(&computer->store, &options, &errmsg), &errmsg);
    if (event_store_must_rebuild(computer->store)) rebuild(computer);
    enum data_dir_state state = computer->dir.state;
    bool is_new = state == DATA_DIR_EMPTY || state == DATA_DIR_FORMING || state == DATA_DIR_JOINING;
    if (!is_new) must(event_store_bind(computer->store, computer->dir.cluster, &errmsg), &errmsg);
    chat_init(&computer->chat, &limits);
    dedup_close(&computer->chat.window);
    dedup_init(&computer->chat.window, computer->simulation->window);
    must_read(computer, event_store_restore(computer->store, &computer->chat, &errmsg), &errmsg);
    must(event_reader_open(&computer->reader, computer->store, &errmsg), &errmsg);
    event_store_meta(computer->store, meta);
    load_lines(computer, meta->number);
    users_tell_readers(computer);
    computer_counts_start(computer);
    computer->durable = meta->number;
    computer->entry = meta->index;
    computer->marked = meta->raft_durable;
}

/* The people who run the cluster keep this line right. */
static void write_join_line(struct computer *computer)
{
    const struct simulation *simulation = computer->simulation;
    size_t used = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *other = &simulation->computers[i];
        if (other == computer || !other->is_listed) continue;
        used += (size_t)snprintf(computer->join + used, sizeof computer->join - used, "%s%s=%s",
                                 used == 0 ? "" : ",", other->name, other->address);
    }
}

static void start(void *argument)
{
    struct computer *computer = argument;
    struct simulation *simulation = computer->simulation;
    struct errmsg errmsg = {.text = ""};
    struct event_meta meta;
    struct peer peers[PEERS_MAX];
    size_t peers_count = 0;
    loop_begin(&computer->process);
    computer->disk.forgets = simulation->mistake == FORGETS_TAIL ? 3 : 0;
    computer->disk.flush_ms = simulation->mistake == ACK_BEFORE_FLUSH ? 3000 : 0;
    raft_disk_attach(&computer->disk, &computer->process);
    if (simulation->has_files)
        snprintf(computer->file_disk.dir, sizeof computer->file_disk.dir, "%s/files",
                 computer->path);
    open_directory(computer);
    remains_check(computer);
    open_store(computer, &meta);
    computer->markers = markers_new();
    (void)markers_merge(computer->markers, computer->saved_markers);
    if (computer->joins) write_join_line(computer);
    const char *line = computer->peers[0] == '\0' ? simulation->peers : computer->peers;
    if (peers_parse(peers, &peers_count, slice_from(line), &errmsg) != 0)
        process_exit(2, errmsg.text);
    int64_t last_ms = computer->chat.deletions.last_order != 0 ? computer->chat.at_ms : 0;
    const struct node_options options = {
        .loop = &computer->process.loop,
        .handler = {.owner = computer,
                    .on_event = on_event,
                    .on_entry = on_entry,
                    .on_mend = on_mend,
                    .on_change = on_change,
                    .on_cluster_event = on_cluster_event,
                    .on_removed = on_removed,
                    .on_restart = on_restart,
                    .on_file_link = computer_on_file_link,
                    .on_fatal = on_fatal},
        .chat = &computer->chat,
        .dir = &computer->dir,
        .store = computer->store,
        .markers = computer->markers,
        .meta = meta,
        .date = trusted_date_load(computer->path, last_ms),
        .name = computer->name,
        .cluster_name = "simulated",
        .listen = simulation->has_twins ? ":7000" : computer->address,
        .advertise = computer->address,
        .http_url = "http://tea.example",
        .version = "0.2.0",
        .peers = mem_copy(peers, sizeof peers),
        .peers_count = computer->joins ? 0 : peers_count,
        .join = computer->joins ? computer->join : "",
        .secret = slice_of(SIMULATED_SECRET),
        .keep_log = simulation->keep_log,
        .keep_log_bytes = simulation->keep_log_bytes,
        .heartbeat_ms = HEARTBEAT_MS,
        .election_timeout_ms = ELECTION_MS,
        .may_heal = simulation->may_heal,
        .boot_wait_ms = simulation->boot_wait_ms,
        .boot_id = computer->boot_id,
    };
    must(node_start(&computer->node, &options, &errmsg), &errmsg);
    computer_start_files(computer);
    process_call(&computer->process, SECOND_MS, on_second, computer);
}

/* libraft may lower it, which the guard prevents. */
static void check_commit(struct computer *computer)
{
    const struct raft *raft = computer->disk.io == NULL ? NULL : computer->disk.io->data;
    if (raft == NULL) return;
    if (raft->commit_index < computer->committed) process_exit(99, "the commit index has fallen");
    computer->committed = raft->commit_index;
}

static void end_turn(struct process *process)
{
    loop_turn(process);
    computer_tell_files(computer_of(process));
    check_commit(computer_of(process));
    ledger_turn(computer_of(process));
    healings_turn(computer_of(process));
    waits_turn(computer_of(process));
}

/* What the kernel does when a process has ended. */
static void clean_up(struct computer *computer, bool is_killed, bool is_power_loss)
{
    struct simulation *simulation = computer->simulation;
    struct errmsg errmsg;
    remains_check(computer);
    /* The store may have been writing. A process that ended itself may hold its lock. */
    bool was_written = is_killed && computer->is_storing && !computer->is_store_stuck &&
                       draw_chance(&simulation->schedule, 50);
    if (simulation->mistake == STORE_AHEAD) computer->unstored_count = 0;
    if (was_written || (is_killed && simulation->mistake == STORE_AHEAD)) append(computer, &errmsg);
    computer_end_files(computer, is_power_loss);
    event_reader_close(computer->reader);
    event_store_close(computer->store);
    data_dir_close(&computer->dir);
    computer->reader = NULL;
    computer->store = NULL;
    computer->node = NULL;
    computer->unstored = NULL;
    computer->unstored_count = computer->unstored_size = 0;
    computer->is_storing = false;
    network_process_ended(network_simulated(), &computer->process, is_power_loss);
    raft_disk_detach(&computer->disk);
    process_end(&computer->process);
    users_node_ended(simulation->users, computer);
}

/* A node may only call its data useless if somebody has touched it. */
static void check_exit(const struct computer *computer)
{
    struct simulation *simulation = computer->simulation;
    bool is_removed = strstr(computer->last_words, "was removed from") != NULL;
    bool is_odd = computer->is_odd && strstr(computer->last_words, "machine is a copy") == NULL;
    bool is_right = computer->exit_code <= 0 ||
                    (computer->exit_code < 3 && ledger_may_fail(computer)) ||
                    computer->exit_code == OUT_OF_MEMORY ||
                    (computer->exit_code == 3 && (is_odd || is_removed));
    if (is_right || simulation->complaint[0] != '\0') return;
    if (computer->exit_code == 3) ledger_blame_leader(simulation);
    if (strstr(computer->last_words, "two leaders") != NULL) ledger_blame_split(simulation);
    snprintf(simulation->complaint, sizeof simulation->complaint, "%s exits %d: %s", computer->name,
             computer->exit_code, computer->last_words);
}

static void on_ended(struct process *process, int exit_code, const char *error_message)
{
    struct computer *computer = computer_of(process);
    bool gives_up = exit_code == 3 || computer->dir.rejoin.step == REJOIN_ASKS;
    if (gives_up && (process->has_faulty_files || bad_events_are_on_disk(computer)))
        computer_lose_data(computer);
    if (exit_code == RESTARTS) {
        computer->restarts++;
        clean_up(computer, false, false);
        computer_start(computer);
        return;
    }
    computer->exit_code = exit_code;
    snprintf(computer->last_words, sizeof computer->last_words, "%s", error_message);
    computer->simulation->exits++;
    check_exit(computer);
    struct file_disk *disk = &computer->file_disk;
    clean_up(computer, false, disk->has_struck && disk->cuts_power);
    computer->boots += disk->has_struck && disk->cuts_power;
    file_disk_close_all(disk);
    if (disk->has_struck) computer->simulation->file_facts[disk->cuts_power ? CUTS : KILLS]++;
}

void computer_init(struct computer *computer, struct simulation *simulation, unsigned place)
{
    *computer = (struct computer){.simulation = simulation,
                                  .place = place,
                                  .store_ms = 30,
                                  .free_bytes = UINT64_C(1000) * MIB};
    snprintf(computer->name, sizeof computer->name, "tea-%u", place + 1);
    snprintf(computer->address, sizeof computer->address,
             simulation->uses_names ? "tea-%u.example:7000" : "10.0.0.%u:7000", place + 1);
    snprintf(computer->path, sizeof computer->path, "%s/%u", simulation->root, place + 1);
    process_init(&computer->process, &simulation->schedule, computer->name);
    projections_init(&computer->projections);
    computer->process.clock_wrong_ms = simulation->passed_ms;
    computer->process.on_turn = end_turn;
    computer->process.on_exit = on_ended;
    computer->disk.latency_ms = simulation->disk_ms;
    network_add(&simulation->network, &computer->process);
}

void computer_free(struct computer *computer)
{
    directory_copy_free(&computer->copy);
    directory_empty(computer->path, &computer->disk.log);
    file_disk_free(&computer->file_disk);
    projections_close(&computer->projections);
    mem_free(computer->lines);
}

bool computer_start(struct computer *computer)
{
    if (computer->process.is_running) return true;
    if (computer->process.schedule->is_halted) return false;
    trace(computer->process.schedule, "---- start %s", computer->process.name);
    computer->is_in_entry = computer->is_removed = computer->is_stopping = false;
    computer->must_end = computer->file_disk.has_struck = false;
    computer->responded = NULL;
    computer->committed = 0;
    computer->saved_date[0] = '\0';
    computer->answered_last = &computer->responded;
    computer->dir.lock_fd = -1;
    snprintf(computer->boot_id, sizeof computer->boot_id, "%016x%016x", computer->place + 1,
             computer->boots);
    remains_note(computer);
    process_begin(&computer->process);
    process_run(&computer->process, start, computer);
    return computer->process.is_running;
}

void computer_kill(struct computer *computer, bool is_power_loss)
{
    computer->boots += is_power_loss;
    if (!computer->process.is_running) return;
    trace(computer->process.schedule, "---- %s %s", is_power_loss ? "power off" : "kill",
          computer->process.name);
    computer->simulation->kills++;
    computer->exit_code = -1;
    clean_up(computer, true, is_power_loss);
}

static void on_stopped(void *owner)
{
    struct computer *computer = owner;
    struct errmsg errmsg;
    if (computer->is_storing) append(computer, &errmsg);
    computer->is_storing = false;
    process_exit(computer->must_end ? 0 : RESTARTS, "stopped");
}

static void stop(void *argument)
{
    struct computer *computer = argument;
    if (computer->is_stopping) return;
    computer->is_stopping = true;
    computer_stop_files(computer);
    node_stop(computer->node, on_stopped, computer);
}

void computer_stop(struct computer *computer)
{
    computer->must_end = true;
    computer_run(computer, stop, computer);
}

bool computer_run(struct computer *computer, void (*what)(void *argument), void *argument)
{
    return computer->process.is_running && process_run(&computer->process, what, argument);
}

bool computer_status(struct computer *computer, struct cluster_status *status)
{
    if (!computer->process.is_running) return false;
    node_status(computer->node, status);
    return true;
}

void computer_empty(struct computer *computer)
{
    check_files_wiped(computer);
    directory_empty(computer->path, &computer->disk.log);
    file_disk_free(&computer->file_disk);
    computer->exit_code = 0;
    computer_lose_data(computer);
}

void computer_lose_data(struct computer *computer)
{
    computer->lost_id = computer->disk.log.id;
    computer->is_odd = true;
    ledger_lost(computer);
}

void computer_save(struct computer *computer, bool is_image)
{
    directory_save(&computer->copy, computer->path, &computer->disk.log, is_image);
    computer->copy.lost_id = computer->lost_id;
    computer->copy.is_before_move = computer->has_moved;
}

void computer_put_back(struct computer *computer)
{
    computer->simulation->has_older_disk = true;
    computer->boots += computer->copy.is_image;
    check_files_wiped(computer);
    directory_put_back(&computer->copy, computer->path, &computer->disk.log);
    file_disk_accept(&computer->file_disk, &computer->process);
    computer->lost_id = computer->copy.lost_id;
    computer->has_moved = computer->has_moved || computer->copy.is_before_move;
    computer->is_odd = true;
    ledger_put_back(computer);
}

void computer_move(struct computer *computer)
{
    computer_kill(computer, true);
    computer->has_moved = computer->copy.is_before_move = true;
    unsigned moves = ++computer->simulation->network.moves[computer->place];
    snprintf(computer->address, sizeof computer->address, "10.0.%u.%u:7000", moves,
             computer->place + 1);
}

void computer_fill_disk(struct computer *computer, bool is_full)
{
    uint64_t free_bytes = (uint64_t)(is_full ? 10 : 1000) * MIB;
    if (computer->free_bytes == free_bytes) return;
    computer->free_bytes = free_bytes;
    computer_run(computer, look_at_disk, computer);
}

/* Keeps a new cluster from switching to the newest data format by itself. */
WRAP(uint32_t, formats_common, const struct change_view *members, uint64_t self,
     const struct peer_progress *progress, const char **oldest);
uint32_t __wrap_formats_common(const struct change_view *members, uint64_t self,
                               const struct peer_progress *progress, const char **oldest)
{
    const struct computer *computer = (const struct computer *)process_now();
    uint32_t common = __real_formats_common(members, self, progress, oldest);
    if (computer == NULL) return common;
    const struct simulation *simulation = computer->simulation;
    uint32_t limit = simulation->oldest_reads;
    return limit != 0 && limit < common ? limit : common;
}

WRAP(void, node_migrate, struct node *node, uint64_t now_ms);
void __wrap_node_migrate(struct node *node, uint64_t now_ms)
{
    const struct computer *computer = (const struct computer *)process_now();
    if (!computer->simulation->holds_migration) __real_node_migrate(node, now_ms);
}

WRAP(void, propose_pump, struct propose *propose, uint64_t now_ms, int64_t wall_ms);
/* If the leader looks for no ids before it appends, applying alone has to find the duplicates. */
void __wrap_propose_pump(struct propose *propose, uint64_t now_ms, int64_t wall_ms)
{
    struct computer *computer = (struct computer *)process_now();
    struct dedup *window = &computer->chat.window, kept = *window;
    if (!computer->simulation->is_blind) {
        __real_propose_pump(propose, now_ms, wall_ms);
        return;
    }
    dedup_init(window, 1);
    __real_propose_pump(propose, now_ms, wall_ms);
    dedup_close(window);
    *window = kept;
}

int __wrap_fallocate(int fd, int mode, off_t from, off_t len);

int __wrap_fallocate(int fd, int mode, off_t from, off_t len)
{
    const struct computer *computer = (const struct computer *)process_now();
    if (computer == NULL) return 0;
    if (computer->free_bytes >= DISK_FREE_MIN && !computer->is_over_quota) return 0;
    errno = ENOSPC;
    return -1;
}

static void read_states(void *argument)
{
    struct computer *computer = argument;
    read_history(computer);
    if (event_reader_begin(computer->reader, NULL) != 0) process_exit(99, "no reading");
    users_add_states(&computer->chat, computer->reader, computer->lines, computer->applied);
    event_reader_end(computer->reader);
}

void computer_tell_history(struct computer *computer)
{
    static const struct checker_line none;
    if (!computer_run(computer, read_states, computer)) return;
    checker_final(computer->simulation->checker, computer->place,
                  computer->applied == 0 ? &none : computer->lines, computer->applied);
}

#include "run.h"

#include <stdio.h>

#include "bad_events.h"
#include "base/mem.h"
#include "checker_files.h"
#include "checker_states.h"
#include "cluster/files/files_state.h"
#include "cluster/gossip/node_clocks.h"
#include "cluster/node_state.h"
#include "computer_counts.h"
#include "data_faults.h"
#include "dates.h"
#include "file_faults.h"
#include "forming.h"
#include "operator.h"
#include "restoring.h"
#include "users.h"

enum {
    CALM_MS = 500,
    FAULTS_MIN = 3,
    FAULTS_MAX = 7,
    LASTS_MS = 4500,
    LASTS_LONG_MS = 12 * 1000,
    LEVEL_MS = 30 * 1000, /* until nodes are up to date after the last fault */
    DELAY_MS = 30 * 1000, /* more, if a node may have to heal again */
    PROOF_MS = 30 * 1000,
    FINISH_MS = 120 * 1000,
    TOUR_MS = 60 * 1000, /* for the rest of the tour; the slowest clusters need more */
    STEP_MS = 50,
    OUTLOOK_PERCENT = 25,
    LOST_PERCENT = 12,
    ACCOUNTS_PERCENT = 35,
    FILES_PERCENT = 25,
    HEAL_PERCENT = 88,
    IMAGE_PERCENT = 30,
    INTERRUPT_PERCENT = 40,
    GO_ON_PERCENT = 35,
    PATROL_MS = 2500, /* until a node has checked a short history */
    COLLECT_MS = 1000,
    UPLOAD_STAYS_MS = 3600 * 1000 /* at most, after its last piece */
};

static void run_and_start(struct simulation *simulation, uint64_t for_ms)
{
    simulation_run(simulation, for_ms);
    operator_tend(simulation);
}

/* ---- the end of a run ---- */

/* Can only the end of cluster.boot_wait help the nodes, and may it still be ahead? */
static bool must_wait(struct simulation *simulation, uint64_t passed_ms)
{
    return simulation->boot_wait_ms != UINT32_MAX && passed_ms < simulation->boot_wait_ms &&
           ledger_why_stuck(simulation) == WAIT_UNANSWERED;
}

/* Nodes are soon up to date, whatever clients do meanwhile. The time in which they must wait does
 * not count. A step takes seconds if the operator waits for a command. */
static bool settle(struct simulation *simulation, struct run_result *result)
{
    uint64_t repaired_ms = simulation->schedule.now_ms, waited_ms = 0;
    uint64_t most_ms = LEVEL_MS + (simulation->losses > 1 ? DELAY_MS : 0);
    while (!simulation_is_level(simulation)) {
        uint64_t passed_ms = simulation->schedule.now_ms - repaired_ms;
        if (must_wait(simulation, passed_ms)) waited_ms = passed_ms;
        if (simulation->schedule.is_halted || passed_ms > waited_ms + most_ms) return false;
        if (passed_ms > most_ms || waited_ms >= LEVEL_MS)
            simulation->exceptions[WAIT_UNANSWERED] = true;
        run_and_start(simulation, STEP_MS);
    }
    result->level_ms = simulation->schedule.now_ms - repaired_ms;
    return true;
}

/* Every client is soon accepted again. */
static void prove(struct simulation *simulation, struct run_result *result)
{
    uint64_t begun_ms = simulation->schedule.now_ms;
    users_prove(simulation->users);
    while (!users_are_proved(simulation->users) &&
           simulation->schedule.now_ms - begun_ms < PROOF_MS)
        run_and_start(simulation, STEP_MS);
    result->proof_ms = simulation->schedule.now_ms - begun_ms;
    ledger_check_leader(simulation);
    if (!simulation->schedule.is_halted) users_end_proof(simulation->users, result->proof_ms);
}

/* Nobody waits for an answer any more, and all nodes are up to date. */
static bool come_to_rest(struct simulation *simulation)
{
    uint64_t until_ms = simulation->schedule.now_ms + FINISH_MS;
    while (simulation->schedule.now_ms < until_ms && !simulation->schedule.is_halted) {
        run_and_start(simulation, 5 * STEP_MS);
        if (!users_are_done(simulation->users) || !simulation_is_level(simulation)) continue;
        run_and_start(simulation, STEP_MS);
        if (users_are_done(simulation->users) && simulation_is_level(simulation)) return true;
    }
    return false;
}

static bool is_fetching(const struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (computer->is_member && computer->files != NULL && computer->files->fetches != NULL)
            return true;
    }
    return false;
}

/* Nodes may delete a file that was never sent when they have an event after its deadline. A piece
 * that was on its way while the clocks jumped makes a fresh upload, which needs its own hour. */
static bool finish_files(struct simulation *simulation)
{
    file_faults_pass_deadlines(simulation);
    if (operator_count(simulation) == 1) simulation_run(simulation, WALL_CLOCK_DOUBT_MS);
    simulation_run(simulation, COLLECT_MS);
    users_prove(simulation->users);
    if (!come_to_rest(simulation)) return false;
    for (unsigned ms = 0; ms < FINISH_MS && is_fetching(simulation); ms += STEP_MS)
        simulation_run(simulation, STEP_MS);
    file_faults_pass_time(simulation, UPLOAD_STAYS_MS);
    simulation_run(simulation, COLLECT_MS);
    check_files_end(simulation);
    return true;
}

static void finish_tour(struct simulation *simulation)
{
    users_extend_tour(simulation->users, true);
    for (unsigned ms = 0; ms < TOUR_MS && users_are_touring(simulation->users); ms += STEP_MS)
        run_and_start(simulation, STEP_MS);
    users_extend_tour(simulation->users, false);
}

static bool finish(struct simulation *simulation, struct run_result *result)
{
    users_finish(simulation->users);
    for (unsigned i = 0; i < simulation->count; i++)
        simulation->computers[i].away_ms = 0;
    if (!settle(simulation, result)) return false;
    prove(simulation, result);
    finish_tour(simulation);
    if (!come_to_rest(simulation)) return false;
    dates_check(simulation);
    return come_to_rest(simulation) && (!simulation->has_files || finish_files(simulation));
}

/* ---- the judgement ---- */

static void name_errors(const struct checker_report *report, char *out, size_t size)
{
    int len = snprintf(out, size, "%s", checker_name(report->first));
    for (int i = 0; i < CHECKER_ERRORS && len < (int)size; i++) {
        if (report->counts[i] == 0 || (enum checker_error)i == report->first) continue;
        len += snprintf(out + len, size - (size_t)len, " %s", checker_name((enum checker_error)i));
    }
}

static bool check_states(struct simulation *simulation, struct errmsg *errmsg)
{
    struct checked_node nodes[COMPUTERS_MAX];
    size_t count = 0;
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (!computer->is_member || !computer->process.is_running) continue;
        nodes[count++] = (struct checked_node){computer->name, &computer->chat, computer->store,
                                               computer->reader};
    }
    return states_check(nodes, count, 0, errmsg);
}

static void describe_nodes(struct simulation *simulation, char *out, size_t size)
{
    size_t len = 0;
    for (unsigned i = 0; i < simulation->count && len < size; i++) {
        struct computer *computer = &simulation->computers[i];
        struct cluster_status status;
        const char *words = computer->last_words;
        if (!computer->is_wanted) continue;
        if (computer_status(computer, &status)) {
            words = status.is_ready                  ? "ready"
                    : status.availability == JOINING ? status.joining_note
                                                     : "not ready";
            for (int cause = 0; cause < HEALING_CAUSES && status.availability != JOINING; cause++) {
                const struct healing *healing = &computer->node->healings.of[cause];
                if (healing->step != HEALING_NONE && healing->step != HEALING_DONE)
                    words = healing->detail;
            }
        }
        len += (size_t)snprintf(out + len, size - len, "\n  %s%s at %u: %.170s", computer->name,
                                computer->process.is_running ? "" : " is off",
                                (unsigned)computer->applied, words);
    }
}

/* All that clients and pages saw before the exception must fit the ledger's history. Only the
 * checks that need a node's final state are left out. */
static void judge_until(struct simulation *simulation, enum exception exception,
                        struct run_result *result)
{
    static const struct checker_line none;
    const struct ledger *ledger = simulation->ledger;
    trace(&simulation->schedule, "---- an exception, %s", exception_words(exception));
    simulation->exceptions[exception] = true;
    checker_final(simulation->checker, 0, ledger->events == 0 ? &none : ledger->lines,
                  ledger->events);
    checker_run(simulation->checker, &result->report);
    result->is_good = true;
    for (int i = 0; i < CHECKER_ERRORS; i++) {
        bool needs_node = i == CHECKER_WRONG_STATE || i == CHECKER_WRONG_THREAD ||
                          i == CHECKER_WRONG_PIN || i == CHECKER_WRONG_ACCOUNT ||
                          i == CHECKER_VIEW_STALLED;
        if (needs_node || result->report.counts[i] == 0) continue;
        result->is_good = false;
        snprintf(result->error, sizeof result->error, "%s", checker_name((enum checker_error)i));
        snprintf(result->words, sizeof result->words, "before an exception, %s",
                 exception_words(exception));
    }
}

static void judge_rescue(struct simulation *simulation, struct run_result *result)
{
    struct errmsg errmsg;
    result->is_good = rescues_follow(simulation, &errmsg);
    if (result->is_good) return;
    snprintf(result->error, sizeof result->error, "NOT_RESCUED");
    size_t len = (size_t)snprintf(result->words, sizeof result->words, "%.200s", errmsg.text);
    describe_nodes(simulation, result->words + len, sizeof result->words - len);
}

static void judge(struct simulation *simulation, bool is_finished, struct run_result *result)
{
    struct errmsg errmsg;
    if (is_finished) bad_events_check(simulation);
    for (unsigned i = 0; i < simulation->count && is_finished; i++)
        if (simulation->computers[i].is_member) computer_tell_history(&simulation->computers[i]);
    bool is_good = checker_run(simulation->checker, &result->report);
    bool has_complaint = simulation->complaint[0] != '\0';
    result->is_good = is_good && is_finished && !has_complaint;
    if (has_complaint) {
        snprintf(result->error, sizeof result->error, "COMPLAINT");
        snprintf(result->words, sizeof result->words, "%s", simulation->complaint);
    } else if (!is_finished) {
        snprintf(result->error, sizeof result->error, "STUCK");
        describe_nodes(simulation, result->words, sizeof result->words);
    } else if (!is_good) {
        name_errors(&result->report, result->error, sizeof result->error);
        snprintf(result->words, sizeof result->words, "%s", result->report.words);
    } else if (!check_states(simulation, &errmsg)) {
        result->is_good = false;
        snprintf(result->error, sizeof result->error, "WRONG_STATE");
        snprintf(result->words, sizeof result->words, "%s", errmsg.text);
    } else if (!simulation_check_counts(simulation, &errmsg)) {
        result->is_good = false;
        snprintf(result->error, sizeof result->error, "WRONG_COUNTS");
        snprintf(result->words, sizeof result->words, "%s", errmsg.text);
    }
}

/* ---- the schedule ---- */

static void run_faults(struct simulation *simulation, struct run_result *result)
{
    struct schedule *schedule = &simulation->schedule;
    unsigned count = (unsigned)draw_between(schedule, FAULTS_MIN, FAULTS_MAX);
    for (unsigned i = 0; i < count && !schedule->is_halted; i++) {
        dates_begin(simulation);
        bool is_double = draw_chance(schedule, 30);
        simulation->interruptions_left = draw_chance(schedule, INTERRUPT_PERCENT) ? 3 : 0;
        for (unsigned k = 0; k <= (unsigned)is_double; k++) {
            enum fault_kind kind = fault_draw(simulation);
            if (k > 0) simulation_run(simulation, draw_between(schedule, 50, 1500));
            result->kinds[kind]++;
            result->faults++;
            file_faults_begin(simulation);
            fault_begin(simulation, kind);
            if (draw_chance(schedule, IMAGE_PERCENT))
                data_faults_save(&simulation->computers[draw(schedule, simulation->count)], true);
            if (draw_chance(schedule, 50)) operator_backup(simulation);
        }
        uint64_t most_ms = draw_chance(schedule, 15) ? LASTS_LONG_MS : LASTS_MS;
        simulation_run(simulation, draw_between(schedule, 500, most_ms));
        operator_end_waits(simulation);
        if (draw_chance(schedule, OUTLOOK_PERCENT)) faults_try_outlook(simulation);
        dates_repair(simulation);
        faults_repair(simulation);
        if (i + 1 < count) simulation_run(simulation, draw_between(schedule, 100, 2500));
        if (i + 1 == count || draw_chance(schedule, 70)) data_faults_end_clone(simulation);
    }
    if (simulation->has_bad_events) simulation_run(simulation, PATROL_MS);
}

/* In some runs all data is lost once. A backup that was made at rest has every message. */
static bool lose_and_restore(struct simulation *simulation)
{
    if (!simulation->is_lost) return true;
    users_finish(simulation->users);
    for (unsigned i = 0; i < simulation->count; i++)
        simulation->computers[i].away_ms = 0;
    if (!come_to_rest(simulation) || simulation->complaint[0] != '\0') return false;
    restore_backup(simulation);
    users_go_on(simulation->users);
    return true;
}

static void begin(struct simulation *simulation, const struct run_options *options)
{
    static const unsigned windows[] = {8, 16, 64, 1 << 17}, keeps[] = {4, 8, 16, 64};
    static const unsigned disks[] = {1, 1, 4, 4, 25, 25, 300, 700};
    static const uint32_t waits_ms[] = {0,     4000,       8000,       60000,
                                        60000, UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct schedule chance;
    schedule_init(&chance, ~options->seed);
    unsigned dice = (unsigned)draw(&chance, 100);
    unsigned founders = dice < 20 ? 5 : dice < 90 ? 3 : 1;
    unsigned window = windows[draw(&chance, 4)], keep_log = keeps[draw(&chance, 4)];
    simulation_init(simulation, options->seed, founders, draw_chance(&chance, 40));
    simulation->schedule.traces = options->traces;
    simulation->mistake = options->mistake;
    simulation->has_twins = options->has_twins;
    simulation->seeks_forks = options->seeks_forks;
    simulation->window = window;
    simulation->keep_log = keep_log;
    simulation->disk_ms = disks[draw(&chance, 8)];
    simulation->lookup_ms = draw_chance(&chance, 30) ? 1500 : 5;
    simulation->is_blind = draw_chance(&chance, 30);
    bool upgrades = draw_chance(&chance, 15);
    if (upgrades) simulation->oldest_reads = DATA_FORMAT_OLDEST;
    simulation->is_lost = draw_chance(&chance, LOST_PERCENT) && !upgrades;
    simulation->has_accounts =
        draw_chance(&chance, ACCOUNTS_PERCENT) && !options->stays_open && !upgrades;
    simulation->has_files = options->files == FILES_BY_SEED ? draw_chance(&chance, FILES_PERCENT)
                                                            : options->files == FILES_ALWAYS;
    simulation->may_heal = draw_chance(&chance, HEAL_PERCENT);
    simulation->boot_wait_ms = waits_ms[draw(&chance, 8)];
    simulation->uses_go_on = draw_chance(&chance, GO_ON_PERCENT);
    trace(&simulation->schedule,
          "---- %u founders, heal %d, boot_wait %u ms, disks %u ms, files %d", founders,
          simulation->may_heal, (unsigned)simulation->boot_wait_ms, simulation->disk_ms,
          simulation->has_files);
    for (unsigned i = 0; i < simulation->count; i++)
        simulation->computers[i].disk.latency_ms = simulation->disk_ms;
}

void run_seed(const struct run_options *options, struct run_result *result)
{
    struct simulation *simulation = mem_new(sizeof *simulation);
    *result = (struct run_result){.is_good = false};
    struct oracle oracle = {.number = 0};
    struct ledger ledger = {.committed = 0};
    struct rescues rescues = {.count = 0};
    begin(simulation, options);
    simulation->ledger = &ledger;
    simulation->oracle = &oracle;
    simulation->rescues = &rescues;
    struct users *users = users_new(
        simulation,
        &(struct users_options){.clients = 6, .pages = 4, .commands = 200, .pause_ms = 600});
    bool is_good = form_cluster(simulation);
    if (is_good) {
        users_start(users);
        simulation_run(simulation, CALM_MS);
        if (simulation->has_files) file_faults_open(simulation);
        if (simulation->is_lost) run_faults(simulation, result);
        is_good = lose_and_restore(simulation);
    }
    if (is_good) {
        run_faults(simulation, result);
        is_good = finish(simulation, result);
    }
    enum exception exception = ledger_judge(simulation, is_good);
    if (exception == NO_EXCEPTION)
        judge(simulation, is_good, result);
    else
        judge_until(simulation, exception, result);
    if (exception_needs_rescue(exception) && result->is_good) judge_rescue(simulation, result);
    result->counts = *simulation;
    simulation_close(simulation);
    users_free(users);
    ledger_close(&ledger);
    rescues_close(&rescues);
    oracle_close(&oracle);
    mem_free(simulation);
}

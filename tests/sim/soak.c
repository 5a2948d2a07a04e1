/* Runs many simulated clusters, one for each seed.
 *
 *   soak [--from N] [--seeds N] [--seconds N] [--until-failure]
 *   soak --seed N [--trace]        repeats one seed exactly
 *
 * With --files, clients send files in every seed instead of a quarter of them.
 * With --forks, every third fault is a power cut that may lose messages, for the rescue.
 * Seeds with an even number have twins (twins.h), except with --no-twins.
 *
 * A run of 25 seeds or more fails if some kind of event was never applied in the newest format.
 * The report counts the seeds in which a promise could not be kept (ledger.h).
 */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "healings.h"
#include "run.h"

enum { LEVEL_LONG_MS = 20 * 1000, ALL_KINDS_SEEDS = 25, TELLING_SEEDS = 100, ITEMS_SEEDS = 400 };

struct settings {
    uint64_t from, seeds, seconds;
    bool traces, stops, has_files, omits_twins, seeks_forks;
};

struct totals {
    uint64_t seeds, failed, commands, acknowledged, unknown, present, rejected, mounts, views;
    uint64_t virtual_ms, events, elections, kills, exits, gaps, searched_again, found, changes;
    uint64_t rejoined, outlooks, backups, restored, faults, kinds[FAULTS], level_ms, level_max_ms,
        proof_ms, proof_max_ms;
    uint64_t wait_max_ms;
    uint64_t twins, twins_refused;
    uint64_t go_on_seeds, doubt_seeds, go_ons;
    uint64_t teams, teams_restored, links_used_up, locked_out, fetched_erased;
    uint64_t private_teams, private_restored, room_facts[ROOM_FACTS];
    uint64_t with_files, file_facts[FILE_FACTS];
    uint64_t unread_mentions, unread_replies;
    uint64_t healed[HEALING_CAUSES], interrupted, exceptions[EXCEPTIONS], waits[WAIT_KINDS];
    struct kind_counts applied;
};

static void read_arguments(struct settings *settings, int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        const char *value = i + 1 < argc ? argv[i + 1] : "";
        if (strcmp(argv[i], "--trace") == 0) {
            settings->traces = true;
            continue;
        }
        if (strcmp(argv[i], "--files") == 0) {
            settings->has_files = true;
            continue;
        }
        if (strcmp(argv[i], "--forks") == 0) {
            settings->seeks_forks = true;
            continue;
        }
        if (strcmp(argv[i], "--no-twins") == 0) {
            settings->omits_twins = true;
            continue;
        }
        if (strcmp(argv[i], "--until-failure") == 0) {
            settings->stops = true;
            continue;
        }
        if (strcmp(argv[i], "--from") == 0) {
            settings->from = strtoull(value, NULL, 10);
        } else if (strcmp(argv[i], "--seeds") == 0) {
            settings->seeds = strtoull(value, NULL, 10);
        } else if (strcmp(argv[i], "--seconds") == 0) {
            settings->seconds = strtoull(value, NULL, 10);
        } else if (strcmp(argv[i], "--seed") == 0) {
            settings->from = strtoull(value, NULL, 10);
            settings->seeds = 1;
        } else {
            fprintf(stderr, "soak: unknown argument '%s'\n", argv[i]);
            exit(2);
        }
        i++;
    }
}

static void raise_to(uint64_t *most, uint64_t value)
{
    if (value > *most) *most = value;
}

static void add_healings(struct totals *totals, const struct simulation *counts)
{
    totals->interrupted += counts->interrupted;
    totals->go_ons += counts->go_ons;
    totals->go_on_seeds += counts->go_ons > 0;
    totals->doubt_seeds += counts->go_ons_in_doubt > 0;
    totals->twins += counts->twins;
    totals->twins_refused += counts->twins_refused;
    for (int i = 0; i < HEALING_CAUSES; i++)
        totals->healed[i] += counts->healed[i];
    for (int i = 0; i < EXCEPTIONS; i++)
        totals->exceptions[i] += counts->exceptions[i];
    for (int i = 0; i < WAIT_KINDS; i++)
        totals->waits[i] += counts->waits[i];
}

static void add(struct totals *totals, const struct run_result *result)
{
    const struct checker_report *report = &result->report;
    const struct simulation *counts = &result->counts;
    totals->seeds++;
    totals->failed += !result->is_good;
    totals->commands += report->commands;
    totals->acknowledged += report->acknowledged;
    totals->unknown += report->unknown;
    totals->present += report->unknown_present;
    totals->rejected += report->rejected;
    totals->mounts += report->mounts;
    totals->views += report->views;
    totals->virtual_ms += counts->schedule.now_ms;
    totals->events += counts->schedule.events;
    totals->elections += counts->elections;
    totals->kills += counts->kills;
    totals->exits += counts->exits;
    totals->gaps += counts->gaps;
    totals->searched_again += counts->searched_again;
    totals->found += counts->found;
    totals->changes += counts->changes;
    totals->rejoined += counts->rejoined;
    totals->outlooks += counts->outlooks;
    totals->backups += counts->backups;
    totals->restored += counts->restored;
    totals->teams += counts->has_accounts;
    totals->teams_restored += counts->has_accounts && counts->restored > 0;
    totals->links_used_up += counts->links_used_up;
    totals->locked_out += counts->locked_out;
    totals->fetched_erased += counts->fetched_erased;
    bool has_private = counts->room_facts[PRIVATE_ROOMS] > 0;
    totals->private_teams += has_private;
    totals->private_restored += has_private && counts->restored > 0;
    for (int i = 0; i < ROOM_FACTS; i++)
        totals->room_facts[i] += counts->room_facts[i];
    totals->with_files += counts->has_files;
    for (int i = 0; i < FILE_FACTS; i++)
        totals->file_facts[i] += counts->file_facts[i];
    totals->unread_mentions += counts->counted.mentions;
    totals->unread_replies += counts->counted.replies;
    kind_counts_add(&totals->applied, &counts->applied);
    add_healings(totals, counts);
    totals->faults += result->faults;
    for (int i = 0; i < FAULTS; i++)
        totals->kinds[i] += result->kinds[i];
    totals->level_ms += result->level_ms;
    totals->proof_ms += result->proof_ms;
    raise_to(&totals->level_max_ms, result->level_ms);
    raise_to(&totals->proof_max_ms, result->proof_ms);
    raise_to(&totals->wait_max_ms, counts->wait_max_ms);
}

static void report_rooms(const struct totals *t)
{
#define ROOM_FACT_WORDS(name, words) words,
    static const char *const facts[] = {ROOM_FACT_TABLE(ROOM_FACT_WORDS)};
#undef ROOM_FACT_WORDS
    printf("rooms: %" PRIu64 " clusters had private ones, %" PRIu64 " restored;", t->private_teams,
           t->private_restored);
    for (int i = 0; i < ROOM_FACTS; i++)
        printf(" %s %" PRIu64 "%s", facts[i], t->room_facts[i], i + 1 < ROOM_FACTS ? "," : "\n");
}

static void report_files(const struct totals *t)
{
#define FILE_FACT_WORDS(name, words) words,
    static const char *const facts[] = {FILE_FACT_TABLE(FILE_FACT_WORDS)};
#undef FILE_FACT_WORDS
    printf("files: %" PRIu64 " clusters had some;", t->with_files);
    for (int i = 0; i < FILE_FACTS; i++)
        printf(" %s %" PRIu64 "%s", facts[i], t->file_facts[i], i + 1 < FILE_FACTS ? "," : "\n");
}

static void report_healings(const struct totals *t)
{
    printf("healings:");
    for (int i = 0; i < HEALING_CAUSES; i++)
        printf(" %s %" PRIu64 ",", healings_words((enum healing_cause)i), t->healed[i]);
    printf(" interrupted %" PRIu64 "\n", t->interrupted);
    printf("twins: %" PRIu64 " started, %" PRIu64 " exited as copies\n", t->twins,
           t->twins_refused);
    printf("go-on: %" PRIu64 " times in %" PRIu64 " seeds; in %" PRIu64 " it left members out\n",
           t->go_ons, t->go_on_seeds, t->doubt_seeds);
    printf("seeds with a promise that could not be kept:\n");
    for (int i = NO_EXCEPTION + 1; i < EXCEPTIONS; i++)
        printf("%8" PRIu64 "  %s\n", t->exceptions[i], exception_words((enum exception)i));
    printf("seeds without an older disk, in which a majority waited for a node because:\n");
    for (int i = 0; i < WAIT_KINDS; i++)
        printf("%8" PRIu64 "  %s\n", t->waits[i], waits_words((enum wait_kind)i));
}

static void report(const struct totals *t, double seconds)
{
    double seeds = (double)(t->seeds == 0 ? 1 : t->seeds);
    printf("%" PRIu64 " seeds, %" PRIu64
           " failed; %.1f s, %.0f seeds a minute, %.0f hours of simulated time\n",
           t->seeds, t->failed, seconds, 60 * seeds / seconds, (double)t->virtual_ms / 3600e3);
    printf("commands %" PRIu64 ": %" PRIu64 " acknowledged, %" PRIu64 " unknown (%" PRIu64
           " of them in the log), %" PRIu64 " refused\n",
           t->commands, t->acknowledged, t->unknown, t->present, t->rejected);
    printf("pages: %" PRIu64 " mounts, %" PRIu64 " messages shown\n", t->mounts, t->views);
    printf("faults %" PRIu64 ":", t->faults);
    for (int i = 0; i < FAULTS; i++)
        printf(" %s %" PRIu64 "%s", fault_words((enum fault_kind)i), t->kinds[i],
               i + 1 < FAULTS ? "," : "\n");
    printf("nodes: %" PRIu64 " killed, %" PRIu64 " exited, %" PRIu64 " rejoined; %" PRIu64
           " elections, %" PRIu64 " gaps, %" PRIu64 " changes of members\n",
           t->kills, t->exits, t->rejoined, t->elections, t->gaps, t->changes);
    printf("ids: %" PRIu64 " found in a store, %" PRIu64 " searched again; \"any one may fail\" "
           "tried %" PRIu64 " times; %" PRIu64 " backups, and after %" PRIu64 " one was restored\n",
           t->found, t->searched_again, t->outlooks, t->backups, t->restored);
    printf("accounts: %" PRIu64 " clusters, %" PRIu64 " restored; %" PRIu64
           " came too late for a link, %" PRIu64 " messages after a deactivation, %" PRIu64
           " events fetched without a body\n",
           t->teams, t->teams_restored, t->links_used_up, t->locked_out, t->fetched_erased);
    printf("oracle: %" PRIu64 " unread mentions and %" PRIu64 " unread replies on every node\n",
           t->unread_mentions, t->unread_replies);
    kind_counts_print(&t->applied);
    report_rooms(t);
    report_files(t);
    report_healings(t);
    printf("after the last fault: nodes up to date after %.1f s on average, %.1f s at most; then "
           "every client accepted after %.1f and %.1f s. Longest wait for an answer: %.1f s\n",
           (double)t->level_ms / 1000 / seeds, (double)t->level_max_ms / 1000,
           (double)t->proof_ms / 1000 / seeds, (double)t->proof_max_ms / 1000,
           (double)t->wait_max_ms / 1000);
}

/* Good seeds prove nothing about what happened in none of them. */
static bool is_telling(const struct totals *t)
{
    /* Items occur only in the few seeds that have both accounts and files. */
    if (t->seeds >= ALL_KINDS_SEEDS && !kind_counts_check(&t->applied, t->seeds >= ITEMS_SEEDS))
        return false;
    if (t->seeds < TELLING_SEEDS) return true;
    bool is_rich = t->found > 0 && t->searched_again > 0 && t->gaps > 0 && t->changes > 0 &&
                   t->exits > 0 && t->restored > 0 && t->links_used_up > 0 && t->locked_out > 0 &&
                   t->fetched_erased > 0 && t->unread_mentions > 0 && t->unread_replies > 0 &&
                   t->doubt_seeds > 0;
    for (int i = 0; i < ROOM_FACTS; i++)
        is_rich = is_rich && t->room_facts[i] > 0;
    for (int i = 0; i < FILE_FACTS; i++)
        is_rich = is_rich && t->file_facts[i] > 0;
    for (int i = 0; i < FAULTS; i++)
        is_rich = is_rich && t->kinds[i] > 0;
    for (int i = 0; i < HEALING_CAUSES; i++)
        is_rich = is_rich && t->healed[i] > 0;
    if (!is_rich) printf("too little happened: one of these figures must not be 0\n");
    return is_rich;
}

static uint64_t running; /* the seed */

static void on_crash(int number)
{
    dprintf(STDOUT_FILENO, "seed %" PRIu64 ": the process ends by signal %d\n", running, number);
    _exit(3);
}

static double seconds_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void print_waits(uint64_t seed, const struct run_result *result)
{
    for (enum wait_kind kind = 0; kind < WAIT_KINDS; kind++) {
        if (result->counts.waits[kind])
            printf("seed %" PRIu64 ": a node waited because %s\n", seed, waits_words(kind));
    }
}

static void print_kept(uint64_t seed, const struct run_result *result)
{
    for (enum exception exception = 0; exception < EXCEPTIONS; exception++) {
        if (exception_keeps_messages(exception) && result->counts.exceptions[exception])
            printf("seed %" PRIu64 ": %s\n", seed, exception_words(exception));
    }
}

static void print_failure(uint64_t seed, const struct run_result *result,
                          const struct settings *settings, const char *program)
{
    printf("seed %" PRIu64 ": %s: %s\n  again: %s --seed %" PRIu64 " --trace%s%s%s\n", seed,
           result->error, result->words, program, seed, settings->has_files ? " --files" : "",
           settings->omits_twins ? " --no-twins" : "", settings->seeks_forks ? " --forks" : "");
    fflush(stdout);
}

int main(int argc, char **argv)
{
    struct settings settings = {.from = 1, .seeds = 100};
    struct totals totals = {.seeds = 0};
    read_arguments(&settings, argc, argv);
    signal(SIGSEGV, on_crash);
    signal(SIGABRT, on_crash);
    double begun = seconds_now();
    for (uint64_t i = 0; i < settings.seeds; i++) {
        struct run_result result;
        uint64_t seed = running = settings.from + i;
        run_seed(&(struct run_options){.seed = seed,
                                       .traces = settings.traces,
                                       .seeks_forks = settings.seeks_forks,
                                       .has_twins = seed % 2 == 0 && !settings.omits_twins,
                                       .files = settings.has_files ? FILES_ALWAYS : FILES_BY_SEED},
                 &result);
        if (settings.traces || result.level_ms > LEVEL_LONG_MS)
            printf("seed %" PRIu64 ": up to date after %.1f s\n", seed,
                   (double)result.level_ms / 1000);
        print_waits(seed, &result);
        print_kept(seed, &result);
        add(&totals, &result);
        if (!result.is_good) {
            print_failure(seed, &result, &settings, argv[0]);
            if (settings.stops) break;
        }
        if (settings.seconds > 0 && seconds_now() - begun >= (double)settings.seconds) break;
    }
    report(&totals, seconds_now() - begun);
    return totals.failed == 0 && is_telling(&totals) ? 0 : 1;
}

#include "bad_events.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/mem.h"
#include "store/read_all.h"

/* Returns NULL unless the node runs, and has the real event. */
static struct shared *read_event(const struct computer *computer, uint64_t number)
{
    struct event event;
    struct slice bytes;
    if (!computer->process.is_running || event_reader_begin(computer->reader, NULL) != 0)
        return NULL;
    bool is_read = event_reader_get(computer->reader, number, &event, &bytes) == 0;
    struct shared *copy = is_read && !event.is_unreadable ? shared_copy(bytes) : NULL;
    event_reader_end(computer->reader);
    return copy;
}

/* Unused pages may have the same bytes, so this changes them everywhere. */
static void flip_in_file(const char *path, struct slice bytes, uint64_t bit)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) abort();
    size_t size = (size_t)lseek(fd, 0, SEEK_END);
    uint8_t *file = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0), *at = file;
    if (file == MAP_FAILED) abort();
    while ((at = memmem(at, size - (size_t)(at - file), bytes.at, bytes.len)) != NULL)
        at[bit / 8] ^= (uint8_t)(1u << bit % 8);
    munmap(file, size);
    close(fd);
}

bool bad_events_flip(struct computer *victim, uint64_t number)
{
    struct simulation *simulation = victim->simulation;
    char path[512];
    struct shared *bytes = read_event(victim, number);
    if (bytes == NULL) return false;
    trace(&simulation->schedule, "---- a bad bit in event %" PRIu64 " of %s", number, victim->name);
    data_dir_path(&victim->dir, "history/data.mdb", path, sizeof path);
    flip_in_file(path, shared_slice(bytes), draw(&simulation->schedule, 8 * bytes->len));
    shared_unref(bytes);
    ledger_bad_event(simulation, number);
    simulation->losses++;
    simulation->has_bad_events = victim->had_bad_event = victim->is_odd = true;
    return true;
}

/* Prefers the message that was removed last, because a peer may still have its text. */
static uint64_t choose_event(const struct computer *victim)
{
    struct schedule *schedule = victim->process.schedule;
    bool wants_removed = draw_chance(schedule, 50);
    for (uint64_t i = victim->durable; wants_removed && i > 0; i--)
        if (victim->lines[i - 1].kind == REMOVES) return victim->lines[i - 1].about;
    return 1 + draw(schedule, victim->durable);
}

void bad_events_strike(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    struct schedule *schedule = &simulation->schedule;
    struct computer *other = &simulation->computers[draw(schedule, simulation->count)];
    if (other != victim && draw_chance(schedule, 50)) {
        other->is_store_stuck = simulation->is_rough = true;
        simulation_run(simulation, draw(schedule, 3000));
    }
    if (!victim->process.is_running || victim->durable == 0) return;
    uint64_t number = choose_event(victim);
    if (!bad_events_flip(victim, number)) return;
    if (simulation->may_heal && draw_chance(schedule, 30))
        bad_events_flip(other, draw_chance(schedule, 50) ? number : choose_event(victim));
    /* Without cluster.heal, the first read ends the node. Here that is the one at its start. */
    if (simulation->may_heal && draw_chance(schedule, 70)) return;
    computer_kill(victim, false);
    computer_start(victim);
}

enum stored { ABSENT, DAMAGED, PLACEHOLDER, SOUND };

static enum stored look_at_disk(const struct computer *computer, uint64_t number)
{
    struct event_reader *reader;
    struct event_meta meta;
    struct event event;
    enum stored stored = ABSENT;
    struct event_store *store = remains_open(computer);
    if (store == NULL) return ABSENT;
    if (event_reader_once(&reader, store, &meta) == 0 && number <= meta.number) {
        stored = DAMAGED;
        if (event_reader_get(reader, number, &event, NULL) == 0)
            stored = event.is_unreadable ? PLACEHOLDER : SOUND;
    }
    event_reader_close(reader);
    event_store_close(store);
    return stored;
}

bool bad_events_are_on_disk(const struct computer *computer)
{
    const struct ledger *ledger = computer->simulation->ledger;
    for (size_t i = 0; ledger != NULL && i < ledger->bad_events_count; i++)
        if (look_at_disk(computer, ledger->bad_events[i]) == DAMAGED) return true;
    return false;
}

/* A voter that is merely off still has its copy. */
static bool has_copy(const struct simulation *simulation, uint64_t number)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (computer->is_member && ledger_may_use_data(computer) &&
            look_at_disk(computer, number) == SOUND)
            return true;
    }
    return false;
}

bool bad_events_is_destroyed(struct simulation *simulation, uint64_t number)
{
    const struct ledger *ledger = simulation->ledger;
    for (size_t i = 0; ledger != NULL && i < ledger->bad_events_count; i++)
        if (ledger->bad_events[i] == number) return !has_copy(simulation, number);
    return false;
}

bool bad_events_lack_a_copy(struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    for (size_t i = 0; i < ledger->bad_events_count; i++)
        if (!has_copy(simulation, ledger->bad_events[i])) return true;
    return false;
}

void bad_events_check(struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count && simulation->has_bad_events; i++) {
        const struct computer *computer = &simulation->computers[i];
        struct event_store_damage damage;
        struct errmsg errmsg = {.text = ""};
        if (!computer->is_member || !computer->process.is_running) continue;
        if (event_store_verify(computer->store, NULL, NULL, &damage, &errmsg) != 0)
            simulation_complain(simulation, "NOT_REPAIRED: %s: %s", computer->name, errmsg.text);
    }
}

#include "data_faults.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "operator.h"
#include "users.h"

enum {
    REMEMBERED_MS = 12 * 1000, /* until MEMBERS has what the others have reported */
    HIDDEN_MS = 10 * 1000,
    ABSENT_MS = 80 * 1000, /* until absent nodes cannot vouch for the others */
    ABSENT_PERCENT = 30,
    GONE_ON_MS = 75 * 1000 /* with the longest cluster.boot_wait that ends */
};

/* Short times are as likely as long ones. */
static void run_a_while(struct simulation *simulation)
{
    struct schedule *schedule = &simulation->schedule;
    simulation_run(simulation, draw(schedule, UINT64_C(32) << draw(schedule, 8)));
}

static void cut_power(struct computer *victim)
{
    victim->simulation->losses++;
    computer_kill(victim, true);
}

static void boot(struct computer *victim)
{
    computer_kill(victim, true);
    computer_start(victim);
}

/* ---- older and empty disks ---- */

bool data_faults_save(struct computer *computer, bool is_image)
{
    if (access(computer->path, F_OK) != 0) return false;
    trace(computer->process.schedule, "---- %s of %s", is_image ? "an image" : "a copy",
          computer->name);
    computer_save(computer, is_image);
    return true;
}

static bool has_copy(const struct computer *computer)
{
    return computer->copy.path[0] != '\0';
}

static void put_back(struct computer *victim)
{
    if (!has_copy(victim)) return;
    trace(victim->process.schedule, "---- %s gets its copy back", victim->name);
    victim->simulation->losses++;
    computer_kill(victim, draw_chance(victim->process.schedule, 50));
    computer_put_back(victim);
    computer_start(victim);
}

void data_faults_empty(struct computer *victim)
{
    cut_power(victim);
    computer_empty(victim);
    if (draw_chance(victim->process.schedule, 70)) computer_start(victim);
}

void data_faults_put_back(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    struct schedule *schedule = &simulation->schedule;
    if (!has_copy(victim) || draw_chance(schedule, 30)) {
        data_faults_save(victim, draw_chance(schedule, 60));
        run_a_while(simulation);
        if (draw_chance(schedule, 15)) simulation_run(simulation, REMEMBERED_MS);
    }
    /* Sometimes no node runs that remembers what the victim had. */
    unsigned percent = 50 * (unsigned)draw(schedule, 3);
    for (unsigned i = 0; i < simulation->count; i++)
        if (draw_chance(schedule, percent)) computer_kill(&simulation->computers[i], false);
    put_back(victim);
}

void data_faults_put_all_back(struct simulation *simulation)
{
    struct schedule *schedule = &simulation->schedule;
    struct computer *newest = &simulation->computers[0];
    unsigned first = (unsigned)draw(schedule, simulation->count);
    data_faults_end_clone(simulation);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[(first + i) % simulation->count];
        if (!computer->is_listed || (has_copy(computer) && draw_chance(schedule, 30))) continue;
        data_faults_save(computer, true);
        run_a_while(simulation);
    }
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        computer_kill(computer, true);
        if (computer->is_member && ledger_held(computer) > ledger_held(newest)) newest = computer;
    }
    /* Then nothing may be lost, and the run goes on to all its checks. */
    if (draw_chance(schedule, 75)) data_faults_save(newest, true);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[(first + i) % simulation->count];
        if (!computer->is_listed) continue;
        put_back(computer);
        run_a_while(simulation);
    }
}

/* ---- partitions around a node that forgets ---- */

/* Returns a bit for each of some members, who are a majority together with the victim. */
static unsigned choose_minority(const struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    unsigned side = 0, left = operator_count(simulation) / 2;
    unsigned first = (unsigned)draw(&simulation->schedule, simulation->count);
    for (unsigned i = 0; i < simulation->count && left > 0; i++) {
        unsigned place = (first + i) % simulation->count;
        if (place == victim->place || !simulation->computers[place].is_member) continue;
        side |= 1u << place;
        left--;
    }
    return side;
}

static void divide(struct simulation *simulation, unsigned side)
{
    trace(&simulation->schedule, "---- the places 0x%x are cut off", side);
    for (unsigned i = 0; i < simulation->count; i++)
        for (unsigned k = 0; k < simulation->count; k++)
            network_cut(&simulation->network, i, k, (side >> i & 1) != (side >> k & 1));
}

void data_faults_hide_witnesses(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    struct schedule *schedule = &simulation->schedule;
    unsigned away = choose_minority(victim), dice = (unsigned)draw(schedule, 100);
    if (draw_chance(schedule, ABSENT_PERCENT)) {
        divide(simulation, away);
        users_finish(simulation->users); /* so that they have commands left afterwards */
        simulation_run(simulation, ABSENT_MS);
        users_go_on(simulation->users);
    }
    data_faults_save(victim, draw_chance(schedule, 75));
    divide(simulation, away);
    simulation_run(simulation, draw_between(schedule, 300, 4 * ELECTION_MS));
    divide(simulation, away | 1u << victim->place);
    if (dice < 60)
        put_back(victim);
    else if (dice < 70)
        boot(victim);
    else if (dice < 85)
        data_faults_empty(victim);
    else
        data_faults_damage_log(victim);
    simulation_run(simulation, draw(schedule, HIDDEN_MS));
}

void data_faults_lose_witnesses(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    struct schedule *schedule = &simulation->schedule;
    unsigned away = choose_minority(victim);
    if (!data_faults_save(victim, true)) return;
    for (unsigned i = 0; i < simulation->count; i++)
        if ((away >> i & 1) != 0) computer_kill(&simulation->computers[i], true);
    users_go_on(simulation->users);
    simulation_run(simulation, draw_between(schedule, 20, 6 * ELECTION_MS));
    for (unsigned i = 0; i < simulation->count; i++)
        computer_kill(&simulation->computers[i], true);
    if (draw_chance(schedule, 75)) put_back(victim);
    for (unsigned i = 0; i < simulation->count; i++)
        if ((away >> i & 1) != 0 || i == victim->place) computer_start(&simulation->computers[i]);
    if (simulation->boot_wait_ms == UINT32_MAX || simulation->uses_go_on) return;
    users_finish(simulation->users);
    for (unsigned ms = 0; ms < GONE_ON_MS && !schedule->is_halted &&
                          simulation_leader(simulation) == simulation->count;
         ms += 100)
        simulation_run(simulation, 100);
    users_go_on(simulation->users);
}

void data_faults_clone(struct computer *victim)
{
    struct simulation *simulation = victim->simulation;
    if (victim->is_clone || access(victim->path, F_OK) != 0) return;
    data_faults_end_clone(simulation);
    simulation->losses++;
    unsigned place = simulation_clone(simulation, victim->place);
    if (draw_chance(&simulation->schedule, 60))
        divide(simulation, choose_minority(victim) | 1u << place);
    run_a_while(simulation);
    computer_start(&simulation->computers[place]);
    simulation_run(simulation, draw(&simulation->schedule, HIDDEN_MS));
}

void data_faults_end_clone(struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++)
        if (simulation->computers[i].is_clone) computer_kill(&simulation->computers[i], true);
}

/* ---- bad bits ---- */

/* Returns false if the file is missing or empty. */
static bool flip_bit(struct computer *victim, const char *name)
{
    char path[256];
    uint8_t byte;
    uint64_t permille = draw(victim->process.schedule, 1000);
    unsigned bit = (unsigned)draw(victim->process.schedule, 8);
    snprintf(path, sizeof path, "%s/%s", victim->path, name);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) return false;
    off_t at = lseek(fd, 0, SEEK_END) * (off_t)permille / 1000;
    bool is_there = pread(fd, &byte, 1, at) == 1;
    if (is_there) {
        trace(victim->process.schedule, "---- %s of %s: bit %u of byte %ld", name, victim->name,
              bit, (long)at);
        byte ^= (uint8_t)(1u << bit);
        if (pwrite(fd, &byte, 1, at) != 1) abort();
    }
    close(fd);
    return is_there;
}

void data_faults_damage_version(struct computer *victim)
{
    cut_power(victim);
    if (flip_bit(victim, "VERSION")) computer_lose_data(victim);
    computer_start(victim);
}

void data_faults_damage_log(struct computer *victim)
{
    char path[256];
    cut_power(victim);
    snprintf(path, sizeof path, "%s/raft", victim->path);
    if (draw_chance(victim->process.schedule, 25))
        directory_remove(path);
    else
        victim->disk.log.is_damaged = true;
    computer_lose_data(victim);
    computer_start(victim);
}

void data_faults_damage_note(struct computer *victim)
{
    static const char *const names[] = {"MEMBERS", "MEMBERS", "BOOT",
                                        "PULSE",   "REJOIN",  "ADDRESSES"};
    struct schedule *schedule = victim->process.schedule;
    computer_kill(victim, draw_chance(schedule, 50));
    flip_bit(victim, names[draw(schedule, sizeof names / sizeof *names)]);
    computer_start(victim);
}

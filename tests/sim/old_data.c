#include "old_data.h"

#include <stdio.h>

#include "base/clock.h"
#include "bot_list.h"
#include "cluster/upgrade/formats.h"

static bool is_committed;

static void on_appended(struct node *node, bool has_worked)
{
    is_committed = has_worked;
}

static struct computer *find_leader(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        struct computer *computer = &cluster.computers[i];
        if (computer->process.is_running && node_leads(computer->node) &&
            guard_takes_commands(&computer->node->guard))
            return computer;
    }
    return NULL;
}

struct computer *old_data_leader(void)
{
    WAIT_FOR(find_leader() != NULL);
    return find_leader();
}

static void append_on_leader(void *entry)
{
    struct computer *leader = find_leader();
    assert_true(leader != NULL &&
                node_append_change(leader->node, *(struct slice *)entry, on_appended));
}

static void append(struct slice entry)
{
    is_committed = false;
    computer_run(old_data_leader(), append_on_leader, &entry);
    WAIT_FOR(is_committed);
}

void old_data_begin(uint32_t format)
{
    char entry[FORMAT_SWITCH_SIZE];
    cluster.holds_migration = true;
    for (unsigned i = 0; i < cluster.count; i++)
        nodes_start(i);
    format_switch_encode(entry, format);
    if (format > 1) append(slice_make(entry, sizeof entry));
}

static void read_clock(void *at_ms)
{
    *(int64_t *)at_ms = clock_wall_ms();
}

void old_data_add_message(void)
{
    struct message message;
    struct command *command = &message.request.command;
    LOCAL_BUF(batch, BATCH_BYTES_MAX);
    message_init(&message, "in the old format");
    command->format = old_data_leader()->dir.format;
    command->salt.is_set = command->format >= FORMAT_SALTED;
    computer_run(old_data_leader(), read_clock, &command->at_ms);
    assert_true(batch_add(&batch, command));
    batch_finish(&batch, 1);
    append(buf_slice(&batch));
}

void old_data_set_bots(unsigned count)
{
    struct bot bots[BOTS_MAX];
    char names[BOTS_MAX][BOT_NAME_MAX];
    LOCAL_BUF(list, BOTS_SIZE_MAX);
    for (unsigned i = 0; i < count; i++) {
        snprintf(names[i], sizeof names[i], "bot-%u", i + 1);
        bots[i] = (struct bot){.name = slice_from(names[i])};
        memset(bots[i].token, (int)i + 1, sizeof bots[i].token);
    }
    bot_list_add(&list, bots, count);
    append(buf_slice(&list));
}

void old_data_migrate(void)
{
    cluster.holds_migration = false;
}

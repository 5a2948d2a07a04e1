/* Would the cluster go on if a node stopped? A table of situations, and what is said of each. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/health/quorum.h"

static struct cluster_status cluster;

/* A letter for each member: v voter, s stand-by, a away, f disk full, c catching up, h stands
 * still, o has another history, k is a copy that does not vote, l lacks files, e was emptied.
 * Then follow the links that fail in one direction: " 1>3" if messages of tea-1 do not reach
 * tea-3. */
static void situation(const char *line)
{
    cluster = (struct cluster_status){.members_count = strcspn(line, " ")};
    for (size_t i = 0; i < cluster.members_count; i++) {
        struct member_status *member = &cluster.members[i];
        snprintf(member->name, sizeof member->name, "tea-%zu", i + 1);
        member->is_self = i == 0;
        member->is_voter = line[i] != 's';
        member->state = line[i] == 'a'   ? MEMBER_AWAY
                        : line[i] == 'c' ? MEMBER_CATCHING_UP
                                         : MEMBER_FOLLOWER;
        member->is_disk_full = line[i] == 'f';
        member->is_still = line[i] == 'h';
        member->has_other_history = line[i] == 'o';
        member->is_copy = line[i] == 'k';
        if (member->is_copy) member->healings.of[HEALING_COPY].step = HEALING_WAITS;
        member->lacks_files = line[i] == 'l';
        if (line[i] == 'e') {
            member->healings.of[HEALING_EMPTY].step = HEALING_REPAIRS;
            strcpy(cluster.leader, "tea-1");
        }
        cluster.voters += member->is_voter;
        cluster.voters_up += member->is_voter && member->state != MEMBER_AWAY;
    }
    for (const char *link = strchr(line, ' '); link != NULL; link = strchr(link + 1, ' '))
        cluster.members[link[3] - '1'].unheard |= 1u << (link[1] - '1');
}

static void any_number_of_nodes_may_fail_that_really_may(void **state)
{
    static const struct {
        const char *line;
        bool goes_on;
        size_t may_fail;
        const char *causes;
    } cases[] = {
        /* all is well, or nodes are away */
        {"v", true, 0, ""},
        {"vv", true, 0, ""},
        {"vvv", true, 1, ""},
        {"vvvv", true, 1, ""},
        {"vvvvv", true, 2, ""},
        {"vvvvvvv", true, 3, ""},
        {"vva", true, 0, ""},
        {"vaa", false, 0, ""},
        {"va", false, 0, ""},
        {"vvvva", true, 1, ""},
        {"vvvss", true, 1, ""},
        {"vvass", true, 0, ""},
        /* files */
        {"vvl", true, 1, "tea-3 is fetching files."},
        {"vll", true, 0, "tea-2 is fetching files. tea-3 is fetching files."},
        {"vvlll", true, 1,
         "tea-3 is fetching files. tea-4 is fetching files. There is 1 more problem."},
        {"eee", true, 0,
         "tea-1 lost its data, and is being repaired. tea-2 lost its data, and is being repaired. "
         "There is 1 more problem."},
        /* another history */
        {"vvo", true, 0, "tea-3 has another history: keep its data, and read its log."},
        {"vo", false, 0,
         "Too few voters are left to heal tea-2. To go on with this node's history, stop it and "
         "run livetea recover on tea-1. tea-2 has another history: keep its data, and read its "
         "log."},
        /* a copy of a directory */
        {"vka", false, 0, "tea-2 started from a copied directory, and is waiting for other nodes."},
        {"vvvka", true, 0,
         "tea-4 started from a copied directory, and is waiting for other nodes."},
        /* full disks */
        {"f", false, 0, "tea-1 has a full disk."},
        {"vf", false, 0, "tea-2 has a full disk."},
        {"vvf", true, 0, "tea-3 has a full disk."},
        {"vff", false, 0, "tea-2 has a full disk. tea-3 has a full disk."},
        {"vfa", false, 0, "tea-2 has a full disk."},
        {"vvvvf", true, 1, "tea-5 has a full disk."},
        /* logs that stand still, histories that lack events */
        {"vvh", true, 0, "tea-3 stores nothing new."},
        {"vvc", true, 1, ""},
        {"vcc", true, 0, ""},
        {"vvvcc", true, 2, ""},
        {"vcccv", true, 1, ""},
        /* links that work in one direction, or in none */
        {"vvv 1>3", true, 0, "tea-3 cannot be reached by tea-1."},
        {"vvv 1>3 2>3", true, 0, "tea-3 cannot be reached by the others."},
        {"vvv 1>3 3>1", true, 0,
         "tea-1 cannot be reached by tea-3. tea-3 cannot be reached by tea-1."},
        {"vvv 1>2 2>3 3>1", false, 0,
         "tea-1 cannot be reached by tea-3. tea-2 cannot be reached by tea-1. There is 1 more "
         "problem."},
        {"vv 1>2", false, 0, "tea-2 cannot be reached by tea-1."},
        {"vvvvv 1>2", true, 2, "tea-2 cannot be reached by tea-1."},
        {"vvvvv 1>5 2>5 3>5 4>5", true, 1, "tea-5 cannot be reached by the others."},
        {"vvvs 1>4", true, 1, "tea-4 cannot be reached by tea-1."},
        /* two troubles that hit different nodes */
        {"vvvvf 1>4 2>4 3>4 5>4", true, 0,
         "tea-5 has a full disk. tea-4 cannot be reached by the others."},
        {"vvfff", false, 0,
         "tea-3 has a full disk. tea-4 has a full disk. There is 1 more problem."},
        {"vffff", false, 0,
         "tea-2 has a full disk. tea-3 has a full disk. There are 2 more problems."},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char causes[QUORUM_CAUSES_MAX];
        situation(cases[i].line);
        struct quorum quorum = quorum_of(&cluster);
        quorum_causes(causes, &cluster);
        bool is_right = quorum.goes_on == cases[i].goes_on &&
                        quorum.may_fail == cases[i].may_fail &&
                        strcmp(causes, cases[i].causes) == 0;
        if (!is_right)
            fail_msg("%s: goes on %d, may fail %zu, \"%s\"", cases[i].line, quorum.goes_on,
                     quorum.may_fail, causes);
    }
}

static void a_node_that_only_others_hear_counts_where_it_can_help(void **state)
{
    (void)state;
    /* tea-1 does not hear tea-3, but tea-2 does: tea-2 and tea-3 would go on without tea-1. */
    situation("vva 3>1");
    cluster.members[2].is_silent = true;
    assert_true(quorum_of(&cluster).goes_on);
    assert_int_equal(quorum_of(&cluster).may_fail, 0);
    /* Of five, three others can bring it in. But its disk may be full. */
    situation("vvvva 5>1");
    assert_int_equal(quorum_of(&cluster).may_fail, 1);
    cluster.members[4].is_silent = true;
    assert_int_equal(quorum_of(&cluster).may_fail, 1);
    situation("vvaaa 5>1");
    assert_false(quorum_of(&cluster).goes_on);
    cluster.members[4].is_silent = true;
    assert_true(quorum_of(&cluster).goes_on);
    assert_int_equal(quorum_of(&cluster).may_fail, 0);
    /* tea-1 hears only tea-5, which hears all: do the other three hear each other? */
    situation("vaaav 2>1 3>1 4>1");
    for (unsigned i = 1; i < 4; i++)
        cluster.members[i].is_silent = true;
    assert_true(quorum_of(&cluster).goes_on);
    assert_int_equal(quorum_of(&cluster).may_fail, 0);
}

static void a_copy_of_a_directory_helps_a_leader(void **state)
{
    (void)state;
    situation("vka");
    snprintf(cluster.leader, sizeof cluster.leader, "tea-1");
    assert_true(quorum_of(&cluster).goes_on);
}

static void a_healing_is_a_warning_until_it_is_done(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    (void)state;
    for (enum healing_step step = HEALING_WAITS; step < HEALING_STEPS; step++) {
        situation("vvv");
        cluster.members[1].healings.of[HEALING_EVENT].step = step;
        quorum_causes(causes, &cluster);
        assert_int_equal(quorum_of(&cluster).has_warning, step != HEALING_DONE);
        assert_int_equal(strstr(causes, "tea-2 found unreadable") != NULL, step != HEALING_DONE);
        assert_int_equal(quorum_of(&cluster).may_fail, 1);
    }
}

static void a_node_that_waits_after_a_boot_makes_no_quorum(void **state)
{
    (void)state;
    situation("vva");
    cluster.members[1].healings.of[HEALING_BOOT].step = HEALING_WAITS;
    assert_false(quorum_of(&cluster).goes_on);
}

static void an_emptied_node_is_not_counted_on(void **state)
{
    (void)state;
    situation("vva");
    cluster.members[1].healings.of[HEALING_EMPTY].step = HEALING_REPAIRS;
    assert_false(quorum_of(&cluster).goes_on);
    situation("vvv");
    cluster.availability = FORMING;
    assert_int_equal(quorum_of(&cluster).may_fail, 0);
}

static void a_node_without_its_log_cannot_carry_a_failover(void **state)
{
    static const enum healing_cause causes[] = {HEALING_EMPTY, HEALING_DAMAGED};
    (void)state;
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        situation("vvv");
        cluster.members[0].state = MEMBER_LEADER;
        snprintf(cluster.leader, sizeof cluster.leader, "tea-1");
        cluster.members[1].healings.of[causes[i]].step = HEALING_REPAIRS;
        assert_true(quorum_of(&cluster).goes_on);
        assert_int_equal(quorum_of(&cluster).may_fail, 0);
        cluster.members[1].healings.of[causes[i]].step = HEALING_DONE;
        assert_int_equal(quorum_of(&cluster).may_fail, 1);
    }
}

static void nodes_with_the_same_problem_of_settings_are_one_cause(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    (void)state;
    situation("vvvav");
    for (size_t i = 0; i < cluster.members_count; i++) {
        struct member_status *member = &cluster.members[i];
        snprintf(member->settings.problem, sizeof member->settings.problem, "%s",
                 i == 1 ? "differs." : "needs a restart.");
    }
    quorum_causes(causes, &cluster);
    assert_string_equal(causes,
                        "tea-1 needs a restart. The same goes for tea-3, tea-5. tea-2 differs.");
}

static void only_nodes_that_use_the_same_change_of_settings_can_differ(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    (void)state;
    situation("vvv");
    cluster.members[0].settings = (struct member_settings){.number = 9, .values = " "};
    cluster.members[1].settings = (struct member_settings){.number = 7, .values = " chat.rate=1 "};
    quorum_causes(causes, &cluster);
    assert_string_equal(causes, "");
    cluster.members[1].settings.number = 9;
    quorum_causes(causes, &cluster);
    assert_string_equal(causes,
                        "chat.rate differs between tea-1 and tea-2: use livetea config set.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_number_of_nodes_may_fail_that_really_may),
        cmocka_unit_test(a_node_that_only_others_hear_counts_where_it_can_help),
        cmocka_unit_test(a_copy_of_a_directory_helps_a_leader),
        cmocka_unit_test(a_healing_is_a_warning_until_it_is_done),
        cmocka_unit_test(a_node_that_waits_after_a_boot_makes_no_quorum),
        cmocka_unit_test(an_emptied_node_is_not_counted_on),
        cmocka_unit_test(a_node_without_its_log_cannot_carry_a_failover),
        cmocka_unit_test(nodes_with_the_same_problem_of_settings_are_one_cause),
        cmocka_unit_test(only_nodes_that_use_the_same_change_of_settings_can_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What pages say about the whole cluster, and when this node serves pages. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/mem.h"
#include "node/domain/overview_make.h"
#include "node/domain/report_make.h"
#include "node/domain/stats.h"
#include "node/health.h"
#include "promise.h"

static struct cluster_status cluster;
static char summary[HEALTH_SUMMARY_MAX];

/* Sets the members, with a letter for each: L leader, f follower, c catching up, a away, s stand-
 * by. */
static void members(const char *letters)
{
    cluster = (struct cluster_status){.is_ready = true, .members_count = strlen(letters)};
    for (size_t i = 0; i < cluster.members_count; i++) {
        struct member_status *member = &cluster.members[i];
        member->is_voter = letters[i] != 's';
        member->known = true;
        snprintf(member->name, sizeof member->name, "tea-%zu", i + 1);
        member->state = letters[i] == 'L'   ? MEMBER_LEADER
                        : letters[i] == 'c' ? MEMBER_CATCHING_UP
                        : letters[i] == 'a' ? MEMBER_AWAY
                                            : MEMBER_FOLLOWER;
        if (letters[i] == 'L') snprintf(cluster.leader, sizeof cluster.leader, "%s", member->name);
        cluster.voters += member->is_voter;
        cluster.voters_up += member->is_voter && member->state != MEMBER_AWAY;
    }
}

static void assert_says(const char *letters, const char *expected)
{
    members(letters);
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, expected);
}

static void the_sentence_counts_voters(void **state)
{
    (void)state;
    assert_says("L", "This is the only node. If it fails, the chat stops.");
    assert_says("Lff", "All 3 nodes are up. Any one may fail.");
    assert_says("Lfff", "All 4 nodes are up. Any one may fail.");
    assert_says("Lffff", "All 5 nodes are up. Any two may fail.");
    assert_says("Lfa", "2 of 3 nodes are up. No other may fail.");
    assert_says("Lffaf", "4 of 5 nodes are up. One more may fail.");
    assert_says("fff", "3 of 3 nodes are up. They are choosing a leader.");
    assert_says("faa", "1 of 3 nodes is up. Nothing can be sent until another is back.");
    assert_says("Lffs", "All 3 voters are up. Any one may fail.");
    assert_says("Lfas", "2 of 3 voters are up. No other may fail. If tea-3 is lost for good, run "
                        "livetea members remove tea-3, then livetea members promote tea-4.");
    assert_says("La", "1 of 2 nodes is up. Nothing can be sent until tea-2 is back.");
    assert_says("", "This node has joined, and is waiting for the cluster to connect to it.");
    assert_says("Ls", "Only one node has a vote. If it fails, the chat stops.");
}

static void nodes_that_lack_events_are_named_and_do_not_count_as_copies(void **state)
{
    (void)state;
    assert_says("Lfc", "All 3 nodes are up. Any one may fail. tea-3 is catching up.");
    assert_says("Lcc", "All 3 nodes are up. None may fail. 2 are catching up.");
    assert_int_equal(health_of(&cluster), HEALTH_DEGRADED);
    assert_says("Lffcc", "All 5 nodes are up. Any two may fail. 2 are catching up.");
    assert_says("Lcccf", "All 5 nodes are up. Any one may fail. 3 are catching up.");
    assert_says("Lfsc", "All 3 voters are up. Any one may fail. tea-4 is catching up.");
}

static void the_sentence_says_why_running_nodes_cannot_help(void **state)
{
    (void)state;
    members("Lff");
    cluster.members[1].is_disk_full = true;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "All 3 nodes are up. None may fail. tea-2 has a full disk.");
    assert_int_equal(health_of(&cluster), HEALTH_DEGRADED);
    cluster.members[2].is_disk_full = true;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "3 of 3 nodes are up, but nothing can be sent. tea-2 has a full "
                                 "disk. tea-3 has a full disk.");
    assert_int_equal(health_of(&cluster), HEALTH_NO_MAJORITY);

    members("Lff");
    cluster.members[2].unheard = 2;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary,
                        "All 3 nodes are up. None may fail. tea-3 cannot be reached by tea-2.");
    assert_int_equal(health_of(&cluster), HEALTH_DEGRADED);

    members("Lfa");
    cluster.members[1].is_self = cluster.members[2].is_silent = true;
    cluster.members[1].unheard = 4;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "tea-2 reaches 2 of 3 nodes. No other may fail. tea-2 cannot be "
                                 "reached by tea-3.");

    members("L");
    cluster.members[0].is_disk_full = true;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "This is the only node, and its disk is full. Nothing can be sent "
                                 "until it has free space again.");
    assert_int_equal(health_of(&cluster), HEALTH_NO_MAJORITY);
}

static void a_slow_disk_is_named_with_and_without_a_leader(void **state)
{
    (void)state;
    static const char *const lines[] = {"L", "Lff", "fff"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        members(lines[i]);
        cluster.members[0].is_disk_slow = true;
        health_summary(summary, &cluster, true);
        assert_non_null(strstr(summary, "tea-1 has a slow disk"));
        assert_int_not_equal(health_of(&cluster), HEALTH_OK);
    }
}

static void the_sentence_says_how_to_replace_a_lost_majority(void **state)
{
    (void)state;
    members("fa");
    cluster.members[1].away_ms = 60 * 1000;
    health_summary(summary, &cluster, true);
    assert_string_equal(
        summary, "1 of 2 nodes is up. Nothing can be sent until tea-2 is back. If it is lost "
                 "for good, run livetea recover on a node that is left.");
}

/* An old member was started again after a restore or recover. It needs no second recover. */
static void a_node_in_another_cluster_is_not_waited_for(void **state)
{
    (void)state;
    members("fa");
    cluster.members[1].away_ms = 60 * 1000;
    cluster.members[1].is_elsewhere = true;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "1 of 2 nodes is up, and nothing can be sent. tea-2 is in another "
                                 "cluster: one of the two must join the other with an empty "
                                 "directory.");
}

static void a_forming_cluster_says_what_it_waits_for(void **state)
{
    (void)state;
    members("fff");
    cluster.availability = FORMING;
    snprintf(cluster.waiting_for, sizeof cluster.waiting_for, "tea-3");
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "The cluster is being formed. Waiting for tea-3.");
    snprintf(cluster.waiting_reason, sizeof cluster.waiting_reason, "nothing listens on c:7000");
    health_summary(summary, &cluster, true);
    assert_string_equal(
        summary, "The cluster is being formed. Waiting for tea-3: nothing listens on c:7000");
    health_summary(summary, &cluster, false);
    assert_string_equal(summary, "The cluster is being formed. Waiting for tea-3.");
}

static void a_migration_that_waits_names_the_way_out(void **state)
{
    (void)state;
    members("Lfa");
    cluster.availability = MIGRATING;
    cluster.format = cluster.format_possible = 5;
    snprintf(cluster.format_waits_for, sizeof cluster.format_waits_for, "tea-3");
    health_summary(summary, &cluster, false);
    assert_string_equal(summary,
                        "This node is closed until its data is migrated to a newer format. "
                        "That waits for tea-3. Install this release there and start it. "
                        "If it is lost for good, run livetea members remove tea-3.");
    cluster.format_possible = DATA_FORMAT_OLDEST;
    health_summary(summary, &cluster, false);
    assert_non_null(strstr(summary, "tea-3 runs the previous release, so run livetea finish-up"));

    members("Lff");
    assert_int_equal(health_of(&cluster), HEALTH_OK);
    cluster.availability = MIGRATING;
    assert_int_equal(health_of(&cluster), HEALTH_DEGRADED);
}

static void a_node_that_is_not_a_member_says_only_that(void **state)
{
    (void)state;
    members("f");
    cluster.availability = JOINING;
    health_summary(summary, &cluster, true);
    assert_string_equal(summary, "This node is not a member of the cluster yet.");
    snprintf(cluster.joining_note, sizeof cluster.joining_note, "%0199d", 0);
    health_summary(summary, &cluster, true);
    assert_int_equal(strlen(summary), 45 + 1 + 199);
    health_summary(summary, &cluster, false);
    assert_string_equal(summary, "This node is not a member of the cluster yet.");
    cluster.members[0].is_self = true;
    cluster.members[0].healings.of[HEALING_EMPTY].step = HEALING_WAITS;
    health_summary(summary, &cluster, false);
    assert_non_null(strstr(summary, "tea-1 lost its data, and is waiting for other nodes."));
}

/* ---- the overview ---- */

static struct chat chat;
static struct shared *bytes;

static struct presence *presence;
static bool hides_addresses;
static struct slice shown[OVERVIEW_SHOWN_MAX];
static size_t shown_count;
static uint64_t counted;

static const struct overview *make(void)
{
    static const float none[OVERVIEW_SPARK];
    if (presence == NULL) presence = presence_new();
    struct overview_input input = {.cluster = &cluster,
                                   .chat = &chat,
                                   .presence = presence,
                                   .shown = shown,
                                   .shown_count = shown_count,
                                   .counted = counted,
                                   .hides_addresses = hides_addresses,
                                   .self = "tea-1",
                                   .messages_per_second = none,
                                   .commit_p99_ms = none,
                                   .browsers_spark = none,
                                   .fsync_p99_ms = none};
    shared_unref(bytes);
    bytes = overview_make(&input);
    return overview_of(bytes);
}

static void following_is_not_offered_during_the_first_build(void **state)
{
    (void)state;
    members("Lff");
    counted = 1;
    assert_false(make()->has_following);
    counted = 0;
    assert_true(make()->has_following);
}

static void addresses_of_the_cluster_can_be_hidden(void **state)
{
    (void)state;
    members("Lff");
    snprintf(cluster.members[1].address, sizeof cluster.members[1].address, "10.0.0.12:7000");
    cluster.members[1].healings.of[HEALING_DAMAGED] = (struct healing){HEALING_STUCK, "/srv/tea"};
    assert_string_equal(make()->nodes[1].healings.of[HEALING_DAMAGED].detail, "/srv/tea");
    assert_string_equal(make()->nodes[1].address, "10.0.0.12:7000");
    hides_addresses = true;
    assert_string_equal(make()->nodes[1].address, "");
    assert_string_equal(make()->nodes[1].healings.of[HEALING_DAMAGED].detail, "");
    hides_addresses = false;
}

static void pages_learn_how_many_events_are_missing(void **state)
{
    (void)state;
    members("fLf");
    cluster.members[0].is_self = true;
    chat.number = 12034;
    assert_int_equal(make()->availability, AVAILABLE);
    cluster.availability = BACKFILLING;
    cluster.gap.goal = 48213;
    assert_int_equal(make()->availability, BACKFILLING);
    assert_int_equal(make()->goal, 48213);
    assert_int_equal(make()->behind, 36179);
    /* The node has the events, but has not applied the waiting ones, so it is not done yet. */
    chat.number = 48213;
    assert_int_equal(make()->behind, 1);
    cluster.gap.goal = 0;
    assert_int_equal(make()->behind, 0);
}

static void a_nodes_lag_is_measured_from_the_highest_known_number(void **state)
{
    static struct report report;
    const struct member_status *members = report.cluster.members;
    (void)state;
    report = (struct report){.events = 80, .cluster = {.members_count = 3}};
    report.cluster.members[0].is_self = true;
    report.cluster.members[1].number = 100;
    report.cluster.members[2].number = 97;
    report_complete(&report);
    assert_int_equal(members[0].behind, 20);
    assert_int_equal(members[1].behind, 0);
    assert_int_equal(members[2].behind, 3);
    report.cluster.gap.goal = 120;
    report_complete(&report);
    assert_int_equal(members[0].behind, 40);
}

/* Pages show one line without markup. Programs get the typed text. */
static void the_last_message_has_a_preview(void **state)
{
    static struct chat_room room = {.name = "lobby", .name_len = 5, .seq = 1, .last_number = 1};
    (void)state;
    members("L");
    struct event last = {.number = 1,
                         .index = 1,
                         .seq = 1,
                         .room = slice_of("lobby"),
                         .sender = slice_of("Maja"),
                         .body = slice_of("**Tea** is\nready"),
                         .at_ms = 1};
    room.last = event_encode(&last);
    chat.newest = &room;
    const struct overview_room *shown_room = &make()->rooms[0];
    assert_true(slice_is(slice_make(shown_room->text, shown_room->text_len), "**Tea** is ready"));
    assert_true(slice_is(slice_make(shown_room->preview, shown_room->preview_len), "Tea is ready"));
    chat.newest = NULL;
    shared_unref(room.last);
    shared_unref(bytes);
    bytes = NULL;
}

/* ---- rates ---- */

static struct stats stats;

/* Lets a second pass, in which the leader tea-1 reports this event and uptime. Returns the rate. */
static double tick(uint64_t number, uint64_t uptime_ms)
{
    static struct report report;
    cluster.members[0].number = number;
    cluster.members[0].uptime_ms = uptime_ms;
    report.cluster = cluster;
    stats_tick(&stats, &report);
    return (double)stats.messages_per_second[OVERVIEW_SPARK - 1];
}

static void old_events_do_not_count_as_new_messages(void **state)
{
    (void)state;
    members("Lff");
    cluster.members[0].term = 2;
    stats_init(&stats, 0, 0);
    assert_true(isnan(tick(300000, 5000))); /* this node has just started, far behind */
    assert_int_equal(tick(300009, 6000), 9);
    assert_true(isnan(tick(300009, 6000)));   /* it is cut off */
    assert_int_equal(tick(300549, 66000), 9); /* it is back after a minute */
    assert_int_equal(stats_rate(&stats), 9);
    cluster.members[0].term = 3; /* the leader was restarted */
    assert_true(isnan(tick(900000, 67000)));
}

static void commit_times_are_those_of_the_slowest_node(void **state)
{
    (void)state;
    members("Lffa");
    cluster.members[1].commit_p99_us = 2000;
    cluster.members[2].commit_p99_us = 7000;
    cluster.members[3].commit_p99_us = 90000;
    stats_init(&stats, 0, 0);
    tick(1, 1000);
    assert_int_equal(stats.commit_p99_ms[OVERVIEW_SPARK - 1], 7);
}

static void an_election_that_is_learnt_late_gets_its_own_time(void **state)
{
    (void)state;
    members("Lff");
    stats_init(&stats, 0, 0);
    stats_event(&stats, &(struct cluster_event){.kind = CLUSTER_BACK, .at_ms = 59000});
    stats_event(&stats, &(struct cluster_event){
                            .kind = CLUSTER_ELECTED, .at_ms = 60000, .term = 3, .took_ms = 50000});
    cluster.failover = (struct failover){.term = 3, .elected_ms = 61, .age_ms = 50000};
    stats_failover(&stats, &cluster, 60200);
    assert_int_equal(stats.events[0].kind, CLUSTER_BACK);
    assert_int_equal(stats.events[1].at_ms, 10200);
    assert_int_equal(stats.events[1].took_ms, 61);
}

static void a_pause_without_an_election_is_one_event(void **state)
{
    (void)state;
    members("Lff");
    stats_init(&stats, 0, 0);
    stats_event(&stats, &(struct cluster_event){.kind = CLUSTER_ELECTED, .at_ms = 1000, .term = 3});
    cluster.failover = (struct failover){.term = 3, .elected_ms = SPAN_UNKNOWN, .written_ms = 9000};
    stats_failover(&stats, &cluster, 60000);
    stats_failover(&stats, &cluster, 61000);
    assert_int_equal(stats.events_count, 2);
    assert_int_equal(stats.events[0].kind, CLUSTER_RESUMED);
    assert_int_equal(stats.events[0].failover.written_ms, 9000);
    assert_int_equal(stats.events[1].failover.term, 0);
}

static void a_node_that_cannot_reach_the_leader_says_so(void **state)
{
    (void)state;
    members("aff");
    cluster.members[2].is_self = true;
    strcpy(cluster.unreached_leader, "tea-1");
    health_summary(summary, &cluster, true);
    assert_string_equal(
        summary,
        "tea-3 cannot reach the leader, tea-1. Nothing can be sent here, but other nodes go on.");
    assert_int_equal(health_of(&cluster), HEALTH_CUT_OFF);
}

static void people_come(struct slice room, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct sender_id who = {{0}};
        memcpy(who.bytes, &i, sizeof i);
        presence_enter(presence, room, &who, slice_of("Maja"));
    }
    shown[shown_count++] = room;
}

/* Lists are limited, but the totals are not. */
static void people_and_rooms_beyond_the_lists_are_counted(void **state)
{
    static char names[250][8];
    (void)state;
    members("fLf");
    people_come(slice_of("lobby"), PRESENT_MAX + 20);
    const struct overview *overview = make();
    assert_int_equal(overview->people_count, PRESENT_MAX);
    for (size_t i = 0; i < overview->people_count; i++)
        assert_int_equal(overview->people[i].here, PRESENT_MAX + 20);

    /* Each of these rooms has at least one person. */
    for (size_t i = 0; i < 250; i++) {
        snprintf(names[i], sizeof names[i], "x%zu", i);
        people_come(slice_from(names[i]), 20);
    }
    overview = make();
    assert_true(overview->people_count <= OVERVIEW_PEOPLE_MAX);
    size_t rooms = 1;
    for (size_t i = 1; i < overview->people_count; i++) {
        const struct overview_person *person = &overview->people[i], *before = person - 1;
        if (person->room_len == before->room_len &&
            memcmp(person->room, before->room, person->room_len) == 0)
            continue;
        rooms++;
        assert_int_equal(person->here, 20);
    }
    assert_int_equal(rooms, 251);
    shown_count = 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sentence_counts_voters),
        cmocka_unit_test(nodes_that_lack_events_are_named_and_do_not_count_as_copies),
        cmocka_unit_test(the_sentence_says_why_running_nodes_cannot_help),
        cmocka_unit_test(the_sentence_says_how_to_replace_a_lost_majority),
        cmocka_unit_test(a_node_in_another_cluster_is_not_waited_for),
        cmocka_unit_test(a_slow_disk_is_named_with_and_without_a_leader),
        cmocka_unit_test(a_forming_cluster_says_what_it_waits_for),
        cmocka_unit_test(a_migration_that_waits_names_the_way_out),
        cmocka_unit_test(a_node_that_is_not_a_member_says_only_that),
        cmocka_unit_test(following_is_not_offered_during_the_first_build),
        cmocka_unit_test(addresses_of_the_cluster_can_be_hidden),
        PROMISE("P12", pages_learn_how_many_events_are_missing),
        cmocka_unit_test(a_nodes_lag_is_measured_from_the_highest_known_number),
        cmocka_unit_test(the_last_message_has_a_preview),
        cmocka_unit_test(old_events_do_not_count_as_new_messages),
        cmocka_unit_test(commit_times_are_those_of_the_slowest_node),
        cmocka_unit_test(an_election_that_is_learnt_late_gets_its_own_time),
        cmocka_unit_test(a_pause_without_an_election_is_one_event),
        cmocka_unit_test(a_node_that_cannot_reach_the_leader_says_so),
        cmocka_unit_test(people_and_rooms_beyond_the_lists_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

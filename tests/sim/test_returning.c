/* A returning node brings back what only it has (node_fork.h, node_rescue.h). `copy` starts from an
 * image that looks like a power cut. `lost` are the voters that took more with it, and were off
 * when the chat went on. */
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "checker_files.h"
#include "cluster/files/files_state.h"
#include "cluster/health/quorum.h"
#include "copy.h"
#include "file_faults.h"
#include "restoring.h"
#include "store/read_all.h"

enum { DAY_MS = 24 * 3600 * 1000, CHANCE_MS = 5000 /* for something that must not happen */ };

static unsigned stays, lost;     /* a bit for each place */
static uint32_t oldest_reads;    /* for begin_losing */
static bool begins_empty;        /* for begin_losing */
static struct computer *witness; /* one of `lost` */

#define EACH(place, side)                                         \
    for (unsigned(place) = 0; (place) < cluster.count; (place)++) \
        if (((side) >> (place)&1) != 0)

/* ---- the story ---- */

static void begin_losing(unsigned voters, unsigned keep_log, bool has_files)
{
    nodes_prepare(voters, keep_log);
    cluster.may_heal = true;
    cluster.has_files = has_files;
    cluster.rate = 0;
    cluster.oldest_reads = oldest_reads;
    nodes_start_all();
    if (!begins_empty) write_some(1);
    WAIT_FOR(nodes_leader() != NULL);
    simulation_run(&cluster, 2000);
    copy = &cluster.computers[nodes_follower()];
    stays = 1u << nodes_leader()->place;
    lost = 0;
    for (unsigned i = 0; i < voters; i++) {
        if (i == copy->place || i == nodes_leader()->place) continue;
        *(__builtin_popcount(lost) < (int)voters / 2 ? &lost : &stays) |= 1u << i;
    }
    witness = &cluster.computers[__builtin_ctz(lost)];
    nodes_take_image(copy->place);
    EACH(place, stays) computer_kill(&cluster.computers[place], true);
    WAIT_FOR(nodes_leader() != NULL && !((stays >> nodes_leader()->place) & 1));
}

static void cut_power(void)
{
    EACH(place, lost) computer_kill(&cluster.computers[place], true);
}

static void go_on_from_image(void)
{
    computer_kill(copy, true);
    nodes_boot_image(copy->place);
    EACH(place, stays) nodes_start(place);
    WAIT_FOR(nodes_leader() != NULL && !node_is_waiting(copy->node));
}

static void go_on_without_them(void)
{
    simulation_run(&cluster, 1500);
    cut_power();
    go_on_from_image();
}

static bool has_rescue(const struct computer *computer)
{
    char path[256];
    snprintf(path, sizeof path, "%s/RESCUE", computer->path);
    return access(path, F_OK) == 0;
}

static bool rescue_has(const char *text)
{
    char path[256];
    LOCAL_BUF(bytes, 1 << 24);
    snprintf(path, sizeof path, "%s/RESCUE", witness->path);
    return file_load(path, &bytes, NULL) == 0 &&
           memmem(bytes.at, bytes.len, text, strlen(text)) != NULL;
}

static bool all_have_reached(enum healing_step step)
{
    EACH(place, lost)
    {
        const struct computer *one = &cluster.computers[place];
        if (!one->process.is_running || one->node->healings.of[HEALING_RESCUE].step != step)
            return false;
    }
    return nodes_are_level();
}

static void bring_back(enum healing_step end)
{
    EACH(place, lost) nodes_start(place);
    WAIT_FOR(all_have_reached(end));
    assert_int_equal(has_rescue(witness), end != HEALING_DONE);
}

/* ---- commands and events ---- */

static uint64_t send_command(struct message *message)
{
    WAIT_FOR(nodes_leader() != NULL);
    struct computer *at = nodes_leader();
    WAIT_FOR(at->durable == at->applied);
    message->request.command.unseen_up_to = at->applied;
    message_send(message, at->place);
    message_settle(message, at->place);
    assert_int_equal(message->response.kind, RESPONSE_ACCEPTED);
    return message->response.number;
}

static uint64_t say(const char *text)
{
    struct message message;
    message_init(&message, text);
    return send_command(&message);
}

static struct event event_at(uint64_t number)
{
    struct event event;
    WAIT_FOR(copy->durable >= number);
    assert_int_equal(node_event_at(copy->node, number, &event), 0);
    return event;
}

static void change(enum event_kind kind, uint64_t number, const char *text)
{
    struct message message;
    struct event target = event_at(number);
    LOCAL_BUF(digest, 64);
    buf_add_hex(&digest, &target.digest, sizeof target.digest);
    message_init(&message, text);
    struct command *command = &message.request.command;
    command->kind = kind;
    command->about = number;
    command->about_seq = target.seq;
    command->changes_left = 10;
    if (kind == EVENT_MESSAGE_REMOVED) command->text = buf_slice(&digest);
    send_command(&message);
}

static bool add_text(void *texts, const struct event *event, struct slice bytes)
{
    if (!is_message(event)) return true;
    buf_printf(texts, "%s%.*s ", event->is_rescued ? "+" : "", (int)event->body.len,
               event->body.at);
    return true;
}

static void read_texts(void *texts)
{
    assert_int_equal(event_reader_begin(copy->reader, NULL), 0);
    assert_int_equal(event_reader_from(copy->reader, 1, SIZE_MAX, add_text, texts), 0);
    event_reader_end(copy->reader);
}

/* A rescued message begins with "+". */
static void assert_chat(const char *expected)
{
    static char text[1 << 16];
    struct buf texts = {.max = sizeof text - 1};
    WAIT_FOR(nodes_are_level());
    computer_run(copy, read_texts, &texts);
    snprintf(text, sizeof text, "%.*s", (int)texts.len, texts.at);
    assert_string_equal(text, expected);
    assert_string_equal(cluster.complaint, "");
}

/* ---- forks ---- */

static void a_forked_node_heals_and_sends_each_message_once(void **state)
{
    for (unsigned round = 0; round < 4; round++) {
        begin_losing(round < 2 ? 3 : 5, round % 2 == 0 ? 8192 : 4, false);
        uint64_t former_id = witness->dir.raft_id;
        struct message reply;
        message_init(&reply, "reply");
        reply.request.command.thread = say("question");
        reply.request.command.changes_left = 10;
        send_command(&reply);
        change(EVENT_MESSAGE_REMOVED, say("secret"), "");
        go_on_without_them();
        for (int i = 0; i < 12; i++)
            say("x");
        bring_back(HEALING_DONE);
        assert_chat("hello x x x x x x x x x x x x +question +reply ");
        assert_int_equal(event_at(14).kind, EVENT_RESCUE_SKIPPED);
        assert_int_equal(event_at(16).thread, 15);
        assert_int_not_equal(witness->dir.raft_id, former_id);
        WAIT_FOR(witness->node->healings.of[HEALING_FORK].step == HEALING_DONE);
        nodes_end(NULL);
    }
}

/* Each reboot in the lost part has skipped terms, too, which the image does not know. With a higher
 * term, the returning node would win an election, and the majority would have to heal. */
static void the_chat_stays_ahead_of_the_lost_parts_terms(void **state)
{
    for (unsigned voters = 3; voters <= 5; voters += 2) {
        begin_losing(voters, 8192, false);
        for (int i = 0; i < 4; i++) {
            raft_term before = nodes_raft(copy->place)->current_term;
            nodes_boot(copy->place);
            WAIT_FOR(nodes_raft(copy->place)->current_term > before + TERM_JUMP && nobody_doubts());
        }
        say("a");
        go_on_without_them();
        bring_back(HEALING_DONE);
        assert_chat("hello +a ");
        nodes_end(NULL);
    }
}

static void a_long_lost_part_is_saved_as_a_whole(void **state)
{
    begin_losing(3, 8192, false);
    write_some(1100);
    go_on_without_them();
    say("x");
    nodes_start(witness->place);
    while (copy->applied < 1102) {
        uint64_t before = copy->applied;
        WAIT_FOR(copy->applied > before);
    }
    WAIT_FOR(all_have_reached(HEALING_DONE));
    assert_int_equal(copy->applied, 1102);
}

static void a_kill_at_any_step_doubles_nothing(void **state)
{
    for (unsigned ms = 100; ms < 3000; ms += ms / 4) {
        begin_losing(3, 8192, false);
        say("a");
        say("b");
        say("c");
        go_on_without_them();
        say("x");
        for (unsigned kills = 0; kills < 6; kills++) {
            nodes_start(witness->place);
            simulation_run(&cluster, ms);
            computer_kill(witness, false);
        }
        nodes_start(witness->place);
        WAIT_FOR(copy->applied == 5 && !has_rescue(witness));
        assert_chat("hello x +a +b +c ");
        nodes_end(NULL);
    }
}

/* The chat's log ends far before the first entry that the witness still has. */
static void a_fork_is_noticed_below_the_own_snapshot(void **state)
{
    begin_losing(3, 4, false);
    write_some(30);
    go_on_without_them();
    bring_back(HEALING_DONE);
    assert_int_equal(copy->applied, 31);
    assert_int_equal(copy->node->healings.of[HEALING_OLD].step, HEALING_NONE);
}

static void a_lost_history_does_not_prolong_the_wait_after_a_boot(void **state)
{
    begin_losing(3, 8192, false);
    write_some(10);
    go_on_without_them();
    say("x");
    EACH(place, ~0u) computer_kill(&cluster.computers[place], true);
    EACH(place, ~lost) nodes_start(place);
    bring_back(HEALING_DONE);
    assert_int_equal(copy->applied, 12);
}

static void a_single_servers_image_brings_its_messages_back(void **state)
{
    begin(1, 8192, WAIT_MS);
    write_some(1);
    simulation_run(&cluster, 1000);
    nodes_take_image(0);
    grow();
    grow();
    say("x");
    stop(3);
    nodes_boot_image(0);
    say("a");
    say("b");
    witness = copy;
    lost = 1;
    nodes_start(1);
    nodes_start(2);
    WAIT_FOR(all_have_reached(HEALING_DONE));
    assert_chat("hello x +a +b ");
}

static void without_healing_a_forked_node_keeps_its_data(void **state)
{
    begin_losing(3, 8192, false);
    say("a");
    go_on_without_them();
    say("x");
    cluster.may_heal = false;
    witness->is_odd = true;
    nodes_start(witness->place);
    assert_int_equal(nodes_exit(witness->place), 3);
    assert_non_null(strstr(witness->last_words, "keep a copy of this directory"));
    assert_non_null(strstr(witness->last_words, "start it once with cluster.heal = true"));
    nodes_verify(witness->place, 2);
    cluster.may_heal = true;
    bring_back(HEALING_DONE);
    assert_chat("hello x +a ");
}

static void after_a_fork_before_the_first_event_a_node_exits_with_its_data(void **state)
{
    for (unsigned ms = 0; ms <= 1000; ms += 1000) { /* for storing the first event */
        begins_empty = true;
        begin_losing(3, 8192, false);
        begins_empty = false;
        say("a");
        say("b");
        go_on_without_them();
        say("x");
        simulation_run(&cluster, ms);
        witness->is_odd = true;
        nodes_start(witness->place);
        assert_int_equal(nodes_exit(witness->place), 3);
        assert_non_null(strstr(witness->last_words, "keep a copy of this directory"));
        nodes_verify(witness->place, 2);
        computer_empty(witness);
        nodes_start(witness->place);
        WAIT_FOR(witness->process.is_running && witness->applied == 1);
        assert_chat("x ");
        nodes_end(NULL);
    }
}

/* ---- the end of a log ---- */

/* The witness has the message only in its log, and does not know that it is committed. */
static void lose_the_last_entry(void)
{
    uint64_t stored = witness->applied;
    witness->is_store_stuck = true;
    nodes_write_many(nodes_leader()->place, 1, "a");
    cut_power();
    witness->is_store_stuck = false;
    nodes_verify(witness->place, stored);
    go_on_from_image();
}

static void the_end_of_a_log_returns_without_a_healing(void **state)
{
    for (unsigned keep_log = 4; keep_log <= 8192; keep_log *= 2048) {
        begin_losing(3, keep_log, false);
        uint64_t id = witness->dir.raft_id;
        lose_the_last_entry();
        for (int i = 0; i < 12; i++)
            say("x");
        bring_back(HEALING_DONE);
        assert_chat("hello x x x x x x x x x x x x +a ");
        assert_int_equal(witness->dir.raft_id, id);
        nodes_end(NULL);
    }
}

/* The others replace the entry in the next term, and only later go on without its node. */
static void an_ordinary_cut_is_not_rescued(void **state)
{
    static struct message never;
    begin(3, 8192, 0);
    write_some(1);
    witness = nodes_leader();
    simulation_run(&cluster, 1000);
    simulation_isolate(&cluster, witness->place, true);
    raft_index last = disk_log_last(&witness->disk.log);
    message_init(&never, "never");
    nodes_send(witness, &never.request);
    WAIT_FOR(disk_log_last(&witness->disk.log) > last);
    computer_kill(witness, true);
    say("x");
    simulation_run(&cluster, 1000);
    nodes_boot(copy->place);
    WAIT_FOR(nodes_raft(copy->place)->current_term > TERM_JUMP && nobody_doubts());
    say("y");
    simulation_isolate(&cluster, witness->place, false);
    nodes_start(witness->place);
    nodes_reach(3);
    simulation_run(&cluster, CHANCE_MS);
    assert_chat("hello x y ");
    assert_int_equal(witness->node->healings.of[HEALING_RESCUE].step, HEALING_NONE);
}

/* ---- read markers ---- */

static const struct sender_id reader = {{7}};

static void read_all(void *computer)
{
    struct room_key room = room_key_of(slice_of("tea"));
    markers_raise(((struct computer *)computer)->markers, &reader, true, &room, 5);
}

static bool takes_nothing(void *owner, const struct raft_message *message)
{
    return false;
}

/* Raft's messages come late, so that the markers have their chance. */
static void markers_of_the_lost_part_do_not_spread(void **state)
{
    static char record[READ_RECORD_SIZE];
    struct room_key room = room_key_of(slice_of("tea"));
    begin_losing(3, 8192, false);
    write_some(3);
    simulation_isolate(&cluster, witness->place, true);
    computer_run(witness, read_all, witness);
    memcpy(record, witness->markers->unsaved.at, sizeof record);
    witness->saved_markers = slice_make(record, sizeof record);
    go_on_from_image();
    struct guard_handler handler = witness->node->guard.handler;
    witness->node->guard.handler.may_receive = takes_nothing;
    simulation_isolate(&cluster, witness->place, false);
    simulation_run(&cluster, MARKER_SYNC_COMPARE_MS);
    witness->node->guard.handler = handler;
    WAIT_FOR(all_have_reached(HEALING_DONE));
    simulation_run(&cluster, 2 * MARKER_SYNC_COMPARE_MS);
    EACH(place, ~0u)
    assert_int_equal(markers_position(cluster.computers[place].markers, &reader, &room), 0);
}

/* ---- what is left ---- */

static void dismiss(void *count)
{
    assert_int_equal(node_rescue_dismiss(witness->node, count, NULL), 0);
}

static void what_is_left_stays_and_follows_removals(void **state)
{
    struct rescue_leftover leftover;
    size_t count;
    begin_losing(3, 8192, false);
    change(EVENT_MESSAGE_EDITED, 1, "lost words");
    go_on_without_them();
    change(EVENT_MESSAGE_EDITED, 1, "newer words");
    bring_back(HEALING_STUCK);
    computer_kill(witness, false);
    bring_back(HEALING_STUCK);
    assert_true(node_rescue_leftover(witness->node, 0, &leftover));
    assert_string_equal(leftover.why, "Somebody has changed this since.");
    assert_false(node_rescue_leftover(witness->node, 1, &leftover));
    assert_true(rescue_has("lost words"));
    change(EVENT_MESSAGE_REMOVED, 1, "");
    WAIT_FOR(!rescue_has("lost words"));
    assert_true(has_rescue(witness));
    computer_run(witness, dismiss, &count);
    assert_int_equal(count, 1);
    assert_false(has_rescue(witness));
    WAIT_FOR(all_have_reached(HEALING_DONE));
}

static void a_damaged_file_is_reported_and_kept(void **state)
{
    char path[256];
    size_t count;
    begin(3, 8192, 0);
    witness = copy;
    snprintf(path, sizeof path, "%s/RESCUE", copy->path);
    assert_int_equal(file_replace(path, slice_of("some bad bytes")), 0);
    restart();
    write_some(1);
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(copy->node->healings.of[HEALING_RESCUE].step, HEALING_STUCK);
    assert_true(rescue_has("some bad bytes"));
    computer_run(copy, dismiss, &count);
    assert_false(has_rescue(copy));
}

/* No stored event can show that the saved part is this chat's. */
static void the_first_message_of_a_chat_returns_from_a_log(void **state)
{
    begins_empty = true;
    begin_losing(3, 8192, false);
    begins_empty = false;
    lose_the_last_entry();
    bring_back(HEALING_DONE);
    assert_chat("+a ");
}

static void a_rescue_ends_the_report_of_the_fork(void **state)
{
    begin_losing(3, 8192, false);
    say("lost");
    go_on_without_them();
    say("new");
    bring_back(HEALING_DONE);
    for (unsigned starts = 0; starts < 2; starts++) {
        simulation_run(&cluster, CHANCE_MS);
        assert_int_equal(witness->dir.rejoin.fork, FORK_IN_LOG);
        assert_int_equal(witness->node->healings.of[HEALING_FORK].step, HEALING_NONE);
        nodes_stop(witness->place);
        nodes_start(witness->place);
    }
}

/* ---- a RESCUE that outlives its directory ---- */

/* The image of a single server takes two messages, and then meets the only other voter. */
static void fork_beside_one_voter(unsigned others_messages)
{
    begin(1, 8192, 0);
    say("hello");
    nodes_take_image(0);
    grow();
    write_some(others_messages);
    WAIT_FOR(nodes_are_level());
    stop(2);
    nodes_boot_image(0);
    say("a");
    say("b");
    nodes_start(1);
    witness = copy;
    copy = &cluster.computers[1];
    WAIT_FOR(has_rescue(witness));
    simulation_run(&cluster, CHANCE_MS);
}

static void empty_but_keep_rescue(void)
{
    char path[256];
    LOCAL_BUF(bytes, 1 << 24);
    snprintf(path, sizeof path, "%s/RESCUE", witness->path);
    computer_kill(witness, false);
    assert_int_equal(file_load(path, &bytes, NULL), 0);
    computer_empty(witness);
    (void)file_make_directory(witness->path);
    assert_int_equal(file_replace(path, buf_slice(&bytes)), 0);
}

static void join_with_rescue(void)
{
    empty_but_keep_rescue();
    witness->joins = true;
    operator_look(&cluster);
    nodes_start(witness->place);
    assert_true(operator_change(&cluster, CHANGE_ADD, witness->place, WAIT_MS));
    assert_true(operator_change(&cluster, CHANGE_PROMOTE, witness->place, WAIT_MS));
}

static void the_advice_for_a_fork_of_two_voters_loses_nothing(void **state)
{
    for (unsigned others = 0; others <= 3; others += 3) {
        char causes[QUORUM_CAUSES_MAX];
        fork_beside_one_voter(others);
        struct cluster_status status = nodes_status(copy->place);
        quorum_causes(causes, &status);
        assert_non_null(strstr(causes, "run livetea recover on tea-2"));
        assert_null(strstr(causes, "empty"));
        assert_non_null(strstr(witness->node->answer.note, "run livetea recover on tea-2"));
        nodes_stop(copy->place);
        assert_true(restore_in_place(copy));
        nodes_start(copy->place);
        assert_int_equal(nodes_exit(witness->place), 3);
        assert_non_null(strstr(witness->last_words, "but keep RESCUE"));
        join_with_rescue();
        WAIT_FOR(!has_rescue(witness) && nodes_are_level());
        assert_chat(others == 0 ? "hello +a +b " : "hello hello hello hello +a +b ");
        nodes_end(NULL);
    }
}

/* Each step of the file: as it was saved, and after the node has compared it with its own chat. */
static void another_chat_gets_nothing_from_the_file(void **state)
{
    for (unsigned is_compared = 0; is_compared < 2; is_compared++) {
        struct rescue_file file = {.parts_count = 0};
        size_t count;
        fork_beside_one_voter(0);
        stop(2);
        assert_int_equal(rescue_file_load(&file, witness->path, NULL), 0);
        struct saved_part *part = &file.parts[0];
        if (is_compared) {
            shared_unref(part->events[0]);
            memmove(part->events, part->events + 1, --part->count * sizeof(struct shared *));
            part->fork = 1;
            part->is_compared = true;
        }
        nodes_end(NULL);
        begin(3, 8192, 0);
        say("another");
        witness = copy;
        nodes_stop(copy->place);
        assert_int_equal(rescue_file_save(&file, copy->path, NULL), 0);
        rescue_file_close(&file);
        nodes_start(copy->place);
        simulation_run(&cluster, CHANCE_MS);
        assert_chat("another ");
        assert_int_equal(copy->node->healings.of[HEALING_RESCUE].step, HEALING_STUCK);
        assert_true(has_rescue(copy));
        computer_run(copy, dismiss, &count);
        assert_false(has_rescue(copy));
        nodes_end(NULL);
    }
}

static void a_rescue_needs_no_finished_upgrade(void **state)
{
    oldest_reads = DATA_FORMAT_OLDEST;
    begin_losing(3, 8192, false);
    oldest_reads = 0;
    say("a");
    go_on_without_them();
    bring_back(HEALING_DONE);
    assert_chat("hello +a ");
    assert_int_equal(witness->dir.format, DATA_FORMAT_OLDEST);
}

/* ---- files ---- */

static struct known_file *upload;

static void store_upload(void *argument)
{
    struct computer *computer = argument;
    for (uint64_t offset = 0; offset < upload->info.size; offset += FILE_PIECE) {
        struct shared *piece = known_file_piece(upload, offset);
        struct file_append append = {
            .id = upload->info.id, .offset = offset, .piece = shared_slice(piece)};
        assert_int_equal(file_store_append(&computer->files->disk, &append), 0);
        shared_unref(piece);
    }
}

static bool all_have_file_of(uint64_t number)
{
    struct file_info file;
    struct event event;
    assert_int_equal(event_reader_begin(copy->reader, NULL), 0);
    assert_int_equal(event_reader_get(copy->reader, number, &event, NULL), 0);
    assert_true(file_list_next(&event.files, &file));
    event_reader_end(copy->reader);
    struct file_ref ref = file_ref_of(&file, &event.id);
    assert_memory_equal(&ref.digest, &upload->info.digest, sizeof ref.digest);
    EACH(place, ~0u) if (!file_store_has(&cluster.computers[place].files->disk, &ref)) return false;
    return true;
}

static bool holds_rescue(void)
{
    witness->node->rescuing.again_ms = UINT64_MAX;
    return true;
}

/* After two days the file needs a new id, and the collector would have taken the old one. */
static void files_return_with_their_messages(void **state)
{
    for (int64_t days = 0; days <= 2; days += 2) {
        struct message message;
        LOCAL_BUF(list, FILE_LIST_MAX);
        begin_losing(3, 8192, true);
        upload = known_file_new(&cluster, 1, FILE_PIECE + 100, clock_wall_ms());
        computer_run(witness, store_upload, witness);
        file_list_add(&list, &upload->info);
        message_init(&message, "file");
        message.request.command.files = buf_slice(&list);
        send_command(&message);
        WAIT_FOR(known_file_is_durable(upload, witness));
        go_on_without_them();
        file_faults_pass_time(&cluster, days * DAY_MS);
        simulation_run(&cluster, 2000);
        say("x");
        nodes_start(witness->place);
        WAIT_FOR(holds_rescue() && witness->node->healings.of[HEALING_FORK].step == HEALING_DONE);
        computer_hurry_collector(witness);
        simulation_run(&cluster, CHANCE_MS);
        witness->node->rescuing.again_ms = 0;
        WAIT_FOR(all_have_reached(HEALING_DONE));
        assert_chat("hello x +file ");
        WAIT_FOR(all_have_file_of(3));
        nodes_end(NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE("P1 P4", a_forked_node_heals_and_sends_each_message_once),
        PROMISE("P1", the_chat_stays_ahead_of_the_lost_parts_terms),
        PROMISE_WITH("P1", a_long_lost_part_is_saved_as_a_whole, NULL, nodes_end),
        PROMISE("P1 P4", a_kill_at_any_step_doubles_nothing),
        PROMISE_WITH("P1", a_fork_is_noticed_below_the_own_snapshot, NULL, nodes_end),
        PROMISE_WITH("P10", a_lost_history_does_not_prolong_the_wait_after_a_boot, NULL, nodes_end),
        PROMISE_WITH("P1", a_single_servers_image_brings_its_messages_back, NULL, nodes_end),
        PROMISE_WITH("P1", without_healing_a_forked_node_keeps_its_data, NULL, nodes_end),
        PROMISE("P1", after_a_fork_before_the_first_event_a_node_exits_with_its_data),
        PROMISE("P1", the_end_of_a_log_returns_without_a_healing),
        PROMISE_WITH("P4", an_ordinary_cut_is_not_rescued, NULL, nodes_end),
        cmocka_unit_test_teardown(markers_of_the_lost_part_do_not_spread, nodes_end),
        cmocka_unit_test_teardown(what_is_left_stays_and_follows_removals, nodes_end),
        cmocka_unit_test_teardown(a_damaged_file_is_reported_and_kept, nodes_end),
        PROMISE_WITH("P1", the_first_message_of_a_chat_returns_from_a_log, NULL, nodes_end),
        cmocka_unit_test_teardown(a_rescue_ends_the_report_of_the_fork, nodes_end),
        PROMISE("P1", the_advice_for_a_fork_of_two_voters_loses_nothing),
        cmocka_unit_test(another_chat_gets_nothing_from_the_file),
        PROMISE_WITH("P1", a_rescue_needs_no_finished_upgrade, NULL, nodes_end),
        PROMISE("P1", files_return_with_their_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Retention times, deleted rooms and purges: their rules, and what the store makes of them. */
#include <inttypes.h>
#include <stdio.h>

#include "account_fixture.h"
#include "base/mem.h"
#include "chat/accounts/all_accounts.h"
#include "chat/rooms/all_rooms.h"
#include "offline/bin.h"
#include "room_lookup.h"
#include "store/sweep.h"
#include "store/wipe.h"

#define EXPECT(rejection, room, by, kind, body)                                     \
    assert_string_equal(chat_rejection_code(act_in(fixture, room, by, kind, body)), \
                        chat_rejection_code(rejection))

static void store_the_rest(struct fixture *fixture)
{
    uint64_t last = last_number(fixture);
    append(fixture, last + 1, fixture->count - last);
}

static void aim_at(uint64_t number, uint64_t seq)
{
    team_about = number;
    team_about_seq = seq;
}

static bool file_has(const struct fixture *fixture, const char *text)
{
    static char bytes[4 << 20];
    FILE *file = fopen(fixture->file, "r");
    size_t len = fread(bytes, 1, sizeof bytes, file);
    assert_true(feof(file));
    fclose(file);
    return memmem(bytes, len, text, strlen(text)) != NULL;
}

static void wipe_all(struct fixture *fixture)
{
    struct wipe wipe = {.removed = 0};
    struct errmsg errmsg;
    int rv;
    assert_true(wipe_is_needed(fixture->store));
    while ((rv = wipe_step(&wipe, fixture->store, &errmsg)) == ERR_BUSY) {}
    assert_int_equal(rv, 0);
}

static void retention_times_have_a_unit_and_a_limit(void **state)
{
    static const char *const bad[] = {"",
                                      "d",
                                      "90",
                                      "6m",
                                      "0d",
                                      "-1d",
                                      "1.5d",
                                      "36501d",
                                      "1 d",
                                      "4294967297s",
                                      "18446744073709551617d",
                                      "Forever"};
    uint32_t seconds;
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (retention_read(&seconds, slice_from(bad[i]))) fail_msg("'%s' was read", bad[i]);
    assert_true(retention_read(&seconds, slice_of("36500d")) && seconds == 36500u * 86400);
    assert_true(retention_read(&seconds, slice_of("12h")) && seconds == 12 * 3600);
}

static void a_cut_needs_the_time_of_the_log_to_be_over(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    uint64_t number = must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "hello");
    EXPECT(CHAT_FORBIDDEN, "", OLA, EVENT_RETENTION_SET, "1h");
    must_act_in(fixture, "", KARI, EVENT_RETENTION_SET, "1h");
    team_ms += 3600 * 1000 - 1;
    aim_at(number, 1);
    EXPECT(CHAT_NO_MESSAGE, "tea", OPERATOR, EVENT_MESSAGES_EXPIRED, "1 1000000");
    team_ms++;
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_RETENTION_SET, "forever");
    aim_at(number, 1);
    EXPECT(CHAT_NO_MESSAGE, "tea", OPERATOR, EVENT_MESSAGES_EXPIRED, "1 1000000");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_RETENTION_SET, "default");
    aim_at(number, 1);
    must_act_in(fixture, "tea", OPERATOR, EVENT_MESSAGES_EXPIRED, "1 1000000");
    aim_at(number, 1); /* from a node whose store lacks the cut */
    EXPECT(CHAT_REMOVED, "tea", OLA, EVENT_MESSAGE_EDITED, "too late");
}

static void purges_wait_in_a_limited_queue(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    uint64_t first = fixture->count + 1;
    for (size_t i = 0; i < PURGES_MAX; i++)
        must_act_in(fixture, "", KARI, EVENT_PURGE_BEGAN, people_body(1u << OLA));
    EXPECT(CHAT_PURGES_FULL, "", KARI, EVENT_PURGE_BEGAN, people_body(1u << OLA));
    must_act_in(fixture, "", OPERATOR, EVENT_PURGE_ENDED, body_of("%" PRIu64, first));
    EXPECT(CHAT_REMOVED, "", OPERATOR, EVENT_PURGE_ENDED, body_of("%" PRIu64, first));
    must_act_in(fixture, "", KARI, EVENT_PURGE_BEGAN, people_body(1u << OLA));
    store_the_rest(fixture);
    check_sound(fixture);
}

static void has_same_deletions(struct fixture *fixture, const struct chat *restored)
{
    assert_int_equal(restored->deletions.retention_s, fixture->chat.deletions.retention_s);
    assert_int_equal(restored->public_count, fixture->chat.public_count);
    assert_int_equal(known_room(restored, slice_of("tea"))->gone_seq,
                     known_room(&fixture->chat, slice_of("tea"))->gone_seq);
}

static void the_sweep_finds_the_last_expired_message_and_the_wipe_erases_up_to_it(void **state)
{
    struct fixture *fixture = *state;
    struct sweep *sweep = mem_new(sizeof *sweep);
    begin_team(fixture);
    uint64_t before = fixture->count;
    for (unsigned i = 1; i <= 1000; i++, team_ms += 1000)
        must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT,
                    body_of("%0200u %s", i, i <= 901 ? "an expired text" : "a kept text"));
    aim_at(before + 1, 1);
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_EDITED, "a late edit of an expired text");
    must_act_in(fixture, "", KARI, EVENT_RETENTION_SET, "100s");
    store_the_rest(fixture);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(sweep_expired(sweep, reader, team_ms), 0);
    event_reader_close(reader);
    assert_true(sweep->count == 1 && sweep->commands[0].about == before + 901);
    aim_at(sweep->commands[0].about, 0);
    must_act_in(fixture, "tea", OPERATOR, EVENT_MESSAGES_EXPIRED, sweep->commands[0].text);
    mem_free(sweep);
    store_the_rest(fixture);
    check_through_restarts(fixture, has_same_deletions);
    assert_true(file_has(fixture, "an expired text"));
    wipe_all(fixture);
    assert_true(!file_has(fixture, "an expired text") && file_has(fixture, "0902 a kept text"));
    check_through_restarts(fixture, has_same_deletions);
}

static void a_deleted_room_loses_its_members_names_and_texts(void **state)
{
    struct fixture *fixture = *state;
    struct room_id id = room_id_of(slice_of("tea"));
    begin_team(fixture);
    for (unsigned person = LISA; person < LISA + ID_LIST_MAX + 5; person++) {
        struct sender_id member = id_of_person(person);
        char hex[2 * sizeof member + 1];
        for (size_t i = 0; i < sizeof member; i++)
            snprintf(hex + 2 * i, 3, "%02x", member.bytes[i]);
        must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, person, "member");
        must_act_in(fixture, "tea", KARI, EVENT_MEMBERS_ADDED, hex);
    }
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_RENAMED, "the-classified-name");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_DESCRIBED, "the-classified topic");
    must_act_in(fixture, "tea", KARI, EVENT_MESSAGE_SENT, "the-classified message");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_DELETED, "");
    for (size_t i = 0; i < accounts_count(fixture->chat.accounts); i++)
        assert_null(account_membership(accounts_at(fixture->chat.accounts, i), &id));
    assert_null(catalog_find(fixture->chat.catalog, slice_of("the-classified-name")));
    EXPECT(CHAT_NO_ROOM, "tea", KARI, EVENT_MESSAGE_SENT, "hello");
    EXPECT(CHAT_NO_ROOM, "tea", KARI, EVENT_ROOM_DELETED, "");
    must_act_in(fixture, "tea", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "tea", OLA, EVENT_ROOM_DESCRIBED, "the new topic");
    store_the_rest(fixture);
    wipe_all(fixture);
    assert_true(!file_has(fixture, "the-classified") && file_has(fixture, "the new topic"));
    check_through_restarts(fixture, has_same_deletions);
}

/* Returns the first command at this time, or zeros. */
static struct sweep_command command_at(struct fixture *fixture, int64_t now_ms)
{
    struct sweep *sweep = mem_new(sizeof *sweep);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(sweep_expired(sweep, reader, now_ms), 0);
    event_reader_close(reader);
    struct sweep_command command = sweep->commands[0];
    mem_free(sweep);
    return command;
}

static void a_room_that_leaves_the_bin_at_the_last_moment_stays_whole(void **state)
{
    const int64_t bin_ms = (int64_t)ROOM_BIN_S * 1000;
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_BIN;
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "the-classified message");
    EXPECT(CHAT_FORBIDDEN, "tea", OLA, EVENT_ROOM_BINNED, "yes");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "yes");
    EXPECT(CHAT_ARCHIVED, "tea", KARI, EVENT_ROOM_ARCHIVED, "no");
    store_the_rest(fixture);
    check_through_restarts(fixture, has_same_deletions);
    assert_string_equal(command_at(fixture, team_ms + bin_ms - 1).text, "");
    struct sweep_command first = command_at(fixture, team_ms + bin_ms);
    assert_int_equal(first.kind, EVENT_ROOM_DELETED);
    EXPECT(CHAT_REMOVED, "tea", OPERATOR, EVENT_ROOM_DELETED, first.text); /* a wrong clock */
    team_ms += bin_ms;
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "no");
    EXPECT(CHAT_REMOVED, "tea", OPERATOR, EVENT_ROOM_DELETED, first.text);
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "yes");
    EXPECT(CHAT_REMOVED, "tea", OPERATOR, EVENT_ROOM_DELETED, first.text);
    store_the_rest(fixture);
    team_ms += bin_ms;
    struct sweep_command second = command_at(fixture, team_ms);
    must_act_in(fixture, "tea", OPERATOR, EVENT_ROOM_DELETED, second.text);
    EXPECT(CHAT_NO_ROOM, "tea", KARI, EVENT_ROOM_BINNED, "no");
    store_the_rest(fixture);
    wipe_all(fixture);
    assert_false(file_has(fixture, "the-classified"));
    check_through_restarts(fixture, has_same_deletions);
}

static struct room_state state_of_tea(const struct fixture *fixture)
{
    return catalog_find(fixture->chat.catalog, slice_of("tea"))->state;
}

static void an_archived_room_is_still_archived_after_the_bin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "hello");
    for (team_format = FORMAT_BIN; team_format <= FORMAT_KEPT_ARCHIVES; team_format++) {
        for (int archived_at = 0; archived_at <= 2; archived_at++) { /* 2 = never */
            for (int turn = 0; turn < 2; turn++) { /* a restore puts it in a second time */
                if (turn == archived_at)
                    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ARCHIVED, "yes");
                must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "yes");
            }
            must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "no");
            assert_int_equal(state_of_tea(fixture).is_archived,
                             archived_at < 2 && team_format >= FORMAT_KEPT_ARCHIVES);
            must_act_in(fixture, "tea", KARI, EVENT_ROOM_ARCHIVED, "no");
        }
    }
    team_format = FORMAT_KEPT_ARCHIVES;
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ARCHIVED, "yes");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "yes");
    store_the_rest(fixture);
    check_through_restarts(fixture, has_same_deletions);
}

static int read_number(void *number, struct shared *bytes)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), 0);
    *(uint64_t *)number = event.number;
    return 0;
}

static void the_bin_begins_again_in_a_history_that_is_longer_than_the_window(void **state)
{
    struct fixture *fixture = *state;
    uint64_t number = 0;
    begin_team(fixture);
    team_format = FORMAT_BIN;
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "hello");
    uint64_t last = must_act_in(fixture, "tea", KARI, EVENT_ROOM_BINNED, "yes");
    dedup_reset(&fixture->chat.window, last + 1);
    assert_int_equal(bin_begin_again(&fixture->chat, 0, DATA_FORMAT_NEWEST, read_number, &number),
                     0);
    assert_int_equal(number, last + 1);
    const struct chat_room *room = known_room(&fixture->chat, slice_of("tea"));
    assert_int_equal(room_state_read(shared_slice(room->state)).binned_number, number);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(retention_times_have_a_unit_and_a_limit),
        STORE_TEST(a_cut_needs_the_time_of_the_log_to_be_over),
        STORE_TEST(purges_wait_in_a_limited_queue),
        STORE_TEST(the_sweep_finds_the_last_expired_message_and_the_wipe_erases_up_to_it),
        STORE_TEST(a_deleted_room_loses_its_members_names_and_texts),
        STORE_TEST(a_room_that_leaves_the_bin_at_the_last_moment_stays_whole),
        STORE_TEST(an_archived_room_is_still_archived_after_the_bin),
        STORE_TEST(the_bin_begins_again_in_a_history_that_is_longer_than_the_window),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

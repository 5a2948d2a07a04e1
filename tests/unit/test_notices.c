/* Notices about rooms that a page follows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "pages/say.h"
#include "pages/sidebar/notices.h"

static struct {
    struct page_host host;
    uint64_t bar_position;
    struct session kari;
    struct followed followed;
    struct page_socket socket;
    struct live live;
    struct shared *overview_bytes;
    struct overview *overview;
    char told[1024]; /* all notices in one text */
} fixture;

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_channel_push(struct channel *channel, const char *event, struct slice notice);
void __wrap_channel_push(struct channel *channel, const char *event, struct slice notice)
{
    assert_string_equal(event, "notice");
    assert_ptr_equal(channel, &fixture.socket.channel);
    assert_true(strlen(fixture.told) + notice.len < sizeof fixture.told);
    strncat(fixture.told, notice.at, notice.len);
}

/* The newest room comes first. */
static void add_room(const char *name, uint64_t number, const char *sender)
{
    struct overview *overview = fixture.overview;
    struct overview_room *room = &overview->rooms[0];
    memmove(room + 1, room, overview->rooms_count++ * sizeof *room);
    *room = (struct overview_room){
        .last_number = number, .last_finished = number, .messages = 10, .last_is_line = true};
    overview->number = number;
    room->name_len = (uint8_t)strlen(name);
    memcpy(room->name, name, room->name_len);
    room->sender_len = (uint8_t)strlen(sender);
    memcpy(room->sender, sender, room->sender_len);
    memcpy(room->preview, "\"tea\"", room->preview_len = 5);
}

static const char *told(void)
{
    fixture.told[0] = '\0';
    notices_tell_followed(&fixture.live, fixture.overview);
    return fixture.told;
}

static uint64_t read_up_to(void *owner, const struct live *live, const struct room_key *room)
{
    (void)owner;
    (void)live;
    return memcmp(room, &fixture.followed.rooms[1], sizeof *room) == 0 ? fixture.bar_position : 0;
}

static int begin(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    fixture.overview_bytes = overview_new(0);
    fixture.overview = overview_fill(fixture.overview_bytes);
    memset(fixture.overview, 0, offsetof(struct overview, people));
    fixture.kari = (struct session){.principal = {.name = "Kari", .name_len = 4}};
    fixture.host.read_up_to = read_up_to;
    fixture.socket.followed = &fixture.followed;
    fixture.live = (struct live){
        .host = &fixture.host.live, .channel = &fixture.socket.channel, .session = &fixture.kari};
    fixture.followed.rooms[fixture.followed.count++] = room_id_of(slice_of("ops"));
    fixture.followed.rooms[fixture.followed.count++] = room_id_of(slice_of("the bar"));
    return 0;
}

static int end(void **state)
{
    (void)state;
    shared_unref(fixture.overview_bytes);
    return 0;
}

static void a_page_gets_one_notice_for_each_followed_room(void **state)
{
    (void)state;
    add_room("ops", 7, "Maja");
    add_room("the bar", 8, "Ola");
    add_room("garden", 9, "Ola");
    assert_string_equal(
        told(), "{\"number\":8,\"room\":\"/the%20bar\",\"sender\":\"Ola\",\"text\":\"\\\"tea\\\"\","
                "\"ordinary\":true}"
                "{\"number\":7,\"room\":\"/ops\",\"sender\":\"Maja\",\"text\":\"\\\"tea\\\"\","
                "\"ordinary\":true}");
    assert_string_equal(told(), "");
    add_room("ops", 10, "Maja");
    assert_non_null(strstr(told(), "\"number\":10"));
    assert_null(strstr(fixture.told, "\"number\":8"));
}

static void nobody_gets_notices_of_messages_they_wrote_or_have_seen(void **state)
{
    (void)state;
    add_room("ops", 7, "Kari");
    add_room("the bar", 8, "Ola");
    fixture.bar_position = 11;
    assert_string_equal(told(), "");
}

static void nobody_gets_a_notice_of_a_removed_message(void **state)
{
    (void)state;
    add_room("ops", 7, "Maja");
    fixture.overview->rooms[0].last_is_line = false;
    assert_string_equal(told(), "");
}

static void a_page_that_follows_no_room_gets_no_notices(void **state)
{
    (void)state;
    add_room("ops", 7, "Maja");
    fixture.socket.followed = NULL;
    assert_string_equal(told(), "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_page_gets_one_notice_for_each_followed_room),
        TEST(nobody_gets_notices_of_messages_they_wrote_or_have_seen),
        TEST(nobody_gets_a_notice_of_a_removed_message),
        TEST(a_page_that_follows_no_room_gets_no_notices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

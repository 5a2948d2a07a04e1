/* Tests how outgoing webhooks and apps receive an event, and its rescued copy. */
#include <stdio.h>
#include <unistd.h>

#include "account_fixture.h"
#include "api/apps/payload.h"
#include "client/outgoing.h"
#include "webhooks/delivery.h"

struct sent { /* the last request; empty if there was none */
    char id[64];
};

static struct sent last; /* the webhook thread writes it */

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_outgoing_post(struct outgoing *outgoing, const struct outgoing_post *post);
void __wrap_outgoing_post(struct outgoing *outgoing, const struct outgoing_post *post)
{
    (void)outgoing;
    for (struct slice lines = post->headers; lines.len > 0;) {
        struct slice line = slice_cut(&lines, '\n');
        if (slice_take(&line, "webhook-id: "))
            snprintf(last.id, sizeof last.id, "%.*s", (int)line.len, line.at);
    }
    post->on_response(post->owner, &(struct outgoing_response){.status = 204});
    outgoing_wake(outgoing);
}

/* Lets an endpoint for all rooms have the events from the number `first` on. */
static struct sent deliver(struct fixture *fixture, uint64_t first)
{
    static struct webhook_cursors saved, unsaved;
    struct webhook_status status[ENDPOINTS_MAX];
    struct webhooks *webhooks;
    struct errmsg errmsg;
    struct read_markers *markers = markers_new();
    struct slice line = slice_of("ci http://127.0.0.1:1/ whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA *");
    last = (struct sent){""};
    saved.count = unsaved.count = 0;
    webhook_cursors_raise(&saved, "ci", first);
    append(fixture, 1, fixture->count);
    assert_int_equal(webhooks_start(&webhooks, fixture->store, &errmsg), 0);
    webhooks_set(webhooks, endpoints_parse(line, "hooks"));
    while (webhooks_status(webhooks, status) == 0)
        usleep(1000);
    webhooks_sync(webhooks, markers, &saved, &unsaved);
    webhooks_update(webhooks, true, fixture->count);
    while (webhooks_status(webhooks, status) == 1 && status[0].next <= fixture->count)
        usleep(1000);
    webhooks_stop(webhooks);
    markers_free(markers);
    return last;
}

static struct command order(const char *room, uint32_t format)
{
    return (struct command){.room = slice_from(room),
                            .sender = slice_of("Kari"),
                            .sender_id = {{7}},
                            .text = slice_of("deploy shop"),
                            .id = id_of(1000),
                            .at_ms = 1000,
                            .salt = {.is_set = true},
                            .format = format};
}

static struct command rescued(struct command command)
{
    command.is_rescued = true;
    return command;
}

static void add(struct fixture *fixture, struct command command)
{
    command.unseen_up_to = fixture->count;
    apply(fixture, &command, fixture->count + 1);
}

/* Begins a history in `first_format`. A rescued command comes after one more event. */
static struct fixture *begin_history(uint32_t first_format, bool is_after_loss)
{
    void *state;
    assert_int_equal(store_setup(&state), 0);
    for (uint64_t number = 1; number <= 1u + is_after_loss; number++) {
        struct command other = order("lobby", first_format);
        other.id = id_of(number);
        add(state, other);
    }
    return state;
}

static struct sent end_history(struct fixture *fixture, uint64_t first)
{
    struct sent sent = deliver(fixture, first);
    void *state = fixture;
    assert_int_equal(store_teardown(&state), 0);
    return sent;
}

static struct sent sent_for(uint32_t first_format, struct command command)
{
    struct fixture *fixture = begin_history(first_format, command.is_rescued);
    add(fixture, command);
    return end_history(fixture, fixture->count);
}

static void a_rescued_message_keeps_its_id(void **state)
{
    (void)state;
    struct command copy = rescued(order("ops", 8));
    struct sent original = sent_for(8, order("ops", 8));
    assert_string_not_equal(original.id, "");
    assert_string_equal(sent_for(8, copy).id, original.id);
    /* Somebody else has used the same text as an id meanwhile. */
    struct command_id first = copy.id;
    command_id_own(&copy.id, &first, &copy.sender_id, copy.room);
    assert_string_equal(sent_for(8, copy).id, original.id);
}

static void another_message_with_a_lost_ones_id_is_no_duplicate(void **state)
{
    (void)state;
    struct command other = order("ops", 8);
    struct sent original = sent_for(8, other);
    other.sender_id.bytes[0]++;
    assert_string_not_equal(sent_for(8, other).id, original.id);
    assert_string_not_equal(sent_for(8, order("dev", 8)).id, original.id);
}

static void a_rescued_stream_keeps_its_id(void **state)
{
    (void)state;
    struct fixture *fixture = begin_history(8, false);
    struct command whole = order("ops", 8);
    sender_id_of_bot(&whole.sender_id, whole.sender);
    struct command beginning = whole, end = whole;
    beginning.text = slice_of("");
    add(fixture, beginning);
    end.kind = EVENT_MESSAGE_EDITED;
    end.id = id_of(1001);
    end.about = fixture->count;
    end.about_seq = 1;
    add(fixture, end);
    struct sent original = end_history(fixture, 2);
    assert_string_not_equal(original.id, "");
    assert_string_equal(sent_for(8, rescued(whole)).id, original.id);
}

static void an_event_of_format_7_keeps_its_number_and_digest(void **state)
{
    (void)state;
    struct fixture *fixture = begin_history(7, false);
    add(fixture, order("ops", 7));
    LOCAL_BUF(expected, 64);
    buf_add(&expected, slice_of("2-"));
    buf_add_hex(&expected, fixture->chat.digest.bytes, 8);
    buf_add_char(&expected, '\0');
    assert_string_equal(end_history(fixture, 2).id, expected.at);
}

static void a_copy_that_may_have_had_another_id_is_skipped(void **state)
{
    (void)state;
    assert_string_equal(sent_for(7, rescued(order("ops", 7))).id, "");
    assert_string_equal(sent_for(7, rescued(order("ops", 8))).id, "");
    assert_string_equal(sent_for(8, rescued(order("ops-2", 8))).id, "");
    assert_string_not_equal(sent_for(7, order("ops-2", 8)).id, "");
}

enum { BOT = 8 };

static bool app_gets(struct fixture *fixture, uint64_t number, bool is_rescued)
{
    static const struct report report;
    struct principal bot = {.kind = PRINCIPAL_BOT, .id = id_of_person(BOT)};
    struct bot_feed feed = {.bot = &bot,
                            .accounts = fixture->chat.accounts,
                            .catalog = fixture->chat.catalog,
                            .reader = begin_reading(fixture),
                            .is_for_app = true,
                            .report = &report};
    struct event event;
    LOCAL_BUF(out, 4096);
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    event.is_rescued = is_rescued;
    bool gets = payload_begin_envelope(&out, &feed, "http://127.0.0.1", event, PAYLOAD_MAIN);
    event_reader_close(feed.reader);
    return gets;
}

static void an_app_gets_no_rescued_event(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = DATA_FORMAT_NEWEST;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    uint64_t join = must_act_in(fixture, "tea", KARI, EVENT_MEMBERS_ADDED, people_body(1u << BOT));
    uint64_t message = must_act_in(fixture, "tea", KARI, EVENT_MESSAGE_SENT, "deploy shop");
    append(fixture, 1, fixture->count);
    for (uint64_t number = join; number <= message; number++) {
        assert_true(app_gets(fixture, number, false));
        assert_false(app_gets(fixture, number, true));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rescued_message_keeps_its_id),
        cmocka_unit_test(another_message_with_a_lost_ones_id_is_no_duplicate),
        cmocka_unit_test(a_rescued_stream_keeps_its_id),
        cmocka_unit_test(an_event_of_format_7_keeps_its_number_and_digest),
        cmocka_unit_test(a_copy_that_may_have_had_another_id_is_skipped),
        STORE_TEST(an_app_gets_no_rescued_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Scheduled messages without a node: the actions plan their commands, and jobs send them. */
#include "account_fixture.h"
#include "actions/actions.h"
#include "base/clock.h"
#include "base/zones.h"
#include "chat/schedules/send_job.h"
#include "config/config.h"
#include "store_copies.h"

#define WEEKDAYS "&repeat=mon%0Atue%0Awed%0Athu%0Afri"
#define IN_TEA   "room=tea&text=hello"

static struct zones *zones;
static struct config config;
static bool is_date_unconfirmed, is_restored, has_lapsed_role, is_account_missing;
static uint64_t id; /* of the last schedule that an action was about */

static int64_t time_of(const char *text)
{
    int64_t ms = 0;
    assert_true(clock_parse_any_rfc3339(slice_from(text), &ms));
    return ms;
}

static struct fixture *begin(void **state, const char *now)
{
    begin_team(*state);
    team_format = FORMAT_SCHEDULES;
    team_ms = time_of(now);
    is_date_unconfirmed = is_restored = has_lapsed_role = is_account_missing = false;
    config.chat.restrictions.mention_all = 0;
    return *state;
}

static struct directory directory_now(const struct fixture *fixture)
{
    struct directory directory = directory_of(&fixture->chat);
    directory.now_ms = team_ms;
    directory.cluster[0] ^= is_restored;
    return directory;
}

static const struct scheduled *listed(const struct fixture *fixture)
{
    return account_schedule(account_of_person(&fixture->chat, OLA), id);
}

static enum chat_rejection send_as_leader(struct fixture *fixture, struct command command)
{
    bool is_by_operator = command.kind == EVENT_SCHEDULE_DONE;
    command.sender = slice_from(is_by_operator ? OPERATOR_NAME : "");
    command.sender_id = id_of_person(is_by_operator ? OPERATOR : OLA);
    if (!command_id_is_set(&command.id)) command.id = id_of(fixture->count + 1);
    command.unseen_up_to = fixture->count;
    command.format = team_format;
    command.at_ms = team_ms;
    command.salt.is_set = true;
    enum chat_rejection rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED) apply(fixture, &command, fixture->count / 2 + 1);
    return rejection;
}

/* OLA uses the action. Returns its error code, or "". */
static const char *use(struct fixture *fixture, const struct action *action, const char *form)
{
    struct principal actor = principal_of(account_of_person(&fixture->chat, OLA));
    if (has_lapsed_role) actor.is_admin = false;
    if (is_account_missing) actor.id = id_of_person(LISA);
    struct task *task = task_new(&actor);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    store_the_rest(fixture);
    task->action = action;
    task->tables = (struct task_tables){.config = &config,
                                        .accounts = fixture->chat.accounts,
                                        .catalog = fixture->chat.catalog,
                                        .directory = directory_now(fixture),
                                        .zones = zones,
                                        .reader = begin_reading(fixture),
                                        .format = team_format};
    event_reader_end(task->tables.reader);
    params_read_form(&task->params, slice_from(form));
    const char *code = task_check(task) && task_plan(task) ? "" : task->outcome.code;
    event_reader_close(task->tables.reader);
    if (task->steps_count > 0) {
        const struct task_step *step = &task->steps[0];
        account_body_add(&text, step->kind, &step->body);
        struct command command = {
            .kind = step->kind, .id = step->id, .account = actor.id, .text = buf_slice(&text)};
        assert_int_equal(send_as_leader(fixture, command), CHAT_ACCEPTED);
    }
    id = task->schedule;
    task_free(task);
    return code;
}

static const char *use_on_last(struct fixture *fixture, const struct action *action,
                               const char *key)
{
    return use(fixture, action, body_of("id=%llu&key=%s", (unsigned long long)id, key));
}

/* Runs all jobs of OLA. Returns the number of messages that they send to "tea". */
static unsigned run_send_jobs(struct fixture *fixture)
{
    struct send_job job;
    unsigned count = 0;
    for (;;) {
        struct send_job_view view = {directory_now(fixture), fixture->chat.catalog, zones,
                                     is_date_unconfirmed};
        if (!send_job_begin(&job, &view, account_of_person(&fixture->chat, OLA))) return count;
        while (job.step != SEND_JOB_DONE) {
            LOCAL_BUF(text, CHAT_TEXT_MAX);
            bool is_message = job.step == SEND_JOB_MESSAGE;
            if (is_message) buf_add(&text, slice_of("hello"));
            enum chat_rejection rejection = send_as_leader(
                fixture, send_job_command(&job, account_of_person(&fixture->chat, OLA), &text));
            count += is_message && rejection == CHAT_ACCEPTED;
            send_job_advance(&job, rejection, fixture->count);
        }
    }
}

static void a_weekday_message_keeps_its_local_time(void **state)
{
    static const struct {
        const char *zone, *friday, *monday;
    } changes[] = {{"Europe/Oslo", "2027-03-26T08:30:00Z", "2027-03-29T07:30:00Z"},
                   {"Australia/Sydney", "2027-04-01T22:30:00Z", "2027-04-04T23:30:00Z"},
                   {"Australia/Sydney", "2027-09-30T23:30:00Z", "2027-10-03T22:30:00Z"},
                   {"Europe/Oslo", "2027-10-29T07:30:00Z", "2027-11-01T08:30:00Z"}};
    struct fixture *fixture = begin(state, "2027-03-01T00:00:00Z");
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        const char *form =
            body_of("%s&due=%s&time_zone=%s", IN_TEA WEEKDAYS, changes[i].friday, changes[i].zone);
        assert_string_equal(use(fixture, &action_schedule, form), "");
        team_ms = time_of(changes[i].friday);
        assert_int_equal(run_send_jobs(fixture), 1);
        team_ms = time_of(changes[i].monday) - 1;
        assert_int_equal(run_send_jobs(fixture), 0);
        team_ms++;
        assert_int_equal(run_send_jobs(fixture), 1);
        assert_string_equal(use_on_last(fixture, &action_schedule_cancel, ""), "");
    }
}

static void a_cancellation_and_its_message_exclude_each_other(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T09:00:00Z");
    struct send_job job;
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    buf_add(&text, slice_of("hello"));
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    const struct account *ola = account_of_person(&fixture->chat, OLA);
    struct send_job_view view = {directory_now(fixture), fixture->chat.catalog, zones, false};
    assert_true(send_job_begin(&job, &view, ola));
    struct command message = send_job_command(&job, ola, &text);
    assert_string_equal(use_on_last(fixture, &action_schedule_cancel, ""), "");
    assert_int_equal(send_as_leader(fixture, message), CHAT_ID_USED);
}

static void send_now_keeps_a_repeat_and_ignores_the_date(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    is_date_unconfirmed = true;
    for (unsigned repeats = 0; repeats < 2; repeats++) {
        assert_string_equal(use_on_last(fixture, &action_schedule_now, "click"), "");
        assert_int_equal(run_send_jobs(fixture), repeats == 0);
    }
    team_ms = time_of("2027-03-01T09:00:00Z");
    assert_int_equal(listed(fixture)->due_ms, team_ms);
    assert_int_equal(run_send_jobs(fixture), 0);
    is_date_unconfirmed = false;
    assert_int_equal(run_send_jobs(fixture), 1);
}

static void a_lapsed_role_does_not_mention_all_later(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    const char *all = "room=tea&text=@all&due=2027-03-01T09:00:00Z";
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    config.chat.restrictions.mention_all = 1;
    assert_string_equal(use(fixture, &action_schedule, all), "");
    has_lapsed_role = true;
    assert_string_equal(use(fixture, &action_schedule, all), "forbidden");
    assert_string_equal(use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z"), "");
    const char *edit = body_of("%s&replaces=%llu", all, (unsigned long long)id);
    assert_string_equal(use(fixture, &action_schedule, edit), "forbidden");
}

static void a_repeated_form_schedules_once(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    const char *form = IN_TEA "&due=2027-03-01T09:00:00Z&key=one";
    for (unsigned i = 0; i < 2; i++)
        assert_string_equal(use(fixture, &action_schedule, form), "");
    team_ms = time_of("2027-03-01T09:30:00Z");
    assert_int_equal(run_send_jobs(fixture), 1);
    assert_string_equal(use(fixture, &action_schedule, form), "");
    assert_null(listed(fixture));
}

static void a_paused_schedule_goes_on_when_it_is_confirmed(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    uint64_t single = id;
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    is_restored = true;
    team_ms = time_of("2027-03-01T09:10:00Z");
    assert_string_equal(use_on_last(fixture, &action_schedule_resume, ""), "");
    assert_int_equal(listed(fixture)->due_ms, time_of("2027-03-02T09:00:00Z"));
    id = single;
    assert_string_equal(use_on_last(fixture, &action_schedule_resume, ""), "invalid_due");
    assert_string_equal(use_on_last(fixture, &action_schedule_now, ""), "");
    assert_int_equal(run_send_jobs(fixture), 1);
}

/* A rescue brings back a repeat with its first time, and also the message of that time. A backup
 * can end between a message and its schedule_done. */
static void a_paused_schedule_can_be_changed_although_its_time_was_sent(void **state)
{
    const struct action *const actions[] = {&action_schedule_resume, &action_schedule_cancel};
    struct fixture *fixture = begin(state, "2027-03-01T09:00:00Z");
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        struct send_job job;
        LOCAL_BUF(text, CHAT_TEXT_MAX);
        buf_add(&text, slice_of("hello"));
        is_restored = false;
        use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
        const struct account *ola = account_of_person(&fixture->chat, OLA);
        struct send_job_view view = {directory_now(fixture), fixture->chat.catalog, zones, false};
        assert_true(send_job_begin(&job, &view, ola));
        assert_int_equal(send_as_leader(fixture, send_job_command(&job, ola, &text)),
                         CHAT_ACCEPTED);
        is_restored = true;
        assert_string_equal(use_on_last(fixture, actions[i], ""), "");
        assert_int_equal(run_send_jobs(fixture), 0);
        if (listed(fixture) != NULL) use_on_last(fixture, &action_schedule_cancel, "");
    }
    assert_null(listed(fixture));
}

/* The first time comes from a browser or an earlier leader, whose zone files may differ. */
static void other_rules_for_a_zone_do_not_double_a_day(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T08:00:00Z");
    use(fixture, &action_schedule,
        IN_TEA WEEKDAYS "&due=2027-03-01T08:00:00Z&time_zone=UTC&minute=540");
    assert_int_equal(run_send_jobs(fixture), 1);
    assert_int_equal(listed(fixture)->due_ms, time_of("2027-03-02T09:00:00Z"));
}

static void a_repeat_returns_from_a_wrong_date(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    team_ms = time_of("2031-01-01T12:00:00Z");
    run_send_jobs(fixture);
    team_ms = time_of("2031-01-02T09:00:00Z");
    assert_int_equal(run_send_jobs(fixture), 1);
    team_ms = time_of("2027-03-03T06:00:00Z");
    must_act(fixture, OPERATOR, EVENT_TIME_SET_BACK, OPERATOR,
             body_of("%lld", (long long)time_of("2027-03-01T06:00:00Z")));
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_int_equal(listed(fixture)->due_ms, time_of("2027-03-03T09:00:00Z"));
}

static void a_message_that_was_not_sent_keeps_its_time(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    team_ms = time_of("2027-03-01T12:00:00Z");
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_int_equal(listed(fixture)->failure, CHAT_LATE);
    assert_true(listed(fixture)->is_told);
    assert_int_equal(listed(fixture)->due_ms, time_of("2027-03-01T09:00:00Z"));
}

static void nothing_is_sent_for_somebody_whom_the_provider_has_refused(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    uint64_t proof = account_of_person(&fixture->chat, OLA)->proof_number;
    must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA,
             body_of("%llu https://id.example ola", (unsigned long long)proof));
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    must_act(fixture, OLA, EVENT_PROVIDER_REFUSED, OLA, "");
    team_ms = time_of("2027-03-01T09:00:00Z");
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_int_equal(listed(fixture)->failure, CHAT_DEACTIVATED);
}

/* The leader rejects the message of a deactivated person, but a late repeat sends no message. */
static void a_deactivated_persons_repeat_stops_even_if_it_is_late(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    team_ms = time_of("2027-03-01T12:00:00Z");
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_int_equal(listed(fixture)->failure, CHAT_DEACTIVATED);
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
    team_ms = time_of("2027-03-02T09:00:00Z");
    assert_int_equal(run_send_jobs(fixture), 0);
}

/* task_plan does not check that its tables have the actor's account. */
static void somebody_whose_account_is_missing_has_no_schedule(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    is_account_missing = true;
    assert_string_equal(use_on_last(fixture, &action_schedule_cancel, ""),
                        chat_rejection_code(CHAT_NO_SCHEDULE));
    assert_non_null(listed(fixture));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_weekday_message_keeps_its_local_time),
        STORE_TEST(a_cancellation_and_its_message_exclude_each_other),
        STORE_TEST(send_now_keeps_a_repeat_and_ignores_the_date),
        STORE_TEST(a_lapsed_role_does_not_mention_all_later),
        STORE_TEST(a_repeated_form_schedules_once),
        STORE_TEST(a_paused_schedule_goes_on_when_it_is_confirmed),
        STORE_TEST(a_paused_schedule_can_be_changed_although_its_time_was_sent),
        STORE_TEST(other_rules_for_a_zone_do_not_double_a_day),
        STORE_TEST(a_message_that_was_not_sent_keeps_its_time),
        STORE_TEST(nothing_is_sent_for_somebody_whom_the_provider_has_refused),
        STORE_TEST(a_deactivated_persons_repeat_stops_even_if_it_is_late),
        STORE_TEST(somebody_whose_account_is_missing_has_no_schedule),
        STORE_TEST(a_repeat_returns_from_a_wrong_date)};
    if (zones_load(&zones, NULL, NULL) != 0) return 1;
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    zones_free(zones);
    return failures;
}

/* Scheduled messages without a node: the actions plan their commands, and jobs send them. */
#include "account_fixture.h"
#include "actions/actions.h"
#include "base/clock.h"
#include "base/zones.h"
#include "chat/schedules/send_job.h"
#include "config/config.h"
#include "declared.h"
#include "store_copies.h"

#define WEEKDAYS "&repeat=mon%0Atue%0Awed%0Athu%0Afri"
#define IN_TEA   "room=tea&text=hello"

static struct zones *zones;
static struct config config;
static uint64_t held_number;
static bool is_restored, has_lapsed_role, is_account_missing;
static unsigned notes; /* that the jobs have written to OLA */
static uint64_t id;    /* of the last schedule that an action was about */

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
    held_number = 0;
    is_restored = has_lapsed_role = is_account_missing = false;
    config.chat.restrictions.mention_all = 0;
    notes = 0;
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

static bool begin_job(const struct fixture *fixture, struct send_job *job)
{
    struct send_job_view view = {directory_now(fixture), fixture->chat.catalog, zones, held_number,
                                 team_format};
    return send_job_begin(job, &view, account_of_person(&fixture->chat, OLA));
}

/* Returns true if the step has sent the scheduled message. */
static bool take_step(struct fixture *fixture, struct send_job *job)
{
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    enum send_job_step step = job->step;
    if (step == SEND_JOB_MESSAGE) buf_add(&text, slice_of("hello"));
    enum chat_rejection rejection = send_as_leader(
        fixture, send_job_command(job, account_of_person(&fixture->chat, OLA), &text));
    notes += step == SEND_JOB_NOTE && rejection == CHAT_ACCEPTED;
    send_job_advance(job, rejection, fixture->count);
    return step == SEND_JOB_MESSAGE && rejection == CHAT_ACCEPTED;
}

static unsigned finish_job(struct fixture *fixture, struct send_job *job)
{
    unsigned count = 0;
    while (job->step != SEND_JOB_DONE)
        count += take_step(fixture, job);
    return count;
}

/* Runs all jobs of OLA. Returns the number of messages that they send to "tea". */
static unsigned run_send_jobs(struct fixture *fixture)
{
    struct send_job job;
    unsigned count = 0;
    while (begin_job(fixture, &job))
        count += finish_job(fixture, &job);
    return count;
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
    assert_true(begin_job(fixture, &job));
    struct command message = send_job_command(&job, ola, &text);
    assert_string_equal(use_on_last(fixture, &action_schedule_cancel, ""), "");
    assert_int_equal(send_as_leader(fixture, message), CHAT_ID_USED);
}

static void send_now_keeps_a_repeat_and_ignores_the_date(void **state)
{
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    uint64_t repeat = id;
    held_number = UINT64_MAX;
    for (unsigned repeats = 0; repeats < 2; repeats++) {
        assert_string_equal(use_on_last(fixture, &action_schedule_now, "click"), "");
        assert_int_equal(run_send_jobs(fixture), repeats == 0);
        id = repeat;
    }
    team_ms = time_of("2027-03-01T09:00:00Z");
    assert_int_equal(listed(fixture)->due_ms, team_ms);
    assert_int_equal(run_send_jobs(fixture), 0);
    held_number = 0;
    assert_int_equal(run_send_jobs(fixture), 1);
}

static void send_now_does_not_begin_a_repeat_early(void **state)
{
    struct fixture *fixture = begin(state, "2027-01-10T06:00:00Z");
    use(fixture, &action_schedule, IN_TEA "&repeat=mon&due=2027-03-01T09:00:00Z&time_zone=UTC");
    uint64_t repeat = id;
    assert_string_equal(use_on_last(fixture, &action_schedule_now, "click"), "");
    assert_int_equal(run_send_jobs(fixture), 1);
    id = repeat;
    assert_int_equal(account_of_person(&fixture->chat, OLA)->schedules_count, 1);
    assert_int_equal(listed(fixture)->due_ms, time_of("2027-03-01T09:00:00Z"));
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
        assert_true(begin_job(fixture, &job));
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

/* ---- pauses ---- */

enum deed {
    RESET_LINK,
    END_OF_TOKENS,
    DEACTIVATION,
    PURGE,
    CAUSES, /* those above pause OLA's schedules, and those below do not */
    NEW_PASSWORD = CAUSES,
    NEW_TOKEN,
    SIGN_OUT,
    PURGE_OF_ANOTHER,
    DEEDS
};

static const char *next_password(const struct fixture *fixture)
{
    const struct account *ola = account_of_person(&fixture->chat, OLA);
    const struct credential *link = account_first(ola, CREDENTIAL_RESET_LINK);
    return body_of("%llu hash", (unsigned long long)(link ? link->number : ola->proof_number));
}

static void purge(struct fixture *fixture, unsigned person)
{
    uint64_t number = must_act(fixture, KARI, EVENT_PURGE_BEGAN, KARI, people_body(1u << person));
    must_act(fixture, OPERATOR, EVENT_PURGE_ENDED, KARI,
             body_of("%llu", (unsigned long long)number));
}

/* Afterwards OLA can sign in. */
static void do_deed(struct fixture *fixture, enum deed deed)
{
    if (deed == RESET_LINK)
        must_act(fixture, KARI, EVENT_RESET_LINK_MADE, OLA,
                 reset_body(fixture, team_ms + DAY_IN_MS));
    if (deed == RESET_LINK || deed == NEW_PASSWORD)
        must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, next_password(fixture));
    if (deed == END_OF_TOKENS) must_act(fixture, OLA, EVENT_TOKENS_ENDED, OLA, "");
    if (deed == DEACTIVATION) {
        must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
        must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
    }
    if (deed == PURGE || deed == PURGE_OF_ANOTHER) purge(fixture, deed == PURGE ? OLA : KARI);
    if (deed == NEW_TOKEN) must_act(fixture, OLA, EVENT_TOKEN_SET, OLA, token_body(fixture));
    if (deed == SIGN_OUT) {
        unsigned long long session = sign_in(fixture, OLA, "Safari");
        must_act(fixture, OLA, EVENT_CREDENTIAL_ENDED, OLA, body_of("%llu", session));
    }
}

static bool is_paused(const struct fixture *fixture)
{
    struct directory directory = directory_now(fixture);
    return schedule_failure(listed(fixture), directory.cluster) == CHAT_RESTORED;
}

/* Schedules a single message and a repeat for 9:00. The repeat is the last schedule. */
static struct fixture *begin_with_two(void **state, uint32_t format)
{
    store_teardown(state);
    assert_int_equal(store_setup(state), 0);
    struct fixture *fixture = begin(state, "2027-03-01T06:00:00Z");
    team_format = format;
    use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
    use(fixture, &action_schedule, IN_TEA WEEKDAYS "&due=2027-03-01T09:00:00Z&time_zone=UTC");
    team_ms = time_of("2027-03-01T09:00:00Z");
    return fixture;
}

static void the_end_of_all_tokens_and_a_purge_pause_from_format_8_on(void **state)
{
    for (uint32_t format = FORMAT_SCHEDULES; format <= FORMAT_PAUSED_SCHEDULES; format++) {
        for (enum deed deed = 0; deed < DEEDS; deed++) {
            struct fixture *fixture = begin_with_two(state, format);
            bool pauses = format == FORMAT_PAUSED_SCHEDULES && deed < CAUSES;
            do_deed(fixture, deed);
            assert_int_equal(run_send_jobs(fixture), pauses ? 0 : 2);
            assert_int_equal(is_paused(fixture), pauses);
            assert_int_equal(notes, pauses);
            if (deed < CAUSES) check_all_copies(fixture);
        }
    }
}

static void the_providers_refusal_outlasts_the_next_sign_in(void **state)
{
    struct fixture *fixture = begin_with_two(state, FORMAT_PAUSED_SCHEDULES);
    uint64_t proof = must_act(fixture, OLA, EVENT_IDENTITY_LINKED, OLA, next_password(fixture));
    assert_false(is_paused(fixture));
    must_act(fixture, OLA, EVENT_PROVIDER_REFUSED, OLA, "");
    must_act(fixture, OLA, EVENT_SESSION_BEGAN, OLA,
             session_body(fixture, "provider", proof, "Safari"));
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_true(is_paused(fixture));
}

static void a_return_after_the_upgrade_pauses(void **state)
{
    struct fixture *fixture = begin_with_two(state, FORMAT_SCHEDULES);
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, OLA, "");
    team_format = FORMAT_PAUSED_SCHEDULES;
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, OLA, "");
    assert_int_equal(run_send_jobs(fixture), 0);
    assert_true(is_paused(fixture));
}

/* A mailed reset ends the tokens twice. */
static void each_pause_has_one_note(void **state)
{
    struct fixture *fixture = begin_with_two(state, FORMAT_PAUSED_SCHEDULES);
    struct send_job job;
    do_deed(fixture, END_OF_TOKENS);
    assert_true(begin_job(fixture, &job));
    finish_job(fixture, &job);
    do_deed(fixture, END_OF_TOKENS);
    run_send_jobs(fixture);
    assert_int_equal(notes, 1);
    assert_string_equal(use_on_last(fixture, &action_schedule_resume, ""), "");
    do_deed(fixture, PURGE);
    run_send_jobs(fixture);
    assert_int_equal(notes, 2);
}

/* The owner may even have dealt with the paused schedule before its message arrives. */
static void a_pause_stops_a_message_that_is_under_way(void **state)
{
    const struct action *const actions[] = {NULL, &action_schedule_cancel, &action_schedule_now};
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        struct fixture *fixture = begin_with_two(state, FORMAT_PAUSED_SCHEDULES);
        struct send_job job;
        assert_true(begin_job(fixture, &job));
        id = job.schedule.id;
        do_deed(fixture, RESET_LINK);
        if (actions[i] != NULL) assert_string_equal(use_on_last(fixture, actions[i], ""), "");
        assert_int_equal(finish_job(fixture, &job), 0);
        if (actions[i] == NULL) assert_true(is_paused(fixture));
        assert_int_equal(run_send_jobs(fixture), actions[i] == &action_schedule_now);
    }
}

static void a_message_that_was_sent_just_before_a_pause_leaves_the_list(void **state)
{
    struct fixture *fixture = begin_with_two(state, FORMAT_PAUSED_SCHEDULES);
    struct send_job job;
    assert_true(begin_job(fixture, &job) && take_step(fixture, &job));
    do_deed(fixture, RESET_LINK);
    finish_job(fixture, &job);
    assert_true(is_paused(fixture));
    id = job.schedule.id;
    assert_null(listed(fixture));
}

/* A rescue repeats a lost tokens_ended or provider_refused as single revocations, and a lost mailed
 * reset as those and the password. */
static void a_rescued_revocation_or_password_pauses(void **state)
{
    enum { SESSION, TOKEN, INVITATION, PASSWORD, LOCK, CASES };
    for (unsigned i = 0; i < 2 * CASES; i++) {
        unsigned which = i % CASES;
        struct fixture *fixture =
            begin_with_two(state, i < CASES ? FORMAT_SCHEDULES : FORMAT_PAUSED_SCHEDULES);
        must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
        unsigned long long first = sign_in(fixture, OLA, "Safari");
        do_deed(fixture, NEW_TOKEN);
        must_act(fixture, OLA, EVENT_INVITATION_MADE, OLA,
                 invitation_body(fixture, team_ms + DAY_IN_MS, 1, "member"));
        struct command command = {
            .kind = EVENT_CREDENTIAL_ENDED, .account = id_of_person(OLA), .is_rescued = true};
        if (which >= PASSWORD)
            command.kind = which == LOCK ? EVENT_RESET_LINK_MADE : EVENT_PASSWORD_SET;
        command.text = slice_from(which == LOCK       ? reset_body(fixture, 0)
                                  : which == PASSWORD ? next_password(fixture)
                                                      : body_of("%llu", first + which));
        assert_int_equal(send_as_leader(fixture, command), CHAT_ACCEPTED);
        assert_int_equal(is_paused(fixture), i >= CASES && which != INVITATION);
        if (which == TOKEN) check_all_copies(fixture);
    }
}

static void assert_paused_up_to(struct fixture *fixture, uint64_t last_pause)
{
    const struct account *ola = account_of_person(&fixture->chat, OLA);
    for (size_t i = 0; i < ola->schedules_count; i++) {
        id = ola->schedules[i].id;
        assert_int_equal(is_paused(fixture), ola->schedules[i].number <= last_pause);
        assert_int_equal(ola->schedules[i].is_told, is_paused(fixture));
    }
}

/* Two nodes run jobs step by step, between the deeds and the owner's changes. */
static void nothing_from_before_a_pause_is_sent_after_it(void **state)
{
    enum { SEEDS = 12, STEPS = 150 };
    unsigned sent = 0, stopped = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct fixture *fixture = begin_with_two(state, FORMAT_PAUSED_SCHEDULES);
        struct send_job jobs[2] = {{.step = SEND_JOB_DONE}, {.step = SEND_JOB_DONE}};
        uint64_t random = seed, last_pause = 0;
        unsigned pauses = 0;
        for (unsigned step = 0; step < STEPS; step++) {
            const struct account *ola = account_of_person(&fixture->chat, OLA);
            uint64_t choice = declared_draw(&random, 12);
            struct send_job *job = &jobs[choice % 2];
            if (choice < 2) {
                enum deed deed = (enum deed)declared_draw(&random, DEEDS);
                do_deed(fixture, deed);
                if (deed < CAUSES) last_pause = fixture->count;
                pauses += deed < CAUSES;
            } else if (choice == 2) {
                use(fixture, &action_schedule, IN_TEA "&due=2027-03-01T09:00:00Z");
            } else if (choice == 3 && ola->schedules_count > 0) {
                id = ola->schedules[declared_draw(&random, ola->schedules_count)].id;
                if (is_paused(fixture)) use_on_last(fixture, &action_schedule_now, "");
            } else if (job->step == SEND_JOB_DONE) {
                (void)begin_job(fixture, job);
            } else {
                bool is_old = job->schedule.number <= last_pause;
                stopped += is_old && job->step == SEND_JOB_MESSAGE;
                bool is_sent = take_step(fixture, job);
                if (is_sent && is_old) fail_msg("seed %u: sent after a pause", (unsigned)seed);
                sent += is_sent;
            }
        }
        run_send_jobs(fixture);
        assert_paused_up_to(fixture, last_pause);
        assert_true(notes <= pauses);
        check_all_copies(fixture);
    }
    assert_true(sent > 0 && stopped > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_weekday_message_keeps_its_local_time),
        STORE_TEST(a_cancellation_and_its_message_exclude_each_other),
        STORE_TEST(send_now_keeps_a_repeat_and_ignores_the_date),
        STORE_TEST(send_now_does_not_begin_a_repeat_early),
        STORE_TEST(a_lapsed_role_does_not_mention_all_later),
        STORE_TEST(a_repeated_form_schedules_once),
        STORE_TEST(a_paused_schedule_goes_on_when_it_is_confirmed),
        STORE_TEST(a_paused_schedule_can_be_changed_although_its_time_was_sent),
        STORE_TEST(other_rules_for_a_zone_do_not_double_a_day),
        STORE_TEST(a_message_that_was_not_sent_keeps_its_time),
        STORE_TEST(nothing_is_sent_for_somebody_whom_the_provider_has_refused),
        STORE_TEST(a_deactivated_persons_repeat_stops_even_if_it_is_late),
        STORE_TEST(somebody_whose_account_is_missing_has_no_schedule),
        STORE_TEST(the_end_of_all_tokens_and_a_purge_pause_from_format_8_on),
        STORE_TEST(the_providers_refusal_outlasts_the_next_sign_in),
        STORE_TEST(a_return_after_the_upgrade_pauses),
        STORE_TEST(each_pause_has_one_note),
        STORE_TEST(a_pause_stops_a_message_that_is_under_way),
        STORE_TEST(a_message_that_was_sent_just_before_a_pause_leaves_the_list),
        STORE_TEST(a_rescued_revocation_or_password_pauses),
        STORE_TEST(nothing_from_before_a_pause_is_sent_after_it),
        STORE_TEST(a_repeat_returns_from_a_wrong_date)};
    if (zones_load(&zones, NULL, NULL) != 0) return 1;
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    zones_free(zones);
    return failures;
}

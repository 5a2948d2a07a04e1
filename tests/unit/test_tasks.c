/* A task's waits before it plans. The test is the domain thread. */
#include "account_fixture.h"
#include "actions/actions.h"
#include "auth/authenticate.h"
#include "node/worker/submit.h"
#include "node/worker/tasks.h"

static struct web_thread thread;
static struct caller ola;
static unsigned barriers, commands, results;
static struct fixture *overtaking; /* gets the same change of a login just before the task's */

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_web_thread_barrier(struct web_thread *from, void (*on_status)(void *owner, int status),
                               void *owner);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_submit(struct web_thread *from, const struct principal *principal,
                   const struct conn *conn, const struct submission *submission);

void __wrap_web_thread_barrier(struct web_thread *from, void (*on_status)(void *owner, int status),
                               void *owner)
{
    (void)from;
    barriers++;
    on_status(owner, 0);
}

void __wrap_submit(struct web_thread *from, const struct principal *principal,
                   const struct conn *conn, const struct submission *submission)
{
    (void)from, (void)principal, (void)conn;
    struct outcome outcome = {.number = 1};
    commands++;
    if (submission->command.kind == EVENT_LOGIN_CHANGED) {
        must_act(overtaking, OPERATOR, EVENT_FORMER_LOGIN_SET, OLA, "1 ola");
        must_act(overtaking, KARI, EVENT_LOGIN_CHANGED, OLA, "per");
        thread.accounts = overtaking->chat.accounts;
        outcome = outcome_rejected(CHAT_ID_USED);
    }
    submission->on_outcome(submission->owner, &submission->command, &outcome);
}

static void on_done(const struct task *task)
{
    assert_int_equal(task->outcome.status, 0);
    results++;
}

static void begin(struct fixture *fixture)
{
    begin_team(fixture);
    memset(&thread, 0, sizeof thread);
    barriers = commands = results = 0;
    uv_loop_init(&thread.loop);
    thread.accounts = fixture->chat.accounts;
    thread.background = background_new(&thread.loop, fixture->store, NULL);
    ola.principal = principal_of(account_of_person(&fixture->chat, OLA));
}

static void end(unsigned sent)
{
    uv_run(&thread.loop, UV_RUN_DEFAULT);
    background_free(thread.background);
    assert_int_equal(uv_loop_close(&thread.loop), 0);
    assert_int_equal(commands, sent);
    assert_int_equal(results, 1);
}

static void a_request_waits_for_all_events(void **state)
{
    begin(*state);
    struct task *task = task_new(&ola.principal);
    task->action = &action_open_direct;
    task_set_field(task, "with", slice_of("@kari"));
    tasks_start(&thread, task, &(struct task_client){.caller = &ola}, on_done);
    end(1);
    assert_int_equal(barriers, 1);
}

static void a_live_page_waits_only_for_its_commands(void **state)
{
    const struct action_request request = {.action = &action_open_direct,
                                           .target = slice_of("@kari")};
    begin(*state);
    tasks_run(&thread, &ola.principal, &request, on_done, NULL);
    end(1);
    assert_int_equal(barriers, 0);
}

static void an_overtaken_change_of_login_is_planned_again(void **state)
{
    static struct config defaults;
    begin(overtaking = *state);
    thread.config = &defaults;
    team_format = FORMAT_NEW_LOGINS;
    struct principal kari = principal_of(account_of_person(&overtaking->chat, KARI));
    struct task *task = task_new(&kari);
    task->action = &action_change_login;
    task_set_field(task, "account", slice_of("ola"));
    task_set_field(task, "login", slice_of("per"));
    tasks_start(&thread, task, &(struct task_client){.caller = NULL}, on_done);
    end(2);
    assert_int_equal(barriers, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_request_waits_for_all_events),
        STORE_TEST(a_live_page_waits_only_for_its_commands),
        STORE_TEST(an_overtaken_change_of_login_is_planned_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

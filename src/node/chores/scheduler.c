#include "node/chores/scheduler.h"

#include <utlist.h>

#include "base/mem.h"
#include "chat/accounts/all_accounts.h"
#include "chat/schedules/send_job.h"
#include "node/chores/chores.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"
#include "store/schedule_text.h"

enum { RUNNERS_MAX = 128 }; /* each has one command under way */

struct runner {
    struct scheduler *scheduler;
    struct send_job job;
    struct runner *prev, *next;
};

static struct send_job_view view_of(const struct web_thread *thread)
{
    const struct cluster_status *cluster = &thread->report->cluster;
    struct send_job_view view = {.directory = web_thread_directory(thread),
                                 .catalog = thread->catalog,
                                 .zones = thread->zones,
                                 .format = cluster->format};
    view.directory.now_ms = cluster->time_ms;
    return view;
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome);

/* Returns false if it cannot send the next command now. */
static bool send_next(struct runner *runner)
{
    struct web_thread *thread = runner->scheduler->thread;
    const struct send_job *job = &runner->job;
    const struct account *owner = accounts_find(thread->accounts, &job->owner);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    if (owner == NULL || !chores_may_work(thread)) return false;
    if (job->step == SEND_JOB_MESSAGE && !schedule_add_text(&text, thread->reader, &job->schedule))
        return false;
    struct command command = send_job_command(job, owner, &text);
    struct principal sender = command.kind == EVENT_SCHEDULE_DONE
                                  ? principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME))
                                  : principal_of(owner);
    submit(thread, &sender, NULL,
           &(struct submission){.command = command,
                                .has_id = command_id_is_set(&command.id),
                                .on_outcome = on_outcome,
                                .owner = runner});
    return true;
}

static bool has_runner(const struct scheduler *scheduler, const struct account *owner)
{
    for (const struct runner *runner = scheduler->list; runner != NULL; runner = runner->next)
        if (sender_id_equal(&runner->job.owner, &owner->id)) return true;
    return false;
}

/* The owner's list is in the order of its events. */
static uint64_t held_number(const struct web_thread *thread, const struct account *owner)
{
    const struct cluster_status *cluster = &thread->report->cluster;
    if (owner->schedules_count == 0) return 0;
    int64_t jumped_ms = trusted_date_holds_before(cluster->date, cluster->time_ms);
    for (size_t i = owner->schedules_count; jumped_ms != 0 && i > 0; i--) {
        const struct scheduled *schedule = &owner->schedules[i - 1];
        if (schedule_set_ms(thread->reader, schedule) < jumped_ms) return schedule->number;
    }
    return 0;
}

static void start(struct scheduler *scheduler, struct send_job_view view,
                  const struct account *owner)
{
    struct send_job job;
    view.held_number = held_number(scheduler->thread, owner);
    if (!send_job_begin(&job, &view, owner) || has_runner(scheduler, owner)) return;
    struct runner *runner = mem_new(sizeof *runner);
    *runner = (struct runner){.scheduler = scheduler, .job = job};
    if (!send_next(runner)) {
        mem_free(runner);
        return;
    }
    DL_APPEND(scheduler->list, runner);
    scheduler->count++;
}

/* Goes on through the table, so that people who must wait cannot keep the others out. */
static void start_more(struct scheduler *scheduler, const struct send_job_view *view)
{
    const struct web_thread *thread = scheduler->thread;
    while (scheduler->count < RUNNERS_MAX && scheduler->place < accounts_count(thread->accounts))
        start(scheduler, *view, accounts_at(thread->accounts, scheduler->place++));
}

/* Do the thread's tables show the step that has just ended? Otherwise a runner would repeat it. */
static bool has_moved_on(const struct send_job *job, const struct account *owner)
{
    const struct scheduled *was = &job->schedule, *is = account_schedule(owner, was->id);
    return is == NULL || is->number != was->number || is->due_ms != was->due_ms ||
           is->failure != was->failure || is->is_told != was->is_told;
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct runner *runner = owner;
    struct scheduler *scheduler = runner->scheduler;
    struct web_thread *thread = scheduler->thread;
    if (!outcome_may_pass(outcome)) {
        bool is_used = outcome->rejection == CHAT_ID_USED;
        send_job_advance(&runner->job, outcome->rejection,
                         is_used ? history_with_id(thread, &command->id) : outcome->number);
        if (runner->job.step != SEND_JOB_DONE && send_next(runner)) return;
    }
    DL_DELETE(scheduler->list, runner);
    scheduler->count--;
    struct send_job_view view = view_of(thread);
    const struct account *person = accounts_find(thread->accounts, &runner->job.owner);
    if (person != NULL && has_moved_on(&runner->job, person)) start(scheduler, view, person);
    mem_free(runner);
    start_more(scheduler, &view);
}

void scheduler_look(struct scheduler *scheduler)
{
    const struct web_thread *thread = scheduler->thread;
    if (!chores_may_work(thread)) return;
    struct send_job_view view = view_of(thread);
    if (scheduler->place >= accounts_count(thread->accounts)) scheduler->place = 0;
    start_more(scheduler, &view);
}

#include "node/worker/tasks.h"

#include <inttypes.h>
#include <stdlib.h>

#include "actions/actions.h"
#include "actions/address.h"
#include "auth/authenticate.h"
#include "auth/password.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "chat/accounts/items.h"
#include "chat/body.h"
#include "node/mail_thread.h"
#include "node/security_log.h"
#include "node/sign_in_services.h"
#include "node/worker/history.h"
#include "node/worker/submit.h"
#include "node/worker/task_mail.h"

enum { REPORT_EVERY_MS = 60 * 60 * 1000 }; /* while somebody guesses an account's codes */
/* How long a mail is retried: while a person waits, and otherwise while a reset link is of use. */
enum { AWAITED_RETRY_MS = 10 * 1000, UNAWAITED_RETRY_MS = 55 * 60 * 1000 };
enum { DEFERRED_WAIT_MS = 2000 }; /* the Retry-After of a mail that the server refuses for now */
enum { REPLANS_MAX = 32 };        /* of a task that other devices keep overtaking */

struct run { /* a task that is under way */
    struct task *task;
    struct web_thread *thread;
    struct task_client client; /* zeroed for a live page */
    task_done *on_done;
    size_t steps_done;
    unsigned replans;
    /* The actor's, which every step carries, whoever sends it. None once a step has revoked it. */
    struct credential_id credential;
    bool revokes_credential; /* the step that is under way does */
    int count_status;
    struct guess guess, secret_guess;
    uint64_t code_number; /* of the event that had the one-time code, or 0 */
    char new_hash[PASSWORD_HASH_MAX + 1];
    bool has_place; /* on the job thread */
    bool has_run;   /* the job */
    bool is_wrong;  /* the password */
    bool is_over_secret_limit;
};

static void take_tables(struct run *run)
{
    const struct web_thread *thread = run->thread;
    run->task->tables =
        (struct task_tables){.accounts = thread->accounts,
                             .catalog = thread->catalog,
                             .directory = web_thread_directory(thread),
                             .config = thread->config,
                             .keys = &thread->keys,
                             .zones = thread->zones,
                             .reader = thread->reader,
                             .format = thread->report == NULL ? 0 : thread->report->cluster.format};
}

static bool has_left(const struct run *run)
{
    return run->client.conn != NULL && *run->client.conn == NULL;
}

static struct slice address_of(const struct run *run)
{
    return slice_from(run->client.address == NULL ? "" : run->client.address);
}

/* Fails the task and returns false unless a barrier has found that this node has all events. With
 * ERR_BUSY it has them, but not on disk yet. */
static bool has_all_events(struct task *task, int status)
{
    return status == 0 || status == ERR_BUSY || task_reject(task, CHAT_NO_LEADER);
}

static void release_place(struct run *run)
{
    if (!run->has_place) return;
    assert(run->client.services != NULL);
    job_thread_release(run->client.services->passwords);
    run->has_place = false;
}

/* A "check" of a password or a link opens no session. Only wrong passwords and codes have the
 * account's login, as their warnings do. */
static void log_attempt(const struct run *run)
{
    const struct task *task = run->task;
    const struct action *action = task->action;
    const struct account *account = accounts_find(run->thread->accounts, &task->account);
    struct principal who = {.kind = PRINCIPAL_ANONYMOUS};
    if (account != NULL) who = principal_of(account);
    const char *result = task->outcome.status == 0 ? "ok" : task->outcome.code;
    if (action == &action_forgot_password) {
        security_log((struct security_line){"forgot", result, &who, run->client.address, false},
                     "way=mailed_link");
        return;
    }
    bool signs_in = action->access == ACTION_ANYBODY && action != &action_check_reset_link;
    const char *way = action == &action_join ? "invitation" : "reset_link";
    if (action == &action_reset && task_field(task, "link").len == FORGOTTEN_TOKEN_LEN)
        way = "mailed_link";
    if (task->steps[0].kind == EVENT_PROVIDER_REFUSED) result = "forbidden";
    if (action == &action_sign_in || action->access != ACTION_ANYBODY) way = "password";
    if (task->has_mailed_code) way = "mailed_code";
    if (action == &action_let_in) way = way_names[task->outsider.way];
    bool has_link = action == &action_let_in && task_field(task, "link").len > 0;
    bool has_login = account != NULL && (run->is_wrong || strcmp(result, "wrong_code") == 0);
    security_log((struct security_line){signs_in ? "sign_in" : "check", result, &who,
                                        run->client.address, false},
                 "way=%s%s%s%s%s", way, has_link ? "+link" : "", task->factor != 0 ? "+code" : "",
                 has_login ? " login=" : "", has_login ? account->login : "");
}

static void finish(void *owner)
{
    struct run *run = owner;
    struct task *task = run->task;
    int status = task->outcome.status;
    bool is_guess = run->is_wrong || (status != 0 && !task->must_check && status < 500);
    if (task->action == &action_forgot_password) is_guess = true;
    if (!is_guess && run->client.services != NULL) {
        guesses_refund(&run->client.services->guesses, &run->guess);
        guesses_refund(&run->client.services->guesses, &run->secret_guess);
    }
    release_place(run);
    if (task->action->access == ACTION_ANYBODY || task->must_check || task->has_mailed_code)
        log_attempt(run);
    if (status == 403 && run->client.caller == NULL) security_log_socket(&task->actor);
    run->on_done(task);
    task_free(task);
    crypto_forget(run, sizeof *run);
    mem_free(run);
}

/* The commands are done even if the projections are late. */
static void on_projected(void *owner, int status)
{
    struct run *run = owner;
    if (status != 0 && run->task->steps_count == 0) {
        task_reject(run->task, CHAT_BUSY);
        errmsg_set(&run->task->outcome.message,
                   N_("This node is still counting unread messages. Try again later."));
    }
    finish(run);
}

/* ---- the commands ---- */

/* A command with a file gets its id from the upload, and an erased event matches any command with
 * its id. So a used upload is either rejected as a used id, or accepted without adding its item. */
static bool has_used_upload(const struct run *run, const struct task_step *step,
                            const struct outcome *outcome)
{
    if (!is_item_kind(step->kind) || step->files.len == 0) return false;
    if (outcome->status != 0) return outcome->rejection == CHAT_ID_USED;
    const struct item *item =
        items_find(items_of(run->thread->accounts, step->kind), step->body.text);
    return item == NULL || item->number != outcome->number;
}

static void take_result(struct run *run, enum event_kind kind, const struct outcome *outcome)
{
    struct task *task = run->task;
    task->outcome = *outcome;
    if (kind == EVENT_PASSWORD_SET || kind == EVENT_IDENTITY_LINKED) {
        task->proof = outcome->number;
        return;
    }
    if (kind == EVENT_CODE_USED || kind == EVENT_FACTOR_SET) run->code_number = outcome->number;
    if (!is_credential_kind(kind)) return;
    const struct account *account = accounts_find(run->thread->accounts, &task->account);
    const struct credential *made = account_credential(account, outcome->number);
    if (made == NULL) {
        task_reject(task, CHAT_NO_CREDENTIAL);
        return;
    }
    task->credential = *made;
    struct credential_ref ref = credential_ref_of(account, made);
    if (task->token.len == 0) credential_token_add(&task->token, &ref, task->secret);
}

static void send_next(void *owner);

static void on_overtaken(void *owner, int status)
{
    struct run *run = owner;
    (void)has_all_events(run->task, status);
    send_next(run);
}

static void plan_again(struct run *run)
{
    struct task *task = run->task;
    memset(task->steps, 0, sizeof task->steps);
    task->steps_count = run->steps_done = 0;
    take_tables(run);
    (void)task_plan(task);
}

static void on_outdated(void *owner, int status)
{
    struct run *run = owner;
    if (has_all_events(run->task, status)) plan_again(run);
    send_next(run);
}

static void on_half_done(void *owner, int status)
{
    struct run *run = owner;
    (void)status; /* older tables only explain less */
    take_tables(run);
    run->task->on_half_done(run->task);
    send_next(run);
}

static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct run *run = owner;
    const struct task_step *step = &run->task->steps[run->steps_done];
    enum chat_rejection rejection = outcome->rejection;
    /* The rate limit must not leave a task half done. */
    if (rejection == CHAT_TOO_FAST && run->steps_done > 0 && !run->thread->is_draining) {
        background_later(run->thread->background, outcome->wait_ms, send_next, run);
        return;
    }
    run->steps_done++;
    if (outcome->status == 0 && run->revokes_credential) run->credential.number = 0;
    /* The leader has the other command's event, but this node may not have it yet. */
    if (step->may_be_done && (rejection == CHAT_ROOM_EXISTS || rejection == CHAT_PUSH_KEY_EXISTS ||
                              rejection == CHAT_NO_CREDENTIAL || rejection == CHAT_ACCOUNT_EXISTS ||
                              rejection == CHAT_NOT_MEMBER || rejection == CHAT_NO_ROOM)) {
        web_thread_barrier(run->thread, on_overtaken, run);
        return;
    }
    bool is_outdated = rejection == CHAT_SECTIONS_CHANGED ||
                       (rejection == CHAT_ID_USED && step->kind == EVENT_LOGIN_CHANGED);
    if (is_outdated && run->replans++ < REPLANS_MAX) {
        web_thread_barrier(run->thread, on_outdated, run);
        return;
    }
    if (has_used_upload(run, step, outcome)) {
        task_reject(run->task, CHAT_UPLOAD_GONE);
    } else if (rejection == CHAT_ID_USED && command_id_is_set(&step->id)) {
        task_reject(run->task, CHAT_TOO_LATE);
    } else if (rejection == CHAT_ACCEPTED && outcome->status != 0) {
        run->task->outcome = *outcome;
    } else if (rejection == CHAT_ACCEPTED) {
        take_result(run, command->kind, outcome);
    } else if (!step->is_optional) {
        task_reject(run->task, rejection);
        run->task->outcome.wait_ms = outcome->wait_ms;
        if (run->steps_done > 1 && run->task->on_half_done != NULL) {
            web_thread_barrier(run->thread, on_half_done, run);
            return;
        }
    }
    send_next(run);
}

static void on_mail(void *owner, const struct smtp_result *result)
{
    struct run *run = owner;
    struct task *task = run->task;
    bool is_refused = result->fault != SMTP_SERVER; /* others may still get mail */
    /* Proxies avoid a node that answers 502 or 503. */
    if (result->fault != SMTP_ACCEPTED)
        task->outcome =
            outcome_failed(424, is_refused ? "mail_refused" : "mail_failed",
                           tr(task->language, "The email was not sent: %s"), result->problem.text);
    /* Greylisting and throttling soon end, but a full mailbox does not. */
    if (result->fault == SMTP_UNCLEAR && !result->is_permanent)
        task->outcome.wait_ms = DEFERRED_WAIT_MS;
    send_next(run);
}

/* Returns true if the task waits for on_mail. */
static bool send_mail(struct run *run)
{
    struct task *task = run->task;
    take_tables(run);
    /* A link is secret, so each request for one checks the server, whether or not it gets one. */
    if (task->mail_limit == LIMIT_LINKS) mail_thread_try(run->thread->mails, run->thread->config);
    struct mail *mail = task->write_mail(task);
    task->write_mail = NULL;
    if (mail == NULL) return false;
    release_place(run); /* a slow mail server must delay no sign-in */
    mail->retry_ms = task->awaits_mail ? AWAITED_RETRY_MS : UNAWAITED_RETRY_MS;
    mail_done *done = task->awaits_mail ? on_mail : NULL;
    uint32_t wait_ms = 0;
    if (task->mail_limit == LIMIT_NONE)
        mail_send(run->thread, mail, done, run);
    else
        wait_ms =
            task_mail_send(run->thread, &run->client.services->guesses, task, mail, done, run);
    if (wait_ms == 0 || !task->awaits_mail) return task->awaits_mail;
    task->outcome = outcome_failed(
        429, "too_fast",
        /* Translators: "min" is short for minutes. */
        tr(task->language, "You have asked for too many codes. Try again in %u min."),
        (unsigned)(wait_ms / 60000 + 1));
    task->outcome.wait_ms = wait_ms;
    return false;
}

static void on_revoked(void *owner, const struct command *command, const struct outcome *outcome)
{
    (void)command;
    (void)outcome; /* if this fails too, the link stays listed until it expires */
    finish(owner);
}

/* Revokes a link whose mail was not sent, and finishes the task. */
static void revoke_link(struct run *run)
{
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    buf_add_u64(&body, run->task->credential.number);
    struct command command = {
        .kind = EVENT_CREDENTIAL_ENDED, .account = run->task->account, .text = buf_slice(&body)};
    submit(run->thread, &run->task->actor, NULL,
           &(struct submission){.command = command, .on_outcome = on_revoked, .owner = run});
}

static void after_steps(struct run *run)
{
    struct task *task = run->task;
    if (task->outcome.status == 0 && task->write_mail != NULL && send_mail(run)) return;
    bool has_failed = task->outcome.status != 0;
    if (has_failed && task->is_link_mailed && task->credential.number != 0 &&
        !run->thread->is_stopping)
        revoke_link(run);
    else if (!has_failed && task->action->is_projected)
        web_thread_await_projections(run->thread, on_projected, run);
    else
        finish(run);
}

static bool revokes_credential(const struct run *run, const struct task_step *step,
                               const struct sender_id *subject)
{
    const struct credential *credential =
        account_credential(accounts_find(run->thread->accounts, subject), run->credential.number);
    return credential != NULL && credential_is_revoked_by(credential, step->kind, &step->body);
}

static void send_next(void *owner)
{
    struct run *run = owner;
    struct task *task = run->task;
    if (task->outcome.status == 0 && task->work_left > 0 && run->steps_done == task->steps_count)
        plan_again(run);
    if (task->outcome.status != 0 || task->is_unconfirmed || run->steps_done == task->steps_count) {
        after_steps(run);
        return;
    }
    struct task_step *step = &task->steps[run->steps_done];
    if (step->kind == EVENT_PASSWORD_SET) step->body.text = slice_from(run->new_hash);
    if (step->kind == EVENT_PASSWORD_SET || step->kind == EVENT_IDENTITY_LINKED ||
        step->kind == EVENT_CODE_USED || step->kind == EVENT_FACTOR_SET)
        step->body.number = task->proof;
    if (step->kind == EVENT_SESSION_BEGAN)
        step->body.number = task->proof > run->code_number ? task->proof : run->code_number;
    if (step->kind == EVENT_INVITATION_ADDRESSED) step->body.number = task->credential.number;
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    account_body_add(&text, step->kind, &step->body);
    struct submission submission = {.command = {.kind = step->kind,
                                                .id = step->id,
                                                .room = step->room,
                                                .about = step->about,
                                                .text = step->body.text,
                                                .files = step->files},
                                    .has_id = command_id_is_set(&step->id),
                                    .is_from_outside = step->is_from_outside,
                                    .on_outcome = on_outcome,
                                    .owner = run};
    if (is_account_kind(step->kind)) {
        submission.command.account = step->is_about_inviter ? step->body.inviter : task->account;
        submission.command.text = buf_slice(&text);
    }
    if (kind_has(step->kind, KIND_OF_TEAM))
        sender_id_of_api(&submission.command.account, slice_of(OPERATOR_NAME));
    run->revokes_credential = revokes_credential(run, step, &submission.command.account);
    /* Two sign-outs at once must both succeed. The chat looks for that session anyway. */
    if (!run->revokes_credential || step->kind != EVENT_CREDENTIAL_ENDED)
        submission.command.credential = run->credential;
    struct principal sender = task->actor;
    if (step->is_by_operator) sender = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    if (step->is_by_subject)
        sender = principal_of(accounts_find(run->thread->accounts, &task->account));
    if (step->is_by_inviter)
        sender = principal_of(accounts_find(run->thread->accounts, &step->body.inviter));
    submit(run->thread, &sender, NULL, &submission);
}

/* ---- passwords and one-time codes ---- */

static bool slow_down(struct task *task, uint32_t wait_ms)
{
    task->outcome = outcome_failed(
        429, "too_fast",
        /* Translators: "s" is short for seconds. */
        tr(task->language, "There were too many failed attempts. Try again in %u s."),
        (unsigned)((wait_ms + 999) / 1000));
    task->outcome.wait_ms = wait_ms;
    return false;
}

/* If this fails, the next wrong code tries again. */
static void report_guessing(struct web_thread *thread, const struct account *account)
{
    struct principal owner = principal_of(account);
    if (llabs(clock_wall_ms() - account->guessed_ms) < REPORT_EVERY_MS) return;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    buf_printf(&body, "%" PRId64, clock_wall_ms());
    struct command command = {
        .kind = EVENT_CODES_GUESSED, .account = account->id, .text = buf_slice(&body)};
    submit(thread, &owner, NULL, &(struct submission){.command = command});
}

static bool check_code(struct run *run)
{
    struct task *task = run->task;
    struct slice address = address_of(run);
    int status = task->action->access == ACTION_ANYBODY ? 401 : 403;
    if (task_field(task, "code").len == 0)
        return task_fail(task, status, "needs_code", "code",
                         N_("This account also needs the code from its authenticator app."));
    bool must_report;
    uint32_t wait_ms = guesses_count_code(&run->client.services->guesses, task->factor,
                                          task->has_right_code, clock_ms(), &must_report);
    if (wait_ms > 0) return slow_down(task, wait_ms);
    if (task->has_right_code) return true;
    const struct account *account = accounts_find(run->thread->accounts, &task->account);
    log_warn("wrong code", "login=%s address=%.*s", account->login, (int)address.len, address.at);
    if (must_report) report_guessing(run->thread, account);
    return task_fail(task, status, "wrong_code", "code", N_("The code is wrong, or too old."));
}

static void check_mailed_code(struct run *run)
{
    struct task *task = run->task;
    struct guesses *guesses = &run->client.services->guesses;
    uint32_t wait_ms = guesses_take(guesses, ALLOWED_WRONG_CODES, &task->account, clock_ms());
    if (wait_ms > 0)
        slow_down(task, wait_ms);
    else if (task->has_right_code)
        guesses_give_back(guesses, ALLOWED_WRONG_CODES, &task->account);
    else
        task_fail(task, 403, "wrong_code", "code", N_("The code is wrong, or too old."));
}

/* Only somebody with the right password or link learns what else the account needs. */
static void send_first(struct run *run)
{
    struct task *task = run->task;
    if (task->outcome.status == 0 && task->has_mailed_code) check_mailed_code(run);
    if (task->outcome.status == 0 && (task->factor == 0 || check_code(run)) &&
        task->shortfall != CHAT_ACCEPTED)
        task_reject(task, task->shortfall);
    send_next(run);
}

static void run_passwords(void *owner)
{
    struct run *run = owner;
    const struct task *task = run->task;
    run->has_run = true;
    run->is_wrong =
        task->must_check && !password_matches(task->old_hash, task_field(task, "password"));
    run->is_wrong |= run->is_over_secret_limit;
    if (!run->is_wrong && task->new_password.len > 0)
        password_hash(run->new_hash, task->new_password);
}

static void on_passwords(void *owner)
{
    struct run *run = owner;
    struct task *task = run->task;
    struct slice address = address_of(run);
    release_place(run);
    if (!run->has_run) {
        task_fail(task, 503, "stopping", NULL, N_("This node is stopping. Try again in a moment."));
    } else if (run->is_wrong) {
        /* People type passwords into the wrong field, so only an account's login is logged. */
        const struct account *account = accounts_find(run->thread->accounts, &task->account);
        log_warn("wrong password", "address=%.*s login=%s", (int)address.len, address.at,
                 account == NULL ? "-" : account->login);
        if (task->action->access == ACTION_ANYBODY)
            task_fail(task, 401, "wrong_password", "password",
                      N_("The login or the password is wrong."));
        else
            task_fail(task, 403, "wrong_password", "password",
                      N_("That is not your current password."));
    }
    send_first(run);
}

/* Sets `account` for a sign-in. */
static struct guesser guesser_of(struct run *run, const struct account **account)
{
    struct task *task = run->task;
    struct guesser guesser = {.address = address_of(run)};
    if (task->action->access == ACTION_PERSON) {
        guesser.login = slice_from(task->actor.login);
        guesser.is_known = true;
    } else if (task->action == &action_sign_in) {
        take_tables(run);
        *account = sign_in_account(task, &guesser.login);
        guesser.is_known =
            guesser.login.len > 0 &&
            cookie_is_known(&run->thread->keys, run->client.known, slice_from(task->login));
    }
    return guesser;
}

/* Reserves a place on the job thread and counts the attempt, or fails the task. */
static bool admit_password(struct run *run)
{
    struct task *task = run->task;
    struct sign_in_services *services = run->client.services;
    if (services == NULL) return task_reject(task, CHAT_FORBIDDEN); /* a live page */
    if (run->client.needs_tls != NULL)
        return task_fail(task, 403, "needs_tls", NULL, run->client.needs_tls);
    const struct account *account = NULL;
    struct guesser guesser = guesser_of(run, &account);
    bool is_admin = task->action->access == ACTION_ADMIN;
    run->has_place = job_thread_reserve(services->passwords, guesser.is_known || is_admin);
    if (!run->has_place)
        return task_fail(task, 503, "busy", NULL,
                         N_("Too many people are signing in. Try again in a moment."));
    uint64_t now_ms = clock_ms();
    uint32_t wait_ms =
        is_admin ? 0 : guesses_count(&services->guesses, &run->guess, &guesser, now_ms);
    if (wait_ms == 0 && account != NULL && account->address[0] != '\0') {
        guesser.login = slice_make(&account->id, sizeof account->id);
        guesser.is_secret = true;
        run->is_over_secret_limit =
            guesses_count(&services->guesses, &run->secret_guess, &guesser, now_ms) > 0;
    }
    return wait_ms == 0 || slow_down(task, wait_ms);
}

/* Each request for a link counts like a wrong password from its client. */
static bool is_attempt(const struct task *task)
{
    if (task->action->may_omit_password) return task_field(task, "password").len > 0;
    return task->action->has_password || task->action == &action_forgot_password;
}

/* ---- counting ---- */

static void count_some(void *owner, struct event_reader *reader, int status)
{
    struct run *run = owner;
    run->count_status =
        status == 0 ? tally_count(&run->task->tally, reader, clock_wall_ms()) : ERR_IO;
}

static void count(void *owner)
{
    struct run *run = owner;
    if (run->count_status == ERR_BUSY && !has_left(run) &&
        background_search(run->thread->background, address_of(run), count_some, count, run) == 0)
        return;
    take_tables(run);
    if (run->count_status == 0)
        run->task->on_counted(run->task);
    else
        task_reject(run->task, run->count_status == ERR_NOT_FOUND ? CHAT_NO_ROOM : CHAT_BUSY);
    send_next(run);
}

/* ---- the start ---- */

/* The socket of a live page is closed when its person loses access (sessions.h). */
static bool has_access(const struct run *run)
{
    struct task *task = run->task;
    return task->action->access == ACTION_ANYBODY || run->client.caller == NULL ||
           !auth_is_revoked(run->client.caller, &task->tables.directory) ||
           task_reject(task, CHAT_SIGNED_OUT);
}

static void on_barrier(void *owner, int status)
{
    struct run *run = owner;
    struct task *task = run->task;
    take_tables(run);
    bool is_planned = has_all_events(task, status) && has_access(run) && task_plan(task);
    /* A count needs all events on disk. */
    run->count_status = status == 0 ? ERR_BUSY : ERR_TIMEOUT;
    if (is_planned && task->on_counted != NULL)
        count(run);
    else if (is_planned && (task->must_check || task->new_password.len > 0))
        job_thread_run(run->client.services->passwords, run->thread, run_passwords, on_passwords,
                       run);
    else
        send_first(run);
}

static void plan_without_barrier(void *owner)
{
    struct run *run = owner;
    take_tables(run);
    (void)task_plan(run->task);
    assert(run->task->on_counted == NULL);
    send_next(run);
}

void tasks_start(struct web_thread *thread, struct task *task, const struct task_client *client,
                 task_done *on_done)
{
    struct run *run = mem_new(sizeof *run);
    *run = (struct run){.task = task, .thread = thread, .client = *client, .on_done = on_done};
    /* A sign-in is not about the person whose session the browser still has. */
    if (task->action->access == ACTION_ANYBODY && task->outsider.proof == 0)
        task->account = (struct sender_id){{0}};
    else
        run->credential = (struct credential_id){task->actor.id, task->actor.credential};
    task->actor.credential = 0;
    bool is_admitted =
        task->outcome.status == 0 && task_check(task) && (!is_attempt(task) || admit_password(run));
    if (!is_admitted)
        background_later(thread->background, 0, finish, run);
    else if (client->caller != NULL)
        web_thread_barrier(thread, on_barrier, run);
    else if (task->action->reads_messages)
        history_await(thread, web_thread_known(thread), HISTORY_STORE_MAX_MS, plan_without_barrier,
                      run);
    else
        background_later(thread->background, 0, plan_without_barrier, run);
}

void tasks_run(struct web_thread *thread, const struct principal *principal,
               const struct action_request *request, task_done *on_done, void *owner)
{
    struct task *task = task_new(principal);
    const struct action *action = task->action = request->action;
    task->owner = owner;
    task->session = request->session;
    task->language = request->language;
    task->is_from_page = request->is_from_page;
    task->room = arena_keep(&task->texts, request->room);
    for (const struct field *field = action->fields; field != NULL && field->name != NULL; field++)
        if (request->params != NULL && params_has(request->params, field->name))
            task_set_field(task, field->name, params_get(request->params, field->name));
    if (request->target.len > 0)
        task_set_field(task, action->target, request->target);
    else if (request->params != NULL && action->target != NULL)
        task_set_field(task, action->target, params_get(request->params, action->target));
    tasks_start(thread, task, &(struct task_client){.caller = NULL}, on_done);
}

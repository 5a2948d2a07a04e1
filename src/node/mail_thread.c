#include "node/mail_thread.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "chat/accounts/account_rules.h"
#include "node/job_thread.h"

enum { PROBE_FIRST_MS = 60 * 1000, PROBE_MAX_MS = 15 * 60 * 1000, HOUR_MS = 3600 * 1000 };
enum { RETRY_FIRST_MS = 2000, RETRY_MAX_MS = 5 * 60 * 1000 };

/* After this many different recipients in a row, the server seems to refuse everybody. A few closed
 * mailboxes are normal, but a relay that takes the team's domain for its own knows nobody. */
enum { UNCLEAR_IN_A_ROW = 2, UNDELIVERABLE_IN_A_ROW = 5 };

struct streak {                  /* the refusals since the last accepted mail */
    const struct config *config; /* NULL if there is none */
    char last[EMAIL_MAX + 1];    /* the recipient of the last one that was counted */
    unsigned unclear, undeliverable;
};

struct failure {
    const struct config *config; /* NULL if nothing has failed */
    char to[EMAIL_MAX + 1];
    uint64_t at_ms, probe_at_ms;
    bool is_streak; /* otherwise the fault is SMTP_SERVER */
    struct errmsg problem;
};

struct mail_thread {
    struct job_thread *jobs;
    atomic_bool is_cancelled;
    bool needs_bundle; /* only for the job thread: see struct smtp_request */
    uv_mutex_t mutex;  /* for the members below */
    struct failure failure;
    struct streak streak;
    uint64_t next_trial_ms;
    struct mail_figures figures;
};

struct probe { /* asks the server whether it would take a mail now, and sends none */
    struct mail_thread *mails;
    const struct config *config;
    char to[EMAIL_MAX + 1];
};

struct delivery {
    struct web_thread *thread;
    const struct config *config; /* of this attempt */
    struct mail *mail;
    char *team;
    mail_done *done;
    void *owner;
    uint64_t account_version; /* when the mail was written */
    uint64_t ends_ms;         /* no attempt begins later; clock_ms */
    uint32_t backoff_ms;
    bool was_undeliverable; /* so another refusal says nothing about the server */
    bool has_place;         /* on the job thread */
    struct smtp_result result;
};

int mail_thread_start(struct mail_thread **out, struct errmsg *errmsg)
{
    *out = mem_new(sizeof **out);
    uv_mutex_init(&(*out)->mutex);
    return job_thread_start(&(*out)->jobs, errmsg);
}

void mail_thread_cancel(struct mail_thread *mails)
{
    atomic_store(&mails->is_cancelled, true);
    job_thread_cancel(mails->jobs);
}

void mail_thread_stop(struct mail_thread *mails)
{
    job_thread_stop(mails->jobs);
    uv_mutex_destroy(&mails->mutex);
    mem_free(mails);
}

bool mail_thread_is_idle(const struct mail_thread *mails)
{
    return job_thread_load(mails->jobs) == 0;
}

struct mail_figures mail_thread_figures(struct mail_thread *mails)
{
    uv_mutex_lock(&mails->mutex);
    struct mail_figures figures = mails->figures;
    uv_mutex_unlock(&mails->mutex);
    return figures;
}

static struct smtp_result ask_server(struct mail_thread *mails, const struct config *config,
                                     const char *to, struct slice content)
{
    struct smtp_request request = {.url = config->mail.url,
                                   .own_url = config->http.public_url,
                                   .user = config->mail.user,
                                   .password = config->mail.password,
                                   .is_plain = config->mail.plain,
                                   .from = config->mail.from,
                                   .to = to,
                                   .content = content,
                                   .is_cancelled = &mails->is_cancelled,
                                   .needs_bundle = &mails->needs_bundle};
    return smtp_send(&request);
}

/* ---- the check ---- */

/* Many servers take no mail for a "noreply", so a refusal of mail.from proves no streak. */
static void run_probe(void *owner)
{
    const struct probe *probe = owner;
    struct mail_thread *mails = probe->mails;
    struct smtp_result result = ask_server(mails, probe->config, probe->to, slice_of(""));
    uv_mutex_lock(&mails->mutex);
    struct failure *failure = &mails->failure;
    uint64_t age_ms = clock_ms() - failure->at_ms;
    failure->probe_at_ms = clock_ms() + (age_ms < PROBE_MAX_MS ? age_ms : PROBE_MAX_MS);
    failure->problem = result.problem;
    bool is_refused_again = failure->is_streak && result.fault != SMTP_ACCEPTED &&
                            strcmp(probe->to, probe->config->mail.from) != 0;
    if (result.fault != SMTP_SERVER && !is_refused_again) {
        *failure = (struct failure){0};
        mails->streak = (struct streak){0};
    }
    uv_mutex_unlock(&mails->mutex);
}

/* A server that does not relay may still accept mail.from, so the probe has the failed recipient.
 * That ends after an hour, because the server may refuse only this person. */
static void start_probe(struct mail_thread *mails, struct failure *failure)
{
    struct probe probe = {.mails = mails, .config = failure->config};
    bool is_recent = clock_ms() - failure->at_ms < HOUR_MS;
    memcpy(probe.to, is_recent ? failure->to : failure->config->mail.from, sizeof probe.to);
    failure->probe_at_ms = UINT64_MAX;
    job_thread_post(mails->jobs, run_probe, mem_copy(&probe, sizeof probe));
}

static bool has_same_server(const struct config *a, const struct config *b)
{
    return strcmp(a->mail.url, b->mail.url) == 0 && strcmp(a->mail.from, b->mail.from) == 0 &&
           strcmp(a->mail.user, b->mail.user) == 0 &&
           strcmp(a->mail.password, b->mail.password) == 0 && a->mail.plain == b->mail.plain;
}

bool mail_thread_check(struct mail_thread *mails, const struct config *config,
                       struct errmsg *problem)
{
    if (config_has_mail_server(config) && !config_has_mail(config))
        return errmsg_fail(problem, false, "set http.public_url there, unless it is a trial copy");
    uv_mutex_lock(&mails->mutex);
    struct failure *failure = &mails->failure;
    bool is_failing = failure->config != NULL && has_same_server(failure->config, config);
    if (is_failing) *problem = failure->problem;
    if (is_failing && clock_ms() >= failure->probe_at_ms) start_probe(mails, failure);
    uv_mutex_unlock(&mails->mutex);
    return !is_failing;
}

bool mail_thread_is_failing(struct mail_thread *mails)
{
    uv_mutex_lock(&mails->mutex);
    bool is_failing = mails->failure.config != NULL;
    uv_mutex_unlock(&mails->mutex);
    return is_failing;
}

static struct failure failure_of(const struct config *config, const char *to,
                                 const struct smtp_result *result)
{
    struct failure failure = {.config = config,
                              .at_ms = clock_ms(),
                              .is_streak = result->fault != SMTP_SERVER,
                              .problem = result->problem};
    uint32_t wait_ms = config->mail.delay_ms;
    if (wait_ms > PROBE_FIRST_MS) wait_ms = PROBE_FIRST_MS;
    if (result->is_after_recipient) wait_ms = HOUR_MS; /* a probe does not get that far */
    failure.probe_at_ms = failure.at_ms + wait_ms;
    memcpy(failure.to, to, sizeof failure.to);
    return failure;
}

/* Counts a refusal. Returns true if the server seems to refuse everybody. */
static bool extend_streak(struct streak *streak, const struct delivery *delivery)
{
    const struct smtp_result *result = &delivery->result;
    bool is_unclear = result->fault == SMTP_UNCLEAR;
    if (delivery->was_undeliverable || (!is_unclear && !result->is_permanent)) return false;
    unsigned *count = is_unclear ? &streak->unclear : &streak->undeliverable;
    if (strcmp(streak->last, delivery->mail->to) != 0) ++*count;
    streak->config = delivery->config;
    memcpy(streak->last, delivery->mail->to, sizeof streak->last);
    return *count >= (is_unclear ? UNCLEAR_IN_A_ROW : UNDELIVERABLE_IN_A_ROW);
}

static void update_check(struct mail_thread *mails, const struct delivery *delivery)
{
    const struct smtp_result *result = &delivery->result;
    uv_mutex_lock(&mails->mutex);
    const struct config *earlier = mails->streak.config;
    if (result->fault == SMTP_ACCEPTED ||
        (earlier != NULL && !has_same_server(earlier, delivery->config)))
        mails->streak = (struct streak){0};
    bool keeps_failure = mails->failure.is_streak && mails->streak.config != NULL;
    if (result->fault == SMTP_SERVER ||
        (result->fault != SMTP_ACCEPTED && extend_streak(&mails->streak, delivery)))
        mails->failure = failure_of(delivery->config, delivery->mail->to, result);
    else if (!keeps_failure)
        mails->failure = (struct failure){0};
    uv_mutex_unlock(&mails->mutex);
}

static void run_trial(void *owner)
{
    const struct probe *probe = owner;
    struct smtp_result result = ask_server(probe->mails, probe->config, probe->to, slice_of(""));
    if (result.fault != SMTP_SERVER) return;
    uv_mutex_lock(&probe->mails->mutex);
    probe->mails->failure = failure_of(probe->config, probe->to, &result);
    uv_mutex_unlock(&probe->mails->mutex);
}

void mail_thread_try(struct mail_thread *mails, const struct config *config)
{
    struct probe probe = {.mails = mails, .config = config};
    memcpy(probe.to, config->mail.from, sizeof probe.to);
    uv_mutex_lock(&mails->mutex);
    if (clock_ms() >= mails->next_trial_ms) {
        mails->next_trial_ms = clock_ms() + PROBE_FIRST_MS;
        job_thread_post(mails->jobs, run_trial, mem_copy(&probe, sizeof probe));
    }
    uv_mutex_unlock(&mails->mutex);
}

/* ---- sending ---- */

static void log_attempt(const struct mail *mail, const struct smtp_result *result)
{
    char reason[2 * sizeof result->problem.text];
    LOCAL_BUF(facts, LOG_LINE_MAX);
    buf_printf(&facts, "kind=%s account=", mail->kind);
    if (sender_id_equal(&mail->account, &(struct sender_id){{0}}))
        buf_add_char(&facts, '-');
    else
        buf_add_hex(&facts, &mail->account, sizeof mail->account);
    if (result->fault == SMTP_ACCEPTED)
        log_each("mail sent", "%.*s", (int)facts.len, facts.at);
    else
        log_each_at(LOG_WARN, "mail not sent", "%.*s reason=%s", (int)facts.len, facts.at,
                    log_quote(reason, sizeof reason, slice_from(result->problem.text)));
}

static void deliver(void *owner)
{
    struct delivery *delivery = owner;
    struct mail_thread *mails = delivery->thread->mails;
    const struct config *config = delivery->config;
    LOCAL_BUF(content, (size_t)4 * MAIL_BODY_MAX);
    mail_encode(&content, delivery->mail, config->mail.from, slice_from(delivery->team));
    delivery->result = ask_server(mails, config, delivery->mail->to, buf_slice(&content));
    if (atomic_load(&mails->is_cancelled)) return;
    log_attempt(delivery->mail, &delivery->result);
    if (!delivery->mail->is_secret) update_check(mails, delivery);
}

static void count(struct mail_thread *mails, const struct smtp_result *result)
{
    uv_mutex_lock(&mails->mutex);
    if (result->fault == SMTP_ACCEPTED)
        mails->figures.sent++;
    else if (smtp_is_undeliverable(result))
        mails->figures.refused++;
    else
        mails->figures.failed++;
    uv_mutex_unlock(&mails->mutex);
}

static void finish(struct delivery *delivery)
{
    if (delivery->done != NULL) delivery->done(delivery->owner, &delivery->result);
    mail_free(delivery->mail);
    mem_free(delivery->team);
    mem_free(delivery);
}

/* It changes with each event that ends the account's reset links. */
static uint64_t account_version(const struct delivery *delivery)
{
    const struct account *account =
        accounts_find(delivery->thread->accounts, &delivery->mail->account);
    if (account == NULL || !account->is_active) return 0;
    return account->proof_number + account->address_number;
}

static void attempt(struct delivery *delivery);

static void on_backoff_ended(void *owner)
{
    struct delivery *delivery = owner;
    bool is_outdated =
        delivery->mail->is_secret && account_version(delivery) != delivery->account_version;
    if (is_outdated || delivery->thread->is_stopping)
        finish(delivery);
    else
        attempt(delivery);
}

static void on_attempted(void *owner)
{
    struct delivery *delivery = owner;
    struct web_thread *thread = delivery->thread;
    const struct smtp_result *result = &delivery->result;
    uint32_t wait_ms = delivery->backoff_ms;
    if (delivery->has_place) job_thread_release(thread->mails->jobs);
    count(thread->mails, result);
    if (result->fault == SMTP_ACCEPTED || result->is_permanent || thread->is_stopping ||
        clock_ms() + wait_ms > delivery->ends_ms) {
        finish(delivery);
        return;
    }
    delivery->backoff_ms = 2 * wait_ms < RETRY_MAX_MS ? 2 * wait_ms : RETRY_MAX_MS;
    background_later(thread->background, wait_ms, on_backoff_ended, delivery);
}

static void attempt(struct delivery *delivery)
{
    struct web_thread *thread = delivery->thread;
    struct job_thread *jobs = thread->mails->jobs;
    delivery->config = thread->config;
    delivery->result =
        (struct smtp_result){.fault = SMTP_SERVER, .problem = {"this node cannot send mail now"}};
    delivery->has_place =
        config_has_mail(thread->config) && job_thread_reserve(jobs, delivery->done != NULL);
    if (delivery->has_place)
        job_thread_run(jobs, thread, deliver, on_attempted, delivery);
    else
        background_later(thread->background, 0, on_attempted, delivery);
}

void mail_send(struct web_thread *thread, struct mail *mail, mail_done *done, void *owner)
{
    const struct account *account = accounts_find(thread->accounts, &mail->account);
    struct slice team = accounts_team(thread->accounts, thread->config->ui.title);
    struct delivery *delivery = mem_new(sizeof *delivery);
    *delivery = (struct delivery){.thread = thread,
                                  .mail = mail,
                                  .team = mem_string(team.at, team.len),
                                  .done = done,
                                  .owner = owner,
                                  .ends_ms = clock_ms() + mail->retry_ms,
                                  .backoff_ms = RETRY_FIRST_MS,
                                  .was_undeliverable = account_is_undeliverable(account)};
    delivery->account_version = account_version(delivery);
    attempt(delivery);
}

#include "node/chores/admin_alerts.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/push_language.h"
#include "node/domain/trouble.h"
#include "node/mail_thread.h"
#include "node/worker/web_thread.h"
#include "pages/health_words.h"

enum { BACKOFF_FIRST_MS = 1000, BACKOFF_MAX_MS = 5 * 60 * 1000 };

/* Each mail changes the check of mail, so warnings about that could go on for ever. */
#define MAILED_PROBLEMS (~PROBLEM_MAIL_BIT)

/* ---- the mail ---- */

static void add_warning(struct mail *mail, const struct web_thread *thread)
{
    const struct overview *overview = thread->overview;
    if (!health_add_words(&mail->body, overview, mail->language)) {
        buf_add(&mail->body, slice_of("\n\n"));
        health_add_report(&mail->body, overview);
    }
    buf_add(&mail->body, slice_of("\n\n"));
    if (2 * overview->voters_up <= overview->voters) {
        /* Translators: %s is the name of a server. */
        buf_printf(&mail->body,
                   tr(mail->language, "That is what %s sees. If it has only lost its connection, "
                                      "the other servers may still work, so check them first."),
                   overview->self);
        buf_add(&mail->body, slice_of("\n\n"));
    }
    buf_printf(&mail->body, "%s\n%s/-/help/troubleshooting",
               tr(mail->language,
                  "Pass this on to the person who runs the servers. They should first run "
                  "\"livetea status\" on a server. The manual says more, and needs a sign-in:"),
               thread->config->http.public_url);
}

static struct mail *write_mail(const struct admin_alerts *alerts, const struct account *admin)
{
    const struct web_thread *thread = alerts->thread;
    const struct config *config = thread->config;
    struct mail *mail = mail_new(admin->address, push_language(admin, config->ui.language));
    mail->kind = "warning";
    mail->account = admin->id;
    struct word team = WORD_TEXT(accounts_team(thread->accounts, config->ui.title));
    if (alerts->is_recovery) {
        /* Translators: the subject of an email. %s is a team. */
        words_text(&mail->subject, tr(mail->language, "%s: the chat's servers work again"), team);
        buf_printf(&mail->body, "%s\n\n%s", tr(mail->language, "The problem is over."),
                   thread->overview->summary);
    } else {
        /* Translators: the subject of an email. %s is a team. */
        words_text(&mail->subject, tr(mail->language, "%s: the chat's servers need attention"),
                   team);
        add_warning(mail, thread);
    }
    buf_printf(
        &mail->body, "\n\n%s\n%s/-/admin\n",
        tr(mail->language, "You get this email because you are an administrator of this chat:"),
        config->http.public_url);
    return mail;
}

/* ---- sending it to each administrator ---- */

static bool is_recipient(const struct account *account)
{
    return account != NULL && account->role == ROLE_ADMIN && account->is_active &&
           account->address[0] != '\0';
}

static void begin_round(struct admin_alerts *alerts, const struct accounts *accounts,
                        bool is_recovery)
{
    mem_free(alerts->waiting);
    alerts->waiting = mem_new((accounts_count(accounts) + 1) * sizeof *alerts->waiting);
    alerts->waiting_count = alerts->next = 0;
    alerts->backoff_ms = BACKOFF_FIRST_MS;
    alerts->retry_at_ms = 0;
    alerts->is_recovery = is_recovery;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (is_recipient(account)) alerts->waiting[alerts->waiting_count++] = account->id;
    }
}

/* After a failure, the others get their turn first. */
static void end_turn(struct admin_alerts *alerts, bool must_retry)
{
    if (must_retry)
        alerts->next++;
    else
        alerts->waiting[alerts->next] = alerts->waiting[--alerts->waiting_count];
    if (alerts->next < alerts->waiting_count) return;
    alerts->next = 0;
    alerts->retry_at_ms = clock_ms() + alerts->backoff_ms;
    if (alerts->backoff_ms < BACKOFF_MAX_MS) alerts->backoff_ms *= 2;
}

/* A warning's retries end with its problem, so those of the recovery need a limit too. */
static void on_sent(void *owner, const struct smtp_result *result)
{
    struct admin_alerts *alerts = owner;
    bool is_sent = result->fault == SMTP_ACCEPTED;
    bool is_hopeless = result->fault == SMTP_UNCLEAR && result->is_permanent &&
                       alerts->is_recovery && alerts->backoff_ms >= BACKOFF_MAX_MS;
    alerts->is_sending = false;
    if (is_sent && !alerts->is_recovery) alerts->has_warned = true;
    end_turn(alerts, !is_sent && !is_hopeless && !smtp_is_undeliverable(result));
}

static void send_next(struct admin_alerts *alerts)
{
    struct web_thread *thread = alerts->thread;
    if (alerts->waiting_count == 0 || clock_ms() < alerts->retry_at_ms) return;
    const struct account *admin = accounts_find(thread->accounts, &alerts->waiting[alerts->next]);
    alerts->is_sending = is_recipient(admin);
    if (alerts->is_sending)
        mail_send(thread, write_mail(alerts, admin), on_sent, alerts);
    else
        end_turn(alerts, false);
}

/* ---- when ---- */

/* A node that is only cut off from the leader knows that the leader will warn. */
static bool must_warn(const struct web_thread *thread, uint64_t lasting)
{
    if (thread->report->cluster.is_leader) return lasting != 0;
    return (lasting & PROBLEM_BIT(PROBLEM_NO_LEADER)) != 0 &&
           thread->overview->health != HEALTH_CUT_OFF;
}

void admin_alerts_look(struct admin_alerts *alerts)
{
    struct web_thread *thread = alerts->thread;
    uint64_t open = thread->overview->trouble.open & MAILED_PROBLEMS;
    uint64_t lasting = thread->overview->trouble.lasting & MAILED_PROBLEMS;
    if (alerts->is_sending || thread->is_draining || !config_has_mail(thread->config)) return;
    alerts->told &= open;
    if (must_warn(thread, lasting)) {
        bool is_next_day = llabs(clock_wall_ms() - alerts->told_at_ms) >= DAY_IN_MS;
        if ((lasting & ~alerts->told) != 0 || is_next_day) {
            begin_round(alerts, thread->accounts, false);
            alerts->told |= alerts->waiting_count > 0 ? lasting : 0;
            alerts->told_at_ms = clock_wall_ms();
        }
        send_next(alerts);
    } else if (open == 0) {
        if (alerts->has_warned) begin_round(alerts, thread->accounts, true);
        alerts->has_warned = false;
        if (alerts->is_recovery) send_next(alerts);
    }
}

void admin_alerts_close(struct admin_alerts *alerts)
{
    mem_free(alerts->waiting);
}

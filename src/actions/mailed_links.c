#include "actions/mailed_links.h"

#include <time.h>

#include "actions/ask_first.h"
#include "base/ascii.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/address_list.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/mailed_links.h"
#include "chat/accounts/push_language.h"
#include "chat/form_ids.h"
#include "config/config.h"
#include "mail/mail.h"

/* ---- the room ---- */

/* Returns NULL if the name is empty, or if it has failed the task. */
static const struct room_card *take_room(struct task *task, struct slice name)
{
    if (name.len == 0) return NULL;
    name = form_id_resolve_room(task->tables.catalog, name);
    const struct account *inviter = task_reader(task);
    bool is_ambiguous = false;
    const struct room_card *card = catalog_find_for(task->tables.catalog, inviter, name);
    if (card == NULL) card = catalog_find_typed(task->tables.catalog, inviter, name, &is_ambiguous);
    if (inviter_may_add(inviter, card) && !is_ambiguous) return card;
    task_reject(task, card != NULL && card->state.is_archived ? CHAT_ARCHIVED : CHAT_NO_ROOM);
    if (is_ambiguous) errmsg_set(&task->outcome.message, "Several rooms have that name.");
    if (task->actor.kind == PRINCIPAL_OPERATOR && task->outcome.rejection == CHAT_NO_ROOM)
        errmsg_set(&task->outcome.message, "No public room has that name. Only an administrator "
                                           "who is in a private room can invite to it.");
    return NULL;
}

/* ---- the mail ---- */

static void add_text(struct mail *mail, const char *text, const char *end)
{
    buf_printf(&mail->body, "%s%s", tr(mail->language, text), end);
}

static void add_expiry(struct mail *mail, int64_t ends_ms)
{
    char date[64] = "";
    struct tm parts;
    if (gmtime_r(&(time_t){(time_t)(ends_ms / 1000)}, &parts) != NULL)
        (void)strftime(date, sizeof date, "%Y-%m-%d %H:%M UTC", &parts);
    /* Translators: %s is a date and a time. */
    buf_printf(&mail->body, tr(mail->language, "The link works once, until %s."), date);
}

static struct mail *write_link(struct task *task)
{
    const struct config *config = task->tables.config;
    const struct account *owner = accounts_find(task->tables.accounts, &task->account);
    bool is_claim = task->credential.kind == CREDENTIAL_RESET_LINK;
    uint8_t language =
        task->is_from_page ? task->language : push_language(owner, config->ui.language);
    struct word team = WORD_TEXT(accounts_team(task->tables.accounts, config->ui.title));
    struct mail *mail = mail_new(task->address, language);
    mail->kind = "invitation";
    if (is_claim) mail->account = task->account;
    if (is_claim || !account_is_person(owner)) {
        /* Translators: the subject of an email. %s is a team. */
        words_text(&mail->subject, tr(language, "You are invited to the team chat “%s”"), team);
    } else {
        /* Translators: the subject of an email. %1$s is a person, and %2$s a team. */
        words_text(&mail->subject, tr(language, "%1$s has invited you to the team chat “%2$s”"),
                   WORD_TEXT(account_name(owner)), team);
    }
    buf_printf(&mail->body, "%.*s\n\n", (int)mail->subject.len, mail->subject.at);
    add_text(mail,
             is_claim ? N_("Your rooms and messages from Slack are there already. Open your "
                           "account with this link:")
                      : N_("The chat runs in your browser. Open this link to create your account:"),
             "\n\n");
    task_add_link(&mail->body, task);
    buf_add(&mail->body, slice_of("\n\n"));
    add_expiry(mail, task->credential.ends_ms);
    buf_add_char(&mail->body, '\n');
    add_text(mail,
             N_("It is only for you, so do not forward this email. If you did not expect it, you "
                "can ignore it."),
             "\n");
    return mail;
}

/* ---- inviting ---- */

static bool invites(const struct credential *link, const char *address)
{
    return link->uses_left > 0 && ascii_is(slice_from(address), link->addressee.address);
}

/* Fails the task and returns false if the address got a working invitation before this event. */
static bool check_uninvited(struct task *task, uint64_t before)
{
    for (struct mailed_link one = {0}; mailed_link_next(&one, task->tables.accounts);) {
        if (invites(one.link, task->address) && one.link->addressee.number < before &&
            directory_accepts(&task->tables.directory, one.owner, one.link))
            return task_fail(
                task, 409, "has_link", "email",
                N_("Invited already. To send a new link, revoke that invitation first."));
    }
    return true;
}

/* Two tasks may invite an address at the same time. Only the earlier one in the log sends. */
static struct mail *write_invitation(struct task *task)
{
    return check_uninvited(task, task->outcome.number) ? write_link(task) : NULL;
}

static void add_addressee(struct task *task, const struct room_card *card)
{
    struct addressee *addressee =
        &task_add(task, EVENT_INVITATION_ADDRESSED)->body.credential.addressee;
    memcpy(addressee->address, task->address, sizeof addressee->address);
    if (card != NULL) addressee->room = card->id;
    task->is_link_mailed = true;
    task->awaits_mail = true;
}

/* It does not name the account, because nobody else may learn a person's address. */
static const char *why_not_invited(const struct account *owner, const struct room_card *card)
{
    if (!owner->is_active) return N_("This person's account is deactivated.");
    if (card == NULL) return N_("This person has an account already.");
    return N_("This person has an account already. Add them under “Members” in the room's menu.");
}

void plan_mail_invitation(struct task *task)
{
    const struct accounts *accounts = task->tables.accounts;
    if (!task_need_mail(task) || !task_take_address(task, task_field(task, "email"))) return;
    const struct room_card *card = take_room(task, task_field(task, "room"));
    if (task->outcome.status != 0) return;
    struct slice address = slice_from(task->address);
    const struct account *owner = accounts_find_address(accounts, address);
    if (owner == NULL) owner = accounts_find_email(accounts, address);
    if (owner != NULL) {
        task_fail(task, 409, "has_account", "email", why_not_invited(owner, card));
    } else if (check_uninvited(task, UINT64_MAX)) {
        add_addressee(task, card);
        task->write_mail = write_invitation;
    }
}

/* The link opens private conversations, so it goes to no address that two people share. */
void plan_mail_claim(struct task *task, const struct account *account)
{
    struct slice email = slice_from(account->email);
    if (!task_need_mail(task)) return;
    if (mail_address_read(task->address, email) &&
        accounts_find_email(task->tables.accounts, email) == account) {
        add_addressee(task, NULL);
        task->write_mail = write_link;
    } else {
        task_fail(task, 409, "no_address", NULL, "This person has no valid address of their own.");
    }
}

static void plan_check_invitees(struct task *task)
{
    if (!task_need_mail(task)) return;
    struct slice room = task_field(task, "access");
    struct address_list list = {.capacity = ADDRESS_LIST_MAX,
                                .is_for_guests = slice_take(&room, "guest ")};
    list.addresses = arena_take(&task->texts, list.capacity * sizeof *list.addresses);
    task->outcome = address_list_read(&list, task_field(task, "emails"), task->language);
    if (task->outcome.status != 0 || !list.is_for_guests) return;
    const struct room_card *card = take_room(task, room);
    if (card != NULL) ask_before_inviting(task, card, &list);
}

const struct action action_check_invitees = {
    .access = ACTION_ADMIN,
    .fields = FIELDS({.name = "emails"}, {"access", .is_required = true}, {AGREED_FIELD}),
    .needs_accounts = true,
    .plan = plan_check_invitees};

/* ---- revoking ---- */

static void revoke_others(struct task *task, const char *address, const struct credential *kept)
{
    enum { LATER_STEPS = 2 }; /* that a caller may still add */
    for (struct mailed_link one = {0}; mailed_link_next(&one, task->tables.accounts);) {
        if (one.link == kept || !invites(one.link, address)) continue;
        if (task->steps_count + LATER_STEPS >= TASK_STEPS_MAX) return;
        struct task_step *step = task_add(task, EVENT_CREDENTIAL_ENDED);
        step->body = (struct account_body){.number = one.link->number, .inviter = one.owner->id};
        step->is_about_inviter = true;
        step->is_by_operator = !principal_is_admin(&task->actor);
        step->may_be_done = true;
    }
}

void plan_uninvite(struct task *task, const struct account *account)
{
    revoke_others(task, account->address, NULL);
    if (!ascii_is(slice_from(account->email), account->address))
        revoke_others(task, account->email, NULL);
}

/* ---- entering ---- */

/* Returns NULL for somebody who only signs in on the page of another person's link. */
static const struct credential *find_used_link(const struct task *task,
                                               const struct account **owner)
{
    struct credential_ref ref;
    if (!credential_token_read(&ref, task_field(task, "link"))) return NULL;
    const struct credential *link = directory_find(&task->tables.directory, &ref, owner);
    if (link == NULL || link->addressee.number == 0) return NULL;
    const struct account *account = accounts_find(task->tables.accounts, &task->account);
    if (account == NULL) return task->steps[0].body.number == link->number ? link : NULL;
    if (link->kind == CREDENTIAL_RESET_LINK) return account == *owner ? link : NULL;
    return account->invitation == link->number && account_is_unfinished(account) ? link : NULL;
}

/* The inviter sends the command, so the rules of rooms decide as if they did it by hand. */
void plan_invited_room(struct task *task)
{
    const struct account *inviter;
    const struct credential *link = find_used_link(task, &inviter);
    if (link == NULL) return;
    const struct room_card *card = invitation_room(task->tables.catalog, inviter, link);
    if (card == NULL) return;
    LOCAL_BUF(person, 2 * sizeof task->account);
    buf_add_hex(&person, &task->account, sizeof task->account);
    struct task_step *step = task_add_in(task, EVENT_MEMBERS_ADDED, card->key, buf_slice(&person));
    step->body.inviter = inviter->id;
    step->is_by_inviter = account_is_person(inviter);
    step->is_by_operator = !step->is_by_inviter;
    step->is_optional = true;
}

void plan_confirm_link_address(struct task *task)
{
    const struct account *owner;
    const struct credential *link = find_used_link(task, &owner);
    if (link == NULL) return;
    struct task_step *step = task_add(task, EVENT_EMAIL_SET);
    step->body.text = arena_keep(&task->texts, slice_from(link->addressee.address));
    step->is_optional = true; /* another account may have confirmed it meanwhile */
    revoke_others(task, link->addressee.address, link);
}

#include "site/invite_box.h"

#include <stdlib.h>

#include "actions/mailed_links.h"
#include "base/mem.h"
#include "chat/accounts/address_list.h"
#include "chat/accounts/mailed_links.h"
#include "chat/form_ids.h"
#include "node/worker/tasks.h"

enum { SENDING_MS = HTTP_RESPONSE_MAX_MS - 2 * BARRIER_DEADLINE_MS };

struct sending {            /* the last task frees it, which may be after the response */
    struct form_page *page; /* NULL after the response */
    struct later *deadline;
    struct address_list list;
    char addresses[ADDRESS_LIST_MAX][EMAIL_MAX + 1];
};

static void add_result(struct sending *sending, const char *text, bool is_unsent)
{
    struct form_page *page = sending->page;
    struct invite_box *box = page->invited;
    const char *address = sending->list.addresses[box->results_count];
    box->results[box->results_count++] = (struct invite_result){
        .address = arena_keep(&page->arena, slice_from(address)),
        .text = arena_keep(&page->arena, slice_from(tr(page->language, text))),
        .is_unsent = is_unsent};
    box->has_unsent |= is_unsent;
    if (is_unsent) buf_printf(&page->text, "%s\n", address);
}

static void respond(struct sending *sending)
{
    struct form_page *page = sending->page;
    while (page->invited->results_count < sending->list.count)
        add_result(sending, N_("Not tried yet."), true);
    page->invited->emails = form_page_keep(page);
    sending->page = NULL;
    context_update(page->ctx);
    page->show(page);
}

static void on_deadline(void *owner)
{
    add_result(owner, N_("The mail server is slow, so this email may still be sent."), true);
    respond(owner);
}

static void invite_next(struct sending *sending);

/* Returns false if the next address would fail in the same way. */
static bool take_result(struct sending *sending, const struct task *task)
{
    struct invite_box *box = sending->page->invited;
    struct slice code = slice_from(task->outcome.code);
    bool is_sent = task->outcome.status == 0;
    bool is_done = is_sent || slice_is(code, "has_account") || slice_is(code, "has_link");
    add_result(sending, is_sent ? N_("The invitation is sent.") : task->outcome.message.text,
               !is_done);
    box->sent += is_sent;
    box->makes_newcomers_wait |= task->makes_newcomers_wait && task->credential.number != 0;
    return is_done || slice_is(code, "mail_refused");
}

static void on_invited(const struct task *task)
{
    struct sending *sending = task->owner;
    const struct form_page *page = sending->page;
    if (page != NULL) {
        struct web_thread *thread = page->ctx->thread;
        if (take_result(sending, task) && page->invited->results_count < sending->list.count &&
            !thread->is_draining && !thread->is_stopping) {
            invite_next(sending);
            return;
        }
        background_cancel(sending->deadline);
        respond(sending);
    }
    mem_free(sending);
}

static void invite_next(struct sending *sending)
{
    const struct form_page *page = sending->page;
    struct slice room = page->invited->access;
    bool is_for_members = slice_is(slice_cut(&room, ' '), "member");
    LOCAL_PARAMS(params);
    params_set(&params, "email", slice_from(sending->list.addresses[page->invited->results_count]));
    params_set(&params, "role", slice_from(role_names[is_for_members ? ROLE_MEMBER : ROLE_GUEST]));
    params_set(&params, "room", room);
    struct action_request request = {.action = &action_invite,
                                     .params = &params,
                                     .language = page->language,
                                     .is_from_page = true};
    tasks_run(page->ctx->thread, &page->ctx->caller.principal, &request, on_invited, sending);
}

void invite_box_send(struct form_page *page)
{
    struct sending *sending = mem_new(sizeof *sending);
    /* action_check_invitees has accepted the list for its role. */
    sending->list = (struct address_list){
        .addresses = sending->addresses, .capacity = ADDRESS_LIST_MAX, .is_for_guests = true};
    (void)address_list_read(&sending->list, task_field(page->task, "emails"), page->language);
    page->invited = arena_take(&page->arena, sizeof *page->invited);
    *page->invited = (struct invite_box){
        .access = arena_keep(&page->arena, task_field(page->task, "access")),
        .results = arena_take(&page->arena, sending->list.count * sizeof(struct invite_result))};
    page->task = NULL; /* it is freed when this function returns */
    sending->page = page;
    sending->deadline =
        background_later(page->ctx->thread->background, SENDING_MS, on_deadline, sending);
    invite_next(sending);
}

/* ---- the form ---- */

static int by_title(const void *left, const void *right)
{
    const struct form_choice *a = left, *b = right;
    return slice_compare(a->title, b->title);
}

/* Role and room are one choice, so nobody picks a customer's room and forgets the role. */
static void fill_choices(struct form_page *page, struct invite_box *box)
{
    const struct request_context *ctx = page->ctx;
    const struct account *inviter = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    box->choices =
        arena_take(&page->arena, (inviter->memberships_count + 1) * sizeof *box->choices);
    box->is_without_room = slice_starts(box->access, slice_of("guest"));
    for (size_t i = 0; i < inviter->memberships_count; i++) {
        const struct room_card *card = catalog_find_id(ctx->catalog, &inviter->memberships[i].room);
        if (!inviter_may_add(inviter, card)) continue;
        struct form_choice *choice = &box->choices[box->choices_count++];
        buf_add(&page->text, slice_of("guest "));
        form_id_add_room(&page->text, card);
        choice->value = form_page_keep(page);
        card_add_title(&page->text, card, ctx->accounts, &inviter->id, page->language);
        struct slice title = form_page_keep(page);
        /* Translators: %s is a room. */
        words_text(&page->text, trc(page->language, "they become", "guests in %s"),
                   WORD_TEXT(title));
        choice->title = form_page_keep(page);
        choice->is_chosen = slice_equal(choice->value, box->access);
        if (choice->is_chosen) box->is_without_room = false;
    }
    qsort(box->choices, box->choices_count, sizeof *box->choices, by_title);
}

struct invite_box invite_box_fill(struct form_page *page)
{
    const struct web_thread *thread = page->ctx->thread;
    struct invite_box box = {.sent = 0};
    if (page->invited != NULL) box = *page->invited;
    if (page->task != NULL && page->task->action == &action_check_invitees) {
        box.emails = task_field(page->task, "emails");
        box.access = task_field(page->task, "access");
    }
    box.has_mail = web_thread_has_mail(thread);
    box.lacks_server = thread->config->mail.url[0] == '\0';
    if (box.has_mail) fill_choices(page, &box);
    return box;
}

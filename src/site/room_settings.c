/* A room's members and settings: /-/rooms/ROOM. */
#include "api/accounts/lists.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/belonging.h"
#include "pages/thread_marks.h"
#include "site/form_page.h"

enum { ROWS_MAX = 500 };

struct room_settings_person {
    struct slice login, name;
    const char *badge;
    bool may_message, may_remove;
};

struct room_settings_page {
    struct form_view f;
    struct slice title, path, login, typed_name, typed_members, kept, webhook;
    const char *sign, *about, *leaving, *keep_help;
    bool is_member, is_starred, is_muted, is_direct, is_archived;
    bool may_join, may_add, may_manage, may_be_default, may_end_default, may_delete, has_more;
    bool is_private, has_bots;
    struct room_settings_person *members, *others;
    struct form_choice *keeps;
    struct notify_option options[NOTIFY_OPTIONS_MAX];
    size_t options_count, keeps_count, members_count, others_count, members_total;
};

struct room_settings_shared;
#include "room_settings.heex.h"

static const char *badge_of(const struct account *account, const struct room_card *card)
{
    if (account->role == ROLE_BOT) return "bot";
    if (!account->is_active) return "deactivated";
    bool is_creator = sender_id_equal(&account->id, &card->state.creator) && !card_is_direct(card);
    return is_creator ? "created this room" : NULL;
}

static void fill_people(struct form_page *page, struct room_settings_page *view,
                        const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    struct list members = list_members(ctx->accounts, &card->id), all = list_people(ctx->accounts);
    view->members = arena_take(&page->arena, ROWS_MAX * sizeof *view->members);
    view->others = arena_take(&page->arena, ROWS_MAX * sizeof *view->others);
    view->members_total = members.count;
    view->has_more = members.count > ROWS_MAX;
    for (size_t i = 0; i < members.count && i < ROWS_MAX; i++) {
        const struct account *account = members.items[i].account;
        bool is_other = !sender_id_equal(&account->id, &ctx->caller.principal.id);
        view->members[view->members_count++] = (struct room_settings_person){
            .login = slice_from(account->login),
            .name = account_name(account),
            .badge = badge_of(account, card),
            .may_message = is_other && account_is_person(account) && account->is_active,
            .may_remove = is_other && view->may_manage};
    }
    for (size_t i = 0; i < all.count && view->others_count < ROWS_MAX; i++) {
        const struct account *account = all.items[i].account;
        if (account->is_active && account_membership(account, &card->id) == NULL)
            view->others[view->others_count++] = (struct room_settings_person){
                .login = slice_from(account->login), .name = account_name(account)};
    }
    mem_free(all.items);
    mem_free(members.items);
}

static void fill_kind(struct form_page *page, struct room_settings_page *view,
                      const struct room_card *card)
{
    view->title = card->name;
    view->sign = "sign hash";
    view->about = card->state.is_default ? "A public room. Newcomers join it by themselves."
                                         : "A public room. Everybody with an account can read it.";
    if (room_is_private(card->key)) {
        view->sign = "sign icon i-lock";
        view->about = "A private room. Only its members can see it.";
        view->leaving = "You cannot read this room afterwards, unless a member adds you again.";
    }
    if (card->state.is_archived) view->about = "This room is archived. Nobody can write in it.";
    if (!card_is_direct(card)) return;
    card_add_title(&page->text, card, page->ctx->accounts, &page->ctx->caller.principal.id);
    view->title = form_page_keep(page);
    view->sign = "sign icon i-user";
    view->about = "A direct conversation. Only these people can read it, and nobody can be added.";
}

static void fill_retention(struct form_page *page, struct room_settings_page *view,
                           const struct room_card *card)
{
    uint32_t seconds =
        retention_in(card->state.retention_s, page->ctx->thread->overview->deletions.retention_s);
    view->keeps_count = form_page_retentions(page, &view->keeps, card->state.retention_s);
    view->keep_help = "Older ones are deleted. Only administrators can change this.";
    if (seconds == RETENTION_FOREVER) return;
    buf_add(&page->text, slice_of(" Messages are kept "));
    retention_add_words(&page->text, seconds);
    buf_add_char(&page->text, '.');
    view->kept = form_page_keep(page);
}

/* A key never leads to another room, as a name can. */
static void fill_webhook(struct form_page *page, struct room_settings_page *view,
                         const struct room_card *card)
{
    const struct accounts *accounts = page->ctx->accounts;
    view->is_private = room_is_private(card->key);
    for (size_t i = 0; view->is_private && i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        view->has_bots |=
            account->role == ROLE_BOT && account_membership(account, &card->id) != NULL;
    }
    buf_printf(&page->text, "%s/api/hooks/", page->ctx->thread->config->http.public_url);
    text_escape_url(&page->text, card->key);
    buf_add(&page->text, slice_of("/TOKEN"));
    view->webhook = form_page_keep(page);
}

static void fill(struct form_page *page, struct room_settings_page *view,
                 const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    const struct account *me = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    const struct membership *membership = account_membership(me, &card->id);
    unsigned flags = membership == NULL ? 0 : membership->flags;
    bool may_change = !card_is_direct(card) && !card->state.is_archived;
    bool chooses_default = may_change && me->role == ROLE_ADMIN && !room_is_private(card->key);
    *view = (struct room_settings_page){
        .f = page->view,
        .path = card->path,
        .login = slice_from(me->login),
        .typed_name = form_page_typed(page, &action_change_room, "name"),
        .typed_members = form_page_typed(page, &action_add_members, "members"),
        .is_member = membership != NULL,
        .is_starred = (flags & MEMBERSHIP_STARRED) != 0,
        .is_muted = (flags & MEMBERSHIP_MUTED) != 0,
        .is_direct = card_is_direct(card),
        .is_archived = card->state.is_archived,
        .may_join = may_change && membership == NULL,
        .may_add = may_change,
        .may_delete = me->role == ROLE_ADMIN,
        .may_manage = !card_is_direct(card) && room_is_managed_by(ctx->accounts, card, me),
        .may_be_default = chooses_default && !card->state.is_default,
        .may_end_default = chooses_default && card->state.is_default};
    if (view->typed_name.len == 0) view->typed_name = card->name;
    view->options_count = belonging_notify_options(view->options, membership);
    fill_kind(page, view, card);
    fill_people(page, view, card);
    fill_retention(page, view, card);
    fill_webhook(page, view, card);
    if (view->leaving != NULL && view->members_total == 1)
        view->leaving = "You are the last member. Nobody can ever open this room again.";
}

static void show(struct form_page *page)
{
    const struct request_context *ctx = page->ctx;
    struct room_settings_page view;
    struct render render;
    const struct room_card *card = catalog_find(ctx->catalog, room_access_name(ctx->room));
    if (card == NULL || context_has_lost_room(ctx)) {
        form_page_redirect(page, slice_from(card == NULL ? "/?e=room_deleted" : "/?e=left_room"));
        return;
    }
    fill(page, &view, card);
    form_page_render(page, &render);
    room_settings_render(&render, &view, NULL);
    form_page_respond(page, "Members and settings");
}

static bool on_success(struct form_page *page)
{
    const struct task *task = page->task;
    bool has_left =
        task->action == &action_remove_member && sender_id_equal(&task->account, &task->actor.id);
    if (has_left || task_field(task, "hidden").len > 0) {
        form_page_redirect(page, slice_of("/"));
        return true;
    }
    const struct room_card *card = catalog_find(page->ctx->catalog, task->room);
    if (task->action == &action_follow) {
        thread_marks_add_address(&page->text, task->room, task->first.number);
        form_page_redirect(page, form_page_keep(page));
        return true;
    }
    if (card != NULL && task_field(task, "then").len > 0) {
        form_page_redirect(page, card->path);
        return true;
    }
    return false;
}

void handle_room_settings(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"change", &action_change_room, "Saved."},
        {"add", &action_add_members, "Saved."},
        {"remove", &action_remove_member, "Saved."},
        {"retain", &action_retain_room, "Saved."},
        {"delete", &action_delete_room, "Saved."},
        {"follow", &action_follow, NULL},
        {0},
    };
    if (accounts_enabled(ctx->accounts) && site_lacks_room(ctx, ctx->match.values[0])) return;
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    page->on_success = on_success;
    form_page_serve(page, forms);
}

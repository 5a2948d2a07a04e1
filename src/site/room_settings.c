/* A room's settings: /-/rooms/ROOM. Without JavaScript, the forms of the room's own page are posted
 * here too. */
#include "base/text.h"
#include "chat/markup/groups.h"
#include "chat/rooms/bot_rooms.h"
#include "pages/message/thread_marks.h"
#include "site/form_page.h"

struct room_settings_page {
    struct form_view f;
    struct slice title, path, members, typed_name, kept, webhook;
    struct slice archive_question;
    struct html bin; /* says when it is deleted; empty unless it is in the bin */
    const char *sign, *about, *keep_help;
    bool takes_bots, may_manage, chooses_default, chooses_group, may_delete;
    bool needs_member, has_bots, has_guests, is_name_taken, may_bin, is_direct;
    struct room_state state;
    struct form_choice *keeps;
    size_t keeps_count;
};

struct room_settings_shared;
#include "room_settings.heex.h"

static struct slice members_path(struct form_page *page, const struct room_card *card)
{
    buf_add(&page->text, card->path);
    buf_add(&page->text, slice_of("/members"));
    return form_page_keep(page);
}

static void fill_kind(struct form_page *page, struct room_settings_page *view,
                      const struct room_card *card)
{
    view->title = card->name;
    view->sign = "sign hash";
    view->about = card->state.is_default ? N_("A public room. Newcomers join it by themselves.")
                                         : N_("A public room. Everybody in the team can read it.");
    if (room_is_private(card->key)) {
        view->sign = "sign icon i-lock";
        view->about = N_("A private room. Only its members can see it.");
    }
    if (card->state.is_archived) view->about = N_("This room is archived. Nobody can write in it.");
    if (!card_is_direct(card)) return;
    card_add_title(&page->text, card, page->ctx->accounts, &page->ctx->caller.principal.id,
                   page->language);
    view->title = form_page_keep(page);
    view->sign = "sign icon i-user";
    view->about =
        N_("A direct conversation. Only these people can read it, and nobody can be added.");
}

static void fill_retention(struct form_page *page, struct room_settings_page *view,
                           const struct room_card *card)
{
    uint32_t seconds =
        retention_in(card->state.retention_s, page->ctx->thread->overview->deletions.retention_s);
    view->keeps_count = form_page_retentions(page, &view->keeps, card->state.retention_s);
    view->keep_help =
        /* Translators: "ones" are messages. */
        tr(page->language, "Older ones are deleted. Only administrators can change this.");
    if (seconds == RETENTION_FOREVER) return;
    retention_add_words(&page->text, seconds, page->language);
    struct slice time = form_page_keep(page);
    buf_add_char(&page->text, ' ');
    /* Translators: %s is a time such as "for 30 days". */
    words_text(&page->text, tr(page->language, "Messages are kept %s."), WORD_TEXT(time));
    view->kept = form_page_keep(page);
}

/* A public room keeps all its names, so the present one lasts as long as its key, which would show
 * guests its first name. Without the prefix, a name may also mean a private room. */
static void fill_webhook(struct form_page *page, struct room_settings_page *view,
                         const struct room_card *card)
{
    const struct accounts *accounts = page->ctx->accounts;
    bool is_private = room_is_private(card->key);
    view->has_guests = accounts_count_guests(accounts, &card->id) > 0;
    view->needs_member = is_private || card->state.is_announcement;
    const struct account *me = principal_reader(accounts, &page->ctx->caller.principal);
    for (size_t place = 0; is_private && place < accounts_count(accounts);)
        view->has_bots |= account_is_bot(accounts_next(accounts, me, &card->id, &place));
    buf_printf(&page->text, "%s/api/hooks/", page->ctx->thread->config->http.public_url);
    if (!is_private) buf_add(&page->text, slice_of(CHANNEL_PUBLIC));
    text_escape_url(&page->text, is_private ? card->key : card->name);
    buf_add(&page->text, slice_of("/TOKEN"));
    view->webhook = form_page_keep(page);
}

static struct slice ask_to_archive(struct form_page *page, const struct room_card *card)
{
    buf_add(&page->text, slice_from(trc(page->language, "verb",
                                        "Nobody can write in an archived room, and it leaves all "
                                        "sidebars. You can undo this.")));
    deleting_add_newcomers(&page->text, page->ctx->catalog, card, page->language);
    return form_page_keep(page);
}

static void fill(struct form_page *page, struct room_settings_page *view,
                 const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    const struct account *me = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    bool may_change = !card_is_direct(card) && !card->state.is_archived;
    bool is_open = may_change && !room_is_private(card->key);
    page->view.room = form_page_room_id(page, card);
    *view = (struct room_settings_page){
        .f = page->view,
        .path = card->path,
        .members = members_path(page, card),
        .typed_name = form_page_typed(page, &action_change_room, "name"),
        .state = card->state,
        .takes_bots = may_change && !account_is_guest(me),
        .may_delete = me->role == ROLE_ADMIN,
        .is_direct = card_is_direct(card),
        .may_bin = !card_is_direct(card) && !card->state.is_binned,
        .may_manage = !card_is_direct(card) && !card->state.is_binned &&
                      room_is_managed_by(ctx->accounts, card, me),
        .chooses_default = is_open && me->role == ROLE_ADMIN,
        .chooses_group = is_open,
        .is_name_taken = is_open && group_name_is_taken(ctx->accounts, me, card->name)};
    if (view->typed_name.len == 0) view->typed_name = card->name;
    fill_kind(page, view, card);
    view->about = tr(page->language, view->about);
    if (card->state.is_binned) view->bin = form_page_bin(page, card);
    view->archive_question = ask_to_archive(page, card);
    fill_retention(page, view, card);
    fill_webhook(page, view, card);
}

static bool is_about_members(const struct form_page *page)
{
    const struct action *action = page->form == NULL ? NULL : page->form->action;
    return action == &action_add_members || action == &action_remove_member ||
           action == &action_set_manager;
}

static void show(struct form_page *page)
{
    const struct request_context *ctx = page->ctx;
    struct room_settings_page view;
    const struct room_card *card = room_access_card(ctx->room, ctx->catalog);
    if (card == NULL || context_has_lost_room(ctx)) {
        form_page_redirect(page, slice_from(card == NULL ? "/?e=room_deleted" : "/?e=left_room"));
        return;
    }
    if (is_about_members(page)) {
        form_page_respond_at(page, members_path(page, card));
        return;
    }
    fill(page, &view, card);
    form_page_render(page, &room_settings_template, &view);
    form_page_respond_settings(page);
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
    const struct room_card *card = context_card(page->ctx, task->room);
    if (task->action == &action_follow) {
        thread_marks_add_address(&page->text, catalog_link_name(page->ctx->catalog, task->room),
                                 task->first.number);
        form_page_redirect(page, form_page_keep(page));
        return true;
    }
    bool is_from_room = params_has(&task->params, "then") || params_has(&task->params, "starred") ||
                        params_has(&task->params, "muted") || params_has(&task->params, "notify");
    if (card == NULL || !(is_from_room || is_about_members(page))) return false;
    form_page_redirect(page, is_from_room ? card->path : members_path(page, card));
    return true;
}

void handle_room_settings(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"change", &action_change_room, N_("Saved.")},
        {"add", &action_add_members, NULL},
        {"remove", &action_remove_member, NULL},
        {"manager", &action_set_manager, NULL},
        {"retain", &action_retain_room, N_("Saved.")},
        {"delete", &action_delete_room, N_("Saved.")},
        {"bin", &action_bin_room, N_("Saved.")},
        {"follow", &action_follow, NULL},
        {0},
    };
    if (accounts_enabled(ctx->accounts) && site_lacks_room(ctx, ctx->match.values[0])) return;
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    page->on_success = on_success;
    form_page_serve(page, forms);
}

#include "pages/room/members.h"

#include <stdlib.h>

#include "actions/actions.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/form_ids.h"
#include "chat/messages/fallback_names.h"
#include "pages/people/person.h"
#include "pages/sidebar/sidebar.h"

enum { ROWS_MAX = 500, TEXT_MAX = 4096 };

/* ---- update ---- */

void members_add(struct live_event *event)
{
    page_act_here(event, &action_add_members);
}

void members_remove(struct live_event *event)
{
    page_act_here(event, &action_remove_member);
}

void members_set_manager(struct live_event *event)
{
    page_act_here(event, &action_set_manager);
}

void members_close(struct members *members)
{
    mem_free(members->error);
    mem_free(members->question);
    members->error = members->question = NULL;
}

bool members_done(struct members *members, const struct live *live, const struct page_info *info)
{
    bool is_adding = info->action == &action_add_members;
    if (live->route->panel != PANEL_MEMBERS ||
        !(is_adding || info->action == &action_remove_member ||
          info->action == &action_set_manager))
        return false;
    const char *error =
        info->outcome->status == 0 ? NULL : tr(live->locale.language, page_explain(info->outcome));
    members_close(members);
    if (error != NULL) members->error = mem_string(error, strlen(error));
    if (info->question.len > 0)
        members->question = mem_string(info->question.at, info->question.len);
    members->added += is_adding && error == NULL && members->question == NULL;
    return true;
}

/* ---- view ---- */

struct sorted_member {
    const struct account *account;
    struct slice key; /* the folded name */
};

/* Deactivated accounts come last. */
static int by_name(const void *left, const void *right)
{
    const struct sorted_member *a = left, *b = right;
    if (a->account->is_active != b->account->is_active) return a->account->is_active ? -1 : 1;
    int order = slice_compare(a->key, b->key);
    return order != 0 ? order : strcmp(a->account->login, b->account->login);
}

static struct member_row row_of(const struct account *account, const struct room_card *card,
                                const struct live *live, struct arena *arena)
{
    struct member_row row = {.name = shown_name(account_name(account), live->locale.language),
                             .login = slice_from(account->login)};
    LOCAL_BUF(text, TEXT_MAX);
    person_add_face(&text, live->host, account);
    row.face.text = arena_move(arena, &text);
    form_id_add_account(&text, &account->id);
    row.id = arena_move(arena, &text);
    row.is_appointed = room_has_appointed(card, account);
    if (row.is_appointed || (account->role == ROLE_ADMIN && !card_is_direct(card)))
        /* Translators: a badge of a member who manages the room. */
        row.badge = tr(live->locale.language, "manager");
    if (sender_id_equal(&account->id, &card->state.creator) && !card_is_direct(card))
        /* Translators: a badge of the member who created the room. */
        row.badge = tr(live->locale.language, "creator");
    if (account->role == ROLE_BOT) row.badge = tr(live->locale.language, "bot");
    if (account_is_guest(account))
        row.badge =
            tr(live->locale.language, person_label(page_accounts(live->host), &account->id));
    if (!account->is_active) row.badge = tr(live->locale.language, "deactivated");
    if (!account->is_active) return row;
    row.person = row.login;
    buf_printf(&text, "/-/people?q=%%40%s", account->login);
    row.direct = arena_move(arena, &text);
    return row;
}

/* The creator and administrators need no appointment. */
static bool offers_manager(const struct room_card *card, const struct account *account)
{
    if (room_has_appointed(card, account)) return true;
    return room_takes_manager(account) && account->role != ROLE_ADMIN &&
           !sender_id_equal(&account->id, &card->state.creator);
}

/* A question finds its form by this id after the answer, when the login may be another person's. */
static struct slice name_form(const char *deed, const struct account *account, struct arena *arena)
{
    LOCAL_BUF(id, TEXT_MAX);
    buf_printf(&id, "%s-", deed);
    side_add_mark(&id, &account->id);
    return arena_move(arena, &id);
}

static void fill_rows(struct members_view *view, const struct room_card *card,
                      const struct live *live, struct arena *arena)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct account *me = page_account(live), *member;
    struct sorted_member *all = mem_new_array(accounts_count(accounts), sizeof *all);
    bool may_remove =
        !card_is_direct(card) && !account_is_guest(me) && room_is_managed_by(accounts, card, me);
    size_t count = 0, place = 0;
    LOCAL_BUF(text, TEXT_MAX);
    while ((member = accounts_next(accounts, me, &card->id, &place)) != NULL) {
        text_fold_typed(&text, account_name(member));
        all[count++] = (struct sorted_member){member, arena_move(arena, &text)};
    }
    qsort(all, count, sizeof *all, by_name);
    view->has_more = count > ROWS_MAX;
    view->rows_count = view->has_more ? ROWS_MAX : count;
    view->rows = arena_take(arena, (view->rows_count + 1) * sizeof *view->rows);
    for (size_t i = 0; i < view->rows_count; i++) {
        struct member_row *row = &view->rows[i];
        *row = row_of(all[i].account, card, live, arena);
        if (may_remove && all[i].account != me)
            row->form = name_form("remove", all[i].account, arena);
        if (may_remove && view->may_add && offers_manager(card, all[i].account))
            row->manager_form =
                name_form(row->is_appointed ? "dismiss" : "appoint", all[i].account, arena);
    }
    mem_free(all);
}

void members_fill(struct members_view *view, const struct members *members, const struct live *live,
                  struct arena *arena)
{
    const struct posted *posted = live->route->posted;
    if (live->route->panel != PANEL_MEMBERS || page_account(live) == NULL) return;
    const struct room_card *card = page_card(live, route_room(live->route));
    if (card == NULL) return;
    LOCAL_BUF(field, TEXT_MAX);
    buf_printf(&field, "adding-%u", members->added);
    buf_add(&field, card->path);
    *view =
        (struct members_view){.is_open = true,
                              .may_add = !card_is_direct(card) && !card->state.is_archived &&
                                         !account_is_guest(page_account(live)),
                              .error = posted ? posted->error : slice_from(members->error),
                              .question = posted ? posted->question : slice_from(members->question),
                              .typed = posted ? posted->people : slice_of(""),
                              .field = arena_move(arena, &field)};
    form_id_add_room(&field, card);
    view->room = arena_move(arena, &field);
    fill_rows(view, card, live, arena);
}

#include "pages/belonging.h"

#include "actions/actions.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/directory.h"
#include "pages/markup.h"
#include "pages/room_shared.h"

enum { OUTSIDERS_MAX = 10, NAMES_CHECKED_MAX = 50, TEXT_MAX = 4096 };

static const struct room_card *card_of(const struct live *live)
{
    return catalog_find(page_catalog(live->host), route_room(live->route));
}

void belonging_close(struct belonging *belonging)
{
    mem_free(belonging->outsiders);
    *belonging = (struct belonging){.outsiders = NULL};
}

/* ---- events ---- */

/* A mention has a login, and a name has its person's mark (side_add_mark). */
static const struct account *find_clicked(const struct accounts *accounts,
                                          const struct params *params)
{
    const struct account *found = name_find_person(accounts, params_get(params, "login"));
    struct slice wanted = params_get(params, "mark");
    LOCAL_BUF(mark, PERSON_MARK + 8);
    for (size_t i = 0; found == NULL && wanted.len > 0 && i < accounts_count(accounts); i++) {
        buf_reset(&mark);
        side_add_mark(&mark, &accounts_at(accounts, i)->id);
        if (slice_equal(buf_slice(&mark), wanted)) found = accounts_at(accounts, i);
    }
    return account_is_person(found) ? found : NULL;
}

void belonging_go_to(struct live *live, struct slice room)
{
    if (slice_equal(room, route_room(live->route))) return;
    LOCAL_BUF(path, ROOM_MAX);
    side_add_path(&path, room);
    live_navigate(live, buf_slice(&path));
}

/* An existing conversation needs no action, so it opens even if the person is deactivated. */
void belonging_open_direct(struct live_event *event)
{
    struct live *live = event->live;
    const struct account *other = find_clicked(page_accounts(live->host), event->params);
    if (page_account(live) == NULL || other == NULL) return;
    LOCAL_BUF(key, ROOM_MAX);
    directory_add_direct(&key, page_account(live), other);
    if (catalog_find(page_catalog(live->host), buf_slice(&key)) != NULL)
        belonging_go_to(live, buf_slice(&key));
    else if (!other->is_erased)
        page_act_on(event, &action_open_direct, slice_of(""), other);
}

void belonging_notify(struct live_event *event)
{
    struct params params;
    if (page_account(event->live) == NULL) return;
    params_init(&params);
    params_set(&params, "notify", params_get(event->params, "choice"));
    page_act(event, &(struct deed){.action = &action_change_room,
                                   .room = route_room(event->live->route),
                                   .params = &params});
    params_close(&params);
}

void belonging_add_outsiders(struct belonging *belonging, struct live_event *event)
{
    const struct accounts *accounts = page_accounts(event->live->host);
    LOCAL_BUF(logins, TEXT_MAX);
    for (size_t i = 0; i < belonging->outsiders_count; i++) {
        const struct account *account = accounts_find(accounts, &belonging->outsiders[i]);
        if (account != NULL) buf_printf(&logins, "@%s ", account->login);
    }
    belonging_close(belonging);
    if (logins.len == 0) return;
    page_act(event, &(struct deed){.action = &action_add_members,
                                   .room = route_room(event->live->route),
                                   .target = slice_trim(buf_slice(&logins))});
}

/* ---- mentions of people who are not in a private room ---- */

struct outsiders {
    const struct accounts *accounts;
    const struct room_card *card;
    struct id_list found;
    size_t checked;
};

static void take_name(void *owner, struct slice name)
{
    struct outsiders *outsiders = owner;
    if (outsiders->checked++ >= NAMES_CHECKED_MAX || outsiders->found.count == OUTSIDERS_MAX)
        return;
    const struct account *account = name_find_person(outsiders->accounts, name);
    if (account != NULL && account_membership(account, &outsiders->card->id) == NULL)
        id_list_put(&outsiders->found, &account->id);
}

static void find_outsiders(struct belonging *belonging, const struct live *live, struct slice text)
{
    struct full_names full = {.accounts = page_accounts(live->host)};
    const struct names logins = {.has_logins = true, .full = &full};
    struct outsiders outsiders = {.accounts = page_accounts(live->host), .card = card_of(live)};
    if (outsiders.card == NULL || card_is_direct(outsiders.card)) return;
    markup_mentions(text, &logins, take_name, &outsiders);
    if (outsiders.found.count == 0) return;
    belonging_close(belonging);
    belonging->outsiders_count = outsiders.found.count;
    belonging->outsiders =
        mem_copy(outsiders.found.ids, outsiders.found.count * sizeof *belonging->outsiders);
}

void belonging_sent(struct belonging *belonging, const struct live *live,
                    const struct command *command)
{
    bool has_text = command->kind == EVENT_MESSAGE_SENT || command->kind == EVENT_MESSAGE_EDITED;
    bool is_here = slice_equal(command->room, route_room(live->route));
    if (has_text && is_here && room_is_private(command->room))
        find_outsiders(belonging, live, command->text);
}

/* ---- view ---- */

void belonging_add_title(struct buf *out, const struct live *live)
{
    const struct room_card *card = card_of(live);
    if (card != NULL) {
        card_add_title(out, card, page_accounts(live->host), &live->session->principal.id);
        return;
    }
    buf_add_char(out, '#');
    buf_add(out, route_room(live->route));
}

static void add_outsiders(struct buf *out, const struct belonging *belonging,
                          const struct live *live, const struct room_card *card)
{
    size_t count = 0;
    for (size_t i = 0; i < belonging->outsiders_count; i++) {
        const struct account *account =
            accounts_find(page_accounts(live->host), &belonging->outsiders[i]);
        if (account_membership(account, &card->id) != NULL) continue;
        if (count++ > 0) buf_add(out, slice_of(", "));
        buf_add(out, account_name(account));
    }
    if (count > 0)
        buf_printf(out, " %s not in this room, and %s told. Members can read all earlier messages.",
                   count == 1 ? "is" : "are", count == 1 ? "was not" : "were not");
}

static struct slice find_deactivated(const struct accounts *accounts, struct slice people)
{
    for (; people.len >= sizeof(struct sender_id);
         people = slice_skip(people, sizeof(struct sender_id))) {
        const struct account *account = accounts_find(accounts, (const void *)people.at);
        if (account != NULL && !account->is_active) return account_name(account);
    }
    return slice_of("");
}

static const char *readers_of(const struct room_card *card)
{
    if (card == NULL)
        return "Say something. Everyone who opens this address can read along, and every node "
               "keeps a copy of each message.";
    if (card->state.is_archived) return "";
    if (card_is_direct(card)) return "Only the people in this conversation can read it.";
    if (room_is_private(card->key)) return "This room is private. Only its members can read it.";
    return "Say something. Everyone who has an account here can read along, and every node keeps "
           "a copy of each message.";
}

static void fill_head(struct belonging_view *view, const struct live *live, struct arena *arena)
{
    const struct room_shared *shared = live->topic->shared;
    LOCAL_BUF(text, MARKUP_MAX);
    buf_add(&text, slice_of("/-/search?in="));
    text_escape_url(&text, route_room(live->route));
    view->search = arena_move(arena, &text);
    if (shared->state.description.len > 0) markup_html(&text, shared->state.description, NULL);
    view->description.text = arena_move(arena, &text);
}

size_t belonging_notify_options(struct notify_option options[NOTIFY_OPTIONS_MAX],
                                const struct membership *membership)
{
    static const struct notify_option all[NOTIFY_OPTIONS_MAX] = {
        {.value = "all", .title = "All messages", .icon = "icon i-bell-ring"},
        {.value = "mentions", .title = "Mentions and replies", .icon = "icon i-bell"},
        {.value = "nothing", .title = "Nothing", .icon = "icon i-bell-off"}};
    if (membership == NULL) return 0;
    /* Each direct message counts as a mention, so there the first two options are the same. */
    bool is_direct = (membership->flags & MEMBERSHIP_DIRECT) != 0;
    unsigned flags = membership->flags & ~(is_direct ? (unsigned)MEMBERSHIP_FOLLOWED : 0);
    size_t count = 0;
    for (size_t i = is_direct ? 1 : 0; i < NOTIFY_OPTIONS_MAX; i++) {
        struct notify_option *option = &options[count++];
        *option = all[i];
        option->is_chosen = strcmp(option->value, membership_notify(flags)) == 0;
        option->pressed = option->is_chosen ? "true" : "false";
    }
    if (is_direct) options[0].title = all[0].title;
    return count;
}

static void fill_bell(struct belonging_view *view, const struct membership *membership)
{
    view->bell = "icon i-bell";
    view->options_count = belonging_notify_options(view->options, membership);
    for (size_t i = 0; i < view->options_count; i++)
        if (view->options[i].is_chosen) view->bell = view->options[i].icon;
}

void belonging_fill(struct belonging_view *view, const struct belonging *belonging,
                    const struct live *live, struct arena *arena)
{
    const struct room_card *card = card_of(live);
    *view =
        (struct belonging_view){.shown.name = route_room(live->route), .readers = readers_of(card)};
    fill_head(view, live, arena);
    LOCAL_BUF(text, TEXT_MAX);
    if (card != NULL && card_is_direct(card)) buf_add(&text, slice_of("your conversation with "));
    belonging_add_title(&text, live);
    view->start = arena_move(arena, &text);
    buf_add(&text, slice_of("Message "));
    belonging_add_title(&text, live);
    view->placeholder = arena_move(arena, &text);
    if (card != NULL) {
        my_room_describe(&view->shown, live, card, arena);
        view->deactivated = find_deactivated(page_accounts(live->host), card->state.people);
        view->is_archived = card->state.is_archived;
        const struct membership *membership = account_membership(page_account(live), &card->id);
        view->may_join = !view->is_archived && membership == NULL;
        if (!view->is_archived) fill_bell(view, membership);
        buf_add(&text, slice_of("/-/rooms"));
        buf_add(&text, card->path);
        view->details = arena_move(arena, &text);
        add_outsiders(&text, belonging, live, card);
        view->outsiders = arena_move(arena, &text);
    }
}

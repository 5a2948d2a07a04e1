#include "pages/visitor.h"

#include "base/mem.h"
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/markup/groups.h"
#include "pages/health_words.h"
#include "pages/people/person.h"

/* Each name of each group takes a selector. */
enum { OWN_RULES_MAX = 1024 + 16 * JOINED_ROOMS_MAX * (ROOM_NAMES_MAX + 1) };

void visitor_mount(struct visitor *visitor, struct live *live, const struct sidebar *sidebar)
{
    *visitor = (struct visitor){.live = live, .listing = mem_new(sizeof *visitor->listing)};
    LOCAL_BUF(token, TOKEN_MAX);
    token_add_csrf(&token, &page_host(live->host)->keys, live->session->csrf);
    visitor->csrf = mem_string(token.at, token.len);
    pages_style_nonce(visitor->style_nonce, live->session);
    name_ways(visitor->ways, session_name(live->session),
              slice_from(live->session->principal.login));
    if (sidebar->overview != NULL) reader_begin(live, sidebar->overview->number + 1);
    if (page_hint(live) == CHAT_NAME_INVALID) visitor->name_state = NAME_INVALID;
    if (page_hint(live) == CHAT_NAME_TAKEN) visitor->name_state = NAME_TAKEN;
}

void visitor_page_unmount(struct live *live, void *page)
{
    struct visitor *visitor = page;
    (void)live;
    mem_free(visitor->listing->tags);
    mem_free(visitor->listing->dots);
    mem_free(visitor->listing);
    mem_free(visitor->csrf);
    mem_free(visitor->name);
}

void visitor_set_name(struct live_event *event)
{
    struct visitor *visitor = event->page;
    LOCAL_BUF(name, NAME_MAX_BYTES);
    if (text_name(&name, params_get(event->params, "name"))) {
        mem_free(visitor->name);
        visitor->name = mem_string(name.at, name.len);
        visitor->name_state = NAME_GIVEN;
    } else {
        visitor->name_state = NAME_INVALID;
    }
}

static void add_own_rules(struct buf *out, const struct visitor *visitor)
{
    static const char *const own[] = {
        " .who{color:var(--leaf)}", " .typing{display:none}",
        ".re{--own:1;border-color:var(--leaf);background:var(--leaf-bg);color:var(--leaf)}",
        /* Only an open cluster lists who is here. */
        " .here>*{display:none}", " .here::before{content:\"%s\"}"};
    /* Translators: beside the reader's own name in a list of people. */
    struct word you = WORD_TEXT(slice_from(tr(visitor->live->locale.language, "you")));
    size_t count = sizeof own / sizeof own[0] - (page_account(visitor->live) != NULL ? 2 : 0);
    for (size_t i = 0; i < count; i++) {
        buf_add_char(out, '.');
        side_add_mark(out, &visitor->live->session->principal.id);
        words_text(out, own[i], you);
    }
    size_t start = out->len;
    for (size_t i = 0; i < NAME_WAYS; i++) {
        if (visitor->ways[i] == 0) continue;
        buf_add(out, slice_from(out->len > start ? ",.body ." : ".body ."));
        name_add_class(out, visitor->ways[i]);
    }
    if (out->len > start) buf_add(out, slice_of("{background:var(--leaf);color:var(--on-leaf)}"));
}

/* Highlights the mentions of the reader's groups, under each name that they have had. */
static void add_group_rule(struct buf *out, const struct live *live)
{
    const struct account *reader = page_account(live);
    size_t start = out->len;
    for (size_t i = 0; reader != NULL && i < reader->memberships_count; i++) {
        if ((reader->memberships[i].flags & MEMBERSHIP_PRIVATE) != 0) continue;
        const struct room_card *card =
            catalog_find_id(page_catalog(live->host), &reader->memberships[i].room);
        if (card == NULL || !card->state.is_group || card->state.is_archived) continue;
        for (struct slice name = card->key, rest = card->state.names; name.len > 0;
             name = slice_cut(&rest, ' ')) {
            buf_add(out, slice_from(out->len > start ? ",.body ." : ".body ."));
            name_add_class(out, group_hash(name));
        }
    }
    if (out->len > start) buf_add(out, slice_of("{background:var(--leaf);color:var(--on-leaf)}"));
}

static void fill_style(struct visitor_view *view, const struct visitor *visitor, struct slice css)
{
    const struct live_get *get = visitor->live->get;
    LOCAL_BUF(own, OWN_RULES_MAX);
    add_own_rules(&own, visitor);
    add_group_rule(&own, visitor->live);
    /* Most controls that a guest cannot use are in the HTML that all readers share. */
    if (account_is_guest(page_account(visitor->live)))
        buf_add(&own, slice_of("[href='/-/cluster'],.describe,.staff{display:none!important}"));
    view->style_nonce = slice_from(get != NULL && get->style_nonce != NULL ? get->style_nonce
                                                                           : visitor->style_nonce);
    view->own_rules[0].text = arena_keep(&view->mine.arena, buf_slice(&own));
    view->own_rules_count = 1;
    view->page_rules[0].text = arena_keep(&view->mine.arena, css);
    view->page_rules_count = css.len > 0;
}

static bool is_alone(const struct accounts *accounts, const struct account *reader)
{
    const struct account *other;
    for (size_t place = 0; (other = accounts_next(accounts, reader, NULL, &place)) != NULL;) {
        if (other != reader && account_is_person(other) && !account_is_unfinished(other))
            return false;
    }
    return true;
}

/* Suggests the public rooms with the most messages, until the reader has joined one. */
static void suggest_rooms(struct visitor_view *view, const struct catalog *catalog,
                          const struct account *reader)
{
    const struct room_card *card, *best[SUGGESTED_MAX + 1] = {NULL};
    for (size_t place = 0; (card = catalog_next_for(catalog, reader, &place)) != NULL;) {
        if (room_is_private(card->key) || card->state.is_default || card->state.is_archived)
            continue;
        if (account_membership(reader, &card->id) != NULL) return;
        size_t i = SUGGESTED_MAX;
        for (; i > 0 && (best[i - 1] == NULL || best[i - 1]->messages < card->messages); i--)
            best[i] = best[i - 1];
        best[i] = card;
    }
    for (size_t i = 0; i < SUGGESTED_MAX && best[i] != NULL; i++)
        view->suggested[view->suggested_count++] =
            (struct suggested_room){best[i]->name, best[i]->path};
}

static void fill_welcome(struct visitor_view *view, const struct live *live,
                         const struct account *reader)
{
    const struct accounts *accounts = page_accounts(live->host);
    view->awaits_room = person_awaits_room(reader);
    view->is_waiting = account_is_waiting(reader);
    view->team = accounts_team(accounts, "");
    const struct room_card *card = page_card(live, route_room(live->route));
    if (card == NULL || !card->state.is_default) return;
    view->is_founder = view->is_admin && is_alone(accounts, reader);
    const struct page_host *host = page_host(live->host);
    view->offers_mail = view->is_founder && host->has_mail != NULL && host->has_mail(host->owner);
    bool has_joined = reader->invitation != 0 || reader->is_admitted;
    if (has_joined && live_wall_ms(live) - reader->created_ms < DAY_IN_MS)
        suggest_rooms(view, page_catalog(live->host), reader);
}

static void fill_trouble(struct visitor_view *view, const struct overview *overview,
                         uint8_t language)
{
    if (!view->is_admin || overview == NULL || overview->trouble.lasting == 0) return;
    LOCAL_BUF(words, HEALTH_WORDS_MAX);
    bool has_report = health_add_words(&words, overview, language);
    view->trouble.words = arena_move(&view->mine.arena, &words);
    if (!has_report) health_add_report(&words, overview);
    view->trouble.english = arena_move(&view->mine.arena, &words);
    view->trouble.problems = overview->trouble.lasting;
}

void visitor_fill(struct visitor_view *view, const struct visitor *visitor,
                  const struct sidebar *sidebar, struct slice css)
{
    struct slice name = session_name(visitor->live->session);
    bool is_login = session_is_login(visitor->live->session->id);
    const struct principal *principal = &visitor->live->session->principal;
    *view = (struct visitor_view){
        .csrf = slice_from(visitor->csrf),
        .name = name,
        .name_given = visitor->name == NULL ? name : slice_from(visitor->name),
        .has_name = name.len > 0,
        .may_rename = name.len > 0 && principal->kind == PRINCIPAL_VISITOR,
        .is_login = is_login,
        .is_account = principal->kind == PRINCIPAL_ACCOUNT,
        .is_visitor = name.len > 0 && principal->kind != PRINCIPAL_ACCOUNT,
        .is_admin = principal->is_admin,
        .node = sidebar->node,
        .is_outdated = visitor->live->reader->is_outdated,
    };
    const struct live_host *host = visitor->live->host;
    uint8_t language = visitor->live->locale.language;
    view->may_create =
        may_create_rooms(page_accounts(host), principal, page_host(host)->restrictions);
    view->browse =
        view->may_create ? tr(language, "Browse or create rooms") : tr(language, "Browse rooms");
    my_rooms_make(&view->mine, visitor->listing, visitor->live, sidebar, visitor->watched);
    fill_style(view, visitor, css);
    const struct account *reader = page_account(visitor->live);
    if (reader != NULL) {
        view->chosen_language = slice_from(reader->language);
        fill_welcome(view, visitor->live, reader);
        fill_trouble(view, sidebar->overview, language);
        person_fill_menu(&view->menu, visitor->live, reader, &view->mine.arena);
    }
    if (visitor->name_state == NAME_GIVEN) view->trigger = slice_of("true");
    if (visitor->name_state == NAME_INVALID)
        view->name_hint = slice_from(tr(language, chat_rejection_message(CHAT_NAME_INVALID)));
    if (visitor->name_state == NAME_TAKEN)
        view->name_hint = slice_from(tr(language, chat_rejection_message(CHAT_NAME_TAKEN)));
}

void visitor_view_close(struct visitor_view *view)
{
    my_rooms_close(&view->mine);
}

void visitor_add_count(struct buf *title, const struct live *live)
{
    uint64_t unread = live->reader->title_count, for_you = live->reader->title_for_you;
    if (unread > 99)
        buf_add(title, slice_of("(99+) "));
    else if (unread > 0)
        buf_printf(title, "(%u) ", (unsigned)unread);
    if (for_you == 0) return;
    /* Translators: in the title of the tab, the number of mentions, replies and reminders. */
    words_text(title, trn(live->locale.language, "%s for you", "%s for you", for_you),
               WORD_NUMBER(for_you));
    buf_add(title, slice_of(" · "));
}

/* ---- a page whose model begins with a struct visitor ---- */

bool visitor_has_new_dots(const struct live *live)
{
    const struct my_listing *listing = ((const struct visitor *)live->page)->listing;
    for (size_t i = 0; i < listing->dots_count; i++)
        if (listing->dots[i].is_on != person_is_online(live->host, &listing->dots[i].person))
            return true;
    return false;
}

void visitor_page_mount(struct live *live, void *page)
{
    visitor_mount(page, live, side_shared_of(live));
}

/* The list of all rooms that a person with an account may read: /-/rooms?q=WORDS&page=2. Also the
 * form that starts a room (/-/rooms?create=NAME), and the page People (/-/people). That has the
 * form for a direct conversation, which "?q=@LOGIN" fills in, and the list of people.h. */
#include "actions/actions.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/form_ids.h"
#include "pages/message/markup.h"
#include "pages/pages.h"
#include "pages/paging.h"
#include "pages/people/directory.h"
#include "pages/people/people.h"
#include "pages/phrase.h"
#include "pages/room/room_controls.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum { ROWS_MAX = 200, FOLDED_MAX = 16 * 1024 };

/* ---- model ---- */

struct rooms_model {
    struct visitor visitor;
    struct room_id ids[ROWS_MAX]; /* chosen once, so that no message moves a room */
    size_t count;
    bool has_more;
    struct people_list people;
    struct errmsg error; /* its text may be empty */
    char *question;      /* see actions/ask_first.h; or NULL */
};

static bool may_read(const struct live *live, const struct room_card *card)
{
    return card != NULL &&
           may_read_room(page_accounts(live->host), &live->session->principal, card->key);
}

static bool has_words(struct slice text, const struct buf *folded_words, struct buf *scratch)
{
    if (folded_words->len == 0) return true;
    buf_reset(scratch);
    text_fold_typed(scratch, text);
    return slice_search(buf_slice(scratch), buf_slice(folded_words)) < scratch->len;
}

static void choose_rooms(struct rooms_model *model, const struct live *live)
{
    struct cards cards = directory_list_rooms(page_accounts(live->host), page_catalog(live->host),
                                              &live->session->principal);
    size_t found = 0, first = paging_first(live->route, ROWS_MAX);
    LOCAL_BUF(words, FOLDED_MAX);
    LOCAL_BUF(scratch, FOLDED_MAX);
    text_fold_typed(&words, route_words(live->route));
    for (size_t i = 0; i < cards.count; i++) {
        const struct room_card *card = cards.items[i];
        if (card_is_direct(card) || (!has_words(card->name, &words, &scratch) &&
                                     !has_words(card->state.description, &words, &scratch)))
            continue;
        if (found++ >= first && model->count < ROWS_MAX) model->ids[model->count++] = card->id;
    }
    model->has_more = found > first + ROWS_MAX;
    mem_free(cards.items);
}

/* ---- update ---- */

static void rooms_mount(struct live *live, void *page)
{
    struct rooms_model *model = page;
    visitor_page_mount(live, page);
    if (page_account(live) == NULL)
        live_navigate(live, slice_of("/")); /* an open cluster lists all its rooms there */
    else if (live->route->has_bad_words)
        errmsg_set(&model->error, N_("That name is too long, or is not valid text."));
    else if (live->route->form == FORM_NONE)
        choose_rooms(model, live);
    else if (live->route->form == FORM_NEW_DIRECT)
        people_choose(&model->people, live);
}

static void rooms_unmount(struct live *live, void *page)
{
    struct rooms_model *model = page;
    mem_free(model->question);
    visitor_page_unmount(live, page);
}

static void create(struct live_event *event)
{
    page_act(event, &(struct action_request){&action_create_room, .params = event->params});
}

static void open_direct(struct live_event *event)
{
    page_act(event, &(struct action_request){&action_open_direct, .params = event->params});
}

static const struct page_event events[] = {
    {"join", .action = &action_add_members},
    {"create", .handle = create},
    {"direct", .handle = open_direct},
    {0},
};

static void rooms_handle_info(struct live *live, void *page, int kind, const struct page_info *info)
{
    struct rooms_model *model = page;
    if (kind != PAGE_DONE) return;
    mem_free(model->question);
    model->question = NULL;
    model->error.text[0] = '\0';
    if (info->question.len > 0)
        model->question = mem_string(info->question.at, info->question.len);
    else if (info->outcome->status == 0)
        room_controls_go_to(live, info->room);
    else
        errmsg_set(&model->error, "%s", page_explain(info->outcome));
}

/* ---- view ---- */

struct rooms_row {
    struct my_room room;
    struct slice key, id, settings, detail, members;
    struct html last; /* time of the last message, if there is no description */
    const char *badge;
    bool may_join;
};

struct rooms_page {
    struct visitor_view v;
    struct slice words, me, create, error;
    struct slice path; /* where Cancel leads */
    struct {
        struct slice question;
    } members;           /* of the new room, for ask_first.heex */
    struct posted typed; /* the fields of the form */
    const char *title, *note;
    bool is_list, offers_new, is_new_room, is_new_direct;
    bool focuses_form; /* false after a search or a change of page in the list of people */
    struct people_view people;
    struct rooms_row *rows;
    size_t rows_count;
    struct paging paging;
};

#define rooms_shared side_shared
#include "rooms.heex.h"

static struct rooms_row row_of(struct live *live, const struct room_card *card, struct arena *arena,
                               struct buf *text)
{
    bool is_member = account_membership(page_account(live), &card->id) != NULL;
    struct rooms_row row = {.key = card->key,
                            .detail = markup_directed(card->state.description, arena),
                            .may_join = !is_member && !card->state.is_archived};
    uint8_t language = live->locale.language;
    size_t count = accounts_count_members(page_accounts(live->host), &card->id);
    row.members = phrase_counted(arena, trn(language, "%s member", "%s members", count), count);
    my_room_describe(&row.room, live, card, arena);
    if (is_member)
        row.badge = room_is_private(card->key) ? trc(language, "badge of a room", "private")
                                               : trc(language, "badge of a room", "joined");
    if (card->state.is_archived) row.badge = trc(language, "badge of a room", "archived");
    if (card->state.is_binned) row.badge = trc(language, "badge of a room", "in the bin");
    form_id_add_room(text, card);
    row.id = arena_move(arena, text);
    buf_add(text, slice_of("/-/rooms"));
    buf_add(text, card->path);
    row.settings = arena_move(arena, text);
    if (row.detail.len > 0 || card->messages == card->state.gone_seq) return row;
    when_add_html(text, WHEN_SHORT, card->last_at_ms, live_wall_ms(live), live->locale);
    row.last.text = arena_move(arena, text);
    return row;
}

static const char *title_of(const struct page_route *route)
{
    if (route->form == FORM_NONE) return N_("Browse rooms");
    return route->form == FORM_NEW_ROOM ? N_("Create a room") : N_("People");
}

static void fill_form(struct rooms_page *view, const struct page_route *route, uint8_t language)
{
    view->title = tr(language, title_of(route));
    view->is_list = route->form == FORM_NONE;
    view->offers_new = view->is_list && view->v.may_create;
    view->is_new_room = route->form == FORM_NEW_ROOM && view->v.may_create;
    if (route->form == FORM_NEW_ROOM && !view->v.may_create)
        view->error = slice_from(tr(language, MAY_NOT_CREATE));
    view->is_new_direct = route->form == FORM_NEW_DIRECT;
    view->typed.name = route_words(route);
    if (slice_starts(route_words(route), slice_of("@"))) view->typed.people = route_words(route);
    view->focuses_form = view->typed.people.len == route->words_len && route->pages_before == 0;
    if (route->posted == NULL) return;
    view->typed = *route->posted;
    view->error = route->posted->error;
    view->members.question = route->posted->question;
}

static void fill(struct rooms_page *view, const struct rooms_model *model)
{
    struct live *live = model->visitor.live;
    struct arena *arena = &view->v.mine.arena;
    LOCAL_BUF(text, HTTP_LINE_MAX);
    view->words = route_words(live->route);
    form_id_add_account(&text, &live->session->principal.id);
    view->me = arena_move(arena, &text);
    buf_add(&text, slice_of("/-/rooms?create="));
    text_escape_url(&text, view->words);
    view->create = arena_move(arena, &text);
    view->rows = arena_take(arena, (model->count + 1) * sizeof *view->rows);
    for (size_t i = 0; i < model->count; i++) {
        const struct room_card *card = catalog_find_id(page_catalog(live->host), &model->ids[i]);
        if (may_read(live, card)) view->rows[view->rows_count++] = row_of(live, card, arena, &text);
    }
    people_fill(&view->people, &model->people, live, arena);
    if (view->rows_count + view->people.rows_count == 0 && model->error.text[0] == '\0')
        view->note = tr(live->locale.language, "Nothing was found.");
    view->paging = live->route->form == FORM_NEW_DIRECT
                       ? paging_links(live->route, "/-/people", model->people.has_more, arena)
                       : paging_links(live->route, "/-/rooms", model->has_more, arena);
}

static void rooms_view_render(struct render *r, const void *page, const void *shared)
{
    const struct rooms_model *model = page;
    struct rooms_page view = {.error = slice_from(tr(r->language, model->error.text)),
                              .path = slice_of("/"),
                              .members.question = slice_from(model->question)};
    visitor_fill(&view.v, &model->visitor, side_shared_of(model->visitor.live), slice_of(""));
    fill(&view, model);
    fill_form(&view, model->visitor.live->route, r->language);
    rooms_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void rooms_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_from(tr(live->locale.language, title_of(live->route))));
}

static const struct view rooms_view = {
    .name = "rooms",
    .template = &rooms_template,
    .page_size = sizeof(struct rooms_model),
    .mount = rooms_mount,
    .unmount = rooms_unmount,
    .events = events,
    .handle_info = rooms_handle_info,
    .render = rooms_view_render,
    .title = rooms_title,
};

const struct page rooms_page = {&rooms_view,       side_shared_new,    side_shared_free,
                                side_shared_lists, .path = "/-/rooms", .has_words = true};

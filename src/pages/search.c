/* The search page: /-/search?q=WORDS, with "in=ROOM" for one room and "before=NUMBER" for older
 * results. The page opens with its results, so that it stays as it is when it moves to another
 * node. */
#include "base/text.h"
#include "pages/pages.h"
#include "pages/phrase.h"
#include "pages/result.h"
#include "pages/visitor.h"

enum { SCOPES_MAX = 5 };

/* ---- model ---- */

struct search_model {
    struct visitor visitor;
    struct search search;
    bool is_searched;
    uint64_t numbers[PAGE_FOUND_MAX]; /* of the messages that were found, newest first */
    size_t count;
    uint64_t next;       /* the value of `before` that continues the search; 0 = it is complete */
    struct errmsg error; /* its text may be empty */
};

/* ---- update: a new search is a patch, so there are no events ---- */

static void search_mount(struct live *live, void *page)
{
    struct search_model *model = page;
    const struct page_route *route = live->route;
    visitor_mount(&model->visitor, live, side_shared_of(live));
    if (route->has_bad_words)
        errmsg_set(&model->error, tr(live->locale.language, "Search for at most %d bytes of text."),
                   (int)ROUTE_WORDS_MAX);
    else if (route->words_len > route->scope_len &&
             search_parse(&model->search, route_words(route), &model->error) == 0)
        page_search(live, route_words(route), route->before);
}

static void search_handle_info(struct live *live, void *page, int kind,
                               const struct page_info *info)
{
    struct search_model *model = page;
    (void)live;
    if (kind != PAGE_HISTORY) return;
    model->is_searched = info->outcome->status == 0;
    if (info->outcome->status == 400)
        model->error = info->outcome->message;
    else if (!model->is_searched)
        errmsg_set(&model->error, N_("The history cannot be read at the moment. Search again."));
    for (; model->count < info->messages_count; model->count++)
        model->numbers[model->count] = info->messages[model->count].event.number;
    model->next = info->next;
}

/* ---- view ---- */

struct search_scope { /* the same search in one room */
    struct slice title, path, current;
};

struct search_page {
    struct visitor_view v;
    struct slice words, room;         /* the fields "q" and "in" */
    struct slice everywhere, further; /* paths; `further` may be empty */
    struct slice is_everywhere;       /* "true" or empty */
    struct slice found;               /* "3 found." */
    bool is_empty;
    const char *error, *note;
    struct result rows[PAGE_FOUND_MAX];
    struct search_scope scopes[SCOPES_MAX];
    size_t rows_count, scopes_count;
};

#define search_shared side_shared
#include "search.heex.h"

static struct slice words_of(const struct page_route *address)
{
    return slice_skip(route_words(address), address->scope_len);
}

static struct slice path_of(struct search_page *view, struct slice room, uint64_t before)
{
    LOCAL_BUF(path, HTTP_LINE_MAX);
    buf_add(&path, slice_of("/-/search?q="));
    text_escape_url(&path, view->words);
    if (room.len > 0) buf_add(&path, slice_of("&in="));
    text_escape_url(&path, room);
    if (before != 0) {
        buf_add(&path, slice_of("&before="));
        buf_add_u64(&path, before);
    }
    return arena_keep(&view->v.mine.arena, buf_slice(&path));
}

static void add_scope(struct search_page *view, const struct live *live, struct slice room)
{
    struct search_scope scope = {.path = path_of(view, room, 0)};
    for (size_t i = 0; i < view->scopes_count; i++)
        if (slice_equal(view->scopes[i].path, scope.path)) return;
    LOCAL_BUF(title, HTTP_LINE_MAX);
    result_add_room(&title, live, room);
    scope.title = arena_keep(&view->v.mine.arena, buf_slice(&title));
    if (slice_equal(room, view->room)) scope.current = slice_of("true");
    if (view->scopes_count < SCOPES_MAX) view->scopes[view->scopes_count++] = scope;
}

/* Offers the rooms of the newest results, unless the search is about one room already. */
static void fill_scopes(struct search_page *view, const struct search_model *model)
{
    view->everywhere = path_of(view, slice_of(""), 0);
    if (view->room.len > 0)
        add_scope(view, model->visitor.live, view->room);
    else
        view->is_everywhere = slice_of("true");
    for (size_t i = 0; model->search.room.len == 0 && i < view->rows_count; i++)
        add_scope(view, model->visitor.live,
                  page_link_name(model->visitor.live, view->rows[i].key));
}

static void fill_rows(struct search_page *view, const struct search_model *model, uint8_t language)
{
    if (!model->is_searched) return;
    for (size_t i = 0; i < model->count; i++) {
        view->rows_count += result_make(&view->rows[view->rows_count], model->visitor.live,
                                        model->numbers[i], &model->search, &view->v.mine.arena);
    }
    if (view->rows_count == 0 && model->search.may_lack_day)
        view->error = tr(language, SEARCH_NO_DAY);
    /* Translators: for screen readers, the number of messages in the results. */
    const char *found = trn(language, "%s found.", "%s found.", view->rows_count);
    view->found = phrase_counted(&view->v.mine.arena, found, view->rows_count);
    if (model->next != 0) view->further = path_of(view, view->room, model->next);
    if (model->next == 0)
        view->note = view->rows_count == 0 ? tr(language, "Nothing was found.")
                                           : tr(language, "These are all.");
    else if (view->rows_count == 0)
        view->note = tr(language, "Nothing yet in the newest messages.");
}

static void search_view_render(struct render *r, const void *page, const void *shared)
{
    const struct search_model *model = page;
    const struct page_route *address = model->visitor.live->route;
    struct slice scope = slice_first(route_words(address), address->scope_len);
    struct search_page view = {.words = words_of(address),
                               .is_empty = words_of(address).len == 0,
                               .room = slice_trim(slice_skip(scope, strlen("in:"))),
                               .error = tr(r->language, model->error.text)};
    visitor_fill(&view.v, &model->visitor, side_shared_of(model->visitor.live), slice_of(""));
    fill_rows(&view, model, r->language);
    fill_scopes(&view, model);
    search_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void search_title(struct buf *out, const struct live *live)
{
    struct slice words = words_of(live->route);
    visitor_add_count(out, live);
    /* Translators: the title of the search page, a noun. */
    const char *title = words.len > 0 ? N_("Search: %s") : N_("Search");
    words_text(out, tr(live->locale.language, title), WORD_TEXT(words));
}

static const struct view search_view = {
    .name = "search",
    .template = &search_template,
    .page_size = sizeof(struct search_model),
    .mount = search_mount,
    .unmount = visitor_page_unmount,
    .handle_info = search_handle_info,
    .render = search_view_render,
    .title = search_title,
};

const struct page search_page = {&search_view,      side_shared_new,     side_shared_free,
                                 side_shared_lists, .path = "/-/search", .has_words = true};

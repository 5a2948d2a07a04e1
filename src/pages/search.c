/* The search page: /-/search?q=WORDS, with "in=ROOM" for one room, "sort=newest" for exact matches
 * and "before=NUMBER" for older results. The page opens with its results, so that it stays as it is
 * when it moves to another node. */
#include "base/text.h"
#include "pages/message/result.h"
#include "pages/pages.h"
#include "pages/phrase.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum { SCOPES_MAX = 5, BOT_LINKS_MAX = PAGE_BEST_MAX / SEARCH_BOT_PLACES };

/* ---- model ---- */

struct search_model {
    struct visitor visitor;
    struct search search;
    struct search_report report;
    bool is_searched;
    bool is_scoped; /* it searches the room of the parameter "in" */
    struct {
        uint64_t number;
        bool is_last_of_bot; /* its sender has no more places */
    } found[PAGE_BEST_MAX];
    size_t count;
    uint64_t next;       /* the value of `before` that continues the search; 0 = it is complete */
    struct errmsg error; /* its text may be empty */
};

/* ---- update: a new search is a patch, so there are no events ---- */

static struct slice words_of(const struct page_route *address)
{
    return slice_skip(route_words(address), address->scope_len);
}

static void search_mount(struct live *live, void *page)
{
    struct search_model *model = page;
    const struct page_route *route = live->route;
    struct search *search = &model->search;
    visitor_mount(&model->visitor, live, side_shared_of(live));
    /* A typed in: replaces the page's room. */
    model->is_scoped = search_parse(search, words_of(route), NULL) != 0 || search->in.count == 0;
    struct slice words = model->is_scoped ? route_words(route) : words_of(route);
    if (route->has_bad_words)
        errmsg_set(&model->error, tr(live->locale.language, "Search for at most %d bytes of text."),
                   (int)ROUTE_WORDS_MAX);
    else if (words_of(route).len > 0 && search_parse(search, words, &model->error) == 0)
        page_search(live, words, route->before, !route->is_newest_first && search->words_count > 0);
}

static bool is_last_of_bot(const struct live *live, const struct message *messages, size_t place)
{
    const struct sender_id *sender = &messages[place].event.sender_id;
    size_t own = 0;
    for (size_t i = 0; i <= place; i++)
        own += sender_id_equal(&messages[i].event.sender_id, sender);
    return own == SEARCH_BOT_PLACES &&
           account_is_bot(accounts_find(page_accounts(live->host), sender));
}

static void search_handle_info(struct live *live, void *page, int kind,
                               const struct page_info *info)
{
    struct search_model *model = page;
    const struct search_report *report = &model->report;
    if (kind != PAGE_HISTORY) return;
    model->is_searched = info->outcome->status == 0;
    if (info->outcome->status == 400)
        model->error = info->outcome->message;
    else if (!model->is_searched)
        errmsg_set(&model->error, N_("The history cannot be read at the moment. Search again."));
    if (info->report != NULL) model->report = *info->report;
    if (report->is_best) /* for the marks */
        search_widen(&model->search, report->reader_language, report->team_language);
    model->search.allows_typos = report->has_typos;
    bool limits_bots = report->has_more && model->search.from.count == 0;
    for (; model->count < info->messages_count; model->count++) {
        model->found[model->count].number = info->messages[model->count].event.number;
        model->found[model->count].is_last_of_bot =
            limits_bots && is_last_of_bot(live, info->messages, model->count);
    }
    model->next = info->next;
}

/* ---- view ---- */

struct search_link { /* to a similar search */
    struct slice title, path, current;
};

struct search_page {
    struct visitor_view v;
    struct slice words, room;         /* the fields "q" and "in" */
    struct slice everywhere, further; /* paths; `further` may be empty */
    struct slice is_everywhere;       /* "true" or empty */
    struct slice found;               /* "3 found." */
    struct slice error, left_out, note;
    bool is_empty, is_newest, has_tabs, has_typos;
    struct search_link best, newest; /* the tabs */
    struct search_link literal;      /* searches for "-word" instead of leaving it out */
    struct result rows[PAGE_BEST_MAX];
    struct search_link scopes[SCOPES_MAX], bots[BOT_LINKS_MAX];
    size_t rows_count, scopes_count, bots_count;
};

#define search_shared side_shared
#include "search.heex.h"

struct address { /* of a search */
    struct slice words, room;
    bool is_newest;
    uint64_t before;
};

static struct address address_of(const struct search_page *view)
{
    return (struct address){.words = view->words, .room = view->room, .is_newest = view->is_newest};
}

static struct slice path_of(struct search_page *view, struct address address)
{
    LOCAL_BUF(path, HTTP_LINE_MAX);
    buf_add(&path, slice_of("/-/search?q="));
    text_escape_url(&path, address.words);
    if (address.room.len > 0) buf_add(&path, slice_of("&in="));
    text_escape_url(&path, address.room);
    if (address.is_newest) buf_add(&path, slice_of("&sort=newest"));
    if (address.before != 0) {
        buf_add(&path, slice_of("&before="));
        buf_add_u64(&path, address.before);
    }
    return arena_keep(&view->v.mine.arena, buf_slice(&path));
}

/* `sentence` is translated, and has one %s. */
static struct slice sentence_with(struct search_page *view, const char *sentence,
                                  struct slice value)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    words_text(&text, sentence, WORD_TEXT(value));
    return arena_keep(&view->v.mine.arena, buf_slice(&text));
}

static void add_scope(struct search_page *view, const struct live *live, struct slice room)
{
    struct address address = address_of(view);
    address.room = room;
    struct search_link scope = {.path = path_of(view, address)};
    for (size_t i = 0; i < view->scopes_count; i++)
        if (slice_equal(view->scopes[i].path, scope.path)) return;
    LOCAL_BUF(title, HTTP_LINE_MAX);
    result_add_room(&title, live, room);
    scope.title = arena_keep(&view->v.mine.arena, buf_slice(&title));
    if (slice_equal(room, view->room)) scope.current = slice_of("true");
    if (view->scopes_count < SCOPES_MAX) view->scopes[view->scopes_count++] = scope;
}

/* Offers the rooms of the first results, unless the search names its rooms already. */
static void fill_scopes(struct search_page *view, const struct search_model *model)
{
    view->everywhere =
        path_of(view, (struct address){.words = view->words, .is_newest = view->is_newest});
    if (view->room.len > 0)
        add_scope(view, model->visitor.live, view->room);
    else
        view->is_everywhere = slice_of("true");
    for (size_t i = 0; model->search.in.count == 0 && i < view->rows_count; i++)
        add_scope(view, model->visitor.live,
                  page_link_name(model->visitor.live, view->rows[i].key));
}

static void fill_tabs(struct search_page *view, const struct search_model *model)
{
    struct address address = {.words = view->words, .room = view->room};
    view->has_tabs = model->report.is_best || (view->is_newest && model->search.words_count > 0);
    view->best.path = path_of(view, address);
    address.is_newest = true;
    view->newest.path = path_of(view, address);
    (view->is_newest ? &view->newest : &view->best)->current = slice_of("true");
}

/* Names the unwanted words, because "-name" may have been meant as a text. */
static void fill_left_out(struct search_page *view, const struct search *search, uint8_t language)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    if (search->unwanted_count == 0) return;
    for (size_t i = 0; i < search->unwanted_count; i++) {
        if (i > 0) buf_add(&text, slice_from(trc(language, "between names", ", ")));
        buf_add(&text, search->unwanted[i].text);
    }
    view->left_out = sentence_with(
        view, tr(language, "Messages with these words are left out: %s."), buf_slice(&text));
    buf_reset(&text);
    for (struct slice rest = view->words; rest.len > 0;) {
        struct slice word = slice_cut(&rest, ' '), name = word;
        bool is_it =
            slice_take(&name, "-") && name.len > 0 && slice_equal(name, search->typed_unwanted);
        if (text.len > 0) buf_add_char(&text, ' ');
        size_t start = text.len;
        buf_printf(&text, is_it ? "\"%.*s\"" : "%.*s", (int)word.len, word.at);
        if (is_it)
            view->literal.title = sentence_with(view, tr(language, "Search for %s instead"),
                                                slice_skip(buf_slice(&text), start));
    }
    struct address address = address_of(view);
    address.words = buf_slice(&text);
    if (view->literal.title.len > 0) view->literal.path = path_of(view, address);
}

static void add_bot(struct search_page *view, struct slice name, uint8_t language)
{
    struct address address = address_of(view);
    LOCAL_BUF(words, HTTP_LINE_MAX);
    buf_printf(&words, "from:\"%.*s\" ", (int)name.len, name.at);
    buf_add(&words, view->words);
    address.words = buf_slice(&words);
    view->bots[view->bots_count++] = (struct search_link){
        .title = sentence_with(view, tr(language, "All matches from %s"), name),
        .path = path_of(view, address)};
}

static void fill_rows(struct search_page *view, const struct search_model *model, uint8_t language)
{
    for (size_t i = 0; i < model->count; i++) {
        struct result *row = &view->rows[view->rows_count];
        if (!result_make(row, model->visitor.live, model->found[i].number, &model->search,
                         &view->v.mine.arena))
            continue;
        view->rows_count++;
        if (model->found[i].is_last_of_bot) add_bot(view, row->sender, language);
    }
    /* Translators: for screen readers, the number of messages in the results. */
    const char *found = trn(language, "%s found.", "%s found.", view->rows_count);
    view->found = phrase_counted(&view->v.mine.arena, found, view->rows_count);
    view->has_typos = model->report.has_typos && view->rows_count > 0;
    if (view->rows_count > 0) return;
    if (model->search.may_lack_day) {
        view->error = slice_from(tr(language, SEARCH_NO_DAY));
    } else if (model->search.unknown_filter.len > 0) {
        view->error =
            sentence_with(view, tr(language, SEARCH_UNKNOWN_FILTER), model->search.unknown_filter);
    }
}

/* Says how far the search has come. */
static void fill_note(struct search_page *view, const struct search_model *model, uint8_t language)
{
    const struct live *live = model->visitor.live;
    struct address address = address_of(view);
    address.before = model->next;
    if (model->next != 0) view->further = path_of(view, address);
    if (model->next == 0 && view->rows_count == 0) {
        view->note = slice_from(tr(language, "Nothing was found."));
    } else if (model->next == 0) {
        view->note = slice_from(model->report.has_more ? tr(language, "These are the best matches.")
                                                       : tr(language, "These are all."));
    } else if (model->report.reached_ms != 0 && (model->report.is_best || view->rows_count == 0)) {
        LOCAL_BUF(day, HTTP_LINE_MAX);
        when_add_short(&day, model->report.reached_ms, live_wall_ms(live), live->locale);
        /* Translators: %s is a date, a day of the week or a time. Older messages are not searched
         * yet. */
        view->note = sentence_with(view, tr(language, "Searched back to %s."), buf_slice(&day));
    } else if (view->rows_count == 0) {
        view->note = slice_from(tr(language, "Nothing yet in the newest messages."));
    }
}

static void search_view_render(struct render *r, const void *page, const void *shared)
{
    const struct search_model *model = page;
    const struct page_route *address = model->visitor.live->route;
    struct slice scope =
        slice_first(route_words(address), model->is_scoped ? address->scope_len : 0);
    struct search_page view = {.words = words_of(address),
                               .is_empty = words_of(address).len == 0,
                               .is_newest = address->is_newest_first,
                               .room = slice_trim(slice_skip(scope, strlen("in:"))),
                               .error = slice_from(tr(r->language, model->error.text))};
    visitor_fill(&view.v, &model->visitor, side_shared_of(model->visitor.live), slice_of(""));
    if (model->is_searched) {
        fill_rows(&view, model, r->language);
        fill_note(&view, model, r->language);
        fill_tabs(&view, model);
        fill_left_out(&view, &model->search, r->language);
    }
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

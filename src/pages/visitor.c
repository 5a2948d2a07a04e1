#include "pages/visitor.h"

#include "base/mem.h"
#include "base/text.h"
#include "pages/pages.h"

enum { STYLE_MAX = 1024 * 1024 };

void visitor_mount(struct visitor *visitor, struct live *live, const struct sidebar *sidebar)
{
    *visitor = (struct visitor){.live = live, .listing = mem_new(sizeof *visitor->listing)};
    LOCAL_BUF(token, TOKEN_MAX);
    token_add_csrf(&token, &page_host(live->host)->keys, live->session->csrf);
    visitor->csrf = mem_string(token.at, token.len);
    visitor->csrf_len = (uint16_t)token.len;
    name_ways(visitor->ways, session_name(live->session),
              slice_from(live->session->principal.login));
    if (sidebar->overview != NULL) reader_begin(live, sidebar->overview->number + 1);
    if (page_hint(live) == CHAT_NAME_INVALID) visitor->name_state = NAME_INVALID;
    if (page_hint(live) == CHAT_NAME_TAKEN) visitor->name_state = NAME_TAKEN;
}

void visitor_unmount(struct visitor *visitor)
{
    mem_free(visitor->listing->rooms);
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
        visitor->name_len = (uint16_t)name.len;
        visitor->name_state = NAME_GIVEN;
    } else {
        visitor->name_state = NAME_INVALID;
    }
}

static void add_style(struct buf *out, const struct visitor *visitor, struct slice counts,
                      struct slice more)
{
    static const struct slice own[] = {
        SLICE(" .who{color:var(--leaf)}"), SLICE(" .here>*{display:none}"),
        SLICE(" .here::before{content:\"you\"}"), SLICE(" .typing{display:none}"),
        SLICE(".re{--own:1;border-color:var(--leaf);background:var(--leaf-bg);color:var(--leaf)}")};
    const struct live *live = visitor->live;
    char nonce[PAGES_NONCE];
    pages_style_nonce(nonce, live->session);
    buf_add(out, slice_of("<style nonce=\""));
    buf_add_html(out, slice_from(live->get != NULL && live->get->style_nonce != NULL
                                     ? live->get->style_nonce
                                     : nonce));
    buf_add(out, slice_of("\">"));
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        buf_add_char(out, '.');
        side_add_mark(out, &live->session->principal.id);
        buf_add(out, own[i]);
    }
    for (size_t i = 0; i < NAME_WAYS; i++) {
        if (visitor->ways[i] == 0) continue;
        buf_add(out, slice_of(".body ."));
        name_add_class(out, visitor->ways[i]);
        buf_add(out, slice_of("{background:var(--leaf);color:var(--on-leaf)}"));
    }
    buf_add(out, counts);
    buf_add(out, more);
    buf_add(out, slice_of("</style>"));
}

void visitor_fill(struct visitor_view *view, const struct visitor *visitor,
                  const struct sidebar *sidebar, struct slice css)
{
    struct slice name = session_name(visitor->live->session);
    bool is_login = session_is_login(visitor->live->session->id);
    const struct principal *principal = &visitor->live->session->principal;
    *view = (struct visitor_view){
        .csrf = slice_make(visitor->csrf, visitor->csrf_len),
        .name = name,
        .name_given = visitor->name == NULL ? name : slice_make(visitor->name, visitor->name_len),
        .has_name = name.len > 0,
        .may_rename = name.len > 0 && principal->kind == PRINCIPAL_VISITOR,
        .is_login = is_login,
        .is_account = principal->kind == PRINCIPAL_ACCOUNT,
        .is_visitor = name.len > 0 && principal->kind != PRINCIPAL_ACCOUNT,
        .is_admin = principal->is_admin,
    };
    my_rooms_make(&view->mine, visitor->listing, visitor->live, sidebar);
    buf_init(&view->style_text, STYLE_MAX);
    add_style(&view->style_text, visitor, buf_slice(&view->mine.css), css);
    view->style.text = buf_slice(&view->style_text);
    if (visitor->name_state == NAME_GIVEN) view->trigger = slice_of("true");
    if (visitor->name_state == NAME_INVALID)
        view->name_hint = slice_from(chat_rejection_message(CHAT_NAME_INVALID));
    if (visitor->name_state == NAME_TAKEN)
        view->name_hint = slice_from(chat_rejection_message(CHAT_NAME_TAKEN));
}

void visitor_view_close(struct visitor_view *view)
{
    my_rooms_close(&view->mine);
    buf_close(&view->style_text);
}

void visitor_add_count(struct buf *title, const struct visitor *visitor)
{
    pages_add_unread(title, reader_title_count(visitor->live));
}

/* ---- a page whose model begins with a struct visitor ---- */

void visitor_page_mount(struct live *live, void *page)
{
    visitor_mount(page, live, side_shared_of(live));
}

void visitor_page_unmount(struct live *live, void *page)
{
    (void)live;
    visitor_unmount(page);
}

static void read_all(struct live_event *event)
{
    struct live *live = event->live;
    if (live->session->principal.name_len > 0) my_rooms_mark_read(live, side_shared_of(live));
}

const struct page_event visitor_page_events[] = {
    {"read_all", .handle = read_all},
    {0},
};

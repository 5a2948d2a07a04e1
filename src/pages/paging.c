#include "pages/paging.h"

#include "base/text.h"

static struct slice address_of(const struct page_route *route, const char *path, unsigned page,
                               struct arena *arena)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    buf_printf(&text, "%s?page=%u", path, page);
    if (route->words_len > 0) buf_add(&text, slice_of("&q="));
    text_escape_url(&text, route_words(route));
    return arena_keep(arena, buf_slice(&text));
}

struct paging paging_links(const struct page_route *route, const char *path, bool has_more,
                           struct arena *arena)
{
    unsigned page = route->pages_before + 1u;
    struct paging paging = {.has_links = page > 1 || has_more};
    if (page > 1) paging.previous = address_of(route, path, page - 1, arena);
    if (has_more) paging.next = address_of(route, path, page + 1, arena);
    return paging;
}

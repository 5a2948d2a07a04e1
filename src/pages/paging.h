/* A long list in pages: "?page=2". paging.heex renders the links between them. Pure. */
#pragma once
#include "base/arena.h"
#include "pages/route.h"

/* Rows after a page that its model keeps in view, in case some of the page's own rows go. */
enum { PAGING_SPARE_ROWS = 10 };

struct paging {
    struct slice previous, next; /* addresses; empty if there is no such page */
    bool has_links;
};

/* The place of the first row of this page in the whole list. */
static inline size_t paging_first(const struct page_route *route, size_t page_rows)
{
    return route->pages_before * page_rows;
}

/* The links keep the words of the route. */
struct paging paging_links(const struct page_route *route, const char *path, bool has_more,
                           struct arena *arena);

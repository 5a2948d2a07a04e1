#include "pages/sidebar/badges.h"

#include "pages/room/room_shared.h"
#include "pages/visitor.h"

struct style_page {
    struct visitor_view v;
};

#include "style.heex.h"

static void render_badges(struct render *r, const void *page, const void *shared)
{
    const struct room_shared *room = shared;
    const struct visitor *visitor = page;
    struct style_page view = {.v = {.style_nonce = slice_from(visitor->style_nonce),
                                    .own_rules_count = RENDER_UNCHANGED,
                                    .page_rules_count = RENDER_UNCHANGED}};
    my_rooms_make(&view.v.mine, visitor->listing, visitor->live, &room->sidebar, visitor->watched);
    style_render(r, &view, NULL);
    visitor_view_close(&view.v);
}

live_render_fn badges_part(const struct live *live)
{
    const struct page_host *host = page_host(live->host);
    const struct visitor *visitor = live->page;
    const struct my_summary *summary =
        host->summary == NULL ? NULL : host->summary(host->owner, live);
    bool has_same_rooms = summary == NULL || summary->list_version == visitor->listing->version;
    return has_same_rooms ? render_badges : NULL;
}

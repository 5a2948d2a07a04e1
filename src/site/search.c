/* The search page: GET /rooms?q=WORDS. */
#include "api/search.h"

#include "base/clock.h"
#include "chat/changes.h"
#include "pages/search.h"
#include "site/site_internal.h"

static void add_html(struct searching *searching, const struct event *message)
{
    const struct request_context *ctx = searching->ctx;
    const struct room_card *card = catalog_find(ctx->catalog, message->room);
    struct changes changes;
    struct buf room;
    if (!changes_read(&changes, message->changes)) return;
    buf_init(&room, HTTP_LINE_MAX);
    if (card != NULL && card_is_direct(card))
        card_add_title(&room, card, ctx->accounts, &ctx->caller.principal.id);
    else
        buf_add(&room, card == NULL ? message->room : card->name);
    results_add(&searching->body, &searching->search, message, changes_text(&changes, message),
                buf_slice(&room), clock_wall_ms());
    buf_close(&room);
}

static void respond_html(struct searching *searching)
{
    struct request_context *ctx = searching->ctx;
    results_end(&searching->body, buf_slice(&searching->words), searching->found, searching->next);
    site_respond(ctx->api->site, ctx, 200, "Search", buf_slice(&searching->body));
}

static void search(struct request_context *ctx, const struct http_request *request)
{
    struct errmsg errmsg;
    struct searching *searching = searching_new(ctx);
    const char *wrong = searching_read(searching, request, &errmsg);
    bool is_asked = searching->words.len > 0; /* otherwise somebody has only opened the page */
    searching->add_result = add_html;
    searching->respond = respond_html;
    searching->search.zone = site_zone(ctx->api->site, request);
    results_begin(&searching->body, buf_slice(&searching->words), is_asked ? wrong : NULL);
    if (wrong == NULL) {
        searching_run(searching);
        return;
    }
    buf_reset(&searching->words); /* nothing was searched */
    respond_html(searching);
    searching_free(searching);
}

void handle_rooms_page(struct request_context *ctx, const struct http_request *request,
                       const struct route_match *match)
{
    if (ctx->method == HTTP_METHOD_POST)
        handle_form(ctx, request, match);
    else if (!site_is_closed(ctx->api->site, ctx, request))
        search(ctx, request);
}

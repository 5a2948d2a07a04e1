/* Runs the search of a GET for the search page, so that it also works without JavaScript. The page
 * is pages/search.c. */
#include "api/search.h"

#include "node/worker/viewers.h"
#include "pages/pages.h"
#include "site/site_internal.h"

/* searching->body collects the numbers. */
static void add_number(struct searching *searching, const struct event *message)
{
    buf_append(&searching->body, &message->number, sizeof message->number);
}

static void respond_page(struct searching *searching)
{
    struct live_found *found = viewers_host(searching->ctx->thread->viewers)->found;
    *found = (struct live_found){.is_searched = true,
                                 .count = searching->body.len / sizeof *found->numbers,
                                 .next = searching->next};
    if (found->count > 0) memcpy(found->numbers, searching->body.at, searching->body.len);
    handle_page(searching->ctx, searching->request, NULL);
    /* If the page has to wait, it offers to search again. No other page may get this result. */
    *found = (struct live_found){.is_searched = false};
}

static bool start_search(struct request_context *ctx, const struct http_request *request,
                         const struct live_route *address)
{
    struct searching *searching = searching_new(ctx);
    if (search_parse(&searching->search, live_route_words(address), NULL) != 0) {
        searching_free(searching);
        return false; /* the page shows the reason */
    }
    searching->search.zone = site_zone(ctx->api->site, request);
    searching->request = http_request_copy(request);
    searching->add_result = add_number;
    searching->respond = respond_page;
    searching_start(searching, address->before, LIVE_FOUND_MAX, FIND_WAIT_MS);
    return true;
}

void handle_named_page(struct request_context *ctx, const struct http_request *request,
                       const struct route_match *match)
{
    struct site *site = ctx->api->site;
    struct live_route address;
    buf_reset(&site->text);
    bool searches = pages_find(request->target, &address, &site->text) == LIVE_FOUND &&
                    live_route_searches(&address);
    if (searches && site_is_closed(site, ctx, request)) return;
    if (!searches || !start_search(ctx, request, &address)) handle_page(ctx, request, match);
}

void handle_rooms_page(struct request_context *ctx, const struct http_request *request,
                       const struct route_match *match)
{
    if (ctx->method == HTTP_METHOD_POST)
        handle_form(ctx, request, match);
    else
        handle_named_page(ctx, request, match);
}

/* The web app manifest, with which browsers install the chat. It is not a built-in file, because it
 * has the team's name. */
#include "base/json.h"
#include "chat/accounts/account_rules.h"
#include "node/worker/web_thread.h"
#include "site/site_internal.h"
#include "web/assets.h"

static void add_icon(struct buf *out, const char *name, int pixels, const char *purpose)
{
    json_add_key(out, NULL);
    buf_add(out, slice_of("{\"src\":\""));
    assets_add_url(out, name);
    buf_printf(out, "\",\"sizes\":\"%dx%d\",\"type\":\"image/png\",\"purpose\":\"%s\"}", pixels,
               pixels, purpose);
}

void site_respond_manifest(struct request_context *ctx)
{
    struct buf *out = context_begin_json(ctx);
    json_add_text(out, "name", accounts_team(ctx->accounts, ctx->thread->config->ui.title));
    buf_add(out, slice_of(",\"id\":\"/\",\"start_url\":\"/\",\"scope\":\"/\","
                          "\"display\":\"standalone\",\"theme_color\":\"#f5f2ea\","
                          "\"background_color\":\"#fdfcf9\",\"icons\":["));
    add_icon(out, "icon-192.png", 192, "any");
    add_icon(out, "icon-512.png", 512, "any");
    add_icon(out, "maskable-512.png", 512, "maskable");
    buf_add(out, slice_of("]}"));
    /* Browsers may request it for each page. */
    struct slice headers = slice_of("Cache-Control: private, max-age=3600\r\n"
                                    "X-Content-Type-Options: nosniff\r\n");
    context_respond(ctx, &(struct http_response){.status = 200,
                                                 .type = slice_of("application/manifest+json"),
                                                 .headers = headers,
                                                 .body = buf_slice(out)});
}

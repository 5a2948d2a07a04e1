/* Shared by the files of the website. Only they include this header.
 *
 *   site.c     the pages
 *   forms.c    the forms, for browsers without JavaScript
 *   search.c   the search page
 *   upgrade.c  the upgrade to a WebSocket
 */
#pragma once
#include "api/access.h"
#include "auth/proxy_login.h"
#include "site/site.h"

struct site {
    struct api *api;
    struct web_thread *thread;
    struct buf nodes; /* URLs of the members, for the page and its Content-Security-Policy */
    struct buf html, title, page, text, headers; /* reused; valid within one call */
};

/* Do browsers reach this node with TLS? */
bool site_is_secure(const struct site *site);
/* Adds this browser's cookie to site->headers. */
void site_add_cookie(struct site *site, const struct cookie *cookie);
/* Does the name belong to a bot? */
bool site_is_bot_name(const struct site *site, struct slice name);

/* Shared by the files of the website. Only they include this header.
 *
 *   site.c     the pages
 *   forms.c    the forms, for browsers without JavaScript
 *   upgrade.c  the upgrade to a WebSocket
 */
#pragma once
#include "api/access.h"
#include "api/api.h"
#include "api/proxy_login.h"
#include "api/site.h"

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
/* Does the name belong to a program? */
bool site_is_bot_name(const struct site *site, struct slice name);

/* Finds out who sends the request. If the login is invalid, responds and returns false. */
bool site_identify(struct site *site, struct request_context *ctx,
                   const struct http_request *request, struct cookie *cookie);
/* Answers that the login does not allow this. */
void site_reject_login(struct site *site, struct request_context *ctx, int status,
                       const char *error_message);

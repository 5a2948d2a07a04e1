/* The cookie that carries a browser's session (chat/accounts/token.h) from one page load to the
 * next.
 *
 * The cookie is called "livetea". Browsers send a host's cookies to all its ports, so two clusters
 * on one host name see each other's. If the browser has a "livetea" cookie of another cluster, this
 * one keeps it and uses a second name: "livetea-" and twelve hex digits derived from its secret.
 *
 * Over HTTPS, these names begin with "__Host-". A sibling host can set a cookie without that
 * prefix, so such a cookie is ignored.
 *
 * A cookie is valid for a year after the browser got its first one. A new user name or a new secret
 * changes the cookie but not that date, so a stolen cookie cannot renew itself.
 */
#pragma once
#include "chat/accounts/token.h"
#include "web/http.h"

#define COOKIE_HOST_PREFIX "__Host-"

struct cookie {
    struct session session;
    struct sender_id visitor; /* of the cookie, also if `session` is that of a login */
    int64_t born_s;           /* when the browser got its first cookie; wall clock */
    int64_t left_s;           /* time until the cookie expires */
    bool needs_cookie; /* the browser has no valid cookie, or one signed with the older secret */
    bool is_apart;     /* the cookie has the second name */
    bool is_secure;    /* it is for HTTPS, and its name has the prefix */
};

/* Reads the request's cookie. A browser without a valid one gets a new session. */
void cookie_read(struct cookie *cookie, const struct token_keys *keys,
                 const struct http_request *request, bool is_secure, int64_t now_s);
/* Starts over with a new visitor's session. */
void cookie_renew(struct cookie *cookie, int64_t now_s);
/* Appends a Set-Cookie line. */
void cookie_add(struct buf *headers, const struct token_keys *keys, const struct cookie *cookie);
/* Appends Set-Cookie lines that remove this cluster's cookies, under each of their names. */
void cookie_forget(struct buf *headers, const struct token_keys *keys, const struct cookie *cookie);

/* ---- a second cookie shows that a browser has signed in under a login before: guesses.h ---- */

#define COOKIE_KNOWN "livetea-known"

void cookie_add_known(struct buf *headers, const struct token_keys *keys, struct slice login,
                      bool is_secure);
bool cookie_is_known(const struct token_keys *keys, struct slice value, struct slice login);

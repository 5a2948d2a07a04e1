/* The names of this node, and the web pages that may use it.
 *
 * Browsers send the host that they connect to as Host, and the page that sends a request as Origin.
 * If both agree, the page usually came from this node. DNS rebinding breaks that: a stranger's page
 * can make its own host name resolve to this node, and both headers then contain that name. So we
 * accept only hosts that no stranger's DNS server can answer for (origins_have_host).
 *
 * Programs may use any host name, since nobody rebinds DNS for them. We tell them from browsers by
 * headers that a page's script cannot remove:
 *   - Browsers always send Accept-Language; a script can only change its value.
 *   - Chromium omits it if the user has removed all languages. Then scripts cannot change its
 *     User-Agent, which contains "Gecko", like that of every browser.
 *   - Node's fetch sends Accept-Language too, but Sec-Fetch-Mode without Sec-Fetch-Site. Browsers
 *     never do that, and scripts cannot set headers that begin with Sec-.
 *
 * No I/O. Each web thread has its own copy.
 */
#pragma once
#include "base/limits.h"
#include "base/slice.h"
#include "web/http.h"

struct sockaddr;

enum {
    ORIGINS_MAX = 8 * MEMBERS_MAX, /* two URLs for each member, and room for removed ones */
    MACHINE_NAME_MAX = 255,
    DOMAINS_MAX = 1023
};

struct origins {
    /* [http] public_url and allowed_origins (separated by blanks). Borrowed. */
    const char *public_url, *allowed;
    const char *address;                /* [cluster] advertise. Borrowed. */
    char machine[MACHINE_NAME_MAX + 1]; /* this machine's host name */
    char domains[DOMAINS_MAX + 1];      /* its search domains, each with a blank after it */
    /* URLs of members, including removed ones: a page may outlive the membership of the
     * node that served it, and keeps its Origin when it moves to another node. New URLs
     * replace the oldest. */
    char urls[ORIGINS_MAX][URL_MAX + 1];
    size_t count; /* URLs ever added; the newest is at (count - 1) % ORIGINS_MAX */
};

/* A request's headers. */
struct origin_request {
    struct slice origin, host;
    bool is_tls; /* the browser uses https */
};

/* Is `origin` the origin of `url` ("https://tea.example/...")? Compares scheme, host and
 * port, and adds default ports. False for an empty origin and "null". 127.0.0.1, localhost
 * and [::1] are equal. */
bool origin_is_of(struct slice origin, struct slice url);

/* Does `url` have the host of `place`, another URL or an address such as "10.0.0.11:7000"? */
bool origin_has_host_of(struct slice url, struct slice place);

/* Is `host`, from a Host header, this IP address? False for loopback addresses. */
bool origin_host_is_address(struct slice host, const struct sockaddr *address);

/* Makes a member's URL for browsers that cannot resolve its name, from its `http` URL and the host
 * of its cluster address. "http://tea-1:4000" and "10.0.0.11:7000" give "http://10.0.0.11:4000".
 * False for loopback addresses, and for https, since the certificate would not match. */
bool origin_by_address(char out[URL_MAX + 1], const char *http, const char *address);

/* Returns "localhost" or "127.0.0.1" if `host`, from a Host header, is that one. Else NULL. */
const char *origin_local_name(struct slice host);

/* Makes a member's URL for a page at `name`, a result of origin_local_name: "http://127.0.0.1:4001"
 * and "localhost" give "http://localhost:4001". False if `name` is NULL, for a member at any other
 * host, and for https. */
bool origin_by_local_name(char out[URL_MAX + 1], const char *http, const char *name);

/* Adds a member's URL and its URL by address. `http` is empty for a member that has been away since
 * this node started. Its pages need this node all the more, so it is taken to have our port. */
void origins_keep(struct origins *origins, const char *http, const char *address);

/* Is `host`, from a Host header, a name or address of this node? True for
 *   - each IP address: a browser that sends one has connected to it, without DNS
 *   - names without a dot, such as localhost or tea-1
 *   - this machine's host name, also with .local or a search domain of this machine
 *   - the hosts of public_url, of allowed_origins, of the members and of [cluster] advertise */
bool origins_have_host(const struct origins *origins, struct slice host);

/* False if a browser may have sent this request, and to a host that is not ours. */
bool origins_accept(const struct origins *origins, const struct http_request *request);

/* Is this Origin one of the members' URLs, also with its host name cut at the first dot? */
bool origins_have_member(const struct origins *origins, struct slice origin);

/* May a page with this Origin use this node? True for
 *   - public_url, allowed_origins and the members' URLs, also with their host names cut at the
 *     first dot
 *   - a page of this node itself, under a host that origins_have_host accepts */
bool origins_allow(const struct origins *origins, const struct origin_request *request);

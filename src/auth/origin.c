#include "auth/origin.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#include "base/ip.h"

struct place {
    struct slice scheme, host, port;
};

/* Splits "host", "host:port", "[::1]" or "[::1]:port", the part after the scheme. */
static bool split_authority(struct slice authority, struct place *place)
{
    size_t host_len = slice_find(authority, ':');
    if (authority.len > 0 && authority.at[0] == '[') {
        host_len = slice_find(authority, ']') + 1;
        if (host_len > authority.len) return false;
    }
    place->host = slice_first(authority, host_len);
    place->port = slice_skip(authority, host_len + 1);
    if (host_len < authority.len && authority.at[host_len] != ':') return false;
    if (place->port.len == 0)
        place->port = slice_is(place->scheme, "https") ? slice_of("443") : slice_of("80");
    return place->host.len > 0;
}

/* Splits "http://host:port/...". False for anything else. */
static bool split(struct slice url, struct place *place)
{
    size_t colon = slice_find(url, ':');
    struct slice rest = slice_skip(url, colon);
    if (!slice_take(&rest, "://")) return false;
    place->scheme = slice_first(url, colon);
    return split_authority(slice_cut(&rest, '/'), place);
}

static bool equal_any_case(struct slice a, struct slice b)
{
    return a.len == b.len && (a.len == 0 || strncasecmp(a.at, b.at, a.len) == 0);
}

static bool is_loopback(struct slice host)
{
    return slice_is(host, "127.0.0.1") || slice_is(host, "[::1]") ||
           equal_any_case(host, slice_of("localhost"));
}

static bool has_dot(struct slice host)
{
    return slice_find(host, '.') < host.len;
}

static struct slice without_brackets(struct slice host)
{
    bool has_some = host.len > 2 && host.at[0] == '[' && host.at[host.len - 1] == ']';
    return has_some ? slice_make(host.at + 1, host.len - 2) : host;
}

/* Is `host` an IP address as browsers write it: 192.0.2.1 or [2001:db8::1]? */
static bool is_ip(struct slice host)
{
    char text[INET6_ADDRSTRLEN];
    unsigned char bytes[16];
    size_t len = host.len;
    host = without_brackets(host);
    bool is_v6 = host.len < len;
    if (host.len == 0 || host.len >= sizeof text) return false;
    memcpy(text, host.at, host.len);
    text[host.len] = '\0';
    return inet_pton(is_v6 ? AF_INET6 : AF_INET, text, bytes) == 1;
}

static bool is_same_place(const struct place *a, const struct place *b)
{
    if (!equal_any_case(a->scheme, b->scheme) || !slice_equal(a->port, b->port)) return false;
    return equal_any_case(a->host, b->host) || (is_loopback(a->host) && is_loopback(b->host));
}

bool origin_is_of(struct slice origin, struct slice url)
{
    struct place a, b;
    return split(origin, &a) && split(url, &b) && is_same_place(&a, &b);
}

bool origin_has_host_of(struct slice url, struct slice place)
{
    struct place a, b = {.scheme = slice_of("http")};
    return split(url, &a) && (split(place, &b) || split_authority(place, &b)) &&
           equal_any_case(a.host, b.host);
}

bool origin_host_is_address(struct slice host, const struct sockaddr *address)
{
    struct place asked = {.scheme = slice_of("http")};
    if (!split_authority(host, &asked) || !is_ip(asked.host) || is_loopback(asked.host))
        return false;
    return ip_is_among(address, without_brackets(asked.host));
}

bool origin_by_address(char out[URL_MAX + 1], const char *http, const char *address)
{
    struct place url, member = {.scheme = slice_of("http")};
    if (!split(slice_from(http), &url) || !slice_is(url.scheme, "http")) return false;
    if (!split_authority(slice_from(address), &member) || is_loopback(member.host)) return false;
    int len = snprintf(out, URL_MAX + 1, "http://%.*s:%.*s", (int)member.host.len, member.host.at,
                       (int)url.port.len, url.port.at);
    return len > 0 && len <= URL_MAX;
}

const char *origin_local_name(struct slice host)
{
    struct slice name = slice_cut(&host, ':');
    if (slice_is(name, "localhost")) return "localhost";
    return slice_is(name, "127.0.0.1") ? "127.0.0.1" : NULL;
}

bool origin_by_local_name(char out[URL_MAX + 1], const char *http, const char *name)
{
    struct slice rest = slice_from(http);
    if (name == NULL || !slice_take(&rest, "http://") || origin_local_name(rest) == NULL)
        return false;
    rest = slice_skip(rest, slice_find(rest, ':'));
    int len = snprintf(out, URL_MAX + 1, "http://%s%.*s", name, (int)rest.len, rest.at);
    return len > 0 && len <= URL_MAX;
}

static size_t kept(const struct origins *origins)
{
    return origins->count < ORIGINS_MAX ? origins->count : ORIGINS_MAX;
}

static void keep(struct origins *origins, const char *url)
{
    for (size_t i = 0; i < kept(origins); i++)
        if (strcmp(origins->urls[i], url) == 0) return;
    if (url[0] == '\0') return;
    char *place = origins->urls[origins->count++ % ORIGINS_MAX];
    snprintf(place, sizeof origins->urls[0], "%s", url);
}

void origins_keep(struct origins *origins, const char *http, const char *address)
{
    char by_address[URL_MAX + 1];
    keep(origins, http);
    if (http[0] == '\0') http = origins->public_url;
    if (origin_by_address(by_address, http, address)) keep(origins, by_address);
}

/* Calls `test` with public_url, each allowed origin and each member's URL, until
 * it returns true. */
static bool any_url(const struct origins *origins,
                    bool (*test)(const struct place *asked, const struct place *url),
                    const struct place *asked)
{
    struct place url;
    struct slice allowed = slice_from(origins->allowed);
    if (split(slice_from(origins->public_url), &url) && test(asked, &url)) return true;
    while (allowed.len > 0)
        if (split(slice_cut(&allowed, ' '), &url) && test(asked, &url)) return true;
    for (size_t i = 0; i < kept(origins); i++)
        if (split(slice_from(origins->urls[i]), &url) && test(asked, &url)) return true;
    return false;
}

static bool is_same_host(const struct place *asked, const struct place *url)
{
    return equal_any_case(asked->host, url->host);
}

/* True for "http://tea-1:4000" and "http://tea-1.lan:4000". */
static bool is_short_for(const struct place *asked, const struct place *url)
{
    struct slice label = slice_first(url->host, slice_find(url->host, '.'));
    return !is_ip(url->host) && equal_any_case(asked->host, label) &&
           slice_equal(asked->port, url->port) && equal_any_case(asked->scheme, url->scheme);
}

/* True for "tea-1.lan", "tea-1.local" and "tea-1.office.example" on the machine tea-1.lan with the
 * search domain office.example. */
static bool is_machine(const struct origins *origins, struct slice host)
{
    struct slice name = slice_from(origins->machine), domains = slice_from(origins->domains);
    struct slice label = slice_first(name, slice_find(name, '.'));
    if (name.len == 0) return false;
    if (equal_any_case(host, name)) return true;
    if (!equal_any_case(slice_first(host, slice_find(host, '.')), label)) return false;
    struct slice domain = slice_skip(host, label.len + 1);
    bool is_ours = equal_any_case(domain, slice_of("local"));
    while (domains.len > 0 && !is_ours)
        is_ours = equal_any_case(domain, slice_cut(&domains, ' '));
    return is_ours;
}

static bool is_advertised(const struct origins *origins, struct slice host)
{
    struct place own = {.scheme = slice_of("http")};
    return split_authority(slice_from(origins->address), &own) && equal_any_case(host, own.host);
}

bool origins_have_host(const struct origins *origins, struct slice host)
{
    struct place asked = {.scheme = slice_of("http")};
    if (!split_authority(host, &asked)) return false;
    if (is_ip(asked.host)) return true;
    if (asked.host.at[0] == '[') return false;
    if (asked.host.len > 1 && asked.host.at[asked.host.len - 1] == '.') asked.host.len--;
    return !has_dot(asked.host) || is_machine(origins, asked.host) ||
           is_advertised(origins, asked.host) || any_url(origins, is_same_host, &asked);
}

static bool may_be_browser(const struct http_request *request)
{
    struct slice agent = http_header_get(request, "User-Agent");
    if (request->host.len == 0) return false;
    if (http_header_is_there(request, "Sec-Fetch-Mode") &&
        !http_header_is_there(request, "Sec-Fetch-Site"))
        return false;
    return http_header_is_there(request, "Accept-Language") || slice_contains(agent, "Gecko");
}

bool origins_accept(const struct origins *origins, const struct http_request *request)
{
    return !may_be_browser(request) || origins_have_host(origins, request->host);
}

bool origins_have_member(const struct origins *origins, struct slice origin)
{
    struct place page, url;
    if (!split(origin, &page)) return false;
    for (size_t i = 0; i < kept(origins); i++) {
        if (!split(slice_from(origins->urls[i]), &url)) continue;
        if (is_same_place(&page, &url) || is_short_for(&page, &url)) return true;
    }
    return false;
}

bool origins_allow(const struct origins *origins, const struct origin_request *request)
{
    struct place page;
    struct place here = {.scheme = request->is_tls ? slice_of("https") : slice_of("http")};
    if (!split(request->origin, &page)) return false;
    if (any_url(origins, is_same_place, &page) || any_url(origins, is_short_for, &page))
        return true;
    return split_authority(request->host, &here) && is_same_place(&page, &here) &&
           origins_have_host(origins, request->host);
}

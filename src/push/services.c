#include "push/services.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#include "base/ip.h"
#include "base/limits.h"

static bool has_only(struct slice text, const char *others)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.at[i];
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (!is_plain && (c == '\0' || strchr(others, c) == NULL)) return false;
    }
    return text.len > 0;
}

static bool is_host_name(struct slice name)
{
    return has_only(name, ".-") && name.at[0] != '.' && name.at[name.len - 1] != '.';
}

/* The length of "https://" or "http://" at the beginning, or 0. */
static size_t scheme_len(struct slice url)
{
    if (slice_starts(url, slice_of("https://"))) return strlen("https://");
    return slice_starts(url, slice_of("http://")) ? strlen("http://") : 0;
}

bool push_is_origin(struct slice text)
{
    size_t len = scheme_len(text);
    return len > 0 && text.len <= URL_MAX && has_only(slice_skip(text, len), ".-_:[]");
}

static bool ends_with(struct slice text, struct slice end)
{
    return text.len >= end.len && strncasecmp(text.at + text.len - end.len, end.at, end.len) == 0;
}

static bool matches(struct slice entry, struct slice origin)
{
    struct slice host = slice_skip(origin, strlen("https://"));
    if (scheme_len(entry) > 0) return slice_equal(entry, origin);
    if (!slice_starts(origin, slice_of("https://")) || !is_host_name(host)) return false;
    return slice_starts(entry, slice_of("*.")) ? ends_with(host, slice_skip(entry, 1))
                                               : slice_equal(host, entry);
}

bool push_service_find(struct push_service *service, struct slice hosts, struct slice endpoint)
{
    size_t len = scheme_len(endpoint);
    struct slice origin = slice_first(endpoint, len + slice_find(slice_skip(endpoint, len), '/'));
    if (endpoint.len > PUSH_ENDPOINT_MAX || origin.len == endpoint.len || !push_is_origin(origin) ||
        slice_is(hosts, "none"))
        return false;
    for (size_t i = origin.len; i < endpoint.len; i++) {
        char c = endpoint.at[i];
        if (c <= ' ' || c > '~' || c == '#' || c == '\\') return false;
    }
    for (size_t place = 0; hosts.len > 0 && place < PUSH_SERVICES_MAX; place++) {
        struct slice entry = slice_cut(&hosts, ' ');
        *service = (struct push_service){place, origin, .is_public_only = scheme_len(entry) == 0};
        if (matches(entry, origin)) return true;
    }
    return false;
}

const char *push_hosts_problem(struct slice hosts)
{
    for (size_t count = 1; hosts.len > 0; count++) {
        struct slice entry = slice_cut(&hosts, ' ');
        struct slice name = slice_skip(entry, slice_starts(entry, slice_of("*.")) ? 2 : 0);
        if (count > PUSH_SERVICES_MAX) return "may have at most 16 entries";
        if (entry.len > PUSH_SERVICE_NAME_MAX || !(is_host_name(name) || push_is_origin(entry)))
            return "must be none, or a list in lower case such as fcm.googleapis.com, "
                   "*.push.apple.com, https://push.example.lan:8443";
    }
    return NULL;
}

static const char not_public[] =
    "must have a public domain name, or Apple's push service refuses all pushes";

/* Returns an empty slice if the contact is neither a mailto: nor an https: URL. */
static struct slice contact_host(struct slice contact)
{
    if (slice_take(&contact, "mailto:"))
        contact = slice_skip(contact, slice_find(contact, '@') + 1);
    else if (!slice_take(&contact, "https://"))
        return slice_of("");
    contact = slice_first(contact, slice_find(contact, '/'));
    return slice_first(contact, slice_find(contact, ':'));
}

static bool is_local(struct slice host)
{
    return slice_find(host, '.') == host.len || slice_starts(host, slice_of("127.")) ||
           ends_with(host, slice_of(".localhost")) || ends_with(host, slice_of(".local"));
}

const char *push_contact_problem(struct slice contact)
{
    struct slice host = contact_host(contact);
    if (host.len == 0 || slice_find(contact, ' ') < contact.len)
        return "must be like mailto:admin@example.com or https://example.com";
    return is_local(host) ? not_public : NULL;
}

const char *push_contact_warning(struct slice contact)
{
    static const char *const ends[] = {".invalid", ".internal", ".home.arpa"};
    struct slice host = contact_host(contact);
    struct sockaddr_in address = {.sin_family = AF_INET};
    char text[INET_ADDRSTRLEN + 1];
    if (host.len == 0) return NULL;
    if (ends_with(host, slice_of("."))) host.len--;
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++)
        if (ends_with(host, slice_from(ends[i]))) return not_public;
    snprintf(text, sizeof text, "%.*s", (int)host.len, host.at);
    if (inet_pton(AF_INET, text, &address.sin_addr) == 1)
        return ip_is_public((const struct sockaddr *)&address) ? NULL : not_public;
    return is_local(host) ? not_public : NULL;
}

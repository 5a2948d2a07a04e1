#include "web/ip_counts.h"

#include <stdio.h>

#include <uv.h>

#include "base/ip.h"
#include "base/mem.h"

/* "host", "host:port", "[host]", "[host]:port"; an IPv6 address without brackets has no port. */
static bool split_port(struct slice text, struct slice *host)
{
    struct slice rest = text;
    uint64_t port = 0;

    if (text.len > 0 && text.at[0] == '[') {
        rest = slice_skip(text, 1);
        if (slice_find(rest, ']') == rest.len) return false;
        *host = slice_cut(&rest, ']');
        if (slice_find(*host, ':') == host->len) return false;
        if (rest.len == 0) return true;
        if (rest.at[0] != ':') return false;
        rest = slice_skip(rest, 1);
    } else {
        *host = slice_cut(&rest, ':');
        if (host->len == text.len) return true;
        if (slice_find(rest, ':') < rest.len) {
            *host = text;
            return true;
        }
    }
    return slice_to_u64(rest, &port) && port <= UINT16_MAX;
}

/* Copies the host, without port and zone, into `name`, which is filled with zeros. */
static bool take_host(struct slice text, char name[ADDRESS_TEXT_MAX + 1])
{
    struct slice host = {NULL, 0};
    if (!split_port(text, &host)) return false;
    host = slice_cut(&host, '%');
    if (host.len == 0 || host.len > ADDRESS_TEXT_MAX) return false;
    memcpy(name, host.at, host.len);
    return strlen(name) == host.len;
}

bool address_is_among(struct slice text, struct slice list)
{
    char name[ADDRESS_TEXT_MAX + 1] = "";
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    if (list.len == 0 || !take_host(text, name)) return false;
    if (uv_ip4_addr(name, 0, &v4) == 0) return ip_is_among((struct sockaddr *)&v4, list);
    return uv_ip6_addr(name, 0, &v6) == 0 && ip_is_among((struct sockaddr *)&v6, list);
}

struct slice address_counted(struct slice text, char room[ADDRESS_TEXT_MAX + 1])
{
    const struct slice none = {NULL, 0};
    char name[ADDRESS_TEXT_MAX + 1] = "";
    uint8_t bytes[IP_BYTES] = {0};

    if (!take_host(text, name)) return none;
    const uint8_t *v4 = bytes;
    if (uv_inet_pton(AF_INET, name, bytes) != 0) {
        if (uv_inet_pton(AF_INET6, name, bytes) != 0) return none;
        v4 = ip_v4_inside(bytes);
    }
    if (v4 != NULL) {
        (void)uv_inet_ntop(AF_INET, v4, room, ADDRESS_TEXT_MAX + 1);
        return slice_from(room);
    }
    memset(bytes + 8, 0, 8);
    (void)uv_inet_ntop(AF_INET6, bytes, name, sizeof name);
    (void)snprintf(room, ADDRESS_TEXT_MAX + 1, "%.*s/64", ADDRESS_TEXT_MAX - 3, name);
    return slice_from(room);
}

struct address *ip_counts_enter(struct ip_counts *addresses, struct slice text)
{
    struct address *address = NULL;

    /* A client that left before we accepted it has no address. memcmp must not get NULL. */
    text = text.len == 0 ? slice_of("") : slice_first(text, ADDRESS_TEXT_MAX);
    unsigned len = (unsigned)text.len;
    HASH_FIND(hh, addresses->by_text, text.at, len, address);
    if (address == NULL) {
        address = mem_new(sizeof *address);
        address->len = len;
        if (len > 0) memcpy(address->text, text.at, len);
        HASH_ADD(hh, addresses->by_text, text, len, address);
    }
    address->connections++;
    return address;
}

void ip_counts_leave(struct ip_counts *addresses, struct address *address)
{
    if (address == NULL || --address->connections > 0) return;
    HASH_DEL(addresses->by_text, address);
    mem_free(address);
}

struct slice address_text(const struct address *address)
{
    return slice_make(address->text, address->len);
}

uint32_t address_connections(const struct address *address)
{
    return address->connections - address->exempt;
}

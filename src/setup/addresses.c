#include "setup/addresses.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

#include "base/ip.h"
#include "cluster/net/dial_error.h"

static void write_text(char out[IP_TEXT_SIZE], const struct sockaddr *address)
{
    char text[INET6_ADDRSTRLEN] = "";
    bool is_v6 = address->sa_family == AF_INET6;
    socklen_t len = is_v6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    (void)getnameinfo(address, len, text, sizeof text, NULL, 0, NI_NUMERICHOST);
    snprintf(out, IP_TEXT_SIZE, "%s%s%s", is_v6 ? "[" : "", text, is_v6 ? "]" : "");
}

/* Connecting a UDP socket chooses a route, and sends nothing. */
static bool find_source(struct sockaddr_storage *source, const struct addrinfo *to)
{
    socklen_t len = sizeof *source;
    int fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_found = fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
                    getsockname(fd, (struct sockaddr *)source, &len) == 0;
    if (fd >= 0) close(fd);
    return is_found;
}

static const char *find(struct host_addresses *addresses, struct slice host, const char *end)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct addrinfo *found;
    char name[ADDRESS_MAX + 2];
    int best = 0;
    if (slice_starts(host, slice_of("["))) host = slice_first(slice_skip(host, 1), host.len - 2);
    snprintf(name, sizeof name, "%.*s%s", (int)host.len, host.at, end);
    *addresses = (struct host_addresses){.count = 0};
    int rv = getaddrinfo(name, "80", &hints, &found);
    if (rv != 0) return gai_strerror(rv);
    for (const struct addrinfo *one = found; one != NULL && addresses->count < HOST_ADDRESSES_MAX;
         one = one->ai_next) {
        struct sockaddr_storage storage = {0};
        const struct sockaddr *source = (const struct sockaddr *)&storage;
        bool has_route = find_source(&storage, one);
        bool is_own = ip_is_loopback(one->ai_addr) || (has_route && ip_equal(source, one->ai_addr));
        write_text(addresses->all[addresses->count].text, one->ai_addr);
        addresses->all[addresses->count++].is_own = is_own;
        /* Prefer IPv4, because later machines may have no IPv6. */
        int rank = !has_route ? 0 : 1 + 2 * is_own + (one->ai_family == AF_INET);
        if (rank <= best) continue;
        best = rank;
        write_text(addresses->source, source);
    }
    freeaddrinfo(found);
    return NULL;
}

/* Debian's /etc/hosts gives the machine's own name a loopback address. With a final dot, the name
 * does not match there, and DNS answers. */
const char *addresses_find(struct host_addresses *addresses, struct slice host)
{
    struct host_addresses in_dns;
    const char *problem = find(addresses, host, "");
    bool is_hidden = problem == NULL && addresses_are_local(addresses) &&
                     isalpha((unsigned char)host.at[host.len - 1]);
    if (is_hidden && find(&in_dns, host, ".") == NULL) *addresses = in_dns;
    return problem;
}

bool addresses_are_local(const struct host_addresses *addresses)
{
    return dial_error_is_loopback(addresses->source);
}

bool addresses_any_own(char out[IP_TEXT_SIZE])
{
    struct ifaddrs *all;
    out[0] = '\0';
    if (getifaddrs(&all) != 0) return false;
    for (const struct ifaddrs *one = all; one != NULL && out[0] == '\0'; one = one->ifa_next) {
        bool is_up = (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP;
        if (is_up && one->ifa_addr != NULL && one->ifa_addr->sa_family == AF_INET)
            write_text(out, one->ifa_addr);
    }
    freeifaddrs(all);
    return out[0] != '\0';
}

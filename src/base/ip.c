#include "base/ip.h"

#include <arpa/inet.h>
#include <netinet/in.h>

enum { IP_BITS = 128, V4_BITS = 32 };

struct range {
    uint8_t bytes[IP_BYTES];
    uint64_t bits; /* leading bits that must match */
};

static const uint8_t v4_prefix[IP_BYTES - IP_V4_BYTES] = {[10] = 0xff, [11] = 0xff};
static const uint8_t translated_prefix[IP_BYTES - IP_V4_BYTES] = {0x00, 0x64, 0xff, 0x9b};

const uint8_t *ip_v4_inside(const uint8_t bytes[IP_BYTES])
{
    bool is_v4 = memcmp(bytes, v4_prefix, sizeof v4_prefix) == 0 ||
                 memcmp(bytes, translated_prefix, sizeof translated_prefix) == 0;
    return is_v4 ? bytes + sizeof v4_prefix : NULL;
}

static void put_v4(uint8_t bytes[IP_BYTES], const void *address)
{
    memcpy(bytes, v4_prefix, sizeof v4_prefix);
    memcpy(bytes + sizeof v4_prefix, address, IP_V4_BYTES);
}

/* False for other families. */
static bool bytes_of(const struct sockaddr *address, uint8_t bytes[IP_BYTES])
{
    const void *whole = address;
    if (address->sa_family == AF_INET6)
        memcpy(bytes, &((const struct sockaddr_in6 *)whole)->sin6_addr, IP_BYTES);
    else if (address->sa_family == AF_INET)
        put_v4(bytes, &((const struct sockaddr_in *)whole)->sin_addr);
    else
        return false;
    return true;
}

bool ip_is_loopback(const struct sockaddr *address)
{
    static const uint8_t loopback[IP_BYTES] = {[IP_BYTES - 1] = 1};
    uint8_t bytes[IP_BYTES];
    if (!bytes_of(address, bytes)) return false;
    bool is_v4 = memcmp(bytes, v4_prefix, sizeof v4_prefix) == 0;
    return memcmp(bytes, loopback, IP_BYTES) == 0 || (is_v4 && bytes[sizeof v4_prefix] == 127);
}

bool ip_equal(const struct sockaddr *a, const struct sockaddr *b)
{
    uint8_t one[IP_BYTES], other[IP_BYTES];
    return bytes_of(a, one) && bytes_of(b, other) && memcmp(one, other, IP_BYTES) == 0;
}

static bool parse_range(struct range *range, struct slice text)
{
    char name[INET6_ADDRSTRLEN] = "";
    struct in_addr v4;
    struct slice bits = text, host = slice_cut(&bits, '/');
    if (host.len == 0 || host.len >= sizeof name) return false;
    memcpy(name, host.at, host.len);
    bool is_v4 = inet_pton(AF_INET, name, &v4) == 1;
    if (is_v4)
        put_v4(range->bytes, &v4);
    else if (inet_pton(AF_INET6, name, range->bytes) != 1)
        return false;
    uint64_t most = is_v4 ? V4_BITS : IP_BITS;
    range->bits = most;
    if (host.len < text.len && (!slice_to_u64(bits, &range->bits) || range->bits > most))
        return false;
    range->bits += IP_BITS - most;
    return true;
}

bool ip_is_range(struct slice text)
{
    struct range range;
    return parse_range(&range, text);
}

static bool is_within(const uint8_t bytes[IP_BYTES], const struct range *range)
{
    size_t whole = range->bits / 8;
    unsigned mask = 0xff00u >> range->bits % 8 & 0xff;
    if (memcmp(bytes, range->bytes, whole) != 0) return false;
    return whole == IP_BYTES || ((bytes[whole] ^ range->bytes[whole]) & mask) == 0;
}

bool ip_is_among(const struct sockaddr *address, struct slice list)
{
    uint8_t bytes[IP_BYTES], plain[IP_BYTES];
    struct range range;
    if (!bytes_of(address, bytes)) return false;
    const uint8_t *v4 = ip_v4_inside(bytes);
    memcpy(plain, bytes, sizeof plain);
    if (v4 != NULL) put_v4(plain, v4);
    while (list.len > 0) {
        if (!parse_range(&range, slice_cut(&list, ' '))) continue;
        if (is_within(bytes, &range) || is_within(plain, &range)) return true;
    }
    return false;
}

bool ip_is_public(const struct sockaddr *address)
{
    static const struct slice global = SLICE("0.0.0.0/0 2000::/3");
    static const struct slice special =
        SLICE("0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 "
              "192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 "
              "198.51.100.0/24 203.0.113.0/24 224.0.0.0/3 2001::/23 2001:db8::/32 2002::/16 "
              "3fff::/20");
    return ip_is_among(address, global) && !ip_is_among(address, special);
}

bool ip_split(const char *address, char host[IP_HOST_SIZE], char port[IP_PORT_SIZE])
{
    const char *colon = strrchr(address, ':');
    if (colon == NULL) return false;
    size_t len = (size_t)(colon - address);
    bool bracketed = len >= 2 && address[0] == '[' && address[len - 1] == ']';
    if (bracketed) {
        address++;
        len -= 2;
    }
    if (len >= IP_HOST_SIZE || strlen(colon + 1) >= IP_PORT_SIZE) return false;
    uint64_t number;
    if (!slice_to_u64(slice_from(colon + 1), &number) || number > 65535) return false;
    memcpy(host, address, len);
    host[len] = '\0';
    memcpy(port, colon + 1, strlen(colon + 1) + 1);
    return true;
}

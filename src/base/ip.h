/* Compares the IP addresses of sockets with each other and with ranges in settings. Pure. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

struct sockaddr;

enum { IP_BYTES = 16, IP_V4_BYTES = 4, IP_HOST_SIZE = 256, IP_PORT_SIZE = 8 };

/* Splits "host:port", "[v6]:port" or ":port". False if the port is invalid or the host too long. */
bool ip_split(const char *address, char host[IP_HOST_SIZE], char port[IP_PORT_SIZE]);

/* Points to the IPv4 address inside an IPv6 one. NULL if there is none. Knows two forms:
 *   ::ffff:192.0.2.1     used by sockets that accept both families
 *   64:ff9b::192.0.2.1   used by NAT64 translators (RFC 6052) */
const uint8_t *ip_v4_inside(const uint8_t bytes[IP_BYTES]);

/* False for an address of a NAT64 translator, even if it contains 127.0.0.1. */
bool ip_is_loopback(const struct sockaddr *address);

/* Compares addresses and ignores ports. False for other families. */
bool ip_equal(const struct sockaddr *a, const struct sockaddr *b);

/* Is `address` in `list`? The list is separated by blanks: "192.0.2.1 192.0.2.0/24 2001:db8::/32".
 * An IPv4 address inside an IPv6 one matches ranges of both families. */
bool ip_is_among(const struct sockaddr *address, struct slice list);

/* Can it be a server on the internet? False for this machine, private networks, and other addresses
 * with a special purpose (RFC 6890), also inside an IPv6 address. */
bool ip_is_public(const struct sockaddr *address);

/* Is `text` a valid entry of such a list? */
bool ip_is_range(struct slice text);

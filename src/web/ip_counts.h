/* Counts the connections and WebSockets of each client address, or of each account.
 *
 * Each IPv4 address counts separately, also one inside an IPv6 address ("::ffff:192.0.2.1", or
 * "64:ff9b::192.0.2.1" from a translator in front of us). Other IPv6 addresses with the same first
 * 64 bits count as one, because one subscriber can use all of them.
 *
 * An entry lives as long as its address has connections. One web thread.
 */
#pragma once
#include "base/hash_table.h"
#include "base/slice.h"

enum { ADDRESS_TEXT_MAX = 46 };

struct address {
    UT_hash_handle hh;
    uint32_t connections, websockets;
    uint32_t exempt; /* connections that count for an account instead */
    unsigned len;
    char text[ADDRESS_TEXT_MAX];
};

struct ip_counts {
    struct address *by_text;
};

/* Reduces an address, as a socket or a proxy writes it, to the part that counts: "192.0.2.1" or
 * "2001:db8:0:1::/64", written into `room`. Accepts a port, brackets and an IPv6 zone. Returns an
 * empty slice and leaves `room` unchanged if `text` is not an address. */
struct slice address_counted(struct slice text, char room[ADDRESS_TEXT_MAX + 1]);
/* Is such an address in `list` (base/ip.h)? All of its bits count here. */
bool address_is_among(struct slice text, struct slice list);

/* Counts a connection and returns its entry. Cuts `text` at ADDRESS_TEXT_MAX. */
struct address *ip_counts_enter(struct ip_counts *addresses, struct slice text);
/* Stops counting the connection. Accepts NULL. */
void ip_counts_leave(struct ip_counts *addresses, struct address *address);

struct slice address_text(const struct address *address);
/* Leaves out the exempt ones. */
uint32_t address_connections(const struct address *address);

/* Parses the address of a node, as people write it in -n or LIVETEA_NODE.
 *
 *     http://tea-1.example:4000   https://tea.example   tea-1:4000   tea-1   [::1]:4000   4000
 *
 * A bare number is a port on 127.0.0.1. A host is a name, an IPv4 address of four numbers, or an
 * IPv6 address in brackets. Everything else is rejected, because the system's resolver would guess:
 * it turns 23021 into 0.0.89.237. Short forms are allowed for loopback addresses only, like 127.1.
 * Pure.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/limits.h"

struct address {
    char host[ADDRESS_MAX + 1]; /* without brackets */
    char port[6];
    char url[URL_MAX + 1]; /* for messages: as given; 127.0.0.1:PORT for a bare port */
    bool is_https;
    bool has_scheme; /* given with http:// or https:// */
};

/* Returns 0, or ERR_CONFIG with the reason. The message never repeats a password. */
int address_parse(struct address *address, struct slice text, struct errmsg *errmsg);
/* Appends "http://tea-1:4000", always with the port. An IPv6 address may have a zone, such as
 * %eth0, which only this machine understands. */
void address_add_origin(struct buf *out, const struct address *address, bool with_zone);

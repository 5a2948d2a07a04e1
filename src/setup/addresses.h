/* Finds the addresses of a host name, and this machine's own. Blocks. */
#pragma once
#include <stdbool.h>

#include "base/limits.h"
#include "base/slice.h"

enum { HOST_ADDRESSES_MAX = 16, IP_TEXT_SIZE = 48 };

struct host_addresses {
    size_t count;
    struct {
        char text[IP_TEXT_SIZE]; /* an IPv6 address has brackets */
        bool is_own;             /* this machine has it */
    } all[HOST_ADDRESSES_MAX];
    /* The address from which this machine reaches the host; one of the host's own, if it can be.
     * Empty if there is no route. */
    char source[IP_TEXT_SIZE];
};

/* Returns NULL, or why the name has no address. */
const char *addresses_find(struct host_addresses *addresses, struct slice host);
/* Does the name lead to a loopback address? */
bool addresses_are_local(const struct host_addresses *addresses);
/* Finds an address that other machines may reach. Returns false if there is none. */
bool addresses_any_own(char out[IP_TEXT_SIZE]);

/* Returns the host of "host:port". An IPv6 address keeps its brackets. */
static inline struct slice address_host(const char *address)
{
    return slice_make(address, (size_t)(strrchr(address, ':') - address));
}

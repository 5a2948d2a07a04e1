/* The `peers` line, and the ids that follow from it. Pure. */
#include "cluster/members/peers.h"

#include <stdlib.h>

#include "base/ascii.h"
#include "base/buf.h"
#include "base/crypto.h"
#include "base/text.h"

enum { ID_TEXT_MAX = 16 * 1024 };

static bool is_name(struct slice name)
{
    return name.len <= NODE_NAME_MAX && ascii_is_word(name, "-_.") && text_is_alnum(name.at[0]);
}

/* host:port, where the host is a name, an IPv4 address or an IPv6 address in brackets. */
static bool is_address(struct slice address)
{
    size_t colon = address.len;
    while (colon > 0 && address.at[colon - 1] != ':')
        colon--;
    if (colon < 2 || address.len > ADDRESS_MAX) return false;
    struct slice host = slice_first(address, colon - 1);
    uint64_t port;
    if (!slice_to_u64(slice_skip(address, colon), &port) || port == 0 || port > 65535) return false;
    bool bracketed = host.len > 2 && host.at[0] == '[' && host.at[host.len - 1] == ']';
    if (bracketed) host = slice_make(host.at + 1, host.len - 2);
    return ascii_is_word(host, bracketed ? ".-_:%" : ".-_");
}

int peer_compare(const void *a, const void *b)
{
    return strcmp(((const struct peer *)a)->name, ((const struct peer *)b)->name);
}

bool peer_make(struct peer *peer, struct slice name, struct slice address)
{
    if (!is_name(name) || !is_address(address)) return false;
    *peer = (struct peer){.name = ""};
    memcpy(peer->name, name.at, name.len);
    memcpy(peer->address, address.at, address.len);
    return true;
}

bool peer_parse(struct peer *peer, struct slice text)
{
    struct slice name = slice_cut(&text, '=');
    return peer_make(peer, slice_trim(name), slice_trim(text));
}

static int check_new(const struct peer *peers, size_t count, struct errmsg *errmsg)
{
    const struct peer *added = &peers[count];
    for (size_t i = 0; i < count; i++) {
        bool same_name = strcmp(peers[i].name, added->name) == 0;
        /* raft would take two names with the same hash for one member. */
        bool same_id = peer_id(peers[i].name) == peer_id(added->name);
        bool same_address = strcmp(peers[i].address, added->address) == 0;
        if (!same_name && !same_address && !same_id) continue;
        return errmsg_fail(errmsg, ERR_CONFIG, "%s occurs twice",
                           same_name || same_id ? added->name : added->address);
    }
    return 0;
}

int peers_parse(struct peer *peers, size_t *peers_count, struct slice line, struct errmsg *errmsg)
{
    size_t count = 0;
    while (line.len > 0) {
        struct slice one = slice_trim(slice_cut(&line, ','));
        if (one.len == 0 && line.len == 0 && count > 0) break; /* a comma at the end */
        if (count == PEERS_MAX) return errmsg_fail(errmsg, ERR_CONFIG, "more than %d", PEERS_MAX);
        if (!peer_parse(&peers[count], one))
            return errmsg_fail(errmsg, ERR_CONFIG, "\"%.*s\" is not name=host:port",
                               (int)slice_first(one, 100).len, one.at == NULL ? "" : one.at);
        int rv = check_new(peers, count, errmsg);
        if (rv != 0) return rv;
        count++;
    }
    if (count > 1) qsort(peers, count, sizeof *peers, peer_compare);
    *peers_count = count;
    return 0;
}

void cluster_id_of(uint8_t id[16], const char *cluster_name, const struct peer *peers,
                   size_t peers_count)
{
    uint8_t hash[SHA256_SIZE];
    LOCAL_BUF(text, ID_TEXT_MAX);
    buf_add(&text, slice_from(cluster_name));
    buf_add_char(&text, '\n');
    for (size_t i = 0; i < peers_count; i++) {
        buf_printf(&text, "%s%s=%s", i == 0 ? "" : ",", peers[i].name, peers[i].address);
    }
    struct slice whole = buf_slice(&text);
    crypto_sha256(hash, &whole, 1);
    memcpy(id, hash, 16);
}

uint64_t peer_id(const char *name)
{
    uint64_t id = hash_fnv1a(slice_from(name));
    return id == 0 ? 1 : id; /* raft uses 0 for "none" */
}

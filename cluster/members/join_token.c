#include "cluster/members/join_token.h"

#include "base/crypto.h"
#include "base/wire.h"

enum { CHECK_SIZE = 4, PREFIX_LEN = 4 };

static const char prefix[PREFIX_LEN + 1] = "lvj_";

static_assert(PREFIX_LEN + (JOIN_TICKET_SIZE + JOIN_KEY_SIZE + CHECK_SIZE + ADDRESS_MAX) * 4 / 3 <
                  JOIN_TOKEN_MAX,
              "the longest address fits into a token");

static uint32_t digest_start(const struct slice *parts, size_t count)
{
    uint8_t digest[SHA256_SIZE];
    crypto_sha256(digest, parts, count);
    return little_load_u32(digest);
}

uint32_t join_issuer(const uint8_t cluster[16], uint64_t raft_id)
{
    uint8_t id[8];
    little_store(id, raft_id, sizeof id);
    struct slice parts[] = {slice_make(cluster, 16), slice_make(id, sizeof id)};
    return digest_start(parts, 2);
}

void join_key(uint8_t key[JOIN_KEY_SIZE], struct slice secret,
              const uint8_t ticket[JOIN_TICKET_SIZE])
{
    uint8_t code[SHA256_SIZE];
    struct slice parts[] = {slice_of("join"), slice_make(ticket, JOIN_TICKET_SIZE)};
    crypto_hmac(code, secret, parts, 2);
    memcpy(key, code, JOIN_KEY_SIZE);
}

struct join_ticket join_ticket_read(const uint8_t ticket[JOIN_TICKET_SIZE])
{
    return (struct join_ticket){.id = little_load_u32(ticket),
                                .set_back = little_load_u32(ticket + 4),
                                .issuer = little_load_u32(ticket + 8),
                                .expires_s = little_load_u32(ticket + 12)};
}

void join_token_add(struct buf *out, const struct join_ticket *ticket, struct slice secret,
                    const char *address)
{
    uint8_t key[JOIN_KEY_SIZE];
    LOCAL_BUF(bytes, JOIN_TOKEN_MAX);
    wire_put_u32(&bytes, ticket->id);
    wire_put_u32(&bytes, ticket->set_back);
    wire_put_u32(&bytes, ticket->issuer);
    wire_put_u32(&bytes, ticket->expires_s);
    join_key(key, secret, (const uint8_t *)bytes.at);
    buf_append(&bytes, key, sizeof key);
    struct slice parts[] = {buf_slice(&bytes), slice_from(address)};
    wire_put_u32(&bytes, digest_start(parts, 2));
    buf_add(&bytes, slice_from(address));
    buf_add(out, slice_from(prefix));
    crypto_add_base64url(out, bytes.at, bytes.len);
}

static bool decode(struct join_token *token, struct slice bytes)
{
    struct wire wire = wire_of(bytes);
    struct slice front = wire_take(&wire, JOIN_TICKET_SIZE + JOIN_KEY_SIZE);
    uint32_t check = wire_get_u32(&wire);
    struct slice parts[] = {front, wire.rest};
    if (wire.failed || wire.rest.len == 0 || wire.rest.len > ADDRESS_MAX) return false;
    if (check != digest_start(parts, 2) || !wire_is_line(wire.rest)) return false;
    if (slice_find(wire.rest, ':') == wire.rest.len) return false;
    *token = (struct join_token){.address = ""};
    memcpy(token->ticket, front.at, JOIN_TICKET_SIZE);
    memcpy(token->key, front.at + JOIN_TICKET_SIZE, JOIN_KEY_SIZE);
    memcpy(token->address, wire.rest.at, wire.rest.len);
    return true;
}

const char *join_token_read(struct join_token *token, struct slice text)
{
    if (!slice_starts(text, slice_from(prefix)))
        return "this is not a join token. `livetea members invite` prints one, on a member";
    LOCAL_BUF(bytes, JOIN_TOKEN_MAX);
    bool is_whole = text.len <= JOIN_TOKEN_MAX &&
                    crypto_base64url_decode(&bytes, slice_skip(text, PREFIX_LEN)) &&
                    decode(token, buf_slice(&bytes));
    return is_whole ? NULL : "the token is incomplete or was altered. Copy it again";
}

bool join_token_is_of(const struct join_token *token, struct slice secret)
{
    uint8_t key[JOIN_KEY_SIZE];
    join_key(key, secret, token->ticket);
    return crypto_equal(key, token->key, sizeof key);
}

#include "chat/accounts/token.h"

#include <assert.h>

#include "base/text.h"
#include "base/wire.h"

enum { TOKEN_VERSION = 1, ID_SIZE = 16, FUTURE_MAX_S = 24 * 3600 };

static const char *const kinds[TOKEN_KINDS] = {
    "livetea cookie", "livetea session", "livetea csrf",   "livetea resume",
    "livetea origin", "livetea ticket",  "livetea upload", "livetea file reader",
    "livetea app",    "livetea address", "livetea reset",  "livetea unsubscribe"};

/* The session and csrf ids of logins begin with this. It is so long that no random id ever does. */
static const uint8_t login_mark[8] = {'a', ' ', 'l', 'o', 'g', 'i', 'n', ':'};

bool session_is_login(const uint8_t id[16])
{
    return memcmp(id, login_mark, sizeof login_mark) == 0;
}

/* Uses no secret, because all nodes must derive the same ids while a secret is being
 * changed. A visitor's session id cannot be computed from them. */
void session_derive(struct session *session)
{
    uint8_t sum[SHA256_SIZE];
    uint8_t login[SHA256_SIZE];
    bool is_login = session_is_login(session->id);
    struct slice person = slice_make(session->id, sizeof session->id);
    if (is_login) {
        struct slice words[] = {SLICE("livetea login\n"), session_name(session)};
        crypto_sha256(login, words, 2);
        person = slice_make(login, sizeof login);
    }
    struct slice parts[] = {SLICE("livetea csrf id"), person};
    crypto_sha256(sum, parts, 2);
    memcpy(session->csrf, sum, sizeof session->csrf);
    if (is_login) memcpy(session->csrf, login_mark, sizeof login_mark);
    session->principal.kind = is_login ? PRINCIPAL_PERSON : PRINCIPAL_VISITOR;
    sender_id_of_session(&session->principal.id, person);
}

void session_of_account(struct session *session, const struct credential_ref *ref)
{
    uint8_t sum[SHA256_SIZE];
    struct slice parts[] = {SLICE("livetea account csrf id"),
                            slice_make(&ref->account, sizeof ref->account)};
    crypto_sha256(sum, parts, 2);
    memcpy(session->csrf, sum, sizeof session->csrf);
    memcpy(session->id, ref->digest, sizeof session->id);
    session->number = ref->number;
    session->principal = (struct principal){.kind = PRINCIPAL_ACCOUNT, .id = ref->account};
}

struct credential_ref session_ref(const struct session *session)
{
    struct credential_ref ref = {.account = session->principal.id, .number = session->number};
    memcpy(ref.digest, session->id, sizeof ref.digest);
    return ref;
}

void session_of_login(struct session *session, struct slice name)
{
    *session = (struct session){.principal.name_len = (uint8_t)name.len};
    assert(name.len <= sizeof session->principal.name);
    memcpy(session->principal.name, name.at, name.len);
    crypto_random(session->id, sizeof session->id);
    memcpy(session->id, login_mark, sizeof login_mark);
    session_derive(session);
}

static void make_key(uint8_t key[SHA256_SIZE], struct slice secret, enum token_kind kind)
{
    struct slice words = slice_from(kinds[kind]);
    crypto_hmac(key, secret, &words, 1);
}

void token_codes_make(struct token_codes *codes, const struct token_keys *keys)
{
    for (size_t i = 0; i < 2; i++)
        for (size_t kind = 0; kind < TOKEN_KINDS; kind++)
            make_key(codes->keys[i][kind], keys->secrets[i], (enum token_kind)kind);
}

/* `which`: index of the secret. */
static void sign(uint8_t code[SHA256_SIZE], enum token_kind kind, const struct token_keys *keys,
                 size_t which, struct slice payload)
{
    uint8_t key[SHA256_SIZE];
    if (keys->codes != NULL)
        memcpy(key, keys->codes->keys[which][kind], sizeof key);
    else
        make_key(key, keys->secrets[which], kind);
    crypto_hmac(code, slice_make(key, sizeof key), &payload, 1);
    crypto_forget(key, sizeof key);
}

void token_add(struct buf *out, enum token_kind kind, const struct token_keys *keys,
               struct slice payload)
{
    uint8_t code[SHA256_SIZE];
    LOCAL_BUF(bytes, TOKEN_MAX);
    buf_add_char(&bytes, TOKEN_VERSION);
    buf_add(&bytes, payload);
    assert(!bytes.overflowed);
    sign(code, kind, keys, 0, buf_slice(&bytes));
    buf_append(&bytes, code, sizeof code);
    crypto_add_base64url(out, bytes.at, bytes.len);
}

static void add_payload(struct buf *out, enum token_kind kind, const struct session *session)
{
    buf_append(out, session->id, sizeof session->id);
    wire_put_u64(out, (uint64_t)session->issued_s);
    wire_put_text(out, session->number == 0 ? session_name(session) : slice_of(""));
    wire_put_text(out, slice_make(session->node, kind == TOKEN_COOKIE ? 0 : session->node_len));
    if (session->number != 0) {
        buf_append(out, &session->principal.id, ID_SIZE);
        wire_put_u64(out, session->number);
    }
}

static void add_session(struct buf *out, enum token_kind kind, const struct token_keys *keys,
                        const struct session *session)
{
    LOCAL_BUF(payload, TOKEN_MAX);
    add_payload(&payload, kind, session);
    token_add(out, kind, keys, buf_slice(&payload));
}

void token_add_resume(struct buf *out, const struct token_keys *keys, const struct session *session,
                      int64_t now_s)
{
    LOCAL_BUF(payload, TOKEN_MAX);
    wire_put_u64(&payload, (uint64_t)now_s);
    add_payload(&payload, TOKEN_RESUME, session);
    token_add(out, TOKEN_RESUME, keys, buf_slice(&payload));
}

void token_add_cookie(struct buf *out, const struct token_keys *keys, const struct session *session)
{
    add_session(out, TOKEN_COOKIE, keys, session);
}

void token_add_session(struct buf *out, const struct token_keys *keys,
                       const struct session *session)
{
    add_session(out, TOKEN_SESSION, keys, session);
}

void token_add_csrf(struct buf *out, const struct token_keys *keys, const uint8_t csrf[16])
{
    token_add(out, TOKEN_CSRF, keys, slice_make(csrf, ID_SIZE));
}

bool token_open(struct buf *bytes, struct slice *payload, enum token_kind kind,
                const struct token_keys *keys, struct slice token)
{
    if (token.len > TOKEN_MAX || !crypto_base64url_decode(bytes, token)) return false;
    if (bytes->len < 1 + SHA256_SIZE || bytes->at[0] != TOKEN_VERSION) return false;
    struct slice all = buf_slice(bytes);
    struct slice signed_part = slice_first(all, all.len - SHA256_SIZE);
    bool good = false;
    for (size_t i = 0; i < 2 && !good; i++) {
        uint8_t code[SHA256_SIZE];
        if (keys->secrets[i].len == 0) continue;
        sign(code, kind, keys, i, signed_part);
        good = crypto_equal(code, all.at + signed_part.len, SHA256_SIZE);
    }
    *payload = slice_skip(signed_part, 1);
    return good;
}

void token_add_link(struct buf *out, enum token_kind kind, const struct token_keys *keys,
                    struct slice payload)
{
    buf_add(out, slice_of(CREDENTIAL_PREFIX));
    token_add(out, kind, keys, payload);
}

bool token_open_link(struct buf *bytes, struct slice *payload, enum token_kind kind,
                     const struct token_keys *keys, struct slice token)
{
    return slice_take(&token, CREDENTIAL_PREFIX) && token_open(bytes, payload, kind, keys, token);
}

/* Copies the next text, and returns its length. */
static uint8_t take_text(struct wire *wire, char *out, size_t max)
{
    uint8_t len = wire_get_u8(wire);
    if (len > max) wire->failed = true;
    wire_copy(wire, out, len);
    return len;
}

/* Pages rely on a valid name, so even a signed one is checked. If nothing is left of it, the page
 * asks for a new name. */
static void renew_name(struct session *session)
{
    LOCAL_BUF(name, sizeof session->principal.name);
    if (!text_name(&name, session_name(session))) buf_reset(&name);
    if (name.len > 0) memcpy(session->principal.name, name.at, name.len);
    session->principal.name_len = (uint8_t)name.len;
}

static bool read_payload(struct session *session, struct slice payload)
{
    struct wire wire = wire_of(payload);
    struct session made = {.issued_s = 0};
    wire_copy(&wire, made.id, ID_SIZE);
    made.issued_s = (int64_t)wire_get_u64(&wire);
    made.principal.name_len = take_text(&wire, made.principal.name, sizeof made.principal.name);
    made.node_len = take_text(&wire, made.node, sizeof made.node);
    if (wire.failed) return false;
    if (wire.rest.len == 0) {
        renew_name(&made);
        session_derive(&made);
    } else {
        struct credential_ref ref = session_ref(&made);
        wire_copy(&wire, &ref.account, ID_SIZE);
        ref.number = wire_get_u64(&wire);
        session_of_account(&made, &ref);
    }
    *session = made;
    return !wire.failed && wire.rest.len == 0;
}

static bool read_signed_session(struct session *session, enum token_kind kind,
                                const struct token_keys *keys, struct slice token, int64_t now_s,
                                int64_t age_max_s)
{
    struct slice payload;
    struct session made;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool good = token_open(&bytes, &payload, kind, keys, token) && read_payload(&made, payload);
    if (!good) return false;
    if (made.issued_s < now_s - age_max_s || made.issued_s > now_s + FUTURE_MAX_S) return false;
    *session = made;
    return true;
}

bool token_read_cookie(struct session *session, const struct token_keys *keys, struct slice token,
                       int64_t now_s)
{
    return read_signed_session(session, TOKEN_COOKIE, keys, token, now_s, COOKIE_AGE_S);
}

bool token_read_session(struct session *session, const struct token_keys *keys, struct slice token,
                        int64_t now_s)
{
    return read_signed_session(session, TOKEN_SESSION, keys, token, now_s, TOKEN_AGE_MAX_S);
}

bool token_read_resume(struct session *session, const struct token_keys *keys, struct slice token,
                       int64_t now_s)
{
    struct slice payload;
    LOCAL_BUF(bytes, TOKEN_MAX);
    if (!token_open(&bytes, &payload, TOKEN_RESUME, keys, token)) return false;
    struct wire wire = wire_of(payload);
    int64_t renewed_s = (int64_t)wire_get_u64(&wire);
    return renewed_s >= now_s - RESUME_TOKEN_S && renewed_s <= now_s + FUTURE_MAX_S &&
           read_payload(session, wire.rest);
}

bool token_read_csrf(uint8_t csrf[16], const struct token_keys *keys, struct slice token)
{
    struct slice payload;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool good = token_open(&bytes, &payload, TOKEN_CSRF, keys, token) && payload.len == ID_SIZE;
    if (good) memcpy(csrf, payload.at, ID_SIZE);
    return good;
}

struct origin_id origin_id_of(struct slice origin)
{
    struct origin_id id;
    uint8_t digest[SHA256_SIZE];
    crypto_sha256(digest, &origin, 1);
    memcpy(id.bytes, digest, sizeof id.bytes);
    return id;
}

void token_add_origin(struct buf *out, const struct token_keys *keys,
                      const struct origin_id *origin, int64_t now_s)
{
    LOCAL_BUF(payload, TOKEN_MAX);
    wire_put_u64(&payload, (uint64_t)now_s);
    buf_append(&payload, origin->bytes, sizeof origin->bytes);
    token_add(out, TOKEN_ORIGIN, keys, buf_slice(&payload));
}

bool token_is_for_origin(const struct token_keys *keys, struct slice token, struct slice origin,
                         int64_t now_s)
{
    struct slice payload;
    LOCAL_BUF(bytes, TOKEN_MAX);
    if (!token_open(&bytes, &payload, TOKEN_ORIGIN, keys, token)) return false;
    struct wire wire = wire_of(payload);
    int64_t issued_s = (int64_t)wire_get_u64(&wire);
    struct origin_id id = origin_id_of(origin);
    return issued_s >= now_s - TOKEN_AGE_MAX_S && issued_s <= now_s + FUTURE_MAX_S &&
           slice_equal(wire.rest, slice_make(id.bytes, sizeof id.bytes));
}

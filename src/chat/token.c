#include "chat/token.h"

#include <assert.h>

#include "base/crypto.h"
#include "base/limits.h"
#include "base/little_endian.h"
#include "base/text.h"

enum { TOKEN_VERSION = 1, ID_SIZE = 16, TIME_SIZE = 8, NUMBER_SIZE = 8, FUTURE_MAX_S = 24 * 3600 };

static const char *const kinds[TOKEN_KINDS] = {"livetea cookie", "livetea session",
                                               "livetea csrf",   "livetea ticket",
                                               "livetea upload", "livetea file reader"};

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

static void add_token(struct buf *out, enum token_kind kind, const struct token_keys *keys,
                      struct buf *payload)
{
    uint8_t code[SHA256_SIZE];
    assert(!payload->overflowed);
    sign(code, kind, keys, 0, buf_slice(payload));
    buf_append(payload, code, sizeof code);
    crypto_add_base64url(out, payload->at, payload->len);
}

static void add_text(struct buf *out, const char *at, uint8_t len)
{
    buf_add_char(out, (char)len);
    buf_append(out, at, len);
}

static void add_session(struct buf *out, enum token_kind kind, const struct token_keys *keys,
                        const struct session *session)
{
    uint8_t issued[TIME_SIZE];
    LOCAL_BUF(payload, TOKEN_MAX);
    buf_add_char(&payload, TOKEN_VERSION);
    buf_append(&payload, session->id, sizeof session->id);
    little_store(issued, (uint64_t)session->issued_s, sizeof issued);
    buf_append(&payload, issued, sizeof issued);
    add_text(&payload, session->principal.name,
             session->number == 0 ? session->principal.name_len : 0);
    add_text(&payload, session->node, kind == TOKEN_SESSION ? session->node_len : 0);
    if (session->number != 0) {
        buf_append(&payload, &session->principal.id, ID_SIZE);
        little_store(buf_extend(&payload, NUMBER_SIZE), session->number, NUMBER_SIZE);
    }
    add_token(out, kind, keys, &payload);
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

void token_add(struct buf *out, enum token_kind kind, const struct token_keys *keys,
               struct slice payload)
{
    LOCAL_BUF(bytes, TOKEN_MAX);
    buf_add_char(&bytes, TOKEN_VERSION);
    buf_add(&bytes, payload);
    add_token(out, kind, keys, &bytes);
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

static bool take_text(struct slice *rest, char *out, uint8_t *len, size_t max)
{
    if (rest->len == 0) return false;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): `at` is valid if there is a length */
    size_t count = (unsigned char)rest->at[0];
    *rest = slice_skip(*rest, 1);
    if (count > max || count > rest->len) return false;
    if (count > 0) memcpy(out, rest->at, count);
    *len = (uint8_t)count;
    *rest = slice_skip(*rest, count);
    return true;
}

/* Applies today's rules to the name, because cookies from 0.1.0 can have invisible characters in
 * it. If nothing is left, the page asks for a new name. */
static void renew_name(struct session *session)
{
    LOCAL_BUF(name, sizeof session->principal.name);
    if (!text_name(&name, session_name(session))) buf_reset(&name);
    if (name.len > 0) memcpy(session->principal.name, name.at, name.len);
    session->principal.name_len = (uint8_t)name.len;
}

static bool read_payload(struct session *session, struct slice rest)
{
    if (rest.len < ID_SIZE + TIME_SIZE) return false;
    struct session made = {.issued_s = 0};
    memcpy(made.id, rest.at, ID_SIZE);
    made.issued_s = (int64_t)little_load(rest.at + ID_SIZE, TIME_SIZE);
    rest = slice_skip(rest, ID_SIZE + TIME_SIZE);
    if (!take_text(&rest, made.principal.name, &made.principal.name_len,
                   sizeof made.principal.name))
        return false;
    if (!take_text(&rest, made.node, &made.node_len, sizeof made.node)) return false;
    if (rest.len == 0) {
        renew_name(&made);
        session_derive(&made);
    } else if (rest.len == ID_SIZE + NUMBER_SIZE) {
        struct credential_ref ref = session_ref(&made);
        memcpy(&ref.account, rest.at, ID_SIZE);
        ref.number = little_load(rest.at + ID_SIZE, NUMBER_SIZE);
        session_of_account(&made, &ref);
    } else {
        return false;
    }
    *session = made;
    return true;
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

bool token_read_csrf(uint8_t csrf[16], const struct token_keys *keys, struct slice token)
{
    struct slice payload;
    LOCAL_BUF(bytes, TOKEN_MAX);
    bool good = token_open(&bytes, &payload, TOKEN_CSRF, keys, token) && payload.len == ID_SIZE;
    if (good) memcpy(csrf, payload.at, ID_SIZE);
    return good;
}

/* Signed tokens that tell every node who uses a page.
 *
 *   cookie   keeps the session between page loads
 *   session  data-phx-session, sent with each join: the session, the node that rendered the page,
 *            and when. A saved page has it, so an account's needs the cookie, too. Without the
 *            cookie, a visitor's lasts only PAGE_TOKEN_S
 *   resume   replaces both in a join at another host. A page gets it over its socket, and keeps
 *            it only in its script's memory
 *   csrf     in a meta element and each form, sent with the WebSocket's upgrade and with forms: the
 *            browser's csrf id
 *   origin   says that the page's Origin was a member's URL. A page may outlive the member that
 *            served it, and nodes that start later do not know that member's URL
 *
 * Each is base64url without padding, up to TOKEN_MAX characters. A text is its length in one byte,
 * then its bytes, and numbers are little-endian:
 *
 *   cookie, session   version u8 = 1 | session id 16, random | issued u64, s since 1970
 *                     | name text | node text, empty in a cookie
 *                     | for an account: its id 16, the session's number u64 | code 32
 *   resume            version u8 = 1 | renewed u64, s since 1970 | the rest of a session token
 *   csrf              version u8 = 1 | csrf id 16 | code 32
 *   origin            version u8 = 1 | issued u64, s since 1970 | origin id 16 | code 32
 *
 * The code is an HMAC-SHA-256 over everything before it. Its key is HMAC-SHA-256(secret, "livetea
 * cookie", "livetea session" and so on), so one kind cannot be used as another. Two secrets
 * can be valid; the first one signs. The csrf id is derived from the session id, so every node can
 * check that a form belongs to its cookie, and a join to its WebSocket. Pure.
 *
 * If a person has logged in at a proxy (auth/proxy_login.h), each page has a session id of its own,
 * which begins with "a login:". The csrf id and the sender id are then derived from the name
 * instead. So all devices of a person share them, and they survive a new secret. Such a csrf id
 * begins with "a login:", too. No cookie has such a session.
 *
 * With accounts, cookie and page token only name a session, and the node looks it up each time. The
 * session id is the start of its digest. The csrf id is derived from the account, so the drafts
 * that a browser stores under it outlive a session.
 */
#pragma once
#include "base/buf.h"
#include "base/crypto.h"
#include "base/limits.h"
#include "chat/accounts/credentials.h"
#include "chat/permissions.h"

enum {
    PAGE_TOKEN_S = 15 * 60,
    /* A page renews it each minute, and a browser may delay that by another one. */
    RESUME_TOKEN_S = PAGE_TOKEN_S + 2 * 60
};

struct session {                /* a browser and its user */
    uint8_t id[16];             /* random; a visitor keeps it, a login gets one for each page */
    uint8_t csrf[16];           /* derived from session, or from a login's name */
    struct principal principal; /* a visitor or a person; the id is derived in the same way */
    uint64_t number;            /* of the account's session_began; 0 = it has no account */
    int64_t issued_s;           /* wall clock */
    uint8_t node_len;
    char node[NODE_NAME_MAX]; /* the node that rendered the page; only in session tokens */
};

enum token_kind {
    TOKEN_COOKIE,
    TOKEN_SESSION,
    TOKEN_CSRF,
    TOKEN_RESUME,
    TOKEN_ORIGIN,
    TOKEN_TICKET, /* this and the next two: file_tokens.h */
    TOKEN_UPLOAD,
    TOKEN_READER,
    TOKEN_APP,     /* api/apps/socket.c */
    TOKEN_ADDRESS, /* this and the next two are sent by mail */
    TOKEN_RESET,
    TOKEN_UNSUBSCRIBE,
    TOKEN_KINDS
};

struct token_codes { /* the keys for each secret and kind of token, derived once */
    uint8_t keys[2][TOKEN_KINDS][SHA256_SIZE];
};

struct token_keys {
    struct slice secrets[2];         /* [1] may be empty */
    const struct token_codes *codes; /* NULL = derive the key each time, which is slower */
};

void token_codes_make(struct token_codes *codes, const struct token_keys *keys);

/* Fills the csrf id and the principal's kind and id, from the session id or a login's name. */
void session_derive(struct session *session);
/* Makes the session of a person who has logged in. `name` has passed text_name. */
void session_of_login(struct session *session, struct slice name);
/* Makes the session of an account. Its principal has only the id, until the account is looked
 * up. */
void session_of_account(struct session *session, const struct credential_ref *ref);
struct credential_ref session_ref(const struct session *session);
/* Does this session or csrf id belong to a login? */
bool session_is_login(const uint8_t id[16]);
static inline struct slice session_name(const struct session *session)
{
    return principal_name(&session->principal);
}

void token_add_cookie(struct buf *out, const struct token_keys *keys,
                      const struct session *session);
void token_add_session(struct buf *out, const struct token_keys *keys,
                       const struct session *session);
void token_add_csrf(struct buf *out, const struct token_keys *keys, const uint8_t csrf[16]);

/* These return false if the token is invalid, of another kind, longer than TOKEN_MAX or too old. A
 * cookie is valid for COOKIE_AGE_S and a session for TOKEN_AGE_MAX_S; a csrf token does not expire.
 * A token from more than a day in the future is invalid. A name that text_name rejects is empty. */
bool token_read_cookie(struct session *session, const struct token_keys *keys, struct slice token,
                       int64_t now_s);
bool token_read_session(struct session *session, const struct token_keys *keys, struct slice token,
                        int64_t now_s);
bool token_read_csrf(uint8_t csrf[16], const struct token_keys *keys, struct slice token);

void token_add_resume(struct buf *out, const struct token_keys *keys, const struct session *session,
                      int64_t now_s);
/* The token is valid for RESUME_TOKEN_S, however old its page is. */
bool token_read_resume(struct session *session, const struct token_keys *keys, struct slice token,
                       int64_t now_s);

struct origin_id { /* the start of the SHA-256 of an Origin header */
    uint8_t bytes[16];
};

struct origin_id origin_id_of(struct slice origin);
void token_add_origin(struct buf *out, const struct token_keys *keys,
                      const struct origin_id *origin, int64_t now_s);
/* Is this a token for that Origin header? It is valid for TOKEN_AGE_MAX_S. */
bool token_is_for_origin(const struct token_keys *keys, struct slice token, struct slice origin,
                         int64_t now_s);

/* ---- for other kinds ---- */

void token_add(struct buf *out, enum token_kind kind, const struct token_keys *keys,
               struct slice payload);
/* Decodes the token into `bytes` and checks its HMAC. Sets `payload`, which points into them. */
bool token_open(struct buf *bytes, struct slice *payload, enum token_kind kind,
                const struct token_keys *keys, struct slice token);

/* The same for a token in a link. It begins with "lvt_", where Caddy's log cuts a URL off. */
void token_add_link(struct buf *out, enum token_kind kind, const struct token_keys *keys,
                    struct slice payload);
bool token_open_link(struct buf *bytes, struct slice *payload, enum token_kind kind,
                     const struct token_keys *keys, struct slice token);

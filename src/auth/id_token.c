#include "auth/id_token.h"

#include <cjose/cjose.h>

#include "base/crypto.h"

enum { SKEW_S = 120, KEY_MAX = 64 * 1024, KEYS_MAX = 32, SUBJECT_MAX = 255 };

/* A key may leave these members out. */
static bool fits(const struct json *key, const char *member, const char *value)
{
    return json_get(key, member) == NULL || value == NULL ||
           slice_is(json_text(key, member), value);
}

/* cjose aborts on a misplaced '=' in base64url. So it gets only these members, without padding. */
static void add_public_key(struct buf *text, const struct json *key)
{
    static const char *const members[] = {"kty", "crv", "x", "y", "n", "e"};
    buf_add_char(text, '{');
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        struct slice value = json_text(key, members[i]);
        json_add_text(text, members[i], slice_first(value, slice_find(value, '=')));
    }
    buf_add_char(text, '}');
}

static bool is_signed_with(cjose_jws_t *jws, const struct json *key)
{
    LOCAL_BUF(text, KEY_MAX);
    add_public_key(&text, key);
    cjose_jwk_t *jwk = text.overflowed ? NULL : cjose_jwk_import(text.at, text.len, NULL);
    if (jwk == NULL) return false;
    bool is_signed = cjose_jws_verify(jws, jwk, NULL);
    cjose_jwk_release(jwk);
    return is_signed;
}

/* Returns NULL, or what is wrong. */
static const char *check_signature(cjose_jws_t *jws, const struct json *keys)
{
    cjose_header_t *header = cjose_jws_get_protected(jws);
    const char *algorithm = cjose_header_get(header, CJOSE_HDR_ALG, NULL);
    const char *id = cjose_header_get(header, CJOSE_HDR_KID, NULL);
    bool is_rsa = slice_is(slice_from(algorithm), "RS256");
    if (!is_rsa && !slice_is(slice_from(algorithm), "ES256"))
        return "it is not signed with RS256 or ES256";
    for (size_t i = 0; i < json_count(keys) && i < KEYS_MAX; i++) {
        const struct json *key = json_at(keys, i);
        if (slice_is(json_text(key, "kty"), is_rsa ? "RSA" : "EC") && fits(key, "kid", id) &&
            fits(key, "use", "sig") && fits(key, "alg", algorithm) && is_signed_with(jws, key))
            return NULL;
    }
    return "none of the provider's keys has signed it";
}

/* RFC 7515: `crit` lists extensions that the reader must understand, and we support none. */
static const char *check_header(struct slice token)
{
    struct json *header = NULL;
    LOCAL_BUF(text, token.len);
    if (!crypto_base64url_decode(&text, slice_cut(&token, '.')) ||
        json_parse(&header, buf_slice(&text), NULL) != 0)
        return "its header is not JSON";
    bool has_extension = json_get(header, "crit") != NULL;
    json_free(header);
    return has_extension ? "its header requires an unknown extension (crit)" : NULL;
}

static bool is_for(const struct json *claims, struct slice client_id)
{
    const struct json *audience = json_get(claims, "aud");
    bool has_party = json_get(claims, "azp") != NULL;
    bool is_listed = slice_equal(json_slice(audience), client_id);
    for (size_t i = 0; json_type(audience) == JSON_T_ARRAY && i < json_count(audience); i++)
        is_listed |= slice_equal(json_slice(json_at(audience, i)), client_id);
    if (has_party) return is_listed && slice_equal(json_text(claims, "azp"), client_id);
    return is_listed && json_count(audience) <= 1;
}

static const char *check_claims(const struct json *claims, const struct id_token_wanted *wanted)
{
    double now_s = (double)wanted->now_s;
    struct slice subject = json_text(claims, "sub");
    if (!slice_equal(json_text(claims, "iss"), wanted->issuer)) return "it is from another issuer";
    if (!is_for(claims, wanted->client_id)) return "it is for another client";
    if (!slice_equal(json_text(claims, "nonce"), wanted->nonce)) return "it is for another sign-in";
    if (json_to_double(json_get(claims, "exp"), 0) + SKEW_S < now_s)
        return "it has expired, or a clock is wrong";
    if (json_to_double(json_get(claims, "nbf"), 0) - SKEW_S > now_s)
        return "it is not valid yet, or a clock is wrong";
    if (json_to_double(json_get(claims, "iat"), 0) <= 0) return "it has no time of issue (iat)";
    /* Google and Dex omit this claim, and Glewlwyd may send 0. */
    double auth_s = json_to_double(json_get(claims, "auth_time"), 0);
    if (wanted->must_be_recent && auth_s > 0 && now_s - auth_s > ID_TOKEN_RECENT_S + SKEW_S)
        return "it shows no recent sign-in (auth_time). Sign out at the provider, and try again";
    return subject.len == 0 || subject.len > SUBJECT_MAX ? "it has no valid subject" : NULL;
}

int id_token_read(struct json **claims, struct slice token, const struct id_token_wanted *wanted,
                  struct errmsg *errmsg)
{
    uint8_t *payload = NULL;
    size_t len = 0;
    bool is_unpadded = token.len > 0 && slice_find(token, '=') == token.len; /* as RFC 7515 says */
    cjose_jws_t *jws = is_unpadded ? cjose_jws_import(token.at, token.len, NULL) : NULL;
    const char *wrong = "it is missing or not a signed JWT";
    *claims = NULL;
    if (jws != NULL) wrong = check_signature(jws, json_get(wanted->keys, "keys"));
    if (wrong == NULL) wrong = check_header(token);
    if (wrong == NULL && (!cjose_jws_get_plaintext(jws, &payload, &len, NULL) ||
                          json_parse(claims, slice_make(payload, len), NULL) != 0))
        wrong = "its claims are not JSON";
    if (wrong == NULL) wrong = check_claims(*claims, wanted);
    if (jws != NULL) cjose_jws_release(jws);
    if (wrong == NULL) return 0;
    json_free(*claims);
    *claims = NULL;
    return errmsg_fail(errmsg, ERR_DENIED, "its ID token is invalid: %s", wrong);
}

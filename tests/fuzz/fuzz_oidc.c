/* The responses of an OpenID provider during one sign-in. This file replaces client/outgoing.c,
 * so nothing is sent anywhere.
 *
 * The first line has the claims of an ID token. Each further line is a response, "STATUS BODY":
 * discovery, tokens, keys, userinfo. In a body, %T is the signed token, and %K its public key.
 */
#include <cjose/cjose.h>

#include "auth/provider.h"
#include "base/json.h"
#include "base/text.h"
#include "client/outgoing.h"
#include "fuzz.h"

static struct {
    cjose_jwk_t *key;
    char *public_key;
    struct slice claims, responses;
    bool has_signed;
} mock;

static void add_with_token(struct buf *out, struct slice text)
{
    const char *token = "";
    cjose_header_t *header = cjose_header_new(NULL);
    FUZZ_HOLDS(cjose_header_set(header, CJOSE_HDR_ALG, "ES256", NULL));
    FUZZ_HOLDS(cjose_header_set(header, CJOSE_HDR_KID, "one", NULL));
    cjose_jws_t *jws =
        cjose_jws_sign(mock.key, header, (const uint8_t *)mock.claims.at, mock.claims.len, NULL);
    mock.has_signed = jws != NULL && cjose_jws_export(jws, &token, NULL);
    fuzz_fill(out, text, "%T", slice_from(token));
    cjose_jws_release(jws);
    cjose_header_release(header);
}

int outgoing_new(struct outgoing **out, struct errmsg *errmsg)
{
    (void)errmsg;
    *out = NULL;
    return 0;
}

void outgoing_free(struct outgoing *outgoing)
{
    (void)outgoing;
}

void outgoing_download(struct outgoing *outgoing, const struct outgoing_post *request,
                       struct outgoing_response *response, struct buf *body)
{
    (void)outgoing;
    struct slice line = slice_cut(&mock.responses, '\n'), headers = request->headers;
    uint64_t status = 0;
    FUZZ_HOLDS(slice_starts(slice_from(request->url), slice_of("https://")));
    FUZZ_HOLDS(strpbrk(request->url, " \r\n") == NULL && slice_find(headers, '\r') == headers.len);
    FUZZ_HOLDS(slice_starts(slice_cut(&headers, '\n'), slice_of("Accept: ")));
    FUZZ_HOLDS(headers.len == 0 || slice_find(headers, '\n') == headers.len - 1);
    (void)slice_to_u64(slice_cut(&line, ' '), &status);
    *response = (struct outgoing_response){.status = (int)(status % 1000)};
    if (line.len > 0 && memmem(line.at, line.len, "%T", 2) != NULL)
        add_with_token(body, line);
    else
        fuzz_fill(body, line, "%K", slice_from(mock.public_key));
}

static void check_person(const struct provider_person *person)
{
    struct json *claims = NULL;
    FUZZ_HOLDS(mock.has_signed && json_parse(&claims, mock.claims, NULL) == 0);
    FUZZ_HOLDS(slice_is(json_slice(json_get(claims, "iss")), "https://id.example"));
    FUZZ_HOLDS(slice_is(json_slice(json_get(claims, "nonce")), "once") &&
               json_slice(json_get(claims, "sub")).len > 0);
    FUZZ_HOLDS(text_valid(slice_from(person->name)) && text_valid(slice_from(person->login)));
    json_free(claims);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct config config = {
        .accounts = {.oidc_issuer = "https://id.example",
                     .oidc_client_id = "tea",
                     .oidc_allow = "domain:tea.example group:tea"}};
    struct provider provider = {.config = &config};
    struct provider_flow flow = {.nonce = SLICE("once"), .until_ms = UINT64_MAX};
    struct provider_person person;
    struct errmsg errmsg = {""};
    struct buf url;
    if (mock.key == NULL) {
        mock.key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
        mock.public_key = cjose_jwk_to_json(mock.key, false, NULL);
    }
    mock.responses = slice_make(data, size);
    mock.claims = slice_cut(&mock.responses, '\n');
    mock.has_signed = false;
    buf_init(&url, HTTP_LINE_MAX);
    int rv = provider_begin(&provider, &flow, &url, &errmsg);
    FUZZ_HOLDS(!url.overflowed && !text_has_controls(buf_slice(&url)));
    if (rv == 0) rv = provider_finish(&provider, &flow, &person, &errmsg);
    struct slice words = slice_from(errmsg.text);
    if (rv == 0)
        check_person(&person);
    else
        FUZZ_HOLDS(words.len > 0 && text_valid(words) && !text_has_controls(words));
    buf_close(&url);
    provider_close(&provider);
    return 0;
}

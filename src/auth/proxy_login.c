#include "auth/proxy_login.h"

#include <strings.h>

#include "base/crypto.h"
#include "base/ip.h"
#include "base/log.h"
#include "base/text.h"

enum { HEADER_MAX = 3 * NAME_MAX_BYTES }; /* each byte may be percent-encoded */

static bool is_from_proxy(const struct config *config, const struct conn *conn)
{
    struct sockaddr_storage there, here;
    const struct sockaddr *proxy = (struct sockaddr *)&there;
    struct slice proxies = slice_from(config->http.user_header_from);
    if (!conn_ends(conn, &there, &here)) return false;
    return proxies.len == 0 ? ip_is_loopback(proxy) : ip_is_among(proxy, proxies);
}

/* Returns how often the request has the header, and its last value. */
static size_t count_headers(const struct http_request *request, struct slice name,
                            struct slice *value)
{
    size_t count = 0;
    for (size_t i = 0; i < request->headers_count; i++) {
        struct slice other = request->headers[i].name;
        if (other.len != name.len || strncasecmp(other.at, name.at, name.len) != 0) continue;
        *value = request->headers[i].value;
        count++;
    }
    return count;
}

static bool read_name(struct buf *name, struct slice value, bool is_encoded)
{
    LOCAL_BUF(given, HEADER_MAX);
    LOCAL_BUF(composed, 4 * HEADER_MAX);
    if (!is_encoded) buf_add(&given, value);
    return value.len <= HEADER_MAX && (!is_encoded || text_unescape_url(&given, value, false)) &&
           text_name(name, buf_slice(&given)) && text_compose(&composed, buf_slice(&given)) &&
           slice_equal(buf_slice(&composed), buf_slice(name));
}

enum login login_read(struct session *session, const struct config *config, const struct conn *conn,
                      const struct http_request *request)
{
    struct slice header = slice_from(config->http.user_header), value = {NULL, 0};
    char quoted[HEADER_MAX];
    if (header.len == 0 || !is_from_proxy(config, conn)) return LOGIN_NONE;
    size_t count = count_headers(request, header, &value);
    if (count == 0 || (count == 1 && value.len == 0)) return LOGIN_NONE;

    LOCAL_BUF(name, NAME_MAX_BYTES);
    bool good = count == 1 && read_name(&name, value, config->http.user_header_encoded);
    if (good)
        session_of_login(session, buf_slice(&name));
    else
        log_warn("a proxy sent an invalid login", "header=%s count=%zu value=%s",
                 config->http.user_header, count, log_quote(quoted, sizeof quoted, value));
    return good ? LOGIN_KNOWN : LOGIN_INVALID;
}

int login_check_upgrade(uint8_t csrf[16], const struct config *config, const struct conn *conn,
                        const struct http_request *request)
{
    struct session session;
    enum login login = login_read(&session, config, conn, request);
    if (login == LOGIN_INVALID) return 400;
    if (login == LOGIN_NONE && session_is_login(csrf)) {
        log_warn("a page with a login was refused that connects without one",
                 "header=%s hint=\"the proxy must set it for WebSockets, too\"",
                 config->http.user_header);
        return 403;
    }
    if (login == LOGIN_KNOWN) memcpy(csrf, session.csrf, sizeof session.csrf);
    return 0;
}

uint32_t login_open_ms(const struct config *config)
{
    uint32_t random;
    if (!config->http.behind_proxy) return 0;
    crypto_random(&random, sizeof random);
    return config->http.user_recheck_ms - random % (config->http.user_recheck_ms / 4);
}

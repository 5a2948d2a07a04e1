#include "api/proxy_login.h"

#include <strings.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/ip.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "node/worker/page_markers.h"
#include "node/worker/viewers.h"
#include "node/worker/web_thread.h"

enum {
    HEADER_MAX = 3 * NAME_MAX_BYTES, /* each byte may be percent-encoded */
    MARKERS_WAIT_MS = 1500,          /* a web thread gets new positions within a second */
    MARKERS_POLL_MS = 20
};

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
    struct buf given, composed;
    buf_init(&given, HEADER_MAX);
    buf_init(&composed, 4 * HEADER_MAX);
    if (!is_encoded) buf_add(&given, value);
    bool good = value.len <= HEADER_MAX &&
                (!is_encoded || text_unescape_url(&given, value, false)) &&
                text_name(name, buf_slice(&given)) && text_compose(&composed, buf_slice(&given)) &&
                slice_equal(buf_slice(&composed), buf_slice(name));
    buf_close(&given);
    buf_close(&composed);
    return good;
}

enum login login_read(struct session *session, const struct config *config, const struct conn *conn,
                      const struct http_request *request)
{
    struct slice header = slice_from(config->http.user_header), value = {NULL, 0};
    char quoted[HEADER_MAX];
    struct buf name;
    if (header.len == 0 || !is_from_proxy(config, conn)) return LOGIN_NONE;
    size_t count = count_headers(request, header, &value);
    if (count == 0 || (count == 1 && value.len == 0)) return LOGIN_NONE;

    buf_init(&name, NAME_MAX_BYTES);
    bool good = count == 1 && read_name(&name, value, config->http.user_header_encoded);
    if (good)
        session_of_login(session, buf_slice(&name));
    else
        log_warn("a proxy sent an invalid login", "header=%s count=%zu value=%s",
                 config->http.user_header, count, log_quote(quoted, sizeof quoted, value));
    buf_close(&name);
    return good ? LOGIN_KNOWN : LOGIN_INVALID;
}

const char *login_identify(struct cookie *cookie, const struct request_context *ctx,
                           const struct http_request *request)
{
    const struct web_thread *thread = ctx->thread;
    struct session session;
    cookie_read(cookie, &thread->keys, request, clock_wall_ms() / 1000);
    enum login login = login_read(&session, thread->config, ctx->conn, request);
    if (login == LOGIN_NONE) return NULL;
    if (login == LOGIN_INVALID)
        return "The name that came with your login cannot be used here. It must be sent once, in "
               "UTF-8, with up to 40 characters and none that are invisible. Please tell your "
               "administrator.";
    if (thread->report != NULL && bots_reserve(&thread->report->bots, session_name(&session)))
        return "Your login has the name of a program that writes here. Please ask your "
               "administrator to rename one of them.";
    cookie->session = session;
    cookie->needs_cookie = false;
    return NULL;
}

struct markers_wait {
    struct web_thread *thread;
    struct sender_id cookie;
    uint64_t deadline_ms;
    void (*go_on)(void *owner);
    void *owner;
};

static void wait_for_markers(void *owner)
{
    struct markers_wait *wait = owner;
    const struct page_markers *markers = viewers_markers(wait->thread->viewers);
    bool is_over = wait->thread->is_draining || clock_ms() >= wait->deadline_ms;
    if (!is_over && markers_sum(&markers->view, &wait->cookie) == 0) {
        background_later(wait->thread->background, MARKERS_POLL_MS, wait_for_markers, wait);
        return;
    }
    wait->go_on(wait->owner);
    mem_free(wait);
}

void login_take_markers(struct web_thread *thread, const struct cookie *cookie,
                        void (*go_on)(void *owner), void *owner)
{
    bool has_to_wait = session_is_login(cookie->session.id) &&
                       page_markers_hand_over(viewers_markers(thread->viewers), &cookie->visitor,
                                              &cookie->session.sender_id);
    if (!has_to_wait) {
        go_on(owner);
        return;
    }
    struct markers_wait *wait = mem_new(sizeof *wait);
    *wait = (struct markers_wait){.thread = thread,
                                  .cookie = cookie->session.sender_id,
                                  .deadline_ms = clock_ms() + MARKERS_WAIT_MS,
                                  .go_on = go_on,
                                  .owner = owner};
    wait_for_markers(wait);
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

/* The browser's way to an OpenID provider and back to /-/oidc (auth/provider.h).
 *
 * No node remembers a sign-in that has begun. A signed cookie has its state, so the browser may
 * come back to any node. The nonce and PKCE's verifier are derived from the state and the secret.
 *
 * A provider's failure never gives 502 or 503, because a proxy would then stop using this node.
 */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "node/sign_in_services.h"
#include "site/form_page.h"

enum {
    STATE_AGE_S = 30 * 60,
    STATE_SIZE = 16,
    COOKIE_MAX = 3800,
    BACK_MAX = 800,
    WAIT_MS = 10000 /* for the provider, with the time in the queue; far below proxies' timeouts */
};

static const char cookie_name[] = "livetea-oidc";

struct trip {
    struct form_page *page;
    struct sign_in_services *services;
    struct provider_line *line;
    struct params state; /* the cookie's fields: state, at, uri, back, link, keep, proof */
    struct buf cookie, url;
    struct provider_flow flow;
    struct provider_person person;
    struct guess guess;
    int rv;
    struct errmsg errmsg;
};

static struct trip *trip_new(struct form_page *page)
{
    struct trip *trip = mem_new(sizeof *trip);
    trip->page = page;
    trip->services = page->ctx->api->services;
    trip->rv = ERR_CLOSED;
    errmsg_set(&trip->errmsg, "this node is stopping");
    trip->flow.until_ms = clock_ms() + WAIT_MS;
    params_init(&trip->state);
    buf_init(&trip->cookie, COOKIE_MAX);
    buf_init(&trip->url, HTTP_LINE_MAX);
    return trip;
}

static void trip_free(struct trip *trip)
{
    if (trip->rv != ERR_DENIED) guesses_refund(&trip->services->guesses, &trip->guess);
    params_close(&trip->state);
    buf_close(&trip->cookie);
    buf_close(&trip->url);
    mem_free(trip);
}

static void fail(struct trip *trip, int status, const char *message)
{
    form_page_fail(trip->page, status, message);
    trip_free(trip);
}

/* ---- the cookie ---- */

static struct slice derive(struct trip *trip, const char *purpose, struct slice text)
{
    struct slice parts[] = {SLICE("livetea oidc "), slice_from(purpose), text};
    uint8_t code[SHA256_SIZE];
    crypto_hmac(code, trip->page->ctx->thread->keys.secrets[0], parts, 3);
    crypto_add_base64url(&trip->page->text, code, sizeof code);
    return form_page_keep(trip->page);
}

static void take_state(struct trip *trip, struct slice fields)
{
    params_read_form(&trip->state, fields);
    trip->flow.state = params_get(&trip->state, "state");
    trip->flow.redirect_uri = params_get(&trip->state, "uri");
    trip->flow.nonce = derive(trip, "nonce\n", trip->flow.state);
    trip->flow.verifier = derive(trip, "verifier\n", trip->flow.state);
}

/* The browser comes back to the address at which it has its cookies. */
static void make_state(struct trip *trip, const struct oidc_wish *wish)
{
    const struct form_page *page = trip->page;
    struct slice origin = http_header_get(page->request, "Origin");
    struct buf *out = &trip->cookie;
    uint8_t state[STATE_SIZE];
    crypto_random(state, sizeof state);
    buf_add(out, slice_of("state="));
    buf_add_hex(out, state, sizeof state);
    buf_printf(out, "&at=%" PRId64 "&proof=%" PRIu64 "&keep=%s&link=", clock_wall_ms() / 1000,
               wish->proof, wish->keeps ? "on" : "");
    buf_add(out, wish->link);
    buf_add(out, slice_of("&uri="));
    text_escape_url(out, origin.len > 0 && origin.len <= URL_MAX
                             ? origin
                             : slice_from(page->ctx->thread->config->http.public_url));
    buf_add(out, slice_of("/-/oidc&back="));
    text_escape_url(out, page->back.len <= BACK_MAX ? page->back : slice_of("/"));
    take_state(trip, buf_slice(out));
}

static void add_cookie(struct trip *trip, struct buf *headers)
{
    struct slice code = derive(trip, "cookie\n", buf_slice(&trip->cookie));
    buf_printf(
        headers, "Set-Cookie: %s=%.*s.%.*s; Path=/-/oidc; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n",
        cookie_name, (int)code.len, code.at, (int)trip->cookie.len, trip->cookie.at,
        (int)STATE_AGE_S, config_is_secure(trip->page->ctx->thread->config) ? "; Secure" : "");
}

static bool read_cookie(struct trip *trip)
{
    struct slice fields = http_cookie_get(trip->page->request, cookie_name);
    struct slice given = slice_cut(&fields, '.'), code = derive(trip, "cookie\n", fields);
    if (given.len != code.len || !crypto_equal(given.at, code.at, code.len)) return false;
    take_state(trip, fields);
    trip->page->back = arena_keep(&trip->page->arena, params_get(&trip->state, "back"));
    return clock_wall_ms() / 1000 - (int64_t)params_number(&trip->state, "at", 0) <= STATE_AGE_S &&
           slice_equal(trip->flow.state, params_get(&trip->page->query, "state"));
}

/* ---- requests to the provider ---- */

static void ask(struct trip *trip, void (*run)(void *owner), void (*done)(void *owner))
{
    if (trip->page->view.provider.len == 0) {
        fail(trip, 404, "No provider is set up on this node.");
        return;
    }
    trip->line = sign_in_services_line(trip->services);
    if (job_thread_reserve(trip->line->thread, false))
        job_thread_run(trip->line->thread, trip->page->ctx->thread, run, done, trip);
    else
        fail(trip, 429, "Too many people are waiting for the provider. Try again in a moment.");
}

/* Responds and returns false if the request has failed. */
static bool has_worked(struct trip *trip)
{
    struct errmsg message;
    job_thread_release(trip->line->thread);
    context_update(trip->page->ctx);
    if (trip->rv == 0) return true;
    char quoted[2 * ERRMSG_MAX];
    log_warn("sign-in at the provider failed", "reason=%s",
             log_quote(quoted, sizeof quoted, slice_from(trip->errmsg.text)));
    errmsg_set(&message, "The provider failed: %s.",
               text_valid(slice_from(trip->errmsg.text)) ? trip->errmsg.text : "see the log");
    fail(trip, 424, message.text);
    return false;
}

static void run_begin(void *owner)
{
    struct trip *trip = owner;
    trip->rv = provider_begin(&trip->line->provider, &trip->flow, &trip->url, &trip->errmsg);
}

static void on_begun(void *owner)
{
    struct trip *trip = owner;
    if (!has_worked(trip)) return;
    add_cookie(trip, &trip->page->ctx->headers);
    form_page_redirect(trip->page, buf_slice(&trip->url));
    trip_free(trip);
}

void oidc_begin(struct form_page *page, const struct oidc_wish *wish)
{
    struct trip *trip = trip_new(page);
    page->task = NULL; /* it is freed before the provider answers */
    make_state(trip, wish);
    ask(trip, run_begin, on_begun);
}

static void run_finish(void *owner)
{
    struct trip *trip = owner;
    trip->rv = provider_finish(&trip->line->provider, &trip->flow, &trip->person, &trip->errmsg);
}

static void on_finished(void *owner)
{
    struct trip *trip = owner;
    if (!has_worked(trip)) return;
    if (trip->page->ctx->conn == NULL) { /* nobody would get the session's cookie */
        fail(trip, 400, "The browser has left.");
        return;
    }
    struct form_page *page = trip->page;
    struct task *task = acting_new(page->ctx, page->request);
    struct slice fields = http_cookie_get(page->request, cookie_name);
    task->outsider = (struct outsider){.way = WAY_PROVIDER, .person = trip->person};
    sender_id_of_session(&task->outsider.id, slice_from(trip->person.identity));
    task->outsider.proof = params_number(&trip->state, "proof", 0);
    params_read_form(&task->params, fields); /* for "link" and "keep" */
    trip_free(trip);
    form_page_start(page, task, &action_let_in);
}

static void fail_as_told(struct trip *trip, struct slice error)
{
    struct errmsg message;
    if (slice_is(error, "access_denied") || !text_is_ascii(error) || error.len == 0)
        errmsg_set(&message, "The provider did not sign you in.");
    else
        errmsg_set(&message, "The provider did not sign you in: %.*s.",
                   (int)slice_first(error, 64).len, error.at);
    fail(trip, 403, message.text);
}

void handle_oidc(struct request_context *ctx, const struct http_request *request)
{
    struct form_page *page = form_page_new(ctx, request, sign_in_show);
    if (page == NULL) return;
    struct trip *trip = trip_new(page);
    /* An invalid code counts like an invalid link, or one stranger could keep the queue full. */
    struct guesser guesser = {.address = context_ip(ctx)};
    trip->flow.code = params_get(&page->query, "code");
    trip->flow.issuer = params_get(&page->query, "iss");
    if (!read_cookie(trip))
        fail(trip, 400, "This sign-in took too long, or began in another browser or tab.");
    else if (trip->flow.code.len == 0)
        fail_as_told(trip, params_get(&page->query, "error"));
    else if (guesses_count(&trip->services->guesses, &trip->guess, &guesser, clock_ms()) > 0)
        fail(trip, 429, "There were too many failed attempts. Try again in a moment.");
    else
        ask(trip, run_finish, on_finished);
}

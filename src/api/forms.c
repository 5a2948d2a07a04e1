/* The forms of the pages. They work without JavaScript. */
#include "api/site_inside.h"
#include "base/clock.h"
#include "base/crypto.h"
#include "base/mem.h"
#include "base/text.h"
#include "node/commands.h"
#include "pages/pages.h"

struct posted { /* a message from a form without JavaScript */
    struct site *site;
    struct exchange *exchange;
    char room[ROOM_MAX];
    uint8_t room_len;
};

static void respond_see_other(struct site *site, struct exchange *exchange, struct slice to)
{
    buf_add(&site->headers, slice_of("Location: "));
    buf_add(&site->headers, to);
    buf_add(&site->headers, slice_of("\r\nCache-Control: no-store\r\n"));
    struct http_response response = {.status = 303, .headers = buf_slice(&site->headers)};
    exchange_respond(exchange, &response);
}

static enum chat_refusal take_name(struct site *site, struct slice name, struct who *who)
{
    buf_reset(&site->text);
    if (!text_name(&site->text, name)) return CHAT_NAME_INVALID;
    if (site_is_programs(site, buf_slice(&site->text))) return CHAT_NAME_TAKEN;
    who->identity.name_len = (uint8_t)site->text.len;
    memcpy(who->identity.name, site->text.at, site->text.len);
    site_add_cookie(site, who);
    return CHAT_ACCEPTED;
}

/* Gives the browser a name or, with "forget", removes its cookie. */
static void post_session(struct site *site, struct exchange *exchange, const struct params *params,
                         struct who *who)
{
    struct live_address address;
    struct slice back = params_get(params, "back");
    enum chat_refusal refusal = CHAT_ACCEPTED;
    if (params_get(params, "forget").len > 0)
        who_forget(&site->headers, &site->thread->keys, who, site_is_secure(site));
    else
        refusal = take_name(site, params_get(params, "name"), who);
    /* Redirect only to one of our own paths. pages_find ignores a query or fragment, which could
     * inject header lines, so cut them off. */
    buf_reset(&site->text);
    back = slice_first(back, slice_find(back, '?'));
    back = slice_first(back, slice_find(back, '#'));
    if (pages_find(back, &address, &site->text) != LIVE_FOUND) back = slice_of("/");
    buf_reset(&site->text);
    buf_add(&site->text, back);
    if (refusal != CHAT_ACCEPTED) buf_printf(&site->text, "?e=%s", chat_refusal_word(refusal));
    respond_see_other(site, exchange, buf_slice(&site->text));
}

static void post_rooms(struct site *site, struct exchange *exchange, const struct params *params)
{
    struct buf room;
    buf_init(&room, ROOM_MAX);
    buf_reset(&site->text);
    if (text_room(&room, params_get(params, "room")) && !pages_is_reserved(buf_slice(&room))) {
        buf_add_char(&site->text, '/');
        text_escape_url(&site->text, buf_slice(&room));
    } else {
        buf_add(&site->text, slice_of("/?e=invalid_room"));
    }
    buf_close(&room);
    respond_see_other(site, exchange, buf_slice(&site->text));
}

static void on_posted(void *owner, struct command_mail *mail)
{
    struct posted *posted = owner;
    struct site *site = posted->site;
    buf_reset(&site->headers);
    buf_reset(&site->text);
    buf_add_char(&site->text, '/');
    text_escape_url(&site->text, slice_make(posted->room, posted->room_len));
    if (mail->answer.kind == ANSWER_REFUSED)
        buf_printf(&site->text, "?e=%s", chat_refusal_word(mail->answer.refusal));
    else if (mail->answer.kind == ANSWER_UNKNOWN)
        buf_add(&site->text, slice_of("?e=unknown"));
    respond_see_other(site, posted->exchange, buf_slice(&site->text));
    mem_free(posted);
}

/* Converts line ends from CR LF, which browsers use in forms, to LF. */
static struct slice lines_of(struct buf *out, struct slice text)
{
    buf_reset(out);
    while (text.len > 0) {
        size_t place = slice_find(text, '\r');
        buf_add(out, slice_first(text, place));
        text = slice_skip(text, place);
        if (text.len == 0) break;
        if (!slice_starts(text, slice_of("\r\n"))) buf_add_char(out, '\r');
        text = slice_skip(text, 1);
    }
    return buf_slice(out);
}

static void post_message(struct site *site, struct exchange *exchange,
                         const struct http_request *request, const struct params *params,
                         const struct identity *identity)
{
    struct live_address address = {0};
    struct command_id id;
    uint8_t random[10];
    buf_reset(&site->text);
    if (pages_find(request->path, &address, &site->text) != LIVE_FOUND ||
        address.view != &chat_view) {
        site_not_found(site, exchange, request);
        return;
    }

    struct slice nonce = params_get(params, "nonce");
    crypto_random(random, sizeof random);
    if (nonce.len == 0)
        command_id_make(&id, clock_wall_ms(), random);
    else if (!command_id_from(&id, nonce)) {
        exchange_error(exchange, 400, "invalid_nonce", "The form's nonce is too long.");
        return;
    }

    struct posted *posted = mem_new(sizeof *posted);
    *posted = (struct posted){.site = site, .exchange = exchange, .room_len = address.room_len};
    memcpy(posted->room, address.room, address.room_len);
    struct send_message command = {.room = slice_make(address.room, address.room_len),
                                   .sender = identity_name(identity),
                                   .text = lines_of(&site->text, params_get(params, "message")),
                                   .sender_id = identity->sender_id,
                                   .id = id};
    struct command_mail *mail = command_mail_new(site->thread, &command);
    mail->on_answer = on_posted;
    mail->owner = posted;
    commands_send(site->thread, mail, exchange->conn);
}

/* Is the form's token valid, and was it made for this browser? */
static bool form_is_allowed(struct site *site, const struct http_request *request,
                            const struct params *params, const struct identity *identity)
{
    uint8_t csrf[16];
    struct slice origin = http_header_get(request, "Origin");
    if (origin.len > 0 && !access_allows(site->api, request, origin)) return false;
    return token_read_csrf(csrf, &site->thread->keys, params_get(params, "_csrf_token")) &&
           crypto_equal(csrf, identity->csrf, sizeof csrf);
}

/* Uses the session token of a page that moved here from a node with another host name, so that its
 * cookie is missing. This requires an Origin header, which is checked later: no other site can give
 * the reader an identity. */
static void read_session(const struct site *site, const struct http_request *request,
                         const struct params *params, struct who *who)
{
    struct identity identity;
    struct slice token = params_get(params, "session");
    if (token.len == 0 || http_header_get(request, "Origin").len == 0) return;
    if (token_read_session(&identity, &site->thread->keys, token, clock_wall_ms() / 1000) &&
        !identity_is_login(identity.session) && !identity_is_login(who->identity.session))
        who->identity = identity;
}

static void post_form(struct site *site, struct exchange *exchange,
                      const struct http_request *request)
{
    struct who who;
    struct params params;
    if (site_is_closed(site, exchange, request)) return;
    struct slice type = http_header_get(request, "Content-Type");
    struct slice media = slice_trim(slice_cut(&type, ';'));
    if (!slice_is(media, "application/x-www-form-urlencoded")) {
        exchange_error(exchange, 415, "unsupported_type",
                       "Forms must be sent as application/x-www-form-urlencoded.");
        return;
    }
    if (!site_identify(site, exchange, request, &who)) return;
    params_init(&params);
    params_read_form(&params, request->body);
    if (exchange->route == ROUTE_SESSION) read_session(site, request, &params, &who);
    buf_reset(&site->headers);

    if (params.is_broken) {
        exchange_error(exchange, 400, "invalid_form", "The form is not encoded correctly.");
    } else if (!form_is_allowed(site, request, &params, &who.identity)) {
        exchange_error(
            exchange, 403, "forbidden",
            "This form does not belong to a current page of this site. Reload the page.");
    } else if (exchange->route == ROUTE_SESSION && identity_is_login(who.identity.session)) {
        site_refuse_login(
            site, exchange, 403,
            "Your name comes from your login, so it cannot be changed here. To sign out, "
            "sign out of your login.");
    } else if (exchange->route == ROUTE_SESSION) {
        post_session(site, exchange, &params, &who);
    } else if (exchange->route == ROUTE_ROOMS) {
        post_rooms(site, exchange, &params);
    } else {
        post_message(site, exchange, request, &params, &who.identity);
    }
    params_close(&params);
}

void answer_form(struct exchange *exchange, const struct http_request *request,
                 const struct route_match *match)
{
    (void)match;
    post_form(exchange->api->site, exchange, request);
}

void answer_room(struct exchange *exchange, const struct http_request *request,
                 const struct route_match *match)
{
    if (exchange->method == HTTP_METHOD_POST)
        answer_form(exchange, request, match);
    else
        answer_page(exchange, request, match);
}

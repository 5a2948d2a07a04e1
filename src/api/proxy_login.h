/* Names from a login: a proxy that authenticates people names them in the header http.user_header.
 *
 * The header counts only if the connection comes from an address in http.user_header_from. From
 * anybody else it is ignored, and the visitor gets an identity by cookie (cookie.h).
 *
 * The value is a name in UTF-8. It is percent-decoded only with http.user_header_encoded: behind a
 * proxy that does not encode, the login "%6Bari" would otherwise be kari. It must follow the rules
 * for names without any cleaning: if invisible characters were dropped, one login could look like
 * another. An invalid value gets an error, never a different name.
 *
 * A login needs no cookie, because each request has the header. The WebSocket has it too, so a page
 * whose user has logged out or changed cannot connect again. An open WebSocket is closed after
 * http.user_recheck, so that its page has to connect again.
 */
#pragma once
#include "api/context.h"
#include "api/cookie.h"
#include "config/config.h"

enum login { LOGIN_NONE, LOGIN_KNOWN, LOGIN_INVALID };

/* Reads the header. Fills `identity` only if the login is known. */
enum login login_read(struct session *session, const struct config *config, const struct conn *conn,
                      const struct http_request *request);

/* Finds out who sends the request, by login or else by cookie. Returns NULL, or an error message
 * for the person if the login cannot be used. */
const char *login_identify(struct cookie *cookie, const struct request_context *ctx,
                           const struct http_request *request);

/* A person with a login opens a page. Marks as read what their browser's visitor has read
 * (who->visitor). Calls `go_on` when the page can show that: at once, or up to MARKERS_WAIT_MS
 * later on the person's first visit. */
void login_take_markers(struct web_thread *thread, const struct cookie *cookie,
                        void (*go_on)(void *owner), void *owner);

/* A WebSocket is about to open with this csrf id. Replaces it by that of the request's login, if
 * there is one. So the page of anybody else cannot join, and reloads. Returns 0, or the HTTP status
 * to answer: 403 if only the page has a login. Such a page must not reload, because it would do so
 * for ever behind a proxy that omits the header for WebSockets. */
int login_check_upgrade(uint8_t csrf[16], const struct config *config, const struct conn *conn,
                        const struct http_request *request);

/* How long a WebSocket may stay open, in ms. 0 = no limit. Behind a proxy each one has a limit,
 * because the proxy may require a login without naming the user. The limit is up to a quarter less
 * than http.user_recheck, so that pages do not all come back at once. */
uint32_t login_open_ms(const struct config *config);

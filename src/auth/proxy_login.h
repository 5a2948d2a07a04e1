/* Names from a login: a proxy that authenticates people names them in the header http.user_header.
 *
 * The header counts only if the connection comes from an address in http.user_header_from. From
 * anybody else it is ignored, and the visitor gets a session by cookie (cookie.h).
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
#include "auth/cookie.h"
#include "config/config.h"
#include "web/conn.h"

enum login { LOGIN_NONE, LOGIN_KNOWN, LOGIN_INVALID };

/* Reads the header. Fills `session` only if the login is known. */
enum login login_read(struct session *session, const struct config *config, const struct conn *conn,
                      const struct http_request *request);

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

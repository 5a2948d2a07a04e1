/* An easy handle with our rules, for all users of libcurl in this folder.
 *
 * A handle speaks only HTTP/1.1, plain or with TLS. It follows no redirects, and ignores http_proxy
 * and .netrc, so a secret goes only to the given address. It always verifies the certificate,
 * against the system's authorities, SSL_CERT_FILE and SSL_CERT_DIR. It leaves signals alone.
 */
#pragma once
#include <curl/curl.h>

#include "base/buf.h"

/* libcurl writes the cause of a failure to `error`, which must outlive the handle. */
CURL *easy_new(const char *url, char error[CURL_ERROR_SIZE]);

/* Sets the request's headers from lines such as "Name: value", each with a newline. The caller
 * frees the list after the transfer. */
struct curl_slist *easy_set_headers(CURL *easy, struct slice lines);
/* Appends the response's body to `body`. The transfer fails if it does not fit. */
void easy_keep_body(CURL *easy, struct buf *body);

/* Returns the final status, or 0 if none has arrived. */
int easy_status(CURL *easy);
/* For a header callback: is this the empty line after the final response's headers? */
bool easy_is_head_end(CURL *easy, struct slice header);

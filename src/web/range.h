/* Decides which part of a file a GET or HEAD asks for (RFC 9110, sections 13 and 14). Pure. */
#pragma once
#include "web/http.h"

struct range {
    int status;        /* 200, 206, 304, 412 or 416 */
    uint64_t from, to; /* of the body; `to` is not included */
};

/* Evaluates If-Match, then If-None-Match. Returns 412, 304 or 200. `etag` has its quotes, and may
 * be weak. No response has a Last-Modified, so If-Unmodified-Since and If-Modified-Since must be
 * ignored (13.1.3 and 13.1.4). */
int range_preconditions(const struct http_request *request, const char *etag);

/* Evaluates those, then If-Range and Range. `etag` must be strong. HEAD, several ranges and invalid
 * ones give the whole file. */
struct range range_of(const struct http_request *request, uint64_t size, const char *etag);

#include "client/easy.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/mem.h"

/* libcurl fails to make a handle or a list only if memory runs out. */
static void *must(void *allocated)
{
    if (allocated == NULL) mem_exhausted(0);
    return allocated;
}

static void set_from_environment(CURL *easy, CURLoption option, const char *variable)
{
    const char *value = getenv(variable);
    if (value != NULL && value[0] != '\0') curl_easy_setopt(easy, option, value);
}

/* The static program's libcurl knows no file of certificates: each system has its own place. */
static void find_certificates(CURL *easy)
{
    static const char *const files[] = {"/etc/ssl/cert.pem", "/etc/ssl/ca-bundle.pem",
                                        "/etc/pki/tls/certs/ca-bundle.crt",
                                        "/etc/ssl/certs/ca-certificates.crt"}; /* the last wins */
    char *known = NULL;
    curl_easy_getinfo(easy, CURLINFO_CAINFO, &known);
    for (size_t i = 0; known == NULL && i < sizeof files / sizeof *files; i++)
        if (access(files[i], R_OK) == 0) curl_easy_setopt(easy, CURLOPT_CAINFO, files[i]);
}

CURL *easy_new(const char *url, char error[CURL_ERROR_SIZE])
{
    CURL *easy = must(curl_easy_init());
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    /* With HTTP/2, a timeout leaves a dead connection in use for all later requests. */
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "livetea");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* never wait for a name lookup that hangs */
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, error);
    find_certificates(easy);
    set_from_environment(easy, CURLOPT_CAINFO, "SSL_CERT_FILE");
    set_from_environment(easy, CURLOPT_CAPATH, "SSL_CERT_DIR");
    return easy;
}

struct curl_slist *easy_set_headers(CURL *easy, struct slice lines)
{
    /* Without this line, libcurl waits for "100 Continue" before it sends a large body. */
    struct curl_slist *list = must(curl_slist_append(NULL, "Expect:"));
    LOCAL_BUF(line, lines.len + 1);
    while (lines.len > 0) {
        buf_reset(&line);
        buf_add(&line, slice_cut(&lines, '\n'));
        buf_add_char(&line, '\0');
        list = must(curl_slist_append(list, line.at));
    }
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, list);
    return list;
}

static size_t keep_body(const char *bytes, size_t size, size_t count, void *owner)
{
    struct buf *body = owner;
    buf_append(body, bytes, size * count);
    return body->overflowed ? 0 : size * count;
}

void easy_keep_body(CURL *easy, struct buf *body)
{
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, keep_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, body);
}

int easy_status(CURL *easy)
{
    long status = 0;
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    return status >= 200 ? (int)status : 0;
}

bool easy_is_head_end(CURL *easy, struct slice header)
{
    bool is_empty = header.len > 0 && (header.at[0] == '\r' || header.at[0] == '\n');
    return is_empty && easy_status(easy) != 0;
}

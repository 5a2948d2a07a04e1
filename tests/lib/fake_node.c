#include "fake_node.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

enum { ANSWERS_MAX = 64, UNASKED_S = 120 };

const char fake_silence[] = "(silence)";
static const char nonce_text[] = "HTTP/1.1 401 Unauthorized\r\nX-Livetea-Nonce: a-nonce\r\n\r\n{}";
static const struct fake_answer nonce = {nonce_text, sizeof nonce_text - 1};

struct line { /* a connection to a client */
    int fd;
    SSL *ssl; /* NULL: plain */
};

static ssize_t hear_some(const struct line *line, char *at, size_t size)
{
    if (line->ssl == NULL) return read(line->fd, at, size);
    return SSL_read(line->ssl, at, (int)size);
}

static ssize_t say_some(const struct line *line, const char *at, size_t len)
{
    if (line->ssl == NULL) return write(line->fd, at, len);
    return SSL_write(line->ssl, at, (int)len);
}

static bool asks_for_nonce(const char *request)
{
    return strncmp(request, "GET /api/cluster/backup HTTP", 28) == 0 &&
           strstr(request, "\r\nAuthorization: ") == NULL;
}

/* Reads a request with its body, or the first bytes if it is not HTTP. Returns true if it only
 * asks for a nonce. */
static bool hear(const struct line *line, int heard_fd)
{
    char request[16 * 1024];
    size_t len = 0, whole = SIZE_MAX;
    while (len < whole && len < sizeof request - 1) {
        ssize_t got = hear_some(line, request + len, sizeof request - 1 - len);
        if (got <= 0) break;
        len += (size_t)got;
        request[len] = '\0';
        if (request[0] < 'A') break;
        const char *end = strstr(request, "\r\n\r\n"), *field = strstr(request, "Content-Length: ");
        if (end == NULL) continue;
        whole = (size_t)(end - request) + 4;
        if (field != NULL && field < end) whole += strtoul(field + 16, NULL, 10);
    }
    if (write(heard_fd, request, len) != (ssize_t)len) _exit(1);
    return len > 0 && asks_for_nonce(request);
}

static void say(const struct line *line, const struct fake_answer *response)
{
    char byte;
    if (response->at == fake_silence) {
        while (hear_some(line, &byte, 1) > 0)
            continue;
        return;
    }
    for (size_t sent = 0; sent < response->len;) {
        ssize_t part = say_some(line, response->at + sent, response->len - sent);
        if (part < 0) _exit(1);
        sent += (size_t)part;
    }
}

static void serve(int listener, int heard_fd, const struct fake_answer *responses, size_t count,
                  SSL_CTX *tls)
{
    alarm(UNASKED_S); /* if no client comes, the test fails instead of hanging */
    if (tls != NULL) (void)signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < count;) {
        struct line line = {.fd = accept(listener, NULL, NULL)};
        if (line.fd < 0) _exit(1);
        if (tls != NULL) {
            line.ssl = SSL_new(tls);
            SSL_set_fd(line.ssl, line.fd);
        }
        char first; /* a client may leave after the handshake, if the certificate is another's */
        if (line.ssl == NULL || (SSL_accept(line.ssl) == 1 && SSL_peek(line.ssl, &first, 1) > 0)) {
            bool has_no_nonce = responses[i].len > 0 && responses[i].at[0] == FAKE_NO_NONCE[0];
            bool is_besides = hear(&line, heard_fd) && !has_no_nonce;
            struct fake_answer response = is_besides ? nonce : responses[i];
            if (has_no_nonce) response = (struct fake_answer){response.at + 1, response.len - 1};
            say(&line, &response);
            if (!is_besides) i++;
            if (line.ssl != NULL) SSL_shutdown(line.ssl);
        } else {
            i++;
        }
        SSL_free(line.ssl);
        close(line.fd);
    }
    _exit(0);
}

static int bind_any(unsigned *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    *port = ntohs(address.sin_port);
    return fd;
}

unsigned fake_node_gone(void)
{
    static unsigned port;
    if (port == 0) bind_any(&port); /* and never listens */
    return port;
}

static void start(struct fake_node *node, const struct fake_answer *responses, size_t answers_count,
                  SSL_CTX *tls)
{
    int heard[2];
    *node = (struct fake_node){0};
    int listener = bind_any(&node->port);
    assert_int_equal(listen(listener, 8), 0);
    assert_int_equal(pipe(heard), 0);
    node->heard_fd = heard[0];
    fflush(NULL);
    node->child = fork();
    assert_true(node->child >= 0);
    if (node->child == 0) serve(listener, heard[1], responses, answers_count, tls);
    close(listener);
    close(heard[1]);
}

void fake_node_start(struct fake_node *node, const struct fake_answer *responses,
                     size_t answers_count)
{
    start(node, responses, answers_count, NULL);
}

static size_t take_texts(struct fake_answer texts[ANSWERS_MAX], const char *const *responses)
{
    size_t count = 0;
    for (; responses[count] != NULL; count++) {
        assert_true(count < ANSWERS_MAX);
        texts[count] = (struct fake_answer){responses[count], strlen(responses[count])};
    }
    return count;
}

void fake_node_say(struct fake_node *node, const char *const *responses)
{
    struct fake_answer texts[ANSWERS_MAX];
    size_t count = take_texts(texts, responses);
    start(node, texts, count, NULL);
}

static X509 *make_certificate(EVP_PKEY *key, const struct fake_certificate *about)
{
    X509 *made = X509_new();
    X509_EXTENSION *names =
        X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, (char *)(uintptr_t)about->names);
    assert_non_null(names);
    X509_set_version(made, X509_VERSION_3);
    X509_gmtime_adj(X509_getm_notBefore(made), -86400);
    X509_gmtime_adj(X509_getm_notAfter(made), about->ends_in_s);
    const char *common_name = about->subject != NULL ? about->subject : "a test";
    X509_NAME *subject = X509_NAME_new();
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, (const unsigned char *)common_name, -1,
                               -1, 0);
    X509_set_subject_name(made, subject);
    X509_set_issuer_name(made, subject);
    X509_NAME_free(subject);
    X509_set_pubkey(made, key);
    X509_add_ext(made, names, -1);
    X509_EXTENSION_free(names);
    assert_true(X509_sign(made, key, EVP_sha256()) > 0);
    return made;
}

void fake_proxy_say(struct fake_node *node, const char *const *responses,
                    const struct fake_certificate *about)
{
    struct fake_answer texts[ANSWERS_MAX];
    size_t count = take_texts(texts, responses);
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = make_certificate(key, about);
    FILE *file = fopen(about->file, "w");
    assert_non_null(file);
    assert_int_equal(PEM_write_X509(file, certificate), 1);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(SSL_CTX_use_certificate(tls, certificate), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey(tls, key), 1);
    start(node, texts, count, tls);
    X509_free(certificate);
    EVP_PKEY_free(key);
    SSL_CTX_free(tls);
}

void fake_node_stop(struct fake_node *node)
{
    int status;
    size_t len = 0;
    ssize_t got;
    while ((got = read(node->heard_fd, node->heard + len, sizeof node->heard - 1 - len)) > 0)
        len += (size_t)got;
    close(node->heard_fd);
    assert_int_equal(waitpid(node->child, &status, 0), node->child);
    assert_int_equal(status, 0);
}

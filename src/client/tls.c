#include "client/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/file.h"
#include "base/mem.h"
#include "client/connection.h"

struct tls {
    SSL *ssl;
    int fd;
};

/* libssl returns NULL when it is out of memory. */
static void *must(void *made)
{
    if (made == NULL) mem_exhausted(0);
    return made;
}

/* ---- calls of libssl ---- */

enum step { STEP_HANDSHAKE, STEP_WRITE, STEP_READ };

/* libssl writes without MSG_NOSIGNAL, so this discards a SIGPIPE that it causes. A SIGPIPE from
 * standard output must still end the command. */
static int try_step(SSL *ssl, enum step step, void *at, size_t len, size_t *done)
{
    sigset_t pipe, before;
    int rv = 0;
    errno = 0;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, &before);
    ERR_clear_error();
    switch (step) {
    case STEP_HANDSHAKE: rv = SSL_connect(ssl); break;
    case STEP_WRITE: rv = SSL_write_ex(ssl, at, len, done); break;
    case STEP_READ: rv = SSL_read_ex(ssl, at, len, done); break;
    }
    int kept = errno;
    while (sigtimedwait(&pipe, NULL, &(struct timespec){0}) > 0)
        continue;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = kept;
    return rv;
}

/* Returns 0, ERR_TIMEOUT, ERR_IO with errno, or ERR_FORMAT with the reason in OpenSSL's queue. */
static int do_step(const struct tls *tls, enum step step, void *at, size_t len, size_t *done,
                   uint64_t deadline_ms)
{
    *done = 0;
    for (;;) {
        int rv = try_step(tls->ssl, step, at, len, done);
        if (rv == 1) return 0;
        int error = SSL_get_error(tls->ssl, rv);
        if (error == SSL_ERROR_ZERO_RETURN) return 0;
        if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
            short events = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
            rv = file_wait(tls->fd, events, deadline_ms);
            if (rv != 0) return rv;
            continue;
        }
        if (error == SSL_ERROR_SYSCALL && errno != 0) return ERR_IO;
        /* Without a close_notify, somebody may have cut the response short. */
        errno = ECONNRESET;
        bool is_cut = ERR_GET_REASON(ERR_peek_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING;
        return error == SSL_ERROR_SYSCALL || is_cut ? ERR_IO : ERR_FORMAT;
    }
}

/* ---- certificates ---- */

/* OpenSSL reads only the certificate that it needs from the folder. Loading the file with all of
 * them would take each command 30 ms. */
static int trust(SSL_CTX *context, const char *ca_file, struct errmsg *errmsg)
{
    SSL_CTX_set_default_verify_dir(context);
    if (ca_file == NULL || SSL_CTX_load_verify_file(context, ca_file) == 1) return 0;
    errmsg_set(errmsg, "cannot read CA certificates from %s", ca_file);
    return ERR_CONFIG;
}

static void expect_host(SSL *ssl, const char *given)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    char host[ADDRESS_MAX + 1];
    size_t len = strlen(given);
    if (given[len - 1] == '.') len--; /* "tea.example." is the same host, but not in certificates */
    snprintf(host, sizeof host, "%.*s", (int)len, given);
    if (inet_pton(AF_INET, host, bytes) == 1 || inet_pton(AF_INET6, host, bytes) == 1) {
        must(X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) == 1 ? ssl : NULL);
        return;
    }
    SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    must(SSL_set1_host(ssl, host) == 1 ? ssl : NULL);
    must(SSL_set_tlsext_host_name(ssl, host) == 1 ? ssl : NULL);
}

/* ---- errors ---- */

static void say_distrust(struct errmsg *errmsg, const struct address *address, long result)
{
    switch (result) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        errmsg_set(errmsg, "%s: the certificate is not valid for %s", address->url, address->host);
        return;
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        errmsg_set(errmsg,
                   "%s: this machine does not trust the issuer of the certificate. For a private "
                   "CA, set SSL_CERT_FILE to its certificate",
                   address->url);
        return;
    default:
        errmsg_set(errmsg, "%s: cannot verify the certificate: %s", address->url,
                   X509_verify_cert_error_string(result));
    }
}

static int say_why(const struct tls *tls, const struct address *address, int rv,
                   struct errmsg *errmsg)
{
    long result = SSL_get_verify_result(tls->ssl);
    if (rv == ERR_TIMEOUT) {
        errmsg_set(errmsg, "%s: no answer in time", address->url);
    } else if (rv == ERR_IO) {
        errmsg_set(errmsg, "%s: %s", address->url, strerror(errno));
    } else if (result != X509_V_OK) {
        say_distrust(errmsg, address, result);
        return ERR_DENIED;
    } else if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER) {
        errmsg_set(errmsg,
                   "%s: no TLS on this port. Use http:// for a node itself, https:// for a proxy",
                   address->url);
    } else {
        const char *reason = ERR_reason_error_string(ERR_peek_error());
        errmsg_set(errmsg, "%s: the TLS connection failed: %s", address->url,
                   reason == NULL ? "unknown reason" : reason);
    }
    return rv == ERR_FORMAT ? ERR_IO : rv;
}

int tls_open(struct tls **made, int fd, const struct address *address, const char *ca_file,
             uint64_t deadline_ms, struct errmsg *errmsg)
{
    static const unsigned char http[] = "\x08http/1.1"; /* no HTTP/2 */
    size_t none;
    SSL_CTX *context = must(SSL_CTX_new(TLS_client_method()));
    struct tls *tls = mem_new(sizeof *tls);
    *tls = (struct tls){.ssl = must(SSL_new(context)), .fd = fd};
    int rv = trust(context, ca_file, errmsg);
    SSL_CTX_free(context); /* tls->ssl keeps a reference */
    if (rv == 0) {
        SSL_set_min_proto_version(tls->ssl, TLS1_2_VERSION);
        SSL_set_verify(tls->ssl, SSL_VERIFY_PEER, NULL);
        SSL_set_alpn_protos(tls->ssl, http, sizeof http - 1);
        expect_host(tls->ssl, address->host);
        must(SSL_set_fd(tls->ssl, fd) == 1 ? tls : NULL);
        rv = do_step(tls, STEP_HANDSHAKE, NULL, 0, &none, deadline_ms);
        if (rv != 0) rv = say_why(tls, address, rv, errmsg);
    }
    if (rv == 0)
        *made = tls;
    else
        tls_close(tls);
    return rv;
}

void tls_close(struct tls *tls)
{
    if (tls == NULL) return;
    SSL_free(tls->ssl);
    mem_free(tls);
}

int tls_write(struct tls *tls, struct slice bytes, uint64_t deadline_ms)
{
    size_t sent;
    if (bytes.len == 0) return 0;
    /* Without SSL_MODE_ENABLE_PARTIAL_WRITE a success means that all bytes were written. */
    int rv = do_step(tls, STEP_WRITE, (void *)(uintptr_t)bytes.at, bytes.len, &sent, deadline_ms);
    return rv == ERR_FORMAT ? ERR_IO : rv;
}

int tls_read(struct tls *tls, void *at, size_t size, uint64_t deadline_ms, size_t *got)
{
    int rv = do_step(tls, STEP_READ, at, size, got, deadline_ms);
    return rv == ERR_FORMAT ? ERR_IO : rv;
}

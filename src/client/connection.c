#include "client/connection.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "client/tls.h"

/* ---- names ---- */

struct lookup {
    struct gaicb request;
    struct addrinfo hints;
    struct address address;
    struct lookup *next;
};

static _Thread_local struct lookup *late; /* lookups that go on after their deadline */

/* Frees late lookups that have ended meanwhile, and keeps `another` one, unless that is NULL. */
static void keep_late(struct lookup *another)
{
    for (struct lookup **at = &late; *at != NULL;) {
        struct lookup *lookup = *at;
        if (gai_error(&lookup->request) == EAI_INPROGRESS) {
            at = &lookup->next;
            continue;
        }
        *at = lookup->next;
        if (lookup->request.ar_result != NULL) freeaddrinfo(lookup->request.ar_result);
        mem_free(lookup);
    }
    if (another == NULL) return;
    another->next = late;
    late = another;
}

/* Returns one of getaddrinfo's codes, or EAI_INPROGRESS after the deadline. getaddrinfo can block
 * for minutes, so libc runs it on a thread. That thread cannot be stopped and writes to `lookup`
 * later, so a later call on our thread frees it. */
static int look_up(const struct address *address, uint64_t deadline_ms, struct addrinfo **found)
{
    struct lookup *lookup = mem_new(sizeof *lookup);
    struct gaicb *list[] = {&lookup->request};
    keep_late(NULL);
    lookup->address = *address;
    lookup->hints.ai_socktype = SOCK_STREAM;
    lookup->request = (struct gaicb){.ar_name = lookup->address.host,
                                     .ar_service = lookup->address.port,
                                     .ar_request = &lookup->hints};
    int rv = getaddrinfo_a(GAI_NOWAIT, list, 1, NULL);
    while (rv == 0 && (rv = gai_error(&lookup->request)) == EAI_INPROGRESS) {
        uint64_t now = clock_ms();
        if (now >= deadline_ms) {
            keep_late(lookup);
            return EAI_INPROGRESS;
        }
        struct timespec left = {.tv_sec = (time_t)((deadline_ms - now) / 1000),
                                .tv_nsec = (long)((deadline_ms - now) % 1000) * 1000000};
        gai_suspend((const struct gaicb *const *)list, 1, &left);
        rv = 0;
    }
    *found = lookup->request.ar_result;
    mem_free(lookup);
    return rv;
}

static int resolve(const struct address *address, uint64_t deadline_ms, struct addrinfo **found,
                   struct errmsg *errmsg)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    int rv = getaddrinfo(address->host, address->port, &hints, found);
    if (rv == EAI_NONAME) rv = look_up(address, deadline_ms, found);
    if (rv == 0) return 0;
    if (rv == EAI_INPROGRESS) {
        errmsg_set(errmsg, "%s: looking up the host name timed out", address->url);
        return ERR_TIMEOUT;
    }
    errmsg_set(errmsg, "%s: %s", address->url,
               rv == EAI_SYSTEM ? strerror(errno) : gai_strerror(rv));
    return ERR_IO;
}

/* ---- sockets ---- */

static int connect_to(const struct addrinfo *address, uint64_t deadline_ms, int *connected)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return ERR_IO;
    int rv = connect(fd, address->ai_addr, address->ai_addrlen) == 0 ? 0 : ERR_IO;
    if (rv != 0 && errno == EINPROGRESS) {
        int error = 0;
        socklen_t error_len = sizeof error;
        rv = file_wait(fd, POLLOUT, deadline_ms);
        if (rv == 0 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &error_len) == 0 &&
            error != 0) {
            errno = error;
            rv = ERR_IO;
        }
    }
    if (rv == 0) {
        *connected = fd;
        return 0;
    }
    int kept = errno;
    close(fd);
    errno = kept;
    return rv;
}

/* Tries all addresses of a name. Each gets an equal share of the remaining time. */
static int connect_to_any(const struct addrinfo *found, uint64_t deadline_ms, int *connected)
{
    int rv = ERR_IO;
    uint64_t left = 0;
    for (const struct addrinfo *address = found; address != NULL; address = address->ai_next)
        left++;
    for (const struct addrinfo *address = found; address != NULL && rv != 0;
         address = address->ai_next, left--) {
        uint64_t now = clock_ms();
        uint64_t share = deadline_ms > now ? (deadline_ms - now) / left : 0;
        rv = connect_to(address, now + share, connected);
    }
    return rv;
}

int connection_open(struct connection *connection, const struct address *address,
                    const char *ca_file, uint64_t deadline_ms, struct errmsg *errmsg)
{
    struct addrinfo *found = NULL;
    *connection = (struct connection){.fd = -1};
    int rv = resolve(address, deadline_ms, &found, errmsg);
    if (rv != 0) return rv;
    rv = connect_to_any(found, deadline_ms, &connection->fd);
    if (rv != 0) {
        errmsg_set(errmsg, "%s: %s", address->url,
                   rv == ERR_TIMEOUT ? "no answer in time" : strerror(errno));
    }
    freeaddrinfo(found);
    if (rv != 0 || !address->is_https) return rv;
    rv = tls_open(&connection->tls, connection->fd, address, ca_file, deadline_ms, errmsg);
    if (rv != 0) connection_close(connection);
    return rv;
}

void connection_close(struct connection *connection)
{
    tls_close(connection->tls);
    if (connection->fd >= 0) close(connection->fd);
    *connection = (struct connection){.fd = -1};
}

int connection_write(const struct connection *connection, struct slice bytes, uint64_t deadline_ms)
{
    if (connection->tls != NULL) return tls_write(connection->tls, bytes, deadline_ms);
    while (bytes.len > 0) {
        ssize_t sent = send(connection->fd, bytes.at, bytes.len, MSG_NOSIGNAL);
        if (sent >= 0) {
            bytes = slice_skip(bytes, (size_t)sent);
            continue;
        }
        if (errno == EINTR) continue;
        if (errno != EAGAIN) return ERR_IO;
        int rv = file_wait(connection->fd, POLLOUT, deadline_ms);
        if (rv != 0) return rv;
    }
    return 0;
}

int connection_read(const struct connection *connection, void *at, size_t size,
                    uint64_t deadline_ms, size_t *got)
{
    if (connection->tls != NULL) return tls_read(connection->tls, at, size, deadline_ms, got);
    for (;;) {
        ssize_t len = recv(connection->fd, at, size, 0);
        if (len >= 0) {
            *got = (size_t)len;
            return 0;
        }
        if (errno == EINTR) continue;
        if (errno != EAGAIN) return ERR_IO;
        int rv = file_wait(connection->fd, POLLIN, deadline_ms);
        if (rv != 0) return rv;
    }
}

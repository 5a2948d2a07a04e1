/* A fake node in a child process. It gives prepared answers, one for each connection, and records
 * the requests. If a command first asks for a nonce, it gets one in addition.
 */
#pragma once
#include <stddef.h>
#include <sys/types.h>

enum { FAKE_NODE_HEARD_MAX = 64 * 1024 };

struct fake_node {
    unsigned port;
    int heard_fd;
    pid_t child;
    char heard[FAKE_NODE_HEARD_MAX]; /* after fake_node_stop: all requests in order */
};

struct fake_answer { /* any bytes; empty: closes the connection without an answer */
    const char *at;
    size_t len;
};

/* As an answer: sends nothing and waits until the client closes the connection. */
extern const char fake_silence[];
/* Put this before an answer to use it also for a request that only asks for a nonce. */
#define FAKE_NO_NONCE "!"

/* The node ends by itself after the last answer. */
void fake_node_start(struct fake_node *node, const struct fake_answer *responses,
                     size_t answers_count);
/* The same with strings. The last element is NULL. */
void fake_node_say(struct fake_node *node, const char *const *responses);
/* Waits until all answers are given. Fails the test if they are not. */
void fake_node_stop(struct fake_node *node);

struct fake_certificate { /* self-signed */
    const char *names;    /* "DNS:localhost, IP:127.0.0.1" */
    long ends_in_s;       /* from now; negative: it has expired */
    const char *file;     /* where to write it, for clients that should trust it */
    const char *subject;  /* NULL = "a test" */
};

/* The same with TLS, like a node behind a proxy. A failed handshake counts as an answer. */
void fake_proxy_say(struct fake_node *node, const char *const *responses,
                    const struct fake_certificate *certificate);

/* A port of this machine at which nobody listens as long as the process runs. */
unsigned fake_node_gone(void);

/* Sends pushes to the browsers' push services (RFC 8030), and tries again after failures.
 *
 * Each entry of push.hosts has its own queue and its own requests in flight, so a slow service
 * delays no other. A push waits as a few numbers. Its owner composes it just before each attempt,
 * so nothing is sent that was read, removed or forbidden in the meantime.
 *
 *   2xx                    sent
 *   404, 410               the subscription is gone
 *   429, 5xx, no answer    more attempts, for most of an hour; all pushes to the device wait for
 *                          Retry-After. Microsoft says 406 instead of 429
 *   others                 failed
 *
 * All of it is in memory. For one thread.
 */
#pragma once
#include "base/err.h"
#include "chat/accounts/notifications.h"
#include "chat/ids.h"
#include "push/services.h"

enum {
    PUSH_PAYLOAD_MAX = 1945,      /* bytes; 2 KiB when encrypted, which all browsers take */
    PUSH_AGE_MAX_MS = 3600 * 1000 /* no older message is pushed */
};

struct push { /* of one message to one device */
    struct sender_id account;
    uint64_t session;      /* number of its event; it stands for the device */
    uint64_t subscription; /* the session's, when the push was last composed */
    uint64_t number;       /* of the message, or of a later_due; 0 for a test */
    struct room_id room;
    uint64_t topic;   /* a later push with this topic replaces it; 0 = none does */
    bool is_mention;  /* otherwise the person follows the room */
    bool is_reminder; /* it also counts as a mention */
    uint8_t attempts; /* so far */
    void *test;       /* the owner's, or NULL. A test goes first, and has only one attempt */
};

enum push_plan {
    PUSH_NOW,
    PUSH_LATER, /* compose it again in 15 seconds */
    PUSH_NEVER
};

struct push_message {
    struct subscription to; /* its slices must stay valid until the next call of `compose` */
    struct buf payload;
    const uint8_t *key; /* the cluster's, PUSH_PRIVATE_SIZE bytes */
};

enum push_result { PUSH_SENT, PUSH_GONE, PUSH_FAILED, PUSH_DROPPED /* it was not due any more */ };

struct sender_options {
    const char *hosts, *contact; /* settings; borrowed */
    int wake_fd;                 /* sender_run does not wait while this is readable */
    enum push_plan (*compose)(void *owner, struct push *push, struct push_message *message);
    /* Called once for each push. `problem` is empty unless it is gone or has failed. */
    void (*on_end)(void *owner, const struct push *push, enum push_result result,
                   const char *problem);
    void *owner;
};

struct push_figures { /* of one service, since the process started */
    char name[PUSH_SERVICE_NAME_MAX + 1];
    uint64_t sent, gone, failed, retried;
    uint64_t waiting; /* at the moment, including those in flight */
    int64_t problem_at_ms;
    struct errmsg problem; /* of the last attempt that failed; never names an endpoint */
};

struct push_status {
    size_t count;
    struct push_figures services[PUSH_SERVICES_MAX];
};

/* The wait after this many failed attempts, from 1 on. 0 = the push is given up. */
uint32_t sender_backoff_ms(size_t attempts);

struct sender;

/* Returns 0, or ERR_IO with the reason. */
int sender_new(struct sender **out, const struct sender_options *options, struct errmsg *errmsg);
/* Drops all pushes, also those in flight. */
void sender_free(struct sender *sender);

/* Queues a copy. `service` is the place of the endpoint's service. */
void sender_add(struct sender *sender, size_t service, const struct push *push);
/* Drops the waiting pushes, except tests. */
void sender_clear(struct sender *sender);
/* Starts the pushes that are due, and then waits up to `wait_ms` for answers. */
void sender_run(struct sender *sender, int wait_ms);

/* The lowest message whose first attempt has not ended, or UINT64_MAX. Leaves out pushes that a
 * slow service has held up, so that a new leader does not repeat all that came after them. */
uint64_t sender_lowest(const struct sender *sender);
const struct push_status *sender_status(const struct sender *sender);

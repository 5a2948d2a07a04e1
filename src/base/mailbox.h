/* Mailboxes carry messages between threads.
 *
 * Each thread owns one event loop and one mailbox. Sending a thread message passes its ownership
 * on: the sender must not touch it again, and the receiver frees it. Mails of one sender arrive in
 * order, as calls of on_msg in the receiver's loop. A reply is another thread messages.
 */
#pragma once
#include <stdbool.h>

#include <uv.h>

struct msg { /* the first member of every thread messages */
    struct msg *next;
    int kind; /* one of enum msg_kind, node/thread_messages.h */
};

typedef void (*msg_fn)(void *owner, struct msg *msg);

struct mailbox {
    uv_async_t doorbell;
    uv_mutex_t mutex; /* guards only `first` and `last` */
    struct msg *first, **last;
    struct msg
        *taken; /* the receiver's thread messages that are out of the queue but not yet delivered */
    void *owner;
    msg_fn on_msg;
};

/* Call from the thread that runs the loop. The mailbox must not move in memory. */
void mailbox_init(struct mailbox *box, uv_loop_t *loop, msg_fn on_msg, void *owner);
/* Any thread. Blocks only while another thread links a pointer. Takes ownership of the thread
 * message. */
/* Any thread. Never waits longer than it takes to link one pointer. Takes the thread message. */
void mailbox_send(struct mailbox *box, struct msg *msg);
/* For the receiver: is another thread messages waiting after the one being delivered? */
/* For its receiver: does another thread messages wait behind the one that is being delivered? */
bool mailbox_has_more(struct mailbox *box);

/* Call from the loop's thread after all senders have ended. Delivers the remaining thread messages.
 * Free the mailbox only after the loop has run out. */
void mailbox_close(struct mailbox *box);

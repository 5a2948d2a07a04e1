/* Decides who gets a push for a message, and composes it.
 *
 * A person gets one on each subscribed device if the message is among their mentions
 * (projections/inbox.h), or in a room that they follow. They get none if they have read it, may not
 * read it, have silenced the room or have quiet hours. While they use the chat somewhere, a mention
 * waits. A followed room pushes at most once a minute. A direct conversation or a thread pushes
 * at most every ten seconds, and only its newest message.
 *
 * A due reminder is pushed like a mention, but also in a silenced room.
 *
 * For the push thread.
 */
#pragma once
#include "chat/rate.h"
#include "node/thread_messages.h"
#include "push/sender.h"

enum { AUDIENCE_TOPICS = 4096 };

struct topic_state { /* of one conversation on one device */
    uint64_t topic;
    uint64_t newest;  /* number of the newest message whose push was queued */
    uint64_t next_ms; /* no push begins before this time */
};

struct audience {
    /* ---- the thread keeps these up to date ---- */
    const struct push_view *view;
    struct markers_view markers;
    struct event_reader *reader;
    const struct zones *zones;
    const char *hosts;
    const char *ui_language;

    /* ---- made from view->accounts when they have changed ---- */
    struct accounts *listed; /* a reference */
    struct buf people;       /* struct inbox_reader: people with a subscription */
    struct buf followers;    /* struct follower, by room */
    uint64_t oldest;         /* number of the oldest subscription; UINT64_MAX if there is none */

    struct rate followed_rate;
    struct topic_state topics[AUDIENCE_TOPICS]; /* by hash; a collision costs one more push */
    struct buf subscription;                    /* the body of the last one that was read */
};

void audience_init(struct audience *audience);
void audience_close(struct audience *audience);

/* Brings the lists up to date with the view. */
void audience_update(struct audience *audience);
/* Adds the pushes for this message or later_due, or for the new mentions of this edit. Call it
 * within a transaction of the reader. */
void audience_add(struct audience *audience, const struct event *message, struct sender *sender);
/* Adds a test. Returns false if there is no such subscription, or its service is not listed. */
bool audience_add_test(struct audience *audience, const struct push *push, struct sender *sender);

/* For struct sender_options. */
enum push_plan audience_compose(struct audience *audience, struct push *push,
                                struct push_message *message);

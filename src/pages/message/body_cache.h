/* A cache for the HTML of a room's newest messages. The room's topics with the same language
 * share it, whatever their time zones.
 *
 * It has PAGE_MESSAGES entries for each language, as many as a page shows. Belongs to one thread.
 */
#pragma once
#include "base/buf.h"
#include "base/shared.h"
#include "chat/accounts/accounts.h"
#include "chat/read_model.h"
#include "chat/rooms/catalog.h"
#include "pages/overview.h"

struct body {
    uint64_t number; /* of the message; 0 = empty entry */
    bool has_head;   /* see body_cache_get */
    struct shared *markup;
};

enum shown_in { IN_ROOM, IN_THREAD, IN_PINS };

struct body_cache {
    enum shown_in shown_in;
    uint8_t language;                  /* of the line that is being made */
    struct body *rings[LANGUAGES_MAX]; /* indexed by seq; NULL until the first message */
    /* Mentions can mean the people who wrote here recently (recent, older) or are online
     * (overview). Each may be NULL. */
    const struct recent_messages *recent;
    const struct overview *overview;
    const struct message *older; /* for a page of older messages, which are not cached; else NULL */
    size_t older_count;
    /* Finds any message of the room. The caller releases it with message_drop.
     * NULL = such messages count as removed. */
    bool (*find)(void *owner, uint64_t number, struct message *message);
    /* Is the room's previous message known to have the same `sender` as this one?
     * NULL = nobody changes their name. */
    bool (*follows_same_name)(void *owner, const struct event *message);
    void *owner;
    struct accounts *const *accounts; /* where the thread keeps its newest table, or NULL */
    struct catalog *const *catalog;   /* the same */
};

/* In these two, `bodies` may be NULL. */
static inline const struct accounts *body_cache_accounts(const struct body_cache *bodies)
{
    return bodies == NULL || bodies->accounts == NULL ? NULL : *bodies->accounts;
}

static inline uint8_t body_cache_language(const struct body_cache *bodies)
{
    return bodies == NULL ? LANGUAGE_ENGLISH : bodies->language;
}

/* Returns what is needed to render these messages without caching them. Accepts NULL. */
struct body_cache body_cache_for(const struct body_cache *bodies, const struct message *messages,
                                 size_t count);
/* Finds a message of the room that is not gone. The caller releases it. Accepts NULL. */
static inline bool body_cache_find(const struct body_cache *bodies, uint64_t number,
                                   struct message *message)
{
    /* The store may not have the cut yet. */
    if (bodies == NULL || bodies->find == NULL ||
        (bodies->recent != NULL && number <= bodies->recent->gone_number))
        return false;
    return bodies->find(bodies->owner, number, message);
}

/* Does the message get a head in every time zone? A bot's always does, so that alerts stand apart.
 * So does the first under a new name, although its stored `run` goes on. Accepts NULL. */
bool body_cache_begins_run(const struct body_cache *bodies, const struct event *event);

/* Returns a new reference to the HTML of a message: its text, the quoted line and the reactions.
 * `has_head`: the line shows the sender's name. If it does not, the HTML names the sender for
 * screen readers. `bodies` may be NULL, then nothing is cached. Empties `scratch`. */
struct shared *body_cache_get(struct body_cache *bodies, const struct event *event, bool has_head,
                              struct buf *scratch);
/* The message has changed, so its HTML must be made again. Accepts NULL. */
void body_cache_forget(struct body_cache *bodies, const struct event *event);
void body_cache_close(struct body_cache *bodies);

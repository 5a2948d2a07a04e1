/* The rooms that a web thread shows, with their newest messages and their topics.
 *
 * The first view, page or API request that needs a room opens it: the domain thread then sends the
 * room's newest messages, and from then on every event. A room is closed 10 s after the last of
 * them has left. Empty rooms, and those above ROOMS_IDLE_MAX, are closed earlier.
 *
 * For each language, a room has one topic for all time zones that show the same times. New messages
 * are rendered once for each topic, at the end of the turn in which they arrive, and go to all its
 * readers. A topic without readers is freed with the next overview.
 */
#pragma once
#include "base/locale.h"
#include "chat/read_model.h"
#include "chat/rooms/room.h"
#include "live/pubsub.h"
#include "node/worker/web_thread.h"

struct rooms;
struct room;

struct room_waiter {   /* one user of a room; the caller embeds it in its own struct */
    struct room *room; /* NULL: none */
    /* Called once, when the room's messages have arrived, perhaps within rooms_open. `status` is 0
     * or an ERR_ code. After an error the waiter is no longer in the room. */
    void (*on_ready)(struct room_waiter *waiter, int status);
    /* Called after new messages. May be NULL. */
    void (*on_messages)(struct room_waiter *waiter);
    /* Called after a message was changed or added to a thread, with that message. Called with NULL
     * if any may have changed. May be NULL. */
    void (*on_change)(struct room_waiter *waiter, const struct event *message);
    struct room_waiter *next, *prev;
    bool is_ready;
};

struct rooms *rooms_new(struct web_thread *thread, const struct live_host *host);
void rooms_free(struct rooms *rooms);

/* Set the waiter's callbacks first. It stays in the room until rooms_leave. */
void rooms_open(struct rooms *rooms, struct room_waiter *waiter, struct room_access *access);
void rooms_leave(struct rooms *rooms, struct room_waiter *waiter);

/* The room's newest messages. Call it after on_ready. */
const struct recent_messages *room_recent(const struct room *room);
/* Would those alone give a short page, although the room has older messages? That happens when most
 * of them are replies in threads. */
bool room_lacks_lines(const struct room *room);
/* Call it after on_ready. */
struct room_state room_state_of(const struct room *room);
/* Finds a message of a room, in memory or in the store. The caller releases it (message_drop). */
bool rooms_read(struct rooms *rooms, const struct room_access *access, uint64_t number,
                struct message *message);
/* Returns the room's topic for a locale, and makes it if necessary. Use it in this turn of the
 * loop: without readers it is soon freed. */
struct topic *room_topic(struct rooms *rooms, struct room *room, struct locale locale);
/* Makes a topic with a page of the room's older messages, newest first, for one response. Free it
 * with rooms_place_free. */
struct topic *rooms_place_new(struct rooms *rooms, struct room *room, struct locale locale,
                              const struct message *messages, size_t count);
void rooms_place_free(struct topic *place);
/* Like room_topic, for a page of PAGE_TABLE (pages/pages.h). */
struct topic *rooms_page_topic(struct rooms *rooms, size_t page, struct locale locale);

/* ---- for web_thread ---- */
/* Handles a message from the domain thread. Does not free it. */
void rooms_loaded(struct rooms *rooms, struct room_msg *msg);
/* Adds a new event to its room, if the thread shows it. `applied_ns`: see struct events_msg. */
void rooms_add(struct rooms *rooms, const struct event *event, struct shared *bytes,
               uint64_t applied_ns);
/* Shows the newest messages again whose sender's name differs from that in `before`. */
void rooms_rename(struct rooms *rooms, const struct accounts *before);
/* Sends new messages to their readers. Call it at the end of each turn of the loop. */
void rooms_flush(struct rooms *rooms);
/* Does the room hold back messages, because it pauses after a flood? Call it after rooms_flush. */
bool rooms_is_resting(const struct rooms *rooms, struct slice name);
/* Has the room sent all its events to its readers? */
bool rooms_is_sent(const struct rooms *rooms, struct slice name);
/* Updates pages with a new overview, and takes its own reference. Rooms whose people have not
 * changed get it from rooms_list_some, because thousands take too long for one turn of the loop.
 */
void rooms_overview(struct rooms *rooms, struct shared *overview);
/* Gives the newest lists to the next few rooms. Returns true after the last room. If newer lists
 * have come meanwhile, the next round begins then, and rooms_is_listing stays true. */
bool rooms_list_some(struct rooms *rooms);
bool rooms_is_listing(const struct rooms *rooms);
/* Closes unused rooms above ROOMS_IDLE_MAX, because anybody can open rooms under any name. Call it
 * at the end of each turn of the loop. */
void rooms_trim(struct rooms *rooms);
/* Closes rooms that are unused for a while, and empty ones at once. Call it once a second. */
void rooms_sweep(struct rooms *rooms);
size_t rooms_count(const struct rooms *rooms);
/* For tests: the number of topics. */
size_t rooms_topics(const struct rooms *rooms);

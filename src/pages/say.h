/* The topic "say": messages and reports from the page's script, whichever page is open.
 *
 * The script (assets/connection/outbox.js) keeps each message until the server has accepted it, and
 * sends them here one by one. This is the engine's second topic, so the reply arrives even if the
 * user has opened another page since. docs/internals/liveview.md has the frames. To add an event,
 * add a row to `events` in say.c. One web thread.
 */
#pragma once
#include "pages/socket.h"

extern const struct second_topic say_topic;

struct followed {    /* rooms that the page gets notices of, whichever room it shows */
    uint64_t number; /* of the last message that was checked for notices; kept by the host */
    size_t count;    /* only for an open cluster: an account's memberships say what it follows */
    struct room_id rooms[FOLLOWED_MAX];
    uint64_t reminded; /* the page still needs the reminders after this event; 0 = it needs none */
};

/* Reads a member that has the number of a message. Returns 0 if it is missing or invalid. */
uint64_t say_number(const struct json *payload, const char *name);
/* Reports a removed message to all readers of a page, because old replies on it may quote it. */
void say_removed(const struct topic *page, uint64_t number);
/* Tells the page to drop its copy of a room (pages/room/cached_rooms.h). */
void say_forget(struct channel *channel, uint32_t id);
/* Tells the page to request its quotes of linked messages again (pages/room/cached_rooms.h). */
void say_quotes_changed(struct channel *channel);
/* Tells a page that has the list of custom emoji that it is outdated. It hears that once. */
void say_emoji_changed(struct page_socket *socket);
/* Tells the page whether to look for another node, unless it knows already. */
void say_stranded(struct page_socket *socket, bool is_stranded);

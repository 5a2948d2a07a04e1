/* The real pages (src/pages) on a fake host, as one browser sees them. There is a topic for each
 * kind of page, so all rooms have the messages of the lobby.
 */
#pragma once
#include "fake_host.h"
#include "pages/pages.h"

struct chat_pages {
    struct fake_host fake; /* first, because its functions get a pointer to it */
    struct topic chat, others[PAGES];
    struct shared *overview;
    struct page_socket socket;
    uint64_t number; /* of the last event */
};

void chat_pages_init(struct chat_pages *site);
void chat_pages_close(struct chat_pages *site);

struct topic *chat_pages_topic(struct chat_pages *site, const struct view *view);
/* Opens a connection for this person, and closes the one before. */
void chat_pages_connect(struct chat_pages *site, const struct session *who);
/* Shows a overview, and owns it from now on. */
void chat_pages_show(struct chat_pages *site, struct shared *bytes);
/* Adds a message to the room. */
void chat_pages_say(struct chat_pages *site, const struct message *message);

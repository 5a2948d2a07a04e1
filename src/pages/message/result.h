/* A message in a list of search results or mentions. results.heex renders such a list.
 *
 * Pages keep only numbers, and read the messages for each rendering. So a message disappears when
 * it is removed, or when the reader loses its room.
 */
#pragma once
#include "base/arena.h"
#include "chat/search/search.h"
#include "pages/page.h"

struct result { /* the texts are in the arena */
    struct slice id, path, sender;
    struct slice key, room; /* of its room: the key, and the title for this reader */
    struct html text, when;
    const char *classes;
    const char *label; /* see person_label */
    bool is_unread;
};

/* Returns false if the reader cannot see this message. `search` may be NULL. */
bool result_make(struct result *result, struct live *live, uint64_t number,
                 const struct search *search, struct arena *arena);
/* Fills in all but `text`, `classes` and `is_unread`. */
void result_describe(struct result *result, struct live *live, const struct event *message,
                     struct arena *arena);
/* Adds the title of a room that the reader may read, and otherwise only its key. */
void result_add_room(struct buf *out, const struct live *live, struct slice key);

/* Replies to the event "quotes" with the beginnings of those messages that the reader may read. A
 * missing, a removed and a private message look the same. `numbers`: as in struct page_info. */
void result_answer_quotes(struct live_event *event, const uint64_t *numbers);

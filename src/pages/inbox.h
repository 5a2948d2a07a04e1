/* A reader's mentions: those in the index (chat/mentions.h) that they may see.
 *
 * A mention is unread until the reader's position in its room has passed it, or they mark all as
 * read. One that an edit has added is unread until they look into its room again.
 *
 * Replies in threads are listed apart. They are unread until the reader has seen them there.
 */
#pragma once
#include "chat/mentions.h"
#include "pages/page.h"

struct inbox_item {
    struct mention mention;
    bool is_unread;
};

struct inbox {
    struct inbox_item *items; /* by room, then by number; each message once */
    size_t count, size;
};

/* Lets mentions wait for a browser with a name, from event `number` on, unless they do already.
 * Does nothing for an account, whose mentions wait from its creation on. */
void inbox_begin(const struct live *live, uint64_t number);

/* Reads the unread mentions, and with `has_read` the others, too. */
void inbox_read(struct inbox *inbox, const struct live *live, bool has_read);
/* The same for replies in threads. */
void inbox_read_threads(struct inbox *inbox, const struct live *live, bool has_read);
/* Appends the replies in threads that name the reader, read or not. */
void inbox_add_named_replies(struct inbox *inbox, const struct live *live);
void inbox_close(struct inbox *inbox);
/* Returns how many items are of this room, and sets `first` to the place of the first one. */
size_t inbox_of_room(const struct inbox *inbox, const struct room_key *room, size_t *first);

/* Does a mention with these new targets concern the reader? `ways`: see name_ways. */
bool inbox_takes(const struct live *live, const uint64_t *ways, const struct mention *mention,
                 const uint64_t *targets, size_t count);

/* ---- for a person without a page ---- */

struct inbox_reader {
    const struct sender_id *id;
    const struct account *account; /* NULL in an open cluster */
    struct slice name;             /* only there */
    struct mentions *mentions;
    uint64_t (*position)(const void *owner, const struct room_key *room); /* of a read marker */
    const void *owner;
};

struct inbox_summary {
    uint64_t unread;  /* mentions and replies */
    bool has_message; /* one of them is the message `number` */
};

struct inbox_summary inbox_summarize(const struct inbox_reader *reader, uint64_t number);
/* As inbox_takes. */
bool inbox_concerns(const struct account *account, const struct mention *mention,
                    const struct mention_targets *targets);

/* A reader's scheduled messages (chat/schedules/schedules.h): their rows on the page Later, and
 * their count above a message box. assets/later/send_later.js has the form, and handles the rows'
 * buttons. */
#pragma once
#include "base/arena.h"
#include "pages/page.h"

struct scheduled_row { /* the template's fields; the texts are in the arena */
    uint64_t id, thread, due_ms, minute;
    struct slice html_id, place; /* the row's id in the page, and the title of its room */
    struct slice room, path;     /* of its room, and of its room or thread; empty if that is lost */
    struct slice text;           /* empty until this node has stored it */
    struct slice days, zone;     /* of a repeat: the bits of struct weekly, in decimal */
    struct slice repeats;        /* the same in words */
    struct html excerpt, due;
    struct slice partner, partner_zone; /* see scheduled_partner_zone */
    const char *mark, *classes;
    const char *reason;  /* why it is not sent, or NULL */
    bool is_past_reason; /* it held when the message was due, and may hold no more */
    const char *resume;  /* the label of the button that lets it go on, or NULL */
    bool may_change;
};

/* Fills up to SCHEDULES_MAX rows, and returns their count. Those that need the reader come first,
 * then the others by their time. */
size_t scheduled_fill_rows(struct scheduled_row *rows, const struct live *live,
                           struct arena *arena);
/* Returns the sentence that counts the reader's messages for a room, or else an empty one. With
 * `thread` 0, it includes all the room's threads. */
struct slice scheduled_count(const struct live *live, const struct room_card *card, uint64_t thread,
                             struct arena *arena);
/* The time zone of the other person in a direct conversation, or an empty one. Takes NULL. */
struct slice scheduled_partner_zone(const struct live *live, const struct account *partner);

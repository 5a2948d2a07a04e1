/* A person's inbox: the projections, as seen with their account and their read markers.
 *
 * This is the read check of the projections. It is also the only place that says what is unread:
 *
 *   messages   others' lines after their position, in a room that they are in and have not muted
 *   mentions   messages that name or quote them, @all in such a room, and each direct message. A
 *              mention is unread until their position has passed it, or they mark all as read. One
 *              that an edit has added is unread until they see that message again
 *   replies    in threads that they follow, or that name them; until they have seen them there. In
 *              a thread that they have marked as unread, its own marker alone decides
 *   reminders  saved messages that are due (later.h), also in a muted room; until Done or Snooze
 *
 * A streamed direct message or reply counts like a mention that an edit has added. So it is unread
 * for somebody who has seen only its beginning.
 *
 * A name means the account that has it today, in messages since the account got it. So a mention
 * of an outsider in a private room appears when they join, on every node. In an open cluster, a
 * former name still means a person in the messages from before they changed it.
 *
 * All answers are for one room, so a change costs only where it shows. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/markup/names.h"
#include "projections/projections.h"

/* For buffers of rooms or items. The projections, which are in memory, are the real limit. */
#define INBOX_ARRAY_MAX (SIZE_MAX / 2)

enum { INBOX_FORMER_MAX = 4 * NAME_WAYS }; /* targets for the names that a visitor had before */

struct markers_view;

struct inbox_reader {
    const struct projections *projections;
    const struct accounts *accounts;
    const struct sender_id *id;
    struct slice name;                  /* only in an open cluster */
    const struct markers_view *markers; /* has their former names there; may be NULL */
    /* Returns the position of one of their read markers (chat/messages/read_marker.h). */
    uint64_t (*position)(const struct inbox_reader *reader, const struct room_key *room);
    const void *owner;
    uint64_t read_after; /* INBOX_READ gives only the read items after this event; 0 = all */
    /* For a page of one room: INBOX_DIRECT gives this many after that seq; 0 = all. */
    uint64_t direct_max, direct_after;
    /* ---- set by inbox_open ---- */
    const struct account *account;    /* NULL in an open cluster */
    uint64_t first_start, last_start; /* of a visitor's marker_of_start; 0 = none */
    size_t targets_count;
    struct inbox_target {
        uint64_t target;
        uint64_t after;  /* it means the person after this event */
        uint64_t before; /* and before this one; 0 = until today */
    } targets[NAME_WAYS + 2 + INBOX_FORMER_MAX];
};

/* Completes the reader. Call it again when their account has changed. */
void inbox_open(struct inbox_reader *reader);
/* Does a change of this marker need inbox_open, too? That is true for a marker_of_start, and for a
 * marker_of_name that some message mentions. */
bool inbox_needs_opening(const struct projections *projections, const struct room_key *marker);

/* Fills an empty buffer with the rooms in which something may wait, uint64_t each, in rising
 * order. In an open cluster, those with only unread messages are missing. */
void inbox_rooms(struct buf *out, const struct inbox_reader *reader);

/* ---- counts ---- */

struct unread {
    uint64_t messages, mentions, replies;
    uint64_t replies_in_room; /* the replies that `messages` counts, too */
    uint64_t named;           /* the replies that INBOX_NAMED lists */
    uint64_t reminders;
};

/* The seq of the first unread message, or 0 if that is unknown. Messages from before somebody
 * joined a room count as read. `membership` may be NULL. */
uint64_t first_unread(uint64_t position, const struct membership *membership);
/* The number of unread lines in a room. `from` is the result of first_unread, and not 0. */
uint64_t inbox_count_lines(const struct inbox_reader *reader, const struct room_row *room,
                           uint64_t position, uint64_t from);
/* The position that evicted markers have left for this thread (read_threads.h), or 0. */
uint64_t inbox_range_position(const struct inbox_reader *reader, uint64_t thread);
struct unread inbox_count(const struct inbox_reader *reader, uint64_t room);

/* ---- items ---- */

enum inbox_part {
    INBOX_MENTIONS = 1, /* without those among INBOX_DIRECT */
    INBOX_DIRECT = 2,   /* unread direct messages */
    INBOX_NAMED = 4,    /* replies that name or quote the person */
    INBOX_REPLIES = 8,  /* those, and all others in followed threads */
    INBOX_READ = 16,    /* also the items that are read */
    INBOX_MUTED = 32,   /* also the replies in muted rooms */
    INBOX_OWN = 64,     /* with INBOX_READ: also the person's own replies */
    INBOX_LINES = 128   /* all unread messages count as direct ones, in any room of the person */
};

struct inbox_item {
    uint64_t room;
    uint64_t number; /* of the message; 0 for INBOX_DIRECT */
    uint64_t seq;    /* 0 for a reply that is only in its thread */
    uint64_t thread; /* 0 unless it is among the replies */
    uint64_t since;  /* number of the event that made it an item: the message, or an edit */
    bool is_unread;
    bool is_named; /* it names or quotes the person */
};

/* Has an edit made this item, which the person has not seen? */
bool inbox_is_edit_unread(const struct inbox_reader *reader, const struct inbox_item *item);

typedef void (*inbox_fn)(void *owner, const struct inbox_item *item);

/* Calls `take` for the room's items of these parts. */
void inbox_each(const struct inbox_reader *reader, uint64_t room, unsigned parts, inbox_fn take,
                void *owner);

/* Does the room have such an item from the event `newest` or before? Pages of rooms that are
 * ordered by this stay in their order when messages arrive. */
bool inbox_has_items(const struct inbox_reader *reader, uint64_t room, unsigned parts,
                     uint64_t newest);

/* Appends the items of all rooms, struct inbox_item each. */
void inbox_list(struct buf *items, const struct inbox_reader *reader, unsigned parts);

enum { INBOX_ALL_ROOMS = 0 };

/* Fills an empty buffer with the person's saved messages in one room or all, struct later_row each.
 * Reminders come first, by their time. The others follow, the last saved first. */
void inbox_later(struct buf *items, const struct inbox_reader *reader, uint64_t room);

/* Has this message, edit or later_due made an item for the person? It may be read already. */
bool inbox_concerns(const struct inbox_reader *reader, const struct event *event);

/* The rooms that an account is in, and how it has marked them.
 *
 * Memberships are part of the account (account.h). So every thread gets a change of access with the
 * table of accounts, before any later message. A private room is open to its members only. For a
 * public room, a membership puts it into the person's sidebar, and opens it to a guest. Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

enum {
    ID_LIST_MAX = 400,      /* accounts in one event */
    JOINED_ROOMS_MAX = 500, /* of one account, without direct conversations */
    JOINED_DIRECT_MAX = 4000
};

struct id_list { /* in rising order, each once */
    size_t count;
    struct sender_id ids[ID_LIST_MAX];
};

/* Returns false if the text is not IDS (kinds.h). */
bool id_list_read(struct id_list *list, struct slice text);
void id_list_add(struct buf *out, const struct id_list *list);
/* Keeps the order. Returns false if the list is full. */
bool id_list_put(struct id_list *list, const struct sender_id *id);
bool id_list_has(const struct id_list *list, const struct sender_id *id);

enum { /* the flags of a membership. room_marked sets those that have a name here */
       MEMBERSHIP_STARRED = 1, /* "starred" */
       MEMBERSHIP_MUTED = 2,   /* "muted" */
       MEMBERSHIP_HIDDEN = 4,  /* "hidden": until the room has more than `hidden_at` messages */
       MEMBERSHIP_PRIVATE = 8,
       MEMBERSHIP_DIRECT = 16,
       /* Without these two, only mentions notify. Setting one clears the other. */
       MEMBERSHIP_FOLLOWED = 32, /* "followed": all messages notify */
       MEMBERSHIP_SILENCED = 64, /* "silenced": nothing does */
       MEMBERSHIP_MANAGER = 128  /* manager_set has appointed the person */
};

struct membership {
    struct room_id room;
    uint64_t since;                /* number of the event by which the account joined */
    uint64_t joined_at, hidden_at; /* how many messages the room had then */
    unsigned flags;
    bool is_parted; /* read-only, and gives no sight (guest_isolation.h); not stored */
};

/* The messages of the room that notify: "all", "mentions" or "nothing". */
static inline const char *membership_notify(unsigned flags)
{
    if ((flags & MEMBERSHIP_FOLLOWED) != 0) return "all";
    return (flags & MEMBERSHIP_SILENCED) != 0 ? "nothing" : "mentions";
}

/* Returns the body of the room_marked that makes this choice, or NULL for an invalid one. */
const char *membership_notify_mark(unsigned flags, struct slice choice);

/* Reads the body of room_marked. */
bool membership_mark_read(unsigned *flag, struct slice body);

/* Lists the accounts whose memberships the event changes. */
void membership_subjects(struct id_list *ids, const struct event *event);
/* Ends the appointments as a manager, for a person who becomes a guest. */
void memberships_demote(struct membership *all, size_t count);
/* Applies the event to the memberships of one of those accounts, which are sorted by room and have
 * space for one more. Returns their new number. */
size_t memberships_apply(struct membership *all, size_t count, const struct sender_id *account,
                         const struct event *event);

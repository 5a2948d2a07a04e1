/* A room's key and names, and its state apart from its messages.
 *
 * Events and addresses name a room by its key, which never changes. A public room's key is its
 * first name. Later names are aliases (catalog.h). A private room's key is "~" and its id in hex,
 * and its title is erased when it is replaced. A direct conversation is a private room whose id
 * follows from its people (ids.h), so the same people always get the same one.
 *
 * The state is one encoded value that follows from the room's events (room_state_follows). The
 * store, the threads and the pages pass it on, and only this module opens it. NULL or an empty
 * value is the state of a new room. The event store keeps it in one of two forms:
 *
 *   after an event of version 2   the description
 *   after one of version 3        0 u8 | flags u8: 4 lacks_creation, 64 was_default, switches
 *                                 | creator 16 | description_number, title_number, gone_seq,
 *                                 gone_number and deleted_number, u64 each | retention_s u32
 *                                 | description, names and people, each after its length u16
 *                                 | the same for pins, notes and slack_id, up to the last one that
 *                                 is not empty. Notes and slack_id need version 4
 *                                 | in the bin, after all of those: binned_number and binned_ms,
 *                                 u64 each | 1 u8, only if stays_archived
 *
 * A note is number u64 | seq u64 | at_ms u64 | is removal u8 | count u32 | by 16 | named 3 * 16.
 *
 * Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

enum {
    ROOM_TITLE_MAX = 4 * ROOM_CODE_POINTS_MAX, /* bytes */
    ROOM_FOLDED_MAX = 32 * ROOM_TITLE_MAX,     /* bytes after room_name_fold */
    ROOM_NAMES_MAX = 16,                       /* that a public room gets by renaming */
    DIRECT_PEOPLE_MAX = 8,
    PINS_MAX = 50,
    NOTES_MAX = 32, /* a room keeps its newest ones */
    NOTE_NAMED_MAX = 3,
    NOTE_SIZE = 29 + 16 * (1 + NOTE_NAMED_MAX),
    ROOM_STATE_MAX = 112 + 8 * PINS_MAX + NOTES_MAX * NOTE_SIZE + 4 * DESCRIPTION_CODE_POINTS_MAX +
                     (ROOM_NAMES_MAX + 1) * (ROOM_MAX + 1) + SLACK_ID_MAX
};

static inline bool room_is_private(struct slice key)
{
    return key.len > 0 && key.at[0] == '~';
}

/* Can an event have this room? The answer never changes. */
bool room_key_lawful(struct slice key);
/* Appends the normalised name of a public room (text_room). Returns false if the name is invalid,
 * or is reserved because a route begins with it. */
bool room_name_add(struct buf *out, struct slice typed);
/* The same, but also accepts the key of a private room. */
bool room_key_add(struct buf *out, struct slice typed);
/* Is it a valid name, but one that room_name_add refuses? */
bool room_name_is_reserved(struct slice typed);
void room_key_add_private(struct buf *out, const struct room_id *id);
/* Appends a name or title in a form for comparing: "#Legal Cases" becomes "legal-cases". */
void room_name_fold(struct buf *out, struct slice name);

/* A switch is a property of a room that is either on or off. Its row is all that it needs to be
 * applied, stored, set by the API and forms, listed in the API, and followed by open pages.
 *
 * The switches share one stored byte: the bits 1, 2, 8, 16 and 32 below, and 4 and 64 for
 * LACKS_CREATION and WAS_DEFAULT in room.c. Only 128 is free.
 *
 * member of struct room_state, name in the API, the kind that sets it, its stored bit */
#define ROOM_SWITCH_TABLE(X)                                                                    \
    X(is_archived, "archived", EVENT_ROOM_ARCHIVED, 1)                                          \
    X(is_binned, "binned", EVENT_ROOM_BINNED, 32)                      /* see ROOM_BIN_S */     \
    X(is_default, "default", EVENT_ROOM_DEFAULT_SET, 2)                /* newcomers join it */  \
    X(is_announcement, "announcement", EVENT_ROOM_ANNOUNCEMENT_SET, 8) /* see room_lets_post */ \
    X(is_group, "group", EVENT_ROOM_GROUP_SET, 16)                     /* markup/groups.h */

struct room_state { /* the slices point into the value, and may be empty */
    struct slice description;
    uint64_t description_number; /* of its event; 0 = it has version 2, or there is none */
    struct slice names;    /* a private room's title, or aliases with blanks between, newest last */
    uint64_t title_number; /* of the event that set a private room's title, or 0 */
    struct slice people;   /* the sender ids of a direct conversation */
    struct slice pins;     /* numbers of the pinned messages, u64 each, the latest pin last */
    struct slice notes;    /* oldest first: see room_state_note */
    struct slice slack_id; /* of the channel that it was imported from */
    struct sender_id creator; /* zeros if a message has created the room */
#define ROOM_SWITCH_MEMBER(member, ...) bool member;
    ROOM_SWITCH_TABLE(ROOM_SWITCH_MEMBER)
#undef ROOM_SWITCH_MEMBER
    bool was_default; /* until it was archived; newcomers join it again when it is opened */
    /* ---- see deletions.h ---- */
    uint32_t retention_s;
    uint64_t gone_seq;       /* messages up to this seq are gone */
    uint64_t gone_number;    /* the same limit as a number in the history */
    uint64_t deleted_number; /* of the last room_deleted, or 0 */
    bool lacks_creation;     /* no room_created has followed that event */
    uint64_t binned_number;  /* of the event that has put it into the bin, while it is there */
    int64_t binned_ms;       /* the time of that event */
    bool stays_archived;     /* it is in the bin, and is still archived when it leaves the bin */
};

enum { ROOM_BIN_S = 30 * 86400 }; /* a room in the bin is archived, and deleted after this time */

static inline int64_t room_state_bin_end_ms(const struct room_state *state)
{
    return state->binned_ms + (int64_t)ROOM_BIN_S * 1000;
}

struct room_switch {
    size_t offset;    /* in struct room_state */
    const char *name; /* NULL ends room_switches */
    enum event_kind kind;
    uint8_t bit;
};

extern const struct room_switch room_switches[];

/* Returns the bits of the switches that are on. */
unsigned room_state_switches(const struct room_state *state);

/* A deleted room's key is free again: room_created or a message begins the room anew. `last_number`
 * is that of the room's last message. */
static inline bool room_state_is_deleted(const struct room_state *state, uint64_t last_number)
{
    return state->lacks_creation && state->deleted_number > last_number;
}

/* Has a cut deleted the body of this event of the room? */
bool room_state_hides(const struct room_state *state, const struct event *event);

struct room_state room_state_read(struct slice value);
/* The name or title that the room has now. Empty for a direct conversation. */
struct slice room_state_name(const struct room_state *state, struct slice key);

static inline size_t room_state_pins(const struct room_state *state)
{
    return state->pins.len / 8;
}

uint64_t room_state_pin(const struct room_state *state, size_t place);
bool room_state_has_pin(const struct room_state *state, uint64_t number);

/* Somebody has added or removed people, or has left a private room. It is not a message. */
struct room_note {
    uint64_t number, seq; /* of its event */
    int64_t at_ms;
    bool is_removal;
    size_t count; /* of the people; the first ones are named */
    struct sender_id by, named[NOTE_NAMED_MAX];
};

/* Returns false after the last one. */
bool room_state_note(const struct room_state *state, size_t place, struct room_note *note);

/* Does the event change the state? Those about the room do, those that make a note, and those that
 * add or take a pin. */
bool room_state_follows(const struct shared *value, const struct event *event);

/* Applies such an event. Takes over the reference to `before`, and returns one to the new
 * value or NULL. Sets `replaced` to the number of the event whose body must be erased now, to 0 if
 * there is none, or to ROOM_LAST_DESCRIPTION. */
struct shared *room_state_apply(struct shared *before, const struct event *event,
                                uint64_t *replaced);

/* The room's previous room_described. Its number is unknown, because it has version 2. */
#define ROOM_LAST_DESCRIPTION UINT64_MAX

/* The body of description_removed if the room shows the text of that description. */
#define DESCRIPTION_SHOWN "shown"

/* The oracle: a naive count of what is unread, over all events and read markers.
 *
 * It keeps every message, and judges each one for each person from the start. It shares no code
 * with src/projections, the parser of markup or the table of accounts. It gets the events as they
 * were written, while most nodes see some bodies only after their erasure.
 *
 * Its parser knows only the texts that the simulations write: ASCII words between single blanks.
 * If a text has a stored list of mentions, the oracle believes that list. company.c compares
 * the groups in a new list with oracle_is_in_group.
 */
#pragma once
#include "chat/event.h"

enum { ORACLE_ROOMS = 40, ORACLE_WORDS = 12, ORACLE_WORD_SIZE = 48 };

struct oracle_room {
    char key[ROOM_MAX + 1];
    struct room_key marker;
    struct sender_id creator;
    bool is_private, is_direct, is_group;
    uint64_t gone_number;  /* messages up to this event are deleted */
    uint64_t swept_number; /* messages up to this event have also lost their reminders */
    uint64_t swept_by;     /* number of the last event that took such reminders */
};

struct oracle_member {
    uint64_t since;     /* number of the event by which the person joined; 0 = not a member */
    uint64_t joined_at; /* how many messages the room had then */
    uint64_t left;      /* number of the event by which the person last left; 0 = never */
    bool is_muted, is_partner, is_manager;
};

struct oracle_person { /* an account, or a visitor of an open cluster */
    struct sender_id id;
    bool has_account, is_active, is_admin, is_guest;
    char login[ORACLE_WORD_SIZE], name[ORACLE_WORD_SIZE]; /* a visitor has only a name */
    uint64_t login_number, name_number;                   /* of the events that set them */
    struct oracle_member in[ORACLE_ROOMS];
};

struct oracle_word { /* what follows an "@": one word, or two */
    char text[ORACLE_WORD_SIZE];
    char longer[ORACLE_WORD_SIZE]; /* one word with the next, unless that varies in the text */
    uint64_t since;                /* the message has had it from this event on */
};

struct oracle_meant { /* a person in the stored list of a text's mentions */
    struct sender_id id;
    uint64_t since;
    bool is_named; /* not only by @here */
};

struct oracle_message {
    uint64_t number, seq, thread, quoted;
    uint64_t removed_by; /* number of the event that removed it, or 0 */
    int64_t at_ms;
    size_t room;
    struct sender_id sender;
    bool is_broadcast, is_removed;
    size_t words_count, meant_count;
    struct oracle_word words[ORACLE_WORDS]; /* with a stored list, only "all" */
    struct oracle_meant meant[ORACLE_WORDS];
};

struct oracle_choice { /* somebody has followed or left a thread */
    struct sender_id person;
    uint64_t number, thread;
    bool is_yes;
};

struct oracle_step { /* an event of Later, or a time_set_back */
    enum event_kind kind;
    struct sender_id person;
    uint64_t number, about, at_ms, due_ms;
    bool is_done;
};

struct oracle_marker {
    struct sender_id person;
    struct room_key key;
    uint64_t position;
};

struct oracle { /* begins as zeros */
    uint64_t number;
    bool has_accounts;
    const char *broken_rule; /* the first result of oracle_broken_rule, or NULL */
    uint64_t broken_by;      /* number of that event */
    struct oracle_room rooms[ORACLE_ROOMS];
    struct oracle_person *people;
    struct oracle_message *messages; /* by rising number */
    struct oracle_choice *choices;
    struct oracle_step *steps;
    struct oracle_marker *markers;
    size_t rooms_count, people_count, messages_count, choices_count, steps_count, markers_count;
};

void oracle_close(struct oracle *oracle);
/* Forgets the events, and keeps the read markers. */
void oracle_forget(struct oracle *oracle);
/* Takes the next event. A message with an erased text or edit counts as removed. */
void oracle_take(struct oracle *oracle, const struct event *event);
void oracle_raise(struct oracle *oracle, const struct oracle_marker *marker);

/* Returns NULL if the event is not a message. */
const struct oracle_message *oracle_message(const struct oracle *oracle, uint64_t number);
uint64_t oracle_position(const struct oracle *oracle, const struct sender_id *person,
                         struct room_key key);
/* Is it neither removed nor deleted? */
bool oracle_is_there(const struct oracle *oracle, const struct oracle_message *message);
/* Does a mention of the room with this key reach the person now? */
bool oracle_is_in_group(const struct oracle *oracle, const struct oracle_person *person,
                        struct slice key);
/* Can the person open a page? */
bool oracle_is_reader(const struct oracle *oracle, const struct oracle_person *person);

/* ---- in oracle_guests.c ---- */

bool oracle_may_read(const struct oracle *oracle, const struct oracle_person *person, size_t room);
bool oracle_may_see(const struct oracle *oracle, const struct oracle_person *person,
                    const struct oracle_person *other);
/* Returns why the chat should have rejected the next event because of a guest, or NULL. */
const char *oracle_broken_rule(const struct oracle *oracle, const struct event *event, size_t room);

/* ---- in oracle_later.c ---- */

struct oracle_item { /* one message in one person's Later */
    bool is_saved;
    uint64_t due_ms;    /* 0 = it has no reminder */
    uint64_t due_since; /* number of the event that made it due or released it, or 0 */
    bool is_held;
};

struct oracle_step oracle_step_of(const struct event *event);
struct oracle_item oracle_item_of(const struct oracle *oracle, const struct oracle_person *person,
                                  const struct oracle_message *message);

/* ---- in oracle_rules.c ---- */

enum oracle_state { ORACLE_NOTHING, ORACLE_READ, ORACLE_UNREAD };

struct oracle_verdict {        /* what one message is to one person */
    bool is_unread;            /* it counts among the room's unread messages */
    enum oracle_state mention; /* in the list of mentions */
    enum oracle_state reply;   /* in the list of threads */
    struct oracle_item later;
};

/* Fills in one verdict for each of oracle->messages. */
void oracle_judge(struct oracle_verdict *verdicts, const struct oracle *oracle,
                  const struct oracle_person *person);

/* The Chat aggregate: which commands, such as SendMessage, are accepted, and which events, such as
 * MessageSent, they lead to.
 *
 *   SendMessage --> chat_execute --> Raft's log --> chat_apply --> MessageSent --> read models
 *   command.h       execute.c                       apply.c        event.h         read_model.h
 *
 * The leader calls chat_execute, which accepts or rejects a command. After the commit, every node
 * calls chat_apply, which makes the next event, or finds that the command is a duplicate.
 *
 * Both are pure: they read no clock, use no random numbers and do no I/O. chat_apply must give the
 * same result on every node and in every run, so numbers, seqs, times, headings and digests follow
 * from the log alone. A committed command that is invalid gives CHAT_INVALID, and never fails an
 * assertion.
 *
 * Nodes may have different versions of Unicode's tables. So chat_apply only uses rules that never
 * change: UTF-8, limits, fixed lists of control characters and blanks, and text_room_lawful.
 * chat_execute also uses the tables, to check that names and rooms are written as text_name and
 * text_room write them.
 *
 * Duplicates: the node that takes a command from a client, called its first node, searches its
 * whole store for the id, up to the event `unseen_up_to`. chat_apply searches the last
 * WINDOW_EVENTS events. If events between the two were searched by neither, all nodes get
 * CHAT_SEARCH_AGAIN, and the first node searches again.
 *
 * A message can take a limited number of edits, reactions and replies. The first node counts them
 * up to `unseen_up_to`. If later ones may have used up the rest, the result is CHAT_SEARCH_AGAIN,
 * too.
 *
 * The rate limit is a token bucket for each sender. An anonymous API client can use any name, so
 * its name counts separately for each IP address. A bot has a higher limit for each room. An
 * operator's removals and administrators' commands about accounts and rooms have no limit.
 *
 * For the domain thread.
 */
#pragma once

#include "base/hash_table.h"
#include "chat/accounts/accounts.h"
#include "chat/dedup.h"
#include "chat/event.h"
#include "chat/messages/deletions.h"
#include "chat/messages/invalidations.h"
#include "chat/rate.h"
#include "chat/rejections.h"
#include "chat/rooms/catalog.h"

/* The result of chat_apply, for the first node of the command. */
enum chat_outcome {
    CHAT_APPLIED,      /* it made an event */
    CHAT_KNOWN,        /* the same command was applied before */
    CHAT_USED,         /* the id belongs to another message */
    CHAT_GONE,         /* the message that the command is about was removed */
    CHAT_SEARCH_AGAIN, /* the first node must search its store again */
    CHAT_INVALID       /* chat_execute would have rejected it */
};

struct chat_room {
    char name[ROOM_MAX]; /* without a NUL */
    uint8_t name_len;
    uint64_t seq;         /* of its last message */
    uint64_t last_number; /* of its last message */
    int64_t last_at_ms;   /* of its last message that is not only in a thread */
    struct sender_id last_sender_id;
    uint32_t run;                    /* of its last message */
    uint64_t gone_seq;               /* as in its state */
    struct shared *last;             /* its last message, encoded; NULL if the room is not listed */
    struct shared *last_changes;     /* that message's changes (changes.h), or NULL */
    struct shared *state;            /* see room.h */
    struct chat_room *newer, *older; /* by last_number, newest first: chat.newest */
    bool is_deleted;                 /* see room_state_is_deleted */
    bool is_stale;                   /* its card in the catalog is missing or old */
    struct chat_room *next_stale;
    UT_hash_handle hh;
};

struct chat_ended {  /* a removed message, or a closed poll */
    uint64_t about;  /* its number */
    uint64_t number; /* of the event that removed or closed it */
    UT_hash_handle hh;
};

struct chat_change { /* an event that changed a message */
    uint64_t about;  /* the message's number */
    uint64_t number; /* of the event */
};

enum { ACCOUNT_BURST = 6 }; /* account_rate allows this many times `rate`, in as many windows */
enum { CHAT_LATEST_CHANGES = 1024 }; /* a power of two */

enum {                   /* a bot's rate limit, derived from that of a person */
       BOT_BURST = 100,  /* in one room, a bot may send this many times `rate` at once */
       BOT_WINDOWS = 10, /* that allowance refills in this many times `rate_window_ms` */
       BOT_ROOMS = 5     /* in all rooms together, a bot may send this many times as much */
};

struct chat_limits {
    uint32_t text_code_points_max;
    uint32_t rate; /* messages of one sender in rate_window_ms; 0 = no limit */
    uint32_t rate_window_ms;
};

struct chat {
    uint64_t number; /* of the last event; 0 = none yet */
    uint64_t index;  /* of the last raft entry that was applied */
    int64_t at_ms;   /* of the last event */
    struct digest digest;
    int64_t next_ts_us;  /* the lowest ts for a new message (slack_ts.h) */
    int64_t sure_ts_us;  /* next_ts_us without the guesses of placeholders; it never falls */
    int64_t set_back_ms; /* how far the time was set back in all; at_ms plus this never falls */
    struct dedup window;
    struct rate rate;          /* of each sender without a token */
    struct rate bot_room_rate; /* of each bot in each room */
    struct rate bot_rate;      /* of each bot in all rooms together */
    struct rate account_rate;  /* of a member's commands about their own account */
    struct chat_limits limits;
    uint32_t format;           /* the cluster's data format; the FSM sets it */
    uint64_t last_erasure;     /* number of the last event that erased a text; 0 after a start */
    uint64_t last_files;       /* the same for the last event with files */
    uint64_t last_naming;      /* no later event passes bot_rooms_may_change */
    uint64_t last_settings;    /* number of the last settings_shared, or 0 */
    struct accounts *accounts; /* what the events have made of them; use chat_accounts */
    struct shared *bot_list;   /* of data format 2 (bots.h), or NULL */
    struct accounts *listed_accounts; /* the same bots as a table of accounts */
    struct chat_ended *removed;       /* by `about`; also some that are older than the window */
    struct chat_ended *closed;        /* polls, in the same way as `removed` */
    struct chat_change latest_changes[CHAT_LATEST_CHANGES]; /* a ring */
    size_t changes_count;                                   /* all that were put into the ring */
    struct chat_room *rooms;    /* a uthash by name; use chat_find_room */
    struct chat_room *newest;   /* first in the list by last_number */
    struct chat_room *unlisted; /* the last room that dropped its message, or NULL */
    size_t rooms_count;         /* including deleted ones */
    size_t public_count;        /* public rooms that are not deleted */
    struct deletions deletions;
    struct invalidations invalidations;
    struct catalog *catalog; /* NULL in an open cluster */
    struct chat_room *stale; /* linked by next_stale */
};

void chat_init(struct chat *chat, const struct chat_limits *limits);
/* Also refills the rate limits. */
void chat_set_limits(struct chat *chat, const struct chat_limits *limits);
void chat_close(struct chat *chat);

/* May this command go into the log? If it is CHAT_TOO_FAST, sets wait_ms to the time to wait.
 * `now_ms` is the leader's monotonic clock, for the rate limit. CHAT_DUPLICATE and CHAT_ID_USED
 * come from the window alone and save the log an entry; chat_apply decides. The rate is checked
 * last, so rejected commands do not count. Retried commands can also use its reserve (rate.h). */
enum chat_rejection chat_execute(struct chat *chat, const struct command *command, uint64_t now_ms,
                                 uint32_t *wait_ms);

/* The same without the rate limit, for a command that has passed it already. Both return
 * CHAT_SIGNED_OUT if the command's credential has ended, unless the command is a duplicate. */
enum chat_rejection chat_judge(const struct chat *chat, const struct command *command);

/* Does any code apply this kind? If not, chat_check rejects it: its event would change nothing. */
bool chat_applies(enum event_kind kind);

/* The checks that need no state, so any thread and node can do them first. */
enum chat_rejection chat_check(const struct chat_limits *limits, const struct command *command);

/* Checks the body of a command or event. `about_seq` is the seq of the message `about`. */
enum chat_rejection chat_check_body(enum event_kind kind, struct slice body, uint64_t about,
                                    uint64_t about_seq);

/* Applies one committed command. CHAT_APPLIED fills in `event`, whose slices point into the
 * command; the caller encodes it and calls chat_remember with the bytes. CHAT_KNOWN sets
 * event->number. */
enum chat_outcome chat_apply(struct chat *chat, const struct command *command, uint64_t index,
                             struct event *event);

/* Sets what follows from the room alone, previous_at_ms and run, for chat_take. */
void chat_place(const struct chat *chat, struct event *event);

/* Adds the next event of the history, which another node or an earlier run has applied. Returns 0,
 * or ERR_DATA without changing anything if the event does not continue the history: number, seq,
 * times, run and digest must be those that chat_apply would have computed. Does not change
 * chat->index. The caller then calls chat_remember. */
int chat_take(struct chat *chat, const struct event *event, struct errmsg *errmsg);
/* Returns why chat_take refuses the event, such as CHAT_WRONG_DIGEST, or NULL if it does not. */
const char *chat_why_not_next(const struct chat *chat, const struct event *event);
#define CHAT_WRONG_DIGEST "its digest does not follow from the last one"

/* Keeps a reference to the bytes as the room's last message, which lists of rooms show, or applies
 * the event to that message. Only the LIST_ROOMS_MAX rooms with the newest messages have one. */
void chat_remember(struct chat *chat, const struct event *event, struct shared *bytes);
/* Sets the changes of the room's last message, at the start. */
void chat_remember_changes(struct chat_room *room, struct shared *changes);

/* These load the state from the event store at the start: first the rooms by rising last_number,
 * then the latest events in order, then the position in the log. chat_restore_room takes over the
 * reference to room->state. */
struct chat_room *chat_restore_room(struct chat *chat, const struct chat_room *room);
void chat_restore_event(struct chat *chat, const struct event *event);
void chat_restore(struct chat *chat, uint64_t number, uint64_t index, int64_t at_ms,
                  const struct digest *digest);

/* Brings the counts and last messages in the catalog up to date. Call it after the start, too. */
void chat_update_catalog(struct chat *chat);

/* Replaces the list of bots of data format 2. It counts until the first event about an account. */
void chat_set_bot_list(struct chat *chat, struct slice list);
/* Is there a list of bots that has not been converted to events? */
static inline bool chat_has_bot_list(const struct chat *chat)
{
    return chat->accounts == NULL && accounts_count(chat->listed_accounts) > 0;
}
/* The table of accounts (accounts.h). */
static inline struct accounts *chat_accounts(const struct chat *chat)
{
    return chat->accounts == NULL ? chat->listed_accounts : chat->accounts;
}

static inline struct chat_room *chat_find_room(const struct chat *chat, struct slice name)
{
    struct chat_room *room = NULL;
    if (name.len == 0 || name.len > ROOM_MAX) return NULL;
    HASH_FIND(hh, chat->rooms, name.at, name.len, room);
    return room;
}

static inline struct slice chat_room_name(const struct chat_room *room)
{
    return slice_make(room->name, room->name_len);
}

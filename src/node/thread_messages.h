/* The messages that the node's threads send each other, called thread messages.
 *
 * The receiver owns a thread message and the references in it. It frees the thread message or sends
 * it on. Slices in a thread message point into the thread message's own memory.
 */
#pragma once
#include "base/hash_table.h"
#include "base/mailbox.h"
#include "cluster/files/files.h"
#include "cluster/net/link.h"
#include "node/report.h"
#include "projections/projections.h"
#include "push/sender.h"
#include "store/about.h"
#include "store/mend.h"

struct config;
struct web_thread;

enum msg_kind {
    MSG_COMMAND,     /* web -> domain: send a message; returns as MSG_RESPONSE */
    MSG_RESPONSE,    /* domain -> web, or web -> itself: the command with its response */
    MSG_ROOM_OPEN,   /* web -> domain: send this room's cache and its later events */
    MSG_ROOM_LOADED, /* domain -> web: the room's newest messages; its later events follow */
    MSG_ROOM_CLOSE,  /* web -> domain: this thread no longer shows the room */
    MSG_EVENT_WAIT,  /* web -> domain: returns when event `number` is applied, or after a while */
    MSG_EVENT_WAIT_END, /* web -> domain: the page has gone, so drop its MSG_EVENT_WAIT */
    MSG_CHANGE,         /* web -> domain: change the cluster; returns with the result */
    MSG_BARRIER,      /* web -> domain: returns when all accepted events are on this node's disk */
    MSG_EVENTS,       /* domain -> web: committed events of shown rooms, in order */
    MSG_PROJECTIONS,  /* domain -> web: newer projections, and what has changed in them */
    MSG_ACCOUNTS,     /* domain -> web: new tables of accounts and rooms, before any later event */
    MSG_JOB,          /* web -> job thread: returns when the job has run */
    MSG_REPORT,       /* domain -> web: the node's state */
    MSG_COUNTERS,     /* web -> domain: the thread's counters, once a second */
    MSG_PRESENCE,     /* web -> domain: a person entered or left a room, or uses the page */
    MSG_MARKER,       /* web -> domain: how far a person has read a room */
    MSG_MARKERS,      /* domain -> web, push: changed read markers */
    MSG_WEBHOOK_SKIP, /* web -> domain: move a webhook's cursor past an event */
    MSG_RESCUE,       /* web -> domain: returns with what a rescue has left, or dismisses it */
    MSG_BACKUP_MADE,  /* web -> domain: a backup is on disk now */
    MSG_BOT_REFUSED,  /* web -> domain: a name may have meant a private room of this bot */
    MSG_FILE,         /* web -> files: returns when the request is done */
    MSG_FILE_LINK,    /* domain -> files: a link that another node has opened */
    MSG_FILES_VIEW,   /* domain -> files: the members have changed, or something was erased */
    MSG_FILES_STATUS, /* files -> domain: which files this node has */
    MSG_PUSH_VIEW,    /* domain -> push: new tables, and how far it may read */
    MSG_PUSH_STATUS,  /* push -> domain: its cursor and figures */
    MSG_PUSH_GONE,    /* domain -> first web thread: end these subscriptions */
    MSG_PUSH_TEST,    /* web -> push: returns when the push service has answered */
    MSG_RETURNED,     /* any -> web: a struct round_trip with its result */
    MSG_HURRY,        /* web -> domain: a reader waits for the store, so hold no events back */
    MSG_URGE,         /* web -> domain: a request waits for an event that exists; store it now */
    MSG_MEND,         /* domain -> store, and back: replaces a damaged event */
    MSG_LOG_MARK,     /* domain -> store: raft_durable, while the events are held back */
    MSG_APPEND,       /* domain -> store: committed events of whole raft entries, in order */
    MSG_DURABLE,      /* store -> domain -> web: a commit has ended, or has found no room */
    MSG_SHARED,       /* domain -> main: the store has new shared settings */
    MSG_CAUGHT_UP,    /* domain -> main: after MSG_SHARED for all that the start has missed */
    MSG_SETTINGS,     /* main -> domain, web, push: use these settings from now on */
    MSG_DRAIN_ASKED,  /* web, domain -> main: shut this node down gracefully */
    MSG_DAMAGED,      /* any -> main: the event store cannot be used */
    MSG_RESTART,      /* domain -> main: stop all threads, and start them again */
    MSG_STOP_PLANNED, /* main -> domain: the process will end, because somebody wants that */
    MSG_DRAIN,        /* main -> domain: hand leadership over; main -> web: close connections */
    MSG_LOG_STATUS,   /* main -> domain: log the node's status */
    MSG_QUIET,        /* main -> domain, files, push: stop working, and end all requests */
    MSG_STOP          /* main -> any: end your loop */
};

struct round_trip;
typedef void (*round_trip_fn)(void *owner, const struct round_trip *trip);

/* The head of a request that a web thread sends with web_thread_ask. The receiver adds the result,
 * and sends it back with web_thread_return. */
struct round_trip {
    struct msg msg;
    struct web_thread *thread; /* the sender */
    round_trip_fn done; /* called in the sender's loop, which then frees the thread message */
    void *owner;
};

struct bot_refused_msg {
    struct msg msg;
    struct sender_id bot;
    char name[ROOM_TITLE_MAX + 1]; /* as the bot sent it; it may be a private room's title */
    bool needs_public;             /* the route takes no private room by its title */
    bool is_group;  /* the message was sent, and `name` is a group in it that reached nobody */
    bool is_closed; /* `name` is the key of a room whose rules have rejected the message */
};

struct outcome;

/* People who write from a form or a socket also join the room. */
enum command_source {
    SOURCE_PROGRAM, /* an API client, a task or the node itself */
    SOURCE_FORM,
    SOURCE_SOCKET /* the room's pages get the message before its sender gets the outcome */
};

struct command_msg { /* MSG_COMMAND, MSG_RESPONSE */
    struct msg msg;
    struct web_thread *thread;      /* the sender, which gets the response */
    struct command_request request; /* its slices point into `text` */
    void *domain;                   /* private to the domain thread */
    struct command_response response;
    struct principal principal; /* who sent it */
    struct about_text about_text;
    struct shared *mentions; /* has the bytes of the command's list; or NULL */
    bool is_of_store;        /* the response comes from the event store, so it is final */
    bool has_all;            /* the store has all events accepted before the command arrived */
    uint64_t applied;        /* number of the newest event applied here when the command arrived */
    uint64_t deadline_ms;    /* after RESPONSE_SEARCH_AGAIN the web thread tries again until then */
    uint64_t started_ns;
    /* private to the web thread */
    bool has_id; /* the client chose the command's id, so it can repeat the command */
    enum command_source source;
    uint8_t language;
    void (*on_outcome)(void *owner, const struct command *command, const struct outcome *outcome);
    void *owner;
    struct submit_queue *queue;      /* in which it waits for its turn (submit.h); or NULL */
    struct command_msg *prev, *next; /* in that queue */
    bool is_ready;                   /* it waits only for earlier commands of that queue */
    char text[];
};

struct room_msg { /* MSG_ROOM_OPEN, MSG_ROOM_LOADED, MSG_ROOM_CLOSE */
    struct msg msg;
    struct web_thread *thread;
    uint8_t room_len;
    char room[ROOM_MAX];
    /* only for MSG_ROOM_LOADED */
    uint64_t next_seq;    /* the seq that the room's next message will get */
    uint64_t applied;     /* the newest event that this node has applied, of any kind */
    int status;           /* 0, or an ERR_ code if the store could not be read */
    struct shared *state; /* the room's (chat/rooms/room.h), with a reference; or NULL */
    size_t count;
    struct shared *messages[RECENT_MAX]; /* oldest first, one reference each */
    struct shared *changes[RECENT_MAX];  /* of each message, or NULL; one reference each */
};

struct waiting_view { /* a live view: its thread, and its id there */
    struct web_thread *thread;
    uint64_t viewer;
};

struct event_wait { /* MSG_EVENT_WAIT, MSG_EVENT_WAIT_END */
    struct msg msg;
    struct waiting_view view;
    uint64_t number; /* the event to wait for */
    bool reached;    /* false if it was not applied in time */
    /* private to event_waits.c */
    uint64_t deadline_ms;
    size_t place;
    struct event_wait *next_waiting, *prev_waiting;
    UT_hash_handle hh; /* by `view` */
};

struct change_msg { /* MSG_CHANGE */
    struct round_trip trip;
    struct change_request request; /* filled by the sender */
    struct change_response response;
    void *domain; /* private to the domain thread */
};

enum barrier_goal {
    BARRIER_STORE,       /* see web_thread_barrier */
    BARRIER_PROJECTIONS, /* see web_thread_await_projections */
    BARRIER_SETTINGS     /* see web_thread_await_settings */
};

struct barrier_msg { /* MSG_BARRIER */
    struct round_trip trip;
    void (*on_status)(void *owner, int status);
    /* 0: every event accepted anywhere before the request is in this node's event store.
     * ERR_BUSY: all are applied here, but not on disk yet. Other codes are node_barrier's. */
    int status;
    enum barrier_goal goal;
    /* private to the domain thread */
    struct barrier_request request;
    void *domain;
    uint64_t number;      /* the last event that must have reached the goal */
    uint64_t deadline_ms; /* when the wait for the disk ends with ERR_BUSY */
    struct barrier_msg *next, *prev;
};

struct rescue_msg { /* MSG_RESCUE */
    struct round_trip trip;
    bool is_dismissal;
    size_t from;         /* the place of the page's first leftover */
    int status;          /* 0, ERR_CLOSED, or ERR_IO with `errmsg` */
    struct shared *page; /* see leftovers_add_page; NULL after a dismissal or an error */
    size_t dismissed;
    struct errmsg errmsg;
};

struct webhook_skip_msg { /* MSG_WEBHOOK_SKIP */
    struct msg msg;
    char name[BOT_NAME_MAX + 1];
    uint64_t number;
};

struct drain_msg { /* MSG_DRAIN_ASKED */
    struct msg msg;
    uint32_t timeout_ms;
    char reason[64]; /* for the log */
};

struct events_msg { /* MSG_EVENTS, MSG_APPEND, MSG_LOG_MARK */
    struct msg msg;
    uint64_t applied_ns;   /* EVENTS: when the raft entry was applied */
    uint64_t index;        /* APPEND: the last raft entry that is included */
    uint64_t raft_durable; /* APPEND, LOG_MARK: see node_raft_durable */
    uint64_t number;       /* EVENTS: the newest event that this node has applied */
    size_t count;
    struct shared *events[]; /* one reference each */
};

struct accounts_msg { /* MSG_ACCOUNTS */
    struct msg msg;
    struct accounts *accounts; /* one reference */
    uint64_t number;           /* the newest event that this node has applied */
    uint64_t last_naming;      /* as in struct chat */
    struct catalog *catalog;   /* one reference */
};

struct projections_msg { /* MSG_PROJECTIONS */
    struct msg msg;
    struct projections projections; /* a copy */
    struct shared *changes; /* struct projection_change each; one reference. NULL = anything */
    size_t count;
    struct shared *events[]; /* new ones that may notify somebody; one reference each */
};

struct job_msg { /* MSG_JOB */
    struct round_trip trip;
    void (*run)(void *owner), (*on_end)(void *owner);
};

struct file_msg { /* MSG_FILE */
    struct round_trip trip;
    struct file_request request;
    void (*on_result)(void *owner, const struct file_request *request);
};

struct file_link_msg { /* MSG_FILE_LINK */
    struct msg msg;
    uint64_t id;
    struct loose_link link;
};

struct files_view_msg { /* MSG_FILES_VIEW */
    struct msg msg;
    struct files_view view;
};

struct files_status_msg { /* MSG_FILES_STATUS */
    struct msg msg;
    struct files_status status;
};

struct push_view { /* MSG_PUSH_VIEW */
    struct msg msg;
    struct accounts *accounts; /* one reference each */
    struct catalog *catalog;
    uint8_t cluster[CLUSTER_TAG_SIZE];
    bool is_leader;
    struct projections projections; /* a copy. The store gets their events within a second */
    uint64_t cursor;                /* from the raft log */
    size_t active_count;
    struct sender_id active[]; /* people who are using the chat; only on the leader */
};

struct push_device {
    struct sender_id account;
    uint64_t session, subscription;
};

enum { PUSH_GONE_MAX = 128 };

struct push_gone { /* subscriptions that their push services no longer know */
    size_t count;
    struct push_device all[PUSH_GONE_MAX];
};

struct push_status_msg { /* MSG_PUSH_STATUS, MSG_PUSH_GONE */
    struct msg msg;
    uint64_t cursor; /* all earlier events are done; 0 = this node sends nothing */
    struct push_status status;
    struct push_gone gone;
};

struct push_test_msg { /* MSG_PUSH_TEST */
    struct round_trip trip;
    struct push_device device;
    enum push_result result;
    struct errmsg problem;
};

struct shared_msg { /* MSG_SHARED */
    struct msg msg;
    uint64_t number; /* of the newest settings_shared in the store */
};

struct settings_msg { /* MSG_SETTINGS; all that it points to lives until the threads have ended */
    struct msg msg;
    uint64_t number; /* of the MSG_SHARED that caused it; 0 at the start */
    const struct config *config;
    struct slice welcome;         /* for new nodes: config/welcome.h */
    const char *problem, *values; /* as in struct shared_report */
    bool has_unusable;            /* the node runs without some of the shared settings */
};

struct report_msg { /* MSG_REPORT */
    struct msg msg;
    struct report *report; /* one reference */
};

struct counters_msg { /* MSG_COUNTERS */
    struct msg msg;
    int thread_number;
    struct web_counters counters;
};

enum presence_what {
    PRESENCE_ENTER,
    PRESENCE_ENTER_APP,
    PRESENCE_LEAVE,
    PRESENCE_TYPING,
    PRESENCE_ACTIVE,
    PRESENCE_IDLE
};

struct presence_msg { /* MSG_PRESENCE */
    struct msg msg;
    enum presence_what what;
    struct sender_id sender_id;
    uint8_t room_len, name_len;
    char room[ROOM_MAX];
    char name[NAME_MAX_BYTES];
};

struct marker_msg { /* MSG_MARKER */
    struct msg msg;
    struct sender_id sender_id;
    bool has_name;
    struct room_key room;
    uint64_t seq; /* the person has seen all messages before this one */
};

struct markers_msg { /* MSG_MARKERS */
    struct msg msg;
    size_t count;
    struct markers_change {
        size_t bucket;
        struct shared *records; /* the whole bucket; one reference */
    } changes[];
};

struct mend_msg { /* MSG_MEND */
    struct msg msg;
    struct mending mending; /* the store thread releases the copy */
    int status;
};

struct durable_msg { /* MSG_DURABLE */
    struct msg msg;
    uint64_t number;        /* of the newest event on disk */
    uint64_t disk_bytes;    /* size of the event store */
    uint64_t took_ms;       /* duration of the last commit that succeeded */
    bool is_full;           /* newer events wait, because the disk or the map has no room */
    struct histogram fsync; /* since the process started */
};

/* The messages that the node's threads send each other, called mail.
 *
 * The receiver owns a mail and the references in it. It frees the mail or sends it on. Slices in a
 * mail point into the mail's own memory.
 */
#pragma once
#include "base/hash_table.h"
#include "base/mailbox.h"
#include "live/live.h"
#include "node/report.h"
#include "store/about.h"
#include "store/reads.h"

struct web_thread;

enum mail_kind {
    MAIL_COMMAND,    /* web -> domain: send a message; returns as MAIL_ANSWER */
    MAIL_ANSWER,     /* domain -> web, or web -> itself: the command with its answer */
    MAIL_ROOM_OPEN,  /* web -> domain: send this room's tail and its later events */
    MAIL_ROOM_TAIL,  /* domain -> web: the room's newest messages; its later events follow */
    MAIL_ROOM_CLOSE, /* web -> domain: this thread no longer shows the room */
    MAIL_EVENT_WAIT, /* web -> domain: returns when event `number` is applied, or after a while */
    MAIL_EVENT_WAIT_END, /* web -> domain: the page has gone, so drop its MAIL_EVENT_WAIT */
    MAIL_CHANGE,         /* web -> domain: change the cluster; returns with the result */
    MAIL_BARRIER,      /* web -> domain: returns when all accepted events are on this node's disk */
    MAIL_EVENTS,       /* domain -> web: committed events of shown rooms, and mentions, in order */
    MAIL_REPORT,       /* domain -> web: the node's state */
    MAIL_COUNTERS,     /* web -> domain: the thread's counters, once a second */
    MAIL_PRESENCE,     /* web -> domain: a person entered or left a room, or is typing */
    MAIL_READ,         /* web -> domain: how far a person has read a room */
    MAIL_READS,        /* domain -> web: changed read positions */
    MAIL_WEBHOOK_SKIP, /* web -> domain: move a webhook's cursor past an event */
    MAIL_APPEND,       /* domain -> store: committed events of whole raft entries, in order */
    MAIL_DURABLE,      /* store -> domain: a commit has ended, or has found no room */
    MAIL_DRAIN_ASKED,  /* web, domain -> main: shut this node down gracefully */
    MAIL_DRAIN,        /* main -> domain: hand leadership over; main -> web: close connections */
    MAIL_LOG_STATUS,   /* main -> domain: log the node's status */
    MAIL_QUIET,        /* main -> domain: stop the node, then send no more mail */
    MAIL_STOP          /* main -> any: end your loop */
};

struct command_mail { /* MAIL_COMMAND, MAIL_ANSWER */
    struct mail mail;
    struct web_thread *thread;      /* the sender, which gets the answer */
    struct command_request request; /* its slices point into `text` */
    void *domain;                   /* private to the domain thread */
    struct answer answer;
    bool is_by_admin;          /* an administrator sent it, who may remove any message */
    struct digest_text digest; /* the command's text, if it removes a message */
    bool is_of_store;          /* the answer comes from the event store, so it is final */
    bool has_all;              /* the store has all events accepted before the command arrived */
    uint64_t applied;     /* number of the newest event applied here when the command arrived */
    uint64_t deadline_ms; /* after ANSWER_SEARCH_AGAIN the web thread tries again until then */
    uint64_t started_ns;
    /* private to the web thread */
    bool is_for_page; /* the room's pages get the message before this answer is reported */
    void (*on_answer)(void *owner, struct command_mail *mail); /* must not free the mail */
    void *owner;
    uint64_t viewer; /* id of the struct viewer that gets the answer */
    struct live_ref ref;
    char text[];
};

struct room_mail { /* MAIL_ROOM_OPEN, MAIL_ROOM_TAIL, MAIL_ROOM_CLOSE */
    struct mail mail;
    struct web_thread *thread;
    uint8_t room_len;
    char room[ROOM_MAX];
    /* only for MAIL_ROOM_TAIL */
    uint64_t next_seq;          /* the seq that the room's next message will get */
    uint64_t number;            /* the number of the newest message; 0 = the room is empty */
    int status;                 /* 0, or an ERR_ code if the store could not be read */
    struct shared *description; /* the line in the room's head, with a reference; or NULL */
    size_t count;
    struct shared *messages[TAIL_MAX]; /* oldest first, one reference each */
    struct shared *changes[TAIL_MAX];  /* of each message, or NULL; one reference each */
};

struct waiting_view { /* a live view: its thread, and its id there */
    struct web_thread *thread;
    uint64_t viewer;
};

struct event_wait { /* MAIL_EVENT_WAIT, MAIL_EVENT_WAIT_END */
    struct mail mail;
    struct waiting_view who;
    uint64_t number; /* the event to wait for */
    bool reached;    /* false if it was not applied in time */
    /* private to event_waits.c */
    uint64_t deadline_ms;
    size_t place;
    struct event_wait *next_waiting, *prev_waiting;
    UT_hash_handle hh; /* by `who` */
};

struct change_mail { /* MAIL_CHANGE */
    struct mail mail;
    struct web_thread *thread;     /* the sender, which gets the answer */
    struct change_request request; /* filled by the sender */
    struct change_answer answer;
    void *domain;                                             /* private to the domain thread */
    void (*on_answer)(void *owner, struct change_mail *mail); /* must not free the mail */
    void *owner;
};

struct barrier_mail { /* MAIL_BARRIER */
    struct mail mail;
    struct web_thread *thread; /* the sender, which gets the answer */
    /* Status 0: every event accepted anywhere before the request is in this node's event store.
     * ERR_BUSY: all are applied here, but not on disk yet. Other codes are node_barrier's. */
    void (*on_answer)(void *owner, int status);
    void *owner;
    int status;
    /* private to the domain thread */
    struct barrier_request request;
    void *domain;
    uint64_t number;      /* the last event that must be on disk */
    uint64_t deadline_ms; /* when the wait for the disk ends with ERR_BUSY */
    struct barrier_mail *next, *prev;
};

struct webhook_skip_mail { /* MAIL_WEBHOOK_SKIP */
    struct mail mail;
    char name[PROGRAM_NAME_MAX + 1];
    uint64_t number;
};

struct drain_mail { /* MAIL_DRAIN_ASKED */
    struct mail mail;
    uint32_t timeout_ms;
    char reason[64]; /* for the log */
};

struct events_mail { /* MAIL_EVENTS, MAIL_APPEND */
    struct mail mail;
    uint64_t applied_ns;   /* EVENTS: when the raft entry was applied */
    uint64_t index;        /* APPEND: the last raft entry that is included */
    uint64_t raft_durable; /* APPEND: see node_raft_durable */
    uint64_t number;       /* EVENTS: the newest event that this node has applied */
    size_t count;
    struct shared *events[]; /* one reference each */
};

struct report_mail { /* MAIL_REPORT */
    struct mail mail;
    struct report *report; /* one reference */
};

struct counters_mail { /* MAIL_COUNTERS */
    struct mail mail;
    int thread_number;
    struct web_counters counters;
};

enum presence_what { PRESENCE_ENTER, PRESENCE_LEAVE, PRESENCE_TYPING };

struct presence_mail { /* MAIL_PRESENCE */
    struct mail mail;
    enum presence_what what;
    struct sender_id sender_id;
    uint8_t room_len, name_len;
    char room[ROOM_MAX];
    char name[NAME_MAX_BYTES];
};

struct read_mail { /* MAIL_READ */
    struct mail mail;
    struct sender_id who;
    bool has_name;
    struct room_key room;
    uint64_t seq; /* the person has seen all messages before this one */
};

struct reads_mail { /* MAIL_READS */
    struct mail mail;
    size_t count;
    struct reads_change {
        size_t bucket;
        struct shared *records; /* the whole bucket; one reference */
    } changes[];
};

struct durable_mail { /* MAIL_DURABLE */
    struct mail mail;
    uint64_t number;        /* of the newest event on disk */
    uint64_t disk_bytes;    /* size of the event store */
    uint64_t took_ms;       /* duration of the last commit that succeeded */
    bool is_full;           /* newer events wait, because the disk or the map has no room */
    struct histogram fsync; /* since the process started */
};

/* The state of a node at one moment, for /status, /metrics, /readyz and the command line.
 *
 * The domain thread makes a report each second, and soon after the cluster or the people online
 * have changed. It combines its own figures with those that web threads report (struct
 * web_counters) and sends the result to all of them. So each web thread answers from memory. A
 * report never changes after it is sent.
 */
#pragma once
#include "base/histogram.h"
#include "cluster/node.h"
#include "cluster/upgrade/upgrade.h"
#include "pages/overview.h"
#include "push/sender.h"
#include "web/conn.h"
#include "webhooks/delivery.h"

enum { HTTP_COUNTS_MAX = 256, HTTP_ROUTES_MAX = 152 };

struct http_count {
    uint8_t route, method; /* api/routes.h, enum http_method */
    uint16_t code;
    uint64_t count;
};

struct bot_rejections { /* of one bot's incoming webhook, on this node */
    char bot[BOT_NAME_MAX + 1];
    uint64_t count;
    int64_t last_at_ms;     /* wall clock */
    const char *last_cause; /* an error code such as "bad_json"; a string constant */
};

struct web_counters { /* of one web thread; in a report, the sum of all */
    struct conn_counters conn;
    uint64_t views; /* mounted at the moment */
    uint64_t rooms_shown;
    uint64_t app_sockets; /* open at the moment */
    size_t http_counts_used;
    struct http_count http_counts[HTTP_COUNTS_MAX];
    size_t rejections_used;
    struct bot_rejections rejections[BOTS_MAX];
    struct histogram http_duration[HTTP_ROUTES_MAX];
    struct histogram command_duration; /* from taking a command to answering it, unless rejected */
    struct histogram push;       /* from applying an event until its last local frame is queued */
    struct histogram loop_delay; /* how late a timer of 100 ms fires */
};

struct report {
    struct cluster_status cluster;
    struct web_counters web;
    struct histogram domain_delay; /* as web_counters.loop_delay, of the domain thread */
    struct histogram store_fsync;  /* commits of the event store */
    /* Over the last 60 s: `commit` is web.command_duration, and `fsync` a write of raft's log. */
    double commit_p50_ms, commit_p99_ms, fsync_p50_ms, fsync_p99_ms, push_p99_ms;
    double messages_per_second;
    /* the node */
    const char *name, *cluster_name, *http, *address,
        *data_dir;                     /* valid as long as the process runs */
    uint64_t made_ms;                  /* monotonic */
    int64_t made_at_ms, started_at_ms; /* wall clock */
    uint64_t uptime_ms;
    int pid;
    bool draining;
    bool ready;            /* /readyz would answer 200 (readiness.h) */
    uint64_t events;       /* applied here */
    int64_t last_event_ms; /* the time of the last one */
    int64_t set_back_ms;   /* as in struct chat */
    uint64_t durable;      /* of these, how many are in the event store */
    uint64_t projected;    /* and how many are in the projections */
    bool is_projecting;    /* they are being built from the start of the history */
    bool awaits_counts;    /* they lack events that the node had when it caught up */
    bool are_files_late;   /* files.dir has not answered for some seconds */
    bool has_markers;      /* the web threads have the other nodes' read markers */
    uint64_t rooms, people;
    uint64_t history_bytes, raft_bytes, free_bytes;
    uint64_t map_bytes;     /* store.map_size, the limit of history_bytes */
    uint32_t hidden_events; /* below a mount at the data directory */
    /* This single server has a backup, but knows of no copy off the machine. */
    bool is_backup_local;
    struct upgrade upgrade;
    struct cluster_event happened[CLUSTER_EVENTS_MAX]; /* newest first */
    size_t happened_count;
    struct webhook_status webhooks[ENDPOINTS_MAX];
    size_t webhooks_count;
    struct push_status push;
    struct shared *online;   /* see presence_online; the report holds a reference */
    struct shared *apps;     /* see presence_apps; the report holds a reference */
    struct shared *overview; /* made at the same moment; the report holds a reference */
    atomic_uint references;
};

/* Adds to a bot's rejections. If the table is full, replaces the entry that is quiet longest. */
void web_counters_add_rejections(struct web_counters *counters, const struct bot_rejections *more);
/* Adds to the row with this route, method and status. Drops a new row if the table is full. */
void web_counters_add_requests(struct web_counters *counters, const struct http_count *more);

/* Has the bot's app a socket at any node? `report` may be NULL. */
bool report_has_app(const struct report *report, const struct sender_id *bot);

struct report *report_ref(struct report *report);
void report_unref(struct report *report); /* any thread; accepts NULL */

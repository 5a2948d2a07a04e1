/* A host for the LiveView engine, without sockets and cluster.
 *
 * Its clock only moves when a test changes now_ms. Frames go to `on_sent`. What the engine requests
 * waits in `requests`, oldest first, until the test answers it. Read positions are kept in memory.
 * A test may replace any function, also app.find; their `owner` is the fake_host.
 *
 * demo.h has small pages for tests of the engine, and chat_pages.h the real ones.
 */
#pragma once
#include "pages/say.h"
#include "projections/projections.h"

#define MORNING_MS INT64_C(1795596423000) /* Wednesday 25 November 2026, 08:47:03 UTC */

enum { FAKE_FRAME_MAX = 8 * 1024 * 1024, FAKE_POSITIONS = 4 };

enum fake_request_kind { REQUEST_OPEN, REQUEST_SEND, REQUEST_SAY, REQUEST_HISTORY, REQUEST_SEARCH };

struct fake_request {
    struct fake_request *next;
    enum fake_request_kind kind;
    struct live *live;      /* NULL = closed meanwhile, or REQUEST_SAY */
    struct live_wait *wait; /* NULL = answered, or REQUEST_OPEN */
    struct page_route address;
    uint64_t number; /* REQUEST_OPEN: `seen`. REQUEST_HISTORY: older than this */
    struct command_id id;
    struct buf text, sender;
};

struct fake_position { /* of the only person who reads */
    struct room_key room;
    uint64_t seq;
};

struct fake_host {
    struct page_host host;
    struct live_app app;
    struct buf scratch, words;
    struct projections projections;
    struct fake_request *requests;
    struct fake_position positions[FAKE_POSITIONS];
    int64_t now_ms;
    uint8_t randoms;  /* random values drawn so far */
    unsigned typings; /* how often the engine reported that somebody types */
    unsigned wakes;   /* calls of live_wake */
    uint32_t wake_ms; /* of the last one */
    void (*on_sent)(struct fake_host *fake, void *connection, struct slice frame);
};

/* The clock shows MORNING_MS. */
void fake_host_init(struct fake_host *fake);
/* Call it after the last channel has closed. */
void fake_host_close(struct fake_host *fake);

/* Removes the oldest request and returns it, or NULL. The caller frees it. */
struct fake_request *fake_host_take(struct fake_host *fake);
/* Answers a request. For a message, info.command is the request's own. */
void fake_request_answer(struct fake_request *request, int kind, struct page_info info);
void fake_request_free(struct fake_request *request);

/* Somebody whose session began a minute ago. `session` has at most 16 bytes. */
struct session fake_identity(const struct fake_host *fake, struct slice session, struct slice name);
/* Says that the person has read everything in a room before `seq`. */
void fake_host_read(struct fake_host *fake, struct slice room, uint64_t seq);
/* Projects a room with `count` messages. Those from `first` to `last` are removed. */
void fake_host_project(struct fake_host *fake, struct slice room, uint64_t count, uint64_t first,
                       uint64_t last);

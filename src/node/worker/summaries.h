/* The live summaries of a web thread: one for each person with an open page, shared by their pages.
 *
 * Changes of the projections and of the catalog go into one short log. A summary follows that log
 * when one of its pages is rendered, and otherwise about once a second (viewers.h). A summary that
 * has fallen behind the log is loaded again. Read markers take effect at once.
 *
 * A page gets PAGE_LISTS (page_markers_refresh) only if something that it shows has changed.
 */
#pragma once
#include "node/worker/page_markers.h"
#include "pages/unread/read_position.h"

enum { SUMMARIES_LOG = 1024 };

struct watcher { /* one page of a person */
    struct person *person;
    struct reading *reading;
    struct watcher *next, *prev;
};

struct summaries {
    struct page_markers *markers;
    struct person *by_id;
    struct person *left;     /* has closed their last page; kept for a change of rooms. Or NULL */
    struct catalog *catalog; /* the last one whose changes are in the log; one reference */
    uint64_t logged;         /* counts the entries of the log, which is a ring */
    struct summaries_entry {
        enum { ENTRY_PROJECTED, ENTRY_LAST_MESSAGE, ENTRY_STATE } what;
        struct projection_change change; /* only `room`, unless it is ENTRY_PROJECTED */
    } log[SUMMARIES_LOG];
};

/* `summaries` begins as zeros, with `markers` set. */
void summaries_close(struct summaries *summaries);
void summaries_add(struct summaries *summaries, struct watcher *watcher, struct reading *reading);
void summaries_remove(struct summaries *summaries, struct watcher *watcher);

/* Brings the person's summary up to date. `is_rendered`: this page is about to show it. */
const struct my_summary *summaries_follow(struct summaries *summaries,
                                          const struct watcher *watcher, bool is_rendered);
/* As inbox_concerns. `room` is the event's. */
bool summaries_is_for(struct summaries *summaries, const struct watcher *watcher, uint64_t room,
                      const struct event *event);

/* ---- changes ---- */

/* `changes`: as in struct projections_msg. */
void summaries_project(struct summaries *summaries, const struct shared *changes);
/* Logs what differs in the thread's catalog. Returns true if a room's name or state does. */
bool summaries_take_catalog(struct summaries *summaries);
/* Call it as soon as these accounts have changed. NULL = all. */
void summaries_outdate(struct summaries *summaries, const struct id_list *changed);
/* This page has raised a marker, which the thread's view will have only later. */
void summaries_mark(struct summaries *summaries, const struct watcher *watcher,
                    const struct room_key *marker, uint64_t position);
/* A marker_fn for page_markers_take. */
void summaries_take_marker(void *summaries, const struct marker_change *change);

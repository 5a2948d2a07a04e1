/* A small chat on the LiveView engine, for the golden transcripts and unit tests. It keeps rooms in
 * memory, and its leader answers at the end of each turn.
 *
 * Browsers are named A to Z. Each frame sent to one is appended to `out` as a line "A> frame" and
 * merged into its client_tree. If that finds a problem, a line "A? problem" follows.
 *
 *   /    a page with one form (demo_home.heex)      /:room    a room (demo_room.heex)
 */
#pragma once
#include "client_tree.h"
#include "fake_host.h"

enum { DEMO_BROWSERS = 26, DEMO_ROOMS = 8 };

struct demo_room;

struct demo_browser {
    bool is_open;
    struct page_socket socket;
    struct client_tree tree;
    size_t frames_count; /* sent to this browser */
    struct shared *last; /* the last frame that was sent to several browsers */
};

struct demo {
    struct fake_host fake; /* first, because its functions get a pointer to it */
    struct buf out;
    struct demo_browser browsers[DEMO_BROWSERS];
    struct demo_room *rooms[DEMO_ROOMS];
    struct demo_room *home;
    uint64_t number;    /* of the last message of all rooms */
    bool holds_opens;   /* holds back opens until this is cleared */
    bool is_slow;       /* holds back all other answers */
    bool has_no_leader; /* commands are answered "unknown" */
};

void demo_init(struct demo *demo);
void demo_close(struct demo *demo);

/* Opens browser `name` with the csrf id of the person `who`. */
struct demo_browser *demo_open(struct demo *demo, char name, struct slice who);
void demo_shut(struct demo *demo, char name);
struct demo_browser *demo_browser(struct demo *demo, char name);
/* Passes a frame from the browser to the engine and runs a turn. Returns the result of
 * channel_receive. */
int demo_receive(struct demo *demo, char name, struct slice frame);
/* Answers the waiting requests. */
void demo_turn(struct demo *demo);

/* Appends the session token of a person. */
void demo_session(struct demo *demo, struct buf *out, struct slice who);
/* Adds a message that was sent at another node. */
void demo_say(struct demo *demo, struct slice room, struct slice sender, struct slice text);
/* Change the shared model and broadcast it: the people present, or the number of people away. */
void demo_people(struct demo *demo, struct slice room, struct slice names);
void demo_away(struct demo *demo, struct slice room, unsigned away);
/* Sends PAGE_LISTS to all browsers, as if rooms, people or nodes had changed. */
void demo_lists(struct demo *demo);
/* Refuses all waiting opens. */
void demo_refuse(struct demo *demo, const char *reason);
/* Renders the page that a GET of this path would return. */
void demo_dead(struct demo *demo, struct slice path, struct slice who, struct buf *html,
               struct buf *title);

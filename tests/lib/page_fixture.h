/* A cmocka fixture: Kari reads the real pages at node tea-2, where Maja writes in the lobby.
 *
 *   join();                      the page of the lobby; its frames are in `sent`
 *   say(&maja, "hi", 1, 0);      a message, and the frame that shows it
 *   send_text("hi");             Kari sends a message with the page's form, and
 *   respond(ANSWER_ACCEPTED, 0); the leader accepts it
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "chat_pages.h"
#include "promise.h"

enum answer { ANSWER_ACCEPTED, ANSWER_REJECTED, ANSWER_UNKNOWN }; /* of the leader */

extern struct chat_pages site;
extern struct session kari, maja, nobody; /* nobody has no name */
extern struct buf sent;                   /* all frames since the last event, each with a newline */

int page_setup(void **state);
int page_teardown(void **state);
#define PAGE_TEST(test)             cmocka_unit_test_setup_teardown(test, page_setup, page_teardown)
#define PAGE_PROMISE(numbers, test) PROMISE_WITH(numbers, test, page_setup, page_teardown)

/* ---- what Kari's browser does ---- */

void join(void);
/* `params`: more parameters for the join, such as ",\"touch\":true". */
void join_as(const struct session *who, const char *path, const char *params);
/* The same after a navigation from another page. */
void join_redirected(const struct session *who, const char *path, const char *params);
void receive(const char *frame);
void event(const char *name, const char *value);
void patch(const char *path);
void send_text(const char *text);
extern const char first_id[]; /* under which send_text sends */

/* ---- what the node does ---- */

/* Informs the page. Answers the oldest request, if one waits. */
void inform(int kind, struct page_info info);
/* Answers the oldest message. */
void respond(enum answer answer, enum chat_rejection rejection);
/* Lets the time pass that the page wanted to wait. */
void wake(void);

/* A message in the lobby. `run`: how many messages its sender sent just before it. */
struct message message_of(const struct session *who, const char *text, uint64_t seq, int64_t at_ms,
                          int64_t previous_at_ms, uint32_t run);
void say(const struct session *who, const char *text, uint64_t seq, uint32_t run);

/* A overview of three healthy nodes, tea-1 to tea-3, without rooms and people. */
struct overview *new_overview(struct shared **bytes);
void add_room(struct overview *overview, const char *name, uint64_t messages, uint64_t last_number);
void add_person(struct overview *overview, const struct session *who, bool is_typing);
/* Shows the overview and nothing else in `sent`. */
void show_overview(struct shared *bytes);
struct session person(const char *session, const char *name, const char *node);

/* ---- what the browser got ---- */

const char *sent_text(void);
bool sent_has(const char *text);

/* The people of a simulated cluster: clients that write, and pages that show rooms.
 *
 * A client sends its next command when the last one was accepted or refused. If it gets no answer,
 * or UNKNOWN, it sends the same id to another node. After some tries it gives up, and continues
 * under another name. Now and then somebody repeats an old command, or uses its id for another
 * message. A refusal only proves that a command is not in the log if no other try of that id is
 * open.
 *
 * A page mounts at some node. It tells the node the last number that it has shown, or that its own
 * client was acknowledged, and it moves when its node ends or is silent. If a page reads slowly,
 * events wait for it; if there are too many, it is closed and mounts again.
 */
#pragma once
#include "simulation.h"

struct users_options {
    unsigned clients, pages;
    unsigned commands; /* of all clients together */
    unsigned pause_ms; /* between a client's commands, at most */
};

struct users *users_new(struct simulation *simulation, const struct users_options *options);
void users_free(struct users *users);
void users_start(struct users *users);
/* From now on clients do not give up, and pages stay where they are. */
void users_finish(struct users *users);
/* They go on as before users_finish, with as many commands again. */
void users_go_on(struct users *users);
/* Each client sends one more command, until one is accepted. At the end, the checker learns of
 * those that were not. */
void users_prove(struct users *users);
bool users_are_proved(const struct users *users);
void users_end_proof(struct users *users, uint64_t waited_ms);
/* While the tour (tour.h) is extended, it continues after users_finish, and without pauses. */
void users_extend_tour(struct users *users, bool is_extended);
/* Has the tour begun, and are steps left? */
bool users_are_touring(const struct users *users);
/* Every client has its answers, and every page shows everything. */
bool users_are_done(const struct users *users);

/* For scenarios: sends the n-th command of a client of its own to a node. */
void users_send(struct users *users, unsigned client, unsigned n, unsigned place);

/* ---- for computer.c; `users` may be NULL ---- */

void users_answered(struct users *users, uint64_t attempt, const struct command_response *response);
/* The node searches its store again, and its time for an answer starts anew. */
void users_asks_again(struct users *users, uint64_t attempt);
/* The node begins or ends to secure the command's files. That has time limits of its own. */
void users_secures(struct users *users, uint64_t attempt, bool is_securing);
void users_event(struct users *users, struct computer *computer, const struct checker_line *line);
void users_entry(struct users *users, struct computer *computer);
void users_node_ended(struct users *users, struct computer *computer);
/* Reports to the checker whom the node lets read the private rooms now. */
void users_tell_readers(struct computer *computer);
/* An event as the checker compares it. */
struct checker_line users_line(const struct event *event);
/* Adds what the node has made of these events by now. */
void users_add_states(const struct chat *chat, struct event_reader *reader,
                      struct checker_line *lines, size_t count);

/* Sends the commands that retention times and purges call for (chat/messages/deletions.h), as the
 * operator.
 *
 * All that it needs is in the event store, so another leader or a later run goes on where it has
 * stopped.
 */
#pragma once

struct sweeper;
struct web_thread;

struct sweeper *sweeper_new(struct web_thread *thread);
void sweeper_free(struct sweeper *sweeper);
/* Begins a round if one is due. */
void sweeper_look(struct sweeper *sweeper);

/* The events that a rescue could not bring back (node_rescue.h). They stay in RESCUE until somebody
 * dismisses them, and follow the chat's rules for erasure meanwhile. One loses its text and files
 * when the chat removes the message that it is about, deletes its room, purges its sender, erases
 * its sender or its account, or when its retention time is over. It goes if the chat gets it after
 * all, for example from a browser's outbox. For the domain thread; node.h has the rest.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct node;

void node_leftovers_tick(struct node *node, uint64_t now_ms);
/* Counts acts as people see them: a new account with its login, or a message with its edits. */
size_t node_leftovers_count(struct node *node);

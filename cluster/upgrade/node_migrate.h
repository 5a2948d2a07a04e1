/* Brings a cluster's data to a format in which its nodes serve (cluster/upgrade/formats.h).
 *
 * A node with older data replays its log and votes, but serves nobody. Its leader takes no command.
 * Once every member has reported that it reads DATA_FORMAT_OLDEST, the leader appends the switch to
 * that format, so the previous release remains the way back. It then converts the list of bots that
 * format 2 has. Each step is one entry of the log, so any later leader can go on.
 *
 * A new cluster begins in format 1, and takes the same path. While a chat has neither messages nor
 * bots, it switches to the newest format that its members read.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct buf;
struct chat;
struct node;

/* Appends the next step, if one is due. For the leader, in each turn of the loop. */
void node_migrate(struct node *node, uint64_t now_ms);
/* Appends a batch of commands that makes an account of each bot in the chat's list. */
void migrate_bots(const struct chat *chat, int64_t at_ms, struct buf *out);

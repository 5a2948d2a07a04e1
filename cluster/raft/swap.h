/* Gives a member's place and role to a new id, in one entry of the log.
 *
 * In general that is unsafe for a voter, because the two lists have majorities that do not overlap.
 * So the new node must not start raft until the entry is committed. The members that commit it are
 * then a majority of both lists, as in joint consensus.
 */
#pragma once
#include <raft.h>

/* Returns like raft_assign. This node must lead, and `old` must be another one in its list. */
int swap_member(struct raft *raft, struct raft_change *request, const struct raft_server *old,
                struct raft_server successor, raft_change_cb on_changed);

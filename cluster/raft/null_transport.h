/* A transport for raft_uv that connects to nobody. raft_uv is only used for its disk;
 * node_raft_io.c speaks to the other nodes.
 */
#pragma once
#include <raft/uv.h>

struct raft_uv_transport null_transport(void);

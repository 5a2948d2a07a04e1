/* Exchanges a join token for the welcome (node_admit.h), before the new node starts. Blocks. */
#pragma once
#include "base/err.h"
#include "cluster/members/join_token.h"

/* `self` is the new node's name=host:port. Returns 0, ERR_DENIED if the issuer has refused the
 * token or has not proved that it made it, or ERR_IO if another try may succeed. */
int redeem(struct buf *welcome, const struct join_token *token, const char *self,
           struct errmsg *errmsg);

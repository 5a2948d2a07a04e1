/* The new node's side of a join token, for `livetea serve` and `livetea setup --join`. Blocks. */
#pragma once
#include "config/welcome.h"

/* Uses up the token, and appends the response to `bytes`. `welcome` points into that. `self` is
 * the node's name=host:port. Returns the same as redeem. */
int join_receive(struct welcome *welcome, struct buf *bytes, const struct join_token *token,
                 const char *self, struct errmsg *errmsg);

/* Writes the address from which this machine reaches the token's issuer, with this port, which
 * begins with ':'. Returns 0 or ERR_IO. */
int join_own_address(char out[ADDRESS_MAX + 1], const struct join_token *token, const char *port,
                     struct errmsg *errmsg);

/* Is this the token in the folder's file `used-token`? A used token is safe to keep. */
bool join_was_used(const char *folder, const char *token);

/* Does the directory know the token's issuer as a member, while `secret_file` lacks their secret?
 * Then the token may be used although the directory has data. */
bool join_restores_secret(const char *data_dir, const struct join_token *token,
                          const char *secret_file);

/* Uses cluster.join_token, unless an earlier start has, and saves the welcome. Load the settings
 * again afterwards. Returns 0, ERR_IO or ERR_FULL if another start may succeed, or another code. */
int join_before_serving(const struct config *config, struct errmsg *errmsg);

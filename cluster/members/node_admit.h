/* Accepts the join tokens that this node has issued (join_token.h), each once.
 *
 * The new node opens a link with the token's key. If the token is unused and the node could be
 * added, the issuer records the token in the file TOKENS and responds with the welcome: the secret
 * and the shared settings. The new node then starts and asks to join like any other
 * (membership.h). The issuer does what `livetea members add --promote` would, also after a restart.
 * A node with a silent member's name and address needs no adding: it heals (node_askers.h).
 *
 *   response   length u32 | accepted u8 | the welcome, or a sentence
 *   TOKENS     for each: id u32 | set_back u32 | expiry u32 | stage u8 | name text | length u32
 *              | host:port
 *
 * Only the issuer accepts a token, so nodes need not agree on whether it was used.
 */
#pragma once
#include "cluster/members/join_token.h"

struct link;
struct node;

void node_admit_start(struct node *node);
/* Replaces options.welcome, and borrows the bytes like that. */
void node_set_welcome(struct node *node, struct slice welcome);
void node_admit_tick(struct node *node, uint64_t now_ms);
/* Call it after node_requests_close. */
void node_admit_close(struct node *node);
void node_on_join(void *owner, const uint8_t ticket[JOIN_TICKET_SIZE], const char *self,
                  struct link *link);

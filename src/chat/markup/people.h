/* Finds the people whom a text mentions, in a cluster with accounts.
 *
 * A text is resolved once, when it is written, and keeps the result (chat/mentions.h). Texts from
 * before data format 4 have no list. They follow the rule by names, as in projections/inbox.c.
 *
 * Pure.
 */
#pragma once
#include "chat/accounts.h"
#include "chat/markup/parts.h"

/* Is it a message or an edit that may have mentions? */
bool command_may_mention(const struct command *command);

/* Fills an empty buffer of MENTION_LIST_MAX bytes with the list for such a command. `active` has
 * the people who are using the chat, struct sender_id each. If the list has no room for all active
 * members, @here becomes @all. */
void mentions_resolve(struct buf *list, const struct command *command,
                      const struct accounts *accounts, struct slice active);

/* Like parts_read, but a mention has its person's present name, and a name that reaches nobody is
 * plain text. In an open cluster it is parts_read. `names` may be NULL. */
void wording_read(const struct wording *wording, const struct accounts *accounts,
                  const struct names *names, part_taker *take, void *owner);

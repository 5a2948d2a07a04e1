/* Finds the people whom a text mentions, in a cluster with accounts.
 *
 * A text is resolved once, when it is written, and keeps the result (chat/messages/mentions.h).
 * Texts from before data format 4 have no list. They follow the rule by names, as in
 * projections/inbox.c.
 *
 * Pure.
 */
#pragma once
#include "chat/markup/parts.h"
#include "chat/permissions.h"
#include "chat/rejections.h"

struct mention_context { /* of a new text; all zero: there are no groups, and @all works */
    const struct catalog *catalog;
    struct principal writer;
    struct restrictions restrictions;
};

/* Is it a message or an edit that may have mentions? */
bool command_may_mention(const struct command *command);
/* Has this text more than OPEN_MENTIONED_MAX names? An open cluster makes no lists. */
bool mentions_exceed_open(struct slice text);

/* ---- each `list` is an empty buffer of MENTION_LIST_MAX bytes ---- */

/* Makes the list for such a command. Each name costs a pass over all accounts. `edited` is the text
 * that an edit replaces, or empty: a name that has reached people there keeps them. `context` may
 * be NULL. Rejects a text that exceeds a limit of chat/messages/mentions.h. */
enum chat_rejection mentions_find(struct buf *list, const struct command *command,
                                  const struct accounts *accounts,
                                  const struct mention_context *context, struct wording edited);
/* Has a list from mentions_find an @here that needs mentions_add_active? */
bool mentions_lack_active(struct slice list);
/* Copies the command's list, and adds the active members to @here. `active` has the people who are
 * using the chat, struct sender_id each. Returns false if the members do not fit. */
bool mentions_add_active(struct buf *list, const struct command *command,
                         const struct accounts *accounts, struct slice active);
/* Both steps for an imported message: without groups, and among all people. It cannot be rejected,
 * so names beyond MENTIONED_MAX stay plain text. */
void mentions_resolve(struct buf *list, const struct command *command,
                      const struct accounts *accounts, struct slice active);

/* ---- showing ---- */

/* Like parts_read, but a mention has its person's present name, and a name that reaches nobody is
 * plain text. In an open cluster it is parts_read. `names` may be NULL. */
void wording_read(const struct wording *wording, const struct accounts *accounts,
                  const struct names *names, part_taker *take, void *owner);

/* The question that a page asks before it adds people, if a mistake would reveal something.
 *
 * The task then sends nothing, and its summary is the question. The page shows it in the same form
 * (pages/ask_first.heex), with a button that sends it back in the field "agreed". So an answer does
 * not count if the question has changed meanwhile. The API is never asked.
 */
#pragma once
#include "actions/task.h"
#include "chat/accounts/address_list.h"

#define AGREED_FIELD "agreed", .is_form_only = true

/* `people` are about to join the room. `card` is NULL for a new room or conversation. Fails the
 * task if the question is one that only a manager may answer. */
void ask_first(struct task *task, const struct room_card *card, const struct id_list *people);
/* The same for guests who will join the room by invitations. */
void ask_before_inviting(struct task *task, const struct room_card *card,
                         const struct address_list *list);

/* The WebSockets that have joined on a web thread, and whether their users still have access.
 *
 * A change of an account reaches the thread before any later event. The thread then closes the
 * sockets that it affects, so they get nothing of what follows. The page connects again by itself:
 * it joins with its new name or role, or is sent to the sign-in page.
 */
#pragma once
#include "node/worker/web_thread.h"
#include "pages/socket.h"

/* These implement `admit` and `release` of struct page_host. `owner` is the thread. */
bool sessions_admit(void *owner, struct channel *channel, struct session *session);
void sessions_release(void *owner, struct channel *channel);

/* Checks the sockets of these accounts, or all if `changed` is NULL. */
void sessions_check(struct web_thread *thread, const struct id_list *changed);

/* Notes that a credential is in use. Renews a session at most once a day. */
void sessions_use(struct web_thread *thread, const struct credential_ref *ref);

/* Opens and closes the live views of a web thread, and tells them when their lists have changed.
 * With page_frames.h and page_requests.h, it implements struct page_host (pages/page.h).
 *
 * Each live view that is open or opening has a viewer. A thread message for a view carries the
 * viewer's id, because the view may be gone when the response arrives. At most JOINS_PER_TURN_MAX
 * views are opened in one turn of the loop; the others wait in order.
 */
#pragma once
#include "node/worker/web_thread.h"
#include "pages/socket.h"

struct page_markers;
struct viewers;

struct viewers *viewers_new(struct web_thread *thread);
/* Closes its handles. Call viewers_free after the loop has ended. */
void viewers_stop(struct viewers *viewers);
void viewers_free(struct viewers *viewers);
const struct live_host *viewers_host(const struct viewers *viewers);

/* Estimates how many ms it takes to open all views that wait. */
uint32_t viewers_backlog_ms(const struct viewers *viewers);

size_t viewers_count(const struct viewers *viewers);

/* ---- for web_thread, rooms and commands ---- */
/* Opens the view whose MSG_EVENT_WAIT has returned. Does not free the thread message. */
void viewers_reached(struct viewers *viewers, struct event_wait *msg);
/* Closes the views of private rooms that their readers have left, and updates the other views of
 * these accounts. NULL = all accounts. */
void viewers_check(struct viewers *viewers, const struct id_list *changed);
/* Notifies the people who were mentioned, whichever room their pages show. Other counts follow
 * with the next viewers_counts. */
void viewers_project(struct viewers *viewers, const struct projections_msg *msg);
/* Lets all summaries follow their changes (summaries.h). Only pages with news are rendered. */
void viewers_counts(struct viewers *viewers);
/* Should the next viewers_counts wait? With many pages, counts go out less often than each second.
 * Mentions, direct messages and replies do not wait for it. */
bool viewers_are_resting(const struct viewers *viewers);
/* As viewers_counts, but all pages are rendered. */
void viewers_lists(struct viewers *viewers);
/* Call it when the thread has other settings. */
void viewers_configure(struct viewers *viewers, const struct config *config);
/* Other people are online. The dots follow with the next counts. */
void viewers_online(struct viewers *viewers);
/* Call it when the thread has another catalog. */
void viewers_catalog(struct viewers *viewers);
/* Somebody has another name or picture, or is activated or deactivated. */
void viewers_rename(struct viewers *viewers);
void viewers_take_markers(struct viewers *viewers, const struct markers_msg *msg);
struct page_markers *viewers_markers(struct viewers *viewers);

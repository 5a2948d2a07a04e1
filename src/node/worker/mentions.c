/* Notifies the people whom a message mentions. */
#include <utlist.h>

#include "node/worker/notices.h"
#include "node/worker/viewers_internal.h"

void viewers_mention(struct viewers *viewers, const struct event *event)
{
    struct name_filter possible = {{0}};
    struct names names = {.people.count = 0};
    struct name_set mentioned = {.count = 0};
    struct viewer *viewer;
    struct buf notice;
    struct slice text = message_text(event);
    if (slice_find(text, '@') == text.len) return;
    name_filter_add(&possible, text);
    DL_FOREACH(viewers->all, viewer)
        if (name_filter_has(&possible, viewer->ways))
            name_set_add(&names.people, session_name(viewer->live->session));
    if (names.people.count == 0) return;
    markup_mentions(&mentioned, text, &names);
    buf_init(&notice, 6 * PREVIEW_MAX + HTTP_LINE_MAX);
    DL_FOREACH(viewers->all, viewer) {
        const struct session *session = viewer->live->session;
        if (!name_set_has(&mentioned, viewer->ways) ||
            memcmp(&session->sender_id, &event->sender_id, sizeof session->sender_id) == 0)
            continue;
        page_markers_mentioned(&viewers->markers, session, event);
        if (notice.len == 0) notices_add_mention(&notice, event);
        say_notice(viewer->live->channel, buf_slice(&notice));
    }
    buf_close(&notice);
}

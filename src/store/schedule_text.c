#include "store/schedule_text.h"

#include "chat/accounts/account.h"
#include "store/read_all.h"

/* Within a read. */
static bool find_event(struct event *event, struct event_reader *reader,
                       const struct scheduled *schedule)
{
    return event_reader_get(reader, schedule->number, event, NULL) == 0 &&
           event->kind == EVENT_SCHEDULE_SET && command_id_equal(&event->id, &schedule->origin);
}

int64_t schedule_set_ms(struct event_reader *reader, const struct scheduled *schedule)
{
    struct event event;
    if (event_reader_begin(reader, NULL) != 0) return 0;
    int64_t at_ms = find_event(&event, reader, schedule) ? event.at_ms : 0;
    event_reader_end(reader);
    return at_ms;
}

bool schedule_add_text(struct buf *out, struct event_reader *reader,
                       const struct scheduled *schedule)
{
    struct event event;
    struct account_body body;
    if (event_reader_begin(reader, NULL) != 0) return false;
    bool is_found =
        find_event(&event, reader, schedule) && account_body_read(&body, event.kind, event.body);
    if (is_found) buf_add(out, body.text);
    event_reader_end(reader);
    return is_found;
}

#include "store/schedule_text.h"

#include "chat/accounts/account.h"
#include "store/read_all.h"

bool schedule_add_text(struct buf *out, struct event_reader *reader,
                       const struct scheduled *schedule)
{
    struct event event;
    struct account_body body;
    if (event_reader_begin(reader, NULL) != 0) return false;
    bool is_found = event_reader_get(reader, schedule->number, &event, NULL) == 0 &&
                    event.kind == EVENT_SCHEDULE_SET &&
                    command_id_equal(&event.id, &schedule->origin) &&
                    account_body_read(&body, event.kind, event.body);
    if (is_found) buf_add(out, body.text);
    event_reader_end(reader);
    return is_found;
}

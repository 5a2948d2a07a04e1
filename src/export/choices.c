/* For an export of one person's data (--person): what they have chosen, scheduled and read. */
#include "base/json.h"
#include "chat/messages/slack_ts.h"
#include "chat/rooms/sections.h"
#include "export/leaving.h"
#include "store/read_markers.h"

static void add_time_of_day(struct buf *out, const char *key, unsigned minutes)
{
    json_add_key(out, key);
    buf_printf(out, "\"%02u:%02u\"", minutes / 60, minutes % 60);
}

static void add_days(struct buf *out, const char *key, uint32_t days)
{
    json_open_array(out, key);
    for (unsigned day = 0; day < WEEK_DAYS; day++)
        if ((days & 1u << day) != 0) json_add_text(out, NULL, slice_from(day_names[day]));
    buf_add_char(out, ']');
}

static void add_notifications(struct buf *out, const struct account *person)
{
    const struct notify_choices *choices = &person->choices;
    json_open(out, "livetea_notifications");
    if (choices->quiet_from != choices->quiet_until) {
        add_time_of_day(out, "quiet_from", choices->quiet_from);
        add_time_of_day(out, "quiet_until", choices->quiet_until);
    }
    add_days(out, "quiet_days", person->quiet_days);
    json_add_bool(out, "show_text", !choices->hides_text);
    json_add_bool(out, "mail", person->mail_choice == MAIL_WANTED);
    if (person->paused_until_ms != 0) json_add_time(out, "paused_until", person->paused_until_ms);
    buf_add_char(out, '}');
}

void choices_add_to_record(struct buf *out, const struct account *person)
{
    struct sections sections = sections_of(person);
    add_notifications(out, person);
    json_open_array(out, "livetea_sections");
    for (size_t i = 0; i < sections.count; i++) {
        json_open(out, NULL);
        json_add_text(out, "name", sections.at[i].name);
        json_add_text(out, "prefix", sections.at[i].prefix);
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}

uint64_t choices_read_until(const struct leaving *leaving, struct room_key marker)
{
    return marker_seq(markers_position(leaving->backup.markers, &leaving->person->id, &marker));
}

void choices_add_to_room(struct leaving *leaving, const struct room_card *card)
{
    struct buf *out = leaving->writer.out;
    struct event message;
    if (leaving_load(leaving, table_get(&leaving->last_read, card->key), &message))
        slack_write_ts(out, "last_read", ts_of(&message));
    const struct membership *membership = account_membership(leaving->person, &card->id);
    if (membership == NULL) return;
    struct sections sections = sections_of(leaving->person);
    size_t section = sections_find_filed(&sections, leaving->person, membership);
    json_open(out, "livetea_choices");
    json_add_bool(out, "starred", (membership->flags & MEMBERSHIP_STARRED) != 0);
    json_add_bool(out, "muted", (membership->flags & MEMBERSHIP_MUTED) != 0);
    json_add_bool(out, "hidden", (membership->flags & MEMBERSHIP_HIDDEN) != 0);
    json_add_text(out, "notify", slice_from(membership_notify(membership->flags)));
    if (section < sections.count) json_add_text(out, "section", sections.at[section].name);
    buf_add_char(out, '}');
}

static uint64_t last_following(const struct leaving *leaving, uint64_t thread)
{
    return table_get(&leaving->followed, slice_make(&thread, sizeof thread));
}

bool choices_have_thread(const struct leaving *leaving, uint64_t thread)
{
    return choices_read_until(leaving, marker_of_thread(thread)) != 0 ||
           last_following(leaving, thread) != 0;
}

void choices_add_thread(struct leaving *leaving, uint64_t thread)
{
    struct buf *out = leaving->writer.out;
    struct event event;
    if (leaving_load(leaving, last_following(leaving, thread), &event))
        json_add_bool(out, "following", slice_is(event.body, "yes"));
    uint64_t end = choices_read_until(leaving, marker_of_thread(thread));
    if (end != 0) json_add_u64(out, "replies_read", leaving_count_replies(leaving, thread, end));
}

void choices_add_schedule(struct leaving *leaving, const struct scheduled *schedule)
{
    struct buf *out = leaving->writer.out;
    struct account_body body;
    struct event event;
    if (leaving_load(leaving, schedule->thread, &event))
        slack_write_ts(out, "thread_ts", ts_of(&event));
    if (leaving_load(leaving, schedule->number, &event) &&
        account_body_read(&body, event.kind, event.body))
        json_add_text(out, "text", body.text);
    json_add_time(out, "due", schedule->due_ms);
    if (schedule->days == 0) return;
    add_days(out, "repeat", schedule->days);
    json_add_text(out, "time_zone", slice_from(schedule->zone));
}

#include "chat/accounts/notifications.h"

enum { THURSDAY = 3 }; /* the weekday of 1 January 1970 */

const char *const day_names[WEEK_DAYS] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};

/* Is it 1 to `max` ASCII characters that can be seen? */
static bool is_word(struct slice text, size_t max)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.at[i] <= ' ' || text.at[i] > '~') return false;
    return text.len > 0 && text.len <= max;
}

static bool take_minutes(struct slice *rest, uint16_t *minutes)
{
    uint64_t number = 0;
    if (!slice_to_u64(slice_cut(rest, ' '), &number) || number >= DAY_MINUTES) return false;
    *minutes = (uint16_t)number;
    return true;
}

bool notify_choices_read(struct notify_choices *choices, struct slice text)
{
    *choices = (struct notify_choices){.hides_text = false};
    if (!take_minutes(&text, &choices->quiet_from) || !take_minutes(&text, &choices->quiet_until))
        return false;
    struct slice word = slice_cut(&text, ' ');
    choices->hides_text = slice_is(word, "hide");
    if (!(choices->hides_text || slice_is(word, "show")) || !is_word(text, ZONE_NAME_MAX - 1))
        return false;
    memcpy(choices->zone, text.at, text.len);
    return true;
}

void notify_choices_add(struct buf *out, const struct notify_choices *choices)
{
    buf_printf(out, "%u %u %s %s", choices->quiet_from, choices->quiet_until,
               choices->hides_text ? "hide" : "show",
               choices->zone[0] == '\0' ? "UTC" : choices->zone);
}

bool subscription_read(struct subscription *subscription, struct slice text)
{
    if (!slice_to_bytes(slice_cut(&text, ' '), subscription->key, sizeof subscription->key) ||
        !slice_to_bytes(slice_cut(&text, ' '), subscription->auth, sizeof subscription->auth))
        return false;
    subscription->origin = slice_cut(&text, ' ');
    subscription->endpoint = text;
    return is_word(subscription->origin, URL_MAX) && is_word(text, PUSH_ENDPOINT_MAX);
}

void subscription_add(struct buf *out, const struct subscription *subscription)
{
    buf_add_hex(out, subscription->key, sizeof subscription->key);
    buf_add_char(out, ' ');
    buf_add_hex(out, subscription->auth, sizeof subscription->auth);
    buf_add_char(out, ' ');
    buf_add(out, subscription->origin);
    buf_add_char(out, ' ');
    buf_add(out, subscription->endpoint);
}

bool notify_is_quiet(const struct notify_choices *choices, uint32_t days, const struct zones *zones,
                     int64_t wall_ms)
{
    struct zone zone;
    unsigned from = choices->quiet_from, until = choices->quiet_until;
    if (from == until && days == 0) return false;
    if (!zones_find(zones, slice_from(choices->zone), &zone)) zone = (struct zone){.rules = NULL};
    uint64_t minutes = (uint64_t)zone_wall_ms(zone, wall_ms) / 60000, now = minutes % DAY_MINUTES;
    if ((days & 1u << (minutes / DAY_MINUTES + THURSDAY) % WEEK_DAYS) != 0) return true;
    return from <= until ? now >= from && now < until : now >= from || now < until;
}

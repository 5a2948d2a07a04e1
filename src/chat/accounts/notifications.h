/* Stored state of notifications: a person's choices, a device's subscription to Web
 * Push, and the cluster's key for it. These are the bodies of their events (account.h):
 *
 *   CHOICES        "FROM UNTIL TEXT ZONE": quiet hours in minutes after midnight, "show" or "hide",
 *                  and the name of a time zone
 *   SUBSCRIPTION   "KEY AUTH ORIGIN ENDPOINT": the browser's public key and secret in hex, the
 *                  origin at which it opens the chat, and the URL at its push service
 *
 * The choice for one room is a mark of the membership (membership.h). Pure.
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"
#include "base/zones.h"

enum { DAY_MINUTES = 24 * 60, WEEK_DAYS = 7 };

extern const char *const day_names[WEEK_DAYS]; /* "mon" to "sun" */

struct notify_choices {               /* all zero: the defaults */
    uint16_t quiet_from, quiet_until; /* equal: there are no quiet hours */
    bool hides_text;
    char zone[ZONE_NAME_MAX]; /* empty: UTC */
};

struct subscription { /* the slices point into the text that was read */
    uint8_t key[PUSH_PUBLIC_SIZE], auth[PUSH_AUTH_SIZE];
    struct slice origin, endpoint;
};

/* These return false if the text is invalid. The rules never change. */
bool notify_choices_read(struct notify_choices *choices, struct slice text);
bool subscription_read(struct subscription *subscription, struct slice text);

void notify_choices_add(struct buf *out, const struct notify_choices *choices);
void subscription_add(struct buf *out, const struct subscription *subscription);

/* Is this time within the quiet hours? They include their start, and may span midnight. A quiet day
 * adds all hours of its date. `days` has a bit for each of day_names, and bit 0 is Monday. */
bool notify_is_quiet(const struct notify_choices *choices, uint32_t days, const struct zones *zones,
                     int64_t wall_ms);

/* The text of a notification for somebody who hides texts. */
#define NOTIFY_HIDDEN_TEXT "New message"

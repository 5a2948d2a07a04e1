/* Events as JSON: a message as it is now, in answers of the API, and a line of the history, as it
 * is exported.
 *
 *   both      "number","index","room","seq","id","sender_id","sender","text","at", and "reply_to"
 *             if the message quotes another one. "login" if the sender has a person's account.
 *             "thread" and "in_room" for a reply in a thread. "files" if it has any (files.h)
 *             "mentions" has the people whom the text names. An export has "mention_list" instead:
 *             the whole list (mentions.h) in hex. "imported" if it comes from Slack
 *   message   the newest text, with "edited_at" if it was edited, "reactions", "replies",
 *             "pinned" and "poll". A removed one has an empty text and "removed":true
 *   line      the text as it was sent, "salt" if the event has one, and the "digest" of the history
 *             up to here. Other kinds than message_sent have their "type", and "about" (kinds.h);
 *             "text" is their body. An erased event has "removed":true and "hash" instead of its
 *             text and salt. "more":true says that another event follows, so a file that ends with
 *             such a line is incomplete
 *
 * Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"

struct json;

/* Appends the path of the event's files. A file's URL is that, a slash and its place. */
void event_add_files_path(struct buf *out, const struct event *event);
/* Adds a message. Its changes are those of event->changes. */
void event_json_add(struct buf *out, const struct event *message, const struct accounts *accounts);
/* Adds a line of the history, with a newline. An export passes no accounts, because
 * the digest covers the sender's name as it is stored. */
void event_json_add_line(struct buf *out, const struct event *event,
                         const struct accounts *accounts);
/* Puts "more":true into the line that ends `out`. */
void event_json_add_more(struct buf *out);

/* Reads the object of a line. Returns NULL, or the member that is missing or invalid; "type" also
 * means that the kind is unknown. The texts point into `json`. previous_at_ms and run stay 0.
 * The lists of files and mentions are written to `lists`, which needs room for both. */
const char *event_json_read(struct event *event, bool *has_more, const struct json *json,
                            struct buf *lists);

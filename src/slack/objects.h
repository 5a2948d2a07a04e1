/* Writes users, channels and messages as Slack's JSON: for the Web API, for apps' events and for
 * the export. The caller has checked that the reader may see them. Pure. */
#pragma once
#include "chat/files/files.h"
#include "chat/messages/changes.h"
#include "slack/ids.h"

struct slack_writer {
    struct buf *out; /* has an open object or array */
    enum slack_id_style style;
    const struct accounts *accounts;
    const struct catalog *catalog;
    struct sender_id reader; /* the bot; zeros in an export */
    const char *url;         /* the chat's address, which begins those of files */
    bool is_for_outsiders;   /* an export of chosen rooms, which a customer may get */
    bool is_for_mention;     /* messages get the type app_mention */
    bool keeps_stars;        /* "*a*" stays as it was typed, although mrkdwn makes it bold */
    void *owner;
    /* Reads the head of another message in the same room. Returns false if it is missing. */
    bool (*read)(void *owner, uint64_t number, struct event *head);
    /* Only SLACK_FOR_TOOLS: would this key, as a name, fail to lead the bot to its room? */
    bool (*is_shadowed)(void *owner, struct slice key);
    /* Only SLACK_FOR_EXPORT: appends the place of a file in the export. */
    void (*add_path)(struct buf *out, const struct file_info *file);
};

/* These add one value. `key` is NULL for an element of an array. */
void slack_write_ts(struct buf *out, const char *key, int64_t ts_us);
void slack_write_user_id(const struct slack_writer *writer, const char *key,
                         const struct sender_id *id);
/* As in Slack, a bot has this id besides that of its user. Adds nothing for other senders. */
void slack_write_bot_id(const struct slack_writer *writer, const char *key,
                        const struct sender_id *id);
void slack_write_room_id(const struct slack_writer *writer, const char *key,
                         const struct room_card *card);
void slack_write_hex_id(struct buf *out, const char *key, char letter, struct slice bytes);
/* Adds "attachments" with a quoted message, in the form of one that is shared in Slack. */
void slack_write_quote(const struct slack_writer *writer, const struct room_card *card,
                       const struct event *quoted);

/* Returns the event without a sender whom the reader must not learn (accounts_shown_event). */
struct event slack_shown_event(const struct slack_writer *writer, const struct event *event);

/* These leave their object open. The caller may add members, and then appends "}". */
void slack_begin_profile(const struct slack_writer *writer, const struct account *account);
void slack_begin_channel(const struct slack_writer *writer, const char *key,
                         const struct room_card *card);
void slack_begin_message(const struct slack_writer *writer, const char *key,
                         const struct event *message);
/* The message must have a file at that place. */
void slack_begin_file(const struct slack_writer *writer, const char *key,
                      const struct event *message, size_t place);
/* Also leaves the user's last member open, which is the profile. So it needs "}}". */
void slack_begin_user(const struct slack_writer *writer, const char *key,
                      const struct account *account);

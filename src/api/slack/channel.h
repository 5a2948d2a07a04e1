/* Finds the room that a bot names: in the member `channel` of a Slack message, or in a URL.
 * chat/rooms/bot_rooms.h has the rules. */
#pragma once
#include "api/context.h"
#include "chat/rooms/bot_rooms.h"

struct post;

enum channel_result {
    CHANNEL_FOUND,
    CHANNEL_MISSING, /* also a private room that the bot was never in */
    CHANNEL_FOREIGN, /* the id of a room that is missing, or that the bot is not in */
    CHANNEL_CLOSED,  /* it is or may have been a private room's, which the bot cannot write to */
    CHANNEL_AMBIGUOUS,
    CHANNEL_UNSEEN, /* replaces the four above for a guest bot, which must not tell them apart */
    CHANNEL_PERSON,
    CHANNEL_NOBODY,   /* it names a person, but no active one */
    CHANNEL_UNDECIDED /* this node needs more events: see wait_for_events */
};

enum channel_use {
    CHANNEL_TO_WRITE, /* the room must exist, because nobody would read the room of a typo */
    CHANNEL_TO_POST,  /* the same, but in an open chat the first message makes the room */
    CHANNEL_TO_CHANGE /* the request reads, or names a message there, so a mistake leaks nothing */
};

/* Appends the key of the room with this id (slack/ids.h), or returns false. The caller must check
 * that the bot may read the room. */
bool slack_channel_of_id(struct buf *key, const struct web_thread *thread, struct slice id);
/* Appends the key of the caller's room with this name, title or key, if it is found. */
enum channel_result slack_channel_by_name(struct buf *key, struct request_context *ctx,
                                          struct slice name, enum channel_use use);
/* The same for `channel`, which may begin with "#", be an id, or name a person. */
enum channel_result slack_channel_find(struct buf *key, struct request_context *ctx,
                                       struct slice channel, enum channel_use use);
/* For a `channel` that names a person. Appends the key of the bot's conversation with them, and
 * sets post->partner. post_send then opens it. If `post` is NULL, it must exist already. */
enum channel_result slack_channel_direct(struct buf *key, struct request_context *ctx,
                                         struct slice channel, struct post *post);
/* For a `channel` that is not followed. Returns CHANNEL_PERSON if it is "@name", or Slack's id of
 * a user or a direct conversation. The name of a room that exists, or of `room`, is neither. */
enum channel_result slack_channel_check(struct request_context *ctx, struct slice channel,
                                        struct slice room);
/* Warns administrators that the caller was refused for this name. `needs_public` is as in struct
 * bot_refused_msg. The functions above do this for the messages that they refuse. */
void slack_channel_warn(struct request_context *ctx, struct slice name, bool needs_public);
/* An error message for a result other than CHANNEL_FOUND. */
const char *slack_channel_explain(enum channel_result result, struct slice channel);
/* Appends the name of a channel that was not found, if it can be a room's and is not a token. */
void slack_channel_add_name(struct buf *out, struct slice channel);
/* Is it a name that no public room can have, such as "#status"? */
bool slack_channel_is_reserved(struct slice channel);

/* One call of Slack's Web API: what its methods share.
 *
 * A method must end its call exactly once: with call_ok, call_fail, call_end, or a
 * function that has returned false. Errors have status 200, except those after which a client
 * should retry: 429, 503 and 504.
 */
#pragma once
#include "api/slack/post.h"
#include "base/json.h"
#include "chat/files/file_tokens.h"
#include "slack/objects.h"

struct slack_call {
    struct request_context *ctx;
    const struct http_request *request; /* valid until the method returns */
    const char *method;                 /* its name; "" if it is unknown */
    struct json *arguments;             /* see arguments.h */
    struct post post;                   /* also has the bot and the room for other methods */
    struct buf *answer;                 /* an open JSON object; the method adds members */
    enum slack_id_style style;          /* of the ids in the answer */
    bool may_read;                      /* the token was made with --read */
    uint64_t number;                    /* of the message that was found or sent */
    size_t limit;                       /* of the items on a page */
    size_t files_read;                  /* files.completeUploadExternal: those in post.files */
    struct ticket ticket;               /* of the file that it is reading */
    struct file_info file;              /* what it has found out about that file */
};

typedef void slack_method(struct slack_call *call);
slack_method slack_post_message, slack_update, slack_delete, slack_permalink, slack_react;
slack_method slack_open, slack_begin_upload, slack_complete_upload;
slack_method slack_user_info, slack_list_rooms, slack_room_info, slack_history, slack_replies;
slack_method slack_start_stream, slack_append_stream, slack_stop_stream;
slack_method slack_list_users, slack_list_members, slack_set_status;
slack_method slack_bot_info, slack_list_joined_rooms, slack_file_info;

struct slack_call *call_new(struct request_context *ctx, const struct http_request *request);
/* Empty if the argument is missing. */
struct slice call_text(const struct slack_call *call, const char *name);

void call_ok(struct slack_call *call);
/* `error` is Slack's name for it, and a string constant. Returns false. */
bool call_fail(struct slack_call *call, const char *error, const char *message);
/* Ends a struct slack_call with the outcome of its command. Fits `done` of post_send. */
void call_end(void *call, const struct outcome *outcome);

/* These return false if they have ended the call. The method may then be called again with a
 * new call, once this node has all events. So use them before the method changes anything. */

/* Makes sure that this node has stored all events that any node had accepted. */
bool call_catch_up(struct slack_call *call);
/* Sets post.room to the room that the argument names. `is_old`: the call is about messages that are
 * there already, so a wrong room cannot give a text to the wrong readers. */
bool call_find_room(struct slack_call *call, const char *name, bool is_old);
/* Sets `number` to the message of that room whose `ts` the argument has. */
bool call_find_message(struct slack_call *call, const char *name, uint64_t *number);
/* For a new message: sets post.room, and with `thread_ts` post.parent and post.is_broadcast. */
bool call_find_place(struct slack_call *call, const char *name);

/* Like call_end, for a call that has sent a new message. The response has its ts. */
void call_end_posted(void *owner, const struct outcome *outcome);
/* Adds "channel", and begins the member "message" with what the client has sent. */
void call_begin_message(struct slack_call *call);

/* Adds the id of post.room. A plain token gets its key, or the id from Slack that it has used. */
void call_add_room(struct slack_call *call, const char *name);
/* Begins a string with this node's URL. `scheme` is "http" or "ws", and gets an "s" for TLS. */
void call_begin_url(struct slack_call *call, const char *key, const char *scheme);
/* Writes into the answer, and reads from post.room. It is valid until context_update. */
struct slack_writer call_writer(struct slack_call *call);
/* The card of a room that the bot may read, also in an open cluster. */
struct room_card call_card(const struct slack_call *call, struct slice key);

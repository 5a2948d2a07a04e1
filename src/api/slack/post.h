/* Sends the text of a Slack message for a bot, as one message or several. Incoming webhooks and the
 * Web API share it.
 *
 * The ids of a long text's later messages follow from the first one's. So an update or a removal
 * finds them all.
 */
#pragma once
#include "api/context.h"
#include "chat/messages/changes.h"
#include "chat/messages/slack_ts.h"
#include "chat/messages/split.h"
#include "chat/outcome.h"
#include "slack/foreign.h"

enum {
    /* Bytes of a body. In a form, a character that is escaped as a surrogate pair takes 16. */
    HOOK_BODY_MAX = 1024 * 1024,
    HOOK_WAIT_MAX_MS = 30 * 1000,     /* how long the rest of a text may wait for its turn */
    HOOKS_HELD_MAX = 64 * 1024 * 1024 /* bytes of long texts per web thread; more get "busy" */
};

static_assert(HOOK_BODY_MAX > 16 * 40000, "Slack takes 40,000 characters");
static_assert(6 * HOOK_BODY_MAX <= JSON_TEXT_MAX, "a repaired body is not too large to parse");

struct post {
    struct web_thread *thread;
    struct principal bot; /* has no name if the token is unknown */
    struct buf room, text;
    char partner[LOGIN_MAX + 1]; /* if the room is a direct conversation to open: with whom */
    struct buf files;            /* a list (chat/files/files.h) for the first message */
    uint64_t parent;             /* number of a message in the thread to write in, or 0 */
    bool is_broadcast;           /* the replies also go to the room */
    bool may_leave_thread;       /* if the thread takes no reply, the text goes to the room */
    uint64_t replaced; /* number of a first message to update, or 0. Without a text it is removed */
    bool ends_stream;  /* `replaced` is streamed, so further messages must begin like it */
    uint32_t place;    /* of the next message to send; 0 = the first. The caller may skip some */
    size_t part_max;   /* characters of each message; the caller may lower it */
    /* NULL, or sends the text in another way, once the room exists. It gets `owner`. */
    void (*send)(void *owner);
    struct foreign_event event; /* from a webhook's headers; read only by post_add */
    /* Empty, or the long JSON that `text` shows. It is sent as a file, with an excerpt of the text.
     * If the chat does not take the file, the whole text is sent instead. */
    struct buf json;

    /* ---- private ---- */
    struct split unsent, after; /* from the message on its way, and after it */
    struct buf part;            /* for split_next */
    struct buf excerpt;         /* empty unless `json` is being sent as a file */
    struct outcome first;       /* of the first message */
    struct command_id first_id;
    uint64_t begun;   /* number of the empty message that gets the next part, or 0 */
    unsigned lookups; /* ids in the text that were looked up */
    unsigned names;   /* names in attachments that were compared with the groups */
    char unknown_group[NAME_MAX_BYTES + 1]; /* the last one in the text, or empty */
    size_t held;                            /* bytes that it has added to thread->hooks_held */
    uint64_t deadline_ms;                   /* post_retries waits until then */
    void (*done)(void *owner, const struct outcome *outcome);
    void *owner;
};

void post_init(struct post *post, const struct request_context *ctx);
/* For a post without a request. */
void post_init_for(struct post *post, struct web_thread *thread, const struct principal *bot);
void post_close(struct post *post);
/* Reads a stored message of the room. Its slices are invalid. Returns false if it is missing. */
bool post_read(const struct post *post, uint64_t number, struct event *head);
/* The same with its changes, which are valid until `copy` changes. Returns false for a removed
 * message, too. */
bool post_read_changes(const struct post *post, uint64_t number, struct event *head,
                       struct changes *changes, struct buf *copy);
/* Makes the id of the first part from `*place` on that was not removed, and sets `*place` to that
 * part's. Place 0 is the first message, which has `first_id`. Returns the number of the stored
 * message with that id, or 0. */
uint64_t post_find_part(const struct post *post, struct command_id first_id, uint32_t *place,
                        struct command_id *id);
/* Appends the payload's text, after the name that the tool gives itself. Returns true if the
 * payload has no text, and its JSON is too long for one message. */
bool post_add(struct post *post, const struct json *payload);
/* Appends the text of these blocks, on a new line. `blocks` may be NULL. */
void post_add_blocks(struct post *post, const struct json *blocks);
/* Appends a bare string. `syntax` is a set of enum slack_syntax (slack/mrkdwn.h). */
void post_add_words(struct post *post, struct slice words, unsigned syntax);
/* Appends the whole text of a stream (slack/streamed.h). */
void post_add_streamed(struct post *post, struct slice pieces);
/* Calls `done`, now or later: with the first message's outcome if all were accepted, otherwise
 * with that of the message that failed. */
void post_send(struct post *post, void (*done)(void *, const struct outcome *), void *owner);
/* After a rejection by the rate limit or a busy cluster, calls `again` later. Returns false for any
 * other outcome, or if the post has no time left. */
bool post_retries(const struct post *post, const struct outcome *outcome,
                  void (*again)(void *owner), void *owner);
/* Does the room take no message from this bot, for example because it is archived? Then this warns
 * administrators, and returns true. */
bool post_warn_if_closed(struct web_thread *thread, const struct principal *bot,
                         const struct command *command, const struct outcome *outcome);
/* Counts a refusal for `livetea webhooks` and the metrics. `cause` is a string constant. */
void post_count_refusal(const struct post *post, const char *cause);

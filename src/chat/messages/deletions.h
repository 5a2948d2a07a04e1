/* Deleting many messages at once: retention times, whole rooms, and all that one sender wrote.
 *
 * A *cut* is an event that deletes a room's messages up to a seq: messages_expired or room_deleted.
 * It only changes the room's state (room.h). From then on those messages are *gone*: readers skip
 * them, and each store erases their texts in its next wipe (store/wipe.h).
 *
 * A *purge* deletes what one sender wrote before it began, with a removal for each message.
 *
 * The leader sends the cuts for retention times and the removals of purges (node/chores/sweeper.h).
 * Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"
#include "chat/rejections.h"

/* ---- retention times, in seconds ---- */

#define RETENTION_DEFAULT UINT32_C(0) /* a room follows the chat; the chat keeps everything */
#define RETENTION_FOREVER UINT32_MAX

/* Reads "90d", "12h", "30s", "forever" or "default". */
bool retention_read(uint32_t *seconds, struct slice text);
void retention_add(struct buf *out, uint32_t seconds);
/* Appends "for 90 days" or "forever". */
void retention_add_words(struct buf *out, uint32_t seconds, uint8_t language);
/* The time that applies in a room. Never RETENTION_DEFAULT. */
uint32_t retention_in(uint32_t of_room, uint32_t of_chat);
bool retention_is_over(uint32_t seconds, int64_t sent_ms, int64_t now_ms);

/* ---- the state of the whole chat ---- */

enum { PURGES_MAX = 32, DELETIONS_SIZE = 24 + 24 * PURGES_MAX };

struct deletions {        /* begins as zeros */
    uint32_t retention_s; /* for rooms without a time of their own */
    uint64_t last_order;  /* number of the last event that set a retention time or began a purge */
    uint64_t last_cut;    /* number of the last cut; 0 = no message is gone */
    uint32_t purges_count;
    struct purge {
        struct sender_id sender_id;
        uint64_t number;  /* of its purge_began */
    } purges[PURGES_MAX]; /* those that have not ended, oldest first */
};

void deletions_apply(struct deletions *deletions, const struct event *event);

/* Does this body of purge_ended name the oldest purge? */
bool deletions_end_purge(const struct deletions *deletions, struct slice body);

/* The stored form: retention_s u32 | purges_count u32 | last_order u64 | last_cut u64 | PURGES_MAX
 * times: sender id 16, number u64. Unused purges are zeros. */
void deletions_encode(char out[DELETIONS_SIZE], const struct deletions *deletions);
bool deletions_decode(struct deletions *deletions, const char bytes[DELETIONS_SIZE]);

/* ---- commands of these kinds (is_deletion_kind) ---- */

/* Reads the body of messages_expired. */
bool expiry_read(struct slice body, uint64_t *seq, int64_t *sent_ms);

struct chat;
struct chat_room;
/* The rules that depend on the state. The leader and chat_apply both check them. `room` is the
 * command's, or NULL. In deletion_rules.c. */
enum chat_rejection deletion_judge(const struct chat *chat, const struct chat_room *room,
                                   const struct command *command);

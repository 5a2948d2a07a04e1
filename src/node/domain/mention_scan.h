/* Fills the index of mentions (chat/mentions.h) from the event store, and in the same pass the
 * rooms that bots mean (chat/bot_rooms.h).
 *
 * It reads the whole history once after the start, and then follows the store. So a node that was
 * away finds the same mentions as the others, and nothing about them is written to a disk. It reads
 * on libuv's pool, in short steps, and decodes only the events that can matter.
 *
 * A message mentions the logins or names after its "@", the author of the message that it replies
 * to, and with @all or in a direct conversation the room's members. A reply in a thread also
 * concerns those who wrote there before it. If it is only in the thread, @all means nobody.
 *
 * For the domain thread.
 */
#pragma once
#include <uv.h>

#include "node/thread_messages.h"

struct bot_rooms;
struct mention_scan;

/* on_found owns the thread message, which is not sent yet. Mentions up to the event `known` make
 * no notices. */
struct mention_scan *mention_scan_new(uv_loop_t *loop, struct event_store *store, uint64_t known,
                                      void (*on_found)(void *owner, struct mentions_msg *msg),
                                      void *owner);
/* Call it after the loop has ended. */
void mention_scan_free(struct mention_scan *scan);
struct mentions *mention_scan_index(const struct mention_scan *scan);
struct bot_rooms *mention_scan_bot_rooms(const struct mention_scan *scan);

/* Reads on up to the event `stored`. The tables must be at least as new as that event. */
void mention_scan_follow(struct mention_scan *scan, uint64_t stored, const struct chat *chat);
/* The index has all events up to this number. */
uint64_t mention_scan_number(const struct mention_scan *scan);
/* Names with blanks are only found if they are known: people who have written, and those here. */
void mention_scan_meet(struct mention_scan *scan, struct shared *overview);
/* Begins no further step. */
void mention_scan_stop(struct mention_scan *scan);

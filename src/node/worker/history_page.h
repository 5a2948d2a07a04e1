/* Reads one page of older messages of a room, newest first: those directly before a given message,
 * or around it. They come from the room's cache in memory or, if it does not reach that far, from
 * the event store.
 *
 * It leaves out the replies that only a thread shows. Apart from these it has no gaps: it ends
 * early at a message that the store does not have yet. So an empty page does not mean that the room
 * begins there; ask history_page_reached_start. Call these functions on the room's web thread.
 */
#pragma once
#include "chat/read_model.h"
#include "node/worker/web_thread.h"

/* The caller fills it up to `on_read`, and keeps it until on_read is called. */
struct history_page {
    struct web_thread *thread;
    struct room_access *room; /* history_page_read takes a reference of its own */
    uint64_t number;          /* of the given message; or 0, and this is its seq: */
    uint64_t seq;
    unsigned ahead;  /* how many messages to include from that one on; 0 = only those before it */
    struct slice ip; /* the client's; only needed during history_page_read */
    /* Called once, in a later turn of the loop. The messages are released when it returns; it may
     * free this struct. */
    void (*on_read)(struct history_page *page);
    /* the result */
    bool is_busy;      /* the store could not be read, so the page is empty */
    uint64_t gone_seq; /* the page ends after this message, because earlier ones are gone */
    uint64_t gone_number;
    uint64_t
        oldest_seq; /* of the last message that was taken or left out; 0 = `number` is unknown */
    size_t count;
    struct message messages[PAGE_MESSAGES];
};

/* `recent` is the room's, and only needed during this call. If too many reads are waiting, on_read
 * gets an empty page. */
void history_page_read(struct history_page *page, const struct recent_messages *recent);
/* Has the room no messages before this page? */
bool history_page_reached_start(const struct history_page *page);

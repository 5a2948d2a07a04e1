/* Redacts events, so that no program gets more than its owner's pages show. Only backups and
 * exports have the stored history.
 *
 *   a message, an edit         the message's present text. A replaced text loses its salt, without
 *                              which no digest confirms a guess
 *   a reaction, a description  its text only while it is shown; afterwards it looks erased
 *   a reaction that goes       not its emoji, but the reactions that the message still has
 *   a piece of a stream        it looks erased
 *
 * A guest gets less:
 *
 *   a reaction, a description  nothing, unless it is shown
 *   a removed message          not who wrote it, if that is a guest who has left the room
 *   a pin, a removal           not who did it, unless the guest sees that person
 *   what is gone for good      nothing, not even its sender (chat/messages/deletions.h)
 *
 * A deletion ends all memberships of its room. The former members still get that one event, so that
 * they can delete their copies.
 *
 * Everything that sends events to a program calls this: the feeds, outgoing webhooks and the
 * sockets of apps. They first decide by the stored event whether the program wants it. So an edit
 * does not make a bot hear the same mention twice.
 */
#pragma once
#include "store/event_store.h"

/* Like event_reader_feed, but also passes the room_deleted of rooms that the principal may not
 * read. So every event must pass redact_event. It is in event_reader.c. */
int redact_feed(struct event_reader *reader, const struct principal *principal, struct feed *feed);

/* Changes an event from either feed. Its texts are valid until the read ends. Returns 0,
 * ERR_NOT_FOUND if the principal does not get it, or an error of the store. ERR_BUSY means that the
 * store may still lack an edit from before the principal was added to the room. */
int redact_event(struct event_reader *reader, const struct accounts *accounts,
                 const struct principal *principal, struct event *event);

/* Like event_json_add_line, for an event that redact_event has changed. It also drops the invisible
 * text that earlier releases have stored (base/unseen.h). */
void redact_add_line(struct buf *out, const struct event *event, const struct accounts *accounts);

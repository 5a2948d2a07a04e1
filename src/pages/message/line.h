/* A message in the log, rendered once for all readers of a room with one locale.
 *
 * The first message of a day contains the day line, so that the stream consists of messages only.
 * The message, the one before it and the time zone decide whether it has a day line and a head
 * (picture, name and time). Only the day's name ("Today") changes, at midnight.
 */
#pragma once
#include "base/locale.h"
#include "chat/read_model.h"
#include "live/render.h"
#include "pages/message/body_cache.h"
#include "pages/message/join_notes.h"

struct line {
    struct slice id;      /* "m-1041"; beside the room "t-1041" */
    struct slice classes; /* "m first" and the sender's mark, or "m" without a head */
    struct slice earlier; /* notes that belong above the day line */
    struct slice head;    /* other notes, the picture, name and time; or only the time */
    struct html top;      /* the head, and before it the day line, if there is one */
    struct html body;
    uint64_t number, seq;
    int64_t at_ms;
    char *day_bytes;       /* memory of `top`, if there is a day line */
    char *bytes;           /* memory of the slices */
    struct shared *markup; /* memory of `body` */
};

struct line_room {             /* what a line needs from its room; each may be NULL */
    struct body_cache *bodies; /* see body_cache_get */
    const struct join_notes *notes;
};

/* Empties `scratch`. */
void line_make(struct line *line, const struct event *event, struct line_room room, int64_t now_ms,
               struct locale locale, struct buf *scratch);
/* Updates the name in the line's day line. Returns false if there is none, or nothing changed. */
bool line_make_day(struct line *line, int64_t now_ms, struct locale locale, struct buf *scratch);
void line_close(struct line *line);

/* Decides which room a bot means by a name. It is a read model of the whole history.
 *
 * A name can be a public room's, or the title of a private room that the bot is or was in. The room
 * that had the name first keeps it, once the bot has written there. So nothing that happens later
 * can lead the bot's messages to other readers.
 *
 * A private room's title is erased when it is replaced, or when the room is deleted. Any name may
 * have been that title, except those that already led the bot elsewhere. All others are in doubt.
 * An administrator clears a public room's current name of that doubt by adding the bot to the room.
 * The operator repeats that addition, and only its event counts: no earlier release wrote one.
 *
 * The result depends only on what every node's history still has. One thread applies the events,
 * and any thread can ask.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

/* Before a name, this says that the bot means a public room. */
#define CHANNEL_PUBLIC "public:"

enum bot_choice {
    BOT_CHOICE_PUBLIC, /* the public room with this name, which need not exist */
    BOT_CHOICE_PRIVATE,
    BOT_CHOICE_AMBIGUOUS, /* two rooms have the name, and neither keeps it */
    BOT_CHOICE_DOUBTFUL   /* the name may have been a title that is erased */
};

struct bot_query {
    struct sender_id bot;
    struct slice name;
    bool is_public;        /* the bot says that it means a public room */
    bool is_public_hidden; /* the bot cannot see a public room of this name, so none counts */
    /* ---- the result ---- */
    struct room_id room; /* for BOT_CHOICE_PRIVATE */
    bool has_written;    /* the bot has written to the chosen room since that has this name */
    bool can_be_cleared; /* adding the bot to the public room would end the refusal */
    /* A private room keeps this public room's only name. Once that title is erased, a message in
     * the public room would pass as proof that the name has always led there. So the room needs a
     * room_renamed before the message: messages after one prove nothing. */
    bool needs_renaming;
    uint64_t number; /* as from bot_rooms_number */
};

struct bot_rooms;

struct bot_rooms *bot_rooms_new(void);
void bot_rooms_free(struct bot_rooms *rooms);

/* Takes each event once, in order. A message needs only its kind, number, room, sender_id, about
 * and thread. A start skips the events that projections/milestones.c does not list. */
void bot_rooms_apply(struct bot_rooms *rooms, const struct event *event);
/* The model is complete up to the event with this number. */
void bot_rooms_set_number(struct bot_rooms *rooms, uint64_t number);
uint64_t bot_rooms_number(struct bot_rooms *rooms);
/* Can the event change the choice for a name that a bot has written to? */
bool bot_rooms_may_change(const struct event *event);

enum bot_choice bot_rooms_choose(struct bot_rooms *rooms, struct bot_query *query);

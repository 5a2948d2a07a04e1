/* The bots that this node has refused because their room is missing or closed, or a name may mean
 * a private room (chat/rooms/bot_rooms.h), and those that can no longer read
 * (chat/accounts/bot_makers.h), or that have mentioned an unknown group. Most tools report no
 * errors, so administrators get a warning. For the domain thread. */
#pragma once
#include "chat/chat.h"
#include "chat/rooms/bot_rooms.h"
#include "node/thread_messages.h"

enum { REFUSED_BOTS_MAX = 4, REFUSED_KEPT_MS = 3 * 24 * 3600 * 1000 };

struct refused_bots {
    struct refused_bot {
        struct bot_refused_msg last;
        uint64_t until_ms; /* when it is forgotten; 0 = unused */
    } all[REFUSED_BOTS_MAX];
};

/* Replaces this bot's last refusal, or else the oldest one. */
void refused_bots_add(struct refused_bots *bots, const struct bot_refused_msg *msg,
                      uint64_t now_ms);
/* Writes a line for each bot that would still be refused, and forgets the others. */
void refused_bots_describe(char out[WARNINGS_SIZE], struct refused_bots *bots,
                           struct bot_rooms *rooms, const struct chat *chat, uint64_t now_ms);
/* Appends such a line in a language. Heartbeats carry the lines in English, and a line of another
 * release may stay so. For any thread. */
void refused_bots_translate(struct buf *out, struct slice line, uint8_t language);

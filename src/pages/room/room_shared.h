/* The shared model of a room for all readers with one locale: the messages and the sidebar.
 *
 * Each message is rendered once, when it is added; the text of its day line changes at midnight.
 * The model keeps the newest PAGE_MESSAGES, which a join shows. pages.h explains how to add
 * messages.
 */
#pragma once
#include "base/arena.h"
#include "chat/rooms/room.h"
#include "pages/message/line.h"
#include "pages/pages.h"
#include "pages/sidebar/sidebar.h"

enum { CHAT_PATH_MAX = 3 * ROOM_MAX + 1 };

struct room_shared {
    struct sidebar sidebar;
    struct slice ui_title, room;
    struct room_state state; /* points into state_bytes */
    struct shared *state_bytes;
    struct slice topic; /* the description for the header; in state_bytes or topic_text */
    struct arena topic_text;
    bool has_later; /* it has messages from the past, and the room has later ones */
    uint64_t pins;
    uint64_t members;                /* at the last overview */
    char guests[TRANSLATED_MAX(16)]; /* "2 guests" at the last overview, or empty */
    struct slice members_path;       /* empty in an open cluster */
    struct room_id id;
    struct slice pins_path; /* begins with the room's path */
    uint32_t retention_s;   /* that applies here; 0 until it is known */
    struct buf kept_text, notes_text;
    struct html notes; /* those after the last message */
    struct slice kept; /* "Kept for 30 days", or empty */
    char room_bytes[ROOM_MAX], path_bytes[CHAT_PATH_MAX + sizeof "/pins"];
    char members_bytes[CHAT_PATH_MAX + sizeof "/members"];
    struct locale locale;
    struct body_cache *bodies; /* belongs to the room; NULL for a page of older messages */
    struct line *lines_memory; /* `lines_size` of them; `lines` points into it */
    struct line *lines;        /* oldest first: the newest PAGE_MESSAGES, then the fresh ones */
    size_t lines_count, lines_size;
    size_t settled_count;  /* lines that are not fresh */
    struct line changed;   /* the last message that changed and is not in `lines` */
    struct line *messages; /* the stream's list: a part of `lines`, or `changed` */
    size_t messages_count;
    uint64_t newest, seq; /* number and seq of the last message */
    int64_t day;          /* when_day of the time when the day lines were made */
    struct buf scratch;
};

/* Updates `members` and `guests`. Returns true if one of them has changed. */
bool room_shared_count_members(struct room_shared *shared);
/* For a model from room_shared_place: the room has no later lines, at most replies in threads. */
void room_shared_reach_end(struct room_shared *shared);
/* Returns a model whose stream has a page of older messages, newest first. Apart from that only its
 * room is set. Free it with room_shared_free. */
struct room_shared *room_shared_history(const struct room_shared *shared, struct locale locale,
                                        const struct message *messages, size_t messages_count,
                                        int64_t now_ms);

/* The pages of demo.h: demo_home.heex and demo_room.heex. */
#pragma once
#include "chat/ids.h"
#include "pages/page.h"

enum { DEMO_PAGE_MESSAGES = 3 }; /* how many older messages a room shows at once */

struct demo_person {
    struct slice name, class;
};

struct demo_message {
    struct slice dom_id, sender, text;
};

struct demo_room_shared {
    struct slice room;
    unsigned away;
    const struct demo_person *people;
    size_t people_count;
    const struct demo_message *messages;
    size_t messages_count;
};

struct demo_room_page {
    struct slice style_nonce, notice, nonce, draft;
    struct html rules;
    char nonce_text[COMMAND_ID_TEXT];
    char draft_text[CHAT_TEXT_MAX];
    struct command_id id;
    unsigned unread;
    struct demo_room_shared history;
};

struct demo_home_shared {
    unsigned online;
};

struct demo_home_page {
    struct slice room;
};

extern const struct view demo_home_view, demo_room_view;

/* The named tokens on a person's settings page: their list, and the form that makes one. */
#pragma once
#include "site/form_page.h"

struct token_row {
    uint64_t number;
    struct slice id;          /* of the element with its name */
    struct slice name, rooms; /* the titles; empty for a token with full access */
    const char *access;
    struct html expires; /* empty if it never does */
};

struct token_room { /* a checkbox */
    struct slice id, title;
    struct slice login; /* of the other person in a conversation, because names can be equal */
    bool is_direct, is_private, has_guests, is_ticked;
};

struct token_box { /* for token_box.heex */
    struct token_row *rows;
    struct token_room *rooms;
    struct form_choice *days;
    size_t rows_count, rooms_count, days_count;
    bool has_assistants;
    struct slice sign_in_first; /* see form_page_sign_in_first */
    /* ---- the result of one of its forms, as in struct form_view ---- */
    struct slice error, again, notice, secret;
    struct slice configuration; /* of a client, after a limited token was made */
    /* ---- of a form that was rejected ---- */
    struct slice name;
    bool is_open, reads, writes, reads_all, is_full;
};

/* Turns the posted form for a new token into the fields of its action, or fails the task. */
void token_box_read(const struct form_page *page, struct task *task);
/* Moves the result of its own forms out of `view`. */
struct token_box token_box_fill(struct form_page *page, struct form_view *view);

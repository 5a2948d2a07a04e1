/* The named tokens on a person's settings page: their list, and the form that makes one. */
#pragma once
#include "site/form_page.h"

struct token_row {
    uint64_t number;
    struct slice name, rooms; /* the titles; empty for a token with full access */
    const char *access;
    struct html expires; /* empty if it never does */
};

struct token_box { /* for token_box.heex */
    struct token_row *rows;
    struct form_choice *rooms, *days;
    size_t rows_count, rooms_count, days_count;
    bool has_assistants;
    struct slice configuration; /* of a client, after a limited token was made */
    /* ---- of a form that was rejected ---- */
    struct slice name;
    bool is_open, reads, writes, is_full;
};

/* Collects the ticked rooms of a posted form into the task's field "rooms". */
void token_box_read(const struct form_page *page, struct task *task);
struct token_box token_box_fill(struct form_page *page);

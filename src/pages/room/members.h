/* The panel with a room's members, at /ROOM/members. Part of the room page's model; members.heex
 * renders it. Only a cluster with accounts has it. */
#pragma once
#include "base/arena.h"
#include "pages/page.h"

struct members {
    char *error;    /* why the last change was rejected, or NULL */
    char *question; /* the warning to confirm (actions/ask_first.h), or NULL */
    unsigned added; /* counts the additions; each gives the form an empty field */
};

struct member_row {
    struct html face;
    struct slice name, login, id; /* id: see chat/form_ids.h */
    struct slice person, direct;  /* for a person: the login, and the path to write to them */
    struct slice form;            /* the id of the form that removes them; empty = not allowed */
    const char *badge;
    struct slice manager_form; /* the id of the form that appoints or dismisses; empty = none */
    bool is_appointed;         /* as a manager */
};

struct members_view { /* the template's fields; the texts are in the arena */
    struct member_row *rows;
    size_t rows_count;
    struct slice error, question, typed, field;
    struct slice room; /* its id for the forms */
    bool is_open, may_add, has_more;
};

/* The handlers of "add_members", "remove_member" and "set_manager". PAGE_DONE follows. */
void members_add(struct live_event *event);
void members_remove(struct live_event *event);
void members_set_manager(struct live_event *event);
/* Takes the result of an action. Returns false unless the open panel shows it. */
bool members_done(struct members *members, const struct live *live, const struct page_info *info);
/* Forgets the error and the question. */
void members_close(struct members *members);

void members_fill(struct members_view *view, const struct members *members, const struct live *live,
                  struct arena *arena);

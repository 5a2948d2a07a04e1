/* The reader of a page: their name, the form to change it, and their private style.
 *
 * All readers get the same HTML for the shared parts of a page. Each page also has a private
 * <style>, whose rules mark the reader's own name, mentions of it, and unread rooms. Part of each
 * page's model.
 */
#pragma once
#include "chat/markup/names.h"
#include "pages/page.h"
#include "pages/pages.h"
#include "pages/people/person.h"
#include "pages/sidebar/my_rooms.h"
#include "pages/unread/read_position.h"

enum name_state {
    NAME_IDLE,
    NAME_INVALID,
    NAME_TAKEN,
    NAME_GIVEN /* the name is valid, and the browser posts the form */
};

struct visitor {
    struct live *live;
    struct my_listing *listing; /* a rendering updates it */
    char *csrf;                 /* the csrf token for forms */
    char *name;                 /* as entered in the form, or NULL */
    enum name_state name_state;
    uint64_t watched; /* see my_rooms_make; a room's page sets it */
    char style_nonce[PAGES_NONCE];
    uint64_t ways[NAME_WAYS]; /* forms of the name in mentions: see name_ways */
};

enum { SUGGESTED_MAX = 3 };

/* The fields that templates use. */
struct visitor_view {
    struct slice csrf, name, name_given, name_hint, trigger;
    bool has_name, may_rename, is_login; /* a login has a fixed name */
    bool is_account, is_admin, may_create;
    const char *browse; /* the label of links to the list of rooms */
    bool awaits_room;   /* see person_awaits_room */
    bool is_waiting;    /* see account_is_waiting */
    bool is_visitor;    /* has a name, but no account */
    struct slice node;  /* that serves the page */
    struct slice team;  /* its name; empty if it has none */
    bool is_founder;    /* the only person of the chat, in a room for newcomers */
    bool offers_mail;   /* that person can invite by email */
    struct suggested_room {
        struct slice name, path;
    } suggested[SUGGESTED_MAX]; /* for a newcomer in such a room */
    size_t suggested_count;
    struct slice chosen_language;    /* its tag, or empty; the page reloads when it changes */
    bool is_outdated;                /* see struct reader */
    struct slice strip, strip_class; /* a notice that the page may set; see strips.heex */
    struct {                         /* for administrators: see health_add_words */
        struct slice words;
        struct slice english;
        uint64_t problems;
    } trouble;
    struct my_rooms mine;
    struct own_menu menu;
    struct slice style_nonce;
    struct html own_rules[1], page_rules[1];  /* of the style, after mine.rules */
    size_t own_rules_count, page_rules_count; /* lists, so that they can be RENDER_UNCHANGED */
};

/* The sidebar of a page whose shared model begins with one, as struct side_shared does. */
static inline const struct sidebar *side_shared_of(const struct live *live)
{
    return live->topic->shared;
}

void visitor_mount(struct visitor *visitor, struct live *live, const struct sidebar *sidebar);
/* Handles the event "set_name". The visitor must be the first member of the page's model. */
void visitor_set_name(struct live_event *event);

/* `css`: the page's own rules for the private style. Call visitor_view_close afterwards. */
void visitor_fill(struct visitor_view *view, const struct visitor *visitor,
                  const struct sidebar *sidebar, struct slice css);
void visitor_view_close(struct visitor_view *view);
/* Adds "(3) " or "(3) 1 for you · " with the unread counts of the last view, or nothing. */
void visitor_add_count(struct buf *title, const struct live *live);

/* Has somebody in the sidebar come or gone since the last rendering? Every page's model begins with
 * a struct visitor. */
bool visitor_has_new_dots(const struct live *live);

/* For struct view, if the page's model begins with a struct visitor. */
void visitor_page_mount(struct live *live, void *page);
void visitor_page_unmount(struct live *live, void *page);

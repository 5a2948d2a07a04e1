/* Shared code of the account pages. Each is plain HTML with forms, which password managers
 * understand and which work without JavaScript. The forms of live pages that run an action are
 * also posted here, by browsers without JavaScript.
 *
 * A form posts to its own page, and names a row of the page's `struct form` table in the field
 * "do". The page is then shown again with the result, and with what was typed if that was rejected.
 */
#pragma once
#include "actions/actions.h"
#include "api/acting.h"
#include "base/arena.h"
#include "live/render.h"
#include "site/site_internal.h"

struct form_view {               /* the fields that every template has */
    struct slice csrf, provider; /* provider: its name; empty if there is none */
    struct slice error, notice;
    struct slice again; /* the path for signing in again, if the error asks for that */
    struct slice secret, secret_label; /* a link or token that is shown once */
    bool secret_has_lines;
    struct slice needs_tls; /* why passwords are not accepted, or empty */
    /* For confirm.heex: what a deletion would do, or empty, and the fields of its form. */
    struct slice question, action, keep, sender;
    bool is_binning;   /* the deletion can be undone */
    struct slice room; /* the id of the room that the page is about, or empty */
};

struct form_choice { /* an option of a select */
    struct slice value, title;
    bool is_chosen;
};

struct form {         /* a row of a page's table, which ends with {0} */
    const char *name; /* the field "do" */
    const struct action *action;
    const char *notice; /* in English; shown after it has succeeded, or NULL */
};

struct form_page {
    struct request_context *ctx;
    struct http_request *request; /* a copy */
    struct params query;
    struct slice link;       /* the token in the path, or empty */
    struct slice back;       /* a path of this site, for after signing in */
    const struct task *task; /* the one that has just ended, or NULL */
    struct arena arena;      /* for the texts of the view */
    struct buf text;         /* the next of those; empty after form_page_keep */
    const struct form *form; /* that was posted, or NULL */
    struct form_view view;
    struct invite_box *invited; /* the results of invite_box_send, or NULL */
    uint64_t link_proof; /* after signing in, the provider is linked with this proof; 0 = not */
    int status;
    uint8_t language;
    const char *failure; /* view.error before its translation; valid while `show` runs */
    void (*show)(struct form_page *page); /* must end with form_page_respond, perhaps later */
    /* Called instead of `show` after a task has succeeded. Returns false to have it shown. */
    bool (*on_success)(struct form_page *page);
    void (*on_failure)(struct form_page *page); /* called before `show`; may be NULL */
    /* Responds after a sign-in that has set link_proof. A page with action_sign_in needs it. */
    void (*link_provider)(struct form_page *page);
};

/* Returns NULL if it has responded, because the node is not ready or the cluster is open. */
struct form_page *form_page_new(struct request_context *ctx, const struct http_request *request,
                                void (*show)(struct form_page *page));

/* Shows the page for a GET, and runs the form's action for a POST. */
void form_page_serve(struct form_page *page, const struct form forms[]);

/* The two halves of a POST. The first reads the form into a new task, without an action. It returns
 * NULL if it has responded. If the form is outdated, the task has failed already. */
struct task *form_page_read(struct form_page *page);
void form_page_post(struct form_page *page, struct task *task, const struct form forms[]);
/* Starts a task from acting_new, without a form. */
void form_page_start(struct form_page *page, struct task *task, const struct action *action);

/* These respond and free the page. site->html has the content. */
void form_page_respond(struct form_page *page, const char *title);
void form_page_respond_settings(struct form_page *page); /* beside the sidebar: pages/settings.c */
/* The live page at `path` has the posted form, and shows why it was rejected. */
void form_page_respond_at(struct form_page *page, struct slice path);
void form_page_redirect(struct form_page *page, struct slice to);
/* Translates the message, and calls `show`. */
void form_page_fail(struct form_page *page, int status, const char *message);

/* Renders the page's template into site->html. */
void form_page_render(struct form_page *page, const struct template *template, const void *view);
/* The text that was typed into a field, if the task with this action has failed; else empty. */
struct slice form_page_typed(const struct form_page *page, const struct action *action,
                             const char *field);
/* Is this the field to correct? */
bool form_page_blames(const struct form_page *page, const struct action *action, const char *field);
/* Returns HTML: a <time> such as "Today, 14:05", in the reader's time zone. */
struct slice form_page_when(struct form_page *page, int64_t ms);
/* Return the value that names an account or a room in a form (chat/form_ids.h). */
struct slice form_page_account_id(struct form_page *page, const struct sender_id *id);
struct slice form_page_room_id(struct form_page *page, const struct room_card *card);
/* Says that the room is in the bin, and when it is deleted. */
struct html form_page_bin(struct form_page *page, const struct room_card *card);
/* Sets `choices` to the usual retention times and the present one, and returns their number. For a
 * room, the first is the chat's. */
size_t form_page_retentions(struct form_page *page, struct form_choice **choices, uint32_t present);
/* Returns the path for signing in again, if a form that gives lasting access needs that first, or
 * else nothing. Show it in place of the form, because typed text would be lost. */
struct slice form_page_sign_in_first(struct form_page *page, const char *back);
/* Moves page->text into the arena. */
struct slice form_page_keep(struct form_page *page);

/* ---- oidc.c ---- */

struct oidc_wish {
    struct slice link;      /* an invitation or a reset link, or empty */
    bool keeps;             /* the browser's visitor is to be adopted */
    bool is_new;            /* the person wants a new account, although their login is taken */
    bool is_silent;         /* it only renews the browser's session */
    uint64_t proof, factor; /* see struct outsider */
};

/* Sends the browser to the provider. */
void oidc_begin(struct form_page *page, const struct oidc_wish *wish);
/* The same, silently, if its session has lapsed. Returns false if the caller must show the form. */
bool oidc_renew(struct form_page *page);
/* Handles the browser's return from the provider. */
void oidc_finish(struct form_page *page);
/* Starts action_let_in for task->outsider, also for a proxy's. It renews a lapsed session. */
void oidc_let_in(struct form_page *page, struct task *task);

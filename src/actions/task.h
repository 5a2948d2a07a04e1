/* An action is one thing that people do, such as creating a room. A task is one use of it.
 *
 * An action declares its fields and who may use it. Its `plan` reads the fields and the tables,
 * and adds commands or fails the task. It sends nothing, and knows no entry point:
 *
 *     static void plan_rename(struct task *task)
 *     {
 *         if (plan_take_name(task, task_field(task, "name")))
 *             task_add(task, EVENT_NAME_SET)->body.text = slice_from(task->name);
 *     }
 *
 *     const struct action action_rename = {
 *         .access = ACTION_PERSON, .fields = FIELDS({.name = "name"}), .plan = plan_rename};
 *
 * An entry point offers the action by one row: of ACTION_ROUTE_TABLE in api/routes.h, of a page's
 * forms (site/form_page.h), or of a live page's events. It decodes the fields and encodes the
 * outcome. node/worker/tasks.h does everything between.
 */
#pragma once
#include "base/arena.h"
#include "base/fields.h"
#include "chat/accounts/credentials.h"
#include "chat/outcome.h"
#include "chat/rooms/room_access.h"
#include "chat/rooms/room_rules.h"
#include "store/sweep.h"

enum { TASK_STEPS_MAX = 1 + 2 * DEFAULT_ROOMS_MAX };

struct config;
struct mail;
struct task;
struct token_keys;
struct zones;

enum action_access {
    ACTION_ANYBODY, /* a way to sign in; the security log has each use */
    ACTION_PERSON,
    ACTION_PERSON_OR_BOT,
    ACTION_PERSON_OR_OPERATOR,
    ACTION_ADMIN
};

/* Makes a table of fields, with its end. */
#define FIELDS(...) ((const struct field[]){__VA_ARGS__, {0}})

struct action {
    enum action_access access;
    const struct field *fields; /* NULL = none */
    /* The field that names whom or what it is about, or NULL. The API has that in the path. */
    const char *target;
    bool needs_accounts;    /* it is rejected in an open cluster */
    bool manages_rooms;     /* the API checks that, and its room, before anything else */
    bool is_projected;      /* it ends only after the projections have its events */
    bool reads_messages;    /* `plan` reads from the store what a live page may show already */
    bool has_password;      /* the field "password" or "new_password" */
    bool may_omit_password; /* `plan` then must not check it */
    void (*plan)(struct task *task);
};

struct action_request { /* what a live page asks for; all is copied */
    const struct action *action;
    struct slice room;           /* its key, or empty */
    struct slice target;         /* for action->target, such as "@kari @ola"; or empty */
    const struct params *params; /* the fields, or NULL */
    uint64_t session;            /* its number, for an action about the session; else 0 */
    uint8_t language;            /* of the page; its host sets it */
    bool is_from_page;           /* the page's host sets it */
};

struct task_tables { /* valid during `plan` and its callbacks */
    const struct accounts *accounts;
    const struct catalog *catalog;
    struct directory directory;
    const struct config *config;
    const struct token_keys *keys;
    const struct zones *zones;
    struct event_reader *reader; /* for short reads */
    uint32_t format;             /* the cluster's data format */
};

struct task_step {
    enum event_kind kind;
    struct account_body body; /* the task fills in a proof's number, and a new password's hash */
    struct slice room;        /* for a command in a room, whose body is body.text */
    struct command_id id;     /* zeros = a new one. If it is used, the task fails as too late */
    uint64_t about;           /* the message that it names, or 0 */
    struct slice files;       /* a list (chat/files/files.h) */
    bool is_by_operator;      /* the operator sends it instead of the actor */
    bool is_by_subject;       /* the person task->account sends it instead of the actor */
    bool is_by_inviter;       /* the person body.inviter sends it instead of the actor */
    bool is_about_inviter;    /* its subject is body.inviter instead of task->account */
    bool is_from_outside;     /* the sender need not see the room: see struct submission */
    bool is_optional;         /* the task goes on if the chat rejects it */
    bool may_be_done;         /* the task goes on if another command has done it first */
};

struct outsider { /* somebody whom a provider or a proxy has named */
    enum sign_in_way way;
    struct sender_id id; /* of the account that they get */
    struct provider_person person;
    uint64_t proof;  /* links the caller's account: the number of its password, which was checked */
    uint64_t factor; /* number of the second factor whose code came with a reset link, or 0 */
    bool only_renews; /* the person has asked for nothing, so only task->session may go on */
    bool was_refused; /* their last attempt failed a rule of accounts.oidc_allow */
};

enum mail_limit { LIMIT_NONE, LIMIT_CODES, LIMIT_LINKS }; /* see auth/guesses.h */

struct task {
    /* ---- set by the entry point ---- */
    const struct action *action;
    struct params params;   /* the fields */
    struct principal actor; /* a plan may change it, for example to the account that signs in */
    struct slice room; /* the key of the room that it is about; a plan sets that of a new one */
    uint8_t language;  /* of the page that shows the result; English for the API */
    void *owner;

    /* ---- also set for an HTTP request ---- */
    uint64_t session;            /* number of the actor's session or token; 0 = none */
    char client[CLIENT_MAX + 1]; /* "Firefox on Linux", for a new session */
    struct sender_id visitor;    /* the browser's own id */
    struct principal browser;    /* who the browser is without an account */
    struct outsider outsider;
    bool is_from_page; /* a person uses a form or a live page; false for the API */

    /* ---- the result ---- */
    struct outcome outcome;       /* its number is that of the last command; 0 = there was none */
    struct sender_id account;     /* the subject; at first the actor */
    struct credential credential; /* that was made; its number is 0 if none was */
    struct buf token;             /* its token */
    uint64_t proof;               /* number of the password, identity or link that was checked */
    uint64_t schedule;            /* the id of the scheduled message that it is about */
    struct tally tally;           /* of a deletion */
    struct slice summary;         /* of a task that asks first: what it does, in sentences */
    struct event first;           /* of the thread that it is about; only the head, and its room */
    bool is_unconfirmed;          /* the task only has its summary, and sent nothing */
    bool is_link_mailed;          /* only the mail shows the link; a failure revokes it */
    bool makes_newcomers_wait;    /* it changes the default of accounts.newcomers to `guest` */
    bool forgets_guest;           /* it ends an account or link whose guest can join as a member */

    /* ---- for plans ---- */
    struct task_tables tables;
    char login[LOGIN_MAX + 1], name[NAME_MAX_BYTES + 1]; /* cleaned, for the steps */
    char address[EMAIL_MAX + 1];                         /* the same, for mail */
    struct arena texts;                                  /* freed with the task */
    /* If `plan` sets it, task->tally is counted, and this is called before any step is sent. */
    void (*on_counted)(struct task *task);
    /* If `plan` sets it, it is called when a step after the first is rejected. It may reword the
     * outcome. */
    void (*on_half_done)(struct task *task);
    /* If `plan` sets it, it is called after the last step. It returns a mail to send, or NULL. */
    struct mail *(*write_mail)(struct task *task);
    bool awaits_mail; /* the task fails unless the server accepts that mail */
    enum mail_limit mail_limit;
    /* For work that may exceed TASK_STEPS_MAX. While `plan` leaves this count above 0, it is called
     * again after its steps, with newer tables. */
    size_t work_left;

    /* ---- the plan, made by the functions below ---- */
    struct task_step steps[TASK_STEPS_MAX];
    size_t steps_count;
    bool must_check; /* the field "password" must match old_hash */
    char old_hash[PASSWORD_HASH_MAX + 1];
    struct slice new_password;
    uint64_t factor; /* number of the second factor that the field "code" must match; 0 = none */
    bool has_mailed_code; /* the field "code" confirms an address instead */
    bool has_right_code;
    enum chat_rejection shortfall; /* fails the task, but only after the password and the code */
    uint8_t secret[CREDENTIAL_SECRET_SIZE]; /* of the credential */
};

/* ---- for entry points ---- */

struct task *task_new(const struct principal *actor);
/* Frees a task that was not started. */
void task_free(struct task *task);
/* Sets a field to a copy of the value. Borrows the name. */
void task_set_field(struct task *task, const char *name, struct slice value);
/* Appends the URL of the invitation or reset link that the task has made. */
void task_add_link(struct buf *out, const struct task *task);
/* Appends the lines that give a Slack app the new bot's token, without the last newline. */
void task_add_environment(struct buf *out, const struct task *task);

/* ---- for node/worker/tasks.c; both fail the task if they return false ---- */

/* Checks the actor and the fields. */
bool task_check(struct task *task);
/* Lets the action plan. Set task->tables first. */
bool task_plan(struct task *task);

/* ---- for plans ---- */

struct slice task_field(const struct task *task, const char *name);
/* Copies a login in lower case, without blanks around it or an "@" before it. Returns false if it
 * is invalid. */
bool task_take_login(struct task *task, struct slice typed);
/* The principal_reader of the actor. */
const struct account *task_reader(const struct task *task);
/* Returns the account that a page has named by its id (chat/form_ids.h), and copies its login.
 * Returns NULL for any other text, and for an account that is erased or hidden from the actor. */
const struct account *task_find_id(struct task *task, struct slice posted);
/* Calls task_take_login, and returns the person with that login if the actor sees them. A page may
 * give their id instead. */
const struct account *task_find_login(struct task *task, struct slice typed);
/* Fails the task and returns false unless the actor may read task->room. */
bool task_take_room(struct task *task);

/* Fails the task and returns false unless this node can send mail. */
bool task_need_mail(struct task *task);
/* Copies an address to task->address. Fails the task and returns false if it is invalid. */
bool task_take_address(struct task *task, struct slice typed);

/* These return false, so that a check can return their result. */
bool task_fail(struct task *task, int status, const char *code, const char *field,
               const char *message);
bool task_reject(struct task *task, enum chat_rejection rejection);

/* Plans a command about task->account. Returns its step. */
struct task_step *task_add(struct task *task, enum event_kind kind);
/* Plans a command in a room, with copies of the two texts. */
struct task_step *task_add_in(struct task *task, enum event_kind kind, struct slice room,
                              struct slice body);
/* Plans a command that makes a credential with a new secret. A task makes at most one. */
struct credential *task_add_credential(struct task *task, enum event_kind kind);
void task_add_session(struct task *task, enum sign_in_way way);
/* Plans to set this password, after checking its length. */
bool task_add_password(struct task *task, const char *field);
/* The steps run only if the field "password" is this account's. NULL: it is never right. */
void task_check_password(struct task *task, const struct account *account);
/* If the account has a second factor, the steps run only if the field "code" is right and unused.
 * Call it before adding steps. task->proof must be the account's password or reset link, and the
 * task must come from an HTTP request. `account` may be NULL. */
void task_check_code(struct task *task, const struct account *account);

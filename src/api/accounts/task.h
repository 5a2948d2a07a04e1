/* Carries out one action about accounts or rooms, for a form or for the API alike.
 *
 *   1. checks who may do it, and counts an attempt at a password or link (auth/guesses.h)
 *   2. waits until this node has all events that any node had accepted
 *   3. lets the action check its fields and plan its commands (actions.h)
 *   4. checks and hashes passwords on the job thread, or counts what the action would delete
 *   5. submits the commands one after the other, and stops at the first that fails
 *
 * For one web thread.
 */
#pragma once
#include "api/accounts/services.h"
#include "api/context.h"
#include "base/params.h"
#include "chat/room_rules.h"
#include "pages/arena.h"
#include "store/sweep.h"

enum { TASK_STEPS_MAX = 6 + DEFAULT_ROOMS_MAX };

struct task;

enum action_access { ACTION_GUEST, ACTION_PERSON, ACTION_ADMIN };

struct action {
    const char *name;   /* the field "do" of its forms */
    const char *fields; /* those that it reads, separated by blanks */
    enum action_access access;
    bool has_password; /* the field "password" or "new_password" */
    void (*plan)(struct task *task);
};

struct task_step {
    enum event_kind kind;
    struct account_body body; /* the task fills in a proof's number, and a new password's hash */
    struct slice room;        /* for a command in a room, whose body is body.text */
    struct slice files;       /* a list (chat/files.h) */
    bool is_optional;         /* the task goes on if the chat rejects it */
    bool may_be_done;         /* the task goes on if the room or the key exists already */
};

struct outsider { /* somebody whom a provider or a proxy has named */
    enum sign_in_way way;
    struct sender_id id; /* of the account that they get */
    struct provider_person person;
    uint64_t proof; /* links the caller's account: the number of its password, which was checked */
};

struct task_failure {
    int status; /* for HTTP; 0 = it has not failed */
    const char *code;
    const char *field; /* the one to correct, or NULL */
    struct errmsg message;
    uint32_t wait_ms;
};

struct task {
    /* ---- set by the caller ---- */
    const struct action *action;
    struct params params;
    struct buf target; /* the login, name or number in a path; else a field has it */
    struct buf list;   /* the members of a JSON array, each on a line */
    struct outsider outsider;
    void (*on_done)(struct task *task); /* must respond; the task is freed afterwards */
    void *owner;

    /* ---- the result ---- */
    struct task_failure failure;
    struct sender_id account;     /* the subject */
    struct credential credential; /* that was made; its number is 0 if none was */
    struct buf token;             /* its token */
    uint64_t proof;               /* number of the password, identity or link that was checked */
    struct slice room;            /* the key of the room that it is about */
    struct tally tally;           /* of a deletion */
    struct slice summary;         /* of a deletion: what it does, in sentences */
    bool is_unconfirmed;          /* the deletion was only counted */

    /* ---- for actions ---- */
    struct request_context *ctx;
    struct principal actor;
    char login[LOGIN_MAX + 1], name[NAME_MAX_BYTES + 1]; /* cleaned, for the steps */
    char client[CLIENT_MAX + 1];
    struct arena texts; /* of the steps */
    /* If `plan` sets it, task->tally is counted, and this is called before any step is sent. */
    void (*on_counted)(struct task *task);

    /* ---- private to task.c ---- */
    struct task_step steps[TASK_STEPS_MAX];
    size_t steps_count, steps_done;
    char old_hash[PASSWORD_HASH_MAX + 1], new_hash[PASSWORD_HASH_MAX + 1];
    struct slice new_password;
    uint8_t secret[CREDENTIAL_SECRET_SIZE];
    int count_status;
    struct guess guess;
    struct buf known; /* the cookie of a browser that has signed in before */
    bool is_secure, has_place, must_check, has_run, is_wrong;
};

/* Set action, params and on_done, and then start it. on_done may follow before task_start
 * returns. */
struct task *task_new(struct request_context *ctx, const struct http_request *request);
void task_start(struct task *task);
/* Frees a task that was not started. */
void task_free(struct task *task);

/* May passwords come the way of this request? */
bool task_takes_passwords(const struct request_context *ctx, const struct http_request *request);
extern const char task_needs_tls[];

/* Appends the URL of the invitation or reset link that the task has made. */
void task_add_link(struct buf *out, const struct task *task);

/* ---- the API's side, in routes.c ---- */

/* Reads the JSON body into a task, and starts it. `target` may be empty. `on_done` must respond,
 * with task_respond_failure if the task has failed. */
void task_start_json(struct request_context *ctx, const struct http_request *request,
                     const struct action *action, struct slice target,
                     void (*on_done)(struct task *task));
void task_respond_failure(const struct task *task);
/* Responds and returns false unless the caller may read such a list. */
bool account_may_list(struct request_context *ctx, enum action_access access);

/* ---- for actions ---- */

struct slice task_field(const struct task *task, const char *name);
/* The path's value, or else this field. */
struct slice task_target(const struct task *task, const char *name);
/* Copies a login in lower case, without blanks around it or an "@" before it. Returns false if it
 * is invalid. */
bool task_take_login(struct task *task, struct slice typed);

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

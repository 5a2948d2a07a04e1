/* Authorization: who may read a room, and who may send which command. Rules that depend on the
 * state of accounts are in account_rules.h, room_rules.h and deletions.h, and all others here.
 *
 * src/auth finds the principal once for each request or socket. Writes go through submit
 * (node/worker/submit.h), and reads need a struct room_access (room_access.h). Pure.
 */
#pragma once
#include "chat/chat.h"

enum principal_kind {
    PRINCIPAL_ANONYMOUS, /* an API client without credentials; it can claim any free name */
    PRINCIPAL_VISITOR,   /* a browser with our cookie */
    PRINCIPAL_PERSON,    /* logged in at a proxy, in an open cluster */
    PRINCIPAL_ACCOUNT,   /* has a session or a token of a person's account */
    PRINCIPAL_BOT,       /* has a token, or is the endpoint of an outgoing webhook */
    PRINCIPAL_OPERATOR   /* knows the cluster's secret */
};

#define OPERATOR_NAME "an administrator" /* no bot can have this name, because it has a blank */

struct principal { /* who reads or writes; all zero is the public */
    enum principal_kind kind;
    struct sender_id id;
    uint8_t name_len; /* 0 = it has no name yet, and cannot write */
    char name[NAME_MAX_BYTES];
    char login[LOGIN_MAX + 1]; /* only PRINCIPAL_ACCOUNT */
    bool is_admin, is_guest;   /* of its account; the read checks ask the table instead */
    bool is_limited;           /* `credential` is a limited token (grant.h) */
    uint64_t credential;       /* the number of the session or token that it came with, or 0 */
};

struct restrictions { /* the settings chat.create_rooms and chat.mention_all; 0 = all members may */
    int create_rooms, mention_all;
};

static inline struct slice principal_name(const struct principal *principal)
{
    return slice_make(principal->name, principal->name_len);
}

/* Makes a principal whose id follows from its name: an anonymous one, a bot or an operator. If
 * the name is invalid, the principal has none. */
struct principal principal_named(enum principal_kind kind, struct slice name);
/* Makes the principal of a person's account. */
struct principal principal_of(const struct account *account);
/* Is it an administrator, or the operator? */
static inline bool principal_is_admin(const struct principal *principal)
{
    return principal->is_admin || principal->kind == PRINCIPAL_OPERATOR;
}

/* Returns the reader: the account whose role and memberships decide what the principal may read.
 * NULL is the public. The operator's has nothing but its role. */
const struct account *principal_reader(const struct accounts *accounts,
                                       const struct principal *principal);
/* May the reader see anything of this room: messages, description, people, or that it exists? */
bool reader_sees_id(const struct account *reader, const struct room_id *room, bool is_private);
/* The same by the room's key, which is empty for events and pages without a room. */
bool reader_sees_room(const struct account *reader, struct slice room);
/* The limits of the principal's token, or NULL. A revoked token opens no room. */
const struct grant *principal_grant(const struct accounts *accounts,
                                    const struct principal *principal);
/* Does the principal's reader see the room, and does its grant open it? A loop calls
 * principal_reader and principal_grant once instead. */
bool may_read_room(const struct accounts *accounts, const struct principal *principal,
                   struct slice room);
/* May the first table show the principal a room that the later one hides? */
bool has_lost_a_room(const struct accounts *before, const struct accounts *after,
                     const struct principal *principal);
#define MAY_NOT_CREATE N_("You may not create rooms. Ask an administrator.")
/* Direct conversations need no such permission. */
bool may_create_rooms(const struct accounts *accounts, const struct principal *principal,
                      struct restrictions restrictions);
/* May the reader learn that this person or bot exists? A guest sees only themselves and those who
 * share a room or a direct conversation with them, unless it is parted (guest_isolation.h).
 * False if `person` is NULL. */
bool reader_sees_person(const struct account *reader, const struct account *person);
/* The same for a principal. */
bool may_see_person(const struct accounts *accounts, const struct principal *principal,
                    const struct account *person);
/* Checks a command without its subject's state. */
enum chat_rejection may_send(const struct principal *principal, const struct command *command);
/* Bots may manage rooms only in the next two ways. Does it start a direct conversation? */
bool command_opens_direct(const struct command *command);
/* Does it add this account to a public room, and nobody else? */
bool command_joins_public(const struct command *command, const struct sender_id *id);
/* Can only the operator have sent this command? */
bool command_is_by_operator(const struct command *command);
/* May the principal send this command about `message`? */
bool may_change_message(const struct principal *principal, const struct command *command,
                        const struct event *message);

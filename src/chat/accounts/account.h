/* One account, and how its events change it.
 *
 * An account is a person, a bot, or the operator. Its id is its sender id. A bot's id follows from
 * its name, so a bot that is removed and added again still owns its messages. The operator's
 * account exists once accounts are enabled, and holds the invitations of the command line.
 *
 *   kind                  body
 *   accounts_enabled      empty
 *   account_created       "bot CREATED_MS NAME", "ROLE", or "ROLE INVITER NUMBER" for an invitation
 *   login_set             the login
 *   name_set              the display name
 *   picture_set           empty; its file is the picture, and without one it removes the picture
 *   status_set            "ENDS_MS TEXT", where 0 is never; or empty, which clears the status
 *   role_set              "admin" or "member"
 *   account_deactivated, account_activated, account_erased     empty
 *   password_set          "PROOF HASH", with Argon2id's encoded hash
 *   identity_linked       "PROOF DIGEST", with the SHA-256 of an OpenID issuer and subject
 *   token_set             "DIGEST"; from data format 4 on, a bot's also has "read" or "write"
 *   session_began         "DIGEST CLUSTER WAY PROOF CLIENT"
 *   invitation_made       "DIGEST CLUSTER ENDS_MS USES ROLE"
 *   reset_link_made       "DIGEST CLUSTER ENDS_MS"
 *   session_renewed, credential_ended      the number of the event that made the credential
 *   notifications_set     "CHOICES" (notifications.h)
 *   push_key_made         the cluster's private VAPID key in hex; the operator's account has it
 *   push_subscribed       the number of a session, and "SUBSCRIPTION"; it replaces that session's
 *   push_ended            the number of the push_subscribed
 *   team_named            the team's name, or empty for none; the operator's account has it
 *   sign_in_rule_set      "any", "second-factor" or "provider"; the operator's account has it
 *   factor_set            "PROOF STEP SEED", with the seed of the one-time codes in hex
 *   code_used             "PROOF STEP"; each must have a later step than the last
 *   factor_ended          empty
 *   provider_allowed      empty: accounts.oidc_allow covers the person, so it decides from now on
 *   provider_refused      empty: it no longer does. Ends their sessions, token and invitations
 *   slack_user_set        the id that the person or bot had in Slack. It outlives an erasure, so a
 *                         later import does not bring the person back
 *   contact_set           "EMAIL FULL_NAME"; either may be empty. Only the operator may see them
 *
 * Those are the released kinds. kinds.c declares the bodies of all. Guests have kinds of their own:
 * see general_kind.
 *
 * DIGEST is the SHA-256 of a token's secret, and CLUSTER the start of the cluster's id; both in
 * hex. PROOF is the number of the password, identity or reset link that the node has checked. For
 * a session of somebody with a second factor, it is that of a later event that had a code. STEP is
 * the code's time step (RFC 6238).
 *
 * A login, a name, a picture, a status, a contact, a password, an identity and a seed are erased
 * from the history when they are replaced, and an export lacks the secret bodies. So the state must
 * be the same whether or not a replaced body is still there: what an event ends never depends on
 * such a body. From version 4 on, choices about notifications are erased too: they have the time
 * zone.
 *
 * An account is immutable and counted. Pure.
 */
#pragma once
#include "base/words.h"
#include "chat/accounts/bots.h"
#include "chat/accounts/grant.h"
#include "chat/accounts/mail_address.h"
#include "chat/accounts/notifications.h"
#include "chat/rooms/membership.h"
#include "chat/schedules/scheduled.h"

enum { PASSWORD_CODE_POINTS_MIN = 8, PASSWORD_CODE_POINTS_MAX = 256 };

enum {
    LOGIN_MAX = 32,          /* bytes */
    PASSWORD_HASH_MAX = 127, /* bytes */
    CLIENT_MAX = 31,         /* bytes of a session's label */
    STATUS_CODE_POINTS_MAX = 60,
    PERSON_STATUS_MAX = 4 * STATUS_CODE_POINTS_MAX, /* bytes */
    TITLE_CODE_POINTS_MAX = 60,
    ABOUT_CODE_POINTS_MAX = 250,
    PICTURE_SIDE_MAX = 1024, /* pixels */
    FACTOR_SEED_SIZE = 20,
    CODE_STEP_MS = 30 * 1000,
    SESSIONS_MAX = 64,     /* of one account; another one ends the session unused longest */
    INVITATIONS_MAX = 200, /* of one account, until they lapse or are used up */
    INVITATION_USES_MAX = 10000,
    ACCOUNT_BODY_MAX = 2560 /* bytes in the body of an event about an account, but for a schedule */
};

#define DAY_IN_MS  INT64_C(86400000)
#define SESSION_MS (30 * DAY_IN_MS) /* from the last renewal */
/* A session of a provider or a proxy lapses after this time, until they name the person again. One
 * from before data format 4 ends instead. */
#define SESSION_EXTERNAL_MS DAY_IN_MS

enum role { ROLE_MEMBER, ROLE_ADMIN, ROLE_BOT, ROLE_OPERATOR, ROLE_GUEST, ROLES };
extern const char *const role_names[ROLES];
/* Reads a person's role. */
bool role_read(enum role *role, struct slice name);

enum sign_in_way { WAY_PASSWORD, WAY_PROVIDER, WAY_PROXY, WAYS };
extern const char *const way_names[WAYS];

enum sign_in_rule { RULE_ANY, RULE_SECOND_FACTOR, RULE_PROVIDER, SIGN_IN_RULES };
extern const char *const rule_names[SIGN_IN_RULES];
bool rule_read(enum sign_in_rule *rule, struct slice name);

enum credential_kind {
    CREDENTIAL_TOKEN, /* for scripts and bots; an account has at most one */
    CREDENTIAL_SESSION,
    CREDENTIAL_INVITATION, /* belongs to the account that made it */
    CREDENTIAL_RESET_LINK, /* belongs to the account that it opens; at most one */
    CREDENTIAL_NAMED_TOKEN /* a person's; it has a grant */
};

static inline bool is_link_kind(enum credential_kind kind)
{
    return kind == CREDENTIAL_INVITATION || kind == CREDENTIAL_RESET_LINK;
}

static inline bool is_token_kind(enum credential_kind kind)
{
    return kind == CREDENTIAL_TOKEN || kind == CREDENTIAL_NAMED_TOKEN;
}

/* What a bot's token may do. Pages show it; the token's own prefix decides (bots.h), unless the
 * token has lost its reading. */
enum token_scope { SCOPE_UNKNOWN, SCOPE_WRITE, SCOPE_READ, SCOPES };

struct addressee {       /* of a link that was sent by mail; zeroed for any other credential */
    uint64_t number;     /* of the invitation_addressed */
    struct room_id room; /* that the person joins; zeroed = none */
    char address[EMAIL_MAX + 1];
};

struct credential {
    enum credential_kind kind;
    uint64_t number; /* of the event that made it */
    uint8_t digest[SHA256_SIZE];
    uint8_t cluster[CLUSTER_TAG_SIZE]; /* a restored cluster has another id; not set for a token */
    int64_t made_ms, ends_ms;
    enum token_scope scope;      /* of a token */
    struct sender_id maker;      /* of a bot's token; not stored (bot_makers.h) */
    bool has_lost_reading;       /* of a bot's token; not stored (bot_makers.h) */
    enum sign_in_way way;        /* of a session */
    char client[CLIENT_MAX + 1]; /* of a session: "Firefox on Linux" */
    uint64_t subscription;       /* of a session: the number of its push_subscribed, or 0 */
    enum role role;              /* that an invitation gives */
    uint32_t uses_left;          /* of an invitation */
    bool sees_refusals;          /* of a reset link: it was made from FORMAT_REFUSALS on */
    struct addressee addressee;
};

static inline bool credential_awaits_guest(const struct credential *credential)
{
    return credential->role == ROLE_GUEST && credential->uses_left > 0;
}

/* Has it lost all effect? An expired link that awaits its guest still keeps newcomers out. */
static inline bool credential_has_lapsed(const struct credential *credential, int64_t now_ms)
{
    return credential->ends_ms <= now_ms && !credential_awaits_guest(credential);
}

struct app_lease {     /* which of a bot's sockets gets its events: api/apps/lease.h */
    uint64_t previous; /* must be the lease_number that it replaces, so one of two rivals fails */
    uint64_t epoch;    /* stands for the cluster and the token; with others, the lease is void */
    uint64_t holder, successor; /* random ids of sockets; 0 = none */
    uint64_t cursor;            /* the app has all envelopes before this position; 0 = it is new */
};

enum app_events { APP_EVENTS_BASIC, APP_EVENTS_ALL }; /* stored; both mark a bot as an app */

enum mail_choice { MAIL_WANTED, MAIL_UNWANTED };    /* about missed messages */
enum mail_delivery { MAIL_ACCEPTED, MAIL_REFUSED }; /* by the mail server */

struct mailed {      /* a person's last mail about missed messages */
    uint64_t newest; /* the number of the newest event that it covered */
    int64_t at_ms;
    uint32_t count; /* of mails in a row whose messages stayed unread */
};

enum { SECTIONS_LIST_MAX = 2535 }; /* bytes: see sections.h */

enum { ITEM_NAME_MAX = 62 }; /* bytes */

struct item {            /* one of the team's named files: items.h */
    uint64_t number;     /* of the event that has the file */
    struct sender_id by; /* who added it */
    struct digest file;
    enum event_kind kind;
    char name[ITEM_NAME_MAX + 1];
};

struct account {
    struct sender_id id;
    enum role role;
    bool is_active, is_erased;
    bool is_admitted; /* a provider or a proxy let the person in, without an invitation */
    bool is_covered;  /* accounts.oidc_allow has covered this identity, however the person joined */
    int64_t created_ms;
    int64_t signed_in_ms;    /* when the last session began; 0 = never */
    uint64_t invitation;     /* number of the invitation that created it, or 0 */
    uint64_t refusal_number; /* of a provider_refused since the last sign-in, or 0 */
    uint64_t return_number;  /* of the last activation or promotion (returns_by), or 0 */

    /* The numbers of the events that set the following texts; 0 = none. */
    uint64_t login_number, name_number, proof_number;
    char login[LOGIN_MAX + 1]; /* a bot's name; empty for the operator */
    char name[NAME_MAX_BYTES + 1];
    char proof[PASSWORD_HASH_MAX + 1]; /* a password's hash or an identity; empty after an import */
    bool has_identity;                 /* `proof` is an identity */
    uint64_t picture_number;           /* of the event whose file is its picture; 0 = it has none */

    uint64_t status_number; /* of the last status_set, or 0 */
    int64_t status_ends_ms; /* 0 = never */
    char status[PERSON_STATUS_MAX + 1];

    char slack_id[SLACK_ID_MAX + 1]; /* empty unless an import has set it */
    uint64_t contact_number;         /* of the last contact_set, or 0 */
    char email[EMAIL_MAX + 1], full_name[NAME_MAX_BYTES + 1]; /* for the operator only */

    /* When the last reset link was made. 0 = never, or the operator made it for an unclaimed
     * account, whose owner expects it. */
    int64_t reset_ms;
    struct sender_id reset_by;
    bool is_locked; /* a reset link was made after `proof` was set: no password signs in */

    uint64_t factor_number; /* of the factor_set; 0 = none */
    uint64_t code_step;     /* of the last code that was used */
    bool has_factor;        /* false after an import, which lacks the seed */
    uint8_t factor_seed[FACTOR_SEED_SIZE];

    struct notify_choices choices;
    uint64_t choices_number; /* of the notifications_set, if it is erasable; else 0 */
    bool has_push_key;       /* only the operator */
    uint8_t push_key[PUSH_PRIVATE_SIZE];
    char team[NAME_MAX_BYTES + 1]; /* only the operator: the team's name, or empty */
    enum sign_in_rule rule;        /* only the operator */
    uint64_t rule_number;          /* of the sign_in_rule_set, or 0 */

    uint64_t pause_number, quiet_days_number; /* of the events that set the next two; 0 = none */
    int64_t paused_until_ms;                  /* nothing notifies before this time */
    uint32_t quiet_days;                      /* see notify_is_quiet */
    uint64_t guessed_number;                  /* of the last codes_guessed, or 0 */
    int64_t guessed_ms;                       /* when it last had too many wrong codes, or 0 */
    uint64_t lease_number;                    /* of the last app_lease_set, or 0 */
    struct app_lease lease;
    uint64_t guest_bot_number; /* of the last guest_bot_created; 0 = it is not a guest bot */

    uint64_t language_number;                    /* of the last language_set, or 0 */
    char language[LANGUAGE_TAG_MAX + 1];         /* the person's choice; empty = automatic */
    char browser_language[LANGUAGE_TAG_MAX + 1]; /* for pushes without a choice; may be empty */

    /* An uninvited guest has the number of their guest_created, until they get a role or a room. */
    uint64_t waiting_number;
    uint64_t guest_number; /* only the operator: of the last event that brought a guest, or 0 */

    uint64_t address_number;     /* of the last email_set, or 0 */
    char address[EMAIL_MAX + 1]; /* for mail. Unlike `email`, it is confirmed. May be empty */
    uint64_t mail_choice_number; /* of the last mail_choice_set, or 0 */
    enum mail_choice mail_choice;
    uint64_t mailed_number; /* of the last mail_sent, or 0 */
    struct mailed mailed;
    uint64_t delivery_number; /* of the last mail_refused, or 0 */
    enum mail_delivery delivery;

    uint64_t app_events_number; /* of the last all_events_set, or 0 */
    enum app_events app_events;

    uint64_t title_number, about_number; /* of the events that set the next two; 0 = none */
    char title[4 * TITLE_CODE_POINTS_MAX + 1];
    char about[4 * ABOUT_CODE_POINTS_MAX + 1]; /* guests must not see another's */

    /* The previous login, or empty. It reaches the person in mentions, and nobody else can take it.
     * It does not sign in, and no page shows it. It equals `login` during a change. */
    char former_login[LOGIN_MAX + 1];
    uint64_t former_login_since;  /* the login_number that it had */
    uint64_t former_login_number; /* of the last former_login_set, or 0 */

    uint64_t sections_number;             /* of the last sections_set, or 0 */
    uint64_t sections_previous;           /* of the sections_set that it replaced, or 0 */
    char sections[SECTIONS_LIST_MAX + 1]; /* read it with sections_of */

    /* Add new members above this line. Each must be named by a declaration in kinds.c. */
    struct membership *memberships; /* sorted by room; they follow the credentials in memory */
    size_t memberships_count;
    struct item *items; /* only the operator; sorted by kind and name; after the memberships */
    size_t items_count;
    struct grant *grants; /* one for each named token, oldest first; after the items */
    size_t grants_count;
    struct scheduled *schedules; /* in the order in which they were last set; after the grants */
    size_t schedules_count;

    size_t credentials_count;
    struct credential credentials[]; /* oldest first; some may have expired */
};

static inline const struct account *account_of(const struct shared *bytes)
{
    return bytes == NULL ? NULL : (const struct account *)(const void *)bytes->bytes;
}

static inline bool role_is_of_person(enum role role)
{
    return role == ROLE_MEMBER || role == ROLE_ADMIN || role == ROLE_GUEST;
}

static inline bool account_is_person(const struct account *account)
{
    return account != NULL && role_is_of_person(account->role);
}

/* Has the mail server refused the present address for good, and accepted no mail to it since? */
static inline bool account_is_undeliverable(const struct account *account)
{
    return account != NULL && account->address[0] != '\0' && account->delivery == MAIL_REFUSED &&
           account->delivery_number > account->address_number;
}

/* Do the rules for guests hold for this person or bot? */
static inline bool account_is_guest(const struct account *account)
{
    return account != NULL && (account->role == ROLE_GUEST || account->guest_bot_number != 0);
}

static inline bool account_is_bot(const struct account *account)
{
    return account != NULL && account->role == ROLE_BOT;
}

/* Was the bot added as a Slack app, or has it ever connected as one? */
static inline bool account_is_app(const struct account *account)
{
    return account_is_bot(account) &&
           (account->app_events_number != 0 || account->lease_number != 0);
}

/* Has its owner yet to finish joining? Joining takes several commands, and can be repeated. */
static inline bool account_is_unfinished(const struct account *account)
{
    return account->proof_number == 0 && account->signed_in_ms == 0;
}

/* Was it made for somebody who has never used it, as an import does? */
static inline bool account_is_unclaimed(const struct account *account)
{
    return account_is_person(account) && account_is_unfinished(account) &&
           account->login_number != 0 && account->invitation == 0 && !account->is_admitted;
}

/* Is it an uninvited guest about whom nobody has decided yet? */
static inline bool account_is_waiting(const struct account *account)
{
    return account != NULL && account->is_active && account->waiting_number != 0;
}

static inline bool account_has_password(const struct account *account)
{
    return account->proof_number != 0 && !account->has_identity;
}

/* The name that readers see. Never empty. */
struct slice account_name(const struct account *account);
/* Empty once it has expired, and while the account is deactivated. */
struct slice account_status(const struct account *account, int64_t now_ms);
/* Has the person paused their notifications? False while the account is deactivated. */
bool account_is_paused(const struct account *account, int64_t now_ms);
/* Must nothing notify the person, because of a pause, quiet hours or a quiet day? */
bool account_is_quiet(const struct account *account, const struct zones *zones, int64_t now_ms);
/* The language that the person has chosen, if this release has it. `account` may be NULL. */
uint8_t account_language(const struct account *account, uint8_t otherwise);
/* These return NULL if there is no such credential. */
const struct credential *account_credential(const struct account *account, uint64_t number);
const struct credential *account_first(const struct account *account, enum credential_kind kind);
const struct credential *account_subscriber(const struct account *account, uint64_t subscription);
const struct grant *account_grant(const struct account *account, uint64_t token);
/* Does it have a token, with or without a name? `account` may be NULL. */
bool account_has_token(const struct account *account);
/* Has the bot's token lost its right to read (bot_makers.h)? `bot` may be NULL. */
bool account_has_lost_reading(const struct account *bot);
/* Is the bot's token known to only write? A token from before FORMAT_BOT_TALK has no scope. */
bool account_only_writes(const struct account *bot);

/* Returns NULL if the account is NULL, or not in that room. */
const struct membership *account_membership(const struct account *account,
                                            const struct room_id *room);

struct account_space {
    size_t credentials, memberships, items, grants, schedules;
};

/* Makes an account without contents, with space for this many parts. */
struct shared *account_new(struct account_space space);
/* Makes a copy with space for this many more. */
struct shared *account_copy(const struct account *account, struct account_space more);

/* A login has 1 to LOGIN_MAX of a-z 0-9 . _ -, and begins and ends with a letter or digit. */
bool login_is_valid(struct slice login);
/* An address has at most EMAIL_MAX bytes, an @ between other characters, and no blanks. */
bool email_is_valid(struct slice email);

/* ---- bodies ---- */

struct account_body { /* which members are set depends on the kind */
    enum role role;
    struct slice text;  /* a bot's name, a login, a display name, a hash, an identity and so on */
    struct slice email; /* of a contact, whose full name is `text` */
    uint64_t number;    /* of an invitation, a proof, a credential or a subscription */
    struct slice browser_language; /* beside the chosen one, which is `text` */
    struct sender_id inviter;
    int64_t created_ms, guessed_ms;
    int64_t ends_ms; /* of a status or a pause */
    uint32_t days;   /* of the week, as bits */
    uint64_t step;   /* of a one-time code */
    enum sign_in_rule rule;
    struct credential credential;
    struct app_lease lease;
    enum app_events app_events;
    enum mail_choice mail_choice;
    struct mailed mailed;
    enum mail_delivery delivery;
    enum token_access access;    /* of a named token, whose name is `text` */
    struct slice rooms;          /* of that token: see grant_read_rooms */
    struct scheduled schedule;   /* whose text is `text` */
    enum schedule_result result; /* of one time of that schedule */
    int64_t next_ms;             /* its next time */
};

/* Does a command about the credential's account revoke it? */
bool credential_is_revoked_by(const struct credential *credential, enum event_kind kind,
                              const struct account_body *body);
/* Returns false if the body is invalid. The rules never change. */
bool account_body_read(struct account_body *body, enum event_kind kind, struct slice text);
void account_body_add(struct buf *out, enum event_kind kind, const struct account_body *body);
/* Does it make a person a guest, or make a guest's link? False before FORMAT_NEWCOMERS. */
bool account_body_brings_guest(const struct account_body *body, enum event_kind kind,
                               uint32_t format);

/* ---- events ---- */

struct account_erasures {
    uint64_t numbers[EVENT_KINDS + INVITATIONS_MAX + SCHEDULES_MAX]; /* of the events to erase */
    size_t count;
    bool needs_wipe; /* the old bytes must also be overwritten on disk */
};

/* Lists the accounts that an event changes: its subject and perhaps an inviter, or members. One
 * that brings a guest also changes the operator, and a purge changes the person it names. */
void account_subjects(struct id_list *ids, const struct event *event);
/* Returns the account `id` after the event, or NULL if there is still none. `before` may be NULL.
 * Adds to `erasures`. */
struct shared *account_apply(const struct account *before, const struct sender_id *id,
                             const struct event *event, struct account_erasures *erasures);

/* ---- the stored form, in account_codec.c ---- */

void account_encode(struct buf *out, const struct account *account);
/* Returns NULL if the value is damaged. */
struct shared *account_decode(const struct sender_id *id, struct slice value);

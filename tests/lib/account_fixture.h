/* Commands about people's accounts, for the chat of a store fixture. People are small numbers.
 *
 *   begin_team(fixture);                      KARI is an administrator, OLA a member
 *   act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
 */
#pragma once
#include "chat/accounts/credentials.h"
#include "store_fixture.h"

enum { OPERATOR, KARI, OLA, PER, LISA };

#define PRIVATE_KEY "~00112233445566778899aabbccddeeff"
#define LATER_MS    (100 * DAY_IN_MS)

extern int64_t team_ms;                     /* the time of the next commands; begin_team sets it */
extern uint32_t team_format;                /* their data format; begin_team sets it to 3 */
extern uint64_t team_about, team_about_seq; /* the message that the next command is about */
extern bool team_has_file;                  /* the next command gets a picture */

struct sender_id id_of_person(unsigned person);
const struct account *account_of_person(const struct chat *chat, unsigned person);

/* Applies a command if the leader accepts it. If a rule rejects it that every node must check, also
 * asserts that chat_apply makes no event. */
enum chat_rejection act(struct fixture *fixture, unsigned by, enum event_kind kind,
                        unsigned subject, const char *body);
/* The same for a command that must be accepted. Returns the number of its event. */
uint64_t must_act(struct fixture *fixture, unsigned by, enum event_kind kind, unsigned subject,
                  const char *body);

/* The same for a command in a room. Those of `act` are in "tea", which begin_team creates. */
enum chat_rejection act_in(struct fixture *fixture, const char *room, unsigned by,
                           enum event_kind kind, const char *body);
uint64_t must_act_in(struct fixture *fixture, const char *room, unsigned by, enum event_kind kind,
                     const char *body);

/* ---- bodies; each is valid until the next call ---- */

__attribute__((format(printf, 1, 2))) const char *body_of(const char *format, ...);
/* The ids of a set of people: 1u << KARI | 1u << OLA. */
const char *people_body(unsigned people);
/* For manager_set, with the sign "+" or "-". */
const char *manager_body(char sign, unsigned person);
const char *subscription_body(uint64_t session);
/* The key of their direct conversation. */
const char *direct_key(unsigned people);
/* These are for the next event. Its secret follows from its number. */
const char *token_body(const struct fixture *fixture);
const char *session_body(const struct fixture *fixture, const char *way, uint64_t proof,
                         const char *client);
const char *invitation_body(const struct fixture *fixture, int64_t ends_ms, unsigned uses,
                            const char *role);
/* `grant` is "ACCESS ROOMS NAME". */
const char *named_token_body(const struct fixture *fixture, uint64_t session, const char *grant);
const char *reset_body(const struct fixture *fixture, int64_t ends_ms);
const char *joining_body(const char *role, unsigned inviter, uint64_t invitation);

/* ---- several steps ---- */

/* The operator adds a person with the password hash "hash of LOGIN". */
void add_person(struct fixture *fixture, unsigned person, const char *role, const char *login);
void begin_team(struct fixture *fixture);
/* Returns the number of the session. */
uint64_t sign_in(struct fixture *fixture, unsigned person, const char *client);

/* Appends the token of the credential that this event has made. */
void add_token_of(struct buf *out, unsigned person, uint64_t number);
/* The chat's accounts, with the cluster id that all credentials here have. */
struct directory directory_of(const struct chat *chat);

/* The table of all accounts (account.h).
 *
 * A table is counted. Other threads get a reference, and from then on it is immutable: a change
 * makes a copy, which shares the accounts themselves. NULL is an empty table. Pure.
 */
#pragma once
#include "chat/accounts/account.h"

enum { ACCOUNTS_MAX = 50000 };

struct accounts;
struct name_end;

struct accounts *accounts_ref(struct accounts *accounts);
void accounts_unref(struct accounts *accounts);

/* Adds or replaces an account, and takes over the reference to it. */
void accounts_put(struct accounts **accounts, struct shared *bytes);
/* Applies an event that changes accounts. Returns what it erases. */
struct account_erasures accounts_apply(struct accounts **accounts, const struct event *event);
/* Makes the table from a list of data format 2 (bots.h). */
struct accounts *accounts_of_list(struct slice list);

/* Does the cluster require accounts? If not, it is open, and the table has only bots. */
bool accounts_enabled(const struct accounts *accounts);
size_t accounts_count(const struct accounts *accounts); /* including those that are not active */
size_t accounts_count_bots(const struct accounts *accounts); /* active ones */
/* Counts the active people and bots in a room. It is 0 for a direct conversation. */
size_t accounts_count_members(const struct accounts *accounts, const struct room_id *room);
/* Counts those members who are not bots. */
size_t accounts_count_people(const struct accounts *accounts, const struct room_id *room);
/* Counts the guests among the members. */
size_t accounts_count_guests(const struct accounts *accounts, const struct room_id *room);
/* Counts the active members whom manager_set has appointed. */
size_t accounts_count_managers(const struct accounts *accounts, const struct room_id *room);

/* The cluster's private key for Web Push, or NULL if it has none yet. */
const uint8_t *accounts_push_key(const struct accounts *accounts);

/* Lists the accounts that differ in a later table. Returns false if it cannot list them all. */
bool accounts_changed(struct id_list *ids, const struct accounts *before,
                      const struct accounts *after);

/* ---- these return NULL if there is no such account ---- */

const struct account *accounts_operator(const struct accounts *accounts);
const struct account *accounts_find(const struct accounts *accounts, const struct sender_id *id);

/* May this sender use this name? Only an active bot may use its name, or one that looks like it. */
bool accounts_allow(const struct accounts *accounts, struct slice name,
                    const struct sender_id *sender_id);
/* Must pages add this person's login, because their name looks like another name or login? A guest
 * always gets it and is nobody's twin, or they could find hidden people by trying names. */
bool accounts_has_twin(const struct accounts *accounts, const struct sender_id *id);

/* ---- for these, an account exists only if reader_sees_person (permissions.h) says so ---- */

/* Returns the next member of `room`, or the next of all accounts if `room` is NULL. Returns NULL
 * after the last. `place` is 0 before the first call. */
const struct account *accounts_next(const struct accounts *accounts, const struct account *reader,
                                    const struct room_id *room, size_t *place);
/* Finds the account whose login looks like `name`, as accounts_find_name does. */
const struct account *accounts_find_alike(const struct accounts *accounts,
                                          const struct account *reader, struct slice name);
/* Finds the person with exactly this login, active or not, or the active bot with this name. */
const struct account *accounts_find_exact(const struct accounts *accounts,
                                          const struct account *reader, struct slice login);
/* Finds the person whose former login is exactly this one, active or not. */
const struct account *accounts_find_former(const struct accounts *accounts,
                                           const struct account *reader, struct slice login);
/* Finds the only active person whose display name has this name_hash. */
const struct account *accounts_find_named(const struct accounts *accounts,
                                          const struct account *reader, uint64_t hash);
/* Finds the active person or bot whose login or former login has this name_hash. */
const struct account *accounts_find_by_login(const struct accounts *accounts,
                                             const struct account *reader, uint64_t hash);
/* Returns the length of the longest of `ends` (markup/names.h) that names an active account, or 0.
 * A login comes before a whole name, that before a first name, and that before any of them that
 * matches only after name_fold. Then the members of `room` come first. Sets `person` to NULL if
 * several are left. */
size_t accounts_find_called(const struct accounts *accounts, const struct account *reader,
                            const struct name_end *ends, size_t count, const struct room_id *room,
                            const struct account **person);
/* Do `ends`, two or more, begin another active person's name, but not that of `person`? Only names
 * that were set before the event `number` count. */
bool accounts_has_other_named(const struct accounts *accounts, const struct account *reader,
                              const struct name_end *ends, size_t count,
                              const struct account *person, uint64_t number);
/* Finds a person other than `except` whose display name looks like `name`, active or not. */
const struct account *accounts_find_namesake(const struct accounts *accounts,
                                             const struct account *reader, struct slice name,
                                             const struct account *except);

/* ---- who sent an event ---- */

struct author {
    struct slice name;  /* never empty */
    struct slice login; /* empty unless the sender has a person's account */
    struct sender_id id;
};

/* Is the sender a guest who is no longer in the event's room? */
bool accounts_sender_has_left(const struct accounts *accounts, const struct event *event);

/* The head of a person's event has no name, because a head cannot be erased. The slices point into
 * the table or the event. */
struct author accounts_author(const struct accounts *accounts, const struct event *event);
/* A removed message hides a guest who has left its room, because that guest may have been added to
 * another customer's room by mistake. Returns the event with a stand-in for such a sender. */
struct event accounts_shown_event(const struct accounts *accounts, const struct event *event);
/* The author of that event. For pages, which all readers of a room share. */
struct author accounts_shown_author(const struct accounts *accounts, const struct event *event);
/* For programs. It hides the same senders, but only from a guest. */
struct event accounts_event_for(const struct accounts *accounts, const struct sender_id *reader,
                                const struct event *event);

/* Lists the accounts that an event changes, some in each call. Returns false when none are left.
 * `place` is 0 before the first call. Only room_deleted needs the table, to find its accounts. */
bool accounts_next_subjects(const struct accounts *accounts, const struct event *event,
                            size_t *place, struct id_list *ids);

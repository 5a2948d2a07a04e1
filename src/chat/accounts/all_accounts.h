/* Lists and finds accounts without asking who may see them. Code that serves a reader uses
 * accounts.h instead, and scripts/check-layers.sh names the files that may include this one. */
#pragma once
#include "chat/accounts/accounts.h"

const struct account *accounts_at(const struct accounts *accounts, size_t place);
/* Counts the active people whose display name has this name_hash. */
size_t accounts_count_named(const struct accounts *accounts, uint64_t hash);

struct name_index;
/* Lets the table and its copies find names, mentions and Slack's ids by an empty index, instead of
 * looking at every account. They must then stay on one thread. accounts_apply keeps the index up to
 * date. After accounts_put, call accounts_add_to_index. */
void accounts_use_index(struct accounts **accounts, struct name_index *index);
void accounts_add_to_index(const struct accounts *accounts, const struct sender_id *id);

/* ---- these return NULL if there is no such account ---- */

/* Finds a person, active or not. */
const struct account *accounts_find_login(const struct accounts *accounts, struct slice login);
const struct account *accounts_find_identity(const struct accounts *accounts,
                                             struct slice identity);
/* Finds the person or bot that had this id in Slack, even a deactivated or erased one. */
const struct account *accounts_find_slack(const struct accounts *accounts, struct slice id);
/* Finds the only person with this address, active or not. Ignores the case of ASCII letters. */
const struct account *accounts_find_email(const struct accounts *accounts, struct slice email);
/* Finds the person who has confirmed this address, active or not. It must be in lower case. */
const struct account *accounts_find_address(const struct accounts *accounts, struct slice address);
/* Finds the active bot with this token digest. Compares in constant time. */
const struct account *accounts_find_bot(const struct accounts *accounts,
                                        const uint8_t digest[SHA256_SIZE]);
/* Finds the person whose login or former login, or the active bot or operator whose name, looks
 * like `name`. Ignores case and width, and takes similar letters for the same, such as l and I. */
const struct account *accounts_find_name(const struct accounts *accounts, struct slice name);

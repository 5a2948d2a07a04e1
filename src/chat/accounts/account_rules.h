/* The rules for commands that depend on accounts: who may send, and how an account may change.
 *
 * The leader ends a batch after a command about an account, so it judges each command by exactly
 * the state before it in the log. Only schedule_done is batched: see schedules.h. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/rejections.h"

enum { BOTS_ACTIVE_MAX = 1000 }; /* from data format 4 on; before that BOTS_MAX */

/* For every command. chat_apply uses it, too, so it never depends on Unicode's tables or on a body
 * that may be erased. Links and sessions expire by command->at_ms, unless that is 0. */
enum chat_rejection accounts_judge(const struct accounts *accounts, const struct command *command);

/* May the account `id` take this login, bot's name or display name? Only for the leader. */
enum chat_rejection accounts_judge_name(const struct accounts *accounts, const struct sender_id *id,
                                        enum event_kind kind, struct slice name);

/* Is it the operator, or an active administrator? */
bool accounts_is_admin(const struct accounts *accounts, const struct sender_id *id);
/* Is it the only administrator who can sign in? */
bool accounts_is_last_admin(const struct accounts *accounts, const struct account *account);
/* Has the chat had a guest, or made a guest's link since FORMAT_NEWCOMERS? */
bool accounts_had_guest(const struct accounts *accounts);
/* The same, or an older link still awaits its guest. */
bool accounts_expect_guests(const struct accounts *accounts);
/* An invitation names nobody, so while a guest's link is unused, any newcomer may be that guest. A
 * link that no longer works counts until it is revoked, because its guest may come late. */
bool accounts_await_guest(const struct accounts *accounts);
bool account_has_guest_link(const struct account *account);
enum sign_in_rule accounts_rule(const struct accounts *accounts);
/* Returns CHAT_NEEDS_FACTOR or CHAT_NEEDS_PROVIDER if the account falls short of this rule, which
 * need not be in force yet. A provider or a proxy meets every rule. */
enum chat_rejection accounts_shortfall(const struct accounts *accounts,
                                       const struct account *account, enum sign_in_rule rule);
/* Under RULE_PROVIDER, that takes the operator's reset link, or a password from one. `account` may
 * be NULL. */
bool accounts_may_set_password(const struct accounts *accounts, const struct account *account);
/* The name that an administrator has given the team, or else `fallback`. */
struct slice accounts_team(const struct accounts *accounts, const char *fallback);

/* The leader's check of a command that adds or removes an item. It judges such commands one by one,
 * so of two that want the same name, the second is rejected. */
enum chat_rejection accounts_judge_item(const struct accounts *accounts,
                                        const struct command *command);

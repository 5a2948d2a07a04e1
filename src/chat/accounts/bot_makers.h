/* The maker of a bot's token may still have it. So the token stops reading when that person is
 * deactivated or is no longer an administrator, and never reads again. It still writes, so no alert
 * is lost.
 *
 * This module sets `has_lost_reading` in the token. The mark follows from the table of accounts and
 * the token's maker, and neither mark nor maker is stored. So a demotion counts in every data
 * format. But an account records a member's promotion only from FORMAT_DEMOTED_MAKERS on. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/command.h"
#include "chat/event.h"

/* Sets all marks, after the accounts and the makers were loaded. */
void bot_makers_mark_all(struct accounts **accounts);
/* Updates the marks after the accounts have got this event. */
void bot_makers_follow(struct accounts **accounts, const struct event *event);
/* Would a bot read again if `maker` became an administrator in this data format? */
bool bot_makers_would_revive(const struct accounts *accounts, const struct account *maker,
                             uint32_t format);

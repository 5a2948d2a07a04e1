/* The rules about rooms that depend on the state of the chat: who is in a room, who manages it,
 * and how its switches are set. The leader and chat_apply both check them, in the log's order.
 * Pure.
 */
#pragma once
#include "chat/permissions.h"

enum {
    /* From data format 4 on, it leaves out archived and deleted rooms, and direct conversations. */
    ROOMS_CREATED_MAX = 100000,
    /* Rooms of one account, including archived ones. Each change of an account copies them all. */
    JOINED_WITH_ARCHIVED_MAX = 10000,
    DEFAULT_ROOMS_MAX = 10
};

/* Judges a command in a room, after accounts_judge has accepted its sender. */
enum chat_rejection room_judge(const struct chat *chat, const struct command *command);
/* Is it an ordinary bot whose token was made to read? Through it, a guest could learn about all
 * public rooms. `account` may be NULL. */
bool room_is_reading_bot(const struct account *account);

/* Can these accounts share a direct conversation? A bot talks only with one person at a time. */
bool room_takes_people(const struct accounts *accounts, const struct id_list *people);
/* Makes the id of their conversation. A bot that is removed and added again gets new conversations,
 * because the administrator who has its new token must not read the old ones. */
void room_id_of_people(struct room_id *id, const struct accounts *accounts,
                       const struct id_list *people);

/* May the account be in one more room, or direct conversation? From data format 4 on, archived
 * rooms count only towards JOINED_WITH_ARCHIVED_MAX. */
bool room_fits_account(const struct catalog *catalog, const struct account *account,
                       uint32_t format, bool is_direct);

/* Can manager_set appoint the account? */
bool room_takes_manager(const struct account *account);
/* Has manager_set appointed the account in this room? */
bool room_has_appointed(const struct room_card *card, const struct account *account);
/* Has the room's creator left it, lost access or become a guest? */
bool room_has_lost_creator(const struct accounts *accounts, const struct room_card *card);
/* May the account rename and archive the room, add guests, remove others and appoint managers?
 * Administrators, the creator and appointed members may. If a private room has neither its creator
 * nor an appointed manager, all its members may. A guest never may. */
bool room_is_managed_by(const struct accounts *accounts, const struct room_card *card,
                        const struct account *account);
/* May the account write outside threads, pin and describe? In an announcement room, only managers
 * and the room's bots may, but no guest bot. So there only managers add bots. */
bool room_lets_post(const struct accounts *accounts, const struct room_card *card,
                    const struct account *account);
/* May the principal notify all members? Only the node that takes a text checks this. `card` is NULL
 * if that node does not know the room yet. */
bool room_lets_mention_all(const struct accounts *accounts, const struct room_card *card,
                           const struct principal *principal, struct restrictions restrictions);
/* Does room_judge accept this command only if its sender is an administrator? */
bool room_needs_admin(const struct accounts *accounts, const struct room_card *card,
                      const struct command *command);
/* Is it a private room without active people other than guests? From data format 4 on, the operator
 * can add people to it. */
bool room_is_deserted(const struct accounts *accounts, const struct room_card *card);

/* May newcomers join this room, beside those that they join already? */
bool room_fits_defaults(const struct catalog *catalog, struct slice key);

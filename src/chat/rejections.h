/* The reasons for which a command is rejected. */
#pragma once
#include "base/words.h"

/* name, HTTP status, error code, error message. Nodes send each other the place of a row, so append
 * new ones. A failed schedule stores it, too. Mark the message with N_, unless only programs can
 * get it. */
#define CHAT_REJECTION_TABLE(X)                                                                    \
    X(CHAT_ACCEPTED, 422, "accepted", "Sent.")                                                     \
    X(CHAT_TEXT_EMPTY, 422, "empty", N_("The message is empty."))                                  \
    X(CHAT_TEXT_TOO_LONG, 422, "too_long", N_("That message is too long."))                        \
    X(CHAT_TEXT_INVALID, 422, "invalid_text",                                                      \
      N_("The message holds characters that cannot be shown."))                                    \
    X(CHAT_NAME_INVALID, 422, "invalid_name",                                                      \
      N_("A name has 1 to 40 characters that can be seen, all on one line."))                      \
    X(CHAT_ROOM_INVALID, 422, "invalid_room",                                                      \
      N_("That is not a valid name for a room. Use only letters, digits and - _ ."))               \
    X(CHAT_TOO_FAST, 429, "too_fast", N_("Slow down a little."))                                   \
    X(CHAT_ID_USED, 409, "id_used", N_("This id was used for another message."))                   \
    X(CHAT_DUPLICATE, 422, "duplicate", N_("Sent already."))                                       \
    X(CHAT_BUSY, 503, "busy", N_("Too much is waiting. Try again in a moment."))                   \
    X(CHAT_NO_LEADER, 503, "no_leader", N_("Not sent: no leader."))                                \
    X(CHAT_NAME_TAKEN, 422, "name_taken", N_("That name belongs to a bot. Choose another one."))   \
    X(CHAT_NO_MESSAGE, 404, "no_message", N_("There is no such message in this room."))            \
    X(CHAT_NOT_YOURS, 403, "not_yours", N_("Only its author can do that."))                        \
    X(CHAT_REMOVED, 410, "removed", N_("That message was removed."))                               \
    X(CHAT_REACTION_INVALID, 422, "invalid_reaction", N_("A reaction must be an emoji."))          \
    X(CHAT_REACTIONS_FULL, 409, "too_many_reactions",                                              \
      N_("This message has as many reactions as it can have."))                                    \
    X(CHAT_NOT_YET, 409, "not_yet",                                                                \
      N_("This works once an administrator has upgraded all nodes and run `livetea "               \
         "finish-upgrade`."))                                                                      \
    X(CHAT_EDITS_FULL, 409, "too_many_edits", N_("This message was edited as often as possible.")) \
    X(CHAT_NEEDS_TOKEN, 401, "needs_token",                                                        \
      "Only a bot with a token can change or take back what it sent.")                             \
    X(CHAT_FORBIDDEN, 403, "forbidden", N_("Only an administrator can do that."))                  \
    X(CHAT_BOT_EXISTS, 409, "name_used",                                                           \
      N_("That is the name of another bot, or looks like one."))                                   \
    X(CHAT_BOTS_FULL, 409, "too_many", N_("There are as many bots as a cluster can have."))        \
    X(CHAT_NO_BOT, 404, "no_program", N_("There is no bot with this name."))                       \
    X(CHAT_NO_REACTION, 404, "no_reaction", N_("This message has no such reaction."))              \
    X(CHAT_SIGNED_OUT, 401, "signed_out", N_("Sign in first."))                                    \
    X(CHAT_DEACTIVATED, 401, "deactivated", N_("This account is deactivated."))                    \
    X(CHAT_ACCOUNTS_OFF, 409, "accounts_off",                                                      \
      N_("This cluster is open. Run `livetea accounts enable` first."))                            \
    X(CHAT_NO_ACCOUNT, 404, "no_account", N_("Nobody has this login."))                            \
    X(CHAT_ACCOUNT_EXISTS, 409, "account_exists", N_("This account exists already."))              \
    X(CHAT_ACCOUNTS_FULL, 409, "too_many_accounts",                                                \
      N_("There are as many accounts as a cluster can have."))                                     \
    X(CHAT_LOGIN_INVALID, 422, "invalid_login",                                                    \
      N_("A login has 1 to 32 of the letters a to z and digits, with . _ or - between them."))     \
    X(CHAT_LOGIN_TAKEN, 409, "login_taken",                                                        \
      N_("That login is taken or reserved, or looks like a taken one. Try adding your surname."))  \
    X(CHAT_NAME_IMITATES, 422, "name_imitates",                                                    \
      N_("That name looks like another person's login or a bot's name. Add your surname or an "    \
         "initial."))                                                                              \
    X(CHAT_LAST_ADMIN, 409, "last_admin",                                                          \
      N_("This is the last administrator. Make somebody else an administrator first."))            \
    X(CHAT_LINK_INVALID, 410, "invalid_link",                                                      \
      N_("This link has expired or was revoked, or it is incomplete. Ask an administrator for a "  \
         "new "                                                                                    \
         "one."))                                                                                  \
    X(CHAT_LINK_USED, 410, "link_used",                                                            \
      N_("This invitation is used up. Ask an administrator for a new one."))                       \
    X(CHAT_INVITATIONS_FULL, 409, "too_many_invitations",                                          \
      N_("You have 200 open invitations. Revoke some first."))                                     \
    X(CHAT_PROOF_REPLACED, 401, "credential_replaced",                                             \
      N_("The password or link that you used is no longer valid."))                                \
    X(CHAT_NO_CREDENTIAL, 404, "no_credential",                                                    \
      N_("There is no such session, token or invitation. It may have ended already."))             \
    X(CHAT_NO_ROOM, 404, "no_room", N_("There is no such room, or you are not in it."))            \
    X(CHAT_ROOM_EXISTS, 409, "room_exists", N_("A public room has this name, or had it before."))  \
    X(CHAT_ROOMS_FULL, 409, "too_many_rooms",                                                      \
      N_("There are as many rooms as a cluster can have."))                                        \
    X(CHAT_TITLE_INVALID, 422, "invalid_title",                                                    \
      N_("A room's name has 1 to 64 characters, on one line."))                                    \
    X(CHAT_RENAMES_FULL, 409, "too_many_names", N_("This room was renamed as often as possible.")) \
    X(CHAT_ARCHIVED, 409, "archived", N_("This room is archived, so it can only be read."))        \
    X(CHAT_NOT_MANAGER, 403, "not_manager", N_("Only a manager of this room can do that."))        \
    X(CHAT_NOT_MEMBER, 404, "not_member", N_("That account is not in this room."))                 \
    X(CHAT_MEMBERSHIPS_FULL, 409, "too_many_memberships",                                          \
      N_("One of these accounts is in as many rooms as possible."))                                \
    X(CHAT_IS_DIRECT, 409, "direct_conversation",                                                  \
      N_("A direct conversation keeps its people, and has no name. You can hide it."))             \
    X(CHAT_NO_DEFAULT, 409, "no_default",                                                          \
      N_("Newcomers can join up to 10 rooms, and only public ones."))                              \
    X(CHAT_NEEDS_PERSON, 403, "needs_person", N_("This needs a person's session or token."))       \
    X(CHAT_LEFT_ROOM, 422, "left_room",                                                            \
      N_("You are no longer a member of that room, so it was closed."))                            \
    X(CHAT_ROOM_DELETED, 422, "room_deleted", N_("That room was deleted."))                        \
    X(CHAT_RETENTION_INVALID, 422, "invalid_retention",                                            \
      N_("A retention time is like 90d, 12h or 30s, up to 36500d, or is 'forever'. A room can "    \
         "also "                                                                                   \
         "have 'default'."))                                                                       \
    X(CHAT_PURGES_FULL, 409, "too_many_purges",                                                    \
      N_("The messages of 32 senders are waiting to be deleted. Try again later."))                \
    X(CHAT_THREAD_FULL, 409, "too_many_replies",                                                   \
      N_("This thread has 1000 replies, and is full. Start a new one."))                           \
    X(CHAT_PINS_FULL, 409, "too_many_pins",                                                        \
      N_("This room has 50 pinned messages. Unpin one first."))                                    \
    X(CHAT_FILES_INVALID, 422, "invalid_files",                                                    \
      N_("A message has up to 10 different files. A preview must be a picture."))                  \
    X(CHAT_PICTURE_INVALID, 422, "invalid_picture",                                                \
      N_("An account's picture is a JPEG, PNG or WebP of up to 512 KiB and 1024 pixels a side."))  \
    X(CHAT_UPLOAD_GONE, 410, "upload_gone",                                                        \
      N_("A file was sent already, or was uploaded too long ago. Upload it again."))               \
    X(CHAT_FILES_FULL, 507, "no_space",                                                            \
      N_("There is no room for more files. Tell an administrator."))                               \
    X(CHAT_PUSH_KEY_EXISTS, 409, "push_key_exists", "The cluster has a key for pushes already.")   \
    X(CHAT_CODE_USED, 401, "code_used", N_("That code was used already. Wait for the next one."))  \
    X(CHAT_NEEDS_PROVIDER, 403, "needs_provider",                                                  \
      N_("This chat requires single sign-on, so a password is not enough."))                       \
    X(CHAT_NEEDS_FACTOR, 403, "needs_factor",                                                      \
      N_("This chat requires a second factor. Sign in with a browser to set one up."))             \
    X(CHAT_ROOM_RESERVED, 422, "invalid_room", /* never sent to another node */                    \
      N_("That name is reserved, because one of Live Tea's own addresses has it."))                \
    X(CHAT_ANNOUNCEMENT_ONLY, 403, "announcement_only",                                            \
      N_("This room is for announcements, so only its managers can do that. Everybody can react, " \
         "and reply in threads."))                                                                 \
    X(CHAT_NO_GROUP, 409, "no_group", N_("Only a public room can be mentioned as a group."))       \
    X(CHAT_MENTIONS_FULL, 422, "too_many_mentions",                                                \
      N_("A message can mention up to 20 groups, whose members add up to 800 at most. Mention "    \
         "fewer, or write @all in the group's own room."))                                         \
    X(CHAT_DUE_INVALID, 422, "invalid_due", N_("That is not a valid time for a reminder."))        \
    X(CHAT_LATER_FULL, 409, "too_many_saved",                                                      \
      N_("You have saved 1000 messages for later. Mark some as done first."))                      \
    X(CHAT_NOT_FOR_GUESTS, 403, "forbidden",                                                       \
      N_("Guests cannot do that. Ask a member of the team."))                                      \
    X(CHAT_GUEST_NEEDS_MANAGER, 403, "not_manager",                                                \
      N_("Only a manager of this room can add a guest."))                                          \
    X(CHAT_MANAGER_INVALID, 422, "invalid_manager",                                                \
      N_("Guests, bots and deactivated people cannot manage a room."))                             \
    X(CHAT_BOT_IS_GUEST, 409, "guest_bot",                                                         \
      N_("This name belongs to a guest bot. Add it as a guest again, or choose another name."))    \
    X(CHAT_PARTED, 403, "no_shared_room",                                                          \
      N_("Guests can talk without a member only while they share a room."))                        \
    X(CHAT_ADDRESS_TAKEN, 409, "email_taken", N_("Another account has this email address."))       \
    X(CHAT_EMOJI_INVALID, 422, "invalid_picture",                                                  \
      N_("An emoji is a PNG, JPEG, WebP or GIF of up to 256 KiB and 1024 pixels a side."))         \
    X(CHAT_EMOJI_TAKEN, 409, "emoji_exists",                                                       \
      N_("One of the team's emoji has that name. Choose another, or remove that one first."))      \
    X(CHAT_EMOJI_FULL, 409, "too_many_emoji", N_("The team has 2000 emoji. Remove one first."))    \
    X(CHAT_NO_EMOJI, 404, "no_emoji", N_("The team has no emoji with that name."))                 \
    X(CHAT_EMOJI_NOT_YOURS, 403, "forbidden",                                                      \
      N_("Only the person who added an emoji, or an administrator, can remove it."))               \
    X(CHAT_NOT_STREAMING, 409, "not_streaming", "This message is finished, or was not streamed.")  \
    X(CHAT_TOKENS_FULL, 409, "too_many_tokens", N_("You have 20 named tokens. Revoke one first.")) \
    X(CHAT_FILES_AWAY, 503, "file_away",                                                           \
      N_("The server cannot store files at the moment. Try again later, or tell an "               \
         "administrator."))                                                                        \
    X(CHAT_BOT_NEEDS_MANAGER, 403, "not_manager",                                                  \
      N_("This room has guests, so only its managers can add a bot that reads."))                  \
    X(CHAT_PARTED_BOT, 403, "no_shared_room",                                                      \
      N_("A guest and this bot can talk only while they share a room."))                           \
    X(CHAT_NAMES_FULL, 422, "too_many_mentions",                                                   \
      N_("A message can have up to 400 mentions, or 32 in a chat without accounts. Send it in "    \
         "parts, or format it as code if it should notify nobody."))                               \
    X(CHAT_HERE_FULL, 422, "too_many_mentions",                                                    \
      N_("Too many people are online for @here to reach them all. Write @all instead."))           \
    X(CHAT_SECTIONS_CHANGED, 409, "sections_changed",                                              \
      N_("Another device is changing your sections. Try again."))                                  \
    X(CHAT_NO_POLL, 422, "vote_invalid", N_("That message is not a poll."))                        \
    X(CHAT_VOTE_INVALID, 422, "vote_invalid",                                                      \
      N_("This poll has no such option, or allows only one."))                                     \
    X(CHAT_POLL_CLOSED, 409, "poll_closed", N_("This poll is closed."))                            \
    X(CHAT_POLL_FIXED, 409, "poll_fixed",                                                          \
      N_("A poll cannot be edited. Remove it, and send a new one."))                               \
    X(CHAT_POLL_DIGIT, 409, "poll_fixed",                                                          \
      N_("A poll takes no digits as reactions. Vote instead."))                                    \
    X(CHAT_SCHEDULES_FULL, 409, "too_many_scheduled",                                              \
      N_("You have 50 scheduled messages. Cancel one first."))                                     \
    X(CHAT_NO_SCHEDULE, 404, "no_schedule",                                                        \
      N_("That scheduled message was sent or cancelled already."))                                 \
    X(CHAT_TOO_LATE, 409, "too_late",                                                              \
      N_("Too late: that message is being sent, or has just changed."))                            \
    X(CHAT_LATE, 409, "late", N_("It would have been more than an hour late."))                    \
    X(CHAT_RESTORED, 409, "restored",                                                              \
      N_("It is paused for safety. Confirm it only if you wrote it and still want it."))           \
    X(CHAT_NO_ZONE, 422, "invalid_time_zone",                                                      \
      N_("This server knows no such time zone. Use a name like Europe/Oslo."))

#define CHAT_REJECTION_ENUM(name, ...) name,
enum chat_rejection { CHAT_REJECTION_TABLE(CHAT_REJECTION_ENUM) };
#undef CHAT_REJECTION_ENUM
#define CHAT_REJECTION_PLACE(name, ...) name##_PLACE,
enum { CHAT_REJECTION_TABLE(CHAT_REJECTION_PLACE) CHAT_REJECTIONS }; /* their number */
#undef CHAT_REJECTION_PLACE

int chat_rejection_status(enum chat_rejection rejection);
const char *chat_rejection_code(enum chat_rejection rejection);
const char *chat_rejection_message(enum chat_rejection rejection);

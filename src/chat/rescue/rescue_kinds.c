#include "chat/rescue/rescue_kinds.h"

#include <assert.h>

#include "chat/schedules/schedules.h"

#define NEEDLESS .way = RESCUE_NEEDLESS
#define IN_ORDER .way = RESCUE_IN_ORDER
#define FIRST    .way = RESCUE_FIRST
#define RESTORED .way = RESCUE_FIRST, .is_restored = true
#define LISTED   .way = RESCUE_LISTED

#define RESCUE_TABLE(X)                                                                     \
    /* messages */                                                                          \
    X(EVENT_MESSAGE_SENT, IN_ORDER)                                                         \
    X(EVENT_MESSAGE_EDITED, IN_ORDER)                                                       \
    X(EVENT_TEXT_APPENDED, IN_ORDER, .target = EVENT_MESSAGE_EDITED)                        \
    X(EVENT_PIECES_ERASED, IN_ORDER)                                                        \
    X(EVENT_REACTION_CHANGED, IN_ORDER)                                                     \
    X(EVENT_VOTE_SET, IN_ORDER)                                                             \
    X(EVENT_POLL_CLOSED, IN_ORDER) /* after the votes that it would refuse */               \
    X(EVENT_MESSAGE_PINNED, IN_ORDER)                                                       \
    X(EVENT_MESSAGE_REMOVED, FIRST)                                                         \
    X(EVENT_REACTION_REMOVED, FIRST)                                                        \
    X(EVENT_THREAD_FOLLOWED, IN_ORDER)                                                      \
    X(EVENT_LATER_SET, IN_ORDER)                                                            \
    X(EVENT_LATER_DUE, NEEDLESS)                                                            \
    X(EVENT_LATER_HELD, NEEDLESS)                                                           \
    /* rooms and their members */                                                           \
    X(EVENT_ROOM_CREATED, IN_ORDER)                                                         \
    X(EVENT_ROOM_RENAMED, IN_ORDER)                                                         \
    X(EVENT_ROOM_DESCRIBED, IN_ORDER)                                                       \
    X(EVENT_DESCRIPTION_REMOVED, FIRST)                                                     \
    X(EVENT_ROOM_ARCHIVED, RESTORED, .unless = "no")                                        \
    X(EVENT_ROOM_BINNED, FIRST, .unless = "no")                                             \
    X(EVENT_ROOM_ANNOUNCEMENT_SET, RESTORED, .unless = "no")                                \
    X(EVENT_ROOM_DEFAULT_SET, IN_ORDER)                                                     \
    X(EVENT_ROOM_GROUP_SET, IN_ORDER)                                                       \
    X(EVENT_SLACK_CHANNEL_SET, IN_ORDER)                                                    \
    X(EVENT_MEMBERS_ADDED, IN_ORDER, .target = EVENT_MEMBER_REMOVED)                        \
    X(EVENT_MEMBER_REMOVED, RESTORED)                                                       \
    X(EVENT_MANAGER_SET, RESTORED, .unless = "+")                                           \
    X(EVENT_ROOM_MARKED, IN_ORDER)                                                          \
    /* deleting in bulk */                                                                  \
    X(EVENT_ROOM_DELETED, LISTED)                                                           \
    X(EVENT_ROOM_RETENTION_SET, LISTED)                                                     \
    X(EVENT_RETENTION_SET, LISTED)                                                          \
    X(EVENT_PURGE_BEGAN, LISTED)                                                            \
    X(EVENT_PURGE_ENDED, NEEDLESS)                                                          \
    X(EVENT_MESSAGES_EXPIRED, NEEDLESS)                                                     \
    /* accounts and roles */                                                                \
    X(EVENT_ACCOUNTS_ENABLED, RESTORED)                                                     \
    X(EVENT_ACCOUNT_CREATED, LISTED)                                                        \
    X(EVENT_GUEST_CREATED, LISTED)                                                          \
    X(EVENT_GUEST_BOT_CREATED, LISTED)                                                      \
    X(EVENT_LOGIN_SET, LISTED)                                                              \
    X(EVENT_LOGIN_CHANGED, LISTED)                                                          \
    X(EVENT_FORMER_LOGIN_SET, LISTED)                                                       \
    X(EVENT_ALL_EVENTS_SET, LISTED)                                                         \
    X(EVENT_ACCOUNT_ACTIVATED, LISTED, .target = EVENT_ACCOUNT_DEACTIVATED)                 \
    X(EVENT_ACCOUNT_DEACTIVATED, RESTORED)                                                  \
    X(EVENT_ACCOUNT_ERASED, RESTORED)                                                       \
    X(EVENT_ROLE_SET, RESTORED)                                                             \
    X(EVENT_GUEST_ROLE_SET, RESTORED, .target = EVENT_ROLE_SET)                             \
    /* signing in */                                                                        \
    X(EVENT_SIGN_IN_RULE_SET, RESTORED)                                                     \
    X(EVENT_PASSWORD_SET, RESTORED)                                                         \
    X(EVENT_IDENTITY_LINKED, RESTORED, .target = EVENT_PASSWORD_SET)                        \
    X(EVENT_RESET_LINK_MADE, RESTORED, .target = EVENT_PASSWORD_SET)                        \
    X(EVENT_EMAIL_SET, RESTORED) /* the old address could get a reset link */               \
    X(EVENT_FACTOR_SET, RESTORED)                                                           \
    X(EVENT_FACTOR_ENDED, LISTED, .target = EVENT_FACTOR_SET)                               \
    X(EVENT_PROVIDER_REFUSED, RESTORED)                                                     \
    X(EVENT_PROVIDER_ALLOWED, NEEDLESS)                                                     \
    X(EVENT_SESSION_BEGAN, NEEDLESS)                                                        \
    X(EVENT_SESSION_RENEWED, NEEDLESS)                                                      \
    X(EVENT_CODE_USED, NEEDLESS)                                                            \
    X(EVENT_CODES_GUESSED, NEEDLESS)                                                        \
    /* tokens and links. A new one names the number of its event, so it cannot come back */ \
    X(EVENT_TOKEN_SET, RESTORED) /* ends the old token */                                   \
    X(EVENT_TOKENS_ENDED, RESTORED)                                                         \
    X(EVENT_CREDENTIAL_ENDED, RESTORED)                                                     \
    X(EVENT_NAMED_TOKEN_MADE, LISTED)                                                       \
    X(EVENT_INVITATION_MADE, LISTED)                                                        \
    X(EVENT_GUEST_INVITED, LISTED)                                                          \
    X(EVENT_INVITATION_ADDRESSED, NEEDLESS)                                                 \
    /* what people and teams choose */                                                      \
    X(EVENT_NAME_SET, IN_ORDER)                                                             \
    X(EVENT_PICTURE_SET, IN_ORDER)                                                          \
    X(EVENT_STATUS_SET, IN_ORDER)                                                           \
    X(EVENT_TITLE_SET, IN_ORDER)                                                            \
    X(EVENT_ABOUT_SET, IN_ORDER)                                                            \
    X(EVENT_LANGUAGE_SET, IN_ORDER)                                                         \
    X(EVENT_NOTIFICATIONS_SET, IN_ORDER)                                                    \
    X(EVENT_PAUSE_SET, IN_ORDER)                                                            \
    X(EVENT_QUIET_DAYS_SET, IN_ORDER)                                                       \
    X(EVENT_MAIL_CHOICE_SET, IN_ORDER)                                                      \
    X(EVENT_SECTIONS_SET, IN_ORDER)                                                         \
    X(EVENT_CONTACT_SET, IN_ORDER)                                                          \
    X(EVENT_SLACK_USER_SET, IN_ORDER)                                                       \
    X(EVENT_TEAM_NAMED, IN_ORDER)                                                           \
    X(EVENT_EMOJI_SET, IN_ORDER)                                                            \
    X(EVENT_PUSH_ENDED, FIRST)                                                              \
    X(EVENT_SETTINGS_SHARED, LISTED)                                                        \
    X(EVENT_SETTINGS_NAMED, LISTED) /* the names outlive the replaced values */             \
    /* scheduled messages. One that comes back is paused */                                 \
    X(EVENT_SCHEDULE_SET, FIRST)                                                            \
    X(EVENT_SCHEDULE_DONE, FIRST) /* only one that ends its schedule */                     \
    X(EVENT_SCHEDULE_ENDED, FIRST)                                                          \
    /* the records of nodes */                                                              \
    X(EVENT_PUSH_KEY_MADE, NEEDLESS)                                                        \
    X(EVENT_PUSH_SUBSCRIBED, NEEDLESS)                                                      \
    X(EVENT_APP_LEASE_SET, NEEDLESS)                                                        \
    X(EVENT_MAIL_SENT, NEEDLESS)                                                            \
    X(EVENT_MAIL_REFUSED, NEEDLESS)                                                         \
    X(EVENT_RESCUE_SKIPPED, NEEDLESS)                                                       \
    X(EVENT_TIME_SET_BACK, NEEDLESS)

#define RESCUE_PLACE(kind, ...) kind##_RESCUE_PLACE,
enum { RESCUE_TABLE(RESCUE_PLACE) RESCUE_ROWS };
static_assert((int)RESCUE_ROWS == (int)EVENT_KINDS, "each kind needs a row in RESCUE_TABLE");

#define RESCUE_ROW(kind, ...) [kind] = {__VA_ARGS__},
const struct rescue_rule rescue_rules[EVENT_KINDS] = {RESCUE_TABLE(RESCUE_ROW)};

enum rescue_way rescue_way_of(const struct event *event)
{
    const struct rescue_rule *rule = &rescue_rules[event->kind];
    struct account_body body;
    if (event->kind == EVENT_SCHEDULE_DONE && schedule_changed_by(event) == 0)
        return RESCUE_NEEDLESS;
    /* A reply must wait for its thread, which may be lost, too. */
    if (event->kind == EVENT_SCHEDULE_SET && account_body_read(&body, event->kind, event->body) &&
        body.schedule.thread != 0)
        return RESCUE_IN_ORDER;
    bool is_exception = rule->unless != NULL && slice_starts(event->body, slice_from(rule->unless));
    return is_exception ? RESCUE_IN_ORDER : rule->way;
}

bool restore_needs_kind(enum event_kind kind)
{
    /* With these two, a key can come to mean another room. */
    if (kind == EVENT_ROOM_CREATED || kind == EVENT_ROOM_DELETED) return true;
    return rescue_rules[kind].is_restored || rescue_rules[rescue_rules[kind].target].is_restored;
}

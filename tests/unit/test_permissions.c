#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chat/body.h"
#include "chat/rooms/room_access.h"

/* The operator may send everything. */
static void each_kind_has_its_senders(void **state)
{
    (void)state;
    enum least { ANYBODY, KNOWN, MEMBER, ADMIN, OPERATOR };
    static const struct {
        struct principal principal;
        enum least rank;
    } senders[] = {{{.kind = PRINCIPAL_ANONYMOUS}, ANYBODY},
                   {{.kind = PRINCIPAL_VISITOR}, KNOWN},
                   {{.kind = PRINCIPAL_PERSON}, KNOWN},
                   {{.kind = PRINCIPAL_BOT}, KNOWN},
                   {{.kind = PRINCIPAL_ACCOUNT}, MEMBER},
                   {{.kind = PRINCIPAL_ACCOUNT, .is_admin = true}, ADMIN},
                   {{.kind = PRINCIPAL_OPERATOR}, OPERATOR}};
    static const struct {
        enum event_kind kind;
        enum least least;
        const char *text;
    } cases[] = {{EVENT_MESSAGE_SENT, ANYBODY, "-1"},
                 {EVENT_MESSAGE_EDITED, KNOWN, ""},
                 {EVENT_TEXT_APPENDED, KNOWN, ""},
                 {EVENT_PIECES_ERASED, KNOWN, ""},
                 {EVENT_POLL_CLOSED, KNOWN, ""},
                 {EVENT_MESSAGE_REMOVED, KNOWN, ""},
                 {EVENT_REACTION_CHANGED, ANYBODY, "+\u2764"},
                 {EVENT_REACTION_CHANGED, KNOWN, "-\u2764"},
                 {EVENT_MESSAGE_PINNED, ANYBODY, "yes"},
                 {EVENT_MESSAGE_PINNED, KNOWN, "no"},
                 {EVENT_ROOM_DESCRIBED, ANYBODY, ""},
                 {EVENT_REACTION_REMOVED, OPERATOR, ""},
                 {EVENT_DESCRIPTION_REMOVED, OPERATOR, ""},
                 {EVENT_ACCOUNTS_ENABLED, OPERATOR, ""},
                 {EVENT_ACCOUNT_DEACTIVATED, ADMIN, ""},
                 {EVENT_ACCOUNT_ACTIVATED, ADMIN, ""},
                 {EVENT_ACCOUNT_ERASED, ADMIN, ""},
                 {EVENT_TEAM_NAMED, ADMIN, ""},
                 {EVENT_SIGN_IN_RULE_SET, ADMIN, ""},
                 {EVENT_FACTOR_SET, MEMBER, ""},
                 {EVENT_FACTOR_ENDED, MEMBER, ""},
                 {EVENT_CODE_USED, MEMBER, ""},
                 {EVENT_PROVIDER_ALLOWED, MEMBER, ""},
                 {EVENT_PROVIDER_REFUSED, MEMBER, ""},
                 {EVENT_ROLE_SET, ADMIN, ""},
                 {EVENT_GUEST_ROLE_SET, ADMIN, ""},
                 {EVENT_GUEST_INVITED, ADMIN, ""},
                 {EVENT_GUEST_BOT_CREATED, ADMIN, ""},
                 {EVENT_ALL_EVENTS_SET, ADMIN, ""},
                 {EVENT_GUEST_CREATED, MEMBER, ""},
                 {EVENT_INVITATION_MADE, ADMIN, ""},
                 {EVENT_INVITATION_ADDRESSED, MEMBER, ""},
                 {EVENT_RESET_LINK_MADE, ADMIN, ""},
                 {EVENT_ACCOUNT_CREATED, MEMBER, ""},
                 {EVENT_TOKEN_SET, MEMBER, ""},
                 {EVENT_NAMED_TOKEN_MADE, MEMBER, ""},
                 {EVENT_TOKENS_ENDED, MEMBER, ""},
                 {EVENT_SCHEDULE_SET, MEMBER, ""},
                 {EVENT_SCHEDULE_DONE, OPERATOR, ""},
                 {EVENT_SCHEDULE_ENDED, MEMBER, ""},
                 {EVENT_LOGIN_SET, MEMBER, ""},
                 {EVENT_NAME_SET, MEMBER, ""},
                 {EVENT_STATUS_SET, MEMBER, ""},
                 {EVENT_PICTURE_SET, MEMBER, ""},
                 {EVENT_EMOJI_SET, MEMBER, ""},
                 {EVENT_NOTIFICATIONS_SET, MEMBER, ""},
                 {EVENT_PUSH_KEY_MADE, OPERATOR, ""},
                 {EVENT_PUSH_SUBSCRIBED, MEMBER, ""},
                 {EVENT_PUSH_ENDED, MEMBER, ""},
                 {EVENT_PASSWORD_SET, MEMBER, ""},
                 {EVENT_IDENTITY_LINKED, MEMBER, ""},
                 {EVENT_SESSION_BEGAN, MEMBER, ""},
                 {EVENT_SESSION_RENEWED, MEMBER, ""},
                 {EVENT_CREDENTIAL_ENDED, MEMBER, ""},
                 {EVENT_ROOM_CREATED, MEMBER, ""},
                 {EVENT_ROOM_RENAMED, MEMBER, ""},
                 {EVENT_ROOM_ARCHIVED, MEMBER, ""},
                 {EVENT_ROOM_DEFAULT_SET, MEMBER, ""},
                 {EVENT_ROOM_ANNOUNCEMENT_SET, MEMBER, ""},
                 {EVENT_ROOM_GROUP_SET, MEMBER, ""},
                 {EVENT_MEMBERS_ADDED, MEMBER, ""},
                 {EVENT_MEMBER_REMOVED, MEMBER, ""},
                 {EVENT_MANAGER_SET, MEMBER, ""},
                 {EVENT_ROOM_MARKED, MEMBER, ""},
                 {EVENT_THREAD_FOLLOWED, MEMBER, "yes"},
                 {EVENT_LATER_SET, MEMBER, "0"},
                 {EVENT_LATER_DUE, OPERATOR, ""},
                 {EVENT_LATER_HELD, OPERATOR, ""},
                 {EVENT_MESSAGES_EXPIRED, OPERATOR, ""},
                 {EVENT_ROOM_RETENTION_SET, ADMIN, ""},
                 {EVENT_ROOM_DELETED, ADMIN, ""},
                 {EVENT_ROOM_BINNED, ADMIN, ""},
                 {EVENT_RETENTION_SET, ADMIN, ""},
                 {EVENT_PURGE_BEGAN, ADMIN, ""},
                 {EVENT_SETTINGS_SHARED, OPERATOR, ""},
                 {EVENT_SETTINGS_NAMED, OPERATOR, ""},
                 {EVENT_RESCUE_SKIPPED, OPERATOR, ""},
                 {EVENT_SLACK_USER_SET, OPERATOR, ""},
                 {EVENT_CONTACT_SET, OPERATOR, ""},
                 {EVENT_SLACK_CHANNEL_SET, OPERATOR, ""},
                 {EVENT_TIME_SET_BACK, OPERATOR, ""},
                 {EVENT_PURGE_ENDED, OPERATOR, ""}};
    bool is_covered[EVENT_KINDS] = {false};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct command command = {.kind = cases[i].kind, .text = slice_from(cases[i].text)};
        enum chat_rejection rejection = cases[i].least == KNOWN ? CHAT_NEEDS_TOKEN : CHAT_FORBIDDEN;
        if (is_management_kind(command.kind) || is_item_kind(command.kind))
            rejection = CHAT_NEEDS_PERSON;
        is_covered[command.kind] = true;
        for (size_t k = 0; k < sizeof senders / sizeof *senders; k++)
            assert_int_equal(may_send(&senders[k].principal, &command),
                             senders[k].rank >= cases[i].least ? CHAT_ACCEPTED : rejection);
    }
    for (size_t k = 0; k < sizeof senders / sizeof *senders; k++) {
        const struct principal *voter = &senders[k].principal;
        bool is_program = voter->kind == PRINCIPAL_ANONYMOUS || voter->kind == PRINCIPAL_BOT;
        assert_int_equal(may_send(voter, &(struct command){.kind = EVENT_VOTE_SET}),
                         is_program ? CHAT_NEEDS_PERSON : CHAT_ACCEPTED);
    }
    is_covered[EVENT_VOTE_SET] = true;
    /* test_properties.c checks who may send a property. */
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
        assert_true(is_covered[kind] || is_property_kind(kind));
}

static bool may_change(enum principal_kind kind, const char *name, enum event_kind change)
{
    const struct event message = {.sender_id =
                                      principal_named(PRINCIPAL_BOT, slice_of("alarm")).id};
    const struct principal principal = principal_named(kind, slice_from(name));
    return may_change_message(&principal, &(struct command){.kind = change}, &message);
}

static void only_the_author_edits_and_an_operator_also_removes(void **state)
{
    (void)state;
    assert_true(may_change(PRINCIPAL_BOT, "alarm", EVENT_MESSAGE_EDITED));
    assert_true(may_change(PRINCIPAL_BOT, "alarm", EVENT_MESSAGE_REMOVED));
    assert_false(may_change(PRINCIPAL_BOT, "backup", EVENT_MESSAGE_EDITED));
    assert_false(may_change(PRINCIPAL_BOT, "backup", EVENT_MESSAGE_REMOVED));
    assert_false(may_change(PRINCIPAL_ANONYMOUS, "alarm", EVENT_MESSAGE_EDITED));
    assert_true(may_change(PRINCIPAL_BOT, "backup", EVENT_REACTION_CHANGED));
    assert_true(may_change(PRINCIPAL_BOT, "backup", EVENT_MESSAGE_SENT));
    assert_true(may_change(PRINCIPAL_OPERATOR, OPERATOR_NAME, EVENT_MESSAGE_REMOVED));
    assert_false(may_change(PRINCIPAL_OPERATOR, OPERATOR_NAME, EVENT_MESSAGE_EDITED));
}

static void an_access_has_the_normalised_name_of_a_valid_room(void **state)
{
    (void)state;
    static const char *const invalid[] = {"", "-", "api", "API", "a/b", "\xff"};
    const struct principal public = {.kind = PRINCIPAL_ANONYMOUS};
    struct room_access *access = room_access_new(NULL, NULL, &public, slice_of("Green Tea"));
    assert_true(slice_is(room_access_name(access), "green-tea"));
    room_access_unref(access);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_null(room_access_new(NULL, NULL, &public, slice_from(invalid[i])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_has_its_senders),
        cmocka_unit_test(only_the_author_edits_and_an_operator_also_removes),
        cmocka_unit_test(an_access_has_the_normalised_name_of_a_valid_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

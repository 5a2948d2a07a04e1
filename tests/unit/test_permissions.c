#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chat/room_access.h"

static void each_kind_has_its_senders(void **state)
{
    (void)state;
    static const struct {
        enum event_kind kind;
        const char *text;
        enum chat_rejection anonymous, known; /* an operator may send everything */
    } cases[] = {{EVENT_MESSAGE_SENT, "-1", CHAT_ACCEPTED, CHAT_ACCEPTED},
                 {EVENT_MESSAGE_EDITED, "", CHAT_NEEDS_TOKEN, CHAT_ACCEPTED},
                 {EVENT_MESSAGE_REMOVED, "", CHAT_NEEDS_TOKEN, CHAT_ACCEPTED},
                 {EVENT_REACTION_CHANGED, "+\u2764", CHAT_ACCEPTED, CHAT_ACCEPTED},
                 {EVENT_REACTION_CHANGED, "-\u2764", CHAT_NEEDS_TOKEN, CHAT_ACCEPTED},
                 {EVENT_ROOM_DESCRIBED, "", CHAT_ACCEPTED, CHAT_ACCEPTED},
                 {EVENT_REACTION_REMOVED, "", CHAT_FORBIDDEN, CHAT_FORBIDDEN},
                 {EVENT_DESCRIPTION_REMOVED, "", CHAT_FORBIDDEN, CHAT_FORBIDDEN},
                 {EVENT_ACCOUNT_CREATED, "", CHAT_FORBIDDEN, CHAT_FORBIDDEN},
                 {EVENT_TOKEN_SET, "", CHAT_FORBIDDEN, CHAT_FORBIDDEN},
                 {EVENT_ACCOUNT_DEACTIVATED, "", CHAT_FORBIDDEN, CHAT_FORBIDDEN}};
    bool is_covered[EVENT_KINDS] = {false};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct command command = {.kind = cases[i].kind, .text = slice_from(cases[i].text)};
        is_covered[command.kind] = true;
        for (enum principal_kind kind = PRINCIPAL_ANONYMOUS; kind <= PRINCIPAL_OPERATOR; kind++) {
            enum chat_rejection expected = cases[i].known;
            if (kind == PRINCIPAL_ANONYMOUS) expected = cases[i].anonymous;
            if (kind == PRINCIPAL_OPERATOR) expected = CHAT_ACCEPTED;
            assert_int_equal(may_send(&(struct principal){.kind = kind}, &command), expected);
        }
    }
    for (size_t kind = 0; kind < EVENT_KINDS; kind++)
        assert_true(is_covered[kind]);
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
    struct room_access *access = room_access_new(&public, slice_of("Green Tea"));
    assert_true(slice_is(room_access_name(access), "green-tea"));
    room_access_unref(access);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_null(room_access_new(&public, slice_from(invalid[i])));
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

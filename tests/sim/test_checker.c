/* Tests the checker with a good history, and with one that has each error. */
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "checker.h"
#include "promise.h"

enum { ROOM = 0, CLIENT = 1, PAGE = 7 };

/* Message n has id 100 + n. */
static struct checker_line line(uint64_t number, uint64_t id)
{
    return (struct checker_line){.number = number, .id = id, .digest = id, .room = ROOM};
}

static const struct checker_line *logged(uint64_t from, uint64_t to)
{
    static struct checker_line lines[10];
    for (uint64_t number = from; number <= to; number++)
        lines[number - from] = line(number, 100 + number);
    return lines;
}

/* Commands 101..103 of one client, sent and acknowledged one after another. */
static struct checker *begin(void)
{
    struct checker *checker = checker_new();
    for (uint64_t n = 1; n <= 3; n++) {
        checker_sent(checker, 100 + n, CLIENT, n);
        checker_acknowledged(checker, 100 + n, n);
    }
    return checker;
}

static void all_have(struct checker *checker, uint64_t to)
{
    for (unsigned node = 0; node < 3; node++)
        checker_final(checker, node, logged(1, to), to);
}

static void expect(struct checker *checker, enum checker_error error)
{
    struct checker_report report;
    bool is_good = checker_run(checker, &report);
    assert_int_equal(is_good, error == CHECKER_ERRORS);
    assert_string_equal(checker_name(report.first), checker_name(error));
    checker_free(checker);
}

static void a_good_history_has_no_error(void **state)
{
    struct checker *checker = begin();
    checker_mount(checker, PAGE, CLIENT, ROOM, false, logged(1, 3), 3);
    checker_sent(checker, 104, CLIENT, 4);
    checker_sent(checker, 104, CLIENT, 4);
    checker_acknowledged(checker, 104, 4);
    checker_acknowledged(checker, 104, 4);
    checker_view(checker, PAGE, 4, 104);
    checker_sent(checker, 105, CLIENT, 5); /* unknown, so it may be in the log */
    checker_view(checker, PAGE, 5, 105);
    checker_sent(checker, 106, 2, 1); /* or not */
    checker_mount(checker, PAGE, CLIENT, ROOM, true, logged(1, 2), 2);
    for (uint64_t number = 3; number <= 5; number++)
        checker_view(checker, PAGE, number, 100 + number);
    checker_level(checker, PAGE);
    all_have(checker, 5);
    expect(checker, CHECKER_ERRORS);
}

/* Three nodes have messages 1 to 3, and a fourth one has these lines. */
static void expect_fourth(const struct checker_line *lines, size_t count, enum checker_error error)
{
    struct checker *checker = begin();
    all_have(checker, 3);
    checker_final(checker, 3, lines, count);
    expect(checker, error);
}

static void histories_that_differ(void **state)
{
    struct checker_line order[] = {line(1, 101), line(2, 103), line(3, 102)};
    struct checker_line digest[] = {line(1, 101), line(2, 102), line(3, 103)};
    digest[2].digest++;
    expect_fourth(order, 3, CHECKER_DIVERGED);
    expect_fourth(digest, 3, CHECKER_DIVERGED);
    expect_fourth(logged(1, 2), 2, CHECKER_NOT_CONVERGED);
    expect_fourth(NULL, 0, CHECKER_NO_FINAL);
}

/* The only node has messages 1 to 3 and these two. Commands 104 and 105 were sent. */
static void expect_end(struct checker_line fourth, struct checker_line fifth,
                       enum checker_error error)
{
    struct checker *checker = begin();
    const struct checker_line lines[] = {line(1, 101), line(2, 102), line(3, 103), fourth, fifth};
    checker_sent(checker, 104, CLIENT, 4);
    checker_sent(checker, 105, CLIENT, 5);
    checker_final(checker, 0, lines, 5);
    expect(checker, error);
}

static void a_history_with_an_error(void **state)
{
    expect_end(line(4, 104), line(5, 105), CHECKER_ERRORS);
    expect_end(line(4, 104), line(6, 105), CHECKER_LOG_ORDER);
    expect_end(line(4, 104), line(5, 102), CHECKER_DUPLICATE);
    expect_end(line(4, 105), line(5, 104), CHECKER_SENDER_ORDER);
    expect_end(line(4, 104), line(5, 106), CHECKER_GHOST);
}

static void realtime_order(void **state)
{
    struct checker *checker = checker_new();
    checker_sent(checker, 102, 1, 1);
    checker_acknowledged(checker, 102, 2);
    checker_sent(checker, 101, 2, 1); /* after 102 was acknowledged */
    all_have(checker, 2);
    expect(checker, CHECKER_REALTIME_ORDER);
}

static void wrong_answers(void **state)
{
    struct checker *checker = begin();
    all_have(checker, 2);
    expect(checker, CHECKER_LOST);

    checker = begin();
    checker_sent(checker, 104, CLIENT, 4);
    checker_refused(checker, 104);
    all_have(checker, 4);
    expect(checker, CHECKER_FAIL_APPEARED);

    checker = begin();
    checker_sent(checker, 104, CLIENT, 4);
    checker_acknowledged(checker, 104, 3);
    all_have(checker, 4);
    expect(checker, CHECKER_ACK_NUMBER);

    checker = begin();
    checker_acknowledged(checker, 102, 3);
    checker_acknowledged(checker, 102, 2);
    all_have(checker, 3);
    expect(checker, CHECKER_ACK_CHANGED);
}

/* A page has shown messages 1 to 3, and mounts again with these lines. */
static void expect_mount(bool is_behind, const struct checker_line *lines, size_t count,
                         enum checker_error error)
{
    struct checker *checker = begin();
    checker_mount(checker, PAGE, UINT_MAX, ROOM, false, logged(1, 3), 3);
    checker_mount(checker, PAGE, UINT_MAX, ROOM, is_behind, lines, count);
    checker_level(checker, PAGE);
    if (lines[count - 1].number < 3) checker_view(checker, PAGE, 3, 103);
    all_have(checker, 3);
    expect(checker, error);
}

static void mounts(void **state)
{
    const struct checker_line gap[] = {line(1, 101), line(3, 103)};
    expect_mount(false, gap, 2, CHECKER_MOUNT_GAP);
    expect_mount(false, logged(1, 2), 2, CHECKER_STALE_MOUNT);
    expect_mount(true, logged(1, 2), 2, CHECKER_STALE_MOUNT); /* but says it is level */
}

static void not_your_writes(void **state)
{
    struct checker *checker = begin();
    checker_mount(checker, PAGE, CLIENT, ROOM, false, logged(1, 2), 2);
    checker_view(checker, PAGE, 3, 103);
    all_have(checker, 3);
    expect(checker, CHECKER_NOT_YOUR_WRITES);
}

static void show(uint64_t shown_to, uint64_t number, uint64_t id, enum checker_error error)
{
    struct checker *checker = begin();
    checker_mount(checker, PAGE, UINT_MAX, ROOM, false, logged(1, shown_to), shown_to);
    checker_view(checker, PAGE, number, id);
    all_have(checker, 3);
    expect(checker, error);
}

/* Two ids with the same text are one message. */
static void texts(void **state)
{
    for (unsigned same = 0; same < 2; same++) {
        struct checker *checker = begin();
        struct checker_line lines[3];
        memcpy(lines, logged(1, 3), sizeof lines);
        for (unsigned n = 0; n < 3; n++)
            lines[n].text = lines[n].state = 200 + n;
        if (same == 1) lines[2].text = lines[2].state = lines[0].text;
        checker_final(checker, 0, lines, 3);
        expect(checker, same == 1 ? CHECKER_DUPLICATE : CHECKER_ERRORS);
    }
}

/* ---- changes: 1 to 3 are messages of CLIENT, 4 and more change them ---- */

enum { OTHER = 2, HEART = 3 };

static struct checker_line about(uint64_t message, enum checker_kind kind, unsigned client)
{
    return (struct checker_line){
        .room = ROOM, .kind = kind, .about = message, .client = client, .emoji = HEART};
}

/* One node has the messages and these changes. `states` are what it has of the messages; NULL: as
 * nothing had changed. */
static void expect_changes(const struct checker_line *changes, size_t count,
                           const uint64_t states[3], enum checker_error error)
{
    struct checker *checker = begin();
    struct checker_line lines[30];
    for (uint64_t n = 1; n <= 3 + count; n++) {
        struct checker_line *one = &lines[n - 1];
        *one = n <= 3 ? line(n, 100 + n) : changes[n - 4];
        one->number = n;
        one->id = 100 + n;
        if (n <= 3) {
            one->client = CLIENT;
            one->text = 200 + n;
            one->state = states == NULL ? one->text : states[n - 1];
        } else {
            checker_sent(checker, one->id, one->client + 10, n);
        }
    }
    checker_final(checker, 0, lines, 3 + count);
    expect(checker, error);
}

static void changes_follow_the_rules(void **state)
{
    struct checker_line edit = about(1, EDITS, CLIENT);
    edit.text = 300;
    struct checker_line room = {.kind = DESCRIBES, .text = 7, .state = 7};
    const struct checker_line good[] = {edit,
                                        about(1, REACTS, OTHER),
                                        about(1, REACTS, OTHER),
                                        about(2, REACTS, OTHER),
                                        about(2, TAKES_BACK, OTHER),
                                        about(3, SAYS, OTHER),
                                        about(3, REMOVES, CLIENT),
                                        room};
    uint64_t states[] = {300 + checker_reaction(HEART, OTHER), 202, checker_removed};
    expect_changes(good, 8, states, CHECKER_ERRORS);
    states[0] += checker_reaction(HEART, OTHER); /* counted twice */
    expect_changes(good, 8, states, CHECKER_WRONG_STATE);
}

static void threads_and_pins_that_a_node_lacks(void **state)
{
    const struct checker_line reply = {.kind = SAYS, .room = ROOM, .thread = 1, .client = OTHER};
    const struct checker_line pins[] = {about(1, PINS, OTHER), about(1, UNPINS, CLIENT)};
    expect_changes(&reply, 1, NULL, CHECKER_WRONG_THREAD);
    expect_changes(pins, 1, NULL, CHECKER_WRONG_PIN);
    expect_changes(pins, 2, NULL, CHECKER_ERRORS);
}

static void changes_against_the_rules(void **state)
{
    struct checker_line many[CHECKER_EMOJIS_MAX + 1];
    for (unsigned i = 0; i <= CHECKER_EMOJIS_MAX; i++) {
        many[i] = about(1, REACTS, OTHER);
        many[i].emoji = i;
    }
    expect_changes(many, CHECKER_EMOJIS_MAX + 1, NULL, CHECKER_TOO_MANY);
    const struct checker_line late[] = {about(1, REMOVES, CLIENT), about(1, REACTS, OTHER)};
    expect_changes(late, 2, NULL, CHECKER_REMOVED);
    for (enum checker_kind kind = EDITS; kind <= REMOVES; kind++) {
        const struct checker_line foreign = about(1, kind, OTHER);
        expect_changes(&foreign, 1, NULL, CHECKER_NOT_YOURS);
    }
    const struct checker_line nowhere = about(9, EDITS, CLIENT);
    expect_changes(&nowhere, 1, NULL, CHECKER_NO_MESSAGE);
}

/* Message 1 was removed, and message 2 has as many kinds of reactions as it can have. */
static void deny(struct checker_line command, enum checker_error reason, enum checker_error error)
{
    struct checker *checker = begin();
    struct checker_line lines[4 + CHECKER_EMOJIS_MAX];
    for (uint64_t n = 1; n <= 4 + CHECKER_EMOJIS_MAX; n++) {
        struct checker_line *one = &lines[n - 1];
        *one = n <= 3 ? line(n, 100 + n) : about(2, REACTS, CLIENT);
        if (n == 4) *one = about(1, REMOVES, CLIENT);
        if (n > 4) one->emoji = (unsigned)n - 5;
        if (n > 4) lines[1].state += checker_reaction(one->emoji, CLIENT);
        if (n <= 3) one->client = CLIENT;
        one->number = n;
        one->id = 100 + n;
        if (n > 3) checker_sent(checker, one->id, CLIENT, n);
    }
    lines[0].state = checker_removed;
    checker_final(checker, 0, lines, 4 + CHECKER_EMOJIS_MAX);
    checker_denied(checker, reason, &command);
    expect(checker, error);
}

static void refusals_have_a_reason(void **state)
{
    struct checker_line other = about(2, REACTS, OTHER);
    other.emoji = CHECKER_EMOJIS_MAX;
    deny(about(1, REACTS, OTHER), CHECKER_REMOVED, CHECKER_ERRORS);
    deny(about(3, REACTS, OTHER), CHECKER_REMOVED, CHECKER_WRONG_REFUSAL);
    deny(about(3, EDITS, OTHER), CHECKER_NOT_YOURS, CHECKER_ERRORS);
    deny(about(3, EDITS, CLIENT), CHECKER_NOT_YOURS, CHECKER_WRONG_REFUSAL);
    deny(other, CHECKER_TOO_MANY, CHECKER_ERRORS);
    deny(about(2, REACTS, OTHER), CHECKER_TOO_MANY, CHECKER_WRONG_REFUSAL);
    deny(about(99, EDITS, CLIENT), CHECKER_NO_MESSAGE, CHECKER_ERRORS);
    deny(about(3, EDITS, CLIENT), CHECKER_NO_MESSAGE, CHECKER_WRONG_REFUSAL);
}

/* ---- accounts: 4 enables them, 5 is an invitation for one, and OTHER joins in 6 ---- */

enum { OPERATOR = 9, THIRD = 3 };

static struct checker_line by(unsigned client, enum checker_kind kind, unsigned account)
{
    return (struct checker_line){.kind = kind, .client = client, .account = account, .link = 5};
}

/* The node's accounts are those after line 6. */
static void expect_accounts(struct checker_line first, struct checker_line second,
                            enum checker_error error)
{
    struct checker_line lines[] = {by(OPERATOR, ENABLES, OPERATOR), by(OPERATOR, INVITES, OPERATOR),
                                   by(OTHER, JOINS, OTHER), first, second};
    lines[0].state = checker_person(true, false, true);
    lines[1].uses = 1;
    lines[1].state = checker_invitation(0);
    lines[2].state = checker_person(true, false, false);
    expect_changes(lines, 5, NULL, error);
}

static void accounts_against_the_rules(void **state)
{
    struct checker_line says = by(OTHER, SAYS, 0), deactivates = by(OPERATOR, DEACTIVATES, OTHER);
    expect_accounts(says, says, CHECKER_ERRORS);
    expect_accounts(deactivates, says, CHECKER_DEACTIVATED);
    expect_accounts(by(OPERATOR, ERASES, OTHER), says, CHECKER_DEACTIVATED);
    expect_accounts(says, deactivates, CHECKER_WRONG_ACCOUNT);
    expect_accounts(says, by(THIRD, JOINS, THIRD), CHECKER_LINK_OVERUSED);
    expect_accounts(says, by(THIRD, SAYS, 0), CHECKER_FORBIDDEN);
    expect_accounts(says, by(OTHER, SETS_ROLE, OTHER), CHECKER_FORBIDDEN);
    expect_accounts(says, by(OTHER, SETS_NAME, OPERATOR), CHECKER_FORBIDDEN);
    expect_accounts(says, by(OTHER, SIGNS_IN, OTHER), CHECKER_FORBIDDEN);
}

/* ---- rooms: CLIENT creates a private one in 4, adds OTHER in 5, and removes OTHER in 6 ---- */

static struct checker_line inside(unsigned client, enum checker_kind kind, uint64_t people)
{
    return (struct checker_line){
        .room = FIRST_PRIVATE, .kind = kind, .client = client, .people = people};
}

static void expect_rooms(struct checker_line last, enum checker_error error)
{
    const struct checker_line lines[] = {inside(CLIENT, CREATES, 0),
                                         inside(CLIENT, ADDS_MEMBERS, checker_bit(OTHER)),
                                         inside(CLIENT, REMOVES_MEMBER, checker_bit(OTHER)), last};
    expect_changes(lines, 4, NULL, error);
}

static void only_members_write_and_read(void **state)
{
    expect_rooms(inside(CLIENT, SAYS, 0), CHECKER_ERRORS);
    expect_rooms(inside(OTHER, SAYS, 0), CHECKER_OUTSIDER);
    expect_rooms(inside(OTHER, CREATES, 0), CHECKER_OUTSIDER);
    expect_rooms(inside(OTHER, ADDS_MEMBERS, checker_bit(OTHER)), CHECKER_OUTSIDER);
    struct checker *checker = begin();
    all_have(checker, 3);
    checker_access(checker, 0, 3,
                   &(struct checker_readers){.of[FIRST_PRIVATE] = checker_bit(OTHER)});
    expect(checker, CHECKER_WRONG_READERS);
}

static void no_recovery(void **state)
{
    struct checker *checker = begin();
    all_have(checker, 3);
    checker_no_recovery(checker, CLIENT, 6000);
    expect(checker, CHECKER_NO_RECOVERY);
}

static void views(void **state)
{
    show(2, 3, 103, CHECKER_ERRORS);
    show(3, 3, 103, CHECKER_VIEW_DUPLICATE);
    show(3, 2, 102, CHECKER_VIEW_REORDER);
    show(1, 3, 103, CHECKER_VIEW_GAP);
    show(3, 4, 104, CHECKER_VIEW_PHANTOM);
    show(2, 3, 102, CHECKER_VIEW_MISMATCH);
    show(1, 2, 102, CHECKER_VIEW_STALLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_history_has_no_error),
        PROMISE("P2", histories_that_differ),
        PROMISE("P1 P3 P4", a_history_with_an_error),
        PROMISE("P5", realtime_order),
        PROMISE("P1 P6", wrong_answers),
        PROMISE("P8 P9", mounts),
        PROMISE("P9", not_your_writes),
        cmocka_unit_test(views),
        PROMISE("P3", texts),
        cmocka_unit_test(changes_follow_the_rules),
        cmocka_unit_test(changes_against_the_rules),
        cmocka_unit_test(refusals_have_a_reason),
        cmocka_unit_test(accounts_against_the_rules),
        cmocka_unit_test(only_members_write_and_read),
        PROMISE("P10", no_recovery),
        cmocka_unit_test(threads_and_pins_that_a_node_lacks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

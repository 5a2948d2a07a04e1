/* The life of each declared property and item (chat/body.h). A new one needs no line here. */
#include <stdio.h>

#include "account_fixture.h"
#include "base/file.h"
#include "chat/accounts/items.h"
#include "declared.h"
#include "store/read_all.h"
#include "store/wipe.h"
#include "store_copies.h"

static enum event_kind kinds[EVENT_KINDS], kind; /* of each test, and of the current one */
static uint64_t random_state;

static unsigned subject(void)
{
    return kind_has(kind, KIND_OF_TEAM) ? OPERATOR : PER;
}

static unsigned author(void)
{
    if (event_kinds[kind].author == BY_OWNER) return subject();
    return event_kinds[kind].author == BY_ADMIN && subject() == PER ? KARI : OPERATOR;
}

static void set(struct fixture *fixture, struct buf *body)
{
    /* A list of sections names the one that it replaces. */
    const struct account *account = account_of_person(&fixture->chat, subject());
    declared_add_body(body, kind, kind == EVENT_SECTIONS_SET ? account->sections_number : 1,
                      &random_state);
    must_act(fixture, author(), kind, subject(), body_of("%.*s", (int)body->len, body->at));
    assert_true(
        declared_is_kept(account_of_person(&fixture->chat, subject()), kind, buf_slice(body)));
}

static void check_senders(struct fixture *fixture, struct slice body)
{
    const char *text = body_of("%.*s", (int)body.len, body.at);
    assert_int_equal(act(fixture, OLA, kind, subject(), text), CHAT_FORBIDDEN);
    /* An administrator chooses a login while adding the person. Until format 5, only the node that
     * takes a command tells the operator from an administrator. */
    bool is_unchecked =
        event_kinds[kind].author == BY_OPERATOR && event_kinds[kind].format < FORMAT_PROPERTIES;
    if (kind == EVENT_LOGIN_SET || is_unchecked) return;
    bool may = event_kinds[kind].author == BY_ADMIN || kind_has(kind, KIND_FOR_OTHERS);
    assert_int_equal(act(fixture, KARI, kind, subject(), text),
                     may ? CHAT_ACCEPTED : CHAT_FORBIDDEN);
}

/* Searches the store's file for each text of the body. */
static void check_disk(const struct fixture *fixture, struct slice body, bool is_there)
{
    struct account_body values;
    LOCAL_BUF(file, SIZE_MAX / 2);
    assert_int_equal(file_load(fixture->file, &file, NULL), 0);
    assert_true(account_body_read(&values, kind, body));
    FOR_FIELDS(field, event_kinds[kind].body) {
        if (field->type != BODY_LINE || field->most < 8) continue; /* might be there by chance */
        size_t place = slice_search(buf_slice(&file), member_slice(&values, field->value));
        assert_int_equal(place < file.len, is_there);
    }
}

static void wipe_all(struct fixture *fixture)
{
    struct wipe wipe = {.removed = 0};
    int rv;
    assert_true(wipe_is_needed(fixture->store));
    while ((rv = wipe_step(&wipe, fixture->store, NULL)) == ERR_BUSY) {}
    assert_int_equal(rv, 0);
}

static void a_property_lasts_as_long_as_its_account(void **state)
{
    struct fixture *fixture = *state;
    LOCAL_BUF(first, ACCOUNT_BODY_MAX);
    LOCAL_BUF(second, ACCOUNT_BODY_MAX);
    begin_team(fixture);
    team_format = DATA_FORMAT_NEWEST;
    must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, PER, "member");
    set(fixture, &first);
    check_senders(fixture, buf_slice(&first));
    check_all_copies(fixture);
    if (event_kinds[kind].body->may_be_empty) {
        must_act(fixture, author(), kind, subject(), "");
        assert_true(
            declared_is_kept(account_of_person(&fixture->chat, subject()), kind, slice_of("")));
        check_all_copies(fixture);
    }
    set(fixture, &second);
    store_the_rest(fixture);
    if (event_kinds[kind].body->is_wiped) {
        wipe_all(fixture);
        check_disk(fixture, buf_slice(&first), false);
    }
    check_all_copies(fixture);
    check_disk(fixture, buf_slice(&second), true);
    if (subject() == OPERATOR || !kind_has(kind, KIND_ERASABLE)) return;

    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, PER, "");
    assert_true(declared_is_kept(account_of_person(&fixture->chat, PER), kind, slice_of("")));
    store_the_rest(fixture);
    wipe_all(fixture);
    check_disk(fixture, buf_slice(&first), false);
    check_disk(fixture, buf_slice(&second), false);
    check_all_copies(fixture);
}

static enum chat_rejection add_item(struct fixture *fixture, unsigned by, const char *name)
{
    team_has_file = true;
    return act(fixture, by, kind, OPERATOR, name);
}

static const struct item *item_named(const struct fixture *fixture, const char *name)
{
    return items_find(items_of(fixture->chat.accounts, kind), slice_from(name));
}

static void check_item_senders(struct fixture *fixture)
{
    const struct item_rules *rules = event_kinds[kind].body->item;
    must_act(fixture, OPERATOR, EVENT_GUEST_CREATED, LISA, "guest");
    assert_int_equal(add_item(fixture, LISA, "theirs"), CHAT_NOT_FOR_GUESTS);
    assert_int_equal(add_item(fixture, OLA, "ours"), CHAT_ACCEPTED);
    uint64_t number = item_named(fixture, "ours")->number;
    assert_int_equal(add_item(fixture, OLA, "ours"), rules->taken);
    assert_int_equal(add_item(fixture, OPERATOR, "ours"), rules->taken);
    assert_int_equal(act(fixture, PER, kind, OPERATOR, "ours"), rules->not_yours);
    assert_int_equal(act(fixture, LISA, kind, OPERATOR, "ours"), CHAT_NOT_FOR_GUESTS);
    assert_int_equal(act(fixture, OLA, kind, OLA, "ours"), CHAT_FORBIDDEN);
    assert_int_equal(item_named(fixture, "ours")->number, number);
    must_act(fixture, OLA, kind, OPERATOR, "ours");
    assert_int_equal(act(fixture, OLA, kind, OPERATOR, "ours"), rules->missing);
}

static void an_item_lasts_until_it_is_removed(void **state)
{
    static const char *const names[] = {"ab", "c", "a", "b"};
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = DATA_FORMAT_NEWEST;
    must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, PER, "member");
    check_item_senders(fixture);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(add_item(fixture, PER, names[i]), CHAT_ACCEPTED);
    check_all_copies(fixture);

    must_act(fixture, KARI, kind, OPERATOR, "ab");
    assert_int_equal(add_item(fixture, OLA, "ours"), CHAT_ACCEPTED);
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, PER, "");
    must_act(fixture, KARI, EVENT_TEAM_NAMED, OPERATOR, "Leaf");
    struct items items = items_of(fixture->chat.accounts, kind);
    assert_int_equal(items.count, 4);
    for (size_t i = 0; i < items.count; i++)
        assert_string_equal(items.at[i].name, ((const char *[]){"a", "b", "c", "ours"})[i]);
    check_all_copies(fixture);
}

static void check_form(const char *type, const struct body *form, bool is_property)
{
    FOR_FIELDS(field, form) {
        if (field->kept.size != 0 && !is_property)
            fail_msg("%s keeps a field, so it must keep all, and name NEWEST", type);
        if (body_field_is_number(field) && field->most > UINT32_MAX &&
            (field->value.size == 4 || field->kept.size == 4))
            fail_msg("a number of %s does not fit its member", type);
        for (const struct body_field *earlier = form->fields; earlier != field; earlier++)
            if (earlier->value.offset == field->value.offset)
                fail_msg("two fields of %s share a member of struct account_body", type);
    }
}

static void each_declaration_is_complete(void **state)
{
    (void)state;
    for (kind = 0; kind < EVENT_KINDS; kind++) {
        const struct body *form = event_kinds[kind].body;
        if (is_account_kind(kind) != (form->fields != NULL))
            fail_msg("%s needs FIELDS if it is about an account, else CHECKED",
                     event_kinds[kind].type.at);
        for (; form != NULL && form->fields != NULL; form = form->other)
            check_form(event_kinds[kind].type.at, form, is_property_kind(kind));
    }
}

static void take_member(bool *is_taken, struct struct_member member)
{
    if (member.size == 0) return;
    if (is_taken[member.offset])
        fail_msg("%s needs its own members of struct account", event_kinds[kind].type.at);
    is_taken[member.offset] = true;
}

static void no_two_kinds_share_a_member(void **state)
{
    bool is_taken[sizeof(struct account)] = {false};
    (void)state;
    for (kind = 0; kind < EVENT_KINDS; kind++) {
        /* An identity replaces a password, and a changed login the first one. */
        if (!is_account_kind(kind) || kind == EVENT_IDENTITY_LINKED || kind == EVENT_LOGIN_CHANGED)
            continue;
        take_member(is_taken, event_kinds[kind].body->newest);
        FOR_FIELDS(field, event_kinds[kind].body) {
            take_member(is_taken, field->kept);
        }
    }
}

static int set_up(void **state)
{
    random_state = kind = *(enum event_kind *)*state;
    return store_setup(state);
}

int main(void)
{
    struct CMUnitTest tests[EVENT_KINDS] = {cmocka_unit_test(each_declaration_is_complete),
                                            cmocka_unit_test(no_two_kinds_share_a_member)};
    size_t count = 2;
    for (enum event_kind one = 0; one < EVENT_KINDS; one++) {
        if (!is_property_kind(one) && !is_item_kind(one)) continue;
        kinds[one] = one;
        tests[count++] =
            (struct CMUnitTest){event_kinds[one].type.at,
                                is_item_kind(one) ? an_item_lasts_until_it_is_removed
                                                  : a_property_lasts_as_long_as_its_account,
                                set_up, store_teardown, &kinds[one]};
    }
    return _cmocka_run_group_tests("properties", tests, count, NULL, NULL);
}

/* A room's switches: how they are kept, who may post announcements, and whom a group reaches. */
#include "account_fixture.h"
#include "base/little_endian.h"
#include "chat/markup/groups.h"
#include "chat/markup/people.h"
#include "chat/rooms/all_rooms.h"
#include "chat/rooms/room_rules.h"

#define ONLY(person) people_body(1u << (person))

enum { BOT = LISA + 1, ID = sizeof(struct sender_id) };

static void add_group(struct fixture *fixture, const char *name, unsigned creator)
{
    must_act_in(fixture, name, creator, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, name, creator, EVENT_ROOM_GROUP_SET, "yes");
}

/* KARI is the administrator. OLA has created the group "design", and added PER. */
static struct fixture *begin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = fixture->chat.format = FORMAT_GROUPS;
    add_person(fixture, PER, "member", "per");
    add_person(fixture, LISA, "member", "lisa");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    add_group(fixture, "design", OLA);
    must_act_in(fixture, "design", OLA, EVENT_MEMBERS_ADDED, ONLY(PER));
    return fixture;
}

static void each_switch_has_its_own_bit_and_needs_a_manager(void **state)
{
    struct fixture *fixture = begin(state);
    unsigned used = 0;
    team_format = fixture->chat.format = DATA_FORMAT_NEWEST;
    must_act_in(fixture, "cake", OLA, EVENT_ROOM_CREATED, "");
    for (const struct room_switch *one = room_switches; one->name != NULL; one++) {
        assert_int_equal(used & one->bit, 0);
        used |= one->bit;
        assert_int_equal(chat_rejection_status(act_in(fixture, "cake", PER, one->kind, "yes")),
                         403);
        for (int is_on = 1; is_on >= 0; is_on--) {
            must_act_in(fixture, "cake", KARI, one->kind, is_on ? "yes" : "no");
            const struct room_card *card = catalog_find(fixture->chat.catalog, slice_of("cake"));
            struct room_state own = card->state;
            assert_true(own.is_archived || !own.is_binned);
            own.is_archived &= !own.is_binned; /* the bin also archives */
            assert_int_equal(room_state_switches(&own), is_on ? one->bit : 0);
            assert_false(card->state.lacks_creation);
        }
    }
}

static void every_node_refuses_the_posts_of_others(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, "design", OLA, EVENT_ROOM_ANNOUNCEMENT_SET, "yes");
    for (unsigned person = KARI; person <= LISA; person++) {
        enum chat_rejection expected = person <= OLA ? CHAT_ACCEPTED : CHAT_ANNOUNCEMENT_ONLY;
        assert_int_equal(act_in(fixture, "design", person, EVENT_MESSAGE_SENT, "hi"), expected);
        assert_int_equal(act_in(fixture, "design", person, EVENT_ROOM_DESCRIBED, "hi"), expected);
        assert_int_equal(act_in(fixture, "design", person, EVENT_MEMBERS_ADDED, ONLY(BOT)),
                         expected);
    }
    must_act_in(fixture, "design", PER, EVENT_MEMBERS_ADDED, ONLY(LISA));

    struct command reply = {.room = slice_of("design"),
                            .sender_id = id_of_person(PER),
                            .text = slice_of("hi"),
                            .thread = must_act_in(fixture, "design", OLA, EVENT_MESSAGE_SENT, "hi"),
                            .at_ms = team_ms,
                            .format = team_format};
    reply.id = id_of(fixture->count + 1);
    reply.unseen_up_to = fixture->count;
    assert_int_equal(chat_judge(&fixture->chat, &reply), CHAT_ACCEPTED);
    reply.is_broadcast = true;
    assert_int_equal(chat_judge(&fixture->chat, &reply), CHAT_ANNOUNCEMENT_ONLY);
}

static bool find(struct buf *list, const struct fixture *fixture, struct slice text)
{
    struct command command = {.room = slice_of("tea"), .text = text};
    buf_reset(list);
    return CHAT_ACCEPTED ==
           mentions_find(list, &command, fixture->chat.accounts,
                         &(struct mention_context){.catalog = fixture->chat.catalog},
                         (struct wording){.number = 0});
}

static void assert_reaches(const struct fixture *fixture, const char *text, unsigned expected)
{
    LOCAL_BUF(list, MENTION_LIST_MAX);
    unsigned reached = 0;
    assert_true(find(&list, fixture, slice_from(text)));
    for (unsigned person = KARI; person <= BOT; person++) {
        struct sender_id id = id_of_person(person);
        struct slice rest = buf_slice(&list);
        for (struct mention one; mentions_next(&rest, &one);)
            for (size_t at = 0; at < one.ids.len; at += ID)
                if (memcmp(one.ids.at + at, &id, ID) == 0) reached |= 1u << person;
    }
    if (reached != expected) fail_msg("'%s' reaches %#x, not %#x", text, reached, expected);
}

static void a_group_is_found_by_any_of_its_whole_names(void **state)
{
    struct fixture *fixture = begin(state);
    const unsigned design = 1u << OLA | 1u << PER;
    add_group(fixture, "design-ops", LISA);
    add_group(fixture, "営業", LISA);
    add_group(fixture, "a-name-that-is-longer-than-the-name-of-any-person", LISA);
    add_group(fixture, "all", LISA);
    must_act_in(fixture, "design", OLA, EVENT_ROOM_RENAMED, "art");
    assert_reaches(fixture, "*@Design*, hello", design);
    assert_reaches(fixture, "@art's turn", design);
    assert_reaches(fixture, "@design ops", design);
    assert_reaches(fixture, "@design-ops.", 1u << LISA);
    assert_reaches(fixture, "@art @design-ops @kari", design | 1u << LISA | 1u << KARI);
    assert_reaches(fixture, "＠営業の皆さん", 1u << LISA);
    assert_reaches(fixture, "@a-name-that-is-longer-than-the-name-of-any-person", 1u << LISA);
    assert_reaches(fixture, "@designer @design-x `@design` me@design.org #design @tea @all", 0);
}

static void any_blank_ends_the_name_of_a_group(void **state)
{
    struct fixture *fixture = begin(state);
    add_group(fixture, "design-ops", LISA);
    add_group(fixture, "kari-ops", LISA);
    assert_reaches(fixture, "@design\u00a0ops @design\u3000ops", 1u << OLA | 1u << PER);
    assert_reaches(fixture, "@kari\u00a0ops", 1u << KARI);
    assert_reaches(fixture, "@\u3000design", 0);
}

static void an_edit_reaches_a_group_with_a_longer_name(void **state)
{
    struct fixture *fixture = begin(state);
    struct command edit = {.room = slice_of("tea"), .text = slice_of("@営業部")};
    struct wording old = {.text = slice_of("@営業")};
    LOCAL_BUF(list, MENTION_LIST_MAX);
    LOCAL_BUF(edited, MENTION_LIST_MAX);
    add_group(fixture, "営業", PER);
    add_group(fixture, "営業部", LISA);
    assert_true(find(&list, fixture, old.text));
    old.mentions = buf_slice(&list);
    assert_true(CHAT_ACCEPTED ==
                mentions_find(&edited, &edit, fixture->chat.accounts,
                              &(struct mention_context){.catalog = fixture->chat.catalog}, old));
    assert_true(find(&list, fixture, edit.text));
    assert_true(slice_equal(buf_slice(&edited), buf_slice(&list)));
}

static void a_group_has_only_active_people_and_yields_to_a_name(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, "design", OLA, EVENT_MEMBERS_ADDED, ONLY(BOT));
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, PER, "");
    assert_reaches(fixture, "@design", 1u << OLA);
    must_act_in(fixture, "design", OLA, EVENT_ROOM_ARCHIVED, "yes");
    assert_reaches(fixture, "@design", 0);
    must_act_in(fixture, "design", OLA, EVENT_ROOM_ARCHIVED, "no");
    assert_false(group_name_is_taken(fixture->chat.accounts, NULL, slice_of("design")));
    must_act(fixture, LISA, EVENT_NAME_SET, LISA, "Design Berg");
    assert_reaches(fixture, "@design", 1u << LISA);
    assert_true(group_name_is_taken(fixture->chat.accounts, NULL, slice_of("design")));
}

static void too_many_members_are_refused_and_a_repeat_is_free(void **state)
{
    struct fixture *fixture = begin(state);
    LOCAL_BUF(list, MENTION_LIST_MAX);
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    add_group(fixture, "ops", LISA);
    for (size_t i = 2; i < GROUPED_MAX; i++) {
        struct shared *bytes = account_new((struct account_space){.memberships = 1});
        struct account *account = (void *)bytes->bytes;
        little_store((char *)account->id.bytes + 8, i, 8);
        account->role = ROLE_MEMBER;
        account->is_active = true;
        account->memberships_count = 1;
        account->memberships[0] = (struct membership){.room = room_id_of(slice_of("design"))};
        accounts_put(&fixture->chat.accounts, bytes);
    }
    for (size_t i = 0; i <= GROUPS_MAX; i++)
        buf_add(&text, slice_of("@design "));
    assert_true(find(&list, fixture, buf_slice(&text)));
    assert_int_equal(list.len, (GROUPS_MAX + 1) * MENTION_HEAD + GROUPED_MAX * ID);
    assert_false(find(&list, fixture, slice_of("@design @ops")));
}

static void format_4_has_no_groups(void **state)
{
    struct fixture *fixture = begin(state);
    LOCAL_BUF(list, MENTION_LIST_MAX);
    struct event event, decoded;
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "@design");
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[fixture->count - 1]), NULL),
                     0);
    assert_true(find(&list, fixture, event.body));
    event.mentions = buf_slice(&list);
    struct command command = {.text = event.body, .mentions = event.mentions};
    assert_int_equal(command_format(&command), FORMAT_GROUPS);
    for (event.version = FORMAT_MENTIONS; event.version <= FORMAT_GROUPS; event.version++) {
        struct shared *bytes = event_encode(&event);
        assert_int_equal(event_decode(&decoded, shared_slice(bytes), NULL) == 0,
                         event.version == FORMAT_GROUPS);
        shared_unref(bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(each_switch_has_its_own_bit_and_needs_a_manager),
        STORE_TEST(every_node_refuses_the_posts_of_others),
        STORE_TEST(a_group_is_found_by_any_of_its_whole_names),
        STORE_TEST(any_blank_ends_the_name_of_a_group),
        STORE_TEST(an_edit_reaches_a_group_with_a_longer_name),
        STORE_TEST(a_group_has_only_active_people_and_yields_to_a_name),
        STORE_TEST(too_many_members_are_refused_and_a_repeat_is_free),
        STORE_TEST(format_4_has_no_groups),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Compares the cached counts in the table of accounts with a scan of all accounts. */
#include "account_fixture.h"
#include "chat/accounts/all_accounts.h"
#include "chat/accounts/lookalike_counts.h"
#include "chat/markup/groups.h"
#include "store_copies.h"

enum { PEOPLE = 14, BOT = PEOPLE, STEPS = 600, SEEDS = 8 };

static const char *const rooms[] = {"tea", "cake"};
/* Some look alike, and some look like a login. */
static const char *const names[] = {"Kari Li", "KARl LI", "Anna", "\u0410nna", "Bob", "B0b",
                                    "Eva",     "Ola",     "Ida",  "Per",       "Zed", "Alarm"};
static const char *const logins[] = {"anna", "bob", "eva", "lda", "per", "zed", "liv", "tor"};

static uint64_t seed;

static unsigned below(size_t count)
{
    seed = seed * 48271 % 0x7fffffff;
    return (unsigned)(seed % count);
}

#define ONE_OF(texts) (texts)[below(sizeof(texts) / sizeof *(texts))]

/* Knows only the letters of the names above. */
static void add_look(struct buf *out, struct slice name)
{
    for (size_t i = 0; i < name.len; i++) {
        char letter = name.at[i];
        if (letter == '\xd0') continue; /* the first byte of the Cyrillic A */
        if (letter == '\x90') letter = 'a';
        if (letter >= 'A' && letter <= 'Z') letter = (char)(letter - 'A' + 'a');
        if (letter == 'i') letter = 'l';
        if (letter == '0') letter = 'o';
        buf_add_char(out, letter);
    }
}

static bool look_alike(struct slice one, struct slice other)
{
    LOCAL_BUF(first, NAME_MAX_BYTES);
    LOCAL_BUF(second, NAME_MAX_BYTES);
    add_look(&first, one);
    add_look(&second, other);
    return slice_equal(buf_slice(&first), buf_slice(&second));
}

static bool has_names(const struct account *account)
{
    return account->login[0] != '\0' && (account_is_person(account) || account->is_active);
}

static bool scan_for_twin(const struct accounts *accounts, const struct account *own)
{
    if (!has_names(own)) return false;
    if (account_is_guest(own)) return true;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *other = accounts_at(accounts, i);
        if (other == own || !has_names(other) || account_is_guest(other)) continue;
        if (look_alike(account_name(own), account_name(other)) ||
            look_alike(account_name(own), slice_from(other->login)))
            return true;
    }
    return false;
}

/* Returns the number of twins who are not guests. */
static size_t check_table(const struct accounts *accounts)
{
    size_t twins = 0;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        bool has_twin = scan_for_twin(accounts, account);
        assert_int_equal(accounts_has_twin(accounts, &account->id), has_twin);
        twins += has_twin && !account_is_guest(account);
    }
    for (size_t i = 0; i < sizeof rooms / sizeof *rooms; i++) {
        struct room_card card = {.id = room_id_of(slice_from(rooms[i]))};
        LOCAL_BUF(ids, (PEOPLE + 1) * sizeof(struct sender_id));
        group_add_members(&ids, accounts, &card);
        assert_int_equal(accounts_count_people(accounts, &card.id),
                         ids.len / sizeof(struct sender_id));
    }
    return twins;
}

/* The rules reject many of these. */
static void try_a_change(struct fixture *fixture)
{
    unsigned person = OLA + below(PEOPLE - OLA), anybody = below(5) == 0 ? BOT : person;
    const char *room = ONE_OF(rooms);
    switch (below(16)) {
    case 0:
    case 1: act(fixture, KARI, EVENT_ACCOUNT_CREATED, person, "member"); break;
    case 2: act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm"); break;
    case 3:
    case 4: act(fixture, OPERATOR, EVENT_LOGIN_SET, person, ONE_OF(logins)); break;
    case 5: act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, anybody, ""); break;
    case 6: act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, person, ""); break;
    case 7: act(fixture, KARI, EVENT_GUEST_ROLE_SET, person, "guest"); break;
    case 8: act(fixture, KARI, EVENT_ROLE_SET, person, "member"); break;
    case 9:
    case 10: act_in(fixture, room, KARI, EVENT_MEMBERS_ADDED, people_body(1u << anybody)); break;
    case 11: act_in(fixture, room, KARI, EVENT_MEMBER_REMOVED, people_body(1u << anybody)); break;
    case 12:
        if (below(3) == 0) act(fixture, KARI, EVENT_ACCOUNT_ERASED, person, "");
        break;
    default: act(fixture, person, EVENT_NAME_SET, person, ONE_OF(names));
    }
}

static void check_loaded(struct fixture *fixture)
{
    struct chat loaded;
    store_the_rest(fixture);
    chat_init(&loaded, &fixture->chat.limits);
    assert_int_equal(event_store_restore(fixture->store, &loaded, NULL), 0);
    assert_int_equal(check_table(loaded.accounts), check_table(fixture->chat.accounts));
    chat_close(&loaded);
}

static void twins_and_sizes_follow_random_histories(void **state)
{
    size_t twins = 0, guests = 0, bots = 0;
    struct room_id tea = room_id_of(slice_of("tea"));
    (void)state;
    for (unsigned run = 1; run <= SEEDS; run++) {
        struct fixture *fixture;
        assert_int_equal(store_setup((void **)&fixture), 0);
        seed = run;
        begin_team(fixture);
        team_format = DATA_FORMAT_NEWEST;
        must_act_in(fixture, "cake", KARI, EVENT_ROOM_CREATED, "");
        for (unsigned step = 0; step < STEPS; step++) {
            /* Another thread may still have the table from before the change. */
            struct accounts *held = below(2) == 0 ? accounts_ref(fixture->chat.accounts) : NULL;
            try_a_change(fixture);
            const struct accounts *now = fixture->chat.accounts;
            check_table(held);
            accounts_unref(held);
            twins += check_table(now);
            guests += accounts_count_guests(now, &tea);
            bots += accounts_count_members(now, &tea) - accounts_count_people(now, &tea);
        }
        check_loaded(fixture);
        store_teardown((void **)&fixture);
    }
    assert_true(twins > 0 && guests > 0 && bots > 0);
}

static void counts_survive_growth_and_churn(void **state)
{
    enum { LOOKS = 3000 };
    static uint32_t expected[LOOKS + 1];
    struct shared *counts = NULL;
    (void)state;
    seed = 1;
    for (unsigned step = 0; step < 20 * LOOKS; step++) {
        unsigned look = 1 + below(LOOKS);
        bool removes = expected[look] > 0 && below(3) > 0;
        (removes ? lookalike_counts_remove : lookalike_counts_add)(&counts, look);
        expected[look] = removes ? expected[look] - 1 : expected[look] + 1;
    }
    for (unsigned look = 0; look <= LOOKS; look++)
        assert_int_equal(lookalike_counts_get(counts, look), expected[look]);
    shared_unref(counts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(twins_and_sizes_follow_random_histories),
        cmocka_unit_test(counts_survive_growth_and_churn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

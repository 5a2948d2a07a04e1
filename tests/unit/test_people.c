/* Mentions with accounts: whom a name reaches, texts without a list, and the limits of a list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/little_endian.h"
#include "base/mem.h"
#include "chat/accounts/all_accounts.h"
#include "chat/markup/people.h"
#include "pages/message/markup.h"

enum { NAMED_AT = 10 }; /* the number of the event that gave everybody their login and name */

static struct sender_id numbered(size_t number)
{
    struct sender_id id = {{0}};
    little_store((char *)id.bytes, number, 8);
    return id;
}

/* Adds a member of the room "tea". */
static void put(struct accounts **accounts, size_t number, const char *login, const char *name)
{
    struct shared *bytes = account_new((struct account_space){.memberships = 1});
    struct account *account = (void *)bytes->bytes;
    account->id = numbered(number);
    account->role = number == 0 ? ROLE_OPERATOR : ROLE_MEMBER;
    account->is_active = true;
    account->login_number = account->name_number = NAMED_AT;
    snprintf(account->login, sizeof account->login, "%s", login);
    snprintf(account->name, sizeof account->name, "%s", name);
    account->memberships_count = 1;
    account->memberships[0] = (struct membership){.flags = 0};
    account->memberships[0].room = room_id_of(slice_of("tea"));
    accounts_put(accounts, bytes);
}

static void an_old_text_shows_only_mentions_that_reach_somebody(void **state)
{
    (void)state;
    static const struct {
        const char *text, *shown;
        uint64_t number;
        bool is_mention;
    } examples[] = {{"@jm!", "@Jürgen Müller!", NAMED_AT + 1, true},
                    {"@jm!", "@jm!", NAMED_AT - 1, false},
                    {"＠jürgen müller!", "@Jürgen Müller!", NAMED_AT + 1, true},
                    {"@Jürgen!", "@Jürgen!", NAMED_AT + 1, false},
                    {"@here", "@here", NAMED_AT + 1, true}};
    struct accounts *accounts = NULL;
    put(&accounts, 0, "", "");
    put(&accounts, 1, "jm", "Jürgen Müller");
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct wording old = {.text = slice_from(examples[i].text), .number = examples[i].number};
        LOCAL_BUF(out, MARKUP_MAX);
        markup_preview(&out, &old, accounts);
        assert_true(slice_is(buf_slice(&out), examples[i].shown));
        buf_reset(&out);
        markup_html_within(&out, &old, accounts, NULL, MARKUP_MAX);
        assert_int_equal(slice_starts(buf_slice(&out), slice_of("<span")), examples[i].is_mention);
    }
    accounts_unref(accounts);
}

static void an_old_text_means_the_login_of_its_time(void **state)
{
    (void)state;
    enum { CHANGED_AT = 20 };
    static const struct {
        const char *text, *shown;
        uint64_t number;
    } examples[] = {{"@maja!", "@maja!", NAMED_AT - 1},
                    {"@maja!", "@Max Berg!", NAMED_AT + 1},
                    {"@mb!", "@mb!", NAMED_AT + 1},
                    {"@mb!", "@Max Berg!", CHANGED_AT + 1}};
    struct accounts *accounts = NULL;
    struct shared *bytes = account_new((struct account_space){0});
    *(struct account *)(void *)bytes->bytes = (struct account){.id = numbered(1),
                                                               .is_active = true,
                                                               .name = "Max Berg",
                                                               .login = "mb",
                                                               .login_number = CHANGED_AT,
                                                               .former_login = "maja",
                                                               .former_login_since = NAMED_AT};
    put(&accounts, 0, "", "");
    accounts_put(&accounts, bytes);
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct wording old = {.text = slice_from(examples[i].text), .number = examples[i].number};
        LOCAL_BUF(out, MARKUP_MAX);
        markup_preview(&out, &old, accounts);
        assert_true(slice_is(buf_slice(&out), examples[i].shown));
    }
    accounts_unref(accounts);
}

static struct accounts *make_team(void)
{
    static const char *const people[][2] = {{"", ""},
                                            {"mori", "森 健"},
                                            {"morita", "森田一郎"},
                                            {"sakura", "森さくら"},
                                            {"tanaka", "田中 太郎"},
                                            {"maru", "田中丸花子"},
                                            {"ton", "ต้น รักดี"},
                                            {"som", "สมชาย ใจดี"},
                                            {"abd", "عبد الله حسن"},
                                            {"ahmad", "أحمد"},
                                            {"kim", "김 철수"},
                                            {"al", "Алёна"},
                                            {"ik", "Işık Kaya"},
                                            {"ram", "राम"},
                                            {"gai", "ガイ"},
                                            {"r1", "René"},
                                            {"r2", "Renè"},
                                            {"jl", "Jose Lopez"},
                                            {"jg", "José García"},
                                            {"ana", "Anita"},
                                            {"ams", "Ana Maria Silva"},
                                            {"e1", "Eva"},
                                            {"e2", "Eva Lena Berg"}};
    struct accounts *accounts = NULL;
    for (size_t i = 0; i < sizeof people / sizeof *people; i++)
        put(&accounts, i, people[i][0], people[i][1]);
    return accounts;
}

/* The login of the person whom a new text mentions first, or "all", "here" or "". */
static const char *reached(const struct accounts *accounts, const char *text, struct wording edited)
{
    struct command command = {.room = slice_of("tea"), .text = slice_from(text)};
    struct mention one;
    LOCAL_BUF(list, MENTION_LIST_MAX);
    mentions_find(&list, &command, accounts, NULL, edited);
    struct slice rest = buf_slice(&list);
    if (!mentions_next(&rest, &one) || one.kind == MENTION_NOBODY) return "";
    if (one.kind != MENTION_PERSON) return one.kind == MENTION_ALL ? "all" : "here";
    return accounts_find(accounts, (const void *)one.ids.at)->login;
}

static void a_name_reaches_the_right_person_or_nobody(void **state)
{
    (void)state;
    static const char *const examples[][2] = {/* pieces of words */
                                              {"@森田さん", ""},
                                              {"会議@森ビル", ""},
                                              {"@ต้นข้าว", ""},
                                              {"@สมชายุ", ""},
                                              {"@عبد الرحمن", ""},
                                              {"@김영희", ""},
                                              {"@森さん", "mori"},
                                              {"@森様", "mori"},
                                              {"@森田一郎様", "morita"},
                                              {"@田中部長", "tanaka"},
                                              {"@田中確認して", "tanaka"},
                                              {"@สมชายครับ", "som"},
                                              {"@ต้นครับ", "ton"},
                                              {"@عبد الله", "abd"},
                                              /* beginnings of other names */
                                              {"@田中丸さん", ""},
                                              {"@Eva Lena", ""},
                                              {"@Eva look", "e1"},
                                              {"@ana Maria", "ana"},
                                              /* after a letter */
                                              {"و@ahmad", "ahmad"},
                                              {"ל@ana", "ana"},
                                              {"é@ana", ""},
                                              /* folded */
                                              {"＠ｔａｎａｋａ", "tanaka"},
                                              {"＠ａｌｌ", "all"},
                                              {"＠Ｈｅｒｅ", "here"},
                                              {"@hère", ""},
                                              {"@Алена", "al"},
                                              {"@ışık", "ik"},
                                              {"@احمد", "ahmad"},
                                              {"@ｶﾞｲ", "gai"},
                                              {"@カイ", ""},
                                              {"@रमा", ""},
                                              {"@Rene", ""},
                                              {"@René\u200f", "r1"},
                                              {"@Jose", "jl"},
                                              {"@Jose Garcia", "jg"}};
    struct accounts *accounts = make_team();
    size_t wrong = 0;
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        const char *login = reached(accounts, examples[i][0], (struct wording){.number = 0});
        if (strcmp(login, examples[i][1]) == 0) continue;
        print_error("%s reaches '%s'\n", examples[i][0], login);
        wrong++;
    }
    accounts_unref(accounts);
    assert_int_equal(wrong, 0);
}

static void a_stored_mistake_is_shown_as_typed_and_ends_with_an_edit(void **state)
{
    (void)state;
    struct accounts *accounts = make_team();
    const struct sender_id *id = &accounts_find_login(accounts, slice_of("tanaka"))->id;
    LOCAL_BUF(list, MENTION_LIST_MAX);
    LOCAL_BUF(out, PREVIEW_MAX);
    mentions_add(&list, &(struct mention){1, strlen("田中"), MENTION_PERSON,
                                          slice_make(id, sizeof *id), false});
    struct wording stored = {
        .text = slice_of("@田中丸さん"), .mentions = buf_slice(&list), .number = NAMED_AT + 1};
    markup_preview(&out, &stored, accounts);
    assert_true(slice_equal(buf_slice(&out), stored.text));
    assert_string_equal(reached(accounts, "@田中丸さん!", stored), "");

    stored.number = NAMED_AT - 1; /* somebody who comes later changes no message */
    buf_reset(&out);
    markup_preview(&out, &stored, accounts);
    assert_true(slice_is(buf_slice(&out), "@田中 太郎丸さん"));
    accounts_unref(accounts);
}

static void here_holds_a_large_company_or_is_refused(void **state)
{
    (void)state;
    enum { PEOPLE = 8200, RECOMMENDED = 5000, ID = sizeof(struct sender_id) };
    static const size_t examples[] = {RECOMMENDED, PEOPLE};
    struct accounts *accounts = NULL;
    struct sender_id *active = mem_new_array(PEOPLE, sizeof *active);
    struct command command = {.room = slice_of("tea"), .text = slice_of("@here")};
    for (size_t i = 0; i < PEOPLE; i++) {
        put(&accounts, i + 1, "", "");
        active[i] = numbered(i + 1);
    }
    LOCAL_BUF(found, MENTION_LIST_MAX);
    mentions_find(&found, &command, accounts, NULL, (struct wording){.number = 0});
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        size_t people = examples[i], id_size = MENTION_SHORT_ID;
        LOCAL_BUF(list, MENTION_LIST_MAX);
        command.mentions = buf_slice(&found);
        bool fits = mentions_add_active(&list, &command, accounts, slice_make(active, people * ID));
        assert_int_equal(fits, people == RECOMMENDED);
        if (!fits) continue;
        struct mention one;
        struct slice rest = command.mentions = buf_slice(&list);
        assert_true(mentions_next(&rest, &one));
        assert_int_equal(one.kind, MENTION_HERE);
        assert_int_equal(one.ids.len, people * id_size);
        assert_memory_equal(one.ids.at + one.ids.len - id_size, &active[people - 1], id_size);
        assert_int_equal(command_format(&command), FORMAT_CROWDS);

        struct command forwarded;
        LOCAL_BUF(bytes, BATCH_BYTES_MAX);
        command_encode(&bytes, &command);
        rest = buf_slice(&bytes);
        assert_int_equal(command_decode(&forwarded, &rest, NULL), 0);
        assert_true(slice_equal(forwarded.mentions, command.mentions));
        command.mentions.len = 0;
        assert_int_equal(command_content(&forwarded), command_content(&command));
    }
    mem_free(active);
    accounts_unref(accounts);
}

static void an_edit_keeps_the_people_of_here(void **state)
{
    (void)state;
    struct accounts *accounts = NULL;
    struct sender_id active = numbered(1);
    struct command command = {.room = slice_of("tea"), .text = slice_of("@here, @here")};
    put(&accounts, 1, "jm", "");
    for (size_t people = 0; people <= 1; people++) {
        LOCAL_BUF(before, MENTION_LIST_MAX);
        LOCAL_BUF(after, MENTION_LIST_MAX);
        mentions_resolve(&before, &command, accounts, slice_make(&active, people * sizeof active));
        mentions_find(&after, &command, accounts, NULL,
                      (struct wording){.text = command.text, .mentions = buf_slice(&before)});
        assert_int_equal(mentions_lack_active(buf_slice(&after)), people == 0);
        assert_int_equal(slice_equal(buf_slice(&after), buf_slice(&before)), people == 1);
    }
    accounts_unref(accounts);
}

static void a_list_must_fit_its_text(void **state)
{
    (void)state;
    const struct slice id = slice_of("0123456789abcdef"), text = slice_of("@Jü x");
    const struct mention wrong[] = {{.at = 0, .len = 1},
                                    {.at = 1, .len = 2},
                                    {.at = 5, .len = 2},
                                    {.at = 1, .len = 3, .ids = id},
                                    {.at = 1, .len = 3, .kind = MENTION_PERSON}};
    LOCAL_BUF(list, MENTION_LIST_MAX);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        mentions_add(&list, &wrong[i]);
        assert_false(mentions_are_lawful(buf_slice(&list), EVENT_MESSAGE_SENT, text));
        buf_reset(&list);
    }
    mentions_add(&list, &(struct mention){.at = 1, .len = 3, .kind = MENTION_PERSON, .ids = id});
    assert_true(mentions_are_lawful(buf_slice(&list), EVENT_MESSAGE_EDITED, text));
    assert_false(mentions_are_lawful(buf_slice(&list), EVENT_ROOM_DESCRIBED, text));
    assert_false(mentions_are_lawful(slice_make(list.at, list.len - 1), EVENT_MESSAGE_SENT, text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_text_shows_only_mentions_that_reach_somebody),
        cmocka_unit_test(an_old_text_means_the_login_of_its_time),
        cmocka_unit_test(a_name_reaches_the_right_person_or_nobody),
        cmocka_unit_test(a_stored_mistake_is_shown_as_typed_and_ends_with_an_edit),
        cmocka_unit_test(here_holds_a_large_company_or_is_refused),
        cmocka_unit_test(an_edit_keeps_the_people_of_here),
        cmocka_unit_test(a_list_must_fit_its_text)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "bot_list.h"
#include "chat/accounts/all_accounts.h"

static void make_two(struct buf *list)
{
    struct bot bots[] = {{.name = slice_of("backup"), .created_ms = 1700000000123},
                         {.name = slice_of("alarm")}};
    bot_token_digest(bots[0].token, slice_of("one"));
    bot_token_digest(bots[1].token, slice_of("two"));
    buf_init(list, BOTS_SIZE_MAX);
    bot_list_add(list, bots, 2);
}

static const struct account *find_token(const struct accounts *accounts, const char *token)
{
    uint8_t digest[SHA256_SIZE];
    bot_token_digest(digest, slice_from(token));
    return accounts_find_bot(accounts, digest);
}

static void a_list_names_its_bots_and_their_tokens(void **state)
{
    (void)state;
    struct buf list;
    struct bot bot;
    make_two(&list);
    assert_true(bots_valid(buf_slice(&list)));
    assert_int_equal(bots_count(buf_slice(&list)), 2);
    bot = bots_at(buf_slice(&list), 0);
    assert_true(slice_is(bot.name, "backup") && bot.created_ms == 1700000000123);
    struct accounts *accounts = accounts_of_list(buf_slice(&list));
    assert_string_equal(find_token(accounts, "two")->login, "alarm");
    assert_null(find_token(accounts, "three"));
    assert_null(find_token(NULL, "one"));
    accounts_unref(accounts);
    buf_close(&list);
}

static void a_truncated_changed_or_longer_file_is_rejected(void **state)
{
    (void)state;
    struct buf list;
    make_two(&list);
    for (size_t len = 0; len < list.len; len++)
        assert_false(bots_valid(slice_make(list.at, len)));
    for (size_t bit = 0; bit < 8 * list.len; bit++) {
        list.at[bit / 8] = (char)(list.at[bit / 8] ^ (1 << bit % 8));
        assert_false(bots_valid(buf_slice(&list)));
        list.at[bit / 8] = (char)(list.at[bit / 8] ^ (1 << bit % 8));
    }
    assert_true(bots_valid(buf_slice(&list)));
    buf_add_char(&list, '\0');
    assert_false(bots_valid(buf_slice(&list)));
    buf_close(&list);
}

/* The checksum is valid, but the name is not. */
static void assert_refused(struct buf *list)
{
    little_store(list->at + list->len - 4, crc32c(slice_make(list->at, list->len - 4)), 4);
    assert_false(bots_valid(buf_slice(list)));
    buf_close(list);
}

static void an_invalid_name_is_rejected_even_with_a_valid_checksum(void **state)
{
    (void)state;
    struct buf list;
    make_two(&list);
    list.at[12] = '\0';
    assert_refused(&list);
    make_two(&list);
    list.at[12 + 20] = 'x'; /* after the end of the name */
    assert_refused(&list);
    make_two(&list);
    list.at[12] = '\xff';
    assert_refused(&list);
    make_two(&list);
    list.at[8] = 3;
    assert_refused(&list);
}

static void only_the_program_can_use_its_name(void **state)
{
    (void)state;
    struct buf list, rest;
    struct accounts *bots = NULL;
    struct sender_id bot, other, stranger;
    make_two(&list);
    sender_id_of_bot(&bot, slice_of("backup"));
    sender_id_of_bot(&other, slice_of("alarm"));
    sender_id_of_api(&stranger, slice_of("backup"));
    assert_true(accounts_allow(bots, slice_of("backup"), &stranger)); /* there was never a list */

    bots = accounts_of_list(buf_slice(&list));
    assert_true(accounts_allow(bots, slice_of("backup"), &bot));
    assert_false(accounts_allow(bots, slice_of("backup"), &stranger));
    assert_false(accounts_allow(bots, slice_of("backup"), &other));
    assert_true(accounts_allow(bots, slice_of("Kari"), &stranger));

    buf_init(&rest, BOTS_SIZE_MAX);
    bot_list_add(&rest, &(struct bot){.name = slice_of("alarm")}, 1);
    accounts_unref(bots);
    bots = accounts_of_list(buf_slice(&rest));
    assert_false(accounts_allow(bots, slice_of("backup"), &bot)); /* revoked */
    assert_true(accounts_allow(bots, slice_of("backup"), &stranger));
    accounts_unref(bots);
    buf_close(&rest);
    buf_close(&list);
}

static void a_name_that_looks_like_a_programs_is_taken(void **state)
{
    (void)state;
    static const char *const same[] = {"alarm", "ALARM",  "aIarm", "a1arm",
                                       "аlarm", "ａlarm", "αlαrm", "al\u00adarm"};
    static const char *const others[] = {"alarm 2", "alarms", "alàrm", "larm", "Kari", "警報"};
    struct buf list;
    struct accounts *bots = NULL;
    make_two(&list);
    bots = accounts_of_list(buf_slice(&list));
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        if (accounts_find_name(bots, slice_from(same[i])) == NULL) fail_msg("%s is free", same[i]);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (accounts_find_name(bots, slice_from(others[i])) != NULL)
            fail_msg("%s is taken", others[i]);
    accounts_unref(bots);
    buf_close(&list);
}

static void names_are_words(void **state)
{
    (void)state;
    static const char *const good[] = {"backup", "Backup-2", "vær.varsel", "a_b",
                                       "12345678901234567890123456789012"};
    static const char *const bad[] = {
        "", "night watch", " a", "-a", "a/b", "a\"b", "a\nb", "123456789012345678901234567890123"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        assert_true(bots_name_valid(slice_from(good[i])));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(bots_name_valid(slice_from(bad[i])));
}

static void tokens_have_a_prefix_and_differ(void **state)
{
    (void)state;
    char one[BOT_READ_TOKEN_LEN + 1], two[BOT_READ_TOKEN_LEN + 1];
    bot_token_make(one, true);
    assert_true(bot_token_is(slice_from(one)) && bot_token_may_read(slice_from(one)));
    bot_token_make(one, false);
    bot_token_make(two, false);
    memcpy(two, "lvt_read_", 9);
    assert_false(bot_token_may_read(slice_from(two)));
    bot_token_make(two, false);
    assert_int_equal(strlen(one), BOT_TOKEN_LEN);
    assert_string_not_equal(one, two);
    assert_true(bot_token_is(slice_from(one)));
    assert_false(bot_token_is(slice_of("lvt")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_names_its_bots_and_their_tokens),
        cmocka_unit_test(a_truncated_changed_or_longer_file_is_rejected),
        cmocka_unit_test(an_invalid_name_is_rejected_even_with_a_valid_checksum),
        cmocka_unit_test(only_the_program_can_use_its_name),
        cmocka_unit_test(a_name_that_looks_like_a_programs_is_taken),
        cmocka_unit_test(names_are_words),
        cmocka_unit_test(tokens_have_a_prefix_and_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

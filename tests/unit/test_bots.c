#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "chat/all_accounts.h"

static void add(struct buf *list, const char *name, const char *token)
{
    struct buf next;
    struct bot bot = {.name = slice_from(name), .created_ms = 1700000000123};
    bot_token_digest(bot.token, slice_from(token));
    buf_init(&next, BOTS_SIZE_MAX);
    bots_add(&next, buf_slice(list), &bot);
    assert_false(next.overflowed);
    buf_close(list);
    *list = next;
}

static void make_two(struct buf *list)
{
    buf_init(list, BOTS_SIZE_MAX);
    add(list, "backup", "one");
    add(list, "alarm", "two");
}

static const struct account *find_token(const struct accounts *accounts, const char *token)
{
    uint8_t digest[SHA256_SIZE];
    bot_token_digest(digest, slice_from(token));
    return accounts_find_bot(accounts, digest);
}

static void programs_are_added_and_removed(void **state)
{
    (void)state;
    struct buf list, next;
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

    buf_init(&next, BOTS_SIZE_MAX);
    bots_remove(&next, buf_slice(&list), slice_of("backup"));
    assert_true(bots_valid(buf_slice(&next)));
    assert_false(bots_find(buf_slice(&next), slice_of("backup"), NULL));
    assert_true(bots_find(buf_slice(&next), slice_of("alarm"), NULL));
    buf_close(&next);
    buf_close(&list);
}

/* The exact bytes of docs/formats.md. */
static void the_file_matches_the_documented_format(void **state)
{
    (void)state;
    struct buf list;
    uint8_t digest[SHA256_SIZE];
    make_two(&list);
    bot_token_digest(digest, slice_of("one"));
    assert_int_equal(list.len, 16 + 2 * 72);
    assert_memory_equal(list.at, "LTEAPROG\2\0\0\0backup\0\0", 20);
    assert_memory_equal(list.at + 12 + 32, digest, sizeof digest);
    assert_true(little_load(list.at + 12 + 64, 8) == 1700000000123);
    assert_memory_equal(list.at + 12 + 72, "alarm\0", 6);
    assert_true(little_load_u32(list.at + 156) == crc32c(slice_make(list.at, 156)));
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
    bots_remove(&rest, buf_slice(&list), slice_of("backup"));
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
        cmocka_unit_test(programs_are_added_and_removed),
        cmocka_unit_test(the_file_matches_the_documented_format),
        cmocka_unit_test(a_truncated_changed_or_longer_file_is_rejected),
        cmocka_unit_test(an_invalid_name_is_rejected_even_with_a_valid_checksum),
        cmocka_unit_test(only_the_program_can_use_its_name),
        cmocka_unit_test(a_name_that_looks_like_a_programs_is_taken),
        cmocka_unit_test(names_are_words),
        cmocka_unit_test(tokens_have_a_prefix_and_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

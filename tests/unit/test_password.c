/* Passwords, and the limits on guessing them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "auth/guesses.h"
#include "auth/password.h"

static void obvious_passwords_outside_the_packaged_list_are_common(void **state)
{
    static const char *const words[] = {"P@ssword1", "Pa$$word",  "Company2024!",
                                        "Guest1234", "Slack2024", "2w3e4r5t6y"};
    (void)state;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (!password_is_common(slice_from(words[i]))) fail_msg("%s is accepted", words[i]);
    assert_false(password_is_common(slice_of("company by the lake")));
}

static void a_hash_matches_only_its_password(void **state)
{
    char hash[PASSWORD_HASH_MAX + 1], again[PASSWORD_HASH_MAX + 1];
    (void)state;
    password_hash(hash, slice_of("bl\u00e5b\u00e6r tea"));
    password_hash(again, slice_of("bl\u00e5b\u00e6r tea"));
    assert_true(slice_starts(slice_from(hash), slice_of("$argon2id$v=19$m=19456,t=2,p=1$")));
    assert_string_not_equal(hash, again);
    assert_true(password_matches(hash, slice_of("bla\u030ab\u00e6r tea")));
    assert_false(password_matches(hash, slice_of("bl\u00e5b\u00e6r Tea")));
    assert_false(password_matches(hash, slice_of("bl\u00e5b\u00e6r tea\0")));
    assert_false(password_matches(hash, slice_of("\xff")));
    assert_false(password_matches("", slice_of("")));
    assert_false(password_matches("not a hash", slice_of("not a hash")));
}

/* NFC makes three code points of U+1D160, the most that it makes of any. */
static void the_end_of_the_longest_password_counts(void **state)
{
    char hash[PASSWORD_HASH_MAX + 1];
    struct buf password;
    (void)state;
    buf_init(&password, 4096);
    for (unsigned i = 1; i < PASSWORD_CODE_POINTS_MAX; i++)
        buf_add(&password, slice_of("\U0001d160"));
    buf_add_char(&password, 'a');
    password_hash(hash, buf_slice(&password));
    password.at[password.len - 1] = 'b';
    assert_false(password_matches(hash, buf_slice(&password)));
    buf_close(&password);
}

/* ---- guessing ---- */

enum { KNOWN = 0 }; /* in place of an address: a browser that has signed in before */

static struct guesses guesses;
static struct guess guess;
static uint64_t now_ms;

static int setup(void **state)
{
    (void)state;
    guesses_init(&guesses);
    now_ms = 1000;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    guesses_close(&guesses);
    return 0;
}

static uint32_t attempt(unsigned address, const char *login)
{
    char text[32];
    snprintf(text, sizeof text, "10.0.0.%u", address == KNOWN ? 1 : address);
    const struct guesser guesser = {
        .address = slice_from(text), .login = slice_from(login), .is_known = address == KNOWN};
    return guesses_count(&guesses, &guess, &guesser, now_ms);
}

/* Returns the number of attempts that are allowed now. */
static unsigned use_up(unsigned address, const char *login)
{
    unsigned count = 0;
    while (count < 1000 && attempt(address, login) == 0)
        count++;
    return count;
}

static void an_address_has_ten_tries_at_a_login_and_sixty_in_all(void **state)
{
    (void)state;
    assert_int_equal(use_up(1, "kari"), 10);
    assert_int_equal(attempt(1, "kari"), 30000);
    assert_int_equal(use_up(1, "ola"), 10);
    assert_int_equal(use_up(1, ""), 40); /* links; the rejected attempts have cost nothing */
    assert_int_equal(attempt(1, "per"), 1000);
    assert_int_equal(use_up(2, "kari"), 10);
    now_ms += 30000;
    assert_int_equal(use_up(1, "kari"), 1);
}

static void strangers_do_not_lock_the_owner_out(void **state)
{
    (void)state;
    for (unsigned address = 1; address <= 5; address++)
        assert_int_equal(use_up(address, "kari"), address <= 3 ? 10 : 2);
    use_up(1, "");
    assert_int_equal(use_up(KNOWN, "kari"), 10);
    assert_int_equal(use_up(KNOWN, "ola"), 10);
}

static void only_failures_count(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(attempt(1, "kari"), 0);
        guesses_refund(&guesses, &guess);
    }
    assert_int_equal(attempt(1, "kari"), 0);
    assert_int_equal(attempt(1, "kari"), 0);
    guesses_refund(&guesses, &guess);
    guesses_refund(&guesses, &guess); /* gives nothing */
    assert_int_equal(use_up(1, "kari"), 9);
    guesses_refund(&guesses, &guess); /* nor does the refund of a rejected attempt */
    assert_int_equal(use_up(1, "kari"), 0);
}

#define GUESS_TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

/* Returns how many of 100 wrong codes pass before one is reported. */
static unsigned unreported_codes(uint64_t factor, uint64_t every_ms)
{
    for (unsigned count = 0; count < 100; count++, now_ms += every_ms) {
        bool must_report;
        assert_int_equal(guesses_count_code(&guesses, factor, false, now_ms, &must_report), 0);
        if (must_report) return count;
    }
    return 100;
}

static void patient_guessing_of_codes_is_reported(void **state)
{
    const uint64_t hour_ms = 3600000;
    (void)state;
    assert_int_equal(unreported_codes(1, 0), 9);
    assert_int_equal(unreported_codes(2, hour_ms), 9);
    assert_int_equal(unreported_codes(3, 24 * hour_ms), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(patient_guessing_of_codes_is_reported, setup, teardown),
        cmocka_unit_test(obvious_passwords_outside_the_packaged_list_are_common),
        cmocka_unit_test(a_hash_matches_only_its_password),
        cmocka_unit_test(the_end_of_the_longest_password_counts),
        GUESS_TEST(an_address_has_ten_tries_at_a_login_and_sixty_in_all),
        GUESS_TEST(strangers_do_not_lock_the_owner_out),
        GUESS_TEST(only_failures_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/duration.h"

static void each_unit_counts_only_where_it_is_allowed(void **state)
{
    const struct {
        const char *text;
        unsigned unit;
        uint64_t ms;
    } cases[] = {{"250ms", DURATION_MS, 250},     {"30s", DURATION_S, 30000},
                 {"5m", DURATION_M, 300000},      {"012h", DURATION_H, 43200000},
                 {"90d", DURATION_D, 7776000000}, {"7", DURATION_BARE, 7000},
                 {"0", DURATION_BARE, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct slice text = slice_from(cases[i].text);
        uint64_t ms = 1;
        assert_true(duration_read(&ms, text, cases[i].unit));
        assert_int_equal(ms, cases[i].ms);
        assert_true(duration_read(&ms, text, DURATION_ANY));
        assert_int_equal(ms, cases[i].ms);
        assert_false(duration_read(&ms, text, DURATION_ANY & ~cases[i].unit));
    }
}

static void other_texts_are_rejected(void **state)
{
    const char *const bad[] = {NULL,  "",    "s",   "-5s",           "+5s",
                               "5 s", " 5s", "5s ", "1.5h",          "1h30m",
                               "5S",  "5w",  "5sm", "213503982335d", "99999999999999999999ms"};
    uint64_t ms;
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_false(duration_read(&ms, slice_from(bad[i]), DURATION_ANY));
    assert_false(duration_read(&ms, slice_of("5\0"), DURATION_ANY));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_unit_counts_only_where_it_is_allowed),
        cmocka_unit_test(other_texts_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* fold.c keeps what single code points become, and sorts marks itself. The result must be what
 * utf8proc makes of the whole text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <utf8proc.h>

#include "base/text.h"

static void add_point(struct buf *text, uint32_t point)
{
    utf8proc_uint8_t bytes[4];
    buf_append(text, bytes, (size_t)utf8proc_encode_char((utf8proc_int32_t)point, bytes));
}

static void assert_mapped(struct slice text, struct slice made, int options)
{
    utf8proc_uint8_t *whole = NULL;
    utf8proc_ssize_t len = utf8proc_map((const utf8proc_uint8_t *)text.at,
                                        (utf8proc_ssize_t)text.len, &whole, options);
    if (len < 0 || !slice_equal(made, slice_make(whole, (size_t)len)))
        fail_msg("\"%.*s\": \"%.*s\" instead of \"%s\"", (int)text.len, text.at, (int)made.len,
                 made.at, whole);
    free(whole);
}

static void check(struct slice text)
{
    const int composed = UTF8PROC_STABLE | UTF8PROC_COMPOSE;
    const int folded =
        composed | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE | UTF8PROC_LUMP;
    struct buf made;
    buf_init(&made, 4096);
    assert_true(text_compose(&made, text));
    assert_mapped(text, buf_slice(&made), composed);
    buf_reset(&made);
    text_fold(&made, text);
    assert_mapped(text, buf_slice(&made), folded);
    buf_reset(&made);
    for (struct slice rest = text; rest.len > 0; rest = slice_skip(rest, text_fold_unit(rest)))
        text_fold(&made, slice_first(rest, text_fold_unit(rest)));
    assert_mapped(text, buf_slice(&made), folded);
    buf_close(&made);
}

static void each_code_point_folds_as_utf8proc_does_it(void **state)
{
    struct buf text;
    (void)state;
    buf_init(&text, 64);
    for (uint32_t point = 1; point < 0x30000; point++) {
        if (point >= 0xd800 && point <= 0xdfff) continue;
        buf_reset(&text);
        buf_add(&text, slice_of("A\xc3\x89"));
        add_point(&text, point);
        add_point(&text, point);
        buf_add_char(&text, 'B');
        check(buf_slice(&text));
    }
    buf_close(&text);
}

/* Letters, marks that join them, Korean and Japanese in parts, Indic vowels, joiners, emoji. */
static void what_joins_the_letter_before_it_does_so(void **state)
{
    static const uint32_t points[] = {
        'a',    'E',    ' ',    0xe9,   0xdf,   0x301,  0x323,  0x1100,  0x1161,  0x11a8,
        0xac00, 0x314f, 0x3131, 0x304b, 0x3099, 0xff76, 0xff9e, 0x915,   0x93c,   0x9c7,
        0x9be,  0x0e01, 0x0e31, 0x0e48, 0x5d0,  0x5b8,  0x200d, 0xfe0f,  0x1f44d, 0x1f3fd,
        0x1e9b, 0x130,  0x2126, 0xfb01, 0x1112, 0x1175, 0x11c2, 0x1d157, 0x1d165};
    const size_t count = sizeof points / sizeof *points;
    struct buf text;
    (void)state;
    buf_init(&text, 64);
    for (size_t i = 0; i < count * count * count; i++) {
        buf_reset(&text);
        add_point(&text, points[i % count]);
        add_point(&text, points[i / count % count]);
        add_point(&text, points[i / count / count]);
        check(buf_slice(&text));
    }
    buf_close(&text);
}

/* Names are stored in NFC, so another order would turn a name into a different one. */
static void long_runs_of_marks_get_the_order_of_utf8proc(void **state)
{
    static const uint32_t others[] = {'a', 'o', 0x3b1, 0x1f82, 0x34f, 0x344, 0xf73, 0xfdfa};
    uint32_t marks[2000], seed = 1;
    size_t count = 0;
    struct buf text;
    (void)state;
    for (utf8proc_int32_t point = 0; point < 0x20000 && count < 2000; point++)
        if (utf8proc_get_property(point)->combining_class != 0) marks[count++] = (uint32_t)point;
    buf_init(&text, 1024);
    for (uint32_t round = 0; round < 2000; round++) {
        size_t choices = round % 2 == 0 ? count : 80; /* the first marks compose with letters */
        buf_reset(&text);
        for (uint32_t i = 0; i <= round % 100; i++) {
            seed = seed * 1103515245 + 12345;
            bool is_mark = i > 0 && seed >> 27 != 0;
            add_point(&text, is_mark ? marks[(seed >> 8) % choices]
                                     : others[(seed >> 8) % (sizeof others / sizeof *others)]);
        }
        check(buf_slice(&text));
    }
    buf_close(&text);
}

static void without_marks_a_letter_is_bare(void **state)
{
    static const char *const pairs[][2] = {
        {"Caf\xc3\xa9", "cafe"},         {"CAFE\xcc\x81", "cafe"}, {"Łódź", "lodz"},
        {"Øl på Ærøy", "ol pa æroy"},    {"Straße", "strasse"},    {"Tiếng Việt", "tieng viet"},
        {"İstanbul ısı", "istanbul isi"}};
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        struct buf bare;
        buf_init(&bare, 100);
        text_fold_bare(&bare, slice_from(pairs[i][0]));
        if (!slice_is(buf_slice(&bare), pairs[i][1]))
            fail_msg("%s: %.*s", pairs[i][0], (int)bare.len, bare.at);
        buf_close(&bare);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_code_point_folds_as_utf8proc_does_it),
        cmocka_unit_test(what_joins_the_letter_before_it_does_so),
        cmocka_unit_test(long_runs_of_marks_get_the_order_of_utf8proc),
        cmocka_unit_test(without_marks_a_letter_is_bare),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "store/webhook_cursors.h"

static void cursors_have_the_documented_bytes(void **state)
{
    (void)state;
    struct webhook_cursors cursors = {.count = 0};
    struct buf bytes;
    buf_init(&bytes, WEBHOOK_CURSORS_SIZE_MAX);
    webhook_cursors_raise(&cursors, "alarm", 7);
    webhook_cursors_encode(&bytes, &cursors);
    assert_int_equal(bytes.len, 16 + 40);
    assert_memory_equal(bytes.at, "LTEAHOOK\1\0\0\0alarm\0\0", 19);
    assert_int_equal(little_load(bytes.at + 44, 8), 7);
    assert_int_equal(little_load_u32(bytes.at + 52), crc32c(slice_make(bytes.at, 52)));
    assert_true(webhook_cursors_valid(buf_slice(&bytes)));
    for (size_t i = 0; i < bytes.len; i++) {
        assert_false(webhook_cursors_valid(slice_make(bytes.at, i)));
        bytes.at[i] ^= 1;
        assert_false(webhook_cursors_valid(buf_slice(&bytes)));
        bytes.at[i] ^= 1;
    }
    buf_close(&bytes);
}

static void a_merge_only_raises_cursors(void **state)
{
    (void)state;
    const char *longest = "12345678901234567890123456789012";
    struct webhook_cursors ours = {.count = 0}, theirs = {.count = 0};
    struct buf bytes;
    buf_init(&bytes, WEBHOOK_CURSORS_SIZE_MAX);
    webhook_cursors_raise(&ours, "ahead", 9);
    webhook_cursors_raise(&ours, "behind", 2);
    webhook_cursors_raise(&theirs, "behind", 5);
    webhook_cursors_raise(&theirs, longest, UINT64_MAX);
    webhook_cursors_raise(&theirs, "ahead", 5);
    webhook_cursors_encode(&bytes, &theirs);
    webhook_cursors_merge(&ours, buf_slice(&bytes));
    webhook_cursors_merge(&ours, slice_make(NULL, 0));
    assert_int_equal(ours.count, 3);
    assert_int_equal(webhook_cursor(&ours, "ahead"), 9);
    assert_int_equal(webhook_cursor(&ours, "behind"), 5);
    assert_int_equal(webhook_cursor(&ours, longest), UINT64_MAX);
    assert_int_equal(webhook_cursor(&ours, "unknown"), 0);
    buf_close(&bytes);
}

static void a_full_table_drops_the_lowest_cursor(void **state)
{
    (void)state;
    struct webhook_cursors cursors = {.count = 0};
    struct buf bytes;
    for (unsigned i = 0; i < WEBHOOK_CURSORS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "hook-%u", i);
        webhook_cursors_raise(&cursors, name, i == 40 ? 1 : 100);
    }
    webhook_cursors_raise(&cursors, "new", 50);
    assert_int_equal(cursors.count, WEBHOOK_CURSORS_MAX);
    assert_int_equal(webhook_cursor(&cursors, "new"), 50);
    assert_int_equal(webhook_cursor(&cursors, "hook-40"), 0);
    assert_int_equal(webhook_cursor(&cursors, "hook-0"), 100);
    buf_init(&bytes, WEBHOOK_CURSORS_SIZE_MAX);
    webhook_cursors_encode(&bytes, &cursors);
    assert_true(webhook_cursors_valid(buf_slice(&bytes)));
    buf_close(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cursors_have_the_documented_bytes),
        cmocka_unit_test(a_merge_only_raises_cursors),
        cmocka_unit_test(a_full_table_drops_the_lowest_cursor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/buf.h"
#include "base/checksum.h"
#include "base/little_endian.h"
#include "bot_list.h"
#include "chat/accounts/bots.h"
#include "chat/data_formats.h"
#include "cluster/raft/manifest.h"
#include "promise.h"

static const struct manifest sample = {.cluster = {1, 2, 3, [15] = 16},
                                       .index = UINT64_C(0x0102030405060708),
                                       .number = 1234567,
                                       .at_ms = 1700000000123,
                                       .digest = {{9, 8, 7, [15] = 1}}};

static void a_manifest_comes_back_as_it_was(void **state)
{
    (void)state;
    char bytes[MANIFEST_SIZE];
    struct manifest back;
    struct errmsg errmsg;
    manifest_encode(bytes, &sample);
    assert_int_equal(manifest_decode(&back, slice_make(bytes, sizeof bytes), &errmsg), 0);
    assert_memory_equal(back.cluster, sample.cluster, sizeof back.cluster);
    assert_memory_equal(&back.digest, &sample.digest, sizeof back.digest);
    assert_true(back.index == sample.index && back.number == sample.number);
    assert_true(back.at_ms == sample.at_ms);
}

/* docs/internals/formats.md, to the byte: other releases have to read it. */
static void its_bytes_are_the_documented_ones(void **state)
{
    (void)state;
    char bytes[MANIFEST_SIZE];
    manifest_encode(bytes, &sample);
    assert_memory_equal(bytes, "LTEAMAN1\1\0\0\0\120\0\0\0\1\2\3", 19);
    assert_memory_equal(bytes + 32, "\10\7\6\5\4\3\2\1\207\326\22\0\0\0\0\0", 16);
    assert_memory_equal(bytes + 56, "\11\10\7", 3);
    assert_memory_equal(bytes + 72, "\0\0\0\0", 4);
}

static void a_flip_of_any_bit_is_found(void **state)
{
    (void)state;
    char bytes[MANIFEST_SIZE];
    struct manifest back;
    for (size_t bit = 0; bit < 8 * sizeof bytes; bit++) {
        struct errmsg errmsg = {.text = ""};
        manifest_encode(bytes, &sample);
        bytes[bit / 8] = (char)(bytes[bit / 8] ^ (1 << bit % 8));
        int rv = manifest_decode(&back, slice_make(bytes, sizeof bytes), &errmsg);
        assert_int_equal(rv, ERR_FORMAT);
        assert_true(errmsg.text[0] != '\0');
    }
}

static void one_that_is_cut_or_too_long_is_none(void **state)
{
    (void)state;
    char bytes[MANIFEST_SIZE + 8] = "";
    struct manifest back;
    struct errmsg errmsg;
    manifest_encode(bytes, &sample);
    for (size_t len = 0; len < sizeof bytes; len++) {
        if (len == MANIFEST_SIZE) continue;
        assert_int_equal(manifest_decode(&back, slice_make(bytes, len), &errmsg), ERR_FORMAT);
    }
    assert_int_equal(manifest_decode(&back, (struct slice){NULL, 0}, &errmsg), ERR_FORMAT);
}

static void a_newer_version_is_named_as_such(void **state)
{
    (void)state;
    char bytes[MANIFEST_SIZE + 40] = "";
    struct manifest back;
    struct errmsg errmsg;
    manifest_encode(bytes, &sample);
    little_store(bytes + 8, MANIFEST_VERSION + 1, 4);
    little_store(bytes + 12, sizeof bytes, 4);
    little_store(bytes + 76, crc32c(slice_make(bytes, 76)), 4);
    assert_int_equal(manifest_decode(&back, slice_make(bytes, sizeof bytes), &errmsg),
                     ERR_TOO_LARGE);
    assert_non_null(strstr(errmsg.text, "newer Live Tea"));

    /* A newer format may have a list that this release does not know. */
    manifest_encode(bytes, &(struct manifest){.format = DATA_FORMAT_NEWEST + 1, .lists_size = 40});
    assert_int_equal(manifest_decode(&back, slice_make(bytes, sizeof bytes), NULL), ERR_TOO_LARGE);

    manifest_encode(bytes, &sample);
    little_store(bytes + 8, 0, 4); /* there never was such a one */
    little_store(bytes + 12, MANIFEST_SIZE, 4);
    little_store(bytes + 76, crc32c(slice_make(bytes, 76)), 4);
    assert_int_equal(manifest_decode(&back, slice_make(bytes, MANIFEST_SIZE), &errmsg), ERR_FORMAT);
}

/* Of format 2, with or without programs. */
static void the_list_of_programs_stands_behind_it(void **state)
{
    (void)state;
    struct manifest made = sample, back;
    struct buf bytes, list;
    struct errmsg errmsg;
    buf_init(&bytes, 4096);
    buf_init(&list, 4096);
    bot_list_add(&list, &(struct bot){.name = slice_of("backup")}, 1);
    made.format = 2;
    made.lists_size = (uint32_t)list.len;
    manifest_encode(buf_extend(&bytes, MANIFEST_SIZE), &made);
    buf_add(&bytes, buf_slice(&list));
    assert_int_equal(manifest_decode(&back, buf_slice(&bytes), &errmsg), 0);
    assert_true(slice_equal(manifest_bots(buf_slice(&bytes)), buf_slice(&list)));
    assert_int_equal(back.lists_size, list.len);
    for (size_t len = 0; len < bytes.len; len++)
        assert_int_equal(manifest_decode(&back, slice_make(bytes.at, len), &errmsg), ERR_FORMAT);
    for (size_t i = MANIFEST_SIZE; i < bytes.len; i++) {
        bytes.at[i] ^= 1;
        assert_int_equal(manifest_decode(&back, buf_slice(&bytes), &errmsg), ERR_FORMAT);
        bytes.at[i] ^= 1;
    }

    made.format = 1; /* as a node wrote it that had missed the switch */
    manifest_encode(bytes.at, &made);
    assert_int_equal(manifest_decode(&back, buf_slice(&bytes), &errmsg), 0);
    assert_true(slice_equal(manifest_bots(buf_slice(&bytes)), buf_slice(&list)));
    made.format = 2;
    made.lists_size = 0;
    manifest_encode(bytes.at, &made);
    assert_int_equal(manifest_decode(&back, slice_make(bytes.at, MANIFEST_SIZE), &errmsg), 0);
    buf_close(&list);
    buf_close(&bytes);
}

static void cursors_follow_the_bots_or_stand_alone(void **state)
{
    (void)state;
    struct webhook_cursors cursors = {.count = 0};
    webhook_cursors_raise(&cursors, "alarm", 7);
    for (size_t bots = 0; bots < 2; bots++) {
        struct manifest made = sample, back;
        struct webhook_cursors read = {.count = 0};
        struct errmsg errmsg;
        struct buf bytes;
        buf_init(&bytes, 4096);
        (void)buf_extend(&bytes, MANIFEST_SIZE);
        if (bots > 0) bot_list_add(&bytes, &(struct bot){.name = slice_of("backup")}, 1);
        webhook_cursors_encode(&bytes, &cursors);
        made.format = 3;
        made.lists_size = (uint32_t)(bytes.len - MANIFEST_SIZE);
        manifest_encode(bytes.at, &made);
        assert_int_equal(manifest_decode(&back, buf_slice(&bytes), &errmsg), 0);
        assert_int_equal(bots_count(manifest_bots(buf_slice(&bytes))), bots);
        webhook_cursors_merge(&read, manifest_cursors(buf_slice(&bytes)));
        assert_int_equal(webhook_cursor(&read, "alarm"), 7);
        for (size_t i = MANIFEST_SIZE; i < bytes.len; i++) {
            bytes.at[i] ^= 1;
            assert_int_equal(manifest_decode(&back, buf_slice(&bytes), &errmsg), ERR_FORMAT);
            bytes.at[i] ^= 1;
        }
        buf_close(&bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_manifest_comes_back_as_it_was),
        cmocka_unit_test(its_bytes_are_the_documented_ones),
        PROMISE("P12", a_flip_of_any_bit_is_found),
        cmocka_unit_test(one_that_is_cut_or_too_long_is_none),
        cmocka_unit_test(a_newer_version_is_named_as_such),
        cmocka_unit_test(the_list_of_programs_stands_behind_it),
        cmocka_unit_test(cursors_follow_the_bots_or_stand_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

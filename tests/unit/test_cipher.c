/* What travels sealed: it comes out as it went in, or not at all. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crypto.h"
#include "base/mem.h"
#include "cluster/net/cipher.h"

enum { RECORD_SIZE = 4 + 8 + CIPHER_TAG_SIZE, OUT_MAX = 1 << 20 };

static const uint8_t key[CIPHER_KEY_SIZE] = "sixteen bytes..";

static struct cipher *closing, *opening;
static struct buf encrypted, out;

static int setup(void **state)
{
    (void)state;
    closing = cipher_new(key);
    opening = cipher_new(key);
    buf_init(&encrypted, OUT_MAX);
    buf_init(&out, OUT_MAX);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cipher_free(closing);
    cipher_free(opening);
    buf_close(&encrypted);
    buf_close(&out);
    return 0;
}

static void put(const struct slice *parts, size_t count)
{
    size_t len = 0;
    for (size_t i = 0; i < count; i++)
        len += parts[i].len;
    char *at = buf_extend(&encrypted, cipher_size(len));
    assert_non_null(at);
    cipher_encrypt(closing, at, parts, count);
}

static void all_that_went_in_comes_out(void **state)
{
    (void)state;
    static char bytes[3 * CIPHER_BYTES_MAX + 17];
    static const size_t sizes[] = {
        1, 15, 16, 17, 4096, CIPHER_BYTES_MAX, CIPHER_BYTES_MAX + 1, sizeof bytes};
    crypto_random(bytes, sizeof bytes);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        size_t half = sizes[i] / 2;
        struct slice parts[] = {
            slice_make(bytes, half), {NULL, 0}, slice_make(bytes + half, sizes[i] - half)};
        buf_reset(&out);
        put(parts, 3);
        assert_int_equal(encrypted.len, cipher_size(sizes[i]));
        assert_int_equal(cipher_decrypt(opening, &encrypted, &out), 0);
        assert_int_equal(encrypted.len, 0);
        assert_true(slice_equal(buf_slice(&out), slice_make(bytes, sizes[i])));
    }
}

static void what_comes_byte_by_byte_is_opened_when_it_is_whole(void **state)
{
    (void)state;
    struct buf part;
    buf_init(&part, OUT_MAX);
    put(&slice_of("one byte"), 1);
    put(&slice_of("after it"), 1);
    for (size_t i = 0; i < encrypted.len; i++) {
        buf_add_char(&part, encrypted.at[i]);
        assert_int_equal(cipher_decrypt(opening, &part, &out), 0);
        assert_int_equal(out.len, (i + 1) / RECORD_SIZE * 8);
    }
    assert_true(slice_is(buf_slice(&out), "one byteafter it"));
    buf_close(&part);
}

static void one_wrong_bit_anywhere_is_noticed(void **state)
{
    (void)state;
    put(&slice_of("12345678"), 1);
    char *right = mem_copy(encrypted.at, encrypted.len);
    for (size_t bit = 0; bit < 8 * (size_t)RECORD_SIZE; bit++) {
        struct cipher *cipher = cipher_new(key);
        buf_reset(&encrypted);
        buf_append(&encrypted, right, RECORD_SIZE);
        encrypted.at[bit / 8] = (char)(encrypted.at[bit / 8] ^ (1 << bit % 8));
        /* A length that is larger now: what follows would have to be its end. */
        buf_append(&encrypted, right, RECORD_SIZE);
        while (encrypted.len < cipher_size(CIPHER_BYTES_MAX))
            buf_add_char(&encrypted, 'x');
        assert_int_equal(cipher_decrypt(cipher, &encrypted, &out), ERR_FORMAT);
        assert_int_equal(out.len, 0);
        cipher_free(cipher);
    }
    mem_free(right);
}

/* Of three records these are sent, by their places. */
static int open_in_order(const int *order, size_t count)
{
    struct buf sent;
    struct cipher *cipher = cipher_new(key);
    buf_init(&sent, OUT_MAX);
    buf_reset(&out);
    for (size_t i = 0; i < count; i++)
        buf_append(&sent, encrypted.at + order[i] * RECORD_SIZE, RECORD_SIZE);
    int rv = cipher_decrypt(cipher, &sent, &out);
    buf_close(&sent);
    cipher_free(cipher);
    return rv;
}

static void records_open_in_their_own_places_only(void **state)
{
    (void)state;
    put(&slice_of("record 1"), 1);
    put(&slice_of("record 2"), 1);
    put(&slice_of("record 3"), 1);
    assert_int_equal(open_in_order((int[]){0, 1, 2}, 3), 0);
    assert_int_equal(open_in_order((int[]){0, 0}, 2), ERR_FORMAT); /* repeated */
    assert_true(slice_is(buf_slice(&out), "record 1"));
    assert_int_equal(open_in_order((int[]){0, 2}, 2), ERR_FORMAT); /* dropped */
    assert_true(slice_is(buf_slice(&out), "record 1"));
    assert_int_equal(open_in_order((int[]){1, 0}, 2), ERR_FORMAT); /* reordered */
    assert_int_equal(out.len, 0);
}

static void another_key_opens_nothing(void **state)
{
    (void)state;
    static const uint8_t other[CIPHER_KEY_SIZE] = "sixteen bytes.!";
    struct cipher *cipher = cipher_new(other);
    put(&slice_of("12345678"), 1);
    assert_int_equal(cipher_decrypt(cipher, &encrypted, &out), ERR_FORMAT);
    cipher_free(cipher);
}

static void impossible_lengths_are_refused_at_once(void **state)
{
    (void)state;
    static const char lengths[][4] = {{0, 0, 0, 0}, {1, 0, 1, 0}, {-1, -1, -1, -1}};
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        buf_reset(&encrypted);
        buf_append(&encrypted, lengths[i], 4);
        assert_int_equal(cipher_decrypt(opening, &encrypted, &out), ERR_FORMAT);
    }
}

static void what_does_not_fit_is_not_opened(void **state)
{
    (void)state;
    struct buf small;
    buf_init(&small, 7);
    put(&slice_of("12345678"), 1);
    assert_int_equal(cipher_decrypt(opening, &encrypted, &small), ERR_TOO_LARGE);
    buf_close(&small);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(all_that_went_in_comes_out),
        TEST(what_comes_byte_by_byte_is_opened_when_it_is_whole),
        TEST(one_wrong_bit_anywhere_is_noticed),
        TEST(records_open_in_their_own_places_only),
        TEST(another_key_opens_nothing),
        TEST(impossible_lengths_are_refused_at_once),
        TEST(what_does_not_fit_is_not_opened),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

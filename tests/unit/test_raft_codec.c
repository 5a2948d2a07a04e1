/* Raft's messages as bytes, there and back, and what is none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/little_endian.h"
#include "base/mem.h"
#include "cluster/raft/raft_codec.h"

enum { KINDS = 6, BYTES_MAX = 64 * 1024 };

static struct buf bytes; /* the message that was encoded last */

static void encode(const struct raft_message *message)
{
    struct slice parts[RAFT_CODEC_PARTS_MAX];
    struct buf head;
    buf_init(&head, BYTES_MAX);
    buf_close(&bytes);
    buf_init(&bytes, BYTES_MAX);
    size_t count = raft_codec_encode(&head, parts, message);
    for (size_t i = 0; i < count; i++)
        buf_add(&bytes, parts[i]);
    buf_close(&head);
}

/* One of each kind, with another number in each field. */
static struct raft_message message_of(int kind)
{
    static char command[] = "first, of sixtee", barrier[8], data[] = "shot!";
    static struct raft_entry entries[] = {
        {.term = 7, .type = RAFT_COMMAND, .buf = {.base = command, .len = sizeof command - 1}},
        {.term = 8, .type = RAFT_BARRIER, .buf = {.base = barrier, .len = sizeof barrier}}};
    static char first[] = "tea-1=10.0.0.11:7000", second[] = "tea-2=10.0.0.12:7000";
    static struct raft_server servers[] = {{.id = 11, .address = first, .role = RAFT_VOTER},
                                           {.id = 12, .address = second, .role = RAFT_STANDBY}};
    const struct raft_message messages[KINDS] = {
        {.type = RAFT_APPEND_ENTRIES,
         .append_entries = {.term = 9,
                            .prev_log_index = 100,
                            .prev_log_term = 6,
                            .leader_commit = 99,
                            .entries = entries,
                            .n_entries = 2}},
        {.type = RAFT_APPEND_ENTRIES_RESULT,
         .append_entries_result = {.version = 2,
                                   .term = 9,
                                   .rejected = 101,
                                   .last_log_index = 95,
                                   .features = 1,
                                   .capacity = 513}},
        {.type = RAFT_REQUEST_VOTE,
         .request_vote = {.version = 2,
                          .term = 10,
                          .candidate_id = UINT64_MAX,
                          .last_log_index = 102,
                          .last_log_term = 8,
                          .pre_vote = true}},
        {.type = RAFT_REQUEST_VOTE_RESULT,
         .request_vote_result = {.version = 2,
                                 .term = 10,
                                 .vote_granted = true,
                                 .pre_vote = true,
                                 .features = 3,
                                 .capacity = 258}},
        {.type = RAFT_INSTALL_SNAPSHOT,
         .install_snapshot = {.term = 11,
                              .last_index = 88,
                              .last_term = 5,
                              .conf = {.servers = servers, .n = 2},
                              .conf_index = 77,
                              .data = {.base = data, .len = sizeof data - 1}}},
        {.type = RAFT_TIMEOUT_NOW,
         .timeout_now = {.term = 12, .last_log_index = 103, .last_log_term = 9}}};
    return messages[kind];
}

static void expect_same_bytes(const struct raft_message *message)
{
    struct slice before = slice_make(mem_copy(bytes.at, bytes.len), bytes.len);
    encode(message);
    assert_true(slice_equal(buf_slice(&bytes), before));
    mem_free((void *)(uintptr_t)before.at);
}

static void every_kind_comes_back_as_it_was(void **state)
{
    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct raft_message message = message_of(kind), back;
        encode(&message);
        assert_int_equal(raft_codec_decode(&back, buf_slice(&bytes)), bytes.len);
        assert_int_equal(back.type, message.type);
        expect_same_bytes(&back);
        raft_codec_drop(&back);
    }
}

static void entries_come_in_one_batch(void **state)
{
    (void)state;
    struct raft_message message = message_of(0), back;
    encode(&message);
    assert_true(raft_codec_decode(&back, buf_slice(&bytes)) > 0);
    const struct raft_append_entries *entries = &back.append_entries;
    assert_int_equal(entries->n_entries, 2);
    assert_int_equal(entries->leader_commit, 99);
    assert_ptr_equal(entries->entries[0].batch, entries->entries[0].buf.base);
    assert_ptr_equal(entries->entries[1].batch, entries->entries[0].batch);
    assert_memory_equal(entries->entries[0].buf.base, "first, of sixtee", 16);
    assert_int_equal(entries->entries[1].type, RAFT_BARRIER);
    assert_int_equal(entries->entries[1].term, 8);
    raft_codec_drop(&back);
}

static void a_notice_says_that_it_needs_no_answer(void **state)
{
    (void)state;
    struct raft_message message = message_of(0), back;
    message.append_entries.version = RAFT_CODEC_NO_RESPONSE;
    encode(&message);
    assert_true(raft_codec_decode(&back, buf_slice(&bytes)) > 0);
    assert_int_equal(back.append_entries.version, RAFT_CODEC_NO_RESPONSE);
    raft_codec_drop(&back);
}

/* The messages that have only fields, as commit 0628ad4 sends them with libraft's own code. */
static void the_bytes_are_those_of_the_library(void **state)
{
    (void)state;
    static const struct {
        int kind;
        uint8_t bytes[56];
        size_t len;
    } expected[] = {
        {1,
         {2,   0, 2, 0, 0, 0, 0, 0, 32, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0,
          101, 0, 0, 0, 0, 0, 0, 0, 95, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 2, 0, 0, 0, 0},
         48},
        {2,
         {3, 0, 2, 0, 0, 0,   0,   0,   40,  0,   0,   0,   0,   0,   0, 0, 10, 0, 0,
          0, 0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255, 102, 0, 0, 0,  0, 0,
          0, 0, 8, 0, 0, 0,   0,   0,   0,   0,   2,   0,   0,   0,   0, 0, 0,  0},
         56},
        {3,
         {4, 0, 2, 0, 0, 0, 0, 0, 24, 0, 0, 0, 0, 0, 0, 0, 10, 0, 0, 0,
          0, 0, 0, 0, 1, 0, 0, 0, 0,  0, 0, 0, 1, 0, 3, 0, 2,  1, 0, 0},
         40},
        {5,
         {6, 0, 0, 0, 0,   0, 0, 0, 24, 0, 0, 0, 0, 0, 0, 0, 12, 0, 0, 0,
          0, 0, 0, 0, 103, 0, 0, 0, 0,  0, 0, 0, 9, 0, 0, 0, 0,  0, 0, 0},
         40},
    };
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        struct raft_message message = message_of(expected[i].kind);
        encode(&message);
        assert_int_equal(bytes.len, expected[i].len);
        assert_memory_equal(bytes.at, expected[i].bytes, bytes.len);
    }
}

static void what_is_cut_anywhere_is_not_whole(void **state)
{
    (void)state;
    for (int kind = 0; kind < KINDS; kind++) {
        struct raft_message message = message_of(kind), back;
        encode(&message);
        for (size_t len = 0; len < bytes.len; len++) {
            char *copy = mem_copy(bytes.at, len); /* nothing is read behind it */
            assert_int_equal(raft_codec_decode(&back, slice_make(copy, len)), 0);
            mem_free(copy);
        }
    }
}

/* Behind the message stand as many bytes as a wrong length may want. */
static void a_changed_message_is_refused_or_one_of_its_size(void **state)
{
    (void)state;
    static char copy[BYTES_MAX];
    for (int kind = 0; kind < KINDS; kind++) {
        struct raft_message message = message_of(kind), back;
        encode(&message);
        for (size_t bit = 0; bit < 8 * bytes.len; bit++) {
            memset(copy, 0, sizeof copy);
            memcpy(copy, bytes.at, bytes.len);
            copy[bit / 8] = (char)(copy[bit / 8] ^ (1 << bit % 8));
            ssize_t taken = raft_codec_decode(&back, slice_make(copy, sizeof copy));
            assert_true(taken == ERR_FORMAT || (taken >= 0 && taken <= (ssize_t)sizeof copy));
            if (taken > 0) raft_codec_drop(&back);
        }
    }
}

struct change {
    int kind;
    size_t at; /* of a u64 */
    uint64_t value;
};

static void counts_that_the_message_does_not_hold_are_refused(void **state)
{
    (void)state;
    static const struct change changes[] = {
        {0, 8, 1 << 20},                       /* a head of a megabyte */
        {0, 8, 8},                             /* one that is too short */
        {0, 16 + 32, 1},                       /* fewer entries than heads */
        {0, 16 + 32, 3},                       /* more */
        {0, 16 + 32, UINT64_MAX},              /* whose size overflows */
        {0, 16 + 48, 9 | 16ULL << 32},         /* of a kind that is none */
        {0, 16 + 48, 1 | 15ULL << 32},         /* not a multiple of eight */
        {0, 16 + 48, 1},                       /* without anything */
        {0, 16 + 48, 1 | 0xfffffff8ULL << 32}, /* of four gigabytes */
        {4, 16 + 32, UINT64_MAX},              /* a list of members without an end */
        {4, 16 + 32, 0},                       /* or without a beginning */
        {4, 16 + 41, 1 << 20},                 /* a million members in it */
        {4, 16 + 41, 1},                       /* fewer than there are */
    };
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct raft_message message = message_of(changes[i].kind), back;
        encode(&message);
        little_store(bytes.at + changes[i].at, changes[i].value, 8);
        assert_int_equal(raft_codec_decode(&back, buf_slice(&bytes)), ERR_FORMAT);
    }
}

/* A command, and the members that an entry of libraft's names. */
static ssize_t decode_change(const char *members, size_t len)
{
    static char command[8] = "command";
    struct raft_entry entries[] = {
        {.term = 7, .type = RAFT_COMMAND, .buf = {.base = command, .len = sizeof command}},
        {.term = 7, .type = RAFT_CHANGE, .buf = {.base = mem_copy(members, len), .len = len}}};
    struct raft_message back, message = {.type = RAFT_APPEND_ENTRIES,
                                         .append_entries = {.entries = entries, .n_entries = 2}};
    encode(&message);
    mem_free(entries[1].buf.base);
    ssize_t taken = raft_codec_decode(&back, buf_slice(&bytes));
    if (taken > 0) raft_codec_drop(&back);
    return taken;
}

static void members_in_an_entry_must_be_whole(void **state)
{
    (void)state;
    static const char two[] = "\1\2\0\0\0\0\0\0\0"
                              "\13\0\0\0\0\0\0\0tea-1=h:7000\0\1"
                              "\14\0\0\0\0\0\0\0tea-2=h:7000\0\0\0\0";
    enum { SIZE = 56, AT_COUNT = 1, AT_SECOND = 31 };
    char changed[SIZE];
    assert_int_equal(sizeof two, SIZE);
    assert_true(decode_change(two, SIZE) > SIZE);
    for (size_t len = 8; len < SIZE; len += 8)
        assert_int_equal(decode_change(two, len), ERR_FORMAT);
    assert_int_equal(decode_change("\1\3\0\0\0\0\0\0", 8), ERR_FORMAT);
    memcpy(changed, two, SIZE);
    changed[AT_COUNT] = 3;
    assert_int_equal(decode_change(changed, SIZE), ERR_FORMAT);
    memcpy(changed, two, SIZE);
    changed[AT_SECOND] = 11; /* the first one's id */
    assert_int_equal(decode_change(changed, SIZE), ERR_FORMAT);
}

static int close_bytes(void **state)
{
    (void)state;
    buf_close(&bytes);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_comes_back_as_it_was),
        cmocka_unit_test(entries_come_in_one_batch),
        cmocka_unit_test(a_notice_says_that_it_needs_no_answer),
        cmocka_unit_test(the_bytes_are_those_of_the_library),
        cmocka_unit_test(what_is_cut_anywhere_is_not_whole),
        cmocka_unit_test(a_changed_message_is_refused_or_one_of_its_size),
        cmocka_unit_test(counts_that_the_message_does_not_hold_are_refused),
        cmocka_unit_test(members_in_an_entry_must_be_whole),
    };
    return cmocka_run_group_tests(tests, NULL, close_bytes);
}

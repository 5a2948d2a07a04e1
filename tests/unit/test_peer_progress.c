#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/recovery/peer_progress.h"

static const uint8_t cluster[16] = {1, 2, 3}, other_cluster[16] = {1, 2, 4};
static const struct file_identity file = {.inode = 17, .born_ns = 99};

static void note(struct peer_progress *progress, uint64_t id, uint64_t term, uint64_t stored)
{
    const struct heartbeat heartbeat = {.term = term, .stored_index = stored, .formats_max = 2};
    peer_progress_note(progress, id, &heartbeat);
}

static void the_highest_values_are_kept(void **state)
{
    (void)state;
    struct peer_progress progress = {.count = 0};
    note(&progress, 1, 3, 100);
    note(&progress, 1, 4, 90);
    struct peer_progress_entry entry = peer_progress_of(&progress, 1);
    assert_int_equal(entry.reached.term, 4);
    assert_int_equal(entry.reached.stored, 100);
    assert_int_equal(entry.formats_max, 2);
    assert_int_equal(peer_progress_of(&progress, 2).formats_max, 0);
    progress.is_changed = false;
    note(&progress, 1, 4, 100);
    assert_false(progress.is_changed);
}

static bool is_two(const void *owner, uint64_t id)
{
    (void)owner;
    return id == 2;
}

static void the_file_brings_all_of_it_back(void **state)
{
    (void)state;
    struct peer_progress progress = {.count = 0}, again;
    struct file_identity named;
    struct buf text;
    buf_init(&text, PEER_PROGRESS_FILE_MAX);
    for (uint64_t id = 1; id <= 2 * MEMBERS_MAX + 1; id++) /* one more than there is room for */
        note(&progress, id << 40, UINT64_MAX >> 1, UINT64_MAX >> 1);
    peer_progress_encode(&text, &progress, cluster, &file);
    assert_false(text.overflowed);
    assert_true(peer_progress_decode(&again, buf_slice(&text), cluster, &named));
    assert_int_equal(named.inode, 17);
    assert_int_equal(named.born_ns, 99);
    assert_int_equal(again.count, 2 * MEMBERS_MAX);
    assert_int_equal(peer_progress_of(&again, UINT64_C(5) << 40).reached.stored, UINT64_MAX >> 1);
    assert_false(peer_progress_decode(&again, buf_slice(&text), other_cluster, &named));
    assert_int_equal(again.count, 0);
    for (size_t i = 0; i < text.len; i++) {
        assert_false(
            peer_progress_decode(&again, slice_first(buf_slice(&text), i), cluster, &named));
        text.at[i] ^= 1;
        assert_false(peer_progress_decode(&again, buf_slice(&text), cluster, &named));
        text.at[i] ^= 1;
    }
    buf_close(&text);
}

static void who_is_no_member_is_forgotten(void **state)
{
    (void)state;
    struct peer_progress progress = {.count = 0};
    for (uint64_t id = 1; id <= 3; id++)
        note(&progress, id, 1, id);
    peer_progress_keep(&progress, is_two, NULL);
    assert_int_equal(progress.count, 1);
    assert_int_equal(peer_progress_of(&progress, 2).reached.stored, 2);
}

static bool is_same(uint64_t inode, uint64_t born_ns)
{
    const struct file_identity is = {.inode = inode, .born_ns = born_ns};
    return peer_progress_is_same_file(&is, &file);
}

static void a_copy_is_told_from_a_file_that_the_system_describes_otherwise(void **state)
{
    (void)state;
    const struct file_identity unknown = {.inode = 0};
    assert_true(is_same(17, 99));
    assert_true(is_same(17, 0));  /* a kernel that does not know the time of birth */
    assert_true(is_same(18, 99)); /* a file system that numbers its files at each mount */
    assert_false(is_same(18, 100));
    assert_false(is_same(17, 100)); /* the number of a file that is gone may be used again */
    assert_false(is_same(18, 0));
    assert_false(peer_progress_is_same_file(&file, &unknown));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_highest_values_are_kept),
        cmocka_unit_test(the_file_brings_all_of_it_back),
        cmocka_unit_test(who_is_no_member_is_forgotten),
        cmocka_unit_test(a_copy_is_told_from_a_file_that_the_system_describes_otherwise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

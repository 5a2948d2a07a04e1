/* The file of read positions. Positions survive a restart, and damage loses only the damaged
 * ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "scratch.h"
#include "store/markers_file.h"

static const uint8_t cluster[16] = {1, 2, 3}, elsewhere[16] = {4};
static char root[SCRATCH_MAX], path[SCRATCH_MAX + 16];

struct desk { /* a table and its file */
    struct read_markers *markers;
    struct markers_file file;
    struct errmsg errmsg;
};

static int load_as(struct desk *desk, const uint8_t sender_id[16])
{
    desk->markers = markers_new();
    desk->errmsg.text[0] = '\0';
    return markers_file_load(&desk->file, path, sender_id, desk->markers, &desk->errmsg);
}

static int load(struct desk *desk)
{
    return load_as(desk, cluster);
}

static void drop(struct desk *desk)
{
    markers_file_close(&desk->file);
    markers_free(desk->markers);
}

static void raise_one(struct desk *desk, unsigned person, uint64_t seq)
{
    const struct sender_id sender_id = {.bytes = {(uint8_t)person, (uint8_t)(person >> 8)}};
    const struct room_key room = {{7}};
    markers_raise(desk->markers, &sender_id, true, &room, seq);
}

/* Returns false if there is nothing to save. */
static bool save(struct desk *desk)
{
    if (!markers_file_begin(&desk->file, desk->markers, cluster)) return false;
    assert_int_equal(markers_file_write(&desk->file, &desk->errmsg), 0);
    return true;
}

static uint64_t digest(const struct desk *desk)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < READ_BUCKETS; i++)
        sum += desk->markers->digests[i];
    return sum;
}

static off_t size(void)
{
    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    return file.st_size;
}

static void change_byte(long at, char by)
{
    FILE *file = fopen(path, "r+b");
    assert_non_null(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    int old = fgetc(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    fputc(old ^ by, file);
    assert_int_equal(fclose(file), 0);
}

static int setup(void **state)
{
    (void)state;
    scratch_make(root, "reads");
    snprintf(path, sizeof path, "%s/reads", root);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return scratch_remove(root);
}

static void saved_positions_can_be_read_back(void **state)
{
    struct desk desk, again;
    (void)state;
    assert_int_equal(load(&desk), 0);
    assert_false(save(&desk)); /* does not create an empty file */
    for (unsigned i = 0; i < 300; i++)
        raise_one(&desk, i, 5);
    assert_true(save(&desk));
    assert_int_equal(size(), 301 * READ_RECORD_SIZE);
    raise_one(&desk, 7, 6);
    assert_true(save(&desk)); /* appended */
    assert_int_equal(size(), 302 * READ_RECORD_SIZE);
    assert_false(save(&desk));

    assert_int_equal(load(&again), 0);
    assert_int_equal(digest(&again), digest(&desk));
    raise_one(&again, 8, 6);
    assert_true(save(&again));
    assert_int_equal(size(), 303 * READ_RECORD_SIZE);
    drop(&again);
    drop(&desk);
}

static void a_long_log_is_rewritten(void **state)
{
    struct desk desk, again;
    off_t longest = 0;
    (void)state;
    assert_int_equal(load(&desk), 0);
    for (uint64_t seq = 1; longest == 0 || size() >= longest; seq++) {
        if (seq > 1) longest = size();
        for (unsigned i = 0; i < 1000; i++)
            raise_one(&desk, i, seq);
        assert_true(save(&desk));
        assert_true(seq < 100);
    }
    assert_in_range(longest, 1024 * 1024, 1024 * 1024 + 200 * 1000);
    assert_int_equal(size(), 1001 * READ_RECORD_SIZE);
    assert_int_equal(load(&again), 0);
    assert_int_equal(digest(&again), digest(&desk));
    drop(&again);
    drop(&desk);
}

static void damage_loses_only_the_damaged_records(void **state)
{
    struct desk desk, again;
    (void)state;
    assert_int_equal(load(&desk), 0);
    for (unsigned i = 0; i < 100; i++)
        raise_one(&desk, i, 5);
    assert_true(save(&desk));
    change_byte(READ_RECORD_SIZE * 10 + 3, 1);
    change_byte(READ_RECORD_SIZE * 20 + 30, 8);
    assert_int_equal(load(&again), ERR_DATA);
    assert_non_null(strstr(again.errmsg.text, "has 2 damaged positions"));
    assert_int_equal(markers_count(again.markers), 98);
    assert_true(save(&again)); /* rewrites the damaged file although no position is new */
    drop(&again);
    assert_int_equal(load(&again), 0);
    assert_int_equal(markers_count(again.markers), 98);
    drop(&again);
    drop(&desk);
}

static void an_incomplete_last_record_is_ignored(void **state)
{
    struct desk desk, again;
    (void)state;
    assert_int_equal(load(&desk), 0);
    for (unsigned i = 0; i < 10; i++)
        raise_one(&desk, i, 5);
    assert_true(save(&desk));
    for (off_t cut = size() - 1; cut >= 0; cut--) {
        assert_int_equal(truncate(path, cut), 0);
        int rv = load(&again);
        assert_int_equal(rv, cut % READ_RECORD_SIZE == 0 && cut > 0 ? 0 : ERR_DATA);
        assert_int_equal(markers_count(again.markers),
                         cut < READ_RECORD_SIZE ? 0 : cut / READ_RECORD_SIZE - 1);
        drop(&again);
    }
    drop(&desk);
}

static void expect_ignored(const uint8_t sender_id[16], const char *why)
{
    struct desk desk;
    assert_int_equal(load_as(&desk, sender_id), ERR_DATA);
    assert_non_null(strstr(desk.errmsg.text, why));
    assert_int_equal(markers_count(desk.markers), 0);
    drop(&desk);
}

static void a_file_of_another_kind_is_replaced(void **state)
{
    struct desk desk;
    char head[READ_RECORD_SIZE];
    (void)state;
    assert_int_equal(load(&desk), 0);
    raise_one(&desk, 1, 5);
    assert_true(save(&desk));
    expect_ignored(elsewhere, "it belongs to another cluster");
    change_byte(READ_RECORD_SIZE - 6, 1);
    expect_ignored(cluster, "its beginning is damaged");

    memcpy(head, "LTEAREAD", 8);
    memset(head + 8, 0, sizeof head - 8);
    head[8] = 2;
    little_store(head + 36, crc32c(slice_make(head, 36)), 4);
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(head, sizeof head, 1, file), 1);
    assert_int_equal(fclose(file), 0);
    expect_ignored(cluster, "it was made by a newer Live Tea");
    drop(&desk);

    assert_int_equal(load(&desk), ERR_DATA);
    raise_one(&desk, 2, 5);
    assert_true(save(&desk));
    drop(&desk);
    assert_int_equal(load(&desk), 0);
    assert_int_equal(markers_count(desk.markers), 1);
    drop(&desk);
}

static void after_a_failure_everything_is_written(void **state)
{
    struct desk desk, again;
    (void)state;
    assert_int_equal(load(&desk), 0);
    raise_one(&desk, 1, 5);
    assert_true(save(&desk));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkdir(path, 0700), 0);
    raise_one(&desk, 2, 5);
    assert_true(markers_file_begin(&desk.file, desk.markers, cluster));
    assert_int_equal(markers_file_write(&desk.file, &desk.errmsg), ERR_IO);
    assert_true(desk.errmsg.text[0] != '\0');
    assert_int_equal(rmdir(path), 0);
    assert_true(save(&desk));
    assert_int_equal(load(&again), 0);
    assert_int_equal(digest(&again), digest(&desk));
    drop(&again);
    drop(&desk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(saved_positions_can_be_read_back, setup, teardown),
        cmocka_unit_test_setup_teardown(a_long_log_is_rewritten, setup, teardown),
        cmocka_unit_test_setup_teardown(damage_loses_only_the_damaged_records, setup, teardown),
        cmocka_unit_test_setup_teardown(an_incomplete_last_record_is_ignored, setup, teardown),
        cmocka_unit_test_setup_teardown(a_file_of_another_kind_is_replaced, setup, teardown),
        cmocka_unit_test_setup_teardown(after_a_failure_everything_is_written, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Read positions on the domain thread: it sends them to web threads and saves them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/mem.h"
#include "node/domain/markers_keeper.h"
#include "scratch.h"

static const struct sender_id ann = {{1}}, bob = {{2}};
static const struct room_key tea = {{7}};

static char root[SCRATCH_MAX];

static struct {
    uv_loop_t loop;
    struct mailbox web[2];
    struct markers_view views[2]; /* what each web thread has received */
    unsigned mails;
    uint64_t now_ms;
    struct data_dir dir;
    struct markers_keeper keeper;
} fixture;

static void on_msg(void *owner, struct msg *msg)
{
    struct markers_view *view = owner;
    const struct markers_msg *markers = (const struct markers_msg *)msg;
    assert_int_equal(msg->kind, MSG_MARKERS);
    for (size_t i = 0; i < markers->count; i++) {
        shared_unref(view->buckets[markers->changes[i].bucket]);
        view->buckets[markers->changes[i].bucket] = markers->changes[i].records;
    }
    fixture.mails++;
    mem_free(msg);
}

static int setup(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    scratch_make(root, "keeper");
    snprintf(fixture.dir.path, sizeof fixture.dir.path, "%s", root);
    fixture.dir.state = DATA_DIR_FORMED;
    assert_int_equal(uv_loop_init(&fixture.loop), 0);
    for (size_t i = 0; i < 2; i++)
        mailbox_init(&fixture.web[i], &fixture.loop, on_msg, &fixture.views[i]);
    markers_keeper_open(&fixture.keeper, &fixture.dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++)
        mailbox_close(&fixture.web[i]);
    uv_run(&fixture.loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i < 2; i++)
        shared_unref_all(fixture.views[i].buckets, READ_BUCKETS);
    markers_keeper_close(&fixture.keeper);
    assert_int_equal(uv_loop_close(&fixture.loop), 0);
    return scratch_remove(root);
}

static void tell(void)
{
    struct mailbox *web[] = {&fixture.web[0], &fixture.web[1]};
    fixture.now_ms += 1000;
    markers_keeper_tell(&fixture.keeper, web, 2, fixture.now_ms);
    uv_run(&fixture.loop, UV_RUN_NOWAIT);
}

static void save(void)
{
    uv_update_time(&fixture.loop);
    markers_keeper_save(&fixture.keeper, &fixture.loop);
    while (fixture.keeper.is_saving)
        uv_run(&fixture.loop, UV_RUN_ONCE);
}

static void restart(void)
{
    markers_keeper_close(&fixture.keeper);
    markers_keeper_open(&fixture.keeper, &fixture.dir);
    tell();
}

static uint64_t up_to(size_t thread, const struct sender_id *sender_id)
{
    return markers_up_to(&fixture.views[thread], sender_id, &tea);
}

static bool has_file(void)
{
    char path[600];
    struct stat file;
    data_dir_path(&fixture.dir, "reads", path, sizeof path);
    return stat(path, &file) == 0;
}

static void every_thread_gets_the_changes(void **state)
{
    (void)state;
    tell();
    assert_int_equal(fixture.mails, 0);
    markers_raise(fixture.keeper.markers, &ann, true, &tea, 5);
    markers_raise(fixture.keeper.markers, &bob, true, &tea, 6);
    tell();
    tell();
    assert_int_equal(fixture.mails, 2);
    markers_raise(fixture.keeper.markers, &ann, true, &tea, 4); /* not higher */
    tell();
    assert_int_equal(fixture.mails, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(up_to(i, &ann), 5);
        assert_int_equal(up_to(i, &bob), 6);
    }
    assert_ptr_equal(fixture.views[0].buckets[1],
                     fixture.views[1].buckets[1]); /* both threads share the bytes */
}

static void a_restart_keeps_them(void **state)
{
    (void)state;
    markers_raise(fixture.keeper.markers, &ann, true, &tea, 5);
    save();
    assert_true(has_file());
    markers_raise(fixture.keeper.markers, &bob, true, &tea, 6); /* will be saved at the stop */
    restart();
    assert_int_equal(up_to(0, &ann), 5);
    assert_int_equal(up_to(0, &bob), 6);
}

static void before_there_is_a_cluster_nothing_is_saved(void **state)
{
    (void)state;
    fixture.dir.state = DATA_DIR_JOINING;
    markers_raise(fixture.keeper.markers, &ann, true, &tea, 5);
    save();
    assert_false(has_file());
    fixture.dir.state = DATA_DIR_FORMED;
    fixture.dir.cluster[0] = 1;
    save();
    restart();
    assert_int_equal(up_to(0, &ann), 5);
}

static void after_a_disk_error_saving_pauses(void **state)
{
    char path[600];
    (void)state;
    data_dir_path(&fixture.dir, "reads", path, sizeof path);
    assert_int_equal(mkdir(path, 0700), 0);
    markers_raise(fixture.keeper.markers, &ann, true, &tea, 5);
    save();
    assert_int_equal(fixture.keeper.status, ERR_IO);
    assert_int_equal(rmdir(path), 0);
    save();
    assert_false(has_file());
    fixture.keeper.again_ms = 0; /* a minute later */
    save();
    restart();
    assert_int_equal(up_to(0, &ann), 5);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(every_thread_gets_the_changes),
        TEST(a_restart_keeps_them),
        TEST(before_there_is_a_cluster_nothing_is_saved),
        TEST(after_a_disk_error_saving_pauses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

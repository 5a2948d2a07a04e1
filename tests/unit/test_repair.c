/* The search for missing files shares its loop with uploads, downloads and the stop of the node.
 * The long history is made up here: each of its parts takes a millisecond to read. Only a libuv
 * like Debian 12's can make this test fail. */
#include "cluster/files/files.h"
#include "store/read_all.h"
#include "store_fixture.h"

enum { PARTS = 1000 };

static uv_async_t request;
static size_t parts_read;

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_event_reader_rows(struct event_reader *reader, uint64_t number,
                             bool (*on_row)(void *owner, uint64_t number, struct slice bytes),
                             void *owner);

int __wrap_event_reader_rows(struct event_reader *reader, uint64_t number,
                             bool (*on_row)(void *owner, uint64_t number, struct slice bytes),
                             void *owner)
{
    (void)reader;
    (void)number;
    uv_async_send(&request);
    uv_sleep(1);
    if (++parts_read >= PARTS) on_row(owner, 1, slice_make("", 0));
    return 0;
}

static void on_status(void *owner, const struct files_status *status)
{
    (void)owner;
    (void)status;
}

static void on_stopped(void *owner)
{
    (void)owner;
    uv_close((uv_handle_t *)&request, NULL);
}

static void on_request(uv_async_t *async)
{
    struct files *files = async->data;
    async->data = NULL;
    if (files != NULL) files_stop(files, on_stopped, NULL);
}

static void a_request_does_not_wait_until_the_history_is_read(void **state)
{
    static const struct files_view view = {.id = 1,
                                           .self = "n1=127.0.0.1:1",
                                           .members_count = 1,
                                           .members = {{.id = 1, .is_voter = true, .is_up = true}}};
    struct fixture *fixture = *state;
    struct files *files;
    uv_loop_t loop;
    say(fixture, "tea", "hello");
    append(fixture, 1, 1);
    uv_loop_init(&loop);
    struct files_options options = {.loop = &loop,
                                    .dir = fixture->dir,
                                    .store = fixture->store,
                                    .secret = SLICE("a secret of thirty-two bytes..."),
                                    .on_status = on_status};
    assert_int_equal(files_start(&files, &options, NULL), 0);
    files_set_view(files, &view);
    uv_async_init(&loop, &request, on_request);
    request.data = files;

    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_in_range(parts_read, 1, PARTS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_request_does_not_wait_until_the_history_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

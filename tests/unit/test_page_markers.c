/* Read positions on a web thread. The domain thread is made up here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "node/worker/summaries.h"
#include "node/worker/web_thread.h"

enum { PAGES = 200 };

struct page {
    struct live live;
    struct session session;
    struct page_route route;
    struct reading reading;
    struct watcher watcher;
    unsigned informed;
};

static struct {
    struct web_thread thread;
    struct page_markers markers;
    struct summaries summaries;
    struct read_markers *table; /* the table of the domain thread */
    unsigned mails;
    struct page pages[PAGES];
    size_t pages_count;
} fixture;

static struct room_key tea, cake;

/* ---- what readers ask of the others ---- */

void web_thread_to_domain(struct web_thread *thread, struct msg *msg)
{
    const struct marker_msg *read = (const struct marker_msg *)msg;
    (void)thread;
    assert_int_equal(msg->kind, MSG_MARKER);
    markers_raise(fixture.table, &read->sender_id, read->has_name, &read->room, read->seq);
    fixture.mails++;
    mem_free(msg);
}

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_live_inform(struct live *live, int kind, const struct page_info *info);
void __wrap_live_inform(struct live *live, int kind, const struct page_info *info)
{
    assert_null(info);
    assert_int_equal(kind, PAGE_LISTS);
    if (live->state != LIVE_MOUNTED) return; /* as the engine does */
    ((struct page *)live)->informed++;
}

/* ---- helpers ---- */

static struct page *open_page(uint16_t person, const char *room)
{
    struct page *page = &fixture.pages[fixture.pages_count++];
    *page = (struct page){
        .live = {.state = LIVE_MOUNTED, .session = &page->session, .route = &page->route},
        .session = {.principal.id = {{(uint8_t)person, 0, (uint8_t)(person >> 8)}},
                    .principal.name_len = 3}};
    page->route.room_len = (uint8_t)strlen(room);
    memcpy(page->route.room, room, strlen(room));
    page_markers_add(&fixture.markers, &page->reading, &page->live);
    summaries_add(&fixture.summaries, &page->watcher, &page->reading);
    summaries_follow(&fixture.summaries, &page->watcher, true);
    return page;
}

static void close_page(struct page *page)
{
    summaries_remove(&fixture.summaries, &page->watcher);
    page->watcher.person = NULL;
    page_markers_remove(&fixture.markers, &page->reading);
    page->live.state = LIVE_OPENING;
}

/* Sends the changes like markers_keeper_tell. */
static void news_come(void)
{
    struct markers_msg *msg = mem_new(sizeof *msg + READ_BUCKETS * sizeof msg->changes[0]);
    for (size_t i = 0; i < READ_BUCKETS; i++) {
        if (!fixture.table->is_changed[i]) continue;
        fixture.table->is_changed[i] = false;
        msg->changes[msg->count++] = (struct markers_change){
            .bucket = i, .records = shared_copy(buf_slice(&fixture.table->buckets[i]))};
    }
    page_markers_take(&fixture.markers, msg, summaries_take_marker, &fixture.summaries);
    mem_free(msg);
}

static void turn(void)
{
    uv_run(&fixture.thread.loop, UV_RUN_NOWAIT);
}

static uint64_t up_to(const struct page *page, const struct room_key *room)
{
    return page_markers_up_to(&fixture.markers, page->live.session, room);
}

static int setup(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    tea = room_key_of(slice_of("tea"));
    cake = room_key_of(slice_of("cake"));
    fixture.table = markers_new();
    assert_int_equal(uv_loop_init(&fixture.thread.loop), 0);
    page_markers_init(&fixture.markers, &fixture.thread);
    projections_init(&fixture.thread.projections);
    fixture.summaries.markers = &fixture.markers;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < fixture.pages_count; i++)
        if (fixture.pages[i].watcher.person != NULL) close_page(&fixture.pages[i]);
    summaries_close(&fixture.summaries);
    page_markers_stop(&fixture.markers);
    uv_run(&fixture.thread.loop, UV_RUN_DEFAULT);
    page_markers_close(&fixture.markers);
    markers_free(fixture.table);
    return uv_loop_close(&fixture.thread.loop);
}

/* ---- tests ---- */

static void a_page_can_report_a_position_for_every_message(void **state)
{
    (void)state;
    struct page *page = open_page(1, "tea");
    for (uint64_t seq = 1; seq <= 1000; seq++)
        page_markers_seen(&page->reading, seq);
    page_markers_seen(&page->reading, 7);
    assert_int_equal(fixture.mails, 0);
    page_markers_tell(&fixture.markers);
    page_markers_tell(&fixture.markers);
    assert_int_equal(fixture.mails, 1);
    news_come();
    assert_int_equal(up_to(page, &tea), 1000);
    assert_int_equal(up_to(page, &cake), 0);
}

static void the_last_position_is_reported_when_the_page_closes(void **state)
{
    (void)state;
    struct page *page = open_page(1, "tea");
    page_markers_seen(&page->reading, 5);
    close_page(page);
    assert_int_equal(fixture.mails, 1);
    news_come();
    page = open_page(1, "cake"); /* the next page has the position */
    assert_int_equal(up_to(page, &tea), 5);
    close_page(page);
    assert_int_equal(fixture.mails, 1);
}

static void other_pages_of_the_person_are_informed(void **state)
{
    (void)state;
    struct page *phone = open_page(1, "tea"), *desktop = open_page(1, "cake");
    struct page *same_room = open_page(1, "tea"), *home = open_page(1, "");
    struct page *somebody = open_page(2, "tea");
    struct page *neighbour = open_page(257, "tea"); /* another person in the same bucket */
    page_markers_seen(&phone->reading, 5);
    page_markers_tell(&fixture.markers);
    news_come();
    turn();
    assert_int_equal(phone->informed, 0); /* it reported the position itself */
    assert_int_equal(desktop->informed, 1);
    assert_int_equal(same_room->informed, 1);
    assert_int_equal(home->informed, 1);
    assert_int_equal(somebody->informed, 0);
    assert_int_equal(neighbour->informed, 0);

    /* Both pages show the same new message. */
    page_markers_seen(&phone->reading, 6);
    page_markers_seen(&same_room->reading, 6);
    page_markers_tell(&fixture.markers);
    news_come();
    turn();
    assert_int_equal(phone->informed, 0);
    assert_int_equal(same_room->informed, 1);
    assert_int_equal(desktop->informed, 2);
}

static void project(struct projection_change change, size_t times)
{
    struct shared *changes = shared_copy(slice_make(&change, sizeof change));
    for (size_t i = 0; i < times; i++)
        summaries_project(&fixture.summaries, changes);
    shared_unref(changes);
    for (size_t i = 0; i < fixture.pages_count; i++)
        summaries_follow(&fixture.summaries, &fixture.pages[i].watcher, false);
    turn();
}

static void a_change_informs_only_the_pages_that_show_it(void **state)
{
    (void)state;
    struct page *here = open_page(1, "tea"), *elsewhere = open_page(1, "cake");
    struct page *other = open_page(2, "");
    project((struct projection_change){short_id(&tea), CHANGED_LINES, 0}, SUMMARIES_LOG);
    assert_int_equal(here->informed, 1);
    project((struct projection_change){short_id(&tea), CHANGED_THREAD, 7}, 1);
    assert_int_equal(here->informed + elsewhere->informed + other->informed, 1);
    uint64_t target = short_id(&other->session.principal.id);
    project((struct projection_change){short_id(&tea), CHANGED_TARGET, target}, 1);
    assert_int_equal(other->informed, 1);
    assert_int_equal(elsewhere->informed, 0);

    /* A summary that has fallen behind the log does not know what has changed. */
    project((struct projection_change){short_id(&tea), CHANGED_LINES, 0}, SUMMARIES_LOG + 1);
    assert_int_equal(elsewhere->informed, 1);
}

static void a_person_takes_the_positions_of_a_visitor(void **state)
{
    (void)state;
    struct page *visitor = open_page(1, "tea"), *person = open_page(2, "cake");
    const struct sender_id *before = &visitor->session.principal.id,
                           *sender_id = &person->session.principal.id;
    assert_false(page_markers_hand_over(&fixture.markers, before, sender_id));
    page_markers_seen(&visitor->reading, 5);
    page_markers_tell(&fixture.markers);
    news_come();
    assert_true(page_markers_hand_over(&fixture.markers, before, sender_id));
    news_come();
    assert_int_equal(up_to(person, &tea), 5);
    assert_false(page_markers_hand_over(&fixture.markers, before, sender_id));

    /* Later they only rise. */
    struct page *next = open_page(2, "tea");
    page_markers_seen(&next->reading, 9);
    page_markers_seen(&visitor->reading, 7);
    page_markers_tell(&fixture.markers);
    news_come();
    unsigned mails = fixture.mails;
    assert_false(page_markers_hand_over(&fixture.markers, before, sender_id));
    assert_int_equal(fixture.mails, mails);
    assert_int_equal(up_to(person, &tea), 9);
}

static void a_closed_page_is_not_informed(void **state)
{
    (void)state;
    struct page *phone = open_page(1, "tea"), *desktop = open_page(1, "cake");
    page_markers_seen(&phone->reading, 5);
    page_markers_tell(&fixture.markers);
    news_come();
    close_page(desktop);
    turn();
    assert_int_equal(desktop->informed, 0);
}

static void many_pages_are_informed_in_several_turns(void **state)
{
    (void)state;
    struct page *phone = open_page(1, "tea");
    unsigned informed = 0, turns = 0;
    while (fixture.pages_count < PAGES)
        open_page(1, "cake");
    page_markers_seen(&phone->reading, 5);
    page_markers_tell(&fixture.markers);
    news_come();
    while (informed < PAGES - 1) {
        unsigned before = informed;
        turn();
        turns++;
        informed = 0;
        for (size_t i = 0; i < PAGES; i++)
            informed += fixture.pages[i].informed;
        assert_in_range(informed - before, 1, MARKER_PAGES_PER_TURN);
    }
    assert_true(turns >= PAGES / MARKER_PAGES_PER_TURN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_page_can_report_a_position_for_every_message),
        TEST(the_last_position_is_reported_when_the_page_closes),
        TEST(other_pages_of_the_person_are_informed),
        TEST(a_change_informs_only_the_pages_that_show_it),
        TEST(a_person_takes_the_positions_of_a_visitor),
        TEST(a_closed_page_is_not_informed),
        TEST(many_pages_are_informed_in_several_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

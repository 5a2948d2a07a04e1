#include "room_fixture.h"

#include <stdio.h>

#include "base/mem.h"
#include "pages/room/room_shared.h"
#include "store/event_store.h"

struct room_fixture fixture;

/* ---- what rooms ask of the thread ---- */

void web_thread_to_domain(struct web_thread *thread, struct msg *msg)
{
    (void)thread;
    if (msg->kind == MSG_ROOM_CLOSE && fixture.closed_count++ == 0) {
        const struct room_msg *room = (const struct room_msg *)msg;
        memcpy(fixture.closed_first, room->room, room->room_len);
    }
    mem_free(msg); /* requests for a tail are ignored, because tests send tails themselves */
}

/* The thread has no event store. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_event_reader_begin(struct event_reader *reader, struct event_meta *meta);
int __wrap_event_reader_begin(struct event_reader *reader, struct event_meta *meta)
{
    (void)reader;
    (void)meta;
    return ERR_CLOSED;
}

/* ---- the browser ---- */

static void on_sent(struct fake_host *fake, void *connection, struct slice frame)
{
    (void)fake;
    (void)connection;
    fixture.sent_bytes += frame.len;
    if (frame.len > fixture.largest_frame) fixture.largest_frame = frame.len;
    if (memmem(frame.at, frame.len, "\"lv:lt\",\"diff\"", 14) != NULL) fixture.diffs++;
    const char *problem = client_tree_receive(&fixture.tree, frame);
    if (problem != NULL) fail_msg("%s", problem);
}

static void on_ready(struct room_waiter *waiter, int status)
{
    assert_int_equal(status, 0);
    struct topic *topic = room_topic(fixture.thread.rooms, waiter->room, fixture.locale);
    live_opened(fixture.live, topic);
}

static void on_messages(struct room_waiter *waiter)
{
    (void)waiter;
    fixture.waiter_told++;
}

void wait_for_room(struct room_waiter *waiter, const char *name)
{
    struct room_access *access =
        room_access_new(NULL, NULL, &fixture.kari.principal, slice_from(name));
    assert_non_null(access);
    rooms_open(fixture.thread.rooms, waiter, access);
    room_access_unref(access);
}

static void on_open(void *owner, struct live *live)
{
    (void)owner;
    fixture.live = live;
    fixture.waiter = (struct room_waiter){.on_ready = on_ready, .on_messages = on_messages};
    wait_for_room(&fixture.waiter, "lobby");
}

static void on_close(void *owner, struct live *live)
{
    (void)owner;
    (void)live;
    rooms_leave(fixture.thread.rooms, &fixture.waiter);
}

void join(void)
{
    struct buf session, frame;
    buf_init(&session, TOKEN_MAX);
    token_add_session(&session, &fixture.fake.host.keys, &fixture.kari);
    buf_init(&frame, 8 * 1024);
    buf_printf(&frame,
               "[\"4\",\"4\",\"lv:lt\",\"phx_join\",{\"url\":\"http://h/lobby\",\"params\":{"
               "\"tz\":0},\"session\":\"%.*s\"}]",
               (int)session.len, session.at);
    assert_int_equal(channel_receive(&fixture.socket.channel, buf_slice(&frame)), 0);
    buf_close(&frame);
    buf_close(&session);
}

int room_setup(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    uv_loop_init(&fixture.thread.loop);
    fixture.thread.config = &fixture.config;
    fixture.thread.rooms = rooms_new(&fixture.thread, &fixture.fake.host.live);
    fixture.sender = slice_of("Maja");
    client_tree_init(&fixture.tree);
    fake_host_init(&fixture.fake);
    fixture.fake.on_sent = on_sent;
    fixture.fake.host.live.open = on_open;
    fixture.fake.host.live.close = on_close;
    fixture.kari = fake_identity(&fixture.fake, slice_of("1"), slice_of("Kari"));
    page_socket_init(&fixture.socket, &fixture.fake.host.live, NULL, fixture.kari.csrf);

    struct room_msg recent = {.room_len = 5, .room = "lobby", .next_seq = 1};
    join();
    rooms_loaded(fixture.thread.rooms, &recent);
    assert_non_null(fixture.tree.root);
    return 0;
}

int room_teardown(void **state)
{
    (void)state;
    page_socket_close(&fixture.socket);
    rooms_free(fixture.thread.rooms);
    client_tree_close(&fixture.tree);
    fake_host_close(&fixture.fake);
    assert_int_equal(uv_loop_close(&fixture.thread.loop), 0);
    return 0;
}

void say_text(size_t count, struct slice text)
{
    for (size_t i = 0; i < count; i++) {
        uint64_t number = ++fixture.number;
        struct event event = {.number = number,
                              .index = number,
                              .seq = number,
                              .room = slice_of("lobby"),
                              .sender = fixture.sender,
                              .body = text,
                              .sender_id = {{1}},
                              .at_ms = MORNING_MS,
                              .previous_at_ms = number == 1 ? 0 : MORNING_MS,
                              .run = (uint32_t)((number - 1) % RUN_MAX)};
        memcpy(event.id.bytes, &number, sizeof number);
        struct shared *bytes = event_encode(&event);
        assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), 0);
        rooms_add(fixture.thread.rooms, &event, bytes, 0);
        shared_unref(bytes);
    }
}

void say(size_t count, size_t text_len)
{
    char *text = mem_new(text_len);
    memset(text, 'a', text_len);
    say_text(count, slice_make(text, text_len));
    mem_free(text);
}

void turn_ends(void)
{
    uv_update_time(&fixture.thread.loop);
    rooms_flush(fixture.thread.rooms);
}

void assert_shows_last(uint64_t count)
{
    assert_int_equal(fixture.tree.children_count, count);
    for (size_t i = 0; i < count; i++) {
        char id[32];
        snprintf(id, sizeof id, "m-%llu", (unsigned long long)(fixture.number - count + 1 + i));
        assert_string_equal(fixture.tree.children[i].id, id);
    }
}

bool shows(const char *text)
{
    struct buf html;
    buf_init(&html, FAKE_FRAME_MAX);
    assert_null(client_tree_html(&fixture.tree, &html));
    buf_add_char(&html, '\0');
    bool found = strstr(html.at, text) != NULL;
    buf_close(&html);
    return found;
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer;
    rooms_flush(fixture.thread.rooms);
}

void turns_until_a_diff(void)
{
    uv_timer_t timer;
    size_t before = fixture.diffs;
    uv_timer_init(&fixture.thread.loop, &timer);
    uv_timer_start(&timer, on_timer, 1, 1);
    while (fixture.diffs == before)
        uv_run(&fixture.thread.loop, UV_RUN_ONCE);
    uv_close((uv_handle_t *)&timer, NULL);
    uv_run(&fixture.thread.loop, UV_RUN_DEFAULT);
}

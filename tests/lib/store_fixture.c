#include "store_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const struct chat_limits store_limits = {.text_code_points_max = 4000};

void open_store(struct fixture *fixture)
{
    struct errmsg errmsg = {.text = ""};
    int rv = event_store_open(&fixture->store,
                              &(struct event_store_options){.dir = fixture->store_dir}, &errmsg);
    if (rv != 0) fail_msg("%s", errmsg.text);
}

int store_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    snprintf(fixture->dir, sizeof fixture->dir, "/tmp/livetea-test-store-XXXXXX");
    if (mkdtemp(fixture->dir) == NULL) return -1;
    snprintf(fixture->store_dir, sizeof fixture->store_dir, "%s/history", fixture->dir);
    snprintf(fixture->file, sizeof fixture->file, "%s/data.mdb", fixture->store_dir);
    chat_init(&fixture->chat, &store_limits);
    open_store(fixture);
    *state = fixture;
    return 0;
}

int store_teardown(void **state)
{
    struct fixture *fixture = *state;
    event_store_close(fixture->store);
    chat_close(&fixture->chat);
    for (size_t i = 0; i < fixture->count; i++)
        shared_unref(fixture->events[i]);
    char path[128];
    static const char *const files[] = {"data.mdb", "lock.mdb"};
    for (size_t i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s/%s", fixture->store_dir, files[i]);
        unlink(path);
    }
    rmdir(fixture->store_dir);
    rmdir(fixture->dir);
    free(fixture);
    return 0;
}

struct command_id id_of(uint64_t n)
{
    struct command_id id = {.bytes = {0x77}};
    memcpy(id.bytes + 8, &n, sizeof n);
    return id;
}

void apply(struct fixture *fixture, const struct command *command, uint64_t index)
{
    struct event event;
    assert_int_equal(chat_apply(&fixture->chat, command, index, &event), CHAT_APPLIED);
    fixture->events[fixture->count] = event_encode(&event);
    chat_remember(&fixture->chat, &event, fixture->events[fixture->count]);
    fixture->count++;
}

void say(struct fixture *fixture, const char *room, const char *text)
{
    struct command command = {.room = slice_from(room),
                              .sender = slice_of("Maja"),
                              .text = slice_from(text),
                              .sender_id = {.bytes = {(uint8_t)(fixture->count % 3)}},
                              .id = id_of(fixture->count + 1),
                              .unseen_up_to = fixture->count,
                              .at_ms = 1000 + (int64_t)fixture->count,
                              .salt = {.is_set = fixture->count % 4 >= 2, .bytes = {7}}};
    apply(fixture, &command, fixture->count / 2 + 1);
}

int append_from(struct fixture *fixture, uint64_t first, size_t count, struct errmsg *errmsg)
{
    return event_store_append(fixture->store,
                              &(struct event_append){.events = fixture->events + (first - 1),
                                                     .events_count = count,
                                                     .index = (first + count - 2) / 2 + 1,
                                                     .raft_durable = first},
                              errmsg);
}

void append(struct fixture *fixture, uint64_t first, size_t count)
{
    struct errmsg errmsg = {.text = ""};
    if (append_from(fixture, first, count, &errmsg) != 0) fail_msg("%s", errmsg.text);
}

void reopen(struct fixture *fixture)
{
    event_store_close(fixture->store);
    open_store(fixture);
}

void check_sound(struct fixture *fixture)
{
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    if (event_store_verify(fixture->store, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
}

void check_through_restarts(struct fixture *fixture,
                            void (*check)(struct fixture *fixture, const struct chat *restored))
{
    for (int step = 0; step < 3; step++) {
        struct event_store_damage damage;
        struct chat restored;
        if (step == 1) reopen(fixture);
        if (step == 2)
            assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, NULL), 0);
        check_sound(fixture);
        chat_init(&restored, &store_limits);
        assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
        check(fixture, &restored);
        chat_close(&restored);
    }
}

uint64_t last_number(struct fixture *fixture)
{
    struct event_meta meta;
    event_store_meta(fixture->store, &meta);
    return meta.number;
}

void say_many(struct fixture *fixture, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char text[32];
        snprintf(text, sizeof text, "message %zu", fixture->count + 1);
        say(fixture, i % 5 == 0 ? "cake" : i % 7 == 0 ? "tea-room" : "tea", text);
    }
}

struct event_reader *begin_reading(struct fixture *fixture)
{
    struct event_reader *reader = NULL;
    assert_int_equal(event_reader_open(&reader, fixture->store, NULL), 0);
    assert_int_equal(event_reader_begin(reader, NULL), 0);
    return reader;
}

bool collect(void *owner, const struct event *event, struct slice bytes)
{
    struct page *page = owner;
    struct event again;
    assert_int_equal(event_decode(&again, bytes, NULL), 0);
    assert_true(again.number == event->number);
    page->numbers[page->count] = event->number;
    page->seqs[page->count] = event->seq;
    page->count++;
    return page->stop_after == 0 || page->count < page->stop_after;
}

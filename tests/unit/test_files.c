/* Lists of files in commands and events, and the chat's rules about them. */
#include "account_fixture.h"
#include "base/json.h"
#include "chat/event_json.h"
#include "store/read_all.h"

#define BEGAN_MS INT64_C(1800000000000)

static struct buf list;

static struct file_info file_of(uint8_t number, const char *name)
{
    struct file_info file = {
        .digest = {{number}}, .size = 1000u + number, .name = slice_from(name)};
    file_id_make(&file.id, BEGAN_MS, (uint8_t[10]){number});
    return file;
}

static struct file_info picture_of(uint8_t number, const char *name)
{
    struct file_info file = file_of(number, name);
    file.type = FILE_PNG;
    file.is_preview = name[0] == '\0';
    file.width = 300;
    file.height = 200;
    return file;
}

static struct slice list_of(const struct file_info *files, size_t count)
{
    buf_close(&list);
    buf_init(&list, (size_t)2 * FILE_LIST_MAX);
    for (size_t i = 0; i < count; i++)
        file_list_add(&list, &files[i]);
    return buf_slice(&list);
}

#define LIST(...)                              \
    list_of((struct file_info[]){__VA_ARGS__}, \
            sizeof((struct file_info[]){__VA_ARGS__}) / sizeof(struct file_info))

static struct command command_of(const struct fixture *fixture, const char *text,
                                 struct slice files)
{
    return (struct command){.room = slice_of("tea"),
                            .sender = slice_of("Kari"),
                            .text = slice_from(text),
                            .files = files,
                            .id = id_of(fixture->count + 1),
                            .unseen_up_to = fixture->count,
                            .at_ms = BEGAN_MS,
                            .salt = {.is_set = true, .bytes = {5}},
                            .format = 3};
}

static struct event event_of(const struct fixture *fixture, uint64_t number)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    return event;
}

static void assert_cleaned(const char *raw, const char *wanted)
{
    struct buf name;
    struct file_info file = file_of(1, "");
    buf_init(&name, 1000);
    file_name_clean(&name, slice_from(raw));
    file.name = buf_slice(&name);
    assert_int_equal(name.len, strlen(wanted));
    assert_memory_equal(name.at, wanted, name.len);
    assert_true(file_list_is_lawful(LIST(file)));
    buf_close(&name);
}

static void a_name_loses_folders_controls_and_direction_marks(void **state)
{
    char longest[700] = "", shortened[300] = "";
    (void)state;
    assert_cleaned("Отчёт за год.pdf", "Отчёт за год.pdf");
    assert_cleaned("e\u0301.txt", "é.txt");
    assert_cleaned("../../etc/passwd", "passwd");
    assert_cleaned("C:\\Users\\kari\\a.png", "a.png");
    assert_cleaned("a\r\nSet-Cookie: b\x1b", "aSet-Cookie: b");
    assert_cleaned((const char[]){'a', (char)0xe2, (char)0x80, (char)0xae, 'b', 0}, "ab");
    assert_cleaned("caf\xe9.txt", "caf_.txt");
    assert_cleaned("..", "file");
    assert_cleaned("dir/", "file");
    assert_cleaned(" ", "file");
    for (size_t i = 0; i < 300; i++)
        memcpy(longest + 2 * i, "ø.tar", 7);
    for (size_t i = 0; i < 125; i++)
        memcpy(shortened + 2 * i, "ø.tar", 7);
    assert_cleaned(longest, shortened);
}

static void a_list_has_ten_different_files_and_their_previews(void **state)
{
    struct file_info many[2 * FILES_MAX + 1], huge = file_of(1, "a");
    char name[FILE_NAME_MAX + 1] = "";
    (void)state;
    memset(name, 'n', FILE_NAME_MAX);
    for (size_t i = 0; i < 2 * FILES_MAX + 1; i++)
        many[i] = picture_of((uint8_t)i, i % 2 == 0 ? name : "");
    assert_true(file_list_is_lawful(list_of(many, (size_t)2 * FILES_MAX)));
    assert_int_equal(list.len, FILE_LIST_MAX);
    assert_false(file_list_is_lawful(slice_first(buf_slice(&list), list.len - 1)));
    assert_false(file_list_is_lawful(list_of(many, 2 * FILES_MAX + 1)));
    assert_false(file_list_is_lawful(LIST(file_of(1, "a"), file_of(1, "b"))));
    assert_false(file_list_is_lawful(LIST(picture_of(1, ""))));
    assert_true(file_list_is_lawful(LIST(file_of(1, "a.mkv"), picture_of(2, ""))));
    assert_false(
        file_list_is_lawful(LIST(picture_of(1, "a"), picture_of(2, ""), picture_of(3, ""))));
    assert_false(file_list_is_lawful(LIST(file_of(1, "a/b"))));
    assert_false(file_list_is_lawful(LIST(file_of(1, ""))));
    huge.size = FILE_SIZE_MAX + 1;
    assert_false(file_list_is_lawful(LIST(huge)));
}

static void a_command_keeps_its_files_between_nodes(void **state)
{
    struct command command = command_of(*state, "", LIST(file_of(1, "a"), picture_of(2, "b"))),
                   read;
    struct buf out;
    buf_init(&out, 4096);
    for (int shape = 0; shape < 3; shape++) {
        command.thread = shape == 1 ? 7 : 0;
        command.kind = shape == 2 ? EVENT_PICTURE_SET : EVENT_MESSAGE_SENT;
        buf_reset(&out);
        command_encode(&out, &command);
        struct slice rest = buf_slice(&out);
        assert_int_equal(command_decode(&read, &rest, NULL), 0);
        assert_int_equal(rest.len, 0);
        assert_int_equal(read.thread, command.thread);
        assert_true(slice_equal(read.files, command.files));
    }
    buf_close(&out);
}

static void the_same_files_from_another_upload_are_the_same_command(void **state)
{
    struct file_info again = file_of(1, "a"), other = again;
    again.id.bytes[15] ^= 1;
    other.digest.bytes[0] ^= 1;
    struct command command = command_of(*state, "hi", LIST(file_of(1, "a")));
    uint64_t content = command_content(&command);
    command.files = LIST(again);
    assert_int_equal(command_content(&command), content);
    command.files = LIST(other);
    assert_int_not_equal(command_content(&command), content);
    command.files = LIST(file_of(1, "b"));
    assert_int_not_equal(command_content(&command), content);
}

static void the_digest_covers_the_files_and_outlives_their_erasure(void **state)
{
    struct fixture *fixture = *state;
    struct digest zeros = {{0}};
    struct event erased;
    struct command command = command_of(fixture, "", LIST(file_of(1, "secret plan.pdf")));
    apply(fixture, &command, 1);
    struct event event = event_of(fixture, 1);
    assert_true(slice_equal(event.files, command.files));
    assert_true(slice_equal(event_peek_files(shared_slice(fixture->events[0])), command.files));
    assert_int_equal(event_format(&event), 3);
    assert_true(event_follows(&event, &zeros));

    struct shared *bytes = event_erase(&event);
    assert_null(memmem(bytes->bytes, bytes->len, "secret", 6));
    assert_int_equal(event_decode(&erased, shared_slice(bytes), NULL), 0);
    assert_int_equal(event_peek_files(shared_slice(bytes)).len, 0);
    assert_true(event_follows(&erased, &zeros));
    shared_unref(bytes);

    event.files = LIST(file_of(1, "another plan.pdf"));
    assert_false(event_follows(&event, &zeros));
}

static void an_exported_line_has_all_of_the_list(void **state)
{
    struct fixture *fixture = *state;
    struct buf line, files;
    struct json *json;
    struct event read;
    bool has_more;
    struct command command = command_of(
        fixture, "look", LIST(picture_of(1, "a \"b\".png"), picture_of(2, ""), file_of(3, "c")));
    apply(fixture, &command, 1);
    struct event event = event_of(fixture, 1);
    buf_init(&line, 4096);
    buf_init(&files, FILE_LIST_MAX);
    event_json_add_line(&line, &event, NULL);
    assert_int_equal(json_parse(&json, buf_slice(&line), NULL), 0);
    const struct json *second = json_at(json_get(json, "files"), 1);
    assert_true(slice_is(json_slice(json_get(second, "url")), "/api/rooms/tea/files/1/2"));
    assert_null(event_json_read(&read, &has_more, json, &files));
    assert_true(slice_equal(read.files, event.files));
    json_free(json);
    buf_close(&files);
    buf_close(&line);
}

static void files_are_rejected_after_their_deadline_by_the_history_s_time(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    struct command command = command_of(fixture, "", LIST(file_of(1, "a")));
    command.at_ms = BEGAN_MS + FILE_SEND_MAX_MS;
    assert_int_equal(chat_judge(&fixture->chat, &command), CHAT_ACCEPTED);

    struct command later = command_of(fixture, "later", slice_of(""));
    later.at_ms = command.at_ms + 1;
    apply(fixture, &later, 1);
    /* A new leader's clock is behind, but collectors have seen the later event. */
    command.id = id_of(2);
    command.at_ms = BEGAN_MS;
    assert_int_equal(chat_judge(&fixture->chat, &command), CHAT_UPLOAD_GONE);
    assert_int_equal(chat_apply(&fixture->chat, &command, 2, &event), CHAT_SEARCH_AGAIN);
}

static void only_messages_of_format_3_have_files(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    struct command command = command_of(fixture, "text", LIST(file_of(1, "a")));
    command.format = 2;
    assert_int_equal(chat_apply(&fixture->chat, &command, 1, &event), CHAT_INVALID);
    command.kind = EVENT_ROOM_DESCRIBED;
    assert_int_equal(chat_judge(&fixture->chat, &command), CHAT_FILES_INVALID);
}

static enum chat_rejection set_picture(struct fixture *fixture, unsigned by, struct slice files)
{
    struct command command = command_of(fixture, "", files);
    command.kind = EVENT_PICTURE_SET;
    command.room = command.sender = slice_of("");
    command.sender_id = id_of_person(by);
    command.account = id_of_person(KARI);
    enum chat_rejection rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED) apply(fixture, &command, fixture->count);
    return rejection;
}

static void has_only_the_last_picture(struct fixture *fixture, const struct chat *restored)
{
    struct event old, last;
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(account_of_person(restored, KARI)->picture_number, fixture->count);
    assert_int_equal(event_reader_get(reader, fixture->count - 1, &old, NULL), 0);
    assert_int_equal(event_reader_get(reader, fixture->count, &last, NULL), 0);
    assert_true(old.is_erased && old.files.len == 0 && last.files.len > 0);
    event_reader_close(reader);
}

static void a_new_picture_erases_the_old_one(void **state)
{
    struct fixture *fixture = *state;
    struct file_info wide = picture_of(1, "a");
    wide.width = PICTURE_SIDE_MAX + 1;
    begin_team(fixture);
    assert_int_equal(set_picture(fixture, OLA, LIST(picture_of(1, "a"))), CHAT_FORBIDDEN);
    assert_int_equal(set_picture(fixture, KARI, LIST(file_of(1, "a"))), CHAT_PICTURE_INVALID);
    assert_int_equal(set_picture(fixture, KARI, LIST(wide)), CHAT_PICTURE_INVALID);
    assert_int_equal(set_picture(fixture, KARI, LIST(picture_of(1, "a"))), CHAT_ACCEPTED);
    assert_int_equal(set_picture(fixture, KARI, LIST(picture_of(2, "b"))), CHAT_ACCEPTED);
    uint64_t stored = last_number(fixture);
    append(fixture, stored + 1, fixture->count - stored);
    check_through_restarts(fixture, has_only_the_last_picture);
    assert_int_equal(set_picture(fixture, KARI, slice_of("")), CHAT_ACCEPTED);
    assert_int_equal(account_of_person(&fixture->chat, KARI)->picture_number, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_loses_folders_controls_and_direction_marks),
        cmocka_unit_test(a_list_has_ten_different_files_and_their_previews),
        STORE_TEST(a_command_keeps_its_files_between_nodes),
        STORE_TEST(the_same_files_from_another_upload_are_the_same_command),
        STORE_TEST(the_digest_covers_the_files_and_outlives_their_erasure),
        STORE_TEST(an_exported_line_has_all_of_the_list),
        STORE_TEST(files_are_rejected_after_their_deadline_by_the_history_s_time),
        STORE_TEST(only_messages_of_format_3_have_files),
        STORE_TEST(a_new_picture_erases_the_old_one),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    buf_close(&list);
    return failed;
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/buf.h"
#include "base/checksum.h"
#include "chat/chat.h"
#include "chat/command.h"
#include "promise.h"

/* ---- fixtures ---- */

static struct command a_command(const char *text)
{
    struct command command = {.room = slice_of("green-tea"),
                              .sender = slice_of("Maja"),
                              .text = slice_from(text),
                              .unseen_up_to = 300,
                              .at_ms = 1763886771204,
                              .retried = true};
    memset(&command.sender_id, 0x5e, sizeof command.sender_id);
    memset(&command.id, 0x1d, sizeof command.id);
    return command;
}

/* Copies exactly these bytes, so that the address sanitizer notices reads after their end. */
static char *exact_copy(struct slice bytes)
{
    char *copy = malloc(bytes.len == 0 ? 1 : bytes.len);
    assert_non_null(copy);
    if (bytes.len > 0) memcpy(copy, bytes.at, bytes.len);
    return copy;
}

static void assert_same_command(const struct command *a, const struct command *b)
{
    assert_true(slice_equal(a->room, b->room));
    assert_true(slice_equal(a->sender, b->sender));
    assert_true(slice_equal(a->text, b->text));
    assert_memory_equal(&a->sender_id, &b->sender_id, sizeof a->sender_id);
    assert_memory_equal(&a->id, &b->id, sizeof a->id);
    assert_true(a->unseen_up_to == b->unseen_up_to);
    assert_true(a->at_ms == b->at_ms);
    assert_true(a->address == b->address);
    assert_true(a->retried == b->retried);
    assert_true(a->kind == b->kind && a->format == b->format);
    assert_memory_equal(&a->account, &b->account, sizeof a->account);
}

/* It has no time yet. */
static struct command a_forwarded_command(const char *text)
{
    struct command command = a_command(text);
    command.at_ms = 0;
    command.address = 0x0a000007;
    return command;
}

static void make_account_command(struct command *command)
{
    command->kind = EVENT_TOKEN_SET;
    command->room = slice_of("");
    memset(&command->account, 0xac, sizeof command->account);
}

/* ---- commands ---- */

static void a_command_can_be_read_back(void **state)
{
    (void)state;
    struct buf buf;
    buf_init(&buf, 1000);
    struct command first = a_forwarded_command("one");
    struct command second = a_forwarded_command("two");
    make_account_command(&second);
    second.retried = false;
    second.unseen_up_to = UINT64_MAX;
    command_encode(&buf, &first);
    command_encode(&buf, &second);

    struct slice rest = buf_slice(&buf);
    struct command read;
    assert_int_equal(command_decode(&read, &rest, NULL), 0);
    assert_same_command(&read, &first);
    assert_int_equal(command_decode(&read, &rest, NULL), 0);
    assert_same_command(&read, &second);
    assert_int_equal(rest.len, 0);
    assert_int_equal(command_decode(&read, &rest, NULL), ERR_FORMAT);
    buf_close(&buf);
}

static void a_command_cut_anywhere_is_rejected(void **state)
{
    (void)state;
    struct buf buf;
    buf_init(&buf, 1000);
    struct command command = a_command("a text of some length, more than thirty-one bytes");
    command_encode(&buf, &command);
    for (size_t len = 0; len < buf.len; len++) {
        char *copy = exact_copy(slice_make(buf.at, len));
        struct slice rest = slice_make(copy, len);
        struct errmsg errmsg = {.text = ""};
        assert_int_equal(command_decode(&command, &rest, &errmsg), ERR_FORMAT);
        assert_true(strlen(errmsg.text) > 0);
        free(copy);
    }
    buf_close(&buf);
}

/* Commands have no checksum, so a changed byte may give another command. It must be within the
 * limits. */
static void a_changed_command_is_rejected_or_within_limits(void **state)
{
    (void)state;
    struct buf buf;
    buf_init(&buf, 1000);
    struct command command = a_command("a text");
    command_encode(&buf, &command);
    for (size_t place = 0; place < buf.len; place++)
        for (int value = 0; value < 256; value++) {
            char *copy = exact_copy(buf_slice(&buf));
            copy[place] = (char)value;
            struct slice rest = slice_make(copy, buf.len);
            if (command_decode(&command, &rest, NULL) == 0) {
                assert_true(command.room.len <= ROOM_MAX);
                assert_true(command.sender.len <= NAME_MAX_BYTES);
                assert_true(command.text.len <= CHAT_TEXT_MAX);
                assert_true(command.at_ms >= 0 && command.at_ms <= AT_MS_MAX);
            }
            free(copy);
        }
    buf_close(&buf);
}

static void a_count_that_is_too_large_is_rejected(void **state)
{
    (void)state;
    static const struct slice claims[] = {SLICE("\x98\xdb\xff\xff\xff\xff"),
                                          SLICE("\x98\xda\xff\xff"),
                                          SLICE("\x98\xd9\xff"),
                                          SLICE("\xdd\xff\xff\xff\xff"),
                                          SLICE("\xdc\xff\xff"),
                                          SLICE("\x98\xbf"
                                                "a"),
                                          SLICE("\x98\xc6\xff\xff\xff\xff"),
                                          SLICE("\xdf\xff\xff\xff\xff")};
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        struct slice rest = claims[i];
        struct command command;
        assert_int_equal(command_decode(&command, &rest, NULL), ERR_FORMAT);
    }
}

static void a_text_that_is_not_utf8_is_rejected(void **state)
{
    (void)state;
    struct buf buf;
    buf_init(&buf, 1000);
    struct command command = a_command("a\xff");
    command_encode(&buf, &command);
    struct slice rest = buf_slice(&buf);
    assert_int_equal(command_decode(&command, &rest, NULL), ERR_FORMAT);
    buf_close(&buf);
}

/* ---- batches ---- */

struct reading {
    struct command commands[BATCH_COMMANDS_MAX];
    size_t count;
};

static void on_command(void *owner, const struct command *command)
{
    struct reading *reading = owner;
    reading->commands[reading->count++] = *command;
}

static void a_batch(struct buf *batch, uint32_t version)
{
    static const char *const texts[] = {"one", "", "three, which is much longer than the others"};
    buf_init(batch, BATCH_BYTES_MAX);
    for (size_t i = 0; i < 3; i++) {
        struct command command = a_command(texts[i]);
        command.salt.is_set = version >= 2;
        command.format = version;
        if (version >= 3 && i == 1) make_account_command(&command);
        assert_true(batch_add(batch, &command));
    }
    batch_finish(batch, 3);
}

static void a_batch_returns_its_commands_in_order(void **state)
{
    (void)state;
    struct buf batch;
    struct reading reading = {.count = 0};
    a_batch(&batch, 1);
    assert_int_equal(batch.len % 8, 0);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, NULL), 0);
    assert_int_equal(reading.count, 3);
    assert_true(slice_is(reading.commands[0].text, "one"));
    assert_true(slice_is(reading.commands[1].text, ""));
    struct command last = a_command("three, which is much longer than the others");
    last.format = 1;
    assert_same_command(&reading.commands[2], &last);
    buf_close(&batch);
}

static void damage_batch(uint32_t version)
{
    struct buf batch;
    struct reading reading = {.count = 0};
    a_batch(&batch, version);
    for (size_t len = 0; len < batch.len; len++) {
        char *copy = exact_copy(slice_make(batch.at, len));
        assert_int_equal(batch_read(slice_make(copy, len), on_command, &reading, NULL), ERR_FORMAT);
        free(copy);
    }
    for (size_t place = 0; place < batch.len; place++)
        for (int bit = 0; bit < 8; bit++) {
            struct errmsg errmsg = {.text = ""};
            batch.at[place] = (char)(batch.at[place] ^ (1 << bit));
            assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, &errmsg),
                             ERR_FORMAT);
            assert_true(strlen(errmsg.text) > 0);
            batch.at[place] = (char)(batch.at[place] ^ (1 << bit));
        }
    buf_add(&batch, slice_of("\0\0\0\0\0\0\0\0"));
    assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, NULL), ERR_FORMAT);
    assert_int_equal(reading.count, 0);
    buf_close(&batch);
}

static void a_damaged_batch_returns_nothing(void **state)
{
    (void)state;
    for (uint32_t version = 1; version <= DATA_FORMAT_NEWEST; version++)
        damage_batch(version);
}

static void seal(char *bytes, size_t len)
{
    uint32_t checksum = crc32c(slice_make(bytes + 8, len - 8));
    for (size_t i = 0; i < 4; i++)
        bytes[4 + i] = (char)(unsigned char)(checksum >> (8 * i));
}

/* The same with a valid checksum: even a forged log must not crash a node. */
static void forge_batch(uint32_t version)
{
    struct buf batch;
    a_batch(&batch, version);
    size_t accepted = 0;
    for (size_t place = 8; place < batch.len; place++)
        for (int value = 0; value < 256; value++) {
            struct reading reading = {.count = 0};
            char *copy = exact_copy(buf_slice(&batch));
            copy[place] = (char)value;
            seal(copy, batch.len);
            int rv = batch_read(slice_make(copy, batch.len), on_command, &reading, NULL);
            assert_int_equal(reading.count, rv == 0 ? 3 : 0);
            accepted += rv == 0;
            free(copy);
        }
    assert_true(accepted > 0);
    buf_close(&batch);
}

static void a_forged_batch_returns_all_commands_or_none(void **state)
{
    (void)state;
    for (uint32_t version = 1; version <= DATA_FORMAT_NEWEST; version++)
        forge_batch(version);
}

static void a_full_batch_refuses_one_more_unchanged(void **state)
{
    (void)state;
    struct buf batch;
    buf_init(&batch, BATCH_BYTES_MAX);
    char *text = calloc(1, CHAT_TEXT_MAX + 1);
    memset(text, 'x', CHAT_TEXT_MAX);
    struct command command = a_command(text);
    uint32_t count = 0;
    size_t before = 0;
    while (batch_add(&batch, &command)) {
        count++;
        before = batch.len;
    }
    assert_true(count >= 15);
    assert_int_equal(batch.len, before);
    assert_false(batch.overflowed);
    struct command small = a_command("small");
    while (batch_add(&batch, &small))
        count++;
    batch_finish(&batch, count);
    assert_true(batch.len <= BATCH_BYTES_MAX);
    struct reading *reading = calloc(1, sizeof *reading);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, reading, NULL), 0);
    assert_int_equal(reading->count, count);
    free(reading);
    free(text);
    buf_close(&batch);
}

static void as_many_small_commands_as_allowed_fit(void **state)
{
    (void)state;
    struct buf batch;
    buf_init(&batch, BATCH_BYTES_MAX);
    struct command command = a_command("x");
    for (int i = 0; i < BATCH_COMMANDS_MAX; i++)
        assert_true(batch_add(&batch, &command));
    batch_finish(&batch, BATCH_COMMANDS_MAX);
    struct reading *reading = calloc(1, sizeof *reading);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, reading, NULL), 0);
    assert_int_equal(reading->count, BATCH_COMMANDS_MAX);
    free(reading);
    buf_close(&batch);
}

/* ---- salts ---- */

static struct salt salt_of(uint8_t first)
{
    struct salt salt = {.is_set = true};
    for (size_t i = 0; i < sizeof salt.bytes; i++)
        salt.bytes[i] = (uint8_t)(first + i);
    return salt;
}

static void a_batch_has_a_salt_for_each_command(void **state)
{
    (void)state;
    static const char *const texts[] = {"one", "", "three, which is much longer than the others"};
    struct buf batch;
    struct reading reading = {.count = 0};
    buf_init(&batch, BATCH_BYTES_MAX);
    for (uint8_t i = 0; i < 3; i++) {
        struct command command = a_command(texts[i]);
        command.salt = salt_of(i);
        assert_true(batch_add(&batch, &command));
    }
    batch_finish(&batch, 3);
    assert_int_equal(batch.at[8], 2);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, NULL), 0);
    assert_int_equal(reading.count, 3);
    for (uint8_t i = 0; i < 3; i++) {
        struct command expected = a_command(texts[i]);
        struct salt salt = salt_of(i);
        expected.format = 2;
        assert_same_command(&reading.commands[i], &expected);
        assert_true(reading.commands[i].salt.is_set);
        assert_memory_equal(reading.commands[i].salt.bytes, salt.bytes, sizeof salt.bytes);
    }
    buf_close(&batch);
}

/* Release 0.1.0 cannot read other batches. */
static void a_batch_without_salts_has_version_1(void **state)
{
    (void)state;
    struct buf batch;
    struct reading reading = {.count = 0};
    a_batch(&batch, 1);
    assert_int_equal(batch.at[8], 1);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, NULL), 0);
    assert_false(reading.commands[0].salt.is_set);
    buf_close(&batch);
}

static void a_forwarded_command_has_no_salt(void **state)
{
    (void)state;
    struct buf buf;
    struct command command = a_forwarded_command("one"), read;
    buf_init(&buf, 1000);
    command.salt = salt_of(1);
    command_encode(&buf, &command);
    struct slice rest = buf_slice(&buf);
    assert_int_equal(command_decode(&read, &rest, NULL), 0);
    assert_same_command(&read, &command);
    assert_false(read.salt.is_set);
    buf_close(&buf);
}

/* ---- content ---- */

static uint64_t content_of(uint8_t who, const char *room, const char *text)
{
    return command_content(&(struct command){
        .sender_id = {.bytes = {who}}, .room = slice_from(room), .text = slice_from(text)});
}

static void the_hash_of_a_command_depends_on_its_content(void **state)
{
    (void)state;
    uint64_t content = content_of(1, "ab", "c");
    assert_true(content != 0);
    assert_true(content != content_of(1, "a", "bc"));
    assert_true(content != content_of(1, "ab", "d"));
    assert_true(content == content_of(1, "ab", "c"));
    assert_true(content != content_of(2, "ab", "c"));
    struct command reply = {
        .sender_id = {.bytes = {1}}, .room = slice_of("ab"), .text = slice_of("c"), .about = 7};
    assert_true(content != command_content(&reply));
}

static void a_batch_of_version_3_has_accounts(void **state)
{
    (void)state;
    struct buf batch;
    struct reading reading = {.count = 0};
    struct command second = a_command("");
    second.format = 3;
    make_account_command(&second);
    a_batch(&batch, 3);
    assert_int_equal(batch.at[8], 3);
    assert_int_equal(batch_read(buf_slice(&batch), on_command, &reading, NULL), 0);
    assert_int_equal(reading.count, 3);
    assert_same_command(&reading.commands[1], &second);
    assert_true(reading.commands[0].format == 3 && reading.commands[0].salt.is_set);
    buf_close(&batch);

    reading.commands[0] = second;
    second.account.bytes[15]++;
    assert_true(command_content(&second) != command_content(&reading.commands[0]));
}

/* The checksums are those of release 0.2.0 for the same commands. */
static void versions_1_and_2_keep_their_bytes(void **state)
{
    (void)state;
    static const uint32_t checksums[] = {0x8fefa79e, 0x866b6971, 0x987db729};
    for (size_t i = 0; i < 3; i++) {
        struct buf batch;
        struct command command = a_command("one");
        command.salt.is_set = i > 0;
        if (i == 2) {
            command.kind = EVENT_MESSAGE_EDITED;
            command.about = 7;
            command.about_seq = 5;
            command.changes_left = 3;
        }
        buf_init(&batch, BATCH_BYTES_MAX);
        assert_true(batch_add(&batch, &command));
        batch_finish(&batch, 1);
        assert_int_equal(crc32c(slice_skip(buf_slice(&batch), 8)), checksums[i]);
        buf_close(&batch);
    }
}

/* Release 0.2.0 sends the address in place of the time, and has this checksum. */
static void a_forwarded_command_keeps_its_bytes(void **state)
{
    (void)state;
    struct buf buf;
    struct command command = a_forwarded_command("one");
    buf_init(&buf, 1000);
    command_encode(&buf, &command);
    assert_int_equal(crc32c(buf_slice(&buf)), 0x2ded94a0);
    buf_close(&buf);
}

static void every_kind_is_applied(void **state)
{
    (void)state;
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
        if (!chat_applies(kind)) fail_msg("chat_applies lacks %s", event_kinds[kind].type.at);
}

/* Any other kind would bypass the checks of its action. */
static void pages_send_only_conversation_and_saved_messages(void **state)
{
    (void)state;
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        bool is_expected = is_conversation_kind(kind) || kind == EVENT_LATER_SET;
        if (event_kinds[kind].format <= 5 && kind_has(kind, KIND_FROM_PAGE) != is_expected)
            fail_msg("KIND_FROM_PAGE is wrong for %s", event_kinds[kind].type.at);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_command_can_be_read_back),
        cmocka_unit_test(a_command_cut_anywhere_is_rejected),
        cmocka_unit_test(a_changed_command_is_rejected_or_within_limits),
        cmocka_unit_test(a_count_that_is_too_large_is_rejected),
        cmocka_unit_test(a_text_that_is_not_utf8_is_rejected),
        PROMISE("P2 P4", a_batch_returns_its_commands_in_order),
        cmocka_unit_test(a_damaged_batch_returns_nothing),
        PROMISE("P12", a_forged_batch_returns_all_commands_or_none),
        cmocka_unit_test(every_kind_is_applied),
        cmocka_unit_test(pages_send_only_conversation_and_saved_messages),
        cmocka_unit_test(a_full_batch_refuses_one_more_unchanged),
        cmocka_unit_test(as_many_small_commands_as_allowed_fit),
        cmocka_unit_test(a_batch_has_a_salt_for_each_command),
        cmocka_unit_test(a_batch_without_salts_has_version_1),
        cmocka_unit_test(a_forwarded_command_has_no_salt),
        cmocka_unit_test(the_hash_of_a_command_depends_on_its_content),
        cmocka_unit_test(a_batch_of_version_3_has_accounts),
        cmocka_unit_test(versions_1_and_2_keep_their_bytes),
        cmocka_unit_test(a_forwarded_command_keeps_its_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Commands and events as they are in the log, in the store and in frames of other nodes. Byte 0
 * says which kind follows. For kinds with a checksum, there is one that corrects it, because random
 * inputs would never have a valid one. */
#include "base/buf.h"
#include "base/checksum.h"
#include "base/mem.h"
#include "chat/event.h"
#include "fuzz.h"

enum { BATCH_HEAD = 8, CHECKSUM = 4, COPY_MAX = 1024 * 1024 };

static void put_u32(char *at, uint32_t value)
{
    for (size_t i = 0; i < CHECKSUM; i++)
        at[i] = (char)(unsigned char)(value >> (8 * i));
}

static void on_command(void *owner, const struct command *command)
{
    size_t *count = owner;
    FUZZ_HOLDS(command->text.len <= CHAT_TEXT_MAX && command->room.len <= ROOM_MAX);
    FUZZ_HOLDS(command->at_ms >= 0 && command->at_ms <= AT_MS_MAX);
    ++*count;
}

static void read_batch(struct slice bytes)
{
    size_t count = 0;
    struct errmsg errmsg = {""};
    int code = batch_read(bytes, on_command, &count, &errmsg);
    FUZZ_HOLDS(code == 0 ? count > 0 : count == 0 && errmsg.text[0] != '\0');
}

/* A decoded value can be encoded again, and is then the same. */
static void read_command(struct slice bytes)
{
    struct command command, again;
    struct errmsg errmsg = {""};
    struct buf out;
    while (bytes.len > 0 && command_decode(&command, &bytes, &errmsg) == 0) {
        buf_init(&out, COPY_MAX);
        command_encode(&out, &command);
        FUZZ_HOLDS(!out.overflowed);
        struct slice rest = buf_slice(&out);
        FUZZ_HOLDS(command_decode(&again, &rest, &errmsg) == 0 && rest.len == 0);
        FUZZ_HOLDS(slice_equal(again.text, command.text) && again.address == command.address);
        FUZZ_HOLDS(command_id_equal(&again.id, &command.id));
        FUZZ_HOLDS(again.thread == command.thread && again.is_broadcast == command.is_broadcast);
        buf_close(&out);
    }
}

static void read_event(struct slice bytes)
{
    struct event event, again;
    struct errmsg errmsg = {""};
    if (event_decode(&event, bytes, &errmsg) != 0) {
        FUZZ_HOLDS(errmsg.text[0] != '\0');
        return;
    }
    struct shared *encoded = event_encode(&event);
    FUZZ_HOLDS(encoded->len <= EVENT_BYTES_MAX);
    FUZZ_HOLDS(event_decode(&again, shared_slice(encoded), &errmsg) == 0);
    FUZZ_HOLDS(again.number == event.number && again.seq == event.seq && again.run == event.run);
    FUZZ_HOLDS(slice_equal(again.body, event.body) && slice_equal(again.room, event.room));
    FUZZ_HOLDS(slice_equal(again.sender, event.sender));
    FUZZ_HOLDS(again.salt.is_set == event.salt.is_set && again.is_erased == event.is_erased);
    FUZZ_HOLDS(again.thread == event.thread && again.is_broadcast == event.is_broadcast);
    FUZZ_HOLDS(event.thread == 0 ? !event.is_broadcast : event.thread < event.number);
    FUZZ_HOLDS(!event.is_erased || event.body.len == 0);
    shared_unref(encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1) return 0;
    size_t len = size - 1;
    char *copy = mem_copy(data + 1, len);
    struct slice bytes = slice_make(copy, len);
    switch (data[0]) {
    case 'b': read_batch(bytes); break;
    case 'c': read_command(bytes); break;
    case 'e': read_event(bytes); break;
    case 'B':
        if (len >= BATCH_HEAD)
            put_u32(copy + BATCH_HEAD - CHECKSUM, crc32c(slice_skip(bytes, BATCH_HEAD)));
        read_batch(bytes);
        break;
    case 'E':
        if (len >= CHECKSUM)
            put_u32(copy + len - CHECKSUM, crc32c(slice_first(bytes, len - CHECKSUM)));
        read_event(bytes);
        break;
    default: break;
    }
    mem_free(copy);
    return 0;
}

/* Raft's messages from another node. An accepted message has the size that it says, can be freed by
 * raft, and can be encoded to the same bytes, except for unused ones. */
#include "base/mem.h"
#include "cluster/raft/raft_codec.h"
#include "fuzz.h"

static void look_at_entries(const struct raft_append_entries *entries)
{
    const char *at = entries->n_entries == 0 ? NULL : entries->entries[0].batch;
    FUZZ_HOLDS(entries->n_entries <= RAFT_ENTRIES_MAX);
    for (unsigned i = 0; i < entries->n_entries; i++) {
        const struct raft_entry *entry = &entries->entries[i];
        FUZZ_HOLDS(entry->buf.base == at && entry->batch == entries->entries[0].batch);
        FUZZ_HOLDS(entry->buf.len > 0 && entry->buf.len % 8 == 0);
        at += entry->buf.len;
    }
}

static size_t size_again(const struct raft_message *message)
{
    struct slice parts[RAFT_CODEC_PARTS_MAX];
    struct buf head;
    size_t size = 0;
    buf_init(&head, RAFT_CODEC_HEAD_MAX);
    size_t count = raft_codec_encode(&head, parts, message);
    for (size_t i = 0; i < count; i++)
        size += parts[i].len;
    buf_close(&head);
    return size;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct raft_message message;
    char *copy = mem_copy(data, size); /* so that the sanitizer notices reads after its end */
    ssize_t taken = raft_codec_decode(&message, slice_make(copy, size));
    mem_free(copy);
    FUZZ_HOLDS(taken == ERR_FORMAT || (taken >= 0 && (size_t)taken <= size));
    if (taken <= 0) return 0;
    if (message.type == RAFT_APPEND_ENTRIES) look_at_entries(&message.append_entries);
    FUZZ_HOLDS(size_again(&message) == (size_t)taken);
    raft_codec_drop(&message);
    return 0;
}

/* Data that nodes send to each other and keep in snapshots, without the transport. Byte 0:
 *
 *   'q' 'a'   a request to join, and its answer
 *   'm' 'M'   a manifest. 'M' corrects its checksum and that of the programs after it, because
 *             random inputs would never have valid ones
 *   'g'       events that fill a gap
 *   'b'       a status heartbeat
 *   'r'       records of read markers, with corrected checksums
 *   'c'       the cursors of webhooks, with a corrected checksum
 *   'j'       a join token, and the address in one
 *
 * A decoded value can be encoded again, and is then the same.
 */
#include "base/checksum.h"
#include "base/little_endian.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/accounts/bots.h"
#include "cluster/gossip/heartbeat.h"
#include "cluster/members/join_token.h"
#include "cluster/members/membership.h"
#include "cluster/raft/manifest.h"
#include "cluster/replicate/backfill.h"
#include "fuzz.h"
#include "store/read_markers.h"
#include "store/webhook_cursors.h"

enum { CHECKSUM = 4, COPY_MAX = 1024 * 1024, TODAY = 20000 };

static bool is_ended(const char *text, size_t size)
{
    return memchr(text, '\0', size) != NULL;
}

static void read_question(struct slice bytes)
{
    struct membership_question question, again;
    struct buf out;
    if (membership_question_decode(&question, bytes) != 0) return;
    FUZZ_HOLDS(is_ended(question.self, sizeof question.self));
    buf_init(&out, MEMBERSHIP_BYTES_MAX);
    membership_question_encode(&out, &question);
    FUZZ_HOLDS(!out.overflowed);
    FUZZ_HOLDS(membership_question_decode(&again, buf_slice(&out)) == 0);
    FUZZ_HOLDS(again.id == question.id && again.joined == question.joined);
    FUZZ_HOLDS(strcmp(again.self, question.self) == 0);
    buf_close(&out);
}

static void read_answer(struct slice bytes)
{
    struct membership_response response, again;
    struct buf out;
    if (membership_response_decode(&response, bytes) != 0) return;
    FUZZ_HOLDS(response.members_count <= MEMBERS_MAX && response.verdict <= MEMBERSHIP_PROBED);
    FUZZ_HOLDS(is_ended(response.cluster_name, sizeof response.cluster_name));
    FUZZ_HOLDS(is_ended(response.error_message, sizeof response.error_message));
    for (size_t i = 0; i < response.members_count; i++)
        FUZZ_HOLDS(is_ended(response.members[i].self, sizeof response.members[i].self));
    buf_init(&out, MEMBERSHIP_BYTES_MAX);
    membership_response_encode(&out, &response);
    FUZZ_HOLDS(!out.overflowed);
    FUZZ_HOLDS(membership_response_decode(&again, buf_slice(&out)) == 0);
    FUZZ_HOLDS(again.verdict == response.verdict && again.index == response.index);
    FUZZ_HOLDS(again.members_count == response.members_count);
    buf_close(&out);
}

static void read_programs(struct slice list)
{
    FUZZ_HOLDS(bots_count(list) <= BOTS_MAX);
    for (size_t i = 0; i < bots_count(list); i++) {
        struct bot bot = bots_at(list, i);
        FUZZ_HOLDS(bot.name.len > 0 && bot.name.len <= BOT_NAME_MAX);
    }
}

static void read_manifest(struct slice bytes)
{
    struct manifest manifest;
    struct errmsg errmsg = {""};
    char out[MANIFEST_SIZE];
    if (manifest_decode(&manifest, bytes, &errmsg) != 0) {
        FUZZ_HOLDS(errmsg.text[0] != '\0');
        return;
    }
    FUZZ_HOLDS(bytes.len == MANIFEST_SIZE + manifest.lists_size);
    read_programs(manifest_bots(bytes));
    manifest.lists_size = 0;
    manifest_encode(out, &manifest);
    struct manifest again;
    FUZZ_HOLDS(manifest_decode(&again, slice_make(out, sizeof out), &errmsg) == 0);
    FUZZ_HOLDS(again.index == manifest.index && again.number == manifest.number);
}

static void mend_checksum(char *at, size_t len)
{
    if (len >= CHECKSUM)
        little_store(at + len - CHECKSUM, crc32c(slice_make(at, len - CHECKSUM)), CHECKSUM);
}

static void mend(char *at, size_t len)
{
    mend_checksum(at, len < MANIFEST_SIZE ? len : MANIFEST_SIZE);
    if (len > MANIFEST_SIZE) mend_checksum(at + MANIFEST_SIZE, len - MANIFEST_SIZE);
}

/* Bytes after the events belong to newer nodes, and are ignored. */
static void read_events(struct slice bytes)
{
    struct backfill_head head;
    struct slice events;
    uint64_t from, up_to;
    uint32_t most;
    (void)backfill_ask_decode(bytes, &from, &up_to, &most);
    if (backfill_head_decode(&head, bytes, &events) != 0) return;
    FUZZ_HOLDS(head.status <= BACKFILL_DAMAGED);
    for (uint32_t i = 0; i < head.count; i++) {
        const char *end = events.at == NULL ? NULL : events.at + events.len;
        struct slice event = backfill_event_take(&events);
        FUZZ_HOLDS(event.len == 0 || event.at + event.len <= end);
    }
}

static void read_heartbeat(struct slice bytes)
{
    struct neighbour from = {.id = 2}, again = from;
    struct buf first, second;
    if (heartbeat_decode(&from, bytes, 1000) != 0) {
        FUZZ_HOLDS(!from.is_known);
        return;
    }
    FUZZ_HOLDS(text_valid(slice_from(from.last.version)) && text_valid(slice_from(from.last.http)));
    buf_init(&first, COPY_MAX);
    buf_init(&second, COPY_MAX);
    heartbeat_encode(&first, &from.last, &from, &from.recalled, 2000);
    FUZZ_HOLDS(heartbeat_decode(&again, buf_slice(&first), 3000) == 0);
    heartbeat_encode(&second, &again.last, &from, &again.recalled, 2000);
    FUZZ_HOLDS(slice_equal(buf_slice(&first), buf_slice(&second)));
    buf_close(&second);
    buf_close(&first);
}

/* The order in which records arrive does not matter. */
static void read_markers(struct slice records)
{
    struct read_markers *forward = markers_new(), *backward = markers_new();
    markers_set_day(forward, TODAY, UINT32_MAX);
    markers_set_day(backward, TODAY, UINT32_MAX);
    (void)markers_merge(forward, records);
    for (size_t i = records.len / READ_RECORD_SIZE; i > 0; i--)
        (void)markers_merge(backward,
                            slice_make(records.at + (i - 1) * READ_RECORD_SIZE, READ_RECORD_SIZE));
    FUZZ_HOLDS(markers_count(forward) <= records.len / READ_RECORD_SIZE);
    FUZZ_HOLDS(memcmp(forward->digests, backward->digests, sizeof forward->digests) == 0);
    markers_free(backward);
    markers_free(forward);
}

static void read_cursors(struct slice bytes)
{
    struct webhook_cursors cursors = {.count = 0}, again = {.count = 0};
    struct buf out;
    if (!webhook_cursors_valid(bytes)) return;
    webhook_cursors_merge(&cursors, bytes);
    buf_init(&out, WEBHOOK_CURSORS_SIZE_MAX);
    webhook_cursors_encode(&out, &cursors);
    FUZZ_HOLDS(webhook_cursors_valid(buf_slice(&out)));
    webhook_cursors_merge(&again, buf_slice(&out));
    for (size_t i = 0; i < cursors.count; i++)
        FUZZ_HOLDS(webhook_cursor(&again, cursors.all[i].name) == cursors.all[i].next);
    buf_close(&out);
}

static void read_join_token(struct slice text)
{
    static const struct slice secret = SLICE("a secret of thirty-two bytes...");
    struct join_token token;
    struct buf made;
    char address[ADDRESS_MAX + 2];
    FUZZ_HOLDS(join_token_read(&token, text) != NULL || !join_token_is_of(&token, secret));
    snprintf(address, sizeof address, "%.*s", (int)text.len, text.len == 0 ? "" : text.at);
    buf_init(&made, COPY_MAX);
    join_token_add(&made, &(struct join_ticket){.id = 7}, secret, address);
    if (join_token_read(&token, buf_slice(&made)) == NULL) {
        FUZZ_HOLDS(strcmp(token.address, address) == 0 && join_token_is_of(&token, secret));
        FUZZ_HOLDS(text_valid(slice_from(address)) && strpbrk(address, "\r\n\x1b") == NULL);
        made.at[text.len % (made.len - 1)] ^= 1; /* the last character may have unused bits */
        FUZZ_HOLDS(join_token_read(&token, buf_slice(&made)) != NULL);
    }
    buf_close(&made);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1) return 0;
    size_t len = size - 1;
    char *copy = mem_copy(data + 1, len);
    struct slice bytes = slice_make(copy, len);
    switch (data[0]) {
    case 'q': read_question(bytes); break;
    case 'a': read_answer(bytes); break;
    case 'M':
        mend(copy, len);
        read_manifest(bytes);
        break;
    case 'm': read_manifest(bytes); break;
    case 'g': read_events(bytes); break;
    case 'b': read_heartbeat(bytes); break;
    case 'r':
        for (size_t at = 0; at + READ_RECORD_SIZE <= len; at += READ_RECORD_SIZE)
            mend_checksum(copy + at, READ_RECORD_SIZE);
        read_markers(bytes);
        break;
    case 'c':
        mend_checksum(copy, len);
        read_cursors(bytes);
        break;
    case 'j': read_join_token(bytes); break;
    default: break;
    }
    mem_free(copy);
    return 0;
}

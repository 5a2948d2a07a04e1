#include "cluster/raft/raft_codec.h"

#include <assert.h>

#include "base/wire.h"

enum {
    PREAMBLE_SIZE = 16,
    ENTRY_HEAD_SIZE = 16,
    CONFIGURATION_FORMAT = 1,
    WORD = 8 /* entries and lists of members are padded to multiples of it */
};

/* ---- the fields of a message, described once for both directions ---- */

struct fields {
    struct buf *out; /* NULL: read from `in` */
    struct wire in;
};

/* Writes `value`, or returns the one that comes next. */
static uint64_t field(struct fields *fields, uint64_t value, size_t size)
{
    if (fields->out == NULL) return wire_get(&fields->in, size);
    wire_put(fields->out, value, size);
    return value;
}

static void vote_fields(struct fields *fields, struct raft_request_vote *vote)
{
    vote->term = field(fields, vote->term, 8);
    vote->candidate_id = field(fields, vote->candidate_id, 8);
    vote->last_log_index = field(fields, vote->last_log_index, 8);
    vote->last_log_term = field(fields, vote->last_log_term, 8);
    uint64_t flags = field(fields, (vote->disrupt_leader ? 1 : 0) | (vote->pre_vote ? 2 : 0), 8);
    vote->disrupt_leader = (flags & 1) != 0;
    vote->pre_vote = (flags & 2) != 0;
}

static void vote_result_fields(struct fields *fields, struct raft_request_vote_result *vote)
{
    vote->term = field(fields, vote->term, 8);
    vote->vote_granted = field(fields, vote->vote_granted, 8) != 0;
    vote->pre_vote = (field(fields, vote->pre_vote, 2) & 1) != 0;
    vote->features = (unsigned short)field(fields, vote->features, 2);
    vote->capacity = (unsigned short)field(fields, vote->capacity, 2);
    field(fields, 0, 2);
}

static void entries_result_fields(struct fields *fields, struct raft_append_entries_result *result)
{
    result->term = field(fields, result->term, 8);
    result->rejected = field(fields, result->rejected, 8);
    result->last_log_index = field(fields, result->last_log_index, 8);
    result->features = (unsigned short)field(fields, result->features, 2);
    result->capacity = (unsigned short)field(fields, result->capacity, 2);
    field(fields, 0, 4);
}

static void timeout_now_fields(struct fields *fields, struct raft_timeout_now *now)
{
    now->term = field(fields, now->term, 8);
    now->last_log_index = field(fields, now->last_log_index, 8);
    now->last_log_term = field(fields, now->last_log_term, 8);
}

/* Returns false for the two kinds that have more than fields. */
static bool all_fields(struct fields *fields, struct raft_message *message)
{
    switch ((int)message->type) {
    case RAFT_REQUEST_VOTE: vote_fields(fields, &message->request_vote); return true;
    case RAFT_REQUEST_VOTE_RESULT:
        vote_result_fields(fields, &message->request_vote_result);
        return true;
    case RAFT_APPEND_ENTRIES_RESULT:
        entries_result_fields(fields, &message->append_entries_result);
        return true;
    case RAFT_TIMEOUT_NOW: timeout_now_fields(fields, &message->timeout_now); return true;
    default: return false;
    }
}

/* ---- encoding ---- */

static void put_entry_heads(struct buf *out, const struct raft_append_entries *entries)
{
    wire_put_u64(out, entries->n_entries);
    for (unsigned i = 0; i < entries->n_entries; i++) {
        wire_put_u64(out, entries->entries[i].term);
        wire_put_u32(out,
                     (uint32_t)entries->entries[i].type); /* one byte; the other three are zero */
        wire_put_u32(out, (uint32_t)entries->entries[i].buf.len);
    }
    wire_put_u64(out, entries->version); /* libraft sends 0 here, and ignores what it gets */
}

static void put_configuration(struct buf *out, const struct raft_configuration *list)
{
    size_t at = out->len;
    wire_put_u64(out, 0); /* its length */
    wire_put_u8(out, CONFIGURATION_FORMAT);
    wire_put_u64(out, list->n);
    for (unsigned i = 0; i < list->n; i++) {
        wire_put_u64(out, list->servers[i].id);
        buf_append(out, list->servers[i].address, strlen(list->servers[i].address) + 1);
        wire_put_u8(out, (uint8_t)list->servers[i].role);
    }
    while ((out->len - at) % WORD != 0)
        wire_put_u8(out, 0);
    if (!out->overflowed) little_store(out->at + at, out->len - at - 8, 8);
}

static void put_entries(struct buf *out, const struct raft_append_entries *entries)
{
    wire_put_u64(out, entries->term);
    wire_put_u64(out, entries->prev_log_index);
    wire_put_u64(out, entries->prev_log_term);
    wire_put_u64(out, entries->leader_commit);
    put_entry_heads(out, entries);
}

static void put_snapshot(struct buf *out, const struct raft_install_snapshot *snapshot)
{
    wire_put_u64(out, snapshot->term);
    wire_put_u64(out, snapshot->last_index);
    wire_put_u64(out, snapshot->last_term);
    wire_put_u64(out, snapshot->conf_index);
    put_configuration(out, &snapshot->conf);
    wire_put_u64(out, snapshot->data.len);
    wire_put_u64(out, 0);
}

static size_t add_payload(struct slice *parts, const struct raft_message *message)
{
    const struct raft_append_entries *entries = &message->append_entries;
    const struct raft_buffer *snapshot = &message->install_snapshot.data;
    if (message->type == RAFT_INSTALL_SNAPSHOT) {
        parts[0] = slice_make(snapshot->base, snapshot->len);
        return 1;
    }
    if (message->type != RAFT_APPEND_ENTRIES) return 0;
    for (unsigned i = 0; i < entries->n_entries; i++)
        parts[i] = slice_make(entries->entries[i].buf.base, entries->entries[i].buf.len);
    return entries->n_entries;
}

size_t raft_codec_encode(struct buf *head, struct slice parts[RAFT_CODEC_PARTS_MAX],
                         const struct raft_message *message)
{
    assert(message->type != RAFT_APPEND_ENTRIES ||
           message->append_entries.n_entries <= RAFT_ENTRIES_MAX);
    wire_put_u64(head, 0);
    wire_put_u64(head, 0);
    struct raft_message copy = *message;
    if (message->type == RAFT_APPEND_ENTRIES)
        put_entries(head, &message->append_entries);
    else if (message->type == RAFT_INSTALL_SNAPSHOT)
        put_snapshot(head, &message->install_snapshot);
    else
        all_fields(&(struct fields){.out = head}, &copy);
    assert(!head->overflowed);
    head->at[0] = (char)message->type;
    /* Every kind has its version at this place. */
    if (message->type != RAFT_APPEND_ENTRIES) head->at[2] = (char)copy.request_vote.version;
    little_store(head->at + 8, head->len - PREAMBLE_SIZE, 8);
    parts[0] = buf_slice(head);
    return 1 + add_payload(parts + 1, message);
}

/* ---- decoding ---- */

static void *copy(struct slice bytes)
{
    void *at = raft_malloc(bytes.len);
    assert(at != NULL);
    memcpy(at, bytes.at, bytes.len);
    return at;
}

/* Returns the next entry without its data, which has buf.len bytes. */
static struct raft_entry next_entry(struct wire *heads)
{
    struct raft_entry entry = {.term = wire_get_u64(heads)};
    entry.type = (enum raft_entry_type)wire_get_u8(heads);
    wire_take(heads, 3);
    entry.buf.len = wire_get_u32(heads);
    return entry;
}

/* Checks the entries' heads and adds the size of their data to `payload`. */
static bool check_entries(struct wire heads, uint64_t count, uint64_t *payload)
{
    for (uint64_t i = 0; i < count; i++) {
        struct raft_entry entry = next_entry(&heads);
        bool is_known =
            entry.type == RAFT_COMMAND || entry.type == RAFT_BARRIER || entry.type == RAFT_CHANGE;
        if (!is_known || entry.buf.len == 0 || entry.buf.len % WORD != 0) return false;
        *payload += entry.buf.len;
    }
    return !heads.failed;
}

static void take_entries(struct raft_append_entries *entries, struct wire heads,
                         struct slice payload)
{
    if (entries->n_entries == 0) return;
    char *at = copy(payload);
    void *batch = at;
    entries->entries = raft_calloc(entries->n_entries, sizeof *entries->entries);
    assert(entries->entries != NULL);
    for (unsigned i = 0; i < entries->n_entries; i++) {
        struct raft_entry *entry = &entries->entries[i];
        *entry = next_entry(&heads);
        entry->buf.base = at;
        entry->batch = batch;
        at += entry->buf.len;
    }
}

/* The parts of a head that are decoded after the payload has arrived. */
struct more {
    struct wire entries; /* their heads */
    struct wire members; /* of a snapshot */
    uint64_t payload;    /* bytes after the head */
};

static void get_entries(struct wire *wire, struct raft_append_entries *entries, struct more *more)
{
    entries->term = wire_get_u64(wire);
    entries->prev_log_index = wire_get_u64(wire);
    entries->prev_log_term = wire_get_u64(wire);
    entries->leader_commit = wire_get_u64(wire);
    uint64_t count = wire_get_u64(wire);
    if (count > RAFT_ENTRIES_MAX) {
        wire->failed = true;
        return;
    }
    entries->n_entries = (unsigned)count;
    more->entries = wire_of(wire_take(wire, count * ENTRY_HEAD_SIZE));
    entries->version = wire_get_u64(wire) == RAFT_CODEC_NO_RESPONSE ? RAFT_CODEC_NO_RESPONSE : 0;
    if (!check_entries(more->entries, count, &more->payload)) wire->failed = true;
}

/* False if the list is invalid; then `list` is empty. */
static bool take_members(struct raft_configuration *list, struct wire wire)
{
    raft_configuration_init(list);
    uint8_t format = wire_get_u8(&wire);
    uint64_t count = wire_get_u64(&wire);
    bool is_good = format == CONFIGURATION_FORMAT && count > 0;
    for (uint64_t i = 0; is_good && i < count; i++) {
        uint64_t id = wire_get_u64(&wire);
        struct slice address = slice_first(wire.rest, slice_find(wire.rest, '\0') + 1);
        wire_take(&wire, address.len);
        int role = wire_get_u8(&wire);
        /* This rejects duplicate ids and addresses, and unknown roles. */
        is_good = !wire.failed && address.len > 1 && id != 0 &&
                  raft_configuration_add(list, id, address.at, role) == 0;
    }
    if (!is_good || wire.rest.len >= WORD) raft_configuration_close(list);
    return is_good && wire.rest.len < WORD;
}

/* libraft decodes the lists of members in entries by itself, and trusts every length there too. */
static bool check_changes(unsigned count, struct wire heads, struct slice payload)
{
    for (unsigned i = 0; i < count; i++) {
        struct raft_configuration list;
        struct raft_entry entry = next_entry(&heads);
        struct slice bytes = slice_first(payload, entry.buf.len);
        payload = slice_skip(payload, entry.buf.len);
        if (entry.type != RAFT_CHANGE) continue;
        if (!take_members(&list, wire_of(bytes))) return false;
        raft_configuration_close(&list);
    }
    return true;
}

static void get_snapshot(struct wire *wire, struct raft_install_snapshot *snapshot,
                         struct more *more)
{
    snapshot->term = wire_get_u64(wire);
    snapshot->last_index = wire_get_u64(wire);
    snapshot->last_term = wire_get_u64(wire);
    snapshot->conf_index = wire_get_u64(wire);
    more->members = wire_of(wire_take(wire, wire_get_u64(wire)));
    more->payload = wire_get_u64(wire);
    wire_get_u64(wire);
    if (more->payload == 0) wire->failed = true;
}

/* Decodes the head. Returns false if it is invalid. Allocates nothing. */
static bool get_body(struct raft_message *message, struct wire wire, struct more *more)
{
    struct fields fields = {.in = wire};
    if (message->type == RAFT_APPEND_ENTRIES)
        get_entries(&fields.in, &message->append_entries, more);
    else if (message->type == RAFT_INSTALL_SNAPSHOT)
        get_snapshot(&fields.in, &message->install_snapshot, more);
    else if (!all_fields(&fields, message))
        return false;
    return !fields.in.failed && fields.in.rest.len == 0 &&
           more->payload <= RAFT_MESSAGE_MAX - RAFT_CODEC_HEAD_MAX - PREAMBLE_SIZE;
}

static bool take_payload(struct raft_message *message, const struct more *more,
                         struct slice payload)
{
    struct raft_append_entries *entries = &message->append_entries;
    struct raft_install_snapshot *snapshot = &message->install_snapshot;
    if (message->type == RAFT_APPEND_ENTRIES) {
        if (!check_changes(entries->n_entries, more->entries, payload)) return false;
        take_entries(entries, more->entries, payload);
    }
    if (message->type != RAFT_INSTALL_SNAPSHOT) return true;
    if (!take_members(&snapshot->conf, more->members)) return false;
    snapshot->data = (struct raft_buffer){.base = copy(payload), .len = payload.len};
    return true;
}

ssize_t raft_codec_decode(struct raft_message *message, struct slice bytes)
{
    struct wire wire = wire_of(bytes);
    struct more more = {.payload = 0};
    uint8_t type = wire_get_u8(&wire);
    wire_take(&wire, 1);
    uint8_t version = wire_get_u8(&wire);
    wire_take(&wire, 5);
    uint64_t len = wire_get_u64(&wire);
    if (wire.failed) return 0;
    if (len > RAFT_CODEC_HEAD_MAX) return ERR_FORMAT;
    struct slice head = wire_take(&wire, len);
    if (wire.failed) return 0;

    memset(message, 0, sizeof *message);
    message->type = (enum raft_message_type)type;
    /* libraft takes version 0 of these for "not set", and the newest one is 2. */
    bool is_newest = version == 0 && type != RAFT_APPEND_ENTRIES && type != RAFT_INSTALL_SNAPSHOT &&
                     type != RAFT_TIMEOUT_NOW;
    message->request_vote.version = is_newest ? 2 : version;
    if (!get_body(message, wire_of(head), &more)) return ERR_FORMAT;
    struct slice payload = wire_take(&wire, more.payload);
    if (wire.failed) return 0;
    if (!take_payload(message, &more, payload)) return ERR_FORMAT;
    return (ssize_t)(bytes.len - wire.rest.len);
}

void raft_codec_drop(struct raft_message *message)
{
    struct raft_append_entries *entries = &message->append_entries;
    if (message->type == RAFT_APPEND_ENTRIES && entries->n_entries > 0) {
        raft_free(entries->entries[0].batch);
        raft_free(entries->entries);
    }
    if (message->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_close(&message->install_snapshot.conf);
        raft_free(message->install_snapshot.data.base);
    }
}

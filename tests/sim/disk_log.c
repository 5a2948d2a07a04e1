#include "disk_log.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/little_endian.h"
#include "base/mem.h"
#include "process.h"

raft_index disk_log_last(const struct disk_log *log)
{
    return log->first + log->count - 1;
}

void disk_log_cut(struct disk_log *log, raft_index index)
{
    while (log->count > 0 && disk_log_last(log) >= index)
        mem_free(log->entries[--log->count].bytes);
}

void disk_log_drop(struct disk_log *log, raft_index index)
{
    size_t gone = 0;
    while (gone < log->count && log->first + gone <= index)
        mem_free(log->entries[gone++].bytes);
    if (gone == 0) return;
    memmove(log->entries, log->entries + gone, (log->count - gone) * sizeof *log->entries);
    log->count -= gone;
    log->first += gone;
}

void disk_log_add(struct disk_log *log, raft_index index, struct disk_entry entry)
{
    if (log->count == log->size) {
        log->size = log->size == 0 ? 64 : 2 * log->size;
        log->entries = outside_grow(log->entries, log->size * sizeof(*log->entries));
    }
    if (log->count == 0) log->first = index;
    if (index != log->first + log->count) {
        fprintf(stderr, "simulation: entry %llu is written after entry %llu\n", index,
                disk_log_last(log));
        abort();
    }
    log->entries[log->count++] = entry;
}

void disk_log_clear_snapshot(struct disk_snapshot *snapshot)
{
    mem_free(snapshot->configuration.bytes);
    mem_free(snapshot->bytes);
    *snapshot = (struct disk_snapshot){.index = 0};
}

static struct disk_entry copy_entry(const struct disk_entry *entry)
{
    struct disk_entry copy = *entry;
    copy.bytes = outside_copy(entry->bytes, entry->len);
    return copy;
}

void disk_log_clear(struct disk_log *log)
{
    disk_log_cut(log, 0);
    mem_free(log->entries);
    disk_log_clear_snapshot(&log->snapshot);
    *log = (struct disk_log){.term = 0};
}

void disk_log_copy(struct disk_log *to, const struct disk_log *from)
{
    disk_log_clear(to);
    to->id = from->id;
    memcpy(to->cluster, from->cluster, sizeof to->cluster);
    to->is_damaged = from->is_damaged;
    to->term = from->term;
    to->vote = from->vote;
    for (size_t i = 0; i < from->count; i++)
        disk_log_add(to, from->first + i, copy_entry(&from->entries[i]));
    to->first = from->first;
    if (from->snapshot.index == 0) return;
    to->snapshot = from->snapshot;
    to->snapshot.configuration = copy_entry(&from->snapshot.configuration);
    to->snapshot.bytes = outside_copy(from->snapshot.bytes, from->snapshot.len);
}

/* ---- configurations, as raft keeps them in its log ---- */

struct disk_entry disk_log_encode(const struct raft_configuration *configuration)
{
    size_t len = 1 + 8;
    for (unsigned i = 0; i < configuration->n; i++)
        len += 8 + strlen(configuration->servers[i].address) + 1 + 1;
    len = (len + 7) / 8 * 8;
    char *bytes = outside_new(len), *at = bytes;
    *at++ = 1;
    little_store(at, configuration->n, 8);
    at += 8;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        little_store(at, server->id, 8);
        at += 8;
        memcpy(at, server->address, strlen(server->address) + 1);
        at += strlen(server->address) + 1;
        *at++ = (char)server->role;
    }
    return (struct disk_entry){.term = 1, .type = RAFT_CHANGE, .len = len, .bytes = bytes};
}

static void decode_configuration(struct raft_configuration *configuration,
                                 const struct disk_entry *entry)
{
    const char *at = (const char *)entry->bytes + 1;
    uint64_t n = little_load(at, 8);
    at += 8;
    raft_configuration_init(configuration);
    for (uint64_t i = 0; i < n; i++) {
        raft_id id = little_load(at, 8);
        const char *address = at + 8;
        at = address + strlen(address) + 1;
        int rv = raft_configuration_add(configuration, id, address, *at++);
        assert(rv == 0);
    }
}

struct raft_snapshot *disk_log_read_snapshot(const struct disk_log *log)
{
    if (log->snapshot.index == 0) return NULL;
    struct raft_snapshot *snapshot = raft_calloc(1, sizeof *snapshot);
    snapshot->index = log->snapshot.index;
    snapshot->term = log->snapshot.term;
    snapshot->configuration_index = log->snapshot.configuration_index;
    decode_configuration(&snapshot->configuration, &log->snapshot.configuration);
    snapshot->bufs = raft_calloc(1, sizeof *snapshot->bufs);
    snapshot->n_bufs = 1;
    snapshot->bufs[0].len = log->snapshot.len;
    snapshot->bufs[0].base = raft_malloc(log->snapshot.len);
    memcpy(snapshot->bufs[0].base, log->snapshot.bytes, log->snapshot.len);
    return snapshot;
}

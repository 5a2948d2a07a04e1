/* What raft keeps on a simulated disk: its term and vote, its log and one snapshot. */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include <raft.h>

struct disk_entry {
    raft_term term;
    unsigned short type;
    size_t len;
    void *bytes;
    uint64_t written_ms;
};

struct disk_snapshot {
    raft_index index; /* 0: there is none */
    raft_term term;
    struct disk_entry configuration; /* as an entry of the log */
    raft_index configuration_index;
    size_t len;
    void *bytes;
};

struct disk_log {
    raft_id id;          /* of the member that has written it; 0: none has */
    uint8_t cluster[16]; /* in which the ledger last saw it used; zeros: in none */
    bool is_damaged;     /* a checksum is wrong, so raft cannot load it */
    raft_term term;
    raft_id vote;
    struct disk_entry *entries;
    size_t count, size;
    raft_index first; /* of entries[0] */
    struct disk_snapshot snapshot;
};

raft_index disk_log_last(const struct disk_log *log);
/* Owns the entry's bytes from now on. */
void disk_log_add(struct disk_log *log, raft_index index, struct disk_entry entry);
/* Removes the entries from this index on. */
void disk_log_cut(struct disk_log *log, raft_index index);
/* Removes the entries up to this index. */
void disk_log_drop(struct disk_log *log, raft_index index);
void disk_log_clear(struct disk_log *log);
void disk_log_copy(struct disk_log *to, const struct disk_log *from);

/* An entry with the members, as raft writes it. */
struct disk_entry disk_log_encode(const struct raft_configuration *configuration);
/* Returns a copy in raft's memory; NULL: there is none. */
struct raft_snapshot *disk_log_read_snapshot(const struct disk_log *log);
void disk_log_clear_snapshot(struct disk_snapshot *snapshot);

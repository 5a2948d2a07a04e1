/* The file BOOT: where a member last ran, and what a restart must not forget (node_doubt.h).
 *
 *   cluster 16 | raft id u64 | boot u32 | booted ms u64 | is old u8 | address text | CRC-32C u32
 */
#pragma once
#include "base/limits.h"
#include "store/data_dir.h"

struct boot_file {
    uint8_t cluster[16]; /* zeros: raft has not run under this id */
    uint64_t id;
    uint32_t boot;      /* checksum of the machine's boot id; 0: unknown */
    uint64_t booted_ms; /* clock_ms at which the wait after that boot began; 0: it is over */
    bool is_old;        /* another node knew that this one had more, and it has not caught up */
    char address[ADDRESS_MAX + 1]; /* at which the others have accepted it; empty: unknown */
};

/* Always sets the cluster and the id. Another member's file counts as ERR_NOT_FOUND. */
int boot_file_load(struct boot_file *file, const struct data_dir *dir);
/* Logs an error and returns false if the file is not on disk. */
bool boot_file_save(const struct boot_file *file, const char *dir);
/* Call it when a directory gets its id. That id may vote before an image of this moment starts. */
void boot_file_begin(const char *dir, uint64_t id, const char *boot_id);

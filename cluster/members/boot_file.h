/* The file BOOT: where a member last ran, and what a restart must not forget (node_rollback.h).
 * Release 0.4.0 ignores it.
 *
 *   cluster 16 | raft id u64 | boot u32 | booted ms u64 | is old u8 | address text | CRC-32C u32
 */
#pragma once
#include "base/limits.h"
#include "store/data_dir.h"

struct boot_file {
    uint32_t boot;      /* checksum of the machine's boot id; 0: unknown */
    uint64_t booted_ms; /* clock_ms at which the wait after that boot began; 0: it is over */
    bool is_old;        /* another node knew that this one had more, and it has not caught up */
    char address[ADDRESS_MAX + 1]; /* at which the others have accepted it; empty: unknown */
};

/* Returns 0, ERR_DATA, or ERR_NOT_FOUND, also for another member's file. Errors leave zeros. */
int boot_file_load(struct boot_file *file, const struct data_dir *dir, uint64_t id);
/* Logs an error and returns false if the file is not on disk. */
bool boot_file_save(const struct boot_file *file, const struct data_dir *dir, uint64_t id);

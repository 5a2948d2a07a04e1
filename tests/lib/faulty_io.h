/* Makes the n-th call to the operating system about files fail, for n = 1, 2, 3 and so on.
 *
 * Linked into a test, it replaces these functions of libc for our code and for libraries such as
 * LMDB, because the dynamic linker searches the program first. Calls that libc makes itself do not
 * come here, so fread and similar functions are replaced too. Only calls of the thread that called
 * faulty_arm count:
 *
 *     open openat close read pread fread write pwrite writev fwrite fflush fsync fdatasync
 *     ftruncate
 *     fcntl (locks) flock rename unlink rmdir mkdir opendir readdir access fopen fdopen
 *     fstat stat lstat lseek mmap (files)
 */
#pragma once
#include <stdbool.h>

#include "base/err.h"

enum faulty_kind {
    FAULTY_ERROR, /* EIO; close still closes the file */
    FAULTY_FULL,  /* ENOSPC, for calls that need space: creating, renaming, writing, syncing */
    FAULTY_SHORT, /* reads or writes only half; the next call continues */
    FAULTY_KINDS
};

void faulty_arm(enum faulty_kind kind, unsigned n);
/* Stops causing faults. Returns the name of the call that failed, or NULL if there
 * were fewer than n. */
const char *faulty_disarm(void);
/* Continues to count after faulty_disarm. */
void faulty_resume(void);

/* From now on, pread fails with EIO for this byte of the file. NULL ends that. */
void faulty_bad_sector(const char *path, long place);

struct faulty_trial {
    const char *name;
    void (*prepare)(void);                 /* called without faults */
    int (*attempt)(struct errmsg *errmsg); /* returns 0, or a code with a message */
    void (*check)(bool is_done);           /* checks what is on disk, without faults */
};

/* Runs the attempt once for each call and kind of fault, and once without a fault. Fails the
 * test if an error has no message, if a descriptor stays open, or if fewer than `calls_min`
 * calls could fail. */
void faulty_try(const struct faulty_trial *trial, unsigned calls_min);

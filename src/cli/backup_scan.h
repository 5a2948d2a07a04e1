/* Scans the events of backup files (store/backup.h), without checking the history. One thread. */
#pragma once
#include <stdio.h>

#include "base/slice.h"

/* Moves from the file's start to its first event. Returns false if it is not a backup. */
bool backup_skip_head(FILE *file);
/* Returns the event's bytes, valid until the next call. They are empty at the end or on error. */
struct slice backup_next_event(FILE *file);
/* Does the older backup have a message that is unreadable in the newer one, and not erased?
 * Also true after a read error. */
bool backup_has_lost_messages(const char *older_path, const char *newer_path);

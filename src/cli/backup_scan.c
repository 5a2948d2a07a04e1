#include "cli/backup_scan.h"

#include <errno.h>

#include "base/little_endian.h"
#include "chat/event.h"
#include "store/backup.h"

bool backup_skip_head(FILE *file)
{
    char bytes[BACKUP_HEAD_FIXED];
    size_t size = backup_head_size(slice_make(bytes, fread(bytes, 1, sizeof bytes, file)), NULL);
    return size > 0 && fseek(file, (long)size, SEEK_SET) == 0;
}

struct slice backup_next_event(FILE *file)
{
    static char bytes[EVENT_BYTES_MAX];
    if (fread(bytes, 1, 4, file) != 4) return slice_of("");
    size_t len = little_load_u32(bytes); /* too large for a read marker and the end */
    if (len > sizeof bytes || fread(bytes, 1, len, file) != len) return slice_of("");
    return slice_make(bytes, len);
}

static bool finds_lost_message(FILE *older, FILE *newer)
{
    struct event event;
    if (!backup_skip_head(older) || !backup_skip_head(newer)) return false;
    while (event_decode(&event, backup_next_event(older), NULL) == 0) {
        bool had_text = !event.is_unreadable && !event.is_erased;
        if (event_decode(&event, backup_next_event(newer), NULL) != 0) return false;
        if (had_text && awaits_copy(&event)) return true;
    }
    return false;
}

bool backup_has_lost_messages(const char *older_path, const char *newer_path)
{
    FILE *older = fopen(older_path, "rbe");
    if (older == NULL) return errno != ENOENT;
    FILE *newer = fopen(newer_path, "rbe");
    bool has_any =
        newer == NULL || finds_lost_message(older, newer) || ferror(older) || ferror(newer);
    if (newer != NULL) fclose(newer);
    fclose(older);
    return has_any;
}

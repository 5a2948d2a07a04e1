/* Reads an export of Slack: a zip file, or the folder that it was unpacked into. Uses libzip.
 *
 *   users.json, channels.json, ...   lists of people and rooms
 *   ROOM/YYYY-MM-DD.json             the messages of one day
 *   __uploads/ID/NAME                a file's bytes, as other tools add them
 *   ROOM/attachments/ID-NAME         the same
 *   attachments/ID-NAME              the same
 *
 * All of it may be inside a wrapping folder, and such folders may lie side by side. Several exports
 * form a list, newest first. Nothing is unpacked to the disk, and symbolic links inside a folder
 * are not followed. One thread.
 */
#pragma once
#include "base/json.h"

struct slack_export;

enum { EXPORTS_MAX = 100 };

enum export_kind {
    EXPORT_OTHER,
    EXPORT_LIST,
    EXPORT_DAY,
    EXPORT_FILE,
    EXPORT_MISPLACED /* may have messages, but is not read: a link, or a day in the wrong place */
};

struct export_entry {
    enum export_kind kind;
    struct slice path; /* without the wrapping folder; may be any bytes but NUL */
    struct slice key;  /* a list's name, a day's folder, a file's id, or another entry's name */
    uint64_t size;     /* in bytes. Reading fails if the content has another size */
    uint64_t index;    /* in the zip */
    char *name;        /* the whole path, which owns the slices */
    struct slack_export *source;
};

/* Adds the exports at `path` to a list, which may be NULL. The newest is that with the latest
 * message, or of two such the one that was added last. Returns 0, ERR_IO, ERR_TOO_LARGE, or
 * ERR_FORMAT if it is damaged or not one workspace's export. */
int export_open(struct slack_export **list, const char *path, struct errmsg *errmsg);
/* Closes a whole list. Accepts NULL. */
void export_close(struct slack_export *source);
/* Do both end with a message of the same time? Then either may be the newer one. */
bool export_is_tied(const struct slack_export *a, const struct slack_export *b);
/* The next one in the list, or NULL. */
struct slack_export *export_older(const struct slack_export *source);

/* All entries, sorted by kind, key and path. The copies of a file are sorted by size. */
const struct export_entry *export_entries(const struct slack_export *source, size_t *count);
/* Returns NULL if there is no such entry. */
const struct export_entry *export_find(const struct slack_export *source, enum export_kind kind,
                                       struct slice key);
/* Also looks into older exports. It prefers a copy of this size. Returns like
 * export_find. */
const struct export_entry *export_find_file(const struct slack_export *source, struct slice id,
                                            uint64_t size);

/* A result other than 0 ends the reading, and is returned. The callback sets the errmsg then. */
typedef int (*export_bytes_fn)(void *owner, struct slice bytes);
typedef int (*export_record_fn)(void *owner, const struct json *record);

/* Passes an entry's bytes in pieces, unless `on_bytes` is NULL. Returns 0, ERR_IO, or ERR_FORMAT if
 * the entry is damaged. */
int export_read(const struct export_entry *entry, export_bytes_fn on_bytes, void *owner,
                struct errmsg *errmsg);
/* Passes each object of a list or day. Damage may show only after some of them. Returns like
 * export_read. */
int export_records(const struct export_entry *entry, export_record_fn on_record, void *owner,
                   struct errmsg *errmsg);

/* During on_record: parses the record's user_profile, which the record itself lacks. Returns NULL
 * if there is none. The caller frees it. */
struct json *export_profile(const struct slack_export *source);

/* Can it be Slack's id of a file? Only such ids are used as names on the disk. */
bool export_is_file_id(struct slice id);

#include "import/export.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zip.h>

#include "base/ascii.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "import/records.h"
#include "slack/message.h"

enum {
    ENTRIES_MAX = 4 * 1000 * 1000,
    JSON_FILE_MAX = 1024 * 1024 * 1024, /* bytes of one list or day */
    /* Real exports inflate 5 to 30 times. Small ones may exceed the ratio by INFLATED_FREE. */
    INFLATED_RATIO_MAX = 200,
    INFLATED_FREE = 32 * 1024 * 1024,
    FOLDER_DEPTH_MAX = 6,
    FILE_ID_MAX = 40,
    PIECE = 64 * 1024
};

struct slack_export {
    const char *path;
    zip_t *zip; /* NULL for a folder */
    struct slack_export *older;
    struct slice last_day; /* "2024-03-05", or empty */
    int64_t last_us;       /* the newest ts of that day, or 0 */
    struct export_entry *entries;
    size_t count, size;
    const struct records *records; /* during export_records */
    char piece[PIECE];
};

/* Sets "PATH: WHY". A path from the export may have any bytes. */
static int fail(const struct export_entry *entry, int code, const char *why, struct errmsg *errmsg)
{
    LOCAL_BUF(path, 300);
    text_add_plain(&path, text_beginning(entry->path, 200));
    return errmsg_fail(errmsg, code, "%.*s in the export %s", (int)path.len, path.at, why);
}

static int cannot_read(const struct export_entry *entry, const zip_error_t *zip_error,
                       struct errmsg *errmsg)
{
    char why[200];
    zip_error_t error;
    zip_error_init_with_code(&error, zip_error == NULL ? 0 : zip_error_code_zip(zip_error));
    snprintf(why, sizeof why, "cannot be read (%s)%s",
             zip_error == NULL ? strerror(errno) : zip_error_strerror(&error),
             zip_error_code_zip(&error) == ZIP_ER_COMPNOTSUPP
                 ? ": unpack the zip, and give the folder"
                 : "");
    bool is_io = zip_error == NULL || zip_error_code_zip(&error) == ZIP_ER_READ;
    zip_error_fini(&error);
    return fail(entry, is_io ? ERR_IO : ERR_FORMAT, why, errmsg);
}

/* ---- the names ---- */

/* Is it one of the files that macOS adds to a folder or a zip? */
static bool is_from_finder(const char *name)
{
    for (struct slice rest = slice_from(name); rest.len > 0;) {
        struct slice part = slice_cut(&rest, '/');
        if (slice_is(part, "__MACOSX") || slice_is(part, ".DS_Store")) return true;
    }
    return false;
}

static int add_entry(struct slack_export *source, const char *name, struct export_entry entry,
                     struct errmsg *errmsg)
{
    size_t len = strlen(name);
    if (len == 0 || name[len - 1] == '/' || name[len - 1] == '\\') return 0;
    if (source->count == ENTRIES_MAX)
        return errmsg_fail(errmsg, ERR_TOO_LARGE, "%s has more than %d files", source->path,
                           (int)ENTRIES_MAX);
    source->entries =
        mem_room(source->entries, source->count, &source->size, sizeof *source->entries);
    char *copy = mem_string(name, len);
    for (size_t i = 0; source->zip != NULL && i < len; i++) {
        if (copy[i] == '\\') copy[i] = '/';
    }
    entry.name = copy;
    entry.source = source;
    entry.path = slice_make(copy, len);
    if (is_from_finder(copy))
        mem_free(copy);
    else
        source->entries[source->count++] = entry;
    return 0;
}

static int list_zip(struct slack_export *source, struct errmsg *errmsg)
{
    int code = 0, rv = 0;
    source->zip = zip_open(source->path, ZIP_RDONLY, &code);
    if (source->zip == NULL) {
        zip_error_t error;
        zip_error_init_with_code(&error, code);
        bool is_io = code == ZIP_ER_OPEN || code == ZIP_ER_READ;
        errmsg_set(errmsg, "%s %s (%s)", source->path,
                   is_io ? "cannot be read" : "is cut off, damaged or not a zip file",
                   zip_error_strerror(&error));
        zip_error_fini(&error);
        return is_io ? ERR_IO : ERR_FORMAT;
    }
    zip_int64_t count = zip_get_num_entries(source->zip, 0);
    for (uint64_t i = 0; rv == 0 && i < (uint64_t)count; i++) {
        zip_stat_t found;
        /* Slack writes UTF-8 without the flag that says so. */
        if (zip_stat_index(source->zip, i, ZIP_FL_ENC_RAW, &found) != 0)
            return errmsg_fail(errmsg, ERR_FORMAT, "%s is damaged (%s)", source->path,
                               zip_strerror(source->zip));
        rv = add_entry(source, found.name, (struct export_entry){.size = found.size, .index = i},
                       errmsg);
    }
    return rv;
}

struct folder {
    struct slack_export *source;
    const char *path;
    size_t depth;
    struct errmsg *errmsg;
};

static int on_name(void *owner, const char *name)
{
    const struct folder *folder = owner;
    char path[PATH_MAX];
    struct stat found;
    errno = ENAMETOOLONG;
    if (snprintf(path, sizeof path, "%s/%s", folder->path, name) >= (int)sizeof path ||
        lstat(path, &found) != 0)
        return cannot_read(&(struct export_entry){.path = slice_from(name)}, NULL, folder->errmsg);
    if (!S_ISDIR(found.st_mode) || folder->depth == FOLDER_DEPTH_MAX) {
        struct export_entry entry = {.kind = EXPORT_MISPLACED};
        if (S_ISREG(found.st_mode)) entry = (struct export_entry){.size = (uint64_t)found.st_size};
        return add_entry(folder->source, path + strlen(folder->source->path) + 1, entry,
                         folder->errmsg);
    }
    struct folder inner = {folder->source, path, folder->depth + 1, folder->errmsg};
    return file_list(path, on_name, &inner, folder->errmsg);
}

static struct slice base_of(struct slice path)
{
    size_t start = path.len;
    while (start > 0 && path.at[start - 1] != '/')
        start--;
    return slice_skip(path, start);
}

static size_t depth_of(struct slice path)
{
    size_t depth = 0;
    for (size_t i = 0; i < path.len; i++)
        depth += path.at[i] == '/';
    return depth;
}

/* An export begins in each of the topmost folders with a channels.json. */
static size_t find_roots(const struct slack_export *source, struct slice roots[EXPORTS_MAX])
{
    static const struct slice name = SLICE("channels.json");
    size_t count = 0;
    for (size_t i = 0; i < source->count; i++) {
        struct slice path = source->entries[i].path;
        if (source->entries[i].kind == EXPORT_MISPLACED || !slice_equal(base_of(path), name))
            continue;
        struct slice root = slice_first(path, path.len - name.len);
        if (count > 0 && depth_of(root) < depth_of(roots[0])) count = 0;
        if (count == 0 || (count < EXPORTS_MAX && depth_of(root) == depth_of(roots[0]) &&
                           !slice_equal(root, roots[0]) && !slice_contains(root, "teams/")))
            roots[count++] = root;
    }
    return count;
}

/* Drops the entries of the exports that lie beside this one. */
static void keep_root(struct slack_export *source, const struct slice *roots, size_t count,
                      size_t own)
{
    size_t kept = 0;
    for (size_t i = 0; count > 1 && i < source->count; i++) {
        size_t root = count - 1; /* the first export also gets what lies outside all of them */
        while (root > 0 && !slice_starts(source->entries[i].path, roots[root]))
            root--;
        if (root != own) source->entries[i].source = NULL;
    }
    for (size_t i = 0; i < source->count; i++) {
        if (source->entries[i].source == NULL)
            mem_free(source->entries[i].name);
        else
            source->entries[kept++] = source->entries[i];
    }
    source->count = kept;
}

/* A copy such as "2024-03-05 (1).JSON" counts, too. Repeated messages are dropped later. */
static bool is_day(struct slice name)
{
    static const struct slice shape = SLICE("0000-00-00"), end = SLICE(".json");
    if (name.len < shape.len + end.len) return false;
    for (size_t i = 0; i < shape.len; i++) {
        bool is_digit = name.at[i] >= '0' && name.at[i] <= '9';
        if (shape.at[i] == '0' ? !is_digit : name.at[i] != shape.at[i]) return false;
    }
    return strncasecmp(name.at + name.len - end.len, end.at, end.len) == 0;
}

static void classify(struct export_entry *entry, size_t root_len)
{
    entry->path = slice_skip(entry->path, root_len);
    struct slice rest = entry->path;
    struct slice first = slice_cut(&rest, '/'), second = slice_cut(&rest, '/');
    entry->key = base_of(entry->path);
    if (entry->kind == EXPORT_MISPLACED) return;
    if (second.len == 0) {
        if (!is_day(first)) entry->kind = EXPORT_LIST;
    } else if (rest.len == 0 && is_day(second)) {
        entry->kind = EXPORT_DAY;
        entry->key = first;
    } else if (rest.len > 0 && (slice_is(first, "__uploads") || slice_is(second, "attachments"))) {
        entry->kind = EXPORT_FILE;
        entry->key = slice_is(first, "__uploads") ? second : slice_cut(&rest, '-');
    } else if (rest.len == 0 && slice_is(first, "attachments")) {
        entry->kind = EXPORT_FILE;
        entry->key = slice_cut(&second, '-');
    }
}

static int compare_keys(const void *left, const void *right)
{
    const struct export_entry *a = left, *b = right;
    return a->kind != b->kind ? (int)a->kind - (int)b->kind : slice_compare(a->key, b->key);
}

static int compare_sizes(const void *left, const void *right)
{
    const struct export_entry *a = left, *b = right;
    int order = compare_keys(a, b);
    return order != 0 || a->kind != EXPORT_FILE ? order : (a->size > b->size) - (a->size < b->size);
}

static int compare_entries(const void *left, const void *right)
{
    const struct export_entry *a = left, *b = right;
    int order = compare_sizes(a, b);
    return order != 0 ? order : slice_compare(a->path, b->path);
}

static int sort_entries(struct slack_export *source, struct slice root, struct errmsg *errmsg)
{
    for (size_t i = 0; i < source->count; i++) {
        struct export_entry *entry = &source->entries[i];
        bool is_inside = slice_starts(entry->path, root);
        if (is_inside) classify(entry, root.len);
        if (entry->kind == EXPORT_OTHER && is_day(base_of(entry->path)))
            entry->kind = EXPORT_MISPLACED;
        if (entry->kind == EXPORT_DAY && slice_compare(base_of(entry->path), source->last_day) > 0)
            source->last_day = slice_first(base_of(entry->path), strlen("2024-03-05"));
        if (!slice_is(base_of(entry->path), "channels.json") || entry->kind != EXPORT_OTHER)
            continue;
        return errmsg_fail(errmsg, ERR_FORMAT, "%s has several workspaces%s: export one of them",
                           source->path,
                           slice_starts(entry->path, slice_of("teams/")) ? ", in teams/" : "");
    }
    qsort(source->entries, source->count, sizeof *source->entries, compare_entries);
    for (size_t i = 1; i < source->count; i++) {
        const struct export_entry *entry = &source->entries[i];
        if (entry->kind == EXPORT_LIST && compare_keys(entry - 1, entry) == 0)
            return fail(entry, ERR_FORMAT, "is in the export twice", errmsg);
    }
    return 0;
}

/* export_read stops at the size that an entry declares, so these sizes limit all work. */
static int check_sizes(const struct slack_export *source, uint64_t zip_size, struct errmsg *errmsg)
{
    uint64_t left = INFLATED_FREE + INFLATED_RATIO_MAX * zip_size;
    for (size_t i = 0; i < source->count; i++) {
        const struct export_entry *entry = &source->entries[i];
        if (entry->kind == EXPORT_DAY && entry->size > JSON_FILE_MAX)
            return fail(entry, ERR_TOO_LARGE, "is larger than 1 GiB", errmsg);
        if (source->zip == NULL || entry->kind == EXPORT_OTHER || entry->kind == EXPORT_MISPLACED)
            continue;
        if (entry->size > left) {
            return errmsg_fail(
                errmsg, ERR_TOO_LARGE,
                "%s inflates to more than %d times its size, which Slack's exports do not. "
                "If you trust it, unpack it and give the folder",
                source->path, (int)INFLATED_RATIO_MAX);
        }
        left -= entry->size;
    }
    return 0;
}

/* Opens the export with the place `own` among those at its path, and counts these. */
static int open_one(struct slack_export *source, const struct stat *found, size_t own,
                    size_t *count, struct errmsg *errmsg)
{
    struct slice roots[EXPORTS_MAX];
    struct folder top = {source, source->path, 0, errmsg};
    int rv = S_ISDIR(found->st_mode) ? file_list(source->path, on_name, &top, errmsg)
                                     : list_zip(source, errmsg);
    if (rv != 0) return rv;
    *count = find_roots(source, roots);
    if (own >= *count)
        return errmsg_fail(errmsg, ERR_FORMAT,
                           "%s is not an export of Slack: it has no channels.json", source->path);
    keep_root(source, roots, *count, own);
    rv = sort_entries(source, roots[own], errmsg);
    return rv == 0 ? check_sizes(source, (uint64_t)found->st_size, errmsg) : rv;
}

static int note_time(void *owner, const struct json *message)
{
    struct slack_export *source = owner;
    int64_t at_us = slack_time_us(json_text(message, "ts"));
    if (at_us > source->last_us) source->last_us = at_us;
    return 0;
}

/* A damaged day is reported later, when the import reads its messages. */
static void insert(struct slack_export **place, struct slack_export *source)
{
    struct errmsg unused;
    for (size_t i = 0; source->last_day.len > 0 && i < source->count; i++) {
        const struct export_entry *entry = &source->entries[i];
        if (entry->kind == EXPORT_DAY && slice_starts(base_of(entry->path), source->last_day))
            (void)export_records(entry, note_time, source, &unused);
    }
    for (; *place != NULL; place = &(*place)->older) {
        int order = slice_compare((*place)->last_day, source->last_day);
        if (order < 0 || (order == 0 && (*place)->last_us <= source->last_us)) break;
    }
    source->older = *place;
    *place = source;
}

int export_open(struct slack_export **list, const char *path, struct errmsg *errmsg)
{
    struct stat found;
    int rv = 0;
    if (stat(path, &found) != 0)
        return errmsg_fail(errmsg, ERR_IO, "cannot open %s: %s", path, strerror(errno));
    if (!S_ISDIR(found.st_mode) && !S_ISREG(found.st_mode))
        return errmsg_fail(errmsg, ERR_FORMAT, "%s is neither a zip file nor a folder", path);
    for (size_t own = 0, count = 1; rv == 0 && own < count; own++) {
        struct slack_export *source = mem_new(sizeof *source);
        source->path = path;
        rv = open_one(source, &found, own, &count, errmsg);
        if (rv == 0)
            insert(list, source);
        else
            export_close(source);
    }
    return rv;
}

void export_close(struct slack_export *source)
{
    for (struct slack_export *older; source != NULL; source = older) {
        older = source->older;
        if (source->zip != NULL) zip_discard(source->zip);
        for (size_t i = 0; i < source->count; i++)
            mem_free(source->entries[i].name);
        mem_free(source->entries);
        mem_free(source);
    }
}

bool export_is_tied(const struct slack_export *a, const struct slack_export *b)
{
    return a->last_us == b->last_us;
}

struct slack_export *export_older(const struct slack_export *source)
{
    return source->older;
}

const struct export_entry *export_entries(const struct slack_export *source, size_t *count)
{
    *count = source->count;
    return source->entries;
}

const struct export_entry *export_find(const struct slack_export *source, enum export_kind kind,
                                       struct slice key)
{
    struct export_entry wanted = {.kind = kind, .key = key};
    return bsearch(&wanted, source->entries, source->count, sizeof wanted, compare_keys);
}

const struct export_entry *export_find_file(const struct slack_export *source, struct slice id,
                                            uint64_t size)
{
    struct export_entry wanted = {.kind = EXPORT_FILE, .key = id, .size = size};
    const struct export_entry *any = NULL;
    for (; source != NULL; source = source->older) {
        const struct export_entry *found =
            bsearch(&wanted, source->entries, source->count, sizeof wanted, compare_sizes);
        if (found != NULL) return found;
        if (any == NULL) any = export_find(source, EXPORT_FILE, id);
    }
    return any;
}

bool export_is_file_id(struct slice id)
{
    return id.len <= FILE_ID_MAX && ascii_is_word(id, "");
}

/* ---- the content ---- */

struct reading {
    zip_file_t *zipped; /* NULL in a folder */
    int fd;
};

static int read_piece(const struct reading *reading, const struct export_entry *entry, char *into,
                      size_t *len, struct errmsg *errmsg)
{
    if (reading->zipped == NULL)
        return file_read(reading->fd, into, PIECE, len) == 0 ? 0 : cannot_read(entry, NULL, errmsg);
    zip_int64_t got = zip_fread(reading->zipped, into, PIECE);
    *len = got < 0 ? 0 : (size_t)got;
    return got < 0 ? cannot_read(entry, zip_file_get_error(reading->zipped), errmsg) : 0;
}

int export_read(const struct export_entry *entry, export_bytes_fn on_bytes, void *owner,
                struct errmsg *errmsg)
{
    struct reading reading = {.fd = -1};
    struct slack_export *source = entry->source;
    if (source->zip != NULL) {
        reading.zipped = zip_fopen_index(source->zip, entry->index, 0);
        if (reading.zipped == NULL) return cannot_read(entry, zip_get_error(source->zip), errmsg);
    } else {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%s/%s", source->path, entry->name);
        reading.fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        if (reading.fd < 0) return cannot_read(entry, NULL, errmsg);
    }
    int rv = 0;
    uint64_t left = entry->size;
    for (size_t len = 1; rv == 0 && len > 0; left -= len) {
        rv = read_piece(&reading, entry, source->piece, &len, errmsg);
        if (rv == 0 && (len > left || (len == 0 && left > 0)))
            rv = fail(entry, ERR_FORMAT, "does not have the size that it declares", errmsg);
        if (rv == 0 && len > 0 && on_bytes != NULL)
            rv = on_bytes(owner, slice_make(source->piece, len));
    }
    if (reading.zipped != NULL) zip_fclose(reading.zipped);
    if (reading.fd >= 0) close(reading.fd);
    return rv;
}

struct parsing {
    const struct export_entry *entry;
    struct records records;
    export_record_fn on_record;
    void *owner;
    struct errmsg *errmsg;
};

static int on_json_bytes(void *owner, struct slice bytes)
{
    struct parsing *parsing = owner;
    struct slice text;
    int rv;
    while ((rv = records_next(&parsing->records, &bytes, &text)) == 1) {
        struct json *record;
        rv = json_parse_lenient(&record, text, NULL);
        if (rv != 0) break;
        rv = parsing->on_record(parsing->owner, record);
        json_free(record);
        if (rv != 0) return rv;
    }
    if (rv == 0) return 0;
    return fail(parsing->entry, ERR_FORMAT,
                rv == ERR_TOO_LARGE ? "has a record of more than 8 MiB"
                                    : "is not a JSON array of objects",
                parsing->errmsg);
}

int export_records(const struct export_entry *entry, export_record_fn on_record, void *owner,
                   struct errmsg *errmsg)
{
    struct parsing parsing = {
        .entry = entry, .on_record = on_record, .owner = owner, .errmsg = errmsg};
    records_init(&parsing.records);
    entry->source->records = &parsing.records;
    int rv = export_read(entry, on_json_bytes, &parsing, errmsg);
    if (rv == 0 && !records_are_complete(&parsing.records))
        rv = fail(entry, ERR_FORMAT, "is cut off", errmsg);
    entry->source->records = NULL;
    records_close(&parsing.records);
    return rv;
}

struct json *export_profile(const struct slack_export *source)
{
    struct json *profile = NULL;
    struct slice text = buf_slice(&source->records->profile);
    if (text.len > 0) (void)json_parse_lenient(&profile, text, NULL);
    return profile;
}

/* The files of imported messages. Their bytes come from the export, or from --files DIR/ID. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "base/file.h"
#include "base/repair.h"
#include "chat/files/media.h"
#include "import/copies.h"
#include "import/import.h"

enum {
    UPLOAD_MAX = 100 * 1024 * 1024,
    COPIES_MAX = 20, /* each message has its own copy, so a small export could fill the disk */
    LINK_MAX = 2048
};

/* Slack's own addresses have tokens. */
static bool is_outside_link(struct slice url)
{
    if (!slice_starts(url, slice_of("https://")) && !slice_starts(url, slice_of("http://")))
        return false;
    struct slice rest = slice_skip(url, slice_find(url, '/') + 2), host = slice_cut(&rest, '/');
    return url.len <= LINK_MAX && host.len > 0 && !slice_contains(host, "slack");
}

static struct slice url_of(const struct json *file)
{
    struct slice external = json_text(file, "external_url");
    return external.len > 0 ? external : json_text(file, "url_private");
}

/* Returns why a line must stand for the file, or REASONS. */
static enum reason reason_of(const struct json *file)
{
    struct slice mode = json_text(file, "mode");
    if (json_text(file, "name").len + json_text(file, "title").len == 0 ||
        slice_is(mode, "tombstone") || slice_is(mode, "hidden_by_limit"))
        return SKIP_FILE_WITHHELD;
    bool is_external = json_flag(file, "is_external") || slice_is(mode, "external");
    return is_external && is_outside_link(url_of(file)) ? SKIP_FILE_EXTERNAL : REASONS;
}

bool uploads_goes_by_name(const struct json *file)
{
    return reason_of(file) == REASONS && json_text(file, "name").len > 0;
}

void uploads_describe(struct buf *out, const struct json *file)
{
    struct slice name = json_text(file, "name"), title = json_text(file, "title");
    enum reason reason = reason_of(file);
    int64_t size = -1;
    LOCAL_BUF(text, CHAT_TEXT_MAX);
    (void)json_to_i64(json_get(file, "size"), &size);
    if (name.len == 0) name = title;
    if (reason == SKIP_FILE_WITHHELD) {
        buf_add(&text, slice_of("[file]"));
    } else if (reason == SKIP_FILE_EXTERNAL) {
        repair_line(&text, title.len > 0 ? title : name, FILE_NAME_MAX);
        buf_add_char(&text, ' ');
        repair_line(&text, url_of(file), LINK_MAX);
    } else {
        file_name_clean(&text, name);
    }
    spool_add_number(out, reason);
    spool_add_number(out, (uint64_t)size);
    spool_add_text(out, json_text(file, "id"));
    spool_add_text(out, buf_slice(&text));
}

/* ---- reporting ---- */

static void leave_out(struct import *import, const struct room *room, int64_t at_us,
                      enum reason reason, struct slice id, struct slice name)
{
    LOCAL_BUF(file, CHAT_TEXT_MAX);
    LOCAL_BUF(where, CHAT_TEXT_MAX);
    buf_add(&file, name);
    if (id.len > 0) buf_printf(&file, " (%.*s)", (int)slice_first(id, SLACK_ID_MAX).len, id.at);
    if (room != NULL && room->slack_name[0] != '\0')
        buf_printf(&where, "#%s", room->slack_name);
    else if (room != NULL)
        buf_add(&where, slice_from(room->slack_id));
    report_skip(&import->report, reason, 1, room == NULL ? NULL : room->slack_id, at_us);
    report_name(&import->report, reason, buf_slice(&file), buf_slice(&where));
}

/* Removes a file from a description. Returns its id. */
static struct slice next_described(struct slice *described, struct slice *name)
{
    (void)spool_take_number(described);
    (void)spool_take_number(described);
    struct slice id = spool_take_text(described);
    *name = spool_take_text(described);
    return id;
}

void uploads_note_seen(struct import *import, struct slice described)
{
    for (struct slice name; described.len > 0;)
        *table_at(&import->files_seen, next_described(&described, &name)) = 1;
}

void uploads_leave_out(struct import *import, const struct room *room, int64_t at_us,
                       struct slice described)
{
    while (described.len > 0) {
        struct slice name, id = next_described(&described, &name);
        /* uploads_report_unused names it, unless another message has it, too. */
        if (export_find_file(import->source, id, 0) != NULL) continue;
        leave_out(import, room, at_us, SKIP_FILE_WITHOUT_MESSAGE, id, name);
    }
}

int uploads_report_unused(struct import *import)
{
    size_t count;
    const struct export_entry *entries = export_entries(import->source, &count);
    for (size_t i = 0; i < count; i++) {
        if (entries[i].kind == EXPORT_FILE && table_get(&import->files_seen, entries[i].key) == 0)
            report_leave_out(&import->report, SKIP_FILE_WITHOUT_MESSAGE, entries[i].path);
    }
    return 0;
}

/* ---- copying ---- */

struct copy {
    struct import *import;
    struct file_info *file;
    struct file_append append;
    struct buf piece;
};

static int write_piece(struct copy *copy)
{
    struct import *import = copy->import;
    copy->append.piece = buf_slice(&copy->piece);
    if (copy->append.offset == 0) media_describe(copy->file, copy->append.piece);
    int rv = data_files_append(&import->files, &copy->append, &import->errmsg);
    copy->append.offset += copy->piece.len;
    copy->file->digest = copy->append.state.digest;
    buf_reset(&copy->piece);
    return rv;
}

static int on_bytes(void *owner, struct slice bytes)
{
    struct copy *copy = owner;
    int rv = 0;
    while (rv == 0 && bytes.len > 0) {
        struct slice some = slice_first(bytes, FILE_PIECE - copy->piece.len);
        buf_add(&copy->piece, some);
        bytes = slice_skip(bytes, some.len);
        if (copy->piece.len == FILE_PIECE) rv = write_piece(copy);
    }
    return rv;
}

static int read_fetched(struct copy *copy, const char *path)
{
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), rv = 0;
    uint64_t size = copy->file->size;
    for (uint64_t at = 0; rv == 0 && at < size; at += FILE_PIECE) {
        size_t len = file_piece_len(size, at), got = 0;
        if (fd >= 0 && file_read(fd, buf_extend(&copy->piece, len), len, &got) == 0 && got == len) {
            rv = write_piece(copy);
        } else {
            rv = errmsg_fail(&copy->import->errmsg, ERR_IO, "cannot read %s: %s", path,
                             strerror(errno));
        }
    }
    if (fd >= 0) close(fd);
    return rv;
}

/* Takes the entry, or else the path. */
static int copy_file(struct import *import, struct file_info *file,
                     const struct export_entry *entry, const char *path)
{
    struct copy copy = {.import = import, .file = file, .append.id = file->id};
    buf_init(&copy.piece, FILE_PIECE);
    int rv = entry != NULL ? export_read(entry, on_bytes, &copy, &import->errmsg)
                           : read_fetched(&copy, path);
    if (rv == 0 && (copy.piece.len > 0 || file->size == 0)) rv = write_piece(&copy);
    buf_close(&copy.piece);
    if (rv != 0) file_store_remove(&import->files.disk, &(struct file_ref){.id = file->id});
    return rv;
}

/* Returns REASONS, or why the file is skipped. A dry run reads the entry, too, to find damage. */
static enum reason store(struct import *import, struct file_info *file,
                         const struct export_entry *entry, const char *path)
{
    int rv = 0;
    if (import->dir != NULL)
        rv = copy_file(import, file, entry, path);
    else if (entry != NULL)
        rv = export_read(entry, NULL, NULL, &import->errmsg);
    if (rv == 0) return REASONS;
    if (rv != ERR_FORMAT || !import->options->incomplete) import->failure = rv;
    return SKIP_FILE_DAMAGED;
}

/* Returns like `store`. */
static enum reason take(struct import *import, struct slice id, struct file_info *file)
{
    char path[PATH_MAX] = "";
    struct found_copy copy;
    uint8_t random[10];
    if (!export_is_file_id(id)) return SKIP_FILE_NOT_IN_EXPORT;
    if (import->options->files != NULL)
        snprintf(path, sizeof path, "%s/%.*s", import->options->files, (int)id.len, id.at);
    int rv = copies_find(&copy, import->source, id, path, file->size);
    if (rv == 0) file->size = copy.size;
    if (file->size > UPLOAD_MAX && (rv == 0 || file->size <= INT64_MAX))
        return SKIP_FILE_OVER_LIMIT;
    if (rv != 0) return rv == ERR_NOT_FOUND ? SKIP_FILE_NOT_IN_EXPORT : SKIP_FILE_WRONG_SIZE;
    if (++*table_at(&import->copies, id) > COPIES_MAX) return SKIP_FILE_OVER_LIMIT;
    crypto_random(random, sizeof random);
    file_id_make(&file->id, import->at_ms, random);
    return store(import, file, copy.entry, path);
}

void uploads_take(struct import *import, const struct spool_item *item, struct slice described,
                  struct buf *list, struct buf *text)
{
    while (described.len > 0 && import->failure == 0) {
        enum reason known = (enum reason)spool_take_number(&described);
        struct file_info file = {.size = spool_take_number(&described)};
        struct slice id = spool_take_text(&described);
        file.name = spool_take_text(&described);
        if (id.len > 0) *table_at(&import->files_seen, id) = 1;
        enum reason reason = known == REASONS ? take(import, id, &file) : known;
        if (reason == REASONS) {
            file_list_add(list, &file);
            continue;
        }
        leave_out(import, import->rooms[item->room], item->at_us, reason, id, file.name);
        if (text->len > 0 && text->at[text->len - 1] != '\n') buf_add_char(text, '\n');
        if (known == REASONS)
            buf_printf(text, "[file: %.*s]", (int)file.name.len, file.name.at);
        else
            buf_add(text, file.name);
    }
}

void uploads_settle(struct import *import, const struct spool_item *item, struct slice list,
                    const struct command_id *message)
{
    struct file_info file;
    while (file_list_next(&list, &file)) {
        import->report.counts.imported[OF_FILES] += message != NULL;
        if (message == NULL)
            leave_out(import, import->rooms[item->room], item->at_us, SKIP_FILE_WITHOUT_MESSAGE,
                      slice_of(""), file.name);
        if (import->dir == NULL) continue;
        if (message == NULL || import->failure != 0) {
            file_store_remove(&import->files.disk, &(struct file_ref){.id = file.id});
            continue;
        }
        struct file_ref sent = file_ref_of(&file, message);
        import->failure = data_files_keep(&import->files, &sent, &import->errmsg);
    }
}

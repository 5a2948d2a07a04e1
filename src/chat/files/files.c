#include "chat/files/files.h"

#include <assert.h>

#include "base/crypto.h"
#include "base/json.h"
#include "base/little_endian.h"
#include "base/text.h"
#include "base/unseen.h"

enum { /* places in a record */
       AT_DIGEST = 16,
       AT_SIZE = 32,
       AT_TYPE = 40,
       AT_PREVIEW = 41,
       AT_WIDTH = 42,
       AT_HEIGHT = 46,
       AT_NAME_LEN = 50,
       AT_NAME = 51
};

enum { TIME_BYTES = 6, EXTENSION_MAX = 16, RAW_NAME_MAX = 4096 };

static_assert(AT_NAME + FILE_NAME_MAX == FILE_RECORD_MAX, "the longest record");

const char *const file_media_types[FILE_TYPES] = {[FILE_OTHER] = "application/octet-stream",
                                                  [FILE_JPEG] = "image/jpeg",
                                                  [FILE_PNG] = "image/png",
                                                  [FILE_GIF] = "image/gif",
                                                  [FILE_WEBP] = "image/webp",
                                                  [FILE_MP4] = "video/mp4",
                                                  [FILE_WEBM] = "video/webm",
                                                  [FILE_QUICKTIME] = "video/quicktime"};

void file_id_make(struct file_id *id, int64_t wall_ms, const uint8_t random[10])
{
    for (size_t i = 0; i < TIME_BYTES; i++)
        id->bytes[i] = (uint8_t)((uint64_t)wall_ms >> (8 * (TIME_BYTES - 1 - i)));
    memcpy(id->bytes + TIME_BYTES, random, sizeof id->bytes - TIME_BYTES);
}

int64_t file_id_time(const struct file_id *id)
{
    int64_t ms = 0;
    for (size_t i = 0; i < TIME_BYTES; i++)
        ms = ms * 256 + id->bytes[i];
    return ms;
}

void file_digest_add(struct digest *digest, struct slice piece)
{
    uint8_t whole[SHA256_SIZE];
    crypto_sha256(whole, (struct slice[]){slice_make(digest, sizeof *digest), piece}, 2);
    memcpy(digest->bytes, whole, sizeof digest->bytes);
}

/* ---- names ---- */

/* Controls, line breaks, and the marks with which "exe.txt" can be made to look like "txt.exe". */
static bool is_dropped(uint32_t point)
{
    return point < 0x20 || (point >= 0x7f && point <= 0x9f) || point == 0x61c || point == 0x200e ||
           point == 0x200f || (point >= 0x2028 && point <= 0x202e) ||
           (point >= 0x2066 && point <= 0x2069);
}

/* Keeps what follows the last slash. An invalid byte becomes '_'. */
static void add_last_part(struct buf *out, struct slice rest)
{
    while (rest.len > 0) {
        struct slice from = rest;
        uint32_t point = text_next(&rest);
        struct slice character = slice_first(from, from.len - rest.len);
        if (point == '/' || point == '\\')
            buf_reset(out);
        else if (!is_dropped(point))
            buf_add(out, text_valid(character) ? character : slice_of("_"));
    }
}

static struct slice extension_of(struct slice name)
{
    for (size_t len = 1; len <= EXTENSION_MAX && len < name.len; len++)
        if (name.at[name.len - len] == '.') return slice_skip(name, name.len - len);
    return slice_make(NULL, 0);
}

void file_name_clean(struct buf *out, struct slice raw)
{
    LOCAL_BUF(part, RAW_NAME_MAX);
    LOCAL_BUF(composed, (size_t)3 * RAW_NAME_MAX);
    add_last_part(&part, slice_first(raw, RAW_NAME_MAX));
    unseen_drop_hidden(&part, 0);
    (void)text_compose(&composed, buf_slice(&part));
    struct slice name = slice_trim(buf_slice(&composed));
    if (text_blank(name) || slice_is(name, ".") || slice_is(name, "..")) name = slice_of("file");
    struct slice extension = name.len > FILE_NAME_MAX ? extension_of(name) : slice_make(NULL, 0);
    buf_add(out, text_beginning(name, FILE_NAME_MAX - extension.len));
    buf_add(out, extension);
}

static bool is_name(struct slice name)
{
    if (name.len == 0 || !text_valid(name)) return false;
    while (name.len > 0) {
        uint32_t point = text_next(&name);
        if (point == '/' || point == '\\' || is_dropped(point)) return false;
    }
    return true;
}

/* ---- lists ---- */

void file_list_add(struct buf *list, const struct file_info *file)
{
    char head[AT_NAME];
    assert(file->name.len <= FILE_NAME_MAX);
    memcpy(head, &file->id, sizeof file->id);
    memcpy(head + AT_DIGEST, &file->digest, sizeof file->digest);
    little_store(head + AT_SIZE, file->size, 8);
    little_store(head + AT_TYPE, file->type, 1);
    little_store(head + AT_PREVIEW, file->is_preview, 1);
    little_store(head + AT_WIDTH, file->width, 4);
    little_store(head + AT_HEIGHT, file->height, 4);
    little_store(head + AT_NAME_LEN, file->name.len, 1);
    buf_append(list, head, sizeof head);
    buf_add(list, file->name);
}

bool file_list_next(struct slice *rest, struct file_info *file)
{
    const char *at = rest->at;
    if (rest->len < AT_NAME) return false;
    size_t name_len = (uint8_t)at[AT_NAME_LEN];
    uint8_t type = (uint8_t)at[AT_TYPE], preview = (uint8_t)at[AT_PREVIEW];
    if (rest->len < AT_NAME + name_len || type >= FILE_TYPES || preview > 1) return false;
    *file = (struct file_info){.size = little_load(at + AT_SIZE, 8),
                               .type = (enum file_type)type,
                               .is_preview = preview == 1,
                               .width = little_load_u32(at + AT_WIDTH),
                               .height = little_load_u32(at + AT_HEIGHT),
                               .name = slice_make(at + AT_NAME, name_len)};
    memcpy(&file->id, at, sizeof file->id);
    memcpy(&file->digest, at + AT_DIGEST, sizeof file->digest);
    *rest = slice_skip(*rest, AT_NAME + name_len);
    return true;
}

bool file_list_at(struct slice list, uint64_t place, struct file_info *file)
{
    while (file_list_next(&list, file))
        if (place-- == 0) return true;
    return false;
}

static bool has_id(struct slice list, const struct file_id *id)
{
    struct file_info file;
    while (file_list_next(&list, &file))
        if (memcmp(&file.id, id, sizeof *id) == 0) return true;
    return false;
}

bool file_list_is_lawful(struct slice list)
{
    struct file_info file;
    size_t count = 0;
    bool may_be_preview = false;
    while (file_list_next(&list, &file)) {
        bool is_right = file.is_preview
                            ? may_be_preview && file_is_picture(&file) && file.name.len == 0
                            : ++count <= FILES_MAX && is_name(file.name);
        if (!is_right || file.size > FILE_SIZE_MAX || has_id(list, &file.id)) return false;
        may_be_preview = !file.is_preview;
    }
    return list.len == 0;
}

size_t file_list_find(struct slice list, const struct file_id *id)
{
    struct file_info file;
    for (size_t place = 0; file_list_next(&list, &file); place++)
        if (!file.is_preview && memcmp(&file.id, id, sizeof *id) == 0) return place;
    return SIZE_MAX;
}

bool file_list_is_in_time(struct slice list, int64_t at_ms)
{
    struct file_info file;
    while (file_list_next(&list, &file))
        if (at_ms > file_id_time(&file.id) + FILE_SEND_MAX_MS) return false;
    return true;
}

uint64_t file_list_content(struct slice list)
{
    struct file_info file;
    uint64_t words[3] = {0};
    while (file_list_next(&list, &file)) {
        if (file.is_preview) continue;
        words[1] = little_load(file.digest.bytes, 8);
        words[2] = hash_fnv1a(file.name);
        char bytes[sizeof words];
        for (size_t i = 0; i < 3; i++)
            little_store(bytes + 8 * i, words[i], 8);
        words[0] = hash_fnv1a(slice_make(bytes, sizeof bytes));
    }
    return words[0];
}

/* ---- JSON ---- */

/* Leaves the object open. */
static void add_file(struct buf *out, const struct file_info *file, struct slice path, size_t place,
                     bool is_whole)
{
    buf_add_char(out, '{');
    if (!file->is_preview) json_add_text(out, "name", file->name);
    json_add_u64(out, "size", file->size);
    json_add_text(out, "type", slice_from(file_media_types[file->type]));
    json_add_key(out, "url");
    buf_printf(out, "\"%.*s/%zu\"", (int)path.len, path.at, place);
    if (file->width != 0) json_add_u64(out, "width", file->width);
    if (file->height != 0) json_add_u64(out, "height", file->height);
    if (!is_whole) return;
    json_add_hex(out, "id", &file->id, sizeof file->id);
    json_add_hex(out, "digest", &file->digest, sizeof file->digest);
}

void file_list_add_json(struct buf *out, struct slice list, struct slice path, bool is_whole)
{
    struct file_info file;
    if (list.len == 0) return;
    json_open_array(out, "files");
    for (size_t place = 0; file_list_next(&list, &file); place++) {
        if (file.is_preview)
            json_add_key(out, "preview");
        else if (place > 0)
            buf_add(out, slice_of("},"));
        add_file(out, &file, path, place, is_whole);
        if (file.is_preview) buf_add_char(out, '}');
    }
    buf_add(out, slice_of("}]"));
}

/* A missing member is 0. */
static bool read_number(uint64_t *value, const struct json *json, const char *key, uint64_t max)
{
    int64_t number = 0;
    bool is_number = json_get(json, key) == NULL || json_to_i64(json_get(json, key), &number);
    *value = (uint64_t)number;
    return is_number && *value <= max;
}

static bool read_file(struct buf *list, const struct json *json, bool is_preview)
{
    struct file_info file = {.is_preview = is_preview, .name = json_text(json, "name")};
    struct slice type = json_text(json, "type");
    uint64_t width, height;
    while (file.type < FILE_TYPES && !slice_is(type, file_media_types[file.type]))
        file.type++;
    if (file.type == FILE_TYPES || file.name.len > FILE_NAME_MAX ||
        !slice_to_bytes(json_text(json, "id"), &file.id, sizeof file.id) ||
        !slice_to_bytes(json_text(json, "digest"), &file.digest, sizeof file.digest) ||
        !read_number(&file.size, json, "size", FILE_SIZE_MAX) ||
        !read_number(&width, json, "width", UINT32_MAX) ||
        !read_number(&height, json, "height", UINT32_MAX))
        return false;
    file.width = (uint32_t)width;
    file.height = (uint32_t)height;
    file_list_add(list, &file);
    return true;
}

bool file_list_read_json(struct buf *list, const struct json *files)
{
    if (json_type(files) != JSON_T_ARRAY || json_count(files) > FILES_MAX) return false;
    for (size_t i = 0; i < json_count(files); i++) {
        const struct json *file = json_at(files, i), *preview = json_get(file, "preview");
        if (!read_file(list, file, false)) return false;
        if (preview != NULL && !read_file(list, preview, true)) return false;
    }
    return !list->overflowed && file_list_is_lawful(buf_slice(list));
}

/* The files of a message, an account's picture or an item, as commands and events describe them.
 * Their bytes are not in the log (cluster/files/files.h).
 *
 * A list has one record for each file. Numbers are little-endian:
 *
 *   id 16 | digest 16 | size u64 | type u8 | is a preview u8 | width u32 | height u32
 *   | length of the name u8, name
 *
 * A preview is a smaller picture of the file before it, and has no name.
 *
 * A file consists of pieces of FILE_PIECE bytes. The last one may be shorter, and an empty file has
 * one empty piece. Its digest is a chain: for each piece, the first 16 bytes of SHA-256 over the
 * digest so far, at first zeros, and the piece. So any node can continue an upload.
 *
 * An id begins with the time at which its upload began, in 6 bytes, big-endian. The rest is random.
 * The chat rejects a file that is sent more than FILE_SEND_MAX_MS later. Both times include
 * chat.set_back_ms, so they never go back. A node that has a later event therefore knows that the
 * file will never be sent, and can delete it.
 *
 * Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/ids.h"

struct json;

enum {
    FILE_PIECE = 512 * 1024, /* bytes */
    FILES_MAX = 10,          /* of one message, without their previews */
    FILE_NAME_MAX = 255,     /* bytes */
    FILE_RECORD_MAX = 51 + FILE_NAME_MAX,
    FILE_LIST_MAX = FILES_MAX * (FILE_RECORD_MAX + 51),
    FILE_SEND_MAX_MS = 24 * 3600 * 1000
};

#define FILE_SIZE_MAX (UINT64_C(4) << 30) /* the most that files.max_size can allow */

/* A file's first bytes decide its type. Only these are shown in a page. Append new ones. */
enum file_type {
    FILE_OTHER,
    FILE_JPEG,
    FILE_PNG,
    FILE_GIF,
    FILE_WEBP,
    FILE_MP4,
    FILE_WEBM,
    FILE_QUICKTIME,
    FILE_TYPES
};

extern const char *const file_media_types[FILE_TYPES];

struct file_id {
    uint8_t bytes[16];
};

struct file_info {
    struct file_id id;
    struct digest digest;
    uint64_t size;
    enum file_type type;
    bool is_preview;
    uint32_t width, height; /* in pixels, as it is shown; 0 = unknown */
    struct slice name;      /* points into the list */
};

static inline bool file_is_picture(const struct file_info *file)
{
    return file->type >= FILE_JPEG && file->type <= FILE_WEBP;
}

static inline bool file_is_video(const struct file_info *file)
{
    return file->type == FILE_MP4 || file->type == FILE_WEBM || file->type == FILE_QUICKTIME;
}

static inline uint64_t file_pieces(uint64_t size)
{
    return size == 0 ? 1 : (size + FILE_PIECE - 1) / FILE_PIECE;
}

/* The length of the piece that begins at `offset`. */
static inline size_t file_piece_len(uint64_t size, uint64_t offset)
{
    return size - offset < FILE_PIECE ? (size_t)(size - offset) : FILE_PIECE;
}

void file_id_make(struct file_id *id, int64_t wall_ms, const uint8_t random[10]);
int64_t file_id_time(const struct file_id *id);
/* Continues a digest with the next piece. */
void file_digest_add(struct digest *digest, struct slice piece);

/* Appends a name that a list can have: in NFC, without folders, controls and characters that change
 * the direction of text, and shortened before its extension. "file" if nothing remains. */
void file_name_clean(struct buf *out, struct slice raw);

/* ---- lists ---- */

/* The name has at most FILE_NAME_MAX bytes. */
void file_list_add(struct buf *list, const struct file_info *file);
/* Removes the first file from `rest`. Returns false at the end, or if the record is damaged. */
bool file_list_next(struct slice *rest, struct file_info *file);
/* Finds a file by its place, counting from 0 and including previews. */
bool file_list_at(struct slice list, uint64_t place, struct file_info *file);
/* Returns the place of the file with this id, or SIZE_MAX. It finds no preview. */
size_t file_list_find(struct slice list, const struct file_id *id);
/* The rules never change. An empty list is lawful. */
bool file_list_is_lawful(struct slice list);
/* May an event with this time have these files? */
bool file_list_is_in_time(struct slice list, int64_t at_ms);
/* A hash of the files' names and contents. It leaves out the ids, so a program that uploads its
 * files again to repeat a command still sends the same command. */
uint64_t file_list_content(struct slice list);

/* Appends the member "files", unless the list is empty. A file's URL is `path`, a slash and its
 * place. With `is_whole` it has all that file_list_read_json needs. */
void file_list_add_json(struct buf *out, struct slice list, struct slice path, bool is_whole);
/* Returns false if the array is invalid. */
bool file_list_read_json(struct buf *list, const struct json *files);

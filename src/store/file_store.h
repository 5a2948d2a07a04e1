/* Uploaded files on this node's disk.
 *
 *   AB/ID                  an upload. It grows piece by piece, and may not survive a power cut
 *   AB/ID.DIGEST.COMMAND   a file that was sent with that command: complete, checked and synced. It
 *                          begins as a hard link to its upload
 *   OWNER                  only in files.dir: who may delete here (cluster/files/owner.c)
 *
 * All names are in hex, and AB is the last byte of the id (chat/files/files.h). The command's id
 * outlives the erasure of its event, so a node can always find out whether a file is still needed.
 *
 * Each piece is followed by the file's digest up to there, 16 bytes, and a CRC-32C u32 of id,
 * offset u64, piece and digest. So a read notices damage, and an upload needs no state in memory.
 *
 * Functions block. They return 0, ERR_IO, ERR_FULL if the disk is, or what their comment says. One
 * thread at a time.
 */
#pragma once
#include "base/err.h"
#include "base/shared.h"
#include "chat/files/files.h"

#define FILE_OWNER "OWNER"
/* An empty file in the data directory: the node has used a folder that a mount may hide. */
#define FILE_APART "FILES_APART"

enum { FILE_BUCKETS = 256, FILE_DIR_MAX = 400 };

struct file_store {
    char dir[FILE_DIR_MAX];
    bool is_synced[FILE_BUCKETS]; /* the folder and its sent files have durable names */
};

struct file_ref { /* names an upload, or a file that is sent */
    struct file_id id;
    uint64_t size; /* of an upload: so far */
    bool is_sent;
    struct digest digest;      /* only if it is sent */
    struct command_id command; /* the same */
};

static inline struct file_ref file_ref_of(const struct file_info *file,
                                          const struct command_id *command)
{
    return (struct file_ref){.id = file->id,
                             .size = file->size,
                             .is_sent = true,
                             .digest = file->digest,
                             .command = *command};
}

static inline bool file_id_equal(const struct file_id *a, const struct file_id *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* Do both have the same name on disk? */
static inline bool file_ref_equal(const struct file_ref *a, const struct file_ref *b)
{
    return file_id_equal(&a->id, &b->id) && a->is_sent == b->is_sent &&
           (!a->is_sent || (memcmp(&a->digest, &b->digest, sizeof a->digest) == 0 &&
                            command_id_equal(&a->command, &b->command)));
}

/* Is it one of the files that were sent with this command? */
static inline bool file_list_names(struct slice list, const struct command_id *command,
                                   const struct file_ref *stored)
{
    for (struct file_info file; file_list_next(&list, &file);) {
        struct file_ref listed = file_ref_of(&file, command);
        if (file_ref_equal(&listed, stored)) return true;
    }
    return false;
}

/* Does no I/O. The first upload creates the directory. */
void file_store_init(struct file_store *store, const char *dir);
/* Creates the directory, and keeps other processes out while `fd` is open. ERR_BUSY: one is in. */
int file_store_lock(const char *dir, int *fd, struct errmsg *errmsg);
/* Creates the directory, too. Returns 0, or -1 with errno. */
int file_store_free_bytes(const struct file_store *store, uint64_t *bytes);
/* Writes, links and removes a file, as uploads do. A full disk passes. */
int file_store_probe(const struct file_store *store, struct errmsg *errmsg);

/* ---- uploads ---- */

struct upload_state { /* zeros: there is no such upload */
    uint64_t pieces, size;
    struct digest digest;
};

/* Drops last pieces that are damaged, as after a power cut. */
int file_store_upload(const struct file_store *store, const struct file_id *id,
                      struct upload_state *state);

struct file_append {
    struct file_id id;
    uint64_t offset; /* a multiple of FILE_PIECE */
    struct slice piece;
    /* ---- the result ---- */
    struct upload_state state; /* up to this piece; with ERR_NOT_FOUND, all that is there */
    bool is_new;               /* false: it had this piece already */
};

/* Returns ERR_NOT_FOUND if earlier pieces are missing, or ERR_DATA if the upload has other bytes
 * there or has ended before. */
int file_store_append(const struct file_store *store, struct file_append *append);

/* Makes a sent file of its upload, durably, unless it is there already. Returns ERR_NOT_FOUND if
 * the upload is incomplete. It may be shorter then: damaged or wrong pieces are dropped, and so is
 * an upload that another command has taken. */
int file_store_keep(struct file_store *store, const struct file_ref *file);
/* For a stopped node: makes a sent file of an upload that the caller has checked. The upload is
 * gone then. The caller syncs the file system, once for many files. */
int file_store_adopt(const struct file_store *store, const struct file_ref *file);

/* ---- both ---- */

/* Is the sent file there, with the right length? */
bool file_store_has(const struct file_store *store, const struct file_ref *file);

struct file_piece {
    struct shared *bytes; /* one reference */
    struct digest digest; /* of the file up to here */
};

/* Reads and checks a piece. A sent file may come from its complete upload. Returns ERR_NOT_FOUND,
 * or ERR_DATA if the piece is damaged or unreadable. */
int file_store_read(const struct file_store *store, const struct file_ref *file, uint64_t offset,
                    struct file_piece *piece);
/* Overwrites a damaged piece of a sent file, durably. */
int file_store_mend(const struct file_store *store, const struct file_ref *file, uint64_t offset,
                    const struct file_piece *piece);
/* Returns false, and logs why, if the file stays. */
bool file_store_remove(const struct file_store *store, const struct file_ref *file);

static inline size_t file_bucket(const struct file_id *id)
{
    return id->bytes[sizeof id->bytes - 1];
}

struct stored_file {
    struct file_ref ref; /* its size is the bytes on disk; 0 if its upload counts them */
    int64_t written_ms;
};

/* Lists one of the FILE_BUCKETS folders, without names that are not ours. on_file may remove. */
int file_store_list(const struct file_store *store, size_t bucket,
                    void (*on_file)(void *owner, const struct stored_file *file), void *owner);
/* Does the directory have any sent file? */
bool file_store_is_used(const char *dir);
/* Is the directory empty or missing, although the data directory has FILE_APART? Its disk is then
 * not mounted, or gone. */
bool file_store_is_missing(const char *dir, const char *data_dir);

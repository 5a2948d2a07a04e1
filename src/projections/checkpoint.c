#include "projections/checkpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/file.h"
#include "base/mem.h"

enum { PIECE = 256 * 1024, PATH_SIZE = 600 };

static const char magic[8] = {'L', 'T', 'E', 'A', 'P', 'R', 'O', 'J'};

struct head {
    char magic[sizeof magic];
    uint64_t version, number;
    struct digest digest;
    uint64_t has_accounts, rows[PROJECTION_TABLES];
};

uint64_t checkpoint_bytes(const struct projections *projections)
{
    uint64_t bytes = sizeof(struct head) + 8;
    for (size_t i = 0; i < PROJECTION_TABLES; i++)
        bytes += projections->tables[i].count * projections->tables[i].words * 8;
    return bytes;
}

/* ---- writing ---- */

struct writing {
    int fd; /* -1 = only compute the checksum */
    struct buf *piece;
    uint32_t checksum;
    bool has_failed;
};

static void flush(struct writing *writing)
{
    struct slice bytes = buf_slice(writing->piece);
    writing->checksum = crc32c_more(writing->checksum, bytes);
    if (writing->fd >= 0 && !writing->has_failed)
        writing->has_failed = file_write(writing->fd, bytes) != 0;
    buf_reset(writing->piece);
}

static struct writing write_all(int fd, const struct projections *projections)
{
    static const uint64_t lowest[TREE_KEYS_MAX];
    LOCAL_BUF(piece, 2 * PIECE);
    struct writing writing = {.fd = fd, .piece = &piece};
    struct head head = {.version = PROJECTIONS_VERSION,
                        .number = projections->number,
                        .digest = projections->digest,
                        .has_accounts = projections->has_accounts};
    memcpy(head.magic, magic, sizeof magic);
    for (size_t i = 0; i < PROJECTION_TABLES; i++)
        head.rows[i] = projections->tables[i].count;
    buf_append(&piece, &head, sizeof head);
    for (size_t i = 0; i < PROJECTION_TABLES; i++) {
        struct tree_range range = tree_range(&projections->tables[i], lowest, 0);
        for (struct slice rows; (rows = tree_next_rows(&range)).len > 0;) {
            buf_add(&piece, rows);
            if (piece.len >= PIECE) flush(&writing);
        }
    }
    flush(&writing);
    writing.piece = NULL;
    return writing;
}

uint32_t checkpoint_checksum(const struct projections *projections)
{
    return write_all(-1, projections).checksum;
}

static bool write_file(int fd, const struct projections *projections)
{
    struct writing writing = write_all(fd, projections);
    uint64_t checksum = writing.checksum;
    return !writing.has_failed && file_write(fd, slice_make(&checksum, sizeof checksum)) == 0 &&
           fdatasync(fd) == 0;
}

/* The directory needs no sync: the checkpoint before this one is right, too. */
int checkpoint_save(const char *path, const struct projections *projections, struct errmsg *errmsg)
{
    char path_new[PATH_SIZE];
    snprintf(path_new, sizeof path_new, "%s.new", path);
    int fd = file_open_own(path_new, O_WRONLY | O_CREAT | O_TRUNC);
    bool is_saved = fd >= 0 && write_file(fd, projections) && rename(path_new, path) == 0;
    if (!is_saved) {
        errmsg_set(errmsg, "cannot write %s: %s", path_new, strerror(errno));
        (void)unlink(path_new);
    }
    if (fd >= 0) close(fd);
    return is_saved ? 0 : ERR_IO;
}

void checkpoint_clean(const char *path, bool keeps)
{
    char path_new[PATH_SIZE];
    snprintf(path_new, sizeof path_new, "%s.new", path);
    (void)unlink(path_new);
    if (!keeps) (void)unlink(path);
}

void checkpoint_forget(const char *data_dir)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/" CHECKPOINT_FILE, data_dir);
    if (unlink(path) == 0) (void)file_sync_directory(data_dir, NULL);
}

/* ---- reading ---- */

static int read_exactly(int fd, void *into, size_t size, uint32_t *checksum)
{
    size_t len;
    if (file_read(fd, into, size, &len) != 0) return ERR_IO;
    *checksum = crc32c_more(*checksum, slice_make(into, len));
    return len == size ? 0 : ERR_FORMAT;
}

static int read_table(struct tree *table, int fd, uint64_t rows, uint32_t *checksum)
{
    uint64_t *piece = mem_grow(NULL, PIECE);
    size_t row_size = table->words * sizeof *piece;
    int rv = 0;
    while (rv == 0 && table->count < rows) {
        size_t count =
            rows - table->count < PIECE / row_size ? rows - table->count : PIECE / row_size;
        rv = read_exactly(fd, piece, count * row_size, checksum);
        if (rv == 0 && !tree_append(table, piece, count)) rv = ERR_FORMAT;
    }
    mem_free(piece);
    return rv;
}

static int read_file(struct projections *projections, int fd, bool *has_other_version)
{
    struct head head;
    uint32_t checksum = 0;
    uint64_t stored = 0;
    int rv = read_exactly(fd, &head, sizeof head, &checksum);
    if (rv != 0) return rv;
    if (memcmp(head.magic, magic, sizeof magic) != 0) return ERR_FORMAT;
    *has_other_version = head.version != PROJECTIONS_VERSION;
    if (*has_other_version) return ERR_FORMAT;
    projections->number = head.number;
    projections->digest = head.digest;
    projections->has_accounts = head.has_accounts != 0;
    for (size_t i = 0; rv == 0 && i < PROJECTION_TABLES; i++)
        rv = read_table(&projections->tables[i], fd, head.rows[i], &checksum);
    uint32_t computed = checksum;
    if (rv == 0) rv = read_exactly(fd, &stored, sizeof stored, &checksum);
    return rv == 0 && stored != computed ? ERR_FORMAT : rv;
}

int checkpoint_load(struct projections *projections, const char *path, struct errmsg *errmsg)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    bool has_other_version = false;
    int rv = fd < 0 && errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    if (fd >= 0) rv = read_file(projections, fd, &has_other_version);
    if (has_other_version)
        errmsg_set(errmsg, "%s was written by another release", path);
    else if (rv == ERR_FORMAT)
        errmsg_set(errmsg, "%s is damaged", path);
    else if (rv != 0)
        errmsg_set(errmsg, "cannot read %s: %s", path, strerror(errno));
    if (fd >= 0) close(fd);
    if (rv != 0) projections_close(projections);
    return rv;
}

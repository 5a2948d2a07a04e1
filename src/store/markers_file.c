#include "store/markers_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/file.h"
#include "base/little_endian.h"
#include "base/mem.h"

enum {
    VERSION = 1,
    CHECKED_SIZE = READ_RECORD_SIZE - 4,
    SPARE_SIZE = 1024 * 1024, /* a log may exceed twice the table's size by this much */
    CHUNK_SIZE = 16 * 1024 * READ_RECORD_SIZE
};

/* The head, a full table, and as many evicted records. */
#define FILE_MAX ((size_t)READ_RECORD_SIZE * (2 * READ_BUCKETS * READ_BUCKET_FULL + 1))

static const char magic[8] = {'L', 'T', 'E', 'A', 'R', 'E', 'A', 'D'};

/* The head is as large as a record. */
static void make_head(char head[READ_RECORD_SIZE], const uint8_t cluster[16])
{
    memset(head, 0, READ_RECORD_SIZE);
    memcpy(head, magic, sizeof magic);
    little_store(head + 8, VERSION, 4);
    memcpy(head + 12, cluster, 16);
    little_store(head + CHECKED_SIZE, crc32c(slice_make(head, CHECKED_SIZE)), 4);
}

/* ---- reading ---- */

/* Returns NULL, or why the file cannot be used. */
static const char *problem_of(const char head[READ_RECORD_SIZE], const uint8_t cluster[16])
{
    char expected[READ_RECORD_SIZE];
    make_head(expected, cluster);
    if (memcmp(head, expected, sizeof expected) == 0) return NULL;
    uint32_t checksum = crc32c(slice_make(head, CHECKED_SIZE));
    if (memcmp(head, magic, sizeof magic) != 0 || little_load_u32(head + CHECKED_SIZE) != checksum)
        return "its beginning is damaged";
    return little_load_u32(head + 8) > VERSION ? "it was made by a newer Live Tea"
                                               : "it belongs to another cluster";
}

static int load(struct markers_file *file, int fd, const uint8_t cluster[16],
                struct read_markers *markers, struct errmsg *errmsg)
{
    char head[READ_RECORD_SIZE] = {0};
    size_t len, damaged = 0;
    int rv = file_read(fd, head, sizeof head, &len);
    const char *problem = rv == 0 ? problem_of(head, cluster) : NULL;
    if (problem != NULL)
        return errmsg_fail(errmsg, ERR_DATA, "%s is ignored: %s", file->path, problem);
    file->size = len;
    char *chunk = mem_new(CHUNK_SIZE);
    for (len = CHUNK_SIZE; rv == 0 && len == CHUNK_SIZE;) {
        rv = file_read(fd, chunk, CHUNK_SIZE, &len);
        file->size += len;
        damaged += markers_merge(markers, slice_make(chunk, len));
        buf_reset(&markers->unsaved);
    }
    if (rv != 0) errmsg_set(errmsg, "cannot read %s: %s", file->path, strerror(errno));
    mem_free(chunk);
    if (rv != 0) return ERR_IO;
    if (damaged == 0) return 0;
    return errmsg_fail(errmsg, ERR_DATA, "%s has %zu damaged positions", file->path, damaged);
}

int markers_file_load(struct markers_file *file, const char *path, const uint8_t cluster[16],
                      struct read_markers *markers, struct errmsg *errmsg)
{
    *file = (struct markers_file){.size = 0};
    snprintf(file->path, sizeof file->path, "%s", path);
    buf_init(&file->waiting, FILE_MAX);
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return 0;
    if (fd < 0) errmsg_set(errmsg, "cannot open %s: %s", path, strerror(errno));
    int rv = fd < 0 ? ERR_IO : load(file, fd, cluster, markers, errmsg);
    if (fd >= 0) close(fd);
    file->must_rewrite = rv != 0;
    return rv;
}

void markers_file_close(struct markers_file *file)
{
    buf_close(&file->waiting);
}

/* ---- writing ---- */

bool markers_file_begin(struct markers_file *file, struct read_markers *markers,
                        const uint8_t cluster[16])
{
    struct buf *unsaved = &markers->unsaved;
    bool is_long = file->size > 2 * READ_RECORD_SIZE * markers_count(markers) + SPARE_SIZE;
    bool must_rewrite = file->must_rewrite || unsaved->overflowed || is_long;
    if (unsaved->len == 0 && !must_rewrite) return false;
    buf_shrink(&file->waiting, SPARE_SIZE);
    file->is_whole = must_rewrite || file->size == 0;
    if (file->is_whole) {
        char head[READ_RECORD_SIZE];
        make_head(head, cluster);
        buf_append(&file->waiting, head, sizeof head);
        for (size_t i = 0; i < READ_BUCKETS; i++) {
            buf_add(&file->waiting, buf_slice(&markers->buckets[i]));
            buf_add(&file->waiting, buf_slice(&markers->evicted[i])); /* not replaced yet */
        }
    } else {
        buf_add(&file->waiting, buf_slice(unsaved));
    }
    buf_reset(unsaved);
    return true;
}

static int append(const struct markers_file *file)
{
    int fd = open(file->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return -1;
    int rv = lseek(fd, (off_t)file->size, SEEK_SET) < 0 ? -1 : 0;
    if (rv == 0) rv = file_write(fd, buf_slice(&file->waiting));
    int error = errno;
    close(fd);
    errno = error;
    return rv;
}

int markers_file_write(struct markers_file *file, struct errmsg *errmsg)
{
    int rv = file->is_whole ? file_replace(file->path, buf_slice(&file->waiting)) : append(file);
    file->must_rewrite = rv != 0;
    if (rv != 0)
        return errmsg_fail(errmsg, ERR_IO, "cannot write %s: %s", file->path, strerror(errno));
    file->size = file->is_whole ? file->waiting.len : file->size + file->waiting.len;
    return 0;
}

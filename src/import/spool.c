#include "import/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/reserve.h"
#include "base/sorted.h"

enum { TAIL_MAX = 256 * 1024 };

static int failed(const struct spool *spool, struct errmsg *errmsg)
{
    return errmsg_fail(errmsg, ERR_IO, "cannot use a temporary file in %s: %s", spool->dir,
                       strerror(errno));
}

int spool_open(struct spool *spool, const char *dir, struct errmsg *errmsg)
{
    char path[PATH_MAX];
    *spool = (struct spool){.dir = dir, .fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
    buf_init(&spool->tail, SIZE_MAX / 2);
    buf_init(&spool->loaded, SIZE_MAX / 2);
    if (spool->fd >= 0) return 0;
    snprintf(path, sizeof path, "%s/spool.XXXXXX", dir); /* not every file system has O_TMPFILE */
    spool->fd = mkostemp(path, O_CLOEXEC);
    return spool->fd >= 0 && unlink(path) == 0 ? 0 : failed(spool, errmsg);
}

void spool_close(struct spool *spool)
{
    if (spool->fd >= 0) close(spool->fd);
    buf_close(&spool->tail);
    buf_close(&spool->loaded);
    mem_free(spool->items);
}

int spool_store(struct spool *spool, struct spool_item *item, struct slice bytes,
                struct errmsg *errmsg)
{
    item->offset = spool->written + spool->tail.len;
    item->len = (uint32_t)bytes.len;
    buf_add(&spool->tail, bytes);
    if (spool->tail.len < TAIL_MAX) return 0;
    if (reserve_check_file(spool->fd, spool->tail.len, errmsg) != 0) return ERR_FULL;
    if (file_write(spool->fd, buf_slice(&spool->tail)) != 0) return failed(spool, errmsg);
    spool->written += spool->tail.len;
    buf_reset(&spool->tail);
    return 0;
}

int spool_load(struct spool *spool, const struct spool_item *item, struct slice *bytes,
               struct errmsg *errmsg)
{
    buf_reset(&spool->loaded);
    char *into = buf_extend(&spool->loaded, item->len);
    *bytes = buf_slice(&spool->loaded);
    if (item->offset >= spool->written) {
        memcpy(into, spool->tail.at + (item->offset - spool->written), item->len);
        return 0;
    }
    return pread(spool->fd, into, item->len, (off_t)item->offset) == (ssize_t)item->len
               ? 0
               : failed(spool, errmsg);
}

struct spool_item *spool_add(struct spool *spool, struct spool_item item)
{
    if (spool->count == spool->size) {
        spool->size += spool->size / 2 + 1024;
        spool->items = mem_grow(spool->items, spool->size * sizeof item);
    }
    spool->items[spool->count] = item;
    return &spool->items[spool->count++];
}

static int compare(const void *left, const void *right)
{
    const struct spool_item *a = left, *b = right;
    if (a->at_us != b->at_us) return a->at_us < b->at_us ? -1 : 1;
    if (a->room != b->room) return a->room < b->room ? -1 : 1;
    if (a->kind != b->kind) return a->kind < b->kind ? -1 : 1;
    return (a->order > b->order) - (a->order < b->order);
}

void spool_sort(struct spool *spool)
{
    if (spool->count > 0) qsort(spool->items, spool->count, sizeof *spool->items, compare);
}

struct spool_item *spool_find(const struct spool *spool, struct spool_item wanted)
{
    size_t place = sorted_place(&wanted, spool->items, spool->count, sizeof wanted, compare);
    if (place == spool->count) return NULL;
    wanted.order = spool->items[place].order;
    return compare(&spool->items[place], &wanted) == 0 ? &spool->items[place] : NULL;
}

/* Decides whether this node takes more bytes: by the room on its disk, and by what their sender has
 * uploaded here. An allowance refills evenly over a day. */
#include "base/clock.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/files/files_state.h"

enum {
    PAYERS_MAX = 64 * 1024,
    COST_MIN = 16 * 1024, /* bytes; a tiny file needs an inode, a block and syncs, too */
    DAY_MS = 24 * 3600 * 1000
};

struct payer {
    uint64_t id;
    uint64_t whole_ms; /* when its allowance is whole again */
    UT_hash_handle hh;
};

int files_check_room(struct files *files, uint64_t size)
{
    uint64_t free_bytes, min_free = files->options.min_free;
    files->is_full = false;
    if (!mount_measure(files, &free_bytes)) return ERR_AWAY;
    files->is_full = free_bytes < min_free + FILE_PIECE;
    return !files->is_full && free_bytes >= min_free + size ? 0 : ERR_FULL;
}

uint64_t files_bytes(const struct files *files)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < FILE_BUCKETS; i++)
        bytes += files->bytes[i];
    return bytes;
}

static struct payer *find(const struct files *files, uint64_t id)
{
    struct payer *payer;
    HASH_FIND(hh, files->payers, &id, sizeof id, payer);
    return payer;
}

/* When the allowance would be whole again after `size` more bytes. */
static uint64_t whole_after(const struct payer *payer, uint64_t per_day, uint64_t size)
{
    uint64_t now_ms = clock_ms(), cost = size < COST_MIN ? COST_MIN : size;
    return (payer != NULL && payer->whole_ms > now_ms ? payer->whole_ms : now_ms) +
           cost * DAY_MS / per_day;
}

int allowance_check(struct files *files, const struct file_allowance *allowance, uint64_t size)
{
    uint64_t max_total = files->options.max_total;
    const struct payer *payer = find(files, allowance->payer);
    if (allowance->per_day == 0 || size > allowance->per_day ||
        whole_after(payer, allowance->per_day, size) > clock_ms() + DAY_MS)
        return ERR_DENIED;
    if (max_total != 0 && files_bytes(files) + size > max_total) {
        log_warn("upload refused", "reason=\"all files together would exceed files.max_total\"");
        return ERR_FULL;
    }
    return files_check_room(files, size);
}

void allowance_take(struct files *files, const struct file_allowance *allowance, uint64_t size)
{
    struct payer *payer = find(files, allowance->payer);
    if (payer == NULL) {
        payer = mem_new(sizeof *payer);
        payer->id = allowance->payer;
        HASH_ADD(hh, files->payers, id, sizeof payer->id, payer);
    }
    payer->whole_ms = whole_after(payer, allowance->per_day, size);
    if (HASH_COUNT(files->payers) <= PAYERS_MAX) return;
    struct payer *oldest = files->payers;
    HASH_DEL(files->payers, oldest);
    mem_free(oldest);
}

void allowance_forget(struct files *files, uint64_t now_ms)
{
    struct payer *payer, *next;
    HASH_ITER(hh, files->payers, payer, next) {
        if (payer->whole_ms > now_ms) continue;
        HASH_DEL(files->payers, payer);
        mem_free(payer);
    }
}

#include "chat/accounts/name_index.h"

#include "base/hash_table.h"

struct name_index_row {
    uint64_t hash;
    struct sender_id *ids;
    size_t count;
    UT_hash_handle hh;
};

static struct name_index_row *find(const struct name_index *index, uint64_t hash)
{
    struct name_index_row *row;
    HASH_FIND(hh, index->rows, &hash, sizeof hash, row);
    return row;
}

void name_index_add(struct name_index *index, uint64_t hash, const struct sender_id *id)
{
    struct name_index_row *row = find(index, hash);
    if (row == NULL) {
        row = mem_new(sizeof *row);
        row->hash = hash;
        HASH_ADD(hh, index->rows, hash, sizeof hash, row);
    }
    if (row->count > 0 && sender_id_equal(&row->ids[row->count - 1], id)) return;
    /* Most names have one account, so the list doubles from that size on. */
    if ((row->count & (row->count + 1)) == 0)
        row->ids = mem_grow(row->ids, (2 * row->count + 1) * sizeof *id);
    row->ids[row->count++] = *id;
}

const struct sender_id *name_index_at(const struct name_index *index, uint64_t hash, size_t place)
{
    const struct name_index_row *row = find(index, hash);
    return row == NULL || place >= row->count ? NULL : &row->ids[place];
}

void name_index_close(struct name_index *index)
{
    struct name_index_row *row = index->rows;
    HASH_CLEAR(hh, index->rows);
    while (row != NULL) {
        struct name_index_row *next = row->hh.next;
        mem_free(row->ids);
        mem_free(row);
        row = next;
    }
}

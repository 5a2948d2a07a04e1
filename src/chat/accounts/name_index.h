/* Leads from the hash of a name to the accounts that have or had it. Entries are only added, so the
 * caller checks each account. One thread. */
#pragma once
#include "chat/ids.h"

struct name_index { /* begins as zeros */
    struct name_index_row *rows;
};

void name_index_add(struct name_index *index, uint64_t hash, const struct sender_id *id);
/* Returns NULL after the last one. An id may come more than once. */
const struct sender_id *name_index_at(const struct name_index *index, uint64_t hash, size_t place);
void name_index_close(struct name_index *index);

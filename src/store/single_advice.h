/* Tells the operator of a single server how to repair its data. A member of a larger cluster gets
 * data_dir_rejoin_words instead; rejoin_is_single tells the two apart. */
#pragma once
#include "store/data_dir.h"

enum remedy {
    REMEDY_RECOVER, /* raft's log is damaged */
    REMEDY_REBUILD, /* the history is damaged, and no repair was tried */
    REMEDY_BACKUP,  /* the repair needs events from a backup */
    REMEDY_RESTORE  /* no repair is possible */
};

/* Writes sentences without the last full stop. */
void single_advice(const struct data_dir *dir, enum remedy remedy, char out[REJOIN_WORDS_MAX]);

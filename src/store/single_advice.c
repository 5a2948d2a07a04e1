#include "store/single_advice.h"

#include <stdio.h>

#include "base/platform.h"

void single_advice(const struct data_dir *dir, enum remedy remedy, char out[REJOIN_WORDS_MAX])
{
    static const char *const steps[] = {
        [REMEDY_RECOVER] = "To go on without the damaged part of the log, which may have the "
                           "newest changes: livetea recover",
        [REMEDY_REBUILD] = "To repair the history: livetea verify --rebuild",
        [REMEDY_BACKUP] = "Take the lost events from your newest backup: livetea verify --backup "
                          "FILE",
        [REMEDY_RESTORE] = "Move the data directory aside, and restore your newest backup: livetea "
                           "restore FILE"};
    snprintf(out, REJOIN_WORDS_MAX, "%s --data-dir %s", steps[remedy],
             platform_quote(dir->path).text);
}

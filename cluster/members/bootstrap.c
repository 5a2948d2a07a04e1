#include "cluster/members/bootstrap.h"

enum bootstrap_step bootstrap_decide(enum data_dir_state mine, const struct bootstrap_peer *others,
                                     size_t others_count, const char **waits_for)
{
    *waits_for = NULL;
    for (size_t i = 0; i < others_count; i++) {
        if (mine == DATA_DIR_EMPTY && others[i].is_heard && others[i].state == DATA_DIR_FORMED) {
            *waits_for = others[i].name;
            return BOOTSTRAP_TOO_LATE;
        }
    }
    for (size_t i = 0; i < others_count; i++) {
        /* The other node knew that all directories were marked, ours too. So we may bootstrap,
         * even if others are away by now. */
        bool has_begun = mine == DATA_DIR_FORMING && others[i].state == DATA_DIR_FORMED;
        if (has_begun && others[i].is_heard) return BOOTSTRAP_NOW;
    }
    for (size_t i = 0; i < others_count; i++) {
        bool is_behind = mine == DATA_DIR_FORMING && others[i].state == DATA_DIR_EMPTY;
        if (!others[i].is_heard || is_behind) {
            *waits_for = others[i].name;
            return BOOTSTRAP_WAIT;
        }
    }
    return mine == DATA_DIR_EMPTY ? BOOTSTRAP_MARK : BOOTSTRAP_NOW;
}

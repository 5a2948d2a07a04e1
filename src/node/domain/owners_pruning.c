#include "node/domain/owners_pruning.h"

#include <errno.h>

#include "base/file.h"
#include "base/log.h"
#include "node/loop.h"
#include "store/owners_file.h"

enum { EVERY_MS = 60 * 60 * 1000 };

static bool is_erased(const struct accounts *accounts, struct slice line)
{
    struct sender_id id;
    if (!slice_to_bytes(slice_cut(&line, '\t'), &id, sizeof id)) return false;
    const struct account *account = accounts_find(accounts, &id);
    return account != NULL && account->is_erased;
}

static void on_pool(uv_work_t *work)
{
    const struct owners_pruning *pruning = work->data;
    struct errmsg errmsg;
    bool has_erased = false;
    LOCAL_BUF(text, OWNERS_FILE_MAX);
    LOCAL_BUF(kept, OWNERS_FILE_MAX + 1);
    int rv = file_load(pruning->path, &text, &errmsg);
    for (struct slice rest = buf_slice(&text); rv == 0 && rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (is_erased(pruning->accounts, line)) {
            has_erased = true;
        } else {
            buf_add(&kept, line);
            buf_add_char(&kept, '\n');
        }
    }
    if (has_erased && file_replace(pruning->path, buf_slice(&kept)) != 0)
        rv = errmsg_fail(&errmsg, ERR_IO, "%s: %s", pruning->path, strerror(errno));
    if (rv != 0 && rv != ERR_NOT_FOUND)
        log_warn("erased accounts may remain in a file", "reason=\"%s\"", errmsg.text);
}

static void on_done(uv_work_t *work, int status)
{
    struct owners_pruning *pruning = work->data;
    (void)status;
    accounts_unref(pruning->accounts);
    pruning->accounts = NULL;
}

void owners_pruning_look(struct owners_pruning *pruning, uv_loop_t *loop,
                         const struct data_dir *dir, struct accounts *accounts)
{
    if (pruning->accounts != NULL || uv_now(loop) < pruning->due_ms || !accounts_enabled(accounts))
        return;
    pruning->due_ms = uv_now(loop) + EVERY_MS;
    pruning->accounts = accounts_ref(accounts);
    data_dir_path(dir, OWNERS_FILE_NAME, pruning->path, sizeof pruning->path);
    loop_queue(loop, &pruning->work, pruning, on_pool, on_done);
}

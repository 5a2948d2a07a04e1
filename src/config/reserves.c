#include "config/reserves.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/reserve.h"
#include "config/files_mount.h"
#include "config/settings.h"

enum { ERRORS_MAX = 4096 };

static void keep(const struct config *config)
{
    char files[CONFIG_FILES_DIR_SIZE]; /* it may be a mount point */
    const char *data = config->node.data_dir, *dir = config_files_dir(config, files);
    bool is_set = config_source_of(config, "files.min_free") != CONFIG_DEFAULT;
    uint64_t bytes = config->files.min_free;
    reserve_keep_for_history(data, is_set ? bytes : reserve_scaled(data, bytes));
    if (!files_mount_answers(config)) return;
    reserve_keep(
        (struct reserve){reserve_disk_of(dir), is_set ? bytes : reserve_scaled(dir, bytes)});
}

void reserves_keep_own(const struct config *config)
{
    reserve_clear();
    keep(config);
}

/* Only the node's user and root can look into the directory. */
static void keep_if_used(const struct config *config)
{
    char version[PATH_MAX];
    snprintf(version, sizeof version, "%s/VERSION", config->node.data_dir);
    if (access(version, F_OK) == 0 || errno == EACCES) keep(config);
}

void reserves_keep_local(char *const *environment, const char *config_file)
{
    struct config_input input = {.environment = environment, .file = config_file};
    struct config *config = mem_new(sizeof *config);
    LOCAL_BUF(errors, ERRORS_MAX);
    LOCAL_BUF(warnings, ERRORS_MAX);
    (void)config_load(config, &input, &errors, &warnings);
    keep_if_used(config);
    /* systemd names this directory to the node, but not to us. */
    snprintf(config->node.data_dir, sizeof config->node.data_dir, "/var/lib/livetea");
    keep_if_used(config);
    mem_free(config);
}

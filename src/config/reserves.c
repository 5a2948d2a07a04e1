#include "config/reserves.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/reserve.h"
#include "config/settings.h"

enum { ERRORS_MAX = 4096 };

static void keep(const struct config *config, const char *data_dir)
{
    char files[PATH_MAX];
    snprintf(files, sizeof files, "%s/files", data_dir); /* it may be a mount point */
    const char *files_dir = config->files.dir[0] != '\0' ? config->files.dir : files;
    reserve_keep_for_history(data_dir, config->files.min_free);
    reserve_keep((struct reserve){reserve_disk_of(files_dir), config->files.min_free});
}

void reserves_keep_own(const struct config *config)
{
    reserve_clear();
    keep(config, config->node.data_dir);
}

/* Only the node's user and root can look into the directory. */
static void keep_if_used(const struct config *config, const char *data_dir)
{
    char version[PATH_MAX];
    snprintf(version, sizeof version, "%s/VERSION", data_dir);
    if (access(version, F_OK) == 0 || errno == EACCES) keep(config, data_dir);
}

void reserves_keep_local(char *const *environment, const char *config_file)
{
    char option[] = "--config", file[PATH_MAX];
    char *const argv[] = {option, file};
    struct config_input input = {config_file == NULL ? 0 : 2, argv, environment};
    struct config *config = mem_new(sizeof *config);
    snprintf(file, sizeof file, "%s", config_file == NULL ? "" : config_file);
    LOCAL_BUF(ignored, ERRORS_MAX);
    (void)config_load(config, &input, &ignored, &ignored);
    keep_if_used(config, config->node.data_dir);
    keep_if_used(config, "/var/lib/livetea"); /* systemd names it to the node, but not to us */
    mem_free(config);
}

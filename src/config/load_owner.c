/* Keeps the settings of a machine's node from a second node there, such as a trial of a backup.
 * With them, the trial would call production's webhooks, and use its secret, files and peers. */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/platform.h"
#include "config/load.h"

#define SERVICE_DIR "/var/lib/livetea"

enum { IGNORED_MAX = 1024 }; /* bytes */

/* A directory does not exist before its node's first start. */
static bool is_same_dir(const char *one, const char *other)
{
    struct stat a, b;
    if (stat(one, &a) == 0 && stat(other, &b) == 0)
        return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    struct slice left = slice_from(one), right = slice_from(other);
    while (left.len > 0 || right.len > 0)
        if (!slice_equal(slice_cut(&left, '/'), slice_cut(&right, '/'))) return false;
    return true;
}

/* Sets `dir` to the data directory of the node that the file is for, or leaves it empty. The
 * service's file names none, because systemd passes the directory. */
static void find_owner(char dir[CONFIG_PATH_MAX + 1], const struct load *load, const char *path,
                       bool is_named)
{
    LOCAL_BUF(ignored, IGNORED_MAX);
    struct config *config = mem_new(sizeof *config);
    struct load probe = {.config = config, .errors = &ignored, .warnings = &ignored, .last = -1};
    config->input = load->config->input;
    load_file(&probe, path, false);
    bool has_service =
        strcmp(path, CONFIG_DEFAULT_FILE) == 0 &&
        (access(SERVICE_DIR "/VERSION", F_OK) == 0 || (errno == EACCES && platform_has_service()));
    if (config->node.data_dir[0] != '\0')
        memcpy(dir, config->node.data_dir, sizeof config->node.data_dir);
    else if (!is_named && (has_service || probe.is_from_setup))
        memcpy(dir, SERVICE_DIR, sizeof SERVICE_DIR);
    mem_free(config);
}

static void drop(struct load *load, const char *name)
{
    load_set(load, settings_named(slice_from(name)), (struct slice){NULL, 0},
             (struct config_origin){.source = CONFIG_DEFAULT});
}

void load_own_file(struct load *load, const char *path, bool is_named, const char *data_dir)
{
    char owner[CONFIG_PATH_MAX + 1] = "";
    const char *file = path == NULL ? CONFIG_DEFAULT_FILE : path;
    if (data_dir != NULL) find_owner(owner, load, file, is_named);
    bool is_own = owner[0] == '\0' || is_same_dir(owner, data_dir);
    load->is_second = !is_own && !is_named;
    if (!load->is_second) load_file(load, file, path != NULL);
    if (is_own) return;
    drop(load, "http.public_url");
    drop(load, "node.hooks_file");
    LOCAL_BUF(line, 2 * (size_t)CONFIG_FILE_PATH_MAX);
    buf_printf(&line, "%s is for the node in %s, so this node ignores %s. ", file, owner,
               is_named ? "its http.public_url and node.hooks_file" : "it");
    buf_add(&line, slice_of("If the node has moved, set node.data_dir in that file"));
    load_warn(load, buf_slice(&line));
}

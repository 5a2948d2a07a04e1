#include "cli/old_data.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "store/data_dir.h"

struct move {
    const char *from, *to;
    bool keeps_rescue;
    struct errmsg *errmsg;
};

static bool has(const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct stat found;
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return lstat(path, &found) == 0;
}

/* Two signs are needed, because another program's folder may have one of these names. */
bool old_data_exists(const char *data_dir)
{
    static const char *const signs[] = {"LOCK", "VERSION", "history", "raft"};
    size_t found = 0;
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        found += has(data_dir, signs[i]);
    return found >= 2 || data_dir_has_rescue(data_dir);
}

/* The secret stays, because the other nodes and the operator's scripts may have copies of it. */
static int move_one(void *owner, const char *name)
{
    const struct move *move = owner;
    char from[PATH_MAX], to[PATH_MAX];
    if (data_dir_is_old_copy(name) || (move->keeps_rescue && strcmp(name, "RESCUE") == 0) ||
        slice_has_word(slice_of("LOCK lost+found secret"), slice_from(name)))
        return 0;
    snprintf(from, sizeof from, "%s/%s", move->from, name);
    snprintf(to, sizeof to, "%s/%s", move->to, name);
    errno = EEXIST;
    if (!has(move->to, name) && rename(from, to) == 0) return 0;
    return errmsg_fail(move->errmsg, ERR_IO, "cannot move %s to %s: %s", from, to, strerror(errno));
}

static int move_all(const char *from, const char *to, bool keeps_rescue, struct errmsg *errmsg)
{
    int rv = file_list(from, move_one, &(struct move){from, to, keeps_rescue, errmsg}, errmsg);
    if (rv == 0) rv = file_sync_directory(to, errmsg);
    return rv != 0 ? rv : file_sync_directory(from, errmsg);
}

int old_data_put_back(const char *aside, const char *data_dir, struct errmsg *errmsg)
{
    int rv = move_all(aside, data_dir, false, errmsg);
    if (rv == 0) (void)rmdir(aside);
    return rv;
}

/* Returns 0, or -1 with errno. A second folder of the same day ends with ".2". */
static int make_folder(char aside[PATH_MAX], const char *parent)
{
    char day[16];
    time_t now = clock_wall_ms() / 1000;
    (void)strftime(day, sizeof day, "%F", localtime_r(&now, &(struct tm){0}));
    snprintf(aside, PATH_MAX, "%s/" DATA_DIR_OLD_COPY "%s", parent, day);
    for (unsigned i = 2; file_make_directory(aside) != 0; i++) {
        if (errno != EEXIST) return -1;
        snprintf(aside, PATH_MAX, "%s/" DATA_DIR_OLD_COPY "%s.%u", parent, day, i);
    }
    return 0;
}

static int move_below(char aside[PATH_MAX], const char *data_dir, const char *parent,
                      bool keeps_rescue, struct errmsg *errmsg)
{
    if (make_folder(aside, parent) != 0)
        return errmsg_fail(errmsg, ERR_IO, "cannot create %s: %s", aside, strerror(errno));
    int rv = file_sync_directory(parent, errmsg);
    if (rv == 0) rv = move_all(data_dir, aside, keeps_rescue, errmsg);
    if (rv != 0) (void)old_data_put_back(aside, data_dir, errmsg);
    return rv;
}

static bool is_inside(const char *path, const char *dir)
{
    char inner[PATH_MAX], outer[PATH_MAX];
    if (realpath(path, inner) == NULL || realpath(dir, outer) == NULL) return false;
    struct slice rest = slice_from(inner);
    return slice_take(&rest, outer) && (rest.len == 0 || rest.at[0] == '/');
}

static int move_aside(char aside[PATH_MAX], const char *data_dir, const char *backup_dir,
                      bool keeps_rescue, struct errmsg *errmsg)
{
    struct data_dir dir;
    if (is_inside(backup_dir, data_dir)) {
        return errmsg_fail(
            errmsg, ERR_DENIED,
            "backup.dir is inside %s, so the backups would be set aside with the old "
            "data. Move that folder elsewhere first",
            data_dir);
    }
    int rv = data_dir_lock(&dir, data_dir, errmsg);
    if (rv == ERR_BUSY) errmsg_set(errmsg, "%s is in use: stop its node first", data_dir);
    if (rv != 0) return rv;
    (void)mkdir(backup_dir, 0700);
    rv = move_below(aside, data_dir, backup_dir, keeps_rescue, errmsg);
    /* If the first folder still exists, it has a part of the data, and the error names it. */
    if (rv != 0 && access(aside, F_OK) != 0)
        rv = move_below(aside, data_dir, data_dir, keeps_rescue, errmsg);
    data_dir_close(&dir);
    return rv;
}

int old_data_move(char aside[PATH_MAX], const char *data_dir, const char *backup_dir,
                  struct errmsg *errmsg)
{
    return move_aside(aside, data_dir, backup_dir, false, errmsg);
}

int old_data_move_for_join(char aside[PATH_MAX], const char *data_dir, const char *backup_dir,
                           struct errmsg *errmsg)
{
    return move_aside(aside, data_dir, backup_dir, true, errmsg);
}

/* Creates the event store's file. LMDB writes its two heads at once. After a full disk or a power
 * loss only half of that may be in the file, which LMDB would then reject. So the heads are
 * written to a temporary file, which is renamed once it is on disk. The first transaction adds the
 * tables. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "store/event_store_internal.h"

enum { PATH_SIZE = 512 };

static int write_heads(const char *path)
{
    MDB_env *env = NULL;
    int rv = mdb_env_create(&env);
    if (rv != 0) return rv;
    rv = mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NOLOCK, 0600);
    if (rv == 0) rv = mdb_env_sync(env, 1);
    mdb_env_close(env);
    return rv;
}

static int make_file(const char *path, const char *path_new, struct errmsg *errmsg)
{
    if (unlink(path_new) != 0 && errno != ENOENT)
        return fail(errmsg, errno, "remove the rest of an earlier start");
    int fd = file_open_own(path_new, O_WRONLY | O_CREAT | O_EXCL);
    int rv = fd < 0 ? errno : write_heads(path_new);
    if (fd >= 0) close(fd);
    if (rv == 0 && rename(path_new, path) != 0) rv = errno;
    return rv == 0 ? 0 : fail(errmsg, rv, "create the file");
}

/* Corrects the owner of files that earlier releases created as root. */
static void correct_owner(const char *dir, const char *name)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = file_open_own(path, O_RDONLY);
    if (fd >= 0) close(fd);
}

int event_store_create(const char *dir, struct errmsg *errmsg)
{
    char path[PATH_SIZE], path_new[PATH_SIZE];
    int len = snprintf(path_new, sizeof path_new, "%s/data.mdb.new", dir);
    if (len < 0 || (size_t)len >= sizeof path_new)
        return errmsg_fail(errmsg, ERR_CONFIG,
                           "event store: the path of its directory is too long");
    snprintf(path, sizeof path, "%s/data.mdb", dir);
    bool is_there;
    int rv = file_exists(path, &is_there, errmsg);
    if (rv == 0 && !is_there) rv = make_file(path, path_new, errmsg);
    correct_owner(dir, "data.mdb");
    correct_owner(dir, "lock.mdb");
    /* On every start: an earlier one may have died before this sync. LMDB syncs the file, but not
     * the directories above it. */
    if (rv == 0) rv = file_sync_directory(dir, errmsg);
    return rv == 0 ? file_sync_parent(dir, errmsg) : rv;
}

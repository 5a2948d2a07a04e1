#include "offline/fresh_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/reserve.h"
#include "cluster/node.h"
#include "offline/bin.h"
#include "store/file_store.h"
#include "store/markers_file.h"

enum {
    PATH_SIZE = 512,
    BATCH_EVENTS = 32 * 1024, /* the most in one transaction */
    BATCH_BYTES = 64 * 1024 * 1024
};

struct fresh_dir {
    struct data_dir dir;
    bool has_made_dir;
    struct event_store *store;
    struct chat chat;
    struct read_markers *markers;
    struct shared **events; /* not written yet; with a reference to each */
    size_t count, bytes;
};

/* ---- is it empty? ---- */

static bool is_harmless(const char *name)
{
    return data_dir_is_old_copy(name) ||
           slice_has_word(slice_of("LOCK VERSION.new lost+found secret history.partial"),
                          slice_from(name));
}

struct look {
    const char *path;
    bool is_ours; /* an earlier try has left history.partial, and perhaps files */
    struct errmsg *errmsg;
};

static int on_name(void *owner, const char *name)
{
    const struct look *look = owner;
    if (is_harmless(name) ||
        (strcmp(name, "files") == 0 && (look->is_ours || data_dir_has_no_files(look->path))))
        return 0;
    return errmsg_fail(
        look->errmsg, ERR_DENIED,
        "%s is not empty (%.80s): give the path of a new directory, or move this one away",
        look->path, name);
}

static int check_empty(const char *path, bool *is_there, struct errmsg *errmsg)
{
    char partial[PATH_SIZE];
    snprintf(partial, sizeof partial, "%s/history.partial", path);
    struct look look = {.path = path, .is_ours = access(partial, F_OK) == 0, .errmsg = errmsg};
    int rv = file_list(path, on_name, &look, errmsg);
    *is_there = rv != ERR_NOT_FOUND;
    return *is_there ? rv : 0;
}

/* ---- beginning ---- */

static void remove_file(void *owner, const struct stored_file *file)
{
    file_store_remove(owner, &file->ref);
}

void fresh_dir_remove_files(const char *path)
{
    char bucket[PATH_SIZE];
    struct file_store store;
    struct stat found;
    if (lstat(path, &found) != 0 || !S_ISDIR(found.st_mode)) return;
    file_store_init(&store, path);
    for (size_t i = 0; i < FILE_BUCKETS; i++) {
        snprintf(bucket, sizeof bucket, "%s/%02zx", path, i);
        if (lstat(bucket, &found) != 0 || !S_ISDIR(found.st_mode)) continue;
        (void)file_store_list(&store, i, remove_file, &store);
        rmdir(bucket);
    }
    rmdir(path);
}

/* The files go first, because history.partial shows that they are ours. If that is a symbolic
 * link, only the link is removed. */
static void remove_partial(const char *dir)
{
    static const char *const names[] = {"data.mdb", "data.mdb.new", "lock.mdb"};
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/files", dir);
    fresh_dir_remove_files(path);
    snprintf(path, sizeof path, "%s/history.partial", dir);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    for (size_t i = 0; fd >= 0 && i < sizeof names / sizeof *names; i++)
        unlinkat(fd, names[i], 0);
    if (fd >= 0) close(fd);
    if (rmdir(path) != 0 && errno == ENOTDIR) unlink(path);
}

/* Removes the rest of an earlier try that was killed. Returns ERR_BUSY if it still runs. */
static int clear(const char *dir, struct errmsg *errmsg)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/history.partial", dir);
    struct stat found;
    if (lstat(path, &found) != 0) return 0;
    snprintf(path, sizeof path, "%s/LOCK", dir);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool is_ours = fd < 0 || flock(fd, LOCK_EX | LOCK_NB) == 0;
    if (is_ours) remove_partial(dir);
    if (fd >= 0) close(fd);
    if (is_ours) return 0;
    return errmsg_fail(errmsg, ERR_BUSY, "%s is in use by another process", dir);
}

static int open_partial(struct fresh_dir *fresh, struct errmsg *errmsg)
{
    char path[PATH_SIZE];
    data_dir_path(&fresh->dir, "history.partial", path, sizeof path);
    if (file_make_directory(path) != 0)
        return errmsg_fail(errmsg, ERR_IO, "cannot create %s: %s", path, strerror(errno));
    return event_store_open(&fresh->store,
                            &(struct event_store_options){.dir = path, .is_offline = true}, errmsg);
}

int fresh_dir_begin(struct fresh_dir **out, const char *path, const char *node,
                    struct errmsg *errmsg)
{
    static const struct chat_limits no_limits;
    bool is_there = false;
    *out = NULL;
    if (strlen(path) >= sizeof((struct data_dir *)NULL)->path) return ERR_CONFIG;
    int rv = check_empty(path, &is_there, errmsg);
    if (rv == 0) rv = clear(path, errmsg);
    if (rv == 0) rv = reserve_check(path, 0, errmsg);
    if (rv != 0) return rv;
    /* file_make_directory gives it to the owner of the directory above; data_dir_open would not. */
    if (!is_there && file_make_directory(path) != 0 && errno != EEXIST)
        return errmsg_fail(errmsg, ERR_IO, "cannot create %s: %s", path, strerror(errno));
    struct data_dir dir;
    rv = data_dir_open(&dir, path, node, errmsg);
    if (rv != 0 && !is_there) rmdir(path);
    if (rv != 0) return rv;
    /* Check again: the process that had the lock before may have filled the directory. */
    bool is_there_now;
    rv = check_empty(path, &is_there_now, errmsg);
    if (rv != 0) {
        data_dir_close(&dir);
        return rv;
    }
    struct fresh_dir *fresh = mem_new(sizeof *fresh);
    fresh->dir = dir;
    fresh->has_made_dir = !is_there;
    chat_init(&fresh->chat, &no_limits);
    fresh->markers = markers_new();
    fresh->events = mem_new_array(BATCH_EVENTS, sizeof(struct shared *));
    rv = open_partial(fresh, errmsg);
    if (rv != 0) {
        fresh_dir_abandon(fresh);
        return rv;
    }
    *out = fresh;
    return 0;
}

struct chat *fresh_dir_chat(struct fresh_dir *dir)
{
    return &dir->chat;
}

struct read_markers *fresh_dir_markers(struct fresh_dir *dir)
{
    return dir->markers;
}

/* ---- filling ---- */

static int flush(struct fresh_dir *fresh, struct errmsg *errmsg)
{
    struct event_append append = {.events = fresh->events, .events_count = fresh->count};
    /* The derived tables need about as much again. */
    int rv = reserve_check(fresh->dir.path, 2 * (uint64_t)fresh->bytes, errmsg);
    if (rv == 0) rv = event_store_append(fresh->store, &append, errmsg);
    shared_unref_all(fresh->events, fresh->count);
    fresh->count = fresh->bytes = 0;
    return rv;
}

int fresh_dir_add(struct fresh_dir *dir, struct shared *bytes, struct errmsg *errmsg)
{
    dir->events[dir->count++] = shared_ref(bytes);
    dir->bytes += bytes->len;
    return dir->count == BATCH_EVENTS || dir->bytes >= BATCH_BYTES ? flush(dir, errmsg) : 0;
}

int fresh_dir_store(struct fresh_dir *dir, struct event_store **store, struct errmsg *errmsg)
{
    *store = dir->store;
    return flush(dir, errmsg);
}

/* ---- the end ---- */

static void dispose(struct fresh_dir *fresh)
{
    event_store_close(fresh->store);
    shared_unref_all(fresh->events, fresh->count);
    mem_free(fresh->events);
    chat_close(&fresh->chat);
}

static int rename_history(struct fresh_dir *fresh, struct errmsg *errmsg)
{
    char partial[PATH_SIZE], history[PATH_SIZE];
    data_dir_path(&fresh->dir, "history.partial", partial, sizeof partial);
    data_dir_path(&fresh->dir, "history", history, sizeof history);
    if (rename(partial, history) == 0 && file_sync_directory(fresh->dir.path, NULL) == 0) return 0;
    return errmsg_fail(errmsg, ERR_IO, "cannot rename %s: %s", partial, strerror(errno));
}

static int write_markers(struct fresh_dir *fresh, const uint8_t cluster[16], struct errmsg *errmsg)
{
    char path[PATH_SIZE];
    struct markers_file file;
    data_dir_path(&fresh->dir, "reads", path, sizeof path);
    int rv = markers_file_load(&file, path, cluster, fresh->markers, errmsg);
    if (rv == 0 && markers_file_begin(&file, fresh->markers, cluster))
        rv = markers_file_write(&file, errmsg);
    markers_file_close(&file);
    return rv;
}

/* Removes everything from the disk and frees `fresh`. VERSION goes first, because it says that the
 * history is complete. */
static void take_back(struct fresh_dir *fresh)
{
    static const char *const files[] = {"VERSION", "VERSION.new", "reads", "reads.new"};
    char path[PATH_SIZE];
    char partial[PATH_SIZE], history[PATH_SIZE], lock[PATH_SIZE];
    data_dir_path(&fresh->dir, "history.partial", partial, sizeof partial);
    data_dir_path(&fresh->dir, "history", history, sizeof history);
    data_dir_path(&fresh->dir, "LOCK", lock, sizeof lock);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        data_dir_path(&fresh->dir, files[i], path, sizeof path);
        unlink(path);
    }
    (void)rename(history, partial);
    remove_partial(fresh->dir.path);
    unlink(lock);
    if (fresh->has_made_dir) rmdir(fresh->dir.path);
    data_dir_close(&fresh->dir);
    markers_free(fresh->markers);
    mem_free(fresh);
}

struct adding {
    struct fresh_dir *dir;
    struct errmsg *errmsg;
};

static int add_event(void *owner, struct shared *bytes)
{
    const struct adding *adding = owner;
    return fresh_dir_add(adding->dir, bytes, adding->errmsg);
}

int fresh_dir_finish(struct fresh_dir *dir, struct errmsg *errmsg)
{
    uint8_t cluster[16];
    crypto_random(cluster, sizeof cluster);
    int rv = bin_begin_again(&dir->chat, 0, DATA_FORMAT_NEWEST, add_event,
                             &(struct adding){dir, errmsg});
    if (rv == 0) rv = flush(dir, errmsg);
    if (rv == 0) rv = event_store_rebind(dir->store, cluster, errmsg);
    markers_fit(dir->markers, &dir->chat);
    dispose(dir);
    if (rv == 0) rv = rename_history(dir, errmsg);
    if (rv == 0) rv = write_markers(dir, cluster, errmsg);
    memcpy(dir->dir.cluster, cluster, sizeof cluster);
    dir->dir.raft_id = peer_id(dir->dir.node);
    dir->dir.format = DATA_FORMAT_NEWEST; /* the new cluster has no node of an older release */
    if (rv == 0) rv = data_dir_mark(&dir->dir, DATA_DIR_ALONE, errmsg);
    if (rv != 0) {
        take_back(dir);
        return rv;
    }
    data_dir_close(&dir->dir);
    markers_free(dir->markers);
    mem_free(dir);
    return 0;
}

void fresh_dir_abandon(struct fresh_dir *dir)
{
    if (dir == NULL) return;
    dispose(dir);
    take_back(dir);
}

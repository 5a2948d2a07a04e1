#include "store/rejoin.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/file.h"
#include "base/log.h"
#include "base/wire.h"
#include "store/data_dir.h"
#include "store/event_store.h"

enum { PATH_SIZE = 512, FILE_MAX = 2 * REJOIN_VOTERS_SIZE };

/* ---- the file REJOIN ---- */

int rejoin_save(const struct rejoin *rejoin, struct errmsg *errmsg)
{
    const struct former_history *former = &rejoin->former;
    LOCAL_BUF(bytes, FILE_MAX);
    wire_put_u8(&bytes, (uint8_t)rejoin->step);
    buf_append(&bytes, former->cluster, sizeof former->cluster);
    wire_put_u64(&bytes, rejoin->id);
    wire_put_u64(&bytes, former->number);
    buf_append(&bytes, &former->digest, sizeof former->digest);
    wire_put_long_text(&bytes, slice_from(rejoin->voters));
    wire_put_text(&bytes, slice_from(rejoin->node));
    wire_put_u8(&bytes, 1); /* unused */
    wire_put_u8(&bytes, rejoin->was_empty);
    wire_put_u64(&bytes, rejoin->new_id);
    wire_put_u64(&bytes, rejoin->joined);
    wire_put_u64(&bytes, (uint64_t)rejoin->done_at_ms);
    wire_put_text(&bytes, slice_from(rejoin->reason));
    wire_put_u64(&bytes, (uint64_t)rejoin->repaired_at_ms);
    if (rejoin->fork != FORK_NONE) wire_put_u8(&bytes, (uint8_t)rejoin->fork);
    return file_save_checked(rejoin->path, "REJOIN", &bytes, errmsg);
}

/* Returns 0, ERR_IO, or another error if the file is missing or damaged. */
static int load(struct data_dir *dir, struct errmsg *errmsg)
{
    struct rejoin *rejoin = &dir->rejoin;
    struct former_history *former = &rejoin->former;
    LOCAL_BUF(bytes, FILE_MAX);
    int rv = file_load_checked(dir->path, "REJOIN", &bytes, errmsg);
    if (rv != 0) return rv;
    struct wire wire = wire_of(buf_slice(&bytes));
    rejoin->step = (enum rejoin_step)wire_get_u8(&wire);
    wire_copy(&wire, former->cluster, sizeof former->cluster);
    rejoin->id = wire_get_u64(&wire);
    former->number = wire_get_u64(&wire);
    wire_copy(&wire, &former->digest, sizeof former->digest);
    wire_to_string(&wire, wire_get_long_text(&wire), rejoin->voters, sizeof rejoin->voters);
    wire_to_string(&wire, wire_get_text(&wire), rejoin->node, sizeof rejoin->node);
    (void)wire_get_u8(&wire); /* always written as 1 */
    rejoin->was_empty = wire_get_u8(&wire) != 0;
    rejoin->new_id = wire_get_u64(&wire);
    rejoin->joined = wire_get_u64(&wire);
    rejoin->done_at_ms = (int64_t)wire_get_u64(&wire);
    wire_to_string(&wire, wire_get_text(&wire), rejoin->reason, sizeof rejoin->reason);
    if (wire.failed || rejoin->step > REJOIN_FETCHES) return ERR_FORMAT;
    rejoin->repaired_at_ms = (int64_t)wire_get_u64(&wire); /* an older file ends before it */
    uint8_t fork = wire_get_u8(&wire);
    rejoin->fork = fork > FORK_IN_HISTORY ? FORK_IN_LOG : (enum rejoin_fork)fork;
    return 0;
}

void rejoin_note_repair(struct rejoin *rejoin, const char *reason)
{
    rejoin->done_at_ms = 0;
    rejoin->repaired_at_ms = clock_wall_ms();
    snprintf(rejoin->reason, sizeof rejoin->reason, "%s", reason);
    (void)rejoin_save(rejoin, NULL); /* the log has it, too */
}

bool rejoin_is_single(const struct data_dir *dir)
{
    struct data_dir saved = {.lock_fd = -1};
    if (dir->state == DATA_DIR_ALONE) return true;
    memcpy(saved.path, dir->path, sizeof saved.path);
    return load(&saved, NULL) == 0 && saved.rejoin.step == REJOIN_NONE &&
           saved.rejoin.voters[0] == '\0' && !data_dir_lists_members(dir);
}

/* ---- deleting ---- */

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *at)
{
    (void)status;
    (void)at;
    if (kind != FTW_DP && kind != FTW_DNR) return unlink(path);
    return rmdir(path) == 0 ? 0 : file_sync_directory(path, NULL);
}

/* `names` are separated by spaces. "NAME/." only empties a folder, which may be a mount point or
 * a link. */
static int remove_all(const struct rejoin *rejoin, const char *names, struct errmsg *errmsg)
{
    for (struct slice rest = slice_from(names); rest.len > 0;) {
        struct slice name = slice_cut(&rest, ' ');
        char path[PATH_SIZE];
        snprintf(path, sizeof path, "%s/%.*s", rejoin->path, (int)name.len, name.at);
        if (nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT)
            return errmsg_fail(errmsg, ERR_IO, "cannot delete %s: %s", path, strerror(errno));
    }
    return file_sync_directory(rejoin->path, errmsg);
}

/* ---- the steps ---- */

static int begin(struct data_dir *dir, bool is_empty, enum rejoin_fork fork, const char *reason,
                 struct errmsg *errmsg)
{
    struct rejoin *rejoin = &dir->rejoin;
    char quoted[1024];
    if (rejoin->step == REJOIN_ASKS || rejoin->step == REJOIN_ADMITTED) return 0;
    if (data_dir_check_same(dir, errmsg) != 0) return ERR_IO;
    log_error("this node joins again", "reason=%s",
              log_quote(quoted, sizeof quoted, slice_from(reason)));
    rejoin->step = REJOIN_ASKS;
    rejoin->was_empty = is_empty;
    rejoin->fork = fork;
    rejoin->repaired_at_ms = 0;
    snprintf(rejoin->reason, sizeof rejoin->reason, "%s", reason);
    rejoin->new_id = 0;
    (void)file_make_directory(rejoin->path); /* it may have been deleted just now */
    int rv = rejoin_save(rejoin, errmsg);
    /* It was written before the node knew that it is a member. */
    return rv == 0 && is_empty ? remove_all(rejoin, "VERSION", errmsg) : rv;
}

int rejoin_begin(struct data_dir *dir, bool is_empty, const char *reason, struct errmsg *errmsg)
{
    return begin(dir, is_empty, FORK_NONE, reason, errmsg);
}

int rejoin_begin_fork(struct data_dir *dir, bool has_own_log, const char *reason,
                      struct errmsg *errmsg)
{
    return begin(dir, false, has_own_log ? FORK_IN_LOG : FORK_IN_HISTORY, reason, errmsg);
}

static void on_old_damage(void *owner, const char *what)
{
    (void)owner;
    log_debug("old history not read", "reason=\"%s\"", what);
}

/* The members must be able to tell whether the old history is theirs. */
static void look_at_history(struct data_dir *dir)
{
    struct former_history *former = &dir->rejoin.former;
    struct event_store *store;
    struct event_meta meta;
    struct errmsg errmsg;
    char path[PATH_SIZE];
    data_dir_path(dir, "history", path, sizeof path);
    struct event_store_options options = {
        .dir = path, .read_only = true, .on_damage = on_old_damage};
    if (event_store_open(&store, &options, &errmsg) != 0) return;
    event_store_meta(store, &meta);
    event_store_close(store);
    if (meta.number == 0) return;
    if (dir->rejoin.id == 0) memcpy(former->cluster, meta.cluster, sizeof meta.cluster);
    former->number = meta.number;
    former->digest = meta.digest;
}

static void take_new_id(struct data_dir *dir)
{
    memcpy(dir->node, dir->rejoin.node, sizeof dir->node);
    memset(dir->cluster, 0, sizeof dir->cluster);
    dir->state = DATA_DIR_JOINING;
    dir->raft_id = dir->rejoin.new_id;
    dir->format = 1; /* the log brings the cluster's */
    dir->joined = 0;
    dir->has_begun = false;
}

static int step_aside(struct data_dir *dir, struct errmsg *errmsg)
{
    if (!dir->rejoin.was_empty) look_at_history(dir);
    /* Another one at each start: if this disk is an old image, an earlier one may have voted. */
    while (dir->rejoin.new_id == 0)
        crypto_random(&dir->rejoin.new_id, sizeof dir->rejoin.new_id);
    take_new_id(dir);
    int len = snprintf(dir->path, sizeof dir->path, "%s/rejoining", dir->rejoin.path);
    if (len >= (int)sizeof dir->path)
        return errmsg_fail(errmsg, ERR_CONFIG, "the path of the data directory is too long");
    if (file_make_directory(dir->path) == 0 || errno == EEXIST) return 0;
    return errmsg_fail(errmsg, ERR_IO, "cannot create %s: %s", dir->path, strerror(errno));
}

/* The old data goes first: it has removed texts, and the disk may lack room for two histories. */
static int replace_data(struct data_dir *dir, struct errmsg *errmsg)
{
    int rv = remove_all(&dir->rejoin, "raft/. history/. projections MEMBERS", errmsg);
    if (rv != 0) return rv;
    take_new_id(dir);
    memcpy(dir->cluster, dir->rejoin.former.cluster, sizeof dir->cluster);
    dir->joined = dir->rejoin.joined;
    return data_dir_mark(dir, DATA_DIR_FORMED, errmsg);
}

/* ---- opening ---- */

static bool has_file(const struct data_dir *dir, const char *name)
{
    char path[PATH_SIZE];
    data_dir_path(dir, name, path, sizeof path);
    return access(path, F_OK) == 0 || errno != ENOENT;
}

/* REJOIN may be from before `livetea recover`, or from before the node was removed. */
static bool fits_version(const struct data_dir *dir)
{
    const struct rejoin *rejoin = &dir->rejoin;
    return dir->state == DATA_DIR_FORMED &&
           (dir->raft_id == rejoin->id || dir->raft_id == rejoin->new_id) &&
           memcmp(dir->cluster, rejoin->former.cluster, sizeof dir->cluster) == 0;
}

void rejoin_follow_version(struct data_dir *dir)
{
    struct rejoin *rejoin = &dir->rejoin;
    rejoin->id = dir->raft_id;
    memcpy(rejoin->former.cluster, dir->cluster, sizeof dir->cluster);
}

static int resume(struct data_dir *dir, bool may_heal, struct errmsg *errmsg)
{
    struct rejoin *rejoin = &dir->rejoin;
    int rv = has_file(dir, "rejoining") ? remove_all(rejoin, "rejoining", errmsg) : 0;
    if (rv == 0 && rejoin->step == REJOIN_ASKS && may_heal) return step_aside(dir, errmsg);
    if (rv != 0 || rejoin->step != REJOIN_ADMITTED) return rv;
    if (dir->raft_id != rejoin->new_id) rv = replace_data(dir, errmsg);
    if (rv != 0) return rv;
    rejoin->step = REJOIN_FETCHES;
    rejoin->id = rejoin->new_id;
    rejoin->former.number = 0;
    return rejoin_save(rejoin, errmsg);
}

/* Is VERSION damaged, or missing beside a member's other files? `rv` is from data_dir_read. */
static bool is_version_lost(const struct data_dir *dir, int rv)
{
    if (rv == ERR_FORMAT) return true;
    return rv == ERR_DATA && !has_file(dir, "VERSION") &&
           (has_file(dir, "REJOIN") || has_file(dir, "raft") || has_file(dir, "files"));
}

static int read_files(struct data_dir *dir, const struct rejoin_options *options,
                      struct errmsg *errmsg)
{
    struct rejoin *rejoin = &dir->rejoin;
    int rv = load(dir, errmsg);
    if (rv == ERR_IO) return rv;
    bool is_known = rv == 0;
    errmsg->text[0] = '\0';
    rv = data_dir_read(dir, options->node, errmsg);
    if (rv != 0 && !is_version_lost(dir, rv)) return rv;
    if (rv != 0 && is_known && strcmp(rejoin->node, options->node) != 0) return rv;
    if (rv == 0 && !fits_version(dir)) is_known = false;
    if (!is_known) {
        *rejoin = (struct rejoin){0};
        snprintf(rejoin->node, sizeof rejoin->node, "%s", options->node);
        if (dir->state == DATA_DIR_FORMED) rejoin_follow_version(dir);
    }
    memcpy(rejoin->path, dir->path, sizeof rejoin->path);
    bool is_member = rv != 0 || dir->state == DATA_DIR_FORMED;
    bool has_others = is_known ? rejoin->voters[0] != '\0' : options->has_others;
    rejoin->is_possible =
        options->may_heal && is_member && (has_others || rejoin->step != REJOIN_NONE);
    if (rv == 0 || !rejoin->is_possible) return rv;
    return rejoin_begin(dir, false, rv == ERR_FORMAT ? errmsg->text : "VERSION is missing", errmsg);
}

int rejoin_open(struct data_dir *dir, const struct rejoin_options *options, struct errmsg *errmsg)
{
    int rv = data_dir_lock(dir, options->path, errmsg);
    if (rv == 0) rv = data_dir_check_user(dir, errmsg);
    if (rv == 0) rv = read_files(dir, options, errmsg);
    if (rv == 0) rv = resume(dir, options->may_heal, errmsg);
    if (rv != 0) data_dir_close(dir);
    return rv;
}

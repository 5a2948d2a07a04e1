#include "offline/later_histories.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "chat/rescue/rescue_kinds.h"
#include "cli/history.h"
#include "offline/backup_reader.h"
#include "offline/old_history.h"
#include "offline/repeat_deletions.h"
#include "store/data_dir.h"
#include "store/read_all.h"
#include "store/read_markers.h"

#define OF_ANOTHER_HISTORY "does not continue this backup's history"

struct neighbour { /* a backup, or a folder with old data */
    char *path;
    struct old_history old; /* open for a folder */
    uint64_t number;
    int64_t at_ms;
    struct digest digest;
    bool is_contained; /* in a neighbour that was read */
};

struct search {
    struct later_search *asked;
    const struct backup_head *head; /* of the restored backup */
    struct event_store *restored;
    struct neighbour *neighbours;
    size_t count, capacity;
    /* ---- of the folder that is being listed ---- */
    struct slice folder; /* with its slash; empty for the working directory */
    uid_t owner;         /* of the restored backup, or of the old data */
    /* ---- of the neighbour that is being read ---- */
    struct later_history later;
    size_t events_capacity;
    uint64_t gapless; /* it was read without a gap up to this event */
    bool is_same_cluster, is_foreign;
};

static void pass_over(const struct search *search, const char *path, const char *why)
{
    cli_report(search->asked->cli, "restore", 0, "%s %s, so nothing is repeated from it.", path,
               why);
}

/* ---- comparing ---- */

static bool is_digest(const struct digest *a, const struct digest *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* A placeholder has no digest (store/mend.h). Only the cluster's id can vouch for it. */
static bool is_same_event(const struct search *search, const struct digest *a,
                          const struct digest *b)
{
    return is_digest(a, b) || (search->is_same_cluster && digests_agree(a, b));
}

static struct digest digest_at(struct event_store *store, uint64_t number)
{
    struct event_reader *reader;
    struct event event;
    int rv = event_reader_once(&reader, store, NULL);
    if (rv == 0) rv = event_reader_get(reader, number, &event, NULL);
    event_reader_close(reader);
    return rv == 0 ? event.digest : digest_unknown();
}

/* Returns how many of the backup's events the old data has, too. Digests form a chain. */
static uint64_t find_fork(struct search *search, const struct old_history *old)
{
    uint64_t common = 0, end = MIN(search->head->number, old->meta.number);
    search->is_same_cluster =
        memcmp(old->meta.cluster, search->head->cluster, sizeof old->meta.cluster) == 0;
    for (uint64_t number = end; common < end; number = end - (end - common) / 2) {
        struct digest own = digest_at(search->restored, number);
        struct digest other = digest_at(old->store, number);
        if (is_same_event(search, &own, &other))
            common = number;
        else
            end = number - 1;
    }
    /* The store of a killed node may end before the backup does, and its log has the rest. */
    return search->is_same_cluster && common == old->meta.number ? search->head->number : common;
}

/* Every history continues an empty one. */
static bool is_foreign(const struct search *search, uint64_t fork)
{
    return fork == 0 && (search->head->number > 0 || !search->is_same_cluster);
}

/* ---- finding the neighbours ---- */

bool is_backup_name(const char *name)
{
    const char *ending = strstr(name, ".bak");
    return ending != NULL && (ending[4] == '\0' || strstr(ending, ".old") != NULL);
}

/* A later history can set passwords, and others may write to a folder such as /tmp. */
static bool has_trusted_owner(const struct search *search, const char *path,
                              const struct stat *file)
{
    if (file->st_uid == search->owner || file->st_uid == 0 || file->st_uid == geteuid())
        return true;
    pass_over(search, path, "belongs to another user");
    return false;
}

static void add_neighbour(struct search *search, struct neighbour neighbour)
{
    search->neighbours =
        mem_room(search->neighbours, search->count, &search->capacity, sizeof neighbour);
    search->neighbours[search->count++] = neighbour;
}

/* The backup and the old data are usually in the same folder, which is then listed twice. */
static bool is_listed(const struct search *search, const char *path)
{
    const char *aside = search->asked->aside;
    for (size_t i = 0; i < search->count; i++)
        if (file_identity(search->neighbours[i].path) == file_identity(path)) return true;
    return aside != NULL && file_identity(aside) == file_identity(path);
}

/* Most folders are older than the backup, so one that does not continue it is not worth a line. */
static int on_folder(void *owner, const char *name)
{
    struct search *search = owner;
    char path[PATH_MAX];
    struct stat folder;
    struct errmsg ignored;
    snprintf(path, sizeof path, "%.*s%s", (int)search->folder.len, search->folder.at, name);
    if (!data_dir_is_old_copy(name) || stat(path, &folder) != 0 || !S_ISDIR(folder.st_mode) ||
        is_listed(search, path) || !has_trusted_owner(search, path, &folder))
        return 0;
    struct neighbour one = {.path = mem_string(path, strlen(path))};
    if (old_history_open(&one.old, one.path, &ignored) == 0 &&
        one.old.meta.number >= search->head->number &&
        find_fork(search, &one.old) == search->head->number &&
        !is_foreign(search, search->head->number)) {
        one.number = one.old.meta.number;
        one.at_ms = one.old.meta.at_ms;
        one.digest = one.old.meta.digest;
        add_neighbour(search, one);
        return 0;
    }
    old_history_close(&one.old);
    mem_free(one.path);
    return 0;
}

static int on_file(void *owner, const char *name)
{
    struct search *search = owner;
    const struct backup_head *own = search->head;
    char path[PATH_MAX];
    struct stat file;
    struct backup_head head;
    if (data_dir_is_old_copy(name)) (void)on_folder(search, name);
    snprintf(path, sizeof path, "%.*s%s", (int)search->folder.len, search->folder.at, name);
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
    if (backup_load_head(&head, path) != 0) {
        if (is_backup_name(name)) pass_over(search, path, "cannot be read as a backup");
        return 0;
    }
    if (head.number <= own->number) {
        bool is_same = head.number == own->number && digests_agree(&head.digest, &own->digest);
        if (head.at_ms > own->at_ms && !is_same) pass_over(search, path, OF_ANOTHER_HISTORY);
        return 0;
    }
    if (!has_trusted_owner(search, path, &file)) return 0;
    add_neighbour(search, (struct neighbour){.path = mem_string(path, strlen(path)),
                                             .number = head.number,
                                             .at_ms = head.at_ms,
                                             .digest = head.digest});
    return 0;
}

/* Lists the folder that has `path`, unless that is something like a pipe. */
static void list_beside(struct search *search, const char *path,
                        int (*on_name)(void *owner, const char *name))
{
    struct stat own;
    struct errmsg errmsg = {{0}};
    if (path == NULL || stat(path, &own) != 0 || !(S_ISREG(own.st_mode) || S_ISDIR(own.st_mode)))
        return;
    const char *slash = strrchr(path, '/');
    size_t len = slash == NULL ? 0 : (size_t)(slash - path) + 1;
    search->folder = slice_make(path, len);
    search->owner = own.st_uid;
    char *folder = len == 0 ? mem_string(".", 1) : mem_string(path, len);
    if (file_list(folder, on_name, search, &errmsg) != 0)
        cli_report(search->asked->cli, "restore", 0, "cannot look for later backups: %s.",
                   errmsg.text);
    mem_free(folder);
}

static int newest_first(const void *left, const void *right)
{
    const struct neighbour *a = left, *b = right;
    if (a->at_ms != b->at_ms) return a->at_ms < b->at_ms ? 1 : -1;
    return (a->number < b->number) - (a->number > b->number);
}

/* ---- reading one ---- */

static void begin_reading(struct search *search, const char *path, uint64_t fork)
{
    search->later = (struct later_history){.path = path, .fork = fork};
    search->events_capacity = 0;
    search->gapless = fork;
    search->is_foreign = false;
}

static void take_event(void *owner, const struct event *event, struct slice bytes)
{
    struct search *search = owner;
    struct later_history *later = &search->later;
    later->number = event->number;
    if (event->number == search->gapless + 1) search->gapless++;
    for (size_t i = 0; i < search->count; i++) {
        struct neighbour *other = &search->neighbours[i];
        if (other->number == event->number && is_digest(&other->digest, &event->digest))
            other->is_contained = true;
    }
    if (!restore_needs_kind(event->kind) && !repeat_deletions_needs(event, later->fork)) return;
    later->events =
        mem_room(later->events, later->count, &search->events_capacity, sizeof(struct shared *));
    later->events[later->count++] = shared_copy(bytes);
}

static int end_reading(struct search *search)
{
    struct later_search *asked = search->asked;
    const struct later_history *later = &search->later;
    if (asked->known == search->head->number && later->fork == asked->known)
        asked->known = search->gapless;
    int rv = later->number != 0 ? asked->on_later(asked->owner, later) : 0;
    shared_unref_all(later->events, later->count);
    mem_free(later->events);
    return rv;
}

static int on_backup_event(void *owner, const struct event *event, struct shared *bytes)
{
    struct search *search = owner;
    const struct backup_head *own = search->head;
    if (event->number > own->number) take_event(search, event, shared_slice(bytes));
    search->is_foreign =
        event->number == own->number && !is_same_event(search, &event->digest, &own->digest);
    return search->is_foreign ? ERR_DATA : 0;
}

/* The chat checks that each event follows from the one before. */
static int read_backup_events(struct search *search, FILE *file, struct errmsg *errmsg)
{
    static const struct chat_limits no_limits;
    struct backup_reader backup = {.name = search->later.path,
                                   .file = file,
                                   .errmsg = errmsg,
                                   .on_event = on_backup_event,
                                   .owner = search};
    struct progress progress;
    int rv = backup_read_head(&backup);
    if (rv != 0) return rv;
    search->is_same_cluster =
        memcmp(backup.head.cluster, search->head->cluster, sizeof backup.head.cluster) == 0;
    search->is_foreign = is_foreign(search, search->head->number);
    if (search->is_foreign) return ERR_DATA;
    backup.chat = mem_new(sizeof *backup.chat);
    chat_init(backup.chat, &no_limits);
    backup.markers = markers_new();
    progress_begin(&progress, search->asked->cli, "reading a later backup");
    rv = backup_read(&backup, &progress);
    progress_end(&progress);
    markers_free(backup.markers);
    chat_close(backup.chat);
    mem_free(backup.chat);
    return rv;
}

static int read_backup(struct search *search, const char *path)
{
    struct errmsg errmsg;
    begin_reading(search, path, search->head->number);
    FILE *file = fopen(path, "rbe");
    int rv = file == NULL
                 ? errmsg_fail(&errmsg, ERR_IO, "cannot open %s: %s", path, strerror(errno))
                 : read_backup_events(search, file, &errmsg);
    if (file != NULL) fclose(file);
    if (search->is_foreign)
        pass_over(search, path, OF_ANOTHER_HISTORY);
    else if (rv != 0)
        cli_report(search->asked->cli, "restore", 0,
                   "%s. Nothing is repeated from the rest of that file.", errmsg.text);
    return end_reading(search);
}

static int read_folder(struct search *search, struct old_history *old, uint64_t fork,
                       bool *is_whole)
{
    struct errmsg errmsg;
    begin_reading(search, old->dir, fork);
    *is_whole = old_history_read(old, fork, take_event, search, &errmsg) == 0;
    if (!*is_whole)
        cli_report(search->asked->cli, "restore", 0,
                   "not all later changes can be read from %s: %s.", old->dir, errmsg.text);
    return end_reading(search);
}

static int read_aside(struct search *search)
{
    struct later_search *asked = search->asked;
    struct old_history old;
    struct errmsg errmsg;
    int rv = old_history_open(&old, asked->aside, &errmsg);
    if (rv != 0)
        return cli_report(asked->cli, "restore", 0, "%s. Nothing is repeated from the old data.",
                          errmsg.text);
    uint64_t fork = find_fork(search, &old);
    if (is_foreign(search, fork))
        pass_over(search, asked->aside, OF_ANOTHER_HISTORY);
    else
        rv = read_folder(search, &old, fork, &asked->is_whole);
    asked->is_whole &= fork == search->head->number;
    old_history_close(&old);
    return rv;
}

int later_histories_read(struct later_search *asked, struct errmsg *errmsg)
{
    struct search search = {.asked = asked, .head = asked->head};
    int rv = fresh_dir_store(asked->dir, &search.restored, errmsg);
    if (rv != 0) return rv;
    asked->known = asked->head->number;
    list_beside(&search, asked->path, on_file);
    list_beside(&search, asked->aside, on_folder);
    if (search.count > 0)
        qsort(search.neighbours, search.count, sizeof *search.neighbours, newest_first);
    if (asked->aside != NULL) rv = read_aside(&search);
    for (size_t i = 0; i < search.count; i++) {
        struct neighbour *one = &search.neighbours[i];
        bool is_whole;
        if (rv == 0 && !one->is_contained)
            rv = one->old.store == NULL
                     ? read_backup(&search, one->path)
                     : read_folder(&search, &one->old, asked->head->number, &is_whole);
        old_history_close(&one->old);
        mem_free(one->path);
    }
    mem_free(search.neighbours);
    return rv;
}

#include "offline/later_backups.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "chat/rescue/rescue_kinds.h"
#include "cli/history.h"
#include "offline/backup_reader.h"
#include "store/read_markers.h"

#define OF_ANOTHER_HISTORY "does not continue this backup's history"

struct neighbour {
    char *path;
    uint64_t number;
    int64_t at_ms;
    struct digest digest;
    bool is_contained; /* in a neighbour that was read */
};

struct search {
    const struct cli *cli;
    const struct backup_head *head; /* of the restored backup */
    struct stat file;               /* the same */
    struct slice folder;            /* with its slash; empty for the working directory */
    struct neighbour *neighbours;
    size_t count, capacity;
    /* ---- of the neighbour that is being read ---- */
    struct later_backup later;
    size_t events_capacity;
    bool is_same_cluster, is_foreign;
};

static void pass_over(const struct search *search, const char *path, const char *why)
{
    cli_report(search->cli, "restore", 0, "%s %s, so nothing is repeated from it.", path, why);
}

/* ---- finding them ---- */

bool is_backup_name(const char *name)
{
    const char *ending = strstr(name, ".bak");
    return ending != NULL && (ending[4] == '\0' || strstr(ending, ".old") != NULL);
}

/* A later backup can set passwords, and others may write to a folder such as /tmp. */
static bool has_trusted_owner(const struct search *search, const struct stat *file)
{
    return file->st_uid == search->file.st_uid || file->st_uid == 0 || file->st_uid == geteuid();
}

static int on_name(void *owner, const char *name)
{
    struct search *search = owner;
    const struct backup_head *own = search->head;
    char path[PATH_MAX];
    struct stat file;
    struct backup_head head;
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
    if (!has_trusted_owner(search, &file)) {
        pass_over(search, path, "belongs to another user");
        return 0;
    }
    search->neighbours =
        mem_room(search->neighbours, search->count, &search->capacity, sizeof *search->neighbours);
    search->neighbours[search->count++] = (struct neighbour){.path = mem_string(path, strlen(path)),
                                                             .number = head.number,
                                                             .at_ms = head.at_ms,
                                                             .digest = head.digest};
    return 0;
}

static int newest_first(const void *left, const void *right)
{
    const struct neighbour *a = left, *b = right;
    if (a->at_ms != b->at_ms) return a->at_ms < b->at_ms ? 1 : -1;
    return (a->number < b->number) - (a->number > b->number);
}

/* ---- reading one ---- */

static bool is_digest(const struct digest *a, const struct digest *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* A placeholder has no digest (store/mend.h). Only the cluster's id can vouch for it. */
static bool is_last_restored(const struct search *search, const struct event *event)
{
    return is_digest(&event->digest, &search->head->digest) ||
           (search->is_same_cluster && digests_agree(&event->digest, &search->head->digest));
}

static int on_event(void *owner, const struct event *event, struct shared *bytes)
{
    struct search *search = owner;
    struct later_backup *later = &search->later;
    if (event->number == search->head->number && !is_last_restored(search, event)) {
        search->is_foreign = true;
        return ERR_DATA;
    }
    if (event->number <= search->head->number) return 0;
    later->number = event->number;
    for (size_t i = 0; i < search->count; i++) {
        struct neighbour *other = &search->neighbours[i];
        if (other->number == event->number && is_digest(&other->digest, &event->digest))
            other->is_contained = true;
    }
    if (!restore_needs_kind(event->kind)) return 0;
    later->events =
        mem_room(later->events, later->count, &search->events_capacity, sizeof(struct shared *));
    later->events[later->count++] = shared_ref(bytes);
    return 0;
}

/* The chat checks that each event follows from the one before. */
static int read_events(struct search *search, FILE *file, struct errmsg *errmsg)
{
    static const struct chat_limits no_limits;
    struct backup_reader backup = {.name = search->later.path,
                                   .file = file,
                                   .errmsg = errmsg,
                                   .on_event = on_event,
                                   .owner = search};
    struct progress progress;
    int rv = backup_read_head(&backup);
    if (rv != 0) return rv;
    search->is_same_cluster =
        memcmp(backup.head.cluster, search->head->cluster, sizeof backup.head.cluster) == 0;
    /* Every history continues an empty one. */
    search->is_foreign = search->head->number == 0 && !search->is_same_cluster;
    if (search->is_foreign) return ERR_DATA;
    backup.chat = mem_new(sizeof *backup.chat);
    chat_init(backup.chat, &no_limits);
    backup.markers = markers_new();
    progress_begin(&progress, search->cli, "reading a later backup");
    rv = backup_read(&backup, &progress);
    progress_end(&progress);
    markers_free(backup.markers);
    chat_close(backup.chat);
    mem_free(backup.chat);
    return rv;
}

/* Fills search->later with all that can be read. */
static void read_neighbour(struct search *search, const char *path)
{
    struct errmsg errmsg;
    search->later = (struct later_backup){.path = path};
    search->events_capacity = 0;
    search->is_foreign = false;
    FILE *file = fopen(path, "rbe");
    int rv = file == NULL
                 ? errmsg_fail(&errmsg, ERR_IO, "cannot open %s: %s", path, strerror(errno))
                 : read_events(search, file, &errmsg);
    if (file != NULL) fclose(file);
    if (search->is_foreign)
        pass_over(search, path, OF_ANOTHER_HISTORY);
    else if (rv != 0)
        cli_report(search->cli, "restore", 0, "%s. Nothing is repeated from the rest of that file.",
                   errmsg.text);
}

int later_backups_read(const struct cli *cli, const char *path, const struct backup_head *head,
                       later_backup_fn on_later, void *owner)
{
    const char *slash = strrchr(path, '/');
    size_t len = slash == NULL ? 0 : (size_t)(slash - path) + 1;
    struct search search = {.cli = cli, .head = head, .folder = {path, len}};
    struct errmsg errmsg = {{0}};
    if (stat(path, &search.file) != 0 || !S_ISREG(search.file.st_mode)) return 0;
    char *folder = len == 0 ? mem_string(".", 1) : mem_string(path, len);
    if (file_list(folder, on_name, &search, &errmsg) != 0)
        cli_report(cli, "restore", 0, "cannot look for later backups: %s.", errmsg.text);
    mem_free(folder);
    if (search.count > 0)
        qsort(search.neighbours, search.count, sizeof *search.neighbours, newest_first);
    int rv = 0;
    for (size_t i = 0; i < search.count && rv == 0; i++) {
        if (search.neighbours[i].is_contained) continue;
        read_neighbour(&search, search.neighbours[i].path);
        if (search.later.number != 0) rv = on_later(owner, &search.later);
        shared_unref_all(search.later.events, search.later.count);
        mem_free(search.later.events);
    }
    for (size_t i = 0; i < search.count; i++)
        mem_free(search.neighbours[i].path);
    mem_free(search.neighbours);
    return rv;
}

#include "directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *at)
{
    return remove(path);
}

void directory_remove(const char *path)
{
    nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static void copy_file(const char *from, const char *to)
{
    char bytes[64 * 1024];
    ssize_t count;
    int in = open(from, O_RDONLY | O_CLOEXEC);
    int out = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (in < 0 || out < 0) abort();
    while ((count = read(in, bytes, sizeof bytes)) > 0)
        if (write(out, bytes, (size_t)count) != count) abort();
    close(in);
    close(out);
}

static bool are_born_together(const char *one, const char *other)
{
    struct statx a, b;
    return statx(AT_FDCWD, one, 0, STATX_BTIME, &a) == 0 && (a.stx_mask & STATX_BTIME) != 0 &&
           statx(AT_FDCWD, other, 0, STATX_BTIME, &b) == 0 &&
           a.stx_btime.tv_sec == b.stx_btime.tv_sec && a.stx_btime.tv_nsec == b.stx_btime.tv_nsec;
}

/* A node recognizes a copy by the time of birth of MEMBERS. It replaces that file when it changes,
 * so for an image a second name keeps the old one. */
static void copy_one(const char *from, const char *to, const char *name, bool is_image)
{
    bool is_members = strcmp(name, "MEMBERS") == 0;
    if (is_members && is_image && link(from, to) == 0) return;
    copy_file(from, to);
    while (is_members && are_born_together(from, to)) { /* the kernel's clock is coarse */
        usleep(500);
        unlink(to);
        copy_file(from, to);
    }
}

static void copy_tree(const char *from, const char *to, bool is_image)
{
    DIR *listing = opendir(from);
    const struct dirent *entry;
    if (listing == NULL || mkdir(to, 0700) != 0) abort();
    while ((entry = readdir(listing)) != NULL) {
        char source[512], target[512];
        struct stat status;
        if (entry->d_name[0] == '.') continue;
        snprintf(source, sizeof source, "%.200s/%.255s", from, entry->d_name);
        snprintf(target, sizeof target, "%.200s/%.255s", to, entry->d_name);
        if (stat(source, &status) != 0) continue; /* replaced meanwhile */
        if (S_ISDIR(status.st_mode))
            copy_tree(source, target, is_image);
        else
            copy_one(source, target, entry->d_name, is_image);
    }
    closedir(listing);
}

void directory_copy_free(struct directory_copy *copy)
{
    if (copy->path[0] != '\0') directory_remove(copy->path);
    disk_log_clear(&copy->log);
    copy->path[0] = '\0';
}

void directory_save(struct directory_copy *copy, const char *path, const struct disk_log *log,
                    bool is_image)
{
    directory_copy_free(copy);
    static unsigned copies;
    snprintf(copy->path, sizeof copy->path, "%.180s.copy%u", path, ++copies);
    copy->is_image = is_image;
    copy_tree(path, copy->path, is_image);
    disk_log_copy(&copy->log, log);
}

void directory_put_back(struct directory_copy *copy, const char *path, struct disk_log *log)
{
    directory_remove(path);
    if (rename(copy->path, path) != 0) abort();
    copy->path[0] = '\0';
    disk_log_copy(log, &copy->log);
    disk_log_clear(&copy->log);
}

void directory_empty(const char *path, struct disk_log *log)
{
    directory_remove(path);
    disk_log_clear(log);
}

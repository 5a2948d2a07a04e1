/* Advice for error messages that depends on the platform: a server with systemd, a container, or
 * a node that was started by hand. Any thread. Blocks. */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

#include "base/err.h"

/* Has systemd run a node on this machine? Only then may advice name systemctl or journalctl. */
bool platform_has_service(void);

struct shell_word {
    char text[ERRMSG_MAX];
};

/* Returns the path as one word of a shell command, in quotes if it needs them. Use it as an
 * argument: printf("ls %s", platform_quote(path).text). */
struct shell_word platform_quote(const char *path);

/* Like strerror(errno) after `path` could not be used. Adds advice if the cause is the owner of
 * the path or of a parent, or a read-only file system. Returns out->text. */
const char *platform_explain(struct errmsg *out, const char *path);

/* Says how to close a file or directory to others, but not to this user. Returns out->text. */
const char *platform_how_to_close(struct errmsg *out, const struct stat *about);

/* Kubernetes (fsGroup) lets the group read and write a whole volume at each start. Undoes that for
 * a data directory of this user, or a file in it, and updates `about`. */
void platform_take_back(const char *path, struct stat *about);

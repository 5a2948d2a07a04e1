#include "base/platform.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/buf.h"

static bool has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

bool platform_has_service(void)
{
    return has_systemd() && access("/var/lib/livetea", F_OK) == 0;
}

struct shell_word platform_quote(const char *path)
{
    struct shell_word word;
    LOCAL_BUF(escaped, sizeof word.text - sizeof "''");
    const char *quote = ascii_is_word(slice_from(path), "/._-") ? "" : "'";
    for (; *path != '\0'; path++)
        buf_add(&escaped, *path == '\'' ? slice_of("'\\''") : slice_make(path, 1));
    snprintf(word.text, sizeof word.text, "%s%.*s%s", quote, (int)escaped.len, escaped.at, quote);
    return word;
}

/* Is it on a container's volume? Elsewhere, `chown -R` could hit /var/lib or a home directory. */
static bool is_on_volume(const struct stat *about)
{
    struct stat root;
    return !has_systemd() && stat("/", &root) == 0 && root.st_dev != about->st_dev;
}

const char *platform_explain(struct errmsg *out, const char *path)
{
    int error = errno;
    char copy[PATH_MAX], *at = copy;
    struct stat about = {.st_uid = geteuid()};
    snprintf(copy, sizeof copy, "%s", path);
    while (strlen(at) > 1 && stat(at, &about) != 0) /* never advise to chown "/" or "." */
        at = dirname(at);
    errmsg_set(out, "%s%s", strerror(error), error == EROFS ? ". Use a writable volume" : "");
    if (error != EACCES || about.st_uid == geteuid()) return out->text;
    struct errmsg advice = {"Choose a path that this user may access"};
    if (is_on_volume(&about)) {
        errmsg_set(&advice, "If it is meant only for this user, run as root: chown -R %u:%u %s",
                   geteuid(), getegid(), platform_quote(at).text);
    }
    errmsg_set(out, "%s. %s belongs to user %u, and this is user %u. %s", strerror(error), at,
               about.st_uid, geteuid(), advice.text);
    return out->text;
}

const char *platform_how_to_close(struct errmsg *out, const struct stat *about)
{
    const char *mode = S_ISDIR(about->st_mode) ? "700" : "600";
    if (geteuid() == 0 || about->st_uid == geteuid())
        errmsg_set(out, "chmod %s it", mode);
    else if (about->st_uid == 0 && S_ISREG(about->st_mode))
        errmsg_set(out, "it belongs to root, so give it group %u and mode 0440", getegid());
    else
        errmsg_set(out, "it belongs to user %u, so chown it to user %u, and chmod %s it",
                   about->st_uid, geteuid(), mode);
    return out->text;
}

void platform_take_back(const char *path, struct stat *about)
{
    char lock[PATH_MAX];
    const char *slash = S_ISDIR(about->st_mode) ? NULL : strrchr(path, '/');
    snprintf(lock, sizeof lock, "%.*s/LOCK",
             slash == NULL ? (int)strlen(path) : (int)(slash - path), path);
    if (about->st_uid != geteuid() || (about->st_mode & 067) != 060) return;
    if (access(lock, F_OK) != 0) return;
    if (chmod(path, about->st_mode & 0700) == 0) about->st_mode &= ~(mode_t)077;
}

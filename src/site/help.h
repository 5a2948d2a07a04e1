/* The manual's pages and pictures, which src/tools/help.pl builds into the program.
 *
 * They are not among the assets, because anybody may load those without signing in.
 */
#pragma once
#include "base/slice.h"

struct help_file {
    const char *path; /* "/-/help/using"; "404" is the page for all unknown paths */
    const char *type; /* its media type */
    const char *etag;
    size_t plain_len; /* in bytes, after decompressing */
    struct slice gzip;
};

extern const struct help_file help_files[];
extern const size_t help_files_count;

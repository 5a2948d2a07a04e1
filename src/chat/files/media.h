/* Finds a file's type, and the size in which it is shown, from its first bytes. It reads only
 * headers and decodes nothing, so a huge or broken picture costs no more than its bytes. Pure. */
#pragma once
#include "chat/files/files.h"

/* Sets `type`, `width` and `height`. The two are 0 if `start` does not have them. */
void media_describe(struct file_info *file, struct slice start);

enum media_kind { MEDIA_DOWNLOAD, MEDIA_PICTURE, MEDIA_VIDEO, MEDIA_AUDIO, MEDIA_PDF };

struct media_view {
    enum media_kind kind;
    const char *type; /* for Content-Type */
};

/* Returns how browsers get a file. If its first bytes showed neither a picture nor a video with a
 * size, the end of its name decides. No name gives a type in which a page's scripts could run. */
struct media_view media_view_of(const struct file_info *file);

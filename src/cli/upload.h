/* Uploads the files of `livetea send`: a ticket for each, and then a few pieces in each request.
 * Any node takes the next pieces, so a node that dies costs only one request.
 *
 * Functions return 0, or an exit code after they have reported the error. One thread.
 */
#pragma once
#include "cli/write_request.h"

struct uploads { /* begins as zeros */
    size_t count;
    struct upload {
        const char *path;
        int fd;
        uint64_t size;
        struct buf ticket, token;
    } files[FILES_MAX];
    bool has_reached; /* some node has answered */
    bool is_careful;  /* a request has failed, so each has only one piece from now on */
};

/* Opens the files of --file. Call uploads_close in any case. */
int uploads_open(struct uploads *uploads, const struct args *args);
void uploads_close(struct uploads *uploads);
/* Uploads all files anew, and adds the member "files" to write->body. */
int uploads_send(struct uploads *uploads, struct write_request *write);

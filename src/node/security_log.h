/* Logs who signed in, who was refused and who copied the chat, with the client's address:
 *
 *     security event=sign_in result=ok account=ID address=192.0.2.7 way=password+code
 *
 * A line has no text from a request. It names people by id, because a log outlives an erasure.
 * Each account has its own allowance of lines for each event and result, and all strangers share
 * one. So a flood hides nobody else's lines. Any thread.
 */
#pragma once
#include "chat/permissions.h"

struct security_line {
    const char *event, *result;
    const struct principal *who;
    const char *address;
    bool continues; /* a "copy": it is left out within an hour of an equal line */
};

/* `format` gives further key=value pairs. */
__attribute__((format(printf, 2, 3))) void security_log(struct security_line line,
                                                        const char *format, ...);
/* Logs that a live page's event was refused. */
void security_log_socket(const struct principal *who);

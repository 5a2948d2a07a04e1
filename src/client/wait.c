#include "client/wait.h"

#include <errno.h>
#include <poll.h>

#include "base/clock.h"
#include "base/err.h"

int wait_for_fd(int fd, short events, uint64_t deadline_ms)
{
    for (;;) {
        uint64_t now = clock_ms();
        if (now >= deadline_ms) return ERR_TIMEOUT;
        struct pollfd poll_fd = {.fd = fd, .events = events};
        int rv = poll(&poll_fd, 1, (int)(deadline_ms - now));
        if (rv > 0) return 0;
        if (rv < 0 && errno != EINTR) return ERR_IO;
    }
}

/* Waits for a socket until a deadline. */
#pragma once
#include <stdint.h>

/* Waits until poll reports one of the events. Returns 0, ERR_TIMEOUT, or ERR_IO with errno. */
int wait_for_fd(int fd, short events, uint64_t deadline_ms);

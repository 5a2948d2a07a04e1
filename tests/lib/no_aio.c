/* Stands in for Linux's asynchronous I/O, which libraft uses and qemu-user lacks. Linked with
 * --wrap=syscall. Each write is done and synced before io_submit returns. */
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { EVENTS_MAX = 64 };

struct context {
    struct io_event done[EVENTS_MAX];
    long count;
};

/* The arguments of a system call. */
union word {
    long number;
    void *at;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void submit(struct context *context, const struct iocb *request)
{
    int fd = (int)request->aio_fildes;
    off_t offset = request->aio_offset;
    union word from = {.number = (long)request->aio_buf};
    ssize_t written = request->aio_lio_opcode == IOCB_CMD_PWRITEV
                          ? pwritev(fd, from.at, (int)request->aio_nbytes, offset)
                          : pwrite(fd, from.at, request->aio_nbytes, offset);
    if (written < 0 || fdatasync(fd) != 0) abort();
    pthread_mutex_lock(&lock);
    if (context->count == EVENTS_MAX) abort();
    context->done[context->count++] =
        (struct io_event){.data = request->aio_data, .obj = (uintptr_t)request, .res = written};
    pthread_mutex_unlock(&lock);
    if ((request->aio_flags & IOCB_FLAG_RESFD) != 0) eventfd_write((int)request->aio_resfd, 1);
}

static long collect(struct context *context, long max, struct io_event *out)
{
    long count = 0;
    pthread_mutex_lock(&lock);
    while (count < max && context->count > 0)
        out[count++] = context->done[--context->count];
    pthread_mutex_unlock(&lock);
    return count;
}

/* NOLINTBEGIN: the linker chooses the names, and the kernel the number of arguments. */
long __real_syscall(long number, ...);
long __wrap_syscall(long number, union word a, union word b, union word c, union word d, long e,
                    long f);

long __wrap_syscall(long number, union word a, union word b, union word c, union word d, long e,
                    long f)
{
    switch (number) {
    case SYS_io_setup: *(void **)b.at = calloc(1, sizeof(struct context)); return 0;
    case SYS_io_destroy: free(a.at); return 0;
    case SYS_io_submit:
        for (long i = 0; i < b.number; i++)
            submit(a.at, ((struct iocb **)c.at)[i]);
        return b.number;
    case SYS_io_getevents: return collect(a.at, c.number, d.at);
    default: return __real_syscall(number, a.number, b.number, c.number, d.number, e, f);
    }
}
/* NOLINTEND */

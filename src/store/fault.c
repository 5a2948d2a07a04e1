#include "store/fault.h"

#include <fcntl.h>
#include <inttypes.h>
#include <link.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <ucontext.h>
#include <unistd.h>

#include "base/log.h"

enum { PATH_BYTES = 528 };

struct range {
    uintptr_t from, to;
};

/* Changed only before the threads start and after they have ended. */
static struct {
    struct range data, lock, code;
    mdb_filehandle_t fd; /* data.mdb's */
    char crash_file[PATH_BYTES];
    fault_fn on_damage;
    void *owner;
} watched;

static _Thread_local struct {
    bool is_set;
    sigjmp_buf place;
    const char *what;
} catcher;

const char *fault_catch(void (*read)(void *owner), void *owner)
{
    catcher.is_set = true;
    catcher.what = NULL;
    if (sigsetjmp(catcher.place, 1) == 0) read(owner);
    catcher.is_set = false;
    return catcher.what;
}

static void report(const char *what)
{
    static atomic_bool is_ending;
    catcher.what = what;
    if (catcher.is_set) siglongjmp(catcher.place, 1);
    while (atomic_exchange(&is_ending, true))
        pause(); /* another thread ends the process */
    watched.on_damage(watched.owner, what);
}

static bool is_in(const struct range *range, uintptr_t place)
{
    return place >= range->from && place < range->to;
}

static uintptr_t place_of_fault(const void *context)
{
#if defined(__x86_64__)
    return (uintptr_t)((const ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
#elif defined(__aarch64__)
    return (uintptr_t)((const ucontext_t *)context)->uc_mcontext.pc;
#else
    (void)context;
    return 0;
#endif
}

static const char *damage_at(int number, uintptr_t data)
{
    struct stat file;
    if (number != SIGBUS || !is_in(&watched.data, data)) return "a page of it leads nowhere";
    bool is_missing =
        fstat(watched.fd, &file) == 0 && data - watched.data.from >= (uintptr_t)file.st_size;
    return is_missing ? "the file is shorter than it was" : "the disk cannot read a part of it";
}

/* Leaves the file CRASH behind, and lets the signal kill the process. */
static void on_crash(int number)
{
    int fd = open(watched.crash_file, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) close(fd);
    signal(number, SIG_DFL);
    raise(number);
}

static void crash_path(const char *dir, char path[PATH_BYTES])
{
    snprintf(path, PATH_BYTES, "%s/CRASH", dir);
}

bool fault_has_crashed(const char *dir)
{
    char path[PATH_BYTES];
    crash_path(dir, path);
    return access(path, F_OK) == 0;
}

void fault_forget_crash(const char *dir)
{
    char path[PATH_BYTES];
    crash_path(dir, path);
    (void)unlink(path); /* or the next start checks again */
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    uintptr_t data = (uintptr_t)info->si_addr, code = place_of_fault(context);
    if (is_in(&watched.lock, data)) {
        log_error("event store failed",
                  "reason=\"the disk is full or failing: cannot write lock.mdb\" exit=1");
        _exit(1);
    }
    if (watched.on_damage != NULL && (is_in(&watched.data, data) || is_in(&watched.code, code)))
        report(damage_at(number, data));
    on_crash(number);
}

static void on_assert(MDB_env *env, const char *what)
{
    (void)env;
    (void)what; /* names a line of LMDB's source */
    if (watched.on_damage != NULL) report("a page of it makes no sense");
}

/* Finds the address of LMDB's code, if it is a shared library. */
static int find_code(struct dl_phdr_info *object, size_t size, void *wanted)
{
    uintptr_t place = *(const uintptr_t *)wanted;
    (void)size;
    if (object->dlpi_name == NULL || object->dlpi_name[0] == '\0') return 0;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &object->dlpi_phdr[i];
        uintptr_t from = object->dlpi_addr + part->p_vaddr;
        if (part->p_type != PT_LOAD || place < from || place >= from + part->p_memsz) continue;
        watched.code = (struct range){from, from + part->p_memsz};
        return 1;
    }
    return 0;
}

/* Finds the address at which a file is mapped. The kernel's lines are "from-to rights offset
 * device inode name". */
static struct range find_map(const struct stat *file, const char *name)
{
    char line[512];
    struct range range = {0, 0};
    FILE *maps = fopen("/proc/self/maps", "re");
    while (maps != NULL && fgets(line, sizeof line, maps) != NULL) {
        uint64_t from, to, inode;
        if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %*s %*s %*s %" SCNu64, &from, &to, &inode) == 3 &&
            inode == (uint64_t)file->st_ino && strstr(line, name) != NULL)
            range = (struct range){(uintptr_t)from, (uintptr_t)to};
    }
    if (maps != NULL) fclose(maps);
    return range;
}

void fault_watch(MDB_env *env, const char *dir, fault_fn on_damage, void *owner)
{
    char lock[512];
    struct stat file;
    uintptr_t place = (uintptr_t)mdb_env_create;
    struct sigaction action = {.sa_flags = SA_SIGINFO | SA_NODEFER};
    memset(&watched, 0, sizeof watched);
    dl_iterate_phdr(find_code, &place);
    if (mdb_env_get_fd(env, &watched.fd) == 0 && fstat(watched.fd, &file) == 0)
        watched.data = find_map(&file, "/data.mdb");
    snprintf(lock, sizeof lock, "%s/lock.mdb", dir);
    if (stat(lock, &file) == 0) watched.lock = find_map(&file, "/lock.mdb");
    crash_path(dir, watched.crash_file);
    watched.owner = owner;
    watched.on_damage = on_damage;
    mdb_env_set_assert(env, on_assert);
    action.sa_sigaction = on_signal;
    sigemptyset(&action.sa_mask);
    sigaction(SIGSEGV, &action, NULL);
    sigaction(SIGBUS, &action, NULL);
    signal(SIGABRT, on_crash);
}

void fault_forget(void)
{
    if (watched.on_damage == NULL) return;
    signal(SIGSEGV, SIG_DFL);
    signal(SIGBUS, SIG_DFL);
    signal(SIGABRT, SIG_DFL);
    memset(&watched, 0, sizeof watched);
}

bool fault_free_lock_file(void)
{
    size_t size = watched.lock.to - watched.lock.from;
    void *place = (void *)watched.lock.from; /* NOLINT(performance-no-int-to-ptr) */
    int fd = memfd_create("lock.mdb", MFD_CLOEXEC);
    bool is_done =
        fd >= 0 && size > 0 && write(fd, place, size) == (ssize_t)size &&
        mmap(place, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0) == place;
    if (fd >= 0) close(fd);
    return is_done;
}

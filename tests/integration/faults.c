/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A disk that fails to sync, a wrong clock and a stalled thread, for one process, while it runs:
 *
 *     LD_PRELOAD=souk_faults.so SOUK_FAULTS=FILE soukd ...
 *
 * FILE is mapped and may be written at any time; struct faults says what it holds. Only
 * what the program itself reads of the clock is wrong: libraries go on to wait by the right
 * one, as they would after a clock was set.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

/* Little-endian, as `faults_set` of cluster.bash writes it. */
struct faults {
    _Atomic int64_t clock_ahead_s; /* of the right time; less than 0: behind */
    _Atomic int64_t sync_errno;    /* 0: syncs work */
    /* Threads whose names begin like this wait when they read the clock; 0: none. */
    _Atomic uint64_t stalled_name;
};

typedef int clock_function(clockid_t clock, struct timespec *out);
typedef int sync_function(int fd);

static struct faults *faults;
static uintptr_t program_start, program_end;
static clock_function *real_clock_gettime;
static sync_function *real_fdatasync, *real_fsync;

/* The program itself comes first. */
static int find_program(struct dl_phdr_info *info, size_t size, void *context)
{
    (void)size;
    (void)context;
    for (unsigned i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &info->dlpi_phdr[i];
        if (part->p_type == PT_LOAD && (part->p_flags & PF_X) != 0) {
            program_start = info->dlpi_addr + part->p_vaddr;
            program_end = program_start + part->p_memsz;
        }
    }
    return 1;
}

__attribute__((constructor)) static void faults_open(void)
{
    const char *path = getenv("SOUK_FAULTS");
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *mapped =
        fd < 0 ? MAP_FAILED : mmap(NULL, sizeof *faults, PROT_READ, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED) {
        fprintf(stderr, "souk_faults: SOUK_FAULTS names no file that can be mapped\n");
        _exit(2);
    }
    close(fd);
    dl_iterate_phdr(find_program, NULL);
    faults = mapped;
}

static void stall_if_named(void)
{
    uint64_t name[2] = {0};
    while (faults != NULL && faults->stalled_name != 0 && prctl(PR_GET_NAME, name) == 0 &&
           name[0] == faults->stalled_name) {
        usleep(10 * 1000);
    }
}

EXPORTED int clock_gettime(clockid_t clock, struct timespec *out)
{
    uintptr_t caller = (uintptr_t)__builtin_return_address(0);
    if (real_clock_gettime == NULL) {
        *(void **)&real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    }
    if (caller >= program_start && caller < program_end) {
        stall_if_named();
    }
    int result = real_clock_gettime(clock, out);
    if (result == 0 && clock == CLOCK_REALTIME && faults != NULL &&
        caller >= program_start && caller < program_end) {
        out->tv_sec += atomic_load_explicit(&faults->clock_ahead_s, memory_order_relaxed);
    }
    return result;
}

typedef void work_function(void *work);
typedef int queue_function(void *loop, void *work, work_function *run, void *done);
queue_function uv_queue_work;

static work_function *_Atomic real_digest;

static void digest_with_name(void *work)
{
    (void)prctl(PR_SET_NAME, "digest");
    real_digest(work);
}

/* Names the threads of libuv's pool while digests are to be stalled. No snapshot may be loaded then. */
EXPORTED int uv_queue_work(void *loop, void *work, work_function *run, void *done)
{
    queue_function *real;
    *(void **)&real = dlsym(RTLD_NEXT, "uv_queue_work");
    const uint64_t stalled = faults->stalled_name;
    if (memcmp(&stalled, "digest", sizeof "digest") != 0) {
        return real(loop, work, run, done);
    }
    real_digest = run;
    return real(loop, work, digest_with_name, done);
}

static int sync_or_fail(int fd, sync_function **real, const char *name)
{
    int64_t wanted = faults != NULL ? atomic_load(&faults->sync_errno) : 0;
    if (*real == NULL) {
        *(void **)real = dlsym(RTLD_NEXT, name);
    }
    if (wanted != 0) {
        errno = (int)wanted;
        return -1;
    }
    return (*real)(fd);
}

EXPORTED int fdatasync(int fd)
{
    return sync_or_fail(fd, &real_fdatasync, "fdatasync");
}

EXPORTED int fsync(int fd)
{
    return sync_or_fail(fd, &real_fsync, "fsync");
}

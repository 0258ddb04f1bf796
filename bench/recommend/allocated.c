/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts the bytes that a process requests from malloc, calloc and realloc:
 *
 *     LD_PRELOAD=souk_allocated.so SOUK_ALLOCATED=FILE soukd ...
 *
 * FILE has 8 bytes and holds the running total. Freed memory is not subtracted, so the
 * total per call is an upper bound of what a call holds at any time. Needs glibc.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

extern void *libc_malloc(size_t size) __asm__("__libc_malloc");
extern void *libc_calloc(size_t count, size_t size) __asm__("__libc_calloc");
extern void *libc_realloc(void *block, size_t size) __asm__("__libc_realloc");

static _Atomic uint64_t *total;

__attribute__((constructor)) static void total_map(void)
{
    const char *path = getenv("SOUK_ALLOCATED");
    int file = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    if (file >= 0) {
        void *mapped =
            mmap(NULL, sizeof *total, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        total = mapped != MAP_FAILED ? mapped : NULL;
        close(file);
    }
}

static void total_add(size_t size)
{
    if (total != NULL) {
        atomic_fetch_add_explicit(total, size, memory_order_relaxed);
    }
}

EXPORTED void *malloc(size_t size)
{
    total_add(size);
    return libc_malloc(size);
}

EXPORTED void *calloc(size_t nmemb, size_t size)
{
    total_add(nmemb * size);
    return libc_calloc(nmemb, size);
}

EXPORTED void *realloc(void *ptr, size_t size)
{
    total_add(size);
    return libc_realloc(ptr, size);
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/memory.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"

/* A node's memory budget refuses growth before this, unless it is more than there is. */
static void *memory_got(void *block, size_t size)
{
    if (block == NULL) {
        (void)fprintf(stderr,
                      "out of memory: cannot allocate %zu bytes; give the process more "
                      "memory or, for soukd, lower memory_budget_bytes\n",
                      size);
        abort();
    }
    return block;
}

void *memory_alloc(size_t size)
{
    void *block = malloc(size ? size : 1);
    return memory_got(block, size);
}

void *memory_zalloc(size_t size)
{
    void *block = calloc(1, size ? size : 1);
    return memory_got(block, size);
}

void *memory_alloc_aligned(size_t alignment, size_t size)
{
    void *block;
    ASSERT(size > 0 && size % alignment == 0);
    block = aligned_alloc(alignment, size);
    return memory_got(block, size);
}

void *memory_realloc(void *block, size_t size)
{
    void *grown = realloc(block, size ? size : 1);
    return memory_got(grown, size);
}

void *memory_copy(const void *data, size_t size)
{
    void *block = memory_alloc(size);
    if (size > 0) {
        memcpy(block, data, size);
    }
    return block;
}

char *memory_string(const char *string)
{
    return memory_copy(string, strlen(string) + 1);
}

void memory_reserve(void **array, size_t *capacity, size_t needed, size_t item_size)
{
    size_t wanted = *capacity ? *capacity : 8;
    if (needed <= *capacity) {
        return;
    }
    while (wanted < needed) {
        ASSERT(wanted <= SIZE_MAX / 2);
        wanted *= 2;
    }
    ASSERT(wanted <= SIZE_MAX / item_size);
    *array = memory_realloc(*array, wanted * item_size);
    *capacity = wanted;
}

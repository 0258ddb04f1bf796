/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/block_cache.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/sanitizer.h"

static struct block_stack {
    _Alignas(64) atomic_bool locked;
    size_t count;
    void *blocks[BLOCK_CACHE_KEPT_BYTES_MAX / BLOCK_CACHE_BYTES_MIN];
} stacks[BLOCK_CACHE_SIZES];

/* NULL: the size is not cached, or another thread has its stack. */
static struct block_stack *stack_lock(size_t size)
{
    size_t cached = BLOCK_CACHE_BYTES_MIN;
    for (unsigned i = 0; i < BLOCK_CACHE_SIZES; i++, cached *= BLOCK_CACHE_FACTOR) {
        if (size == cached && !ADDRESS_SANITIZER) {
            return atomic_exchange_explicit(&stacks[i].locked, true, memory_order_acquire)
                       ? NULL
                       : &stacks[i];
        }
    }
    return NULL;
}

void *block_cache_take(size_t size)
{
    struct block_stack *stack = stack_lock(size);
    void *block = NULL;
    if (stack != NULL) {
        block = stack->count > 0 ? stack->blocks[--stack->count] : NULL;
        atomic_store_explicit(&stack->locked, false, memory_order_release);
    }
    return block != NULL ? block : memory_alloc(size);
}

void block_cache_give(void *block, size_t size)
{
    struct block_stack *stack = stack_lock(size);
    if (stack != NULL) {
        if ((stack->count + 1) * size <= BLOCK_CACHE_KEPT_BYTES_MAX) {
            stack->blocks[stack->count++] = block;
            block = NULL;
        }
        atomic_store_explicit(&stack->locked, false, memory_order_release);
    }
    free(block);
}

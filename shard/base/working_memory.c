/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/working_memory.h"

#include <stdatomic.h>
#include <stdint.h>

#include "shard/base/metric.h"

enum {
    CRITICAL_FACTOR = 2,
    CEILING_FACTOR = 4,
};

static struct {
    _Alignas(64) _Atomic(size_t) used_bytes;
    _Alignas(64) _Atomic(size_t) limit_bytes;
    _Atomic(size_t) ceiling_bytes;
    _Atomic(const void *) overdrawn;
} working;

void working_memory_set_limit_within(size_t limit_bytes, size_t room_bytes)
{
    size_t most = CEILING_FACTOR * limit_bytes;
    atomic_store_explicit(&working.ceiling_bytes, room_bytes < most ? room_bytes : most,
                          memory_order_relaxed);
    atomic_store_explicit(&working.limit_bytes, limit_bytes, memory_order_relaxed);
}

void working_memory_set_limit(size_t limit_bytes)
{
    working_memory_set_limit_within(limit_bytes, SIZE_MAX);
}

void working_memory_add(size_t bytes)
{
    atomic_fetch_add_explicit(&working.used_bytes, bytes, memory_order_relaxed);
}

void working_memory_remove(size_t bytes)
{
    atomic_fetch_sub_explicit(&working.used_bytes, bytes, memory_order_relaxed);
}

size_t working_memory_used(void)
{
    return atomic_load_explicit(&working.used_bytes, memory_order_relaxed);
}

enum working_memory_level working_memory_level(void)
{
    size_t limit = atomic_load_explicit(&working.limit_bytes, memory_order_relaxed);
    size_t used = limit > 0 ? working_memory_used() : 0;
    return used <= limit                     ? WORKING_MEMORY_AMPLE
           : used <= CRITICAL_FACTOR * limit ? WORKING_MEMORY_SHORT
           : used <= working.ceiling_bytes   ? WORKING_MEMORY_CRITICAL
                                             : WORKING_MEMORY_EXHAUSTED;
}

/* An overdraft begins only while the others' memory is not critical. Otherwise one request after
 * the other would leave an unread response behind, up to the ceiling. */
static bool working_claim(const void *request, size_t own_bytes)
{
    if (working_memory_level() == WORKING_MEMORY_AMPLE) {
        return true;
    }
    const void *holder = atomic_load(&working.overdrawn);
    if (request == NULL || holder != NULL) {
        return request != NULL && holder == request;
    }
    return working_memory_used() <= CRITICAL_FACTOR * working.limit_bytes + own_bytes &&
           (atomic_compare_exchange_strong(&working.overdrawn, &holder, request) ||
            holder == request);
}

bool working_memory_claim(const void *request)
{
    return working_claim(request, 0);
}

void working_memory_release(const void *request)
{
    if (request != NULL &&
        atomic_load_explicit(&working.overdrawn, memory_order_relaxed) == request) {
        (void)atomic_compare_exchange_strong(&working.overdrawn, &request, NULL);
    }
}

bool working_memory_keeps(const void *request, size_t bytes)
{
    bool keeps = bytes <= WORKING_MEMORY_SMALL_BYTES ||
                 (working_memory_level() != WORKING_MEMORY_EXHAUSTED &&
                  working_claim(request, bytes));
    if (!keeps) {
        metric_add(METRIC_RPC_SHED_MEMORY, 1);
    }
    return keeps;
}

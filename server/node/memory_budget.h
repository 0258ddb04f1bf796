/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's memory budget and its division. From memory_watch_interval_us on it is pure.
 *
 *     65%  less 64 MiB, shard state: request ids up to 30%, ended holds up to 15%, catalogue,
 *          levels, open holds and profiles what they need, and evidence the rest, but at least 5%
 *     15%  caches and queues
 *     10%  working memory of requests in flight (shard/base/working_memory.h)
 *     10%  the allocator's slack and a reserve
 */
#ifndef SOUK_SERVER_NODE_MEMORY_BUDGET_H
#define SOUK_SERVER_NODE_MEMORY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/setting.h"
#include "shard/replica/allowance.h"
#include "shard/replica/cluster_limits.h"

enum {
    MEMORY_BUDGET_BYTES_MIN = 256 << 20,
    MEMORY_TIGHT_PERCENT =
        85, /* from here on evidence yields, and free pages are returned */
    MEMORY_FULL_PERCENT = 93,   /* the catalogue, profiles and events stop growing */
    MEMORY_ROOM_PERCENT = 90,   /* below it a full node takes writes again */
    MEMORY_HOLDS_PERCENT = 100, /* new holds stop too */
};

struct memory_budget {
    uint64_t bytes;
    const char *source;  /* static text, for the log */
    uint64_t copy_bytes; /* of the demand table, and of the labels */
    size_t store_cache_bytes;
    size_t store_write_buffer_bytes;
};

/* The setting, or else the least of the cgroup's limit, the resource limits and the machine's
 * memory. Lowers the sizes of caches and queues that `settings` leave at their default.
 * INVALID: the setting is below the minimum. */
MUST_USE enum status memory_budget_find(struct settings *settings,
                                        struct problem *problem,
                                        struct memory_budget *out_budget);

/* The part of a budget that is for shard state. */
uint64_t memory_state_bytes(uint64_t budget_bytes);

/* By default malloc keeps freed blocks of up to 32 MiB for each thread. A small budget cannot
 * afford that, so large blocks then return to the kernel at once. */
void memory_allocator_fit(uint64_t budget_bytes);

/* Resident memory, with the program's code and a reserve of 16 MiB, in percent of the budget; or
 * address space in percent of its limit if that is more. */
unsigned memory_use_read(uint64_t budget_bytes);
/* How soon to measure again, so that the fastest writes cannot pass MEMORY_FULL_PERCENT by much. */
uint64_t memory_watch_interval_us(uint64_t budget_bytes, unsigned used_percent);

/* The limit of working memory, when the process uses `used_percent` of the budget and
 * `working_bytes` of that are working memory. It shrinks when the rest leaves too little room. */
uint64_t memory_working_limit(uint64_t budget_bytes, unsigned used_percent,
                              uint64_t working_bytes);
/* Likewise, what working memory can grow to before the process is at its budget. */
uint64_t memory_working_room(uint64_t budget_bytes, unsigned used_percent,
                             uint64_t working_bytes);

/* What a node divides among its replicas. */
struct memory_share {
    uint64_t budget_bytes;
    uint64_t
        withheld_bytes; /* from evidence, because the process is larger than accounted */
    uint64_t request_max_bytes; /* the setting */
    struct cluster_limits limits;
    struct customer_limits sessions; /* the settings; all zero until `limits` are known */
    bool full;
    unsigned used_percent;
    unsigned peak_percent;    /* of use, since it was last below MEMORY_TIGHT_PERCENT */
    struct shard_usage total; /* the four sizes, summed over its replicas */
    uint64_t customer_request_bytes; /* of the total */
    unsigned sku_replicas;
    unsigned customer_replicas;
};

/* A replica may take an equal part of each pool, or all that the others leave of it. */
struct shard_allowance memory_share_of(const struct memory_share *share,
                                       bool of_customers,
                                       const struct shard_usage *usage);
/* Follows the measured use, once a second: sets `full` and `withheld_bytes`. */
void memory_share_observe(struct memory_share *share, unsigned used_percent);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* The pins, preferences and boosts that could place more items than the first batch has for them.
 * Part of the fetch stage. */
#ifndef SOUK_SERVER_PIPELINE_SHORTFALL_H
#define SOUK_SERVER_PIPELINE_SHORTFALL_H

#include "server/pipeline/pins.h"

struct shortfall {
    uint32_t booster; /* reach.h; also the index of a pin */
    struct slice condition;
    double priority;
    uint32_t missing; /* items */
    /* Eligible SKUs that meet the condition; sorted once all shards have replied. */
    uint64_t *hashes;
    uint32_t count;
    uint32_t capacity;
    bool reads_cover; /* which the shards can test only on given SKUs */
    bool incomplete;  /* there may be others */
};

struct shortfalls {
    struct shortfall *items; /* pins, then preferences, then the strongest boosts */
    uint32_t count;
    uint32_t capacity;
    uint32_t boost_count;
    double last; /* the position of the answer's last item */
};

MUST_USE enum status shortfalls_list(struct shortfalls *list,
                                     const struct stage_pins *pins,
                                     const struct stage_env *env);
/* Counts again what each misses, after the batch has grown. */
MUST_USE enum status shortfalls_update(struct shortfalls *list,
                                       const struct stage_pins *pins,
                                       const struct stage_env *env);

#endif

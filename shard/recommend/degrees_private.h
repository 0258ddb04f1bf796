/* SPDX-License-Identifier: Apache-2.0 */
/* The state behind degrees.h: one vector per shard, and their sum. */
#ifndef SOUK_SHARD_RECOMMEND_DEGREES_PRIVATE_H
#define SOUK_SHARD_RECOMMEND_DEGREES_PRIVATE_H

#include "shard/recommend/degrees.h"

struct degree_popular_list {
    struct degree_popular *items;
    size_t count;
    int64_t least; /* no lower score can be listed */
    uint64_t stamp;
    int64_t period;
    int64_t made_ms;
};

struct degree_table {
    struct degree_counts *counts; /* shared */
    struct degree_popular_list popular;
};

#endif

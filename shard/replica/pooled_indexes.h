/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A customer shard's indexes by product (shard/customer/pooling.h), beside those by SKU. They exist once the
 * catalogue has variants. Each replica follows its node's product map by itself, so no digest covers them.
 */
#ifndef SOUK_SHARD_REPLICA_POOLED_INDEXES_H
#define SOUK_SHARD_REPLICA_POOLED_INDEXES_H

#include "shard/customer/pooling.h"
#include "shard/recommend/product_map.h"
#include "shard/replica/customer_indexes.h"

/* The owner sets the first four members and zeroes the others. */
struct pooled_indexes {
    const struct product_map *products; /* may be NULL */
    const struct settings *settings;
    struct customer_shard *shard;
    uint64_t shard_id;

    struct customer_indexes indexes;
    bool started;
    bool complete; /* they have every actor, so they may be searched and counted */
    bool sweeping;
    struct pooling_sweep sweep;
    uint64_t version; /* of the map, when the last sweep began */
    uint64_t rest_until_us;
};

void pooled_indexes_close(struct pooled_indexes *pooled);
/* Does a slice of the work that changes of the map require. Returns when the next is due, or UINT64_MAX. */
uint64_t pooled_indexes_advance(struct pooled_indexes *pooled, uint64_t applied_index,
                                uint64_t now_us, bool *out_worked);
/* Builds them for a shard that has just been loaded, if the map has variants. */
void pooled_indexes_load(struct pooled_indexes *pooled, uint64_t applied_index);

#endif

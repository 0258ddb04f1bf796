/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A second sink, which sees every SKU under its product's key. Returns and removals still undo events by SKU.
 * The keys come from the catalogue as this node knows it, so nothing replicated depends on them.
 */
#ifndef SOUK_SHARD_CUSTOMER_POOLING_H
#define SOUK_SHARD_CUSTOMER_POOLING_H

#include "shard/customer/session.h"

struct customer_shard;

struct customer_pooling {
    struct customer_sink sink;
    void (*keys)(const void *context, uint64_t *hashes,
                 size_t count); /* replaces each hash */
    const void *context;
};

/* Zeroed at its start. */
struct pooling_sweep {
    uint64_t rank; /* of the next actors */
    uint64_t work; /* in events that were checked */
    bool changed;
};

/* From now on every changed actor is told. The others need a sweep. */
void customer_pooling_start(struct customer_shard *shard,
                            const struct customer_pooling *pooling);
/* Tells the sink of actors whose keys have changed, for under a millisecond, between entries. Returns true at the end. */
bool customer_pooling_sweep(struct customer_shard *shard, struct pooling_sweep *sweep);

#endif

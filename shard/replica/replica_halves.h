/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Hands the memory of a retired SKU shard to its children, so that they need not load the catalogue
 * (shard/inventory/split.h). Any other children load from the store.
 */
#ifndef SOUK_SHARD_REPLICA_REPLICA_HALVES_H
#define SOUK_SHARD_REPLICA_REPLICA_HALVES_H

#include "shard/replica/replica_split.h"

/* Zeroed is empty. */
struct replica_halves {
    struct store_batch activity;
    struct machine *machines[2];
    uint64_t cut;
};

/* `parent` no longer runs, and may be NULL. Returns replica_split_node.activity, or NULL if the memory
 * cannot be divided. */
struct store_batch *replica_halves_begin(struct replica_halves *halves,
                                         struct replica *parent,
                                         const struct layout *layout);
/* Only if that was not NULL. It may run beside replica_split_prepare. The parent can then only be closed. */
void replica_halves_divide(struct replica_halves *halves, struct replica *parent);
/* As replica_open, once the conversion is written. Both children may open at once. */
MUST_USE enum status replica_halves_open(struct replica_halves *halves,
                                         const struct replica_options *options,
                                         struct moment now, struct problem *problem,
                                         struct replica **out_replica);
void replica_halves_close(struct replica_halves *halves);

#endif

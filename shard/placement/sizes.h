/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What shards need and what nodes have, as the directory records it for the planner. A figure is
 * recorded anew only when it has changed clearly, so the planner sees no noise, and every node
 * computes the same plan. Pure; owner: whoever holds it.
 */
#ifndef SOUK_SHARD_PLACEMENT_SIZES_H
#define SOUK_SHARD_PLACEMENT_SIZES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Of any figure, so that the planner's sums and products cannot overflow. */
#define SIZES_BYTES_MAX (UINT64_C(1) << 46)

/* What a node can give to replicas in total. */
struct node_capacity {
    uint64_t memory_bytes; /* 0: not known */
    uint64_t disk_bytes;   /* likewise */
};

/* Of one replica of a shard. */
struct shard_size {
    uint64_t shard_id;
    uint64_t memory_bytes;
    uint64_t fixed_bytes; /* the part of that which cannot be evicted */
    uint64_t disk_bytes;
    uint64_t writes_per_s;
};

/* A zeroed struct is empty. */
struct sizes {
    struct shard_size *shards; /* ascending by id */
    size_t count;
    size_t capacity;
};

void sizes_close(struct sizes *sizes);
/* Replaces `to` by a copy. */
void sizes_copy(struct sizes *to, const struct sizes *from);
/* NULL: the shard was not measured yet. */
const struct shard_size *sizes_find(const struct sizes *sizes, uint64_t shard_id);
void sizes_set(struct sizes *sizes, const struct shard_size *size);
/* Gives half of a retired shard's figures to each child. */
void sizes_split(struct sizes *sizes, uint64_t parent_id, uint64_t first_child_id);

bool shard_size_valid(const struct shard_size *size);
bool node_capacity_valid(struct node_capacity capacity);
/* Is the measurement worth recording? `recorded` may be NULL. */
bool shard_size_differs(const struct shard_size *recorded,
                        const struct shard_size *measured);
bool node_capacity_differs(struct node_capacity recorded, struct node_capacity measured);
/* Is the first less than the second by more than a measurement may be off? */
bool sizes_clearly_less(uint64_t bytes, uint64_t other_bytes);

#endif

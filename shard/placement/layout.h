/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The shards of a store and their key ranges. A shard id keeps its range for life: a split
 * retires the parent and adds two children. Pure; owner: whoever holds it.
 */
#ifndef SOUK_SHARD_PLACEMENT_LAYOUT_H
#define SOUK_SHARD_PLACEMENT_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    LAYOUT_BUCKETS_MAX = 64, /* and so customer shards */
    LAYOUT_PIECES = 1024,    /* of the hash space, between which SKU shards are cut */
    LAYOUT_CHILDREN_MAX = 2 * (LAYOUT_PIECES - 1) + 2 * (LAYOUT_BUCKETS_MAX - 1),
    LAYOUT_SHARDS_MAX = 2 + LAYOUT_CHILDREN_MAX,
};

/* Stored; numbered as souk.v1.ShardTable. */
enum layout_table {
    LAYOUT_SKU = 1,
    LAYOUT_CUSTOMER = 2,
};

struct layout_shard {
    uint64_t shard_id;
    enum layout_table table;
    uint64_t start;
    uint64_t end;        /* exclusive; 0 = 2^64 */
    uint64_t parent_id;  /* 0: no split made it */
    uint64_t retired_by; /* the operation that split it; 0: it serves */
    /* A child was born with the first so many of its places in the directory. 0: it was born
     * on a standalone node, where a replica has the id of its shard. */
    uint32_t born_replicas;
};

/* A zeroed struct is an empty layout. */
struct layout {
    uint64_t revision;     /* counts changes; 0: the store has the shards it began with */
    uint64_t operation;    /* counts attempts to split */
    uint64_t splitting_id; /* the parent in the newest attempt; 0: that has ended */
    bool aborting;         /* it will not be committed, and the parent is to thaw */
    struct layout_shard *shards; /* ascending by id */
    size_t shard_count;
};

void layout_close(struct layout *layout);
/* Replaces `to` by a copy. */
void layout_copy(struct layout *to, const struct layout *from);
/* Keeps the order. Pointers to shards become invalid. */
void layout_add(struct layout *layout, const struct layout_shard *shard);

/* NULL when there is none. */
const struct layout_shard *layout_find(const struct layout *layout, uint64_t shard_id);
/* The lower child of a retired shard, followed by the upper one; else NULL. */
const struct layout_shard *layout_children(const struct layout *layout,
                                           uint64_t parent_id);
/* The number of splits between the shard and one that the store began with. */
uint32_t layout_depth(const struct layout *layout, const struct layout_shard *shard);
/* Of serving shards. */
uint32_t layout_count(const struct layout *layout, enum layout_table table);
/* The serving shard with the widest range; among equals, the oldest. */
const struct layout_shard *layout_widest(const struct layout *layout,
                                         enum layout_table table);
/* The boundary in the middle of a shard, between virtual buckets for customers and between
 * pieces for SKUs; 0 when it has only one of those. */
uint64_t layout_cut(const struct layout_shard *shard, uint32_t buckets);

/*
 * format u8 = 1 | revision, operation, splitting id: varints | aborting u8 | count varint |
 * per shard: id varint, table u8, start le64, end le64, parent, retired by, born: varints
 */
void layout_encode(const struct layout *layout, struct buffer *out);
/* Replaces `out_layout`. CHECKSUM, VERSION. */
MUST_USE enum status layout_decode(struct slice bytes, struct layout *out_layout);

#endif

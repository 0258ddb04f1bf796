/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeping the best `count_max` of many scored items in canonical order: a heap with the
 * worst on top, sorted once at the end. Pure; private to this folder.
 */
#ifndef SOUK_SHARD_RECOMMEND_BEST_H
#define SOUK_SHARD_RECOMMEND_BEST_H

#include <stdint.h>

enum {
    BEST_SPARE = 32,
    BEST_FLOOR_BINS = 512,
};

struct best_item {
    double score;
    uint64_t sku_hash;
    uint32_t row; /* the caller's */
};

/* Canonical order, score descending, then hash: < 0 when a comes first. */
int best_compare(const void *left, const void *right);
/* Adds one to the `count` kept so far, or drops the worst; the new count. */
uint32_t best_add(struct best_item *best, uint32_t count, uint32_t count_max,
                  const struct best_item *item);
/* The same for an item that may be kept already. It then keeps its better score. */
uint32_t best_add_distinct(struct best_item *best, uint32_t count, uint32_t count_max,
                           const struct best_item *item);
void best_sort(struct best_item *best, uint32_t count);
/* The best `kept` of more than that, in no order. No score is below 0. */
void best_pick(const struct best_item *items, uint32_t count, struct best_item *best,
               uint32_t kept);
/* The best `count_max` of `count`, in order; returns how many that are. `best` has room for
 * BEST_SPARE more. */
uint32_t best_select(const struct best_item *items, uint32_t count,
                     struct best_item *best, uint32_t count_max);

/* A lower bound, within an eighth, of the `count_max`th best of the scores counted so far. */
struct best_floor {
    double score; /* -INFINITY while there are too few */
    uint32_t count_max;
    uint32_t bin;   /* whose lowest score that is */
    uint32_t above; /* counted in it and in higher ones */
    uint32_t bins[BEST_FLOOR_BINS];
};

void best_floor_init(struct best_floor *floor, uint32_t count_max);
/* None of the scores is below floor->score. */
void best_floor_raise(struct best_floor *floor, const struct best_item *items,
                      uint32_t count);

#endif

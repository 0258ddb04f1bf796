/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the variants of a product for one shopper: the one they bought, then those in their size, then by sales.
 * The stock check tries them in that order. A helper of the stages from `pooling` on.
 */
#ifndef SOUK_SERVER_PIPELINE_VARIANT_CHOICE_H
#define SOUK_SERVER_PIPELINE_VARIANT_CHOICE_H

#include "server/pipeline/history.h"
#include "shard/base/hash_index.h"

enum {
    VARIANT_SIZES_MAX = 32,
};

struct variant_choice {
    const struct product_map *products;
    const struct degree_table *buyers; /* by SKU, as is the next */
    struct degree_table *sessions;
    struct arena *arena;   /* has no limit */
    struct hash_index own; /* by SKU: twice its recency, plus 1 if it was bought */
    bool repeats_exactly;  /* of a product that was bought, no other variant is offered */
    bool personal;         /* the shopper's history has told a size */
    struct variant_size {
        uint16_t trait;
        float weight;
    } * sizes;
    uint32_t size_count;
};

struct variant_query {
    uint64_t product;                /* its key */
    const struct sku_set *preferred; /* these come first; may be NULL */
    uint64_t
        listed; /* a variant that a shard has named, and that stands alone if the map lacks it; or 0 */
    bool keeps_style; /* only that one and its other sizes */
    bool all;         /* ignores `repeats_exactly` */
};

struct variant_order {
    struct hash_list skus; /* a key that is no product's stands for itself */
    bool restricted;       /* by `repeats_exactly` */
};

MUST_USE enum status variant_choice_init(struct variant_choice *choice,
                                         const struct stage_history *history,
                                         const struct stage_env *env);
struct variant_order variants_in_order(const struct variant_choice *choice,
                                       const struct variant_query *query);
/* The first of them, for less work. */
uint64_t variant_best(const struct variant_choice *choice,
                      const struct variant_query *query);
bool variant_was_bought(const struct variant_choice *choice, uint64_t sku_hash);

#endif

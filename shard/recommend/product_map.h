/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which product each SKU of the cluster belongs to. A node has one map, fed by its SKU replicas and subscriptions.
 * A record stays until a later one replaces it, so the map has no gap while a shard splits or moves.
 *
 * Evidence is pooled under an item's key: the term of its product, or its own hash if it has none. Any thread.
 */
#ifndef SOUK_SHARD_RECOMMEND_PRODUCT_MAP_H
#define SOUK_SHARD_RECOMMEND_PRODUCT_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/arena.h"

enum {
    VARIANT_TRAITS = 3,
};

struct variant {
    uint64_t sku_hash;
    /* Hashes of its size or, if no field is named so, of the values that may be one. 0: unused. */
    uint16_t traits[VARIANT_TRAITS];
    uint16_t style; /* equal for variants that differ only in size */
};

/* It travels as it is in memory. */
struct product_record {
    struct variant variant;
    uint64_t product; /* the term; 0: it has none */
    uint64_t
        id_hash; /* of the product's id, hashed like a SKU's. Without a product, 0 or PRODUCT_RECORD_DELETED */
};
#define PRODUCT_RECORD_DELETED UINT64_MAX

struct product_records {
    struct product_record *items; /* released with free() */
    size_t count;
};

struct variant_list {
    const struct variant *items; /* in no order */
    uint32_t count;
};

struct product_map;

/* `lock` may be NULL if one thread uses the map. */
struct product_map *product_map_new(void (*lock)(void *context, bool held),
                                    void *context);
void product_map_free(struct product_map *map);
void product_map_apply(struct product_map *map, struct product_records records);
/* The SKUs with hashes from `first` to `last`. */
struct product_records product_map_export(const struct product_map *map, uint64_t first,
                                          uint64_t last);

/* Whether some SKU has a product with another id than its own. `map` may be NULL. */
bool product_map_has_variants(const struct product_map *map);
/* Grows whenever a key changes. */
uint64_t product_map_version(const struct product_map *map);
/* SKUs per key, rounded; at least 1. */
uint32_t product_map_mean_variants(const struct product_map *map);
uint64_t product_map_bytes(const struct product_map *map);

/* Replaces each hash by its key. A product's id has the product's key, unless a SKU has the same id. */
void product_map_keys(const struct product_map *map, uint64_t *hashes, size_t count);
uint64_t product_map_key(const struct product_map *map, uint64_t hash);
/* Returns false if no SKU has this hash. */
bool product_map_variant(const struct product_map *map, uint64_t sku_hash,
                         struct variant *out);
/* Copies a product's variants into an arena without a limit. Any other key has none. */
struct variant_list product_map_variants(const struct product_map *map, uint64_t key,
                                         struct arena *arena);
/* The product's SKU with the lowest hash. Any other key is returned as it is. */
uint64_t product_map_first_sku(const struct product_map *map, uint64_t key);

#endif

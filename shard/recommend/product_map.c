/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/product_map.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"

enum {
    PRODUCT_RECORDS_PER_LOCK = 512,
    PRODUCT_KEYS_PER_LOCK = 32,                 /* their cache misses overlap */
    PRODUCT_NODE_OVERHEAD = 3 * sizeof(void *), /* its bucket and the allocator's share */
};

struct mapped_sku {
    struct map_node node;
    uint64_t product; /* 0: it has none */
    size_t position;  /* among the product's variants */
};

struct mapped_product {
    struct map_node by_term;
    struct map_node by_id;
    struct variant *variants;
    size_t count;
    size_t capacity;
};

struct product_map {
    void (*lock)(void *context, bool held);
    void *context;
    struct map skus;
    struct map terms;
    struct map ids;
    size_t singles; /* SKUs without a product */
    size_t variant_slots;
    /* These are read without the lock. */
    _Atomic(uint64_t) variants; /* SKUs whose product has another id */
    _Atomic(uint64_t) version;
    _Atomic(uint64_t) bytes;
    _Atomic(uint32_t) mean_variants;
};

static void product_map_lock(const struct product_map *map, bool held)
{
    if (map->lock != NULL) {
        map->lock(map->context, held);
    }
}

static bool mapped_equal(const struct map_node *node, const void *hash)
{
    return node->hash == *(const uint64_t *)hash;
}

static void *mapped_find(const struct map *index, uint64_t hash)
{
    return map_find(index, hash, mapped_equal, &hash);
}

struct product_map *product_map_new(void (*lock)(void *context, bool held), void *context)
{
    struct product_map *map = memory_zalloc(sizeof *map);
    map->lock = lock;
    map->context = context;
    map->mean_variants = 1;
    map_init(&map->skus);
    map_init(&map->terms);
    map_init(&map->ids);
    return map;
}

void product_map_free(struct product_map *map)
{
    if (map == NULL) {
        return;
    }
    for (struct map_node *node = map_next(&map->skus, NULL), *next; node != NULL;
         node = next) {
        next = map_next(&map->skus, node);
        free(node);
    }
    for (struct map_node *node = map_next(&map->terms, NULL), *next; node != NULL;
         node = next) {
        next = map_next(&map->terms, node);
        free(CONTAINER_OF(node, struct mapped_product, by_term)->variants);
        free(node);
    }
    map_close(&map->skus);
    map_close(&map->terms);
    map_close(&map->ids);
    free(map);
}

/* --- Changes --------------------------------------------------------------------------- */

static void mapped_sku_remove(struct product_map *map, struct mapped_sku *sku)
{
    struct mapped_product *product = mapped_find(&map->terms, sku->product);
    ASSERT((product == NULL) == (sku->product == 0));
    map->singles -= product == NULL;
    if (product != NULL) {
        ASSERT(product->variants[sku->position].sku_hash == sku->node.hash);
        const struct variant last = product->variants[--product->count];
        struct mapped_sku *moved = mapped_find(&map->skus, last.sku_hash);
        product->variants[sku->position] = last;
        moved->position = sku->position;
        map->variants -= product->by_id.hash != sku->node.hash;
    }
    if (product != NULL && product->count == 0) {
        map_remove(&map->terms, &product->by_term);
        map_remove(&map->ids, &product->by_id);
        map->variant_slots -= product->capacity;
        free(product->variants);
        free(product);
    }
    map_remove(&map->skus, &sku->node);
    free(sku);
}

static void mapped_sku_add(struct product_map *map, const struct product_record *record)
{
    struct mapped_sku *sku = memory_zalloc(sizeof *sku);
    map_insert(&map->skus, &sku->node, record->variant.sku_hash);
    if (record->product == 0) {
        map->singles++;
        return;
    }
    struct mapped_product *product = mapped_find(&map->terms, record->product);
    if (product == NULL) {
        product = memory_zalloc(sizeof *product);
        map_insert(&map->terms, &product->by_term, record->product);
        map_insert(&map->ids, &product->by_id, record->id_hash);
    }
    sku->product = record->product;
    sku->position = product->count;
    map->variant_slots -= product->capacity;
    MEMORY_APPEND(product->variants, product->count, product->capacity, record->variant);
    map->variant_slots += product->capacity;
    map->variants += product->by_id.hash != sku->node.hash;
}

static void product_map_put(struct product_map *map, const struct product_record *record)
{
    const bool deleted =
        record->product == 0 && record->id_hash == PRODUCT_RECORD_DELETED;
    struct mapped_sku *sku = mapped_find(&map->skus, record->variant.sku_hash);
    if (sku != NULL && !deleted && sku->product == record->product) {
        struct mapped_product *product = mapped_find(&map->terms, sku->product);
        if (product != NULL) {
            product->variants[sku->position] = record->variant;
        }
        return;
    }
    map->version += record->product != 0 || (sku != NULL && sku->product != 0) ||
                    mapped_find(&map->ids, record->variant.sku_hash) != NULL;
    if (sku != NULL) {
        mapped_sku_remove(map, sku);
    }
    if (!deleted) {
        mapped_sku_add(map, record);
    }
}

void product_map_apply(struct product_map *map, struct product_records records)
{
    for (size_t at = 0; at < records.count;) {
        product_map_lock(map, true);
        for (const size_t end = at + PRODUCT_RECORDS_PER_LOCK;
             at < records.count && at < end; at++) {
            product_map_put(map, &records.items[at]);
        }
        const size_t keys = map->singles + map->terms.count;
        ASSERT(map->terms.count == map->ids.count && keys <= map->skus.count);
        map->mean_variants =
            keys > 0 ? (uint32_t)((map->skus.count + keys / 2) / keys) : 1;
        map->bytes =
            map->skus.count * (sizeof(struct mapped_sku) + PRODUCT_NODE_OVERHEAD) +
            map->terms.count *
                (sizeof(struct mapped_product) + 2 * (size_t)PRODUCT_NODE_OVERHEAD) +
            map->variant_slots * sizeof(struct variant);
        product_map_lock(map, false);
    }
}

/* --- Reads ----------------------------------------------------------------------------- */

static struct product_record mapped_record(const struct product_map *map,
                                           const struct mapped_sku *sku)
{
    const struct mapped_product *product = mapped_find(&map->terms, sku->product);
    return product != NULL ? (struct product_record){product->variants[sku->position],
                                                     sku->product, product->by_id.hash}
                           : (struct product_record){.variant.sku_hash = sku->node.hash};
}

struct product_records product_map_export(const struct product_map *map, uint64_t first,
                                          uint64_t last)
{
    struct product_records records = {0};
    size_t capacity = 0;
    uint64_t rank = 0;
    do {
        product_map_lock(map, true);
        for (const struct map_node *node = map_chain(&map->skus, rank, &rank);
             node != NULL; node = node->next) {
            if (node->hash >= first && node->hash <= last) {
                MEMORY_APPEND(records.items, records.count, capacity,
                              mapped_record(map, (const void *)node));
            }
        }
        product_map_lock(map, false);
    } while (rank != 0);
    return records;
}

bool product_map_has_variants(const struct product_map *map)
{
    return map != NULL && map->variants > 0;
}

uint64_t product_map_version(const struct product_map *map)
{
    return map->version;
}

uint32_t product_map_mean_variants(const struct product_map *map)
{
    return map->mean_variants;
}

uint64_t product_map_bytes(const struct product_map *map)
{
    return map->bytes;
}

static uint64_t mapped_key(const struct product_map *map, uint64_t hash)
{
    const struct mapped_sku *sku = mapped_find(&map->skus, hash);
    if (sku != NULL) {
        return sku->product != 0 ? sku->product : hash;
    }
    struct map_node *id = mapped_find(&map->ids, hash);
    return id != NULL ? CONTAINER_OF(id, struct mapped_product, by_id)->by_term.hash
                      : hash;
}

void product_map_keys(const struct product_map *map, uint64_t *hashes, size_t count)
{
    for (size_t first = 0; first < count; first += PRODUCT_KEYS_PER_LOCK) {
        const size_t end =
            first + PRODUCT_KEYS_PER_LOCK < count ? first + PRODUCT_KEYS_PER_LOCK : count;
        product_map_lock(map, true);
        for (size_t i = first; i < end; i++) {
            map_prefetch_bucket(&map->skus, hashes[i]);
        }
        for (size_t i = first; i < end; i++) {
            memory_prefetch(map_peek(&map->skus, hashes[i]));
        }
        for (size_t i = first; i < end; i++) {
            hashes[i] = mapped_key(map, hashes[i]);
        }
        product_map_lock(map, false);
    }
}

uint64_t product_map_key(const struct product_map *map, uint64_t hash)
{
    product_map_lock(map, true);
    const uint64_t key = mapped_key(map, hash);
    product_map_lock(map, false);
    return key;
}

bool product_map_variant(const struct product_map *map, uint64_t sku_hash,
                         struct variant *out)
{
    product_map_lock(map, true);
    const struct mapped_sku *sku = mapped_find(&map->skus, sku_hash);
    *out = sku != NULL ? mapped_record(map, sku).variant : (struct variant){0};
    product_map_lock(map, false);
    return sku != NULL;
}

struct variant_list product_map_variants(const struct product_map *map, uint64_t key,
                                         struct arena *arena)
{
    struct variant_list list = {0};
    product_map_lock(map, true);
    const struct mapped_product *product = mapped_find(&map->terms, key);
    if (product != NULL) {
        list.items =
            arena_copy(arena, product->variants, product->count * sizeof *list.items);
        list.count = (uint32_t)product->count;
        ASSERT(list.items != NULL);
    }
    product_map_lock(map, false);
    return list;
}

uint64_t product_map_first_sku(const struct product_map *map, uint64_t key)
{
    product_map_lock(map, true);
    const struct mapped_product *product = mapped_find(&map->terms, key);
    uint64_t first = product != NULL ? UINT64_MAX : key;
    for (size_t i = 0; product != NULL && i < product->count; i++) {
        first =
            product->variants[i].sku_hash < first ? product->variants[i].sku_hash : first;
    }
    product_map_lock(map, false);
    return first;
}

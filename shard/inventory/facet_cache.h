/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The value that each SKU has in the fields that facets were last counted by. Listings fill it from the bitmaps,
 * and a write forgets its SKU. Private to shard/inventory. Owner: the loop that owns the shard.
 */
#ifndef SOUK_SHARD_INVENTORY_FACET_CACHE_H
#define SOUK_SHARD_INVENTORY_FACET_CACHE_H

#include "shard/base/buffer.h"
#include "shard/base/hash_index.h"

enum {
    FACET_COLUMNS = 24,
    /* Ids of values. */
    FACET_UNKNOWN = 0,
    FACET_ABSENT = 1,
    FACET_LIST = 2, /* the SKU has several values */
    FACET_FIRST_VALUE = 3,
};

struct facet_column {
    uint64_t field; /* its term; 0: the column is free */
    uint64_t used;  /* when, by the cache's clock */
    uint16_t *ids;  /* by SKU number */
    size_t id_count;
    uint32_t
        *list_starts; /* by the number of a SKU with FACET_LIST: an index into `lists` */
    size_t list_start_count;
    struct buffer
        lists; /* of uint16_t: runs of distinct ids, each ended by FACET_UNKNOWN */
    struct hash_index terms; /* of the values, to their id less FACET_FIRST_VALUE */
    struct slice *texts;     /* likewise; packed as in struct listing_facet */
    size_t text_capacity;
    struct arena arena;
};

/* All zero: empty. */
struct facet_cache {
    struct facet_column columns[FACET_COLUMNS];
    uint64_t clock;
};

void facet_cache_close(struct facet_cache *cache);
/* The field's column, with room for the numbers below `number_end`. It may replace the one used longest ago. */
struct facet_column *facet_cache_column(struct facet_cache *cache, uint64_t field,
                                        uint32_t number_end);
/* Call it before adding one SKU's values. Returns false if the column was full, and has forgotten everything. */
bool facet_column_make_room(struct facet_column *column);
/* Returns the id of a value. */
uint16_t facet_column_add(struct facet_column *column, uint64_t term, struct slice texts);
void facet_cache_forget(struct facet_cache *cache, uint32_t number);
uint64_t facet_cache_bytes(const struct facet_cache *cache);

#endif

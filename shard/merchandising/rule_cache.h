/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which rules a SKU matched when it was last seen. An entry is for one version of the SKU and of
 * the document, so nothing is ever invalidated. One thread at a time.
 */
#ifndef SOUK_SHARD_MERCHANDISING_RULE_CACHE_H
#define SOUK_SHARD_MERCHANDISING_RULE_CACHE_H

#include "shard/merchandising/rules.h"

enum {
    RULE_CACHE_ENTRIES = 8192,
    RULE_CACHE_RULES_MAX = 19, /* a SKU with more matches is tested each time */
};

/* Zeroed: empty. */
struct rule_cache {
    struct rule_cache_entry {
        uint64_t version;
        uint64_t sku_hash;
        uint64_t etag;
        uint16_t count;
        uint16_t rules[RULE_CACHE_RULES_MAX]; /* of those that do not read the stock */
    } entries[RULE_CACHE_ENTRIES];
};

struct rule_match {
    const struct merchandising *document;
    const struct rule_set *set;
    const struct visit *visit;
    uint64_t sku_hash;
    const struct inventory_sku *sku;
};

/* As rules_match. `cache` may be NULL. */
uint32_t rule_cache_match(struct rule_cache *cache, const struct rule_match *match,
                          uint16_t *out_rules);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/rule_cache.h"

#include "shard/merchandising/document.h"

/* `scratch` has room for all rules. */
static const struct rule_cache_entry *
cache_entry(struct rule_cache *cache, const struct rule_match *match, uint16_t *scratch)
{
    struct rule_cache_entry *entry =
        &cache->entries[match->sku_hash % RULE_CACHE_ENTRIES];
    const struct rules *rules = match->document->rules;
    const struct inventory_sku *sku = match->sku;
    if (entry->version != match->document->version ||
        entry->sku_hash != match->sku_hash || entry->etag != sku->etag) {
        uint32_t count =
            rules_match(rules, &rules->without_stock, match->visit, sku, scratch);
        *entry = (struct rule_cache_entry){.version = match->document->version,
                                           .sku_hash = match->sku_hash,
                                           .etag = sku->etag,
                                           .count = (uint16_t)count};
        if (count <= RULE_CACHE_RULES_MAX) {
            memcpy(entry->rules, scratch, count * sizeof *scratch);
        }
    }
    return entry;
}

uint32_t rule_cache_match(struct rule_cache *cache, const struct rule_match *match,
                          uint16_t *out_rules)
{
    const struct rules *rules = match->document->rules;
    const struct rule_cache_entry *entry = cache != NULL && !match->sku->repriced
                                               ? cache_entry(cache, match, out_rules)
                                               : NULL;
    uint32_t count = 0, next = 0;
    if (entry == NULL || entry->count > RULE_CACHE_RULES_MAX) {
        return rules_match(rules, match->set, match->visit, match->sku, out_rules);
    }
    for (uint32_t word = 0; word * 64 < rules->count; word++) {
        uint64_t known = 0;
        for (; next < entry->count && entry->rules[next] / 64 == word; next++) {
            known |= UINT64_C(1) << entry->rules[next] % 64;
        }
        uint64_t left =
            match->set->words[word] & (known | ~rules->without_stock.words[word]);
        for (; left != 0; left &= left - 1) {
            uint32_t rule = word * 64 + (uint32_t)__builtin_ctzll(left);
            if ((known & left & -left) != 0 ||
                condition_match(rules->entries[rule].items, match->visit, match->sku)) {
                out_rules[count++] = (uint16_t)rule;
            }
        }
    }
    return count;
}

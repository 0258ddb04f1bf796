/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/rule_index.h"

#include "shard/base/hash.h"

enum {
    INDEX_TEXTS_MAX = 256, /* of one rule; more than fit in a condition */
};

struct index_entry {
    struct index_entry *next; /* of the bucket */
    uint64_t hash;
    uint32_t rule;
};

struct rule_index {
    struct rule_set unindexed;
    unsigned fields; /* a sum of the enum filter_text_field that have entries */
    struct index_entry **buckets;
    uint64_t bucket_mask;
};

const struct rule_index *rule_index_new(const struct rule *rules, uint32_t count,
                                        struct arena *arena)
{
    struct rule_index *index = arena_zalloc(arena, sizeof *index);
    struct filter_text texts[INDEX_TEXTS_MAX];
    uint64_t tests = 1, buckets = 1;
    for (uint32_t rule = 0; rule < count; rule++) {
        tests += filter_measure(rules[rule].items).tests;
    }
    while (buckets < 4 * tests) {
        buckets *= 2;
    }
    index->buckets = arena_zalloc(arena, buckets * sizeof(struct index_entry *));
    index->bucket_mask = buckets - 1;
    for (uint32_t rule = 0; rule < count; rule++) {
        uint32_t found = filter_required_texts(rules[rule].items, FILTER_TEXT_ANY, texts,
                                               INDEX_TEXTS_MAX);
        if (found == 0) {
            rule_set_add(&index->unindexed, rule);
        }
        for (uint32_t i = 0; i < found; i++) {
            uint64_t hash = hash64(texts[i].text, texts[i].field);
            struct index_entry **bucket = &index->buckets[hash & index->bucket_mask];
            const struct index_entry entry = {*bucket, hash, rule};
            *bucket = arena_copy(arena, &entry, sizeof entry);
            index->fields |= texts[i].field;
        }
    }
    return index;
}

static void index_look_up(const struct rule_index *index, enum filter_text_field field,
                          struct slice text, struct rule_set *rules)
{
    if ((index->fields & field) == 0) {
        return;
    }
    uint64_t hash = hash64(text, field);
    for (const struct index_entry *entry = index->buckets[hash & index->bucket_mask];
         entry != NULL; entry = entry->next) {
        if (entry->hash == hash) {
            rule_set_add(rules, entry->rule);
        }
    }
}

void rule_index_find(const struct rule_index *index, const struct inventory_sku *sku,
                     struct rule_set *out_rules)
{
    *out_rules = index->unindexed;
    index_look_up(index, FILTER_TEXT_SKU_ID, sku->sku_id, out_rules);
    index_look_up(index, FILTER_TEXT_PRODUCT_ID, sku->product_id, out_rules);
    index_look_up(index, FILTER_TEXT_BRAND, sku->brand, out_rules);
    for (uint32_t i = 0; i < sku->category_count; i++) {
        index_look_up(index, FILTER_TEXT_CATEGORY, sku->categories[i], out_rules);
    }
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        index_look_up(index, FILTER_TEXT_ATTRIBUTE, sku->attributes[i].text, out_rules);
    }
}

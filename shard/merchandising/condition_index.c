/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/condition_index.h"

#include "shard/base/hash.h"
#include "shard/inventory/sku_lists.h"

enum {
    INDEX_TEXTS_MAX = 256, /* of one condition; more than fit in it */
};

struct index_text {
    struct index_text *next; /* of the bucket */
    uint64_t hash;
    uint32_t entry;
};

struct condition_index {
    uint64_t unindexed[CONDITION_INDEX_WORDS];
    unsigned fields; /* a sum of the enum filter_text_field that have texts */
    struct index_text **buckets;
    uint64_t bucket_mask;
};

static void entries_add(uint64_t *entries, uint32_t entry)
{
    entries[entry / 64] |= UINT64_C(1) << entry % 64;
}

struct condition_index *condition_index_new(uint64_t tests, struct arena *arena)
{
    struct condition_index *index = arena_zalloc(arena, sizeof *index);
    uint64_t buckets = 1;
    while (buckets <= 4 * tests) {
        buckets *= 2;
    }
    index->buckets = arena_zalloc(arena, buckets * sizeof(struct index_text *));
    index->bucket_mask = buckets - 1;
    return index;
}

void condition_index_add(struct condition_index *index, uint32_t entry,
                         const struct filter *condition, struct arena *arena)
{
    struct filter_text texts[INDEX_TEXTS_MAX];
    uint32_t found =
        filter_required_texts(condition, FILTER_TEXT_ANY, texts, INDEX_TEXTS_MAX);
    if (found == 0) {
        entries_add(index->unindexed, entry);
    }
    for (uint32_t i = 0; i < found; i++) {
        uint64_t hash = hash64(texts[i].text, texts[i].field);
        struct index_text **bucket = &index->buckets[hash & index->bucket_mask];
        const struct index_text text = {*bucket, hash, entry};
        *bucket = arena_copy(arena, &text, sizeof text);
        index->fields |= texts[i].field;
    }
}

static void index_look_up(const struct condition_index *index,
                          enum filter_text_field field, struct slice text,
                          uint64_t *entries)
{
    if ((index->fields & field) == 0) {
        return;
    }
    uint64_t hash = hash64(text, field);
    for (const struct index_text *each = index->buckets[hash & index->bucket_mask];
         each != NULL; each = each->next) {
        if (each->hash == hash) {
            entries_add(entries, each->entry);
        }
    }
}

void condition_index_find(const struct condition_index *index,
                          const struct inventory_sku *sku,
                          uint64_t out_entries[static CONDITION_INDEX_WORDS])
{
    memcpy(out_entries, index->unindexed, sizeof index->unindexed);
    index_look_up(index, FILTER_TEXT_SKU_ID, sku->sku_id, out_entries);
    index_look_up(index, FILTER_TEXT_PRODUCT_ID, sku->product_id, out_entries);
    index_look_up(index, FILTER_TEXT_BRAND, sku->brand, out_entries);
    for (uint32_t n = 0; n <= sku->additional_category_count; n++) {
        const struct inventory_axis path = sku_category(sku, n);
        for (uint32_t i = 0; i < path.value_count; i++) {
            index_look_up(index, FILTER_TEXT_CATEGORY, path.values[i], out_entries);
        }
    }
    for (uint32_t n = 0; n < sku->attribute_list_count; n++) {
        for (uint32_t i = 0; i < sku->attribute_lists[n].value_count; i++) {
            index_look_up(index, FILTER_TEXT_ATTRIBUTE, sku->attribute_lists[n].values[i],
                          out_entries);
        }
    }
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        index_look_up(index, FILTER_TEXT_ATTRIBUTE, sku->attributes[i].text, out_entries);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/facets.h"

#include <stdlib.h>

enum {
    FACET_VALUE_WORK = 4,
    FACET_PRODUCTS_PER_WORK = 4,
};

/* One shard's matches with a value. */
struct facet_part {
    const struct facet_part *next;
    const struct listing_value *value;
    uint32_t page;
};

struct facet_sums {
    const struct listing_replies *replies;
    struct arena *arena; /* has no limit */
    uint64_t hash_seed;
    uint32_t **
        numbers; /* by page and its index of a product: the product's number over all pages */
    uint32_t *last_value; /* by that number: the last of `values` that counted it */
    uint32_t values;
};

static enum status facets_total(struct facet_sums *sums, uint32_t *out_total)
{
    const struct listing_replies *replies = sums->replies;
    struct hash_index products = {0};
    sums->numbers = arena_alloc(sums->arena, replies->count * sizeof(void *));
    for (uint32_t p = 0; p < replies->count; p++) {
        const struct listing_page *page = &replies->pages[p];
        uint32_t *numbers = sums->numbers[p] =
            arena_alloc(sums->arena, page->product_count * sizeof *numbers);
        TRY(hash_index_reserve(&products, page->product_count, sums->arena));
        for (uint32_t i = 0; i < page->product_count; i++) {
            numbers[i] = hash_index_number(&products, page->products[i]);
        }
        *out_total += page->singles;
    }
    *out_total += products.count;
    sums->last_value =
        arena_zalloc(sums->arena, (products.count + 1) * sizeof *sums->last_value);
    return STATUS_OK;
}

static uint32_t facet_parts_count(struct facet_sums *sums, const struct facet_part *part)
{
    uint32_t count = 0;
    for (const uint32_t stamp = ++sums->values; part != NULL; part = part->next) {
        const struct listing_value *value = part->value;
        const uint32_t *numbers = sums->numbers[part->page],
                       end = sums->replies->pages[part->page].product_count;
        count += value->singles;
        for (uint32_t i = 0; i < value->product_count && value->products[i] < end; i++) {
            uint32_t *last = &sums->last_value[numbers[value->products[i]]];
            count += *last != stamp;
            *last = stamp;
        }
    }
    return count;
}

static int facet_value_compare(const void *left, const void *right)
{
    const struct facet_value *a = left, *b = right;
    return a->count != b->count ? (a->count < b->count) - (a->count > b->count)
                                : slice_compare(a->text, b->text);
}

static size_t facet_text_count(const struct listing_replies *replies, uint32_t facet)
{
    size_t count = 0;
    for (uint32_t p = 0; p < replies->count; p++) {
        for (uint32_t i = 0; i < replies->pages[p].value_count; i++) {
            const struct listing_value *value = &replies->pages[p].values[i];
            count += value->facet == facet ? value->text_count : 0;
        }
    }
    return count;
}

static enum status facet_merge(struct facet_sums *sums, uint32_t facet,
                               struct facet_values *out)
{
    const size_t most = facet_text_count(sums->replies, facet) + 1;
    struct facet_part *part = arena_alloc(sums->arena, most * sizeof *part);
    const struct facet_part **firsts = arena_zalloc(sums->arena, most * sizeof(void *));
    struct hash_index texts = {0};
    out->values = arena_alloc(sums->arena, most * sizeof *out->values);
    TRY(hash_index_reserve(&texts, most, sums->arena));
    for (uint32_t p = 0; p < sums->replies->count; p++) {
        for (uint32_t i = 0; i < sums->replies->pages[p].value_count; i++) {
            const struct listing_value *value = &sums->replies->pages[p].values[i];
            for (uint32_t t = 0; value->facet == facet && t < value->text_count; t++) {
                uint32_t at =
                    hash_index_number(&texts, hash64(value->texts[t], sums->hash_seed));
                out->values[at].text = value->texts[t];
                *part = (struct facet_part){firsts[at], value, p};
                firsts[at] = part++;
            }
        }
    }
    for (uint32_t i = 0; i < texts.count; i++) {
        out->values[i].count = facet_parts_count(sums, firsts[i]);
    }
    qsort(out->values, texts.count, sizeof *out->values, facet_value_compare);
    out->count = stage_min(texts.count, FACET_VALUES_MAX);
    return STATUS_OK;
}

static enum status facets_start(void *stage, struct stage_env *env)
{
    struct stage_facets *self = stage;
    if (self->listing->passes == 0 || self->counted) {
        return STATUS_OK;
    }
    struct facet_sums sums = {.replies = &self->listing->replies,
                              .arena = arena_child(env->arena, 0),
                              .hash_seed = env->plan->map->hash_seed};
    self->counted = true;
    TRY(facets_total(&sums, &self->total));
    for (uint32_t i = 0; i < env->plan->listing.facet_count; i++) {
        TRY(facet_merge(&sums, i, &self->of_field[i]));
    }
    return STATUS_OK;
}

static bool facets_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_facets *self = stage;
    uint64_t work = 0;
    for (uint32_t p = 0; !self->counted && p < self->listing->replies.count; p++) {
        const struct listing_page *page = &self->listing->replies.pages[p];
        work += (uint64_t)page->value_count * FACET_VALUE_WORK + page->product_count +
                (uint64_t)page->product_count * env->plan->listing.facet_count /
                    FACET_PRODUCTS_PER_WORK;
    }
    return work > FILTER_SLICE_WORK;
}

const struct stage_ops stage_facets_ops = {.start = facets_start,
                                           .costly = facets_costly};

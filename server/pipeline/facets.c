/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/facets.h"

#include <stdlib.h>

#include "shard/base/buffer.h"

enum {
    FACET_VALUE_WORK = 4,
    FACET_PRODUCTS_PER_WORK = 4,
};

/* One shard's matches with a value. */
struct facet_part {
    const struct facet_part *next;
    const struct listing_value *value;
    const uint32_t *products;
    uint32_t page;
};

struct facet_sums {
    const struct listing_replies *replies;
    struct arena *arena; /* has no limit */
    uint64_t hash_seed;
    const struct filter *filter;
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
        for (uint32_t i = 0; i < page->product_count; i++) {
            if (2 * products.count == products.capacity) {
                TRY(hash_index_reserve(&products, page->product_count, sums->arena));
            }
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
        for (uint32_t i = 0; i < value->product_count && part->products[i] < end; i++) {
            uint32_t *last = &sums->last_value[numbers[part->products[i]]];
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

/* The values of one facet, with the parts of each. */
struct facet_union {
    bool next_level;
    struct hash_index index;
    struct facet_text {
        struct slice text;
        const struct facet_part *parts;
    } * texts;
    uint32_t capacity;
};

/* The path down to the category below the filter's; empty if there is none. */
static struct slice facet_next_level(const struct facet_sums *sums,
                                     const struct slice *names, uint32_t count,
                                     bool prefix)
{
    const uint32_t depth = listing_category_depth(sums->filter, names, count);
    struct buffer path = {0};
    /* Of a SKU's several categories, those beside the filter's are no part of this page. */
    if (prefix &&
        (count != depth + 1 || (depth == 0 && listing_selects_category(sums->filter)))) {
        return (struct slice){0};
    }
    for (uint32_t i = 0; depth < count && i <= depth; i++) {
        buffer_append_slice(&path, slice_from_string(i > 0 ? " > " : ""));
        buffer_append_slice(&path, names[i]);
    }
    const struct slice text = arena_slice(sums->arena, buffer_slice(&path));
    buffer_close(&path);
    return text;
}

static enum status facet_union_add(struct facet_union *all, const struct facet_sums *sums,
                                   struct facet_part part, struct slice packed)
{
    struct slice texts[INVENTORY_CATEGORY_DEPTH_MAX];
    uint32_t count = 0;
    size_t at = 0;
    for (; count < INVENTORY_CATEGORY_DEPTH_MAX && at < packed.size &&
           at + packed.data[at] + 2 <= packed.size;
         at += packed.data[at] + 2U) {
        texts[count++] = slice_of(packed.data + at + 1, packed.data[at] + 1U);
    }
    if (all->next_level && count > 0) {
        texts[0] = facet_next_level(sums, texts, count,
                                    at + 1 == packed.size &&
                                        packed.data[at] == LISTING_PREFIX_MARK);
        count = texts[0].size > 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t known = all->index.count;
        TRY(hash_index_reserve(&all->index, 1, sums->arena));
        all->texts = stage_grow(sums->arena, all->texts, known, &all->capacity,
                                sizeof *all->texts);
        uint32_t place =
            hash_index_number(&all->index, hash64(texts[i], sums->hash_seed));
        part.next = place < known ? all->texts[place].parts : NULL;
        all->texts[place] =
            (struct facet_text){texts[i], arena_copy(sums->arena, &part, sizeof part)};
    }
    return STATUS_OK;
}

static enum status facet_merge(struct facet_sums *sums, uint32_t facet,
                               const struct listing_field *field,
                               struct facet_values *out)
{
    struct facet_union all = {.next_level = field->next_level};
    for (uint32_t p = 0; p < sums->replies->count; p++) {
        const struct listing_page *page = &sums->replies->pages[p];
        for (uint32_t i = 0; field->field == SKU_TERM_PRICE && i < page->prices.count;
             i++) {
            (void)price_ranges_add(&out->prices, &page->prices.ranges[i].min,
                                   sums->arena);
            (void)price_ranges_add(&out->prices, &page->prices.ranges[i].max,
                                   sums->arena);
        }
        for (uint32_t i = 0, products = 0, bytes = 0;
             facet < page->facet_count && i < page->facets[facet].value_count; i++) {
            const struct listing_facet *own = &page->facets[facet];
            const struct facet_part part = {
                .value = &own->values[i],
                .products = own->product_count > 0 ? own->products + products : NULL,
                .page = p};
            if (part.value->text_bytes > 0) {
                TRY(facet_union_add(
                    &all, sums, part,
                    slice_of(own->texts.data + bytes, part.value->text_bytes)));
            }
            products += part.value->product_count;
            bytes += part.value->text_bytes;
        }
    }
    out->values = arena_alloc(sums->arena, (all.index.count + 1) * sizeof *out->values);
    for (uint32_t i = 0; i < all.index.count; i++) {
        out->values[i] = (struct facet_value){
            all.texts[i].text, facet_parts_count(sums, all.texts[i].parts)};
    }
    qsort(out->values, all.index.count, sizeof *out->values, facet_value_compare);
    out->count = stage_min(all.index.count, FACET_VALUES_MAX);
    return STATUS_OK;
}

static enum status facets_start(void *stage, struct stage_env *env)
{
    struct stage_facets *self = stage;
    if (self->listing->passes == 0 || self->counted) {
        return STATUS_OK;
    }
    struct facet_sums sums = {.replies = self->recounts->whole.pages != NULL
                                             ? &self->recounts->whole
                                             : &self->listing->replies,
                              .filter = env->plan->listing.filter,
                              .arena = arena_child(env->arena, 0),
                              .hash_seed = env->plan->map->hash_seed};
    self->counted = true;
    TRY(facets_total(&sums, &self->total));
    for (uint32_t i = 0; i < env->plan->listing.facet_count; i++) {
        struct facet_sums own = sums;
        uint32_t total = 0;
        own.replies = &self->recounts->relaxed[i];
        const bool relaxed = own.replies->pages != NULL;
        TRY(relaxed ? facets_total(&own, &total) : STATUS_OK);
        TRY(facet_merge(relaxed ? &own : &sums, relaxed ? 0 : i,
                        &env->plan->listing.facets[i], &self->of_field[i]));
    }
    return STATUS_OK;
}

static uint64_t facets_work(const struct listing_replies *replies)
{
    uint64_t work = 0;
    for (uint32_t p = 0; p < replies->count; p++) {
        const struct listing_page *page = &replies->pages[p];
        work += page->product_count;
        for (uint32_t i = 0; i < page->facet_count; i++) {
            work += page->facets[i].value_count * FACET_VALUE_WORK +
                    page->facets[i].product_count / FACET_PRODUCTS_PER_WORK;
        }
    }
    return work;
}

static bool facets_costly(const void *stage, const struct stage_env *env)
{
    const struct stage_facets *self = stage;
    uint64_t work = facets_work(&self->listing->replies);
    for (uint32_t i = 0; i < env->plan->listing.facet_count; i++) {
        work += facets_work(&self->recounts->relaxed[i]);
    }
    return !self->counted && work > FILTER_SLICE_WORK;
}

const struct stage_ops stage_facets_ops = {.start = facets_start,
                                           .costly = facets_costly};

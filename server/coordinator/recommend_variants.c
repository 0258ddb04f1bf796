/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups of SKUs in an answer: the variants of a product, and the groups of a diversity limit.
 * Each group is named by its term (shard/inventory/sku_term.h), so that the SKU shards can
 * omit the groups that the answer has no more room for.
 */
#include "server/coordinator/recommend_flow_private.h"
#include "shard/inventory/sku_term.h"

uint64_t recommend_product_of(const struct recommend_flow *flow,
                              const struct inventory_sku *sku)
{
    return recommend_pushes_down(flow) && sku->product_id.size > 0
               ? sku_term_of(flow->plan.map->hash_seed, sku, SKU_TERM_PRODUCT,
                             (struct slice){0})
               : 0;
}

uint64_t recommend_group_of(const struct recommend_flow *flow,
                            const struct inventory_sku *sku)
{
    static const enum sku_term_field fields[] = {
        [RECOMMEND_DIVERSITY_ATTRIBUTE] = SKU_TERM_ATTRIBUTE,
        [RECOMMEND_DIVERSITY_OPTION] = SKU_TERM_OPTION,
        [RECOMMEND_DIVERSITY_BRAND] = SKU_TERM_BRAND,
        [RECOMMEND_DIVERSITY_CATEGORY] = SKU_TERM_CATEGORY_PATH,
        [RECOMMEND_DIVERSITY_PRODUCT] = SKU_TERM_PRODUCT,
    };
    const struct recommend_plan *plan = &flow->plan;
    enum sku_term_field field = fields[plan->diversity];
    bool named = field == SKU_TERM_ATTRIBUTE || field == SKU_TERM_OPTION;
    return plan->diversity_group_items_max > 0
               ? sku_term_of(plan->map->hash_seed, sku, field,
                             named ? plan->diversity_attribute : (struct slice){0})
               : 0;
}

/* Among the first `count` items shown. */
static uint32_t group_size(const struct recommend_flow *flow, uint64_t group,
                           uint32_t count)
{
    uint32_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        size += flow->shown[i].group == group;
    }
    return size;
}

bool recommend_group_full(const struct recommend_flow *flow, uint64_t group)
{
    return group != 0 && group_size(flow, group, flow->shown_count) >=
                             flow->plan.diversity_group_items_max;
}

bool recommend_product_shown(const struct recommend_flow *flow, uint64_t product)
{
    for (uint32_t i = 0;
         product != 0 && !flow->plan.separate_variants && i < flow->shown_count; i++) {
        if (flow->shown[i].product == product) {
            return true;
        }
    }
    return false;
}

/* --- Excluded products --------------------------------------------------------------- */

bool recommend_product_excluded(const struct recommend_flow *flow, uint64_t product)
{
    return product != 0 && recommend_hashes_has(flow->variants.excluded,
                                                flow->variants.excluded_count, product);
}

/* Catalogues without products never pay for the lookup. */
static bool products_needed(const struct recommend_flow *flow)
{
    if (flow->variants.products != NULL || flow->excluded_count == 0) {
        return false;
    }
    /* What pins name is among the names. */
    for (uint32_t i = flow->rules.has_pins ? 0 : flow->candidate_judge;
         i < flow->candidate_next; i++) {
        const struct inventory_availability *stock = flow->candidates[i].stock;
        if (stock != NULL && stock->sku != NULL &&
            recommend_product_of(flow, stock->sku) != 0) {
            return true;
        }
    }
    return false;
}

static bool product_follows(const struct recommend_flow *flow, uint64_t sku_hash)
{
    for (uint32_t i = 0; flow->plan.separate_variants && i < flow->dismissed_count; i++) {
        if (flow->dismissed[i] == sku_hash) {
            return true;
        }
    }
    return !flow->plan.separate_variants;
}

/* Seeds and clicks were read for their names already. */
static const struct inventory_availability *name_stock(const struct recommend_flow *flow,
                                                       uint64_t sku_hash)
{
    for (uint32_t i = 0; i < flow->name_count; i++) {
        if (flow->candidates[i].sku_hash == sku_hash) {
            return flow->candidates[i].stock;
        }
    }
    return NULL;
}

void recommend_products_close(struct recommend_flow *flow)
{
    struct recommend_variants *variants = &flow->variants;
    variants->excluded_count = 0;
    for (uint32_t i = 0; i < flow->excluded_count; i++) {
        if (variants->products[i] != 0) {
            variants->excluded[variants->excluded_count++] = variants->products[i];
        }
    }
    recommend_hashes_sort(variants->excluded, variants->excluded_count);
    variants->changes++;
}

bool recommend_products_enter(struct recommend_flow *flow)
{
    struct recommend_variants *variants = &flow->variants;
    if (!products_needed(flow)) {
        return false;
    }
    variants->products =
        arena_zalloc(flow->arena, flow->excluded_count * sizeof(uint64_t));
    variants->excluded =
        arena_alloc(flow->arena, flow->excluded_count * sizeof(uint64_t));
    if (variants->products == NULL || variants->excluded == NULL ||
        !recommend_lookup_reserve(flow, flow->excluded_count)) {
        recommend_fail(flow, STATUS_TOO_LARGE);
        return true;
    }
    for (uint32_t i = 0; i < flow->excluded_count; i++) {
        const struct inventory_availability *stock = name_stock(flow, flow->excluded[i]);
        if (!product_follows(flow, flow->excluded[i])) {
            continue;
        }
        if (stock == NULL && flow->lookup.count < ELIGIBILITY_LOOKUP_MAX) {
            recommend_lookup_add(flow, flow->excluded[i], &variants->products[i]);
        } else if (stock != NULL && stock->sku != NULL) {
            variants->products[i] = recommend_product_of(flow, stock->sku);
        }
    }
    recommend_products_close(flow);
    if (flow->lookup.count == 0) {
        return false;
    }
    recommend_move(flow, RECOMMEND_LOOKUP);
    recommend_lookup_ask(flow);
    return true;
}

void recommend_products_release(struct recommend_flow *flow, const uint64_t *sku_hashes,
                                uint32_t count)
{
    if (flow->variants.products == NULL) {
        return;
    }
    for (uint32_t i = 0; i < flow->excluded_count; i++) {
        for (uint32_t n = 0; n < count; n++) {
            if (flow->excluded[i] == sku_hashes[n]) {
                flow->variants.products[i] = 0;
            }
        }
    }
    recommend_products_close(flow);
}

/* --- Groups without room ------------------------------------------------------------- */

/* Whether the variants that were put aside could complete the answer. Once they can, they
 * always can: a further item takes the place of at most one of them. */
static bool variants_suffice(struct recommend_flow *flow)
{
    uint32_t shown_count = flow->shown_count;
    recommend_candidates_fill(flow);
    bool suffice = flow->shown_count == flow->plan.count;
    flow->shown_count = shown_count;
    return suffice;
}

static void closed_add(uint64_t *terms, uint32_t *count, uint64_t term)
{
    if (term != 0 && *count < ELIGIBILITY_TERMS_MAX) {
        terms[(*count)++] = term;
    }
}

bool recommend_closed_terms_update(struct recommend_flow *flow)
{
    struct recommend_variants *variants = &flow->variants;
    uint32_t count = 0;
    if (variants->closed_changes == variants->changes) {
        return true;
    }
    uint64_t *terms = arena_alloc(
        flow->arena,
        (2 * (size_t)flow->shown_count + variants->excluded_count + 1) * sizeof *terms);
    if (terms == NULL) {
        return false;
    }
    bool products = variants->deferred_count > 0 && variants_suffice(flow);
    for (uint32_t i = 0; i < flow->shown_count; i++) {
        const struct recommend_shown *shown = &flow->shown[i];
        closed_add(terms, &count, products ? shown->product : 0);
        if (group_size(flow, shown->group, i + 1) ==
            flow->plan.diversity_group_items_max) {
            closed_add(terms, &count, shown->group);
        }
    }
    for (uint32_t i = 0; i < variants->excluded_count; i++) {
        if (i == 0 || variants->excluded[i] != variants->excluded[i - 1]) {
            closed_add(terms, &count, variants->excluded[i]);
        }
    }
    variants->closed = terms;
    variants->closed_count = count;
    variants->closed_changes = variants->changes;
    return true;
}

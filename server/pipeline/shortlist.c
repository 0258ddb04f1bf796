/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/shortlist.h"

#include <string.h>

#include "shard/inventory/sku_term.h"

static uint64_t group_term(const struct recommend_plan *plan,
                           const struct inventory_sku *sku)
{
    if (plan->diversity_group_items_max == 0 || sku == NULL) {
        return 0;
    }
    const struct listing_field by =
        plan_group_field(plan->diversity, plan->diversity_attribute);
    return sku_term_of(plan->map->hash_seed, sku, by.field, by.name);
}

enum status shortlist_init(struct shortlist *list, const struct shortlist *from,
                           const struct stage_env *env)
{
    uint32_t capacity =
        env->plan->given_count > 0 ? env->plan->given_count : env->plan->count;
    TRY(STAGE_NEW(env, list->items, capacity));
    list->count = from->count;
    if (from->count > 0) {
        memcpy(list->items, from->items, from->count * sizeof *list->items);
    }
    return STATUS_OK;
}

void shortlist_add(struct shortlist *list, const struct recommend_plan *plan,
                   const struct checked_item *item)
{
    const struct stock_item *read = item->read;
    list->items[list->count++] =
        (struct recommend_shown){.item = read->candidate.item,
                                 .score = read->candidate.item->score,
                                 .verdict = item->verdict,
                                 .favours = item->favours,
                                 .fallback = read->candidate.fallback,
                                 .sellable = read->sellable,
                                 .stock = read->stock,
                                 .reply = read->reply,
                                 .shard = read->shard,
                                 .product = products_term(plan, read->sku),
                                 .group = group_term(plan, read->sku)};
}

bool shortlist_has(const struct shortlist *list, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->items[i].item->sku_hash == sku_hash) {
            return true;
        }
    }
    return false;
}

uint32_t shortlist_group_size(const struct shortlist *list, uint64_t group,
                              uint32_t count)
{
    uint32_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        size += list->items[i].group == group;
    }
    return size;
}

bool shortlist_group_full(const struct shortlist *list, const struct recommend_plan *plan,
                          const struct inventory_sku *sku)
{
    uint64_t group = group_term(plan, sku);
    return group != 0 && shortlist_group_size(list, group, list->count) >=
                             plan->diversity_group_items_max;
}

/* The products stage excludes these too, unless its lookup fails. */
static bool page_shows(const struct recommend_plan *plan, uint64_t product)
{
    return plan->page != NULL && !plan->separate_variants &&
           hash_list_has(
               (struct hash_list){plan->page->products, plan->page->shown_count},
               product);
}

enum drop_cause shortlist_check(const struct shortlist *list,
                                const struct recommend_plan *plan,
                                const struct stage_products *products,
                                const struct checked_item *item)
{
    if (item->cause != DROP_NONE) {
        return item->cause;
    }
    uint64_t product = products_term(plan, item->read->sku);
    if (product != 0 && (products_excludes(products, plan, item->read->sku) ||
                         page_shows(plan, product))) {
        return DROP_EXCLUDED;
    }
    if (shortlist_group_full(list, plan, item->read->sku)) {
        return DROP_NOT_DIVERSE;
    }
    for (uint32_t i = 0; product != 0 && !plan->separate_variants && i < list->count;
         i++) {
        if (list->items[i].product == product) {
            return DROP_VARIANT;
        }
    }
    return DROP_NONE;
}

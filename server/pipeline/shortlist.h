/* SPDX-License-Identifier: Apache-2.0 */
/* A list of items to show, with the limits per product and per diversity group. */
#ifndef SOUK_SERVER_PIPELINE_SHORTLIST_H
#define SOUK_SERVER_PIPELINE_SHORTLIST_H

#include "server/pipeline/products.h"
#include "server/pipeline/verdicts.h"

struct recommend_shown {
    /* Score 0 and no reason: a given item that no source ranked. */
    const struct recommend_ranked_item *item;
    double score; /* the item's, unless rules have reordered the answer */
    struct recommend_verdict verdict;
    uint32_t favours; /* bit i: preference i is a reason to show it */
    bool fallback;    /* from a later tier, or from the catalogue */
    bool sellable;    /* false only for given items */
    uint32_t
        left_out; /* bit i: reason i counts people whose older actions are not kept */
    /* NULL only for given items whose owner did not reply. */
    const struct inventory_availability *stock;
    const struct recommend_reply *reply; /* that its stock came from */
    unsigned shard;
    uint64_t product; /* terms of its product and its diversity group; 0: it has none */
    uint64_t group;
};

struct shortlist {
    struct recommend_shown *items;
    uint32_t count;
};

/* Makes a list with room for a whole answer, which starts with the items of `from`. */
MUST_USE enum status shortlist_init(struct shortlist *list, const struct shortlist *from,
                                    const struct stage_env *env);
void shortlist_add(struct shortlist *list, const struct recommend_plan *plan,
                   const struct checked_item *item);
bool shortlist_has(const struct shortlist *list, uint64_t sku_hash);
/* Why the item cannot be added. */
enum drop_cause shortlist_check(const struct shortlist *list,
                                const struct recommend_plan *plan,
                                const struct stage_products *products,
                                const struct checked_item *item);
bool shortlist_group_full(const struct shortlist *list, const struct recommend_plan *plan,
                          const struct inventory_sku *sku);
/* Among the first `count` items. */
uint32_t shortlist_group_size(const struct shortlist *list, uint64_t group,
                              uint32_t count);

#endif

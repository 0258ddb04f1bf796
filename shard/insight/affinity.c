/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/affinity.h"

#include <math.h>
#include <stdlib.h>

#include "shard/recommend/product_map.h"

#define RELATED_SHARE                                                                    \
    0.1 /* of a purchase or an interest, for a related SKU of weight 1 */
#define PRIOR_DAYS      2.0
#define ORDERS_AT_LEAST 0.25 /* even a lapsed customer may be won back */

/* The parts of a score by reason, each with the SKU that added most. */
struct parts {
    double sums[AFFINITY_REASONS];
    double most[AFFINITY_REASONS];
    struct slice sku_ids[AFFINITY_REASONS];
};

static int related_compare(const void *left, const void *right)
{
    const struct affinity_related *a = left, *b = right;
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

static uint64_t product_of(const struct affinity_target *target, uint64_t sku_hash)
{
    return target->products != NULL ? product_map_key(target->products, sku_hash)
                                    : sku_hash;
}

void affinity_prepare(struct affinity_target *target)
{
    struct affinity_related *all = target->related;
    uint32_t kept = 0;
    target->product = product_of(target, target->sku_hash);
    for (uint32_t i = 0; i < target->related_count; i++) {
        all[i].sku_hash = product_of(target, all[i].sku_hash);
    }
    qsort(all, target->related_count, sizeof *all, related_compare);
    for (uint32_t i = 0; i < target->related_count; i++) {
        if (kept > 0 && all[kept - 1].sku_hash == all[i].sku_hash) {
            all[kept - 1].weight = fmax(all[kept - 1].weight, all[i].weight);
        } else {
            all[kept++] = all[i];
        }
    }
    target->related_count = kept;
}

/* One sign of interest, which has these reasons for the SKU itself and for a related one. */
struct sign {
    enum affinity_reason own;
    enum affinity_reason related;
    double own_value;
    double related_value;
};

static void parts_add(struct parts *parts, const struct affinity_target *target,
                      struct slice sku_id, struct sign sign)
{
    const uint64_t sku_hash = hash64(sku_id, target->hash_seed);
    const struct affinity_related key = {product_of(target, sku_hash), 1};
    const bool sibling = key.sku_hash == target->product;
    /* A page opens with any variant, but a cart or a purchase has the shopper's own. */
    if (sku_hash == target->sku_hash || (sibling && sign.own == AFFINITY_VIEWED)) {
        parts->sums[sign.own] += sign.own_value;
        return;
    }
    const struct affinity_related *found =
        sibling ? &key
                : bsearch(&key, target->related, target->related_count, sizeof key,
                          related_compare);
    double value = found != NULL ? RELATED_SHARE * found->weight * sign.related_value : 0;
    parts->sums[sign.related] += value;
    if (value > parts->most[sign.related]) {
        parts->most[sign.related] = value;
        parts->sku_ids[sign.related] = sku_id;
    }
}

struct affinity affinity_score(const struct affinity_target *target,
                               const struct facts *facts)
{
    static const struct sign interests[FACTS_LISTS] = {
        [INTEREST_VIEWED] = {AFFINITY_VIEWED, AFFINITY_INTERESTED_IN_RELATED, 0.3, 0.3},
        [INTEREST_WISHLIST] = {AFFINITY_ON_WISHLIST, AFFINITY_INTERESTED_IN_RELATED, 1,
                               0.5},
        [INTEREST_CART] = {AFFINITY_IN_CART, AFFINITY_INTERESTED_IN_RELATED, 2, 0.5}};
    double per_purchase = (ORDERS_AT_LEAST + facts->expected_purchase_days) /
                          (facts->activity.purchase_days + PRIOR_DAYS);
    struct parts parts = {0};
    struct affinity out = {0};
    for (uint32_t i = 0; i < facts->sku_count; i++) {
        double purchases = facts->skus[i].purchases;
        parts_add(&parts, target, facts->skus[i].name,
                  (struct sign){AFFINITY_BOUGHT_BEFORE, AFFINITY_BOUGHT_RELATED,
                                per_purchase * purchases,
                                per_purchase * sqrt(purchases)});
    }
    for (unsigned list = 0; list < FACTS_LISTS; list++) {
        for (uint32_t i = 0; i < facts->lists[list].count; i++) {
            parts_add(&parts, target, facts->lists[list].sku_ids[i], interests[list]);
        }
    }
    for (enum affinity_reason reason = AFFINITY_IN_CART; reason < AFFINITY_REASONS;
         reason++) {
        out.score += parts.sums[reason];
        out.reason = parts.sums[reason] > parts.sums[out.reason] ? reason : out.reason;
    }
    out.related_sku_id = parts.sku_ids[out.reason];
    out.bought = parts.sums[AFFINITY_BOUGHT_BEFORE] > 0;
    return out;
}

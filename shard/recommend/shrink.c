/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/shrink.h"

#include "shard/recommend/blend.h"

enum {
    /* So many customers with both items weigh as much as popularity. */
    PRIOR_CUSTOMERS = 16,
    AGREEMENT_GAIN = 8, /* of evidence, if all of the seed's customers agree */
    /* Popularity is weak evidence too, in a shop that has just opened. */
    TRUSTED_SESSIONS = 100,
};

/* A popular item that would add less stays out, and leaves the room to the next tier. */
static const double weight_least = 0.1;

double shrink_weight(uint64_t both, int64_t seed, uint64_t sessions)
{
    double count = both > 0 ? (double)both : 1;
    double agreement = (count - 1) / ((double)seed > count ? (double)seed : count);
    double squared = (double)sessions * (double)sessions;
    double trust = squared / (squared + TRUSTED_SESSIONS * TRUSTED_SESSIONS);
    double root = trust * PRIOR_CUSTOMERS / (count * (1 + AGREEMENT_GAIN * agreement));
    return root * root;
}

static double list_weight(const struct recommend_ranked *list,
                          const struct degree_table *customers, uint64_t sessions)
{
    const struct recommend_reason *best = &list->items[0].reasons[0];
    return shrink_weight(best->evidence_count,
                         degree_table_items(customers, best->related_sku_hash), sessions);
}

bool shrink_is_due(const struct recommend_ranked *list,
                   const struct degree_table *customers)
{
    return list->item_count > 0 &&
           list_weight(list, customers, UINT32_MAX) >= weight_least;
}

enum status shrink_towards(const struct recommend_ranked *popular,
                           const struct degree_table *customers,
                           const struct recommend_rank_options *options,
                           struct arena *arena, struct recommend_ranked *list)
{
    if (list->item_count == 0 || popular->item_count == 0) {
        return STATUS_OK;
    }
    const struct recommend_ranked own = *list;
    struct recommend_ranked head = {.items = popular->items};
    double weight =
        list_weight(list, customers, popular->items[0].reasons[0].evidence_count);
    while (head.item_count < popular->item_count &&
           weight * head.items[head.item_count].score >=
               weight_least * head.items[0].score) {
        head.item_count++;
    }
    const struct blend_list lists[] = {{&own, 1, 0}, {&head, weight, 0}};
    if (head.item_count == 0) {
        return STATUS_OK;
    }
    TRY(recommend_blend(lists, 2, options, arena, list));
    for (uint32_t i = 0; i < list->item_count; i++) {
        list->items[i].score = list->items[i].score * BLEND_TIERS -
                               (BLEND_TIERS - 1); /* without the tier's part */
    }
    return STATUS_OK;
}

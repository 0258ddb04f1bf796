/* SPDX-License-Identifier: Apache-2.0 */
/* The actor's impressions, which CONTEXT reads if the document has frequency caps. */
#include "server/coordinator/recommend_flow_private.h"
#include "shard/customer/impressions.h"
#include "shard/merchandising/document.h"

int64_t recommend_caps_window_ms(const struct recommend_flow *flow)
{
    const struct merchandising *document = flow->plan.merchandising;
    const struct rules *rules = document != NULL ? document->rules : NULL;
    return rules != NULL ? rules->cap_window_ms : 0;
}

bool recommend_impressions_add(struct recommend_flow *flow,
                               const struct customer_impression *more, uint32_t count)
{
    const struct customer_impression *own = flow->rules.impressions;
    uint32_t own_count = flow->rules.impression_count;
    if (count == 0) {
        return true;
    }
    struct customer_impression *all =
        arena_alloc(flow->arena, (own_count + count) * sizeof *all);
    if (all == NULL) {
        return false;
    }
    for (uint32_t i = 0, j = 0; i < own_count || j < count;) {
        uint32_t at = i + j;
        bool from_own =
            j == count || (i < own_count && own[i].sku_hash < more[j].sku_hash);
        all[at] = from_own ? own[i++] : more[j++];
    }
    flow->rules.impressions = all;
    flow->rules.impression_count += count;
    return true;
}

uint32_t recommend_impressions(const struct recommend_flow *flow, uint64_t sku_hash,
                               int64_t after_ms)
{
    const struct customer_impression *all = flow->rules.impressions;
    uint32_t low = 0, high = flow->rules.impression_count, count = 0;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (all[middle].sku_hash < sku_hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < flow->rules.impression_count && all[low].sku_hash == sku_hash; low++) {
        count += all[low].at_ms > after_ms;
    }
    return count;
}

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

/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/tier.h"

enum {
    BLEND_LIST_BASE = 100,
};

uint32_t tier_count(const struct placement *placement)
{
    return placement->sources[placement->source_count - 1].tier + 1;
}

uint32_t tier_sources(const struct placement *placement, uint32_t first, uint32_t end)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        const struct placement_source *source = &placement->sources[i];
        set |= (uint32_t)(source->tier >= first && source->tier < end) << source->source;
    }
    return set;
}

bool tier_has_ahead(const struct tier *tier, const struct placement *placement,
                    enum recommend_source source)
{
    return (tier_sources(placement, tier->first, UINT32_MAX) >> source & 1) != 0;
}

uint32_t tier_list_length(const struct tier *tier, const struct recommend_plan *plan,
                          uint32_t base)
{
    bool blended = (tier->sources & (tier->sources - 1)) != 0;
    uint32_t length = blended ? BLEND_LIST_BASE + 4 * plan_page_size(plan)
                              : base + 2 * plan_page_size(plan);
    if (tier->depth == TIER_LONG) {
        return RECOMMEND_COUNT_MAX;
    }
    for (uint32_t i = 0; i < tier->within_rounds && length < RECOMMEND_COUNT_MAX; i++) {
        length *= 4;
    }
    if (tier->within != NULL && length > tier->within->count) {
        length = tier->within->count + 1; /* a list that is not full was not cut */
    }
    return length < RECOMMEND_COUNT_MAX ? length : RECOMMEND_COUNT_MAX;
}

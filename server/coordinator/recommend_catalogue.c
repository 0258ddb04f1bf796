/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The CATALOGUE stage: when all sources fall short, eligible SKUs in the order of their
 * hashes, one shard after the other. At feature level 1 the shards list SKUs instead, and
 * only so many are looked at.
 */
#include "server/coordinator/recommend_flow_private.h"

void recommend_catalogue_skip(struct recommend_flow *flow)
{
    struct recommend_catalogue *catalogue = &flow->catalogue;
    catalogue->shard++;
    catalogue->token = slice_of(NULL, 0);
    catalogue->from = 0;
    catalogue->scans = false;
}

static bool catalogue_budget_left(struct recommend_flow *flow)
{
    struct recommend_catalogue *catalogue = &flow->catalogue;
    if (flow->state != RECOMMEND_CATALOGUE || !recommend_pushes_down(flow)) {
        flow->eligible.end_us = recommend_part_left(flow, RECOMMEND_FLOW_RANK_PERCENT);
    }
    if (recommend_pushes_down(flow)) {
        return !recommend_slices_spent(flow);
    }
    if (!catalogue->used) {
        catalogue->most = flow->shown_count > 0 ? RECOMMEND_FLOW_CATALOGUE_FILL_MAX
                                                : RECOMMEND_FLOW_CATALOGUE_MAX;
    }
    return catalogue->looked < catalogue->most;
}

static void catalogue_ask(struct recommend_flow *flow)
{
    const struct recommend_catalogue *catalogue = &flow->catalogue;
    if (recommend_pushes_down(flow)) {
        struct eligibility_query *query =
            recommend_slice_ask(flow, catalogue->shard, catalogue->scans);
        if (query != NULL) {
            query->from = catalogue->from;
            query->limit = RECOMMEND_FLOW_CATALOGUE_PAGE;
        }
        return;
    }
    struct recommend_ask *ask = recommend_ask_add(flow, SHARD_MAP_SKU, catalogue->shard);
    uint32_t left = catalogue->most - catalogue->looked;
    ask->page_token = catalogue->token;
    ask->stock = flow->plan.stock;
    ask->look_max = left < RECOMMEND_FLOW_CATALOGUE_LOOK_MAX
                        ? left
                        : RECOMMEND_FLOW_CATALOGUE_LOOK_MAX;
}

bool recommend_catalogue_enter(struct recommend_flow *flow)
{
    struct recommend_catalogue *catalogue = &flow->catalogue;
    unsigned shards = shard_map_count(flow->plan.map, SHARD_MAP_SKU);
    while (catalogue->shard < shards &&
           recommend_shard_lost(flow, SHARD_MAP_SKU, catalogue->shard)) {
        recommend_catalogue_skip(flow);
    }
    catalogue->unfinished = catalogue->shard < shards;
    if (!catalogue->unfinished || !catalogue_budget_left(flow)) {
        return false;
    }
    catalogue->used = true;
    coverage_ask(&flow->coverage, SHARD_MAP_SKU);
    recommend_move(flow, RECOMMEND_CATALOGUE);
    if (recommend_asks_reserve(flow, 1)) {
        catalogue_ask(flow);
    }
    return true;
}

/* False past the arena's limit. */
static bool catalogue_take_slice(struct recommend_flow *flow,
                                 const struct eligibility_slice *slice)
{
    recommend_slice_note(flow, slice);
    flow->catalogue.from = slice->next;
    flow->catalogue.scans = slice->count < RECOMMEND_FLOW_CATALOGUE_PAGE;
    if (!slice->more) {
        recommend_catalogue_skip(flow);
    }
    for (uint32_t i = 0; i < slice->count; i++) {
        if (!recommend_candidate_list(flow, slice->hashes[i])) {
            return false;
        }
    }
    return true;
}

/* False past the arena's limit. */
static bool catalogue_take_page(struct recommend_flow *flow,
                                const struct recommend_reply *reply)
{
    flow->catalogue.token = reply->next_page_token;
    flow->catalogue.looked += reply->looked;
    if (reply->next_page_token.size == 0) {
        recommend_catalogue_skip(flow);
    }
    for (uint32_t i = 0; i < reply->sku_count; i++) {
        const struct inventory_sku *sku = &reply->skus[i];
        if (sku->state == SKU_STATE_ACTIVE &&
            !recommend_candidate_list(flow,
                                      hash64(sku->sku_id, flow->plan.map->hash_seed))) {
            return false;
        }
    }
    return true;
}

void recommend_catalogue_take(struct recommend_flow *flow,
                              const struct recommend_reply *reply)
{
    if (!(reply->eligible != NULL ? catalogue_take_slice(flow, reply->eligible)
                                  : catalogue_take_page(flow, reply))) {
        recommend_fail(flow, STATUS_TOO_LARGE);
    }
}

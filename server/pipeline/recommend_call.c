/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/recommend_call.h"

#include "server/pipeline/context.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/merchandising/document.h"
#include "shard/query/customer_types.h"
#include "shard/query/sku_types.h"
#include "shard/recommend/histories.h"

static void call_context(const struct recommend_plan *plan,
                         const struct recommend_ask *ask, struct replica_query *query)
{
    bool profile = plan->profile_id.size > 0;
    /* Of a sub-profile's customer only the consent is used. */
    bool actions =
        ask->actions != RECOMMEND_ACTIONS_NONE && (!profile || ask->member != NULL);
    uint32_t older =
        ask->actions == RECOMMEND_ACTIONS_AND_OLDER ? CUSTOMER_LEFT_OUT_MAX : 0;
    query->kind = REPLICA_QUERY_CONTEXT;
    query->customer = (struct replica_customer_query){
        .customer = ask->member != NULL ? *ask->member : plan->actor,
        .count = ask->member != NULL && !profile,
        .clicks_max = RECOMMEND_CLICKS_READ_MAX,
        .actions_max = actions ? HISTORIES_ACTIONS_MAX + older : 0,
        .actions_without_clicks = ask->actions == RECOMMEND_ACTIONS_WITHOUT_CLICKS};
}

/* The members of `set` that lie in the shard's range. */
static struct sku_set set_in_range(const struct sku_set *set,
                                   const struct shard_range *range)
{
    uint32_t first = 0;
    while (first < set->count && set->hashes[first] < range->start) {
        first++;
    }
    uint32_t end = first;
    while (end < set->count && set->hashes[end] <= range->end - 1) {
        end++;
    }
    return (struct sku_set){.hashes = set->hashes + first, .count = end - first};
}

static enum status call_search(const struct recommend_plan *plan,
                               const struct recommend_ask *ask, struct arena *arena,
                               struct replica_query *query)
{
    if (ask->table == SHARD_MAP_CUSTOMER) {
        query->kind = REPLICA_QUERY_SEARCH;
        query->customer_search = ask->customer_search;
        return STATUS_OK;
    }
    if (ask->sku_search->content.within == NULL) {
        query->kind = REPLICA_QUERY_SKU_SEARCH;
        query->sku_search = ask->sku_search;
        return STATUS_OK;
    }
    const struct sku_set within =
        set_in_range(ask->sku_search->content.within,
                     shard_map_range(plan->map, SHARD_MAP_SKU, ask->shard));
    return QUERY_PACK(SIMILAR, arena, query,
                      &(struct similar_query){*ask->sku_search, within});
}

/* For a shard that evaluates a filter or a condition. */
static enum status call_prices(const struct recommend_plan *plan, bool needed,
                               struct arena *arena, struct slice *out_scope)
{
    if (!needed || plan->feature_level < FEATURE_LEVEL_3) {
        return STATUS_OK;
    }
    *out_scope = price_scope_pack(&plan->prices, arena);
    return out_scope->size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
}

static void call_inventory(const struct recommend_plan *plan,
                           const struct recommend_ask *ask, struct replica_query *query)
{
    struct inventory_query *inventory = &query->inventory;
    query->kind = REPLICA_QUERY_INVENTORY;
    *inventory = (struct inventory_query){.location_ids = plan->location_ids,
                                          .location_count = plan->location_count,
                                          .demand = plan->demand};
    if (ask->kind == RECOMMEND_RANK) {
        inventory->kind = INVENTORY_QUERY_AVAILABILITY;
        inventory->sku_hashes = ask->sku_hashes;
        inventory->sku_hash_count = ask->sku_hash_count;
        inventory->brief = ask->brief;
        inventory->as_known = ask->stock != RECOMMEND_STOCK_VERIFIED;
        return;
    }
    inventory->kind = INVENTORY_QUERY_SKU_LIST;
    inventory->sellable = ask->stock != RECOMMEND_STOCK_NONE;
    inventory->filter = plan->filter_text;
    inventory->look_max = ask->look_max;
    inventory->page_size = RECOMMEND_CATALOGUE_PAGE;
    inventory->page_token = ask->page_token;
}

enum status recommend_call_query(const struct recommend_plan *plan,
                                 const struct recommend_ask *ask, struct arena *arena,
                                 struct replica_query *out_query)
{
    *out_query = (struct replica_query){0};
    if (ask->listing != NULL) {
        struct listing_query listing = *ask->listing;
        TRY(call_prices(plan, !listing.survey, arena, &listing.eligible.price_scope));
        return QUERY_PACK(LISTING, arena, out_query, &listing);
    }
    if (ask->eligibility != NULL) {
        struct eligibility_query eligibility = *ask->eligibility;
        eligibility.words = plan->query;
        TRY(call_prices(plan, eligibility.filter.size + eligibility.condition_count > 0,
                        arena, &eligibility.price_scope));
        return QUERY_PACK(ELIGIBLE, arena, out_query, &eligibility);
    }
    if (ask->facts_wants != 0) {
        struct hash128 actor = ask->member != NULL ? *ask->member : plan->actor;
        const struct facts_request request = {
            .query = {.customer = actor,
                      .now_ms = ask->facts_now_ms,
                      .wants = ask->facts_wants,
                      .calendar = merchandising_calendar(plan->merchandising)}};
        return QUERY_PACK(FACTS, arena, out_query, &request);
    }
    if (ask->impressions_after_ms != 0) {
        const struct impressions_query request = {
            ask->member != NULL ? *ask->member : context_actor(plan),
            ask->impressions_after_ms};
        return QUERY_PACK(IMPRESSIONS, arena, out_query, &request);
    }
    if (ask->kind == RECOMMEND_LOOKUP) {
        return QUERY_PACK(
            IDENTIFY, arena, out_query,
            &(struct sku_set){.hashes = ask->sku_hashes, .count = ask->sku_hash_count});
    }
    if (ask->kind == RECOMMEND_SEARCH) {
        return call_search(plan, ask, arena, out_query);
    }
    if (ask->kind == RECOMMEND_CONTEXT) {
        call_context(plan, ask, out_query);
    } else if (ask->kind == RECOMMEND_TOKENS) {
        out_query->kind = REPLICA_QUERY_TOKENS;
        out_query->tokens = (struct replica_tokens_query){
            .sku_hashes = ask->sku_hashes, .sku_hash_count = ask->sku_hash_count};
    } else {
        ASSERT(ask->kind == RECOMMEND_RANK || ask->kind == RECOMMEND_CATALOGUE);
        call_inventory(plan, ask, out_query);
        TRY(call_prices(plan, out_query->inventory.filter.size > 0, arena,
                        &out_query->inventory.price_scope));
    }
    return STATUS_OK;
}

static enum status call_listed(struct slice response, struct arena *arena,
                               struct recommend_reply *reply)
{
    struct listing_page *page = arena_alloc(arena, sizeof *page);
    TRY(page != NULL ? QUERY_UNPACK(LISTING, response, arena, page) : STATUS_TOO_LARGE);
    reply->listing = page;
    reply->eligible = &page->eligible;
    return STATUS_OK;
}

enum status recommend_call_reply(const struct recommend_ask *ask,
                                 const struct replica_answer *answer, struct arena *arena,
                                 struct recommend_reply *reply)
{
    if (ask->listing != NULL) {
        return call_listed(answer->response, arena, reply);
    }
    if (ask->eligibility != NULL) {
        struct eligibility_slice *found = arena_alloc(arena, sizeof *found);
        TRY(found != NULL ? QUERY_UNPACK(ELIGIBLE, answer->response, arena, found)
                          : STATUS_TOO_LARGE);
        reply->eligible = found;
        return STATUS_OK;
    }
    if (ask->facts_wants != 0) {
        struct facts *facts = arena_alloc(arena, sizeof *facts);
        reply->facts = facts;
        return facts != NULL ? facts_response_unpack(answer->response, arena, facts)
                             : STATUS_TOO_LARGE;
    }
    if (ask->impressions_after_ms != 0) {
        struct actor_impressions list;
        TRY(QUERY_UNPACK(IMPRESSIONS, answer->response, arena, &list));
        reply->impressions = list.impressions;
        reply->impression_count = list.count;
        return STATUS_OK;
    }
    if (ask->kind == RECOMMEND_LOOKUP) {
        struct identity_list list;
        TRY(QUERY_UNPACK(IDENTIFY, answer->response, arena, &list));
        TRY(list.count == ask->sku_hash_count ? STATUS_OK : STATUS_CHECKSUM);
        reply->identities = list.identities;
        return STATUS_OK;
    }
    if (ask->sku_search != NULL && ask->sku_search->content.within != NULL) {
        struct recommend_sku_found *found = arena_alloc(arena, sizeof *found);
        TRY(found != NULL ? QUERY_UNPACK(SIMILAR, answer->response, arena, found)
                          : STATUS_TOO_LARGE);
        reply->sku = found;
        return STATUS_OK;
    }
    if (ask->sku_search != NULL) {
        reply->sku = answer->sku_found;
    } else if (ask->customer_search != NULL) {
        reply->customer = answer->customer_found;
    } else if (ask->kind == RECOMMEND_CONTEXT) {
        reply->context = &answer->context;
        reply->actions = &answer->actions;
    } else if (ask->kind == RECOMMEND_TOKENS) {
        reply->tokens = answer->tokens;
        reply->tokens_count = ask->sku_hash_count;
    } else if (ask->kind == RECOMMEND_RANK) {
        reply->availabilities = answer->inventory.availabilities;
        reply->availability_count = answer->inventory.availability_count;
        if (answer->inventory.missing_count > 0) {
            reply->location_missing = answer->inventory.missing[0];
        }
    } else {
        reply->skus = answer->inventory.skus;
        reply->sku_count = answer->inventory.sku_count;
        reply->looked = answer->inventory.looked;
        reply->next_page_token = answer->inventory.next_page_token;
    }
    return STATUS_OK;
}

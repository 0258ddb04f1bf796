/* SPDX-License-Identifier: Apache-2.0 */
/*
 * LOOKUP asks the owners of hashes which SKU and product each stands for. Beside CONTEXT it
 * resolves the aliases and GTINs of the request; as a stage of its own it finds the products
 * of excluded SKUs (recommend_variants.c).
 */
#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/gtin.h"

enum {
    /* Of each list of ids, the first or newest so many are resolved. */
    LOOKUP_CART_MAX = 2048,
    LOOKUP_SESSION_MAX = RECOMMEND_FLOW_SEEDS_MAX,
};
_Static_assert(2 * (LOOKUP_CART_MAX + LOOKUP_SESSION_MAX + RECOMMEND_FLOW_SEEDS_MAX) <=
                   ELIGIBILITY_LOOKUP_MAX,
               "both forms of every id fit into one lookup");

bool recommend_lookup_reserve(struct recommend_flow *flow, uint32_t count)
{
    struct recommend_lookup *lookup = &flow->lookup;
    *lookup = (struct recommend_lookup){
        .hashes = arena_alloc(flow->arena, (count + 1) * sizeof *lookup->hashes),
        .targets = arena_alloc(flow->arena, (count + 1) * sizeof *lookup->targets),
        .found = arena_zalloc(flow->arena, (count + 1) * sizeof *lookup->found)};
    return lookup->hashes != NULL && lookup->targets != NULL && lookup->found != NULL;
}

void recommend_lookup_add(struct recommend_flow *flow, uint64_t hash, uint64_t *target)
{
    struct recommend_lookup *lookup = &flow->lookup;
    lookup->hashes[lookup->count] = hash;
    lookup->targets[lookup->count++] = target;
}

void recommend_lookup_ask(struct recommend_flow *flow)
{
    recommend_owners_ask(flow, flow->lookup.hashes, 0, flow->lookup.count);
    for (uint32_t i = 0; flow->state != RECOMMEND_DONE && i < flow->ask_count; i++) {
        flow->asks[i].kind = RECOMMEND_LOOKUP;
    }
}

bool recommend_lookup_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                           const struct recommend_reply *reply)
{
    for (uint32_t i = 0; reply->identities != NULL && i < ask->sku_hash_count; i++) {
        flow->lookup.found[ask->candidates[i]] = reply->identities[i];
    }
    return reply->identities != NULL;
}

void recommend_lookup_close(struct recommend_flow *flow)
{
    struct recommend_lookup *lookup = &flow->lookup;
    for (uint32_t i = 0; i < lookup->count; i++) {
        uint64_t found = flow->state == RECOMMEND_CONTEXT ? lookup->found[i].sku_hash
                                                          : lookup->found[i].product;
        if (found != 0) {
            *lookup->targets[i] = found;
        }
    }
    lookup->count = 0;
}

/* --- Aliases and GTINs --------------------------------------------------------------- */

/* An id that events name is almost always a SKU's own. */
static bool hash_has_evidence(const struct recommend_flow *flow, uint64_t hash)
{
    return degree_table_items(flow->tables.degrees[RECOMMEND_DEGREES_SESSIONS], hash) > 0;
}

bool recommend_lookup_mattered(const struct recommend_flow *flow,
                               const struct recommend_ask *ask)
{
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        if (!hash_has_evidence(flow, ask->sku_hashes[i])) {
            return true;
        }
    }
    return false;
}

/* One list of the request's ids, of which [first, end) are resolved. */
struct id_list {
    const uint64_t **hashes; /* in the plan */
    const struct slice *ids;
    uint32_t count;
    uint32_t first;
    uint32_t end;
    bool trust_evidence; /* spares most sessions the round trip */
};

/* The id as written is added last, so that a SKU of that id wins. False past the arena's
 * limit. */
static bool id_list_add(struct recommend_flow *flow, const struct id_list *list)
{
    uint64_t *hashes = NULL;
    for (uint32_t i = list->first; list->ids != NULL && i < list->end; i++) {
        char digits[GTIN_DIGITS_MAX + 1];
        if (list->trust_evidence && hash_has_evidence(flow, (*list->hashes)[i])) {
            continue;
        }
        if (hashes == NULL) {
            hashes = arena_copy(flow->arena, *list->hashes, list->count * sizeof *hashes);
            if (hashes == NULL) {
                return false;
            }
            *list->hashes = hashes;
        }
        if (list->ids[i].size < GTIN_DIGITS_MAX && gtin_canonical(list->ids[i], digits)) {
            recommend_lookup_add(
                flow,
                hash64(slice_of(digits, GTIN_DIGITS_MAX), flow->plan.map->hash_seed),
                &hashes[i]);
        }
        recommend_lookup_add(flow, hashes[i], &hashes[i]);
    }
    return true;
}

static uint32_t at_most(uint32_t count, uint32_t most)
{
    return count < most ? count : most;
}

bool recommend_aliases_collect(struct recommend_flow *flow)
{
    struct recommend_plan *plan = &flow->plan;
    uint32_t session = plan->session_item_count;
    const struct id_list lists[] = {
        {&plan->seeds, plan->seed_ids, plan->seed_count, 0,
         at_most(plan->seed_count, RECOMMEND_FLOW_SEEDS_MAX), false},
        {&plan->excluded, plan->excluded_ids, plan->excluded_count, 0,
         at_most(plan->excluded_count, LOOKUP_CART_MAX), false},
        {&plan->session_items, plan->session_item_ids, session,
         session - at_most(session, LOOKUP_SESSION_MAX), session, true},
    };
    uint32_t count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        count += lists[i].end - lists[i].first;
    }
    if (!recommend_pushes_down(flow) || count == 0) {
        return true;
    }
    bool fits = recommend_lookup_reserve(flow, 2 * count);
    for (size_t i = 0; fits && i < sizeof lists / sizeof lists[0]; i++) {
        fits = id_list_add(flow, &lists[i]);
    }
    return fits;
}

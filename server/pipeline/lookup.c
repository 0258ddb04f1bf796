/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/lookup.h"

#include "shard/base/gtin.h"

enum status sku_lookup_init(struct sku_lookup *lookup, uint32_t capacity,
                            const struct stage_env *env)
{
    TRY(STAGE_NEW(env, lookup->hashes, capacity));
    TRY(STAGE_NEW(env, lookup->targets, capacity));
    return STAGE_NEW_ZEROED(env, lookup->found, capacity);
}

void sku_lookup_add(struct sku_lookup *lookup, uint64_t hash, uint64_t *target)
{
    lookup->hashes[lookup->count] = hash;
    lookup->targets[lookup->count++] = target;
}

bool sku_lookup_reply(struct sku_lookup *lookup, const struct recommend_ask *ask,
                      const struct recommend_reply *reply)
{
    if (reply->status != STATUS_OK || reply->identities == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        lookup->found[ask->indexes[i]] = reply->identities[i];
    }
    return true;
}

void sku_lookup_store(const struct sku_lookup *lookup, bool products)
{
    for (uint32_t i = 0; i < lookup->count; i++) {
        uint64_t found = products ? lookup->found[i].product : lookup->found[i].sku_hash;
        if (found != 0) {
            *lookup->targets[i] = found;
        }
    }
}

/* --- Aliases and GTINs --------------------------------------------------------------- */

enum {
    /* Of each list of ids, the first or newest so many are resolved. */
    ALIASES_CART_MAX = 2048,
    ALIASES_SESSION_MAX = RECOMMEND_FLOW_SEEDS_MAX,
};
_Static_assert(2 * (ALIASES_CART_MAX + ALIASES_SESSION_MAX + RECOMMEND_FLOW_SEEDS_MAX) <=
                   ELIGIBILITY_LOOKUP_MAX,
               "both forms of every id fit into one lookup");

/* One list of the request's ids, of which [first, end) are resolved. */
struct id_list {
    const uint64_t **hashes; /* in the plan */
    const struct slice *ids;
    uint32_t count;
    uint32_t first;
    uint32_t end;
    bool trust_evidence; /* spares most sessions the round trip */
};

/* An id that events name is almost always a SKU's own. */
static bool has_evidence(const struct stage_env *env, uint64_t hash)
{
    return degree_table_items(env->tables->degrees[RECOMMEND_DEGREES_SESSIONS], hash) > 0;
}

bool aliases_likely(const struct stage_env *env, const struct recommend_ask *ask)
{
    for (uint32_t i = 0; i < ask->sku_hash_count; i++) {
        if (!has_evidence(env, ask->sku_hashes[i])) {
            return true;
        }
    }
    return false;
}

/* The id as written is added last, so that a SKU of that id wins. */
static enum status id_list_add(struct sku_lookup *lookup, const struct id_list *list,
                               const struct stage_env *env)
{
    uint64_t *hashes = NULL;
    for (uint32_t i = list->first; list->ids != NULL && i < list->end; i++) {
        char digits[GTIN_DIGITS_MAX + 1];
        if (list->trust_evidence && has_evidence(env, (*list->hashes)[i])) {
            continue;
        }
        if (hashes == NULL) {
            hashes = arena_copy(env->arena, *list->hashes, list->count * sizeof *hashes);
            TRY(stage_allocated(hashes));
            *list->hashes = hashes;
        }
        if (list->ids[i].size < GTIN_DIGITS_MAX && gtin_canonical(list->ids[i], digits)) {
            sku_lookup_add(
                lookup,
                hash64(slice_of(digits, GTIN_DIGITS_MAX), env->plan->map->hash_seed),
                &hashes[i]);
        }
        sku_lookup_add(lookup, hashes[i], &hashes[i]);
    }
    return STATUS_OK;
}

enum status aliases_collect(struct sku_lookup *lookup, struct recommend_plan *plan,
                            const struct stage_env *env)
{
    uint32_t session = plan->session_item_count;
    const struct id_list lists[] = {
        {&plan->seeds, plan->seed_ids, plan->seed_count, 0,
         stage_min(plan->seed_count, RECOMMEND_FLOW_SEEDS_MAX), false},
        {&plan->excluded, plan->excluded_ids, plan->excluded_count, 0,
         stage_min(plan->excluded_count, ALIASES_CART_MAX), false},
        {&plan->session_items, plan->session_item_ids, session,
         session - stage_min(session, ALIASES_SESSION_MAX), session, true},
    };
    uint32_t count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        count += lists[i].end - lists[i].first;
    }
    if (!stage_pushes_down(plan) || count == 0) {
        return STATUS_OK;
    }
    TRY(sku_lookup_init(lookup, 2 * count, env));
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        TRY(id_list_add(lookup, &lists[i], env));
    }
    return STATUS_OK;
}

/* SPDX-License-Identifier: Apache-2.0 */
/* The ELIGIBLE stage, and the widening of a tier's lists (recommend_eligible.h). */
#include <stdlib.h>
#include <string.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/assert.h"

enum {
    ELIGIBLE_KEYS = 3,
    ELIGIBLE_CAPACITY_MIN = 512,
    ELIGIBLE_CAPACITY_MAX = 2 * RECOMMEND_ELIGIBLE_MAX,
};

struct recommend_eligible_sku {
    uint64_t sku_hash;
    int64_t create_ms;
    int64_t keys[ELIGIBLE_KEYS]; /* of a scan: the higher, the sooner it is kept */
};

struct recommend_cursor {
    uint64_t from;
    bool open; /* the shard has another slice */
};

/* Whether the current tier or a later one has the source. */
static bool source_ahead(const struct recommend_flow *flow, enum recommend_source source)
{
    const struct placement *placement = flow->plan.placement;
    for (uint32_t i = 0; i < placement->source_count; i++) {
        if (placement->sources[i].source == source &&
            placement->sources[i].tier >= flow->tier) {
            return true;
        }
    }
    return false;
}

/* --- Slices -------------------------------------------------------------------------- */

struct eligibility_query *recommend_slice_ask(struct recommend_flow *flow, unsigned shard,
                                              bool scans)
{
    const struct recommend_plan *plan = &flow->plan;
    struct eligibility_query *query = arena_alloc(flow->arena, sizeof *query);
    if (query == NULL || !recommend_closed_terms_update(flow)) {
        recommend_fail(flow, STATUS_TOO_LARGE);
        return NULL;
    }
    *query = (struct eligibility_query){.filter = recommend_shard_filter(flow),
                                        .in_stock = plan->stock != RECOMMEND_STOCK_NONE,
                                        .location_ids = plan->location_ids,
                                        .location_count = plan->location_count,
                                        .demand = plan->demand,
                                        .without = flow->variants.closed,
                                        .without_count = flow->variants.closed_count};
    struct recommend_ask *ask = recommend_ask_add(flow, SHARD_MAP_SKU, shard);
    ask->eligibility = query;
    ask->scans = scans;
    flow->eligible.slices++;
    return query;
}

bool recommend_slices_spent(const struct recommend_flow *flow)
{
    return flow->now_us >= flow->eligible.end_us ||
           flow->eligible.slices >= RECOMMEND_SLICES_MAX;
}

void recommend_slice_note(struct recommend_flow *flow,
                          const struct eligibility_slice *slice)
{
    flow->channel_unserved = flow->channel_unserved || slice->channel_unserved;
    if (slice->location_missing > 0 &&
        slice->location_missing <= flow->plan.location_count) {
        flow->location_missing = flow->plan.location_ids[slice->location_missing - 1];
    }
}

/* --- The set ------------------------------------------------------------------------- */

static int sku_by_hash(const void *left, const void *right)
{
    const struct recommend_eligible_sku *a = left;
    const struct recommend_eligible_sku *b = right;
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

static int sku_by_keys(const void *left, const void *right)
{
    const struct recommend_eligible_sku *a = left;
    const struct recommend_eligible_sku *b = right;
    for (unsigned i = 0; i < ELIGIBLE_KEYS; i++) {
        if (a->keys[i] != b->keys[i]) {
            return a->keys[i] > b->keys[i] ? -1 : 1;
        }
    }
    return sku_by_hash(left, right);
}

static void set_trim(struct recommend_eligible *set)
{
    if (set->count > RECOMMEND_ELIGIBLE_MAX) {
        qsort(set->skus, set->count, sizeof *set->skus, sku_by_keys);
        set->count = RECOMMEND_ELIGIBLE_MAX;
        set->overflowed = true;
    }
}

/* False past the arena's limit. */
static bool set_add(struct recommend_flow *flow, const struct recommend_eligible_sku *sku)
{
    struct recommend_eligible *set = &flow->eligible;
    if (set->count == ELIGIBLE_CAPACITY_MAX) {
        set_trim(set);
    }
    if (set->overflowed && sku_by_keys(sku, &set->skus[RECOMMEND_ELIGIBLE_MAX - 1]) > 0) {
        return true;
    }
    if (set->count == set->capacity) {
        uint32_t capacity = set->capacity > 0 ? set->capacity * 4 : ELIGIBLE_CAPACITY_MIN;
        capacity = capacity < ELIGIBLE_CAPACITY_MAX ? capacity : ELIGIBLE_CAPACITY_MAX;
        struct recommend_eligible_sku *grown =
            arena_alloc(flow->arena, capacity * sizeof *grown);
        if (grown == NULL) {
            return false;
        }
        if (set->count > 0) {
            memcpy(grown, set->skus, set->count * sizeof *grown);
        }
        set->skus = grown;
        set->capacity = capacity;
    }
    set->skus[set->count++] = *sku;
    return true;
}

/* The order of the remaining tiers: new or rising, popular at the locations, popular anywhere. */
struct scan_order {
    bool arrivals;
    int64_t arrivals_from_ms;
    struct trending_query queries[ELIGIBLE_KEYS];
};

static void scan_order_make(const struct recommend_flow *flow, struct scan_order *out)
{
    bool here = flow->plan.place_count > 0;
    *out = (struct scan_order){.arrivals = source_ahead(flow, RECOMMEND_SOURCE_ARRIVALS),
                               .arrivals_from_ms = recommend_arrivals_from_ms(flow)};
    if (source_ahead(flow, RECOMMEND_SOURCE_TRENDING)) {
        out->queries[0] = recommend_trending_query(flow, here, false);
    }
    if (here) {
        out->queries[1] = recommend_trending_query(flow, true, true);
    }
    out->queries[2] = recommend_trending_query(flow, false, true);
}

static void scan_order_keys(const struct scan_order *order,
                            struct recommend_eligible_sku *sku)
{
    if (order->arrivals && sku->create_ms >= order->arrivals_from_ms) {
        sku->keys[0] = INT64_MAX;
        sku->keys[1] = sku->create_ms;
        return;
    }
    for (unsigned i = 0; i < ELIGIBLE_KEYS; i++) {
        sku->keys[i] = trending_score(&order->queries[i], sku->sku_hash);
    }
}

/* --- A pass over the shards ---------------------------------------------------------- */

static bool pass_found_too_many(const struct recommend_eligible *set)
{
    return !set->scan && set->candidates > RECOMMEND_ELIGIBLE_MAX;
}

bool recommend_eligible_take(struct recommend_flow *flow, const struct recommend_ask *ask,
                             const struct recommend_reply *reply)
{
    struct recommend_eligible *set = &flow->eligible;
    const struct eligibility_slice *slice = reply->eligible;
    struct scan_order order;
    if (slice == NULL) {
        return false;
    }
    recommend_slice_note(flow, slice);
    set->cursors[ask->shard] = (struct recommend_cursor){slice->next, slice->more};
    set->candidates += set->first_round ? slice->candidates : 0;
    set->filtered += slice->filtered;
    set->not_sellable += slice->not_sellable;
    scan_order_make(flow, &order);
    for (uint32_t i = 0; i < slice->count && !pass_found_too_many(set); i++) {
        struct recommend_eligible_sku sku = {
            .sku_hash = slice->hashes[i],
            .create_ms = slice->create_ms != NULL ? slice->create_ms[i] : INT64_MIN};
        if (!recommend_candidate_fresh(flow, sku.sku_hash)) {
            continue;
        }
        if (set->scan) {
            scan_order_keys(&order, &sku);
        }
        if (!set_add(flow, &sku)) {
            recommend_fail(flow, STATUS_TOO_LARGE);
            break;
        }
    }
    return true;
}

/* Asks every shard that has more for its next slice. */
static void pass_round(struct recommend_flow *flow)
{
    struct recommend_eligible *set = &flow->eligible;
    unsigned shards = shard_map_count(flow->plan.map, SHARD_MAP_SKU);
    unsigned open = 0;
    for (unsigned i = 0; i < shards; i++) {
        open += set->cursors[i].open;
    }
    recommend_move(flow, RECOMMEND_ELIGIBLE);
    if (!recommend_asks_reserve(flow, open)) {
        return;
    }
    for (unsigned i = 0; i < shards; i++) {
        if (!set->cursors[i].open) {
            continue;
        }
        struct eligibility_query *query =
            recommend_slice_ask(flow, i, set->scan || !set->first_round);
        if (query == NULL) {
            return;
        }
        set->cursors[i].open = false; /* and stays so if the shard does not answer */
        query->from = set->cursors[i].from;
        query->limit = ELIGIBILITY_SLICE_MAX;
        query->candidates_max =
            !set->scan && set->first_round ? RECOMMEND_ELIGIBLE_MAX : 0;
        query->with_create_ms = source_ahead(flow, RECOMMEND_SOURCE_ARRIVALS);
    }
}

void recommend_eligible_enter(struct recommend_flow *flow, bool scan)
{
    struct recommend_eligible *set = &flow->eligible;
    unsigned shards = shard_map_count(flow->plan.map, SHARD_MAP_SKU);
    if (set->cursors == NULL) {
        set->cursors = arena_alloc(flow->arena, shards * sizeof *set->cursors);
    }
    if (set->cursors == NULL || !recommend_closed_terms_update(flow)) {
        recommend_fail(flow, STATUS_TOO_LARGE);
        return;
    }
    for (unsigned i = 0; i < shards; i++) {
        set->cursors[i] = (struct recommend_cursor){
            .open = !recommend_shard_lost(flow, SHARD_MAP_SKU, i)};
    }
    set->scan = scan;
    set->first_round = true;
    set->early = flow->tier_end == 0;
    set->overflowed = set->incomplete = false;
    set->filtered = set->not_sellable = 0;
    set->count = 0;
    set->candidates = 0;
    set->probed_without = flow->variants.closed_count;
    set->end_us = set->early ? recommend_part_first(flow, RECOMMEND_FLOW_PROBE_PERCENT)
                             : recommend_part_left(flow, RECOMMEND_FLOW_RANK_PERCENT);
    coverage_ask(&flow->coverage, SHARD_MAP_SKU);
    pass_round(flow);
}

bool recommend_eligible_continue(struct recommend_flow *flow)
{
    const struct coverage_range partial = {.outcome = COVERAGE_PARTIAL};
    struct recommend_eligible *set = &flow->eligible;
    set->first_round = false;
    if (pass_found_too_many(set)) {
        set->knowledge = RECOMMEND_ELIGIBLE_MANY;
        set->count = 0;
        return false;
    }
    for (unsigned i = 0; i < shard_map_count(flow->plan.map, SHARD_MAP_SKU); i++) {
        if (set->cursors[i].open && !recommend_slices_spent(flow)) {
            pass_round(flow);
            return true;
        }
        set->incomplete = set->incomplete || set->cursors[i].open;
        if (set->cursors[i].open && !set->early) {
            coverage_note(&flow->coverage, SHARD_MAP_SKU, i, &partial);
        }
    }
    if (set->early && set->incomplete) {
        set->count = 0;
        return false;
    }
    if (set->early) {
        flow->dropped.filtered += set->filtered;
        flow->dropped.not_sellable += set->not_sellable;
    }
    set_trim(set);
    if (set->count > 0) {
        qsort(set->skus, set->count, sizeof *set->skus, sku_by_hash);
    }
    set->knowledge = set->overflowed ? RECOMMEND_ELIGIBLE_BEST : RECOMMEND_ELIGIBLE_ALL;
    return false;
}

/* --- Using the set ------------------------------------------------------------------- */

/* Removes the SKUs that have become candidates. */
static void set_prune(struct recommend_flow *flow)
{
    struct recommend_eligible *set = &flow->eligible;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < set->count; i++) {
        if (recommend_candidate_fresh(flow, set->skus[i].sku_hash)) {
            set->skus[kept++] = set->skus[i];
        }
    }
    set->count = kept;
}

bool recommend_eligible_exhausted(struct recommend_flow *flow)
{
    set_prune(flow);
    return flow->eligible.knowledge == RECOMMEND_ELIGIBLE_ALL &&
           flow->eligible.count == 0;
}

bool recommend_eligible_list(struct recommend_flow *flow)
{
    const struct recommend_eligible *set = &flow->eligible;
    set_prune(flow);
    for (uint32_t i = 0; i < set->count && i < RECOMMEND_FLOW_CATALOGUE_PAGE; i++) {
        if (!recommend_candidate_list(flow, set->skus[i].sku_hash)) {
            return false;
        }
    }
    return true;
}

static enum status within_arrivals(struct recommend_flow *flow)
{
    struct recommend_eligible *set = &flow->eligible;
    struct arrivals_list all = {
        .items = arena_alloc(flow->arena, (set->count + 1) * sizeof *all.items),
        .item_count = set->count};
    if (all.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < set->count; i++) {
        all.items[i] = (struct arrival){set->skus[i].sku_hash, set->skus[i].create_ms};
    }
    return arrivals_merge(&all, 1, flow->plan.arrivals.pool, flow->arena, &set->arrivals);
}

/* Searches that are late may still read an earlier `within`, so each gets its own memory. */
static enum status within_make(struct recommend_flow *flow)
{
    struct recommend_eligible *set = &flow->eligible;
    set_prune(flow);
    struct sku_set *within = arena_alloc(flow->arena, sizeof *within);
    uint64_t *hashes = arena_alloc(flow->arena, (set->count + 1) * sizeof *hashes);
    if (within == NULL || hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < set->count; i++) {
        hashes[i] = set->skus[i].sku_hash;
    }
    *within = (struct sku_set){.hashes = hashes, .count = set->count};
    set->within_rounds =
        set->depth == RECOMMEND_DEPTH_WITHIN ? set->within_rounds + 1 : 0;
    set->depth = RECOMMEND_DEPTH_WITHIN;
    set->within = within;
    return source_ahead(flow, RECOMMEND_SOURCE_ARRIVALS) ? within_arrivals(flow)
                                                         : STATUS_OK;
}

enum status recommend_eligible_tier_begin(struct recommend_flow *flow)
{
    struct recommend_eligible *set = &flow->eligible;
    set->depth = RECOMMEND_DEPTH_SHORT;
    set->within = NULL;
    set->within_rounds = 0;
    set->content_cut = set->content_again = false;
    return set->knowledge == RECOMMEND_ELIGIBLE_ALL ? within_make(flow) : STATUS_OK;
}

/* --- Widening ------------------------------------------------------------------------ */

static bool widen_selective(const struct recommend_flow *flow)
{
    return flow->shown_count * RECOMMEND_SELECTIVE_RATIO <
           flow->candidate_judge - flow->name_count;
}

/* Groups that have closed since the last probe shrink the set, so another one pays. */
static bool widen_probe_due(const struct recommend_flow *flow)
{
    const struct recommend_eligible *set = &flow->eligible;
    if (set->knowledge == RECOMMEND_ELIGIBLE_UNKNOWN) {
        return set->depth == RECOMMEND_DEPTH_LONG || widen_selective(flow);
    }
    return !set->scan && set->probed_without != flow->variants.closed_count;
}

/* Adds the tier's lists at the new depth; CONTENT is searched again first if it was cut. */
static enum status widen_lists(struct recommend_flow *flow, bool *out_entered)
{
    *out_entered = flow->eligible.content_cut;
    if (*out_entered) {
        recommend_content_enter(flow);
        return STATUS_OK;
    }
    return recommend_candidates_add(flow, true);
}

enum status recommend_widen(struct recommend_flow *flow, bool *out_entered)
{
    struct recommend_eligible *set = &flow->eligible;
    ASSERT(flow->lists_cut && flow->candidate_judge == flow->candidate_count);
    if (!recommend_closed_terms_update(flow)) {
        return STATUS_TOO_LARGE;
    }
    bool probe = widen_probe_due(flow);
    if (probe || (set->knowledge == RECOMMEND_ELIGIBLE_MANY &&
                  set->depth != RECOMMEND_DEPTH_SHORT)) {
        *out_entered = true;
        recommend_eligible_enter(flow, !probe);
        return STATUS_OK;
    }
    if (set->knowledge != RECOMMEND_ELIGIBLE_ALL && set->depth == RECOMMEND_DEPTH_SHORT) {
        set->depth = RECOMMEND_DEPTH_LONG;
    } else {
        TRY(within_make(flow));
    }
    return widen_lists(flow, out_entered);
}

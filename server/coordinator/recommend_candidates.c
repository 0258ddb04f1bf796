/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list that an answer is shown from: names that reasons need, then candidates tier by
 * tier, each SKU once. Its order is the answer's, but for variants that are put aside.
 */
#include <string.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/mutant.h"

enum {
    CANDIDATES_MIN = 256,
};

static struct recommend_candidate *candidate_push(struct recommend_flow *flow,
                                                  uint64_t sku_hash)
{
    if (flow->candidate_count == flow->candidate_capacity) {
        uint32_t capacity = flow->candidate_capacity * 2 + CANDIDATES_MIN;
        struct recommend_candidate *grown =
            arena_alloc(flow->arena, capacity * sizeof *grown);
        if (grown == NULL) {
            return NULL;
        }
        if (flow->candidate_count > 0) {
            memcpy(grown, flow->candidates, flow->candidate_count * sizeof *grown);
        }
        flow->candidates = grown;
        flow->candidate_capacity = capacity;
    }
    struct recommend_candidate *candidate = &flow->candidates[flow->candidate_count++];
    *candidate = (struct recommend_candidate){.sku_hash = sku_hash};
    return candidate;
}

/* --- Names ------------------------------------------------------------------------- */

bool recommend_name_add(struct recommend_flow *flow, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < flow->name_count; i++) {
        if (flow->candidates[i].sku_hash == sku_hash) {
            return true;
        }
    }
    if (candidate_push(flow, sku_hash) == NULL) {
        return false;
    }
    flow->name_count++;
    return true;
}

bool recommend_names_add(struct recommend_flow *flow)
{
    ASSERT(flow->candidate_count == flow->name_count);
    for (uint32_t i = flow->query.click_count; i-- > 0;) {
        if (!recommend_name_add(flow, flow->query.clicks[i])) {
            return false;
        }
    }
    for (uint32_t i = 0; i < flow->seed_count; i++) {
        if (!recommend_name_add(flow, flow->seed_hashes[i])) {
            return false;
        }
    }
    bool named = recommend_pins_name(flow);
    flow->candidate_judge = flow->name_count;
    return named;
}

/* What the catalog does not know is called as it was asked with. */
static struct slice asked_sku_id(const struct recommend_plan *plan, uint64_t sku_hash)
{
    for (uint32_t i = 0; plan->session_item_ids != NULL && i < plan->session_item_count;
         i++) {
        if (plan->session_items[i] == sku_hash) {
            return plan->session_item_ids[i];
        }
    }
    for (uint32_t i = 0; plan->seed_ids != NULL && i < plan->seed_count; i++) {
        if (plan->seeds[i] == sku_hash) {
            return plan->seed_ids[i];
        }
    }
    return slice_of(NULL, 0);
}

struct slice recommend_flow_sku_id(const struct recommend_flow *flow, uint64_t sku_hash)
{
    const struct recommend_candidate *candidate = NULL;
    uint32_t place;
    for (uint32_t i = 0; i < flow->name_count && candidate == NULL; i++) {
        if (flow->candidates[i].sku_hash == sku_hash) {
            candidate = &flow->candidates[i];
        }
    }
    if (candidate == NULL && recommend_hashes_find(&flow->known, sku_hash, &place)) {
        candidate = &flow->candidates[place];
    }
    if (candidate == NULL || candidate->stock == NULL || !candidate->stock->found ||
        candidate->stock->sku == NULL) {
        return asked_sku_id(&flow->plan, sku_hash);
    }
    return candidate->stock->sku->sku_id;
}

/* --- Candidates -------------------------------------------------------------------- */

static bool candidate_known(const struct recommend_flow *flow, uint64_t sku_hash)
{
    uint32_t place;
    return recommend_hashes_find(&flow->known, sku_hash, &place);
}

/* The SKU is not known yet. False past the arena's limit. */
static bool candidate_add(struct recommend_flow *flow,
                          const struct recommend_ranked_item *item, bool fallback)
{
    struct recommend_candidate *candidate = candidate_push(flow, item->sku_hash);
    if (candidate == NULL) {
        return false;
    }
    candidate->item = item;
    candidate->fallback = fallback;
    return recommend_hashes_add(&flow->known, item->sku_hash, flow->candidate_count - 1,
                                flow->arena);
}

static bool candidate_given(const struct recommend_flow *flow, uint64_t sku_hash)
{
    uint32_t place;
    return flow->plan.given_count == 0 ||
           recommend_hashes_find(&flow->given, sku_hash, &place);
}

/* What the long lists add stands behind, so it is scored no higher than what is there. */
static enum status candidates_take(struct recommend_flow *flow,
                                   struct recommend_ranked *ranked, bool copies)
{
    double floor = 1.0;
    if (flow->candidate_count > flow->name_count) {
        floor = flow->candidates[flow->candidate_count - 1].item->score;
    }
    for (uint32_t i = 0; i < ranked->item_count; i++) {
        struct recommend_ranked_item *item = &ranked->items[i];
        if (candidate_known(flow, item->sku_hash) ||
            !candidate_given(flow, item->sku_hash)) {
            continue;
        }
        item->score = item->score < floor ? item->score : floor;
        item = copies ? arena_copy(flow->arena, item, sizeof *item) : item;
        if (item == NULL || !candidate_add(flow, item, item->tier > 0)) {
            return STATUS_TOO_LARGE;
        }
    }
    return STATUS_OK;
}

/* Ranks the tiers at hand, and adds the new candidates. Long lists are ranked in scratch memory,
 * since most of their items are known already or are dropped by the blend. */
static enum status candidates_rank(struct recommend_flow *flow, bool whole)
{
    struct arena *own = flow->arena, scratch;
    struct recommend_ranked ranked;
    arena_init_scratch(&scratch, own, NULL, 0);
    flow->arena = whole ? &scratch : own;
    enum status status = recommend_sources_rank(flow, whole, &ranked);
    flow->arena = own;
    if (status == STATUS_OK) {
        status = candidates_take(flow, &ranked, whole);
    }
    arena_close(&scratch);
    return status;
}

/* --- Given items ------------------------------------------------------------------- */

static bool given_make(struct recommend_flow *flow)
{
    for (uint32_t i = 0; i < flow->plan.given_count; i++) {
        uint32_t place;
        if (!recommend_hashes_find(&flow->given, flow->plan.given[i], &place) &&
            !recommend_hashes_add(&flow->given, flow->plan.given[i], i, flow->arena)) {
            return false;
        }
    }
    return true;
}

static bool given_all_known(const struct recommend_flow *flow)
{
    return flow->known.count == flow->given.count;
}

/* As the placement shows them: tier by tier, the short lists and what the long ones add. */
static enum status given_take_tiers(struct recommend_flow *flow)
{
    for (uint32_t tier = 0; tier < flow->tier_count && !given_all_known(flow); tier++) {
        recommend_tier_narrow(flow, tier);
        TRY(candidates_rank(flow, false));
        if (flow->lists_cut && !given_all_known(flow)) {
            TRY(candidates_rank(flow, true));
        }
    }
    return STATUS_OK;
}

/* What the placement would leave out, or not come to, by what speaks for it. */
static enum status given_take_rest(struct recommend_flow *flow)
{
    if (given_all_known(flow)) {
        return STATUS_OK;
    }
    flow->excluded_count = 0;
    return candidates_rank(flow, true);
}

/* What the sources rank behind their longest lists, such as the 1,001st best seller. */
static enum status given_take_beyond(struct recommend_flow *flow)
{
    uint64_t *hashes = arena_alloc(flow->arena, flow->plan.given_count * sizeof *hashes);
    struct sku_set rest = {.hashes = hashes};
    if (hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < flow->plan.given_count; i++) {
        if (!candidate_known(flow, flow->plan.given[i])) {
            hashes[rest.count++] = flow->plan.given[i];
        }
    }
    if (rest.count == 0) {
        return STATUS_OK;
    }
    recommend_hashes_sort(hashes, rest.count);
    flow->eligible.depth = RECOMMEND_DEPTH_LONG;
    flow->eligible.within = &rest;
    enum status status = candidates_rank(flow, true);
    flow->eligible.within = NULL;
    return status;
}

/* Those that nothing speaks for, as they were given. */
static enum status given_take_others(struct recommend_flow *flow)
{
    for (uint32_t i = 0; i < flow->plan.given_count; i++) {
        struct recommend_ranked_item *item;
        if (candidate_known(flow, flow->plan.given[i])) {
            continue;
        }
        item = arena_zalloc(flow->arena, sizeof *item);
        if (item == NULL) {
            return STATUS_TOO_LARGE;
        }
        item->sku_hash = flow->plan.given[i];
        if (!candidate_add(flow, item, true)) {
            return STATUS_TOO_LARGE;
        }
    }
    return STATUS_OK;
}

enum status recommend_candidates_add(struct recommend_flow *flow, bool whole)
{
    if (flow->plan.given_count > 0) {
        uint32_t asked = flow->asked;
        if (!given_make(flow)) {
            return STATUS_TOO_LARGE;
        }
        TRY(given_take_tiers(flow));
        flow->tier = 0;
        flow->tier_end = flow->tier_count;
        flow->asked = asked;
        TRY(given_take_rest(flow));
        TRY(given_take_beyond(flow));
        return given_take_others(flow);
    }
    return candidates_rank(flow, whole);
}

/* Of which no more is known than that it is listed. False past the arena's limit. */
static bool candidate_add_listed(struct recommend_flow *flow, uint64_t sku_hash)
{
    struct recommend_ranked_item *item = arena_zalloc(flow->arena, sizeof *item);
    if (item == NULL) {
        return false;
    }
    item->sku_hash = sku_hash;
    item->reasons[0].kind = RECOMMEND_REASON_POPULAR;
    item->reasons[0].weight = 1.0;
    item->reason_count = 1;
    return candidate_add(flow, item, true);
}

bool recommend_candidate_fresh(const struct recommend_flow *flow, uint64_t sku_hash)
{
    return !candidate_known(flow, sku_hash) &&
           !recommend_hashes_has(flow->excluded, flow->excluded_count, sku_hash);
}

bool recommend_candidate_list(struct recommend_flow *flow, uint64_t sku_hash)
{
    return !recommend_candidate_fresh(flow, sku_hash) ||
           candidate_add_listed(flow, sku_hash);
}

static void candidate_judge(struct recommend_flow *flow,
                            struct recommend_candidate *candidate);

/* Their other variants are judged again, and come first. */
bool recommend_candidates_withheld(struct recommend_flow *flow)
{
    const uint64_t *hashes;
    uint32_t count;
    flow->withheld_used = true;
    if (!recommend_withheld_make(flow, &hashes, &count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!candidate_add_listed(flow, hashes[i])) {
            return false;
        }
    }
    recommend_products_release(flow, hashes, count);
    flow->dropped.excluded -= count;
    for (uint32_t i = flow->name_count; count > 0 && i < flow->candidate_judge; i++) {
        struct recommend_candidate *candidate = &flow->candidates[i];
        if (candidate->product_excluded && flow->shown_count < flow->plan.count) {
            flow->dropped.excluded--;
            candidate_judge(flow, candidate);
        }
    }
    return true;
}

/* --- Judging ----------------------------------------------------------------------- */

static bool candidate_sellable(const struct recommend_flow *flow,
                               const struct inventory_availability *stock)
{
    if (flow->plan.stock == RECOMMEND_STOCK_NONE || MUTANT(stock_unchecked)) {
        return stock->sku->state == SKU_STATE_ACTIVE;
    }
    return stock->sellable;
}

bool recommend_candidate_offered(const struct recommend_flow *flow,
                                 const struct recommend_candidate *candidate)
{
    const struct inventory_availability *stock = candidate->stock;
    return stock->found && stock->sku->state == SKU_STATE_ACTIVE &&
           candidate_sellable(flow, stock);
}

/* What makes the SKU itself ineligible: counted there. NULL: nothing. */
static uint32_t *candidate_flaw(struct recommend_flow *flow,
                                const struct recommend_candidate *candidate)
{
    const struct inventory_availability *stock = candidate->stock;
    if (stock == NULL) {
        return &flow->dropped.unanswered;
    }
    if (!stock->found || stock->sku == NULL || stock->sku->state != SKU_STATE_ACTIVE) {
        return &flow->dropped.not_listed;
    }
    if (!candidate_sellable(flow, stock)) {
        return &flow->dropped.not_sellable;
    }
    if (!candidate->match.passes) {
        return &flow->dropped.filtered;
    }
    return flow->rules.no_upgrade || !filter_match(flow->rules.upgrade, stock->sku)
               ? &flow->dropped.filtered
               : NULL;
}

bool recommend_candidate_eligible(struct recommend_flow *flow,
                                  const struct recommend_candidate *candidate)
{
    return candidate_flaw(flow, candidate) == NULL;
}

/* What keeps it from being shown: counted there. NULL: nothing. */
static uint32_t *candidate_cause(struct recommend_flow *flow,
                                 const struct recommend_candidate *candidate)
{
    const struct inventory_availability *stock = candidate->stock;
    uint32_t *flaw = candidate->verdict.excluded ? &flow->dropped.filtered
                                                 : candidate_flaw(flow, candidate);
    if (flaw != NULL) {
        return flaw;
    }
    if (recommend_product_excluded(flow, recommend_product_of(flow, stock->sku))) {
        return &flow->dropped.excluded;
    }
    return recommend_group_full(flow, recommend_group_of(flow, stock->sku))
               ? &flow->dropped.not_diverse
               : NULL;
}

/* Known to be there, and to be had as it was asked for. */
static bool candidate_listed_sellable(const struct recommend_flow *flow,
                                      const struct recommend_candidate *candidate)
{
    const struct inventory_availability *stock = candidate->stock;
    return stock != NULL && stock->found && stock->sku != NULL &&
           candidate_sellable(flow, stock);
}

/* Whether somebody's actions with the item, or with any, are too old to be kept. */
static bool sku_left_out(const struct recommend_flow *flow, uint64_t place,
                         uint64_t sku_hash)
{
    const struct degree_table *table = flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS];
    return degree_table_items_at(table, place, sku_hash) > 0 ||
           degree_table_items_at(table, place, 0) > 0;
}

/* Whether evidence of the reason may lie in what is left out of histories or sessions. */
static bool reason_left_out(const struct recommend_flow *flow, uint64_t sku_hash,
                            const struct recommend_reason *reason)
{
    uint64_t place = HISTORIES_PLACE_LEFT_OUT_ANY;
    if (reason->kind == RECOMMEND_REASON_ALSO_BOUGHT ||
        reason->kind == RECOMMEND_REASON_THEN_BOUGHT) {
        place = HISTORIES_PLACE_LEFT_OUT;
    } else if (reason->kind != RECOMMEND_REASON_NEIGHBOURS &&
               (reason->kind != RECOMMEND_REASON_POPULAR ||
                reason->evidence_count == 0)) {
        return false;
    }
    return sku_left_out(flow, place, sku_hash) ||
           sku_left_out(flow, place, reason->related_sku_hash);
}

static uint32_t reasons_left_out(const struct recommend_flow *flow,
                                 const struct recommend_ranked_item *item)
{
    const struct degree_table *table = flow->tables.degrees[RECOMMEND_DEGREES_CUSTOMERS];
    uint32_t bits = 0;
    if (degree_table_stamp(table, HISTORIES_PLACE_LEFT_OUT_ANY) == 0) {
        return 0; /* of nobody, as in most stores */
    }
    for (uint32_t i = 0; i < item->reason_count; i++) {
        bits |= (uint32_t)reason_left_out(flow, item->sku_hash, &item->reasons[i]) << i;
    }
    return bits;
}

static void candidate_show(struct recommend_flow *flow,
                           const struct recommend_candidate *candidate)
{
    const struct inventory_sku *sku =
        candidate->stock != NULL ? candidate->stock->sku : NULL;
    flow->variants.changes++;
    flow->shown[flow->shown_count++] = (struct recommend_shown){
        .item = candidate->item,
        .score = candidate->item->score,
        .verdict = candidate->verdict,
        .favours = candidate->match.favours,
        .fallback = candidate->fallback,
        .sellable = candidate_listed_sellable(flow, candidate),
        .left_out = reasons_left_out(flow, candidate->item),
        .stock = candidate->stock,
        .reply = candidate->reply,
        .shard = candidate->shard,
        .product = sku != NULL ? recommend_product_of(flow, sku) : 0,
        .group = sku != NULL ? recommend_group_of(flow, sku) : 0};
}

/* What could not be shown stands behind what could; both in their order. */
static void given_judge(struct recommend_flow *flow)
{
    uint32_t first = flow->candidate_judge;
    for (unsigned behind = 0; behind < 2; behind++) {
        for (uint32_t i = first; i < flow->candidate_next; i++) {
            const struct recommend_candidate *candidate = &flow->candidates[i];
            if (candidate_listed_sellable(flow, candidate) != (behind > 0) &&
                !recommend_is_pinned(flow, candidate->sku_hash)) {
                candidate_show(flow, candidate);
            }
        }
    }
    flow->candidate_judge = flow->candidate_next;
}

static void candidate_judge(struct recommend_flow *flow,
                            struct recommend_candidate *candidate)
{
    if (flow->rules.pinned_count > 0 && recommend_is_pinned(flow, candidate->sku_hash)) {
        return;
    }
    if (candidate->verdict.excluded) {
        recommend_rules_note_dropped(flow, &candidate->verdict);
    }
    uint32_t *cause = candidate_cause(flow, candidate);
    candidate->product_excluded = cause == &flow->dropped.excluded;
    if (cause != NULL) {
        (*cause)++;
    } else if (recommend_product_shown(
                   flow, recommend_product_of(flow, candidate->stock->sku))) {
        candidate->deferred = true;
        flow->variants.deferred_count++;
        flow->variants.changes++;
    } else {
        candidate_show(flow, candidate);
    }
}

bool recommend_candidate_pin(struct recommend_flow *flow,
                             const struct recommend_candidate *candidate)
{
    bool room = flow->plan.given_count > 0 ||
                (candidate_cause(flow, candidate) == NULL &&
                 !recommend_product_shown(
                     flow, recommend_product_of(flow, candidate->stock->sku)));
    if (room) {
        candidate_show(flow, candidate);
    }
    return room;
}

void recommend_candidates_judge(struct recommend_flow *flow)
{
    if (flow->plan.given_count > 0) {
        given_judge(flow);
        return;
    }
    while (flow->candidate_judge < flow->candidate_next &&
           flow->shown_count < flow->plan.count) {
        candidate_judge(flow, &flow->candidates[flow->candidate_judge++]);
    }
}

void recommend_candidates_fill(struct recommend_flow *flow)
{
    for (uint32_t i = flow->name_count;
         i < flow->candidate_judge && flow->shown_count < flow->plan.count; i++) {
        const struct recommend_candidate *candidate = &flow->candidates[i];
        if (candidate->deferred &&
            !recommend_group_full(flow,
                                  recommend_group_of(flow, candidate->stock->sku))) {
            candidate_show(flow, candidate);
        }
    }
}

bool recommend_candidates_close(struct recommend_flow *flow)
{
    uint32_t first = flow->shown_count;
    recommend_candidates_fill(flow);
    for (uint32_t i = first; i < flow->shown_count; i++) {
        struct recommend_ranked_item *item =
            arena_copy(flow->arena, flow->shown[i].item, sizeof *item);
        if (item == NULL) {
            return false;
        }
        double before = flow->shown[i - 1].item->score;
        item->score = item->score < before ? item->score : before;
        flow->shown[i].item = item;
        flow->shown[i].score = item->score;
    }
    return recommend_rules_close(flow);
}

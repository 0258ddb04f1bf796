/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/schedule.h"

enum {
    BATCHES_MAX = 64,
    LISTING_PASSES_MAX = 8,
    LISTING_BATCH = 200,
    BATCH_SIZE_MAX = 256, /* unless more items are missing */
    /* If rules may reorder, the first batch has this many candidates more than twice the count. */
    BATCH_RULES_WINDOW = 10,
    SELECTIVE_RATIO =
        4, /* a request is selective if fewer than one in so many candidates pass */
};

static enum status go_to(struct recommend_flow *flow, enum stage_id stage)
{
    flow->stage = stage;
    return STATUS_OK;
}

static enum status finish(struct recommend_flow *flow, bool cut_short)
{
    flow->cut_short = cut_short;
    return go_to(flow, stage_fills_slots(&flow->plan) ? STAGE_slots : STAGE_answer);
}

/* --- Batches --------------------------------------------------------------------------- */

static uint32_t checked_count(const struct recommend_flow *flow)
{
    return flow->batch.first + flow->batch.count;
}

static uint32_t queued_count(const struct recommend_flow *flow)
{
    return flow->candidates.count - checked_count(flow);
}

static uint32_t missing_count(const struct recommend_flow *flow)
{
    return flow->plan.count - flow->selection.list.count;
}

/* Somewhat more than are missing, scaled by the share that has passed so far. */
static uint32_t batch_size(const struct recommend_flow *flow)
{
    uint32_t missing = missing_count(flow);
    uint32_t least = flow->targeting.reorders && flow->stock.batch_count == 0
                         ? BATCH_RULES_WINDOW + 2 * missing
                         : missing + missing / 4 + 4;
    if (!stage_pushes_down(&flow->plan) &&
        flow->budget.phases[RECOMMEND_CATALOGUE].rounds > 0) {
        return RECOMMEND_CATALOGUE_PAGE;
    }
    uint64_t size =
        (uint64_t)least * (checked_count(flow) + 1) / (flow->selection.list.count + 1);
    const uint32_t most = BATCH_SIZE_MAX / stage_min(flow->plan.skus_per_item,
                                                     4); /* leaves room for alternates */
    size = size < most ? size : most;
    return size > least ? (uint32_t)size : least;
}

/* References serve reasons and pins, which need a tier to have run. */
static bool references_due(const struct recommend_flow *flow)
{
    return flow->stock.batch_count == 0 && flow->tier.end > 0 &&
           flow->references.count > 0;
}

static enum status check_batch(struct recommend_flow *flow, uint32_t size)
{
    flow->batch = (struct candidate_batch){.first = checked_count(flow),
                                           .count = stage_min(size, queued_count(flow)),
                                           .selected = flow->selection.list.count,
                                           .with_references = references_due(flow)};
    return go_to(flow, STAGE_stock);
}

static enum status queue_if_new(struct recommend_flow *flow, uint64_t sku_hash)
{
    return candidates_is_new(&flow->candidates, sku_hash,
                             pooling_item(&flow->pooling, sku_hash))
               ? candidates_add_unranked(&flow->candidates, sku_hash, flow->env.arena)
               : STATUS_OK;
}

/* New candidates score no higher than the last one, in the order that the rules gave its batch. */
static enum status retrieve(struct recommend_flow *flow, enum stage_id from)
{
    const struct stage_candidates *candidates = &flow->candidates;
    const struct stage_verdicts *verdicts = &flow->verdicts;
    flow->tier.score_max = 1.0;
    if (queued_count(flow) > 0) {
        flow->tier.score_max = candidates->queue[candidates->count - 1].item->score;
    } else if (verdicts->count > 0) {
        flow->tier.score_max =
            verdicts->items[verdicts->count - 1].read->candidate.item->score;
    }
    return go_to(flow, from);
}

/* Repeats the tier's search, because the request needs more than its neighbour lists hold. */
static enum status retrieve_live(struct recommend_flow *flow)
{
    flow->tier.live = true;
    return retrieve(flow, STAGE_search);
}

/* --- Eligible SKUs --------------------------------------------------------------------- */

/* It opens no round, so it needs no turn of the loop. */
static enum status update_pushdown(struct recommend_flow *flow)
{
    return stage_pushdown_ops.start(&flow->pushdown, &flow->env);
}

static enum status find_eligible(struct recommend_flow *flow, bool scan)
{
    flow->tier.scan = scan;
    budget_begin_scan(&flow->budget, flow->tier.end == 0);
    TRY(update_pushdown(flow));
    return go_to(flow, STAGE_eligible);
}

/* A pass that ended with slices unread has searched those shards in part. */
static void note_unread_slices(struct recommend_flow *flow)
{
    const struct coverage_range partial = {.outcome = COVERAGE_PARTIAL};
    if (flow->eligible.pass.early || flow->eligible.knowledge == ELIGIBLE_MANY) {
        return;
    }
    for (unsigned i = 0; i < shard_map_count(flow->plan.map, SHARD_MAP_SKU); i++) {
        if (flow->eligible.cursors[i].open) {
            coverage_note(&flow->coverage, SHARD_MAP_SKU, i, &partial);
        }
    }
}

/* Whether every eligible SKU is known to be among the candidates. */
static bool eligible_exhausted(struct recommend_flow *flow)
{
    const struct sku_set *matches = &flow->matches.pool.skus;
    bool matched = matches_complete(&flow->matches);
    for (uint32_t i = 0; matched && i < matches->count; i++) {
        matched =
            !candidates_is_new(&flow->candidates, matches->hashes[i], matches->hashes[i]);
    }
    if (matched) {
        return true;
    }
    eligible_prune(&flow->eligible);
    return flow->eligible.knowledge == ELIGIBLE_ALL && flow->eligible.count == 0;
}

/* The products of the eligible SKUs. One that is queued already would only fill the lists. */
static enum status restrict_to_products(struct recommend_flow *flow)
{
    struct sku_set *items;
    uint64_t *keys;
    uint32_t count = 0;
    TRY(STAGE_NEW(&flow->env, items, 1));
    TRY(STAGE_NEW(&flow->env, keys, flow->eligible.count));
    for (uint32_t i = 0; i < flow->eligible.count; i++) {
        keys[count] = flow->eligible.skus[i].item;
        count += !hash_index_find(&flow->candidates.index, keys[count], NULL);
    }
    *items = (struct sku_set){keys, hash_list_sort(keys, count).count};
    flow->tier.within_items = items;
    return STATUS_OK;
}

/* A late shard may still read an earlier set, so each gets its own memory. */
static enum status restrict_to_eligible(struct recommend_flow *flow)
{
    struct tier *tier = &flow->tier;
    struct arena *arena = flow->env.arena;
    eligible_prune(&flow->eligible);
    uint32_t count = flow->eligible.count;
    bool arrivals = tier_has_ahead(tier, flow->plan.placement, RECOMMEND_SOURCE_ARRIVALS);
    struct sku_set *within = arena_alloc(arena, sizeof *within);
    uint64_t *hashes = arena_alloc(arena, count * sizeof *hashes);
    struct arrivals_list all = {.item_count = arrivals ? count : 0};
    all.items = arena_alloc(arena, all.item_count * sizeof *all.items);
    if (within == NULL || hashes == NULL || all.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        hashes[i] = flow->eligible.skus[i].sku_hash;
    }
    for (uint32_t i = 0; i < all.item_count; i++) {
        all.items[i] = (struct arrival){hashes[i], flow->eligible.skus[i].create_ms};
    }
    *within = (struct sku_set){.hashes = hashes, .count = count};
    tier->within_rounds = tier->depth == TIER_WITHIN ? tier->within_rounds + 1 : 0;
    tier->depth = TIER_WITHIN;
    tier->widened = true;
    tier->within = tier->within_items = within;
    TRY(flow->plan.by_product ? restrict_to_products(flow) : STATUS_OK);
    return arrivals
               ? arrivals_merge(&all, 1, flow->plan.arrivals.pool, arena, &tier->arrivals)
               : STATUS_OK;
}

/* --- Fetching for rules ------------------------------------------------------------------ */

static enum status begin_fetch(struct recommend_flow *flow)
{
    flow->fetch_waits = false;
    budget_begin_scan(&flow->budget, false);
    TRY(update_pushdown(flow));
    return go_to(flow, STAGE_fetch);
}

static enum status fetch_or_select(struct recommend_flow *flow)
{
    bool due = false;
    if (!budget_spent(&flow->budget)) {
        TRY(fetch_is_due(&flow->fetch, &flow->env, &due));
    }
    if (!due) {
        return go_to(flow, STAGE_selection);
    }
    flow->fetch_waits = flow->lists.scores != NULL && flow->lists.scores->lists_truncated;
    return flow->fetch_waits ? retrieve_live(flow) : begin_fetch(flow);
}

static enum status check_fetched(struct recommend_flow *flow)
{
    flow->batch.fetched = flow->fetch.chosen.items;
    flow->batch.fetched_count = flow->fetch.chosen.count;
    return go_to(flow, flow->batch.fetched_count > 0 ? STAGE_stock : STAGE_selection);
}

/* --- Variants -------------------------------------------------------------------------- */

/* Checks the batch again if other variants may replace dropped ones. */
static enum status retry_or_fetch(struct recommend_flow *flow)
{
    const struct alternates *alternates = &flow->verdicts.alternates;
    for (uint32_t i = 0; i < alternates->untried_count; i++) {
        TRY(hash_index_add(&flow->candidates.reopened, alternates->untried[i], 0,
                           flow->env.arena));
    }
    if (alternates->count == 0) {
        return fetch_or_select(flow);
    }
    flow->batch.fetched = alternates->items;
    flow->batch.fetched_count = alternates->count;
    return go_to(flow, STAGE_stock);
}

/* No other product qualifies, so further variants of the shown ones may fill the answer. */
static enum status queue_siblings(struct recommend_flow *flow)
{
    const struct shortlist *shown = &flow->selection.list;
    const uint32_t end = flow->candidates.count + ALTERNATES_MAX;
    for (uint32_t i = 0; i < shown->count; i++) {
        const struct candidate candidate = {shown->items[i].item,
                                            .fallback = shown->items[i].fallback};
        TRY(candidates_add_siblings(&flow->candidates, candidate, end));
    }
    flow->siblings_queued = shown->count > 0;
    return STATUS_OK;
}

/* --- Tiers ----------------------------------------------------------------------------- */

static uint32_t usable_sources(const struct recommend_flow *flow, uint32_t first,
                               uint32_t end)
{
    return stage_fills_slots(&flow->plan)
               ? 0
               : tier_sources(flow->plan.placement, first, end) & flow->seeds.sources;
}

static enum status next_tier(struct recommend_flow *flow)
{
    uint32_t first = flow->tier.end;
    uint32_t end =
        flow->plan.given_count > 0 ? tier_count(flow->plan.placement) : first + 1;
    flow->tier = (struct tier){.first = first,
                               .end = end,
                               .sources = usable_sources(flow, first, end),
                               .scan = flow->tier.scan};
    if (flow->eligible.knowledge == ELIGIBLE_ALL) {
        TRY(restrict_to_eligible(flow));
    }
    return retrieve(flow, STAGE_tokens);
}

/* Groups that have closed since the last probe shrink the set, so another probe pays. */
static bool probe_due(const struct recommend_flow *flow)
{
    if (flow->eligible.knowledge == ELIGIBLE_UNKNOWN) {
        return flow->tier.depth == TIER_LONG ||
               flow->selection.list.count * SELECTIVE_RATIO < checked_count(flow);
    }
    return !flow->tier.scan &&
           flow->eligible.pass.closed_count != flow->pushdown.closed.count;
}

/* The queue is empty, and the tier's lists were truncated. */
static enum status widen_tier(struct recommend_flow *flow)
{
    struct tier *tier = &flow->tier;
    TRY(update_pushdown(flow));
    if (probe_due(flow)) {
        return find_eligible(flow, false);
    }
    if (flow->eligible.knowledge == ELIGIBLE_MANY && tier->depth != TIER_SHORT) {
        return find_eligible(flow, true);
    }
    if (flow->eligible.knowledge != ELIGIBLE_ALL && tier->depth == TIER_SHORT) {
        tier->depth = TIER_LONG;
        tier->widened = true;
    } else {
        TRY(restrict_to_eligible(flow));
    }
    if (flow->search.wanted.sources != 0) {
        return retrieve_live(flow);
    }
    tier->content_only = flow->candidates.sources.content_truncated;
    return retrieve(flow, tier->content_only ? STAGE_search : STAGE_candidates);
}

/* --- Fallbacks ------------------------------------------------------------------------- */

/* Consecutive pages share one deadline, from feature level 2. */
static bool catalogue_due(struct recommend_flow *flow)
{
    bool slices = stage_pushes_down(&flow->plan);
    if (!catalogue_advance(&flow->catalogue, &flow->env)) {
        return false;
    }
    if (flow->budget.phase != RECOMMEND_CATALOGUE || !slices) {
        budget_begin_scan(&flow->budget, false);
    }
    return !slices || !budget_scan_spent(&flow->budget);
}

/* Other variants of the released SKUs' products are reconsidered, and come first. */
static enum status relax_exclusions(struct recommend_flow *flow)
{
    struct hash_list skus;
    flow->exclusions_relaxed = true;
    TRY(exclusions_optional(&flow->exclusions, &flow->env, &skus));
    for (uint32_t i = 0; i < skus.count; i++) {
        TRY(candidates_add_unranked(&flow->candidates, skus.hashes[i], flow->env.arena));
    }
    if (skus.count > 0) {
        products_release(&flow->products, skus);
        selection_release(&flow->selection, &flow->plan, skus.count);
    }
    return STATUS_OK;
}

/* No source and no shard has more candidates. */
static enum status last_resort(struct recommend_flow *flow)
{
    TRY(candidates_add_untried(&flow->candidates,
                               flow->candidates.count + BATCH_SIZE_MAX));
    if (queued_count(flow) > 0) {
        return check_batch(flow, UINT32_MAX);
    }
    if (flow->selection.list.count == 0 && !flow->exclusions_relaxed) {
        TRY(relax_exclusions(flow));
    }
    if (flow->plan.by_product && flow->plan.page == NULL && !flow->siblings_queued) {
        TRY(queue_siblings(flow));
    }
    return queued_count(flow) > 0 || references_due(flow)
               ? check_batch(flow, UINT32_MAX)
               : finish(flow, flow->catalogue.unfinished);
}

/* --- What comes next ------------------------------------------------------------------- */

/* The current tier has nothing to add to the queue. */
static enum status next_after_tier(struct recommend_flow *flow)
{
    uint32_t size = batch_size(flow), queued = queued_count(flow),
             missing = missing_count(flow);
    uint32_t tier = flow->tier.end;
    bool more = !flow->candidates.sources.truncated && !flow->upsell.only_similar &&
                !eligible_exhausted(flow);
    /* The batch waits for the next tier if it is certainly too small, or if that costs no round. */
    if (more && tier < tier_count(flow->plan.placement) &&
        (queued < missing || (queued < size && (usable_sources(flow, tier, tier + 1) &
                                                SOURCES_OF_SHARDS) == 0))) {
        return next_tier(flow);
    }
    if (more && queued < (stage_pushes_down(&flow->plan) ? missing : 1)) {
        bool listed = flow->eligible.knowledge == ELIGIBLE_ALL;
        if (!listed && catalogue_due(flow)) {
            TRY(update_pushdown(flow));
            return go_to(flow, STAGE_catalogue);
        }
        for (uint32_t i = 0;
             listed && i < flow->eligible.count && i < RECOMMEND_CATALOGUE_PAGE; i++) {
            TRY(queue_if_new(flow, flow->eligible.skus[i].sku_hash));
        }
    }
    return queued_count(flow) > 0 ? check_batch(flow, size) : last_resort(flow);
}

/* The next tier may have begun before the seed was read. */
static bool upsell_exhausted(const struct recommend_flow *flow)
{
    return flow->upsell.impossible ||
           (flow->upsell.only_similar && flow->tier.first > 0 &&
            (queued_count(flow) == 0 ||
             flow->candidates.queue[checked_count(flow)].fallback));
}

/* Rules reorder within a batch, so every page must then make the same batches. Otherwise earlier pages are
 * skipped unread, if the shards have decided everything about them. */
static enum status check_listed(struct recommend_flow *flow)
{
    const bool first = flow->stock.batch_count == 0;
    if (flow->targeting.reorders) {
        return check_batch(flow,
                           first ? BATCH_RULES_WINDOW + 2 * plan_page_size(&flow->plan)
                                 : LISTING_BATCH);
    }
    if (first && !flow->targeting.has_pins && !flow->listing.approximate) {
        flow->batch.first = flow->listing.skipped =
            stage_min(flow->plan.listing.offset, queued_count(flow));
        flow->plan.count -= flow->listing.skipped;
        return check_batch(flow, flow->plan.count + 2);
    }
    return check_batch(flow, stage_min(batch_size(flow), BATCH_SIZE_MAX));
}

/* Another pass finds the matches that were cut, and other variants of the dropped ones. */
static enum status next_for_listing(struct recommend_flow *flow)
{
    const struct shortlist *shown = &flow->selection.list;
    struct stage_listing *listing = &flow->listing;
    uint32_t count = 0;
    uint64_t *seen;
    if (queued_count(flow) > 0) {
        return check_listed(flow);
    }
    bool complete =
        listing->count == 0 ||
        (!listing->more && shown->count + listing->skipped >= checked_count(flow));
    if (complete || listing->passes == LISTING_PASSES_MAX) {
        return finish(flow, !complete && listing->more);
    }
    TRY(STAGE_NEW(&flow->env, seen, listing->count + shown->count));
    for (uint32_t i = 0; i < listing->count; i++) {
        uint32_t place;
        if (hash_index_find(&flow->candidates.index, listing->found[i].sku_hash,
                            &place)) {
            seen[count++] = place < listing->skipped ? listing->found[i].group
                                                     : listing->found[i].sku_hash;
        }
    }
    for (uint32_t i = 0; i < shown->count; i++) {
        seen[count] = shown->items[i].product;
        count += seen[count] != 0;
    }
    TRY(update_pushdown(flow));
    TRY(listing_continue(listing, &flow->env, (struct hash_list){seen, count},
                         flow->pushdown.closed));
    return retrieve(flow, STAGE_listing);
}

static enum status next_for_placement(struct recommend_flow *flow)
{
    bool late = budget_spent(&flow->budget) || flow->stock.batch_count >= BATCHES_MAX;
    bool truncated = flow->candidates.sources.truncated;
    if (missing_count(flow) == 0 || late || upsell_exhausted(flow)) {
        return finish(flow, late);
    }
    if (flow->listing.passes > 0) {
        return next_for_listing(flow);
    }
    if (truncated && !stage_pushes_down(&flow->plan) &&
        queued_count(flow) < batch_size(flow)) {
        flow->tier.widened = true;
        return retrieve(flow, STAGE_candidates);
    }
    if (truncated && queued_count(flow) == 0 && !eligible_exhausted(flow)) {
        return widen_tier(flow);
    }
    return next_after_tier(flow);
}

static enum status next_for_given(struct recommend_flow *flow)
{
    bool late = budget_spent(&flow->budget);
    if (candidates_need_live_search(&flow->candidates)) {
        return retrieve_live(flow);
    }
    if (flow->stock.batch_count == 0) {
        return check_batch(flow, UINT32_MAX);
    }
    /* If nothing is sellable, a probe tells whether the channel is the cause. */
    if (!late && stage_pushes_down(&flow->plan) && flow->plan.demand.channel.size > 0 &&
        !flow->selection.list.items[0].sellable && flow->stage != STAGE_eligible) {
        return find_eligible(flow, false);
    }
    return finish(flow, late);
}

static enum status next_after_preparation(struct recommend_flow *flow)
{
    bool given = flow->plan.given_count > 0;
    if (!given && (flow->enrollment.trial.holdout || stage_fills_slots(&flow->plan))) {
        return finish(flow, false);
    }
    return !given && stage_pushes_down(&flow->plan) && flow->preferences.filter_narrows &&
                   !stage_lists_matches(&flow->plan)
               ? find_eligible(flow, false)
               : next_tier(flow);
}

enum status schedule_next(struct recommend_flow *flow)
{
    if (flow->stage < STAGE_tokens) {
        return next_after_preparation(flow);
    }
    if (flow->fetch_waits) {
        return begin_fetch(flow);
    }
    if (flow->stage == STAGE_slots) {
        return go_to(flow, STAGE_answer);
    }
    if (flow->stage == STAGE_pins) {
        return retry_or_fetch(flow);
    }
    if (flow->stage == STAGE_fetch) {
        return check_fetched(flow);
    }
    if (flow->stage == STAGE_eligible) {
        note_unread_slices(flow);
    }
    for (uint32_t i = 0; flow->stage == STAGE_catalogue && i < flow->catalogue.page.count;
         i++) {
        TRY(queue_if_new(flow, flow->catalogue.page.hashes[i]));
    }
    return flow->plan.given_count > 0 ? next_for_given(flow) : next_for_placement(flow);
}

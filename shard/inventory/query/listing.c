/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a listing in slices, and keeps the best match of each product. */
#include "shard/inventory/query/listing_private.h"

#include "shard/base/sorted.h"
#include "shard/inventory/query/location_set.h"

enum {

    PREFETCH_DISTANCE = 24,
    FAVOURED_FILTER_BITS = 1 << 15,
    MICROS = 1000000,
};

static enum status hashes_index(const uint64_t *hashes, uint32_t count,
                                struct arena *arena, struct hash_index *out)
{
    TRY(hash_index_reserve(out, count, arena));
    for (uint32_t i = 0; i < count; i++) {
        (void)hash_index_number(out, hashes[i]);
    }
    return STATUS_OK;
}

static enum status run_begin(struct listing_slice *slice)
{
    const struct eligibility_query *query = &slice->query->eligible;
    struct listing_run *run = slice->run;
    run->page.best = run->best =
        arena_alloc(run->arena, 2 * sizeof *run->best * query->limit);
    run->page.favoured = run->favoured_matches =
        arena_alloc(run->arena, (query->favoured_count + 1) * sizeof *run->best);
    run->batch.remaining = 1;
    for (uint32_t i = 0; i < slice->query->facet_count; i++) {
        run->counts_prices |= slice->query->facets[i].field == SKU_TERM_PRICE;
    }
    run->favoured_filter = arena_zalloc(run->arena, FAVOURED_FILTER_BITS / 8);
    for (uint32_t i = 0; i < query->favoured_count; i++) {
        run->favoured_filter[query->favoured[i] % FAVOURED_FILTER_BITS / 64] |=
            UINT64_C(1) << query->favoured[i] % 64;
    }
    run->page.facets =
        arena_alloc(run->arena, LISTING_FACETS_MAX * sizeof *run->page.facets);
    TRY(hashes_index(query->favoured, query->favoured_count, run->arena, &run->favoured));
    TRY(hashes_index(slice->query->excluded, slice->query->excluded_count, run->arena,
                     &run->excluded));
    if (slice->query->offers.size > 0) {
        TRY(slice->query->open_offers(slice->query->offers, slice->scan.scope.now_ms,
                                      run->arena, &run->pricer));
    }
    return listing_tests_parse(slice);
}

static void best_cut(struct listing_run *run, uint32_t limit)
{
    if (run->page.best_count > limit) {
        listing_keep_best(run->best, run->page.best_count, limit);
        run->page.best_count = limit;
        run->page.eligible.more = true;
        run->floor = run->best[limit - 1];
    }
}

static inline void best_offer(struct listing_run *run, uint32_t limit,
                              const struct listing_match *match)
{
    if (!listing_before(match, &run->floor)) {
        return;
    }
    run->best[run->page.best_count++] = *match;
    if (run->page.best_count == 2 * limit) {
        best_cut(run, limit);
    }
}

/* Makes room for a product for every other candidate that is left of the batch. */
static enum status products_grow(struct listing_run *run)
{
    TRY(hash_index_reserve(&run->products,
                           (run->batch.count - run->batch.checked) / 2 + 1, run->arena));
    struct listing_match *grown =
        arena_alloc(run->arena, run->products.capacity / 2 * sizeof *grown);
    if (run->products.count > 0) {
        memcpy(grown, run->of_product, run->products.count * sizeof *grown);
    }
    run->of_product = grown;
    return STATUS_OK;
}

static inline void run_note_product(struct listing_run *run, uint32_t number,
                                    uint32_t product)
{
    if (run->facets.members != NULL) {
        run->facets.members[run->facets.count++] = (struct facet_member){number, product};
    }
}

static void run_note_kit(struct listing_slice *slice, uint32_t number)
{
    const struct sku_row *row = sku_index_row(slice->inventory->index, number);
    struct listing_page *page = &slice->run->page;
    struct inventory_sku sku;
    if (page->kit_count == LISTING_KITS_MAX) {
        page->approximate = true;
        return;
    }
    if (page->kits == NULL) {
        page->kits =
            arena_alloc(slice->run->arena, LISTING_KITS_MAX * sizeof *page->kits);
    }
    row_scan_decode(&slice->scan, row, &sku);
    page->kits[page->kit_count++] =
        (struct listing_kit){row->node.hash, arena_slice(slice->run->arena, sku.kit)};
}

/* From 1 to `end` + 2. */
static int64_t price_rank(enum listing_order order, int64_t end,
                          const struct inventory_money *price)
{
    int64_t micros = price->units < 0 || price->nanos < 0 ? 0
                     : price->units < end / MICROS
                         ? price->units * MICROS + price->nanos / (MONEY_NANOS / MICROS)
                         : end;
    return !money_given(price)
               ? 1
               : 2 + (order == LISTING_DEAREST_FIRST ? micros : end - micros);
}

/* Without `marks_weak`, the ranks must equal those of shards at level 4. */
static int64_t sorted_value_end(const struct listing_query *query)
{
    return INT64_C(1) << (query->ranking.marks_weak ? 58 : 61);
}

bool listing_match_costs(const struct listing_query *query,
                         const struct listing_match *match,
                         const struct inventory_money *price)
{
    const int64_t end = sorted_value_end(query);
    return match->rank % (uint64_t)(2 * end) ==
           (uint64_t)price_rank(query->order, end, price);
}

static uint64_t sorted_rank(const struct listing_slice *slice, uint32_t number,
                            uint32_t relevance, const struct inventory_money *price)
{
    const struct listing_query *query = slice->query;
    const int64_t end = sorted_value_end(query);
    const uint32_t strongest = 1 + (query->ranking.marks_weak ? WEAKNESS_MAX : 0);
    const int64_t strength =
        relevance_grade(relevance) > GRADE_SOME_WORDS
            ? strongest - (relevance >> RELEVANCE_WEAKNESS_SHIFT & WEAKNESS_MAX)
            : 0;
    const int64_t value =
        listing_is_by_price(query->order)
            ? price_rank(query->order, end, price)
            : end +
                  sku_index_arrival_ms(slice->inventory->index, number, INT64_MAX) % end;
    return (uint64_t)(value + strength * 2 * end);
}

static bool run_has_stock(struct listing_slice *slice, uint32_t at,
                          const struct sku_summary *sku, unsigned doubts)
{
    const struct listing_query *query = slice->query;
    const size_t kit =
        LOWER_BOUND(i, query->sold_out_count, query->sold_out[i] < sku->hash);
    struct inventory_money unused;
    return (doubts & DOUBT_SOLD_OUT) == 0 &&
           (kit == query->sold_out_count || query->sold_out[kit] != sku->hash) &&
           ((doubts & DOUBT_STOCK) == 0 ||
            listing_admits(slice, at, DOUBT_STOCK, &unused));
}

static inline bool run_favours(const struct listing_run *run, uint64_t hash)
{
    return (run->favoured_filter[hash % FAVOURED_FILTER_BITS / 64] >> hash % 64 & 1) !=
               0 &&
           hash_index_find(&run->favoured, hash, NULL) &&
           run->page.favoured_count < run->favoured.count;
}

/* From level 5, the favoured include terms of products. */
static void run_offer_product(struct listing_run *run, uint32_t limit,
                              const struct listing_match *best)
{
    if (best->sku_hash != 0 && run_favours(run, best->group)) {
        run->favoured_matches[run->page.favoured_count++] = *best;
    } else {
        best_offer(run, limit, best);
    }
}

static enum status run_take(struct listing_slice *slice, uint32_t number,
                            const struct listing_match *match)
{
    struct listing_run *run = slice->run;
    const bool favoured = run_favours(run, match->sku_hash);
    if (favoured) {
        run->favoured_matches[run->page.favoured_count++] = *match;
    }
    if (match->group == match->sku_hash) {
        run->page.singles++;
        run_note_product(run, number, UINT32_MAX);
        if (!favoured) {
            best_offer(run, slice->query->eligible.limit, match);
        }
        return STATUS_OK;
    }
    uint32_t known = run->products.count;
    if (2 * known == run->products.capacity) {
        TRY(products_grow(run));
    }
    uint32_t product = hash_index_number(&run->products, match->group);
    run_note_product(run, number, product);
    if (product == known) {
        run->of_product[product] = (struct listing_match){.group = match->group};
    }
    if (!favoured && listing_before(match, &run->of_product[product])) {
        run->of_product[product] = *match;
    }
    return STATUS_OK;
}

/* The summary of a later candidate, and the slot of a nearer one's product. */
__attribute__((always_inline)) static inline void
run_prefetch(const struct listing_run *run, const struct sku_summary *summaries,
             uint32_t at)
{
    const uint32_t *numbers = run->batch.numbers + at;
    if (at + PREFETCH_DISTANCE >= run->batch.count) {
        return;
    }
    memory_prefetch(&summaries[numbers[PREFETCH_DISTANCE]].hash);
    memory_prefetch(&summaries[numbers[PREFETCH_DISTANCE]].kit);
    if (run->products.count > 0) {
        memory_prefetch(
            &run->products.slots[summaries[numbers[PREFETCH_DISTANCE / 4]].product &
                                 (run->products.capacity - 1)]);
    }
}

static enum status run_check_batch(struct listing_slice *slice, uint64_t work_max)
{
    const struct sku_summary *summaries = sku_index_summaries(slice->inventory->index);
    struct listing_run *run = slice->run;
    struct listing_batch *batch = &run->batch;
    const unsigned admitting =
        slice->query->sold_out_last ? DOUBT_PRICE | DOUBT_DOCUMENT : UINT8_MAX;
    for (; batch->checked < batch->count && slice->scan.work < work_max;
         slice->scan.work++) {
        uint32_t at = batch->checked++, number = batch->numbers[at],
                 relevance = batch->relevances[at];
        const struct sku_summary *sku = &summaries[number];
        run_prefetch(run, summaries, at);
        struct inventory_money price = {0};
        unsigned doubts = batch->doubts[at] | (sku->allotted ? DOUBT_STOCK : 0U);
        struct listing_match match = {
            .rank = relevance,
            .detail = (uint64_t)sku->tie << 32 |
                      (relevance & ~((uint32_t)WEAKNESS_MAX << RELEVANCE_WEAKNESS_SHIFT)),
            .sku_hash = sku->hash,
            .group = sku->product != 0 && !slice->query->separate_variants ? sku->product
                                                                           : sku->hash};
        if (sku->hash == 0 ||
            (run->excluded.count > 0 &&
             (hash_index_find(&run->excluded, match.sku_hash, NULL) ||
              hash_index_find(&run->excluded, match.group, NULL))) ||
            ((doubts & admitting) != 0 &&
             !listing_admits(slice, at, doubts & admitting, &price))) {
            continue;
        }
        if (slice->query->order != LISTING_BY_RELEVANCE) {
            match.rank = sorted_rank(slice, number, relevance, &price);
        }
        if (slice->query->sold_out_last && run_has_stock(slice, at, sku, doubts)) {
            match.rank |= LISTING_RANK_IN_STOCK;
        }
        if (run->counts_prices &&
            !price_ranges_add(&run->page.prices, &price, run->arena)) {
            run->page.approximate = true;
        }
        if (sku->kit && slice->query->lists_kits) {
            run_note_kit(slice, number);
        }
        TRY(run_take(slice, number, &match));
    }
    return STATUS_OK;
}

static void run_name_products(struct listing_run *run)
{
    struct listing_page *page = &run->page;
    page->product_count = run->products.count < LISTING_PRODUCTS_MAX
                              ? run->products.count
                              : LISTING_PRODUCTS_MAX;
    page->singles += run->products.count - page->product_count;
    page->approximate |= run->products.count > page->product_count;
    page->products =
        arena_alloc(run->arena, page->product_count * sizeof *page->products);
    for (uint32_t i = 0; i < page->product_count; i++) {
        page->products[i] = run->of_product[i].group;
    }
}

static enum status run_advance(struct listing_slice *slice, uint64_t work_max,
                               bool *out_done)
{
    struct listing_run *run = slice->run;
    const uint32_t limit = slice->query->eligible.limit;
    if (run->best == NULL) {
        TRY(run_begin(slice));
    }
    while (slice->scan.work < work_max && !*out_done) {
        if (run->batch.checked < run->batch.count) {
            TRY(run_check_batch(slice, work_max));
        } else if (run->batch.remaining > 0) {
            TRY(listing_batch_next(slice));
            listing_facets_reserve(slice);
        } else if (run->products_offered < run->products.count) {
            for (; run->products_offered < run->products.count &&
                   slice->scan.work < work_max;
                 slice->scan.work++) {
                run_offer_product(run, limit, &run->of_product[run->products_offered++]);
            }
        } else if (run->page.facet_count < slice->query->facet_count) {
            listing_facets_count(slice, work_max);
        } else {
            best_cut(run, limit);
            if (slice->query->counts) {
                run_name_products(run);
            }
            *out_done = true;
        }
    }
    return STATUS_OK;
}

enum status inventory_list(const struct inventory *inventory,
                           const struct listing_query *query, struct slicing *slicing,
                           struct arena *arena, struct listing_page *out)
{
    const struct eligibility_query *eligible = &query->eligible;
    struct listing_run run;
    struct listing_slice slice = {.inventory = inventory,
                                  .query = query,
                                  .run = &run,
                                  .stock = {.location_ids = eligible->location_ids,
                                            .location_count = eligible->location_count,
                                            .demand = eligible->demand}};
    struct location_set locations;
    bool done = false;
    if (eligible->limit < 1 || eligible->limit > LISTING_MATCHES_MAX ||
        eligible->condition_count > ELIGIBILITY_CONDITIONS_MAX) {
        return STATUS_INVALID;
    }
    if (!slicing_resume(slicing, &run, sizeof run) || run.index != inventory->index ||
        run.number_end > sku_index_number_end(inventory->index)) {
        run = (struct listing_run){.arena = arena_child(arena, 0),
                                   .index = inventory->index};
    }
    run.number_end = sku_index_number_end(inventory->index);
    const struct arena mark = *run.arena;
    location_set_attach(&locations, inventory->options.hash_seed, &slice.stock);
    enum status status = row_scan_init(&slice.scan, (struct slice){0},
                                       eligible->price_scope, eligible->now_ms);
    if (status == STATUS_OK) {
        status =
            run_advance(&slice, slicing != NULL ? FILTER_SLICE_WORK : UINT64_MAX, &done);
    }
    row_scan_close(&slice.scan);
    TRY(status);
    if (!arena_keep(run.arena, &mark)) {
        return STATUS_OVERLOADED;
    }
    *out = run.page;
    return done || slicing == NULL ? STATUS_OK
                                   : slicing_pause(slicing, arena, &run, sizeof run);
}

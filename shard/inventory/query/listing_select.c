/* SPDX-License-Identifier: Apache-2.0 */
/* Which SKUs a listing has. The bitmaps decide what they can, then the summaries, and last the rows. */
#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/query/item_facts.h"
#include "shard/inventory/query/listing_private.h"
#include "shard/inventory/word_index.h"

enum {
    BATCH_TERMS_MAX = 1 << 18, /* candidates times terms */
    BATCH_TERMS_PER_WORK = 4,
    BATCH_MIN = 8192,
    OFFER_BITS = 64,
    OFFER_WORK = 4,
};

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
static bool reads_only_prices(const struct filter *filter)
{
    bool only = filter->kind != FILTER_TEST || filter->field == FILTER_PRICE ||
                filter->field == FILTER_CURRENCY || filter->field == FILTER_FACT;
    for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
        only = only && reads_only_prices(part);
    }
    return only;
}

static void listing_test_add(struct listing_run *run, const struct filter *filter,
                             struct slice text, bool excludes)
{
    const struct filter_measures measures = filter_measure(filter);
    struct listing_test *test = &run->tests[run->test_count++];
    *test = (struct listing_test){.filter = filter,
                                  .excludes = excludes,
                                  .reads_facts = excludes && measures.facts != 0};
    filter_cost_add(&test->cost, text);
    test->cost.tests = measures.tests;
    test->cost.searches =
        test->cost.searches < measures.tests ? test->cost.searches : measures.tests;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FILTER_DEPTH_MAX */
static void listing_terms_add(struct listing_slice *slice, const struct filter *filter)
{
    const struct listing_query *query = slice->query;
    if (filter->kind == FILTER_AND && !filter->negated) {
        for (const struct filter *part = filter->parts; part != NULL; part = part->next) {
            listing_terms_add(slice, part);
        }
    } else if (!query->relaxed || query->facet_count == 0 ||
               !listing_tests_only(filter, query->facets)) {
        listing_test_add(slice->run, filter, query->eligible.filter, false);
    }
}

enum status listing_tests_parse(struct listing_slice *slice)
{
    const struct eligibility_query *query = &slice->query->eligible;
    struct listing_run *run = slice->run;
    const struct filter *filter;
    struct problem problem;
    TRY(offer_filter_parse(arena_slice(run->arena, query->filter),
                           slice->scan.scope.now_ms, run->arena, &filter, &problem));
    run->tests = arena_alloc(run->arena,
                             (filter_measure(filter).tests + query->condition_count + 1) *
                                 sizeof *run->tests);
    if (filter != NULL) {
        listing_terms_add(slice, filter);
    }
    for (uint32_t i = 0; i < query->condition_count; i++) {
        TRY(item_facts_parse(arena_slice(run->arena, query->conditions[i]),
                             slice->scan.scope.now_ms, run->arena, &filter));
        if (filter == NULL) {
            return STATUS_BAD_FILTER;
        }
        listing_test_add(run, filter, query->conditions[i], true);
    }
    return STATUS_OK;
}

/* Narrows `skus`, and adds to `suspects` those that a condition may leave out. Returns the doubts about all. */
static unsigned tests_narrow(struct listing_slice *slice, roaring_bitmap_t *skus,
                             roaring_bitmap_t *suspects)
{
    unsigned doubts =
        listing_is_by_price(slice->query->order) || slice->run->counts_prices
            ? DOUBT_PRICE
            : 0;
    for (uint32_t i = 0; i < slice->run->test_count; i++) {
        struct listing_test *test = &slice->run->tests[i];
        bool exact = true;
        roaring_bitmap_t *found =
            filter_candidates(test->filter, slice->inventory, &slice->scan.scope, &exact);
        test->open = !exact;
        if (!test->excludes) {
            roaring_bitmap_and_inplace(skus, found);
            doubts |= exact                             ? 0
                      : reads_only_prices(test->filter) ? DOUBT_PRICE
                                                        : DOUBT_DOCUMENT;
        } else if (exact) {
            roaring_bitmap_andnot_inplace(skus, found);
        } else {
            roaring_bitmap_or_inplace(suspects, found);
        }
        roaring_bitmap_free(found);
    }
    return doubts;
}

/* Takes the first of `skus`, and removes the others from it. */
static void batch_fill(struct listing_slice *slice, roaring_bitmap_t *skus,
                       uint32_t terms)
{
    struct listing_batch *batch = &slice->run->batch;
    uint32_t count = (uint32_t)roaring_bitmap_get_cardinality(skus), most;
    terms += slice->run->pricer != NULL ? slice->run->pricer->count : 0;
    most = BATCH_TERMS_MAX / (terms + 2);
    most = most > BATCH_MIN ? most : BATCH_MIN;
    batch->count = count < most ? count : most;
    batch->remaining = count - batch->count;
    batch->checked = 0;
    if (batch->remaining > 0 && roaring_bitmap_select(skus, batch->count, &batch->end)) {
        roaring_bitmap_remove_range(skus, batch->end,
                                    (uint64_t)roaring_bitmap_maximum(skus) + 1);
    }
    if (batch->count >= batch->capacity) {
        batch->capacity = batch->count + 1;
        batch->numbers =
            arena_alloc(slice->run->arena, batch->capacity * sizeof *batch->numbers);
        batch->relevances =
            arena_alloc(slice->run->arena, batch->capacity * sizeof *batch->relevances);
        batch->doubts = arena_alloc(slice->run->arena, batch->capacity);
        batch->offers =
            slice->run->pricer != NULL
                ? arena_alloc(slice->run->arena, batch->capacity * sizeof *batch->offers)
                : NULL;
    }
    roaring_bitmap_to_uint32_array(skus, batch->numbers);
    slice->scan.work += (uint64_t)batch->count * terms / BATCH_TERMS_PER_WORK;
}

/* Frees `skus`. */
static void batch_doubt(struct listing_batch *batch, roaring_bitmap_t *skus,
                        uint8_t doubt)
{
    for (uint32_t i = roaring_bitmap_is_empty(skus) ? batch->count : 0; i < batch->count;
         i++) {
        if (roaring_bitmap_contains(skus, batch->numbers[i])) {
            batch->doubts[i] |= doubt;
        }
    }
    roaring_bitmap_free(skus);
}

/* Notes which offers may apply to each of the batch's `skus`. */
static void batch_find_offers(struct listing_slice *slice, const roaring_bitmap_t *skus)
{
    const struct listing_pricer *pricer = slice->run->pricer;
    struct listing_batch *batch = &slice->run->batch;
    uint32_t *numbers = memory_alloc(batch->capacity * sizeof *numbers);
    memset(batch->offers, 0, batch->count * sizeof *batch->offers);
    for (uint32_t i = 0; i < pricer->count; i++) {
        const struct listing_offer *offer = &pricer->offers[i];
        bool exact = !offer->needs_row && pricer->count <= OFFER_BITS;
        roaring_bitmap_t *found = offer->items != NULL
                                      ? filter_candidates(offer->items, slice->inventory,
                                                          &slice->scan.scope, &exact)
                                      : roaring_bitmap_copy(skus);
        roaring_bitmap_and_inplace(found, skus);
        roaring_bitmap_to_uint32_array(found, numbers);
        for (uint64_t n = 0, at = 0, count = roaring_bitmap_get_cardinality(found);
             n < count; n++) {
            while (batch->numbers[at] != numbers[n]) {
                at++;
            }
            batch->offers[at] |= UINT64_C(1) << i % OFFER_BITS;
            batch->doubts[at] |= exact ? 0 : DOUBT_DOCUMENT;
        }
        roaring_bitmap_free(found);
    }
    free(numbers);
}

enum status listing_batch_next(struct listing_slice *slice)
{
    const struct listing_query *query = slice->query;
    struct listing_batch *batch = &slice->run->batch;
    TRY(row_scan_set_words(&slice->scan, query->eligible.words));
    struct eligibility_query listed = query->eligible;
    listed.in_stock &= !query->sold_out_last;
    roaring_bitmap_t *skus = eligibility_stocked(slice->inventory, &listed,
                                                 &slice->run->page.eligible),
                     *suspects = roaring_bitmap_create();
    ASSERT(suspects != NULL);
    roaring_bitmap_remove_range(skus, 0, batch->end);
    unsigned doubts = tests_narrow(slice, skus, suspects);
    if (slice->scan.has_words) {
        struct word_search *search = word_search_open(
            sku_index_words(slice->inventory->index), &slice->scan.words);
        word_search_select(search, &query->ranking, skus);
        batch_fill(slice, skus, slice->scan.words.term_count);
        word_search_score(search, &query->ranking, skus, batch->numbers,
                          batch->relevances);
        word_search_close(search);
    } else {
        batch_fill(slice, skus, 0);
        for (uint32_t i = 0; i < batch->count; i++) {
            batch->relevances[i] =
                relevance_of(GRADE_ALL_WORDS, RELEVANCE_SCORE_ONE, false);
        }
    }
    if (query->eligible.in_stock && eligibility_doubts_stock(&query->eligible)) {
        doubts |= DOUBT_STOCK;
    }
    memset(batch->doubts, (int)doubts, batch->count);
    batch_doubt(batch, suspects, DOUBT_DOCUMENT);
    if (query->sold_out_last) {
        roaring_bitmap_t *stocked = eligibility_stocked(
            slice->inventory, &query->eligible, &slice->run->page.eligible);
        batch_doubt(batch, roaring_bitmap_andnot(skus, stocked), DOUBT_SOLD_OUT);
        roaring_bitmap_free(stocked);
    }
    if (slice->run->pricer != NULL) {
        batch_find_offers(slice, skus);
    }

    roaring_bitmap_free(skus);
    return STATUS_OK;
}

static bool summary_has_price(const struct sku_summary *summary,
                              const struct price_scope *scope)
{
    return !summary->list_priced && (scope->currency[0] == '\0' ||
                                     currency_equal(scope->currency, summary->currency));
}

/* `row` is NULL if the SKU has only its price. */
static struct inventory_money offered_price(struct listing_slice *slice, uint64_t offers,
                                            const struct sku_row *row,
                                            const struct inventory_sku *sku)
{
    struct listing_pricer *pricer = slice->run->pricer;
    struct inventory_availability stock = {0};
    slice->scan.work += OFFER_WORK * (uint64_t)__builtin_popcountll(offers);
    if (row != NULL) {
        int64_t quantity =
            slice->stock.demand.quantity > 0 ? slice->stock.demand.quantity : 1;
        stock.available = row_scan_available(&slice->scan, &slice->stock, row);
        stock.expire_ms = row->lots != SKU_LOTS_NONE
                              ? read_expiry(row, &slice->stock, quantity, quantity)
                              : 0;
        slice->scan.work += pricer->work;
    }
    return pricer->price(pricer, offers, sku, row != NULL ? &stock : NULL);
}

bool listing_admits(struct listing_slice *slice, uint32_t at, unsigned doubts,
                    struct inventory_money *out_price)
{
    const struct listing_batch *batch = &slice->run->batch;
    const uint32_t number = batch->numbers[at];
    const struct sku_index *index = slice->inventory->index;
    const struct sku_summary *summary = &sku_index_summaries(index)[number];
    struct filter_fact facts[ITEM_FACTS];
    struct inventory_sku sku;
    if ((doubts & DOUBT_STOCK) != 0 && slice->query->eligible.in_stock &&
        !row_scan_sellable(&slice->scan, &slice->stock, sku_index_row(index, number))) {
        return false;
    }
    if (doubts == DOUBT_STOCK) {
        return true;
    }
    bool decodes =
        doubts >= DOUBT_DOCUMENT || !summary_has_price(summary, &slice->scan.scope);
    if (decodes) {
        row_scan_decode(&slice->scan, sku_index_row(index, number), &sku);
    } else {
        sku.price = (struct inventory_money){.units = summary->price_units,
                                             .nanos = summary->price_nanos};
        memcpy(sku.price.currency, summary->currency, sizeof summary->currency);
    }
    *out_price =
        batch->offers != NULL && batch->offers[at] != 0 && money_given(&sku.price)
            ? offered_price(slice, batch->offers[at],
                            decodes ? sku_index_row(index, number) : NULL, &sku)
            : sku.price;
    for (uint32_t i = 0; i < slice->run->test_count; i++) {
        const struct listing_test *test = &slice->run->tests[i];
        if (!test->open || (test->excludes && (doubts & DOUBT_DOCUMENT) == 0)) {
            continue;
        }
        if (test->reads_facts) {
            item_facts_of(&sku,
                          row_scan_available(&slice->scan, &slice->stock,
                                             sku_index_row(index, number)),
                          ITEM_DEMAND_UNKNOWN, facts);
        }
        slice->scan.work +=
            decodes ? filter_sku_work(test->cost, &sku) : test->cost.tests;
        if (test->excludes ? filter_match_facts(test->filter, &sku, facts)
                           : !offer_filter_match(test->filter, &sku, out_price)) {
            return false;
        }
    }
    return true;
}

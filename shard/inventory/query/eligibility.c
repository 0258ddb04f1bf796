/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/eligibility.h"

#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/inventory/query/filter_private.h"
#include "shard/inventory/query/item_facts.h"
#include "shard/inventory/query/location_set.h"
#include "shard/inventory/query/row_scan.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/word_index.h"

enum {
    /* With more locations, the channel's bitmap selects and the rows decide. */
    ELIGIBILITY_LOCATIONS_UNITED_MAX = 32,
    /* Sparse candidates are sorted by hash. Dense ones are met by walking the table in hash order,
     * which stops as soon as the slice is full. */
    ELIGIBILITY_SORTED_ALWAYS = 4096,
    ELIGIBILITY_WALK_WORK = 3, /* of stepping to a row */
    ELIGIBILITY_WALK_BATCH = 32,
    ELIGIBILITY_TEST_WORK = 100, /* of parsing a test and looking it up */
};

/* One slice being read. */
struct reading {
    const struct inventory *inventory;
    const struct eligibility_query *query;
    struct inventory_query stock; /* the locations and the demand */
    struct row_scan scan;
    roaring_bitmap_t *candidates;
    bool exact; /* every candidate matches the filter */
    const struct filter
        *condition; /* of the current group, unless the bitmaps decide it */
    struct filter_cost condition_cost;
    uint64_t from;
    uint32_t limit; /* of out->count */
    uint64_t *hashes;
    int64_t *create_ms;
    eligibility_match_visit *visit; /* set if the matches are visited instead of listed */
    void *visit_context;
    struct eligibility_slice *out;
};

/* --- Locations ----------------------------------------------------------------------- */

static const struct location_row *location_next(const struct inventory *inventory,
                                                const struct location_row *row)
{
    struct table_node *node =
        table_next(&inventory->locations, row != NULL ? &row->node : NULL);
    return node != NULL ? CONTAINER_OF(node, struct location_row, node) : NULL;
}

/* The first location after `row` (NULL: the first of all) that serves the channel. */
static const struct location_row *location_serving(const struct inventory *inventory,
                                                   const struct location_row *row,
                                                   struct slice channel)
{
    do {
        row = location_next(inventory, row);
    } while (row != NULL && !read_channel_served(row->view, channel));
    return row;
}

static void locations_check(const struct reading *reading)
{
    const struct eligibility_query *query = reading->query;
    for (uint32_t i = query->location_count; i > 0; i--) {
        if (state_location_find(reading->inventory, query->location_ids[i - 1]) == NULL) {
            reading->out->location_missing = i;
        }
    }
    reading->out->channel_unserved =
        query->demand.channel.size > 0 &&
        location_serving(reading->inventory, NULL, query->demand.channel) == NULL;
}

/* --- Candidates ---------------------------------------------------------------------- */

/* Frees `other`. The first slice counts what this rules out. */
static uint32_t candidates_intersect(struct reading *reading, roaring_bitmap_t *other)
{
    uint64_t before = roaring_bitmap_get_cardinality(reading->candidates);
    roaring_bitmap_and_inplace(reading->candidates, other);
    roaring_bitmap_free(other);
    return reading->query->from == 0
               ? (uint32_t)(before - roaring_bitmap_get_cardinality(reading->candidates))
               : 0;
}

static roaring_bitmap_t *candidates_in_stock(const struct reading *reading)
{
    const struct inventory *inventory = reading->inventory;
    const struct eligibility_query *query = reading->query;
    const struct inventory_demand *demand = &query->demand;
    const bool by_channel = query->location_count == 0 ||
                            query->location_count > ELIGIBILITY_LOCATIONS_UNITED_MAX;
    roaring_bitmap_t *bitmap =
        by_channel ? roaring_bitmap_copy(stock_cache_skus(inventory, demand))
                   : roaring_bitmap_create();
    ASSERT(bitmap != NULL);
    sku_index_unite(inventory->index,
                    sku_term_present(inventory->options.hash_seed, SKU_TERM_UNTRACKED,
                                     (struct slice){0}),
                    bitmap);
    for (uint32_t i = 0; i < query->location_count; i++) {
        const struct location_row *row =
            state_location_find(inventory, query->location_ids[i]);
        /* The channel's bitmap lacks the locations that sell only if they are named. */
        if (row != NULL && location_sells(row, demand->channel, true) &&
            !(by_channel && location_sells(row, demand->channel, false))) {
            sku_index_unite(inventory->index,
                            sku_index_stock_term(inventory->index,
                                                 demand->allow_backorder, row->node.id),
                            bitmap);
        }
    }
    return bitmap;
}

/* All words weigh the same, and the scale is that of the shards of release 0.3. */
static void candidates_visit(struct reading *reading)
{
    const struct sku_index *index = reading->inventory->index;
    const struct word_ranking ranking = {0};
    struct word_search *search =
        word_search_open(sku_index_words(index), &reading->scan.words);
    word_search_select(search, &ranking, reading->candidates);
    size_t count = (size_t)roaring_bitmap_get_cardinality(reading->candidates);
    uint32_t *numbers = memory_alloc((2 * count + 1) * sizeof *numbers),
             *relevances = numbers + count;
    roaring_bitmap_to_uint32_array(reading->candidates, numbers);
    word_search_score(search, &ranking, reading->candidates, numbers, relevances);
    for (size_t i = 0; i < count; i++) {
        uint32_t score = relevance_score(relevances[i]);
        score = relevance_grade(relevances[i]) == GRADE_ID ? ELIGIBILITY_RELEVANCE_MAX
                : score < ELIGIBILITY_RELEVANCE_MAX        ? score
                                                    : ELIGIBILITY_RELEVANCE_MAX - 1;
        reading->visit(reading->visit_context,
                       &sku_index_summaries(index)[numbers[i]].hash, &score, 1);
    }
    free(numbers);
    word_search_close(search);
}

static void candidates_select(struct reading *reading)
{
    const struct inventory *inventory = reading->inventory;
    const struct eligibility_query *query = reading->query;
    sku_index_unite(inventory->index,
                    sku_term_present(inventory->options.hash_seed, SKU_TERM_ACTIVE,
                                     (struct slice){0}),
                    reading->candidates);
    if (reading->scan.filter != NULL) {
        reading->out->filtered = candidates_intersect(
            reading, filter_candidates(reading->scan.filter, inventory,
                                       &reading->scan.scope, &reading->exact));
    }
    if (query->in_stock) {
        reading->out->not_sellable =
            candidates_intersect(reading, candidates_in_stock(reading));
    }
    for (uint32_t i = 0; i < query->without_count; i++) {
        sku_index_subtract(inventory->index, query->without[i], reading->candidates);
    }
    if (query->words.size > 0 && reading->visit != NULL) {
        candidates_visit(reading);
    } else if (query->words.size > 0) {
        word_index_search(sku_index_words(inventory->index), &reading->scan.words,
                          reading->candidates);
    }
}

roaring_bitmap_t *eligibility_stocked(const struct inventory *inventory,
                                      const struct eligibility_query *query,
                                      struct eligibility_slice *out)
{
    struct eligibility_query unworded = *query;
    struct reading reading = {.inventory = inventory,
                              .query = &unworded,
                              .candidates = roaring_bitmap_create(),
                              .out = out};
    ASSERT(reading.candidates != NULL);
    unworded.words.size = 0;
    locations_check(&reading);
    candidates_select(&reading);
    return reading.candidates;
}

bool eligibility_doubts_stock(const struct eligibility_query *query)
{
    return query->location_count > ELIGIBILITY_LOCATIONS_UNITED_MAX ||
           query->demand.quantity > 1 || query->demand.allow_backorder;
}

/* --- The slice ----------------------------------------------------------------------- */

/* False when the slice ends before this SKU. */
static bool slice_has_room(struct reading *reading, uint64_t sku_hash)
{
    struct eligibility_slice *out = reading->out;
    out->more = out->count == reading->limit || row_scan_exhausted(&reading->scan);
    out->next = out->more ? sku_hash : 0;
    return !out->more;
}

static int hash_compare(const void *left, const void *right)
{
    const uint64_t *a = left, *b = right;
    return (*a > *b) - (*a < *b);
}

static int64_t query_demand(const struct eligibility_query *query, uint64_t sku_hash)
{
    const uint64_t *found = query->demand_count > 0
                                ? bsearch(&sku_hash, query->among, query->among_count,
                                          sizeof sku_hash, hash_compare)
                                : NULL;
    return found != NULL ? query->demands[found - query->among] : ITEM_DEMAND_UNKNOWN;
}

static bool slice_meets_condition(struct reading *reading, const struct sku_row *row)
{
    int64_t available = row_scan_available(&reading->scan, &reading->stock, row);
    struct inventory_sku sku;
    row_scan_decode(&reading->scan, row, &sku);
    struct filter_fact facts[ITEM_FACTS];
    item_facts_of(&sku, available, query_demand(reading->query, row->node.hash), facts);
    reading->scan.work += filter_sku_work(reading->condition_cost, &sku);
    return filter_match_facts(reading->condition, &sku, facts);
}

/* It reads the row only for what the bitmaps leave open. */
static void slice_consider(struct reading *reading, uint32_t number)
{
    const struct sku_index *index = reading->inventory->index;
    const struct sku_summary *summary = &sku_index_summaries(index)[number];
    if (reading->condition != NULL &&
        !slice_meets_condition(reading, sku_index_row(index, number))) {
        return;
    }
    if (!reading->exact &&
        !row_scan_match(&reading->scan, sku_index_row(index, number))) {
        reading->out->filtered++;
        return;
    }
    if (reading->query->in_stock &&
        (summary->allotted || eligibility_doubts_stock(reading->query)) &&
        !row_scan_sellable(&reading->scan, &reading->stock,
                           sku_index_row(index, number))) {
        reading->out->not_sellable++;
        return;
    }
    if (reading->create_ms != NULL) {
        reading->create_ms[reading->out->count] =
            sku_index_arrival_ms(index, number, reading->query->now_ms);
    }
    reading->hashes[reading->out->count++] = summary->hash;
}

/* Rows and their documents lie all over memory, so a batch is prefetched before it is read. */
static void slice_walk(struct reading *reading)
{
    const struct table *skus = &reading->inventory->skus;
    const struct table_node *node = table_seek(skus, reading->from, (struct slice){0});
    while (node != NULL) {
        const struct sku_row *rows[ELIGIBILITY_WALK_BATCH];
        unsigned count = 0;
        for (; node != NULL && count < ELIGIBILITY_WALK_BATCH;
             node = table_next(skus, node)) {
            rows[count] = CONTAINER_OF(node, const struct sku_row, node);
            memory_prefetch(&rows[count++]->document);
        }
        for (unsigned i = 0; i < count && !reading->exact; i++) {
            memory_prefetch(rows[i]->document);
            memory_prefetch(rows[i]->document + rows[i]->document_size - 1);
        }
        for (unsigned i = 0; i < count; i++) {
            if (!slice_has_room(reading, rows[i]->node.hash)) {
                return;
            }
            reading->scan.work += ELIGIBILITY_WALK_WORK;
            if (roaring_bitmap_contains(reading->candidates, rows[i]->indexed.number)) {
                slice_consider(reading, rows[i]->indexed.number);
            }
        }
    }
}

/* A bucket sort: hashes are uniform, so a bucket's chain is short and is sorted only when it is reached. */
static void slice_sort(struct reading *reading, uint32_t count)
{
    const struct sku_summary *summaries = sku_index_summaries(reading->inventory->index);
    const struct key_range range = reading->inventory->options.range;
    const uint64_t from = reading->from > range.start ? reading->from : range.start;
    const int spare_bits =
        __builtin_clzll(count | 2) - __builtin_clzll((range.end - 1 - from) | 1);
    const int shift = spare_bits >= 0 ? spare_bits + 1 : 0;
    const size_t buckets = (size_t)((range.end - 1 - from) >> shift) + 1;
    /* Links are indexes in `numbers` plus 1. */
    uint32_t *numbers = memory_zalloc((2 * (size_t)count + buckets) * sizeof *numbers),
             *next = numbers + count, *heads = next + count;
    roaring_bitmap_to_uint32_array(reading->candidates, numbers);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t hash = summaries[numbers[i]].hash;
        memory_prefetch(&summaries[numbers[i + ELIGIBILITY_WALK_BATCH < count
                                               ? i + ELIGIBILITY_WALK_BATCH
                                               : i]]);
        if (hash >= from) {
            next[i] = heads[(hash - from) >> shift];
            heads[(hash - from) >> shift] = i + 1;
        }
    }
    for (uint32_t *head = heads; head < heads + buckets;) {
        uint32_t *least = head;
        if (*head == 0) {
            head++;
            continue;
        }
        for (uint32_t *link = &next[*head - 1]; *link != 0; link = &next[*link - 1]) {
            least =
                summaries[numbers[*link - 1]].hash < summaries[numbers[*least - 1]].hash
                    ? link
                    : least;
        }
        const uint32_t number = numbers[*least - 1];
        if (!slice_has_room(reading, summaries[number].hash)) {
            break;
        }
        slice_consider(reading, number);
        *least = next[*least - 1];
    }
    free(numbers);
    reading->scan.work += count; /* last, so that the slice advances */
}

static void slice_fill(struct reading *reading, uint64_t candidates)
{
    const uint64_t skus = reading->inventory->skus.count;
    const uint64_t walked = (reading->limit - reading->out->count) * skus / candidates;
    if (candidates <= ELIGIBILITY_SORTED_ALWAYS ||
        (candidates <= FILTER_SLICE_WORK &&
         candidates <= walked * ELIGIBILITY_WALK_WORK)) {
        slice_sort(reading, (uint32_t)candidates);
    } else {
        slice_walk(reading);
    }
}

static enum status slice_read(struct reading *reading, struct arena *arena)
{
    const struct eligibility_query *query = reading->query;
    struct eligibility_slice *out = reading->out;
    locations_check(reading);
    candidates_select(reading);
    out->candidates = roaring_bitmap_get_cardinality(reading->candidates);
    out->more = query->candidates_max > 0 && out->candidates > query->candidates_max;
    if (out->more || out->candidates == 0 || reading->visit != NULL) {
        out->next = out->more ? query->from : 0;
        return STATUS_OK;
    }
    size_t room = out->candidates < query->limit ? (size_t)out->candidates : query->limit;
    out->hashes = reading->hashes = arena_alloc(arena, room * sizeof *reading->hashes);
    if (query->with_create_ms) {
        out->create_ms = reading->create_ms =
            arena_alloc(arena, room * sizeof *reading->create_ms);
    }
    if (out->hashes == NULL || (query->with_create_ms && out->create_ms == NULL)) {
        return STATUS_TOO_LARGE;
    }
    slice_fill(reading, out->candidates);
    return STATUS_OK;
}

/* --- Groups -------------------------------------------------------------------------- */

static void candidates_keep_among(struct reading *reading)
{
    const struct eligibility_query *query = reading->query;
    roaring_bitmap_t *among = roaring_bitmap_create();
    ASSERT(among != NULL);
    for (uint32_t i = 0; i < query->among_count; i++) {
        const struct table_node *node =
            table_find_hash(&reading->inventory->skus, query->among[i]);
        if (node != NULL) {
            roaring_bitmap_add(
                among, CONTAINER_OF(node, const struct sku_row, node)->indexed.number);
        }
    }
    (void)candidates_intersect(reading, among);
}

/* Adds the candidates that meet the condition to the slice. */
static enum status group_read(struct reading *reading, struct slice text,
                              struct arena *parsed)
{
    roaring_bitmap_t *all = reading->candidates;
    const struct filter *condition = NULL;
    bool exact = true;
    arena_reset(parsed);
    TRY(item_facts_parse(text, reading->scan.scope.now_ms, parsed, &condition));
    if (condition == NULL) {
        return STATUS_BAD_FILTER;
    }
    reading->candidates =
        filter_candidates(condition, reading->inventory, &reading->scan.scope, &exact);
    roaring_bitmap_and_inplace(reading->candidates, all);
    bool undecidable = reading->query->demand_count == 0 &&
                       (filter_measure(condition).facts >> ITEM_FACT_COVER & 1) != 0;
    reading->condition = exact || undecidable ? NULL : condition;
    reading->condition_cost = (struct filter_cost){0};
    filter_cost_add(&reading->condition_cost, text);
    uint64_t count = roaring_bitmap_get_cardinality(reading->candidates);
    if (count > 0) {
        slice_fill(reading, count);
    }
    /* Counted last, so that the first condition of a slice always advances. */
    reading->scan.work += (uint64_t)reading->condition_cost.tests * ELIGIBILITY_TEST_WORK;
    roaring_bitmap_free(reading->candidates);
    reading->candidates = all;
    return STATUS_OK;
}

static enum status groups_read(struct reading *reading, struct arena *arena,
                               struct arena *parsed)
{
    const struct eligibility_query *query = reading->query;
    struct eligibility_slice *out = reading->out;
    struct eligibility_group *groups =
        arena_alloc(arena, query->groups_max * sizeof *groups);
    out->groups = groups;
    out->hashes = reading->hashes = arena_alloc(arena, query->limit * sizeof(uint64_t));
    if (groups == NULL || out->hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    candidates_select(reading);
    if (query->among_count > 0) {
        candidates_keep_among(reading);
    }
    while (out->conditions_read < query->condition_count && !out->more &&
           out->group_count < query->groups_max && !row_scan_exhausted(&reading->scan)) {
        uint32_t first = out->count, end = first + query->group_limit;
        reading->limit = end < query->limit ? end : query->limit;
        TRY(group_read(reading, query->conditions[out->conditions_read], parsed));
        if (out->count > first) {
            groups[out->group_count++] =
                (struct eligibility_group){out->conditions_read, out->count - first};
        }
        out->more = out->more && out->count < end;
        out->next = out->more ? out->next : 0;
        out->conditions_read += !out->more;
        reading->from = 0;
    }
    return STATUS_OK;
}

static bool query_is_valid(const struct eligibility_query *query)
{
    bool groups = query->group_limit >= 1 &&
                  query->group_limit <= ELIGIBILITY_SLICE_MAX && query->groups_max >= 1 &&
                  query->groups_max <= ELIGIBILITY_CONDITIONS_MAX &&
                  query->condition_count <= ELIGIBILITY_CONDITIONS_MAX &&
                  query->among_count <= ELIGIBILITY_LOOKUP_MAX &&
                  (query->demand_count == 0 || query->demand_count == query->among_count);
    return query->limit >= 1 && query->limit <= ELIGIBILITY_SLICE_MAX &&
           query->without_count <= ELIGIBILITY_TERMS_MAX &&
           query->location_count <= INVENTORY_QUERY_IDS_MAX &&
           (query->condition_count == 0 || (groups && !query->best_matches));
}

static enum status eligibility_read(const struct inventory *inventory,
                                    const struct eligibility_query *query,
                                    struct arena *arena, eligibility_match_visit *visit,
                                    void *context, struct eligibility_slice *out)
{
    if (!query_is_valid(query)) {
        return STATUS_INVALID;
    }
    struct reading reading = {.inventory = inventory,
                              .query = query,
                              .stock = {.location_ids = query->location_ids,
                                        .location_count = query->location_count,
                                        .demand = query->demand},
                              .candidates = roaring_bitmap_create(),
                              .exact = true,
                              .from = query->from,
                              .limit = query->limit,
                              .visit = visit,
                              .visit_context = context,
                              .out = out};
    struct location_set locations;
    ASSERT(reading.candidates != NULL);
    location_set_attach(&locations, inventory->options.hash_seed, &reading.stock);
    *out = (struct eligibility_slice){0};
    enum status status =
        row_scan_init(&reading.scan, query->filter, query->price_scope, query->now_ms);
    status =
        status == STATUS_OK ? row_scan_set_words(&reading.scan, query->words) : status;
    struct arena parsed;
    arena_init(&parsed, NULL, 0, 0);
    if (status == STATUS_OK) {
        status = query->condition_count > 0 ? groups_read(&reading, arena, &parsed)
                                            : slice_read(&reading, arena);
    }
    arena_close(&parsed);
    row_scan_close(&reading.scan);
    roaring_bitmap_free(reading.candidates);
    return status;
}

enum status inventory_eligible(const struct inventory *inventory,
                               const struct eligibility_query *query, struct arena *arena,
                               struct eligibility_slice *out)
{
    return eligibility_read(inventory, query, arena, NULL, NULL, out);
}

enum status inventory_match(const struct inventory *inventory,
                            const struct eligibility_query *query,
                            eligibility_match_visit *visit, void *context,
                            struct eligibility_slice *out)
{
    return eligibility_read(inventory, query, NULL, visit, context, out);
}

/* --- Identities ---------------------------------------------------------------------- */

static uint64_t row_product(const struct inventory *inventory, const struct sku_row *row)
{
    _Alignas(16) uint8_t block[ROW_SCAN_SCRATCH_BYTES];
    struct inventory_sku sku;
    struct arena scratch;
    uint64_t product = 0;
    arena_init(&scratch, block, sizeof block, 0);
    if (rows_sku_decode(slice_of(row->document, row->document_size), &scratch, &sku) ==
        STATUS_OK) {
        product = sku_term_of(inventory->options.hash_seed, &sku, SKU_TERM_PRODUCT,
                              (struct slice){0});
    }
    arena_close(&scratch);
    return product;
}

struct eligibility_identity inventory_identify(const struct inventory *inventory,
                                               uint64_t hash)
{
    struct eligibility_identity identity = {0};
    if (!state_owns(inventory, hash)) {
        return identity;
    }
    const struct table_node *sku = table_find_hash(&inventory->skus, hash);
    const struct table_node *alias = table_find_hash(&inventory->aliases, hash);
    if (sku != NULL) {
        identity.sku_hash = hash;
        identity.product =
            row_product(inventory, CONTAINER_OF(sku, const struct sku_row, node));
    } else if (alias != NULL) {
        identity.sku_hash = state_hash(
            inventory, CONTAINER_OF(alias, const struct alias_row, node)->sku_id);
    }
    return identity;
}

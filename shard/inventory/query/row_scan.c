/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/query/row_scan.h"

#include <roaring/roaring.h>

#include "shard/inventory/query/location_set.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/word_index.h"

enum {
    WORK_ROW = 8, /* the cache misses of reaching a row's levels or document */
    WORK_LEVEL = 2,
    WORK_PRICE_BYTES_PER_UNIT = 8,
    WORK_BYTES_PER_UNIT = 128, /* of a document, decoded once */
};

enum status row_scan_init(struct row_scan *scan, struct slice filter,
                          struct slice price_scope, int64_t now_ms)
{
    struct problem problem;
    scan->filter = NULL;
    scan->work = 0;
    scan->has_words = false;
    scan->with_words = NULL;
    arena_init(&scan->parsed, NULL, 0, 0);
    arena_init(&scan->scratch, scan->block, sizeof scan->block, 0);
    scan->cost = (struct filter_cost){0};
    filter_cost_add(&scan->cost, filter);
    scan->scope = (struct price_scope){.now_ms = now_ms};
    scan->has_scope = price_scope.size > 0;
    if (scan->has_scope) {
        TRY(price_scope_unpack(price_scope, &scan->parsed, &scan->scope));
    }
    return filter_parse_at(filter, scan->scope.now_ms, &scan->parsed, &scan->filter,
                           &problem);
}

enum status row_scan_set_words(struct row_scan *scan, struct slice words)
{
    struct problem problem;
    scan->has_words = words.size > 0;
    return scan->has_words ? word_query_parse(words, &scan->words, &problem) : STATUS_OK;
}

void row_scan_close(struct row_scan *scan)
{
    if (scan->with_words != NULL) {
        roaring_bitmap_free(scan->with_words);
    }
    arena_close(&scan->parsed);
    arena_close(&scan->scratch);
}

bool row_scan_exhausted(const struct row_scan *scan)
{
    return scan->work >= FILTER_SLICE_WORK;
}

bool row_scan_sellable(struct row_scan *scan, const struct inventory_query *query,
                       const struct sku_row *row)
{
    const struct inventory_demand *demand = &query->demand;
    scan->work += WORK_ROW;
    struct level_list list;
    level_list_init(&list, row, query->location_ids, query->location_count);
    for (uint32_t i = 0; i < list.count && row->state == SKU_STATE_ACTIVE; i++) {
        const struct level_row *level = list.levels[i];
        scan->work += WORK_LEVEL;
        if (read_location_sells(query, level) &&
            level_room(level, demand->channel, demand->allow_backorder) >=
                (demand->quantity > 0 ? demand->quantity : 1)) {
            return true;
        }
    }
    return row->untracked && row->state == SKU_STATE_ACTIVE;
}

int64_t row_scan_available(struct row_scan *scan, const struct inventory_query *query,
                           const struct sku_row *row)
{
    uint64_t levels = 0;
    const int64_t available = read_total(row, query, &levels).available;
    scan->work += WORK_ROW + WORK_LEVEL * levels;
    return available;
}

/* An embedding is skipped, not read. */
static uint64_t document_work(const struct sku_row *row, const struct inventory_sku *sku)
{
    return 1 + (row->document_size - sku->embedding.size) / WORK_BYTES_PER_UNIT;
}

void row_scan_decode(struct row_scan *scan, const struct sku_row *row,
                     struct inventory_sku *out_sku)
{
    arena_reset(&scan->scratch);
    enum status status = rows_sku_decode(slice_of(row->document, row->document_size),
                                         &scan->scratch, out_sku);
    ASSERT(status == STATUS_OK); /* it was decoded or encoded when it was put */
    out_sku->sku_id = row->node.id;
    if (scan->has_scope) {
        price_scope_apply(&scan->scope, 1, out_sku);
        scan->work += out_sku->list_prices.size / WORK_PRICE_BYTES_PER_UNIT;
    }
    scan->work += WORK_ROW + document_work(row, out_sku);
}

bool row_scan_match(struct row_scan *scan, const struct sku_row *row)
{
    struct inventory_sku sku;
    if (scan->filter == NULL) {
        return true;
    }
    row_scan_decode(scan, row, &sku);
    scan->work += filter_sku_work(scan->cost, &sku);
    return filter_match(scan->filter, &sku);
}

/* Only ACTIVE SKUs are indexed. The others are split into words here, at about a unit per byte. */
bool row_scan_has_words(struct row_scan *scan, const struct inventory *inventory,
                        const struct sku_row *row)
{
    struct inventory_sku sku;
    if (!scan->has_words) {
        return true;
    }
    if (row->state != SKU_STATE_ACTIVE) {
        row_scan_decode(scan, row, &sku);
        scan->work += row->document_size - sku.embedding.size;
        return word_query_matches(&scan->words, &sku);
    }
    if (scan->with_words == NULL) {
        scan->with_words = roaring_bitmap_create();
        ASSERT(scan->with_words != NULL);
        sku_index_unite(inventory->index,
                        sku_term_present(inventory->options.hash_seed, SKU_TERM_ACTIVE,
                                         (struct slice){0}),
                        scan->with_words);
        word_index_search(sku_index_words(inventory->index), &scan->words,
                          scan->with_words);
    }
    scan->work += WORK_ROW;
    return roaring_bitmap_contains(scan->with_words, row->indexed.number);
}

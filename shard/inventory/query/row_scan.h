/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tests SKU rows one by one against a filter and a demand, in constant memory, and counts
 * the work so that a scan can yield the shard's loop. Stays in this folder.
 */
#ifndef SOUK_SHARD_INVENTORY_QUERY_ROW_SCAN_H
#define SOUK_SHARD_INVENTORY_QUERY_ROW_SCAN_H

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/query/filter.h"
#include "shard/inventory/words.h"

enum {
    ROW_SCAN_SCRATCH_BYTES = 2048,
};

struct row_scan {
    struct price_scope scope; /* of the decoded SKUs, if it has one */
    bool has_scope;
    const struct filter *filter;
    struct filter_cost cost;
    uint64_t work;
    bool has_words;
    struct word_query words;
    struct roaring_bitmap_s
        *with_words;      /* the ACTIVE SKUs that match them; NULL until needed */
    struct arena parsed;  /* the filter */
    struct arena scratch; /* one document */
    _Alignas(16) uint8_t block[ROW_SCAN_SCRATCH_BYTES];
};

/* `now_ms` counts if there is no price scope, which has the request's time. BAD_FILTER.
 * Close the scan whatever this returns. */
MUST_USE enum status row_scan_init(struct row_scan *scan, struct slice filter,
                                   struct slice price_scope, int64_t now_ms);
/* A packed query (words.h), or none. INVALID. */
MUST_USE enum status row_scan_set_words(struct row_scan *scan, struct slice words);
void row_scan_close(struct row_scan *scan);
bool row_scan_exhausted(const struct row_scan *scan);

/* Whether the SKU is ACTIVE and one of the query's locations can meet its demand. */
bool row_scan_sellable(struct row_scan *scan, const struct inventory_query *query,
                       const struct sku_row *row);
/* As struct inventory_availability has it; INT64_MAX for a kit. */
int64_t row_scan_available(struct row_scan *scan, const struct inventory_query *query,
                           const struct sku_row *row);
/* The result borrows from the row, and from the scan until the next call. */
void row_scan_decode(struct row_scan *scan, const struct sku_row *row,
                     struct inventory_sku *out_sku);
bool row_scan_match(struct row_scan *scan, const struct sku_row *row);
bool row_scan_has_words(struct row_scan *scan, const struct inventory *inventory,
                        const struct sku_row *row);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* A listing in progress. It outlasts writes, so it holds SKU numbers and no pointer into the shard. */
#ifndef SOUK_SHARD_INVENTORY_QUERY_LISTING_PRIVATE_H
#define SOUK_SHARD_INVENTORY_QUERY_LISTING_PRIVATE_H

#include "shard/base/hash_index.h"
#include "shard/inventory/listing.h"
#include "shard/inventory/query/row_scan.h"

/* What the bitmaps leave open about a candidate. */
enum doubt {
    DOUBT_STOCK = 1,
    DOUBT_PRICE = 2,    /* a test needs its price */
    DOUBT_DOCUMENT = 4, /* a test needs more */
    DOUBT_SOLD_OUT =
        8, /* no doubt: with sold_out_last, the bitmaps say that it has no stock */
};

/* A part of the filter, or a condition that leaves SKUs out. */
struct listing_test {
    const struct filter *filter;
    struct filter_cost cost;
    bool excludes;
    bool reads_facts;
    bool open; /* the bitmaps do not decide it for the current batch */
};

/* The candidates of one range of SKU numbers. */
struct listing_batch {
    uint32_t *numbers;
    uint32_t *relevances;
    uint8_t *doubts;
    uint64_t *offers; /* as the pricer takes them; NULL without one */
    uint32_t count;
    uint32_t capacity;
    uint32_t checked;
    uint32_t end;       /* of the range */
    uint32_t remaining; /* candidates after it */
};

struct listing_facets {
    struct facet_member {
        uint32_t number;
        uint32_t product; /* its index, or LISTING_PRODUCTS_MAX or more for a single */
    } * members;          /* all matches; NULL without facets */
    uint32_t count;
    uint32_t capacity;
    uint32_t values_read; /* for the current facet */
};

struct listing_run {
    struct arena *arena;           /* has no limit, and counts as working memory */
    const struct sku_index *index; /* only compared: a snapshot renumbers the SKUs */
    uint32_t number_end;
    struct listing_test *tests;
    uint32_t test_count;
    bool counts_prices;
    struct listing_pricer *pricer; /* NULL without offers */
    struct listing_batch batch;
    struct hash_index excluded;
    struct hash_index favoured;
    uint64_t *favoured_filter; /* by their low bits, since most lookups miss */
    struct listing_match *favoured_matches;
    struct hash_index products;
    struct listing_match *of_product; /* the best that is not favoured; rank 0: none */
    uint32_t products_offered;
    struct listing_match
        *best; /* twice the limit, of which a cut keeps the better half */
    struct listing_match floor;
    struct listing_facets facets;
    struct listing_page page;
};

/* One slice of a run. */
struct listing_slice {
    const struct inventory *inventory;
    const struct listing_query *query;
    struct listing_run *run;
    struct inventory_query stock;
    struct row_scan scan; /* counts the work */
};

/* BAD_FILTER. */
MUST_USE enum status listing_tests_parse(struct listing_slice *slice);
/* Selects and scores the next batch. INVALID. */
MUST_USE enum status listing_batch_next(struct listing_slice *slice);
/* Settles the doubts about a candidate of the batch. Sets its offered price, unless only its stock was in doubt. */
bool listing_admits(struct listing_slice *slice, uint32_t at, unsigned doubts,
                    struct inventory_money *out_price);
/* Makes room for the members of the current batch. */
void listing_facets_reserve(struct listing_slice *slice);
/* Adds the next facet to the page, unless the work is reached first. */
void listing_facets_count(struct listing_slice *slice, uint64_t work_max);

struct facet_column;
/* Finds the value of each match in the facet that is being counted. False: it must be called again. */
bool listing_column_complete(struct listing_slice *slice, struct facet_column *column,
                             uint64_t work_max);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One page of ReviewStock. review_service.c walks the catalogue by hash, one SKU at a time, and
 * review_items.c judges each. For lost demand, a page first collects the views and wishes of a range
 * of customers; the walk over the catalogue is repeated for each such range.
 */
#ifndef SOUK_SERVER_SERVICE_FORECAST_REVIEW_CALL_H
#define SOUK_SERVER_SERVICE_FORECAST_REVIEW_CALL_H

#include "proto/souk/internal/v1/review.pb-c.h"
#include "server/service/call/edge_list.h"
#include "server/service/forecast/forecast_plan.h"
#include "server/service/forecast/forecast_read.h"
#include "server/service/service_state.h"
#include "shard/forecast/sold_out.h"

struct review_interest {
    uint64_t sku_hash;
    int64_t time_ms;
    bool wish;
    uint32_t units; /* that it needs: 1, or those of a part in its kit */
};

enum {
    REVIEW_KITS_ASKED_MAX = 128,
};

struct review_call;

/* The search for kits among the interests from `next` to `end`. */
struct review_kits {
    size_t next;
    size_t end;
    uint64_t hashes[REVIEW_KITS_ASKED_MAX];
    void (*done)(struct review_call *call);
};

/* What a page token holds. */
struct review_cursor {
    uint64_t sku_hash;       /* of the next SKU */
    uint64_t customer_first; /* the range of hashes, inclusive */
    uint64_t customer_last;  /* if sku_hash is 0, the page may end the range sooner */
};

struct review_call {
    struct edge edge;
    const struct review_kind *kind;
    struct slice location_id; /* empty: all */
    struct forecast_plan plan;
    size_t days;
    uint32_t page_size;
    int64_t now_ms;
    uint64_t budget_us; /* for the customers, and again for the SKUs */
    uint64_t stop_us;
    struct pager pager;
    struct review_cursor cursor;
    uint64_t next_customer;

    struct supply supply;
    struct review_interest *interests; /* by hash, then newest first */
    size_t interest_count;
    size_t interest_capacity;
    struct review_kits kits;

    struct shard_request request;
    struct forecast_read read;
    struct arena *page_arena;
    const Souk__Internal__V1__ReviewSkuPage *page;
    size_t next_sku;

    /* Of the current SKU. */
    struct arena *sku_arena;
    const Souk__Internal__V1__ReviewSku *sku;
    struct slice sku_id;
    const struct inventory_level *levels;
    uint32_t level_count;
    size_t interest_begin;
    size_t interest_end;
    struct sku_history history;
    struct sold_out timeline;

    size_t item_bytes;
};

struct review_kind {
    int32_t days_default; /* 0: it takes forecast options instead */
    int32_t days_max;
    bool of_customers;
    bool of_suppliers; /* also those that have no level */
    /* Whether to read the current SKU's levels; and then, having set up `take`, its ledger. */
    bool (*wants_levels)(const struct review_call *call);
    bool (*wants_ledger)(struct review_call *call);
    forecast_read_take *take; /* with the call */
    void (*add_items)(struct review_call *call);
};

/* NULL if there is no such kind. */
const struct review_kind *review_kind_of(Souk__V1__StockReviewKind kind);

/* Makes room for `wanted` elements in an array of the call's arena. Returns the array. */
void *review_reserve(struct review_call *call, void *array, size_t *capacity,
                     size_t wanted, size_t size);

/* Repeats each interest in a kit for its parts, and sorts all. Calls `done` or fails the call. */
void review_expand_kits(struct review_call *call, void (*done)(struct review_call *call));

#endif

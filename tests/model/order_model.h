/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of orders at feature level 2, without shards, messages or storage. */
#ifndef SOUK_TESTS_MODEL_ORDER_MODEL_H
#define SOUK_TESTS_MODEL_ORDER_MODEL_H

#include "shard/inventory/command.h"

enum {
    ORDER_MODEL_SKUS = 4,
    ORDER_MODEL_LOCATIONS = 2,
    ORDER_MODEL_HOLDS = 6, /* at a time; an ended one is overwritten */
    ORDER_MODEL_LINES = 12,
    ORDER_MODEL_BACKORDER_LIMIT = 6,
};

struct order_model_line {
    int sku, location;
    int64_t granted, shipped, cancelled, returned, backordered, missing;
    uint64_t queued; /* its place among backorders */
};

struct order_model_hold {
    enum hold_state state;
    bool allow_backorder;
    struct order_model_line lines[ORDER_MODEL_LINES];
    int line_count;
    int64_t expire_ms;
};

struct order_model_level {
    int64_t on_hand, damaged;
};

struct order_model {
    struct order_model_level levels[ORDER_MODEL_SKUS][ORDER_MODEL_LOCATIONS];
    struct order_model_hold holds[ORDER_MODEL_HOLDS];
    uint64_t queued;
    unsigned untracked; /* a bit per SKU */
};

struct order_model_item {
    enum order_action action;
    int sku;
    int location; /* -1: any; in ORDER_ADD, only when a hold is created */
    int64_t quantity;
};

/* Open units of the holds that are in this state. */
int64_t order_model_reserved(const struct order_model *model, int sku, int location,
                             enum hold_state state);

/* Each returns whether it is allowed, and changes nothing otherwise. */
bool order_model_adjust(struct order_model *model, int sku, int location, int64_t delta);
struct order_model_terms {
    bool allow_backorder, allow_split;
    int64_t expire_ms;
};
/* The items are all ORDER_ADD; one without a location is the only one of its SKU. */
bool order_model_create(struct order_model *model, int place,
                        const struct order_model_terms *terms,
                        const struct order_model_item *items, int count);
bool order_model_commit(struct order_model *model, int place, bool require_stock);
/* Releases, fulfils or cancels a whole hold. */
bool order_model_end(struct order_model *model, int place, enum hold_state state);
bool order_model_change(struct order_model *model, int place,
                        const struct order_model_item *items, int count);
bool order_model_merge(struct order_model *model, int place, int donor);

/* Ends the holds whose time has come. */
void order_model_expire(struct order_model *model, int64_t now_ms);
bool order_model_untracked(const struct order_model *model, int sku);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* The `triggers` section, and what the rest of the document says about a customer's triggers. */
#ifndef SOUK_SHARD_MERCHANDISING_TRIGGERS_H
#define SOUK_SHARD_MERCHANDISING_TRIGGERS_H

#include "shard/merchandising/document.h"
#include "shard/merchandising/targeting.h"
#include "shard/trigger/decision.h"

struct compiler;
struct Souk__V1__TriggerSpec;

struct triggers {
    struct trigger_rules rules;
    struct targeting audience;
    struct schedule quiet_hours; /* zeroed: none */
    uint32_t holdout_percent;
    bool offers; /* prices are those after public promotions */
};

/* Leaves document->triggers NULL if no kind is on. */
MUST_USE enum status triggers_compile(struct compiler *compiler);

/* Those that are switched on: bit i stands for enum trigger_kind i. `spec` may be NULL. */
uint32_t triggers_kinds(const struct Souk__V1__TriggerSpec *spec);

/* Brings the times at which the kinds were switched on from one document to the next. */
void triggers_switch(const struct Souk__V1__MerchandisingSpec *previous,
                     const struct Souk__V1__MerchandisingSpec *next, int64_t now_ms,
                     int64_t since_ms[static TRIGGER_KINDS]);

/* What the scan must read of each subject: bits of enum facts_wants. */
uint32_t triggers_facts_wanted(const struct merchandising *document);

/* A SKU as its shard gave it. */
struct trigger_item {
    bool known; /* false: the shard did not respond */
    bool sellable;
    bool held; /* as in struct trigger_stock */
    int64_t available;
    int64_t expire_ms;               /* as in struct inventory_availability */
    const struct inventory_sku *sku; /* NULL: there is none */
    uint64_t hash; /* of the id that was asked for, which may be that of a product */
    uint64_t product_hash; /* of sku->product_id; 0: it has none */
};

/*
 * Applies segments, quiet hours and the holdout to the subject, and exclusion rules, preferences,
 * dismissed and bought products and offers to its items. `items` are those of trigger_subject_sku_count,
 * in order; `out_stock` is for decision_make. The arena has no limit. CHECKSUM, VERSION.
 */
MUST_USE enum status triggers_screen(const struct merchandising *document,
                                     struct trigger_subject *subject,
                                     const struct trigger_item *items, int64_t now_ms,
                                     struct arena *arena,
                                     struct trigger_stock *out_stock);

#endif

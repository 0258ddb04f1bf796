/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated rules of feature level 5 and later, each with the level at which it begins. */
#ifndef SOUK_SHARD_INVENTORY_LEVEL_RULES_H
#define SOUK_SHARD_INVENTORY_LEVEL_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/feature_level.h"

enum level_rule {
    /* A statement can say in which state its order ended. */
    RULE_STATED_END = FEATURE_LEVEL_5,
    /* An order from the journal may exceed RecordOrder's limits on units and amounts. */
    RULE_RESTORE_LARGE_LINES = FEATURE_LEVEL_5,
    /* An order keeps what each system has reported, and can have lines of money alone. */
    RULE_ORDER_REPORTS = FEATURE_LEVEL_5,
    /* Changes from before a level's earliest receipt leave no deficit. */
    RULE_OPENING_RECEIPT = FEATURE_LEVEL_5,
    /* An order whose units were sold elsewhere is backordered. */
    RULE_SOLD_UNITS_BACKORDER = FEATURE_LEVEL_5,
    /* The ledger's index has lots in capitals. */
    RULE_LOTS_INDEXED_FOLDED = FEATURE_LEVEL_5,
    /* The lines that a merge moves keep their quoted prices. */
    RULE_MERGE_KEEPS_PRICES = FEATURE_LEVEL_5,
    /* A cancellation says how many units of transfers it has written off. */
    RULE_TRANSFERS_KNOWN = FEATURE_LEVEL_5,
};

static inline bool rule_applies_at(uint32_t feature_level, enum level_rule rule)
{
    return feature_level >= (uint32_t)rule;
}

#endif

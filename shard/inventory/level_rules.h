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
};

static inline bool rule_applies_at(uint32_t feature_level, enum level_rule rule)
{
    return feature_level >= (uint32_t)rule;
}

#endif

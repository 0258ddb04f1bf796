/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rules that hold between log entries. They are checked only while `assert_invariants` is set, and a check
 * changes no state. Each function named *_violation returns the text of a broken rule, or NULL. Those of holds
 * are declared in hold_life.h.
 */
#ifndef SOUK_SHARD_INVENTORY_INVARIANTS_H
#define SOUK_SHARD_INVENTORY_INVARIANTS_H

#include "shard/inventory/inventory_private.h"

#define REQUIRE(condition)                                                               \
    if (!(condition)) {                                                                  \
        return #condition;                                                               \
    }
#define IMPLIES(premise, conclusion) (!(premise) || (conclusion))

enum {
    INVARIANT_ROWS_PER_ENTRY = 32,
};

/* Whether this entry checks a table of so many rows. A large table is checked less often, so that an entry costs
 * about INVARIANT_ROWS_PER_ENTRY rows on average. */
static inline bool invariants_due(const struct inventory *inventory, uint64_t rows)
{
    return inventory->apply.position.index % (1 + rows / INVARIANT_ROWS_PER_ENTRY) == 0;
}

/* Checks an order's money, and that the journal can restore the order. */
const char *order_violation(const struct hold_row *hold);
const char *lots_violation(const struct inventory *inventory);
const char *deliveries_violation(const struct inventory *inventory);
const char *redemptions_violation(const struct inventory *inventory);

/* Aborts if a rule is broken. Call it at the end of an entry. */
void inventory_assert_invariants(struct inventory *inventory);

#endif

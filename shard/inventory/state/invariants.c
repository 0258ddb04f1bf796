/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses which invariants an entry checks. */
#include "shard/inventory/invariants.h"

static void invariant_assert(const char *table, const char *broken)
{
    if (broken != NULL) {
        assert_failed(__FILE__, __LINE__, table, broken);
    }
}

void inventory_assert_invariants(struct inventory *inventory)
{
    const struct deliveries *deliveries = &inventory->deliveries;
    const struct redemptions *redemptions = &inventory->redemptions;
    holds_assert_invariants(inventory);
    for (const struct list *changed = inventory->dirty_holds.next;
         changed != &inventory->dirty_holds; changed = changed->next) {
        invariant_assert(
            "orders", order_violation(LIST_ENTRY(changed, const struct hold_row, dirty)));
    }
    if (invariants_due(inventory,
                       inventory->level_count + inventory->lots.shipped_count)) {
        invariant_assert("lots", lots_violation(inventory));
    }
    if (invariants_due(inventory,
                       deliveries->skus.count + deliveries->references.count)) {
        invariant_assert("deliveries", deliveries_violation(inventory));
    }
    if (invariants_due(inventory, redemptions->rows.count +
                                      redemptions->groups[REDEMPTIONS_OF_BUYER].count +
                                      redemptions->groups[REDEMPTIONS_OF_CODE].count)) {
        invariant_assert("redemptions", redemptions_violation(inventory));
    }
}

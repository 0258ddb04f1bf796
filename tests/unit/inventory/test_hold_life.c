/* SPDX-License-Identifier: Apache-2.0 */
/* Every other test runs the invariants of holds. These prove that the invariants can fail. */
#include "shard/inventory/inventory_private.h"
#include "tests/unit/inventory/expect_caught.h"
#include "tests/unit/inventory/shop.h"

#define VIOLATION holds_violation(inventory)

TEST(hold_life, damage_breaks_an_invariant)
{
    EXPECT(assert_invariants);
    struct shop *shop = shop_open_at(2, FEATURE_LEVEL_NEWEST);
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_hold(shop, "A:2 B:1");
    struct inventory *inventory = shop_world(shop, 'A')->inventory;
    struct hold_row *hold = state_hold_find(inventory, id);
    EXPECT_EQ(hold_phase(hold), HOLD_PHASE_HELD);
    EXPECT_CAUGHT(hold->lines[0].shipped, 3, "<= line->granted");
    EXPECT_CAUGHT(hold->lines[0].granted, 1, "of_lines.held");
    EXPECT_CAUGHT(hold->lines[0].level->buckets[STOCK_BUCKET_COMMITTED], 1,
                  "of_lines.committed");
    EXPECT_CAUGHT(hold->lines[0].level->tentative, 1, "of_lines.tentative");
    EXPECT_CAUGHT(hold->state, HOLD_STATE_COMMITTED, "needs_deadline");
    EXPECT_CAUGHT(hold->end_ms, 1, "end_ms");
    EXPECT_CAUGHT(hold->home->fulfilling, true, "fulfilling");
    EXPECT_CAUGHT(hold->home->shares[0].voted, false, "voted");
    EXPECT_CAUGHT(inventory->holds_open, 0, "holds_open");

    inventory = shop_world(shop, 'B')->inventory;
    struct part_row *part =
        state_part_find(inventory, id, state_hash(inventory, shop_sku(shop, 'B')));
    EXPECT_CAUGHT(part->state, HOLD_STATE_COMMITTED, "of_lines.held");
    EXPECT_CAUGHT(part->fulfilled, true, "fulfilled");
    shop_close(shop);
}

static uint32_t phases_reachable(enum hold_phase from)
{
    uint32_t reached = 1U << from;
    for (uint32_t before = 0; before != reached;) {
        before = reached;
        for (enum hold_phase a = 0; a <= HOLD_PHASE_ABORTED; a++) {
            for (enum hold_phase b = 0; b <= HOLD_PHASE_ABORTED; b++) {
                reached |= (reached >> a & hold_phase_may_follow(a, b)) << b;
            }
        }
    }
    return reached;
}

TEST(hold_life, every_phase_is_reachable_and_a_paid_order_never_expires)
{
    EXPECT_EQ(phases_reachable(HOLD_PHASE_NEW), (2U << HOLD_PHASE_ABORTED) - 1);
    EXPECT_EQ(phases_reachable(HOLD_PHASE_COMMITTED) &
                  (1U << HOLD_PHASE_HELD | 1U << HOLD_PHASE_EXPIRED |
                   1U << HOLD_PHASE_RELEASED),
              0);
    EXPECT_EQ(phases_reachable(HOLD_PHASE_HELD) & 1U << HOLD_PHASE_ABORTED, 0);
}

/* SPDX-License-Identifier: Apache-2.0 */
/* Every other test runs the invariants of money, lots, deliveries and redemptions. These show that they can fail. */
#include "shard/inventory/invariants.h"
#include "shard/inventory/lot/lot_private.h"
#include "tests/unit/inventory/expect_caught.h"
#include "tests/unit/inventory/lot_shop.h"
#include "tests/unit/inventory/price_shop.h"
#include "tests/unit/inventory/shop_record.h"

/* Checks the order as if it had these details. */
static const char *details_violation(struct shop *shop, struct hold_row *hold,
                                     const struct order_details *details)
{
    const struct slice stored = hold->details;
    hold->details = order_details_pack(details, &shop->shards.arena);
    const char *broken = order_violation(hold);
    hold->details = stored;
    return broken;
}

TEST(invariants, damaged_money_is_caught)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_NEWEST);
    const struct inventory_hold_id id = shop_record(shop, "1", 1, "A:3 s2 r1 =3000");
    struct hold_row *hold = state_hold_find(shop_world(shop, 'A')->inventory, id);
    struct order_details details = shop_details(shop, id);
#define VIOLATION details_violation(shop, hold, &details)
    EXPECT_CAUGHT(details.lines->refunded, -1, "order_details_load");
    EXPECT_CAUGHT(details.lines->pieces->value, -1, "order_details_load");
    EXPECT_CAUGHT(details.lines->pieces->units, 3, "line_pieces_sum");
    EXPECT_CAUGHT(details.lines->exchanged, 2, "exchanged");
    EXPECT_CAUGHT(details.lines->damaged, 2, "damaged");
    EXPECT_CAUGHT(details.minor_unit, 0, "minor_unit");
    EXPECT_CAUGHT(hold->lines->shipped, 0, "order_statement_check");
    EXPECT_CAUGHT(hold->lines->kit_role, KIT_ROLE_PART, "order_journal_decode");
#undef VIOLATION
    shop_close(shop);
}

TEST(invariants, damaged_lots_are_caught)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_NEWEST);
    stock(shop);
    struct inventory *inventory = shop_world(shop, 'A')->inventory;
    struct lot *first =
        lot_level_place(inventory,
                        state_sku_find(inventory, shop_sku(shop, 'B'))->levels[0])
            ->lots[0];
    struct lot *numbered =
        lot_level_place(inventory,
                        state_sku_find(inventory, shop_sku(shop, 'C'))->levels[0])
            ->lots[0];
#define VIOLATION lots_violation(inventory)
    EXPECT_CAUGHT(first->units[DAMAGED], -1, "units[condition] >= 0");
    EXPECT_CAUGHT(first->units[SOUND], 4, "of_lots");
    EXPECT_CAUGHT(first->place->level->buckets[INCOMING], 1, "of_lots");
    EXPECT_CAUGHT(first->claimed_blanks, 1, "claimed_blanks");
    EXPECT_CAUGHT(first->blocked, true, "lot_block_find");
    EXPECT_CAUGHT(first->due.place, 0, "due.place");
    EXPECT_CAUGHT(first->expire_ms, INT64_MAX, "lot_compare");
    EXPECT_CAUGHT(numbered->units[SOUND], 2, "lot_anonymous");
    EXPECT_CAUGHT(numbered->serials[SOUND].count, 2, "serials.count");
    EXPECT_CAUGHT(inventory->lots.shipped_count, 9, "shipped_count");
#undef VIOLATION
    shop_close(shop);
}

TEST(invariants, damaged_deliveries_are_caught)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_NEWEST);
    for (int i = 1; i <= 2; i++) {
        EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT,
                                                       i == 1 ? "X" : "Y", "A@L1", 5,
                                                       WORLD_START_MS + i * HOUR_MS)));
    }
    const struct inventory *inventory = shop_world(shop, 'A')->inventory;
    struct delivery_row *row = delivery_find(
        inventory, state_sku_find(inventory, shop_sku(shop, 'A'))->levels[0], S("X"));
#define VIOLATION deliveries_violation(inventory)
    EXPECT_CAUGHT(row->view.received, 5, "received");
    EXPECT_CAUGHT(row->view.expected_ms, 0, "expected_ms > 0");
    EXPECT_CAUGHT(row->view.expected_ms, INT64_MAX, "delivery_place");
    EXPECT_CAUGHT(row->level->buckets[INCOMING], 9, "open_at_level");
    EXPECT_CAUGHT(row->reference->count, 2, "of_references");
#undef VIOLATION
    shop_close(shop);
}

TEST(invariants, damaged_redemptions_are_caught)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_NEWEST);
    shop_set(shop, "A@L1", 5);
    EXPECT_OK(
        shop_ask(shop, quoted_hold(shop, "A:2",
                                   (struct offer){.buyer = 1, .code = 7, .uses = 1})));
    const struct inventory *inventory = shop_world(shop, 'A')->inventory;
    struct redemption_row *row =
        redemption_find(inventory, key_of(shop, "first"), shop->outcome.hold.hold_id);
    struct redemption_group *promotion = row->groups[REDEMPTIONS_OF_PROMOTION];
#define VIOLATION redemptions_violation(inventory)
    EXPECT_CAUGHT(row->view.prices.size, 0, "redemption_claim_of");
    EXPECT_CAUGHT(row->view.state, HOLD_STATE_EXPIRED, "hold_state_open");
    EXPECT_CAUGHT(row->view.state, HOLD_STATE_FULFILLED, "ended.place");
    EXPECT_CAUGHT(row->view.state, HOLD_STATE_TENTATIVE, "undecided == tentative");
    EXPECT_CAUGHT(row->view.given_back, true, "claim.units");
    EXPECT_CAUGHT(row->groups[REDEMPTIONS_OF_CODE], NULL, "code_id");
    EXPECT_CAUGHT(row->groups[REDEMPTIONS_OF_BUYER]->used, 0, "group->used");
    EXPECT_CAUGHT(promotion->archived_units, 1, "group->units");
    EXPECT_CAUGHT(promotion->undecided_units, 1, "tentative_units");
    EXPECT_CAUGHT(promotion->pins, 1, "prepared_edits");
#undef VIOLATION
    shop_close(shop);
}

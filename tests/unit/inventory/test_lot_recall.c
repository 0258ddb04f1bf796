/* SPDX-License-Identifier: Apache-2.0 */
/* Blocked lots, the minimum shelf life, and counts and snapshots that name lots. */
#include <stdlib.h>

#include "shard/inventory/lot_snapshot.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/lot_shop.h"

#define RECALL_TEST(name) SHOP_CASE(recall, FEATURE_LEVEL_4, name)

/* An empty reason lifts the block, and releases the units. */
static struct inventory_command block_command(struct shop *shop, char sku,
                                              const char *lot, const char *reason)
{
    return (struct inventory_command){
        .kind = INVENTORY_LOT_BLOCK,
        .lot_block = {shop_sku(shop, sku), S(lot), S(reason), reason[0] == '\0'}};
}

static enum status block(struct shop *shop, char sku, const char *lot, const char *reason)
{
    return shop_ask(shop, block_command(shop, sku, lot, reason));
}

static enum status shelf_life(struct shop *shop, char sku, uint32_t days)
{
    struct inventory_command command = world_sku_command(shop->skus[sku - 'A']);
    command.sku_upsert.sku.min_shelf_life_days = days;
    command.sku_upsert.update_mask = SKU_FIELD_SHELF_LIFE;
    return shop_ask(shop, command);
}

/* "x=5 z:s1=1" */
static struct slice packed(struct shop *shop, const char *text)
{
    struct buffer out = {0};
    char *rest = arena_copy(&shop->shards.arena, text, strlen(text) + 1);
    for (char *word; text[0] != '\0' && (word = strsep(&rest, " ")) != NULL;) {
        struct inventory_trace named = trace(shop, strsep(&word, "="));
        named.serials.size -= named.serials.size > 0;
        lot_snapshot_append(
            &out, (struct lot_snapshot_entry){
                      named.lot, named.serials, 0, {0, strtol(word, NULL, 10)}});
    }
    const struct slice lots = arena_slice(&shop->shards.arena, buffer_slice(&out));
    buffer_close(&out);
    return lots;
}

static enum status snapshot(struct shop *shop, const char *level, int64_t on_hand,
                            const char *lots)
{
    struct inventory_command command = shop_set_command(shop, level, on_hand);
    command.stock_set.lots = packed(shop, lots);
    return shop_ask(shop, command);
}

static enum status count_step(struct shop *shop, char sku,
                              struct inventory_command command)
{
    return world_apply(shop_world(shop, sku), command)->status;
}

static void count_open(struct shop *shop, char sku, bool at_submit)
{
    shards_later(&shop->shards, 1000);
    EXPECT_OK(
        count_step(shop, sku,
                   (struct inventory_command){
                       .kind = INVENTORY_COUNT_START,
                       .identity.anchor = shop_world(shop, sku)->options.range.start,
                       .count_start = {S("C"), S("L1"), .at_submit = at_submit}}));
}

static void count_begin(struct shop *shop, char sku)
{
    count_open(shop, sku, false);
}

static enum status count_line(struct shop *shop, char sku, int64_t counted,
                              struct slice lots)
{
    const struct inventory_count_line line = {shop_sku(shop, sku), counted, lots};
    return shop_ask(shop, (struct inventory_command){.kind = INVENTORY_COUNT_SUBMIT,
                                                     .count_submit = {S("C"), &line, 1}});
}

static enum status count_end(struct shop *shop, char sku)
{
    return count_step(shop, sku,
                      (struct inventory_command){
                          .kind = INVENTORY_COUNT_CLOSE,
                          .identity.anchor = shop_world(shop, sku)->options.range.start,
                          .count_close = {S("C")}});
}

static void count(struct shop *shop, char sku, int64_t counted, const char *lots)
{
    count_begin(shop, sku);
    EXPECT_OK(count_line(shop, sku, counted, packed(shop, lots)));
    EXPECT_OK(count_end(shop, sku));
}

static void late(struct shop *shop, int64_t delta, const char *lot)
{
    struct inventory_command command = shop_adjust_command(shop, "B@L1", delta);
    command.stock_adjust.trace = trace(shop, lot);
    command.stock_adjust.reason =
        lot[0] == '\0' ? STOCK_REASON_SALE : STOCK_REASON_CORRECTION;
    command.stock_adjust.occurred_ms = WORLD_START_MS + 500;
    EXPECT_OK(shop_ask(shop, command));
}

static void good_and_expired(struct shop *shop)
{
    shop->reloads = true;
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", 6, "x", 9));
    EXPECT_OK(adjust(shop, "B@L1", 6, "e", -1));
}

RECALL_TEST(a_count_in_bulk_loses_a_serial_number_that_left_since)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_SERIALS));
    EXPECT_OK(adjust(shop, "B@L1", 1, "y:s1", 0));
    count_begin(shop, 'B');
    EXPECT_OK(count_line(shop, 'B', 3, packed(shop, "x=3")));
    EXPECT_OK(adjust(shop, "B@L1", -1, "y:s1", 0));
    EXPECT_OK(count_end(shop, 'B'));
    EXPECT_LOTS('B', "x@L1=2");
}

RECALL_TEST(a_lot_that_runs_out_during_a_count_keeps_its_expiry)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", 1, "x", 7));
    EXPECT_OK(adjust(shop, "B@L1", 1, "y", 8));
    count_begin(shop, 'B');
    EXPECT_OK(count_line(shop, 'B', 4, packed(shop, "x=3 y=1")));
    EXPECT_OK(adjust(shop, "B@L1", -1, "x", 0));
    EXPECT_OK(adjust(shop, "B@L1", 1, "z", 9));
    late(shop, -2, "");
    EXPECT_OK(count_end(shop, 'B'));
    EXPECT_LOTS('B', "x@L1=2 y@L1=1 z@L1=1");
    for (int i = 0; i < 3; i++) {
        EXPECT_EQ(lots_expiry_of(shop_world(shop, 'B')->inventory, shop_sku(shop, 'B'),
                                 slice_of(&"xyz"[i], 1)),
                  WORLD_START_MS + (7 + i) * HOUR_MS);
    }
}

RECALL_TEST(a_lot_that_was_thought_shipped_is_counted_with_its_expiry)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", 2, "x", 1));
    EXPECT_OK(adjust(shop, "B@L1", 2, "y", 9));
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:2"), "ship B:2"));
    EXPECT_LOTS('B', "y@L1=2");
    shards_later(&shop->shards, 2 * HOUR_MS);
    count(shop, 'B', 2, "x=1 y=1");
    EXPECT_LOTS('B', "x@L1=1d1 y@L1=1");
}

RECALL_TEST(a_count_keeps_units_whose_serial_numbers_a_late_transfer_took)
{
    struct inventory_command transfer = move_command(shop, "B@L1", SOUND, "L2", SOUND, 2);
    transfer.stock_move.occurred_ms = WORLD_START_MS + 500;
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_SERIALS));
    EXPECT_OK(adjust(shop, "B@L1", 1, "y:s1", 0));
    count_begin(shop, 'B');
    EXPECT_OK(count_line(shop, 'B', 1, packed(shop, "y:s1=1")));
    EXPECT_OK(adjust(shop, "B@L1", 1, "y:s2", 0));
    EXPECT_OK(move(shop, transfer, ""));
    EXPECT_OK(count_end(shop, 'B'));
    EXPECT_LOTS('B', "y@L1=2 y@L2=2:s1:s2");
}

/* The serial number moves twice in one direction after the baseline, and back before it. */
static void count_around_late_report(struct shop *shop, int64_t delta)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_SERIALS));
    EXPECT_OK(adjust(shop, "B@L1", 1, delta < 0 ? "x:s1" : "x:s2", 0));
    count_begin(shop, 'B');
    EXPECT_OK(count_line(shop, 'B', 3, packed(shop, "x=3")));
    EXPECT_OK(adjust(shop, "B@L1", delta, "x:s1", 0));
    late(shop, -delta, "x:s1");
    EXPECT_OK(adjust(shop, "B@L1", delta, "x:s1", 0));
    EXPECT_OK(count_end(shop, 'B'));
}

RECALL_TEST(a_count_in_bulk_subtracts_every_departure_of_a_serial_number)
{
    count_around_late_report(shop, -1);
    EXPECT_LOTS('B', "x@L1=1");
}

RECALL_TEST(a_count_in_bulk_adds_every_arrival_of_a_serial_number)
{
    count_around_late_report(shop, 1);
    EXPECT_LOTS('B', "x@L1=5:s1:s2");
}

RECALL_TEST(a_block_holds_everywhere_until_it_is_lifted)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:4 C:1");
    EXPECT_OK(shop_order(shop, id, "ship B:2"));
    EXPECT_OK(MOVE("y", "B@L1", SOUND, "L2", INCOMING, 1));
    shop->reloads = true;
    EXPECT_OK(block(shop, 'B', "y", "glass"));
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    EXPECT_OK(shop_order(shop, id, "unship B:1"));
    EXPECT_OK(MOVE("", "B@L2", INCOMING, "L2", SOUND, 1));
    EXPECT_LOTS('B', "y@L1=2q2 x@L1=5 @L1=1 y@L2=1q1");
    EXPECT_REFUSED(MOVE("", "B@L1", INSPECTED, "L1", SOUND, 1), INVALID, LOT_BLOCK);
    EXPECT_REFUSED(order(shop, id, "ship B:1", "y"), INVALID, LOT_BLOCK);
    EXPECT_OK(block(shop, 'C', "z", "fire"));
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, id),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(block(shop, 'B', "y", ""));
    EXPECT_LOTS('B', "y@L1=2 x@L1=5 @L1=1 y@L2=1");
    EXPECT_REFUSED(block(shop, 'B', "y", ""), NOT_FOUND, LOT_BLOCK);
    EXPECT_REFUSED(block(shop, 'A', "y", "glass"), INVALID, LOT_TRACKING);
}

RECALL_TEST(a_lot_that_is_not_in_stock_is_blocked_and_an_unknown_return_is_inspected)
{
    struct inventory_lot rows[ROWS_MAX];
    shop_set(shop, "B@L1", 1);
    const struct inventory_hold_id id = shop_sell(shop, "B:1");
    EXPECT_OK(shop_order(shop, id, "ship B:1"));
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    for (char lot[] = "a"; lot[0] < 'f'; lot[0]++) {
        EXPECT_OK(block(shop, 'B', lot, "glass"));
    }
    EXPECT_REFUSED(keep_by(shop, 'B', SKU_LOTS_NONE), SKU_IN_USE, LOT_BLOCK);
    EXPECT_OK(adjust(shop, "B@L1", 2, "c", 0));
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 3);
    EXPECT_EQ(list(shop, 'B', false, rows), 6);
    EXPECT_SLICE(rows[0].block_reason, S("glass"));
}

TEST(recall, a_block_waits_for_a_prepared_shipment_that_needs_the_lot)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_4);
    stock(shop);
    struct inventory_command ship =
        shop_order_command(shop, shop_sell(shop, "A:1 B:4"), "ship A:1 B:4");
    struct inventory_command spare = block_command(shop, 'B', "y", "glass"),
                             needed = block_command(shop, 'B', "x", "glass");
    EXPECT(shards_apply(&shop->shards, &ship)->pending);
    shards_pull(&shop->shards);
    shards_deliver(&shop->shards, 0);
    EXPECT_OK(shards_apply(&shop->shards, &spare)->status);
    EXPECT_STATUS(shards_apply(&shop->shards, &needed)->status, STATUS_STOCK_CONTENDED);
    shards_carry(&shop->shards);
    EXPECT_LOTS('B', "y@L1=3q3 x@L1=1 @L1=1");
    shop_close(shop);
}

SHOP_CASE(recall, FEATURE_LEVEL_3, level_3_keeps_its_rules)
{
    good_and_expired(shop);
    EXPECT_STATUS(block(shop, 'B', "x", "glass"), STATUS_INVALID);
    EXPECT_STATUS(shelf_life(shop, 'B', 1), STATUS_INVALID);
    EXPECT_STATUS(snapshot(shop, "B@L1", 6, "x=6"), STATUS_INVALID);
    count(shop, 'B', 6, "");
    EXPECT_LOTS('B', "e@L1=6d6");
    shop_set(shop, "B@L1", 12);
    EXPECT_LOTS('B', "e@L1=6d6 @L1=6");
}

RECALL_TEST(a_lot_stops_selling_at_its_minimum_shelf_life)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "B@L2", 2, "w", 25));
    shop->reloads = true;
    EXPECT_OK(shelf_life(shop, 'B', 1));
    EXPECT_LOTS('B', "y@L1=3d3 x@L1=5d5 @L1=1 w@L2=2");
    shards_later(&shop->shards, HOUR_MS);
    EXPECT_REFUSED(MOVE("w", "B@L2", DAMAGED, "L2", SOUND, 2), INVALID, LOT);
    EXPECT_OK(shelf_life(shop, 'B', 0));
    EXPECT_OK(MOVE("w", "B@L2", DAMAGED, "L2", SOUND, 2));
}

RECALL_TEST(a_count_without_lots_takes_expired_units_first_and_a_recount_restores_them)
{
    good_and_expired(shop);
    count(shop, 'B', 6, "");
    EXPECT_LOTS('B', "x@L1=6");
    count(shop, 'B', 12, "");
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=6");
    count(shop, 'B', 8, "");
    late(shop, -1, "");
    EXPECT_LOTS('B', "e@L1=3d3 x@L1=5");
    late(shop, -3, "e");
    EXPECT_LOTS('B', "e@L1=3d3 x@L1=5");
    count(shop, 'B', 0, "");
    count(shop, 'B', 5, "");
    EXPECT_LOTS('B', "x@L1=5");
    count(shop, 'B', 8, "");
    EXPECT_LOTS('B', "e@L1=3d3 x@L1=5");
}

RECALL_TEST(a_count_by_lot_keeps_what_happens_meanwhile_or_is_reported_late)
{
    good_and_expired(shop);
    count_begin(shop, 'B');
    EXPECT_OK(adjust(shop, "B@L1", 4, "w", 20));
    EXPECT_OK(count_line(shop, 'B', 9, packed(shop, "x=6 v=3")));
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:2"), "ship B:2"));
    EXPECT_OK(count_end(shop, 'B'));
    EXPECT_LOTS('B', "x@L1=4 w@L1=4 v@L1=3");
    late(shop, 3, "v");
    late(shop, -6, "e");
    EXPECT_LOTS('B', "x@L1=4 w@L1=4 v@L1=3");
    count(shop, 'B', 12, "x=4 w=3 v=3 e=2");
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:1"), "close B:1"));
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S("w"));
    EXPECT_LOTS('B', "e@L1=2d2 x@L1=4 w@L1=3 v@L1=3");
}

RECALL_TEST(a_count_names_serial_numbers)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "C@L2", 1, "z:s9", 0));
    count_begin(shop, 'C');
    EXPECT_OK(order(shop, shop_sell(shop, "C:1@L1"), "ship C:1", ":s2"));
    EXPECT_OK(adjust(shop, "C@L1", 1, "z:s4", 0));
    EXPECT_REFUSED(count_line(shop, 'C', 1, packed(shop, ":s9=1")), ALREADY_EXISTS,
                   SERIALS);
    EXPECT_STATUS(count_line(shop, 'C', 2, packed(shop, ":s1=1 :s1=1")), STATUS_INVALID);
    EXPECT_STATUS(count_line(shop, 'C', 1, packed(shop, "z=2")), STATUS_INVALID);
    EXPECT_OK(count_line(shop, 'C', 3, packed(shop, ":s1=1 :s2=1 z:s5=1")));
    EXPECT_OK(count_end(shop, 'C'));
    EXPECT_LOTS('C', "z@L1=3:s1:s4:s5 z@L2=1:s9");
}

RECALL_TEST(a_snapshot_changes_all_or_nothing_and_releases_nothing)
{
    stock(shop);
    EXPECT_OK(shop_order(shop, shop_sell(shop, "C:1"), "ship C:1"));
    EXPECT_REFUSED(snapshot(shop, "C@L1", 9, "w=8 z:s1=1"), ALREADY_EXISTS, SERIALS);
    EXPECT_LOTS('C', "z@L1=2:s2:s3");
    EXPECT_OK(snapshot(shop, "C@L1", 1, "w:s2=1"));
    EXPECT_LOTS('C', "w@L1=1:s2");
    EXPECT_OK(block(shop, 'B', "y", "glass"));
    EXPECT_OK(snapshot(shop, "B@L1", 9, "y=4 x=5"));
    EXPECT_LOTS('B', "y@L1=4q4 x@L1=5");
    EXPECT_OK(snapshot(shop, "B@L1", 9, "x=5"));
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 4);
    EXPECT_OK(snapshot(shop, "B@L1", 9, "x=5 w=4"));
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 4);
}

static void arrive(struct shop *shop, enum stock_reason reason)
{
    struct inventory_command command = shop_adjust_command(shop, "B@L1", 1);
    command.stock_adjust.reason = reason;
    EXPECT_OK(shop_ask(shop, command));
}

RECALL_TEST(unnamed_units_that_turn_up_during_a_recall_are_quarantined)
{
    stock(shop);
    EXPECT_OK(block(shop, 'B', "y", "glass"));
    arrive(shop, STOCK_REASON_RETURN);
    arrive(shop, STOCK_REASON_FOUND);
    count(shop, 'B', 12, "");
    arrive(shop, STOCK_REASON_RECEIPT);
    EXPECT_LOTS('B', "y@L1=3q3 x@L1=5 @L1=5q3");
    EXPECT_OK(MOVE("", "B@L1", INSPECTED, "L1", SOUND, 3));
    EXPECT_LOTS('B', "y@L1=3q3 x@L1=5 @L1=5");
    struct inventory_command included = shop_adjust_command(shop, "B@L1", 1);
    included.stock_adjust.reason = STOCK_REASON_RETURN;
    included.stock_adjust.occurred_ms = WORLD_START_MS + 500;
    EXPECT_OK(shop_ask(shop, included));
    EXPECT_LOTS('B', "y@L1=3q3 x@L1=5 @L1=5q1");
}

RECALL_TEST(a_return_is_quarantined_if_another_location_shipped_the_blocked_lot)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "B@L2", 1, "w", 0));
    const struct inventory_hold_id id = shop_sell(shop, "B:2@L1 B:1@L2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "return B:1@L1"));
    EXPECT_OK(block(shop, 'B', "w", "glass"));
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 1);
    EXPECT_OK(shop_order(shop, id, "return B:1@L1"));
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 2);
}

RECALL_TEST(a_late_receipt_explains_a_rise_better_than_the_lots_that_came_back)
{
    stock(shop);
    shop->reloads = true;
    struct inventory_command dip = shop_set_command(shop, "B@L1", 0);
    dip.stock_set.occurred_ms = WORLD_START_MS + 400;
    shards_later(&shop->shards, 500);
    EXPECT_OK(shop_ask(shop, dip));
    (void)value_first(shop, "B@L1", 9);
    EXPECT_OK(block(shop, 'B', "y", "glass"));
    EXPECT_LOTS('B', "y@L1=3q3 x@L1=5 @L1=1");
    late(shop, 9, "w");
    EXPECT_OK(block(shop, 'B', "y", ""));
    EXPECT_LOTS('B', "w@L1=9");
}

static void set_for(struct shop *shop, int64_t on_hand, enum stock_reason reason)
{
    struct inventory_command command = shop_set_command(shop, "B@L1", on_hand);
    command.stock_set.reason = reason;
    EXPECT_OK(shop_ask(shop, command));
}

RECALL_TEST(a_value_takes_an_expired_lot_only_as_a_whole_and_never_for_a_sale)
{
    good_and_expired(shop);
    set_for(shop, 6, STOCK_REASON_UNSPECIFIED);
    EXPECT_LOTS('B', "x@L1=6");
    set_for(shop, 12, STOCK_REASON_IMPORT);
    set_for(shop, 16, STOCK_REASON_RECEIPT);
    set_for(shop, 9, STOCK_REASON_IMPORT);
    EXPECT_LOTS('B', "e@L1=6d6 @L1=3");
    EXPECT_OK(snapshot(shop, "B@L1", 12, "e=6 x=6"));
    set_for(shop, 7, STOCK_REASON_IMPORT);
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=1");
    set_for(shop, 12, STOCK_REASON_RECEIPT);
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=1 @L1=5");
    set_for(shop, 6, STOCK_REASON_SALE);
    EXPECT_LOTS('B', "e@L1=6d6");
}

static void write_off(struct shop *shop, int64_t units, const char *lot)
{
    struct inventory_command command = shop_adjust_command(shop, "B@L1", -units);
    command.stock_adjust.trace = trace(shop, lot);
    command.stock_adjust.reason = STOCK_REASON_LOSS;
    EXPECT_OK(shop_ask(shop, command));
}

RECALL_TEST(units_that_a_low_value_took_do_not_spoil_the_next_receipt)
{
    good_and_expired(shop);
    EXPECT_OK(adjust(shop, "B@L1", 3, "y", 8));
    EXPECT_OK(block(shop, 'B', "y", "glass"));
    set_for(shop, 2, STOCK_REASON_IMPORT);
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[DAMAGED], 2);
    EXPECT_EQ(shop_level(shop, "B@L1").buckets[INSPECTED], 0);
    EXPECT_OK(adjust(shop, "B@L1", 5, "w", 20));
    EXPECT_LOTS('B', "y@=0 e@L1=2d2 w@L1=5");
    set_for(shop, 15, STOCK_REASON_IMPORT);
    EXPECT_LOTS('B', "e@L1=6d6 y@L1=3q3 x@L1=1 w@L1=5");
}

RECALL_TEST(a_late_write_off_of_units_that_a_value_took_frees_no_others)
{
    good_and_expired(shop);
    shards_later(&shop->shards, 1000);
    struct inventory_command value = shop_set_command(shop, "B@L1", 2);
    value.stock_set.reason = STOCK_REASON_IMPORT;
    value.stock_set.occurred_ms = WORLD_START_MS + 900;
    EXPECT_OK(shop_ask(shop, value));
    late(shop, -3, "e");
    EXPECT_LOTS('B', "e@L1=2d2");
    late(shop, -3, "e");
    EXPECT_LOTS('B', "x@L1=2");
}

RECALL_TEST(a_write_off_without_a_lot_takes_the_expired_units_that_it_must_mean)
{
    good_and_expired(shop);
    write_off(shop, 6, "");
    EXPECT_LOTS('B', "x@L1=6");
    EXPECT_OK(adjust(shop, "B@L1", 2, "e", -1));
    write_off(shop, 7, "");
    EXPECT_OK(adjust(shop, "B@L1", 5, "w", 20));
    EXPECT_LOTS('B', "e@L1=1d1 w@L1=5");
}

RECALL_TEST(a_stale_value_brings_written_off_units_back_unsellable)
{
    good_and_expired(shop);
    EXPECT_OK(block(shop, 'B', "x", "glass"));
    write_off(shop, 6, "x");
    write_off(shop, 6, "e");
    set_for(shop, 13, STOCK_REASON_IMPORT);
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=6q6 @L1=1");
}

RECALL_TEST(a_lot_that_turns_up_after_months_has_its_expiry)
{
    good_and_expired(shop);
    write_off(shop, 6, "e");
    set_for(shop, 0, STOCK_REASON_IMPORT);
    shards_later(&shop->shards, (int64_t)90 * 24 * HOUR_MS);
    count(shop, 'B', 2, "e=2");
    EXPECT_OK(adjust(shop, "B@L2", 1, "x", 0));
    EXPECT_LOTS('B', "e@L1=2d2 x@L2=1d1");
}

RECALL_TEST(a_block_holds_for_its_lot_in_any_case)
{
    good_and_expired(shop);
    EXPECT_OK(block(shop, 'B', "X", "glass"));
    EXPECT_OK(adjust(shop, "B@L2", 1, "X", 0));
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=6q6 X@L2=1q1");
    EXPECT_OK(block(shop, 'B', "x", ""));
    EXPECT_LOTS('B', "e@L1=6d6 x@L1=6 X@L2=1");
}

RECALL_TEST(a_later_submission_replaces_only_what_it_names)
{
    stock(shop);
    shop->reloads = true;
    for (int at_submit = 0; at_submit < 2; at_submit++) {
        EXPECT_OK(snapshot(shop, "B@L1", 9, "y=3 x=5"));
        count_open(shop, 'B', at_submit);
        EXPECT_OK(count_line(shop, 'B', 6, packed(shop, "y=3 w=2")));
        EXPECT_OK(adjust(shop, "B@L1", -1, "y", 0));
        EXPECT_OK(adjust(shop, "B@L1", -1, "x", 0));
        EXPECT_OK(count_line(shop, 'B', 5 - at_submit,
                             packed(shop, at_submit ? "x=4" : "x=5")));
        EXPECT_OK(count_line(shop, 'B', 0, packed(shop, "w=0")));
        EXPECT_STATUS(count_line(shop, 'B', INT64_MAX, packed(shop, "v=1")),
                      STATUS_QUANTITY_LIMIT);
        EXPECT_OK(count_end(shop, 'B'));
        EXPECT_LOTS('B', "y@L1=2 x@L1=4 @L1=1");
    }
    count_begin(shop, 'C');
    EXPECT_OK(count_line(shop, 'C', 2, packed(shop, "z:s1=1 z:s2=1")));
    EXPECT_OK(count_line(shop, 'C', 1, packed(shop, "z:s3=1 :s2=0")));
    EXPECT_OK(count_end(shop, 'C'));
    EXPECT_LOTS('C', "z@L1=2:s1:s3");
}

TEST(recall, the_rows_of_guesses_keep_their_bytes)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_4);
    struct buffer rows = {0};
    good_and_expired(shop);
    const struct inventory_hold_id id = shop_sell(shop, "B:2");
    EXPECT_OK(shop_order(shop, id, "ship B:2"));
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    set_for(shop, 10, STOCK_REASON_IMPORT);
    set_for(shop, 0, STOCK_REASON_COUNT);
    set_for(shop, 1, STOCK_REASON_IMPORT);
    EXPECT_OK(adjust(shop, "B@L1", 2, "e", 0));
    write_off(shop, 2, "e");
    shards_encode_rows(&shop->shards, &rows);
    golden_expect("golden/inventory/recall_guesses.bin", buffer_slice(&rows));
    buffer_close(&rows);
    shop_close(shop);
}

TEST(recall, the_rows_keep_their_bytes)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_4);
    struct buffer rows = {0};
    good_and_expired(shop);
    count(shop, 'B', 12, "x=5 e=6 w=1");
    count(shop, 'B', 11, "");
    EXPECT_OK(block(shop, 'B', "w", "glass"));
    EXPECT_OK(shelf_life(shop, 'B', 3));
    count_begin(shop, 'B');
    EXPECT_OK(adjust(shop, "B@L1", -1, "x", 0));
    EXPECT_OK(count_line(shop, 'B', 3, packed(shop, "x=2 w:s1=1")));
    shards_encode_rows(&shop->shards, &rows);
    golden_expect("golden/inventory/recall.bin", buffer_slice(&rows));
    buffer_close(&rows);
    shop_close(shop);
}

/* --- Random histories of B, which is also the part of the kit D ----------------------------- */

enum {
    HISTORY_LOTS = 5,
    HISTORY_ORDERS = 3,
    HISTORY_SERIALS = 9,
};

struct history {
    struct shop *shop;
    struct rng rng;
    bool serials;
    bool blocked[HISTORY_LOTS];
    uint32_t shelf_days;
    struct inventory_hold_id orders[HISTORY_ORDERS];
    uint64_t sequence;             /* of the last movement that was checked */
    int64_t on_hand[HISTORY_LOTS]; /* by the ledger */
    unsigned shipped;
};

static unsigned pick(struct history *history, unsigned count)
{
    return (unsigned)rng_below(&history->rng, count);
}

static int64_t lot_hours(int lot)
{
    return 1 + (int64_t)lot * lot * 24;
}

static bool forbidden(const struct history *history, struct slice name, int64_t now_ms)
{
    return name.size > 0 && (history->blocked[name.data[0] - 'a'] ||
                             WORLD_START_MS + (lot_hours(name.data[0] - 'a') -
                                               (int64_t)24 * history->shelf_days) *
                                                  HOUR_MS <=
                                 now_ms);
}

static void history_value(struct history *history, const char *level)
{
    struct shop *shop = history->shop;
    struct inventory_command command = shop_set_command(shop, level, pick(history, 4));
    struct inventory_stock_set *set = &command.stock_set;
    struct buffer lots = {0};
    for (unsigned left = pick(history, 5); left > 0; left--) {
        const unsigned lot = pick(history, HISTORY_LOTS);
        const bool numbered = history->serials && pick(history, 2);
        const struct lot_snapshot_entry entry = {
            slice_of(&"abcde"[lot], 1),
            slice_of(&"123456789"[pick(history, HISTORY_SERIALS)], numbered),
            WORLD_START_MS + lot_hours((int)lot) * HOUR_MS,
            {0, numbered ? 1 : pick(history, 6)}};
        lot_snapshot_append(&lots, entry);
        set->buckets[SOUND] += entry.buckets[SOUND];
    }
    set->lots = arena_slice(&shop->shards.arena, buffer_slice(&lots));
    buffer_close(&lots);
    set->mask |= pick(history, 2) ? pick(history, 8) << DAMAGED : 0;
    set->reason = pick(history, 2) ? STOCK_REASON_COUNT : STOCK_REASON_IMPORT;
    if (pick(history, 2)) {
        count_begin(shop, 'B');
        (void)count_line(shop, 'B', set->buckets[SOUND], set->lots);
    } else if (shop_ask(shop, command) == STATUS_OK) {
        EXPECT_EQ(shop->outcome.level.buckets[SOUND], set->buckets[SOUND]);
    }
}

static void history_order(struct history *history, const char *lot)
{
    static const char *const carts[] = {"A:1 B:3", "B:4", "D:2"};
    static const char *const items[] = {"ship B:1",   "ship B:2",           "ship D:1",
                                        "return B:1", "return D:1",         "inspect B:1",
                                        "unship B:1", "return B:1 ship B:1"};
    struct shop *shop = history->shop;
    const unsigned slot = pick(history, HISTORY_ORDERS);
    struct inventory_hold_id *id = &history->orders[slot];
    if (id->unique == 0 || pick(history, 8) == 0) {
        (void)shop_change(
            shop, pick(history, 2) ? INVENTORY_HOLD_CANCEL : INVENTORY_HOLD_FULFIL, *id);
        struct inventory_command cart = shop_hold_command(shop, carts[slot]);
        cart.hold_create.allow_backorder = pick(history, 2);
        if (shop_ask(shop, slot == 2 ? shop_expand(shop, cart) : cart) == STATUS_OK) {
            *id = shop->outcome.hold.hold_id;
            EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, *id));
        }
    } else {
        const char *item = items[pick(history, sizeof items / sizeof items[0])];
        (void)order(shop, *id, item, item[0] == 's' && pick(history, 3) == 0 ? lot : "");
    }
}

static void history_step(struct history *history)
{
    struct shop *shop = history->shop;
    const unsigned number = pick(history, HISTORY_LOTS), kind = pick(history, 40);
    const char lot[] = {(char)('a' + number), '\0'};
    const char *level = pick(history, 4) ? "B@L1" : "B@L2";
    if (kind < 6) {
        struct inventory_command command =
            shop_adjust_command(shop, level, kind < 5 ? 4 : -2);
        command.stock_adjust.trace = trace(shop, lot);
        command.stock_adjust.expire_ms =
            kind < 5 ? WORLD_START_MS + lot_hours((int)number) * HOUR_MS : 0;
        command.stock_adjust.occurred_ms =
            pick(history, 2) ? 0 : shop->shards.now_ms - 3000;
        (void)shop_ask(shop, command);
    } else if (kind < 11) {
        const int from = 1 + (int)pick(history, INCOMING),
                  to = pick(history, 2) ? SOUND : 1 + (int)pick(history, INCOMING);
        (void)MOVE(kind < 8 && from != INCOMING ? lot : "", level, from,
                   kind % 2 ? "L1" : "L2", to, 1);
    } else if (kind < 14) {
        history->blocked[number] = !history->blocked[number];
        EXPECT_OK(block(shop, 'B', lot, history->blocked[number] ? "recall" : ""));
    } else if (kind < 19) {
        history_value(history, level);
    } else if (kind < 21) {
        (void)count_end(shop, 'B');
    } else if (kind == 21) {
        shards_later(&shop->shards, 5 * HOUR_MS);
        history->shelf_days = pick(history, 3);
        EXPECT_OK(shelf_life(shop, 'B', history->shelf_days));
    } else if (kind == 22 && shop->shards.splits == 0) {
        (void)shards_split(&shop->shards, shop->skus[1]);
    } else if (kind == 22) {
        shards_die(&shop->shards, shards_of(&shop->shards, shop->skus[1]));
    } else {
        history_order(history, lot);
    }
}

static void history_check(struct history *history)
{
    static struct inventory_lot rows[ROWS_MAX];
    struct shop *shop = history->shop;
    const struct slice id = shop_sku(shop, 'B');
    const struct inventory_answer *ledger = world_read(
        shop_world(shop, 'B'), (struct inventory_query){.kind = INVENTORY_QUERY_MOVEMENTS,
                                                        .sku_ids = &id,
                                                        .sku_count = 1,
                                                        .page_size = 32});
    const uint64_t added = ledger->movements[0].sequence - history->sequence;
    EXPECT(added <= ledger->movement_count);
    history->sequence += added;
    for (const struct inventory_movement *one = ledger->movements;
         one < ledger->movements + added; one++) {
        if (one->trace.lot.size > 0) {
            EXPECT(one->reason != STOCK_REASON_FULFIL ||
                   !forbidden(history, one->trace.lot, one->log_ms));
            history->shipped += one->reason == STOCK_REASON_FULFIL;
            history->on_hand[one->trace.lot.data[0] - 'a'] +=
                one->after[SOUND] - one->before[SOUND] + one->to.after[SOUND] -
                one->to.before[SOUND];
        }
    }
    int64_t on_hand[HISTORY_LOTS] = {0};
    for (uint32_t i = list(shop, 'B', false, rows); i-- > 0;) {
        const int64_t *units = rows[i].buckets;
        EXPECT(!forbidden(history, rows[i].lot, shop->shards.now_ms) ||
               units[SOUND] == units[DAMAGED] + units[INSPECTED]);
        if (rows[i].lot.size > 0) {
            EXPECT_EQ(rows[i].block_reason.size > 0,
                      history->blocked[rows[i].lot.data[0] - 'a']);
            on_hand[rows[i].lot.data[0] - 'a'] += units[SOUND];
        }
    }
    EXPECT(memcmp(on_hand, history->on_hand, sizeof on_hand) == 0);
}

TEST(recall, a_recalled_or_expired_unit_never_ships)
{
    unsigned shipped = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct shop *shop = shop_open_at(1 + (unsigned)seed % 3, FEATURE_LEVEL_4);
        struct history history = {.shop = shop, .serials = seed % 2};
        rng_init(&history.rng, seed);
        shop->reloads = seed % 13 == 0;
        shop_set(shop, "A@L1", 999);
        shop_allow_backorder(shop, "B@L1", 9);
        EXPECT_OK(keep_by(shop, 'B', history.serials ? SKU_LOTS_SERIALS : SKU_LOTS_LOTS));
        EXPECT_OK(shop_kit(shop, 'D', "A:1 B:2"));
        for (unsigned step = 0; step < 250; step++) {
            history_step(&history);
            history_check(&history);
        }
        shipped += history.shipped;
        shop_close(shop);
    }
    EXPECT(shipped > 60);
}

static int64_t sellable(struct shop *shop)
{
    const struct inventory_level level = shop_level(shop, "B@L1");
    return level.buckets[SOUND] - level.buckets[DAMAGED] - level.buckets[INSPECTED];
}

/* The lot x is good, and y is to be recalled. Either may expire first. */
static struct shop *two_lots(struct rng *rng, int64_t good, int64_t bad)
{
    struct shop *shop = shop_open_at(1 + (unsigned)rng_below(rng, 3), FEATURE_LEVEL_4);
    shop->reloads = rng_below(rng, 4) == 0;
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(adjust(shop, "B@L1", good, "x", 5));
    EXPECT_OK(adjust(shop, "B@L1", bad, "y", rng_below(rng, 2) ? 2 : 9));
    return shop;
}

TEST(recall, only_returns_that_must_be_good_are_sellable)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        const int64_t bad = 1 + (int64_t)rng_below(&rng, 4),
                      block_at = (int64_t)rng_below(&rng, 6);
        struct shop *shop = two_lots(&rng, 5 - bad, bad);
        shop_set(shop, "A@L1", 9);
        EXPECT_OK(shop_kit(shop, 'D', "A:1 B:1"));
        EXPECT_OK(shop_ask(shop, seed % 2
                                     ? shop_expand(shop, shop_hold_command(shop, "D:5"))
                                     : shop_hold_command(shop, "B:5")));
        const struct inventory_hold_id id = shop->outcome.hold.hold_id;
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
        for (int64_t back = 0; back <= 5; back++) {
            if (back > 0) {
                EXPECT_OK(shop_order(shop, id,
                                     seed % 2   ? "return D:1"
                                     : seed % 4 ? "return B:1"
                                                : "unship B:1"));
            }
            if (back == block_at) {
                EXPECT_OK(block(shop, 'B', "y", "glass"));
            }
            const int64_t good = back < block_at ? back : back > bad ? back - bad : 0;
            EXPECT(sellable(shop) <= good);
            EXPECT(sellable(shop) == good || (block_at > 0 && back > block_at));
        }
        shop_close(shop);
    }
}

TEST(recall, values_that_dip_and_recover_leave_the_lots_as_they_were)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        struct shop *shop = two_lots(&rng, 4, 5);
        EXPECT_OK(adjust(shop, "B@L1", 3, "e", -1));
        for (uint64_t step = 0; step < 6; step++) {
            struct inventory_command value = shop_set_command(
                shop, "B@L1", step < 5 ? (int64_t)rng_below(&rng, 13) : 12);
            value.stock_set.reason =
                rng_below(&rng, 3) ? STOCK_REASON_IMPORT : STOCK_REASON_COUNT;
            EXPECT_OK(shop_ask(shop, value));
            if (step == seed % 6) {
                EXPECT_OK(block(shop, 'B', "y", "glass"));
            }
        }
        EXPECT_EQ(sellable(shop), 4);
        EXPECT_OK(adjust(shop, "B@L1", -5, "y", 0));
        EXPECT_OK(block(shop, 'B', "y", ""));
        EXPECT_LOTS('B', "e@L1=3d3 x@L1=4");
        shop_close(shop);
    }
}

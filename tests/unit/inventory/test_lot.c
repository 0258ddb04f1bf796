/* SPDX-License-Identifier: Apache-2.0 */
/* Lots and serial numbers in stock, in orders and in imports. */
#include "tests/unit/inventory/lot_shop.h"

SHOP_TEST(the_first_to_expire_ships_and_the_ledger_names_it)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:4");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LOTS('B', "x@L1=4 @L1=1");
    const struct inventory_movement first = moved(shop, 'B', 1);
    EXPECT_SLICE(first.trace.lot, S("y"));
    EXPECT_EQ(first.after[SOUND], 6);
    EXPECT_EQ(first.after[STOCK_BUCKET_COMMITTED], 1);
    EXPECT_EQ(first.hold_id.unique, id.unique);
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S("x"));
    EXPECT_REFUSED(order(shop, id, "return B:2", "x"), EXCEEDS_ORDER, LOT);
    EXPECT_OK(order(shop, id, "inspect B:1", "x"));
    EXPECT_OK(shop_order(shop, id, "unship B:3"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5q1 @L1=1");
}

SHOP_TEST(the_ledger_shows_both_lots_when_one_takes_the_place_of_another)
{
    struct inventory_command count = shop_set_command(shop, "B@L2", 2);
    struct inventory_command late = move_command(shop, "B@L1", SOUND, "L2", INSPECTED, 2);
    stock(shop);
    count.stock_set.occurred_ms = WORLD_START_MS - 1;
    late.stock_move.occurred_ms = WORLD_START_MS - 2;
    EXPECT_OK(shop_ask(shop, count));
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('B', "y@L1=1 x@L1=5 @L1=1 y@L2=2q2");
    EXPECT_SLICE(moved(shop, 'B', 1).trace.lot, S("y"));
    EXPECT_EQ(moved(shop, 'B', 1).to.after[SOUND], 4);
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S(""));
    EXPECT_EQ(moved(shop, 'B', 0).to.after[SOUND], 2);
}

SHOP_TEST(a_named_lot_is_used_or_nothing_changes)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:8");
    EXPECT_REFUSED(order(shop, id, "ship A:1 B:4", "y"), INSUFFICIENT_STOCK, LOT);
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_EQ(shop->outcome.shortages[0].available, 3);
    EXPECT_LEVEL("A@L1", "10/0/1");
    EXPECT_REFUSED(adjust(shop, "B@L1", -1, "w", 0), INSUFFICIENT_STOCK, LOT);
    EXPECT_REFUSED(adjust(shop, "B@L2", 1, "x", 8), INVALID, LOT_EXPIRY);
    EXPECT_REFUSED(adjust(shop, "A@L1", 1, "x", 8), INVALID, LOT_TRACKING);
    EXPECT_STATUS(adjust(shop, "B@L1", 1, "", 8), STATUS_INVALID);
    EXPECT_OK(order(shop, id, "ship B:2 B:3", "y"));
    EXPECT_LOTS('B', "x@L1=3 @L1=1");
}

SHOP_TEST(an_expired_lot_is_unsellable_and_can_be_written_off)
{
    struct inventory_command tick;
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "B:7");
    const struct slice sku_id = shop_sku(shop, 'B');
    const struct inventory_query query = {
        .kind = INVENTORY_QUERY_AVAILABILITY, .sku_ids = &sku_id, .sku_count = 1};
    const struct inventory *inventory = shop_world(shop, 'B')->inventory;
    const int64_t due_ms = WORLD_START_MS + 2 * HOUR_MS;
    EXPECT(
        !inventory_query_due(inventory, &query, due_ms - 1, &shop->shards.arena, &tick));
    EXPECT(inventory_query_due(inventory, &query, due_ms, &shop->shards.arena, &tick));
    EXPECT_EQ(inventory_next_due(inventory), due_ms);
    shards_later(&shop->shards, due_ms - shop->shards.now_ms);
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, id),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_LOTS('B', "y@L1=3d3 x@L1=5 @L1=1");
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S("y"));
    EXPECT_REFUSED(MOVE("y", "B@L1", DAMAGED, "L1", SOUND, 1), INVALID, LOT);
    shop_adjust(shop, "B@L1", STOCK_BUCKET_DAMAGED, -3);
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 3);
    EXPECT_OK(adjust(shop, "B@L1", -3, "y", 0));
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 0);
    shards_later(&shop->shards, 7 * HOUR_MS);
    world_tick(shop_world(shop, 'B'));
    EXPECT_LOTS('B', "x@L1=5d5 @L1=1");
}

SHOP_TEST(each_location_gets_back_the_lots_that_it_shipped)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "B@L2", 3, "w", 1));
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:3@L1 B:3@L2");
    EXPECT_OK(shop_order(shop, id, "ship B:6"));
    shop->reloads = true;
    EXPECT_OK(shop_order(shop, id, "unship B:1@L1"));
    EXPECT_OK(shop_order(shop, id, "return B:1@L1"));
    EXPECT_LOTS('B', "y@L1=2 x@L1=5 @L1=1");
    EXPECT_REFUSED(order(shop, id, "return B:1@L1", "w"), EXCEEDS_ORDER, LOT);
    EXPECT_OK(shop_order(shop, id, "unship B:4"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1 w@L2=3");
}

SHOP_TEST(a_serial_comes_back_only_on_the_line_that_shipped_it)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "C@L2", 1, "z:s4", 0));
    const struct inventory_hold_id id = shop_sell(shop, "A:1 C:1@L1 C:1@L2");
    EXPECT_OK(shop_order(shop, id, "ship C:2"));
    EXPECT_REFUSED(order(shop, id, "unship C:1@L1", ":s4"), EXCEEDS_ORDER, SERIALS);
    EXPECT_OK(shop_order(shop, id, "lost C:1@L1"));
    EXPECT_REFUSED(order(shop, id, "return C:1", ":s1"), EXCEEDS_ORDER, SERIALS);
    EXPECT_OK(order(shop, id, "return C:1@L2", ":s4"));
    EXPECT_LOTS('C', "z@L1=2:s2:s3 z@L2=1:s4");
}

SHOP_TEST(a_serial_ships_once_and_returns_only_from_its_order)
{
    stock(shop);
    const struct inventory_hold_id one = shop_sell(shop, "A:1 C:1"),
                                   other = shop_sell(shop, "A:1 C:2");
    EXPECT_REFUSED(adjust(shop, "C@L2", 1, ":s1", 0), ALREADY_EXISTS, SERIALS);
    EXPECT_OK(order(shop, one, "ship C:1", ":s2"));
    EXPECT_SLICE(moved(shop, 'C', 0).trace.lot, S("z"));
    EXPECT_REFUSED(order(shop, other, "ship C:1", ":s2"), NOT_FOUND, SERIALS);
    EXPECT_REFUSED(order(shop, other, "close C:1", ":s2"), NOT_FOUND, SERIALS);
    EXPECT_REFUSED(adjust(shop, "C@L1", 1, ":s2", 0), ALREADY_EXISTS, SERIALS);
    EXPECT_OK(order(shop, other, "ship C:1 C:1", ":s1"));
    EXPECT_SLICE(moved(shop, 'C', 1).trace.serials, slice_of("s3", 3));
    EXPECT_REFUSED(order(shop, other, "return C:1", ":s2"), EXCEEDS_ORDER, SERIALS);
    EXPECT_REFUSED(order(shop, other, "return C:1", ":s9"), EXCEEDS_ORDER, SERIALS);
    EXPECT_OK(order(shop, other, "damaged C:1", ":s3"));
    EXPECT_OK(shop_order(shop, one, "return C:1"));
    EXPECT_LOTS('C', "z@L1=2d1:s2:s3");
    struct inventory_command found = shop_adjust_command(shop, "C@L2", 1);
    found.stock_adjust.reason = STOCK_REASON_FOUND;
    found.stock_adjust.trace = trace(shop, ":s1");
    EXPECT_OK(shop_ask(shop, found));
    EXPECT_OK(adjust(shop, "C@L1", -1, ":s3", 0));
    EXPECT_LOTS('C', "z@L1=1:s2 z@L2=1:s1");
}

SHOP_TEST(expired_units_do_not_become_sellable_although_no_lot_is_named)
{
    stock(shop);
    shards_later(&shop->shards, 3 * HOUR_MS);
    EXPECT_REFUSED(MOVE("", "B@L1", DAMAGED, "L1", SOUND, 1), INVALID, LOT);
}

SHOP_TEST(the_setting_is_kept_and_reduced_only_without_lots)
{
    stock(shop);
    EXPECT_OK(shop_ask(shop, world_sku_command(shop->skus[1])));
    EXPECT_EQ(shop->outcome.sku.lots, SKU_LOTS_LOTS);
    EXPECT_REFUSED(keep_by(shop, 'B', SKU_LOTS_NONE), SKU_IN_USE, LOT_TRACKING);
    shop_set(shop, "B@L1", 1);
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_NONE));
    EXPECT_LOTS('B', "");
    EXPECT_OK(shop_order(shop, shop_sell(shop, "C:3"), "ship C:3"));
    EXPECT_OK(shop_ask(
        shop, (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                         .sku_delete.sku_id = shop_sku(shop, 'C')}));
    EXPECT_OK(keep_by(shop, 'C', SKU_LOTS_SERIALS));
    EXPECT_OK(adjust(shop, "C@L1", 1, ":s1", 0));
}

SHOP_TEST(a_backorder_waits_again_when_its_lot_expires)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    shop_allow_backorder(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_sell(shop, "B:2");
    EXPECT_OK(adjust(shop, "B@L1", 2, "x", 1));
    EXPECT_HOLD(id, "committed B:2@L1");
    shards_later(&shop->shards, HOUR_MS);
    world_tick(shop_world(shop, 'B'));
    EXPECT_OK(adjust(shop, "B@L1", 1, "x", 0));
    EXPECT_HOLD(id, "committed B:2@L1 backordered=2");
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "B:1")),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(adjust(shop, "B@L1", 2, "y", 5));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LOTS('B', "x@L1=3d3");
}

SHOP_TEST(an_allotment_does_not_sell_expired_units)
{
    stock(shop);
    shop_allot(shop, "B@L1", "web", 9);
    shards_later(&shop->shards, 2 * HOUR_MS);
    struct inventory_command command = shop_hold_command(shop, "B:7");
    command.hold_create.channel = S("web");
    EXPECT_STATUS(shop_ask(shop, command), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.shortages[0].available, 6);
}

SHOP_TEST(a_moved_order_ships_the_lots_of_its_new_location)
{
    stock(shop);
    EXPECT_OK(adjust(shop, "B@L2", 2, "w", 20));
    const struct inventory_hold_id id = shop_sell(shop, "B:2@L1");
    struct inventory_command command = shop_order_command(shop, id, "");
    command.order.all = ORDER_MOVE;
    command.order.to_location_id = S("L2");
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_REFUSED(order(shop, id, "ship B:1", "y"), INSUFFICIENT_STOCK, LOT);
    EXPECT_OK(shop_order(shop, id, "ship B:2"));
    EXPECT_OK(shop_order(shop, id, "lost B:1"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
    shards_later(&shop->shards, 20 * HOUR_MS);
    EXPECT_OK(shop_order(shop, id, "return B:1"));
    EXPECT_LOTS('B', "y@L1=3d3 x@L1=5d5 @L1=1 w@L2=1d1");
}

SHOP_TEST(a_kit_ships_the_lots_of_its_parts_and_has_none)
{
    stock(shop);
    EXPECT_OK(shop_kit(shop, 'D', "B:2 C:1"));
    EXPECT_REFUSED(keep_by(shop, 'D', SKU_LOTS_LOTS), SKU_UNTRACKED, LOT_TRACKING);
    EXPECT_OK(shop_ask(shop, shop_expand(shop, shop_hold_command(shop, "D:2"))));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_order(shop, id, "ship D:2"));
    EXPECT_LOTS('B', "x@L1=4 @L1=1");
    EXPECT_LOTS('C', "z@L1=1:s3");
    EXPECT_OK(shop_order(shop, id, "return D:2"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
    EXPECT_LOTS('C', "z@L1=3:s1:s2:s3");
}

static enum status label(struct shop *shop, const char *level, int64_t on_hand,
                         const char *units, int64_t hours)
{
    return shop_ask(
        shop,
        (struct inventory_command){
            .kind = INVENTORY_LOT_LABEL,
            .lot_label = {.sku_id = shop_sku(shop, level[0]),
                          .location_id = S(level + 2),
                          .trace = trace(shop, units),
                          .expire_ms = hours != 0 ? WORLD_START_MS + hours * HOUR_MS : 0,
                          .on_hand = on_hand}});
}

SHOP_TEST(an_import_names_units_that_are_in_stock)
{
    stock(shop);
    shop_set(shop, "C@L1", 9);
    EXPECT_REFUSED(label(shop, "A@L1", 1, "x", 0), INVALID, LOT_TRACKING);
    EXPECT_REFUSED(label(shop, "B@L1", 1, ":s1", 0), INVALID, LOT_TRACKING);
    EXPECT_REFUSED(label(shop, "B@L1", 5, "x", 8), INVALID, LOT_EXPIRY);
    EXPECT_REFUSED(label(shop, "B@L2", 1, "x", 0), INSUFFICIENT_STOCK, LOT_LABEL);
    EXPECT_REFUSED(label(shop, "C@L1", 7, "w", 0), INSUFFICIENT_STOCK, LOT_LABEL);
    EXPECT_REFUSED(label(shop, "C@L1", 2, "z", 0), INVALID, LOT_LABEL);
    EXPECT_REFUSED(label(shop, "C@L1", 1, "w:s1", 0), ALREADY_EXISTS, SERIALS);
    EXPECT_STATUS(label(shop, "C@L1", 2, ":s7", 0), STATUS_INVALID);
    for (int again = 0; again < 2; again++) {
        EXPECT_OK(label(shop, "C@L1", 1, "w:s4", 3));
        EXPECT_OK(label(shop, "C@L1", 2, "w", 3));
        EXPECT_OK(label(shop, "C@L1", 2, "v", -1));
        EXPECT_OK(label(shop, "C@L1", 1, "v:s5", -1));
        EXPECT_OK(label(shop, "C@L1", 1, ":s6", 0));
        EXPECT_LOTS('C', "v@L1=2d2:s5 w@L1=2:s4 @L1=2:s6 z@L1=3:s1:s2:s3");
        EXPECT_SLICE(moved(shop, 'C', 0).trace.serials, slice_of("s6", 3));
    }
    EXPECT_OK(label(shop, "B@L1", 0, "y", 0));
    EXPECT_LOTS('B', "x@L1=5 @L1=4");
}

TEST(lot, level_2_knows_none_of_it)
{
    struct shop *shop = shop_open(1);
    EXPECT_STATUS(keep_by(shop, 'B', SKU_LOTS_LOTS), STATUS_INVALID);
    EXPECT_OK(adjust(shop, "B@L1", 1, "x", 0));
    EXPECT_STATUS(MOVE("x", "B@L1", SOUND, "L2", SOUND, 1), STATUS_INVALID);
    EXPECT_REFUSED(label(shop, "B@L1", 1, "x", 0), INVALID, OTHER);
    shop_close(shop);
}

/* The lot expires between the two phases of the shipment. */
static void expect_lots_after_shipping(const char *cart, uint32_t level, const char *lots)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, level);
    struct shards *shards = &shop->shards;
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, cart);
    shards_later(shards, WORLD_START_MS + 2 * HOUR_MS - 1 - shards->now_ms);
    struct inventory_command ship = shop_order_command(shop, id, "ship A:1 B:2");
    EXPECT(shards_apply(shards, &ship)->pending);
    shards_pull(shards);
    shards_deliver(shards, 0);
    shards_drop(shards, 0);
    shards_later(shards, 1);
    shards_carry(shards);
    EXPECT_LOTS('B', lots);
    shop_close(shop);
}

TEST(lot, a_shipment_across_shards_leaves_a_lot_that_expires_meanwhile)
{
    static const char *const carts[] = {"A:1 B:2", "B:2 A:1"};
    for (unsigned i = 0; i < 2; i++) {
        expect_lots_after_shipping(carts[i], FEATURE_LEVEL_3, "y@L1=1d1 x@L1=5 @L1=1");
        expect_lots_after_shipping(carts[i], FEATURE_LEVEL_4, "y@L1=3d3 x@L1=3 @L1=1");
    }
}

TEST(lot, a_prepared_step_keeps_its_serial_across_a_restart)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    struct shards *shards = &shop->shards;
    stock(shop);
    struct inventory_command first =
        order_command(shop, shop_sell(shop, "A:1 C:1"), "ship A:1 C:1", ":s1");
    const struct inventory_hold_id other = shop_sell(shop, "C:2");
    struct inventory_command named = order_command(shop, other, "ship C:1", ":s1"),
                             any = shop_order_command(shop, other, "ship C:1");
    EXPECT(shards_apply(shards, &first)->pending);
    shards_pull(shards);
    shards_deliver(shards, 0);
    shards_die(shards, 2);
    EXPECT_STATUS(shards_apply(shards, &named)->status, STATUS_STOCK_CONTENDED);
    EXPECT_OK(shards_apply(shards, &any)->status);
    EXPECT_LOTS('C', "z@L1=2:s1:s3");
    shards_later(shards, SHARDS_PREPARE_MS / 2);
    shards_carry(shards);
    EXPECT_LOTS('C', "z@L1=1:s3");
    shop_close(shop);
}

static uint64_t memory_bytes(struct shop *shop)
{
    return world_read(shop_world(shop, 'C'),
                      (struct inventory_query){.kind = INVENTORY_QUERY_COUNTERS})
        ->counters.memory_bytes;
}

TEST(lot, shipped_serials_count_as_memory_and_only_so_many_are_remembered)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
    static char names[1 + 6 * INVENTORY_SERIALS_MAX + 1];
    shop->reloads = false;
    EXPECT_OK(keep_by(shop, 'C', SKU_LOTS_SERIALS));
    for (unsigned n = 0; n < LOTS_SHIPPED_KEEP_MAX; n += INVENTORY_SERIALS_MAX) {
        for (unsigned i = 0; i < INVENTORY_SERIALS_MAX; i++) {
            snprintf(names + 6 * (size_t)i, 7, "%c%05u", i == 0 ? ':' : ',',
                     (n + i) % 100000);
        }
        EXPECT_OK(adjust(shop, "C@L1", INVENTORY_SERIALS_MAX, names, 0));
        EXPECT_OK(shop_order(shop, shop_sell(shop, "C:1000"), "ship C:1000"));
        shards_later(&shop->shards, 1);
    }
    EXPECT(memory_bytes(shop) > 100 * (uint64_t)LOTS_SHIPPED_KEEP_MAX);
    EXPECT_OK(adjust(shop, "C@L1", 1, ":00999", 0));
    EXPECT_STATUS(adjust(shop, "C@L1", 1, ":01000", 0), STATUS_ALREADY_EXISTS);
    shop_close(shop);
}

/* --- Anything in any order ------------------------------------------------------------------- */

static void expect_sums(struct shop *shop, char sku)
{
    static struct inventory_lot rows[ROWS_MAX];
    uint32_t count = list(shop, sku, false, rows);
    for (int location = '1'; location <= '2'; location++) {
        const struct inventory_level level =
            shop_level(shop, (char[]){sku, '@', 'L', (char)location, '\0'});
        int64_t sums[INCOMING + 1] = {0};
        for (const struct inventory_lot *lot = rows; lot < rows + count; lot++) {
            int64_t sound =
                lot->buckets[SOUND] - lot->buckets[DAMAGED] - lot->buckets[INSPECTED];
            EXPECT(sound == 0 ||
                   (sound > 0 && (lot->expire_ms == 0 ||
                                  lot->expire_ms > shop_world(shop, sku)->now_ms)));
            for (int i = SOUND; i <= INCOMING && lot->location_id.data[1] == location;
                 i++) {
                sums[i] += lot->buckets[i];
            }
        }
        bool sound =
            level.buckets[DAMAGED] + level.buckets[INSPECTED] <= level.buckets[SOUND];
        for (int i = SOUND; i <= INCOMING; i++) {
            EXPECT(sums[i] == level.buckets[i] ||
                   (!sound && i != SOUND && i != INCOMING));
        }
    }
}

static void random_step(struct shop *shop, struct rng *rng, char sku,
                        struct inventory_hold_id holds[4])
{
    static const char *const actions[] = {"ship",    "ship",    "close",  "return",
                                          "damaged", "inspect", "unship", "lost"};
    static const char *const names[] = {"", "", "", "x", "y", "z"};
    char level[] = {sku, '@', 'L', (char)('1' + rng_below(rng, 2)), '\0'}, units[32],
         text[32];
    int64_t quantity = 1 + (int64_t)rng_below(rng, 3);
    int bucket = rng_below(rng, 2) ? SOUND : 1 + (int)rng_below(rng, INCOMING);
    int64_t occurred_ms = rng_below(rng, 6) == 0 ? shop->shards.now_ms - 1000 : 0;
    struct inventory_hold_id *hold = &holds[rng_below(rng, 4)];
    int size = snprintf(units, sizeof units, "%s", names[rng_below(rng, 6)]);
    for (int64_t i = rng_below(rng, 3) == 0 ? 0 : quantity,
                 first = (int64_t)rng_below(rng, 7);
         i < quantity; i++) {
        size += sprintf(units + size, "%cs%d", i == 0 ? ':' : ',', (int)(first + i));
    }
    struct inventory_command command =
        shop_adjust_command(shop, level, rng_below(rng, 2) ? quantity : -quantity);
    switch (rng_below(rng, 11)) {
    case 0:
    case 1:
        (void)adjust(shop, level, quantity, units,
                     units[0] >= 'x' ? 10 * (units[0] - 'w') : 0);
        return;
    case 2:
        command.stock_adjust.bucket = (enum stock_bucket)bucket;
        command.stock_adjust.reason = STOCK_REASON_FOUND;
        command.stock_adjust.trace = trace(shop, units);
        command.stock_adjust.occurred_ms = occurred_ms;
        break;
    case 3:
        command = shop_set_command(shop, level, (int64_t)rng_below(rng, 12));
        command.stock_set.mask |= 1u << bucket;
        command.stock_set.buckets[bucket] += quantity - 1;
        command.stock_set.occurred_ms = occurred_ms;
        break;
    case 4:
    case 5:
        command = move_command(shop, level, bucket, rng_below(rng, 2) ? "L1" : "L2",
                               1 + (int)rng_below(rng, INCOMING), quantity);
        command.stock_move.trace = trace(shop, units);
        command.stock_move.occurred_ms = occurred_ms;
        break;
    case 6:
        snprintf(text, sizeof text, "A:1 %c:3", sku);
        if (shop_ask(shop, shop_hold_command(shop, text)) == STATUS_OK) {
            *hold = shop->outcome.hold.hold_id;
            EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, *hold));
        }
        return;
    case 7:
        (void)label(shop, level, quantity, units, 0);
        return;
    default:
        snprintf(text, sizeof text, "%s %c:%d", actions[rng_below(rng, 8)], sku,
                 (int)quantity);
        command = order_command(shop, *hold, text, units);
        command.order.occurred_ms = occurred_ms;
    }
    (void)shop_ask(shop, command);
}

TEST(lot, the_lots_always_add_up_to_the_level)
{
    for (unsigned seed = 1; seed <= 12; seed++) {
        struct shop *shop = shop_open_at(1 + seed % 3, FEATURE_LEVEL_3);
        struct inventory_hold_id holds[4] = {{0, 0}};
        const char sku = seed % 2 ? 'B' : 'C';
        struct rng rng;
        rng_init(&rng, seed);
        shop_set(shop, "A@L1", 1000);
        shop_set(shop, (char[]){sku, '@', 'L', '2', '\0'}, 2);
        shop_set(shop, (char[]){sku, '@', 'L', '1', '\0'}, 2);
        EXPECT_OK(keep_by(shop, sku, sku == 'B' ? SKU_LOTS_LOTS : SKU_LOTS_SERIALS));
        for (int step = 0; step < 400; step++) {
            shop->reloads = step % 25 == 0;
            random_step(shop, &rng, sku, holds);
            shards_later(&shop->shards, (int64_t)rng_below(&rng, 2) * HOUR_MS / 8);
            world_tick(shop_world(shop, sku));
            expect_sums(shop, sku);
            if (step == 200) {
                (void)shards_split(&shop->shards, shop->skus[sku - 'A']);
            }
        }
        shop_close(shop);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
/* Lots and serial numbers: B is kept by lot, C by serial number, and A by neither. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/lot.h"
#include "shard/inventory/lots.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define HOUR_MS                INT64_C(3600000)
#define SHOP_TEST(name)        SHOP_CASE(lot, FEATURE_LEVEL_3, name)
#define EXPECT_LOTS(sku, text) EXPECT_SLICE(described(shop, sku), S(text))
#define EXPECT_REFUSED(call, status, name)                                               \
    do {                                                                                 \
        EXPECT_STATUS(call, STATUS_##status);                                            \
        EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_##name);                          \
    } while (0)

enum {
    ROWS_MAX = 512,
    SOUND = STOCK_BUCKET_ON_HAND,
    DAMAGED = STOCK_BUCKET_DAMAGED,
    INSPECTED = STOCK_BUCKET_QUALITY_CONTROL,
    INCOMING = STOCK_BUCKET_INCOMING,
};

/* "x", "x:s1,s2" or ":s1". */
static struct inventory_trace trace(struct shop *shop, const char *text)
{
    size_t size = strcspn(text, ":");
    char *copy = arena_copy(&shop->shards.arena, text, strlen(text) + 1);
    for (char *at = copy; (at = strchr(at, ',')) != NULL;) {
        *at++ = '\0';
    }
    return (struct inventory_trace){slice_of(copy, size),
                                    slice_of(copy + size + 1, strlen(text) - size)};
}

static enum status keep_by(struct shop *shop, char sku, enum sku_lots mode)
{
    struct inventory_command command = world_sku_command(shop->skus[sku - 'A']);
    command.sku_upsert.sku.lots = mode;
    command.sku_upsert.update_mask = SKU_FIELD_LOTS;
    return shop_ask(shop, command);
}

/* The lot expires so many hours after the start; 0: that is not said. */
static enum status adjust(struct shop *shop, const char *level, int64_t delta,
                          const char *units, int64_t hours)
{
    struct inventory_command command = shop_adjust_command(shop, level, delta);
    command.stock_adjust.trace = trace(shop, units);
    command.stock_adjust.expire_ms = hours != 0 ? WORLD_START_MS + hours * HOUR_MS : 0;
    return shop_ask(shop, command);
}

static struct inventory_command move_command(struct shop *shop, const char *level,
                                             int from, const char *location, int to,
                                             int64_t quantity)
{
    return (struct inventory_command){.kind = INVENTORY_STOCK_MOVE,
                                      .stock_move = {.sku_id = shop_sku(shop, level[0]),
                                                     .location_id = S(level + 2),
                                                     .bucket = (enum stock_bucket)from,
                                                     .to_location_id = S(location),
                                                     .to_bucket = (enum stock_bucket)to,
                                                     .quantity = quantity}};
}

/* The arguments of move_command, after the units that it names. */
#define MOVE(units, ...) move(shop, move_command(shop, __VA_ARGS__), units)

static enum status move(struct shop *shop, struct inventory_command command,
                        const char *units)
{
    command.stock_move.trace = trace(shop, units);
    return shop_ask(shop, command);
}

/* The last item names the units. */
static struct inventory_command order_command(struct shop *shop,
                                              struct inventory_hold_id id,
                                              const char *items, const char *units)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    struct inventory_order_item *copy =
        arena_copy(&shop->shards.arena, command.order.items,
                   command.order.item_count * sizeof *copy);
    copy[command.order.item_count - 1].trace = trace(shop, units);
    command.order.items = copy;
    return command;
}

static enum status order(struct shop *shop, struct inventory_hold_id id,
                         const char *items, const char *units)
{
    return shop_ask(shop, order_command(shop, id, items, units));
}

/* In pages of two. */
static uint32_t list(struct shop *shop, char sku, bool serials,
                     struct inventory_lot rows[ROWS_MAX])
{
    const struct world *world = shop_world(shop, sku);
    struct lot_query query = {
        .sku_id = shop_sku(shop, sku),
        .serials = serials,
        .page_size = 2,
        .cursor.sku_hash = key_hash(shop_sku(shop, sku), world->options.hash_seed)};
    uint32_t count = 0;
    for (struct lot_page page = {.more = true}; page.more; query.cursor = page.next) {
        EXPECT(count + 2 <= ROWS_MAX);
        page.rows = rows + count;
        EXPECT_OK(inventory_lots_list(world->inventory, &query, &page));
        count += page.count;
    }
    return count;
}

/* "x@L1=5d2:s1": on hand; then damaged, inspected and incoming units; then serial numbers s1 to s9. */
static struct slice described(struct shop *shop, char sku)
{
    static struct inventory_lot lots[ROWS_MAX], serials[ROWS_MAX];
    static char text[1024];
    uint32_t count = list(shop, sku, false, lots),
             serial_count = list(shop, sku, true, serials);
    FILE *out = fmemopen(text, sizeof text, "w");
    text[0] = '\0';
    for (const struct inventory_lot *lot = lots; lot < lots + count; lot++) {
        fprintf(out, "%s%.*s@%.2s=%" PRId64, lot > lots ? " " : "", (int)lot->lot.size,
                lot->lot.data, lot->location_id.data, lot->buckets[SOUND]);
        for (int i = DAMAGED; i <= INCOMING; i++) {
            if (lot->buckets[i] != 0) {
                fprintf(out, "%c%" PRId64, "dqi"[i - DAMAGED], lot -> buckets[i]);
            }
        }
        for (uint32_t turn = 0; turn < 10 * serial_count; turn++) {
            const struct inventory_lot *one = &serials[turn % serial_count];
            if (one->serial.data[1] == '0' + turn / serial_count &&
                slice_equal(one->lot, lot->lot) &&
                slice_equal(one->location_id, lot->location_id)) {
                fprintf(out, ":%.2s", one->serial.data);
            }
        }
    }
    fclose(out);
    return S(text);
}

/* The SKU's movement that is `back` before its last. */
static struct inventory_movement moved(struct shop *shop, char sku, uint32_t back)
{
    const struct slice id = shop_sku(shop, sku);
    return world_read(shop_world(shop, sku),
                      (struct inventory_query){.kind = INVENTORY_QUERY_MOVEMENTS,
                                               .sku_ids = &id,
                                               .sku_count = 1})
        ->movements[back];
}

static void stock(struct shop *shop)
{
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 1);
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    EXPECT_OK(keep_by(shop, 'C', SKU_LOTS_SERIALS));
    EXPECT_OK(adjust(shop, "B@L1", 5, "x", 9));
    EXPECT_OK(adjust(shop, "B@L1", 3, "y", 2));
    EXPECT_OK(adjust(shop, "C@L1", 3, "z:s1,s2,s3", 0));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
}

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

SHOP_TEST(lots_follow_transfers_and_a_recall_stops_one)
{
    struct inventory_lot rows[ROWS_MAX];
    stock(shop);
    EXPECT_OK(MOVE("", "B@L1", SOUND, "L2", INCOMING, 4));
    EXPECT_LOTS('B', "x@L1=4 @L1=1 y@L2=0i3 x@L2=0i1");
    shop_adjust(shop, "B@L2", STOCK_BUCKET_INCOMING, 2);
    EXPECT_OK(MOVE("w", "B@L2", INCOMING, "L2", SOUND, 2));
    EXPECT_OK(MOVE("", "B@L2", INCOMING, "L2", SOUND, 4));
    EXPECT_OK(MOVE("y", "B@L2", SOUND, "L2", INSPECTED, 3));
    EXPECT_OK(shop_order(shop, shop_sell(shop, "B:2@L2"), "ship B:2"));
    EXPECT_LOTS('B', "x@L1=4 @L1=1 y@L2=3q3 w@L2=1");
    EXPECT_EQ(list(shop, 'B', false, rows), 4);
    EXPECT_EQ(rows[2].expire_ms, WORLD_START_MS + 2 * HOUR_MS);
    EXPECT_OK(MOVE(":s2", "C@L1", SOUND, "L3", SOUND, 1));
    EXPECT_REFUSED(MOVE(":s2", "C@L1", SOUND, "L3", SOUND, 1), NOT_FOUND, SERIALS);
    EXPECT_LOTS('C', "z@L1=2:s1:s3 z@L3=1:s2");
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

SHOP_TEST(a_return_that_a_later_value_includes_brings_its_serial_back)
{
    static const char *const items[] = {"return C:1", "damaged C:1"};
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "C:2");
    EXPECT_OK(order(shop, id, "ship C:2", ":s2,s3"));
    shards_later(&shop->shards, 1000);
    struct inventory_command value = shop_set_command(shop, "C@L1", 3);
    value.stock_set.occurred_ms = WORLD_START_MS + 900;
    EXPECT_OK(shop_ask(shop, value));
    EXPECT_LOTS('C', "@L1=2 z@L1=1:s1");
    for (size_t i = 0; i < 2; i++) {
        struct inventory_command late =
            order_command(shop, id, items[i], i == 0 ? ":s2" : ":s3");
        late.order.occurred_ms = WORLD_START_MS + 800;
        EXPECT_OK(shop_ask(shop, late));
    }
    EXPECT_LOTS('C', "z@L1=3d1:s1:s2:s3");
    EXPECT_OK(order(shop, shop_sell(shop, "C:2"), "ship C:2", ":s1,s2"));
}

/* The value is true as of now, and what follows occurred before it. */
static int64_t value_first(struct shop *shop, const char *level, int64_t on_hand)
{
    shards_later(&shop->shards, 1000);
    struct inventory_command value = shop_set_command(shop, level, on_hand);
    value.stock_set.occurred_ms = WORLD_START_MS + 900;
    EXPECT_OK(shop_ask(shop, value));
    return WORLD_START_MS + 800;
}

SHOP_TEST(a_receipt_that_a_later_value_includes_names_its_units_and_they_expire)
{
    stock(shop);
    struct inventory_command late = shop_adjust_command(shop, "B@L2", 4);
    late.stock_adjust.trace = trace(shop, "w");
    late.stock_adjust.expire_ms = WORLD_START_MS;
    late.stock_adjust.occurred_ms = value_first(shop, "B@L2", 5);
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1 w@L2=4d4 @L2=1");
}

SHOP_TEST(a_shipment_corrects_what_an_earlier_value_guessed)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "B:3 C:1");
    struct inventory_command late = order_command(shop, id, "ship C:1", ":s3");
    late.order.occurred_ms = value_first(shop, "C@L1", 2);
    EXPECT_LOTS('C', "z@L1=2:s2:s3");
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('C', "z@L1=2:s1:s2");
    shop_set(shop, "B@L1", 6);
    EXPECT_OK(order(shop, id, "close B:3", "x"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=2 @L1=1");
    EXPECT_OK(shop_order(shop, id, "return B:3"));
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
}

SHOP_TEST(a_late_write_off_of_an_expired_lot_gives_back_what_a_value_guessed)
{
    stock(shop);
    shards_later(&shop->shards, 3 * HOUR_MS);
    struct inventory_command late = shop_adjust_command(shop, "B@L1", -3);
    late.stock_adjust.trace = trace(shop, "y");
    late.stock_adjust.occurred_ms = shop->shards.now_ms - 2;
    struct inventory_command value = shop_set_command(shop, "B@L1", 6);
    value.stock_set.occurred_ms = shop->shards.now_ms - 1;
    EXPECT_OK(shop_ask(shop, value));
    EXPECT_EQ(shop_level(shop, "B@L1").available, 3);
    EXPECT_OK(shop_ask(shop, late));
    EXPECT_LOTS('B', "x@L1=5 @L1=1");
    EXPECT_EQ(shop_level(shop, "B@L1").available, 6);
}

/* Expired, inspected and fresh units, any value, and a write-off from before it. */
TEST(lot, a_write_off_and_a_lower_value_give_the_same_in_either_order)
{
    static const struct {
        const char *level, *units;
        int64_t count;
    } losses[] = {
        {"B@L1", "y", 3}, {"B@L1", "y", 1}, {"B@L1", "x", 5}, {"C@L1", ":s1,s3", 2}};
    for (int64_t i = 0; i < 20; i++) {
        char results[2][256];
        const char *level = losses[i % 4].level;
        for (int late = 0; late < 2; late++) {
            struct shop *shop = shop_open_at(1, FEATURE_LEVEL_3);
            stock(shop);
            EXPECT_OK(MOVE("x", "B@L1", SOUND, "L1", INSPECTED, 2));
            EXPECT_OK(MOVE(":s1,s2", "C@L1", SOUND, "L1", DAMAGED, 2));
            shards_later(&shop->shards, 3 * HOUR_MS);
            struct inventory_command both[] = {
                shop_adjust_command(shop, level, -losses[i % 4].count),
                shop_set_command(shop, level, level[0] == 'B' ? i / 4 : i / 4 % 2)};
            both[0].stock_adjust.trace = trace(shop, losses[i % 4].units);
            both[0].stock_adjust.occurred_ms = shop->shards.now_ms - 2;
            both[1].stock_set.occurred_ms = shop->shards.now_ms - 1;
            EXPECT_OK(shop_ask(shop, both[late]));
            EXPECT_OK(shop_ask(shop, both[!late]));
            const struct slice lots = described(shop, level[0]);
            (void)snprintf(results[late], sizeof results[late], "%.*s available %" PRId64,
                           (int)lots.size, (const char *)lots.data,
                           shop_level(shop, level).available);
            shop_close(shop);
        }
        EXPECT_SLICE(S(results[1]), S(results[0]));
    }
}

SHOP_TEST(each_of_two_transfers_brings_its_own_lot)
{
    stock(shop);
    for (int i = 0; i < 2; i++) {
        EXPECT_OK(MOVE(i == 0 ? "x" : "y", "B@L1", SOUND, "L2", INCOMING, 3));
        struct inventory_command put =
            shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, i == 0 ? "T1" : "T2",
                                  "B@L2", 3, WORLD_START_MS + HOUR_MS);
        put.delivery_change.already_incoming = true;
        EXPECT_OK(shop_ask(shop, put));
    }
    shop->reloads = true;
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "T1",
                                                   "B@L2", 1, 0)));
    EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "T1",
                                                   "B@L2", 0, 0)));
    EXPECT_LOTS('B', "x@L1=2 @L1=1 y@L2=0i3 x@L2=3");
}

SHOP_TEST(a_mistaken_deducted_shipment_is_undone_without_adding_units)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3 C:1");
    EXPECT_OK(order(shop, id, "close A:2 B:3 C:1", ":s2"));
    struct inventory_command undo = shop_order_command(shop, id, "");
    undo.order.all = ORDER_UNSHIP;
    undo.order.on_hand_stays = true;
    EXPECT_OK(shop_ask(shop, undo));
    EXPECT_LEVEL("A@L1", "10/0/2");
    EXPECT_LEVEL("B@L1", "9/0/3");
    EXPECT_LOTS('B', "y@L1=3 x@L1=5 @L1=1");
    EXPECT_LOTS('C', "z@L1=3:s1:s2:s3");
}

SHOP_TEST(a_transfer_that_both_values_include_keeps_its_lot)
{
    stock(shop);
    struct inventory_command late = move_command(shop, "B@L1", SOUND, "L2", SOUND, 5);
    (void)value_first(shop, "B@L1", 4);
    late.stock_move.occurred_ms = value_first(shop, "B@L2", 5);
    EXPECT_OK(move(shop, late, "x"));
    EXPECT_LOTS('B', "y@L1=3 @L1=1 x@L2=5");
}

SHOP_TEST(a_serial_that_a_value_took_can_be_received_again)
{
    stock(shop);
    shop_set(shop, "C@L1", 2);
    EXPECT_OK(adjust(shop, "C@L2", 1, "z:s1", 0));
    EXPECT_LOTS('C', "z@L1=2:s2:s3 z@L2=1:s1");
}

SHOP_TEST(a_transfer_and_a_purchase_each_receive_their_own_units)
{
    struct inventory_command command = {
        .kind = INVENTORY_DELIVERY_PUT,
        .delivery_change = {.sku_id = shop_sku(shop, 'C'),
                            .location_id = S("L2"),
                            .reference = S("transfer"),
                            .quantity = 2,
                            .expected_ms = WORLD_START_MS + HOUR_MS,
                            .already_incoming = true}};
    struct inventory_delivery_change *change = &command.delivery_change;
    stock(shop);
    EXPECT_OK(MOVE("", "C@L1", SOUND, "L2", INCOMING, 2));
    EXPECT_OK(shop_ask(shop, command));
    change->reference = S("purchase");
    change->already_incoming = false;
    EXPECT_OK(shop_ask(shop, command));
    command.kind = INVENTORY_DELIVERY_RECEIVE;
    change->expected_ms = 0;
    change->quantity = 1;
    EXPECT_OK(shop_ask(shop, command));
    change->reference = S("transfer");
    change->quantity = 0;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LOTS('C', "z@L1=1:s3 @L2=1i1 z@L2=2:s1:s2");
}

SHOP_TEST(expired_units_do_not_become_sellable_although_no_lot_is_named)
{
    stock(shop);
    shards_later(&shop->shards, 3 * HOUR_MS);
    EXPECT_REFUSED(MOVE("", "B@L1", DAMAGED, "L1", SOUND, 1), INVALID, LOT);
}

SHOP_TEST(a_deducted_shipment_takes_its_serial_out_of_stock)
{
    stock(shop);
    const struct inventory_hold_id id = shop_sell(shop, "C:1");
    EXPECT_OK(order(shop, id, "close C:1", ":s3"));
    EXPECT_LOTS('C', "z@L1=3:s1:s2");
    EXPECT_OK(order(shop, id, "return C:1", ":s3"));
    EXPECT_LOTS('C', "z@L1=4:s1:s2:s3");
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

SHOP_TEST(a_dated_sale_may_arrive_before_the_receipt_of_its_lot)
{
    EXPECT_OK(keep_by(shop, 'B', SKU_LOTS_LOTS));
    struct inventory_command command = shop_adjust_command(shop, "B@L1", -2);
    command.stock_adjust.trace = trace(shop, "x");
    command.stock_adjust.occurred_ms = shop->shards.now_ms - 1000;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_SLICE(moved(shop, 'B', 0).trace.lot, S("x"));
    EXPECT_OK(adjust(shop, "B@L1", 5, "x", 9));
    EXPECT_LOTS('B', "x@L1=3");
}

SHOP_TEST(an_absolute_value_cannot_make_expired_units_sellable)
{
    stock(shop);
    shards_later(&shop->shards, 2 * HOUR_MS);
    struct inventory_command command = shop_set_command(shop, "B@L1", 10);
    command.stock_set.mask |= 1u << DAMAGED;
    command.stock_set.occurred_ms = shop->shards.now_ms;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 3);
    EXPECT_LOTS('B', "y@L1=3d3 x@L1=5 @L1=2");
    command.stock_set.buckets[SOUND] = 7;
    command.stock_set.occurred_ms = 0;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_LOTS('B', "x@L1=5 @L1=2");
}

static enum status receive(struct shop *shop, const char *level, int64_t quantity,
                           const char *units, int64_t hours)
{
    struct inventory_command command =
        shop_delivery_command(shop, INVENTORY_DELIVERY_RECEIVE, "PO", level, quantity, 0);
    command.delivery_change.trace = trace(shop, units);
    command.delivery_change.expire_ms = hours != 0 ? WORLD_START_MS + hours * HOUR_MS : 0;
    return shop_ask(shop, command);
}

SHOP_TEST(a_delivery_is_received_into_lots)
{
    static const char *const levels[] = {"A@L1", "B@L1", "C@L1"};
    stock(shop);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_OK(shop_ask(shop, shop_delivery_command(shop, INVENTORY_DELIVERY_PUT, "PO",
                                                       levels[i], 4, WORLD_START_MS)));
    }
    EXPECT_REFUSED(receive(shop, "A@L1", 1, "w", 1), INVALID, LOT_TRACKING);
    EXPECT_REFUSED(receive(shop, "B@L1", 1, "x", 1), INVALID, LOT_EXPIRY);
    EXPECT_REFUSED(receive(shop, "C@L1", 1, ":s1", 0), ALREADY_EXISTS, SERIALS);
    EXPECT_OK(receive(shop, "B@L1", 3, "w", 5));
    EXPECT_OK(receive(shop, "C@L1", 1, "z:s4", 0));
    EXPECT_LOTS('B', "y@L1=3 w@L1=3 x@L1=5 @L1=1i1");
    EXPECT_LOTS('C', "@L1=0i3 z@L1=4:s1:s2:s3:s4");
    EXPECT_OK(receive(shop, "B@L1", 0, "v", -1));
    EXPECT_EQ(shop->outcome.level.buckets[DAMAGED], 1);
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

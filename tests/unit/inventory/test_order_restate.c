/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever order a shard has accepted, the journal restores it. */
#include "shard/inventory/order_restate.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/price_shop.h"
#include "tests/unit/inventory/shop_record.h"

enum {
    RANDOM_CHANGES = 40,
    CHANGE_TEXT_BYTES = 64,
};

/* D is a kit. */
static struct shop *kit_shop(unsigned shard_count, uint32_t feature_level)
{
    static const char *const levels[] = {"A@L1", "B@L1", "C@L1", "A@L2", "B@L2", "C@L2"};
    struct shop *shop = shop_open_at(shard_count, feature_level);
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
        shop_set(shop, levels[i], UNITS);
    }
    EXPECT_OK(shop_kit(shop, 'D', "A:1 B:2"));
    return shop;
}

static struct inventory_hold stored_order(struct shop *shop, struct inventory_hold_id id)
{
    struct inventory_hold order;
    EXPECT_OK(order_read(world_of(shop, id.anchor)->inventory, id, &shop->shards.arena,
                         &order, NULL));
    return order;
}

static struct order_statement journalled(struct shop *shop, struct inventory_hold_id id)
{
    struct arena *arena = &shop->shards.arena;
    const struct inventory_hold order = stored_order(shop, id);
    const struct world *world = world_of(shop, id.anchor);
    struct order_statement statement;
    inventory_raise_level(world->inventory,
                          world->feature_level); /* as every read does */
    EXPECT_OK(order_journal_decode(
        order_journal_encode(world->inventory, &order, 0, arena), arena, &statement));
    return statement;
}

static enum status replay(struct shop *copy, struct inventory_hold_id id,
                          struct order_statement statement, uint64_t step)
{
    statement.absent = step == 1;
    statement.replay_step = step;
    return shop_ask(copy, (struct inventory_command){
                              .kind = INVENTORY_ORDER_RECORD,
                              .order = {.hold_id = id,
                                        .prepare_ms = WORLD_TTL_MS,
                                        .statement = order_statement_pack(
                                            &statement, &copy->shards.arena)}});
}

/* Returns the units of the order in one count, without those of kits, which follow their parts. */
static int64_t statement_sum(struct order_statement statement, enum stated_count count)
{
    int64_t units = 0;
    for (uint32_t i = 0; i < statement.line_count; i++) {
        units += statement.lines[i].kit_role != KIT_ROLE_KIT
                     ? statement.lines[i].units[count]
                     : 0;
    }
    return units;
}

static void expect_restored(struct shop *shop, struct shop *copy,
                            struct inventory_hold_id id, uint64_t step)
{
    const struct order_statement stored = journalled(shop, id);
    EXPECT_OK(replay(copy, id, stored, step));
    EXPECT_EQ(stored_order(copy, id).state, stored_order(shop, id).state);
    const struct order_statement restored = journalled(copy, id);
    const struct order_details before = shop_details(shop, id),
                               after = shop_details(copy, id);
    EXPECT_EQ(order_money(&after).paid, order_money(&before).paid);
    EXPECT_EQ(order_money(&after).refunded, order_money(&before).refunded);
    for (enum stated_count count = 0; count < STATED_COUNT_COUNT; count++) {
        EXPECT_EQ(statement_sum(restored, count), statement_sum(stored, count));
    }
}

TEST(order_restate, a_journal_of_release_0_4_may_have_a_damaged_kit_that_did_not_return)
{
    struct shop *shop = kit_shop(1, FEATURE_LEVEL_4);
    struct arena *arena = &shop->shards.arena;
    struct order_statement statement =
        journalled(shop, shop_record(shop, "1", 1, "D:1 s1"));
    statement.lines->units[STATED_DAMAGED] = 1;
    const struct slice bytes = order_statement_pack(&statement, arena);
    /* Apply must go on refusing it, as a replica of that release does. */
    EXPECT_STATUS(order_statement_decode(bytes, arena, &statement), STATUS_CHECKSUM);
    EXPECT_OK(order_journal_decode(bytes, arena, &statement));
    EXPECT_EQ(statement.lines->units[STATED_DAMAGED], 0);
    shop_close(shop);
}

TEST(order_restate, the_journal_has_the_end_state_from_level_5)
{
    for (uint32_t level = FEATURE_LEVEL_4; level <= FEATURE_LEVEL_5; level++) {
        struct shop *shop = kit_shop(1, level);
        const struct inventory_hold_id id = shop_record(shop, "1", 1, "A:2 s1 =500");
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
        const struct order_statement statement = journalled(shop, id);
        EXPECT_EQ(order_statement_supported(&statement, FEATURE_LEVEL_4),
                  level == FEATURE_LEVEL_4);
        if (level == FEATURE_LEVEL_5) {
            golden_expect("golden/inventory/ended_order_5.bin",
                          order_statement_pack(&statement, &shop->shards.arena));
        }
        shop_close(shop);
    }
}

TEST(order_restate, a_restored_line_may_be_large_from_level_5)
{
    struct shop *shop = kit_shop(2, FEATURE_LEVEL_5),
                *copy = kit_shop(2, FEATURE_LEVEL_5);
    const struct inventory_hold_id id = shop_record(shop, "1", 1, "A:2 s1 =5 B:2 =5");
    const struct order_statement statement = journalled(shop, id);
    for (uint32_t i = 0; i < statement.line_count; i++) {
        statement.lines[i].units[STATED_QUANTITY] = INT64_MAX / 2;
        statement.lines[i].paid = PRICE_SUBTOTAL_MAX + 1;
    }
    EXPECT(!order_statement_supported(&statement, FEATURE_LEVEL_4));
    EXPECT_OK(replay(copy, id, statement, 1));
    EXPECT_EQ(stored_order(copy, id).lines->granted, INT64_MAX / 2);
    EXPECT_EQ(journalled(copy, id).lines->paid, PRICE_SUBTOTAL_MAX + 1);
    statement.lines->units[STATED_QUANTITY] = INT64_MAX;
    EXPECT_STATUS(replay(copy, id, statement, 2), STATUS_QUANTITY_OVERFLOW);
    shop_close(copy);
    shop_close(shop);
}

static int64_t up_to(struct rng *rng, int64_t most)
{
    return (int64_t)rng_below(rng, (uint64_t)most + 1);
}

static void fill_randomly(struct stated_line *line, struct rng *rng)
{
    int64_t *units = line->units;
    units[STATED_QUANTITY] = up_to(rng, 3);
    units[STATED_SHIPPED] = up_to(rng, units[STATED_QUANTITY]);
    units[STATED_CANCELLED] =
        up_to(rng, 1) * up_to(rng, units[STATED_QUANTITY] - units[STATED_SHIPPED]);
    units[STATED_RETURNED] = up_to(rng, units[STATED_SHIPPED]);
    units[STATED_LOST] = up_to(rng, units[STATED_RETURNED]);
    units[STATED_DAMAGED] = up_to(rng, units[STATED_RETURNED] - units[STATED_LOST]);
    line->exchanged = up_to(rng, units[STATED_CANCELLED] + units[STATED_RETURNED]);
    line->priced = up_to(rng, 2) > 0;
    line->paid = line->priced ? units[STATED_QUANTITY] * up_to(rng, 1000) : 0;
    line->has_refund = line->priced && up_to(rng, 1) > 0;
    line->refunded = line->has_refund ? up_to(rng, line->paid) : 0;
}

/* The counts of a kit and of its listed parts are independent. */
static void record_randomly(struct shop *shop, struct inventory_hold_id id,
                            uint64_t version, struct rng *rng)
{
    struct order_statement statement =
        shop_statement(shop, "1", version, "C:1 =1 D:1 A:1 B:1 A:1");
    statement.line_count = 1 + (uint32_t)up_to(rng, 4);
    for (uint32_t i = 0; i < statement.line_count; i++) {
        fill_randomly(&statement.lines[i], rng);
        statement.lines[i].kit_role =
            i > 1 && up_to(rng, 1) > 0 ? KIT_ROLE_PART + 1 : KIT_ROLE_NONE;
    }
    (void)shop_record_as(shop, statement, id);
}

static void edit_randomly(struct shop *shop, struct inventory_hold_id id, struct rng *rng)
{
    static const char *const actions[] = {"cancel", "return", "damaged", "lost", "ship",
                                          "ship",   "move",   "unship",  "add"};
    const uint64_t action = rng_below(rng, sizeof actions / sizeof *actions);
    const bool exchanges = action < 3 && up_to(rng, 2) == 0;
    char text[CHANGE_TEXT_BYTES];
    const char sku = (char)('A' + up_to(rng, 3));
    const int size = snprintf(text, sizeof text, "%s %c:%d", actions[action], sku,
                              1 + (int)up_to(rng, 1));
    if (exchanges) {
        snprintf(text + size, sizeof text - (size_t)size, " add %c:2",
                 (char)('A' + up_to(rng, 3)));
    }
    const bool quoted = strstr(text, "add") != NULL && up_to(rng, 1) > 0;
    struct inventory_command command =
        quoted ? quoted_edit(shop, id, text, (struct offer){0})
               : shop_order_command(shop, id, text);
    command.order.even_exchange = exchanges && !quoted;
    if (command.order.items->action == ORDER_MOVE) {
        WIRE_MUTABLE(command.order.items)->to_location_id =
            S(up_to(rng, 1) > 0 ? "L1" : "L2");
    }
    (void)shop_ask(shop, shop_expand(shop, command));
}

static void change_randomly(struct shop *shop, struct inventory_hold_id id,
                            uint64_t version, struct rng *rng)
{
    const uint64_t choice = rng_below(rng, 30);
    if (choice < 2) {
        (void)shop_change(
            shop, choice == 0 ? INVENTORY_HOLD_FULFIL : INVENTORY_HOLD_CANCEL, id);
    } else if (choice < 6 && version != 0) {
        record_randomly(shop, id, version, rng);
    } else {
        edit_randomly(shop, id, rng);
    }
}

/* Many of the changes are refused. Some orders begin at level 3, whose kits count their units differently. */
TEST(order_restate, an_order_is_restored_after_any_changes)
{
    for (uint64_t seed = 1; seed <= test_rounds(90); seed++) {
        const unsigned shard_count = 1 + (unsigned)(seed % 2);
        const bool old = seed % 3 == 0;
        struct shop *shop =
            kit_shop(shard_count, old ? FEATURE_LEVEL_3 : FEATURE_LEVEL_5);
        struct shop *copy = kit_shop(shard_count, FEATURE_LEVEL_5);
        struct rng rng;
        rng_init(&rng, seed);
        EXPECT_OK(shop_ask(
            shop, shop_expand(shop, seed % 5 == 0 ? shop_hold_command(shop, "C:1 D:2 A:2")
                                                  : quoted_hold(shop, "C:1 D:2 A:2",
                                                                (struct offer){0}))));
        const struct inventory_hold_id id = shop->outcome.hold.hold_id;
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
        for (unsigned i = 0; old && i < RANDOM_CHANGES / 2; i++) {
            change_randomly(shop, id, 0, &rng);
        }
        shards_set_level(&shop->shards, FEATURE_LEVEL_5);
        for (uint64_t turn = 1, step = 1; turn <= RANDOM_CHANGES; turn++) {
            change_randomly(shop, id, turn, &rng);
            if (up_to(&rng, 3) == 0) {
                expect_restored(shop, copy, id, step++);
            }
        }
        shop_close(copy);
        shop_close(shop);
    }
}

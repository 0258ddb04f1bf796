/* SPDX-License-Identifier: Apache-2.0 */
/* Orders that another system states. */
#include "shard/inventory/journal.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/price_shop.h"
#include "tests/unit/inventory/shop_record.h"

#define RECORD_TEST(name) SHOP_CASE(order_record, FEATURE_LEVEL_4, name)

static const struct inventory_hold_id NO_HOLD = {0};

static void forget_everything(struct shop *shop)
{
    for (unsigned i = 0; i < shop->shards.count; i++) {
        world_flush(&shop->shards.worlds[i]);
    }
    for (int day = 0; day < 3; day++) {
        shards_later(&shop->shards, INVENTORY_ENDED_KEEP_MS);
        expire(shop);
    }
}

RECORD_TEST(eight_paid_orders_on_three_units_take_the_next_receipt)
{
    struct inventory_hold_id ids[8];
    shop->reloads = true;
    shop_set(shop, "B@L1", 3);
    for (int i = 0; i < 8; i++) {
        ids[i] = shop_record(shop, (char[]){(char)('1' + i), '\0'}, 1, "B:1");
    }
    EXPECT_HOLD(ids[2], "committed B:1@L1");
    EXPECT_HOLD(ids[3], "committed B:1@L1 backordered=1");
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, 4);
    EXPECT_HOLD(ids[6], "committed B:1@L1");
    EXPECT_HOLD(ids[7], "committed B:1@L1 backordered=1");
    shop_adjust(shop, "B@L1", STOCK_BUCKET_ON_HAND, 1);
    EXPECT_STATUS(shop_ask(shop, shop_hold_command(shop, "B:1")),
                  STATUS_INSUFFICIENT_STOCK);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, ids[7]));
    EXPECT_LEVEL("B@L1", "7/0/7");
}

RECORD_TEST(a_late_payment_takes_nothing_from_the_order_that_got_the_unit)
{
    shop_set(shop, "A@L1", 1);
    shop_set(shop, "B@L1", 1);
    const struct inventory_hold_id late = shop_hold(shop, "A:1 B:1");
    expire(shop);
    const struct inventory_hold_id other = shop_sell(shop, "B:1");
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, "1", 1, "B:1 A:1"), late));
    EXPECT_HOLD(late, "committed A:1@L1 B:1@L1 backordered=1");
    EXPECT_HOLD(other, "committed B:1@L1");
}

RECORD_TEST(an_adopted_hold_keeps_its_units_and_its_quoted_prices)
{
    shop_set(shop, "A@L1", 2);
    shop_set(shop, "B@L1", 1);
    shop_set(shop, "B@L2", 2);
    struct inventory_command cart = quoted_hold(shop, "A:2 B:3", (struct offer){0});
    cart.hold_create.allow_split = true;
    EXPECT_OK(shop_ask(shop, cart));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, "1", 1, "B:3 =2100 A:2"), id));
    EXPECT_HOLD(id, "committed A:2@L1 B:2@L2 B:1@L1");
    (void)shop_record(shop, "1", 2, "A:2 c1 B:3 s3");
    const struct order_details details = shop_details(shop, id);
    EXPECT_EQ(order_money(&details).paid, 1900 + 2100);
    EXPECT_EQ(order_money(&details).refunded, 950);
    EXPECT_LEVEL("B@L1", "0/0/0");
    EXPECT_LEVEL("B@L2", "0/0/0");
}

RECORD_TEST(safety_stock_and_a_retired_sku_refuse_nothing)
{
    struct inventory_command retire = world_sku_command(shop->skus[0]);
    retire.sku_upsert.sku.state = SKU_STATE_RETIRED;
    shop_set(shop, "A@L1", 2);
    shop_adjust(shop, "A@L1", STOCK_BUCKET_SAFETY_STOCK, 2);
    EXPECT_OK(shop_ask(shop, retire));
    EXPECT_HOLD(shop_record(shop, "1", 1, "A:2 C:1"),
                "committed A:2@L1 C:1@L1 backordered=1");
}

RECORD_TEST(an_error_changes_nothing)
{
    shop_set(shop, "A@L1", 2);
    const struct inventory_hold_id id = shop_hold(shop, "A:1");
    struct order_statement unknown = shop_statement(shop, "1", 1, "A:1 B:1");
    unknown.lines[1].sku_id = S("none");
    EXPECT_STATUS(shop_record_as(shop, unknown, id), STATUS_NOT_FOUND);
    EXPECT_STATUS(shop_record_as(shop, shop_statement(shop, "1", 1, "A:1 B:1@L9"), id),
                  STATUS_NOT_FOUND);
    EXPECT_STATUS(shop_record_as(shop, shop_statement(shop, "1", 1, "A:1 s1 c1"), id),
                  STATUS_INVALID);
    EXPECT_STATUS(shop_record_as(shop, shop_statement(shop, "1", 1, "A:1 r1"), id),
                  STATUS_INVALID);
    EXPECT_HOLD(id, "held A:1@L1");
}

RECORD_TEST(a_count_includes_earlier_shipments_and_returns)
{
    const struct order_statement old = shop_statement(shop, "1", 1, "A:5 s3 r1");
    shards_later(&shop->shards, 1000);
    shop_set(shop, "A@L1", 2);
    shards_later(&shop->shards, 1000);
    EXPECT_OK(shop_record_as(shop, old, NO_HOLD));
    EXPECT_LEVEL("A@L1", "2/0/2");
    EXPECT_HOLD(shop_record(shop, "1", 2, "A:5 s4 r1"),
                "committed A:5@L1 shipped=4 returned=1");
    EXPECT_LEVEL("A@L1", "1/0/1");
    struct order_statement included = shop_statement(shop, "1", 3, "A:5 s5 r3 d1");
    included.stock_included = true;
    EXPECT_OK(shop_record_as(shop, included, NO_HOLD));
    EXPECT_LEVEL("A@L1", "1/0/0");
    EXPECT_EQ(shop_level(shop, "A@L1").available, 1);
}

RECORD_TEST(an_old_version_is_ignored_after_the_order_has_left_memory)
{
    shop_set(shop, "A@L1", 9);
    const struct inventory_hold_id id = shop_hold(shop, "A:2");
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, "1", 2, "A:2 s2"), id));
    forget_everything(shop);
    EXPECT(state_hold_find(shop_world(shop, 'A')->inventory, id) == NULL);
    EXPECT(order_id_equal(shop_record(shop, "1", 1, "A:2"), id) &&
           shop->outcome.superseded);
    (void)shop_record(shop, "1", 3, "A:2 s2 r1");
    EXPECT_LEVEL("A@L1", "8/0/0");
}

SHOP_CASE(order_record, FEATURE_LEVEL_5, a_credit_note_changes_after_it_has_left_memory)
{
    shop_set(shop, "A@L1", 9);
    for (uint64_t version = 1; version <= 2; version++) {
        struct order_statement note = shop_statement(shop, "C1", version, "");
        struct order_fact fact = {FACT_SELLABLE,
                                  .id = S("return"),
                                  .sku_id = S(shop->skus[0]),
                                  .location_id = S("L1"),
                                  .quantity = (int64_t)version,
                                  .time_ms = note.update_ms,
                                  .line = FACT_NO_LINE};
        note.merges = true;
        note.facts = (struct fact_list){&fact, 1, 1};
        EXPECT_OK(shop_record_as(shop, note, NO_HOLD));
        forget_everything(shop);
    }
    EXPECT_LEVEL("A@L1", "11/0/0");
}

RECORD_TEST(the_shard_of_an_adopted_hold_knows_it_after_its_ledger)
{
    struct inventory_command tick;
    struct order_binding binding;
    shop_set(shop, "A@L1", 9);
    const struct inventory_hold_id id = shop_hold(shop, "A:2");
    struct world *world = shop_world(shop, 'A');
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, "1", 2, "A:2 s2"), id));
    forget_everything(shop);
    EXPECT_OK(order_key_find(world->inventory, id, &binding));
    EXPECT(binding.recorded && !binding.before_ledger);
    inventory_allow(world->inventory,
                    &(struct inventory_allowance){.request_bytes = UINT64_MAX,
                                                  .ledger_retention_ms = 1});
    for (int i = 0;
         i < 100 && inventory_tick_wanted(world->inventory, world->now_ms, &tick); i++) {
        EXPECT_OK(world_apply(world, tick)->status);
    }
    EXPECT_OK(order_key_find(world->inventory, id, &binding));
    EXPECT(binding.recorded && binding.before_ledger);
}

RECORD_TEST(overwriting_repairs_a_call_that_the_shop_rolled_back)
{
    shop_set(shop, "A@L1", 9);
    struct order_statement truth = shop_statement(shop, "1", 1, "A:2");
    const struct inventory_hold_id id = shop_record(shop, "1", 1, "A:2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_record_as(shop, truth, NO_HOLD));
    EXPECT_LEVEL("A@L1", "7/0/0");
    truth.overwrite = true;
    EXPECT_OK(shop_record_as(shop, truth, NO_HOLD));
    EXPECT_LEVEL("A@L1", "9/0/2");
}

/* --- Any order of versions ------------------------------------------------------------------- */

enum {
    VERSIONS = 6,
    LINES = 4,
    COUNT_MS = 5000, /* after the start */
};

/* Each reference ships and returns at a time of its own, before or after the count. D is a kit. */
static struct order_statement random_version(struct shop *shop, uint64_t seed,
                                             uint64_t version)
{
    static const char *const references[LINES] = {"a", "b", "c", "d"};
    struct order_statement statement =
        shop_statement(shop, "1", version, "A:1 =1 A:1 =1 A:1 =1 A:1 =1");
    struct rng rng;
    rng_init(&rng, seed * VERSIONS + version);
    statement.line_count = 1 + (uint32_t)rng_below(&rng, LINES);
    for (uint32_t i = 0; i < statement.line_count; i++) {
        struct stated_line *line = &statement.lines[i];
        int64_t *units = line->units;
        line->reference = S(references[i]);
        line->sku_id = shop_sku(
            shop, (char)('A' + (rng_below(&rng, 4) == 0 ? rng_below(&rng, SHOP_SKUS)
                                                        : (seed + i) % SHOP_SKUS)));
        line->location_id = S(rng_below(&rng, 4) == 0 ? "L2" : "L1");
        units[STATED_QUANTITY] = (int64_t)rng_below(&rng, 5);
        units[STATED_SHIPPED] =
            (int64_t)rng_below(&rng, (uint64_t)units[STATED_QUANTITY] + 1);
        const int64_t open = units[STATED_QUANTITY] - units[STATED_SHIPPED];
        units[STATED_CANCELLED] = (seed + version) % 2 == 0
                                      ? open
                                      : (int64_t)rng_below(&rng, (uint64_t)open + 1);
        units[STATED_RETURNED] =
            (int64_t)rng_below(&rng, (uint64_t)units[STATED_SHIPPED] + 1);
        units[rng_below(&rng, 2) ? STATED_LOST : STATED_DAMAGED] =
            (int64_t)rng_below(&rng, (uint64_t)units[STATED_RETURNED] + 1);
        line->paid = units[STATED_QUANTITY] > 0 ? (int64_t)rng_below(&rng, 10000) : 0;
        line->ship_ms = WORLD_START_MS + COUNT_MS + (i % 2 == 0 ? -10 : 10);
        line->return_ms = line->ship_ms + (i < 2 ? 1 : 30);
    }
    return statement;
}

static struct shop *counted_shop(unsigned shard_count)
{
    struct shop *shop = shop_open_at(shard_count, FEATURE_LEVEL_4);
    EXPECT_OK(shop_kit(shop, 'D', "A:1 B:2"));
    shop_price(shop, 'A', 700, 0);
    shop_price(shop, 'B', 100, 0);
    shards_later(&shop->shards, WORLD_START_MS + COUNT_MS - shop->shards.now_ms);
    for (char level[] = "A@L1"; level[0] < 'D'; level[0]++) {
        for (level[3] = '1'; level[3] <= '2'; level[3]++) {
            shop_set(shop, level, 3);
        }
    }
    shards_later(&shop->shards, 1000);
    return shop;
}

static const char *books(uint64_t seed, struct shop *shop, struct inventory_hold_id id)
{
    const struct order_details details = shop_details(shop, id);
    const struct line_money money = order_money(&details);
    char text[512];
    int size = snprintf(text, sizeof text, "seed %lu: %d %ld-%ld", seed,
                        shop_get(shop, INVENTORY_QUERY_HOLD, id)->holds->state,
                        money.paid, money.refunded);
    for (char level[] = "A@L1"; level[0] < 'D'; level[0]++) {
        for (level[3] = '1'; level[3] <= '2'; level[3]++) {
            const struct level_row *row =
                state_level_find(state_sku_find(shop_world(shop, level[0])->inventory,
                                                shop_sku(shop, level[0])),
                                 S(level + 2));
            size +=
                snprintf(text + size, sizeof text - (size_t)size, " %s=%d/%d/%ld/%d",
                         level, (int)level_balance(row, STOCK_BUCKET_ON_HAND),
                         (int)level_balance(row, STOCK_BUCKET_DAMAGED),
                         row->buckets[STOCK_BUCKET_COMMITTED], (int)level_waiting(row));
        }
    }
    return arena_copy(&shop->shards.arena, text, (size_t)size + 1);
}

TEST(order_record, any_order_and_repetition_of_versions_gives_the_books_of_the_newest)
{
    for (uint64_t seed = 1; seed <= test_rounds(150); seed++) {
        struct shop *direct = counted_shop(1), *shop = counted_shop(1 + seed % SHOP_SKUS);
        struct shards_chances chances = {.lose = 10, .repeat = 10, .die = 10};
        rng_init(&chances.rng, seed);
        shop->chances = &chances;
        shop->reloads = seed % 3 == 0;
        EXPECT_OK(
            shop_record_as(direct, random_version(direct, seed, VERSIONS), NO_HOLD));
        const struct inventory_hold_id id = direct->outcome.hold.hold_id;
        for (uint64_t turn = 1; turn <= VERSIONS + 2; turn++) {
            const uint64_t version =
                turn == VERSIONS || (turn < VERSIONS && rng_below(&chances.rng, 4) > 0)
                    ? turn
                    : 1 + rng_below(&chances.rng, VERSIONS);
            EXPECT_OK(shop_record_as(shop, random_version(shop, seed, version), NO_HOLD));
            if (rng_below(&chances.rng, 6) == 0) {
                forget_everything(shop);
            } else if (rng_below(&chances.rng, 12) == 0) {
                (void)shards_split(&shop->shards, shop->skus[turn % SHOP_SKUS]);
            }
        }
        EXPECT_STRING(books(seed, shop, id), books(seed, direct, id));
        shop_close(direct);
        shop_close(shop);
    }
}

static struct buffer reports;

static void acknowledge(struct shards *shards, const struct sale_report *report)
{
    struct sale_line line = {0};
    struct reader reader;
    encode_be64(&reports, report->route);
    encode_bytes(&reports, report->buyer);
    encode_bytes(&reports, report->lines);
    for (reader_init(&reader, report->lines); sale_line_next(&reader, &line);) {
    }
    shards_post(shards, &(struct inventory_command){
                            .kind = INVENTORY_SALE_ACK,
                            .identity.anchor = report->hold_id.high,
                            .hold_message = {
                                .hold_id = {report->hold_id.high, report->hold_id.low},
                                .version = line.version}});
}

RECORD_TEST(statements_reports_and_rows_keep_their_bytes)
{
    struct buffer bytes = {0}, buyer = {0};
    shop->shards.on_sale = acknowledge;
    shop_set(shop, "A@L1", 3);
    shop_price(shop, 'A', 1000, 400);
    for (uint64_t version = 1; version <= 2; version++) {
        struct order_statement statement = shop_statement(
            shop, "1", version,
            version == 1 ? "A:3@L1 =2000" : "A:3@L1 s2 r1 =2000 B:1@L1 =5");
        buffer_clear(&buyer);
        sale_buyer_encode(&buyer,
                          &(struct sale_buyer){.actor = {hash_mix(version), version}});
        statement.buyer = buffer_slice(&buyer);
        encode_bytes(&bytes, order_statement_pack(&statement, &shop->shards.arena));
        EXPECT_OK(shop_record_as(shop, statement, NO_HOLD));
    }
    encode_bytes(&bytes, buffer_slice(&reports));
    buffer_close(&reports);
    shards_encode_rows(&shop->shards, &bytes);
    golden_expect(shop->shards.count == 1 ? "golden/inventory/recorded_order.bin"
                                          : "golden/inventory/recorded_order_shards.bin",
                  buffer_slice(&bytes));
    buffer_close(&bytes);
    buffer_close(&buyer);
}

RECORD_TEST(pages_of_the_journal_keep_their_bytes)
{
    struct arena *arena = &shop->shards.arena;
    struct buffer bytes = {0};
    shop_set(shop, "A@L1", 3);
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, "1", 1, "A:2@L1 s2 r1 =2000"),
                             shop_hold(shop, "A:2")));
    for (enum journal_feed feed = JOURNAL_ORDERS; feed <= JOURNAL_STOCK; feed++) {
        struct journal_page page = {.feed = feed, .next_index = 1}, decoded;
        EXPECT_OK((feed == JOURNAL_ORDERS ? order_journal_read : stock_journal_read)(
            shop_world(shop, 'A')->inventory, arena, &page));
        const struct slice packed = journal_page_pack(&page, arena);
        EXPECT_OK(journal_page_decode(packed, arena, &decoded));
        EXPECT_EQ(decoded.change_count, feed == JOURNAL_ORDERS ? 1 : 3);
        EXPECT_EQ(decoded.changes[decoded.change_count - 1].tallies->returned, 1);
        encode_bytes(&bytes, packed);
    }
    golden_expect(shop->shards.count == 1 ? "golden/inventory/journal_pages.bin"
                                          : "golden/inventory/journal_pages_shards.bin",
                  buffer_slice(&bytes));
    buffer_close(&bytes);
}

RECORD_TEST(the_journal_has_the_prices_and_costs_of_lines_on_other_shards)
{
    struct arena *arena = &shop->shards.arena;
    struct journal_page page = {.feed = JOURNAL_ORDERS, .next_index = 1};
    struct order_statement order;
    shop_set(shop, "A@L1", 1);
    shop_set(shop, "B@L1", 1);
    shop_price(shop, 'B', 2000, 700);
    (void)shop_sell(shop, "A:1 B:1");
    EXPECT_OK(order_journal_read(shop_world(shop, 'A')->inventory, arena, &page));
    EXPECT_EQ(page.change_count, 1);
    EXPECT_OK(order_statement_decode(page.changes[0].body, arena, &order));
    EXPECT_EQ(order.lines[1].list.units, 20);
    EXPECT_EQ(order.lines[1].cost.units, 7);
}

RECORD_TEST(numbers_that_were_just_bound_survive_splits)
{
    shop_set(shop, "A@L1", 100);
    for (int turn = 0; turn < 2; turn++) {
        for (int number = '0'; number < '0' + 64; number++) {
            (void)shop_record(shop, (char[]){(char)number, '\0'}, 1, "A:1");
        }
        for (unsigned sku = 0; turn == 0 && sku < 3; sku++) {
            (void)shards_split(&shop->shards, shop->skus[sku]);
        }
        EXPECT(shop->shards.splits > 0);
    }
    EXPECT_LEVEL("A@L1", "100/0/64");
}

/* SPDX-License-Identifier: Apache-2.0 */
/* What the halves of a split shard keep. tests/model splits under holds and orders at random. */
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
};

/* Afterwards each of the four SKUs has a shard of its own, up to four splits deep. */
static void split_all(struct shop *shop)
{
    for (unsigned i = 0; i < SHOP_SKUS; i++) {
        EXPECT(shards_split(&shop->shards, shop->skus[i]));
    }
}

/* Over all shards and pages. The sum of positions tells a lost or doubled one from another. */
static uint64_t ledger_sum(struct shop *shop, struct inventory_query query)
{
    uint64_t sum = 0;
    query.page_size = 2;
    for (unsigned i = 0; i < shop->shards.count; i++) {
        struct inventory_query page = query;
        const struct inventory_answer *answer;
        do {
            answer = world_read(&shop->shards.worlds[i], page);
            EXPECT(answer->status == STATUS_OK || answer->status == STATUS_NOT_FOUND);
            for (uint32_t k = 0; k < answer->movement_count + answer->hold_event_count;
                 k++) {
                struct ledger_position at = answer->movement_count > 0
                                                ? answer->movements[k].position
                                                : answer->hold_events[k].position;
                sum += hash_mix(at.shard_id << 40 | at.index << 8 | at.sub);
            }
            page.page_token = answer->next_page_token;
            page.from = answer->next;
        } while (page.page_token.size > 0 || page.from.index > 0);
    }
    return sum;
}

static void receive(struct shop *shop, const char *level, const char *lot)
{
    struct inventory_command command = shop_adjust_command(shop, level, 9);
    command.stock_adjust.trace.lot = S(lot);
    shards_later(&shop->shards, 1000);
    EXPECT_OK(shop_ask(shop, command));
}

TEST(split, every_read_of_the_ledger_finds_each_row_once_after_further_splits)
{
    struct shop *shop = shop_open(1);
    const struct slice sku = shop_sku(shop, 'B');
    const struct inventory_query queries[] = {
        {.kind = INVENTORY_QUERY_LEDGER},
        {.kind = INVENTORY_QUERY_LEDGER, .wanted.lot = S("x")},
        {.kind = INVENTORY_QUERY_LEDGER, .wanted.start_ms = WORLD_START_MS + 2500},
        {.kind = INVENTORY_QUERY_MOVEMENTS, .sku_ids = &sku, .sku_count = 1},
        {.kind = INVENTORY_QUERY_MOVEMENTS,
         .sku_ids = &sku,
         .sku_count = 1,
         .wanted.lot = S("x")},
        {.kind = INVENTORY_QUERY_FEED},
        {.kind = INVENTORY_QUERY_HOLD_FEED}};
    uint64_t sums[sizeof queries / sizeof queries[0]];
    for (unsigned round = 0; round < SHOP_SKUS; round++) {
        receive(shop, "A@L1", "x");
        receive(shop, "B@L2", "x");
        receive(shop, "C@L3", "y");
        receive(shop, "D@L1", "x");
        (void)shop_sell(shop, round % 2 == 0 ? "B:1 C:1 D:1" : "D:1 A:1");
        for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++) {
            sums[i] = ledger_sum(shop, queries[i]);
            EXPECT(sums[i] != 0);
        }
        EXPECT(shards_split(&shop->shards, shop->skus[round]));
        for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++) {
            EXPECT_EQ(ledger_sum(shop, queries[i]), sums[i]);
        }
    }
    shop_close(shop);
}

TEST(split, a_retry_is_replayed_and_a_forgotten_request_stays_expired)
{
    struct shop *shop = shop_open(1);
    struct inventory_command forgotten[SHOP_SKUS];
    struct inventory_command recent[SHOP_SKUS];
    const char *const levels[] = {"A@L1", "B@L1", "C@L1", "D@L1"};
    for (unsigned i = 0; i < 2 * SHOP_SKUS; i++) {
        shards_later(&shop->shards, i == SHOP_SKUS ? 2 * DAY_MS : 0);
        EXPECT_OK(shop_ask(shop, shop_adjust_command(shop, levels[i % SHOP_SKUS], 1)));
        (i < SHOP_SKUS ? forgotten : recent)[i % SHOP_SKUS] = shop->last;
    }
    split_all(shop);
    for (unsigned i = 0; i < SHOP_SKUS; i++) {
        EXPECT_STATUS(shop_ask(shop, forgotten[i]), STATUS_REQUEST_ID_EXPIRED);
        EXPECT_OK(shop_ask(shop, recent[i]));
        EXPECT(shop->outcome.replayed);
        EXPECT_SLICE(shop_buckets(shop, levels[i]), S("2/0/0"));
        EXPECT_EQ(world_read(shop_world(shop, levels[i][0]),
                             (struct inventory_query){.kind = INVENTORY_QUERY_COUNTERS})
                      ->counters.requests,
                  1);
    }
    shop_close(shop);
}

/* As the handler sends it: to every shard, under its first hash. Returns the units found. */
static int64_t count_everywhere(struct shop *shop, struct inventory_command command,
                                uint64_t request)
{
    int64_t found = 0;
    for (unsigned i = 0; i < shop->shards.count; i++) {
        struct world *world = &shop->shards.worlds[i];
        world_identify(world, &command);
        command.identity.request_id = (struct hash128){request, request};
        command.identity.anchor = world->options.range.start;
        EXPECT_OK(world_apply(world, command)->status);
        found += world->last.count.found;
    }
    return found;
}

TEST(split, a_count_stays_open_and_its_requests_take_effect_once)
{
    struct shop *shop = shop_open(1);
    const struct inventory_count_line lines[] = {
        {.sku_id = shop_sku(shop, 'A'), .counted = 3},
        {.sku_id = shop_sku(shop, 'B'), .counted = 4}};
    const struct inventory_command start = {
        .kind = INVENTORY_COUNT_START,
        .count_start = {.count_id = S("c"), .location_id = S("L2")}};
    const struct inventory_command close = {.kind = INVENTORY_COUNT_CLOSE,
                                            .count_close.count_id = S("c")};
    struct inventory_command submit = {
        .kind = INVENTORY_COUNT_SUBMIT,
        .count_submit = {.count_id = S("c"), .lines = lines, .line_count = 2}};
    (void)count_everywhere(shop, start, 1);
    EXPECT_OK(shards_apply(&shop->shards, &submit)->status);
    EXPECT(shards_split(&shop->shards, shop->skus[0]) &&
           shards_split(&shop->shards, shop->skus[1]));
    for (unsigned i = 0; i < 2; i++) { /* its retry has one command for each half */
        submit.count_submit.lines = &lines[i];
        submit.count_submit.line_count = 1;
        submit.identity.anchor = key_hash(lines[i].sku_id, 42);
        submit.identity.fingerprint = inventory_command_fingerprint(&submit);
        EXPECT(shards_apply(&shop->shards, &submit)->replayed);
    }
    EXPECT_EQ(count_everywhere(shop, close, 2), 7);
    EXPECT(shards_split(&shop->shards, shop->skus[2]));
    EXPECT_EQ(count_everywhere(shop, close, 2), 7);
    (void)count_everywhere(shop, start, 1);
    for (unsigned i = 0; i < shop->shards.count; i++) {
        EXPECT(world_read(&shop->shards.worlds[i],
                          (struct inventory_query){.kind = INVENTORY_QUERY_COUNT,
                                                   .identifier = S("c")})
                   ->open_count == NULL);
    }
    EXPECT_SLICE(shop_buckets(shop, "B@L2"), S("4/0/0"));
    shop_close(shop);
}

TEST(split, a_stream_and_an_import_apply_nothing_twice)
{
    struct shop *shop = shop_open(1);
    const struct inventory_source source = {.id = {1, 2}, .epoch = 1, .incarnation = 1};
    EXPECT_OK(world_apply(shop_world(shop, 'A'),
                          (struct inventory_command){
                              .kind = INVENTORY_SOURCE_OPEN,
                              .source_open = {.source = source, .sources_max = 1}})
                  ->status);
    for (unsigned i = 0; i < 2 * SHOP_SKUS; i++) {
        const char level[] = {(char)('A' + i % SHOP_SKUS), '@', 'L', '1', '\0'};
        const struct inventory_source_item item = {.sequence = 1 + i % SHOP_SKUS,
                                                   .sku_id = shop_sku(shop, level[0]),
                                                   .location_id = S("L1"),
                                                   .bucket = STOCK_BUCKET_ON_HAND,
                                                   .quantity = 1,
                                                   .reason = STOCK_REASON_RECEIPT};
        struct inventory_command line = shop_adjust_command(shop, level, 10);
        line.identity = (struct inventory_identity){.kind = INVENTORY_IDENTITY_IMPORT,
                                                    .import_id = {3, 4},
                                                    .line = item.sequence,
                                                    .imports_max = 1};
        if (i == SHOP_SKUS) {
            split_all(shop);
        }
        struct world *world = shop_world(shop, level[0]);
        EXPECT_OK(world_apply(world, line)->status);
        EXPECT_OK(
            world_apply(world,
                        (struct inventory_command){
                            .kind = INVENTORY_SOURCE_UPDATE,
                            .source_update = {.source = source,
                                              .on_missing = INVENTORY_MISSING_REFUSE,
                                              .attributes_max = 64,
                                              .items = &item,
                                              .item_count = 1}})
                ->status);
        EXPECT_SLICE(shop_buckets(shop, level), S("11/0/0"));
    }
    shop_close(shop);
}

TEST(split, an_order_that_left_memory_before_it_is_returned_afterwards)
{
    struct shop *shop = shop_open(1);
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    const struct inventory_hold_id id = shop_sell(shop, "A:2 B:3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    shards_later(&shop->shards, (int64_t)14 * DAY_MS);
    split_all(shop);
    struct inventory_command command = shop_order_command(shop, id, "return A:1 B:2");
    EXPECT_STATUS(shop_ask(shop, command), STATUS_NOT_FOUND);
    command.order.copy = shop_get(shop, INVENTORY_QUERY_ORDER, id)->order_copy;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_SLICE(shop_buckets(shop, "A@L1"), S("4/0/0"));
    EXPECT_SLICE(shop_buckets(shop, "B@L1"), S("4/0/0"));
    shop_close(shop);
}

TEST(split, a_hold_that_began_to_ship_at_level_1_finishes)
{
    struct shop *shop = shop_open_at(2, FEATURE_LEVEL_1);
    shop_set(shop, "A@L1", 5);
    shop_set(shop, "B@L1", 5);
    shop_set(shop, "C@L1", 5);
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:2 C:3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    shop_set(shop, "B@L1", 0);
    EXPECT_STATUS(shop_change(shop, INVENTORY_HOLD_FULFIL, id),
                  STATUS_INSUFFICIENT_STOCK);
    shards_set_level(&shop->shards, FEATURE_LEVEL_2);
    split_all(shop);
    shop_set(shop, "B@L1", 2);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_SLICE(shop_buckets(shop, "B@L1"), S("0/0/0"));
    EXPECT_SLICE(shop_buckets(shop, "C@L1"), S("2/0/0"));
    shop_close(shop);
}

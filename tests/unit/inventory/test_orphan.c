/* SPDX-License-Identifier: Apache-2.0 */
/* Holds across shards after a recovery has lost one shard, or its recent writes. */
#include <stdlib.h>

#include "shard/inventory/orphan.h"
#include "tests/unit/inventory/price_shop.h"

#define EXPECT_LEVEL(level, text) EXPECT_SLICE(shop_buckets(shop, level), S(text))

enum {
    CLAIMS_MAX = 128,
    HOLDS_MAX = 12,
};

/* --- Losing writes ------------------------------------------------------------------------- */

static struct store_batch copy_of(struct world *world)
{
    struct store_batch rows = {0};
    struct store_cursor *cursor;
    world_flush(world);
    EXPECT_OK(store_cursor_open(world->store, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        store_batch_put(&rows, cursor->key, cursor->value);
    }
    store_cursor_close(cursor);
    return rows;
}

static void go_back(struct shop *shop, struct world *world, struct store_batch *rows)
{
    struct store_batch now = copy_of(world), gone = {0};
    struct store_change row;
    for (size_t at = 0; store_batch_next(&now, &at, &row);) {
        store_batch_delete(&gone, row.key);
    }
    EXPECT_OK(store_write(world->store, &gone));
    EXPECT_OK(store_write(world->store, rows));
    inventory_free(world->inventory);
    world->inventory = inventory_new(&world->options);
    EXPECT_OK(inventory_load(world->inventory));
    inventory_set_leads(world->inventory, true);
    shop->shards.parcel_count = 0;
    store_batch_close(&now);
    store_batch_close(&gone);
    store_batch_close(rows);
}

static struct shop *stocked(void)
{
    struct shop *shop = shop_open_at(SHOP_SKUS, FEATURE_LEVEL_3);
    /* Step ids derive from the shard id and the log index, and all worlds have one shard id. */
    for (unsigned s = 0; s < SHOP_SKUS; s++) {
        shop->shards.worlds[s].index += (uint64_t)s << 20;
    }
    shop_set(shop, "A@L1", 10);
    shop_set(shop, "B@L1", 10);
    shop_set(shop, "C@L1", 10);
    return shop;
}

/* --- Finding and releasing ----------------------------------------------------------------- */

struct claims {
    struct shop *shop;
    struct inventory_claim at[CLAIMS_MAX];
    unsigned count;
};

static struct world *owner(struct shop *shop, uint64_t hash)
{
    return &shop->shards.worlds[shards_owner(&shop->shards, hash)];
}

/* Copies it by way of the codec. */
static void keep(void *context, const struct inventory_claim *claim)
{
    struct claims *claims = context;
    struct inventory_command command = {.kind = INVENTORY_ORPHAN_RELEASE,
                                        .orphan_release.claim = *claim};
    struct slice bytes;
    EXPECT(claims->count < CLAIMS_MAX);
    EXPECT_OK(command_encode_sku(&command, &claims->shop->shards.arena, &bytes));
    EXPECT_OK(command_decode_sku(bytes, &claims->shop->shards.arena, &command));
    claims->at[claims->count++] = command.orphan_release.claim;
}

static struct claims scan(struct shop *shop)
{
    struct claims all = {.shop = shop};
    for (unsigned s = 0; s < shop->shards.count; s++) {
        struct claim_cursor cursor = {.kind = CLAIM_UNITS};
        while (cursor.kind <= CLAIM_LAST) {
            claims_scan(shop->shards.worlds[s].inventory, &cursor, keep, &all);
        }
    }
    return all;
}

static struct claims judge(const struct claims *all)
{
    struct claims suspects = {.shop = all->shop}, found = {.shop = all->shop};
    for (unsigned i = 0; i < all->count; i++) {
        EXPECT_OK(claim_judge(owner(all->shop, claim_judge_hash(&all->at[i]))->inventory,
                              &all->at[i], keep, &suspects));
    }
    for (unsigned i = 0; i < suspects.count; i++) {
        if (claim_stands(owner(all->shop, claim_scan_hash(&suspects.at[i]))->inventory,
                         &suspects.at[i])) {
            found.at[found.count++] = suspects.at[i];
        }
    }
    return found;
}

static struct claims orphans(struct shop *shop)
{
    const struct claims all = scan(shop);
    return judge(&all);
}

static enum status release_one(struct shop *shop, const struct inventory_claim *claim,
                               bool shipped)
{
    return world_apply(owner(shop, claim->key),
                       (struct inventory_command){.kind = INVENTORY_ORPHAN_RELEASE,
                                                  .orphan_release = {*claim, shipped}})
        ->status;
}

static unsigned release(struct shop *shop, bool shipped)
{
    const struct claims found = orphans(shop);
    unsigned count = 0;
    for (unsigned i = 0; i < found.count; i++) {
        if (found.at[i].kind == CLAIM_LINES) {
            EXPECT_STATUS(release_one(shop, &found.at[i], shipped), STATUS_INVALID);
            continue;
        }
        count++;
        EXPECT_OK(release_one(shop, &found.at[i], shipped));
        EXPECT_STATUS(release_one(shop, &found.at[i], shipped), STATUS_NOT_FOUND);
    }
    shards_carry(&shop->shards);
    return count;
}

/* --- The coordinating shard has lost writes ------------------------------------------------ */

TEST(orphan, held_committed_and_backordered_units_of_lost_holds_are_released)
{
    struct shop *shop = stocked();
    shop_allow_backorder(shop, "B@L1", 10);
    struct store_batch before = copy_of(shop_world(shop, 'A'));
    (void)shop_hold(shop, "A:1 C:2");
    (void)shop_sell(shop, "A:1 B:12");
    const struct inventory_hold_id kept = shop_sell(shop, "C:1 B:3");
    EXPECT_EQ(orphans(shop).count, 0);
    go_back(shop, shop_world(shop, 'A'), &before);
    EXPECT_EQ(release(shop, false), 2);
    EXPECT_LEVEL("B@L1", "10/0/3");
    EXPECT_LEVEL("C@L1", "10/0/1");
    EXPECT_SLICE(shop_describe(shop, kept), S("committed C:1@L1 B:3@L1"));
    EXPECT_EQ(orphans(shop).count, 0);
    shop_close(shop);
}

TEST(orphan, a_lost_order_that_was_shipped_leaves_on_hand)
{
    struct shop *shop = stocked();
    struct store_batch before = copy_of(shop_world(shop, 'A'));
    (void)shop_sell(shop, "A:1 B:4");
    go_back(shop, shop_world(shop, 'A'), &before);
    const struct claims found = orphans(shop);
    shop_world(shop, 'B')->feature_level = FEATURE_LEVEL_2;
    EXPECT_STATUS(release_one(shop, &found.at[0], true), STATUS_INVALID);
    shop_world(shop, 'B')->feature_level = FEATURE_LEVEL_3;
    EXPECT_EQ(release(shop, true), 1);
    EXPECT_LEVEL("B@L1", "6/0/0");
    shop_close(shop);
}

TEST(orphan, a_prepared_edit_and_a_prepared_merge_are_undone)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id order = shop_sell(shop, "A:1");
    const struct inventory_hold_id cart = shop_hold(shop, "A:1");
    const struct inventory_hold_id donor = shop_hold(shop, "C:1");
    struct store_batch before = copy_of(shop_world(shop, 'A'));
    struct inventory_command steps[] = {shop_order_command(shop, order, "add B:3"),
                                        shop_merge_command(cart, donor)};
    EXPECT(shards_apply(&shop->shards, &steps[0])->pending);
    EXPECT(shards_apply(&shop->shards, &steps[1])->pending);
    shards_pull(&shop->shards);
    shards_deliver(&shop->shards, 0);
    shards_deliver(&shop->shards, 1);
    EXPECT_EQ(orphans(shop).count, 0);
    go_back(shop, shop_world(shop, 'A'), &before);
    shards_come_clean(&shop->shards);
    EXPECT_LEVEL("B@L1", "10/3/0");
    EXPECT_LEVEL("C@L1", "10/1/0");
    EXPECT_EQ(release(shop, false), 2);
    shards_come_clean(&shop->shards);
    EXPECT_LEVEL("B@L1", "10/0/0");
    EXPECT_LEVEL("C@L1", "10/0/0");
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
    shop_close(shop);
}

/* A promotion that A's shard does not count. */
static struct slice promotion_elsewhere(struct shop *shop)
{
    static const char *const names[] = {"one", "two", "three", "four", "five"};
    uint64_t seed = shop->shards.worlds[0].options.hash_seed;
    unsigned at = 0;
    while (owner(shop, promotion_key(S(names[at]), seed)) == shop_world(shop, 'A')) {
        at++;
    }
    return S(names[at]);
}

static enum status redeem(struct shop *shop)
{
    struct inventory_command command = shop_hold_command(shop, "A:1");
    struct buffer prices = {0};
    prices_begin(&prices, (struct hash128){0});
    prices_append(&prices, &(struct price_item){.sku_id = shop_sku(shop, 'A'),
                                                .quantity = 1,
                                                .list = {"EUR", 10, 0},
                                                .offered = {"EUR", 7, 0},
                                                .promotion = promotion_elsewhere(shop),
                                                .limit_total = 2});
    command.hold_create.prices = arena_slice(&shop->shards.arena, buffer_slice(&prices));
    command.hold_create.quote_expire_ms = shop->shards.now_ms + WORLD_TTL_MS;
    buffer_close(&prices);
    return shop_ask(shop, command);
}

TEST(orphan, promotion_uses_come_back_unless_the_order_shipped)
{
    for (int shipped = 0; shipped < 2; shipped++) {
        struct shop *shop = stocked();
        struct store_batch before = copy_of(shop_world(shop, 'A'));
        EXPECT_OK(redeem(shop));
        EXPECT_OK(redeem(shop));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, shop->outcome.hold.hold_id));
        go_back(shop, shop_world(shop, 'A'), &before);
        EXPECT_STATUS(redeem(shop), STATUS_PROMOTION_EXHAUSTED);
        EXPECT_EQ(release(shop, shipped), 2);
        EXPECT_EQ(orphans(shop).count, 0);
        for (int use = 0; use < 2; use++) {
            EXPECT_STATUS(redeem(shop), shipped ? STATUS_PROMOTION_EXHAUSTED : STATUS_OK);
        }
        shop_close(shop);
    }
}

TEST(orphan, a_code_that_a_lost_edit_has_pinned_comes_back)
{
    struct shop *shop = stocked();
    struct shards *shards = &shop->shards;
    const struct offer code = {.code = 5};
    bool away = shop_world(shop, 'B') != world_of(shop, key_of(shop, "first"));
    const struct inventory_hold_id id = shop_sell(shop, away ? "B:1" : "C:1");
    struct store_batch before = copy_of(owner(shop, id.anchor));
    struct inventory_command edit = quoted_edit(shop, id, "add A:1", code);
    EXPECT(shards_apply(shards, &edit)->pending);
    shards_pull(shards);
    for (unsigned i = 0; i < shards->parcel_count; i++) {
        shards_deliver(shards, i);
    }
    go_back(shop, owner(shop, id.anchor), &before);
    const struct claims found = orphans(shop);
    unsigned named = 0;
    for (unsigned i = 0; i < found.count; i++) {
        named += slice_equal(found.at[i].name, S("first"));
    }
    EXPECT_EQ(named, 1);
    EXPECT_EQ(release(shop, false), 2);
    EXPECT_OK(shop_ask(shop, quoted_hold(shop, "A:1", code)));
    shop_close(shop);
}

TEST(orphan, a_hold_that_lost_versions_overtakes_its_part)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:4");
    struct store_batch before = copy_of(shop_world(shop, 'A'));
    for (int i = 1; i <= 3; i++) {
        struct inventory_command extend = world_change_command(INVENTORY_HOLD_EXTEND, id);
        extend.hold_change.ttl_ms = WORLD_TTL_MS + i * 1000;
        EXPECT_OK(shop_ask(shop, extend));
    }
    go_back(shop, shop_world(shop, 'A'), &before);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_LEVEL("B@L1", "10/0/4");
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
    shop_close(shop);
}

TEST(orphan, a_shipment_that_only_the_order_lost_is_not_deducted_twice)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:4");
    struct store_batch before = copy_of(shop_world(shop, 'A'));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    go_back(shop, shop_world(shop, 'A'), &before);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("A@L1", "9/0/0");
    EXPECT_LEVEL("B@L1", "6/0/0");
    shop_close(shop);
}

/* --- The shard of a line has lost writes --------------------------------------------------- */

TEST(orphan, an_order_whose_part_is_lost_ships_or_cancels)
{
    struct shop *shop = stocked();
    (void)shop_sell(shop, "B:1");
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    const struct inventory_hold_id ships = shop_sell(shop, "A:1 B:4");
    const struct inventory_hold_id ends = shop_sell(shop, "A:2 B:2");
    go_back(shop, shop_world(shop, 'B'), &before);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, ships));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, ends));
    EXPECT_LEVEL("A@L1", "9/0/0");
    EXPECT_LEVEL("B@L1", "6/0/1");
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
    shop_close(shop);
}

TEST(orphan, a_cart_whose_part_is_lost_commits_with_missing_units)
{
    struct shop *shop = stocked();
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:3 C:2");
    go_back(shop, shop_world(shop, 'B'), &before);
    (void)shop_hold(shop, "B:10");
    struct inventory_command strict = world_change_command(INVENTORY_HOLD_COMMIT, id);
    strict.hold_change.require_stock = true;
    EXPECT_STATUS(shop_ask(shop, strict), STATUS_INSUFFICIENT_STOCK);
    EXPECT_EQ(shop->outcome.shortages[0].line, 1);
    EXPECT_EQ(shop->outcome.shortages[0].requested, 3);
    EXPECT_EQ(shop->outcome.shortages[0].available, 0);
    shop->reloads = true;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_SLICE(shop_describe(shop, id), S("committed A:1@L1 B:3@L1 missing=3 C:2@L1"));
    EXPECT_LEVEL("B@L1", "10/10/0");
    shop_close(shop);
}

TEST(orphan, a_hold_that_lost_a_reservation_is_listed_until_it_ends)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id cart = shop_hold(shop, "A:1 B:3 C:2");
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    EXPECT_OK(shop_ask(shop, shop_merge_command(cart, shop_hold(shop, "B:2"))));
    const struct inventory_hold_id order = shop_sell(shop, "A:1 B:4");
    EXPECT_EQ(orphans(shop).count, 0);
    go_back(shop, shop_world(shop, 'B'), &before);
    const struct claims found = orphans(shop);
    EXPECT_EQ(found.count, 2);
    for (const struct inventory_claim *claim = found.at; claim < found.at + 2; claim++) {
        bool sold = claim->hold_id.unique == order.unique;
        EXPECT(claim->kind == CLAIM_LINES && claim->line_count == 1);
        EXPECT_EQ(claim->hold_state, sold ? HOLD_STATE_COMMITTED : HOLD_STATE_HELD);
        EXPECT_SLICE(claim->name, shop_sku(shop, 'B'));
        EXPECT_SLICE(claim->lines[0].location_id, S("L1"));
        EXPECT_EQ(claim->lines[0].quantity, sold ? 4 : 2);
    }
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, order));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, cart));
    EXPECT_EQ(orphans(shop).count, 0);
    shop_close(shop);
}

TEST(orphan, a_cart_commits_strictly_without_its_lost_line)
{
    struct shop *shop = stocked();
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:3");
    go_back(shop, shop_world(shop, 'B'), &before);
    struct inventory_command strict = world_change_command(INVENTORY_HOLD_COMMIT, id);
    strict.hold_change.require_stock = true;
    strict.hold_change.lines =
        &(struct inventory_hold_line){.sku_id = shop_sku(shop, 'A'), .quantity = 1};
    strict.hold_change.line_count = 1;
    EXPECT_OK(shop_ask(shop, strict));
    EXPECT_SLICE(shop_describe(shop, id), S("committed A:1@L1 B:0@L1"));
    shop_close(shop);
}

TEST(orphan, a_part_that_lost_a_merge_reports_that_line_as_missing)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:3");
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    EXPECT_OK(shop_ask(shop, shop_merge_command(id, shop_hold(shop, "B:2"))));
    go_back(shop, shop_world(shop, 'B'), &before);
    shop_world(shop, 'B')->inventory->heritage.restored = true;
    shop_world(shop, 'B')->inventory->dirty_heritage = true;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_SLICE(shop_describe(shop, id), S("committed A:1@L1 B:3@L1 B:2@L1 missing=2"));
    shop_close(shop);
}

TEST(orphan, a_part_that_lost_the_commit_ships_its_own_units)
{
    struct shop *shop = stocked();
    (void)shop_sell(shop, "B:3");
    const struct inventory_hold_id id = shop_hold(shop, "A:1 B:4");
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    go_back(shop, shop_world(shop, 'B'), &before);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("B@L1", "6/0/3");
    shop_close(shop);
}

TEST(orphan, a_part_that_lost_a_shipment_gives_up_only_those_units)
{
    struct shop *shop = stocked();
    const struct inventory_hold_id id = shop_sell(shop, "A:1 B:6");
    struct store_batch before = copy_of(shop_world(shop, 'B'));
    EXPECT_OK(shop_order(shop, id, "ship B:2"));
    EXPECT_OK(shop_order(shop, id, "cancel B:1"));
    go_back(shop, shop_world(shop, 'B'), &before);
    EXPECT_EQ(release(shop, false), 1);
    EXPECT_LEVEL("B@L1", "8/0/3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_LEVEL("B@L1", "5/0/0");
    shop_close(shop);
}

/* --- Random histories ---------------------------------------------------------------------- */

struct history {
    struct shop *shop;
    struct shards_chances chances;
    struct inventory_hold_id holds[HOLDS_MAX];
    unsigned hold_count;
};

static void history_act(struct history *history)
{
    static const char *const carts[] = {"A:2 B:2", "B:2 C:2", "C:2 A:2 B:2"};
    static const char *const changes[] = {"ship B:1", "cancel B:1", "add C:1", "add A:1",
                                          "ship C:1 B:1"};
    static const enum inventory_command_kind turns[] = {
        INVENTORY_HOLD_COMMIT, INVENTORY_HOLD_COMMIT, INVENTORY_HOLD_COMMIT,
        INVENTORY_HOLD_EXTEND, INVENTORY_HOLD_FULFIL, INVENTORY_HOLD_CANCEL};
    struct shop *shop = history->shop;
    struct rng *rng = &history->chances.rng;
    uint64_t choice = rng_below(rng, 10);
    struct inventory_command command;
    if (history->hold_count < 2 || (choice < 2 && history->hold_count < HOLDS_MAX)) {
        command = shop_hold_command(shop, carts[rng_below(rng, 3)]);
        const struct inventory_outcome *made = shards_apply(&shop->shards, &command);
        history->holds[history->hold_count] = made->hold.hold_id;
        history->hold_count += made->has_hold;
        return;
    }
    const struct inventory_hold_id id =
        history->holds[rng_below(rng, history->hold_count)];
    if (choice < 6) {
        command = world_change_command(turns[rng_below(rng, 6)], id);
    } else if (choice < 9) {
        command = shop_order_command(shop, id, changes[rng_below(rng, 5)]);
    } else {
        command =
            shop_merge_command(id, history->holds[rng_below(rng, history->hold_count)]);
    }
    (void)shards_apply(&shop->shards, &command);
}

/* Messages pass between the scan and the verdict, as they do between the reads of an RPC. */
static void history_run(struct history *history, int steps, bool whole)
{
    for (int i = 0; i < steps; i++) {
        history_act(history);
        shards_stumble(&history->shop->shards, &history->chances, 3);
        const struct claims all = scan(history->shop);
        shards_stumble(&history->shop->shards, &history->chances, 5);
        EXPECT(!whole || judge(&all).count == 0);
    }
}

static void history_end(struct history *history)
{
    struct shop *shop = history->shop;
    for (int round = 0; round < 2; round++) {
        shards_come_clean(&shop->shards);
        (void)release(shop, false);
        shards_come_clean(&shop->shards);
        for (unsigned i = 0; i < history->hold_count; i++) {
            (void)shards_change(&shop->shards, INVENTORY_HOLD_CANCEL, history->holds[i]);
            shards_carry(&shop->shards);
        }
    }
    (void)release(shop, false);
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
    EXPECT_EQ(scan(shop).count, 0);
    for (char level[] = "A@L1"; level[0] <= 'C'; level[0]++) {
        EXPECT_EQ(shop_level(shop, level).buckets[STOCK_BUCKET_HELD], 0);
        EXPECT_EQ(shop_level(shop, level).buckets[STOCK_BUCKET_COMMITTED], 0);
    }
}

TEST(orphan, none_is_found_without_a_loss_and_nothing_stays_reserved_after_one)
{
    for (unsigned round = 0; round < test_rounds(200); round++) {
        struct history history = {.shop = stocked(),
                                  .chances = {.lose = 5, .repeat = 10}};
        shards_set_level(&history.shop->shards, FEATURE_LEVEL_NEWEST);
        rng_init(&history.chances.rng, round + 1);
        for (char level[] = "A@L1"; level[0] <= 'C'; level[0]++) {
            shop_set(history.shop, level, 100);
        }
        struct world *world = shop_world(history.shop, (char)('A' + round % 3));
        history_run(&history, (int)(round % 20), true);
        struct store_batch before = copy_of(world);
        history_run(&history, 15, true);
        go_back(history.shop, world, &before);
        history_run(&history, 10, false);
        history_end(&history);
        shop_close(history.shop);
    }
}

TEST(orphan, a_release_is_logged_as_ever)
{
    static const uint8_t golden[] = {
        0x01, 0xa2, 0x06, 0x48, 0x0a, 0x44, 0x08, 0x01, 0x11, 0x01, 0x00, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x19, 0x02, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
        0x21, 0x03, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x29, 0x04, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x31, 0x05, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
        0x00, 0x38, 0x02, 0x40, 0x03, 0x4a, 0x01, 0x41, 0x52, 0x01, 0x72, 0x5a, 0x09,
        0x08, 0x02, 0x12, 0x01, 0x4c, 0x18, 0x05, 0x20, 0x03, 0x10, 0x01};
    const struct inventory_claim_line line = {2, S("L"), 5, 3};
    const struct inventory_command command = {.kind = INVENTORY_ORPHAN_RELEASE,
                                              .orphan_release = {{CLAIM_UNITS,
                                                                  {1, 2},
                                                                  3,
                                                                  4,
                                                                  5,
                                                                  HOLD_STATE_COMMITTED,
                                                                  HOLD_STATE_FULFILLED,
                                                                  S("A"),
                                                                  S("r"),
                                                                  &line,
                                                                  1},
                                                                 true}};
    struct arena arena;
    struct slice bytes;
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(command_encode_sku(&command, &arena, &bytes));
    EXPECT_SLICE(bytes, slice_of(golden, sizeof golden));
    arena_close(&arena);
}

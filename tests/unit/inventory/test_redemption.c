/* SPDX-License-Identifier: Apache-2.0 */
/* Frozen prices and promotion limits, through every turn of a hold's life. */
#include "tests/unit/inventory/price_shop.h"

enum {
    BUYERS = 4,
    HOLDS_MAX = 64,
};

/* Lines of A are discounted by "first", those of B by "second"; C and D are at list price. */
struct deal {
    uint64_t buyer;
    uint64_t total;
    uint64_t per_customer;
};

static struct shop *store_open(unsigned shard_count)
{
    struct shop *shop = shop_open(shard_count);
    shop_set(shop, "A@L1", UNITS);
    shop_set(shop, "B@L1", UNITS);
    shop_set(shop, "C@L1", UNITS);
    return shop;
}

static struct inventory_command priced(struct shop *shop, const char *lines,
                                       struct deal deal)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    struct buffer prices = {0};
    prices_begin(&prices, buyer_of(deal.buyer));
    for (uint32_t i = 0; i < command.hold_create.line_count; i++) {
        const struct inventory_hold_line *line = &command.hold_create.lines[i];
        struct price_item item = {.sku_id = line->sku_id,
                                  .quantity = line->quantity,
                                  .list = {"EUR", 10, 0},
                                  .offered = {"EUR", 10, 0}};
        if (line->sku_id.data[0] <= 'B') {
            item.promotion = line->sku_id.data[0] == 'A' ? S("first") : S("second");
            item.offered = (struct inventory_money){"EUR", 7, 500000000};
            item.limit_total = deal.total;
            item.limit_per_customer = deal.per_customer;
        }
        prices_append(&prices, &item);
    }
    command.hold_create.prices = arena_slice(&shop->shards.arena, buffer_slice(&prices));
    command.hold_create.quote_expire_ms = shop->shards.now_ms + QUOTE_MS;
    buffer_close(&prices);
    return command;
}

static struct inventory_hold_id take(struct shop *shop, const char *lines,
                                     struct deal deal)
{
    EXPECT_OK(shop_ask(shop, priced(shop, lines, deal)));
    return shop->outcome.hold.hold_id;
}

/* As a quote counts them. */
static struct promotion_uses uses(struct shop *shop, const char *promotion,
                                  uint64_t buyer)
{
    uint64_t key = key_of(shop, promotion);
    const struct promotion_user user = {.buyer = buyer_of(buyer)};
    struct promotion_uses sum =
        redemption_uses(world_of(shop, key)->inventory, key, &user);
    for (unsigned i = 0; sum.striped && i < shop->shards.count; i++) {
        EXPECT_OK(
            redemption_striped_uses(shop->shards.worlds[i].inventory, key, &user, &sum));
    }
    return sum;
}

static int compare_listed(const void *a, const void *b)
{
    return redemption_id_compare(&((const struct redemption *)a)->id,
                                 &((const struct redemption *)b)->id);
}

/* Of "first", from all shards. */
static uint32_t listed(struct shop *shop, struct redemption_query query,
                       struct redemption **found)
{
    uint32_t total = 0;
    query.key = key_of(shop, "first");
    query.count = query.count != 0 ? query.count : HOLDS_MAX;
    *found = arena_alloc(&shop->shards.arena,
                         (size_t)SHARDS_MAX * query.count * sizeof **found);
    for (unsigned i = 0; i < shop->shards.count; i++) {
        struct redemption *here;
        uint32_t count = 0;
        EXPECT_OK(redemption_list(shop->shards.worlds[i].inventory, &query,
                                  &shop->shards.arena, &here, &count));
        memcpy(*found + total, here, count * sizeof *here);
        total += count;
    }
    qsort(*found, total, sizeof **found, compare_listed);
    return total < query.count ? total : query.count;
}

static int64_t first_quantity(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    prices_open(&reader, prices);
    EXPECT(prices_next(&reader, &item));
    return item.quantity;
}

TEST(redemption, a_hold_keeps_its_prices_and_a_retry_returns_them)
{
    struct shop *shop = store_open(2);
    const struct inventory_command command = priced(shop, "C:2", (struct deal){0});
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_SLICE(shop_get(shop, INVENTORY_QUERY_HOLD, id)->holds[0].prices,
                 command.hold_create.prices);
    struct inventory_command again = shop->last;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    shards_later(&shop->shards, QUOTE_MS);
    EXPECT_SLICE(shards_apply(&shop->shards, &again)->hold.prices,
                 command.hold_create.prices);
    EXPECT_STATUS(shop_ask(shop, command), STATUS_QUOTE_EXPIRED);
    shards_later(&shop->shards, INVENTORY_ENDED_KEEP_MS); /* only the ledger has it now */
    world_tick(shop_world(shop, 'C'));
    EXPECT_SLICE(shop_get(shop, INVENTORY_QUERY_ORDER, id)->holds[0].prices,
                 command.hold_create.prices);
    shop_close(shop);
}

SHOP_CASE(redemption, FEATURE_LEVEL_3, a_use_lasts_through_edits_and_moves)
{
    shop_set(shop, "A@L1", UNITS);
    shop_set(shop, "A@L2", 1);
    const struct inventory_hold_id id =
        take(shop, "A:1", (struct deal){.buyer = 1, .per_customer = 1});
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_order(shop, id, "add A:1"));
    EXPECT_OK(shop_order(shop, id, "cancel A:1"));
    struct inventory_command move = shop_order_command(shop, id, "");
    move.order.all = ORDER_MOVE;
    move.order.to_location_id = S("L2");
    EXPECT_OK(shop_ask(shop, move));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 1);
    EXPECT_OK(shop_order(shop, id, "unship A:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 0);
}

TEST(redemption, prices_must_be_those_of_the_lines_and_need_level_2)
{
    struct shop *shop = store_open(1);
    static const char *const others[] = {"A:3 C:1", "A:1 C:1", "A:2", "A:2 C:1 B:1"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        struct inventory_command command = priced(shop, others[i], (struct deal){0});
        command.hold_create.prices =
            priced(shop, "A:2 C:1", (struct deal){0}).hold_create.prices;
        EXPECT_STATUS(shop_ask(shop, command), STATUS_INVALID);
    }
    struct inventory_command command = priced(shop, "A:1", (struct deal){0});
    EXPECT_OK(inventory_command_check_at(&command, FEATURE_LEVEL_2, NULL));
    EXPECT(inventory_command_check_at(&command, FEATURE_LEVEL_1, NULL) != STATUS_OK);
    command.hold_create.prices.size--;
    EXPECT_STATUS(shop_ask(shop, command), STATUS_INVALID);
    EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", (struct deal){0, 0, 1})),
                  STATUS_INVALID);
    shop_close(shop);
}

TEST(redemption, limits_refuse_the_whole_hold_and_ends_give_the_use_back)
{
    for (unsigned count = 1; count <= 3; count += 2) {
        struct shop *shop = store_open(count);
        const struct deal anna = {1, 2, 1}, ben = {2, 2, 1}, cleo = {3, 2, 1};
        struct inventory_hold_id id = take(shop, "A:1", anna);
        EXPECT_STATUS(shop_ask(shop, priced(shop, "B:1 A:1", anna)),
                      STATUS_PROMOTION_EXHAUSTED);
        EXPECT_EQ(shop->outcome.line, 1);
        EXPECT_EQ(uses(shop, "second", 1).decided[PROMOTION_USES], 0);
        EXPECT_SLICE(shop_buckets(shop, "B@L1"), S("1000/0/0"));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, take(shop, "A:5", ben)));
        EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", cleo)),
                      STATUS_PROMOTION_EXHAUSTED);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, id));
        (void)take(shop, "A:1", cleo);
        expire(shop);
        id = take(shop, "A:1", anna);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 1);
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 0);
        struct redemption *found;
        EXPECT_EQ(listed(shop, (struct redemption_query){.hold_id = id}, &found), 1);
        EXPECT(found[0].given_back && found[0].state == HOLD_STATE_CANCELLED);
        shop_close(shop);
    }
}

TEST(redemption, a_changed_cart_keeps_the_last_use_and_a_merged_one_loses_it)
{
    struct shop *shop = store_open(2);
    const struct deal deal = {1, 1, 1};
    const struct inventory_hold_id old = take(shop, "A:1", deal);
    struct inventory_command command = priced(shop, "A:2 C:1", deal);
    command.hold_create.replaces = &old;
    command.hold_create.replace_count = 1;
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 1);
    EXPECT_OK(shop_ask(shop, shop_merge_command(shop_hold(shop, "B:1"), id)));
    EXPECT_EQ(shop->outcome.hold.prices.size, 0);
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 0);
    shop_close(shop);
}

TEST(redemption, a_late_commit_takes_the_use_again_or_fails)
{
    struct shop *shop = store_open(2);
    const struct inventory_hold_id late = take(shop, "A:1", (struct deal){1, 1, 0});
    struct inventory_command commit = world_change_command(INVENTORY_HOLD_COMMIT, late);
    commit.hold_change.retake = true;
    commit.hold_change.prepare_ms = SHARDS_PREPARE_MS;
    expire(shop);
    const struct inventory_hold_id other = take(shop, "A:1", (struct deal){2, 1, 0});
    EXPECT_STATUS(shop_ask(shop, commit), STATUS_PROMOTION_EXHAUSTED);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, other));
    EXPECT_OK(shop_ask(shop, commit));
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 1);
    shop_close(shop);
}

TEST(redemption, an_order_uses_a_promotion_while_it_has_or_shipped_a_discounted_unit)
{
    struct shop *shop = store_open(3);
    const struct inventory_hold_id id = take(shop, "A:3 B:1 C:1", (struct deal){1, 9, 0});
    struct inventory_command commit = world_change_command(INVENTORY_HOLD_COMMIT, id);
    struct redemption *found;
    commit.hold_change.lines = shop_hold_command(shop, "A:2 C:1").hold_create.lines;
    commit.hold_change.line_count = 2;
    EXPECT_OK(shop_ask(shop, commit));
    EXPECT_EQ(uses(shop, "second", 1).decided[PROMOTION_USES], 0);
    EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 1);
    EXPECT_EQ(first_quantity(found[0].prices), 2);
    EXPECT_OK(shop_order(shop, id, "add A:4"));
    EXPECT_OK(shop_order(shop, id, "ship A:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_OK(shop_order(shop, id, "return A:1"));
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 1);
    EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 1);
    EXPECT_EQ(first_quantity(found[0].prices), 1);
    shop_close(shop);
}

TEST(redemption, best_effort_and_split_lines_use_a_promotion_for_what_was_granted)
{
    for (unsigned count = 1; count <= 2; count++) {
        struct shop *shop = store_open(count);
        struct redemption *found;
        shop_set(shop, "A@L1", 2);
        shop_set(shop, "A@L2", 1);
        shop_set(shop, "B@L1", 0);
        struct inventory_command command =
            priced(shop, "B:1 A:5", (struct deal){1, 1, 0});
        command.hold_create.mode = HOLD_MODE_BEST_EFFORT;
        command.hold_create.allow_split = true;
        EXPECT_OK(shop_ask(shop, command));
        EXPECT_EQ(uses(shop, "second", 1).decided[PROMOTION_USES], 0);
        EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 1);
        EXPECT_EQ(first_quantity(found[0].prices), 3);
        shop_close(shop);
    }
}

TEST(redemption, lists_page_newest_first_and_old_unlimited_ones_are_deleted)
{
    struct shop *shop = store_open(2);
    struct inventory_hold_id ids[6];
    struct redemption *found;
    for (unsigned i = 0; i < 6; i++) {
        struct inventory_command command =
            priced(shop, "A:1", (struct deal){1 + i % 2, i == 0 ? 9 : 0, 0});
        command.hold_create.reference = i == 3 ? S("order-3") : S("");
        shards_later(&shop->shards, 1);
        EXPECT_OK(shop_ask(shop, command));
        ids[i] = shop->outcome.hold.hold_id;
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, ids[i]));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, ids[i]));
    }
    struct redemption_query query = {.buyer = buyer_of(2), .count = 2};
    EXPECT_EQ(listed(shop, query, &found), 2);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[5].unique);
    EXPECT_EQ(found[1].id.hold_id.unique, ids[3].unique);
    query.after = found[1].id;
    EXPECT_EQ(listed(shop, query, &found), 1);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[1].unique);
    EXPECT_EQ(listed(shop, (struct redemption_query){.reference = S("order-3")}, &found),
              1);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[3].unique);
    shards_later(&shop->shards, REDEMPTION_KEEP_MS);
    expire(shop);
    EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 1);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[0].unique);
    shop_close(shop);
}

/* --- Stripes and the archive ---------------------------------------------------------------- */

static struct inventory_hold_id ship(struct shop *shop, const char *lines,
                                     struct deal deal, const char *reference)
{
    struct inventory_command command = priced(shop, lines, deal);
    command.hold_create.reference = S(reference);
    shards_later(&shop->shards, 1);
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    return id;
}

TEST(redemption, uses_without_a_limit_stay_on_the_shard_of_their_hold)
{
    static const char *const carts[] = {"A:1", "C:1 A:1", "D:1 A:1"};
    struct shop *shop = level_3_open(4);
    struct redemption *found;
    for (unsigned i = 0; i < 30; i++) {
        (void)ship(shop, carts[i % 3], (struct deal){.buyer = 1 + i % 2}, "");
    }
    EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 30);
    for (unsigned i = 0; i < 30 - 3; i++) { /* all but each shard's first */
        EXPECT(world_of(shop, found[i].id.key) ==
               world_of(shop, found[i].id.hold_id.anchor));
    }
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 30);
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 15);
    EXPECT(!uses(shop, "second", 1).striped);
    shop_close(shop);
}

TEST(redemption, a_striped_use_is_given_back_by_an_order_from_the_ledger)
{
    struct shop *shop = level_3_open(4);
    const struct inventory_hold_id ids[] = {
        ship(shop, "A:1", (struct deal){1, 0, 0}, ""),
        ship(shop, "A:1", (struct deal){1, 0, 0}, "")};
    shards_later(&shop->shards, INVENTORY_ENDED_KEEP_MS);
    expire(shop);
    for (unsigned i = 0; i < 2; i++) {
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 2 - i);
        struct inventory_command undo = shop_order_command(shop, ids[i], "unship A:1");
        undo.order.copy =
            arena_slice(&shop->shards.arena,
                        shop_get(shop, INVENTORY_QUERY_ORDER, ids[i])->order_copy);
        EXPECT_OK(shop_ask(shop, undo));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, ids[i]));
    }
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 0);
    shop_close(shop);
}

static void expect_six_listed(struct shop *shop, const struct inventory_hold_id ids[6])
{
    struct redemption_query query = {.buyer = buyer_of(2), .count = 2};
    struct redemption *found;
    EXPECT_EQ(listed(shop, query, &found), 2);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[5].unique);
    EXPECT_EQ(found[1].id.hold_id.unique, ids[3].unique);
    query.after = found[1].id;
    EXPECT_EQ(listed(shop, query, &found), 1);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[1].unique);
    EXPECT_EQ(listed(shop, (struct redemption_query){.reference = S("order-3")}, &found),
              1);
    EXPECT_EQ(found[0].id.hold_id.unique, ids[3].unique);
    EXPECT_EQ(listed(shop, (struct redemption_query){.hold_id = ids[4]}, &found), 1);
    EXPECT(found[0].state == HOLD_STATE_FULFILLED &&
           first_quantity(found[0].prices) == 2);
    EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 6);
    EXPECT_EQ(uses(shop, "first", 2).decided[PROMOTION_USES], 6);
    EXPECT_EQ(uses(shop, "first", 2).decided[PROMOTION_USES_BY_BUYER], 3);
}

TEST(redemption, old_ones_leave_memory_and_are_still_listed_and_counted)
{
    struct shop *shop = level_3_open(2);
    struct inventory_hold_id ids[6];
    for (unsigned i = 0; i < 6; i++) {
        ids[i] = ship(shop, i < 3 ? "A:2 B:1" : "D:1 A:2",
                      (struct deal){.buyer = 1 + i % 2}, i == 3 ? "order-3" : "");
    }
    expect_six_listed(shop, ids);
    archive(shop);
    expect_six_listed(shop, ids); /* before the store has them */
    for (unsigned i = 0; i < shop->shards.count; i++) {
        shards_die(&shop->shards, i);
    }
    expect_six_listed(shop, ids);
    EXPECT(shards_split(&shop->shards, shop->skus[0]));
    EXPECT(shards_split(&shop->shards, shop->skus[3]));
    expect_six_listed(shop, ids);
    shop_close(shop);
}

TEST(redemption, archived_uses_count_against_limits)
{
    struct shop *shop = level_3_open(2);
    const struct deal anna = {1, 2, 1}, ben = {2, 2, 1}, cleo = {3, 2, 1};
    const struct inventory_hold_id cancelled = take(shop, "A:1", ben);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, cancelled));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, cancelled));
    (void)ship(shop, "A:1", anna, "");
    archive(shop);
    shop->reloads = true;
    EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", anna)), STATUS_PROMOTION_EXHAUSTED);
    (void)ship(shop, "A:1", ben, "");
    EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", cleo)), STATUS_PROMOTION_EXHAUSTED);
    shop_close(shop);
}

static struct inventory_command reopen_command(struct shop *shop,
                                               struct inventory_hold_id id)
{
    struct inventory_command undo = shop_order_command(shop, id, "unship A:1");
    undo.order.copy = arena_slice(&shop->shards.arena,
                                  shop_get(shop, INVENTORY_QUERY_ORDER, id)->order_copy);
    return undo;
}

static void reopen(struct shop *shop, struct inventory_hold_id id)
{
    EXPECT_OK(shop_ask(shop, reopen_command(shop, id)));
}

static void expect_use(struct shop *shop, struct inventory_hold_id id,
                       enum hold_state state, bool given_back)
{
    struct redemption *found;
    EXPECT_EQ(listed(shop, (struct redemption_query){.hold_id = id}, &found), 1);
    EXPECT_EQ(found[0].state, state);
    EXPECT_EQ(found[0].given_back, given_back);
}

TEST(redemption, a_use_follows_its_reopened_order)
{
    const struct deal once = {.buyer = 1, .per_customer = 1};
    for (unsigned round = 0; round < 4; round++) {
        struct shop *shop = level_3_open(round % 2 == 0 ? 1 : 4);
        const struct inventory_hold_id id = ship(shop, "C:1 A:1", once, "");
        if (round >= 2) {
            archive(shop);
        }
        reopen(shop, id);
        expect_use(shop, id, HOLD_STATE_COMMITTED, false);
        EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", once)),
                      STATUS_PROMOTION_EXHAUSTED);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
        expect_use(shop, id, HOLD_STATE_FULFILLED, false);
        reopen(shop, id);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
        expect_use(shop, id, HOLD_STATE_CANCELLED, true);

        const struct inventory_hold_id next = ship(shop, "A:1", once, "");
        reopen(shop, next);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, next));
        EXPECT_OK(shop_order(shop, next, "return A:1"));
        expect_use(shop, next, HOLD_STATE_FULFILLED, false);
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 1);
        EXPECT_EQ(shards_unsettled(&shop->shards), 0);
        shop_close(shop);
    }
}

TEST(redemption, an_archived_use_is_given_back_once)
{
    struct shop *shop = level_3_open(2);
    const struct deal anna = {1, 2, 1}, ben = {2, 2, 1}, cleo = {3, 2, 1};
    const struct inventory_hold_id undone = ship(shop, "A:1", anna, "order-1"),
                                   kept = ship(shop, "A:1", ben, "");
    struct redemption *found;
    archive(shop);
    reopen(shop, kept);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, kept));
    reopen(shop, undone);
    EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 2);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, undone));
    for (int round = 0; round < 2; round++) {
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 1);
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 0);
        EXPECT_EQ(listed(shop, (struct redemption_query){0}, &found), 2);
        EXPECT(!found[0].given_back && found[1].given_back);
        EXPECT_SLICE(found[1].reference, S("order-1"));
        shop->reloads = true;
        archive(shop);
    }
    (void)ship(shop, "A:1", anna, "");
    EXPECT_STATUS(shop_ask(shop, priced(shop, "A:1", cleo)), STATUS_PROMOTION_EXHAUSTED);
    shop_close(shop);
}

/* The promotion's key goes to a new shard, and its archive stays behind. */
static void split_below_first(struct shop *shop)
{
    const uint64_t key = key_of(shop, "first");
    const struct inventory_options *options = &world_of(shop, key)->options;
    char name[32];
    uint64_t cut = 0;
    for (unsigned i = 0; cut <= options->range.start || cut > key; i++) {
        (void)snprintf(name, sizeof name, "cut-%u", i);
        cut = key_hash(S(name), options->hash_seed);
    }
    EXPECT(shards_split(&shop->shards, name));
}

TEST(redemption, archived_uses_are_given_back_despite_splits_lost_messages_and_restarts)
{
    static const char *const carts[] = {"A:1", "C:1 A:1", "D:1 A:1"};
    for (uint64_t seed = 1; seed <= 24; seed++) {
        struct shop *shop = level_3_open(1);
        struct shards_chances chances = {.lose = 10, .repeat = 25, .die = 1};
        struct inventory_hold_id ids[4];
        struct redemption *found;
        rng_init(&chances.rng, seed);
        for (unsigned i = 0; i < 4; i++) {
            ids[i] = ship(shop, carts[i % 3], (struct deal){1, seed % 2 * 9, 0}, "");
        }
        archive(shop);
        split_below_first(shop);
        split_below_first(shop);
        (void)shards_split(&shop->shards, shop->skus[seed % SHOP_SKUS]);
        for (unsigned i = 0; i < 3; i++) {
            reopen(shop, ids[i]);
            struct inventory_command cancel =
                shop_order_command(shop, ids[i], "cancel A:1");
            EXPECT_OK(shop_ask(shop, cancel));
            shards_come_clean(&shop->shards);
            EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 3 - i);
            EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 3 - i);
        }
        struct inventory_command undo = reopen_command(shop, ids[3]);
        EXPECT_OK(shards_apply(&shop->shards, &undo)->status);
        struct inventory_command cancel =
            world_change_command(INVENTORY_HOLD_CANCEL, ids[3]);
        EXPECT_OK(shards_apply(&shop->shards, &cancel)->status);
        shards_stumble(&shop->shards, &chances, 200);
        shards_come_clean(&shop->shards);
        EXPECT_EQ(listed(shop, (struct redemption_query){.hold_id = ids[3]}, &found), 1);
        EXPECT(found[0].given_back && found[0].state == HOLD_STATE_CANCELLED);
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES], 0);
        EXPECT_EQ(uses(shop, "first", 1).decided[PROMOTION_USES_BY_BUYER], 0);
        shop_close(shop);
    }
}

/* --- Any order of messages ------------------------------------------------------------------ */

struct crowd {
    struct shop *shop;
    struct shards_chances chances;
    struct inventory_hold_id ids[HOLDS_MAX];
    uint64_t buyers[HOLDS_MAX];
    unsigned count;
};

static void crowd_act(struct crowd *crowd)
{
    static const char *const carts[] = {"A:1", "A:1 B:1", "C:1 A:2", "B:1 A:1 C:1"};
    static const enum inventory_command_kind changes[] = {
        INVENTORY_HOLD_COMMIT, INVENTORY_HOLD_RELEASE, INVENTORY_HOLD_CANCEL,
        INVENTORY_HOLD_EXTEND, INVENTORY_HOLD_COMMIT};
    struct rng *rng = &crowd->chances.rng;
    uint64_t some = rng_below(rng, crowd->count + 1), choice = rng_below(rng, 9);
    struct inventory_command command;
    if (some < crowd->count && choice < 5) {
        command = world_change_command(changes[choice], crowd->ids[some]);
        command.hold_change.retake = changes[choice] == INVENTORY_HOLD_COMMIT;
        command.hold_change.prepare_ms = SHARDS_PREPARE_MS;
        (void)shards_apply(&crowd->shop->shards, &command);
        return;
    }
    uint64_t buyer = 1 + rng_below(rng, BUYERS);
    command = priced(crowd->shop, carts[rng_below(rng, 4)], (struct deal){buyer, 5, 2});
    command.hold_create.ttl_ms = 500 + (int64_t)rng_below(rng, 6000);
    command.hold_create.replaces = &crowd->ids[some];
    command.hold_create.replace_count = some < crowd->count && choice == 5;
    const struct inventory_outcome *outcome =
        shards_apply(&crowd->shop->shards, &command);
    if (outcome->status == STATUS_OK) {
        crowd->buyers[crowd->count] = buyer;
        crowd->ids[crowd->count++] = outcome->hold.hold_id;
    }
}

/* Holds that callers can see with the discount: in total at [0], and by buyer. */
static void crowd_count(struct crowd *crowd, uint64_t live[BUYERS + 1])
{
    memset(live, 0, (BUYERS + 1) * sizeof *live);
    for (unsigned i = 0; i < crowd->count; i++) {
        const struct inventory_answer *answer =
            world_read(world_of(crowd->shop, crowd->ids[i].anchor),
                       (struct inventory_query){.kind = INVENTORY_QUERY_HOLD,
                                                .hold_id = crowd->ids[i]});
        if (answer->status == STATUS_OK &&
            answer->holds[0].state <= HOLD_STATE_FULFILLED) {
            live[0]++;
            live[crowd->buyers[i]]++;
        }
    }
    EXPECT(live[0] <= 5);
    for (unsigned buyer = 1; buyer <= BUYERS; buyer++) {
        EXPECT(live[buyer] <= 2);
    }
}

TEST(redemption, limits_hold_and_nothing_leaks_despite_lost_messages_restarts_and_splits)
{
    const char *wanted = getenv("SOUK_REDEMPTION_SEEDS");
    uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : 12, full = 0,
             splits = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct crowd crowd = {.shop = store_open(1 + (unsigned)(seed % 3)),
                              .chances = {.lose = 10, .repeat = 25, .die = 1}};
        struct shards *shards = &crowd.shop->shards;
        uint64_t live[BUYERS + 1];
        rng_init(&crowd.chances.rng, seed);
        for (unsigned step = 0; step < HOLDS_MAX - 1; step++) {
            crowd_act(&crowd);
            if (rng_below(&crowd.chances.rng, 24) == 0) {
                (void)shards_split(shards, crowd.shop->skus[step % SHOP_SKUS]);
            }
            shards_stumble(shards, &crowd.chances,
                           (int)rng_below(&crowd.chances.rng, 16));
            crowd_count(&crowd, live);
            full += live[0] == 5;
        }
        splits += shards->splits;
        shards_come_clean(shards);
        crowd_count(&crowd, live);
        EXPECT_EQ(shards_unsettled(shards), 0);
        EXPECT_EQ(uses(crowd.shop, "first", 0).decided[PROMOTION_USES], live[0]);
        for (unsigned buyer = 1; buyer <= BUYERS; buyer++) {
            EXPECT_EQ(uses(crowd.shop, "first", buyer).decided[PROMOTION_USES_BY_BUYER],
                      live[buyer]);
        }
        for (; live[0] < 5; live[0]++) { /* so no undecided use is left either */
            (void)take(crowd.shop, "A:1", (struct deal){0, 5, 0});
        }
        shop_close(crowd.shop);
    }
    EXPECT(full > 0 && splits > 0);
}

TEST(redemption, a_prepare_that_arrives_after_the_abort_takes_no_use)
{
    struct shop *shop = store_open(2);
    struct shards *shards = &shop->shards;
    struct inventory_command command = priced(shop, "A:1", (struct deal){1, 1, 0});
    EXPECT(shards_apply(shards, &command)->pending);
    shards_pull(shards);
    const struct shards_parcel prepare = shards->parcels[0];
    shards_drop(shards, 0);
    expire(shop);
    shards->parcels[shards->parcel_count++] = prepare;
    shards_carry(shards);
    (void)take(shop, "A:1", (struct deal){2, 1, 0});
    shop_close(shop);
}

/* --- Golden bytes --------------------------------------------------------------------------- */

static void put_life(FILE *out)
{
    struct shop *shop = store_open(1);
    struct inventory_command command = priced(shop, "A:2 C:1", (struct deal){7, 100, 1});
    struct slice bytes;
    command.hold_create.reference = S("order-1");
    EXPECT(shards_apply(&shop->shards, &command)->pending);
    EXPECT_OK(command_encode_sku(&command, &shop->shards.arena, &bytes));
    put_hex(out, bytes, '\n');
    shards_pull(&shop->shards);
    put_hex(out, shop->shards.parcels[0].bytes, '\n');
    shards_carry(&shop->shards);
    put_rows(out, shop->shards.worlds, 0, UINT8_MAX);
    shop_close(shop);
}

static void put_archive(FILE *out)
{
    struct shop *shop = level_3_open(1);
    (void)ship(shop, "A:1", (struct deal){.buyer = 7}, "order-1");
    (void)ship(shop, "A:2", (struct deal){.buyer = 7}, "");
    put_rows(out, shop->shards.worlds, ROW_REDEMPTION_COUNT, ROW_REDEMPTION_ARCHIVE);
    archive(shop);
    put_rows(out, shop->shards.worlds, ROW_REDEMPTION_COUNT, ROW_REDEMPTION_ARCHIVE);
    shop_close(shop);
}

static void put_recall(FILE *out)
{
    struct shop *shop = level_3_open(1);
    struct shards *shards = &shop->shards;
    split_below_first(shop);
    const struct inventory_hold_id id =
        ship(shop, "A:1", (struct deal){7, 9, 0}, "order-1");
    (void)ship(shop, "A:1", (struct deal){8, 9, 0}, "");
    archive(shop);
    split_below_first(shop);
    struct inventory_command undo = reopen_command(shop, id);
    EXPECT_OK(shards_apply(shards, &undo)->status);
    struct inventory_command cancel = world_change_command(INVENTORY_HOLD_CANCEL, id);
    EXPECT_OK(shards_apply(shards, &cancel)->status);
    for (shards_pull(shards); shards->parcel_count > 0; shards_pull(shards)) {
        put_hex(out, shards->parcels[0].bytes, '\n');
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
    }
    put_rows(out, world_of(shop, key_of(shop, "first")), ROW_REDEMPTION_COUNT,
             ROW_REDEMPTION);
    shop_close(shop);
}

TEST(redemption, prices_are_logged_sent_and_stored_in_their_golden_bytes)
{
    expect_golden("golden/inventory/prices.txt", put_life);
}

TEST(redemption, stripes_and_the_archive_are_stored_in_their_golden_bytes)
{
    expect_golden("golden/inventory/redemption_archive.txt", put_archive);
}

TEST(redemption, a_recall_is_sent_and_stored_in_its_golden_bytes)
{
    expect_golden("golden/inventory/redemption_recall.txt", put_recall);
}

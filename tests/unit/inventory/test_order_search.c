/* SPDX-License-Identifier: Apache-2.0 */
/* Finding orders. Each has a letter as its reference, and a result is those letters, sorted. */
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define SHOP_TEST(name) SHOP_CASE(order_search, FEATURE_LEVEL_3, name)
#define EXPECT_FOUND(letters, ...)                                                       \
    EXPECT_SLICE(found(shop, (struct wanted){__VA_ARGS__}), S(letters))

struct wanted {
    char sku;
    const char *location;
    const char *reference;
    enum hold_state state;
    bool ready;
    int64_t start_ms;
};

static int letter_compare(const void *a, const void *b)
{
    return *(const char *)a - *(const char *)b;
}

/* In pages of one. */
static struct slice found(struct shop *shop, struct wanted wanted)
{
    const struct slice sku = shop_sku(shop, (char)(wanted.sku != 0 ? wanted.sku : 'A'));
    const struct slice location = S(wanted.location != NULL ? wanted.location : "");
    struct inventory_query query = {
        .kind = INVENTORY_QUERY_ORDER_SEARCH,
        .sku_ids = &sku,
        .sku_count = wanted.sku != 0,
        .location_ids = &location,
        .location_count = location.size > 0,
        .ready = wanted.ready,
        .page_size = 1,
        .order_states = (uint8_t)(wanted.state != 0 ? 1U << wanted.state : UINT8_MAX),
        .wanted = {.reference = S(wanted.reference != NULL ? wanted.reference : ""),
                   .start_ms = wanted.start_ms}};
    char letters[32];
    size_t count = 0;
    for (unsigned shard = 0; shard < shop->shards.count; shard++) {
        do {
            const struct inventory_answer *page =
                world_read(&shop->shards.worlds[shard], query);
            EXPECT_OK(page->status);
            EXPECT(page->hold_count <= 1 && count < sizeof letters);
            if (page->hold_count > 0) {
                letters[count++] = (char)page->holds[0].reference.data[0];
            }
            query.page_token = arena_slice(&shop->shards.arena, page->next_page_token);
        } while (query.page_token.size > 0);
    }
    qsort(letters, count, 1, letter_compare);
    return arena_slice(&shop->shards.arena, slice_of(letters, count));
}

static struct inventory_hold_id order(struct shop *shop, const char *reference,
                                      const char *lines)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = true;
    command.hold_create.reference = S(reference);
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static void stock(struct shop *shop)
{
    shop_set(shop, "A@L1", 100);
    shop_set(shop, "B@L2", 1);
    shop_allow_backorder(shop, "B@L2", 100);
}

SHOP_TEST(open_orders_are_found_as_they_change)
{
    stock(shop);
    (void)shop_hold(shop, "A:1");
    const struct inventory_hold_id a = order(shop, "a", "A:1");
    (void)order(shop, "b", "B:1 A:1");
    const struct inventory_hold_id c = order(shop, "c", "A:1 B:1");
    shop->reloads = false; /* so that the index has to follow */
    EXPECT_FOUND("abc", .state = HOLD_STATE_COMMITTED);
    EXPECT_FOUND("bc", .sku = 'B');
    EXPECT_FOUND("", .sku = 'B', .location = "L1");
    EXPECT_FOUND("b", .reference = "b");
    EXPECT_FOUND("ab", .ready = true);
    EXPECT_FOUND("abc", .ready = true, .location = "L1");
    EXPECT_OK(shop_order(shop, c, "ship A:1"));
    EXPECT_FOUND("ab", .ready = true, .location = "L1");
    shop_set(shop, "B@L2", 3);
    EXPECT_OK(shop_order(shop, a, "add B:1"));
    EXPECT_FOUND("abc", .ready = true);
    EXPECT_FOUND("abc", .location = "L2");
}

SHOP_CASE(order_search, FEATURE_LEVEL_2,
          ended_orders_are_found_once_across_an_upgrade_and_a_split)
{
    stock(shop);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, order(shop, "a", "A:1 B:1")));
    shards_set_level(&shop->shards, FEATURE_LEVEL_3);
    shards_later(&shop->shards, 10);
    const int64_t later_ms = shop->shards.now_ms;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, order(shop, "b", "B:1")));
    const struct inventory_hold_id c = order(shop, "c", "A:2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, c));
    EXPECT_OK(shop_order(shop, c, "unship A:1"));
    EXPECT_FOUND("a", .state = HOLD_STATE_FULFILLED);
    shards_later(&shop->shards, 10);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, c));
    EXPECT_OK(shop_order(shop, c, "return A:1"));
    shards_later(&shop->shards, INVENTORY_ENDED_KEEP_MS);
    for (unsigned i = 0; i < shop->shards.count; i++) {
        world_tick(&shop->shards.worlds[i]);
    }
    (void)order(shop, "d", "A:1");
    EXPECT(shards_split(&shop->shards, shop->skus[1]));
    EXPECT_FOUND("abcd", .ready = false);
    EXPECT_FOUND("ac", .state = HOLD_STATE_FULFILLED);
    EXPECT_FOUND("ab", .sku = 'B');
    EXPECT_FOUND("acd", .location = "L1");
    EXPECT_FOUND("c", .reference = "c");
    EXPECT_FOUND("bcd", .start_ms = later_ms);
}

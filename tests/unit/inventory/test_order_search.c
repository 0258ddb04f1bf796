/* SPDX-License-Identifier: Apache-2.0 */
/* Finding orders. Each has a letter as its reference, and a result is those letters, sorted. */
#include <stdlib.h>
#include <string.h>

#include "shard/inventory/inventory_private.h"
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
    int64_t end_ms;
    bool newest_first;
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
        .newest_first = wanted.newest_first,
        .page_size = 1,
        .order_states = (uint8_t)(wanted.state != 0 ? 1U << wanted.state : UINT8_MAX),
        .wanted = {.reference = S(wanted.reference != NULL ? wanted.reference : ""),
                   .start_ms = wanted.start_ms,
                   .end_ms = wanted.end_ms}};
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

/* Changes the time of creation, as recording an order does. */
static struct inventory_hold_id backdated(struct shop *shop, struct inventory_hold_id id,
                                          int64_t create_ms)
{
    state_hold_find(shop_world(shop, 'A')->inventory, id)->create_ms = create_ms;
    return id;
}

SHOP_CASE(order_search, FEATURE_LEVEL_2,
          orders_of_every_level_are_found_once_in_both_directions)
{
    stock(shop);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, order(shop, "a", "A:1")));
    shards_set_level(&shop->shards, FEATURE_LEVEL_3);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, order(shop, "b", "A:1")));
    const struct inventory_hold_id c = order(shop, "c", "A:3");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, c));
    shards_set_level(&shop->shards, FEATURE_LEVEL_4);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, order(shop, "d", "A:1")));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL,
                          backdated(shop, order(shop, "e", "A:1"), 5000)));
    EXPECT_OK(shop_order(shop, backdated(shop, c, 5001), "return A:1"));
    EXPECT_OK(shop_order(shop, backdated(shop, c, 9000), "return A:1"));
    EXPECT(shards_split(&shop->shards, shop->skus[0]));
    shop->reloads = false;
    EXPECT_OK(shop_order(shop, backdated(shop, c, 5001), "return A:1"));
    (void)order(shop, "f", "A:1");
    (void)shop_hold(shop, "A:1");
    (void)order(shop, "g", "A:1");
    for (int newest = 0; newest < 2; newest++) {
        EXPECT_FOUND("abcdefg", .newest_first = newest);
        EXPECT_FOUND("abcdefg", .sku = 'A', .newest_first = newest);
        EXPECT_FOUND("bde", .state = HOLD_STATE_CANCELLED, .newest_first = newest);
        EXPECT_FOUND("ac", .state = HOLD_STATE_FULFILLED, .newest_first = newest);
        EXPECT_FOUND("ce", .end_ms = 6000, .newest_first = newest);
        EXPECT_FOUND("e", .end_ms = 5001, .newest_first = newest);
        EXPECT_FOUND("abdfg", .start_ms = 6000, .newest_first = newest);
    }
}

static const struct store_ops *uncounted_store;
static const struct store_cursor_ops *uncounted_cursor;
static unsigned store_reads; /* seeks and steps */

static void counted_next(struct store_cursor *cursor)
{
    store_reads++;
    uncounted_cursor->next(cursor);
}

static enum status counted_open(struct store *store, const struct store_scan *scan,
                                struct store_cursor **out)
{
    static struct store_cursor_ops ops;
    store_reads++;
    TRY(uncounted_store->cursor_open(store, scan, out));
    uncounted_cursor = (*out)->ops;
    ops = *uncounted_cursor;
    ops.next = counted_next;
    (*out)->ops = &ops;
    return STATUS_OK;
}

static unsigned reads_to_find(struct shop *shop, const char *letters,
                              struct wanted wanted)
{
    struct store *store = shop->shards.worlds[0].store;
    struct store_ops ops = *store->ops;
    uncounted_store = store->ops;
    ops.cursor_open = counted_open;
    store->ops = &ops;
    store_reads = 0;
    EXPECT_SLICE(found(shop, wanted), S(letters));
    store->ops = uncounted_store;
    return store_reads;
}

TEST(order_search, a_rare_state_or_a_short_period_reads_little)
{
    enum {
        ORDERS = 1000,
        FEW_READS = 200
    };
    for (uint32_t level = FEATURE_LEVEL_3; level <= FEATURE_LEVEL_4; level++) {
        struct shop *shop = shop_open_at(1, level);
        shop->reloads = false;
        shop_set(shop, "A@L1", ORDERS);
        for (int64_t i = 0; i < ORDERS; i++) {
            const int64_t minute = i * 7 % ORDERS;
            const struct inventory_hold_id id = backdated(
                shop, order(shop, minute == 40 ? "p" : "x", "A:1"), minute * 60000);
            EXPECT_OK(shop_change(
                shop, i == 500 ? INVENTORY_HOLD_CANCEL : INVENTORY_HOLD_FULFIL, id));
        }
        world_reload(&shop->shards.worlds[0]);
        for (int newest = 0; newest < 2; newest++) {
            unsigned state = reads_to_find(
                shop, "x",
                (struct wanted){.state = HOLD_STATE_CANCELLED, .newest_first = newest});
            unsigned period = reads_to_find(shop, "p",
                                            (struct wanted){.start_ms = 2400000,
                                                            .end_ms = 2460000,
                                                            .newest_first = newest});
            EXPECT(level == FEATURE_LEVEL_4 ? state < FEW_READS && period < FEW_READS
                                            : state > ORDERS && period > ORDERS);
        }
        shop_close(shop);
    }
}

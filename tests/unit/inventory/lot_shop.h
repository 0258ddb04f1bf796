/* SPDX-License-Identifier: Apache-2.0 */
/* A shop with lots and serial numbers: B is kept by lot, C by serial number, and A by neither. */
#ifndef SOUK_TESTS_UNIT_INVENTORY_LOT_SHOP_H
#define SOUK_TESTS_UNIT_INVENTORY_LOT_SHOP_H

#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/lot.h"
#include "shard/inventory/lots.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

#define HOUR_MS         INT64_C(3600000)
#define SHOP_TEST(name) SHOP_CASE(lot, FEATURE_LEVEL_3, name)
#define EXPECT_LOTS(sku, text)                                                           \
    do {                                                                                 \
        const struct slice lots_ = described(shop, sku);                                 \
        if (!slice_equal(lots_, S(text))) {                                              \
            test_fail(__FILE__, __LINE__, "the lots are \"%.*s\", not \"%s\"",           \
                      (int)lots_.size, (const char *)lots_.data, text);                  \
        }                                                                                \
    } while (0)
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

/* The arguments of move_command, after the units that it names. */
#define MOVE(units, ...) move(shop, move_command(shop, __VA_ARGS__), units)

/* "x", "x:s1,s2" or ":s1". */
static inline struct inventory_trace trace(struct shop *shop, const char *text)
{
    size_t size = strcspn(text, ":");
    char *copy = arena_copy(&shop->shards.arena, text, strlen(text) + 1);
    for (char *at = copy; (at = strchr(at, ',')) != NULL;) {
        *at++ = '\0';
    }
    return (struct inventory_trace){slice_of(copy, size),
                                    slice_of(copy + size + 1, strlen(text) - size)};
}

static inline enum status keep_by(struct shop *shop, char sku, enum sku_lots mode)
{
    struct inventory_command command = world_sku_command(shop->skus[sku - 'A']);
    command.sku_upsert.sku.lots = mode;
    command.sku_upsert.update_mask = SKU_FIELD_LOTS;
    return shop_ask(shop, command);
}

/* The lot expires so many hours after the start; 0: that is not said. */
static inline enum status adjust(struct shop *shop, const char *level, int64_t delta,
                                 const char *units, int64_t hours)
{
    struct inventory_command command = shop_adjust_command(shop, level, delta);
    command.stock_adjust.trace = trace(shop, units);
    command.stock_adjust.expire_ms = hours != 0 ? WORLD_START_MS + hours * HOUR_MS : 0;
    return shop_ask(shop, command);
}

static inline struct inventory_command move_command(struct shop *shop, const char *level,
                                                    int from, const char *location,
                                                    int to, int64_t quantity)
{
    return (struct inventory_command){.kind = INVENTORY_STOCK_MOVE,
                                      .stock_move = {.sku_id = shop_sku(shop, level[0]),
                                                     .location_id = S(level + 2),
                                                     .bucket = (enum stock_bucket)from,
                                                     .to_location_id = S(location),
                                                     .to_bucket = (enum stock_bucket)to,
                                                     .quantity = quantity}};
}

static inline enum status move(struct shop *shop, struct inventory_command command,
                               const char *units)
{
    command.stock_move.trace = trace(shop, units);
    return shop_ask(shop, command);
}

/* The last item names the units. */
static inline struct inventory_command order_command(struct shop *shop,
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

static inline enum status order(struct shop *shop, struct inventory_hold_id id,
                                const char *items, const char *units)
{
    return shop_ask(shop, order_command(shop, id, items, units));
}

/* In pages of two. */
static inline uint32_t list(struct shop *shop, char sku, bool serials,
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
static inline struct slice described(struct shop *shop, char sku)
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
static inline struct inventory_movement moved(struct shop *shop, char sku, uint32_t back)
{
    const struct slice id = shop_sku(shop, sku);
    return world_read(shop_world(shop, sku),
                      (struct inventory_query){.kind = INVENTORY_QUERY_MOVEMENTS,
                                               .sku_ids = &id,
                                               .sku_count = 1})
        ->movements[back];
}

static inline void stock(struct shop *shop)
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

/* The value is true as of now, and what follows occurred before it. */
static inline int64_t value_first(struct shop *shop, const char *level, int64_t on_hand)
{
    shards_later(&shop->shards, 1000);
    struct inventory_command value = shop_set_command(shop, level, on_hand);
    value.stock_set.occurred_ms = WORLD_START_MS + 900;
    EXPECT_OK(shop_ask(shop, value));
    return WORLD_START_MS + 800;
}

#endif

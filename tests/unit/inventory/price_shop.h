/* SPDX-License-Identifier: Apache-2.0 */
/* What the tests of prices and promotions share. */
#ifndef SOUK_TESTS_UNIT_INVENTORY_PRICE_SHOP_H
#define SOUK_TESTS_UNIT_INVENTORY_PRICE_SHOP_H

#include <stdio.h>
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/shop.h"

enum {
    UNITS = 1000,
    QUOTE_MS = 600000,
    CENT = 10000000, /* in nanos */
};

static inline struct hash128 buyer_of(uint64_t number)
{
    return (struct hash128){number, number};
}

static inline uint64_t key_of(const struct shop *shop, const char *promotion)
{
    return promotion_key(S(promotion), shop->shards.worlds[0].options.hash_seed);
}

static inline struct world *world_of(struct shop *shop, uint64_t hash)
{
    struct world *world = shop->shards.worlds;
    while (!key_range_contains(world->options.range, hash)) {
        world++;
    }
    return world;
}

static inline void expire(struct shop *shop)
{
    shards_later(&shop->shards, WORLD_TTL_MS);
    for (unsigned i = 0; i < shop->shards.count; i++) {
        world_tick(&shop->shards.worlds[i]);
    }
    shards_carry(&shop->shards);
}

static inline struct shop *level_3_open(unsigned shard_count)
{
    struct shop *shop = shop_open_at(shard_count, FEATURE_LEVEL_3);
    static const char *const levels[] = {"A@L1", "B@L1", "C@L1", "D@L1"};
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        shop_set(shop, levels[i], UNITS);
    }
    return shop;
}

static inline size_t rows_in_memory(const struct shop *shop)
{
    size_t count = 0;
    for (unsigned i = 0; i < shop->shards.count; i++) {
        count += shop->shards.worlds[i].inventory->redemptions.rows.count;
    }
    return count;
}

static inline void archive(struct shop *shop)
{
    shards_later(&shop->shards, REDEMPTION_FINAL_MS);
    expire(shop);
    EXPECT_EQ(rows_in_memory(shop), 0);
}

static inline void put_hex(FILE *out, struct slice bytes, char after)
{
    for (size_t i = 0; i < bytes.size; i++) {
        EXPECT(fprintf(out, "%02x", bytes.data[i]) == 2);
    }
    EXPECT(fputc(after, out) == after);
}

static inline void put_rows(FILE *out, struct world *world, uint8_t least_kind,
                            uint8_t most_kind)
{
    const struct store_scan scan = {.descending = false};
    struct store_cursor *cursor;
    world_flush(world);
    EXPECT_OK(store_cursor_open(world->store, &scan, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        struct key_state key;
        uint8_t kind = key_parse_state(cursor->key, &key) ? key.kind : 0;
        if (kind >= least_kind && kind <= most_kind) {
            put_hex(out, cursor->key, ' ');
            put_hex(out, cursor->value, '\n');
        }
    }
    store_cursor_close(cursor);
}

static inline void expect_golden(const char *name, void (*put)(FILE *out))
{
    static char now[1 << 16], golden[1 << 16];
    bool writes = getenv("SOUK_GOLDEN_WRITE") != NULL;
    FILE *file = fmemopen(now, sizeof now, "w");
    put(file);
    EXPECT_EQ(fclose(file), 0);
    file = fopen(test_source(name), writes ? "w+b" : "rb");
    EXPECT(file != NULL);
    if (writes) {
        EXPECT(fputs(now, file) >= 0 && fseek(file, 0, SEEK_SET) == 0);
    }
    size_t size = fread(golden, 1, sizeof golden, file);
    EXPECT_EQ(fclose(file), 0);
    EXPECT_SLICE(S(now), slice_of(golden, size));
}

/* The promotion "first"; limits that are 0 do not apply. */
struct offer {
    uint64_t buyer, code;
    uint64_t uses, units, units_per_customer;
    bool per_order;
    const char *currency; /* NULL: EUR */
    unsigned others;      /* further promotions, which take nothing off */
};

/* With totals. A unit costs 10.00, and the offer takes 1.00 off each line of A, whatever its quantity. */
static inline struct slice quote(struct shop *shop, const char *lines, struct offer offer)
{
    const struct inventory_hold_create asked = shop_hold_command(shop, lines).hold_create;
    const struct inventory_money price = money_of(
        offer.currency != NULL ? offer.currency : "EUR", (wide_money)1000 * CENT);
    struct buffer bytes = {0};
    prices_begin_version_2(&bytes, buyer_of(offer.buyer));
    for (uint32_t i = 0; i < asked.line_count; i++) {
        const struct inventory_hold_line *line = &asked.lines[i];
        bool discounted = line->sku_id.data[0] == 'A';
        prices_append(&bytes, &(struct price_item){.kind = PRICE_LINE | PRICE_PIECE,
                                                   .sku_id = line->sku_id,
                                                   .quantity = line->quantity,
                                                   .list = price,
                                                   .offered = price,
                                                   .price_list = S("outlet"),
                                                   .minor_unit = CENT,
                                                   .subtotal = 1000 * line->quantity});
        for (unsigned k = 0; discounted && k <= offer.others; k++) {
            const char other[] = {'p', (char)('a' + k), '\0'};
            prices_append(&bytes,
                          &(struct price_item){.kind = PRICE_USE,
                                               .promotion = S(k == 0 ? "first" : other),
                                               .code = S(offer.code != 0 ? "CODE" : ""),
                                               .code_id = offer.code,
                                               .counted = line->quantity,
                                               .amount = k == 0 ? 100 : 0,
                                               .per_order = offer.per_order,
                                               .limit_total = offer.uses,
                                               .limit_units = offer.units,
                                               .limit_units_per_customer =
                                                   offer.units_per_customer});
        }
    }
    const struct slice prices = arena_slice(&shop->shards.arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return prices;
}

static inline struct inventory_command quoted_hold(struct shop *shop, const char *lines,
                                                   struct offer offer)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.prices = quote(shop, lines, offer);
    command.hold_create.quote_expire_ms = shop->shards.now_ms + QUOTE_MS;
    return command;
}

/* `items` ends with its "add". */
static inline struct inventory_command quoted_edit(struct shop *shop,
                                                   struct inventory_hold_id id,
                                                   const char *items, struct offer offer)
{
    struct inventory_command command = shop_order_command(shop, id, items);
    command.order.prices = quote(shop, strstr(items, "add ") + strlen("add "), offer);
    command.order.quote_expire_ms = shop->shards.now_ms + QUOTE_MS;
    return command;
}

#endif

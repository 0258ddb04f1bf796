/* SPDX-License-Identifier: Apache-2.0 */
/* Frozen prices, list prices and price scopes: valid bytes stay valid when they are written again. */
#include "shard/base/assert.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/prices.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    NOW_MS = 1000000,
};

static void fuzz_frozen(struct slice prices)
{
    struct price_reader reader;
    struct price_item item;
    struct buffer again = {0};
    prices_open(&reader, prices);
    (reader.version_2 ? prices_begin_version_2 : prices_begin)(&again, reader.buyer);
    while (prices_next(&reader, &item)) {
        const struct inventory_hold_line line = {.sku_id = item.sku_id,
                                                 .granted = item.quantity};
        const struct inventory_hold hold = {
            .prices = prices, .lines = &line, .line_count = 1};
        ASSERT(item.kind != PRICE_LINE || hold_kept_value(&hold).nanos >= 0);
        prices_append(&again, &item);
    }
    ASSERT(prices_valid(buffer_slice(&again)));
    ASSERT(prices_count(buffer_slice(&again)) == prices_count(prices));
    buffer_close(&again);
}

static void fuzz_written(struct slice entries, struct arena *arena)
{
    const struct price_scope scope = {.currency = "EUR", .now_ms = NOW_MS};
    struct inventory_sku before = {0}, after = {0};
    struct price_history history;
    bool fits = price_book_write(&before, entries, PRICE_WRITE_ALL, NOW_MS - 1, arena);
    ASSERT(fits);
    price_book_remember(&after, &before, NOW_MS, arena);
    enum status status = price_history_read(&after, &scope, &(struct price_audience){0},
                                            NULL, arena, &history);
    ASSERT(status == STATUS_OK);
    price_scope_apply(&scope, 1, &before);
    ASSERT(!money_given(&before.price) || currency_equal(before.price.currency, "EUR"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice input = slice_of(data, size);
    struct inventory_sku sku = {0};
    struct price_scope scope;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    if (prices_valid(input)) {
        fuzz_frozen(input);
    }
    if (price_entries_valid(input, false)) {
        fuzz_written(input, &arena);
    }
    if (price_entries_valid(input, true)) {
        price_sample_take(&sku, input, NOW_MS, &arena);
        ASSERT(!price_sample_differs(&sku, input));
    }
    if (price_scope_unpack(input, &arena, &scope) == STATUS_OK) {
        ASSERT(price_scope_pack(&scope, &arena).size <= size);
    }
    arena_close(&arena);
    return 0;
}

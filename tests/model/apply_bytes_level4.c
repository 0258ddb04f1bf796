/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of feature level 4 in the log of apply_bytes.c. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/journal.h"
#include "shard/inventory/order_statement.h"
#include "tests/model/apply_bytes.h"

enum {
    CENT = 10000000, /* in nanos */
};

static void apply_unkeyed(struct log_maker *maker,
                          const struct inventory_command *command)
{
    struct inventory_outcome outcome;
    shard_apply(maker, shard_of(maker, inventory_command_anchor(command, SEED)), command,
                &outcome);
}

static void apply_block(struct log_maker *maker)
{
    struct inventory_command command = {.kind = INVENTORY_LOT_BLOCK};
    command.lot_block.sku_id = pick_name(maker, 'K', LOT_SKUS);
    command.lot_block.lot = pick_name(maker, 'X', LOTS);
    if (pick(maker, 3) == 0) {
        command.lot_block.reason = slice_from_string("recall");
    } else {
        command.lot_block.release = pick(maker, 2);
    }
    request(maker, &command);
}

/* Sets a mistaken price, corrects it, and strikes it. */
static void apply_strike(struct log_maker *maker)
{
    const struct slice sku = pick_name(maker, 'K', LOT_SKUS);
    const struct inventory_money mistaken = {"EUR", 1 + (int64_t)pick(maker, 3), 0};
    const struct inventory_money prices[] = {mistaken, {"EUR", 100, 0}};
    struct inventory_command command;
    for (size_t i = 0; i < 2; i++) {
        command = (struct inventory_command){
            .kind = INVENTORY_SKU_UPSERT,
            .sku_upsert = {.sku = {.sku_id = sku, .price = prices[i]},
                           .update_mask = SKU_FIELD_PRICE}};
        request(maker, &command);
        maker->now_ms++;
    }
    command =
        (struct inventory_command){.kind = INVENTORY_PRICE_STRIKE,
                                   .price_strike = {.sku_id = sku, .price = mistaken}};
    request(maker, &command);
}

static void apply_code(struct log_maker *maker)
{
    const uint64_t code = pick(maker, 50);
    apply_unkeyed(maker, &(struct inventory_command){
                             .kind = INVENTORY_CODE_IMPORT,
                             .stored_code = {.id = {hash_mix(code), code},
                                             .promotion = 1 + code % 3,
                                             .expire_ms = maker->now_ms + 60000}});
}

/* Records an order of another system. Its line ships in part. */
static void apply_record(struct log_maker *maker)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, maker->requests);
    struct stated_line line = {.sku_id = pick_name(maker, 'S', SKUS), .priced = true};
    line.location_id = pick_name(maker, 'L', PLACES);
    line.units[0] = 1 + (int64_t)pick(maker, 3);
    line.units[1] = (int64_t)pick(maker, 2);
    line.paid = (int64_t)pick(maker, 5000);
    struct order_statement statement = {.source = slice_from_string("web"),
                                        .number = slice_from_string(number),
                                        .version = 1,
                                        .absent = true,
                                        .read_ms = maker->now_ms,
                                        .update_ms = maker->now_ms,
                                        .currency = "EUR",
                                        .minor_unit = CENT,
                                        .lines = &line,
                                        .line_count = 1};
    const struct inventory_hold_id key =
        order_key(statement.source, statement.number, SEED);
    apply_unkeyed(maker,
                  &(struct inventory_command){.kind = INVENTORY_ORDER_BIND,
                                              .order_bind = {key, key, maker->now_ms}});
    struct inventory_command command = {
        .kind = INVENTORY_ORDER_RECORD,
        .order = {.hold_id = key,
                  .prepare_ms = PREPARE_MS,
                  .statement = order_statement_pack(&statement, &maker->arena)}};
    request(maker, &command);
}

/* Makes two adjustments, and replays the journal's record of the first. */
static void apply_replay(struct log_maker *maker)
{
    struct inventory_command command = {
        .kind = INVENTORY_STOCK_ADJUST,
        .stock_adjust = {.sku_id = pick_name(maker, 'S', SKUS),
                         .bucket = STOCK_BUCKET_ON_HAND,
                         .delta = 1}};
    command.stock_adjust.location_id = pick_name(maker, 'L', PLACES);
    const uint64_t key = key_hash(command.stock_adjust.sku_id, SEED);
    struct shard *shard = shard_of(maker, key);
    struct journal_page page = {.feed = JOURNAL_STOCK, .next_index = shard->index + 1};
    request(maker, &command);
    request(maker, &command);
    if (stock_journal_read(shard->inventory, &maker->arena, &page) == STATUS_OK &&
        page.change_count > 0) {
        page.change_count = 1;
        command = (struct inventory_command){
            .kind = INVENTORY_STOCK_REPLAY,
            .stock_replay = {.key = key,
                             .page = journal_page_pack(&page, &maker->arena)}};
        request(maker, &command);
    }
}

void apply_level_4(struct log_maker *maker)
{
    static void (*const operations[])(struct log_maker *) = {
        apply_block, apply_strike, apply_code, apply_record, apply_replay};
    const uint64_t kind = pick(maker, 32);
    if (kind < sizeof operations / sizeof operations[0]) {
        operations[kind](maker);
    }
}

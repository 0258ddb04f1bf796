/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/inventory/shop_record.h"

#include "tests/unit/inventory/price_shop.h"

struct order_statement shop_statement(struct shop *shop, const char *number,
                                      uint64_t version, const char *lines)
{
    struct arena *arena = &shop->shards.arena;
    struct order_statement statement = {.source = S("web"),
                                        .number = S(number),
                                        .version = version,
                                        .update_ms = shop->shards.now_ms};
    char *text = arena_copy(arena, lines, strlen(lines) + 1), *rest;
    struct stated_line *line = statement.lines =
        arena_zalloc(arena, strlen(lines) * sizeof *line);
    for (char *word = strtok_r(text, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        if (word[1] == ':') {
            const struct inventory_hold_line *asked =
                shop_hold_command(shop, word).hold_create.lines;
            line = &statement.lines[statement.line_count];
            *line = (struct stated_line){.sku_id = asked->sku_id,
                                         .location_id = asked->location_id,
                                         .units = {asked->quantity},
                                         .asked = statement.line_count++};
        } else if (word[0] == '=') {
            line->priced = true;
            line->paid = strtol(word + 1, NULL, 10);
            memcpy(statement.currency, "EUR", sizeof statement.currency);
            statement.minor_unit = CENT;
        } else {
            line->units[strcspn("qscrld", (char[]){word[0], '\0'})] =
                strtol(word + 1, NULL, 10);
        }
    }
    return statement;
}

static const struct inventory_sku *sku_of(void *context, struct slice sku_id)
{
    struct shop *shop = context;
    const struct inventory *any = shop->shards.worlds[0].inventory;
    const struct sku_row *row =
        state_sku_find(world_of(shop, state_hash(any, sku_id))->inventory, sku_id);
    struct inventory_sku *sku = arena_zalloc(&shop->shards.arena, sizeof *sku);
    return row != NULL && view_sku(row, &shop->shards.arena, sku) == STATUS_OK ? sku
                                                                               : NULL;
}

enum status shop_record_as(struct shop *shop, struct order_statement statement,
                           struct inventory_hold_id adopted)
{
    struct arena *arena = &shop->shards.arena;
    const struct inventory_hold_id key = order_key(
        statement.source, statement.number, shop->shards.worlds[0].options.hash_seed);
    struct inventory_command command = {.kind = INVENTORY_ORDER_RECORD};
    struct order_binding binding;
    struct inventory_hold order;
    struct problem problem;
    TRY(order_statement_check(&statement, &problem));
    EXPECT_OK(order_key_find(world_of(shop, key.anchor)->inventory, key, &binding));
    const struct inventory_hold_id id = order_id_given(binding.hold_id) ? binding.hold_id
                                        : order_id_given(adopted)       ? adopted
                                                                        : key;
    command.order = (struct inventory_order){.hold_id = id, .prepare_ms = WORLD_TTL_MS};
    enum status found = order_read(world_of(shop, id.anchor)->inventory, id, arena,
                                   &order, &command.order.copy);
    TRY(order_statement_complete(&statement, found == STATUS_OK ? &order : NULL, sku_of,
                                 shop, arena, &problem));
    if (!order_id_given(binding.hold_id)) {
        EXPECT_OK(shop_ask(shop, (struct inventory_command){
                                     .kind = INVENTORY_ORDER_BIND,
                                     .order_bind = {key, id, shop->shards.now_ms}}));
    }
    command.order.statement = order_statement_pack(&statement, arena);
    return shop_ask(shop, command);
}

struct inventory_hold_id shop_record(struct shop *shop, const char *number,
                                     uint64_t version, const char *lines)
{
    EXPECT_OK(shop_record_as(shop, shop_statement(shop, number, version, lines),
                             (struct inventory_hold_id){0}));
    return shop->outcome.hold.hold_id;
}

void shop_price(struct shop *shop, char letter, int64_t list, int64_t cost)
{
    struct inventory_command command = world_sku_command(shop->skus[letter - 'A']);
    struct inventory_sku *sku = &command.sku_upsert.sku;
    command.sku_upsert.update_mask = SKU_FIELD_PRICE | SKU_FIELD_COST;
    sku->price = list > 0 ? money_of("EUR", (wide_money)list * CENT) : sku->price;
    sku->cost = cost > 0 ? money_of("EUR", (wide_money)cost * CENT) : sku->cost;
    EXPECT_OK(shop_ask(shop, command));
}

struct order_details shop_details(struct shop *shop, struct inventory_hold_id id)
{
    struct order_details details;
    struct inventory_hold order;
    EXPECT_OK(order_read(world_of(shop, id.anchor)->inventory, id, &shop->shards.arena,
                         &order, NULL));
    order_details_of(&order, &shop->shards.arena, &details);
    return details;
}

/* SPDX-License-Identifier: Apache-2.0 */
/* Clients keep a catalogue of things that are never in stock: SKUs with an alias or a GTIN
 * each, and products; written, deleted, written again, looked at. What was written is the
 * name. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/check/event.h"
#include "tests/sim/world.h"

static const char *const item_names[SIM_CATALOG_ITEMS] = {
    "K0", "K1", "K2", "K3", "P0", "P1", "A0", "A1", "A2", "A3", "A4", "04006381333931"};

enum {
    ITEM_PRODUCTS = 4, /* the first of them */
    ITEM_ALIASES = HISTORY_ALIASES_FROM,
    ITEM_GTIN = SIM_CATALOG_ITEMS - 1, /* found like an alias */
};

struct slice client_item_id(unsigned item)
{
    return slice_from_string(item_names[item]);
}

static bool item_is_product(unsigned item)
{
    return item >= ITEM_PRODUCTS && item < ITEM_ALIASES;
}

static unsigned item_shard(const struct sim_world *world, unsigned item)
{
    return shard_map_find(world->map, SHARD_MAP_SKU,
                          key_hash(client_item_id(item), SIM_HASH_SEED));
}

/* Reads may be about any of them; an alias is written with an SKU that stays on its shard. */
void client_choose_item(struct sim_client *client, struct sim_operation *operation)
{
    uint64_t pick = rng_below(&client->rng, 100);
    unsigned alias =
        (unsigned)sim_between(&client->rng, ITEM_ALIASES, SIM_CATALOG_ITEMS - 1);
    operation->kind = pick < 40   ? SIM_CATALOG_WRITE
                      : pick < 55 ? SIM_CATALOG_DELETE
                                  : SIM_CATALOG_READ;
    operation->item = (unsigned)rng_below(
        &client->rng,
        operation->kind == SIM_CATALOG_READ ? SIM_CATALOG_ITEMS : ITEM_ALIASES);
    if (operation->kind == SIM_CATALOG_WRITE && !item_is_product(operation->item) &&
        !lineage_splits(client->world) &&
        item_shard(client->world, alias) == item_shard(client->world, operation->item)) {
        operation->alias = alias;
    }
}

static void encode_item_write(const struct sim_operation *operation, struct arena *arena,
                              struct inventory_command *command)
{
    char text[SIM_NAME_BYTES * 2];
    snprintf(text, sizeof text, "%llu", (unsigned long long)operation->request);
    const struct slice name = slice_from_string(arena_string(arena, text));
    if (item_is_product(operation->item)) {
        command->kind = INVENTORY_PRODUCT_UPSERT;
        command->product_upsert.product.product_id = client_item_id(operation->item);
        command->product_upsert.product.name = name;
        return;
    }
    command->kind = INVENTORY_SKU_UPSERT;
    command->sku_upsert = (struct inventory_sku_upsert){
        .sku = {.sku_id = client_item_id(operation->item), .name = name},
        .update_mask = SKU_FIELD_NAME | SKU_FIELD_ALIASES | SKU_FIELD_GTINS,
        .attributes_max = 1,
        .claim = true};
    if (operation->alias != 0) {
        struct slice *alias = arena_alloc(arena, sizeof *alias);
        struct inventory_sku *sku = &command->sku_upsert.sku;
        bool gtin = operation->alias == ITEM_GTIN;
        *alias = client_item_id(operation->alias);
        *(gtin ? &sku->gtins : &sku->aliases) = alias;
        *(gtin ? &sku->gtin_count : &sku->alias_count) = 1;
    }
}

void client_encode_item(const struct sim_operation *operation, struct arena *arena,
                        struct inventory_command *command)
{
    if (operation->kind == SIM_CATALOG_WRITE) {
        encode_item_write(operation, arena, command);
    } else if (item_is_product(operation->item)) {
        command->kind = INVENTORY_PRODUCT_DELETE;
        command->product_delete.product_id = client_item_id(operation->item);
    } else {
        command->kind = INVENTORY_SKU_DELETE;
        command->sku_delete.sku_id = client_item_id(operation->item);
    }
}

void client_item_query(unsigned item, struct slice *id, struct inventory_query *query)
{
    *id = client_item_id(item);
    if (item >= ITEM_ALIASES) {
        query->kind = INVENTORY_QUERY_IDENTIFIER;
        query->identifier = *id;
    } else if (item_is_product(item)) {
        query->kind = INVENTORY_QUERY_PRODUCT;
        query->product_id = *id;
    } else {
        query->kind = INVENTORY_QUERY_SKU;
        query->sku_ids = id;
        query->sku_count = 1;
    }
}

/* A name is a number; an alias is as good as the place of its SKU, from 1. */
uint64_t client_item_value(const struct inventory_answer *answer)
{
    char text[SIM_NAME_BYTES * 2] = "";
    struct slice told = answer->sku_count == 1       ? answer->skus[0].name
                        : answer->product_count == 1 ? answer->products[0].name
                                                     : slice_of(NULL, 0);
    for (unsigned item = 0; answer->has_alias && item < ITEM_PRODUCTS; item++) {
        if (slice_equal(answer->alias.sku_id, client_item_id(item))) {
            return item + 1;
        }
    }
    if (told.size > 0 && told.size < sizeof text) {
        memcpy(text, told.data, told.size);
    }
    return strtoull(text, NULL, 10);
}

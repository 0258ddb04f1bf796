/* SPDX-License-Identifier: Apache-2.0 */
/* A client's operation as a request to one shard. */
#include <stdio.h>

#include "shard/base/assert.h"
#include "shard/replica/command.h"
#include "tests/sim/world.h"

enum {
    REQUEST_AGE_MOST_MS = 2000, /* how far behind a client's clock may be */
    REQUEST_AGE_NEAR_MS = 50,
    LIFE_MAX_MS = 24 * 3600 * 1000,
    OWNER_HOLDS_MAX = 10000,
    LINES_MAX = 200,
    PREPARE_MS = 2000,
    PREPARE_SHORT_MS = 100, /* over before another leader is elected */
    ATTRIBUTES_MAX = 64,
};

static void encode_hold(const struct sim_world *world,
                        const struct sim_operation *operation,
                        struct inventory_hold_line *lines,
                        struct inventory_command *command)
{
    for (unsigned i = 0; i < operation->line_count; i++) {
        const struct sim_hold_line *line = &operation->lines[i];
        lines[i] = (struct inventory_hold_line){
            .sku_id = world_sku_id(world, line->sku),
            .location_id = world_location_id(world, line->location),
            .quantity = line->quantity};
    }
    command->kind = INVENTORY_HOLD_CREATE;
    command->hold_create = (struct inventory_hold_create){
        .lines = lines,
        .line_count = operation->line_count,
        .mode = operation->mode,
        .channel = operation->channel ? slice_from_string("web") : slice_of(NULL, 0),
        .ttl_kind = HOLD_TTL_DURATION,
        .ttl_ms = operation->ttl_ms,
        .life_max_ms = LIFE_MAX_MS,
        .owner_holds_max = OWNER_HOLDS_MAX,
        .lines_max = LINES_MAX,
        .nonce = hash_mix(operation->request),
        .replaces = &operation->hold,
        .replace_count = operation->hold.anchor != 0 || operation->hold.unique != 0,
        .prepare_ms = operation->kind != SIM_MULTI_CREATE ? 0
                      : operation->request % 7 < 2        ? PREPARE_SHORT_MS
                                                          : PREPARE_MS,
        .best_effort_spans = true,
        .parallel_commit = operation->request % 8 != 0,
        .allow_backorder = operation->backorder,
        .allow_split = operation->split,
    };
}

static void encode_change(const struct sim_world *world,
                          const struct sim_operation *operation,
                          struct inventory_hold_line lines[SIM_LINES_MAX],
                          struct inventory_command *command)
{
    static const enum inventory_command_kind kinds[SIM_OPERATION_KINDS] = {
        [SIM_HOLD_EXTEND] = INVENTORY_HOLD_EXTEND,
        [SIM_HOLD_COMMIT] = INVENTORY_HOLD_COMMIT,
        [SIM_HOLD_RELEASE] = INVENTORY_HOLD_RELEASE,
        [SIM_HOLD_FULFIL] = INVENTORY_HOLD_FULFIL,
        [SIM_HOLD_CANCEL] = INVENTORY_HOLD_CANCEL,
        [SIM_MULTI_EXTEND] = INVENTORY_HOLD_EXTEND,
        [SIM_MULTI_COMMIT] = INVENTORY_HOLD_COMMIT,
        [SIM_MULTI_RELEASE] = INVENTORY_HOLD_RELEASE,
        [SIM_MULTI_FULFIL] = INVENTORY_HOLD_FULFIL,
        [SIM_MULTI_CANCEL] = INVENTORY_HOLD_CANCEL,
    };
    command->kind = kinds[operation->kind];
    command->hold_change.hold_id = operation->hold;
    command->hold_change.retake = operation->retake;
    command->hold_change.prepare_ms = operation->retake ? PREPARE_MS : 0;
    if (command->kind == INVENTORY_HOLD_EXTEND) {
        command->hold_change.ttl_kind = HOLD_TTL_DURATION;
        command->hold_change.ttl_ms = operation->ttl_ms;
        command->hold_change.life_max_ms = LIFE_MAX_MS;
    }
    if (operation->kind == SIM_MULTI_COMMIT && operation->quantity > 0) {
        for (unsigned i = 0; i < operation->line_count; i++) {
            int64_t held = operation->lines[i].quantity;
            lines[i] = (struct inventory_hold_line){
                .sku_id = world_sku_id(world, operation->lines[i].sku),
                .quantity = held < operation->quantity ? held : operation->quantity};
        }
        command->hold_change.lines = lines;
        command->hold_change.line_count = operation->line_count;
    }
}

static void encode_stock(const struct sim_world *world,
                         const struct sim_operation *operation,
                         struct inventory_command *command)
{
    if (operation->kind == SIM_ADJUST) {
        command->kind = INVENTORY_STOCK_ADJUST;
        command->stock_adjust = (struct inventory_stock_adjust){
            .sku_id = world_sku_id(world, operation->sku),
            .location_id = world_location_id(world, operation->location),
            .bucket = STOCK_BUCKET_ON_HAND,
            .delta = operation->quantity,
            .reason = operation->quantity > 0 ? STOCK_REASON_RECEIPT : STOCK_REASON_SALE};
        return;
    }
    if (operation->kind == SIM_MOVE) {
        command->kind = INVENTORY_STOCK_MOVE;
        command->stock_move = (struct inventory_stock_move){
            .sku_id = world_sku_id(world, operation->sku),
            .location_id = world_location_id(world, operation->location),
            .bucket = STOCK_BUCKET_ON_HAND,
            .to_location_id = world_location_id(world, operation->to_location),
            .to_bucket = STOCK_BUCKET_ON_HAND,
            .quantity = operation->quantity};
        return;
    }
    enum stock_bucket bucket =
        operation->backorder ? STOCK_BUCKET_BACKORDER_LIMIT : STOCK_BUCKET_ON_HAND;
    command->kind = INVENTORY_STOCK_SET;
    command->stock_set = (struct inventory_stock_set){
        .sku_id = world_sku_id(world, operation->sku),
        .location_id = world_location_id(world, operation->location),
        .mask = 1u << bucket,
        .has_expected_on_hand = operation->has_expected,
        .expected_on_hand = operation->expected,
        .reason = STOCK_REASON_COUNT};
    command->stock_set.buckets[bucket] = operation->quantity;
}

static void encode_catalog(const struct sim_world *world,
                           const struct sim_operation *operation,
                           struct inventory_command *command)
{
    if (operation->kind == SIM_SKU) {
        command->kind = INVENTORY_SKU_UPSERT;
        command->sku_upsert.sku.sku_id = world_sku_id(world, operation->sku);
        command->sku_upsert.sku.name = world_sku_id(world, operation->sku);
        command->sku_upsert.sku.tracking = world_untracked(world, operation->sku)
                                               ? SKU_TRACKING_UNTRACKED
                                               : SKU_TRACKING_UNSPECIFIED;
        command->sku_upsert.update_mask = SKU_FIELDS_ALL;
        command->sku_upsert.attributes_max = ATTRIBUTES_MAX;
        return;
    }
    command->kind =
        operation->quantity == 0 ? INVENTORY_LOCATION_UPSERT : INVENTORY_LOCATION_COPY;
    struct inventory_location *location = &command->location_upsert.location;
    location->location_id = world_location_id(world, operation->location);
    location->type = LOCATION_TYPE_STORE;
    if (operation->quantity != 0) {
        location->version = 1;
        location->etag = 1;
    }
}

static void encode_event(struct sim_client *client)
{
    const struct sim_world *world = client->world;
    const struct sim_operation *operation = &client->operation;
    char name[32];
    snprintf(name, sizeof name, "e%llu", (unsigned long long)operation->request);
    struct customer_event event = {
        .event_id = slice_from_string(name),
        .customer = world_customer(operation->customer),
        .kind =
            operation->request % 3 == 0 ? CUSTOMER_EVENT_PURCHASE : CUSTOMER_EVENT_VIEW,
        .sku_hash = world->sku_hashes[operation->sku],
        .sku_id = world_sku_id(world, operation->sku),
        .quantity = 1,
        .occurred_ms = operation->request_ms,
    };
    struct customer_command command = {.kind = CUSTOMER_RECORD,
                                       .record = {.events = &event, .event_count = 1}};
    client->request.shard_id =
        world_owner(client->map, SHARD_MAP_CUSTOMER, customer_hash(event.customer));
    enum status status =
        command_encode_customer(&command, &client->arena, &client->command);
    ASSERT(status == STATUS_OK);
}

static uint64_t shard_of_hash(const struct sim_client *client, uint64_t hash)
{
    return world_owner(client->map, SHARD_MAP_SKU, hash);
}

static void encode_write(struct sim_client *client)
{
    const struct sim_world *world = client->world;
    const struct sim_operation *operation = &client->operation;
    struct inventory_hold_line lines[SIM_LINES_MAX];
    struct inventory_allotment allotment = {.channel = slice_from_string("web")};
    struct inventory_command command = {0};
    if (trade_command(operation) != NULL) {
        command = *trade_command(operation);
    } else if (operation->kind == SIM_LOCATION || operation->kind == SIM_SKU) {
        encode_catalog(world, operation, &command);
    } else if (operation->kind == SIM_ADJUST || operation->kind == SIM_SET ||
               operation->kind == SIM_MOVE) {
        encode_stock(world, operation, &command);
    } else if (operation->kind == SIM_ALLOT) {
        allotment.units = operation->quantity;
        command.kind = INVENTORY_STOCK_ALLOT;
        command.stock_allot = (struct inventory_stock_allot){
            .sku_id = world_sku_id(world, operation->sku),
            .location_id = world_location_id(world, operation->location),
            .allotments = &allotment,
            .allotment_count = 1};
    } else if (operation->kind == SIM_HOLD_CREATE ||
               operation->kind == SIM_MULTI_CREATE) {
        encode_hold(world, operation, lines, &command);
    } else if (operation->kind >= SIM_COUNT_START && operation->kind <= SIM_COUNT_CLOSE) {
        client_encode_count(world, operation, &client->arena, &command);
    } else if (operation->kind == SIM_MULTI_ORDER || operation->kind == SIM_MULTI_MERGE) {
        client_encode_order(world, operation, &client->arena, &command);
    } else if (operation->kind == SIM_CATALOG_WRITE ||
               operation->kind == SIM_CATALOG_DELETE) {
        client_encode_item(operation, &client->arena, &command);
    } else {
        encode_change(world, operation, lines, &command);
    }
    people_extend(world, operation, &client->arena, &command);
    uint64_t anchor = inventory_command_anchor(&command, SIM_HASH_SEED);
    client->request.shard_id = shard_of_hash(client, anchor);
    if (command.kind == INVENTORY_LOCATION_COPY) {
        unsigned home = shard_map_find(world->map, SHARD_MAP_SKU, anchor);
        unsigned place = (home + (unsigned)operation->quantity) %
                         shard_map_count(world->map, SHARD_MAP_SKU);
        client->request.shard_id =
            shard_map_range(world->map, SHARD_MAP_SKU, place)->shard_id;
    } else if (command.kind != INVENTORY_PRICE_SAMPLE &&
               command.kind != INVENTORY_ORDER_BIND) {
        command.identity = (struct inventory_identity){
            .kind = INVENTORY_IDENTITY_REQUEST,
            .anchor = anchor,
            .request_id = world_request_id(operation->request),
            .fingerprint = inventory_command_fingerprint(&command),
            .request_ms = operation->request_ms,
            .attempt = client->flow.attempt};
    }
    if (sim_operation_spans(operation->kind) && client->flow.step == HOLD_STEP_SEAL) {
        command.kind = INVENTORY_REQUEST_SEAL;
    } else if (sim_operation_spans(operation->kind) &&
               client->flow.step == HOLD_STEP_WAIT) {
        client->request.kind = SIM_REQUEST_OUTCOME;
    }
    enum status status = command_encode_sku(&command, &client->arena, &client->command);
    ASSERT(status == STATUS_OK);
}

void client_encode(struct sim_client *client)
{
    struct sim_world *world = client->world;
    struct sim_operation *operation = &client->operation;
    if (operation->request_ms == 0) {
        uint64_t behind_ms = rng_below(&client->rng, REQUEST_AGE_MOST_MS);
        if (world->variant.request_age_ms > 0) {
            behind_ms %= REQUEST_AGE_NEAR_MS; /* else the floor refuses too many */
        }
        operation->request_ms = SIM_WALL_START_MS + (int64_t)(world->now_us / 1000) -
                                world->variant.request_age_ms - (int64_t)behind_ms;
    }
    client->request = (struct sim_request){
        .operation = operation->kind,
        .sku = operation->sku,
        .location = operation->location,
        .customer = operation->customer,
        .item = operation->item,
        .hold = operation->hold,
        .session = operation->session,
        .timeout_us = SIM_TRY_US,
        .whole = operation->trade != NULL,
        .routed = client->id % 2 != 0, /* half of them ask any node, as callers do */
        .staleness_us = operation->staleness_us,
    };
    client->request.any_replica = client->request.routed && operation->kind == SIM_LEVEL;
    if (operation->kind == SIM_RECOMMEND) {
        client->request.kind = SIM_REQUEST_RECOMMEND;
    } else if (!sim_operation_writes(operation->kind)) {
        client->request.kind = SIM_REQUEST_READ;
        client->request.shard_id = shard_of_hash(
            client, operation->kind == SIM_HOLD ? operation->hold.anchor
                                                : world->sku_hashes[operation->sku]);
        if (operation->kind == SIM_CATALOG_READ) {
            client->request.shard_id = shard_of_hash(
                client, key_hash(client_item_id(operation->item), SIM_HASH_SEED));
        }
        if (operation->kind == SIM_LEDGER) {
            client->request.shard_id =
                shard_map_range(world->map, SHARD_MAP_SKU, operation->location)->shard_id;
            client->command = buffer_slice(&client->token);
        }
        operation->token = client->seen[world_shard(world, client->request.shard_id)];
        client->request.token = operation->token;
    } else if (operation->kind == SIM_EVENT) {
        encode_event(client);
    } else {
        encode_write(client);
    }
}

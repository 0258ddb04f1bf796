/* SPDX-License-Identifier: Apache-2.0 */
/* Records what traders ask and are told. */
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/lot_snapshot.h"
#include "tests/sim/trade/trade_private.h"

enum {
    ORDERS_PERCENT = 58,
    OUTBOX_PERCENT = 25,
};

_Static_assert(TRADE_SKU_FIRST + TRADE_KIT < SIM_SKUS_MAX, "the run has their names");

struct trade *trade_new(struct sim_world *world)
{
    struct trade *trade = memory_zalloc(sizeof *trade);
    struct buffer kit = {0};
    trade->world = world;
    arena_init(&trade->arena, NULL, 0, 0);
    map_init(&trade->calls_by_request);
    map_init(&trade->orders_by_id);
    for (unsigned i = TRADE_SKU_FIRST; i <= TRADE_SKU_FIRST + TRADE_KIT; i++) {
        snprintf(world->sku_names[i], SIM_NAME_BYTES, "T%u", i);
        world->sku_hashes[i] = key_hash(world_sku_id(world, i), SIM_HASH_SEED);
    }
    for (unsigned i = TRADE_LOCATION_FIRST; i < TRADE_LOCATION_FIRST + TRADE_LOCATIONS;
         i++) {
        snprintf(world->location_names[i], SIM_NAME_BYTES, "L%u", i);
    }
    for (unsigned sku = 0; sku < TRADE_SKUS; sku++) {
        if (trade_per_kit(sku) > 0) {
            kit_append(&kit,
                       (struct kit_part){trade_sku_id(trade, sku), trade_per_kit(sku)});
        }
    }
    trade->kit = arena_slice(&trade->arena, buffer_slice(&kit));
    buffer_close(&kit);
    trade->outbox =
        world->options.seed >= TRADE_OUTBOX_SEED ? trade_outbox_new(trade) : NULL;
    return trade;
}

void trade_free(struct trade *trade)
{
    if (trade == NULL) {
        return;
    }
    for (unsigned i = 0; i < TRADE_SKUS * TRADE_LOCATIONS; i++) {
        struct trade_level *level =
            &trade->levels[i / TRADE_LOCATIONS][i % TRADE_LOCATIONS];
        free(level->moments);
        free(level->facts);
    }
    trade_outbox_close(trade->outbox);
    map_close(&trade->calls_by_request);
    map_close(&trade->orders_by_id);
    free(trade->serials);
    free(trade->calls);
    free(trade->orders);
    arena_close(&trade->arena);
    free(trade);
}

static bool call_equal(const struct map_node *node, const void *key)
{
    uint64_t request = CONTAINER_OF(node, const struct trade_call, node)->request;
    return world_request_id(request).high == ((const struct hash128 *)key)->high;
}

struct trade_call *trade_call_find(const struct trade *trade, struct hash128 request_id)
{
    struct map_node *node =
        map_find(&trade->calls_by_request, request_id.low, call_equal, &request_id);
    return node != NULL ? CONTAINER_OF(node, struct trade_call, node) : NULL;
}

static bool order_equal(const struct map_node *node, const void *key)
{
    return memcmp(&CONTAINER_OF(node, const struct trade_order, node)->id, key,
                  sizeof(struct inventory_hold_id)) == 0;
}

struct trade_order *trade_order_find(const struct trade *trade,
                                     struct inventory_hold_id id)
{
    struct map_node *node = map_find(&trade->orders_by_id, id.unique, order_equal, &id);
    return node != NULL ? CONTAINER_OF(node, struct trade_order, node) : NULL;
}

const struct inventory_answer *trade_read(struct trade *trade, uint64_t hash,
                                          struct inventory_query query,
                                          struct arena *arena)
{
    const struct replica_query asked = {.kind = REPLICA_QUERY_INVENTORY,
                                        .inventory = query};
    const struct replica_answer *answer =
        people_read(trade->world, REPLICA_SKU, hash, &asked, arena);
    return answer != NULL ? &answer->inventory : NULL;
}

bool trade_is_set_up(const struct trade *trade)
{
    return trade->set_up;
}

bool trade_rests(struct trade *trade)
{
    struct arena arena;
    bool rests = world_is_even(trade->world) && trade_outbox_rests(trade->outbox);
    arena_init(&arena, NULL, 0, 0);
    for (unsigned sku = 0; rests && sku < TRADE_SKUS; sku++) {
        const struct slice sku_id = trade_sku_id(trade, sku);
        const struct inventory_answer *answer = trade_read(
            trade, key_hash(sku_id, SIM_HASH_SEED),
            (struct inventory_query){
                .kind = INVENTORY_QUERY_LEVEL_BATCH, .sku_ids = &sku_id, .sku_count = 1},
            &arena);
        rests = answer != NULL && answer->level_count > 0;
        for (uint32_t i = 0; rests && i < answer->level_count; i++) {
            rests = answer->levels[i].buckets[STOCK_BUCKET_HELD] == 0;
        }
    }
    arena_close(&arena);
    return rests;
}

/* --- Asking ------------------------------------------------------------------------------ */

bool trade_choose(struct sim_client *client)
{
    struct sim_world *world = client->world;
    struct trade *trade = world->trade;
    bool sets_up = world->phase == SIM_PHASE_SETUP;
    if (world->phase >= SIM_PHASE_READING) {
        client->state = SIM_CLIENT_DONE;
        return false;
    }
    if (sets_up && (client->id != SIM_CLIENTS || trade->set_up)) {
        client_plan(client, SIM_THINK_US);
        return false;
    }
    struct trade_call *call = arena_zalloc(&trade->arena, sizeof *call);
    struct trade_choice choice = {trade, &client->rng, &client->operation, call,
                                  &call->command};
    call->request = world->next_operation + 1;
    client->operation = (struct sim_operation){.request = call->request, .trade = call};
    if (sets_up && !choose_trade_setup(&choice)) {
        trade->set_up = true;
        client_plan(client, SIM_THINK_US);
        return false;
    }
    if (!sets_up && trade->outbox != NULL && sim_percent(&client->rng, OUTBOX_PERCENT) &&
        trade_outbox_choose(&choice)) {
        return true;
    }
    if (!sets_up && (trade_rushes(trade) || sim_percent(&client->rng, ORDERS_PERCENT))) {
        choose_trade_order(&choice);
    } else if (!sets_up) {
        choose_trade_stock(&choice);
    }
    for (unsigned sku = 0; sku < TRADE_SKUS; sku++) {
        call->after_index[sku] = trade->seen[sku].log_index;
    }
    memory_reserve((void **)&trade->calls, &trade->call_capacity, trade->call_count + 1,
                   sizeof(struct trade_call *));
    trade->calls[trade->call_count++] = call;
    map_insert(&trade->calls_by_request, &call->node,
               world_request_id(call->request).low);
    return true;
}

const struct inventory_command *trade_command(const struct sim_operation *operation)
{
    return operation->trade != NULL && operation->kind != SIM_LOCATION
               ? &operation->trade->command
               : NULL;
}

bool trade_is_quoted(const struct sim_operation *operation)
{
    return operation->trade != NULL && operation->trade->quote != NULL;
}

/* --- Being told -------------------------------------------------------------------------- */

static void order_created(struct trade *trade, struct trade_call *call,
                          const struct inventory_hold *hold)
{
    struct trade_order *order = arena_zalloc(&trade->arena, sizeof *order);
    bool waits = false;
    order->id = hold->hold_id;
    order->created = &call->command.hold_create;
    order->quote = call->quote;
    order->inherits = order->created->replace_count > 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        if (line->backordered > 0 && line->location_id.size > 0) {
            order->accounts[trade_sku(line->sku_id)][trade_location(line->location_id)]
                .queued = waits = true;
        }
    }
    trade->world->counts.trade.preorders += waits && order->created->allow_preorder;
    memory_reserve((void **)&trade->orders, &trade->order_capacity,
                   trade->order_count + 1, sizeof(struct trade_order *));
    trade->orders[trade->order_count++] = call->order = order;
    map_insert(&trade->orders_by_id, &order->node, order->id.unique);
}

static void order_seen(const struct trade *trade, struct trade_order *order,
                       const struct inventory_hold *hold)
{
    order->state = hold->state;
    order->line_count = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        order->skus |= 1U << trade_sku(line->sku_id);
        int64_t cancelled = 0;
        for (uint32_t k = i; k < hold->line_count; k++) {
            cancelled += hold->lines[k].kit_role == KIT_ROLE_PART + i
                             ? hold->lines[k].cancelled
                             : 0;
        }
        order->kit_lacks_parts |=
            cancelled >
            line->cancelled * (trade_per_kit(1) + trade_per_kit(TRADE_SKU_LOTS));
    }
    for (uint32_t i = 0; i < hold->line_count && order->line_count < TRADE_LINES_MAX;
         i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        int64_t shipped = inventory_line_shipped(line);
        order->lines[order->line_count] = (struct trade_line){
            .sku = trade_sku(line->sku_id),
            .location_id =
                line->location_id.size > 0
                    ? trade_location_id(trade, trade_location(line->location_id))
                    : slice_of(NULL, 0),
            .open = line->granted - shipped - inventory_line_cancelled(line, hold->state),
            .returnable = shipped - line->returned,
            .part = line->kit_role >= KIT_ROLE_PART};
        order->line_count += line->granted > 0;
    }
}

static void order_decided(struct trade *trade, struct trade_call *call,
                          const struct inventory_outcome *outcome)
{
    const struct inventory_command *command = &call->command;
    if (command->kind == INVENTORY_HOLD_CREATE && call->done) {
        order_created(trade, call, &outcome->hold);
    }
    prices_decided(trade, call, outcome);
    if (outcome->has_hold && !outcome->replayed) { /* a replay mixes then and now */
        books_kits(trade, &outcome->hold);
    }
    if (call->order != NULL && outcome->has_hold) {
        order_seen(trade, call->order, &outcome->hold);
    } else if (call->order != NULL && outcome->status == STATUS_NOT_FOUND) {
        call->order->state = HOLD_STATE_RELEASED; /* it has left memory */
    }
}

/* A submission by lot keeps the earlier lots that it does not name. */
static void count_submitted(struct trade_count *count, struct inventory_count_line line)
{
    const bool merges = count->by_lot && line.lots.size > 0;
    int64_t units[TRADE_LOTS] = {line.counted};
    bool named[TRADE_LOTS] = {false};
    count->by_lot = line.lots.size > 0;
    for (struct lot_snapshot_entry entry; lot_snapshot_next(&line.lots, &entry);) {
        named[world_number(entry.lot)] = true;
        units[world_number(entry.lot)] += entry.buckets[STOCK_BUCKET_ON_HAND];
        units[0] -= entry.buckets[STOCK_BUCKET_ON_HAND];
    }
    named[0] |= units[0] > 0;
    count->counted = 0;
    for (unsigned i = 0; i < TRADE_LOTS; i++) {
        if (named[i] || !merges) {
            count->named[i] = named[i];
            count->lots[i] = units[i];
        }
        count->counted += count->lots[i];
    }
}

static void count_decided(struct trade *trade, struct trade_call *call,
                          const struct sim_result *result,
                          const struct inventory_outcome *outcome)
{
    struct trade_count *count = &trade->counts[call->location];
    enum inventory_command_kind kind = call->command.kind;
    count->busy = false;
    if (!call->done) {
        return;
    }
    count->last = kind != INVENTORY_COUNT_CLOSE ? kind : 0;
    if (kind == INVENTORY_COUNT_SUBMIT) {
        count_submitted(count, call->command.count_submit.lines[0]);
    }
    if (kind == INVENTORY_COUNT_START) {
        count->baseline_ms = outcome->count.start_ms;
        count->baseline_vague = count->by_lot = false;
    } else if (kind == INVENTORY_COUNT_SUBMIT && call->location != TRADE_GUARDED) {
        count->baseline_ms = result->stamp.log_time_ms;
        count->baseline_vague = result->replayed;
    }
    call->units = count->counted;
    call->value_ms = count->baseline_ms;
    call->value_vague = count->baseline_vague;
}

void trade_decided(struct trade *trade, const struct sim_operation *operation,
                   const struct sim_result *result, const struct node_call *answer)
{
    const struct inventory_outcome *outcome = answer->request.kind == SIM_REQUEST_OUTCOME
                                                  ? answer->answer.inventory.outcome
                                                  : &answer->outcome.inventory;
    struct trade_call *call = operation->trade;
    call->invoked_us = operation->invoked_us;
    call->completed_us = operation->completed_us;
    call->done = result->status == STATUS_OK;
    call->unsettled = result->unsettled;
    if (call->stated != NULL) {
        trade_outbox_decided(trade, call, outcome);
        return;
    }
    trade->setup_next += !trade->set_up && call->done;
    if (sim_operation_spans(operation->kind)) {
        order_decided(trade, call, outcome);
        return;
    }
    if (operation->kind == SIM_LOCATION || operation->kind == SIM_SKU) {
        return;
    }
    if (result->stamp.log_index > trade->seen[call->sku].log_index) {
        trade->seen[call->sku] = result->stamp;
    }
    call->has_level = call->done && outcome->has_level;
    memcpy(call->buckets, outcome->level.buckets, sizeof call->buckets);
    call->units = outcome->delivery_units;
    call->value_ms = result->stamp.log_time_ms;
    call->value_vague = true;
    if (operation->kind >= SIM_COUNT_START && operation->kind <= SIM_COUNT_CLOSE) {
        count_decided(trade, call, result, outcome);
    }
}

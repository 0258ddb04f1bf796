/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of single units of an order over several shards, and merges of two carts. */
#include "tests/sim/world.h"

enum {
    ORDER_LINES_MAX = 200,
    ORDER_PREPARE_MS = 2000,
    MERGE_PERCENT = 25,
};

/* The other holds stay with the stricter checks of whole holds. */
static bool order_may_change(struct inventory_hold_id id)
{
    return hash_mix(id.unique) % 2 == 0;
}

void client_choose_order(struct sim_client *client, const struct sim_known_hold *hold,
                         struct sim_operation *operation)
{
    const struct sim_world *world = client->world;
    unsigned known =
        world->hold_count < SIM_HOLDS_KNOWN ? world->hold_count : SIM_HOLDS_KNOWN;
    bool displaces =
        operation->kind == SIM_MULTI_EXTEND || operation->kind == SIM_MULTI_RELEASE ||
        operation->kind == SIM_MULTI_FULFIL || operation->kind == SIM_MULTI_CANCEL;
    if (!displaces || !order_may_change(operation->hold) || hold->line_count == 0 ||
        sim_percent(&client->rng, 20)) {
        return;
    }
    const struct sim_known_hold *donor = &world->holds[rng_below(&client->rng, known)];
    if (sim_percent(&client->rng, MERGE_PERCENT) && donor->spans && !donor->placed &&
        !hold->placed && order_may_change(donor->hold) &&
        donor->hold.unique != operation->hold.unique) {
        operation->kind = SIM_MULTI_MERGE;
        operation->donor = donor->hold;
        return;
    }
    operation->kind = SIM_MULTI_ORDER;
    operation->quantity = (int64_t)sim_between(
        &client->rng, ORDER_SHIP, hold->placed ? ORDER_RETURN_DAMAGED : ORDER_ADD);
}

void client_encode_order(const struct sim_world *world,
                         const struct sim_operation *operation, struct arena *arena,
                         struct inventory_command *command)
{
    bool merges = operation->kind == SIM_MULTI_MERGE;
    struct inventory_order_item *items =
        arena_alloc(arena, SIM_LINES_MAX * sizeof *items);
    for (unsigned i = 0; i < operation->line_count; i++) {
        items[i] = (struct inventory_order_item){
            .action = (enum order_action)operation->quantity,
            .sku_id = world_sku_id(world, operation->lines[i].sku),
            .location_id = world_location_id(world, operation->lines[i].location),
            .quantity = 1};
    }
    command->kind = merges ? INVENTORY_HOLD_MERGE : INVENTORY_ORDER_CHANGE;
    command->order =
        (struct inventory_order){.hold_id = operation->hold,
                                 .items = items,
                                 .item_count = merges ? 0 : operation->line_count,
                                 .donor = operation->donor,
                                 .lines_max = ORDER_LINES_MAX,
                                 .prepare_ms = ORDER_PREPARE_MS};
}

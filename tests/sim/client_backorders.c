/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds with backorders, lines that the shard places or splits, and an untracked SKU. They have
 * SKUs of their own, after the others: two with a backorder limit and little stock, then the
 * untracked one.
 */
#include "tests/sim/world.h"

enum {
    RECEIPT_PERCENT = 30,
    ADVANCE_PERCENT = 55, /* of the rest */
    ADVANCES_MAX = 3,
};

static void choose_receipt(struct sim_client *client, struct sim_operation *operation)
{
    operation->kind = SIM_ADJUST;
    operation->quantity = (int64_t)sim_between(&client->rng, 1, 6);
    operation->quantity *= sim_percent(&client->rng, 15) ? -1 : 1;
}

/* Sells one of these holds, or ships one that was sold. False: none is known. */
static bool choose_advance(struct sim_client *client, struct sim_operation *operation)
{
    unsigned first = (unsigned)rng_below(&client->rng, SIM_HOLDS_KNOWN);
    for (unsigned i = 0; i < SIM_HOLDS_KNOWN; i++) {
        struct sim_known_hold *hold =
            &client->world->holds[(first + i) % SIM_HOLDS_KNOWN];
        if (hold->placed && hold->advanced < ADVANCES_MAX) {
            operation->kind = hold->advanced++ == 0 ? SIM_MULTI_COMMIT : SIM_MULTI_FULFIL;
            client_name_hold(operation, hold);
            return true;
        }
    }
    return false;
}

void client_choose_backorder(struct sim_client *client, struct sim_operation *operation)
{
    const struct sim_world *world = client->world;
    struct rng *rng = &client->rng;
    unsigned first = (unsigned)rng_below(rng, SIM_ORDER_SKUS);
    if (sim_percent(rng, RECEIPT_PERCENT)) {
        operation->sku = world->sku_count + first % (SIM_ORDER_SKUS - 1);
        choose_receipt(client, operation);
        return;
    }
    if (sim_percent(rng, ADVANCE_PERCENT) && choose_advance(client, operation)) {
        return;
    }
    operation->kind = SIM_MULTI_CREATE;
    operation->mode = HOLD_MODE_ALL_OR_NOTHING;
    operation->backorder = sim_percent(rng, 70);
    operation->split = sim_percent(rng, 60);
    operation->ttl_ms = (int64_t)sim_between(rng, 500, 10000);
    operation->line_count = (unsigned)sim_between(rng, 1, 2);
    operation->sku = world->sku_count + first;
    /* Only one line may be split, so that the pieces fit into SIM_LINES_MAX. */
    unsigned anywhere = (unsigned)rng_below(rng, 2);
    for (unsigned i = 0; i < operation->line_count; i++) {
        struct sim_hold_line *line = &operation->lines[i];
        line->sku = world->sku_count + (first + i) % SIM_ORDER_SKUS;
        line->location = i == anywhere || world_untracked(world, line->sku)
                             ? SIM_NOWHERE
                             : (unsigned)rng_below(rng, world->location_count);
        line->quantity = (int64_t)sim_between(rng, 1, i == anywhere ? 12 : 4);
    }
}

/* Later calls name the lines as the shards have placed them. */
void client_remember_placed(struct sim_known_hold *hold, const struct sim_result *result)
{
    hold->placed = true;
    hold->advanced = 0;
    hold->line_count = 0;
    for (unsigned i = 0; i < result->line_count; i++) {
        if (result->lines[i].location != SIM_NOWHERE) {
            hold->lines[hold->line_count++] = result->lines[i];
        }
    }
}

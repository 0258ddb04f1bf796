/* SPDX-License-Identifier: Apache-2.0 */
/* What a client does next. */
#include <string.h>

#include "tests/sim/world.h"

enum {
    FIRST_UNITS_MOST = 40,
    ALLOTTED_MOST = 8,
    COUNTS_ONE_IN = 47,
    BACKORDERS_PERCENT = 25,
    BACKORDER_LIMIT = 12,
    ITEMS_ONE_IN = 31,
};

static uint64_t draw(struct sim_client *client, uint64_t bound)
{
    return rng_below(&client->rng, bound);
}

/* --- Setting up, reading at the end ---------------------------------------------------- */

static unsigned sku_shards(const struct sim_world *world)
{
    return shard_map_count(world->map, SHARD_MAP_SKU);
}

/* Locations at their home and at every other SKU shard, SKUs, first stock. */
static bool choose_setup(struct sim_client *client)
{
    struct sim_world *world = client->world;
    unsigned at = world->setup_next;
    unsigned locations = world->location_count * sku_shards(world);
    struct sim_operation *operation = &client->operation;
    if (client->id != 0) {
        client->state = SIM_CLIENT_IDLE;
        client_plan(client, SIM_THINK_US);
        return false;
    }
    world->setup_next++;
    *operation = (struct sim_operation){.request = world->next_operation + 1};
    if (at < locations) {
        operation->kind = SIM_LOCATION;
        operation->location = at % world->location_count;
        operation->quantity = at / world->location_count; /* 0: at home */
        return true;
    }
    at -= locations;
    if (at < world_all_skus(world)) {
        operation->kind = SIM_SKU;
        operation->sku = at;
        return true;
    }
    at -= world_all_skus(world);
    if (at < world->sku_count * world->location_count) {
        operation->kind = SIM_SET;
        operation->sku = at % world->sku_count;
        operation->location = at / world->sku_count;
        operation->quantity = (int64_t)draw(client, FIRST_UNITS_MOST);
        return true;
    }
    at -= world->sku_count * world->location_count;
    if (world->variant.orders && at < (SIM_ORDER_SKUS - 1) * world->location_count) {
        operation->kind = SIM_SET;
        operation->sku = world->sku_count + at / world->location_count;
        operation->location = at % world->location_count;
        operation->backorder = true;
        operation->quantity = BACKORDER_LIMIT;
        return true;
    }
    if (!world_begin_faults(world)) {
        world->setup_next--;
    }
    client->state = SIM_CLIENT_IDLE;
    client_plan(client, SIM_THINK_US);
    return false;
}

static bool may_read(struct sim_world *world)
{
    return world_is_settled(world) && lineage_rests(world) &&
           (world->trade == NULL || trade_rests(world->trade));
}

static bool choose_reading(struct sim_client *client)
{
    struct sim_world *world = client->world;
    unsigned tracked = world_all_skus(world) - world->variant.orders;
    unsigned levels = tracked * world->location_count;
    client->operation = (struct sim_operation){0};
    if (client->id == 0 &&
        (!world_others_done(world) || (client->read_next == 0 && !may_read(world)))) {
        client_plan(client, SIM_AGAIN_US);
        return false;
    }
    if (client->id == 0 && client->more) { /* the page after the last one */
        client->operation.kind = SIM_LEDGER;
        client->operation.location = client->read_next - levels - 1;
        return true;
    }
    unsigned at = client->read_next++;
    if (client->id == 0 && at < levels) {
        client->operation.kind = SIM_LEVEL;
        client->operation.sku = at % tracked;
        client->operation.location = at / tracked;
        return true;
    }
    if (client->id == 0 && at - levels < sku_shards(world)) {
        client->operation.kind = SIM_LEDGER;
        client->operation.location = at - levels;
        return true;
    }
    client->state = SIM_CLIENT_DONE;
    return false;
}

/* --- At work --------------------------------------------------------------------------- */

/* Some take the place of a hold that may still be open: the cart has changed. */
static void choose_replaced(const struct sim_world *world,
                            struct sim_operation *operation)
{
    unsigned known =
        world->hold_count < SIM_HOLDS_KNOWN ? world->hold_count : SIM_HOLDS_KNOWN;
    const struct sim_known_hold *newest =
        known > 0 ? &world->holds[(world->hold_count - 1) % SIM_HOLDS_KNOWN] : NULL;
    for (unsigned i = 0; i < known && !newest->spans; i++) {
        newest = &world->holds[i];
    }
    if (operation->request % 3 != 0 && newest != NULL && newest->spans &&
        !newest->placed) {
        operation->hold = newest->hold;
    }
}

/* Some lie on one shard after all, and are decided at once. */
static void choose_near(const struct sim_world *world, struct sim_operation *operation)
{
    unsigned home = world->sku_shards[operation->lines[0].sku], count = 0;
    for (unsigned i = 0; i < operation->line_count; i++) {
        if (world->sku_shards[operation->lines[i].sku] == home) {
            operation->lines[count++] = operation->lines[i];
        }
    }
    operation->line_count = count;
}

/* Two or three SKUs, on more than one shard. */
static void choose_multi(struct sim_client *client, struct sim_operation *operation)
{
    struct sim_world *world = client->world;
    unsigned first = (unsigned)draw(client, world->span_count);
    unsigned lines = sim_percent(&client->rng, 40) ? 3 : 2;
    operation->kind = SIM_MULTI_CREATE;
    operation->mode =
        operation->request % 4 == 0 ? HOLD_MODE_BEST_EFFORT : HOLD_MODE_ALL_OR_NOTHING;
    operation->ttl_ms = (int64_t)sim_between(&client->rng, 500, 8000);
    if (sim_percent(&client->rng, 30)) {
        operation->ttl_ms = (int64_t)sim_between(&client->rng, 8000, 60000);
    }
    operation->line_count = 0;
    for (unsigned i = 0; i < world->span_count && operation->line_count < lines; i++) {
        unsigned sku = world->span_skus[(first + i) % world->span_count];
        bool last = operation->line_count + 1 == lines || i + 2 >= world->span_count;
        bool elsewhere = false;
        for (unsigned k = 0; k < operation->line_count; k++) {
            elsewhere = elsewhere || world->sku_shards[operation->lines[k].sku] !=
                                         world->sku_shards[sku];
        }
        if (last && operation->line_count > 0 && !elsewhere) {
            bool spans = operation->line_count > 1 &&
                         world->sku_shards[operation->lines[0].sku] !=
                             world->sku_shards[operation->lines[1].sku];
            if (!spans) {
                continue; /* the last line has to lie on another shard */
            }
        }
        operation->lines[operation->line_count++] = (struct sim_hold_line){
            .sku = sku,
            .location = (unsigned)draw(client, world->location_count),
            .quantity = (int64_t)sim_between(&client->rng, 1, 4)};
    }
    if (operation->request % 5 == 0) {
        choose_near(world, operation);
    }
    operation->sku = operation->lines[0].sku;
    choose_replaced(world, operation);
}

/* The operation for a hold over several shards. */
static enum sim_operation_kind multi_kind(enum sim_operation_kind kind)
{
    static const enum sim_operation_kind kinds[SIM_OPERATION_KINDS] = {
        [SIM_HOLD_EXTEND] = SIM_MULTI_EXTEND,   [SIM_HOLD_COMMIT] = SIM_MULTI_COMMIT,
        [SIM_HOLD_RELEASE] = SIM_MULTI_RELEASE, [SIM_HOLD_FULFIL] = SIM_MULTI_FULFIL,
        [SIM_HOLD_CANCEL] = SIM_MULTI_CANCEL,   [SIM_HOLD] = SIM_HOLD,
    };
    return kinds[kind];
}

static void choose_hold(struct sim_client *client, struct sim_operation *operation)
{
    struct sim_world *world = client->world;
    if (world->span_count > 0 && sim_percent(&client->rng, 50)) {
        choose_multi(client, operation);
        return;
    }
    operation->kind = SIM_HOLD_CREATE;
    operation->mode =
        sim_percent(&client->rng, 80) ? HOLD_MODE_ALL_OR_NOTHING : HOLD_MODE_BEST_EFFORT;
    /* Most lives are short, so that many end by themselves. */
    operation->ttl_ms = (int64_t)sim_between(&client->rng, 50, 4000);
    operation->channel = sim_percent(&client->rng, 40);
    if (sim_percent(&client->rng, 20)) {
        operation->ttl_ms = (int64_t)sim_between(&client->rng, 5000, 60000);
    }
    operation->line_count = 1;
    operation->lines[0] =
        (struct sim_hold_line){.sku = operation->sku,
                               .location = operation->location,
                               .quantity = (int64_t)sim_between(&client->rng, 1, 6)};
    unsigned other = (unsigned)draw(client, world->sku_count);
    if (sim_percent(&client->rng, 30) && other != operation->sku &&
        world->sku_shards[other] == world->sku_shards[operation->sku]) {
        operation->line_count = 2;
        operation->lines[1] = (struct sim_hold_line){
            .sku = other,
            .location = (unsigned)draw(client, world->location_count),
            .quantity = (int64_t)sim_between(&client->rng, 1, 3)};
    }
}

void client_name_hold(struct sim_operation *operation, const struct sim_known_hold *hold)
{
    operation->hold = hold->hold;
    operation->sku = hold->lines[0].sku;
    operation->line_count = hold->line_count;
    memcpy(operation->lines, hold->lines, sizeof operation->lines);
}

static void choose_known(struct sim_client *client, struct sim_operation *operation,
                         enum sim_operation_kind kind)
{
    struct sim_world *world = client->world;
    if (world->hold_count == 0) {
        choose_hold(client, operation);
        return;
    }
    unsigned known =
        world->hold_count < SIM_HOLDS_KNOWN ? world->hold_count : SIM_HOLDS_KNOWN;
    const struct sim_known_hold *hold = &world->holds[draw(client, known)];
    operation->kind = hold->spans ? multi_kind(kind) : kind;
    client_name_hold(operation, hold);
    operation->ttl_ms = (int64_t)sim_between(&client->rng, 100, 8000);
    if (operation->kind == SIM_MULTI_COMMIT && !hold->placed &&
        sim_percent(&client->rng, 30)) {
        operation->quantity = (int64_t)sim_between(&client->rng, 1, 3);
    }
    operation->retake = operation->kind == SIM_MULTI_COMMIT && operation->request % 2;
    client_choose_order(client, hold, operation);
}

static void choose_again(struct sim_client *client, struct sim_operation *operation)
{
    if (!client->has_written) {
        operation->kind = SIM_LEVEL;
        operation->request = 0;
        return;
    }
    *operation = client->written;
    operation->repeated = true;
    if ((operation->kind == SIM_ADJUST || operation->kind == SIM_SET) &&
        sim_percent(&client->rng, 40)) {
        operation->repeated = false;
        operation->reused = true;
        operation->quantity = operation->quantity == 7 ? 9 : 7;
    }
}

/* Some of the units that would leave go to another location instead. */
static void choose_move(const struct sim_world *world, struct sim_operation *operation)
{
    if (operation->quantity < 0 && operation->request % 3 == 0 &&
        world->location_count > 1) {
        operation->kind = SIM_MOVE;
        operation->quantity = -operation->quantity;
        operation->to_location = (operation->location + 1) % world->location_count;
    }
}

/* After a split, each client repeats an adjustment from long before it. The child must replay the
 * outcome, or refuse the request as too old. */
static bool choose_old(struct sim_client *client)
{
    const struct sim_operation *written = &client->written;
    bool repeats =
        client->splits < client->world->lineage.splits && client->old.request != 0;
    client->splits = client->world->lineage.splits;
    if (repeats) {
        client->operation = client->old;
        client->operation.repeated = true;
    } else if (client->old.request == 0 && client->has_written &&
               written->kind == SIM_ADJUST) {
        client->old = *written;
    }
    return repeats;
}

static bool choose_work(struct sim_client *client)
{
    struct sim_world *world = client->world;
    struct sim_operation *operation = &client->operation;
    *operation = (struct sim_operation){
        .request = world->next_operation + 1,
        .sku = (unsigned)draw(client, world->sku_count),
        .location = (unsigned)draw(client, world->location_count),
        .customer = (unsigned)draw(client, world->customer_count),
    };
    uint64_t pick = draw(client, 100);
    if (client->reads_back) {
        client->reads_back = false;
        operation->kind = SIM_HOLD;
        client_name_hold(operation,
                         &world->holds[(world->hold_count - 1) % SIM_HOLDS_KNOWN]);
    } else if (operation->request % COUNTS_ONE_IN == 0) {
        client_choose_count(client, operation);
    } else if (operation->request % ITEMS_ONE_IN == 0) {
        client_choose_item(client, operation);
    } else if (world->variant.orders && sim_percent(&client->rng, BACKORDERS_PERCENT)) {
        client_choose_backorder(client, operation);
    } else if (pick < 18) {
        operation->kind = SIM_ADJUST;
        operation->quantity = (int64_t)sim_between(&client->rng, 1, 8);
        operation->quantity *= sim_percent(&client->rng, 40) ? -1 : 1;
        choose_move(world, operation);
    } else if (pick < 22) {
        operation->kind = SIM_SET;
        operation->quantity = (int64_t)draw(client, FIRST_UNITS_MOST);
        operation->has_expected = sim_percent(&client->rng, 50);
        operation->expected = (int64_t)draw(client, FIRST_UNITS_MOST);
        if (operation->request % 4 == 0) {
            operation->kind = SIM_ALLOT;
            operation->has_expected = false;
            operation->quantity %= ALLOTTED_MOST;
        }
    } else if (pick < 42) {
        choose_hold(client, operation);
    } else if (pick < 52) {
        choose_known(client, operation, SIM_HOLD_COMMIT);
    } else if (pick < 58) {
        choose_known(client, operation, SIM_HOLD_RELEASE);
    } else if (pick < 64) {
        choose_known(client, operation, SIM_HOLD_FULFIL);
    } else if (pick < 67) {
        choose_known(client, operation, SIM_HOLD_CANCEL);
    } else if (pick < 71) {
        choose_known(client, operation, SIM_HOLD_EXTEND);
    } else if (pick < 77) {
        choose_again(client, operation);
    } else if (pick < 80) {
        operation->kind = SIM_EVENT;
    } else if (pick < 82) {
        operation->kind = SIM_RECOMMEND;
    } else if (pick < 89) {
        choose_known(client, operation, SIM_HOLD);
    } else {
        operation->kind = SIM_LEVEL;
        operation->session = sim_percent(&client->rng, 40);
        if (operation->session && client->id % 2 != 0) {
            operation->staleness_us = UINT64_C(10000) << draw(client, 10);
        }
    }
    if (!sim_operation_writes(operation->kind)) {
        operation->request = 0;
    }
    return true;
}

bool client_choose(struct sim_client *client)
{
    if (client->id >= SIM_CLIENTS) {
        return trade_choose(client);
    }
    switch (client->world->phase) {
    case SIM_PHASE_SETUP:
        return choose_setup(client);
    case SIM_PHASE_FAULTS:
    case SIM_PHASE_HEALING:
        return choose_old(client) || choose_work(client);
    case SIM_PHASE_READING:
        return choose_reading(client);
    case SIM_PHASE_OVER:
        break;
    }
    client->state = SIM_CLIENT_DONE;
    return false;
}

/* What was not there is no part of it. */
static void remember_granted(struct sim_known_hold *hold, const struct sim_result *result)
{
    unsigned count = 0;
    for (unsigned i = 0; i < hold->line_count; i++) {
        if (result->lines[i].quantity > 0) {
            hold->lines[count] = hold->lines[i];
            hold->lines[count++].quantity = result->lines[i].quantity;
        }
    }
    hold->line_count = count;
}

void client_remember_hold(struct sim_client *client,
                          const struct sim_operation *operation,
                          const struct sim_result *result)
{
    struct sim_world *world = client->world;
    struct sim_known_hold *hold = &world->holds[world->hold_count++ % SIM_HOLDS_KNOWN];
    hold->hold = result->hold;
    hold->spans = sim_operation_spans(operation->kind);
    hold->line_count = operation->line_count;
    memcpy(hold->lines, operation->lines, sizeof hold->lines);
    hold->placed = false;
    client->reads_back = hold->spans && world->aim.holds > 0;
    if (operation->sku >= world->sku_count) {
        client_remember_placed(hold, result);
    } else if (hold->spans) {
        remember_granted(hold, result);
    }
}

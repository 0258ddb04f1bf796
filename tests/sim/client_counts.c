/* SPDX-License-Identifier: Apache-2.0 */
/* Clients take stock: one begins a count, whoever comes by counts, another one closes it.
 * Meanwhile all sell and receive as ever. */
#include <stdio.h>

#include "tests/sim/world.h"

enum {
    COUNTED_MOST = 40,
};

static struct sim_count *count_place(struct sim_world *world,
                                     const struct sim_operation *operation)
{
    return &world->counts_open[world->sku_shards[operation->sku]][operation->location];
}

void client_choose_count(struct sim_client *client, struct sim_operation *operation)
{
    struct sim_count *open = count_place(client->world, operation);
    uint64_t pick = rng_below(&client->rng, 100);
    if (open->number == 0) {
        operation->kind = SIM_COUNT_START;
        operation->at_submit = pick < 30;
        *open = (struct sim_count){.number = operation->request, .sku = operation->sku};
    } else if (pick < 60) {
        operation->kind = SIM_COUNT_SUBMIT;
        operation->quantity = (int64_t)rng_below(&client->rng, COUNTED_MOST);
    } else {
        operation->kind = SIM_COUNT_CLOSE;
        /* What one has posted must be told: nobody else can say how much it was. */
        operation->discard = pick > 90 || client->world->variant.request_age_ms > 0;
    }
    operation->count = open->number;
    operation->sku = open->sku;
}

void client_encode_count(const struct sim_world *world,
                         const struct sim_operation *operation, struct arena *arena,
                         struct inventory_command *command)
{
    char name[SIM_NAME_BYTES * 2];
    snprintf(name, sizeof name, "count%llu", (unsigned long long)operation->count);
    struct slice count_id = slice_from_string(arena_string(arena, name));
    if (operation->kind == SIM_COUNT_START) {
        command->kind = INVENTORY_COUNT_START;
        command->count_start = (struct inventory_count_start){
            count_id, world_location_id(world, operation->location),
            operation->at_submit};
    } else if (operation->kind == SIM_COUNT_SUBMIT) {
        struct inventory_count_line *line = arena_alloc(arena, sizeof *line);
        *line =
            (struct inventory_count_line){.sku_id = world_sku_id(world, operation->sku),
                                          .counted = operation->quantity};
        command->kind = INVENTORY_COUNT_SUBMIT;
        command->count_submit = (struct inventory_count_submit){
            .count_id = count_id, .lines = line, .line_count = 1};
    } else {
        command->kind = INVENTORY_COUNT_CLOSE;
        command->count_close = (struct inventory_count_close){
            .count_id = count_id, .discard = operation->discard};
    }
    command->identity.anchor = world->sku_hashes[operation->sku];
}

void client_count_decided(struct sim_world *world, const struct sim_operation *operation,
                          const struct sim_result *result)
{
    struct sim_count *open = count_place(world, operation);
    bool over = operation->kind == SIM_COUNT_START ? result->status != STATUS_OK
                                                   : operation->kind == SIM_COUNT_CLOSE;
    if (over && open->number == operation->count) {
        open->number = 0;
    }
}

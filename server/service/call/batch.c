/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/batch.h"

#include <stdio.h>

#include "server/service/call/service_private.h"
#include "shard/base/assert.h"
#include "shard/inventory/outcome.h"
#include "shard/replica/command.h"

enum status batch_begin(struct batch **out_batch, struct edge_many *many, size_t count,
                        struct problem *problem)
{
    size_t most = (size_t)many->edge.service->settings->batch_max_items;
    struct arena *arena = many->edge.arena;
    struct batch *batch = arena_zalloc(arena, sizeof *batch);
    TRY(check_count("requests", count, 1, most, problem));
    if (batch != NULL) {
        batch->many = many;
        batch->count = (uint32_t)count;
        batch->commands = arena_alloc(arena, count * sizeof *batch->commands);
        batch->shards = arena_alloc(arena, count * sizeof *batch->shards);
        batch->places = arena_alloc(arena, count * sizeof *batch->places);
        batch->items = arena_zalloc(arena, count * sizeof *batch->items);
    }
    if (batch == NULL || batch->commands == NULL || batch->shards == NULL ||
        batch->places == NULL || batch->items == NULL) {
        return problem_set(problem, STATUS_TOO_LARGE, "requests", "%s",
                           status_text(STATUS_TOO_LARGE));
    }
    many->user = batch;
    *out_batch = batch;
    return STATUS_OK;
}

void batch_take(struct batch *batch, uint32_t place, struct slice command, unsigned shard)
{
    batch->commands[batch->proposed] = command;
    batch->shards[batch->proposed] = shard;
    batch->places[batch->proposed] = place;
    batch->proposed++;
}

void batch_refuse(struct batch *batch, uint32_t place, const struct problem *problem)
{
    struct batch_item *item = &batch->items[place];
    item->problem = arena_copy(batch->many->edge.arena, problem, sizeof *problem);
    item->status = problem->status;
}

static bool batch_renumber(struct arena *arena, struct fan_group *group,
                           const uint32_t *numbers)
{
    uint32_t *items = arena_alloc(arena, group->count * sizeof *items);
    for (unsigned i = 0; items != NULL && i < group->count; i++) {
        items[i] = numbers[group->items[i]];
    }
    group->items = items;
    return items != NULL;
}

/* One part per shard, with its commands in the order of the request. `chosen` are the `count`
 * commands to send, or NULL for all. */
static bool batch_make_parts(const struct batch *batch, struct edge_many *many,
                             const uint32_t *chosen, uint32_t count)
{
    struct arena *arena = many->edge.arena;
    struct fan_groups groups;
    if (fan_groups_make(arena, batch->shards, count,
                        shard_map_count(many->edge.service->map, SHARD_MAP_SKU),
                        &groups) != STATUS_OK ||
        !edge_many_parts(many, &groups, SHARD_MAP_SKU)) {
        return false;
    }
    for (unsigned p = 0; p < many->part_count; p++) {
        struct edge_part *part = &many->parts[p];
        part->commands = arena_alloc(arena, part->group.count * sizeof *part->commands);
        part->outcomes = arena_alloc(arena, part->group.count * sizeof *part->outcomes);
        if (part->commands == NULL || part->outcomes == NULL ||
            (chosen != NULL && !batch_renumber(arena, &part->group, chosen))) {
            return false;
        }
        for (unsigned i = 0; i < part->group.count; i++) {
            part->commands[i] = batch->commands[part->group.items[i]];
        }
    }
    return true;
}

/* --- After a split ---------------------------------------------------------------------- */

static void batch_returned(struct edge_many *many);

/* The new parts take the place of those that were refused, and bring their arenas along. */
static void batch_resent(struct edge_many *again)
{
    struct batch *batch = again->user;
    struct edge_many *many = batch->many;
    unsigned count = 0;
    for (unsigned p = 0; p < many->part_count; p++) {
        if (many->parts[p].call.status == STATUS_EPOCH_CHANGED) {
            arena_close(&many->parts[p].own_arena);
        } else {
            batch->merged[count++] = many->parts[p];
        }
    }
    for (unsigned p = 0; p < again->part_count; p++) {
        batch->merged[count++] = again->parts[p];
    }
    many->parts = batch->merged;
    many->part_count = count;
    again->part_count = 0;
    edge_many_done(again);
    batch_returned(many);
}

/* Lists the commands of retired shards, and puts their new owners into batch->shards. */
static uint32_t batch_find_moved(struct batch *batch, const struct shard_map *map,
                                 uint32_t *moved)
{
    struct arena scratch;
    uint32_t count = 0;
    arena_init(&scratch, NULL, 0, 0);
    for (unsigned p = 0; p < batch->many->part_count; p++) {
        const struct edge_part *part = &batch->many->parts[p];
        for (unsigned i = 0;
             part->call.status == STATUS_EPOCH_CHANGED && i < part->group.count; i++) {
            struct inventory_command command;
            enum status status =
                command_decode_sku(part->commands[i], &scratch, &command);
            ASSERT(status == STATUS_OK); /* encoded here, and the arena has no limit */
            batch->shards[count] = shard_map_find(
                map, SHARD_MAP_SKU, inventory_command_anchor(&command, map->hash_seed));
            moved[count++] = part->group.items[i];
            arena_reset(&scratch);
        }
    }
    arena_close(&scratch);
    return count;
}

/* Only what a retired shard refused is sent again, so no other item looks like a replay. */
static bool batch_resend(struct batch *batch)
{
    struct edge_many *many = batch->many;
    struct arena *arena = many->edge.arena;
    struct service *newest = service_newest(batch->routed_by);
    if (newest == batch->routed_by) {
        return false;
    }
    uint32_t *moved = arena_alloc(arena, (batch->proposed + 1) * sizeof *moved);
    struct edge_many *again = arena_zalloc(arena, sizeof *again);
    uint32_t count = moved != NULL ? batch_find_moved(batch, newest->map, moved) : 0;
    if (again == NULL || count == 0) {
        return false;
    }
    again->edge = many->edge;
    again->edge.service = batch->routed_by = newest;
    again->user = batch;
    if (!batch_make_parts(batch, again, moved, count)) {
        return false;
    }
    batch->merged = arena_alloc(arena, (many->part_count + again->part_count) *
                                           sizeof *batch->merged);
    if (batch->merged != NULL) {
        edge_many_submit(again, batch_resent);
        return true;
    }
    return false;
}

/* --- Sending ----------------------------------------------------------------------------- */

static void batch_returned(struct edge_many *many)
{
    struct batch *batch = many->user;
    if (!batch_resend(batch)) {
        many->user = batch->many_user;
        batch->finish(many);
    }
}

void batch_submit(struct batch *batch, void (*finish)(struct edge_many *many))
{
    struct edge_many *many = batch->many;
    if (!batch_make_parts(batch, many, NULL, batch->proposed)) {
        edge_fail_memory(&many->edge);
        return;
    }
    batch->finish = finish;
    batch->routed_by = many->edge.service;
    batch->many_user = many->user;
    many->user = batch;
    edge_many_submit(many, batch_returned);
}

void batch_collect(struct batch *batch)
{
    for (unsigned p = 0; p < batch->many->part_count; p++) {
        const struct edge_part *part = &batch->many->parts[p];
        size_t decided =
            part->call.status == STATUS_OK ? part->group.count : part->call.decided_count;
        for (unsigned i = 0; i < part->group.count; i++) {
            struct batch_item *item = &batch->items[batch->places[part->group.items[i]]];
            if (i < decided) {
                item->outcome = &part->outcomes[i];
                item->status = item->outcome->status;
            } else {
                item->status = part->call.status;
            }
        }
    }
}

enum status batch_item_problem(const struct batch_item *item,
                               const struct refusal_names *names, struct problem *out)
{
    if (item->problem != NULL) {
        *out = *item->problem;
    } else if (item->status == STATUS_OK) {
        out->status = STATUS_OK;
        out->field[0] = out->message[0] = '\0';
    } else if (item->outcome != NULL && item->outcome->kind == REPLICA_SKU) {
        refusal_of_outcome(&item->outcome->inventory, names, out);
    } else {
        problem_set(out, item->status, "", "%s", status_text(item->status));
    }
    return out->status;
}

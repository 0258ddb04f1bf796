/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/source_names.h"

#include <stdlib.h>

#include "server/coordinator/shard_map.h"
#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

struct source_name {
    struct slice identifier;
    uint32_t command; /* of the piece, that names it */
};

/* To one shard. */
struct names_call {
    struct source_names *names;
    struct shard_call call;
    struct runtime_task back;
    struct arena arena; /* of what it says and hears */
    const struct fan_group *group;
    struct replica_outcome *outcomes;
};

struct source_names {
    struct source_piece *piece;
    struct inventory_command *const *commands;
    struct slice *bytes;
    struct source_name *names;
    struct fan_groups groups;
    struct names_call *calls; /* one per group */
    struct arena again;       /* of commands that had to be encoded once more */

    struct runtime *runtime;
    unsigned home;
    source_names_told *told;
    bool settles;
    unsigned open; /* calls */
    enum status status;
};

/* --- Which there are --------------------------------------------------------------------- */

static uint32_t names_of(const struct inventory_command *command)
{
    return command->kind == INVENTORY_SKU_UPSERT ? command->sku_upsert.reserved_count : 0;
}

bool source_names_gather(struct source_piece *piece, const struct shard_map *map,
                         struct arena *arena, struct inventory_command *const *commands,
                         struct slice *bytes)
{
    struct source_names *names;
    unsigned *shards;
    uint32_t count = 0, next = 0;
    for (uint32_t i = 0; i < piece->command_count; i++) {
        count += names_of(commands[i]);
    }
    if (count == 0) {
        return true;
    }
    names = arena_zalloc(arena, sizeof *names);
    shards = arena_alloc(arena, count * sizeof *shards);
    if (names == NULL || shards == NULL) {
        return false;
    }
    *names = (struct source_names){
        .piece = piece,
        .commands = commands,
        .bytes = bytes,
        .names = arena_alloc(arena, count * sizeof *names->names),
    };
    for (uint32_t i = 0; names->names != NULL && i < piece->command_count; i++) {
        for (uint32_t n = 0; n < names_of(commands[i]); n++) {
            struct slice identifier = commands[i]->sku_upsert.reserved[n];
            shards[next] =
                shard_map_find(map, SHARD_MAP_SKU, hash64(identifier, map->hash_seed));
            names->names[next++] = (struct source_name){identifier, i};
        }
    }
    if (names->names == NULL ||
        fan_groups_make(arena, shards, count, shard_map_count(map, SHARD_MAP_SKU),
                        &names->groups) != STATUS_OK) {
        return false;
    }
    arena_init(&names->again, NULL, 0, 0);
    names->calls = memory_zalloc(names->groups.count * sizeof *names->calls);
    for (unsigned g = 0; g < names->groups.count; g++) {
        names->calls[g].names = names;
        names->calls[g].group = &names->groups.groups[g];
        names->calls[g].call.shard_id =
            shard_map_range(map, SHARD_MAP_SKU, names->groups.groups[g].shard)->shard_id;
        arena_init(&names->calls[g].arena, NULL, 0, 0);
    }
    piece->names = names;
    return true;
}

struct slice source_names_taken(const struct source_names *names, uint32_t command)
{
    const struct inventory_command *named =
        names != NULL ? names->commands[command] : NULL;
    return named != NULL && named->kind == INVENTORY_SKU_UPSERT ? named->sku_upsert.taken
                                                                : slice_of(NULL, 0);
}

void source_names_free(struct source_names *names)
{
    if (names == NULL) {
        return;
    }
    for (unsigned g = 0; g < names->groups.count; g++) {
        arena_close(&names->calls[g].arena);
    }
    free(names->calls);
    arena_close(&names->again);
}

/* --- What the shards said ---------------------------------------------------------------- */

/* The first that is another SKU's goes with the command, and its home refuses it. */
static void names_take(struct source_names *names)
{
    for (uint32_t i = 0; i < names->piece->command_count; i++) {
        if (names->commands[i]->kind == INVENTORY_SKU_UPSERT) {
            names->commands[i]->sku_upsert.taken = slice_of(NULL, 0);
        }
    }
    arena_reset(&names->again);
    for (unsigned g = 0; g < names->groups.count; g++) {
        const struct names_call *call = &names->calls[g];
        for (unsigned i = 0; i < call->group->count; i++) {
            const struct source_name *name = &names->names[call->group->items[i]];
            struct inventory_command *command = names->commands[name->command];
            enum status status = call->outcomes[i].status;
            if (status == STATUS_ALREADY_EXISTS) {
                command->sku_upsert.taken = name->identifier;
            } else if (status != STATUS_OK) {
                names->status = status;
            }
        }
    }
    for (uint32_t i = 0; names->status == STATUS_OK && i < names->piece->command_count;
         i++) {
        if (names_of(names->commands[i]) > 0) {
            names->status =
                command_encode_sku(names->commands[i], &names->again, &names->bytes[i]);
        }
    }
}

static void names_back(struct runtime_task *task, struct moment now)
{
    struct names_call *call = CONTAINER_OF(task, struct names_call, back);
    struct source_names *names = call->names;
    if (call->call.status != STATUS_OK) {
        names->status = call->call.status;
    }
    if (--names->open > 0) {
        return;
    }
    if (names->status == STATUS_OK && !names->settles) {
        names_take(names);
    }
    names->told(names->piece, names->status, now);
}

static void names_done(struct shard_call *base)
{
    struct names_call *call = CONTAINER_OF(base, struct names_call, call);
    call->back.run = names_back;
    runtime_post(call->names->runtime, call->names->home, &call->back);
}

/* --- Telling them ------------------------------------------------------------------------ */

static struct inventory_command names_command(const struct source_names *names,
                                              const struct source_name *name)
{
    const struct inventory_command *upsert = names->commands[name->command];
    struct inventory_command command = {.kind = INVENTORY_ALIAS_RESERVE};
    if (names->settles) {
        command.kind = INVENTORY_ALIAS_SETTLE;
        command.alias_settle = (struct inventory_alias_settle){
            .identifier = name->identifier,
            .sku_id = upsert->sku_upsert.sku.sku_id,
            .by = inventory_alias_by(upsert),
            .bound = names->piece->outcomes[name->command].inventory.status == STATUS_OK};
    } else {
        command.alias_reserve =
            (struct inventory_alias_reserve){.identifier = name->identifier,
                                             .sku_id = upsert->sku_upsert.sku.sku_id,
                                             .by = inventory_alias_by(upsert)};
    }
    return command;
}

static void names_submit(struct names_call *call)
{
    struct source_names *names = call->names;
    uint64_t shard_id = call->call.shard_id;
    unsigned count = call->group->count;
    struct slice *bytes;
    enum status status;
    arena_reset(&call->arena);
    bytes = arena_alloc(&call->arena, count * sizeof *bytes);
    call->outcomes = arena_zalloc(&call->arena, count * sizeof *call->outcomes);
    for (unsigned i = 0; i < count; i++) {
        const struct inventory_command command =
            names_command(names, &names->names[call->group->items[i]]);
        status = command_encode_sku(&command, &call->arena, &bytes[i]);
        ASSERT(status == STATUS_OK); /* the arena has no limit */
    }
    shard_call_init_propose(&call->call, shard_id, bytes, count, call->outcomes);
    call->call.arena = &call->arena;
    call->call.done = names_done;
    status = runtime_submit(names->runtime, &call->call);
    if (status != STATUS_OK) {
        call->call.status = status;
        names_done(&call->call);
    }
}

static void names_tell(struct source_names *names, struct runtime *runtime, unsigned home,
                       source_names_told *told, bool settles)
{
    names->runtime = runtime;
    names->home = home;
    names->told = told;
    names->settles = settles;
    names->status = STATUS_OK;
    names->open = names->groups.count;
    for (unsigned g = 0; g < names->groups.count; g++) {
        names_submit(&names->calls[g]);
    }
}

void source_names_reserve(struct source_names *names, struct runtime *runtime,
                          unsigned home, source_names_told *told)
{
    names_tell(names, runtime, home, told, false);
}

void source_names_settle(struct source_names *names, struct runtime *runtime,
                         unsigned home, source_names_told *told)
{
    names_tell(names, runtime, home, told, true);
}

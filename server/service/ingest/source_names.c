/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/source_names.h"

#include "server/service/call/scatter.h"
#include "server/service/service_state.h"
#include "shard/base/hash.h"
#include "shard/replica/command.h"

struct source_name {
    struct slice identifier;
    uint32_t command; /* of the piece, that names it */
};

struct source_names {
    struct source_piece *piece;
    struct inventory_command *const *commands;
    struct slice *bytes;
    struct source_name *names;
    uint64_t *keys;
    uint32_t count;
    struct arena *again; /* of commands that had to be encoded once more */

    struct edge edge;
    struct scatter scatter;
    struct runtime_task back;
    unsigned home;
    source_names_told *told;
    bool settles;
};

/* --- Which there are --------------------------------------------------------------------- */

static uint32_t names_of(const struct inventory_command *command)
{
    return command->kind == INVENTORY_SKU_UPSERT ? command->sku_upsert.reserved_count : 0;
}

bool source_names_gather(struct source_piece *piece, struct service *service,
                         struct arena *arena, struct inventory_command *const *commands,
                         struct slice *bytes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < piece->command_count; i++) {
        count += names_of(commands[i]);
    }
    if (count == 0) {
        return true;
    }
    struct source_names *names = arena_alloc(arena, sizeof *names);
    struct source_name *each = arena_alloc(arena, count * sizeof *each);
    uint64_t *keys = arena_alloc(arena, count * sizeof *keys);
    if (names == NULL || each == NULL || keys == NULL) {
        return false;
    }
    *names = (struct source_names){.piece = piece,
                                   .commands = commands,
                                   .bytes = bytes,
                                   .names = each,
                                   .keys = keys,
                                   .count = count,
                                   .again = arena_child(arena, 0),
                                   .edge = {.service = service, .arena = arena}};
    scatter_init(&names->scatter, &names->edge);
    for (uint32_t i = 0; i < piece->command_count; i++) {
        for (uint32_t n = 0; n < names_of(commands[i]); n++) {
            struct slice identifier = commands[i]->sku_upsert.reserved[n];
            *keys++ = hash64(identifier, service->map->hash_seed);
            *each++ = (struct source_name){identifier, i};
        }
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

/* --- What the shards said ---------------------------------------------------------------- */

/* The first that is another SKU's goes with the command, and its home refuses it. */
static enum status names_take(struct source_names *names)
{
    for (uint32_t i = 0; i < names->piece->command_count; i++) {
        if (names->commands[i]->kind == INVENTORY_SKU_UPSERT) {
            names->commands[i]->sku_upsert.taken = slice_of(NULL, 0);
        }
    }
    arena_reset(names->again);
    for (unsigned p = 0; p < names->scatter.part_count; p++) {
        const struct shard_request *part = names->scatter.parts[p];
        for (uint32_t i = 0; i < part->item_count; i++) {
            const struct source_name *name = &names->names[part->items[i]];
            enum status status = shard_request_command_status(part, i);
            if (status == STATUS_ALREADY_EXISTS) {
                names->commands[name->command]->sku_upsert.taken = name->identifier;
            } else if (status != STATUS_OK) {
                return status;
            }
        }
    }
    for (uint32_t i = 0; i < names->piece->command_count; i++) {
        if (names_of(names->commands[i]) > 0) {
            TRY(command_encode_sku(names->commands[i], names->again, &names->bytes[i]));
        }
    }
    return STATUS_OK;
}

static void names_back(struct runtime_task *task, struct moment now)
{
    struct source_names *names = CONTAINER_OF(task, struct source_names, back);
    names->told(names->piece,
                names->settles ? scatter_status(&names->scatter) : names_take(names),
                now);
}

static void names_done(struct scatter *scatter)
{
    struct source_names *names = CONTAINER_OF(scatter, struct source_names, scatter);
    names->back.run = names_back;
    runtime_post(names->edge.service->runtime, names->home, &names->back);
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

static enum status names_fill(struct shard_request *part, void *user)
{
    const struct source_names *names = user;
    struct slice *bytes = shard_request_commands(part, part->item_count);
    for (uint32_t i = 0; i < part->item_count; i++) {
        const struct inventory_command command =
            names_command(names, &names->names[part->items[i]]);
        TRY(command_encode_sku(&command, part->arena, &bytes[i]));
    }
    return STATUS_OK;
}

static void names_tell(struct source_names *names, unsigned home, source_names_told *told,
                       bool settles)
{
    names->home = home;
    names->told = told;
    names->settles = settles;
    scatter_reset(&names->scatter);
    (void)scatter_group(&names->scatter, SHARD_MAP_SKU, names->keys, names->count,
                        names_fill, names);
    scatter_run(&names->scatter, names_done);
}

void source_names_reserve(struct source_names *names, unsigned home,
                          source_names_told *told)
{
    names_tell(names, home, told, false);
}

void source_names_settle(struct source_names *names, unsigned home,
                         source_names_told *told)
{
    names_tell(names, home, told, true);
}

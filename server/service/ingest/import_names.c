/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/import_names.h"

#include "server/service/call/service_private.h"
#include "shard/replica/command.h"

static unsigned names_shard(const struct service *service, struct slice identifier)
{
    const struct shard_map *map = service->map;
    return shard_map_find(map, SHARD_MAP_SKU, hash64(identifier, map->hash_seed));
}

bool import_names_claim(const struct service *service, struct arena *arena,
                        struct inventory_sku_upsert *upsert)
{
    const struct inventory_sku *sku = &upsert->sku;
    uint32_t gtins = upsert->update_mask & SKU_FIELD_GTINS ? sku->gtin_count : 0;
    uint32_t aliases = upsert->update_mask & SKU_FIELD_ALIASES ? sku->alias_count : 0;
    uint32_t own = inventory_id_is_short_gtin(sku->sku_id); /* in its other form */
    unsigned home = names_shard(service, sku->sku_id);
    struct slice *reserved;
    upsert->claim = true;
    upsert->claims_id = true;
    if (gtins + aliases + own == 0 || shard_map_count(service->map, SHARD_MAP_SKU) == 1) {
        return true;
    }
    reserved = arena_alloc(arena, (gtins + aliases + own) * sizeof *reserved);
    for (uint32_t i = 0; reserved != NULL && i < gtins + aliases + own; i++) {
        struct slice named = i < gtins             ? sku->gtins[i]
                             : i < gtins + aliases ? sku->aliases[i - gtins]
                                                   : sku->sku_id;
        struct slice identifier = inventory_identifier_canonical(named, arena);
        if (names_shard(service, identifier) != home) {
            reserved[upsert->reserved_count++] = identifier;
        }
    }
    upsert->reserved = reserved;
    return reserved != NULL;
}

static bool names_add(struct import_message *message, uint32_t row,
                      const struct inventory_command *command)
{
    const struct inventory_sku_upsert *upsert = &command->sku_upsert;
    for (uint32_t i = 0; i < upsert->reserved_count; i++) {
        struct import_name *name = arena_zalloc(message->arena, sizeof *name);
        if (name == NULL) {
            return false;
        }
        *name = (struct import_name){.next = message->names,
                                     .row = row,

                                     .identifier = upsert->reserved[i],
                                     .sku_id = upsert->sku.sku_id,
                                     .by = inventory_alias_by(command)};
        message->names = name;
        message->name_count++;
    }
    return true;
}

bool import_names_gather(struct import_message *message)
{
    const Souk__V1__ImportBatch *batch = message->batch;
    if (shard_map_count(message->service->map, SHARD_MAP_SKU) == 1) {
        return true;
    }
    for (uint32_t i = 0; i < batch->n_rows; i++) {
        const Souk__V1__ImportRow *row = batch->rows[i];
        struct import_row taken;
        struct problem problem;
        if (row->record_case == SOUK__V1__IMPORT_ROW__RECORD_SKU &&
            (row->sku->n_gtins + row->sku->n_aliases > 0 ||
             inventory_id_is_short_gtin(slice_from_string(row->sku->sku_id))) &&
            import_row_take(message, row, &taken, &problem) == STATUS_OK &&
            !names_add(message, i, &taken.sku)) {
            return false;
        }
    }
    message->taken =
        arena_zalloc(message->arena, (batch->n_rows + 1) * sizeof *message->taken);
    return message->taken != NULL;
}

static struct inventory_command names_command(const struct import_message *message,
                                              const struct import_name *name, bool settle)
{
    struct inventory_command command = {.kind = INVENTORY_ALIAS_RESERVE};
    if (settle) {
        command.kind = INVENTORY_ALIAS_SETTLE;
        command.alias_settle =
            (struct inventory_alias_settle){.identifier = name->identifier,
                                            .sku_id = name->sku_id,
                                            .by = name->by,
                                            .bound = message->refused[name->row] == NULL};
    } else {
        command.alias_reserve = (struct inventory_alias_reserve){
            .identifier = name->identifier, .sku_id = name->sku_id, .by = name->by};
    }
    return command;
}

static enum status names_fill(struct shard_request *part, void *user)
{
    const struct import_message *message =
        CONTAINER_OF(part->scatter, struct import_message, scatter);
    struct slice *bytes = shard_request_commands(part, part->item_count);
    const struct import_name *names = part->user = user;
    for (uint32_t i = 0; i < part->item_count; i++) {
        const struct inventory_command command =
            names_command(message, &names[part->items[i]], message->settled);
        TRY(command_encode_sku(&command, part->arena, &bytes[i]));
    }
    return STATUS_OK;
}

void import_names_add(struct import_message *message)
{
    struct scatter *scatter = &message->scatter;
    struct import_name *names =
        arena_alloc(scatter->arena, message->name_count * sizeof *names);
    uint64_t *keys = arena_alloc(scatter->arena, message->name_count * sizeof *keys);
    uint32_t count = 0;
    for (const struct import_name *name = message->names; name != NULL;
         name = name->next) {
        names[count] = *name;
        keys[count++] = hash64(name->identifier, message->service->map->hash_seed);
    }
    (void)scatter_group(scatter, SHARD_MAP_SKU, keys, count, names_fill, names);
}

enum status import_names_reserved(struct import_message *message)
{
    for (unsigned p = 0; p < message->scatter.part_count; p++) {
        const struct shard_request *part = message->scatter.parts[p];
        for (uint32_t i = 0; i < part->item_count; i++) {
            const struct import_name *name =
                (const struct import_name *)part->user + part->items[i];
            enum status status = shard_request_command_status(part, i);
            if (status == STATUS_ALREADY_EXISTS) {
                message->taken[name->row] = name->identifier;
            } else if (status != STATUS_OK) {
                return status;
            }
        }
    }
    return STATUS_OK;
}

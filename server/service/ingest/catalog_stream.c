/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CatalogService.StreamCatalog: a stream as those of stock updates, whose updates are SKUs
 * written or deleted. Each is a command of its own, and its sequence is a line of an import:
 * so every shard takes them in order, and each once.
 */
#include <stdio.h>
#include <string.h>

#include "proto/souk/v1/catalog.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/refusal.h"
#include "server/service/ingest/import_message.h"
#include "server/service/ingest/import_names.h"
#include "server/service/ingest/source_names.h"
#include "server/service/ingest/source_run.h"
#include "shard/replica/command.h"

/* --- One update ------------------------------------------------------------------------ */

static enum status catalog_take_update(const struct service *service,
                                       const Souk__V1__CatalogUpdate *update,
                                       struct arena *arena, struct inventory_command *out,
                                       struct problem *problem)
{
    *out = (struct inventory_command){.kind = INVENTORY_SKU_UPSERT};
    if (update->change_case == SOUK__V1__CATALOG_UPDATE__CHANGE_DELETE_SKU_ID) {
        out->kind = INVENTORY_SKU_DELETE;
        TRY(check_id("delete_sku_id", update->delete_sku_id, &out->sku_delete.sku_id,
                     problem));
    } else if (update->change_case == SOUK__V1__CATALOG_UPDATE__CHANGE_SKU) {
        TRY(intake_sku(update->sku, update->update_mask, service->settings, arena,
                       &out->sku_upsert, problem));
        if (!import_names_claim(service, arena, &out->sku_upsert)) {
            return check_failed(problem, "sku", STATUS_TOO_LARGE);
        }
    } else {
        return problem_set(problem, STATUS_INVALID, "change",
                           "change: give a sku, or delete_sku_id");
    }
    return service_check_command(service, out, problem);
}

/* --- A batch into commands --------------------------------------------------------------- */

struct catalog_cut {
    struct source_intake *intake;
    struct source_message *message;
    const Souk__V1__CatalogUpdateBatch *batch;
    struct arena *arena;
    struct hash128 import_id;
    struct inventory_command *commands;
    uint64_t *sequences;
    unsigned *shards;
    uint32_t count;
    struct inventory_source_failure *wrong;
    uint32_t wrong_count;
};

/* One that is wrong in itself goes nowhere; with `stop` it ends the stream. */
static enum status catalog_cut_update(struct catalog_cut *cut, size_t place,
                                      struct problem *problem)
{
    struct service *service = cut->intake->service;
    struct inventory_command *command = &cut->commands[cut->count];
    uint64_t sequence = source_batch_sequence(&cut->message->batch, place);
    enum status status = catalog_take_update(service, cut->batch->updates[place],
                                             cut->arena, command, problem);
    if (status == STATUS_OK) {
        command->identity.anchor =
            inventory_command_anchor(command, service->map->hash_seed);
        command->identity.update_id =
            cut->batch->n_update_ids > 0 ? cut->batch->update_ids[place] : 0;
        cut->sequences[cut->count] = sequence;
        cut->shards[cut->count++] =
            shard_map_find(service->map, SHARD_MAP_SKU, command->identity.anchor);
        return STATUS_OK;
    }
    cut->wrong[cut->wrong_count++] =
        (struct inventory_source_failure){.sequence = sequence, .status = status};
    return cut->intake->stop ? status : STATUS_OK;
}

static enum status catalog_cut_piece(void *context, const struct fan_group *group,
                                     struct source_piece *piece)
{
    struct catalog_cut *cut = context;
    struct service *service = cut->intake->service;
    uint64_t *chain = &cut->intake->chains[group->shard];
    struct slice *bytes = arena_alloc(cut->arena, group->count * sizeof *bytes);
    uint64_t *sequences = arena_alloc(cut->arena, group->count * sizeof *sequences);
    struct inventory_command **commands =
        arena_alloc(cut->arena, group->count * sizeof(struct inventory_command *));
    piece->call.shard_id =
        shard_map_range(service->map, SHARD_MAP_SKU, group->shard)->shard_id;
    piece->commands = bytes;
    piece->command_count = group->count;
    piece->sequences = sequences;
    piece->outcomes = arena_zalloc(cut->arena, group->count * sizeof *piece->outcomes);
    if (bytes == NULL || sequences == NULL || commands == NULL ||
        piece->outcomes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned i = 0; i < group->count; i++) {
        struct inventory_command *command = &cut->commands[group->items[i]];
        sequences[i] = cut->sequences[group->items[i]];
        command->identity = (struct inventory_identity){
            .kind = INVENTORY_IDENTITY_IMPORT,
            .anchor = command->identity.anchor,
            .update_id = command->identity.update_id,
            .fingerprint = inventory_command_fingerprint(command),
            .import_id = cut->import_id,
            .line = sequences[i],
            .prev_line = *chain,
            .imports_max = (uint32_t)service->settings->imports_max,
            .imports_refused_max = (uint32_t)service->settings->imports_refused_max};
        TRY(command_encode_sku(command, cut->arena, &bytes[i]));
        *chain = sequences[i];
        commands[i] = command;
    }
    return source_names_gather(piece, service, cut->arena, commands, bytes)
               ? STATUS_OK
               : STATUS_TOO_LARGE;
}

static enum status catalog_cut_pieces(struct catalog_cut *cut)
{
    struct fan_groups groups;
    /* A shard decides each command by itself, also those behind a refused one. */
    TRY(source_message_group(cut->intake, cut->arena, cut->shards, cut->count, 1,
                             &groups));
    return source_message_cut(cut->message, cut->arena, &groups, catalog_cut_piece, cut);
}

static bool catalog_cut_memory(struct catalog_cut *cut, size_t count)
{
    cut->commands = arena_alloc(cut->arena, count * sizeof *cut->commands);
    cut->sequences = arena_alloc(cut->arena, count * sizeof *cut->sequences);
    cut->shards = arena_alloc(cut->arena, count * sizeof *cut->shards);
    cut->wrong = arena_alloc(cut->arena, count * sizeof *cut->wrong);
    return cut->commands != NULL && cut->sequences != NULL && cut->shards != NULL &&
           cut->wrong != NULL;
}

static enum status catalog_take(struct source_intake *intake,
                                struct source_message *message, const void *updates,
                                struct problem *problem)
{
    const Souk__V1__CatalogUpdateBatch *batch = updates;
    struct catalog_cut cut = {.intake = intake,
                              .message = message,
                              .batch = batch,
                              .arena = rpc_taken_arena(message->taken),
                              .import_id = inventory_source_import(&intake->source)};
    TRY(source_message_number(intake, message, SOURCE_NUMBERING(batch), problem));
    message->updates = batch;
    message->skips_missing = intake->on_missing == INVENTORY_MISSING_SKIP;
    message->stops = intake->stop;
    bool fits = catalog_cut_memory(&cut, batch->n_updates + 1);
    for (size_t i = message->batch.duplicates; fits && i < batch->n_updates; i++) {
        TRY(catalog_cut_update(&cut, i, problem));
    }
    if (!fits || catalog_cut_pieces(&cut) != STATUS_OK) {
        return check_failed(problem, "batch.updates", STATUS_TOO_LARGE);
    }
    message->wrong = cut.wrong;
    message->wrong_count = cut.wrong_count;
    message->batch.failures = cut.wrong_count;
    return STATUS_OK;
}

/* --- What became of it ------------------------------------------------------------------- */

/* Not decided: the whole piece is asked again, and what was decided of it is known then. */
static bool catalog_undecided(const struct inventory_outcome *outcome)
{
    return outcome->status == STATUS_SEQUENCE_GAP || import_memory_full(outcome) ||
           status_retry(outcome->status) == STATUS_RETRY_SAME;
}

static void catalog_collect(struct source_piece *piece)
{
    struct inventory_source_outcome told = {.applied = 0};
    struct inventory_source_failure *failures =
        arena_alloc(&piece->arena, piece->command_count * sizeof *failures);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < piece->command_count && status == STATUS_OK && !told.stopped;
         i++) {
        const struct inventory_outcome *outcome = &piece->outcomes[i].inventory;
        if (catalog_undecided(outcome)) {
            status = outcome->status;
        } else if (outcome->status == STATUS_OK) {
            told.duplicates += outcome->duplicate;
            told.applied += !outcome->duplicate;
        } else if (outcome->status == STATUS_NOT_FOUND && piece->message->skips_missing) {
            told.skipped++;
        } else {
            failures[told.failure_count++] =
                (struct inventory_source_failure){.sequence = piece->sequences[i],
                                                  .status = outcome->status,
                                                  .field = outcome->field};
            told.stopped = piece->message->stops;
        }
    }
    told.failures = failures;
    piece->outcome = (struct replica_outcome){.status = status, .kind = REPLICA_SKU};
    piece->outcome.inventory.status = status;
    piece->outcome.inventory.source = told;
}

/* What a refused update names that is another SKU's, canonical; empty: not known. */
static struct slice catalog_taken(const struct source_message *message, uint64_t sequence)
{
    for (unsigned p = 0; p < message->batch.part_count; p++) {
        const struct source_piece *piece = &message->pieces[p];
        for (uint32_t i = 0; i < piece->command_count; i++) {
            const struct inventory_outcome *outcome = &piece->outcomes[i].inventory;
            if (piece->sequences[i] == sequence) {
                return outcome->has_alias ? outcome->alias.identifier
                                          : source_names_taken(piece->names, i);
            }
        }
    }
    return slice_of(NULL, 0);
}

/* Names it where it stands in the update. */
static void catalog_explain_taken(const struct inventory_sku *sku, struct slice taken,
                                  struct arena *arena, struct problem *out)
{
    char path[48];
    for (uint32_t i = 0; i < sku->gtin_count + sku->alias_count; i++) {
        bool gtin = i < sku->gtin_count;
        uint32_t place = gtin ? i : i - sku->gtin_count;
        struct slice named = gtin ? sku->gtins[place] : sku->aliases[place];
        if (slice_equal(inventory_identifier_canonical(named, arena), taken)) {
            snprintf(path, sizeof path, "sku.%s[%u]", gtin ? "gtins" : "aliases", place);
            problem_set(
                out, STATUS_ALREADY_EXISTS, path,
                "%s: '%.*s' already belongs to another SKU and cannot be reassigned",
                path, (int)named.size, (const char *)named.data);
            return;
        }
    }
    if (taken.size > 0) {
        problem_set(out, STATUS_ALREADY_EXISTS, "sku.sku_id",
                    "sku.sku_id: '%.*s' is already a GTIN of another SKU",
                    (int)sku->sku_id.size, (const char *)sku->sku_id.data);
    }
}

static void catalog_explain(const struct source_message *message,
                            const struct inventory_source_failure *failure,
                            struct problem *out)
{
    const Souk__V1__CatalogUpdateBatch *batch = message->updates;
    const Souk__V1__CatalogUpdate *update =
        batch->updates[source_batch_place(&message->batch, failure->sequence)];
    const struct inventory_outcome outcome = {.status = failure->status,
                                              .field = failure->field};
    bool deletes = update->change_case == SOUK__V1__CATALOG_UPDATE__CHANGE_DELETE_SKU_ID;
    const struct refusal_names names = {
        .prefix = deletes ? "delete_" : "sku.",
        .sku_id = slice_from_string(deletes ? update->delete_sku_id
                                    : update->change_case ==
                                            SOUK__V1__CATALOG_UPDATE__CHANGE_SKU
                                        ? update->sku->sku_id
                                        : "")};
    struct inventory_command again;
    const struct service *service = source_run_service(message->run);
    if (catalog_take_update(service, update, rpc_taken_arena(message->taken), &again,
                            out) != STATUS_OK) {
        return;
    }
    refusal_of_outcome(&outcome, &names, out);
    if (failure->field == INVENTORY_FIELD_IDENTIFIER && !deletes) {
        catalog_explain_taken(&again.sku_upsert.sku,
                              catalog_taken(message, failure->sequence),
                              rpc_taken_arena(message->taken), out);
    }
}

/* --- The stream -------------------------------------------------------------------------- */

/* The two answers differ in name alone. */
static enum status catalog_send(struct rpc_stream *stream,
                                const Souk__V1__StreamStockUpdatesResponse *response)
{
    Souk__V1__StreamCatalogResponse out = SOUK__V1__STREAM_CATALOG_RESPONSE__INIT;
    out.message_case =
        (Souk__V1__StreamCatalogResponse__MessageCase)response->message_case;
    switch (response->message_case) {
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_OPENED:
        out.opened = response->opened;
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_ACK:
        out.ack = response->ack;
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_CREDIT:
        out.credit = response->credit;
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_BARRIER:
        out.barrier = response->barrier;
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_GO_AWAY:
        out.go_away = response->go_away;
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE__NOT_SET:
    default:
        break;
    }
    return souk__v1__catalog_service__stream_catalog__send(stream, &out);
}

static void catalog_stream_open(struct rpc_stream *stream, void *context)
{
    static const struct source_kind kind = {.id_seed = INVENTORY_CATALOG_SOURCE_SEED,
                                            .take = catalog_take,
                                            .collect = catalog_collect,
                                            .explain = catalog_explain,
                                            .send = catalog_send};
    source_run_open_as(stream, context, &kind);
}

static void catalog_stream_message(struct rpc_stream *stream,
                                   const Souk__V1__StreamCatalogRequest *request,
                                   void *user)
{
    struct source_request taken = {.open = NULL};
    (void)stream;
    if (request->message_case == SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_OPEN) {
        taken.open = request->open;
    } else if (request->message_case ==
               SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_BARRIER) {
        taken.barrier = request->barrier;
    } else if (request->message_case == SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_BATCH) {
        taken.batch = request->batch;
    }
    source_run_take(user, &taken);
}

RPC_STREAM(catalog, stream_catalog) = {.open = catalog_stream_open,
                                       .message = catalog_stream_message,
                                       .events = SOURCE_RUN_EVENTS};

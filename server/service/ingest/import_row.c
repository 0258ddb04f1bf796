/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ingest/import_row.h"

#include <string.h>

#include "proto/rpc/rpc_message.h"
#include "server/service/call/location_repair.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/ingest/import_names.h"
#include "server/service/ingest/import_persona.h"
#include "shard/inventory/delivery.h"
#include "shard/replica/command.h"

static enum status import_take_stock(const Souk__V1__ImportStock *stock,
                                     struct inventory_stock_set *out,
                                     struct problem *problem)
{
    *out = (struct inventory_stock_set){.reason = STOCK_REASON_IMPORT};
    TRY(check_id("stock.sku_id", stock->sku_id, &out->sku_id, problem));
    TRY(check_id("stock.location_id", stock->location_id, &out->location_id, problem));
    TRY(check_text("stock.reference", stock->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(intake_bucket(out, STOCK_BUCKET_ON_HAND, "stock.on_hand", stock->on_hand,
                      problem));
    TRY(INTAKE_BUCKET(out, DAMAGED, "stock.", stock, damaged, problem));
    TRY(INTAKE_BUCKET(out, QUALITY_CONTROL, "stock.", stock, quality_control, problem));
    TRY(INTAKE_BUCKET(out, INCOMING, "stock.", stock, incoming, problem));
    TRY(INTAKE_BUCKET(out, SAFETY_STOCK, "stock.", stock, safety_stock, problem));
    TRY(INTAKE_BUCKET(out, BACKORDER_LIMIT, "stock.", stock, backorder_limit, problem));
    return STATUS_OK;
}

static enum status import_take_allotment(const Souk__V1__ImportAllotment *row,
                                         struct arena *arena,
                                         struct inventory_stock_allot *out,
                                         struct problem *problem)
{
    struct inventory_allotment *allotment = arena_zalloc(arena, sizeof *allotment);
    TRY(check_id("allotment.sku_id", row->sku_id, &out->sku_id, problem));
    TRY(check_id("allotment.location_id", row->location_id, &out->location_id, problem));
    REJECT_IF(row->allotment == NULL || allotment == NULL, "allotment.allotment",
              "missing");
    TRY(allot_take(row->allotment, "allotment.allotment", allotment, problem));
    allotment->taken = row->allotment->taken;
    allotment->sold = row->allotment->sold;
    out->allotments = allotment;
    out->allotment_count = 1;
    return STATUS_OK;
}

static enum status import_take_delivery(const Souk__V1__Delivery *row,
                                        struct inventory_delivery_change *out,
                                        struct problem *problem)
{
    *out = (struct inventory_delivery_change){.quantity = row->quantity,
                                              .received = row->received,
                                              .already_incoming = true,
                                              .imported = true};
    TRY(check_id("delivery.sku_id", row->sku_id, &out->sku_id, problem));
    TRY(check_id("delivery.location_id", row->location_id, &out->location_id, problem));
    TRY(check_text("delivery.reference", row->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &out->reference, problem));
    TRY(check_text("delivery.transfer_lot", row->transfer_lot, DELIVERY_LIST_BYTES_MAX,
                   &out->trace.lot, problem));
    out->transfer = row->transfer || out->trace.lot.size > 0;
    if (row->open != 0 || row->overdue) {
        return problem_set(
            problem, STATUS_INVALID, "delivery.open",
            "delivery: open and overdue are output only; give quantity and received");
    }
    return check_time("delivery.expected_time", row->expected_time, &out->expected_ms,
                      problem);
}

static enum status import_take_lot(const Souk__V1__Lot *row, struct arena *arena,
                                   struct inventory_lot_label *out,
                                   struct problem *problem)
{
    *out = (struct inventory_lot_label){.on_hand = row->on_hand,
                                        .damaged = row->damaged,
                                        .quality_control = row->quality_control,
                                        .incoming = row->incoming};
    REJECT_IF(row->block_reason[0] != '\0', "lot.block_reason",
              "output only; send a row with lot_block");
    TRY(check_id("lot.sku_id", row->sku_id, &out->sku_id, problem));
    TRY(check_id("lot.location_id", row->location_id, &out->location_id, problem));
    TRY(intake_expiry("lot.expire_time", row->expire_time, &out->expire_ms, problem));
    return intake_trace(row->lot, &row->serial, row->serial[0] != '\0', arena,
                        &out->trace, problem);
}

static enum status import_take_identifier(const Souk__V1__Identifier *row,
                                          struct arena *arena,
                                          struct inventory_alias_reserve *out,
                                          struct problem *problem)
{
    struct slice identifier;
    TRY(check_id("identifier.identifier", row->identifier, &identifier, problem));
    TRY(check_id("identifier.sku_id", row->sku_id, &out->sku_id, problem));
    out->identifier = inventory_identifier_canonical(identifier, arena);
    out->bound = true;
    return STATUS_OK;
}

static enum status import_take_customer_mask(const struct import_message *message,
                                             const Google__Protobuf__FieldMask *mask,
                                             struct customer_upsert *out,
                                             struct problem *problem)
{
    TRY(service_require_level(message->service, FEATURE_LEVEL_2,
                              "update_mask of a customer", problem));
    for (size_t i = 0; i < mask->n_paths; i++) {
        if (strncmp(mask->paths[i], "consent", strlen("consent")) == 0) {
            return intake_customer_mask(message->service, mask, message->arena, out,
                                        problem);
        }
    }
    out->merges = true;
    for (size_t i = 0; i < mask->n_paths; i++) {
        const char *path = mask->paths[i];
        if (strcmp(path, "attributes") == 0) {
            out->merges = false;
        } else if (strcmp(path, "customer_id") != 0 &&
                   intake_attribute_path(path) == NULL) {
            return problem_set(problem, STATUS_INVALID, "update_mask",
                               "update_mask: '%.40s' is not a field that can be written",
                               path);
        }
    }
    return intake_customer_merged(mask, message->arena, out, problem);
}

static void import_address_customer(const struct import_message *message, uint64_t line,
                                    struct hash128 actor, struct import_row *out)
{
    out->table = SHARD_MAP_CUSTOMER;
    out->hash = customer_hash(actor);
    out->customer.identity = (struct customer_identity){
        .kind = CUSTOMER_IDENTITY_IMPORT,
        .import_id = message->import_id,
        .line = line,
        .imports_max = (uint32_t)message->service->settings->imports_max,
        .imports_refused_max = (uint32_t)message->service->settings->imports_refused_max};
}

static enum status import_take_customer(struct import_message *message,
                                        const Souk__V1__ImportRow *row,
                                        struct import_row *out, struct problem *problem)
{
    struct customer_upsert *upsert = &out->customer.upsert;
    out->customer.kind = CUSTOMER_UPSERT;
    TRY(intake_customer(message->service, row->customer, message->arena, upsert,
                        problem));
    if (row->update_mask != NULL) {
        TRY(import_take_customer_mask(message, row->update_mask, upsert, problem));
    }
    TRY(customer_upsert_check(upsert, problem));
    import_address_customer(message, row->line, upsert->customer, out);
    return STATUS_OK;
}

static enum status import_take_sku(struct import_message *message,
                                   const Souk__V1__ImportRow *row,
                                   struct inventory_sku_upsert *out,
                                   struct problem *problem)
{
    const struct service *service = message->service;
    TRY(intake_sku(row->sku, row->update_mask, service->settings, message->arena, out,
                   problem));
    return import_names_claim(service, message->arena, out)
               ? STATUS_OK
               : check_failed(problem, "sku", STATUS_TOO_LARGE);
}

/* What the record asks of a SKU shard. */
static enum status import_take_command(struct import_message *message,
                                       const Souk__V1__ImportRow *row,
                                       struct inventory_command *out,
                                       struct problem *problem)
{
    switch ((int)row->record_case) {
    case SOUK__V1__IMPORT_ROW__RECORD_LOCATION:
        out->kind = INVENTORY_LOCATION_UPSERT;
        return intake_location(row->location, row->update_mask, message->arena,
                               &out->location_upsert, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_SKU:
        out->kind = INVENTORY_SKU_UPSERT;
        return import_take_sku(message, row, &out->sku_upsert, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_PRODUCT:
        out->kind = INVENTORY_PRODUCT_UPSERT;
        return intake_product(row->product, row->update_mask, message->arena,
                              &out->product_upsert, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_ALLOTMENT:
        out->kind = INVENTORY_STOCK_ALLOT;
        return import_take_allotment(row->allotment, message->arena, &out->stock_allot,
                                     problem);
    case SOUK__V1__IMPORT_ROW__RECORD_DELIVERY:
        out->kind = INVENTORY_DELIVERY_PUT;
        return import_take_delivery(row->delivery, &out->delivery_change, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_LOT:
        out->kind = INVENTORY_LOT_LABEL;
        return import_take_lot(row->lot, message->arena, &out->lot_label, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_LOT_BLOCK:
        out->kind = INVENTORY_LOT_BLOCK;
        return intake_lot_block(row->lot_block, &out->lot_block, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_IDENTIFIER:
        out->kind = INVENTORY_ALIAS_RESERVE;
        return import_take_identifier(row->identifier, message->arena,
                                      &out->alias_reserve, problem);
    default:
        out->kind = INVENTORY_STOCK_SET;
        TRY(import_take_stock(row->stock, &out->stock_set, problem));
        return intake_stock_lots(row->stock->lots, row->stock->n_lots, message->arena,
                                 &out->stock_set.lots, problem);
    }
}

static enum status import_take_sku_row(struct import_message *message,
                                       const Souk__V1__ImportRow *row,
                                       struct import_row *out, struct problem *problem)
{
    struct inventory_command *command = &out->sku;
    const struct service *service = message->service;
    out->table = SHARD_MAP_SKU;
    out->is_location = row->record_case == SOUK__V1__IMPORT_ROW__RECORD_LOCATION;
    TRY(import_take_command(message, row, command, problem));
    if (command->kind == INVENTORY_ALIAS_RESERVE) {
        TRY(service_require_id(service, "identifier", command->alias_reserve.identifier,
                               problem));
    }
    TRY(service_check_command(service, command, problem));
    command->identity = (struct inventory_identity){
        .kind = INVENTORY_IDENTITY_IMPORT,
        .anchor = inventory_command_anchor(command, service->map->hash_seed),
        .fingerprint = inventory_command_fingerprint(command),
        .import_id = message->import_id,
        .line = row->line,
        .imports_max = (uint32_t)service->settings->imports_max,
        .imports_refused_max = (uint32_t)service->settings->imports_refused_max};
    out->hash = command->identity.anchor;
    return STATUS_OK;
}

enum status import_row_take(struct import_message *message,
                            const Souk__V1__ImportRow *row, struct import_row *out,
                            struct problem *problem)
{
    *out = (struct import_row){.is_event = false};
    TRY(rpc_message_fault(&row->base, problem));
    REJECT_IF(row->update_mask != NULL &&
                  row->record_case != SOUK__V1__IMPORT_ROW__RECORD_CUSTOMER &&
                  row->record_case != SOUK__V1__IMPORT_ROW__RECORD_SKU &&
                  row->record_case != SOUK__V1__IMPORT_ROW__RECORD_PRODUCT &&
                  row->record_case != SOUK__V1__IMPORT_ROW__RECORD_LOCATION,
              "update_mask", "only for a row with a sku, product, location or customer");
    switch (row->record_case) {
    case SOUK__V1__IMPORT_ROW__RECORD_LOCATION:
    case SOUK__V1__IMPORT_ROW__RECORD_SKU:
    case SOUK__V1__IMPORT_ROW__RECORD_STOCK:
    case SOUK__V1__IMPORT_ROW__RECORD_PRODUCT:
    case SOUK__V1__IMPORT_ROW__RECORD_ALLOTMENT:
    case SOUK__V1__IMPORT_ROW__RECORD_DELIVERY:
    case SOUK__V1__IMPORT_ROW__RECORD_LOT:
    case SOUK__V1__IMPORT_ROW__RECORD_LOT_BLOCK:
    case SOUK__V1__IMPORT_ROW__RECORD_IDENTIFIER:
        return import_take_sku_row(message, row, out, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_CUSTOMER:
        return import_take_customer(message, row, out, problem);
    case SOUK__V1__IMPORT_ROW__RECORD_PERSONA:
        TRY(import_persona_take(message, row->persona, &out->customer.persona, problem));
        out->customer.kind = customer_persona_kind(out->customer.persona.op);
        import_address_customer(message, row->line, out->customer.persona.actor, out);
        return STATUS_OK;
    case SOUK__V1__IMPORT_ROW__RECORD_EVENT:
        out->is_event = true;
        out->table = SHARD_MAP_CUSTOMER;
        TRY(intake_event(message->service, row->event, row->line, service_now().wall_ms,
                         &out->event, problem));
        out->hash = customer_hash(out->event.customer);
        return STATUS_OK;
    case SOUK__V1__IMPORT_ROW__RECORD__NOT_SET:
        break;
    }
    return problem_set(problem, STATUS_INVALID, "record", "a row without a record");
}

void import_row_chain(struct import_row *row, uint64_t previous)
{
    row->event.prev_line = previous;
    row->customer.identity.prev_line = previous;
    row->sku.identity.prev_line = previous;
}

enum status import_row_encode(const struct import_row *row, struct arena *arena,
                              struct slice *out_bytes)
{
    return row->table == SHARD_MAP_SKU
               ? command_encode_sku(&row->sku, arena, out_bytes)
               : command_encode_customer(&row->customer, arena, out_bytes);
}

/* --- Copies of locations ----------------------------------------------------------- */

static const struct inventory_outcome *
import_location_outcome(const struct import_message *message, uint32_t row,
                        unsigned *out_home)
{
    unsigned skus = shard_map_count(message->service->map, SHARD_MAP_SKU);
    for (unsigned p = 0; p < skus; p++) {
        const struct import_part *part = &message->parts[p];
        uint32_t i = 0;
        for (const struct import_command *command = part->first; command != NULL;
             command = command->next, i++) {
            if (command->rows[0] == row) {
                *out_home = p;
                return &part->request->outcomes[i].inventory;
            }
        }
    }
    return NULL;
}

bool import_copies_add(struct import_message *message)
{
    unsigned skus = shard_map_count(message->service->map, SHARD_MAP_SKU);
    struct arena *arena = message->scatter.arena;
    struct shard_request **copies =
        (struct shard_request **)arena_zalloc(arena, skus * sizeof(void *));
    for (uint32_t i = 0; i < message->location_count; i++) {
        unsigned home = 0;
        const struct inventory_outcome *outcome =
            import_location_outcome(message, message->locations[i], &home);
        struct inventory_command command = {.kind = INVENTORY_LOCATION_COPY};
        struct slice bytes;
        if (outcome == NULL || outcome->status != STATUS_OK || !outcome->has_location) {
            continue;
        }
        location_repair_schedule(message->service->location_repair);
        command.location_upsert.location = outcome->location;
        if (command_encode_sku(&command, arena, &bytes) != STATUS_OK) {
            return false;
        }
        for (unsigned p = 0; p < skus; p++) {
            if (p != home && copies[p] == NULL) {
                copies[p] =
                    scatter_add(&message->scatter, to_shard(message->parts[p].shard_id));
                (void)shard_request_commands(copies[p], message->location_count);
                copies[p]->command_count = 0;
            }
            if (p != home) {
                copies[p]->commands[copies[p]->command_count++] = bytes;
            }
        }
    }
    return true;
}

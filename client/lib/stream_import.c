/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ImportService. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/souk/import.h"
#include "client/lib/error.h"
#include "client/lib/fields_customer.h"
#include "client/lib/fields_stock.h"
#include "client/lib/named_field.h"
#include "client/lib/window.h"
#include "proto/souk/v1/import.grpc-c.h"
#include "shard/base/memory.h"

struct souk_import {
    struct window window;
    struct souk_import_options options;
    char import_id[IDENTIFIER_BYTES_MAX + 1];
    _Atomic uint32_t feature_level;
    char cluster_id[SOUK_IMPORT_CLUSTER_ID_BYTES]; /* of the first connection */
    bool greeted;
    Souk__V1__ImportOpen open;
    Souk__V1__ImportRowsRequest greeting;
};

static struct souk_import *import_of(struct window *window)
{
    return CONTAINER_OF(window, struct souk_import, window);
}

/* The layout of the ack is frozen. */
struct import_ack {
    struct souk_import_ack ack;
    struct souk_import_people people;
};

const struct souk_import_people *souk_import_ack_people(const struct souk_import_ack *ack)
{
    return &CONTAINER_OF(ack, const struct import_ack, ack)->people;
}

static void import_acked(struct souk_import *import, const Souk__V1__ImportAck *ack)
{
    struct arena arena;
    struct souk_import_failure *failures;
    arena_init(&arena, NULL, 0, 0);
    failures = arena_zalloc(&arena, ack->n_failures * sizeof *failures);
    for (size_t i = 0; i < ack->n_failures; i++) {
        failures[i].line = ack->failures[i]->line;
        (void)item_status_decode(ack->failures[i]->status, &failures[i].status, NULL);
    }
    if (import->options.on_ack != NULL) {
        const struct import_ack told = {
            .ack = {.through_line = ack->through_line,
                    .applied = ack->applied,
                    .duplicates = ack->duplicates,
                    .failures = failures,
                    .failure_count = ack->n_failures},
            .people = {.erased = ack->erased, .consent_granted = ack->consent_granted}};
        import->options.on_ack(import->options.context, &told.ack);
    }
    arena_close(&arena);
}

static void import_opened(struct souk_import *import,
                          const Souk__V1__ImportOpened *opened)
{
    if (!import->greeted) {
        import->greeted = true;
        snprintf(import->cluster_id, sizeof import->cluster_id, "%s", opened->cluster_id);
    } else if (import->cluster_id[0] != '\0' && opened->cluster_id[0] != '\0' &&
               strcmp(import->cluster_id, opened->cluster_id) != 0) {
        window_refuse(&import->window, STATUS_SEQUENCE_GAP,
                      "the store was restored or replaced during the import and may lack "
                      "acknowledged rows; import again from the first row");
        return;
    }
    import->feature_level = opened->feature_level;
    window_greeted(&import->window, opened->credit);
}

static void import_message(struct rpc_stream *stream,
                           const Souk__V1__ImportRowsResponse *message, void *user)
{
    struct window *window = user;
    if (message->message_case == SOUK__V1__IMPORT_ROWS_RESPONSE__MESSAGE_OPENED) {
        import_opened(import_of(window), message->opened);
    } else if (message->message_case == SOUK__V1__IMPORT_ROWS_RESPONSE__MESSAGE_ACK) {
        /* Told first, so that nobody sees the import drained before its last ack. */
        import_acked(import_of(window), message->ack);
        if (!window_answered(window)) {
            rpc_stream_cancel(stream);
        }
    }
}

static struct rpc_stream *import_open(struct window *window, struct rpc_channel *channel)
{
    static const struct souk__v1__import_service__import_rows__callbacks callbacks = {
        .message = import_message,
        .events = {.writable = window_writable, .done = window_done},
    };
    return souk__v1__import_service__import_rows__open(channel, NULL, &callbacks, window);
}

static enum status import_transmit(struct rpc_stream *stream,
                                   const ProtobufCMessage *message)
{
    return souk__v1__import_service__import_rows__send_request(stream,
                                                               (const void *)message);
}

static void import_lost(struct window *window, const struct souk_error *error)
{
    struct souk_import *import = import_of(window);
    if (import->options.on_retry != NULL) {
        import->options.on_retry(import->options.context, error);
    }
}

enum souk_code souk_import_open(struct souk_client *client,
                                const struct souk_import_options *options,
                                struct souk_import **out_import,
                                struct souk_error *out_error)
{
    struct souk_import *import;
    struct window_kind kind = {import_open, import_transmit, NULL, import_lost};
    enum souk_code code;
    size_t size = options->import_id ? strlen(options->import_id) : 0;
    if (size == 0 || size > IDENTIFIER_BYTES_MAX) {
        return error_set(out_error, STATUS_INVALID, "import_id", "1 to %d characters",
                         IDENTIFIER_BYTES_MAX);
    }
    if (!client_enter(client)) {
        return error_set(out_error, STATUS_CANCELLED, "", "the client is being closed");
    }
    import = memory_zalloc(sizeof *import);
    import->options = *options;
    memcpy(import->import_id, options->import_id, size);
    souk__v1__import_open__init(&import->open);
    import->open.import_id = import->import_id;
    souk__v1__import_rows_request__init(&import->greeting);
    import->greeting.message_case = SOUK__V1__IMPORT_ROWS_REQUEST__MESSAGE_OPEN;
    import->greeting.open = &import->open;
    kind.greeting = &import->greeting.base;
    window_init(&import->window, client, &kind,
                options->window ? options->window : WINDOW_MESSAGES_MAX,
                options->outage_max_ms);
    code = window_open(&import->window, out_error);
    if (code != SOUK_OK) {
        souk_import_close(import);
        return code;
    }
    *out_import = import;
    return SOUK_OK;
}

uint32_t souk_import_feature_level(const struct souk_import *import)
{
    uint32_t level = import->feature_level;
    return level > 0 ? level : 1;
}

const char *souk_import_cluster_id(const struct souk_import *import)
{
    return import->cluster_id;
}

/* A oneof of one field, so that 0 is told from nothing. */
/* clang-format off */
API_ENCODER(import_stock, ImportStock, souk_import_stock,
    (TEXT, sku_id) (TEXT, location_id) (NUMBER, on_hand) (TEXT, reference) CHANGE_ROWS)

API_ENCODER(import_allotment, ImportAllotment, souk_import_allotment,
    (TEXT, sku_id) (TEXT, location_id) (MESSAGE, allotment, allotment, stock_allotment))

API_ENCODER(delivery, Delivery, souk_import_delivery,
    (TEXT, sku_id) (TEXT, location_id) (TEXT, reference) (NUMBER, quantity) (NUMBER, received)
    (TIME, expected_time) (NUMBER, transfer) (TEXT, transfer_lot))

API_ENCODER(lot_block, LotBlock, souk_import_lot_block, (TEXT, sku_id) (TEXT, lot) (TEXT, reason))

API_ENCODER(lot, Lot, souk_import_lot,
    (TEXT, sku_id) (TEXT, location_id) (TEXT, lot) (TEXT, serial) (TIME, expire_time) (NUMBER, on_hand)
    (NUMBER, damaged) (NUMBER, quality_control) (NUMBER, incoming))
/* clang-format on */

_Static_assert(sizeof(struct souk_import_stock_by_lot) <= sizeof(struct souk_sku) &&
                   sizeof(struct souk_import_full_event) <= sizeof(struct souk_sku) &&
                   sizeof(struct souk_import_routed_location) <=
                       sizeof(struct souk_sku) &&
                   sizeof(struct souk_import_list_price) <= sizeof(struct souk_sku) &&
                   sizeof(struct souk_persona_record) <= sizeof(struct souk_sku),
               "souk_import_row keeps its size");

static Souk__V1__Customer *import_customer(struct arena *arena,
                                           const struct souk_import_row *row)
{
    Souk__V1__Customer *out = customer_message(arena, &row->record.customer);
    for (size_t i = 0; i < row->update_mask_count; i++) {
        if (strcmp(convert_text(row->update_mask[i]), "consent.marketing_granted") != 0) {
            continue;
        }
        if (out->consent == NULL) {
            out->consent = arena_alloc(arena, sizeof *out->consent);
            souk__v1__consent__init(out->consent);
        }
        out->consent->_marketing_granted_case =
            SOUK__V1__CONSENT___MARKETING_GRANTED_MARKETING_GRANTED;
        out->consent->marketing_granted = row->record.marketing.marketing_granted;
    }
    return out;
}

static void import_routed_location(struct arena *arena, const struct souk_import_row *row,
                                   Souk__V1__ImportRow *out)
{
    const struct souk_location_routing *from = &row->record.routed_location.routing;
    Souk__V1__LocationRouting *routing = arena_alloc(arena, sizeof *routing);
    souk__v1__location_routing__init(routing);
    routing->priority = from->priority;
    routing->disabled = from->disabled;
    routing->supplied_by = convert_text(from->supplied_by);
    out->record_case = SOUK__V1__IMPORT_ROW__RECORD_LOCATION;
    out->location = location_message(arena, &row->record.routed_location.location);
    out->location->routing = routing;
    out->update_mask = convert_mask(arena, row->update_mask, row->update_mask_count);
}

static void import_kit(struct arena *arena, const struct souk_import_kit *from,
                       Souk__V1__ImportRow *out)
{
    static const char *const mask[] = {"kit"};
    Souk__V1__Kit *kit = arena_alloc(arena, sizeof *kit);
    souk__v1__kit__init(kit);
    kit->parts = arena_alloc(arena, (from->part_count + 1) * sizeof(void *));
    for (; kit->n_parts < from->part_count; kit->n_parts++) {
        Souk__V1__KitPart *part = kit->parts[kit->n_parts] =
            arena_alloc(arena, sizeof *part);
        souk__v1__kit_part__init(part);
        part->sku_id = convert_text(from->parts[kit->n_parts].sku_id);
        part->quantity = from->parts[kit->n_parts].quantity;
    }
    out->record_case = SOUK__V1__IMPORT_ROW__RECORD_SKU;
    out->sku =
        sku_message(arena, &(struct souk_sku){.sku_id = from->sku_id, .etag = "*"});
    out->sku->kit = kit;
    out->update_mask = convert_mask(arena, mask, 1);
}

static void import_stock_by_lot(struct arena *arena,
                                const struct souk_import_stock_by_lot *from,
                                Souk__V1__ImportRow *out)
{
    out->record_case = SOUK__V1__IMPORT_ROW__RECORD_STOCK;
    out->stock = import_stock_message(arena, &from->stock);
    out->stock->lots =
        (Souk__V1__Lot **)arena_alloc(arena, (from->lot_count + 1) * sizeof(void *));
    out->stock->n_lots = from->lot_count;
    for (size_t i = 0; i < from->lot_count; i++) {
        out->stock->lots[i] = lot_message(arena, &from->lots[i]);
    }
}

static void import_event(struct arena *arena, const struct souk_import_row *row,
                         Souk__V1__ImportRow *out)
{
    out->record_case = SOUK__V1__IMPORT_ROW__RECORD_EVENT;
    if (row->kind == SOUK_IMPORT_ATTRIBUTED_EVENT) {
        out->event = event_message(arena, &row->record.attributed_event.event);
        out->event->answer_id = convert_text(row->record.attributed_event.answer_id);
    } else if (row->kind == SOUK_IMPORT_FULL_EVENT) {
        out->event = event_message(arena, &row->record.full_event.event);
        out->event->answer_id = convert_text(row->record.full_event.answer_id);
        out->event->profile_id = convert_text(row->record.full_event.profile_id);
        out->event->hold_id = convert_text(row->record.full_event.hold_id);
    } else {
        out->event = event_message(arena, &row->record.event);
    }
}

static void import_row(struct arena *arena, const struct souk_import_row *row,
                       Souk__V1__ImportRow *out)
{

    switch (row->kind) {
    case SOUK_IMPORT_LOCATION:
        out->location = location_message(arena, &row->record.location);
        out->update_mask = convert_mask(arena, row->update_mask, row->update_mask_count);
        break;
    case SOUK_IMPORT_SKU:
    case SOUK_IMPORT_TRACKED_SKU:
    case SOUK_IMPORT_UNTRACKED_SKU:
    case SOUK_IMPORT_SKU_BY_LOT:
    case SOUK_IMPORT_SKU_BY_SERIAL:
        out->record_case = SOUK__V1__IMPORT_ROW__RECORD_SKU;
        out->sku = sku_tracked_message(arena, &row->record.sku, row->kind,
                                       row->update_mask, row->update_mask_count);
        out->update_mask = named_fields_set(arena, &out->sku->base, row->update_mask,
                                            row->update_mask_count);
        break;
    case SOUK_IMPORT_ROUTED_LOCATION:
        import_routed_location(arena, row, out);
        break;
    case SOUK_IMPORT_KIT:
        import_kit(arena, &row->record.kit, out);
        break;
    case SOUK_IMPORT_LIST_PRICE:
        out->record_case = SOUK__V1__IMPORT_ROW__RECORD_SKU;
        out->sku = sku_price_message(arena, &row->record.list_price, &out->update_mask);
        break;
    case SOUK_IMPORT_LOT:
        out->lot = lot_message(arena, &row->record.lot);
        break;
    case SOUK_IMPORT_LOT_BLOCK:
        out->lot_block = lot_block_message(arena, &row->record.lot_block);
        break;
    case SOUK_IMPORT_STOCK_BY_LOT:
        import_stock_by_lot(arena, &row->record.stock_by_lot, out);
        break;
    case SOUK_IMPORT_STOCK:
        out->stock = import_stock_message(arena, &row->record.stock);
        break;
    case SOUK_IMPORT_PRODUCT:
        out->product = product_message(arena, &row->record.product);
        out->update_mask = convert_mask(arena, row->update_mask, row->update_mask_count);
        break;
    case SOUK_IMPORT_ALLOTMENT:
        out->allotment = import_allotment_message(arena, &row->record.allotment);
        break;
    case SOUK_IMPORT_DELIVERY:
        out->delivery = delivery_message(arena, &row->record.delivery);
        break;
    case SOUK_IMPORT_IDENTIFIER:
        out->identifier = identifier_message(arena, &row->record.identifier);
        break;
    case SOUK_IMPORT_CUSTOMER:
        out->customer = import_customer(arena, row);
        out->update_mask = convert_mask(arena, row->update_mask, row->update_mask_count);
        break;
    case SOUK_IMPORT_PERSONA:
        out->persona = persona_record_message(arena, &row->record.persona);
        break;
    case SOUK_IMPORT_EVENT:
    case SOUK_IMPORT_ATTRIBUTED_EVENT:
    case SOUK_IMPORT_FULL_EVENT:
    default:
        import_event(arena, row, out);
        break;
    }
}

enum souk_code souk_import_send(struct souk_import *import,
                                const struct souk_import_row *rows, size_t row_count,
                                struct souk_error *out_error)
{
    Souk__V1__ImportRowsRequest request = SOUK__V1__IMPORT_ROWS_REQUEST__INIT;
    Souk__V1__ImportBatch batch = SOUK__V1__IMPORT_BATCH__INIT;
    Souk__V1__ImportRow *out;
    struct arena arena;
    void **pointers;
    enum souk_code code;
    if (row_count == 0 || row_count > SOUK_BATCH_MAX) {
        return error_set(out_error, STATUS_INVALID, "rows", "1 to %d in one message",
                         SOUK_BATCH_MAX);
    }
    arena_init(&arena, NULL, 0, 0);
    out = convert_array(&arena, row_count, sizeof *out, &pointers);
    for (size_t i = 0; i < row_count; i++) {
        souk__v1__import_row__init(&out[i]);
        out[i].line = rows[i].line;
        out[i].record_case = (Souk__V1__ImportRow__RecordCase)rows[i].kind;
        import_row(&arena, &rows[i], &out[i]);
    }
    batch.rows = (Souk__V1__ImportRow **)pointers;
    batch.n_rows = row_count;
    request.message_case = SOUK__V1__IMPORT_ROWS_REQUEST__MESSAGE_BATCH;
    request.batch = &batch;
    code = window_send(&import->window, &request.base, out_error);
    arena_close(&arena);
    return code;
}

enum souk_code souk_import_drain(struct souk_import *import, struct souk_error *out_error)
{
    return window_drain(&import->window, out_error);
}

void souk_import_close(struct souk_import *import)
{
    if (import != NULL) {
        struct souk_client *client = import->window.client;
        window_close(&import->window);
        free(import);
        client_leave(client);
    }
}

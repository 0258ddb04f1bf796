/* SPDX-License-Identifier: Apache-2.0 */
/* Expected deliveries, the dates of backorders, lots, and where a new hold's lines are in stock. */
#include "proto/souk/internal/v1/delivery.pb-c.h"
#include "proto/souk/internal/v1/lot.pb-c.h"
#include "proto/souk/internal/v1/sourcing.pb-c.h"
#include "shard/query/serve.h"
#include "shard/query/sku_types.h"

enum {
    LOT_PAGE_ROWS_MAX = 1000,
    SOURCING_RESPONSE_OPTIONS_MAX = 8192, /* long carts get fewer for each line */
};

/* clang-format off */
QUERY_CODEC(delivery_query, DeliveryQuery, delivery_query,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, reference) (NUMBER, page_size) (BYTES, page_token))

CODEC(listed_delivery, ListedDelivery, struct delivery_listed,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, reference) (NUMBER, quantity, delivery.quantity)
    (NUMBER, received, delivery.received) (NUMBER, expected_ms, delivery.expected_ms)
    (NUMBER, transfer, origin.transfer) (BYTES, lot, origin.lot))

QUERY_CODEC(delivery_page, DeliveryPage, delivery_page,
    (LIST, found, found, count, INVENTORY_PAGE_SIZE_MAX, listed_delivery) (BYTES, next_token))

QUERY_MESSAGE(hold_promises, HoldPromises)
/* clang-format on */

enum status serve_deliveries(struct query_context *context,
                             const struct delivery_query *request,
                             struct delivery_page *response)
{
    return inventory_deliveries(context->inventory, request, context->result.arena,
                                response);
}

enum status serve_promises(struct query_context *context,
                           const PB(HoldPromises) * request, PB(HoldPromises) * response)
{
    *response = *request;
    for (size_t i = 0; i < response->n_lines; i++) {
        PB(PromiseLine) *line = response->lines[i];
        const struct delivery_part part = {
            .hold_id = {response->hold_anchor, response->hold_unique},
            .sku_id = mapping_slice(line->sku_id),
            .location_id = mapping_slice(line->location_id),
            .ready = line->ready,
            .not_before_ms = line->not_before_ms};
        line->promise_ms =
            part.not_before_ms != 0
                ? inventory_part_promise(context->inventory, &part, context->now_ms)
                : inventory_hold_promise(context->inventory, part.hold_id, part.sku_id,
                                         part.location_id, context->now_ms);
    }
    return STATUS_OK;
}

/* clang-format off */
CODEC_FRAMED(message, lot_cursor, LotCursor, struct lot_cursor,
    (NUMBER, sku_hash) (BYTES, location_id) (NUMBER, expire_ms) (BYTES, name))

/* Without a page size only the filters are packed. Page tokens are bound to those bytes. */
QUERY_CODEC(lot_query, LotQuery, lot_query,
    (CHECK, in->cursor != NULL && in->page_size > 0 && in->page_size <= LOT_PAGE_ROWS_MAX, STATUS_INVALID)
    (BYTES, sku_id) (BYTES, location_id) (BYTES, lot) (NUMBER, expire_before_ms) (NUMBER, serials) (NUMBER, blocked)
    (NUMBER, page_size) (OPTIONAL, cursor, cursor, lot_cursor, in->page_size > 0))

CODEC(listed_lot, ListedLot, struct inventory_lot,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, lot) (BYTES, serial) (BYTES, block_reason) (NUMBER, expire_ms)
    (NUMBER, on_hand, buckets[STOCK_BUCKET_ON_HAND])
    (NUMBER, damaged, buckets[STOCK_BUCKET_DAMAGED])
    (NUMBER, quality_control, buckets[STOCK_BUCKET_QUALITY_CONTROL])
    (NUMBER, incoming, buckets[STOCK_BUCKET_INCOMING]))

QUERY_CODEC(lot_page, LotPage, lot_page,
    (LIST, lots, rows, count, LOT_PAGE_ROWS_MAX, listed_lot) (FLAGGED, next, next, lot_cursor, more))
/* clang-format on */

enum status lot_cursor_pack(const struct lot_cursor *cursor, struct arena *arena,
                            struct slice *out_bytes)
{
    return lot_cursor_to_bytes(cursor, arena, out_bytes);
}

enum status lot_cursor_unpack(struct slice bytes, struct arena *arena,
                              struct lot_cursor *out_cursor)
{
    return lot_cursor_from_bytes(bytes, arena, out_cursor);
}

enum status serve_lots(struct query_context *context, const struct lot_query *request,
                       struct lot_page *response)
{
    response->rows =
        arena_alloc(context->scratch, request->page_size * sizeof *response->rows);
    return inventory_lots_list(context->inventory, request, response);
}

/* clang-format off */
CODEC(sourcing_option, SourcingOption, struct sourcing_offer,
    (NUMBER, line) (BYTES, location_id, option.location_id) (NUMBER, priority, option.priority)
    (NUMBER, distance_m, option.distance_m) (NUMBER, units, option.units))

QUERY_CODEC(sourcing_options, SourcingOptions, sourcing_offers,
    (LIST, options, offers, count, UINT32_MAX, sourcing_option))
/* clang-format on */

/* The request is the hold's log command. */
enum status serve_sourcing(struct query_context *context, const struct slice *request,
                           struct sourcing_offers *response)
{
    struct sourcing_option options[SOURCING_OPTIONS_MAX];
    struct inventory_command command;
    TRY(context->decode_command(*request, context->result.arena, &command));
    const struct inventory_hold_create *hold = &command.hold_create;
    if (command.kind != INVENTORY_HOLD_CREATE || hold->line_count == 0) {
        return STATUS_INVALID;
    }
    size_t most = SOURCING_RESPONSE_OPTIONS_MAX / hold->line_count + 1;
    most = most < SOURCING_OPTIONS_MAX ? most : SOURCING_OPTIONS_MAX;
    for (uint32_t line = 0; line < hold->line_count; line++) {
        uint32_t count =
            inventory_sourcing(context->inventory, hold, &hold->lines[line], options);
        for (uint32_t i = 0; i < count && (i < most || hold->allow_split); i++) {
            *QUERY_APPEND(context->scratch, response->offers, response->count) =
                (struct sourcing_offer){options[i], line};
        }
    }
    return STATUS_OK;
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/delivery_message.h"

#include "proto/souk/internal/v1/delivery.pb-c.h"
#include "shard/replica/codec.h"

/* clang-format off */
CODEC_FRAMED(message, delivery_query, DeliveryQuery, struct delivery_query,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, reference) (NUMBER, page_size) (BYTES, page_token))

CODEC(listed_delivery, ListedDelivery, struct delivery_listed,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, reference) (NUMBER, quantity, delivery.quantity)
    (NUMBER, received, delivery.received) (NUMBER, expected_ms, delivery.expected_ms)
    (NUMBER, transfer, origin.transfer) (BYTES, lot, origin.lot))

CODEC_FRAMED(message, delivery_page, DeliveryPage, struct delivery_page,
    (LIST, found, found, count, INVENTORY_PAGE_SIZE_MAX, listed_delivery) (BYTES, next_token))
/* clang-format on */

enum status deliveries_request_pack(const struct delivery_query *query,
                                    struct arena *arena, struct replica_query *out_query)
{
    return delivery_query_to_bytes(query, arena,
                                   codec_query(REPLICA_METHOD_DELIVERIES, out_query));
}

enum status deliveries_response_unpack(struct slice response, struct arena *arena,
                                       struct delivery_page *out)
{
    return delivery_page_from_bytes(response, arena, out);
}

enum status deliveries_serve(const struct inventory *inventory, struct slice request,
                             struct arena *arena, struct slice *out_response)
{
    struct delivery_query query;
    struct delivery_page page;
    TRY(delivery_query_from_bytes(request, arena, &query));
    TRY(inventory_deliveries(inventory, &query, arena, &page));
    return delivery_page_to_bytes(&page, arena, out_response);
}

enum status promises_serve(const struct inventory *inventory, struct slice request,
                           int64_t now_ms, struct arena *arena,
                           struct slice *out_response)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__hold_promises__descriptor, request, arena,
                       &message));
    const PB(HoldPromises) *asked = (const void *)message;
    for (size_t i = 0; i < asked->n_lines; i++) {
        PB(PromiseLine) *line = asked->lines[i];
        const struct delivery_part part = {
            .hold_id = {asked->hold_anchor, asked->hold_unique},
            .sku_id = mapping_slice(line->sku_id),
            .location_id = mapping_slice(line->location_id),
            .ready = line->ready,
            .not_before_ms = line->not_before_ms};
        line->promise_ms =
            part.not_before_ms != 0
                ? inventory_part_promise(inventory, &part, now_ms)
                : inventory_hold_promise(inventory, part.hold_id, part.sku_id,
                                         part.location_id, now_ms);
    }
    return message_pack(message, arena, out_response);
}

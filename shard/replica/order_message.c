/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/order_message.h"

#include "proto/souk/internal/v1/buyer.pb-c.h"
#include "shard/customer/persona.h"
#include "shard/inventory/inventory.h"
#include "shard/replica/codec.h"
#include "shard/replica/replica.h"

bool order_take_report(struct inventory *inventory, uint64_t now_us,
                       struct arena *scratch, struct replica_parcel *out_parcel)
{
    struct customer_command command = {.kind = CUSTOMER_SALE};
    if (!inventory_take_sale(inventory, now_us, &command.sale)) {
        return false;
    }
    out_parcel->kind = REPLICA_CUSTOMER;
    out_parcel->hash = command.identity.anchor = command.sale.route;
    return command_encode_customer(&command, scratch, &out_parcel->command) == STATUS_OK;
}

bool order_take_ack(struct customer_shard *shard, struct arena *scratch,
                    struct replica_parcel *out_parcel)
{
    struct order_ack ack;
    if (!orders_take_ack(shard, &ack)) {
        return false;
    }
    const struct inventory_command command = {
        .kind = INVENTORY_SALE_ACK,
        .identity.anchor = ack.hold_id.high,
        .hold_message = {.hold_id = {ack.hold_id.high, ack.hold_id.low},
                         .version = ack.version}};
    out_parcel->kind = REPLICA_SKU;
    out_parcel->hash = ack.hold_id.high;
    return command_encode_sku(&command, scratch, &out_parcel->command) == STATUS_OK;
}

/* --- Reads --------------------------------------------------------------------------------- */

enum {
    BUYERS_MAX = 1000,
};

struct order_list_query {
    struct hash128 actor;
    struct order_place after;
    uint32_t count;
};

struct order_places {
    const struct order_place *places;
    uint32_t count;
};

struct order_buyer {
    uint32_t index;
    struct hash128 actor;
    struct slice sealed_id;
    struct slice customer_id;
    struct hash128 owner;
};

struct order_buyers {
    const struct order_buyer *buyers;
    uint32_t count;
};

/* clang-format off */
CODEC(order_place, OrderPlace, struct order_place, (NUMBER, placed_ms) (HALVES, hold, hold_id))
CODEC_FRAMED(message, order_list_request, OrderListRequest, struct order_list_query,
    (CHECK, in->count <= ORDERS_PAGE_MAX, STATUS_INVALID)
    (HALVES, actor, actor) (MESSAGE, after, after, order_place) (NUMBER, count))
CODEC_FRAMED(message, order_places, OrderPlaces, struct order_places,
    (LIST, places, places, count, BUYERS_MAX, order_place))
CODEC(order_buyer, OrderBuyer, struct order_buyer,
    (NUMBER, index) (NUMBER, actor_high, actor.high) (BYTES, sealed_id) (BYTES, customer_id)
    (HALVES, owner, owner))
CODEC_FRAMED(message, order_buyers, OrderBuyers, struct order_buyers,
    (LIST, buyers, buyers, count, BUYERS_MAX, order_buyer))
/* clang-format on */

enum status order_list_serve(const struct customer_shard *shard, struct slice request,
                             struct arena *arena, struct slice *out_response)
{
    struct order_place places[ORDERS_PAGE_MAX];
    struct order_list_query query;
    TRY(order_list_request_from_bytes(request, arena, &query));
    const struct order_places found = {
        places, orders_list(shard, query.actor, &query.after, query.count, places)};
    return order_places_to_bytes(&found, arena, out_response);
}

enum status order_buyers_serve(const struct customer_shard *shard, struct slice request,
                               struct arena *arena, struct slice *out_response)
{
    struct order_places asked;
    TRY(order_places_from_bytes(request, arena, &asked));
    struct order_buyer *buyers = arena_zalloc(arena, (asked.count + 1) * sizeof *buyers);
    struct order_buyers found = {buyers, 0};
    TRY(buyers != NULL ? STATUS_OK : STATUS_TOO_LARGE);
    for (uint32_t i = 0; i < asked.count; i++) {
        struct order_buyer *buyer = &buyers[found.count];
        struct customer_profile profile;
        if (!orders_buyer(shard, asked.places[i].hold_id, &buyer->actor,
                          &buyer->sealed_id)) {
            continue;
        }
        if (buyer->sealed_id.size == 0 &&
            customer_get(shard, buyer->actor, arena, &profile) == STATUS_OK) {
            buyer->customer_id = profile.customer_id;
        }
        buyer->owner = persona_linked_owner(shard, buyer->actor);
        buyer->index = i;
        found.count++;
    }
    return order_buyers_to_bytes(&found, arena, out_response);
}

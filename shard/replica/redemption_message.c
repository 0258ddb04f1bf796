/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/redemption_message.h"

#include "proto/souk/internal/v1/redemption.pb-c.h"
#include "shard/price/buyer.h"
#include "shard/replica/command_private.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

static enum status query_pack(enum replica_method method, const ProtobufCMessage *request,
                              struct arena *arena, struct replica_query *out_query)
{
    *out_query =
        (struct replica_query){.kind = REPLICA_QUERY_MESSAGE, .message.method = method};
    return message_pack(request, arena, &out_query->message.request);
}

/* --- Uses ---------------------------------------------------------------------------------- */

enum status uses_request_pack(const struct uses_query *query, struct arena *arena,
                              struct replica_query *out_query)
{
    PB(PromotionUsesRequest) request = SOUK__INTERNAL__V1__PROMOTION_USES_REQUEST__INIT;
    uint64_t replaced[2 * INVENTORY_REPLACES_MAX];
    for (uint32_t i = 0; i < query->replaced_count && i < INVENTORY_REPLACES_MAX; i++) {
        replaced[request.n_replaced++] = query->replaced[i].anchor;
        replaced[request.n_replaced++] = query->replaced[i].unique;
    }
    request.replaced = replaced;
    request.keys = (uint64_t *)(uintptr_t)query->keys;
    request.n_keys = query->key_count;
    request.buyer_high = query->buyer.high;
    request.buyer_low = query->buyer.low;
    return query_pack(REPLICA_METHOD_PROMOTION_USES, &request.base, arena, out_query);
}

enum status uses_serve(const struct inventory *inventory, struct slice request,
                       struct arena *arena, struct slice *out_response)
{
    PB(PromotionUsesResponse)
    response = SOUK__INTERNAL__V1__PROMOTION_USES_RESPONSE__INIT;
    struct inventory_hold_id replaced[INVENTORY_REPLACES_MAX];
    uint32_t count = 0;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__promotion_uses_request__descriptor, request,
                       arena, &message));
    const PB(PromotionUsesRequest) *in = (const void *)message;
    const struct hash128 buyer = {.high = in->buyer_high, .low = in->buyer_low};
    for (size_t i = 0; i + 1 < in->n_replaced && count < INVENTORY_REPLACES_MAX; i += 2) {
        replaced[count++] =
            (struct inventory_hold_id){in->replaced[i], in->replaced[i + 1]};
    }
    response.uses = command_array(arena, 2 * in->n_keys, sizeof *response.uses);
    if (response.uses == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_keys; i++) {
        struct promotion_uses uses =
            redemption_uses(inventory, in->keys[i], buyer, replaced, count);
        response.uses[response.n_uses++] = uses.total;
        response.uses[response.n_uses++] = uses.by_buyer;
    }
    return message_pack(&response.base, arena, out_response);
}

enum status uses_response_unpack(struct slice response, struct arena *arena,
                                 uint32_t key_count, struct promotion_uses *out_uses)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__promotion_uses_response__descriptor, response,
                       arena, &message));
    const PB(PromotionUsesResponse) *in = (const void *)message;
    if (in->n_uses != 2 * (size_t)key_count) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < key_count; i++) {
        out_uses[i] = (struct promotion_uses){in->uses[2 * i], in->uses[2 * i + 1]};
    }
    return STATUS_OK;
}

/* --- Redemptions --------------------------------------------------------------------------- */

void redemption_id_encode(const struct redemption_id *id,
                          uint8_t out[REDEMPTION_ID_BYTES])
{
    store_be64(out, (uint64_t)id->create_ms);
    store_be64(out + 8, id->hold_id.anchor);
    store_be64(out + 16, id->hold_id.unique);
    store_be64(out + 24, id->key);
}

struct redemption_id redemption_id_decode(struct slice bytes)
{
    if (bytes.size != REDEMPTION_ID_BYTES) {
        return (struct redemption_id){0};
    }
    return (struct redemption_id){
        .create_ms = (int64_t)load_be64(bytes.data),
        .hold_id = {load_be64(bytes.data + 8), load_be64(bytes.data + 16)},
        .key = load_be64(bytes.data + 24)};
}

enum status redemptions_request_pack(const struct redemption_query *query,
                                     struct arena *arena, struct replica_query *out_query)
{
    PB(RedemptionsRequest) request = SOUK__INTERNAL__V1__REDEMPTIONS_REQUEST__INIT;
    uint8_t after[REDEMPTION_ID_BYTES];
    redemption_id_encode(&query->after, after);
    request.key = query->key;
    request.buyer_high = query->buyer.high;
    request.buyer_low = query->buyer.low;
    request.hold_anchor = query->hold_id.anchor;
    request.hold_unique = query->hold_id.unique;
    request.reference = command_bytes(query->reference);
    request.after = command_bytes(slice_of(after, sizeof after));
    request.count = query->count;
    return query_pack(REPLICA_METHOD_REDEMPTIONS, &request.base, arena, out_query);
}

static enum status page_pack(const struct redemption *found, uint32_t count,
                             uint32_t most, PB(RedemptionsResponse) * response,
                             struct arena *arena)
{
    PB(StoredRedemption) *items = command_array(arena, count, sizeof *items);
    uint8_t *ids = command_array(arena, count, REDEMPTION_ID_BYTES);
    size_t i = 0;
    response->redemptions = command_array(arena, count, sizeof(void *));
    if (items == NULL || ids == NULL || response->redemptions == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t bytes = 0; i < count && i < most && bytes < REDEMPTION_PAGE_BYTES; i++) {
        uint8_t *id = ids + i * REDEMPTION_ID_BYTES;
        redemption_id_encode(&found[i].id, id);
        souk__internal__v1__stored_redemption__init(&items[i]);
        items[i].id = command_bytes(slice_of(id, REDEMPTION_ID_BYTES));
        items[i].state = found[i].state;
        items[i].given_back = found[i].given_back;
        items[i].reference = command_bytes(found[i].reference);
        items[i].prices = command_bytes(found[i].prices);
        response->redemptions[i] = &items[i];
        bytes += found[i].prices.size;
    }
    response->n_redemptions = i;
    response->more = i < count;
    return STATUS_OK;
}

enum status redemptions_serve(const struct inventory *inventory, struct slice request,
                              struct arena *arena, struct slice *out_response)
{
    PB(RedemptionsResponse) response = SOUK__INTERNAL__V1__REDEMPTIONS_RESPONSE__INIT;
    struct redemption *found;
    uint32_t count;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__redemptions_request__descriptor, request,
                       arena, &message));
    const PB(RedemptionsRequest) *in = (const void *)message;
    if (in->count == 0 || in->count > REDEMPTION_PAGE_MAX) {
        return STATUS_INVALID;
    }
    const struct redemption_query query = {
        .key = in->key,
        .buyer = {.high = in->buyer_high, .low = in->buyer_low},
        .hold_id = {in->hold_anchor, in->hold_unique},
        .reference = command_slice(in->reference),
        .after = redemption_id_decode(command_slice(in->after)),
        .count = in->count + 1};
    TRY(redemption_list(inventory, &query, arena, &found, &count));
    TRY(page_pack(found, count, in->count, &response, arena));
    response.total_uses = redemption_uses(inventory, in->key, query.buyer, NULL, 0).total;
    return message_pack(&response.base, arena, out_response);
}

enum status redemptions_response_unpack(struct slice response, struct arena *arena,
                                        struct redemption_page *out_page)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__redemptions_response__descriptor, response,
                       arena, &message));
    const PB(RedemptionsResponse) *in = (const void *)message;
    struct redemption *found = command_array(arena, in->n_redemptions, sizeof *found);
    if (found == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (in->more && in->n_redemptions == 0) {
        return STATUS_CHECKSUM;
    }
    for (size_t i = 0; i < in->n_redemptions; i++) {
        const PB(StoredRedemption) *item = in->redemptions[i];
        if (item->state > HOLD_STATE_CANCELLED) {
            return STATUS_CHECKSUM;
        }
        found[i] =
            (struct redemption){.id = redemption_id_decode(command_slice(item->id)),
                                .state = (enum hold_state)item->state,
                                .given_back = item->given_back,
                                .reference = command_slice(item->reference),
                                .prices = command_slice(item->prices)};
    }
    *out_page = (struct redemption_page){found, (uint32_t)in->n_redemptions, in->more,
                                         in->total_uses};
    return STATUS_OK;
}

/* --- Buyers -------------------------------------------------------------------------------- */

enum status buyers_request_pack(const struct hash128 *buyers, uint32_t count,
                                struct arena *arena, struct replica_query *out_query)
{
    PB(BuyersRequest) request = SOUK__INTERNAL__V1__BUYERS_REQUEST__INIT;
    request.buyers = command_array(arena, 2 * (size_t)count, sizeof *request.buyers);
    if (request.buyers == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        request.buyers[request.n_buyers++] = buyers[i].high;
        request.buyers[request.n_buyers++] = buyers[i].low;
    }
    return query_pack(REPLICA_METHOD_BUYERS, &request.base, arena, out_query);
}

enum status buyers_serve(const struct customer_shard *shard, struct slice request,
                         struct arena *arena, struct slice *out_response)
{
    PB(BuyersResponse) response = SOUK__INTERNAL__V1__BUYERS_RESPONSE__INIT;
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__buyers_request__descriptor, request, arena,
                       &message));
    const PB(BuyersRequest) *in = (const void *)message;
    response.n_customer_ids = in->n_buyers / 2;
    response.customer_ids =
        command_array(arena, response.n_customer_ids, sizeof *response.customer_ids);
    if (response.customer_ids == NULL || response.n_customer_ids > REDEMPTION_PAGE_MAX) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < response.n_customer_ids; i++) {
        const struct hash128 buyer = {.high = in->buyers[2 * i],
                                      .low = in->buyers[2 * i + 1]};
        struct arena profiles; /* with their attributes, which may be large */
        struct slice id;
        arena_init(&profiles, NULL, 0, 0);
        enum status status = buyer_resolve(shard, buyer, &profiles, &id);
        struct slice copy = arena_slice(arena, id);
        arena_close(&profiles);
        if (status != STATUS_OK || copy.size != id.size) {
            return status != STATUS_OK ? status : STATUS_TOO_LARGE;
        }
        response.customer_ids[i] = command_bytes(copy);
    }
    return message_pack(&response.base, arena, out_response);
}

enum status buyers_response_unpack(struct slice response, struct arena *arena,
                                   uint32_t count, struct slice *out_customer_ids)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__buyers_response__descriptor, response, arena,
                       &message));
    const PB(BuyersResponse) *in = (const void *)message;
    if (in->n_customer_ids != count) {
        return STATUS_CHECKSUM;
    }
    for (uint32_t i = 0; i < count; i++) {
        out_customer_ids[i] = command_slice(in->customer_ids[i]);
    }
    return STATUS_OK;
}

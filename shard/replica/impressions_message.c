/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/impressions_message.h"

#include "proto/souk/internal/v1/merchandising.pb-c.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum status impressions_request_pack(struct hash128 actor, int64_t after_ms,
                                     struct arena *arena, struct slice *out_request)
{
    PB(ImpressionsRequest) request = SOUK__INTERNAL__V1__IMPRESSIONS_REQUEST__INIT;
    request.actor_high = actor.high;
    request.actor_low = actor.low;
    request.after_ms = after_ms;
    return message_pack(&request.base, arena, out_request);
}

enum status impressions_request_actor(struct slice request, struct hash128 *out_actor)
{
    _Alignas(max_align_t) uint8_t memory[256];
    ProtobufCMessage *message;
    struct arena arena;
    arena_init(&arena, memory, sizeof memory, 0);
    enum status status = message_unpack(
        &souk__internal__v1__impressions_request__descriptor, request, &arena, &message);
    if (status == STATUS_OK) {
        const PB(ImpressionsRequest) *in = (const void *)message;
        *out_actor = (struct hash128){.high = in->actor_high, .low = in->actor_low};
    }
    arena_close(&arena);
    return status;
}

enum status impressions_serve(const struct customer_shard *shard, struct slice request,
                              struct arena *arena, struct slice *out_response)
{
    PB(ImpressionsResponse) response = SOUK__INTERNAL__V1__IMPRESSIONS_RESPONSE__INIT;
    const struct customer_impression *found;
    ProtobufCMessage *message;
    uint32_t count;
    TRY(message_unpack(&souk__internal__v1__impressions_request__descriptor, request,
                       arena, &message));
    const PB(ImpressionsRequest) *in = (const void *)message;
    const struct hash128 actor = {.high = in->actor_high, .low = in->actor_low};
    TRY(customer_impressions(shard, actor, in->after_ms, arena, &found, &count));
    response.sku_hashes = mapping_array(arena, count, sizeof *response.sku_hashes);
    response.times_ms = mapping_array(arena, count, sizeof *response.times_ms);
    if (response.sku_hashes == NULL || response.times_ms == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        response.sku_hashes[response.n_sku_hashes++] = found[i].sku_hash;
        response.times_ms[response.n_times_ms++] = found[i].at_ms;
    }
    return message_pack(&response.base, arena, out_response);
}

enum status
impressions_response_unpack(struct slice response, struct arena *arena,
                            const struct customer_impression **out_impressions,
                            uint32_t *out_count)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__impressions_response__descriptor, response,
                       arena, &message));
    const PB(ImpressionsResponse) *in = (const void *)message;
    if (in->n_sku_hashes != in->n_times_ms ||
        in->n_sku_hashes > CUSTOMER_IMPRESSIONS_MAX) {
        return STATUS_CHECKSUM;
    }
    struct customer_impression *found =
        mapping_array(arena, in->n_sku_hashes, sizeof *found);
    if (found == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_sku_hashes; i++) {
        found[i] = (struct customer_impression){in->sku_hashes[i], in->times_ms[i]};
    }
    *out_impressions = found;
    *out_count = (uint32_t)in->n_sku_hashes;
    return STATUS_OK;
}

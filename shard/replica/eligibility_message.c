/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/eligibility_message.h"

#include "proto/souk/internal/v1/eligibility.pb-c.h"
#include "shard/replica/message.h"

/* protobuf-c does not write through the pointers of a message that it packs. */
static void *borrowed(const void *data)
{
    union {
        const void *given;
        void *lent;
    } pointer = {.given = data};
    return pointer.lent;
}

static ProtobufCBinaryData bytes_of(struct slice slice)
{
    return (ProtobufCBinaryData){.len = slice.size, .data = borrowed(slice.data)};
}

static struct slice bytes_slice(ProtobufCBinaryData bytes)
{
    return slice_of(bytes.data, bytes.len);
}

/* --- ELIGIBLE ------------------------------------------------------------------------ */

enum status eligible_request_pack(const struct eligibility_query *query,
                                  struct arena *arena, struct slice *out_request)
{
    Souk__Internal__V1__EligibleRequest request =
        SOUK__INTERNAL__V1__ELIGIBLE_REQUEST__INIT;
    request.location_ids =
        arena_alloc(arena, (query->location_count + 1) * sizeof *request.location_ids);
    if (request.location_ids == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < query->location_count; i++) {
        request.location_ids[request.n_location_ids++] = bytes_of(query->location_ids[i]);
    }
    request.filter = bytes_of(query->filter);
    request.in_stock = query->in_stock;
    request.channel = bytes_of(query->demand.channel);
    request.quantity = query->demand.quantity;
    request.allow_backorder = query->demand.allow_backorder;
    request.without_terms = borrowed(query->without);
    request.n_without_terms = query->without_count;
    request.from_hash = query->from;
    request.limit = query->limit;
    request.candidates_max = query->candidates_max;
    request.with_create_ms = query->with_create_ms;
    return message_pack(&request.base, arena, out_request);
}

static enum status eligible_request_unpack(struct slice bytes, struct arena *arena,
                                           struct eligibility_query *out_query)
{
    ProtobufCMessage *message = NULL;
    TRY(message_unpack(&souk__internal__v1__eligible_request__descriptor, bytes, arena,
                       &message));
    const Souk__Internal__V1__EligibleRequest *request = (const void *)message;
    struct slice *ids = arena_alloc(arena, (request->n_location_ids + 1) * sizeof *ids);
    if (ids == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < request->n_location_ids; i++) {
        ids[i] = bytes_slice(request->location_ids[i]);
    }
    *out_query = (struct eligibility_query){
        .filter = bytes_slice(request->filter),
        .in_stock = request->in_stock,
        .location_ids = ids,
        .location_count = (uint32_t)request->n_location_ids,
        .demand = {.channel = bytes_slice(request->channel),
                   .quantity = request->quantity,
                   .allow_backorder = request->allow_backorder},
        .without = request->without_terms,
        .without_count = (uint32_t)request->n_without_terms,
        .from = request->from_hash,
        .limit = request->limit,
        .candidates_max = request->candidates_max,
        .with_create_ms = request->with_create_ms};
    return STATUS_OK;
}

enum status eligible_serve(const struct inventory *inventory, struct slice request,
                           struct arena *arena, struct slice *out_response)
{
    Souk__Internal__V1__EligibleResponse response =
        SOUK__INTERNAL__V1__ELIGIBLE_RESPONSE__INIT;
    struct eligibility_query query;
    struct eligibility_slice slice;
    TRY(eligible_request_unpack(request, arena, &query));
    TRY(inventory_eligible(inventory, &query, arena, &slice));
    response.candidates = slice.candidates;
    response.sku_hashes = borrowed(slice.hashes);
    response.n_sku_hashes = slice.count;
    response.create_ms = borrowed(slice.create_ms);
    response.n_create_ms = slice.create_ms != NULL ? slice.count : 0;
    response.filtered = slice.filtered;
    response.not_sellable = slice.not_sellable;
    response.more = slice.more;
    response.next_hash = slice.next;
    response.channel_unserved = slice.channel_unserved;
    response.location_missing = slice.location_missing;
    return message_pack(&response.base, arena, out_response);
}

enum status eligible_response_unpack(struct slice response, struct arena *arena,
                                     const struct eligibility_slice **out_slice)
{
    ProtobufCMessage *message = NULL;
    TRY(message_unpack(&souk__internal__v1__eligible_response__descriptor, response,
                       arena, &message));
    const Souk__Internal__V1__EligibleResponse *from = (const void *)message;
    if (from->n_sku_hashes > ELIGIBILITY_SLICE_MAX ||
        (from->n_create_ms != 0 && from->n_create_ms != from->n_sku_hashes)) {
        return STATUS_CHECKSUM;
    }
    const struct eligibility_slice slice = {
        .candidates = from->candidates,
        .filtered = from->filtered,
        .not_sellable = from->not_sellable,
        .hashes = from->sku_hashes,
        .create_ms = from->n_create_ms > 0 ? from->create_ms : NULL,
        .count = (uint32_t)from->n_sku_hashes,
        .more = from->more,
        .next = from->next_hash,
        .channel_unserved = from->channel_unserved,
        .location_missing = from->location_missing};
    *out_slice = arena_copy(arena, &slice, sizeof slice);
    return *out_slice != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

/* --- IDENTIFY ------------------------------------------------------------------------ */

enum status identify_request_pack(const uint64_t *hashes, uint32_t count,
                                  struct arena *arena, struct slice *out_request)
{
    Souk__Internal__V1__IdentifyRequest request =
        SOUK__INTERNAL__V1__IDENTIFY_REQUEST__INIT;
    request.hashes = borrowed(hashes);
    request.n_hashes = count;
    return message_pack(&request.base, arena, out_request);
}

enum status identify_serve(const struct inventory *inventory, struct slice request,
                           struct arena *arena, struct slice *out_response)
{
    Souk__Internal__V1__IdentifyResponse response =
        SOUK__INTERNAL__V1__IDENTIFY_RESPONSE__INIT;
    ProtobufCMessage *message = NULL;
    TRY(message_unpack(&souk__internal__v1__identify_request__descriptor, request, arena,
                       &message));
    const Souk__Internal__V1__IdentifyRequest *from = (const void *)message;
    if (from->n_hashes > ELIGIBILITY_LOOKUP_MAX) {
        return STATUS_INVALID;
    }
    response.sku_hashes = arena_alloc(arena, (2 * from->n_hashes + 1) * sizeof(uint64_t));
    if (response.sku_hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    response.product_terms = response.sku_hashes + from->n_hashes;
    response.n_sku_hashes = response.n_product_terms = from->n_hashes;
    for (size_t i = 0; i < from->n_hashes; i++) {
        struct eligibility_identity identity =
            inventory_identify(inventory, from->hashes[i]);
        response.sku_hashes[i] = identity.sku_hash;
        response.product_terms[i] = identity.product;
    }
    return message_pack(&response.base, arena, out_response);
}

enum status identify_response_unpack(struct slice response, uint32_t count,
                                     struct arena *arena,
                                     const struct eligibility_identity **out_identities)
{
    ProtobufCMessage *message = NULL;
    TRY(message_unpack(&souk__internal__v1__identify_response__descriptor, response,
                       arena, &message));
    const Souk__Internal__V1__IdentifyResponse *from = (const void *)message;
    if (from->n_sku_hashes != count || from->n_product_terms != count) {
        return STATUS_CHECKSUM;
    }
    struct eligibility_identity *all = arena_alloc(arena, (count + 1) * sizeof *all);
    if (all == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        all[i] = (struct eligibility_identity){.sku_hash = from->sku_hashes[i],
                                               .product = from->product_terms[i]};
    }
    *out_identities = all;
    return STATUS_OK;
}

/* --- SIMILAR ------------------------------------------------------------------------- */

enum status similar_request_pack(const struct content_query *query, struct arena *arena,
                                 struct slice *out_request)
{
    Souk__Internal__V1__SimilarRequest request =
        SOUK__INTERNAL__V1__SIMILAR_REQUEST__INIT;
    struct buffer encoded;
    buffer_init(&encoded);
    content_query_encode(query, &encoded);
    request.query = bytes_of(slice_of(encoded.data, encoded.size));
    request.sku_hashes = borrowed(query->within->hashes);
    request.n_sku_hashes = query->within->count;
    enum status status = message_pack(&request.base, arena, out_request);
    buffer_close(&encoded);
    return status;
}

enum status similar_serve(const struct content_index *index,
                          const struct degree_table *tokens, struct slice request,
                          struct arena *arena, struct slice *out_response)
{
    Souk__Internal__V1__SimilarResponse response =
        SOUK__INTERNAL__V1__SIMILAR_RESPONSE__INIT;
    ProtobufCMessage *message = NULL;
    struct content_query query;
    struct recommend_partial partial;
    struct buffer encoded;
    TRY(message_unpack(&souk__internal__v1__similar_request__descriptor, request, arena,
                       &message));
    const Souk__Internal__V1__SimilarRequest *from = (const void *)message;
    const struct sku_set within = {.hashes = from->sku_hashes,
                                   .count = (uint32_t)from->n_sku_hashes};
    TRY(content_query_decode(bytes_slice(from->query), arena, &query));
    if (tokens == NULL) {
        return message_pack(&response.base, arena, out_response);
    }
    query.within = &within;
    TRY(content_search(index, tokens, &query, arena, &partial));
    buffer_init(&encoded);
    recommend_partial_encode(&partial, &encoded);
    response.partial = bytes_of(slice_of(encoded.data, encoded.size));
    enum status status = message_pack(&response.base, arena, out_response);
    buffer_close(&encoded);
    return status;
}

enum status similar_response_unpack(struct slice response, struct arena *arena,
                                    const struct recommend_sku_found **out_found)
{
    ProtobufCMessage *message = NULL;
    TRY(message_unpack(&souk__internal__v1__similar_response__descriptor, response, arena,
                       &message));
    const Souk__Internal__V1__SimilarResponse *from = (const void *)message;
    struct recommend_sku_found *found = arena_zalloc(arena, sizeof *found);
    if (found == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (from->partial.len > 0) {
        TRY(recommend_partial_decode(bytes_slice(from->partial), arena, &found->content));
        found->sources = 1U << RECOMMEND_SOURCE_CONTENT;
    }
    *out_found = found;
    return STATUS_OK;
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/eligibility_message.h"

#include "proto/souk/internal/v1/eligibility.pb-c.h"
#include "shard/recommend/matches.h"
#include "shard/replica/codec.h"

/* --- ELIGIBLE ------------------------------------------------------------------------ */

/* The times go with the hashes, if they were requested. */
static enum status times_encode(const struct eligibility_slice *in,
                                PB(EligibleResponse) * out, struct arena *arena)
{
    (void)arena;
    out->create_ms = mapping_borrow(in->create_ms);
    out->n_create_ms = in->create_ms != NULL ? in->count : 0;
    return STATUS_OK;
}

static enum status times_decode(const PB(EligibleResponse) * in,
                                struct eligibility_slice *out, struct arena *arena)
{
    (void)arena;
    out->create_ms = in->n_create_ms > 0 ? in->create_ms : NULL;
    return in->n_create_ms == 0 || in->n_create_ms == in->n_sku_hashes ? STATUS_OK
                                                                       : STATUS_CHECKSUM;
}

/* clang-format off */
CODEC_FRAMED(message, eligible_request, EligibleRequest, struct eligibility_query,
    (SLICES, location_ids, location_ids, location_count, UINT32_MAX)
    (NUMBERS, without_terms, without, without_count, UINT32_MAX)
    (BYTES, channel, demand.channel)
    (BYTES, price_scope) (BYTES, words) (NUMBER, best_matches)
    (NUMBERS, favoured, favoured, favoured_count, MATCHES_FAVOURED_MAX)
    (NUMBER, quantity, demand.quantity)
    (NUMBER, allow_backorder, demand.allow_backorder)
    (BYTES, filter) (NUMBER, in_stock) (NUMBER, from_hash, from) (NUMBER, limit)
    (NUMBER, candidates_max) (NUMBER, with_create_ms)
    (SLICES, conditions, conditions, condition_count, UINT32_MAX)
    (NUMBERS, among_hashes, among, among_count, UINT32_MAX)
    (NUMBERS, demands, demands, demand_count, UINT32_MAX)
    (NUMBER, group_limit) (NUMBER, groups_max))

CODEC(eligible_group, EligibleGroup, struct eligibility_group, (NUMBER, condition) (NUMBER, count))

CODEC_FRAMED(message, eligible_response, EligibleResponse, struct eligibility_slice,
    (CHECK, in->n_sku_hashes <= ELIGIBILITY_SLICE_MAX, STATUS_CHECKSUM)
    (NUMBERS, sku_hashes, hashes, count, ELIGIBILITY_SLICE_MAX) (CUSTOM, times)
    (NUMBERS, relevances, relevances, relevance_count, ELIGIBILITY_SLICE_MAX) (NUMBER, favoured_count)
    (NUMBER, candidates) (NUMBER, filtered) (NUMBER, not_sellable) (NUMBER, more)
    (NUMBER, next_hash, next) (NUMBER, channel_unserved) (NUMBER, location_missing)
    (LIST, groups, groups, group_count, ELIGIBILITY_CONDITIONS_MAX, eligible_group)
    (NUMBER, conditions_read))
/* clang-format on */

enum status eligible_request_pack(const struct eligibility_query *query,
                                  struct arena *arena, struct slice *out_request)
{
    return eligible_request_to_bytes(query, arena, out_request);
}

_Static_assert(MATCHES_BEST_MAX + MATCHES_BEST_FAVOURED_MAX <= ELIGIBILITY_SLICE_MAX,
               "one response");

static enum status eligible_best_matches(const struct inventory *inventory,
                                         const struct eligibility_query *query,
                                         struct arena *arena,
                                         struct eligibility_slice *out)
{
    struct match_picker *picker =
        match_picker_new(query->favoured, query->favoured_count, arena);
    struct match_list best;
    if (picker == NULL) {
        return STATUS_TOO_LARGE;
    }
    TRY(inventory_match(inventory, query, match_picker_offer, picker, out));
    TRY(match_picker_finish(picker, arena, &best));
    out->hashes = best.hashes;
    out->relevances = best.relevances;
    out->count = out->relevance_count = best.count;
    out->favoured_count = best.favoured_count;
    return STATUS_OK;
}

enum status eligible_serve(const struct inventory *inventory, struct slice request,
                           int64_t now_ms, struct arena *arena,
                           struct slice *out_response)
{
    struct eligibility_query query;
    struct eligibility_slice slice;
    TRY(eligible_request_from_bytes(request, arena, &query));
    query.now_ms = now_ms;
    TRY((query.best_matches ? eligible_best_matches
                            : inventory_eligible)(inventory, &query, arena, &slice));
    return eligible_response_to_bytes(&slice, arena, out_response);
}

enum status eligible_response_unpack(struct slice response, struct arena *arena,
                                     const struct eligibility_slice **out_slice)
{
    struct eligibility_slice slice;
    TRY(eligible_response_from_bytes(response, arena, &slice));
    *out_slice = arena_copy(arena, &slice, sizeof slice);
    return *out_slice != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

/* --- IDENTIFY ------------------------------------------------------------------------ */

enum status identify_request_pack(const uint64_t *hashes, uint32_t count,
                                  struct arena *arena, struct slice *out_request)
{
    Souk__Internal__V1__IdentifyRequest request =
        SOUK__INTERNAL__V1__IDENTIFY_REQUEST__INIT;
    request.hashes = mapping_borrow(hashes);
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

/* Moves what was encoded into the arena. */
static enum status similar_keep(struct buffer *encoded, struct arena *arena,
                                ProtobufCBinaryData *out)
{
    *out = mapping_bytes(arena_slice(arena, buffer_slice(encoded)));
    bool whole = out->len == encoded->size;
    buffer_close(encoded);
    return whole ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status similar_request_pack(const struct recommend_sku_search *search,
                                 const struct sku_set *within, struct arena *arena,
                                 struct slice *out_request)
{
    Souk__Internal__V1__SimilarRequest request =
        SOUK__INTERNAL__V1__SIMILAR_REQUEST__INIT;
    struct buffer content = {0}, words = {0};
    if ((search->sources >> RECOMMEND_SOURCE_CONTENT & 1) != 0) {
        content_query_encode(&search->content, &content);
    }
    if ((search->sources >> RECOMMEND_SOURCE_WORDS & 1) != 0) {
        content_query_encode(&search->words, &words);
        request.words_from_ms = search->words.from_ms;
    }
    request.query = mapping_bytes(buffer_slice(&content));
    request.words_query = mapping_bytes(buffer_slice(&words));
    request.sku_hashes = mapping_borrow(within->hashes);
    request.n_sku_hashes = within->count;
    enum status status = message_pack(&request.base, arena, out_request);
    buffer_close(&content);
    buffer_close(&words);
    return status;
}

enum status similar_serve(const struct content_indexes *indexes,
                          const struct degree_table *tokens, struct slice request,
                          struct slicing *slicing, struct arena *arena,
                          struct slice *out_response)
{
    Souk__Internal__V1__SimilarResponse response =
        SOUK__INTERNAL__V1__SIMILAR_RESPONSE__INIT;
    ProtobufCMessage *message = NULL;
    struct recommend_sku_search search = {0};
    struct recommend_sku_found found = {0};
    struct buffer encoded = {0};
    TRY(message_unpack(&souk__internal__v1__similar_request__descriptor, request, arena,
                       &message));
    const Souk__Internal__V1__SimilarRequest *from = (const void *)message;
    const struct sku_set within = {.hashes = from->sku_hashes,
                                   .count = (uint32_t)from->n_sku_hashes};
    if (from->query.len > 0 || from->words_query.len == 0) {
        TRY(content_query_decode(mapping_slice(from->query), arena, &search.content));
        search.sources |= 1U << RECOMMEND_SOURCE_CONTENT;
    }
    if (from->words_query.len > 0) {
        TRY(content_query_decode(mapping_slice(from->words_query), arena, &search.words));
        search.sources |= 1U << RECOMMEND_SOURCE_WORDS;
    }
    search.content.within = search.words.within = &within;
    search.words.from_ms = from->words_from_ms;
    if (tokens != NULL) {
        TRY(recommend_search_tokens(indexes, tokens, &search, slicing, arena, &found));
    }
    if (slicing != NULL && slicing->more) {
        return STATUS_OK;
    }
    if ((found.sources >> RECOMMEND_SOURCE_CONTENT & 1) != 0) {
        recommend_partial_encode(&found.content, &encoded);
        TRY(similar_keep(&encoded, arena, &response.partial));
    }
    if ((found.sources >> RECOMMEND_SOURCE_WORDS & 1) != 0) {
        buffer_init(&encoded);
        recommend_partial_encode(&found.words, &encoded);
        TRY(similar_keep(&encoded, arena, &response.words_partial));
    }
    return message_pack(&response.base, arena, out_response);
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
        TRY(recommend_partial_decode(mapping_slice(from->partial), arena,
                                     &found->content));
        found->sources = 1U << RECOMMEND_SOURCE_CONTENT;
    }
    if (from->words_partial.len > 0) {
        TRY(recommend_partial_decode(mapping_slice(from->words_partial), arena,
                                     &found->words));
        found->sources |= 1U << RECOMMEND_SOURCE_WORDS;
    }
    *out_found = found;
    return STATUS_OK;
}

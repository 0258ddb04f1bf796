/* SPDX-License-Identifier: Apache-2.0 */
/* What a recommendation asks a SKU shard: which SKUs are eligible, known or similar. */
#include "shard/query/sku_types.h"

#include "proto/souk/internal/v1/eligibility.pb-c.h"
#include "shard/merchandising/offer_sheet.h"
#include "shard/query/serve.h"
#include "shard/recommend/matches.h"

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
QUERY_CODEC(eligible_request, EligibleRequest, eligibility_query,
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

QUERY_CODEC(eligible_response, EligibleResponse, eligibility_slice,
    (CHECK, in->n_sku_hashes <= ELIGIBILITY_SLICE_MAX, STATUS_CHECKSUM)
    (NUMBERS, sku_hashes, hashes, count, ELIGIBILITY_SLICE_MAX) (CUSTOM, times)
    (NUMBERS, relevances, relevances, relevance_count, ELIGIBILITY_SLICE_MAX) (NUMBER, favoured_count)
    (NUMBER, candidates) (NUMBER, filtered) (NUMBER, not_sellable) (NUMBER, more)
    (NUMBER, next_hash, next) (NUMBER, channel_unserved) (NUMBER, location_missing)
    (LIST, groups, groups, group_count, ELIGIBILITY_CONDITIONS_MAX, eligible_group)
    (NUMBER, conditions_read))
/* clang-format on */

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

enum status serve_eligible(struct query_context *context,
                           const struct eligibility_query *request,
                           struct eligibility_slice *response)
{
    struct eligibility_query query = *request;
    query.now_ms = context->now_ms;
    return (query.best_matches ? eligible_best_matches : inventory_eligible)(
        context->inventory, &query, context->result.arena, response);
}

/* --- LISTING ------------------------------------------------------------------------- */

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
               "arrays travel as they are in memory");

/* The runs of a facet's values must fill its products and its texts. */
static bool facet_is_whole(const struct listing_facet *facet)
{
    uint64_t products = 0, bytes = 0;
    for (uint32_t i = 0; i < facet->value_count; i++) {
        products += facet->values[i].product_count;
        bytes += facet->values[i].text_bytes;
    }
    return products == facet->product_count && bytes == facet->texts.size;
}

/* clang-format off */
/* (RAW_ARRAY, field, count): numbers, or structs of them. The copy is aligned. */
#define MAPPING_ENCODE_RAW_ARRAY(field, count) \
    out->field = mapping_bytes(slice_of(in->field, in->count * sizeof *in->field));
#define MAPPING_DECODE_RAW_ARRAY(field, count) \
    out->count = (uint32_t)(in->field.len / sizeof *out->field); \
    out->field = arena_copy(arena, in->field.data, in->field.len); \
    TRY(out->field != NULL || out->count == 0 ? STATUS_OK : STATUS_TOO_LARGE);

CODEC(listing_field, ListingField, struct listing_field, (ENUM, field) (BYTES, name) (NUMBER, next_level))
CODEC(listing_price_range, ListingPriceRange, struct price_range,
    (CHARS, currency, min.currency) (NUMBER, min_units, min.units) (NUMBER, min_nanos, min.nanos)
    (CHARS, currency, max.currency) (NUMBER, max_units, max.units) (NUMBER, max_nanos, max.nanos))
CODEC(listing_kit, ListingKit, struct listing_kit, (NUMBER, sku_hash) (BYTES, parts))

CODEC(listing_facet, ListingFacet, struct listing_facet,
    (RAW_ARRAY, values, value_count) (RAW_ARRAY, products, product_count) (BYTES, texts)
    (CHECK, facet_is_whole(out), STATUS_CHECKSUM))

QUERY_CODEC(listing_request, ListingRequest, listing_query,
    (MESSAGE, eligible, eligible, eligible_request)
    (NUMBER, optional_terms, ranking.optional) (NUMBER, sufficient_terms, ranking.sufficient)
    (NUMBERS, weights, ranking.weights, ranking.weight_count, WORD_QUERY_TERMS_MAX)
    (NUMBERS, excluded, excluded, excluded_count, LISTING_EXCLUDED_MAX)
    (NUMBER, separate_variants) (NUMBER, survey) (NUMBER, misspelled)
    (ENUM, order) (BYTES, offers) (NUMBER, counts) (NUMBER, lists_kits)
    (NUMBER, weak_last, ranking.marks_weak) (NUMBER, sold_out_last) (NUMBER, relaxed)
    (NUMBERS, sold_out, sold_out, sold_out_count, LISTING_EXCLUDED_MAX)
    (LIST, facets, facets, facet_count, LISTING_FACETS_MAX, listing_field))

CODEC(listing_spelling, ListingSpelling, struct word_spelling,
    (NUMBER, word) (NUMBER, typos) (BYTES, text) (NUMBER, sku_count))

CODEC(listing_survey, ListingSurvey, struct listing_survey,
    (NUMBER, sku_count) (NUMBER, identifies) (NUMBER, known)
    (NUMBERS, frequencies, frequencies, term_count, WORD_QUERY_TERMS_MAX)
    (NUMBERS, groups, groups, group_count, LISTING_ENOUGH)
    (LIST, spellings, spellings, spelling_count, UINT16_MAX, listing_spelling)
    (NUMBERS, excluded_products, excluded_products, excluded_product_count, LISTING_EXCLUDED_MAX))

QUERY_CODEC(listing_response, ListingResponse, listing_page,
    (MESSAGE, eligible, eligible, eligible_response) (MESSAGE, survey, survey, listing_survey)
    (RAW_ARRAY, favoured, favoured_count) (RAW_ARRAY, best, best_count)
    (RAW_ARRAY, products, product_count) (NUMBER, singles) (NUMBER, approximate)
    (LIST, price_ranges, prices.ranges, prices.count, LISTING_CURRENCIES_MAX, listing_price_range)
    (LIST, facets, facets, facet_count, LISTING_FACETS_MAX, listing_facet)
    (LIST, kits, kits, kit_count, LISTING_KITS_MAX, listing_kit))
/* clang-format on */

enum status serve_listing(struct query_context *context,
                          const struct listing_query *request,
                          struct listing_page *response)
{
    struct listing_query query = *request;
    if (query.survey) {
        return inventory_survey(context->inventory, &query, context->scratch, response);
    }
    query.open_offers = offer_sheet_open;
    return inventory_list(context->inventory, &query, context->slicing,
                          context->result.arena, response);
}

/* --- IDENTIFY ------------------------------------------------------------------------ */

/* clang-format off */
QUERY_CODEC(identify_request, IdentifyRequest, sku_set,
    (CHECK, in->n_hashes <= ELIGIBILITY_LOOKUP_MAX, STATUS_INVALID)
    (NUMBERS, hashes, hashes, count, ELIGIBILITY_LOOKUP_MAX))

QUERY_CODEC(identify_response, IdentifyResponse, identity_list,
    (COLUMNS, identities, count, struct eligibility_identity, sku_hashes, sku_hash, product_terms, product))
/* clang-format on */

enum status serve_identify(struct query_context *context, const struct sku_set *request,
                           struct identity_list *response)
{
    struct eligibility_identity *all =
        mapping_array(context->scratch, request->count, sizeof *all);
    for (uint32_t i = 0; i < request->count; i++) {
        all[i] = inventory_identify(context->inventory, request->hashes[i]);
    }
    *response = (struct identity_list){all, request->count};
    return STATUS_OK;
}

/* --- SIMILAR ------------------------------------------------------------------------- */

/* clang-format off */
/* (SOURCE, field, member, sources, source, codec): the part of one candidate source, in the encoding of
 * shard/recommend. It travels if the source's bit is set in `sources`. */
#define MAPPING_ENCODE_SOURCE(field, member, sources, source, codec) \
    if ((in->sources >> (source) & 1) != 0) { \
        struct buffer bytes = {0}; \
        codec##_encode(&in->member, &bytes); \
        out->field = query_keep(&bytes, arena); \
    }
#define MAPPING_DECODE_SOURCE(field, member, sources, source, codec) \
    if (in->field.len > 0) { \
        TRY(codec##_decode(mapping_slice(in->field), arena, &out->member)); \
        out->sources |= 1U << (source); \
    }
/* clang-format on */

static enum status words_from_encode(const struct similar_query *in,
                                     PB(SimilarRequest) * out, struct arena *arena)
{
    (void)arena;
    out->words_from_ms = out->words_query.len > 0 ? in->search.words.from_ms : 0;
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(similar_request, SimilarRequest, similar_query,
    (CHECK, in->query.len > 0 || in->words_query.len > 0, STATUS_CHECKSUM)
    (SOURCE, query, search.content, search.sources, RECOMMEND_SOURCE_CONTENT, content_query)
    (SOURCE, words_query, search.words, search.sources, RECOMMEND_SOURCE_WORDS, content_query)
    (ENCODED, CUSTOM, words_from) (DECODED, NUMBER, words_from_ms, search.words.from_ms)
    (NUMBERS, sku_hashes, within.hashes, within.count, UINT32_MAX))

QUERY_CODEC(similar_response, SimilarResponse, recommend_sku_found,
    (SOURCE, partial, content, sources, RECOMMEND_SOURCE_CONTENT, recommend_partial)
    (SOURCE, words_partial, words, sources, RECOMMEND_SOURCE_WORDS, recommend_partial))
/* clang-format on */

/* Nothing is searched while the weights of tokens are unknown. */
enum status serve_similar(struct query_context *context,
                          const struct similar_query *request,
                          struct recommend_sku_found *response)
{
    struct recommend_sku_search search = request->search;
    search.content.within = search.words.within = &request->within;
    if (context->tokens == NULL) {
        return STATUS_OK;
    }
    return recommend_search_tokens(context->content, context->tokens, &search,
                                   context->slicing, context->result.arena, response);
}

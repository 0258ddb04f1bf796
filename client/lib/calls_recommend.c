/* SPDX-License-Identifier: Apache-2.0 */
/* The unary calls of souk.v1.RecommendService. */
#include "client/include/souk/page.h"
#include "client/lib/call_rows.h"
#include "client/lib/fields_recommend.h"
#include "proto/souk/v1/recommend.grpc-c.h"

static int64_t duration_us(const Google__Protobuf__Duration *duration)
{
    return duration == NULL ? 0 : duration->seconds * 1000000 + duration->nanos / 1000;
}

/* clang-format off */
/* (BUDGET, member): tells the call how long the server may take. */
#define MAPPING_ENCODE_BUDGET(member) call_set_budget(call_of_arena(arena), in->member);
/* (BASE, member, mapping), as the first row: the message of that member, to which this adds. */
#define MAPPING_ENCODE_BASE(member, mapping) TRY(mapping##_encode(&in->member, out, arena));

API_ENCODER(request_context, RequestContext, souk_recommend_extras,
    (TEXT, device) (TEXT, channel) (TEXT, location_id)
    (CHOICE, in->has_utc_offset, NUMBER, utc_offset_minutes))

#define EXTRAS_ROWS \
    (TEXT, profile_id, extras.profile_id) \
    (OPTIONAL, context, extras, request_context, in->extras.device != NULL || \
        in->extras.channel != NULL || in->extras.location_id != NULL || in->extras.has_utc_offset)

CALL(recommend, recommend, Recommend, recommend,
    souk_recommend_request, (CUSTOM, recommend_request) (BUDGET, budget_soft_ms),
    souk_recommend_reply, (CUSTOM, recommend_response));

CALL(recommend_with_flags, recommend, Recommend, recommend,
    souk_recommend_with_flags_request,
    (BASE, request, recommend_input) EXTRAS_ROWS
    (VALUE, exclude_purchased, (in->flags & SOUK_RECOMMEND_EXCLUDE_PURCHASED) != 0)
    (VALUE, separate_variants, (in->flags & SOUK_RECOMMEND_SEPARATE_VARIANTS) != 0)
    (VALUE, missing_ranges_only, (in->flags & SOUK_RECOMMEND_MISSING_RANGES_ONLY) != 0),
    souk_recommend_reply, (CUSTOM, recommend_response));

CALL(recommend_search, recommend, Recommend, recommend,
    souk_recommend_search_request, (BASE, base, recommend_with_flags_input) (TEXT, query) (TEXT, query_language),
    souk_recommend_reply, (CUSTOM, recommend_response));

CANDIDATE_MAPPINGS(rank, souk_recommend_rank_request)

API_DECODER(ranked_item, RankedItem, souk_ranked_item,
    (MESSAGE, item, item, recommended_item) (NUMBER, sellable) (NUMBER, found))

CALL(recommend_rank, recommend, RankItems, rank_items,
    souk_recommend_rank_request,
    CANDIDATE_ROWS(rank) (TEXTS, sku_ids, sku_ids, sku_id_count) (BUDGET, budget_soft_ms),
    souk_recommend_rank_reply, (EACH, items, items, item_count, ranked_item) ANSWER_ROWS);

CALL(recommend_rank_with_extras, recommend, RankItems, rank_items,
    souk_recommend_rank_with_extras_request, (BASE, request, recommend_rank_input) EXTRAS_ROWS,
    souk_recommend_rank_reply, (CUSTOM, recommend_rank_output));

CALL(recommend_rank_with_flags, recommend, RankItems, rank_items,
    souk_recommend_rank_with_flags_request,
    (BASE, request, recommend_rank_input) EXTRAS_ROWS
    (VALUE, missing_ranges_only, (in->flags & SOUK_RECOMMEND_MISSING_RANGES_ONLY) != 0),
    souk_recommend_rank_reply, (CUSTOM, recommend_rank_output));

CANDIDATE_MAPPINGS(page, souk_recommend_page_request)

MAPPING_ENCODER(page_diversity, struct souk_page_placement, Souk__V1__Diversity, souk__v1__diversity,
    (TEXT, attribute, diversity_attribute) (NUMBER, group_items_max, diversity_items_max))

MAPPING_ENCODER(page_placement, struct souk_page_placement, Souk__V1__RecommendRequest, souk__v1__recommend_request,
    (IF, in->diversity_attribute != NULL || in->diversity_items_max != 0, FLAT, diversity, page_diversity)
    (TEXTS, seeds, seeds, seed_count) (TEXT, placement) (NUMBER, count) (TEXT, filter)
    (NUMBER, exclude_seen) (NUMBER, exclude_current) (NUMBER, exclude_purchased))

API_DECODER(shown_content, ShownContent, souk_shown_content,
    (VALUE, experiment, in->experiment != NULL ? in->experiment->experiment : "")
    (VALUE, variant, in->experiment != NULL ? in->experiment->variant : "")
    (TEXT, slot) (TEXT, name) (TEXT, answer_id) (TEXT, title) (TEXT, body) (TEXT, url) (TEXT, image_url)
    (TEXT, featured_sku_id))

CALL(recommend_page, recommend, RecommendPage, recommend_page,
    souk_recommend_page_request,
    (EACH, placements, placements, placement_count, page_placement)
    (TEXTS, content_slots, content_slots, content_slot_count)
    (TEXTS, session_items, session_items, session_item_count) (TEXTS, seeds, seeds, seed_count)
    (TEXTS, cart, cart, cart_count) (FLAT, stock, page_stock)
    (IF, in->budget_soft_ms != 0 || in->min_coverage > 0, FLAT, budget, page_budget)
    ACTOR_ROWS (READ, read) EXTRAS_ROWS (NUMBER, no_personalization) (NUMBER, separate_variants)
    (NUMBER, missing_ranges_only) (BUDGET, budget_soft_ms),
    souk_recommend_page_reply,
    (EACH, placements, placements, placement_count, recommend_response)
    (EACH, content, content, content_count, shown_content));

API_DECODER(answer_source, AnswerSource, souk_answer_source,
    (TEXT, source) (NUMBER, weight) (NUMBER, tier) (NUMBER, asked) (NUMBER, candidates))

API_DECODER(answer_seed, AnswerSeed, souk_answer_seed, (TEXT, sku_id) (ENUM, origin))

API_DECODER(answer_stage, AnswerStage, souk_answer_stage,
    (VALUE, elapsed_us, duration_us(in->elapsed)) (VALUE, allowed_us, duration_us(in->allowed))
    (TEXT, stage) (NUMBER, rounds))

API_DECODER(answer_dropped, AnswerDropped, souk_recommend_explain_reply,
    (NUMBER, not_sellable, dropped_not_sellable) (NUMBER, filtered, dropped_filtered)
    (NUMBER, not_diverse, dropped_not_diverse) (NUMBER, not_listed, dropped_not_listed)
    (NUMBER, unanswered, dropped_unanswered) (NUMBER, excluded, dropped_excluded))

CALL(recommend_explain, recommend, ExplainAnswer, explain_answer,
    souk_recommend_explain_request, (TEXT, answer_id),
    souk_recommend_explain_reply,
    (EACH, sources, sources, source_count, answer_source)
    (EACH, seeds, seeds, seed_count, answer_seed)
    (EACH, stages, stages, stage_count, answer_stage)
    (EACH, items, items, item_count, recommended_item)
    (FLAT, dropped, answer_dropped) (TEXT, placement) (ENUM, personal) ANSWER_ROWS);
/* clang-format on */

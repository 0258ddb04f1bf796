/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a recommendation and of its request. */
#ifndef SOUK_CLIENT_LIB_FIELDS_RECOMMEND_H
#define SOUK_CLIENT_LIB_FIELDS_RECOMMEND_H

#include "client/include/souk/recommend.h"
#include "client/lib/rows.h"
#include "proto/souk/v1/recommend.pb-c.h"

/* clang-format off */
/* For the request structs of Recommend and RankItems. */
#define CANDIDATE_MAPPINGS(name, Struct) \
    MAPPING_ENCODER(name##_stock, struct Struct, Souk__V1__StockFilter, souk__v1__stock_filter, \
        (ENUM, mode, stock_mode) (TEXTS, location_ids, location_ids, location_id_count) \
        (TEXT, channel) (NUMBER, min_quantity) (NUMBER, allow_backorder)) \
    MAPPING_ENCODER(name##_budget, struct Struct, Souk__V1__Budget, souk__v1__budget, \
        (VALUE, soft, convert_duration(arena, in->budget_soft_ms)) (NUMBER, min_coverage))
#define CANDIDATE_ROWS(name) \
    (TEXTS, session_items, session_items, session_item_count) (TEXTS, seeds, seeds, seed_count) \
    (FLAT, stock, name##_stock) \
    (IF, in->budget_soft_ms != 0 || in->min_coverage > 0, FLAT, budget, name##_budget) \
    (TEXT, placement) ACTOR_ROWS (READ, read) (NUMBER, no_personalization)

/* For the reply structs of those two and of ExplainAnswer. */
#define ANSWER_ROWS \
    (VALUE, coverage, in->coverage != NULL ? in->coverage->fraction : 0) \
    (TEXTS, consent_used, consent_used, consent_used_count) (TEXT, answer_id) (TIME, answer_time)

CANDIDATE_MAPPINGS(recommend, souk_recommend_request)

API_ENCODER(diversity, Diversity, souk_recommend_request,
    (TEXT, attribute, diversity_attribute) (NUMBER, group_items_max, diversity_items_max))

API_ENCODER(recommend_request, RecommendRequest, souk_recommend_request,
    CANDIDATE_ROWS(recommend)
    (IF, in->diversity_attribute != NULL || in->diversity_items_max != 0, FLAT, diversity, diversity)
    (TEXTS, cart, cart, cart_count)
    (NUMBER, count) (NUMBER, exclude_seen) (NUMBER, exclude_current) (TEXT, filter))

API_DECODER(reason, Reason, souk_reason,
    (ENUM, kind) (TEXT, related_sku_id) (TEXT, location_id) (NUMBER, evidence_count) (NUMBER, weight)
    (NUMBER, fallback) (NUMBER, at_least) (NUMBER, evidence_total))

API_DECODER(recommended_item, RecommendedItem, souk_recommended_item,
    (EACH, reasons, reasons, reason_count, reason)
    (VALUE, has_stock, in->stock != NULL)
    (IF, out->has_stock, NUMBER, stock->available, available)
    (IF, out->has_stock, MESSAGE, stock->stamp, stock_stamp, read_stamp)
    (TEXT, sku_id) (TEXT, name) (NUMBER, rank) (NUMBER, score) (MONEY, price))

API_DECODER(recommend_response, RecommendResponse, souk_recommend_reply,
    (EACH, items, items, item_count, recommended_item) ANSWER_ROWS
    (IF, in->coverage != NULL, NUMBER, coverage->n_ranges, range_count))
/* clang-format on */

#endif

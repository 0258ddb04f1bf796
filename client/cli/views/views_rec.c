/* SPDX-License-Identifier: Apache-2.0 */
/* The views of recommendations, rankings and their explanations. */
#include <stdlib.h>

#include "client/cli/views/views.h"

/* Reserves the key's place. The words need the names of other SKUs; see rec_words.h. */
static void format_because(const struct view_cell *cell)
{
    if (json_array_size(cell->value) > 0) {
        view_set(cell, json_string(""));
    }
}

static void format_stock(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        output_number(cell->shown, "available", field_number(cell->value, "available"));
        view_object(cell);
    }
}

/* A search shows it even if it is 0. */
static void format_search_total(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        view_always(cell);
    }
}

/* Ranges are listed, if only as an empty array, when the request asked for the missing ones. */
static void format_missing(const struct view_cell *cell)
{
    if (field_flag(cell->message, "missing_only")) {
        view_list_always(cell);
    }
}

/* Rules are listed, if only as an empty array, whenever there is a merchandising document. */
static void format_rules(const struct view_cell *cell)
{
    if (field_number(cell->message, "merchandising_version") != 0) {
        view_list_always(cell);
    }
}

static void format_origin(const struct view_cell *cell)
{
    static const char *const origins[][2] = {
        {"ANSWER_SEED_ORIGIN_REQUEST", "asked for"},
        {"ANSWER_SEED_ORIGIN_SESSION_ITEMS", "session given"},
        {"ANSWER_SEED_ORIGIN_RECORDED_SESSION", "recorded session"},
        {"ANSWER_SEED_ORIGIN_HISTORY", "history"},
    };
    const char *words = "?";
    for (size_t i = 0; i < sizeof origins / sizeof origins[0]; i++) {
        words = field_is(cell->message, "origin", origins[i][0]) ? origins[i][1] : words;
    }
    view_set(cell, json_string(words));
}

static void format_microseconds(const struct view_cell *cell)
{
    double seconds = strtod(field_text(cell->message, cell->row->field), NULL);
    view_set(cell, json_integer((json_int_t)(seconds * 1e9 + 0.5) / 1000));
}

/* clang-format off */
static const struct view reason_view = {
    VIEW_FIELDS(
        {"kind", view_enum, .text = "REASON_KIND_"},
        {"related_sku_id", view_value},
        {"related_product_id", view_value},
        {"location_id", view_value},
        {"evidence_count", view_always},
        {"at_least", view_always},
        {"evidence_total", view_value},
        {"weight", view_real},
        {"fallback", view_always},
        {"rule", view_value}),
};

static const struct view stock_stamp_view = {
    VIEW_FIELDS(
        {"shard_id", view_always},
        {"log_index", view_always},
        {"leader", view_flag},
        {"range_epoch", view_omit},
        {"log_time", view_omit}),
};

static const struct view item_stock_view = {
    VIEW_FIELDS({"available", view_always}, {"in_stock", view_value}, {"stamp", view_object, .view = &stock_stamp_view}),
};

static const struct view item_view = {
    VIEW_FIELDS(
        {"rank", view_always},
        {"sku_id", view_value},
        {"name", view_value},
        {"price", view_money, .text = "currency"},
        {"prior_price", view_money},
        {"score", view_real},
        {"partial_match", view_value},
        {"product_id", view_value},
        {"options", format_attributes},
        {"attributes", format_attributes},
        {"attribute_lists", format_lists},
        {"stock", format_stock, .view = &item_stock_view},
        {"reasons", format_because, "because"},
        {"reasons", view_list_always, .view = &reason_view},
        {"strongest_features", view_value},
        {"offer", view_optional, .view = &price_view}),
};

static const struct view ranked_item_view = {
    VIEW_FIELDS({"item", view_inline, .view = &item_view}, {"sellable", view_always}, {"found", view_always}),
};

static const struct view range_view = {
    VIEW_FIELDS(
        {"shard_id", view_value},
        {"table", view_enum, .text = "SHARD_TABLE_"},
        {"outcome", view_enum, .text = "COVERAGE_OUTCOME_"},
        {"start_key", view_omit}, {"end_key", view_omit}, {"range_epoch", view_omit},
        {"applied_index", view_omit}, {"lag", view_omit}, {"candidates", view_omit}, {"elapsed", view_omit}),
};

static const struct view coverage_view = {
    VIEW_FIELDS(
        {"fraction", view_real, "coverage"},
        {"ranges", format_missing, "missing", .view = &range_view},
        {"missing_only", view_combined},
        {"map_version", view_omit}),
};

static const struct view assignment_view = {VIEW_FIELDS({"experiment", view_value}, {"variant", view_value})};

static const struct view rule_view = {
    VIEW_FIELDS({"rule", view_value}, {"kind", view_enum, .text = "REASON_KIND_"}, {"item_count", view_value}),
};

#define RULE_FIELDS {"merchandising_version", view_value}, {"rules", format_rules, .view = &rule_view}

static const struct view query_correction_view = {
    VIEW_FIELDS({"word", view_value}, {"correction", view_value}),
};

static const struct view facet_value_view = {
    VIEW_FIELDS({"value", view_value}, {"count", view_always}),
};

static const struct view price_range_view = {
    VIEW_FIELDS({"min", view_money}, {"max", view_money, .text = "currency"}),
};

static const struct view facet_view = {
    VIEW_FIELDS({"field", view_value}, {"values", view_list_always, .view = &facet_value_view},
                {"ranges", view_list, .view = &price_range_view}),
};

const struct view answer_view = {
    VIEW_FIELDS(
        {"items", view_list_always, .view = &item_view},
        {"answer_id", view_value},
        {"coverage", view_inline, .view = &coverage_view},
        {"answer_time", view_time},
        {"consent_used", view_omit}, /* an explanation shows it */
        {"relevance_loss", view_value},
        {"total", format_search_total},
        {"facets", view_list, .view = &facet_view},
        {"approximate", view_value},
        {"corrections", view_list, .view = &query_correction_view},
        {"degraded", view_value},
        {"experiment", view_inline, .view = &assignment_view},
        RULE_FIELDS),
};

const struct view shown_content_view = {
    VIEW_FIELDS(
        {"slot", view_value},
        {"name", view_value},
        {"title", view_value},
        {"body", view_value},
        {"url", view_value},
        {"image_url", view_value},
        {"featured_sku_id", view_value},
        {"answer_id", view_value},
        {"consent_used", view_value},
        {"experiment", view_inline, .view = &assignment_view}),
    VIEW_COLUMNS({"SLOT", "slot"}, {"CONTENT", "name"}, {"TITLE", "title"}, {"FEATURES", "featured_sku_id"},
                 {"VARIANT", "variant"}, {"ANSWER", "answer_id"}),
};

const struct view page_view = {
    VIEW_FIELDS(
        {"content", view_list_always, .view = &shown_content_view},
        {"content_coverage", view_optional, .view = &coverage_view},
        {"placements", view_list_always, .view = &answer_view},
        {"merchandising_version", view_value}),
};

const struct view likely_buyer_view = {
    VIEW_FIELDS(
        {"customer_id", view_value},
        {"score", view_real},
        {"reason", view_enum, .text = "BUYER_REASON_"},
        {"related_sku_id", view_value}),
    VIEW_COLUMNS({"CUSTOMER", "customer_id"}, {"SCORE", "score", true}, {"REASON", "reason"}, {"RELATED", "related_sku_id"}),
};

const struct view likely_buyers_view = {
    VIEW_FIELDS(
        {"buyers", view_list_always, .view = &likely_buyer_view},
        {"coverage", view_real},
        {"consenting_customers", view_always}),
};

const struct view ranking_view = {
    VIEW_FIELDS(
        {"items", view_list_always, .view = &ranked_item_view},
        {"answer_id", view_value},
        {"coverage", view_inline, .view = &coverage_view},
        {"answer_time", view_omit},
        {"consent_used", view_omit},
        {"degraded", view_value},
        {"experiment", view_inline, .view = &assignment_view},
        RULE_FIELDS),
};

static const struct view seed_view = {VIEW_FIELDS({"sku_id", view_value}, {"origin", format_origin})};

const struct view answer_source_view = {
    VIEW_FIELDS(
        {"source", view_value},
        {"tier", view_always},
        {"weight", view_always},
        {"asked", view_always},
        {"candidates", view_always}),
    VIEW_COLUMNS({"SOURCE", "source"}, {"TIER", "tier", true}, {"WEIGHT", "weight", true}, {"ASKED", "asked"},
                 {"FOUND", "candidates", true}),
};

static const struct view dropped_view = {
    VIEW_FIELDS(
        {"not_sellable", view_always},
        {"filtered", view_always},
        {"not_diverse", view_always},
        {"not_listed", view_always},
        {"unanswered", view_always},
        {"excluded", view_always}),
};

const struct view answer_stage_view = {
    VIEW_FIELDS(
        {"stage", view_value},
        {"rounds", view_always},
        {"elapsed", format_microseconds, "elapsed_us"},
        {"allowed", format_microseconds, "allowed_us"}),
    VIEW_COLUMNS({"STAGE", "stage"}, {"ROUNDS", "rounds", true}, {"TOOK us", "elapsed_us", true},
                 {"HAD us", "allowed_us", true}),
};

/* The part of an explanation that the answer itself lacks. */
const struct view derivation_view = {
    VIEW_FIELDS(
        {"answer_id", view_value},
        {"answer_time", view_time},
        {"placement", view_value},
        {"personal", view_enum, .text = "ANSWER_PERSONAL_"},
        {"consent_used", view_always},
        {"model_run", view_value},
        {"seeds", view_list_always, .view = &seed_view},
        {"sources", view_list_always, .view = &answer_source_view},
        {"dropped", view_object, .view = &dropped_view},
        {"stages", view_list_always, .view = &answer_stage_view},
        {"coverage", view_inline, .view = &coverage_view},
        {"items", view_combined},
        {"merchandising_version", view_combined},
        {"rules", view_combined}),
};

const struct view explanation_view = {
    VIEW_FIELDS(
        {"items", view_list_always, .view = &item_view},
        {"", view_inline, .view = &derivation_view},
        RULE_FIELDS),
};
/* clang-format on */

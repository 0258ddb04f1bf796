/* SPDX-License-Identifier: Apache-2.0 */
/* The views of events, of a customer's export and erasure, and of a request's outcome. */
#include "client/cli/views/views.h"

static void format_refusal(const struct view_cell *cell)
{
    if (field_is(cell->shown, "outcome", "refused")) {
        view_inline(cell);
    }
}

/* clang-format off */
static const struct view event_view = {
    VIEW_FIELDS(
        {"occurred_time", view_time, "time"},
        {"kind", view_enum, .text = "EVENT_KIND_"},
        {"sku_id", view_value},
        {"quantity", view_always},
        {"price", view_money, .text = "currency"},
        {"session_id", view_value},
        {"detail", view_value},
        {"location_id", view_value},
        {"event_id", view_value},
        {"answer_id", view_value},
        {"hold_id", view_value},
        {"profile_id", view_value},
        {"visitor_id", view_value},
        {"customer_id", view_omit}), /* the one that is exported */
};

const struct view exported_event_view = {
    VIEW_FIELDS(
        {"event", view_inline, .view = &event_view},
        {"record_time", view_time},
        {"import_line", view_value}),
    VIEW_COLUMNS({"TIME", "time"}, {"KIND", "kind"}, {"SKU", "sku_id"}, {"QUANTITY", "quantity", true},
                 {"PRICE", "price", true}, {"SESSION", "session_id"}, {"DETAIL", "detail"}, {"LOCATION", "location_id"}),
    .rare_columns = (const struct output_column[]){{"PROFILE", "profile_id"}, {"VISITOR", "visitor_id"}, {0}},
};

const struct view customer_export_view = {
    VIEW_FIELDS(
        {"customer", view_optional, .view = &customer_view},
        {"persona", view_combined}, /* the command adds these two whole */
        {"triggers", view_combined},
        {"linked", view_value},
        {"event_count", view_always},
        {"events", view_list, .view = &exported_event_view},
        {"redemptions", view_list, .view = &redemption_view},
        {"stamp", view_omit}),
};

static const struct view erasure_stamp_view = {
    VIEW_FIELDS(
        {"shard_id", view_always},
        {"log_index", view_always},
        {"log_time", view_time},
        {"range_epoch", view_omit},
        {"leader", view_omit}),
};

static const struct view confirmation_view = {VIEW_FIELDS({"node_id", view_always}, {"log_index", view_always})};

const struct view erasure_view = {
    VIEW_FIELDS(
        {"events_removed", view_always},
        {"sessions_removed", view_always},
        {"profile_removed", view_always},
        {"persona_removed", view_value},
        {"owner_remains", view_value},
        {"stamp", view_inline, .view = &erasure_stamp_view},
        {"confirmations", view_list_always, .view = &confirmation_view}),
};

static const struct view status_view = {
    VIEW_FIELDS({"reason", view_value}, {"message", view_value}, {"code", view_omit}, {"field", view_omit}),
};

static const struct view event_failure_view = {
    VIEW_FIELDS({"index", view_always}, {"status", view_inline, .view = &status_view}),
};

const struct view recorded_events_view = {
    VIEW_FIELDS(
        {"stored", view_always},
        {"duplicates", view_always},
        {"failures", view_list_always, .view = &event_failure_view},
        {"stamps", view_omit}),
};

const struct view outcome_view = {
    VIEW_FIELDS(
        {"outcome", view_enum, .text = "REQUEST_OUTCOME_"},
        {"status", format_refusal, .view = &status_view},
        {"hold_id", view_value},
        {"may_be_partial", view_value},
        {"stamp", view_omit}),
};
/* clang-format on */

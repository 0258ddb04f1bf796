/* SPDX-License-Identifier: Apache-2.0 */
/* The views of holds and the promotions that they redeem. */
#include "client/cli/views/views.h"

static void format_erased(const struct view_cell *cell)
{
    view_value(cell);
    if (json_is_true(cell->value) && cell->output->format == OUTPUT_TABLE) {
        output_text(cell->shown, "customer_id", "(erased)");
    }
}

static void format_facts(const struct view_cell *cell)
{
    if (cell->output->format != OUTPUT_TABLE &&
        cell->output->syntax != OUTPUT_SYNTAX_CSV) {
        view_list(cell);
    }
}

/* A table shows lines in one cell, which has no room for this. */
static void format_line_detail(const struct view_cell *cell)
{
    if (cell->output->format != OUTPUT_TABLE &&
        cell->output->syntax != OUTPUT_SYNTAX_CSV) {
        (cell->row->view != NULL ? view_optional : view_value)(cell);
    }
}

static void format_refund(const struct view_cell *cell)
{
    view_money(cell);
    if (cell->value == NULL && cell->output->format == OUTPUT_TABLE) {
        output_text(cell->shown, "refund", "unknown: these units have no totals");
    }
}

/* clang-format off */
const struct view redemption_view = {
    VIEW_FIELDS(
        {"create_time", view_time},
        {"promotion", view_value},
        {"hold_id", view_value},
        {"reference", view_value},
        {"customer_id", view_value},
        {"customer_erased", format_erased},
        {"given_back", view_value},
        {"state", view_enum, .text = "HOLD_STATE_"},
        {"code", view_value},
        {"prices", view_redeemed_prices, .view = &price_view}),
    VIEW_COLUMNS({"TIME", "create_time"}, {"PROMOTION", "promotion"}, {"CUSTOMER", "customer_id"},
                 {"HOLD", "hold_id"}, {"REFERENCE", "reference"}, {"STATE", "state"},
                 {"GIVEN BACK", "given_back"}, {"PRICES", "prices"}),
    VIEW_RARE_COLUMNS({"CODE", "code"}),
};

static const struct view line_sale_view = {
    VIEW_FIELDS(
        {"total", view_money, .text = "currency"},
        {"refund", view_money},
        {"unit_list_price", view_money, .text = "list_currency"},
        {"unit_cost", view_money, .text = "cost_currency"},
        {"lost", view_value},
        {"damaged", view_value},
        {"exchanged", view_value},
        {"ship_time", view_time},
        {"return_time", view_time},
        {"kit_line_id", view_value}, {"kit_position", view_value}),
};

static const struct view hold_line_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"location_id", view_value},
        {"quantity", view_always},
        {"granted", view_always},
        {"fulfilled", view_value},
        {"shipped", view_value},
        {"cancelled", view_value},
        {"returned", view_value},
        {"backordered", view_value},
        {"promise_time", view_time},
        {"missing", view_value},
        {"kit_sku_id", view_value},
        {"line_id", format_line_detail},
        {"reference", view_value},
        {"sale", format_line_detail, .view = &line_sale_view}),
};

static const struct view order_fact_view = {
    VIEW_FIELDS(
        {"id", view_value},
        {"sku_id", view_value},
        {"quantity", view_always},
        {"time", view_time},
        {"location_id", view_value},
        {"reference", view_value},
        {"lot", view_value},
        {"serials", view_value},
        {"condition", view_enum, .text = "RETURN_CONDITION_"},
        {"refund", view_money, .text = "currency"},
        {"reporter", view_value},
        {"version", view_value}),
};

const struct view hold_view = {
    VIEW_FIELDS(
        {"hold_id", view_value},
        {"state", view_enum, .text = "HOLD_STATE_"},
        {"owner", view_value},
        {"reference", view_value},
        {"source", view_value},
        {"order_number", view_value},
        {"version", view_value},
        {"channel", view_value},
        {"allow_backorder", view_value},
        {"lines", view_list_always, .view = &hold_line_view},
        {"prices", view_frozen_prices, .view = &price_view},
        {"totals", view_optional, .view = &price_totals_view},
        {"shipments", format_facts, .view = &order_fact_view},
                {"returns", format_facts, .view = &order_fact_view}, {"report_state", view_omit},
        {"create_time", view_time},
        {"expire_time", view_time},
        {"end_time", view_time}),
    VIEW_COLUMNS({"HOLD", "hold_id"}, {"STATE", "state"}, {"OWNER", "owner"}, {"LINES", "lines"},
                 {"EXPIRES", "expire_time"}),
    VIEW_RARE_COLUMNS({"TOTALS", "totals"}),
};

const struct view order_view = {
    VIEW_FIELDS({"", view_inline, .view = &hold_view}),
    VIEW_COLUMNS({"CREATED", "create_time"}, {"HOLD", "hold_id"}, {"REFERENCE", "reference"}, {"STATE", "state"},
                 {"LINES", "lines"}),
    VIEW_RARE_COLUMNS({"TOTALS", "totals"}),
};

const struct view hold_response_view = {
    VIEW_FIELDS(
        {"hold", view_inline, .view = &hold_view},
        {"retaken", view_value},
        {"refund", view_money, .text = "currency"},
        {"pending_shards", view_value},
        {"unavailable_sku_ids", view_value},
        {"stamp", view_omit}),
};

const struct view order_response_view = {
    VIEW_FIELDS(
        {"order", view_inline, .view = &hold_view},
        {"stamp", view_omit}),
};

const struct view refund_view = {
    VIEW_FIELDS(
        {"refund", format_refund, .text = "currency"},
        {"stamp", view_omit}),
};

static const struct view watched_hold_view = {
    VIEW_FIELDS(
        {"", view_inline, .view = &hold_view},
        {"", view_constant, "event", .text = "hold"}),
};

static const struct view hold_snapshot_view = {
    VIEW_FIELDS(
        {"holds", view_list, "snapshot", &watched_hold_view},
        {"complete", view_omit},
        {"stamp", view_omit}),
};

static const struct view hold_change_view = {
    VIEW_FIELDS(
        {"hold", view_inline, .view = &hold_view},
        {"kind", view_enum, "event", .text = "HOLD_CHANGE_KIND_"},
        {"log_time", view_time, "time"},
        {"shard_id", view_always},
        {"log_index", view_always},
        {"log_sub", view_always}),
};

static const struct view hold_changes_view = {
    VIEW_FIELDS({"changes", view_list, .view = &hold_change_view}),
};

const struct view hold_watch_view = {
    VIEW_FIELDS(
        {"snapshot", view_inline, .view = &hold_snapshot_view},
        {"changes", view_inline, .view = &hold_changes_view},
        {"heartbeat", view_omit},
        {"resume_token", view_value}),
};
/* clang-format on */

/* SPDX-License-Identifier: Apache-2.0 */
/* The views of expected deliveries. */
#include "client/cli/core/field.h"
#include "client/cli/views/views.h"

/* A call for a whole reference returns no delivery. */
static void format_delivery(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        view_inline(cell);
    }
}

static void format_written_off(const struct view_cell *cell)
{
    view_value(cell);
    if (field_number(cell->message, "written_off") > 0) {
        (void)fprintf(
            stderr,
            "souk: warning: %lld units were in transfer, and are written off; if they "
            "are back at their origin, book them there with souk stock adjust\n",
            (long long)field_number(cell->message, "written_off"));
    }
}

/* clang-format off */
const struct view delivery_view = {
    VIEW_FIELDS(
        {"reference", view_value},
        {"sku_id", view_value},
        {"location_id", view_value},
        {"quantity", view_always},
        {"received", view_always},
        {"open", view_always},
        {"expected_time", view_time},
        {"overdue", view_value},
        {"transfer", view_value},
        {"transfer_lot", view_value}),
    VIEW_COLUMNS({"REFERENCE", "reference"}, {"SKU", "sku_id"}, {"LOCATION", "location_id"},
                 {"QUANTITY", "quantity", true}, {"RECEIVED", "received", true}, {"OPEN", "open", true},
                 {"EXPECTED", "expected_time"}, {"OVERDUE", "overdue"}),
};

const struct view delivery_put_view = {
    VIEW_FIELDS(
        {"delivery", view_inline, .view = &delivery_view},
        {"created", view_value},
        {"level", view_omit},
        {"stamp", view_omit}),
};

const struct view delivery_end_view = {
    VIEW_FIELDS(
        {"deliveries", view_always},
        {"units", view_always},
        {"written_off", format_written_off},
        {"delivery", format_delivery, .view = &delivery_view},
        {"level", view_omit},
        {"stamps", view_omit}),
};
/* clang-format on */

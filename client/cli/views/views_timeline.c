/* SPDX-License-Identifier: Apache-2.0 */
/* The view of a timeline. JSON has each entry whole, and a table has a line about it. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/views/views.h"

static void describe_skus(FILE *line, const json_t *entry)
{
    const json_t *skus = json_object_get(entry, "sku_ids");
    for (size_t i = 0; i < json_array_size(skus); i++) {
        (void)fprintf(line, " %s", json_string_value(json_array_get(skus, i)));
    }
}

static void describe_order(FILE *line, const json_t *order)
{
    static const char *const counts[] = {"shipped", "cancelled", "returned",
                                         "backordered"};
    const json_t *lines = json_object_get(order, "lines");
    const char *reference = field_text(order, "reference");
    (void)fprintf(
        line, "%s %s:", reference[0] != '\0' ? reference : field_text(order, "hold_id"),
        field_text(order, "state"));
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *each = json_array_get(lines, i);
        (void)fprintf(line, "%s %s:%lld", i > 0 ? "," : "", field_text(each, "sku_id"),
                      (long long)field_number(each, "granted"));
        for (size_t k = 0; k < sizeof counts / sizeof counts[0]; k++) {
            if (field_number(each, counts[k]) > 0) {
                (void)fprintf(line, " %s=%lld", counts[k],
                              (long long)field_number(each, counts[k]));
            }
        }
    }
    const json_t *totals = json_object_get(order, "totals");
    if (totals != NULL) {
        (void)fprintf(line, "; total %s %s", field_text(totals, "total"),
                      field_text(totals, "currency"));
    }
    if (strtod(field_text(totals, "refund"), NULL) > 0) {
        (void)fprintf(line, ", refund %s", field_text(totals, "refund"));
    }
}

/* In a table, redemption_view has made each price a text. */
static void describe_discount(FILE *line, const json_t *discount)
{
    const json_t *prices = json_object_get(discount, "prices");
    (void)fprintf(line, "%s%s%s%s:", field_text(discount, "promotion"),
                  field_is(discount, "code", "") ? "" : " with code ",
                  field_text(discount, "code"),
                  field_flag(discount, "given_back") ? " (given back)" : "");
    for (size_t i = 0; i < json_array_size(prices); i++) {
        (void)fprintf(line, "%s %s", i > 0 ? "," : "",
                      json_string_value(json_array_get(prices, i)));
    }
}

static void describe_trigger(FILE *line, const json_t *trigger)
{
    (void)fprintf(line, "%s:", field_text(trigger, "kind"));
    describe_skus(line, trigger);
}

static void describe_variant(FILE *line, const json_t *variant)
{
    (void)fprintf(line, "%s: %s", field_text(variant, "experiment"),
                  field_text(variant, "variant"));
}

static void describe_recommendation(FILE *line, const json_t *shown)
{
    (void)fputs("shown:", line);
    describe_skus(line, shown);
}

static void format_kind(const struct view_cell *cell)
{
    static const struct {
        const char *name;
        void (*describe)(FILE *line, const json_t *entry);
    } kinds[] = {{"order", describe_order},
                 {"discount", describe_discount},
                 {"trigger", describe_trigger},
                 {"variant", describe_variant},
                 {"recommendation", describe_recommendation}};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const json_t *entry = json_object_get(cell->shown, kinds[i].name);
        char *text = NULL;
        size_t size = 0;
        if (entry == NULL) {
            continue;
        }
        output_text(cell->shown, "kind", kinds[i].name);
        FILE *line =
            cell->output->format == OUTPUT_TABLE ? open_memstream(&text, &size) : NULL;
        if (line != NULL) {
            kinds[i].describe(line, entry);
            (void)fclose(line);
            output_text(cell->shown, "summary", text);
            free(text);
        }
    }
}

static void format_trigger(const struct view_cell *cell)
{
    if (json_is_object(cell->value)) {
        json_t *trigger = json_deep_copy(cell->value);
        json_object_set_new(trigger, "kind",
                            field_word(trigger, "kind", "TRIGGER_KIND_"));
        field_format_money(trigger, "price");
        field_format_money(trigger, "previous_price");
        view_set(cell, trigger);
    }
}

/* clang-format off */
static const struct view variant_view = {VIEW_FIELDS({"experiment", view_value}, {"variant", view_value})};
static const struct view shown_view = {VIEW_FIELDS({"answer_id", view_value}, {"sku_ids", view_value})};

const struct view timeline_view = {
    VIEW_FIELDS(
        {"time", view_time},
        {"visitor_id", view_value},
        {"profile_id", view_value},
        {"merged_customer_id", view_value},
        {"order", view_optional, .view = &hold_view},
        {"discount", view_optional, .view = &redemption_view},
        {"trigger", format_trigger},
        {"variant", view_optional, .view = &variant_view},
        {"recommendation", view_optional, .view = &shown_view},
        {"", format_kind}),
    VIEW_COLUMNS({"TIME", "time"}, {"KIND", "kind"}, {"SUMMARY", "summary"}),
    .rare_columns = (const struct output_column[]){
        {"PROFILE", "profile_id"}, {"VISITOR", "visitor_id"}, {"ACCOUNT", "merged_customer_id"}, {0}},
};
/* clang-format on */

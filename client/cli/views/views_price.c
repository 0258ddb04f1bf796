/* SPDX-License-Identifier: Apache-2.0 */
/* The views of prices, totals, quotes and codes. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/views/views.h"

/* The offer for one unit knows nothing of cart promotions, so it could contradict a line's totals. */
static void format_line_totals(const struct view_cell *cell)
{
    static const char *const unit_offer[] = {"offered_price", "promotion", "floored",
                                             "description", "why"};
    if (cell->value == NULL) {
        return;
    }
    for (size_t i = 0; i < sizeof unit_offer / sizeof unit_offer[0]; i++) {
        json_object_del(cell->shown, unit_offer[i]);
    }
    if (cell->output->format == OUTPUT_TABLE ||
        cell->output->syntax == OUTPUT_SYNTAX_CSV) {
        view_inline(cell);
    } else {
        view_object(cell);
    }
}

static void format_reason(const struct view_cell *cell)
{
    if (field_is(cell->message, "status", "CODE_STATUS_NOT_APPLICABLE")) {
        view_enum(cell);
    }
}

/* "MUG:2 at 9.00 of 12.00 EUR" or, with totals, "MUG:2 with 6.00 EUR off". */
static json_t *describe_redeemed(const json_t *price)
{
    const char *sku_id = field_text(price, "sku_id"),
               *currency = field_text(price, "currency");
    long long quantity = field_number(price, "quantity");
    if (json_object_get(price, "discount") != NULL) {
        return json_sprintf("%s:%lld with %s %s off", sku_id, quantity,
                            field_text(price, "discount"), currency);
    }
    return json_sprintf("%s:%lld at %s of %s %s", sku_id, quantity,
                        field_text(price, "offered_price"),
                        field_text(price, "list_price"), currency);
}

/* "MUG:2 for 18.00 (spring -6.00 with code SPRING; refund 9.00)". NULL without totals. */
static json_t *describe_frozen(const json_t *price)
{
    const json_t *discounts = json_object_get(price, "discounts");
    const char *separator = " (";
    char *text = NULL;
    size_t size = 0;
    FILE *line =
        json_object_get(price, "total") != NULL ? open_memstream(&text, &size) : NULL;
    if (line == NULL) {
        return NULL;
    }
    (void)fprintf(line, "%s:%lld for %s", field_text(price, "sku_id"),
                  (long long)field_number(price, "quantity"), field_text(price, "total"));
    for (size_t i = 0; i < json_array_size(discounts); i++, separator = "; ") {
        const json_t *discount = json_array_get(discounts, i);
        (void)fprintf(line, "%s%s -%s%s%s%s", separator,
                      field_text(discount, "promotion"), field_text(discount, "amount"),
                      field_is(discount, "code", "") ? "" : " with code ",
                      field_text(discount, "code"),
                      field_flag(discount, "personalized") ? " personalized" : "");
    }
    if (strtod(field_text(price, "refund"), NULL) > 0) {
        (void)fprintf(line, "%srefund %s", separator, field_text(price, "refund"));
        separator = "; ";
    }
    (void)fputs(separator[0] == ';' ? ")" : "", line);
    (void)fclose(line);
    json_t *described = json_string(text);
    free(text);
    return described;
}

static void prices_describe(const struct view_cell *cell,
                            json_t *(*describe)(const json_t *price))
{
    json_t *prices = json_object_get(cell->shown, cell->key);
    for (size_t i = 0;
         cell->output->format == OUTPUT_TABLE && i < json_array_size(prices); i++) {
        json_t *text = describe(json_array_get(prices, i));
        if (text != NULL) {
            json_array_set_new(prices, i, text);
        }
    }
}

void view_redeemed_prices(const struct view_cell *cell)
{
    view_list_always(cell);
    prices_describe(cell, describe_redeemed);
}

void view_frozen_prices(const struct view_cell *cell)
{
    view_list(cell);
    prices_describe(cell, describe_frozen);
}

/* clang-format off */
#define RARE_PRICE_COLUMNS {"PRICE LIST", "price_list"}, {"LOWEST", "lowest_price", true}, {"PRIOR", "prior_price", true}

const struct view discount_view = {
    VIEW_FIELDS(
        {"promotion", view_value},
        {"code", view_value},
        {"amount", view_money},
        {"quantity", view_value},
        {"personalized", view_value},
        {"floored", view_value},
        {"description", view_value},
        {"why", view_value}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"DISCOUNT", "amount", true}, {"PROMOTION", "promotion"}, {"WHY", "why"}),
    VIEW_RARE_COLUMNS({"CODE", "code"}, {"PERSONALIZED", "personalized"}, {"FLOORED", "floored"}),
};

const struct view price_totals_view = {
    VIEW_FIELDS(
        {"subtotal", view_money},
        {"discount", view_money},
        {"total", view_money, .text = "currency"},
        {"refund", view_money},
        {"unpriced_quantity", view_value},
        {"discounts", view_list, .view = &discount_view}),
    VIEW_COLUMNS({"SUBTOTAL", "subtotal", true}, {"DISCOUNT", "discount", true}, {"TOTAL", "total", true},
                 {"CURRENCY", "currency"}),
};

const struct view price_view = {
    VIEW_FIELDS(
        {"sku_id", view_value},
        {"quantity", view_value},
        {"list_price", view_money, .text = "currency"},
        {"offered_price", view_money, .text = "currency"},
        {"promotion", view_value},
        {"personalized", view_value},
        {"floored", view_value},
        {"description", view_value},
        {"why", view_value},
        {"price_list", view_value},
        {"lowest_price", view_money},
        {"prior_price", view_money},
        {"totals", format_line_totals, .view = &price_totals_view}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"QTY", "quantity", true}, {"LIST", "list_price", true},
                 {"OFFERED", "offered_price", true}, {"CURRENCY", "currency"}, {"PROMOTION", "promotion"},
                 {"PERSONALIZED", "personalized"}, {"FLOORED", "floored"}, {"WHY", "why"}),
    VIEW_RARE_COLUMNS(RARE_PRICE_COLUMNS),
};

const struct view line_total_view = {
    VIEW_FIELDS({"", view_inline, .view = &price_view}),
    VIEW_COLUMNS({"SKU", "sku_id"}, {"QTY", "quantity", true}, {"LIST", "list_price", true},
                 {"SUBTOTAL", "subtotal", true}, {"DISCOUNT", "discount", true}, {"TOTAL", "total", true},
                 {"CURRENCY", "currency"}),
    VIEW_RARE_COLUMNS({"PERSONALIZED", "personalized"}, RARE_PRICE_COLUMNS),
};

const struct view code_result_view = {
    VIEW_FIELDS({"code", view_value}, {"status", view_enum, .text = "CODE_STATUS_"}, {"promotion", view_value},
                {"reason", format_reason, .text = "CODE_REASON_"}, {"saving", view_money}, {"displaced_promotions", view_value}),
    VIEW_COLUMNS({"CODE", "code"}, {"STATUS", "status"}, {"PROMOTION", "promotion"}),
    VIEW_RARE_COLUMNS({"REASON", "reason"}, {"SAVING", "saving", true}, {"DISPLACES", "displaced_promotions"}),
};

const struct view quote_view = {
    VIEW_FIELDS(
        {"prices", view_list_always, .view = &price_view},
        {"totals", view_optional, .view = &price_totals_view},
        {"codes", view_list, .view = &code_result_view},
        {"public_fallback", view_value},
        {"quote_token", view_value},
        {"expire_time", view_time},
        {"merchandising_version", view_omit}),
};

const struct view list_price_view = {
    VIEW_FIELDS(
        {"price_list", view_value},
        {"competitor", view_value},
        {"price", view_money, .text = "currency"},
        {"min_quantity", view_value},
        {"start_time", view_time},
        {"end_time", view_time},
        {"cost", view_money},
        {"remove", view_omit}),
    VIEW_COLUMNS({"LIST", "price_list"}, {"PRICE", "price", true}, {"CURRENCY", "currency"}),
    VIEW_RARE_COLUMNS({"MIN QTY", "min_quantity", true}, {"START", "start_time"}, {"END", "end_time"},
                      {"COST", "cost", true}, {"COMPETITOR", "competitor"}),
};

const struct view price_period_view = {
    VIEW_FIELDS(
        {"start_time", view_time},
        {"end_time", view_time},
        {"price", view_money, .text = "currency"},
        {"price_list", view_value},
        {"promotion", view_value}),
    VIEW_COLUMNS({"START", "start_time"}, {"END", "end_time"}, {"PRICE", "price", true}, {"CURRENCY", "currency"},
                 {"LIST", "price_list"}, {"PROMOTION", "promotion"}),
};

const struct view price_history_view = {
    VIEW_FIELDS(
        {"periods", view_list_always, .view = &price_period_view},
        {"lowest_price", view_money, .text = "currency"},
        {"prior_price", view_money, .text = "currency"}),
};

const struct view issued_code_view = {
    VIEW_FIELDS({"code", view_value}, {"customer_id", view_value}),
    VIEW_COLUMNS({"CODE", "code"}),
    VIEW_RARE_COLUMNS({"CUSTOMER", "customer_id"}, {"EXPIRES", "expire_time"}),
};
/* clang-format on */

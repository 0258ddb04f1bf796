/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_amounts.h"

#include <math.h>
#include <stdlib.h>

#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_value.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/currency.h"

enum {
    ORDER_NANOS_PER_UNIT = 1000000000,
    ORDER_NANOS_PER_MICRO = 1000,
};

/* The fields of a line's row, and of a whole order. */
static const char *const sum_fields[ORDER_SUMS][2] = {{"order_discount", "discount"},
                                                      {"order_subtotal_paid"},
                                                      {"order_postage"},
                                                      {"order_paid"},
                                                      {"order_refund", "refund"}};

static order_nanos order_nanos_of(const struct souk_money *money)
{
    return (order_nanos)money->units * ORDER_NANOS_PER_UNIT + money->nanos;
}

static struct souk_money order_money_of(const char *currency, order_nanos nanos)
{
    struct souk_money money = {.units = (int64_t)(nanos / ORDER_NANOS_PER_UNIT),
                               .nanos = (int32_t)(nanos % ORDER_NANOS_PER_UNIT)};
    memcpy(money.currency, currency, sizeof money.currency);
    return money;
}

/* The currency is never assumed. */
static bool order_read_signed(struct row *row, const char *field,
                              const char *currency_field, struct souk_money *out,
                              bool *out_negative)
{
    struct import_rules rules = {.currency = ""};
    *out = (struct souk_money){.units = 0};
    if (row_value(row, field) != NULL &&
        !import_price(
            &rules, row, field,
            row_value(row, currency_field) != NULL ? currency_field : "currency", out)) {
        return false;
    }
    *out_negative = order_nanos_of(out) < 0;
    *out = *out_negative ? order_money_of(out->currency, -order_nanos_of(out)) : *out;
    return true;
}

bool order_read_amount(struct row *row, const char *field, const char *currency_field,
                       struct souk_money *out)
{
    bool negative = false;
    return order_read_signed(row, field, currency_field, out, &negative) &&
           (!negative || row_unwanted(row, field, "an amount from 0"));
}

static int64_t micros_clip(order_nanos micros)
{
    return micros < INT64_MAX / 4 ? (int64_t)micros : INT64_MAX / 4;
}

void order_amounts_add(struct order_amounts *amounts, int64_t *member,
                       const struct souk_money *money)
{
    *member = micros_clip(*member + order_nanos_of(money) / ORDER_NANOS_PER_MICRO);
    if (money->currency[0] != '\0') {
        memcpy(amounts->currency, money->currency, sizeof amounts->currency);
    }
}

/* Systems write discounts and refunds with either sign. */
bool order_read_sums(struct row *row, bool whole, struct order_amounts *out)
{
    for (unsigned i = 0; i < ORDER_SUMS; i++) {
        const char *field = sum_fields[i][whole];
        struct souk_money amount = {.units = 0};
        bool negative = false;
        if (field != NULL &&
            !(sum_fields[i][1] != NULL
                  ? order_read_signed(row, field, "currency", &amount, &negative)
                  : order_read_amount(row, field, "currency", &amount))) {
            return false;
        }
        order_amounts_add(out, &out->sums[i], &amount);
        out->given |= (uint8_t)((amount.currency[0] != '\0') << i);
    }
    return true;
}

static bool order_multiply(struct row *row, struct souk_money unit, int64_t quantity,
                           struct souk_money *total)
{
    if (((order_nanos)unit.units + 1) * quantity >= INT64_MAX) {
        return row_bad(row, "unit_price", "times the quantity is too large");
    }
    order_nanos minor_unit = ORDER_NANOS_PER_UNIT,
                exact = order_nanos_of(&unit) * quantity;
    for (unsigned i = currency_decimals(unit.currency); i > 0; i--) {
        minor_unit /= 10;
    }
    if (total->currency[0] != '\0') {
        /* The unit price may have been rounded down. */
        return order_nanos_of(total) <= exact + minor_unit * quantity ||
               row_bad(row, "total",
                       "is more than unit_price times quantity, so it may be the whole "
                       "order's; then pass --map order_paid=COLUMN, or else leave out "
                       "one of the two with --ignore");
    }
    const order_nanos rounded = (exact + minor_unit / 2) / minor_unit * minor_unit;
    if (rounded != exact) {
        row_warn(row,
                 "unit_price times quantity is rounded to the currency's minor unit");
    }
    *total = unit;
    total->units = (int64_t)(rounded / ORDER_NANOS_PER_UNIT);
    total->nanos = (int32_t)(rounded % ORDER_NANOS_PER_UNIT);
    return true;
}

/* The discount is rounded to the currency's minor unit, half up. */
static bool order_take_percent(struct row *row, struct souk_money *total)
{
    const char *cell = row_value(row, "line_discount_percent");
    if (cell == NULL || total->currency[0] == '\0') {
        return true;
    }
    char *text = arena_string(row->arena, cell), *end = strchr(text, ',');
    if (end != NULL) {
        *end = '.';
    }
    const double percent = strtod(text, &end);
    if (end == text || end[strspn(end, " %")] != '\0' ||
        !(percent >= 0 && percent <= 100)) {
        return row_unwanted(row, "line_discount_percent", "a percentage from 0 to 100");
    }
    const int64_t million = 1000000;
    int64_t minor = 1000 * million;
    for (unsigned i = currency_decimals(total->currency); i > 0; i--) {
        minor /= 10;
    }
    *total = order_money_of(
        total->currency,
        order_nanos_of(total) -
            (order_nanos_of(total) / minor * llround(percent * 1e4) + million / 2) /
                million * minor);
    return true;
}

bool order_read_total(struct row *row, int64_t quantity, struct order_carry *carry,
                      struct souk_money *total, bool *out_negative)
{
    struct souk_money unit, discount;
    bool unit_negative = false, either = false;
    if (!order_read_signed(row, "total", "currency", total, out_negative) ||
        !order_read_signed(row, "unit_price", "currency", &unit, &unit_negative) ||
        !order_read_signed(row, "line_discount", "currency", &discount, &either)) {
        return false;
    }
    const int64_t stated = micros_clip(order_nanos_of(total) / ORDER_NANOS_PER_MICRO);
    const struct mapping_source *source =
        &row->mapping->fields[schema_find(row->schema, "total")];
    if (stated > 0 && stated == carry->total && unit.currency[0] == '\0' &&
        source->column_count > 0 &&
        schema_listed("total", row->mapping->names[source->columns[0]])) {
        row_warn(row, "rows of one order have the same total, which counts for each "
                      "line; if it is the order's, pass --map order_paid=COLUMN");
    }
    carry->total = stated;
    *out_negative = total->currency[0] != '\0' ? *out_negative : unit_negative;
    /* With only the order's total, every unit gets all of it, and a discount then shares it among them. */
    if (unit.currency[0] == '\0' && total->currency[0] == '\0' &&
        carry->paid.currency[0] != '\0') {
        unit = carry->paid;
    }
    if (unit.currency[0] != '\0' && !order_multiply(row, unit, quantity, total)) {
        return false;
    }
    if (!order_take_percent(row, total)) {
        return false;
    }
    if (order_nanos_of(&discount) > order_nanos_of(total)) {
        return row_bad(row, "line_discount", "is more than the line's total");
    }
    *total = order_money_of(total->currency,
                            order_nanos_of(total) - order_nanos_of(&discount));
    return true;
}

const char *order_amounts_join(struct order_amounts *all, const struct order_amounts *own)
{
    for (unsigned i = 0; i < ORDER_SUMS; i++) {
        if (own->sums[i] != 0 && all->sums[i] != 0 && own->sums[i] != all->sums[i]) {
            return sum_fields[i][0];
        }
        all->sums[i] = own->sums[i] != 0 ? own->sums[i] : all->sums[i];
    }
    all->given |= own->given;
    all->lines = micros_clip(all->lines + own->lines);
    all->credit = micros_clip(all->credit + own->credit);
    if (all->currency[0] == '\0') {
        memcpy(all->currency, own->currency, sizeof all->currency);
    }
    return own->currency[0] != '\0' && strcmp(all->currency, own->currency) != 0
               ? "currency"
               : NULL;
}

void order_write_money_line(struct buffer *json, const char *reference, const char *field,
                            const struct souk_money *money, bool cancelled)
{
    if (order_nanos_of(money) > 0) {
        order_json_member(json, NULL, "{");
        order_json_text(json, "reference", reference);
        order_json_money(json, field, money);
        order_json_number(json, "quantity", cancelled);
        order_json_number(json, "cancelled", cancelled);
        order_json_raw(json, "}");
    }
}

struct souk_money order_amounts_money(const struct order_amounts *amounts, int64_t micros)
{
    return order_money_of(amounts->currency, (order_nanos)micros * ORDER_NANOS_PER_MICRO);
}

/* What the order was paid decides. A surplus, such as tax, becomes a line; a lack comes off the postage and then the lines. */
void order_amounts_write(const struct order_amounts *amounts, bool cancelled,
                         struct buffer *json)
{
    const int64_t *sums = amounts->sums;
    const int64_t credit = amounts->credit > amounts->lines ? amounts->credit : 0;
    int64_t goods =
                amounts->lines - sums[ORDER_SUM_DISCOUNT] - (amounts->credit - credit),
            postage = sums[ORDER_SUM_POSTAGE], other = 0;
    if (amounts->given & 1 << ORDER_SUM_SUBTOTAL && sums[ORDER_SUM_SUBTOTAL] < goods) {
        goods = sums[ORDER_SUM_SUBTOTAL];
    }
    if (amounts->given & 1 << ORDER_SUM_PAID) {
        const int64_t paid = sums[ORDER_SUM_PAID],
                      room = amounts->given & 1 << ORDER_SUM_SUBTOTAL || postage > paid
                                 ? paid
                                 : paid - postage;
        goods = goods < room ? goods : room;
        postage = postage < paid - goods ? postage : paid - goods;
        other = paid - goods - postage;
    }
    const struct souk_money money[] = {
        order_amounts_money(amounts, postage), order_amounts_money(amounts, other),
        order_amounts_money(amounts, credit),
        order_amounts_money(amounts, amounts->lines - goods),
        order_amounts_money(amounts, sums[ORDER_SUM_REFUND])};
    order_write_money_line(json, "postage", "total", &money[0], cancelled);
    order_write_money_line(json, "other charges", "total", &money[1], cancelled);
    order_write_money_line(json, "credit", "refund", &money[2], false);
    order_json_raw(json, "]");
    if (goods != amounts->lines) {
        order_json_money(json, "discount", &money[3]);
    }
    if (amounts->given & 1 << ORDER_SUM_REFUND) {
        order_json_money(json, "refund", &money[4]);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_row.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_value.h"
#include "client/cli/import/order_amounts.h"
#include "client/cli/import/order_doubts.h"
#include "client/cli/import/order_json.h"
#include "client/cli/reader/mapping.h"
#include "client/cli/reader/vendor.h"
#include "shard/base/currency.h"

/* clang-format off */
#define ORDER_FIELD(name, synonyms) {name, SCHEMA_OPTIONAL, synonyms}
/* The fields from sku_id on belong to a line. */
const struct schema order_schema = {.kind = "orders", .fields = {
    ORDER_FIELD("source", NULL),
    {"order_number", SCHEMA_EITHER, "order_no|order_id|order|order_code|invoice_no|invoice_number|invoice|bestellnummer"},
    {"hold_id", SCHEMA_EITHER, NULL}, ORDER_FIELD("channel", NULL), ORDER_FIELD("reference", NULL),
    ORDER_FIELD("reporter", NULL),
    ORDER_FIELD("customer_id", "buyer.customer_id|user_id|customer|email"),
    ORDER_FIELD("visitor_id", "buyer.visitor_id"), ORDER_FIELD("profile_id", "buyer.profile_id"),
    ORDER_FIELD("session_id", "buyer.session_id"), ORDER_FIELD("answer_id", "buyer.answer_id"),
    ORDER_FIELD("version", "revision"),
    ORDER_FIELD("order_time", "create_time|order_date|invoice_date|purchase_date|placed_at|" SCHEMA_TIME "|time"),
    ORDER_FIELD("update_time", "updated_at|modified_at"), ORDER_FIELD("end_time", NULL), ORDER_FIELD("lines", NULL),
    ORDER_FIELD("shipments", NULL),
        ORDER_FIELD("returns", NULL), ORDER_FIELD("report_state", NULL),
    ORDER_FIELD("discount", NULL),
    ORDER_FIELD("refund", "line_refund|amount_refunded"),
    ORDER_FIELD("location_id", SCHEMA_LOCATION),
    {"sku_id", SCHEMA_REQUIRED, SCHEMA_SKU},
    {"quantity", SCHEMA_REQUIRED, "qty|quantity_ordered|qty_ordered|quantity_purchased|units|menge|anzahl"},
    ORDER_FIELD("status", "order_status|" SCHEMA_ORDER_STATUS), ORDER_FIELD("shipped", "quantity_shipped|qty_shipped|shipped_quantity"),
    ORDER_FIELD("cancelled", "canceled|qty_canceled|qty_cancelled"), ORDER_FIELD("returned", "qty_returned"),
    ORDER_FIELD("lost", NULL), ORDER_FIELD("damaged", NULL), ORDER_FIELD("exchanged", NULL),
    ORDER_FIELD("unit_price", "price|item_price|price_each|einzelpreis"), ORDER_FIELD("total", "line_total|row_total"),
    ORDER_FIELD("line_discount", NULL),
    ORDER_FIELD("line_discount_percent", NULL), ORDER_FIELD("is_cancelled", NULL), ORDER_FIELD("is_return", NULL),
    ORDER_FIELD("line_fee", NULL),
    ORDER_FIELD("line_name", NULL),
    ORDER_FIELD("order_discount", NULL),
    ORDER_FIELD("order_subtotal_paid", NULL),
    ORDER_FIELD("order_postage", NULL),
    ORDER_FIELD("order_paid", NULL),
    ORDER_FIELD("order_refund", NULL), ORDER_FIELD("currency", "currency_code"),
    ORDER_FIELD("unit_list_price", "list_price"), ORDER_FIELD("list_currency", NULL),
    ORDER_FIELD("unit_cost", NULL), ORDER_FIELD("cost_currency", NULL),
    ORDER_FIELD("ship_time", "shipped_at|ship_date|fulfilled_at"), ORDER_FIELD("return_time", "returned_at|return_date"),
    ORDER_FIELD("lot", "lot_number"), ORDER_FIELD("serials", "serial_numbers"), ORDER_FIELD("kit_sku_id", NULL),
    ORDER_FIELD("line_reference", "line_item_id|order_line_id"), ORDER_FIELD("line_id", NULL),
    ORDER_FIELD("line", "line_number"), ORDER_FIELD("line_count", NULL), ORDER_FIELD("kit_line_id", NULL),
    ORDER_FIELD("backordered", NULL), ORDER_FIELD("kit_position", NULL)}};
/* clang-format on */

struct hash128 order_identity(const char *source, const char *number, const char *hold_id)
{
    return number[0] != '\0'
               ? hash128(slice_from_string(number), hash64(slice_from_string(source), 0))
               : hash128(slice_from_string(hold_id), 0);
}

static bool order_read_text(struct row *row, const char *field, const char **out)
{
    return row_check_text(row, field, row_value(row, field), out);
}

/* --- The order's own fields ------------------------------------------------------------- */

/* 1001 saved as "1001.0" or "1,001" would become a second order. Some shops do number theirs "1.001". */
static bool order_check_number(struct row *row, const char *number)
{
    const size_t lead = strspn(number, "0123456789"), size = strlen(number);
    if (lead == 0 || lead == size ||
        strspn(number, "0123456789.,' \u00a0\u202f") < size) {
        return true;
    }
    const bool grouped = lead <= 3 && size >= lead + 4 &&
                         strspn(number + size - 3, "0123456789") == 3 &&
                         strspn(number + size - 4, "0123456789") == 0;
    if (strcmp(number + lead, ".0") == 0 || (grouped && number[lead] == ',')) {
        return row_bad(row, "order_number",
                       "'%s' was saved as a formatted number; format the column as text",
                       number);
    }
    if (grouped) {
        row_warn(row, "an order_number seems to have a thousands separator, and is "
                      "another order than the number without it");
    }
    return true;
}

static bool order_read_identity(const struct order_defaults *defaults, struct row *row,
                                struct order_row *out)
{
    const char **texts = out->texts;
    if (!order_read_text(row, "source", &texts[ORDER_SOURCE]) ||
        !order_read_text(row, "hold_id", &texts[ORDER_HOLD]) ||
        !row_id(row, "order_number", texts[ORDER_HOLD][0] == '\0',
                &texts[ORDER_NUMBER])) {
        return false;
    }
    if (!out->facts.whole && !out->facts.exported &&
        !order_check_number(row, texts[ORDER_NUMBER])) {
        return false;
    }
    const char *own = texts[ORDER_SOURCE];
    if (texts[ORDER_NUMBER][0] != '\0' && defaults->source != NULL) {
        texts[ORDER_SOURCE] = defaults->source;
    } else if (texts[ORDER_NUMBER][0] != '\0' && own[0] == '\0') {
        return row_bad(
            row, "source",
            "is missing; name the system that owns the order, as in --source webshop");
    }
    out->facts.identified = true;
    return own[0] == '\0' || strcmp(own, texts[ORDER_SOURCE]) == 0 ||
           row_bad(row, "source",
                   "'%s' differs from --source; leave out the option, or pass --ignore "
                   "source",
                   own);
}

/* A time counts as its milliseconds. */
static bool order_read_version(struct row *row, int64_t *out)
{
    const char *text = row_value(row, "version");
    return text != NULL && strpbrk(text + 1, ":-/") != NULL
               ? row_time(row, "version", out)
               : row_number(row, "version", 0, out);
}

static bool order_read_head(struct row *row, struct order_row *out)
{
    for (unsigned i = ORDER_CHANNEL; i < ORDER_FIELDS; i++) {
        const char *field = order_schema.fields[i].name;
        if (i >= ORDER_CUSTOMER ? !row_id(row, field, false, &out->texts[i])
                                : !order_read_text(row, field, &out->texts[i])) {
            return false;
        }
    }
    return order_read_version(row, &out->facts.version) &&
           row_time(row, "order_time", &out->facts.order_ms) &&
           row_time(row, "update_time", &out->facts.update_ms) &&
           row_time(row, "end_time", &out->facts.end_ms);
}

/* --- A whole order ---------------------------------------------------------------------- */

/* Protobuf's JSON has 64-bit numbers with or without quotes. The server rejects a wrong one. */
static order_nanos order_member_count(const json_t *line, const char *key)
{
    int64_t count = json_integer_value(json_object_get(line, key));
    int64_t quoted = 0;
    return text_number(field_text(line, key), &quoted) ? quoted : count;
}

static const char *order_member_text(const json_t *line, const char *key,
                                     const char *camel_key)
{
    return field_text(line, json_object_get(line, key) != NULL ? key : camel_key);
}

/* Sets the text to the items of a JSON list. */
static bool order_read_facts(struct row *row, const char *field, const char **out)
{
    json_t *facts = row_value(row, field) != NULL
                        ? json_loads(row_value(row, field), 0, NULL)
                        : json_array();
    char *text =
        json_array_size(facts) > 0 ? json_dumps(facts, JSON_COMPACT | JSON_EMBED) : NULL;
    const bool valid = json_is_array(facts);
    *out = arena_string(row->arena, text != NULL ? text : "");
    free(text);
    json_decref(facts);
    return valid || row_unwanted(row, field, "a JSON list");
}

bool order_row_is_whole(struct row *row)
{
    return row->source->names != NULL &&
           (row_value(row, "lines") != NULL ||
            (row_value(row, "quantity") == NULL &&
             (row_value(row, "shipments") != NULL || row_value(row, "returns") != NULL)));
}

static bool order_read_whole(const struct order_defaults *defaults, struct row *row,
                             struct order_row *out)
{
    const char *location = row_value(row, "location_id");
    for (const struct schema_field *field =
             &order_schema.fields[schema_find(&order_schema, "sku_id")];
         field->name != NULL; field++) {
        if (row_value(row, field->name) != NULL) {
            return row_bad(
                row, field->name,
                "does not apply to an order that has lines; remove or ignore it");
        }
    }
    if (defaults->all_shipped) {
        return row_bad(row, "lines",
                       "state their own shipped units; leave out --shipped");
    }
    json_t *lines = row_value(row, "lines") != NULL
                        ? json_loads(row_value(row, "lines"), 0, NULL)
                        : json_array();
    const bool optional = json_is_array(lines) && (row_value(row, "shipments") != NULL ||
                                                   row_value(row, "returns") != NULL);
    struct buffer open = {0};
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_t *line = json_array_get(lines, i);
        if (order_member_count(line, "quantity") >
            order_member_count(line, "shipped") + order_member_count(line, "cancelled")) {
            order_json_raw(&open, order_member_text(line, "sku_id", "skuId"));
            order_json_raw(&open, "\n");
        }
        if (location != NULL &&
            order_member_text(line, "location_id", "locationId")[0] == '\0') {
            json_object_del(line, "locationId");
            output_text(line, "location_id", location);
        }
    }
    char *text =
        json_array_size(lines) > 0 ? json_dumps(lines, JSON_COMPACT | JSON_EMBED) : NULL;
    out->texts[ORDER_LINES] = arena_string(row->arena, text != NULL ? text : "");
    out->texts[ORDER_OPEN_SKUS] = order_json_finish(&open, row->arena);
    free(text);
    json_decref(lines);
    return optional || out->texts[ORDER_LINES][0] != '\0' ||
           row_unwanted(row, "lines", "a JSON list of one or more order lines");
}

/* --- One line --------------------------------------------------------------------------- */

struct order_counts {
    int64_t quantity, shipped, cancelled;
};

static const char *const statuses[] = {
    "open|committed|paid|processing|confirmed|unfulfilled|unshipped",
    "shipped|fulfilled|delivered|complete|completed", "cancelled|canceled|voided",
    "draft|cart|held|released|expired", NULL};

int order_status_of(const char *word)
{
    for (int i = 0; statuses[i] != NULL; i++) {
        if (schema_listed(statuses[i], word)) {
            return i;
        }
    }
    return -1;
}

/* The status gives the counts that are blank. */
static bool order_read_counts(const struct order_defaults *defaults, struct row *row,
                              struct order_facts *facts, struct order_counts *out)
{
    unsigned status = ORDER_STATUS_OPEN;
    if (row_has_column(row, "status") && row_value(row, "status") == NULL) {
        return row_bad(
            row, "status",
            "is blank; give it in every row, or keep an order's rows together");
    }
    if (row_value(row, "quantity") == NULL) {
        return row_bad(row, "quantity", "is missing");
    }
    if (!row_choice(row, "status", statuses, &status) ||
        !row_number(row, "quantity", -INT64_MAX, &out->quantity) ||
        !row_number(row, "shipped", 0, &out->shipped) ||
        !row_number(row, "cancelled", 0, &out->cancelled)) {
        return false;
    }
    status = order_cell_affirms(row_value(row, "is_cancelled")) ? ORDER_STATUS_CANCELLED
                                                                : status;
    if (order_cell_affirms(row_value(row, "is_return")) ||
        order_cell_names_return(row_value(row, "is_return"))) {
        out->quantity = -llabs(out->quantity);
    }
    facts->cancelled = status == ORDER_STATUS_CANCELLED;
    if (out->quantity < 0 && (out->shipped | out->cancelled) == 0) {
        row->skip =
            status >= ORDER_STATUS_CANCELLED ? "returns that were cancelled" : NULL;
        facts->returns = true;
        return true;
    }
    if (out->quantity < 0 || out->shipped > out->quantity - out->cancelled) {
        return row_bad(row, "quantity",
                       "is less than shipped plus cancelled; it must include both");
    }
    facts->states_shipped = facts->states_shipped || status == ORDER_STATUS_SHIPPED;
    if (status == ORDER_STATUS_UNPLACED) {
        row->skip = "carts and holds that never became orders";
    } else if (facts->exported) {
        facts->status =
            out->shipped + out->cancelled == out->quantity ? status : ORDER_STATUS_OPEN;
    } else if (status == ORDER_STATUS_CANCELLED) {
        out->cancelled = out->quantity - out->shipped;
    } else if ((status == ORDER_STATUS_SHIPPED || defaults->all_shipped) &&
               row_value(row, "shipped") == NULL) {
        out->shipped = out->quantity - out->cancelled;
    }
    return true;
}

static bool order_write_returns(struct row *row, struct buffer *json)
{
    static const char *const fields[] = {"returned", "lost", "damaged", "exchanged"};
    int64_t return_ms = 0;
    bool valid = row_time(row, "return_time", &return_ms);
    order_json_time(json, "return_time", return_ms);
    for (size_t i = 0; valid && i < sizeof fields / sizeof *fields; i++) {
        int64_t count = 0;
        valid = row_number(row, fields[i], 0, &count);
        order_json_number(json, fields[i], count);
    }
    return valid;
}

static bool order_write_goods(struct row *row, struct buffer *json)
{
    const char *location = NULL, *lot = NULL, *const *serials = NULL;
    size_t serial_count = 0;
    if (!row_id(row, "location_id", false, &location) ||
        !order_read_text(row, "lot", &lot) ||
        !import_serials(row, &serials, &serial_count)) {
        return false;
    }
    order_json_text(json, "location_id", location);
    order_json_text(json, "lot", lot);
    if (serial_count > 0) {
        order_json_member(json, "serials", "[");
        for (size_t i = 0; i < serial_count; i++) {
            order_json_text(json, NULL, serials[i]);
        }
        order_json_raw(json, "]");
    }
    return true;
}

static bool order_write_shipment(struct row *row, struct order_facts *facts,
                                 struct buffer *json)
{
    int64_t ship_ms = 0;
    if (!row_time(row, "ship_time", &ship_ms)) {
        return false;
    }

    /* An export has no times for the units that Souk itself shipped. */
    facts->dated = facts->update_ms != 0 || (ship_ms != 0 && !facts->exported);
    order_json_time(json, "ship_time", ship_ms);
    return true;
}

/* An export numbers its lines itself. In any other file, such a number is the shop's reference. */
static bool order_read_numbering(struct row *row, struct order_facts *facts,
                                 const char **out_reference)
{
    const bool valid = facts->exported
                           ? row_number(row, "line", 0, &facts->position) &&
                                 row_number(row, "line_id", 0, &facts->line_id) &&
                                 row_number(row, "kit_line_id", 0, &facts->kit_line_id) &&
                                 row_number(row, "kit_position", 0, &facts->kit_position)
                           : order_read_text(row, "line", out_reference) &&
                                 order_read_text(row, "line_id", out_reference);
    return valid && order_read_text(row, "line_reference", out_reference) &&
           row_number(row, "line_count", 1, &facts->line_count);
}

struct order_line {
    const char *sku_id, *kit_sku_id, *reference;
    struct order_counts counts;
    struct souk_money total;
    bool negative; /* the total is */
};

/* A negative quantity, as on a credit note. The order's number is the return's id. */
static bool order_write_return(struct row *row, const struct order_line *line,
                               int64_t time_ms, struct order_row *out)
{
    struct buffer json = {0};
    int64_t damaged = 0, lost = 0;
    const bool valid =
        row_time(row, "return_time", &time_ms) &&
        row_number(row, "damaged", 0, &damaged) && row_number(row, "lost", 0, &lost) &&
        (time_ms != 0 ||
         row_bad(row, "return_time",
                 "is missing, and a negative quantity needs it or the order's time")) &&
        ((damaged | lost) == 0 ||
         ((damaged == 0 || lost == 0) && (damaged | lost) == -line->counts.quantity) ||
         row_bad(row, "quantity",
                 "is a return, whose units need one row for each condition"));
    order_json_raw(&json, "{");
    order_json_text(
        &json, "id",
        out->texts[out->texts[ORDER_NUMBER][0] != '\0' ? ORDER_NUMBER : ORDER_HOLD]);
    order_json_text(&json, "sku_id", line->sku_id);
    order_json_text(&json, "reference", line->reference);
    order_json_number(&json, "quantity", -line->counts.quantity);
    order_json_time(&json, "time", time_ms);
    order_json_text(&json, "condition",
                    damaged > 0 ? "RETURN_CONDITION_DAMAGED"
                    : lost > 0  ? "RETURN_CONDITION_LOST"
                                : "");
    order_json_money(&json, "refund", &line->total);
    const bool written = valid && order_write_goods(row, &json);
    order_json_raw(&json, "}");
    out->texts[ORDER_RETURNS] = order_json_finish(&json, row->arena);
    if (line->total.units == 0 && line->total.nanos == 0 &&
        line->total.currency[0] != '\0') {
        row_warn(row, "a negative quantity at a price of 0 is read as a return; if it is "
                      "a write-off, leave it out with --where");
    }
    return written;
}

static bool order_write_line(struct row *row, const struct order_line *line,
                             struct order_row *out)
{
    static const char *const amounts[][2] = {{"refund", "currency"},
                                             {"unit_list_price", "list_currency"},
                                             {"unit_cost", "cost_currency"}};
    struct order_facts *facts = &out->facts;
    struct souk_money amount = {.units = 0};
    struct buffer json = {0};
    order_json_raw(&json, "{");
    order_json_text(&json, "reference", line->reference);
    order_json_text(&json, "sku_id", line->sku_id);
    order_json_text(&json, "kit_sku_id", line->kit_sku_id);
    order_json_number(&json, "line_id", facts->line_id);
    order_json_number(&json, "quantity", line->counts.quantity);
    order_json_number(&json, "shipped", line->counts.shipped);
    order_json_number(&json, "cancelled", line->counts.cancelled);
    bool valid = order_write_goods(row, &json) &&
                 order_write_shipment(row, facts, &json) &&
                 order_write_returns(row, &json);
    order_json_money(&json, "total", &line->total);
    for (size_t i = 0; valid && i < sizeof amounts / sizeof *amounts; i++) {
        valid = order_read_amount(row, amounts[i][0], amounts[i][1], &amount);
        order_json_money(&json, amounts[i][0], &amount);
    }
    order_json_raw(&json, "}");
    valid = valid && order_read_amount(row, "line_fee", "currency", &amount);
    order_write_money_line(&json, "fee", "total", &amount, facts->cancelled);
    order_amounts_add(&facts->amounts, &facts->amounts.lines, &amount);
    order_amounts_add(&facts->amounts, &facts->amounts.lines, &line->total);
    out->texts[ORDER_LINES] = order_json_finish(&json, row->arena);
    return valid;
}

/* A row without a SKU is money alone, and its name is its reference. */
static bool order_read_money(struct row *row, const struct order_facts *facts,
                             struct order_line *line)
{
    const char *name = "";
    if (line->total.currency[0] == '\0' && !facts->exported) {
        return row_bad(row, "sku_id",
                       "is missing, and a line of money alone needs an amount");
    }
    if (!facts->exported) {
        row_warn(row,
                 "a row without a SKU is recorded as money alone, and moves no stock");
    }
    if (line->reference[0] == '\0' && order_read_text(row, "line_name", &name) &&
        strlen(name) <= SOUK_ID_BYTES_MAX) {
        line->reference = name;
    }
    return !row->bad;
}

static bool order_read_line(const struct order_defaults *defaults,
                            struct order_carry *carry, struct row *row,
                            struct order_row *out)
{
    struct order_facts *facts = &out->facts;
    struct order_line line = {.sku_id = "", .kit_sku_id = "", .reference = ""};
    const struct order_counts *counts = &line.counts;
    const bool money = row_value(row, "sku_id") == NULL;
    int64_t backordered = 0;
    if (money && row_value(row, "quantity") == NULL) {
        row_set(row, "quantity", "1");
    }
    if (!row_id(row, "sku_id", false, &line.sku_id) ||
        !row_id(row, "kit_sku_id", false, &line.kit_sku_id) ||
        !order_read_numbering(row, facts, &line.reference) ||
        !order_read_counts(defaults, row, facts, &line.counts) ||
        !row_number(row, "backordered", 0, &backordered) ||
        !order_read_total(row, llabs(counts->quantity), carry, &line.total,
                          &line.negative) ||
        (money && !order_read_money(row, facts, &line))) {
        return false;
    }
    facts->sku_hash = hash64(slice_from_string(line.sku_id), 0);
    facts->line_hash = hash64(slice_from_string(line.reference), facts->sku_hash);
    if (facts->returns && !money) {
        return order_write_return(row, &line, carry->time_ms, out);
    }
    if (facts->returns || line.negative) {
        if (!money) {
            row_warn(row, "a negative price is recorded as money alone, and moves no "
                          "stock; a return has a negative quantity");
        }
        order_amounts_add(&facts->amounts, &facts->amounts.credit, &line.total);
        return true;
    }
    facts->waits = backordered > 0;
    facts->partly_served =
        facts->waits &&
        backordered < counts->quantity - counts->shipped - counts->cancelled;
    facts->shipped = counts->shipped > 0 && !money;
    out->texts[ORDER_OPEN_SKUS] =
        counts->quantity > counts->shipped + counts->cancelled ? line.sku_id : "";
    return order_write_line(row, &line, out);
}

/* --- A row ------------------------------------------------------------------------------ */

static void order_carry_text(struct row *row, const char *field, char *text, size_t size)
{
    const char *own = row_value(row, field);
    if (own != NULL) {
        (void)snprintf(text, size, "%s", strlen(own) < size ? own : "");
    } else if (text[0] != '\0') {
        row_set(row, field, text);
    }
}

/* Many exports have an order's own fields only in its first row. */
static bool order_read_body(const struct order_defaults *defaults, struct row *row,
                            struct order_row *out)
{
    struct order_facts *facts = &out->facts;
    struct order_carry none = {0}, *carry = defaults->carry != NULL && !facts->exported &&
                                                    !facts->whole
                                                ? defaults->carry
                                                : &none;
    const struct hash128 identity = order_identity(
        out->texts[ORDER_SOURCE], out->texts[ORDER_NUMBER], out->texts[ORDER_HOLD]);
    if (memcmp(&carry->identity, &identity, sizeof identity) != 0) {
        *carry = (struct order_carry){.identity = identity};
    }
    order_carry_text(row, "status", carry->status, sizeof carry->status);
    order_carry_text(row, "currency", carry->currency, sizeof carry->currency);
    carry->time_ms = facts->update_ms != 0  ? facts->update_ms
                     : facts->order_ms != 0 ? facts->order_ms
                                            : carry->time_ms;
    if (!order_read_sums(row, facts->whole, &facts->amounts) ||
        ((facts->whole || facts->exported) &&
         !(order_read_facts(row, "shipments", &out->texts[ORDER_SHIPMENTS]) &&
           order_read_facts(row, "returns", &out->texts[ORDER_RETURNS])))) {
        return false;
    }
    if ((facts->whole || facts->exported) && row_value(row, "report_state") != NULL) {
        out->texts[ORDER_REPORT_STATE] = row_value(row, "report_state");
    }
    if (facts->amounts.given & 1 << ORDER_SUM_PAID) {
        carry->paid =
            order_amounts_money(&facts->amounts, facts->amounts.sums[ORDER_SUM_PAID]);
    }
    return facts->whole ? order_read_whole(defaults, row, out)
                        : order_read_line(defaults, carry, row, out);
}

void order_row_read(const struct order_defaults *defaults, struct row *row,
                    struct order_row *out)
{
    struct order_facts *facts = &out->facts;
    *facts = (struct order_facts){.file_line = row->line};
    for (unsigned i = 0; i < ORDER_TEXTS; i++) {
        out->texts[i] = "";
    }
    /* The reader gives no values to a broken row, or to a JSON row whose members it could not map. */
    if (row->skip == NULL && row->source->kind == TABLE_DATA &&
        !(row->bad && row->source->names != NULL)) {
        facts->whole = order_row_is_whole(row);
        facts->exported = row->mapping->vendor != NULL && row->mapping->vendor->native;
        facts->states_shipped =
            facts->exported || row_has_column(row, "shipped") ||
            (row->mapping->vendor != NULL && mapping_feeds(row->mapping, "status"));
        if (order_read_identity(defaults, row, out) && !row->bad &&
            order_read_head(row, out)) {
            (void)order_read_body(defaults, row, out);
        }
    }
    if (row->bad) {
        out->texts[ORDER_FAULT] = arena_string(row->arena, row->message);
    }
}

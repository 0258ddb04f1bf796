/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/order_row.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/import/import_value.h"
#include "client/cli/import/order_json.h"
#include "client/cli/reader/mapping.h"
#include "shard/base/currency.h"

__extension__ typedef __int128 order_nanos;

enum {
    ORDER_NANOS_PER_UNIT = 1000000000,
};

/* clang-format off */
#define ORDER_FIELD(name, synonyms) {name, SCHEMA_OPTIONAL, synonyms}
/* The fields from sku_id on belong to a line. */
const struct schema order_schema = {.kind = "orders", .fields = {
    ORDER_FIELD("source", NULL),
    {"order_number", SCHEMA_EITHER, "order_no|order_id|order|order_code|invoice_no|invoice_number|invoice|bestellnummer"},
    {"hold_id", SCHEMA_EITHER, NULL}, ORDER_FIELD("channel", NULL), ORDER_FIELD("reference", NULL),
    ORDER_FIELD("customer_id", "buyer.customer_id|user_id|customer|email"),
    ORDER_FIELD("visitor_id", "buyer.visitor_id"), ORDER_FIELD("profile_id", "buyer.profile_id"),
    ORDER_FIELD("session_id", "buyer.session_id"), ORDER_FIELD("answer_id", "buyer.answer_id"),
    ORDER_FIELD("version", "revision"),
    ORDER_FIELD("order_time", "create_time|order_date|invoice_date|purchase_date|placed_at|" SCHEMA_TIME "|time"),
    ORDER_FIELD("update_time", "updated_at|modified_at"), ORDER_FIELD("end_time", NULL), ORDER_FIELD("lines", NULL),
    ORDER_FIELD("location_id", SCHEMA_LOCATION),
    {"sku_id", SCHEMA_REQUIRED, SCHEMA_SKU},
    {"quantity", SCHEMA_REQUIRED, "qty|quantity_ordered|qty_ordered|units|menge|anzahl"},
    ORDER_FIELD("status", SCHEMA_ORDER_STATUS), ORDER_FIELD("shipped", "quantity_shipped|qty_shipped|shipped_quantity"),
    ORDER_FIELD("cancelled", "canceled|qty_canceled|qty_cancelled"), ORDER_FIELD("returned", "qty_returned"),
    ORDER_FIELD("lost", NULL), ORDER_FIELD("damaged", NULL), ORDER_FIELD("exchanged", NULL),
    ORDER_FIELD("unit_price", "price|item_price|price_each|einzelpreis"), ORDER_FIELD("total", "line_total|row_total"),
    ORDER_FIELD("refund", "line_refund|amount_refunded"), ORDER_FIELD("currency", "currency_code"),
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
    json_t *lines = json_loads(row_value(row, "lines"), 0, NULL);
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
    return out->texts[ORDER_LINES][0] != '\0' ||
           row_unwanted(row, "lines", "a JSON list of one or more order lines");
}

/* --- One line --------------------------------------------------------------------------- */

struct order_counts {
    int64_t quantity, shipped, cancelled;
};

/* The status gives the counts that are blank. */
static bool order_read_counts(const struct order_defaults *defaults, struct row *row,
                              struct order_facts *facts, struct order_counts *out)
{
    static const char *const statuses[] = {
        "open|committed|paid|processing|confirmed|unfulfilled",
        "shipped|fulfilled|delivered|complete|completed", "cancelled|canceled|voided",
        "draft|cart|held|released|expired", NULL};
    unsigned status = ORDER_STATUS_OPEN;
    if (row_has_column(row, "status") && row_value(row, "status") == NULL) {
        return row_bad(row, "status", "is blank; give it in every row of the order");
    }
    if (row_value(row, "quantity") == NULL) {
        return row_bad(row, "quantity", "is missing");
    }
    if (!row_choice(row, "status", statuses, &status) ||
        !row_number(row, "quantity", 0, &out->quantity) ||
        !row_number(row, "shipped", 0, &out->shipped) ||
        !row_number(row, "cancelled", 0, &out->cancelled)) {
        return false;
    }
    if (out->shipped > out->quantity - out->cancelled) {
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

/* The currency is never assumed. */
static bool order_read_amount(struct row *row, const char *field,
                              const char *currency_field, struct souk_money *out)
{
    struct import_rules rules = {.currency = ""};
    *out = (struct souk_money){.units = 0};
    return row_value(row, field) == NULL ||
           (import_price(&rules, row, field,
                         row_value(row, currency_field) != NULL ? currency_field
                                                                : "currency",
                         out) &&
            ((out->units >= 0 && out->nanos >= 0) ||
             row_unwanted(row, field, "an amount from 0")));
}

static order_nanos order_nanos_of(const struct souk_money *money)
{
    return (order_nanos)money->units * ORDER_NANOS_PER_UNIT + money->nanos;
}

static bool order_read_total(struct row *row, int64_t quantity, struct souk_money *total)
{
    struct souk_money unit;
    if (!order_read_amount(row, "total", "currency", total) ||
        !order_read_amount(row, "unit_price", "currency", &unit)) {
        return false;
    }
    if (unit.currency[0] == '\0') {
        return true;
    }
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
                       "order's; leave out one of the two with --ignore");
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

static bool order_write_amounts(struct row *row, int64_t quantity, struct buffer *json)
{
    static const char *const fields[][2] = {{"refund", "currency"},
                                            {"unit_list_price", "list_currency"},
                                            {"unit_cost", "cost_currency"}};
    struct souk_money amount;
    bool valid = order_read_total(row, quantity, &amount);
    order_json_money(json, "total", &amount);
    for (size_t i = 0; valid && i < sizeof fields / sizeof *fields; i++) {
        valid = order_read_amount(row, fields[i][0], fields[i][1], &amount);
        order_json_money(json, fields[i][0], &amount);
    }
    return valid;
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

static bool order_write_shipment(struct row *row, struct order_facts *facts,
                                 struct buffer *json)
{
    const char *location = NULL, *lot = NULL, *const *serials = NULL;
    size_t serial_count = 0;
    int64_t ship_ms = 0;
    if (!row_id(row, "location_id", false, &location) ||
        !row_time(row, "ship_time", &ship_ms) || !order_read_text(row, "lot", &lot) ||
        !import_serials(row, &serials, &serial_count)) {
        return false;
    }
    /* An export has no times for the units that Souk itself shipped. */
    facts->dated = facts->update_ms != 0 || (ship_ms != 0 && !facts->exported);
    order_json_text(json, "location_id", location);
    order_json_time(json, "ship_time", ship_ms);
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

static bool order_read_line(const struct order_defaults *defaults, struct row *row,
                            struct order_row *out)
{
    struct order_facts *facts = &out->facts;
    struct order_counts counts = {0};
    int64_t backordered = 0;
    const char *sku_id = "", *kit_sku_id = "", *reference = "";
    struct buffer json = {0};
    if (!row_id(row, "sku_id", true, &sku_id) ||
        !row_id(row, "kit_sku_id", false, &kit_sku_id) ||
        !order_read_numbering(row, facts, &reference) ||
        !order_read_counts(defaults, row, facts, &counts) ||
        !row_number(row, "backordered", 0, &backordered)) {
        return false;
    }
    facts->waits = backordered > 0;
    facts->partly_served =
        facts->waits && backordered < counts.quantity - counts.shipped - counts.cancelled;
    facts->shipped = counts.shipped > 0;
    facts->sku_hash = hash64(slice_from_string(sku_id), 0);
    facts->line_hash = hash64(slice_from_string(reference), facts->sku_hash);
    order_json_raw(&json, "{");
    order_json_text(&json, "reference", reference);
    order_json_text(&json, "sku_id", sku_id);
    order_json_text(&json, "kit_sku_id", kit_sku_id);
    order_json_number(&json, "line_id", facts->line_id);
    order_json_number(&json, "quantity", counts.quantity);
    order_json_number(&json, "shipped", counts.shipped);
    order_json_number(&json, "cancelled", counts.cancelled);
    const bool valid = order_write_shipment(row, facts, &json) &&
                       order_write_returns(row, &json) &&
                       order_write_amounts(row, counts.quantity, &json);
    order_json_raw(&json, "}");
    out->texts[ORDER_LINES] = order_json_finish(&json, row->arena);
    out->texts[ORDER_OPEN_SKUS] =
        counts.quantity > counts.shipped + counts.cancelled ? sku_id : "";
    return valid;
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
        facts->whole = row->source->names != NULL && row_value(row, "lines") != NULL;
        facts->exported = row->mapping->vendor != NULL;
        facts->states_shipped = facts->exported || row_has_column(row, "shipped");
        if (order_read_identity(defaults, row, out) && !row->bad &&
            order_read_head(row, out)) {
            (void)(facts->whole ? order_read_whole : order_read_line)(defaults, row, out);
        }
    }
    if (row->bad) {
        out->texts[ORDER_FAULT] = arena_string(row->arena, row->message);
    }
}

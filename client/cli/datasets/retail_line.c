/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <string.h>

#include "client/cli/datasets/import_retail.h"
#include "shard/base/identifier.h"

const struct schema retail_schema = {.kind = "online-retail",
                                     .fields = {{"InvoiceNo", SCHEMA_REQUIRED, "Invoice"},
                                                {"StockCode", SCHEMA_REQUIRED, NULL},
                                                {"Description", SCHEMA_REQUIRED, NULL},
                                                {"Quantity", SCHEMA_REQUIRED, NULL},
                                                {"InvoiceDate", SCHEMA_REQUIRED, NULL},
                                                {"UnitPrice", SCHEMA_REQUIRED, "Price"},
                                                {"CustomerID", SCHEMA_REQUIRED, NULL},
                                                {"Country", SCHEMA_REQUIRED, NULL}}};

static const char *retail_field(const struct row *row, const char *field)
{
    const char *text = row->values[schema_find(&retail_schema, field)];
    return text != NULL ? text : "";
}

/* Five digits first, or one of the goods with a name of letters. */
static bool retail_is_goods(const char *code)
{
    if (strcmp(code, "23444") == 0 || strcmp(code, "23574") == 0) {
        return false; /* carriage and packing charges, numbered like goods */
    }
    return strspn(code, "0123456789") >= 5 || strncmp(code, "GIFT_", 5) == 0 ||
           strncmp(code, "DCGS", 4) == 0 || strcmp(code, "PADS") == 0;
}

static bool retail_upper(const char *text, char *out, size_t size)
{
    size_t length = strlen(text);
    if (length == 0 || length >= size) {
        return false;
    }
    for (size_t i = 0; i <= length; i++) {
        out[i] = (char)toupper((unsigned char)text[i]);
    }
    return true;
}

/* "17850.0" and "17850" are one customer. */
static bool retail_customer(const char *text, char *out, size_t size)
{
    size_t length = strlen(text);
    if (length > 2 && strcmp(text + length - 2, ".0") == 0) {
        length -= 2;
    }
    if (length >= size) {
        return false;
    }
    memcpy(out, text, length);
    out[length] = '\0';
    return length == 0 || identifier_plain(slice_of(out, length));
}

static enum retail_outcome retail_bad(struct row *row, const char *field, const char *why)
{
    (void)row_bad(row, field, "%s", why);
    return RETAIL_BAD;
}

static enum retail_outcome retail_skip(struct retail_line *out, const char *why)
{
    out->why = why;
    return RETAIL_SKIP;
}

static enum retail_outcome retail_judge(struct row *row, struct retail_line *line)
{
    bool cancelled = line->invoice[0] == 'C';
    bool known = line->customer_id[0] != '\0';
    bool free = line->price.units == 0 && line->price.nanos == 0;
    if (line->price.units < 0 || line->price.nanos < 0) {
        return retail_skip(line, "adjustment of an account");
    }
    if (!retail_is_goods(line->sku_id)) {
        return retail_skip(line, "service, fee or sample");
    }
    if (line->quantity < 0 && !cancelled) {
        return retail_skip(line, "stock correction");
    }
    if (free && !known) {
        return retail_skip(line, "stock correction");
    }
    if (!identifier_plain(slice_from_string(line->sku_id))) {
        return retail_bad(row, "StockCode", "not an id");
    }
    if (cancelled && !known) {
        return retail_skip(line, "cancellation without a customer");
    }
    if (line->quantity < 0) {
        line->quantity = -line->quantity;
        return RETAIL_RETURN;
    }
    return RETAIL_SALE;
}

enum retail_outcome retail_line_read(struct row *row, struct retail_line *out)
{
    *out = (struct retail_line){.description = "", .country = ""};
    if (!retail_upper(retail_field(row, "StockCode"), out->sku_id, sizeof out->sku_id)) {
        return retail_bad(row, "StockCode", "1 to 31 characters");
    }
    if (!retail_upper(retail_field(row, "InvoiceNo"), out->invoice,
                      sizeof out->invoice) ||
        !identifier_plain(slice_from_string(out->invoice))) {
        return retail_bad(row, "InvoiceNo", "not an id");
    }
    if (!retail_customer(retail_field(row, "CustomerID"), out->customer_id,
                         sizeof out->customer_id)) {
        return retail_bad(row, "CustomerID", "not an id");
    }
    if (!row_number(row, "Quantity", -INT64_MAX, &out->quantity) ||
        !row_time(row, "InvoiceDate", &out->time_ms) ||
        !row_amount(row, "UnitPrice", &out->price) ||
        !row_text(row, "Description", &out->description) ||
        !row_text(row, "Country", &out->country)) {
        return RETAIL_BAD;
    }
    if (out->quantity == 0) {
        return retail_bad(row, "Quantity", "a whole number other than 0");
    }
    if (out->time_ms == 0 || retail_field(row, "UnitPrice")[0] == '\0') {
        return retail_bad(row, out->time_ms == 0 ? "InvoiceDate" : "UnitPrice",
                          "is missing");
    }
    memcpy(out->price.currency, "GBP", 4);
    return retail_judge(row, out);
}

/* SPDX-License-Identifier: Apache-2.0 */
/* A row's cells as the values of its fields, by a mapping that is bound. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/core/text.h"
#include "client/cli/formats/workbook_number.h"
#include "client/cli/reader/mapping.h"
#include "client/cli/reader/secrets.h"

enum {
    MAPPING_NANO_DIGITS = 9,
};

/* What trackers and data frames write where nobody is known. */
static bool mapping_is_nobody(const char *cell)
{
    static const char *const words[] = {
        "null",      "(null)",    "<null>",
        "nil",       "none",      "(none)",
        "nan",       "na",        "<na>",
        "n/a",       "#n/a",      "-",
        "undefined", "guest",     "anonymous",
        "unknown",   "(not set)", "00000000-0000-0000-0000-000000000000"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if ((cell[0] | ' ') == words[i][0] && strcasecmp(cell, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool mapping_is_guest_number(const struct mapping *mapping, const char *field,
                                    const char *cell)
{
    return (strcmp(cell, "0") == 0 || strcmp(cell, "-1") == 0) && field != NULL &&
           strcmp(field, "customer_id") == 0 &&
           schema_listed("events|orders", mapping->schema->kind);
}

/* Shops number their customers from 1, but data sets from 0. */
static bool mapping_has_guests(const struct mapping *mapping, const struct row *row)
{
    int field = schema_find(mapping->schema, "visitor_id");
    const struct mapping_source *visitor = &mapping->fields[field];
    return (visitor->column_count > 0 &&
            row->source->cells[visitor->columns[0]][0] != '\0') ||
           mapping_column(mapping, SCHEMA_ORDER_STATUS) >= 0;
}

/* What is wrong with a workbook's cell that has no value of its own; else NULL. */
static const char *mapping_cell_fault(const char *cell, const struct row *row)
{
    if (cell[0] != '#') {
        return NULL;
    }
    if (strcmp(cell, WORKBOOK_NO_RESULT) == 0) {
        return "is a formula without a stored result; open the workbook in a "
               "spreadsheet, "
               "recalculate it and save it";
    }
    if (strcmp(cell, WORKBOOK_MERGED) == 0) {
        return "is merged with the cell above; give each row its own value";
    }
    return row->source->numeric != NULL && row->source->names == NULL &&
                   schema_listed(ROW_SPREADSHEET_ERRORS, cell)
               ? "is a spreadsheet error; correct the formula"
               : NULL;
}

/* Whether a cell stands for no value. `field` is NULL for an attribute. */
static bool mapping_is_null(const struct mapping *mapping, const char *field,
                            const char *cell, const struct row *row)
{
    /* JSON has a null of its own, so its strings are what they say. */
    bool null = (cell[0] == 'N' || cell[0] == '\\') && row->source->names == NULL &&
                (strcmp(cell, "NULL") == 0 || strcmp(cell, "\\N") == 0);
    if (!null && field != NULL && mapping_is_nobody(cell) &&
        schema_listed("events|orders", mapping->schema->kind)) {
        null =
            schema_listed("customer_id|visitor_id|session_id|event_id|profile_id", field);
    }
    null = null || (mapping_is_guest_number(mapping, field, cell) &&
                    mapping_has_guests(mapping, row));
    for (size_t i = 0; null && field != NULL && i < mapping->rule_count; i++) {
        const struct mapping_rule *rule = &mapping->rules[i];
        null = (rule->verb != MAPPING_REPLACE && rule->verb != MAPPING_SKIP) ||
               strcmp(rule->field, field) != 0 || strcasecmp(rule->text, cell) != 0;
    }
    return null;
}

/* A vendor's file leaves cells blank for many reasons, so there a blank cell clears nothing. */
static const char *mapping_value(const struct mapping *mapping,
                                 const struct mapping_source *source, const char *field,
                                 struct row *row)
{
    if (row->former && source->revised) {
        return source->constant;
    }
    for (unsigned i = 0; i < source->column_count; i++) {
        const char *cell = row->source->cells[source->columns[i]];
        if (cell[0] == '\0') {
            continue;
        }
        if (!row->former && mapping_is_null(mapping, field, cell, row)) {
            row->revised = row->nulled = true;
            continue;
        }
        const char *fault = mapping_cell_fault(cell, row);
        if (fault != NULL && field == NULL) {
            row_warn(row, "an attribute is left out: its cell is an error, a formula "
                          "without a result, or merged with a number above");
            return NULL;
        }
        /* A sale that cannot be read only warns. */
        if (fault != NULL &&
            strncmp(field, "catalog_sale_", strlen("catalog_sale_")) != 0) {
            (void)row_bad(row, field, "%s %s", cell, fault);
        }
        if (mapping_is_guest_number(mapping, field, cell)) {
            row_warn(row, "0 or -1 is taken as one customer; if it stands for guests, "
                          "name their column with --map visitor_id=COLUMN");
        }
        row->revised = row->revised || source->revised;
        return cell;
    }
    return source->column_count > 0 && mapping->vendor == NULL ? "" : source->constant;
}

/* A secret is written as a blank, which removes one that an earlier release stored. */
static const char *mapping_attribute_text(const struct mapping *mapping,
                                          const struct mapping_source *source,
                                          struct row *row)
{
    const char *text;
    if (source->attribute == NULL &&
        mapping->uses[source->columns[0]] == mapping_secret) {
        return "";
    }
    text = mapping_value(mapping, source, NULL, row);
    if (text != NULL && source->attribute == NULL && mapping->schema->personal &&
        secrets_value(text)) {
        row_warn(row, "a cell holds a password hash or a token, and is not stored");
        return "";
    }
    return text;
}

static void mapping_fill_attributes(const struct mapping *mapping, struct row *row)
{
    bool wide = mapping->attribute_count > ROW_ATTRIBUTES_MAX;
    row->attribute_count = 0;
    for (size_t i = 0; i < mapping->attribute_count; i++) {
        const struct mapping_source *source = &mapping->attributes[i];
        const char *text = mapping_attribute_text(mapping, source, row);
        if (text == NULL || (wide && text[0] == '\0')) {
            continue;
        }
        if (row->attribute_count == ROW_ATTRIBUTES_MAX) {
            (void)row_bad(row, "attributes",
                          "more than %d columns with a value would become attributes; "
                          "leave some out with --ignore 'A|B'",
                          ROW_ATTRIBUTES_MAX);
            return;
        }
        row->attributes[row->attribute_count++] = (struct row_pair){
            .name = source->attribute != NULL ? source->attribute
                                              : mapping->names[source->columns[0]],
            .text = text};
    }
}

/* Adds the field's value to `sum`. Returns false if the row is bad. */
static bool mapping_add(struct row *row, const char *field, bool whole,
                        struct souk_money *sum)
{
    struct souk_money term = {.units = 0};
    if (!(whole ? row_number(row, field, INT64_MIN, &term.units)
                : row_price(row, field, "", &term))) {
        return false;
    }
    if (term.currency[0] != '\0') {
        if (sum->currency[0] != '\0' && strcmp(sum->currency, term.currency) != 0) {
            return row_bad(row, field, "adds %s to %s", term.currency, sum->currency);
        }
        memcpy(sum->currency, term.currency, sizeof sum->currency);
    }
    return (text_money_shift(&term, whole ? 0 : MAPPING_NANO_DIGITS) &&
            !__builtin_add_overflow(sum->units, term.units, &sum->units)) ||
           row_bad(row, field, "the sum is too large");
}

/* A blank cell counts as 0, unless all are blank. The sum counts billionths, unless its terms must be whole. */
static void mapping_compute(const struct mapping *mapping, size_t index, struct row *row)
{
    const struct mapping_source *source = &mapping->fields[index];
    const char *field = mapping->schema->fields[index].name;
    bool whole =
        source->shift > 0 || (!mapping_feeds(mapping, "unit") &&
                              !schema_mentions(field, "price|cost|total|refund"));
    struct souk_money sum = {.units = 0};
    bool filled = false;
    for (unsigned i = 0; i < source->column_count; i++) {
        const struct mapping_source term = {.columns = {source->columns[i]},
                                            .column_count = 1};
        row->values[index] = mapping_value(mapping, &term, field, row);
        filled = filled || row_value(row, field) != NULL;
        if (row->bad || !mapping_add(row, field, whole, &sum)) {
            return;
        }
    }
    if (!filled) {
        return;
    }
    char amount[TEXT_MONEY_BYTES];
    char text[TEXT_MONEY_BYTES + sizeof sum.currency];
    (void)text_money_shift(&sum, whole ? -(int)source->shift : -MAPPING_NANO_DIGITS);
    text_money_format(
        &(struct souk_money){.currency = "XXX", .units = sum.units, .nanos = sum.nanos},
        amount);
    (void)snprintf(text, sizeof text, "%s%s", sum.currency, amount);
    row->values[index] = arena_string(row->scratch, text);
    row->computed |= UINT64_C(1) << index;
}

void mapping_show_ids(const struct mapping *mapping, struct table_row *source,
                      struct arena *arena)
{
    char label[WORKBOOK_LABEL_BYTES];
    for (size_t i = 0; source->formats != NULL && i < mapping->count; i++) {
        if (mapping->uses[i] != NULL && source->cells[i][0] != '\0' &&
            source->formats[i][0] != '\0' &&
            workbook_label(source->cells[i], source->numeric[i], source->formats[i],
                           label) &&
            strcmp(label, source->cells[i]) != 0 &&
            schema_mentions(mapping->uses[i],
                            "_id|identifier|aliases|lot|serial|reference|order_number|"
                            "part|price_list|supplied_by|name|channel")) {
            source->cells[i] = row_trim(arena, slice_from_string(label));
        }
    }
}

void mapping_fill(const struct mapping *mapping, struct row *row)
{
    const struct schema_field *fields = mapping->schema->fields;
    bool formulas = false;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        const struct mapping_source *source = &mapping->fields[i];
        row->values[i] = source->column_count > 0
                             ? mapping_value(mapping, source, fields[i].name, row)
                             : source->constant;
        formulas |= source->formula;
    }
    row->computed = 0;
    for (size_t i = 0; formulas && fields[i].name != NULL; i++) {
        if (mapping->fields[i].formula) {
            mapping_compute(mapping, i, row);
        }
    }
    mapping_fill_attributes(mapping, row);
}

void mapping_override(const struct mapping *mapping, struct row *row)
{
    for (size_t i = 0; i < mapping->rule_count; i++) {
        const struct mapping_rule *rule = &mapping->rules[i];
        const char *value;
        if (rule->verb == MAPPING_SET && schema_find(mapping->schema, rule->field) >= 0) {
            row_set(row, rule->field, rule->text);
        }
        if (rule->verb != MAPPING_REPLACE && rule->verb != MAPPING_SKIP) {
            continue;
        }
        value = row_value(row, rule->field);
        if (strcasecmp(value != NULL ? value : "", rule->text) != 0) {
            continue;
        }
        if (rule->verb == MAPPING_SKIP) {
            row->skip = "excluded by --skip";
        } else {
            row_set(row, rule->field, rule->replacement);
            row->tolerated = true;
        }
    }
}

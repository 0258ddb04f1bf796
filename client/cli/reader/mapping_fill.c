/* SPDX-License-Identifier: Apache-2.0 */
/* A row's cells as the values of its fields, by a mapping that is bound. */
#include <string.h>
#include <strings.h>

#include "client/cli/reader/mapping.h"
#include "client/cli/reader/secrets.h"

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
        if (fault != NULL) {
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
            source->attribute != NULL ? source->attribute
                                      : mapping->names[source->columns[0]],
            text};
    }
}

void mapping_fill(const struct mapping *mapping, struct row *row)
{
    const struct schema_field *fields = mapping->schema->fields;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        row->values[i] = mapping_value(mapping, &mapping->fields[i], fields[i].name, row);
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

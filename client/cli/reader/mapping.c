/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/mapping.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "client/cli/core/text.h"
#include "client/cli/reader/vendor.h"
#include "shard/base/identifier.h"

static const char mapping_attribute[] = "attribute";
static const char mapping_ignored[] = "ignored";
static const char mapping_prefix[] = "attributes.";

static enum mapping_result mapping_fail(struct mapping *mapping,
                                        enum mapping_result result, const char *format,
                                        ...) __attribute__((format(printf, 3, 4)));

static enum mapping_result
mapping_fail(struct mapping *mapping, enum mapping_result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(mapping->problem, sizeof mapping->problem, format, arguments);
    va_end(arguments);
    return result;
}

static enum mapping_result mapping_twice(struct mapping *mapping, const char *name)
{
    char shown[TEXT_SHOWN_BYTES];
    text_show(name, shown);
    return mapping_fail(mapping, MAPPING_WRONG, "the header names the column '%s' twice",
                        shown);
}

/* A column spelled exactly so comes before one that only matches. */
static int mapping_find(const struct mapping *mapping, struct slice name, bool unused)
{
    int found = -1;
    for (size_t i = 0; i < mapping->count; i++) {
        if (mapping->uses[i] == mapping_ignored || (unused && mapping->uses[i] != NULL) ||
            !schema_same_name(name, mapping->names[i])) {
            continue;
        }
        if (slice_equal(name, slice_from_string(mapping->names[i]))) {
            return (int)i;
        }
        found = found < 0 ? (int)i : found;
    }
    return found;
}

int mapping_column(const struct mapping *mapping, const char *list)
{
    int column = -1;
    for (struct slice name; column < 0 && schema_next(&list, '|', &name);) {
        column = mapping_find(mapping, name, false);
    }
    return column;
}

static bool mapping_fed(const struct mapping_source *source)
{
    return source->column_count > 0 || source->constant != NULL;
}

/* The source of a field or an attribute; NULL if there is no room for another attribute. */
static struct mapping_source *mapping_source_of(struct mapping *mapping,
                                                const char *field)
{
    int index = schema_find(mapping->schema, field);
    if (index >= 0) {
        return &mapping->fields[index];
    }
    const char *name = field + strlen(mapping_prefix);
    for (size_t i = 0; i < mapping->attribute_count; i++) {
        if (strcmp(mapping->attributes[i].attribute, name) == 0) {
            return &mapping->attributes[i];
        }
    }
    if (mapping->attribute_count == ROW_ATTRIBUTES_MAX) {
        return NULL;
    }
    mapping->attributes[mapping->attribute_count] =
        (struct mapping_source){.attribute = name};
    return &mapping->attributes[mapping->attribute_count++];
}

static void mapping_feed(struct mapping *mapping, struct mapping_source *source,
                         int column, const char *use)
{
    if (source->column_count < MAPPING_CHOICES_MAX) {
        source->columns[source->column_count++] = column;
        mapping->recognised += mapping->uses[column] == NULL;
        mapping->uses[column] =
            mapping->uses[column] != NULL ? mapping->uses[column] : use;
    }
}

/* Applies a rule to a field that has no source yet. False if it names no column of the file. */
static bool mapping_apply(struct mapping *mapping, const struct mapping_rule *rule)
{
    struct mapping_source *source;
    const char *list = rule->text;
    if (rule->verb == MAPPING_MAP && mapping_column(mapping, list) < 0) {
        return false;
    }
    source = mapping_source_of(mapping, rule->field);
    if (source == NULL || mapping_fed(source)) {
        return true;
    }
    if (rule->verb != MAPPING_MAP) {
        source->constant = rule->text;
        source->assumed = rule->verb == MAPPING_DEFAULT;
        return true;
    }
    for (struct slice name; schema_next(&list, '|', &name);) {
        int column = mapping_find(mapping, name, false);
        if (column >= 0) {
            mapping_feed(mapping, source, column, rule->field);
        }
    }
    return true;
}

/* Marks the listed columns that have no use yet. False if there is none of them. */
static bool mapping_mark(struct mapping *mapping, const char *list, const char *use)
{
    bool found = false;
    for (size_t i = 0; i < mapping->count; i++) {
        if (mapping->uses[i] == NULL && schema_listed(list, mapping->names[i])) {
            mapping->uses[i] = use;
            found = true;
        }
    }
    return found;
}

/* NULL, or the columns of a rule that the file lacks. */
static const char *mapping_apply_all(struct mapping *mapping, enum mapping_verb verb)
{
    const char *absent = NULL;
    for (size_t i = 0; i < mapping->rule_count; i++) {
        const struct mapping_rule *rule = &mapping->rules[i];
        if (rule->verb == verb &&
            !(verb == MAPPING_IGNORE ? mapping_mark(mapping, rule->text, mapping_ignored)
                                     : mapping_apply(mapping, rule))) {
            absent = rule->text;
        }
    }
    return absent;
}

static void mapping_by_vendor(struct mapping *mapping)
{
    const struct vendor *vendor = mapping->vendor;
    for (const struct mapping_rule *rule = vendor->rules; rule->field != NULL; rule++) {
        (void)mapping_apply(mapping, rule);
    }
    (void)mapping_mark(mapping, vendor->consulted, "consulted");
    if (vendor->not_locations == NULL) {
        return;
    }
    for (size_t i = 0; i < mapping->count; i++) {
        if (mapping->uses[i] == NULL && mapping->names[i][0] != '\0' &&
            !schema_listed(vendor->not_locations, mapping->names[i])) {
            mapping->locations[mapping->location_count++] = (int)i;
            mapping->uses[i] = "on_hand at this location";
        }
    }
}

static enum mapping_result mapping_by_names(struct mapping *mapping)
{
    const struct schema_field *fields = mapping->schema->fields;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        struct slice name = slice_from_string(fields[i].name);
        int column =
            mapping_fed(&mapping->fields[i]) ? -1 : mapping_find(mapping, name, true);
        int other;
        if (column < 0) {
            continue;
        }
        mapping_feed(mapping, &mapping->fields[i], column, fields[i].name);
        other = mapping_find(mapping, name, true);
        if (other >= 0 && (strcmp(mapping->names[column], fields[i].name) != 0 ||
                           strcmp(mapping->names[other], fields[i].name) == 0)) {
            return mapping_twice(mapping, fields[i].name);
        }
    }
    for (size_t i = 0; fields[i].name != NULL; i++) {
        const char *list = fields[i].synonyms;
        for (struct slice name;
             !mapping_fed(&mapping->fields[i]) && schema_next(&list, '|', &name);) {
            int column = mapping_find(mapping, name, true);
            if (column >= 0) {
                mapping_feed(mapping, &mapping->fields[i], column, fields[i].name);
            }
        }
    }
    return MAPPING_BOUND;
}

/* "'a', 'b'": the named columns with this use, or all of them. False if there are none. */
static bool mapping_list(const struct mapping *mapping, const char *use, bool all,
                         char *out, size_t size)
{
    size_t used = 0;
    out[0] = '\0';
    for (size_t i = 0; i < mapping->count; i++) {
        char shown[TEXT_SHOWN_BYTES];
        if ((!all && mapping->uses[i] != use) || mapping->names[i][0] == '\0') {
            continue;
        }
        text_show(mapping->names[i], shown);
        if (used + strlen(shown) + sizeof ", '' ..." > size) {
            snprintf(out + used, size - used, " ...");
            break;
        }
        used += (size_t)snprintf(out + used, size - used, "%s'%s'", used > 0 ? ", " : "",
                                 shown);
    }
    return out[0] != '\0';
}

static enum mapping_result mapping_complete(struct mapping *mapping)
{
    const struct schema_field *fields = mapping->schema->fields;
    const char *first = NULL, *second = NULL;
    char names[128];
    bool either = false;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        bool fed = mapping_fed(&mapping->fields[i]) || mapping->location_count > 0;
        if (fields[i].need == SCHEMA_REQUIRED && !fed) {
            first = fields[i].name;
            second = NULL;
            either = false;
            break;
        }
        if (fields[i].need == SCHEMA_EITHER) {
            *(first == NULL ? &first : &second) = fields[i].name;
            either = either || fed;
        }
    }
    if (first == NULL || either) {
        return MAPPING_BOUND;
    }
    (void)mapping_list(mapping, NULL, true, names, sizeof names);
    return mapping_fail(
        mapping, MAPPING_INCOMPLETE,
        "%s%s%s is missing among the columns %s; name its column with --map %s=COLUMN, "
        "or give it with --set; see --help",
        first, second != NULL ? " or " : "", second != NULL ? second : "", names, first);
}

static enum mapping_result mapping_attributes(struct mapping *mapping)
{
    for (size_t i = 0; i < mapping->count; i++) {
        const char *name = mapping->names[i];
        if (mapping->uses[i] != NULL || name[strspn(name, " ")] == '\0') {
            continue;
        }
        for (size_t j = 0; j < i; j++) {
            if (mapping->uses[j] == mapping_attribute &&
                strcmp(mapping->names[j], name) == 0) {
                return mapping_twice(mapping, name);
            }
        }
        if (mapping->attribute_count == ROW_ATTRIBUTES_MAX) {
            return mapping_fail(
                mapping, MAPPING_WRONG,
                "more than %d columns would become attributes; leave some out with "
                "--ignore 'A|B'",
                ROW_ATTRIBUTES_MAX);
        }
        if (strlen(name) > IDENTIFIER_BYTES_MAX) {
            return mapping_fail(mapping, MAPPING_WRONG,
                                "the name of column %zu is longer than %d bytes", i + 1,
                                IDENTIFIER_BYTES_MAX);
        }
        mapping->attributes[mapping->attribute_count++] =
            (struct mapping_source){.columns = {(int)i}, .column_count = 1};
        mapping->uses[i] = mapping_attribute;
    }
    return MAPPING_BOUND;
}

static void mapping_warn(const struct mapping *mapping, struct warnings *warnings)
{
    char names[192], text[WARNING_BYTES];
    const struct schema_field *fields = mapping->schema->fields;
    if (mapping->vendor == NULL &&
        mapping_list(mapping, NULL, false, names, sizeof names)) {
        snprintf(text, sizeof text,
                 "ignored columns: %s; to use one, pass --map FIELD=COLUMN", names);
        warnings_add(warnings, 0, text);
    }
    if (mapping_list(mapping, mapping_attribute, false, names, sizeof names)) {
        snprintf(text, sizeof text, "columns stored as attributes: %s", names);
        warnings_add(warnings, 0, text);
    }
    for (size_t i = 0; fields[i].name != NULL; i++) {
        if (mapping->fields[i].assumed) {
            snprintf(text, sizeof text,
                     "no column for %s, so it is '%s'; change that with --set %s=VALUE",
                     fields[i].name, mapping->fields[i].constant, fields[i].name);
            warnings_add(warnings, 0, text);
        }
    }
}

enum mapping_result mapping_bind(struct mapping *mapping, const char *const *names,
                                 size_t count, bool sparse, struct warnings *warnings)
{
    enum mapping_result result = MAPPING_BOUND;
    const char *absent, *unmapped;
    char shown[TEXT_SHOWN_BYTES];
    mapping->names = names;
    mapping->count = count;
    mapping->attribute_count = mapping->location_count = mapping->recognised = 0;
    memset(mapping->uses, 0, count * sizeof mapping->uses[0]);
    memset(mapping->fields, 0, sizeof mapping->fields);
    mapping->vendor = vendor_recognise(mapping);
    absent = mapping_apply_all(mapping, MAPPING_IGNORE);
    unmapped = mapping_apply_all(mapping, MAPPING_MAP);
    (void)mapping_apply_all(mapping, MAPPING_SET);
    for (size_t i = 0; mapping->schema->fields[i].name != NULL; i++) {
        if (mapping_fed(&mapping->fields[i])) {
            (void)mapping_mark(mapping, mapping->schema->fields[i].name, "overridden");
        }
    }
    if (mapping->vendor != NULL) {
        mapping_by_vendor(mapping);
    } else {
        result = mapping_by_names(mapping);
    }
    if (mapping->location_count == 0) {
        (void)mapping_apply_all(mapping, MAPPING_DEFAULT);
    }
    if (!sparse && (unmapped != NULL || absent != NULL)) {
        text_show(unmapped != NULL ? unmapped : absent, shown);
        return mapping_fail(mapping, MAPPING_INCOMPLETE,
                            "--%s names the column '%s', which the file lacks",
                            unmapped != NULL ? "map" : "ignore", shown);
    }
    if (!sparse && result == MAPPING_BOUND) {
        result = mapping_complete(mapping);
    }
    if (result == MAPPING_BOUND && mapping->vendor == NULL &&
        mapping->schema->attributes) {
        result = mapping_attributes(mapping);
    }
    if (result == MAPPING_BOUND && warnings != NULL) {
        mapping_warn(mapping, warnings);
    }
    return result;
}

/* A vendor's file leaves cells blank for many reasons, so there a blank cell clears nothing. */
static const char *mapping_value(const struct mapping *mapping,
                                 const struct mapping_source *source,
                                 const struct row *row)
{
    for (unsigned i = 0; i < source->column_count; i++) {
        const char *cell = row->source->cells[source->columns[i]];
        if (cell[0] != '\0') {
            return cell;
        }
    }
    return source->column_count > 0 && mapping->vendor == NULL ? "" : source->constant;
}

void mapping_fill(const struct mapping *mapping, struct row *row)
{
    for (size_t i = 0; mapping->schema->fields[i].name != NULL; i++) {
        row->values[i] = mapping_value(mapping, &mapping->fields[i], row);
    }
    row->attribute_count = 0;
    for (size_t i = 0; i < mapping->attribute_count; i++) {
        const struct mapping_source *source = &mapping->attributes[i];
        const char *text = mapping_value(mapping, source, row);
        if (text != NULL) {
            row->attributes[row->attribute_count++] = (struct row_pair){
                source->attribute != NULL ? source->attribute
                                          : mapping->names[source->columns[0]],
                text};
        }
    }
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

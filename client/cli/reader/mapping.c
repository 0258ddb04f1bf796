/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/mapping.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/reader/inference.h"
#include "client/cli/reader/meaning.h"
#include "client/cli/reader/secrets.h"
#include "client/cli/reader/transform.h"
#include "client/cli/reader/vendor.h"
#include "shard/base/identifier.h"

const char mapping_attribute[] = "attribute";
const char mapping_ignored[] = "ignored";
const char mapping_secret[] = "secret, not stored";
const char mapping_member[] = "member";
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

enum mapping_among {
    MAPPING_ALL,
    MAPPING_UNUSED, /* these three have no use yet */
    MAPPING_PLAIN,  /* nor members */
    MAPPING_NESTED,
};

static bool mapping_is_member(const struct mapping *mapping, size_t column, size_t object)
{
    size_t size = strlen(mapping->names[object]);
    return strncmp(mapping->names[column], mapping->names[object], size) == 0 &&
           mapping->names[column][size] == '.';
}

static bool mapping_has_members(const struct mapping *mapping, size_t column)
{
    for (size_t i = mapping->count - mapping->nested_count; i < mapping->count; i++) {
        if (mapping_is_member(mapping, i, column)) {
            return true;
        }
    }
    return false;
}

/* "sku" of "properties.sku": the name without the objects that only wrap a row's fields. */
static const char *mapping_unwrapped(const char *name)
{
    static const char wrappers[] =
        "properties|event_properties|event_params|params|data|payload|traits|ecommerce|"
        "event|fields|product|item";
    for (const char *dot; (dot = strchr(name, '.')) != NULL; name = dot + 1) {
        char object[MAPPING_ALIAS_BYTES];
        snprintf(object, sizeof object, "%.*s", (int)(dot - name), name);
        if (!schema_listed(wrappers, object)) {
            break;
        }
    }
    return name;
}

static bool mapping_matches(const struct mapping *mapping, size_t i, struct slice name,
                            enum mapping_among among)
{
    bool nested = i >= mapping->count - mapping->nested_count;
    if (among == MAPPING_ALL
            ? mapping->uses[i] == mapping_ignored
            : mapping->uses[i] != NULL || nested != (among == MAPPING_NESTED)) {
        return false;
    }
    return (schema_same_name(name, mapping->names[i]) ||
            (mapping->aliases[i][0] != '\0' &&
             schema_same_name(name, mapping->aliases[i])) ||
            (among == MAPPING_NESTED &&
             schema_same_name(name, mapping_unwrapped(mapping->names[i])))) &&
           (among < MAPPING_PLAIN || !mapping_has_members(mapping, i));
}

/* A column spelled exactly so comes before one that only matches. */
static int mapping_find(const struct mapping *mapping, struct slice name,
                        enum mapping_among among)
{
    int found = -1;
    for (size_t i = 0; name.size > 0 && i < mapping->count; i++) {
        if (!mapping_matches(mapping, i, name, among)) {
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
        column = mapping_find(mapping, name, MAPPING_ALL);
    }
    return column;
}

static bool mapping_fed(const struct mapping_source *source)
{
    return source->column_count > 0 || source->constant != NULL;
}

bool mapping_feeds(const struct mapping *mapping, const char *field)
{
    int index = schema_find(mapping->schema, field);
    return index >= 0 && mapping_fed(&mapping->fields[index]);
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
        source->revised =
            source->revised || (size_t)column >= mapping->count - mapping->nested_count;
        mapping->recognised += mapping->uses[column] == NULL;
        mapping->uses[column] =
            mapping->uses[column] != NULL ? mapping->uses[column] : use;
    }
}

/* Parses "A+B", "A/100" or "A+B/100". Returns false if the file lacks one of the columns. */
static bool mapping_formula(const struct mapping *mapping, const char *text,
                            struct mapping_source *out)
{
    const char *divisor = strrchr(text, '/');
    const char *one = divisor != NULL ? divisor + 1 + strspn(divisor + 1, " ") : "";
    size_t zeros = one[0] == '1' ? strspn(one + 1, "0") : 0;
    bool divides = one[0] == '1' && one[1 + zeros] == '\0' && zeros <= 9;
    *out =
        (struct mapping_source){.formula = true, .shift = divides ? (unsigned)zeros : 0};
    if (!divides && strchr(text, '+') == NULL) {
        return false;
    }
    for (struct slice name; schema_next(&text, '+', &name);) {
        name.size -= text == NULL && divides ? strlen(divisor) : 0;
        int column = mapping_find(mapping, name, MAPPING_ALL);
        if (column < 0 || out->column_count == MAPPING_CHOICES_MAX) {
            return false;
        }
        out->columns[out->column_count++] = column;
    }
    return true;
}

static bool mapping_apply_formula(struct mapping *mapping,
                                  const struct mapping_rule *rule)
{
    struct mapping_source formula;
    int field = schema_find(mapping->schema, rule->field);
    if (field < 0 || !mapping_formula(mapping, rule->text, &formula)) {
        return false;
    }
    struct mapping_source *source = &mapping->fields[field];
    if (!mapping_fed(source)) {
        for (unsigned i = 0; i < formula.column_count; i++) {
            mapping_feed(mapping, source, formula.columns[i], rule->field);
        }
        *source = formula;
    }
    return true;
}

/* Events are left out, because their ids are derived from their prices. */
static void mapping_find_cents(struct mapping *mapping, const char *field)
{
    int index = schema_find(mapping->schema, field);
    char words[SCHEMA_WORDS_BYTES];
    if (index < 0 || strcmp(mapping->schema->kind, "events") == 0) {
        return;
    }
    struct mapping_source *source = &mapping->fields[index];
    if (source->column_count == 1 && !source->formula) {
        schema_words(mapping->names[source->columns[0]], words);
        source->formula = source->cents =
            schema_mentions(words, "cents | cent |centamount| pence ");
        source->shift = source->cents ? 2 : 0;
    }
}

/* Applies a rule to a field that has no source yet. False if it names no column of the file. */
static bool mapping_apply(struct mapping *mapping, const struct mapping_rule *rule)
{
    struct mapping_source *source;
    const char *list = rule->text;
    if (rule->verb == MAPPING_MAP && mapping_column(mapping, list) < 0) {
        return mapping_apply_formula(mapping, rule);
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
        int column = mapping_find(mapping, name, MAPPING_ALL);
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
        if (mapping->uses[i] == NULL && (schema_listed(list, mapping->names[i]) ||
                                         schema_listed(list, mapping->aliases[i]))) {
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
    if (vendor->consult != NULL) {
        vendor->consult(mapping);
    }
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

/* A vendor's default gives way to a column. */
static bool mapping_open(const struct mapping_source *source)
{
    return source->column_count == 0 && (source->constant == NULL || source->assumed);
}

static void mapping_feed_field(struct mapping *mapping, size_t field, int column,
                               bool revised)
{
    struct mapping_source *source = &mapping->fields[field];
    source->revised = revised || mapping->vendor != NULL;
    source->assumed = false;
    mapping_feed(mapping, source, column, mapping->schema->fields[field].name);
}

static enum mapping_result mapping_by_names(struct mapping *mapping)
{
    const struct schema_field *fields = mapping->schema->fields;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        struct slice name = slice_from_string(fields[i].name);
        int column = mapping_open(&mapping->fields[i])
                         ? mapping_find(mapping, name, MAPPING_UNUSED)
                         : -1;
        int other;
        if (column < 0) {
            continue;
        }
        mapping_feed_field(mapping, i, column, false);
        other = mapping_find(mapping, name, MAPPING_UNUSED);
        if (other >= 0 && (strcmp(mapping->names[column], fields[i].name) != 0 ||
                           strcmp(mapping->names[other], fields[i].name) == 0)) {
            return mapping_twice(mapping, fields[i].name);
        }
    }
    return MAPPING_BOUND;
}

/* Tries a list up to its "||", or with `revised` to its end. */
static void mapping_try(struct mapping *mapping, size_t field, const char *list,
                        enum mapping_among among, bool revised)
{
    for (struct slice name; mapping_open(&mapping->fields[field]) &&
                            schema_next(&list, '|', &name) &&
                            (revised || name.size > 0);) {
        int column = mapping_find(mapping, name, among);
        if (column >= 0) {
            mapping_feed_field(mapping, field, column, revised);
            mapping->fields[field].synonym = true;
        }
    }
}

static void mapping_by_synonyms(struct mapping *mapping)
{
    const struct schema_field *fields = mapping->schema->fields;
    for (int revised = 0; revised < 2; revised++) {
        for (size_t i = 0; fields[i].name != NULL; i++) {
            mapping_try(mapping, i, fields[i].synonyms, MAPPING_PLAIN, revised);
        }
    }
    for (size_t i = 0; mapping->nested_count > 0 && fields[i].name != NULL; i++) {
        mapping_try(mapping, i, fields[i].name, MAPPING_NESTED, true);
        mapping_try(mapping, i, fields[i].synonyms, MAPPING_NESTED, true);
    }
}

/* Whether the file may be a shop's own, which only shares some names with a vendor's. */
static bool mapping_may_be_own(const struct mapping *mapping)
{
    return mapping->vendor == NULL ||
           (mapping->vendor->proof != NULL &&
            mapping_column(mapping, mapping->vendor->proof) < 0);
}

static enum mapping_result mapping_fields(struct mapping *mapping)
{
    enum mapping_result result = MAPPING_BOUND;
    if (mapping_may_be_own(mapping)) {
        result = mapping_by_names(mapping);
    }
    if (mapping->vendor != NULL) {
        mapping_by_vendor(mapping);
        result = result == MAPPING_BOUND ? mapping_by_names(mapping) : result;
    }
    mapping_by_synonyms(mapping);
    mapping_find_cents(mapping, "price");
    mapping_find_cents(mapping, "cost");
    return result;
}

static void mapping_ignore_members(struct mapping *mapping)
{
    for (size_t j = mapping->count - mapping->nested_count; j < mapping->count; j++) {
        for (size_t i = 0; i < j; i++) {
            if (mapping->uses[i] == mapping_ignored && mapping_is_member(mapping, j, i)) {
                mapping->uses[j] = mapping_ignored;
            }
        }
    }
}

static void mapping_mark_consulted(struct mapping *mapping)
{
    for (size_t i = 0; mapping->transform != NULL && i < mapping->count; i++) {
        if (mapping->uses[i] == NULL &&
            transform_consults(mapping->transform, mapping->names[i])) {
            mapping->uses[i] = "consulted";
        }
    }
}

/* An object is reported either whole or by its members. */
static void mapping_members(struct mapping *mapping)
{
    for (size_t i = 0; mapping->nested_count > 0 && i < mapping->count; i++) {
        bool used = mapping->uses[i] != NULL;
        for (size_t j = mapping->count - mapping->nested_count; j < mapping->count; j++) {
            size_t covered = used ? j : i;
            if (mapping->uses[covered] == NULL && mapping_is_member(mapping, j, i)) {
                mapping->uses[covered] = mapping_member;
            }
        }
    }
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
    for (size_t i = 0; i < mapping->count - mapping->nested_count; i++) {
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
        if (mapping->attribute_count == CSV_FIELDS_MAX) {
            break;
        }
        if (strlen(name) > IDENTIFIER_BYTES_MAX) {
            return mapping_fail(mapping, MAPPING_WRONG,
                                "the name of column %zu is longer than %d bytes", i + 1,
                                IDENTIFIER_BYTES_MAX);
        }
        mapping->attributes[mapping->attribute_count++] =
            (struct mapping_source){.columns = {(int)i}, .column_count = 1};
        mapping->uses[i] =
            mapping->schema->personal && secrets_name(slice_from_string(name))
                ? mapping_secret
                : mapping_attribute;
    }
    return MAPPING_BOUND;
}

/* For quantities that are read without a field `unit`. */
static void mapping_warn_unit(const struct mapping *mapping, struct warnings *warnings)
{
    bool counts = false;
    for (const struct schema_field *at = mapping->schema->fields; at->name != NULL;
         at++) {
        counts = counts || schema_listed("quantity|lines|allotted|parts", at->name);
    }
    int column = counts ? mapping_column(mapping, "unit|" SCHEMA_UNIT) : -1;
    if (column >= 0 && mapping->uses[column] == NULL) {
        warnings_add(warnings, 0,
                     "the column of units is not applied; quantities count the SKU's "
                     "smallest step, such as grams");
    }
}

void mapping_warn(const struct mapping *mapping, struct warnings *warnings)
{
    static const char *const reports[][3] = {
        {NULL, "ignored columns", "; to use one, pass --map FIELD=COLUMN"},
        {mapping_attribute, "columns stored as attributes", ""},
        {mapping_secret, "secrets are not stored",
         "; to keep a column that is none, pass --map attributes.NAME=COLUMN"}};
    char names[WARNING_LIST_BYTES - 128], text[WARNING_LIST_BYTES];
    const struct schema_field *fields = mapping->schema->fields;
    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++) {
        if (mapping_list(mapping, reports[i][0], false, names, sizeof names)) {
            snprintf(text, sizeof text, "%s: %s%s", reports[i][1], names, reports[i][2]);
            warnings_add(warnings, 0, text);
        }
    }
    mapping_warn_unit(mapping, warnings);
    for (size_t i = 0; i < mapping->rule_count; i++) {
        const struct mapping_rule *rule = &mapping->rules[i];
        if (rule->verb == MAPPING_MAP && mapping_column(mapping, rule->text) < 0 &&
            !mapping_formula(mapping, rule->text, &(struct mapping_source){0})) {
            text_show(rule->text, names);
            snprintf(
                text, sizeof text,
                "--map names '%s', which a row lacks; a path into a list needs --expand",
                names);
            warnings_add(warnings, 0, text);
        }
    }
    for (size_t i = 0; fields[i].name != NULL; i++) {
        if (mapping->fields[i].cents) {
            snprintf(text, sizeof text, "%s is read in cents, as its column's name says",
                     fields[i].name);
            warnings_add(warnings, 0, text);
        }
        if (mapping->fields[i].assumed) {
            snprintf(text, sizeof text,
                     "no column for %s, so it is '%s'; change that with --set %s=VALUE",
                     fields[i].name, mapping->fields[i].constant, fields[i].name);
            warnings_add(warnings, 0, text);
        }
    }
}

enum mapping_result mapping_bind(struct mapping *mapping, const char *const *names,
                                 size_t count, bool sparse)
{
    enum mapping_result result;
    const char *absent, *unmapped;
    char shown[TEXT_SHOWN_BYTES];
    mapping->names = names;
    mapping->count = count;
    mapping->attribute_count = mapping->location_count = mapping->recognised = 0;
    memset(mapping->uses, 0, count * sizeof mapping->uses[0]);
    memset(mapping->fields, 0, sizeof mapping->fields);
    mapping->unnamed = false;
    for (size_t i = 0; i < count; i++) {
        mapping->unnamed = mapping->unnamed || names[i][0] == '\0';
    }
    vendor_translate(mapping);
    mapping->vendor = vendor_recognise(mapping);
    absent = mapping_apply_all(mapping, MAPPING_IGNORE);
    mapping_ignore_members(mapping);
    unmapped = mapping_apply_all(mapping, MAPPING_MAP);
    (void)mapping_apply_all(mapping, MAPPING_SET);
    for (size_t i = 0; mapping->schema->fields[i].name != NULL; i++) {
        if (mapping_fed(&mapping->fields[i])) {
            (void)mapping_mark(mapping, mapping->schema->fields[i].name, "overridden");
        }
    }
    result = mapping_fields(mapping);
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
    if (result == MAPPING_BOUND && mapping->schema->attributes &&
        (mapping_may_be_own(mapping) || mapping->schema->personal)) {
        result = mapping_attributes(mapping);
    }
    inference_bind(mapping);
    mapping_mark_consulted(mapping);
    mapping_members(mapping);
    meaning_bind(mapping);
    return result;
}

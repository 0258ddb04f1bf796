/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The columns of a record's row. They are the members of its fields and of its item. A member of an
 * envelope is a column only if an option names it, or if it supplies a field that the row lacks.
 */
#include <string.h>

#include "client/cli/reader/transform_private.h"

enum {
    FIELD_CACHE_MAX = 4096,
    FIELD_NAME_BYTES_MAX = 128,
};

_Static_assert(SCHEMA_FIELDS_MAX <= 64, "a set of fields is 64 bits");

static const char *path_after(const char *path, const char *object)
{
    const size_t size = strlen(object);
    for (const char *at = path; at != NULL; at = strchr(at, '.')) {
        at += *at == '.';
        if (strncmp(at, object, size) == 0 && at[size] == '.') {
            return at + size + 1;
        }
    }
    return NULL;
}

static int field_by_name(const struct mapping *mapping, const char *name)
{
    const struct schema_field *fields = mapping->schema->fields;
    for (size_t i = 0; i < mapping->rule_count; i++) {
        const struct mapping_rule *rule = &mapping->rules[i];
        const char *dot = rule->verb == MAPPING_MAP ? strrchr(rule->text, '.') : NULL;
        if (rule->verb == MAPPING_MAP &&
            schema_listed(dot != NULL ? dot + 1 : rule->text, name)) {
            return schema_find(mapping->schema, rule->field);
        }
    }
    for (int i = 0; fields[i].name != NULL; i++) {
        if (schema_listed(fields[i].name, name) ||
            schema_listed(fields[i].synonyms, name)) {
            return i;
        }
    }
    return -1;
}

int transform_field_of(struct transform *transform, const char *name)
{
    const json_t *known = json_object_get(transform->field_cache, name);
    if (known != NULL) {
        return (int)json_integer_value(known);
    }
    const int field = field_by_name(transform->mapping, name);
    if (json_object_size(transform->field_cache) < FIELD_CACHE_MAX &&
        strlen(name) <= FIELD_NAME_BYTES_MAX) {
        json_object_set_new(transform->field_cache, name, json_integer(field));
    }
    return field;
}

struct found_member transform_find(const struct record_part *part, const char *path,
                                   bool envelope_first)
{
    const struct unwrapped *record = &part->record;
    const char *in_item = part->item != NULL ? path_after(path, part->list_name) : NULL;
    /* A deletion has no `after`, so such a path leads to the deleted row. */
    const char *in_row =
        record->change != ROW_NO_CHANGE_EVENT ? path_after(path, "after") : NULL;
    if (in_item != NULL || in_row != NULL) {
        return in_item != NULL ? unwrap_find(part->item, in_item)
                               : unwrap_find(record->fields, in_row);
    }
    json_t *envelope = record->fields != record->root ? record->root : NULL;
    json_t *const places[] = {record->attributes, record->change_event, envelope,
                              part->item,         record->fields,       record->root,
                              record->attributes, record->change_event};
    struct found_member found = {0};
    /* A CloudEvent in binary mode has no member of this name. */
    if (record->attributes != NULL && strncmp(path, "data.", strlen("data.")) == 0) {
        found = unwrap_find(record->fields, path + strlen("data."));
    }
    for (size_t i = envelope_first ? 0 : 3;
         found.value == NULL && i < sizeof places / sizeof(json_t *); i++) {
        found = unwrap_find(places[i], path);
    }
    return found;
}

static uint64_t field_bit(struct transform *transform, const char *name)
{
    const int field = transform_field_of(transform, name);
    return field >= 0 ? UINT64_C(1) << field : 0;
}

static uint64_t fields_named(struct transform *transform, json_t *object)
{
    uint64_t fields = 0;
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        fields |=
            json_is_null(value) || json_is_object(value) ? 0 : field_bit(transform, name);
    }
    return fields;
}

/* An item's members replace the record's, but its `type` or `date` is not that of an event. */
static void columns_merge_item(struct transform *transform,
                               const struct record_part *part, json_t *own)
{
    const uint64_t of_record =
        fields_named(transform, own) | fields_named(transform, part->record.attributes);
    const uint64_t kept =
        transform->events
            ? of_record & (field_bit(transform, "kind") | field_bit(transform, "time"))
            : 0;
    const uint64_t replaced = fields_named(transform, part->item) & ~kept;
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(own, next, name, value)
    {
        if ((field_bit(transform, name) & replaced) != 0) {
            json_object_del(own, name);
        }
    }
    json_object_foreach(part->item, name, value)
    {
        if ((field_bit(transform, name) & of_record & ~replaced) == 0) {
            json_object_set(own, name, value);
        }
    }
}

static void columns_add_attributes(struct transform *transform, json_t *attributes,
                                   json_t *own, json_t *further)
{
    const uint64_t present = fields_named(transform, own);
    const char *name;
    json_t *value;
    json_object_foreach(attributes, name, value)
    {
        if ((field_bit(transform, name) & ~present) != 0 && strcmp(name, "id") != 0 &&
            (transform->events || strcmp(name, "type") != 0)) {
            json_object_set(further, name, value);
        }
    }
}

/* Makes the columns of a rule available under the names that the rule uses. */
static void columns_follow_rule(struct transform *transform,
                                const struct record_part *part,
                                const struct mapping_rule *rule, json_t *own,
                                json_t *further)
{
    const bool maps = rule->verb == MAPPING_MAP;
    const bool of_message =
        maps && schema_listed("event_id|kind|time|reference", rule->field);
    char *rest = arena_string(&transform->arena, rule->text);
    for (const char *path; (path = strsep(&rest, "|+/")) != NULL;) {
        const struct found_member found = transform_find(part, path, of_message);
        if (found.value == NULL || found.value == unwrap_find(own, path).value) {
            continue;
        }
        if (maps) {
            json_object_set(further, path, found.value);
            json_object_del(own, path);
        }
        if (json_object_get(own, found.name) == found.value) {
            json_object_del(own, found.name);
        }
    }
}

/* The table's other columns stay unread if the options name some by their path in the envelope. */
static bool columns_are_chosen(const struct mapping *mapping)
{
    for (size_t i = 0; i < mapping->rule_count; i++) {
        if (mapping->rules[i].verb == MAPPING_MAP &&
            path_after(mapping->rules[i].text, "after") != NULL) {
            return true;
        }
    }
    return false;
}

static json_t *columns_gather(struct transform *transform, const struct record_part *part,
                              json_t *further)
{
    const struct mapping *mapping = transform->mapping;
    const struct unwrapped *record = &part->record;
    json_t *own = json_object(), *value;
    const char *name;
    json_object_foreach(record->fields, name, value)
    {
        if (record->change == ROW_NO_CHANGE_EVENT || !unwrap_is_metadata(name)) {
            json_object_set_nocheck(own, name, value);
        }
    }
    if (part->item != NULL) {
        columns_merge_item(transform, part, own);
    }
    if (record->attributes != NULL) {
        columns_add_attributes(transform, record->attributes, own, further);
    }
    for (size_t i = 0; i < mapping->rule_count; i++) {
        if (mapping->rules[i].verb == MAPPING_MAP ||
            mapping->rules[i].verb == MAPPING_IGNORE) {
            columns_follow_rule(transform, part, &mapping->rules[i], own, further);
        }
    }
    if (record->change_event == NULL || json_object_size(own) == 0 ||
        !columns_are_chosen(mapping)) {
        return own;
    }
    json_object_set_new(further, "after", own);
    return json_object();
}

json_t *transform_columns(struct transform *transform, const struct record_part *part,
                          struct table_row *out)
{
    const struct unwrapped *record = &part->record;
    struct json_columns *columns = &transform->columns;
    json_t *own = record->root, *further = NULL, *both = NULL;
    if (record->fields != record->root || record->attributes != NULL ||
        record->change != ROW_NO_CHANGE_EVENT || part->item != NULL) {
        further = json_object();
        own = columns_gather(transform, part, further);
        both = json_pack("[oo]", own, further);
    }
    if (!json_columns_fill(columns, own, further, &transform->arena)) {
        out->kind = TABLE_BAD;
        out->fault = JSON_ROWS_TOO_WIDE;
        return both;
    }
    out->names = columns->names;
    out->cells = columns->fields;
    out->numeric = columns->numeric;
    out->count = columns->count;
    out->nested_count = columns->nested_count;
    return both;
}

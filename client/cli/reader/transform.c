/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "client/cli/reader/connect_value.h"
#include "client/cli/reader/transform_private.h"
#include "shard/base/memory.h"

/* --- Options ---------------------------------------------------------------------------- */

struct transform *transform_new(const struct mapping *mapping,
                                struct transform_output output)
{
    struct transform *transform = memory_zalloc(sizeof *transform);
    transform->mapping = mapping;
    transform->output = output;
    transform->events = strcmp(mapping->schema->kind, "events") == 0;
    transform->scales = json_object();
    transform->field_cache = json_object();
    arena_init(&transform->options, NULL, 0, 0);
    arena_init(&transform->arena, NULL, 0, 0);
    return transform;
}

void transform_free(struct transform *transform)
{
    json_decref(transform->scales);
    json_decref(transform->field_cache);
    hash_table_close(&transform->ids);
    arena_close(&transform->options);
    arena_close(&transform->arena);
    free(transform);
}

static const char *transform_add_filter(struct transform *transform, char *text)
{
    char *column = strsep(&text, "=");
    size_t size = strlen(column);
    const bool negated = size > 0 && column[size - 1] == '!';
    size -= negated;
    if (text == NULL || size == 0 || text[0] == '=' ||
        strchr("<>~", column[size - 1]) != NULL ||
        transform->filter_count == MAPPING_RULES_MAX) {
        return "COLUMN=VALUE or COLUMN!=VALUE";
    }
    column[size] = '\0';
    transform->filters[transform->filter_count++] =
        (struct transform_filter){column, text + strspn(text, " "), negated};
    return NULL;
}

static const char *transform_add_scale(struct transform *transform, char *text)
{
    const char *column = strsep(&text, "=");
    int64_t scale;
    return text != NULL && text_number(text, &scale) && scale >= 0 && scale <= 38 &&
                   json_object_set_new(transform->scales, column, json_integer(scale)) ==
                       0
               ? NULL
               : "COLUMN=SCALE, with a scale from 0 to 38";
}

const char *transform_option(struct transform *transform, const char *name,
                             const char *value)
{
    const struct {
        const char *name;
        const char **path;
        bool *none;
    } paths[] = {{"unwrap", &transform->unwrap, &transform->never_unwraps},
                 {"expand", &transform->expand, &transform->never_expands},
                 {"record-id", &transform->id_column, &transform->ignores_ids}};
    if (strcmp(name, "negative") == 0) {
        transform->rejects_negative = strcmp(value, "reject") == 0;
        return transform->rejects_negative || strcmp(value, "zero") == 0
                   ? NULL
                   : "reject or zero";
    }
    if (!schema_listed(TRANSFORM_OPTIONS, name)) {
        return NULL;
    }
    char *text = arena_string(&transform->options, value);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (strcmp(name, paths[i].name) == 0) {
            const bool first = *paths[i].path == NULL && !*paths[i].none;
            *paths[i].none = strcmp(text, "none") == 0;
            *paths[i].path = *paths[i].none ? NULL : text;
            return first && text[0] != '\0' ? NULL : "one column or none";
        }
    }
    return strcmp(name, "where") == 0 ? transform_add_filter(transform, text)
                                      : transform_add_scale(transform, text);
}

void transform_begin(struct transform *transform, bool repeats_pass)
{
    transform->repeats_pass = repeats_pass;
    hash_table_reset(&transform->ids, sizeof(uint64_t), 0);
}

void transform_set_message(struct transform *transform, struct transform_message message)
{
    transform->message = message;
}

struct transform_findings transform_findings(const struct transform *transform)
{
    return transform->findings;
}

bool transform_consults(const struct transform *transform, const char *column)
{
    bool named = schema_listed(transform->id_column, column);
    for (size_t i = 0; i < transform->filter_count; i++) {
        const char *path = transform->filters[i].column, *dot = strrchr(path, '.');
        named = named || schema_listed(path, column) ||
                (dot != NULL && schema_listed(dot + 1, column));
    }
    return named;
}

/* --- Filters and ids --------------------------------------------------------------------- */

/* `cell` is NULL if the record lacks the column. */
static bool filter_accepts(struct transform *transform,
                           const struct transform_filter *filter, const char *cell)
{
    const char *list = filter->values,
               *text = cell != NULL ? row_trim(&transform->arena, slice_from_string(cell))
                                    : "";
    for (struct slice value; schema_next(&list, '|', &value);) {
        if (strlen(text) == value.size &&
            strncasecmp(text, (const char *)value.data, value.size) == 0) {
            return !filter->negated;
        }
    }
    return filter->negated;
}

static const char *part_cell(struct transform *transform, const struct record_part *part,
                             const char *path, bool envelope_first)
{
    const json_t *value = transform_find(part, path, envelope_first).value;
    return value != NULL ? json_columns_text(value, &transform->arena) : NULL;
}

/* A database may log only the key of a deleted row, so a blank excludes no deletion. */
static bool part_passes(struct transform *transform, const struct record_part *part,
                        struct row_record *record)
{
    for (size_t i = 0; i < transform->filter_count; i++) {
        const struct transform_filter *filter = &transform->filters[i];
        const char *cell = part_cell(transform, part, filter->column, true);
        if (part->record.change == ROW_DELETED && (cell == NULL || cell[0] == '\0')) {
            continue;
        }
        record->absent = cell == NULL ? filter->column : record->absent;
        if (!filter_accepts(transform, filter, cell)) {
            return false;
        }
    }
    return true;
}

/* A CloudEvent's id is unique only within its source. */
static const char *part_id(struct transform *transform, const struct record_part *part)
{
    if (transform->id_column != NULL) {
        return part_cell(transform, part, transform->id_column, false);
    }
    const json_t *value = json_object_get(part->record.attributes, "id");
    const char *id = value != NULL ? json_columns_text(value, &transform->arena) : "";
    if (id[0] == '\0' || transform->ignores_ids) {
        return NULL;
    }
    const char *source = field_text(part->record.attributes, "source");
    char *both = arena_alloc(&transform->arena, strlen(id) + strlen(source) + sizeof "@");
    (void)stpcpy(stpcpy(stpcpy(both, id), "@"), source);
    return both;
}

/* --- The rows of a JSON record ---------------------------------------------------------- */

static bool transform_emit(struct transform *transform, struct table_row *source,
                           const struct row_record *record)
{
    const bool go_on = transform->output.row(transform->output.context, source, record);
    if (transform->arena.used_bytes > 0) {
        arena_reset(&transform->arena);
    }
    return go_on;
}

static void part_decode(const struct transform *transform, const struct record_part *part)
{
    const char *column;
    json_t *scale;
    json_object_foreach(transform->scales, column, scale)
    {
        const struct found_member found = transform_find(part, column, false);
        json_t *number = connect_decimal(found.value, json_integer_value(scale));
        if (number != NULL) {
            json_object_set_new(found.holder, found.name, number);
        }
    }
}

static bool part_emit(struct transform *transform, const struct record_part *part,
                      struct table_row source, size_t place, size_t count)
{
    const struct unwrapped *unwrapped = &part->record;
    struct row_record record = {.item = (unsigned)place,
                                .several = count > 1,
                                .listed = part->item != NULL,
                                .wrapped = unwrapped->fields != unwrapped->root,
                                .change = unwrapped->change,
                                .time_ms = unwrapped->time_ms,
                                .skip = unwrapped->skip};
    json_t *columns = NULL;
    transform->findings.expanded |= record.several || record.listed;
    part_decode(transform, part);
    if (record.skip == NULL && !part_passes(transform, part, &record) &&
        (unwrapped->fault == NULL || record.absent == NULL)) {
        record.skip = TRANSFORM_SKIP_FILTERED;
    }
    if (record.skip != NULL) {
        source.kind = TABLE_NO_DATA;
    } else if (unwrapped->fault != NULL) {
        source.kind = TABLE_BAD;
        source.fault = unwrapped->fault;
    } else {
        record.id = part_id(transform, part);
        columns = transform_columns(transform, part, &source);
    }
    const bool go_on = transform_emit(transform, &source, &record);
    json_decref(columns);
    return go_on;
}

/* Whether the record, read as one event, would lack the SKU that its kind needs. */
static bool part_lacks_sku(struct transform *transform, const struct record_part *part)
{
    struct mapping *probe = &transform->probe;
    struct table_row source = {0};
    json_t *columns = transform_columns(transform, part, &source);
    uint64_t hash = 1 + source.nested_count;
    for (size_t i = 0; i < source.count; i++) {
        hash = hash64(slice_from_string(source.names[i]), hash);
    }
    probe->names = source.names;
    if (hash != transform->probe_hash) {
        probe->schema = transform->mapping->schema;
        probe->rules = transform->mapping->rules;
        probe->rule_count = transform->mapping->rule_count;
        probe->nested_count = source.nested_count;
        (void)mapping_bind(probe, source.names, source.count, true);
        transform->probe_hash = hash;
    }
    struct notation notation = {0};
    struct row row = {.schema = probe->schema,
                      .mapping = probe,
                      .source = &source,
                      .arena = &transform->arena,
                      .scratch = &transform->arena,
                      .notation = &notation};
    mapping_fill(probe, &row);
    mapping_override(probe, &row);
    const char *kind = row_value(&row, "kind");
    const bool lacks = row_value(&row, "sku_id") == NULL && row.skip == NULL &&
                       (kind == NULL || !schema_listed("search|store_visit", kind));
    json_decref(columns);
    return lacks;
}

/* Notes the lists of products among an object's members, and returns their number. */
static unsigned product_lists(json_t *object, struct found_member *out)
{
    unsigned count = 0;
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (json_array_size(value) > 0 &&
            schema_listed(
                "products|items|line_items|order_items|lines|order_lines|contents",
                name)) {
            *out = (struct found_member){value, object, name};
            count++;
        }
    }
    return count;
}

static struct found_member part_list(struct transform *transform,
                                     const struct record_part *part)
{
    struct found_member list = {0};
    const char *name;
    json_t *value;
    if (transform->expand != NULL) {
        list = transform_find(part, transform->expand, false);
        list.value = list.value != NULL ? unwrap_member(list.holder, list.name) : NULL;
        return list;
    }
    if (!transform->events || transform->never_expands) {
        return list;
    }
    unsigned count = product_lists(part->record.fields, &list);
    json_object_foreach(part->record.fields, name, value)
    {
        count += product_lists(value, &list);
    }
    return count == 1 && part_lacks_sku(transform, part) ? list
                                                         : (struct found_member){0};
}

/* The text of an item's row is the record with nulls in place of the earlier items. A file of
 * rejected rows therefore brings only that item again, and under the same id. */
static bool part_expand(struct transform *transform, struct record_part part,
                        struct table_row source, struct found_member list)
{
    json_t *items = json_incref(list.value), *shown = json_array();
    char *name = memory_string(list.name);
    const size_t count = json_array_size(items);
    bool go_on = true;
    part.list_name = name;
    for (size_t i = 0; go_on && i < count; i++) {
        part.item = json_array_get(items, i);
        json_array_append(shown, part.item);
        if (!json_is_null(part.item) || i + 1 == count) {
            json_object_set(list.holder, name, shown);
            char *text =
                json_dumps(part.record.root, JSON_COMPACT | JSON_REAL_PRECISION(15));
            json_object_del(list.holder, name);
            source.text = text;
            part.record.fault = json_is_object(part.item)
                                    ? NULL
                                    : "an item of the list is not a JSON object";
            go_on = part_emit(transform, &part, source, i, count);
            free(text);
        }
        json_array_set_new(shown, i, json_null());
    }
    free(name);
    json_decref(shown);
    json_decref(items);
    return go_on;
}

/* Whether an update gives its row another key, or takes it out of the filter. */
static bool part_vacates(struct transform *transform, const struct record_part *part,
                         const struct record_part *old)
{
    const struct schema *schema = transform->mapping->schema;
    struct row_record unused = {0};
    const char *name;
    json_t *value;
    if (!schema_listed("movements|stock|lots|prices|catalog", schema->kind)) {
        return false;
    }
    const char *key = strcmp(schema->kind, "catalog") == 0
                          ? "sku_id"
                          : "sku_id|location_id|bucket|lot|serial|status|price_list|"
                            "currency|min_quantity|start_time";
    bool vacates = !part_passes(transform, part, &unused);
    json_object_foreach(old->record.fields, name, value)
    {
        const json_t *now = json_object_get(part->record.fields, name);
        const int field = now == NULL || json_is_null(value) || json_equal(value, now)
                              ? -1
                              : transform_field_of(transform, name);
        vacates =
            vacates || (field >= 0 && schema_listed(key, schema->fields[field].name));
    }
    return vacates && part_passes(transform, old, &unused);
}

static bool part_update(struct transform *transform, struct record_part part,
                        struct table_row source)
{
    struct record_part old = part;
    struct row_record filtered = {0};
    old.record.fields = part.record.before;
    const bool vacates = part_vacates(transform, &part, &old);
    const bool enters =
        !part_passes(transform, &old, &filtered) && filtered.absent == NULL;
    if (enters || (vacates && strcmp(transform->mapping->schema->kind, "catalog") == 0)) {
        part.record.change = ROW_INSERTED; /* Souk has not had this row */
    }
    old.record.change = ROW_DELETED;
    return vacates ? part_emit(transform, &old, source, 0, 2) &&
                         part_emit(transform, &part, source, 1, 2)
                   : part_emit(transform, &part, source, 0, 1);
}

/* Whether a path names the envelope of a change event, which is unwrapped already. */
static bool part_is_inside(const struct unwrapped *record, const char *path)
{
    return record->change_event != NULL &&
           schema_listed("after|payload|payload.after", path) &&
           json_object_get(record->fields, path) == NULL;
}

static void part_unwrap(struct transform *transform, struct record_part *part)
{
    struct unwrapped *record = &part->record;
    if (!transform->never_unwraps) {
        unwrap_record(record->root, transform->message.attributes, record);
    }
    if (transform->message.tombstone) {
        record->change = ROW_DELETED;
    } else if (transform->unwrap != NULL && record->fault == NULL &&
               !part_is_inside(record, transform->unwrap)) {
        const struct found_member found = transform_find(part, transform->unwrap, false);
        json_t *fields =
            found.value != NULL ? unwrap_member(found.holder, found.name) : NULL;
        record->before = NULL;
        record->fields = json_is_object(fields) ? fields : record->fields;
        record->fault = json_is_object(fields)
                            ? NULL
                            : "the record has no object where --unwrap names one";
    }
    transform->findings.changes |=
        record->change != ROW_NO_CHANGE_EVENT || record->attributes != NULL;
}

bool transform_object(struct transform *transform, uint64_t line, json_t *object,
                      const char *text)
{
    const struct table_row source = {
        .line = line, .text = text, .raw = &text, .raw_count = 1};
    struct record_part part = {.record = {.root = object, .fields = object}};
    struct unwrapped *record = &part.record;
    part_unwrap(transform, &part);
    if (record->fault != NULL || record->skip != NULL) {
        return part_emit(transform, &part, source, 0, 1);
    }
    const struct found_member list = part_list(transform, &part);
    if (json_array_size(list.value) > TRANSFORM_ITEMS_MAX) {
        record->fault = "the list has more than 1,000 items; split the record";
    } else if (json_array_size(list.value) > 0) {
        return part_expand(transform, part, source, list);
    } else if (json_is_array(list.value)) {
        record->skip = "empty lists";
    } else if (transform->expand != NULL && !transform->events) {
        record->fault = "the record has no list where --expand names one";
    } else if (json_is_array(record->fields)) {
        record->fault = "data: is a list; read its items with --expand data";
    } else if (record->before != NULL) {
        return part_update(transform, part, source);
    }
    return part_emit(transform, &part, source, 0, 1);
}

/* --- Rows that are cells already --------------------------------------------------------- */

static const char *cells_find(const struct transform *transform,
                              const struct table_row *source, const char *column)
{
    const char *const *names =
        source->names != NULL ? source->names : transform->mapping->names;
    const char *found = NULL;
    for (size_t i = 0; i < source->count; i++) {
        if (strcmp(names[i], column) == 0) {
            return source->cells[i];
        }
        if (found == NULL && schema_same_name(slice_from_string(column), names[i])) {
            found = source->cells[i];
        }
    }
    return found;
}

/* A flat JSON record is split without being parsed, which suffices unless it is an envelope. */
static bool cells_need_parsing(const struct transform *transform,
                               const struct table_row *source)
{
    bool needed = transform->unwrap != NULL || transform->expand != NULL ||
                  json_object_size(transform->scales) > 0 ||
                  transform->message.attributes != NULL || transform->message.tombstone;
    for (size_t i = 0; !needed && source->names != NULL && i < source->count; i++) {
        needed = unwrap_is_metadata(source->names[i]) ||
                 strcmp(source->names[i], "specversion") == 0;
    }
    return needed;
}

bool transform_cells(struct transform *transform, struct table_row *source)
{
    struct row_record record = {0};
    if (source->kind != TABLE_DATA) {
        return transform_emit(transform, source, &record);
    }
    if (cells_need_parsing(transform, source)) {
        json_t *object = source->names != NULL ? json_loads(source->text, 0, NULL) : NULL;
        if (object != NULL) {
            const bool go_on =
                transform_object(transform, source->line, object, source->text);
            json_decref(object);
            return go_on;
        }
        source->fault = "--unwrap, --expand and --binary-decimal need JSON records";
    }
    for (size_t i = 0; i < transform->filter_count; i++) {
        const struct transform_filter *filter = &transform->filters[i];
        const char *cell = cells_find(transform, source, filter->column);
        record.absent = cell == NULL ? filter->column : record.absent;
        record.skip = filter_accepts(transform, filter, cell) ? record.skip
                                                              : TRANSFORM_SKIP_FILTERED;
    }
    if (record.absent != NULL && source->names == NULL) {
        source->fault = "--where names a column that the file lacks";
    }
    if (transform->id_column != NULL) {
        record.id = cells_find(transform, source, transform->id_column);
    }
    return transform_emit(transform, source, &record);
}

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
    hash_table_close(&transform->newest);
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
        (struct transform_filter){column, text + strspn(text, " "), negated, false};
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
    if (strcmp(name, "repeated") == 0) {
        transform->keeps_older = strcmp(value, "last") != 0;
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
    hash_table_close(&transform->newest);
}

void transform_set_message(struct transform *transform, struct transform_message message)
{
    transform->message = message;
}

struct transform_findings transform_findings(const struct transform *transform)
{
    return transform->findings;
}

const char *transform_unknown_filter(const struct transform *transform)
{
    for (size_t i = 0; transform->filtered && i < transform->filter_count; i++) {
        if (!transform->filters[i].found) {
            return transform->filters[i].column;
        }
    }
    return NULL;
}

bool transform_consults(const struct transform *transform, const char *column)
{
    bool named = schema_listed(transform->id_column, column) ||
                 (!transform->never_unwraps &&
                  (strcmp(column, "__deleted") == 0 || strcmp(column, "__op") == 0));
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
    transform->filtered |= part->record.fault == NULL;
    for (size_t i = 0; i < transform->filter_count; i++) {
        struct transform_filter *filter = &transform->filters[i];
        filter->found =
            filter->found || transform_find(part, filter->column, true).value != NULL;
    }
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

/* The outermost member of a name is the id, because an item's is often only a line number. A CloudEvent's id
 * is unique only within its source. */
static const char *part_id(struct transform *transform, const struct record_part *part,
                           bool *out_of_item)
{
    const json_t *value = json_object_get(part->record.attributes, "id");
    if (transform->id_column != NULL) {
        const struct record_part whole = {.record = part->record};
        const json_t *named = transform_find(&whole, transform->id_column, true).value;
        if (named == NULL) {
            *out_of_item = true;
            return part_cell(transform, part, transform->id_column, false);
        }
        if (named != value) {
            return json_columns_text(named, &transform->arena);
        }
    }
    const char *id = value != NULL ? json_columns_text(value, &transform->arena) : "";
    if (id[0] == '\0' || transform->ignores_ids) {
        return NULL;
    }
    const char *source = field_text(part->record.attributes, "source");
    /* Debezium's id is a log position, which the rows of a snapshot or of one statement share. */
    char *row = part->record.change_event != NULL && !transform->events
                    ? json_dumps(part->record.fields, JSON_COMPACT | JSON_SORT_KEYS)
                    : NULL;
    const char *content = row != NULL ? row : "";
    char *both = arena_alloc(&transform->arena,
                             strlen(id) + strlen(source) + strlen(content) + sizeof "@");
    (void)stpcpy(stpcpy(stpcpy(stpcpy(both, id), "@"), source), content);
    free(row);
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
    struct row_record record = {
        .item = (unsigned)place,
        .occurrence = part->item != NULL ? part->occurrence : (unsigned)place,
        .siblings = part->siblings,
        .sent = json_string_value(json_object_get(unwrapped->attributes, "time")),
        .deletion_hint = unwrapped->deletion_hint,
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
        record.id = part_id(transform, part, &record.item_id);
        columns = transform_columns(transform, part, &source);
    }
    const bool go_on = transform_emit(transform, &source, &record);
    json_decref(columns);
    return go_on;
}

struct part_summary {
    bool lacks_sku;   /* as an event, it has no SKU although its kind needs one */
    uint64_t hash;    /* of its id and values; 0: it is no row */
    uint64_t group;   /* likewise, without the amounts; 0: it has no delta */
    uint64_t amounts; /* orders the items that have one hash */
    bool unreadable;  /* its quantity has no digit */
};

static struct part_summary part_summarize(struct transform *transform,
                                          const struct record_part *part)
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
        probe->no_vendor = transform->mapping->no_vendor;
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
    const char *id = part_id(transform, part, &row.record.item_id);
    const char *quantity = row_value(&row, "quantity");
    const struct part_summary summary = {
        .amounts = transform_amounts_hash(&row),
        .unreadable = quantity != NULL && strpbrk(quantity, "0123456789") == NULL,
        .group = row.skip == NULL && row_has_column(&row, "delta")
                     ? transform_group_hash(&row) | 1
                     : 0,
        .lacks_sku = row_value(&row, "sku_id") == NULL && row.skip == NULL &&
                     (kind == NULL || !schema_listed("search|store_visit", kind)),
        .hash = row.skip != NULL ? 0
                                 : hash64(slice_from_string(id != NULL ? id : ""),
                                          transform_item_hash(&row)) |
                                       1};
    json_decref(columns);
    return summary;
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
    return count == 1 && part_summarize(transform, part).lacks_sku
               ? list
               : (struct found_member){0};
}

/* The caller frees the result. The list must have been taken out of the record. */
static struct part_summary *items_summarize(struct transform *transform,
                                            struct record_part part, const json_t *items)
{
    const size_t count = json_array_size(items);
    const bool identified = transform->events || transform->id_column != NULL ||
                            part.record.attributes != NULL;
    struct part_summary *summaries = memory_zalloc(count * sizeof *summaries);
    struct row_record unused = {0};
    for (size_t i = 0; identified && count > 1 && i < count; i++) {
        part.item = json_array_get(items, i);
        if (json_is_object(part.item) && part_passes(transform, &part, &unused)) {
            summaries[i] = part_summarize(transform, &part);
        }
        arena_reset(&transform->arena);
    }
    return summaries;
}

/* Ranks the item among those with its hash, so that a reordered list has the same ids. */
static unsigned item_occurrence(const struct part_summary *summaries, size_t count,
                                size_t place)
{
    const struct part_summary *own = &summaries[place];
    unsigned before = 0;
    for (size_t i = 0; own->hash != 0 && i < count; i++) {
        before +=
            summaries[i].hash == own->hash &&
            (summaries[i].amounts != own->amounts ? summaries[i].amounts < own->amounts
                                                  : i < place);
    }
    return before;
}

/* A correction may change the ranks, so the items with one hash wait for it together. */
static const char *item_fault(const struct part_summary *summaries, size_t count,
                              size_t place)
{
    const struct part_summary *own = &summaries[place];
    for (size_t i = 0; own->hash != 0 && !own->unreadable && i < count; i++) {
        if (summaries[i].hash == own->hash && summaries[i].unreadable) {
            return "another item of this SKU has a bad quantity; correct it, and send "
                   "both again";
        }
    }
    return NULL;
}

static unsigned item_siblings(const struct part_summary *summaries, size_t count,
                              size_t place)
{
    unsigned siblings = 0;
    for (size_t i = 0; summaries[place].group != 0 && i < count; i++) {
        siblings += i != place && summaries[i].group == summaries[place].group;
    }
    return siblings;
}

/* The text of an item's row is the record with only that item, after a null for each earlier occurrence. If the
 * list has deltas, further nulls keep its length. A file of rejected rows therefore brings only that item again, and under the same id. */
static bool part_expand(struct transform *transform, struct record_part part,
                        struct table_row source, struct found_member list)
{
    json_t *items = json_incref(list.value), *shown = json_array();
    char *name = memory_string(list.name);
    const size_t count = json_array_size(items);
    bool go_on = true;
    part.list_name = name;
    json_object_del(list.holder, name);
    struct part_summary *summaries = items_summarize(transform, part, items);
    unsigned nulls = 0;
    bool deltas = false;
    for (size_t i = 0; i < count; i++) {
        nulls += json_is_null(json_array_get(items, i));
        deltas |= summaries[i].group != 0;
    }
    for (size_t i = 0; go_on && i < count; i++) {
        part.item = json_array_get(items, i);
        if (!json_is_null(part.item) || (i + 1 == count && nulls == count)) {
            part.occurrence =
                nulls + 1 == count ? (unsigned)i : item_occurrence(summaries, count, i);
            part.siblings =
                nulls + 1 == count ? nulls : item_siblings(summaries, count, i);
            json_array_clear(shown);
            while (json_array_size(shown) < part.occurrence) {
                json_array_append_new(shown, json_null());
            }
            json_array_append(shown, part.item);
            while (deltas && json_array_size(shown) < count) {
                json_array_append_new(shown, json_null());
            }
            json_object_set(list.holder, name, shown);
            char *text =
                json_dumps(part.record.root, JSON_COMPACT | JSON_REAL_PRECISION(15));
            json_object_del(list.holder, name);
            source.text = text;
            part.record.fault = json_is_object(part.item)
                                    ? item_fault(summaries, count, i)
                                    : "an item of the list is not a JSON object";
            go_on = part_emit(transform, &part, source, i, count);
            free(text);
        }
    }
    free(summaries);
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

static bool transform_ignores(const struct transform *transform, const char *name)
{
    const struct mapping *mapping = transform->mapping;
    for (size_t i = 0; i < mapping->rule_count; i++) {
        if (mapping->rules[i].verb == MAPPING_IGNORE &&
            schema_listed(mapping->rules[i].text, name)) {
            return true;
        }
    }
    return false;
}

static void envelope_note_deletion(const struct transform *transform, json_t *envelope,
                                   struct unwrapped *record)
{
    const char *name;
    json_t *value;
    json_object_foreach(envelope, name, value)
    {
        const enum unwrap_deletion deletion = unwrap_deletion(name, value);
        if (deletion == UNWRAP_NO_DELETION || transform_ignores(transform, name)) {
            continue;
        }
        if (deletion == UNWRAP_DELETION) {
            record->change = ROW_DELETED;
        } else {
            record->deletion_hint = name;
        }
    }
}

/* Reads an envelope that is no change event. Its other objects may be old versions of the row. */
static void envelope_find_deletion(const struct transform *transform, json_t *holder,
                                   struct unwrapped *record)
{
    if (record->change != ROW_NO_CHANGE_EVENT ||
        (holder == NULL && record->attributes == NULL) ||
        schema_listed("events|orders", transform->mapping->schema->kind)) {
        return;
    }
    envelope_note_deletion(transform, record->attributes, record);
    if (holder != NULL) {
        json_t *const places[] = {record->root,
                                  holder != record->root ? holder : NULL,
                                  json_object_get(record->root, "meta"),
                                  json_object_get(record->root, "metadata"),
                                  json_object_get(record->root, "header"),
                                  json_object_get(record->root, "headers")};
        for (size_t i = 0; i < sizeof places / sizeof(json_t *); i++) {
            envelope_note_deletion(transform, places[i], record);
        }
    }
}

static void part_unwrap(struct transform *transform, struct record_part *part)
{
    struct unwrapped *record = &part->record;
    json_t *holder = NULL;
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
        holder = found.holder;
        record->before = NULL;
        record->fields = json_is_object(fields) ? fields : record->fields;
        record->fault = json_is_object(fields)
                            ? NULL
                            : "the record has no object where --unwrap names one";
    }
    if (holder != NULL && record->change == ROW_NO_CHANGE_EVENT) {
        unwrap_flattened(record);
    }
    envelope_find_deletion(transform, holder, record);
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

/* A table may hold flattened change events. */
static enum row_change cells_change(const struct transform *transform,
                                    const struct table_row *source)
{
    const char *op = NULL, *deleted = NULL;
    for (size_t i = 0; i < source->count; i++) {
        const char *name = transform->mapping->names[i];
        if (unwrap_is_metadata(name) && !transform_ignores(transform, name)) {
            op = strcmp(name, "__op") == 0 ? source->cells[i] : op;
            deleted = strcmp(name, "__deleted") == 0 ? source->cells[i] : deleted;
        }
    }
    return unwrap_flat_change(op, deleted);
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
    if (source->names == NULL && !transform->never_unwraps) {
        record.change = cells_change(transform, source);
        transform->findings.changes |= record.change != ROW_NO_CHANGE_EVENT;
    }
    transform->filtered = true;
    for (size_t i = 0; i < transform->filter_count; i++) {
        struct transform_filter *filter = &transform->filters[i];
        const char *cell = cells_find(transform, source, filter->column);
        filter->found |= cell != NULL;
        if (record.change == ROW_DELETED && cell != NULL && cell[0] == '\0') {
            continue;
        }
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

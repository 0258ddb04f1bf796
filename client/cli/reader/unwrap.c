/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/reader/unwrap.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/reader/connect_value.h"
#include "shard/base/base64.h"
#include "shard/base/memory.h"

static struct found_member unwrap_find_name(json_t *object, struct slice wanted)
{
    struct found_member found = {0};
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (slice_equal(wanted, slice_from_string(name))) {
            return (struct found_member){value, object, name};
        }
        if (found.value == NULL && schema_same_name(wanted, name)) {
            found = (struct found_member){value, object, name};
        }
    }
    return found;
}

struct found_member unwrap_find(json_t *object, const char *path)
{
    void *exact = json_object_iter_at(object, path);
    struct found_member found = {.value = object};
    if (exact != NULL) {
        return (struct found_member){json_object_iter_value(exact), object,
                                     json_object_iter_key(exact)};
    }
    for (struct slice name; found.value != NULL && schema_next(&path, '.', &name);) {
        found = unwrap_find_name(json_array_size(found.value) == 1
                                     ? json_array_get(found.value, 0)
                                     : found.value,
                                 name);
    }
    return found;
}

json_t *unwrap_member(json_t *object, const char *name)
{
    json_t *member = json_object_get(object, name);
    json_t *parsed = json_is_string(member) ? json_loads(json_string_value(member),
                                                         JSON_REJECT_DUPLICATES, NULL)
                                            : NULL;
    return parsed != NULL && json_object_set_new(object, name, parsed) == 0 ? parsed
                                                                            : member;
}

bool unwrap_is_metadata(const char *name)
{
    return name[0] == '_' && name[1] == '_';
}

static void unwrap_base64(json_t *event)
{
    const struct slice text = slice_from_string(field_text(event, "data_base64"));
    uint8_t *bytes = memory_alloc(text.size + 3);
    size_t size;
    if (base64_decode(text, BASE64_JSON, bytes, &size)) {
        json_object_set_new(
            event, "data",
            json_loadb((const char *)bytes, size, JSON_REJECT_DUPLICATES, NULL));
    }
    free(bytes);
    json_object_del(event, "data_base64");
}

static void unwrap_cloud_event(struct unwrapped *out)
{
    json_t *event = out->fields;
    if (json_object_get(event, "specversion") == NULL ||
        json_object_get(event, "id") == NULL) {
        return;
    }
    if (json_object_get(event, "data_base64") != NULL) {
        unwrap_base64(event);
    } else if (json_object_get(event, "data") == NULL ||
               json_is_null(json_object_get(event, "data"))) {
        json_object_set_new(event, "data",
                            json_object()); /* its attributes may say it all */
    }
    json_t *data = unwrap_member(event, "data");
    out->attributes = event;
    if (json_is_object(data) || json_is_array(data)) {
        out->fields = data;
    } else {
        out->fault = "data: a CloudEvent's data must be a JSON object";
    }
}

static void unwrap_schema(struct unwrapped *out)
{
    json_t *schema = json_object_get(out->fields, "schema");
    if (!(json_is_object(schema) || json_is_null(schema)) ||
        json_object_size(out->fields) != 2) {
        return;
    }
    json_t *payload = unwrap_member(out->fields, "payload");
    if (json_is_null(payload)) {
        out->skip = "records without a value";
    } else if (json_is_object(payload)) {
        connect_decode(payload, schema);
        json_object_set_new(out->fields, "schema", json_null());
        out->fields = payload;
    }
}

static enum row_change unwrap_operation(const char *op)
{
    return strcmp(op, "c") == 0   ? ROW_INSERTED
           : strcmp(op, "u") == 0 ? ROW_UPDATED
           : strcmp(op, "d") == 0 ? ROW_DELETED
           : strcmp(op, "r") == 0 ? ROW_CURRENT
                                  : ROW_NO_CHANGE_EVENT;
}

/* The database's time is preferred to the one at which the change was captured. */
static int64_t unwrap_time(const json_t *committed, const json_t *captured)
{
    return json_integer_value(json_integer_value(committed) > 0 ? committed : captured);
}

static const char *unwrap_flag_text(const json_t *value)
{
    if (value == NULL || json_is_string(value)) {
        return json_string_value(value);
    }
    return json_is_true(value) || json_integer_value(value) != 0 ? "true" : "false";
}

enum row_change unwrap_flat_change(const char *op, const char *deleted)
{
    const enum row_change change = unwrap_operation(op != NULL ? op : "");
    if (deleted != NULL && schema_listed("true|t|1|yes|y|x|wahr|vrai", deleted)) {
        return ROW_DELETED;
    }
    return deleted != NULL && change == ROW_NO_CHANGE_EVENT ? ROW_CURRENT : change;
}

enum unwrap_deletion unwrap_deletion(const char *name, const json_t *value)
{
    const char *text = unwrap_flag_text(value);
    char words[SCHEMA_WORDS_BYTES];
    if (schema_listed("deleted|is_deleted|delete|tombstone", name)) {
        return unwrap_flat_change(NULL, text) == ROW_DELETED ? UNWRAP_DELETION
                                                             : UNWRAP_NO_DELETION;
    }
    schema_words(name, words);
    if (!schema_mentions(words, "type $| op $| operation| action| event $| event name| "
                                "kind $| method| verb $| change $| topic")) {
        return UNWRAP_NO_DELETION;
    }
    if (schema_listed("delete|deleted", text)) {
        return UNWRAP_DELETION;
    }
    schema_words(text, words);
    return schema_mentions(words, "^ d $| del | delet| remov| destroy| purge| truncate")
               ? UNWRAP_MAYBE_DELETION
               : UNWRAP_NO_DELETION;
}

/* Debezium's ExtractNewRecordState leaves the row, with members such as __deleted. */
void unwrap_flattened(struct unwrapped *out)
{
    json_t *row = out->fields;
    out->change = unwrap_flat_change(field_text(row, "__op"),
                                     unwrap_flag_text(json_object_get(row, "__deleted")));
    if (out->change != ROW_NO_CHANGE_EVENT) {
        connect_decode(row, NULL);
        out->time_ms = unwrap_time(json_object_get(row, "__source_ts_ms"),
                                   json_object_get(row, "__ts_ms"));
    }
}

static void unwrap_change_event(struct unwrapped *out)
{
    json_t *event = out->fields;
    const char *op = json_object_get(event, "op") != NULL
                         ? field_text(event, "op")
                         : field_text(out->attributes, "iodebeziumop");
    if (strlen(op) != 1) {
        unwrap_flattened(out);
        return;
    }
    const json_t *source = json_object_get(event, "source");
    json_t *before = unwrap_member(event, "before"),
           *after = unwrap_member(event, "after");
    if (!json_is_object(before) && !json_is_object(after) && !json_is_null(after) &&
        json_object_get(source, "connector") == NULL) {
        return;
    }
    out->change_event = event;
    out->change = unwrap_operation(op);
    out->time_ms =
        unwrap_time(json_object_get(source, "ts_ms"), json_object_get(event, "ts_ms"));
    json_t *row = out->change == ROW_DELETED ? before : after;
    if (op[0] == 'm') {
        out->skip = "database messages";
    } else if (op[0] == 't') {
        out->fault = "op: the table was truncated, but Souk keeps what its rows wrote; "
                     "send a deletion for each row";
    } else if (out->change == ROW_NO_CHANGE_EVENT) {
        out->change_event = NULL;
        out->time_ms = 0;
    } else if (!json_is_object(row)) {
        out->fault = "the change event lacks its row; make the database log whole rows, "
                     "as with REPLICA IDENTITY FULL";
    } else {
        connect_decode(before, NULL);
        connect_decode(after, NULL);
        out->fields = row;
        out->before =
            out->change == ROW_UPDATED && json_is_object(before) ? before : NULL;
    }
}

void unwrap_record(json_t *root, json_t *attributes, struct unwrapped *out)
{
    *out = (struct unwrapped){.root = root, .fields = root, .attributes = attributes};
    unwrap_cloud_event(out);
    unwrap_schema(out);
    unwrap_change_event(out);
}

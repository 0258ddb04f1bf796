/* SPDX-License-Identifier: Apache-2.0 */
/* What a record's envelope and id mean for the fields of its row. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/reader/transform_private.h"

enum {
    TRANSFORM_IDS_MAX = 16 * 1000 * 1000, /* 8 bytes each */
    TRANSFORM_KEYS_MAX = 6 * 1000 * 1000, /* a struct newest_message each */
};

struct newest_message {
    uint64_t key;
    int64_t time_ms;
    uint64_t columns; /* a hash of their names */
};

static bool row_is_of(const struct row *row, const char *kind)
{
    return strcmp(row->schema->kind, kind) == 0;
}

/* A SKU with stock or orders cannot be deleted, but any SKU can be retired. */
static void change_retire(struct row *row)
{
    for (size_t i = 0; row->schema->fields[i].name != NULL; i++) {
        const char *field = row->schema->fields[i].name;
        if (!schema_listed("sku_id|name|deleted", field) ||
            row_value(row, field) == NULL) {
            row->values[i] = NULL;
        }
    }
    row->attribute_count = row->option_count = 0;
    row_set(row, "state", "retired");
    row->inferred_state = true;
}

static void change_delete(struct row *row)
{
    static const char *const buckets[] = {"damaged", "quality_control", "incoming"};
    if (row_is_of(row, "catalog")) {
        change_retire(row);
    } else if (row_is_of(row, "prices")) {
        row_set(row, "remove", "yes");
    } else if (row_is_of(row, "movements") && schema_find(row->schema, "quantity") >= 0 &&
               row_value(row, "delta") == NULL &&
               (row_has_column(row, "quantity") || !row_has_column(row, "delta"))) {
        row_set(row, "quantity", "0");
        row_set(row, "time", NULL); /* it is that of the row's last update */
    } else if (row_is_of(row, "stock") || row_is_of(row, "lots")) {
        row_set(row, "on_hand", "0");
        for (size_t i = 0; i < sizeof buckets / sizeof buckets[0]; i++) {
            row_set(row, buckets[i], row_has_column(row, buckets[i]) ? "0" : NULL);
        }
    } else {
        (void)row_bad(row, "op",
                      "the row was deleted, which cannot be applied to %s; send a "
                      "correction, or leave deletions out with --where 'op!=d'",
                      row->schema->kind);
    }
}

/* Base64 such as "EUR5" must not be read as an amount. */
static void change_check_decimals(struct row *row)
{
    static const char *const fields[] = {"price", "cost", "quantity", "delta", "on_hand"};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        const char *text = row_value(row, fields[i]);
        if (text != NULL && strlen(text) % 4 == 0 && strpbrk(text, " .,") == NULL &&
            (isalpha((unsigned char)text[0]) || strpbrk(text, "=/") != NULL)) {
            (void)row_bad(row, fields[i],
                          "'%.24s' is a binary decimal, and the record has no schema "
                          "with its scale; give that with --binary-decimal COLUMN=SCALE",
                          text);
        }
    }
}

static void change_apply(struct row *row)
{
    struct row_record *record = &row->record;
    char time[24];
    if (record->change == ROW_DELETED) {
        change_delete(row);
    } else if (record->change == ROW_UPDATED && row_value(row, "delta") != NULL) {
        (void)row_bad(row, "op",
                      "a movement was updated, and its delta would count twice; send a "
                      "correction, or leave updates out with --where 'op!=u'");
    } else if (record->change == ROW_INSERTED && row_is_of(row, "catalog") &&
               row_value(row, "state") == NULL) {
        row_set(row, "state", "active"); /* a deletion may have retired it */
        row->inferred_state = true;
    }
    change_check_decimals(row);
    if (record->time_ms > 0 && row_is_of(row, "movements") &&
        schema_find(row->schema, "time") >= 0 && row_value(row, "time") == NULL) {
        (void)snprintf(time, sizeof time, "%" PRId64, record->time_ms);
        row_set(row, "time", arena_string(row->scratch, time));
        record->dated = true;
    }
}

void transform_clamp_level(const struct transform *transform, struct row *row)
{
    const char *field = row_is_of(row, "movements") ? "quantity" : "on_hand";
    const char *text = row_value(row, field);
    if (text != NULL && text[0] == '-' && isdigit((unsigned char)text[1]) &&
        !transform->rejects_negative) {
        row_warn(row, "negative stock is written as 0");
        row_set(row, field, "0");
        row->tolerated = true;
    }
}

static uint64_t identify_text(uint64_t hash, const char *text)
{
    return hash64(slice_from_string(text != NULL ? text : ""), hash);
}

static uint64_t identify_fields(struct row *row, const char *fields)
{
    uint64_t hash = 0;
    for (struct slice field; schema_next(&fields, '|', &field);) {
        hash = identify_text(hash, row_value(row, row_trim(row->scratch, field)));
    }
    return hash;
}

/* "+2.50" and "2.5" are one amount. */
static uint64_t identify_amount(uint64_t hash, const char *text)
{
    text = text != NULL ? text + (text[0] == '+') : "";
    size_t size = strlen(text);
    if (strchr(text, '.') != NULL) {
        while (text[size - 1] == '0') {
            size--;
        }
        size -= text[size - 1] == '.';
    }
    return hash64(slice_of(text, size), hash);
}

uint64_t transform_group_hash(struct row *row)
{
    return identify_amount(
        identify_fields(row, "sku_id|location_id|bucket|lot|serials|price_list|"
                             "competitor|currency|start_time"),
        row_value(row, "min_quantity"));
}

/* With its delta, a corrected item cannot take the id of another item of its SKU. The size of its group then
 * keeps a changed delta from counting again. */
uint64_t transform_item_hash(struct row *row)
{
    return identify_amount(transform_group_hash(row),
                           row->record.item_id ? NULL : row_value(row, "delta"));
}

uint64_t transform_amounts_hash(struct row *row)
{
    return identify_amount(identify_amount(0, row_value(row, "quantity")),
                           row_value(row, "price"));
}

/* Event ids are stored, so how they are made must never change. */
static void identify_event(const struct transform *transform, struct row *row)
{
    struct row_record *record = &row->record;
    const char *id = row_value(row, "event_id");
    record->names_event = record->id != NULL && id == NULL;
    if (record->names_event || transform->id_column != NULL) {
        id = record->id;
        row_set(row, "event_id", id);
    }
    if (id != NULL && record->listed) {
        const size_t size = strlen(id) + sizeof "~ffffffff";
        char *of_item = arena_alloc(row->scratch, size);
        (void)snprintf(of_item, size, "%s~%08" PRIx32, id,
                       (uint32_t)(transform_item_hash(row) + record->occurrence));
        row_set(row, "event_id", of_item);
    }
}

static uint64_t identify_record(const struct transform *transform, struct row *row,
                                uint64_t scope)
{
    uint64_t hash = identify_text(scope, row->schema->kind);
    hash = identify_text(identify_text(hash, transform->id_column),
                         row_value(row, "bucket"));
    return identify_text(hash + (row->record.change == ROW_DELETED), row->record.id) | 1;
}

/* Counts an item of the group. Returns false if the group is complete already. */
static bool identify_tally(struct transform *transform, struct souk_update_id id)
{
    const uint32_t before = transform->ids.count;
    for (uint32_t i = 0; i < id.group_size && transform->ids.count == before; i++) {
        hash_table_add(&transform->ids, sizeof(uint64_t), hash_mix(id.group_id + i) | 1);
    }
    return id.group_size == 0 || transform->ids.count > before;
}

/* As in the server, an id is compared with those of the same SKU and location. */
static void identify_update(struct transform *transform, struct row *row)
{
    struct row_record *record = &row->record;
    const uint64_t scope = record->listed ? transform_item_hash(row) : 0;
    record->update_id.id = identify_record(transform, row, scope + record->occurrence);
    if (record->listed && !record->item_id && row_value(row, "delta") != NULL) {
        record->update_id.group_id =
            identify_record(transform, row, transform_group_hash(row));
        record->update_id.group_size = record->siblings + 1;
    }
    if (transform->repeats_pass) {
        return;
    }
    const uint64_t key =
        identify_text(identify_text(record->update_id.id, row_value(row, "sku_id")),
                      row_value(row, "location_id")) |
        1;
    if (transform->ids.count >= TRANSFORM_IDS_MAX) {
        (void)row_bad(row, "file", "too many record ids to remember; split it");
    } else if (hash_table_find(&transform->ids, sizeof key, key) != NULL ||
               !identify_tally(transform, record->update_id)) {
        row->skip = "repeated record ids";
    } else {
        hash_table_add(&transform->ids, sizeof key, key);
    }
}

/* Returns the fields that name what a row replaces, or NULL if it replaces nothing. */
static const char *message_key_fields(const struct row *row)
{
    static const char *const keys[][2] = {
        {"stock", "sku_id|location_id|lot|serial"},
        {"lots", "sku_id|location_id|lot|serial"},
        {"prices", "sku_id|price_list|competitor|currency|min_quantity|start_time"},
        {"deliveries", "sku_id|location_id|reference"},
        {"allotments", "sku_id|location_id|channel"},
        {"kits", "sku_id|part"},
        {"events", NULL}};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (row_is_of(row, keys[i][0])) {
            return keys[i][1];
        }
    }
    return row->schema->fields[0].name;
}

static uint64_t message_key(struct row *row, const char *fields)
{
    uint64_t key = identify_fields(row, fields);
    if (row_is_of(row, "prices") && row_value(row, "currency") == NULL &&
        row_value(row, "price") != NULL) {
        struct souk_money price = {.units = 0};
        (void)row_notation(row, row_value(row, "price"), false, &price);
        key = identify_text(key, price.currency);
    }
    const bool set_aside =
        row->condition != ROW_USUAL && row->condition != ROW_NOT_EXPECTED;
    return identify_text(key, set_aside ? row_value(row, "status") : NULL) | 1;
}

/* A database's changes are left in the order of its log, because their times can go backwards. */
void transform_skip_older(struct transform *transform, struct row *row)
{
    const char *fields = row->record.sent != NULL ? message_key_fields(row) : NULL;
    struct newest_message message = {0};
    struct notation notation = {0};
    if (fields == NULL || row->bad || row->skip != NULL || transform->keeps_older ||
        row->record.time_ms > 0 ||
        notation_time(&notation, row->record.sent, &message.time_ms) != NOTATION_OK) {
        return;
    }
    if (transform->newest.count == TRANSFORM_KEYS_MAX) {
        (void)row_bad(row, "file", "too many keys to order by time; split it");
        return;
    }
    message.key = message_key(row, fields);
    /* These rows write only their own columns, so a newer one may not replace all of an older one. */
    if (schema_listed("catalog|customers|products|locations", row->schema->kind)) {
        for (size_t i = 0; i < row->source->count; i++) {
            message.columns += identify_text(0, row->source->names[i]);
        }
    }
    struct newest_message *newest =
        hash_table_add(&transform->newest, sizeof *newest, message.key);
    if (message.time_ms >= newest->time_ms) {
        *newest = message;
    } else if (message.columns == newest->columns) {
        row->skip = "replaced by a newer message";
    } else {
        (void)row_bad(
            row, "time",
            "the message follows a newer one with other columns; sort the file by time");
    }
}

/* A negative delta or an empty level is right, whatever was deleted. */
static void change_check_hint(struct row *row)
{
    const char *delta = row_value(row, "delta"), *name = row->record.deletion_hint;
    const char *level =
        row_value(row, row_is_of(row, "movements") ? "quantity" : "on_hand");
    if ((delta == NULL || delta[0] != '-') &&
        (level == NULL || strcmp(level, "0") != 0)) {
        row->ambiguous = true;
        (void)row_bad(row, "record",
                      "the envelope's '%.48s' may mean that the row was deleted; write "
                      "'delete' there, or pass --ignore '%.48s' if it does not",
                      name, name);
    }
}

void transform_apply(struct transform *transform, struct row *row)
{
    const struct row_record *record = &row->record;
    if (record->skip != NULL) {
        row->skip = record->skip;
        row->bad = row->ambiguous = row->refunded = false;
        row->message[0] = '\0';
        return;
    }
    if (row->bad || (row->skip != NULL && !row_is_cancelled(row))) {
        return;
    }
    if (record->change != ROW_NO_CHANGE_EVENT) {
        change_apply(row);
    } else if (record->deletion_hint != NULL) {
        change_check_hint(row);
    }
    if (record->change != ROW_NO_CHANGE_EVENT || record->wrapped) {
        transform_clamp_level(transform, row);
    }
    if (record->id == NULL || record->id[0] == '\0') {
        if (transform->id_column != NULL && record->change != ROW_DELETED) {
            (void)row_bad(row, "record",
                          "has no value in '%.64s', which --record-id names",
                          transform->id_column);
        } else if (transform->events && record->listed) {
            identify_event(transform, row);
        }
    } else if (transform->events) {
        identify_event(transform, row);
    } else {
        identify_update(transform, row);
    }
}

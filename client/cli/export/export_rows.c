/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/export/export_rows.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"
#include "client/cli/formats/csv_writer.h"

enum {
    /* Nine digits tell any two floats apart. */
    EXPORT_JSON_FLAGS = JSON_COMPACT | JSON_REAL_PRECISION(9),
};

/* --- Rows ------------------------------------------------------------------------------- */

static void export_texts(json_t *row, const char *key, const char *const *texts,
                         size_t count)
{
    json_t *list;
    if (count == 0) {
        return;
    }
    list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(list, json_string(texts[i]));
    }
    json_object_set_new(row, key, list);
}

static void export_attributes(json_t *object, const char *key,
                              const struct souk_attribute *attributes, size_t count)
{
    json_t *values;
    if (count == 0) {
        return;
    }
    values = json_object();
    for (size_t i = 0; i < count; i++) {
        const struct souk_attribute *attribute = &attributes[i];
        json_t *value =
            attribute->kind == SOUK_ATTRIBUTE_NUMBER ? json_integer(attribute->number)
            : attribute->kind == SOUK_ATTRIBUTE_FLAG ? json_boolean(attribute->flag)
                                                     : json_string(attribute->text);
        json_object_set_new(values, attribute->name, value);
    }
    json_object_set_new(object, key, values);
}

static void export_degrees(json_t *row, const char *key, int32_t e7)
{
    char text[32];
    int64_t positive = e7 < 0 ? -(int64_t)e7 : e7;
    snprintf(text, sizeof text, "%s%lld.%07lld", e7 < 0 ? "-" : "",
             (long long)(positive / 10000000), (long long)(positive % 10000000));
    output_text(row, key, text);
}

json_t *export_location(const struct souk_location *location)
{
    static const char *const types[] = {"unspecified", "warehouse", "store", "supplier",
                                        "transit"};
    json_t *row = json_object();
    output_text(row, "location_id", location->location_id);
    output_text(row, "name", location->name);
    output_text(row, "type", (unsigned)location->type < 5 ? types[location->type] : "");
    output_text(row, "address", location->address);
    output_text(row, "time_zone", location->time_zone);
    if (location->latitude_e7 != 0 || location->longitude_e7 != 0) {
        export_degrees(row, "latitude", location->latitude_e7);
        export_degrees(row, "longitude", location->longitude_e7);
    }
    export_texts(row, "channels", location->channels, location->channel_count);
    return row;
}

json_t *export_product(const struct souk_product *product)
{
    json_t *row = json_object();
    output_text(row, "product_id", product->product_id);
    output_text(row, "name", product->name);
    output_text(row, "brand", product->brand);
    export_texts(row, "category", product->category_path, product->category_count);
    if (product->axis_count > 0) {
        json_t *axes = json_object();
        for (size_t i = 0; i < product->axis_count; i++) {
            export_texts(axes, product->axes[i].name, product->axes[i].values,
                         product->axes[i].value_count);
        }
        json_object_set_new(row, "axes", axes);
    }
    return row;
}

json_t *export_identifier(const struct souk_identifier *identifier)
{
    json_t *row = json_object();
    output_text(row, "identifier", identifier->identifier);
    output_text(row, "sku_id", identifier->sku_id);
    return row;
}

json_t *export_allotment(const struct souk_stock_level *level,
                         const struct souk_stock_allotment *allotment)
{
    json_t *row = json_object();
    char allotted[TEXT_ALLOTTED_BYTES];
    text_show_allotted(allotment->units, allotment->share, allotted);
    output_text(row, "sku_id", level->sku_id);
    output_text(row, "location_id", level->location_id);
    output_text(row, "channel", allotment->channel);
    output_text(row, "allotted", allotted);
    output_number(row, "taken", allotment->taken);
    output_number(row, "sold", allotment->sold);
    return row;
}

json_t *export_sku(const struct souk_sku *sku)
{
    static const char *const states[] = {"unspecified", "draft", "active", "retired"};
    char cost[TEXT_MONEY_BYTES];
    json_t *row = json_object();
    output_text(row, "sku_id", sku->sku_id);
    output_text(row, "name", sku->name);
    output_text(row, "state", (unsigned)sku->state < 4 ? states[sku->state] : "?");
    output_text(row, "brand", sku->brand);
    output_money(row, "price", &sku->price);
    output_text(row, "product_id", sku->product_id);
    output_text(row, "unit", sku->unit);
    if (sku->unit_exponent != 0) {
        output_number(row, "unit_exponent", sku->unit_exponent);
    }
    export_texts(row, "gtins", sku->gtins, sku->gtin_count);
    export_texts(row, "aliases", sku->aliases, sku->alias_count);
    export_attributes(row, "attributes", sku->attributes, sku->attribute_count);
    export_attributes(row, "options", sku->options, sku->option_count);
    if (sku->embedding_count > 0) {
        json_t *numbers = json_array();
        for (size_t i = 0; i < sku->embedding_count; i++) {
            json_array_append_new(numbers, json_real((double)sku->embedding[i]));
        }
        json_object_set_new(row, "embedding", numbers);
    }
    text_money_format(&sku->cost, cost);
    output_text(row, "cost", cost);
    output_text(row, "cost_currency", sku->cost.currency);
    export_texts(row, "category", sku->category_path, sku->category_count);
    return row;
}

json_t *export_level(const struct souk_stock_level *level)
{
    json_t *row = json_object();
    output_text(row, "sku_id", level->sku_id);
    output_text(row, "location_id", level->location_id);
    for (size_t i = 0; i < OUTPUT_BUCKETS; i++) {
        output_number(row, output_buckets[i].name, output_bucket_units(level, i));
    }
    output_number(row, "available", level->available);
    return row;
}

json_t *export_customer(const struct souk_customer *customer)
{
    json_t *row = json_object();
    output_text(row, "customer_id", customer->customer_id);
    json_object_set_new(row, "personalization_consent",
                        json_boolean(!customer->personalization_withdrawn));
    json_object_set_new(row, "evidence_consent",
                        json_boolean(!customer->evidence_withdrawn));
    json_object_set_new(row, "marketing_consent",
                        json_boolean(souk_customer_marketing_granted(customer)));
    export_attributes(row, "attributes", customer->attributes, customer->attribute_count);
    return row;
}

static void export_persona_text(json_t *object, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        output_text(object, key, text);
    }
}

json_t *export_persona(const struct souk_persona_record *record)
{
    static const char *const effects[] = {"", "prefer", "only", "never"};
    json_t *object = json_object();
    export_persona_text(object, "visitor_id", record->visitor_id);
    export_persona_text(object, "merged_customer_id", record->merged_customer_id);
    export_persona_text(object, "profile_id", record->profile_id);
    export_persona_text(object, "preference", record->preference_name);
    export_persona_text(object, "effect",
                        record->effect <= SOUK_PREFERENCE_NEVER ? effects[record->effect]
                                                                : "?");
    export_persona_text(object, "filter", record->filter);
    if (record->set_personalization) {
        json_object_set_new(object, "personalization_consent",
                            json_boolean(!record->personalization_withdrawn));
    }
    if (record->set_evidence) {
        json_object_set_new(object, "evidence_consent",
                            json_boolean(!record->evidence_withdrawn));
    }
    return object;
}

json_t *export_event(const struct souk_event *event)
{
    json_t *row = json_object();
    output_text(row, "kind", output_event_name(event->kind));
    output_text(row, "sku_id", event->sku_id);
    output_text(row, "customer_id", event->customer_id);
    output_text(row, "visitor_id", event->visitor_id);
    output_text(row, "event_id", event->event_id);
    output_text(row, "session_id", event->session_id);
    if (event->quantity > 0) {
        output_number(row, "quantity", event->quantity);
    }
    output_money(row, "price", &event->price);
    output_time(row, "time", event->occurred_time_ms);
    output_text(row, "detail", event->detail);
    output_text(row, "location_id", event->location_id);
    return row;
}

json_t *export_movement(const struct souk_movement *movement, bool other)
{
    const struct souk_stock_level *before =
        other ? &movement->to_before : &movement->before;
    const struct souk_stock_level *after = other ? &movement->to_after : &movement->after;
    json_t *row = json_object();
    output_time(row, "time", movement->log_time_ms);
    output_text(row, "sku_id", movement->sku_id);
    output_text(row, "location_id",
                other ? movement->to_location_id : movement->location_id);
    output_text(row, "other_location_id",
                other ? movement->location_id : movement->to_location_id);
    output_text(row, "reason", output_reason_name(movement->reason));
    output_text(row, "reference", movement->reference);
    output_text(row, "hold_id", movement->hold_id);
    for (size_t i = 0; i < OUTPUT_BUCKETS; i++) {
        int64_t units = output_bucket_units(after, i);
        char change[32];
        snprintf(change, sizeof change, "%s_change", output_buckets[i].name);
        output_number(row, output_buckets[i].name, units);
        output_number(row, change, units - output_bucket_units(before, i));
    }
    output_number(row, "shard_id", (int64_t)movement->shard_id);
    output_number(row, "log_index", (int64_t)movement->log_index);
    output_number(row, "log_sub", movement->log_sub);
    return row;
}

/* --- Lines ------------------------------------------------------------------------------ */

static void export_field(FILE *out, const char *text, bool guard)
{
    struct buffer cell;
    buffer_init(&cell);
    csv_write_cell(&cell, text, guard);
    if (cell.size > 0) {
        fwrite(cell.data, 1, cell.size, out);
    }
    buffer_close(&cell);
}

/* Numbers that are strings in JSON; a spreadsheet is to calculate with them. */
static bool export_is_number(const char *column)
{
    return strcmp(column, "price") == 0 || strcmp(column, "cost") == 0 ||
           strcmp(column, "latitude") == 0 || strcmp(column, "longitude") == 0;
}

/* Import trims the items of a list. */
static bool export_is_trimmed(const char *item, size_t size)
{
    return item[0] != ' ' && item[size - 1] != ' ' && strstr(item, "\u00a0") == NULL;
}

/* A list as people write it, unless an item holds what would stand between them. */
static bool export_joined(FILE *out, const json_t *list, char between)
{
    char text[EXPORT_COLUMNS_MAX * 256] = "";
    size_t size = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        size_t more = item != NULL ? strlen(item) : 0;
        if (more == 0 || strchr(item, between) != NULL || strchr(item, '>') != NULL ||
            !export_is_trimmed(item, more) || (i == 0 && item[0] == '[') ||
            size + more + 2 > sizeof text) {
            return false;
        }
        if (i > 0) {
            text[size++] = between;
        }
        memcpy(text + size, item, more + 1);
        size += more;
    }
    export_field(out, text, true);
    return true;
}

static void export_cell(FILE *out, const char *column, const json_t *value)
{
    char *text;
    if (value == NULL) {
        return;
    }
    if (json_is_string(value)) {
        export_field(out, json_string_value(value), !export_is_number(column));
        return;
    }
    if (json_is_array(value) &&
        export_joined(out, value, strcmp(column, "category") == 0 ? '/' : ';')) {
        return;
    }
    text = json_dumps(value, EXPORT_JSON_FLAGS | JSON_ENCODE_ANY);
    export_field(out, text != NULL ? text : "", false);
    free(text);
}

void export_header(FILE *out, const char *const *columns)
{
    for (size_t i = 0; columns[i] != NULL; i++) {
        fprintf(out, "%s%s", i > 0 ? "," : "", columns[i]);
    }
    fputc('\n', out);
}

void export_row(FILE *out, enum export_format format, const char *const *columns,
                json_t *row)
{
    if (format == EXPORT_JSONL) {
        json_dumpf(row, out, EXPORT_JSON_FLAGS);
    } else {
        for (size_t i = 0; columns[i] != NULL; i++) {
            if (i > 0) {
                fputc(',', out);
            }
            export_cell(out, columns[i], json_object_get(row, columns[i]));
        }
    }
    fputc('\n', out);
    json_decref(row);
}

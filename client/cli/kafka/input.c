/* SPDX-License-Identifier: Apache-2.0 */
/* The records of an input as updates. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "client/cli/formats/registry_frame.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/kafka/partition.h"
#include "client/cli/kafka/start.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/utf8.h"

/* --- Outcomes -------------------------------------------------------------------------- */

static int record_compare(const void *offset, const void *record)
{
    const int64_t wanted = *(const int64_t *)offset,
                  own = ((const struct kafka_record *)record)->message->offset;
    return (wanted > own) - (wanted < own);
}

static void record_note_item(struct kafka_record *record, unsigned item)
{
    const char *before = record->items != NULL ? record->items : "";
    const size_t size = strlen(before) + sizeof ",4294967295";
    char *items = memory_alloc(size);
    (void)snprintf(items, size, "%s%s%u", before, before[0] != '\0' ? "," : "", item + 1);
    free(record->items);
    record->items = items;
}

void kafka_input_reject(struct kafka_partition *partition, uint64_t sequence,
                        const char *reason, const char *why)
{
    struct kafka_counts *counts = &partition->input->counts;
    const int64_t offset = kafka_sequence_offset(sequence);
    struct kafka_record *record =
        partition->record_count > 0
            ? bsearch(&offset, partition->records, partition->record_count,
                      sizeof *record, record_compare)
            : NULL;
    if (record == NULL) {
        return;
    }
    if (record->optional) {
        counts->skipped++;
        return;
    }
    if (record->listed) {
        record_note_item(record, kafka_sequence_item(sequence));
    }
    if (record->reason == NULL) {
        record->reason = memory_string(reason);
        record->why = memory_string(why);
        utf8_repair(record->why);
        counts->rejected++;
    }
}

static uint64_t input_sequence(const struct kafka_input *input, unsigned item)
{
    return kafka_sequence_of_row(input->reading.partition->wide,
                                 input->reading.message->offset, item);
}

static struct kafka_record *input_record(const struct kafka_input *input)
{
    const struct kafka_partition *partition = input->reading.partition;
    return &partition->records[partition->record_count - 1];
}

/* Returns room for an update, which counts once update_count is raised. */
static void *input_next_update(struct kafka_input *input, unsigned item,
                               struct souk_update_id id)
{
    struct kafka_partition *partition = input->reading.partition;
    const size_t size = input->kind->update_size, count = partition->update_count;
    void *sequences = partition->sequences, *ids = partition->update_ids;
    memory_reserve(&partition->updates, &partition->update_capacity, count + 1, size);
    memory_reserve(&sequences, &partition->sequence_capacity, count + 1,
                   sizeof(uint64_t));
    memory_reserve(&ids, &partition->id_capacity, count + 1, sizeof id);
    partition->sequences = sequences;
    partition->update_ids = ids;
    partition->sequences[count] = input_sequence(input, item);
    /* Two topics may number their records alike. */
    const struct slice topic = slice_from_string(input->route->topic);
    id.id = id.id != 0 ? hash64(topic, id.id) | 1 : 0;
    id.group_id = id.group_id != 0 ? hash64(topic, id.group_id) | 1 : 0;
    partition->update_ids[count] = id;
    return (char *)partition->updates + count * size;
}

/* A row gives no update. `why` is NULL if that is no fault. */
static void input_pass_over(struct kafka_input *input, unsigned item, const char *why)
{
    pthread_mutex_lock(&input->mutex);
    if (why != NULL) {
        kafka_input_reject(input->reading.partition, input_sequence(input, item),
                           "INVALID", why);
    } else {
        input->counts.skipped++;
    }
    pthread_mutex_unlock(&input->mutex);
}

/* --- Times ----------------------------------------------------------------------------- */

int64_t kafka_wall_ms(void)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* A producer's clock may be ahead, but nothing has happened later than now. */
static int64_t input_past_time(struct kafka_input *input, int64_t time_ms)
{
    if (time_ms > input->now_ms) {
        input->now_ms = kafka_wall_ms();
    }
    return time_ms < input->now_ms ? time_ms : input->now_ms;
}

/* Returns 0 if the record has no timestamp. */
static int64_t input_record_time(struct kafka_input *input)
{
    const int64_t time_ms = rd_kafka_message_timestamp(input->reading.message, NULL);
    return time_ms > 0 ? input_past_time(input, time_ms) : 0;
}

static void input_date_stock(struct kafka_input *input, const struct row *row,
                             struct souk_stock_update *update)
{
    const int64_t time_ms = row->record.dated
                                ? input_past_time(input, row->record.time_ms)
                            : update->occurred_time_ms == 0 ? input_record_time(input)
                                                            : 0;
    input->reading.partition->additive = !update->absolute;
    if (time_ms > 0) {
        const struct level_tick tick = {
            .level = hash64(slice_from_string(update->sku_id),
                            hash64(slice_from_string(update->location_id),
                                   (uint64_t)input->reading.partition->id)),
            .time_ms = time_ms,
            .absolute = update->absolute,
            .ordered = row->record.change != ROW_NO_CHANGE_EVENT};
        update->occurred_time_ms = level_clock_date(&input->clock, tick);
    }
}

static void input_date_order(struct kafka_input *input, struct row *row)
{
    const int64_t time_ms = row->record.time_ms > 0
                                ? input_past_time(input, row->record.time_ms)
                                : input_record_time(input);
    char text[TEXT_TIME_BYTES];
    if (time_ms > 0 && row_value(row, "update_time") == NULL) {
        text_time_format(time_ms, text);
        row_set(row, "update_time", arena_string(row->scratch, text));
    }
}

/* --- A row as an update ---------------------------------------------------------------- */

/* Souk ends a bound warehouse's stream at a foreign location, so such a record is rejected here. */
static bool input_admits(const struct kafka_route *route, struct row *row,
                         const void *update)
{
    const struct souk_stock_lot_update *stock = update;
    for (size_t i = 0; i < route->location_count; i++) {
        if (strcmp(route->locations[i], stock->update.location_id) == 0) {
            return true;
        }
    }
    return route->location_count == 0 ||
           row_unwanted(row, "location_id", "one of the input's locations");
}

static bool input_complete_event(struct kafka_input *input, struct row *row,
                                 struct souk_import_full_event *full)
{
    struct souk_event *event = &full->event;
    if (input->route->shared_event_ids) {
        kafka_event_id_extend(event, &input->arena);
    } else if (kafka_event_ids_clash(&input->event_ids, event)) {
        return row_bad(row, "event_id",
                       "a different event has it; if the lines of an order share one, "
                       "give the input "
                       "sharedEventIds: true");
    }
    input->reading.partition->additive = true;
    if (event->occurred_time_ms == 0) {
        event->occurred_time_ms = input_record_time(input);
    }
    return true;
}

/* False: Souk did not say what the SKU's unit is. A SKU that is missing now may exist when the
 * update arrives, and would then take the number as steps. */
static bool input_convert_unit(struct kafka_input *input, struct row *row)
{
    static const struct souk_call_options options = {
        .deadline_ms = KAFKA_ATTEMPT_OUTAGE_MS, .attempts_max = UINT32_MAX};
    struct cli *cli = &input->task->cli;
    if ((input->route->kind != KAFKA_IN_STOCK && input->rules.kind != IMPORT_PRICES) ||
        row->bad || row->skip != NULL) {
        return true;
    }
    if (!import_movement_steps(&input->rules, cli->client, &options, row, &cli->error)) {
        return false;
    }
    if (input->rules.unit_unknown && input->route->on_missing == SOUK_ON_MISSING_SKIP) {
        row->skip = "unknown SKUs";
    } else if (input->rules.unit_unknown) {
        (void)row_bad(row, "unit",
                      "cannot be converted, because the SKU does not exist; create it "
                      "and produce the record again");
    }
    return true;
}

static bool input_convert(struct kafka_input *input, struct row *row, void *update)
{
    const enum kafka_kind kind = input->route->kind;
    if (kind == KAFKA_IN_ORDERS) {
        input_date_order(input, row);
    } else if (kind == KAFKA_IN_PRICES && input->reading.message->payload == NULL &&
               !row_has_column(row, "price_list")) {
        return row_bad(row, "price_list", "the key does not say which price was deleted");
    }
    if (!input->kind->convert(&input->rules, row, update) ||
        !input_admits(input->route, row, update)) {
        return false;
    }
    if (kind == KAFKA_IN_STOCK) {
        input_date_stock(input, row, update);
    }
    return kind != KAFKA_IN_EVENTS || input_complete_event(input, row, update);
}

static uint64_t input_key_hash(const struct kafka_input *input)
{
    const rd_kafka_message_t *message = input->reading.message;
    return hash64(slice_of(message->key, message->key_len), 0) | 1;
}

/* Sets the clock as if the row had just been applied. */
static void input_recall(struct kafka_input *input, struct row *row)
{
    if (input->route->kind != KAFKA_IN_STOCK || row->bad || row->skip != NULL) {
        return;
    }
    struct souk_stock_update update = {.sku_id = row_value(row, "sku_id"),
                                       .location_id = row_value(row, "location_id"),
                                       .absolute = row_value(row, "delta") == NULL};
    if (update.sku_id != NULL && update.location_id != NULL &&
        row_time(row, "time", &update.occurred_time_ms)) {
        input_date_stock(input, row, &update);
    }
}

static bool input_row(void *context, struct row *row)
{
    struct kafka_input *input = context;
    struct kafka_reading *reading = &input->reading;
    struct kafka_partition *partition = reading->partition;
    const struct row_record *record = &row->record;
    partition->deleted_key =
        record->change == ROW_DELETED && !row->bad ? input_key_hash(input) : 0;
    reading->needs_wide = record->several && !partition->wide && !reading->applied;
    if (reading->needs_wide && reading->message->offset < partition->narrow_until) {
        /* Numbering it widely would apply the records after it a second time. */
        reading->needs_wide = false;
        partition->deleted_key = 0;
        input_pass_over(
            input, 0,
            "the connector read this record as a single row before an unclean "
            "exit, and now finds several; produce it again if that row was rejected");
        return false;
    }
    if (reading->needs_wide) {
        return false;
    }
    /* After a recovery, the position may be in the middle of a record. */
    if (reading->applied || input_sequence(input, record->item) <= partition->stored) {
        input_recall(input, row);
        return true;
    }
    input_record(input)->listed = record->listed;
    if (input->route->kind == KAFKA_IN_STOCK && !row->bad && row->skip == NULL) {
        transform_clamp_level(input->reader->transform, row);
    }
    reading->unanswered = !input_convert_unit(input, row);
    if (reading->unanswered) {
        return false;
    }
    if (!row->bad && row->skip == NULL &&
        input_convert(input, row,
                      input_next_update(input, record->item, record->update_id))) {
        partition->update_count++;
    } else {
        partition->deleted_key = row->bad ? 0 : partition->deleted_key;
        input_pass_over(input, record->item,
                        row->skip == NULL || row->bad ? row->message : NULL);
    }
    return true;
}

/* --- Records --------------------------------------------------------------------------- */

/* Returns the attributes of a CloudEvent in binary mode, or NULL. */
static json_t *input_attributes(const rd_kafka_message_t *message)
{
    rd_kafka_headers_t *headers = NULL;
    json_t *attributes = NULL;
    const char *name;
    const void *value;
    size_t size;
    if (rd_kafka_message_headers(message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        return NULL;
    }
    for (size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) ==
                       RD_KAFKA_RESP_ERR_NO_ERROR;
         i++) {
        if (value != NULL && strncasecmp(name, "ce", 2) == 0 &&
            (name[2] == '_' || name[2] == '-')) {
            attributes = attributes != NULL ? attributes : json_object();
            json_object_set_new(attributes, name + strlen("ce_"),
                                json_stringn(value, size));
        }
    }
    return attributes;
}

static void input_feed(struct kafka_input *input, struct slice text)
{
    const rd_kafka_message_t *message = input->reading.message;
    json_t *attributes = input_attributes(message);
    buffer_clear(&input->text);
    buffer_append(&input->text, text.data, text.size);
    buffer_append(&input->text, "", 1);
    input->reader->row.warnings = input->reading.applied ? NULL : &input->warnings;
    transform_set_message(
        input->reader->transform,
        (struct transform_message){attributes, message->payload == NULL});
    table_feed_object(input->reader->table, (uint64_t)message->offset + 1,
                      slice_of(input->text.data, text.size));
    json_decref(attributes);
}

static void input_delete_sku(struct kafka_input *input, struct slice key)
{
    const char *sku_id = kafka_key_sku_id(input->route, key, &input->arena);
    if (sku_id == NULL) {
        input_pass_over(input, 0,
                        "a record without a value needs a SKU id as its key, or a JSON "
                        "key with the member that sku_id is read from");
    } else {
        *(struct souk_catalog_tracked_update *)input_next_update(
            input, 0, (struct souk_update_id){0}) =
            (struct souk_catalog_tracked_update){.update.delete_sku_id = sku_id};
        input->reading.partition->update_count++;
    }
}

/* A record without a value deletes what its key names. Debezium sends one after each deletion. */
static void input_tombstone(struct kafka_input *input)
{
    const struct kafka_partition *partition = input->reading.partition;
    const rd_kafka_message_t *message = input->reading.message;
    const struct slice key =
        registry_frame_strip(slice_of(message->key, message->key_len));
    const enum kafka_kind kind = input->route->kind;
    const bool follows = partition->deleted_key == input_key_hash(input);
    input_record(input)->optional = follows;
    if (kind == KAFKA_IN_CATALOG) {
        input_delete_sku(input, key);
    } else if (!follows && !partition->additive && key.size > 0 && key.data[0] == '{' &&
               (kind == KAFKA_IN_STOCK || kind == KAFKA_IN_PRICES)) {
        input_feed(input, key);
    } else {
        input_pass_over(input, 0, NULL);
    }
}

void kafka_input_read(struct kafka_partition *partition, rd_kafka_message_t *message,
                      bool applied)
{
    struct kafka_input *input = partition->input;
    const struct slice value =
        registry_frame_strip(slice_of(message->payload, message->len));
    input->reading = (struct kafka_reading){
        .partition = partition, .message = message, .applied = applied};
    if (message->payload != NULL && (value.size == 0 || value.data[0] != 0)) {
        input_feed(input, value);
    } else if (!applied && message->payload == NULL) {
        input_tombstone(input);
    } else if (!applied) {
        input_pass_over(input, 0,
                        "the value is binary, such as Avro or Protobuf; produce JSON");
    }
}

/* --- Opening --------------------------------------------------------------------------- */

bool kafka_input_open(struct kafka_input *input, struct kafka_task *task,
                      const struct kafka_route *route)
{
    static const struct stream_kind *const kinds[] = {[KAFKA_IN_CATALOG] = &stream_skus,
                                                      [KAFKA_IN_STOCK] = &stream_stock,
                                                      [KAFKA_IN_EVENTS] = &stream_events,
                                                      [KAFKA_IN_PRICES] = &stream_prices,
                                                      [KAFKA_IN_ORDERS] = &stream_orders};
    struct command_line *line = &task->cli.line;
    input->task = task;
    input->route = route;
    input->kind = kinds[route->kind];
    input->kind->describe(&input->schema, &input->rules);
    arena_init(&input->arena, NULL, 0, 0);
    pthread_mutex_init(&input->mutex, NULL);
    kafka_task_set_options(task, route);
    if (task->run->config.time_zone != NULL) {
        line->options[line->option_count].name = "time-zone";
        line->options[line->option_count++].value = task->run->config.time_zone;
    }
    input->reader = file_reader_open(&task->cli, &input->schema);
    if (input->reader != NULL) {
        file_reader_begin(input->reader,
                          &(struct reader_pass){.row = input_row,
                                                .repeats_pass = true,
                                                .context = input,
                                                .arena = &input->arena,
                                                .warnings = &input->warnings});
    }
    return input->reader != NULL;
}

void kafka_input_close(struct kafka_input *input)
{
    if (input->task != NULL) {
        file_reader_free(input->reader);
        arena_close(&input->arena);
        buffer_close(&input->text);
        json_decref(input->rules.units);
        level_clock_close(&input->clock);
        kafka_event_ids_close(&input->event_ids);
        pthread_mutex_destroy(&input->mutex);
    }
}

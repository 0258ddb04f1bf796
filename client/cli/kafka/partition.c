/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/partition.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/import/import_catalog.h"
#include "client/cli/import/stream_rows.h"
#include "client/cli/reader/reader_cli.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/base/utf8.h"

enum {
    BATCH_UPDATES = 500,
    DEAD_LETTER_BYTES_MAX = 900 * 1000, /* below Kafka's default limit */
};

/* --- Records --------------------------------------------------------------------------- */

/* Under the mutex. */
static void record_reject(struct kafka_input *input, struct kafka_record *record,
                          const char *reason, const char *why)
{
    if (record->reason == NULL) {
        record->reason = memory_string(reason);
        record->why = memory_string(why);
        input->counts.rejected++;
    }
}

static int record_compare(const void *sequence, const void *record)
{
    uint64_t wanted = *(const uint64_t *)sequence;
    uint64_t own = (uint64_t)((const struct kafka_record *)record)->message->offset + 1;
    return (wanted > own) - (wanted < own);
}

/* Souk stores it, so how it is made must never change. */
static uint64_t record_mark(const rd_kafka_message_t *message)
{
    return hash64(slice_of(message->payload, message->len),
                  (uint64_t)rd_kafka_message_timestamp(message, NULL)) |
           1;
}

static void partition_acked(void *context, const struct souk_stock_ack *ack)
{
    struct kafka_partition *partition = context;
    struct kafka_input *input = partition->input;
    pthread_mutex_lock(&input->mutex);
    input->counts.applied += ack->applied;
    input->counts.duplicates += ack->duplicates;
    input->counts.superseded += ack->superseded;
    input->counts.skipped += ack->skipped;
    for (size_t i = 0; i < ack->failure_count && partition->record_count > 0; i++) {
        const struct souk_stock_failure *failure = &ack->failures[i];
        struct kafka_record *record =
            bsearch(&failure->sequence, partition->records, partition->record_count,
                    sizeof *record, record_compare);
        char advice[TEXT_ADVICE_BYTES];
        text_advice(failure->status.message, advice);
        if (record != NULL) {
            record_reject(input, record, failure->status.reason, advice);
        }
    }
    pthread_mutex_unlock(&input->mutex);
}

/* --- A record as an update ------------------------------------------------------------- */

static struct kafka_record *partition_last(const struct kafka_partition *partition)
{
    return &partition->records[partition->record_count - 1];
}

static void *partition_next_update(struct kafka_partition *partition)
{
    size_t size = partition->input->kind->update_size, count = partition->update_count;
    void *sequences = partition->sequences;
    memory_reserve(&partition->updates, &partition->update_capacity, count + 1, size);
    memory_reserve(&sequences, &partition->sequence_capacity, count + 1,
                   sizeof *partition->sequences);
    partition->sequences = sequences;
    partition->sequences[count] =
        (uint64_t)partition_last(partition)->message->offset + 1;
    return (char *)partition->updates + count * size;
}

/* The last record gives no update. `why` is NULL if that is no fault. */
static void partition_pass_over(struct kafka_partition *partition, const char *why)
{
    struct kafka_input *input = partition->input;
    pthread_mutex_lock(&input->mutex);
    if (why != NULL) {
        record_reject(input, partition_last(partition), "INVALID", why);
    } else {
        input->counts.skipped++;
    }
    pthread_mutex_unlock(&input->mutex);
}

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
    if (event->occurred_time_ms == 0) {
        int64_t time_ms =
            rd_kafka_message_timestamp(partition_last(input->reading)->message, NULL);
        event->occurred_time_ms = time_ms > 0 ? time_ms : 0;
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
    if (input->route->kind != KAFKA_IN_STOCK || row->bad || row->skip != NULL) {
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

static bool input_row(void *context, struct row *row)
{
    struct kafka_input *input = context;
    struct kafka_partition *partition = input->reading;
    void *update = partition_next_update(partition);
    if (!input_convert_unit(input, row)) {
        input->unanswered = true;
        return false;
    }
    if (row->bad || row->skip != NULL ||
        !input->kind->convert(&input->rules, row, update) ||
        !input_admits(input->route, row, update) ||
        (input->route->kind == KAFKA_IN_EVENTS &&
         !input_complete_event(input, row, update))) {
        partition_pass_over(partition,
                            row->skip == NULL || row->bad ? row->message : NULL);
    } else {
        partition->update_count++;
    }
    return false; /* a record is one row */
}

/* A record without a value deletes the SKU that is its key, and otherwise means nothing. */
static void partition_take_tombstone(struct kafka_partition *partition,
                                     const rd_kafka_message_t *message)
{
    struct kafka_input *input = partition->input;
    if (input->route->kind != KAFKA_IN_CATALOG) {
        partition_pass_over(partition, NULL);
        return;
    }
    const char *sku_id = kafka_key_sku_id(
        input->route, slice_of(message->key, message->key_len), &input->arena);
    if (sku_id == NULL) {
        partition_pass_over(
            partition, "a record without a value needs a SKU id as its key, or a JSON "
                       "key with the member that sku_id is read from");
    } else {
        *(struct souk_catalog_tracked_update *)partition_next_update(partition) =
            (struct souk_catalog_tracked_update){.update.delete_sku_id = sku_id};
        partition->update_count++;
    }
}

/* A record that Souk has already. Only its mark tells a topic that was created again from the old one. */
static bool partition_compare(struct kafka_partition *partition,
                              rd_kafka_message_t *message)
{
    bool same = (uint64_t)message->offset + 1 != partition->marked ||
                record_mark(message) == partition->mark;
    rd_kafka_message_destroy(message);
    return same || kafka_fail(partition->input->task, true,
                              "%s: the record at offset %" PRIu64
                              " is not the one that was applied. If the topic "
                              "was created again, raise the input's epoch",
                              partition->source_id, partition->marked - 1);
}

bool kafka_partition_take(struct kafka_partition *partition, rd_kafka_message_t *message)
{
    struct kafka_input *input = partition->input;
    if (message->offset < partition->position ||
        (partition->record_count > 0 &&
         message->offset <= partition_last(partition)->message->offset)) {
        return partition_compare(partition, message);
    }
    pthread_mutex_lock(&input->mutex);
    void *records = partition->records;
    memory_reserve(&records, &partition->record_capacity, partition->record_count + 1,
                   sizeof *partition->records);
    partition->records = records;
    partition->records[partition->record_count++] =
        (struct kafka_record){.message = message};
    input->counts.read++;
    pthread_mutex_unlock(&input->mutex);
    if (message->payload == NULL) {
        partition_take_tombstone(partition, message);
    } else if (message->len > 0 && *(const char *)message->payload == '\0') {
        partition_pass_over(
            partition,
            "the value is binary, as from a schema registry; produce plain JSON");
    } else {
        buffer_clear(&input->text);
        buffer_append(&input->text, message->payload, message->len);
        buffer_append(&input->text, "", 1);
        input->reading = partition;
        input->unanswered = false;
        table_feed_object(input->reader->table, (uint64_t)message->offset + 1,
                          slice_of(input->text.data, message->len));
        if (input->unanswered) {
            return kafka_souk_failed(input->task, partition->source_id);
        }
    }
    partition->update_bytes += message->len;
    return (partition->update_count < BATCH_UPDATES &&
            partition->update_bytes < STREAM_MESSAGE_BYTES) ||
           kafka_partition_send(partition);
}

/* --- A round --------------------------------------------------------------------------- */

static bool partition_succeeded(const struct kafka_partition *partition,
                                enum souk_code code)
{
    return code == SOUK_OK ||
           kafka_souk_failed(partition->input->task, partition->source_id);
}

static struct souk_error *partition_error(const struct kafka_partition *partition)
{
    return &partition->input->task->cli.error;
}

bool kafka_partition_send(struct kafka_partition *partition)
{
    size_t count = partition->update_count;
    partition->update_count = partition->update_bytes = 0;
    return count == 0 ||
           partition_succeeded(partition, partition->input->kind->send(
                                              partition->stream, partition->updates,
                                              partition->sequences, count,
                                              partition_error(partition)));
}

bool kafka_partition_drain(struct kafka_partition *partition)
{
    return partition->record_count == 0 ||
           partition_succeeded(partition,
                               partition->input->kind->drain(partition->stream,
                                                             partition_error(partition)));
}

bool kafka_partition_check(struct kafka_partition *partition)
{
    return partition_succeeded(
        partition,
        partition->input->kind->status(partition->stream, partition_error(partition)));
}

static size_t headers_bytes(const rd_kafka_headers_t *headers)
{
    const char *name;
    const void *value;
    size_t size, sum = 0;
    for (size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) ==
                       RD_KAFKA_RESP_ERR_NO_ERROR;
         i++) {
        sum += strlen(name) + size + sizeof(uint64_t);
    }
    return sum;
}

static bool record_dead_letter(const struct kafka_record *record,
                               struct kafka_handle *producer)
{
    const rd_kafka_message_t *message = record->message;
    rd_kafka_headers_t *own = NULL;
    char partition[16], offset[24];
    bool has_headers =
        rd_kafka_message_headers(message, &own) == RD_KAFKA_RESP_ERR_NO_ERROR;
    bool fits =
        message->key_len + message->len + (has_headers ? headers_bytes(own) : 0) <=
        DEAD_LETTER_BYTES_MAX;
    rd_kafka_headers_t *headers =
        has_headers && fits ? rd_kafka_headers_copy(own) : rd_kafka_headers_new(6);
    (void)snprintf(partition, sizeof partition, "%" PRId32, message->partition);
    (void)snprintf(offset, sizeof offset, "%" PRId64, message->offset);
    utf8_repair(record->why);
    const char *const added[][2] = {{"souk-topic", rd_kafka_topic_name(message->rkt)},
                                    {"souk-partition", partition},
                                    {"souk-offset", offset},
                                    {"souk-reason", record->reason},
                                    {"souk-message", record->why},
                                    {"souk-too-large", fits ? NULL : "true"}};
    for (size_t i = 0; i < sizeof added / sizeof added[0]; i++) {
        (void)rd_kafka_header_remove(headers, added[i][0]);
        if (added[i][1] != NULL) {
            (void)rd_kafka_header_add(headers, added[i][0], -1, added[i][1], -1);
        }
    }
    const struct slice none = slice_of(NULL, 0);
    return kafka_produce(producer, producer->task->run->config.dead_letter_topic,
                         fits ? slice_of(message->key, message->key_len) : none,
                         fits ? slice_of(message->payload, message->len) : none, headers);
}

bool kafka_partition_dead_letters(struct kafka_partition *partition,
                                  struct kafka_handle *producer)
{
    for (size_t i = 0; i < partition->record_count; i++) {
        if (partition->records[i].reason != NULL &&
            !record_dead_letter(&partition->records[i], producer)) {
            return false;
        }
    }
    return true;
}

bool kafka_partition_checkpoint(struct kafka_partition *partition)
{
    const struct stream_kind *kind = partition->input->kind;
    const rd_kafka_message_t *last =
        partition->record_count > 0 ? partition_last(partition)->message : NULL;
    int64_t through = last != NULL ? last->offset + 1 : partition->end;
    if (through <= partition->position) {
        return true;
    }
    if (!partition_succeeded(partition, kind->skip(partition->stream, (uint64_t)through,
                                                   partition_error(partition))) ||
        !partition_succeeded(partition,
                             kind->barrier(partition->stream,
                                           last != NULL ? record_mark(last) : 0,
                                           partition_error(partition)))) {
        return false;
    }
    partition->position = through;
    return true;
}

void kafka_partition_release(struct kafka_partition *partition)
{
    pthread_mutex_lock(&partition->input->mutex);
    for (size_t i = 0; i < partition->record_count; i++) {
        rd_kafka_message_destroy(partition->records[i].message);
        free(partition->records[i].reason);
        free(partition->records[i].why);
    }
    json_object_clear(partition->input->rules.units); /* SKUs change between rounds */
    free(partition->records);
    free(partition->updates);
    free(partition->sequences);
    partition->updates = partition->records = NULL;
    partition->sequences = NULL;
    partition->record_count = partition->record_capacity = partition->update_capacity =
        partition->sequence_capacity = 0;
    pthread_mutex_unlock(&partition->input->mutex);
}

/* --- Opening --------------------------------------------------------------------------- */

bool kafka_partition_open(struct kafka_partition *partition, struct kafka_input *input,
                          int32_t id)
{
    struct kafka_task *task = input->task;
    const struct souk_stock_stream_options options = {
        .source_id = partition->source_id,
        .source_epoch = (uint64_t)input->route->epoch,
        .on_missing = input->route->on_missing,
        .on_ack = partition_acked,
        .context = partition,
        .outage_max_ms = KAFKA_ATTEMPT_OUTAGE_MS};
    const struct stream_start start = {
        task->cli.client, &options,
        SOUK_STREAM_ALLOW_GAPS | SOUK_STREAM_MANUAL_CHECKPOINTS, &input->rules};
    uint64_t position;
    *partition = (struct kafka_partition){.input = input, .id = id, .end = -1};
    (void)snprintf(partition->source_id, sizeof partition->source_id, "%s:%s:%" PRId32,
                   task->run->config.name, input->route->topic, id);
    if (!partition_succeeded(partition, input->kind->open(&start, &partition->stream,
                                                          &position, &task->cli.error))) {
        return false;
    }
    partition->position = (int64_t)position;
    partition->mark = input->kind->mark(partition->stream, &partition->marked);
    return true;
}

void kafka_partition_close(struct kafka_partition *partition)
{
    if (partition->input != NULL) {
        partition->input->kind->close(partition->stream);
        kafka_partition_release(partition);
    }
}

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
        kafka_event_ids_close(&input->event_ids);
        pthread_mutex_destroy(&input->mutex);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/partition.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/text.h"
#include "client/cli/import/stream_rows.h"
#include "client/cli/kafka/dead_letter.h"
#include "client/cli/kafka/start.h"
#include "client/cli/kafka/witness.h"
#include "shard/base/memory.h"

enum {
    BATCH_UPDATES = 500,
};

/* --- The stream ------------------------------------------------------------------------ */

static void partition_acked(void *context, const struct souk_stock_ack *ack)
{
    struct kafka_partition *partition = context;
    struct kafka_input *input = partition->input;
    pthread_mutex_lock(&input->mutex);
    input->counts.applied += ack->applied;
    input->counts.duplicates += ack->duplicates;
    input->counts.superseded += ack->superseded;
    input->counts.skipped += ack->skipped;
    partition->acked = ack->through_sequence;
    for (size_t i = 0; i < ack->failure_count; i++) {
        const struct souk_stock_failure *failure = &ack->failures[i];
        char advice[TEXT_ADVICE_BYTES];
        text_advice(failure->status.message, advice);
        kafka_input_reject(partition, failure->sequence, failure->status.reason, advice);
    }
    pthread_mutex_unlock(&input->mutex);
}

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

static bool partition_connect(struct kafka_partition *partition, uint64_t *out_stored)
{
    struct kafka_input *input = partition->input;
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
    return partition_succeeded(
        partition,
        input->kind->open(&start, &partition->stream, out_stored, &task->cli.error));
}

bool kafka_partition_open(struct kafka_partition *partition, struct kafka_input *input,
                          int32_t id)
{
    uint64_t marked;
    *partition = (struct kafka_partition){.input = input, .id = id, .end = -1};
    (void)snprintf(partition->source_id, sizeof partition->source_id, "%s:%s:%" PRId32,
                   input->task->run->config.name, input->route->topic, id);
    if (!partition_connect(partition, &partition->stored)) {
        return false;
    }
    partition->wide = kafka_sequence_is_wide(partition->stored);
    partition->next = partition->position = kafka_sequence_position(partition->stored);
    const uint64_t decided =
        input->kind->decided != NULL ? input->kind->decided(partition->stream) : 0;
    partition->narrow_until = kafka_sequence_is_wide(decided) ? 0 : (int64_t)decided;
    const uint64_t mark = input->kind->mark(partition->stream, &marked);
    partition->marked = kafka_sequence_position(marked);
    partition->mark = marked <= partition->stored ? mark : 0;
    return true;
}

void kafka_partition_close(struct kafka_partition *partition)
{
    if (partition->input != NULL) {
        partition->input->kind->close(partition->stream);
        kafka_partition_release(partition);
    }
    if (partition->held != NULL) {
        rd_kafka_message_destroy(partition->held);
    }
}

static enum souk_code partition_transmit(struct kafka_partition *partition, size_t first,
                                         size_t count)
{
    struct kafka_input *input = partition->input;
    stream_pass_ids(input->kind, partition->stream, partition->update_ids + first, count,
                    &input->warnings);
    return input->kind->send(
        partition->stream, (char *)partition->updates + first * input->kind->update_size,
        partition->sequences + first, count, partition_error(partition));
}

/* --- Updates that end a stream --------------------------------------------------------- */

static bool error_is_of_updates(const struct souk_error *error)
{
    return strcmp(error->reason, "TOO_LARGE") == 0 ||
           strcmp(error->reason, "INVALID") == 0 ||
           (error->code == SOUK_PERMISSION_DENIED &&
            strncmp(error->message, "location_id:", strlen("location_id:")) == 0);
}

/* Opens a new stream after an error that an update may have caused. Any other error ends the attempt. */
static bool partition_reconnect(struct kafka_partition *partition)
{
    struct kafka_task *task = partition->input->task;
    uint64_t stored;
    if (!error_is_of_updates(&task->cli.error)) {
        return kafka_souk_failed(task, partition->source_id);
    }
    partition->input->kind->close(partition->stream);
    partition->stream = NULL;
    souk_error_clear(&task->cli.error);
    return !kafka_stopping(task) && partition_connect(partition, &stored) &&
           (stored == partition->stored ||
            kafka_fail(task, false, "%s: its position has changed",
                       partition->source_id));
}

/* Sends the unacknowledged updates again in batches that grow from one, and rejects each update that fails by itself. */
static bool partition_isolate(struct kafka_partition *partition)
{
    struct kafka_input *input = partition->input;
    struct souk_error *error = partition_error(partition);
    size_t at = 0, size = 1;
    if (!partition_reconnect(partition)) {
        return false;
    }
    while (at < partition->update_count && partition->sequences[at] <= partition->acked) {
        at++;
    }
    while (at < partition->update_count) {
        size = size < partition->update_count - at ? size : partition->update_count - at;
        if (partition_transmit(partition, at, size) == SOUK_OK &&
            input->kind->drain(partition->stream, error) == SOUK_OK) {
            at += size;
            size = 2 * size < BATCH_UPDATES ? 2 * size : BATCH_UPDATES;
            continue;
        }
        if (size == 1 && error_is_of_updates(error)) {
            pthread_mutex_lock(&input->mutex);
            kafka_input_reject(partition, partition->sequences[at++], error->reason,
                               error->message);
            pthread_mutex_unlock(&input->mutex);
        }
        size = 1;
        if (!partition_reconnect(partition)) {
            return false;
        }
    }
    partition->sent_count = partition->update_count;
    return true;
}

/* --- A round --------------------------------------------------------------------------- */

bool kafka_partition_take(struct kafka_partition *partition, rd_kafka_message_t *message)
{
    struct kafka_input *input = partition->input;
    if (message->offset < partition->next) {
        kafka_input_read(partition, message, true);
        rd_kafka_message_destroy(message);
        return true;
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
    kafka_input_read(partition, message, false);
    if (input->reading.unanswered) {
        return kafka_souk_failed(input->task, partition->source_id);
    }
    if (input->reading.needs_wide) {
        pthread_mutex_lock(&input->mutex);
        partition->record_count--;
        input->counts.read--;
        pthread_mutex_unlock(&input->mutex);
        partition->held = message;
        return true;
    }
    partition->next = message->offset + 1;
    partition->unsent_bytes += message->len;
    return (partition->update_count - partition->sent_count < BATCH_UPDATES &&
            partition->unsent_bytes < STREAM_MESSAGE_BYTES) ||
           kafka_partition_send(partition);
}

bool kafka_partition_resume(struct kafka_partition *partition)
{
    rd_kafka_message_t *held = partition->held;
    partition->held = NULL;
    return held == NULL || kafka_partition_take(partition, held);
}

bool kafka_partition_send(struct kafka_partition *partition)
{
    partition->unsent_bytes = 0;
    while (partition->sent_count < partition->update_count) {
        const size_t left = partition->update_count - partition->sent_count,
                     count = left < SOUK_BATCH_MAX ? left : SOUK_BATCH_MAX;
        if (partition_transmit(partition, partition->sent_count, count) != SOUK_OK) {
            return partition_isolate(partition);
        }
        partition->sent_count += count;
    }
    return true;
}

bool kafka_partition_drain(struct kafka_partition *partition)
{
    return partition->record_count == 0 ||
           partition->input->kind->drain(partition->stream, partition_error(partition)) ==
               SOUK_OK ||
           partition_isolate(partition);
}

bool kafka_partition_check(struct kafka_partition *partition)
{
    return partition_succeeded(
        partition,
        partition->input->kind->status(partition->stream, partition_error(partition)));
}

static struct dead_letter record_letter(const struct kafka_record *record)
{
    const rd_kafka_message_t *message = record->message;
    rd_kafka_headers_t *headers = NULL;
    (void)rd_kafka_message_headers(message, &headers);
    return (struct dead_letter){.topic = rd_kafka_topic_name(message->rkt),
                                .partition = message->partition,
                                .offset = message->offset,
                                .key = slice_of(message->key, message->key_len),
                                .value = slice_of(message->payload, message->len),
                                .headers = headers,
                                .reason = record->reason,
                                .why = record->why,
                                .items = record->items};
}

bool kafka_partition_dead_letters(struct kafka_partition *partition,
                                  struct kafka_handle *producer)
{
    bool fine = true, queued = false;
    for (size_t i = 0; fine && i < partition->record_count; i++) {
        struct kafka_record *record = &partition->records[i];
        if (record->reason != NULL) {
            const struct dead_letter letter = record_letter(record);
            fine = queued = dead_letter_queue(producer, &letter, &record->refusal);
        }
    }
    fine = fine && (!queued ||
                    kafka_flush(producer, producer->task->run->config.dead_letter_topic));
    for (size_t i = 0; fine && queued && i < partition->record_count; i++) {
        if (partition->records[i].refusal != RD_KAFKA_RESP_ERR_NO_ERROR) {
            const struct dead_letter letter = record_letter(&partition->records[i]);
            fine = dead_letter_deliver(producer, &letter);
        }
    }
    return fine;
}

bool kafka_partition_checkpoint(struct kafka_partition *partition)
{
    const struct stream_kind *kind = partition->input->kind;
    const bool wide = partition->wide || partition->held != NULL;
    const int64_t position =
        partition->record_count > 0 || partition->end < partition->next ? partition->next
                                                                        : partition->end;
    const uint64_t through = kafka_sequence_of_position(wide, position);
    if (through <= partition->stored) {
        return true;
    }
    const uint64_t mark =
        partition->record_count > 0
            ? witness_mark(partition->records[partition->record_count - 1].message)
        : partition->position == 0 && position > 0
            ? witness_mark_unread(partition->input->route->since_ms)
            : 0;
    if (!partition_succeeded(partition, kind->skip(partition->stream, through,
                                                   partition_error(partition))) ||
        !partition_succeeded(partition, kind->barrier(partition->stream, mark,
                                                      partition_error(partition)))) {
        return false;
    }
    partition->wide = wide;
    partition->stored = through;
    partition->next = partition->position = position;
    if (mark != 0) {
        partition->mark = mark;
        partition->marked = position;
    }
    return true;
}

void kafka_partition_release(struct kafka_partition *partition)
{
    pthread_mutex_lock(&partition->input->mutex);
    for (size_t i = 0; i < partition->record_count; i++) {
        rd_kafka_message_destroy(partition->records[i].message);
        free(partition->records[i].reason);
        free(partition->records[i].why);
        free(partition->records[i].items);
    }
    json_object_clear(partition->input->rules.units); /* SKUs change between rounds */
    free(partition->records);
    free(partition->updates);
    free(partition->sequences);
    free(partition->update_ids);
    partition->updates = partition->records = NULL;
    partition->sequences = NULL;
    partition->update_ids = NULL;
    partition->update_count = partition->sent_count = partition->id_capacity = 0;
    partition->record_count = partition->record_capacity = partition->update_capacity =
        partition->sequence_capacity = 0;
    pthread_mutex_unlock(&partition->input->mutex);
}

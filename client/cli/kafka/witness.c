/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/witness.h"

#include <inttypes.h>

#include "client/cli/core/progress.h"
#include "shard/base/hash.h"

enum {
    WITNESS_FETCHES_MAX = 8, /* at a time; each brings a whole batch of records */
};

struct witness_fetch {
    struct kafka_partition *partition;
    rd_kafka_topic_t *topic;
    int64_t offset;
    uint64_t mark;
};

uint64_t witness_mark(const rd_kafka_message_t *message)
{
    return hash64(slice_of(message->payload, message->len),
                  (uint64_t)rd_kafka_message_timestamp(message, NULL)) |
           1;
}

uint64_t witness_mark_unread(int64_t since_ms)
{
    return (uint64_t)(since_ms > 0 ? since_ms : 1) << 1;
}

static bool mark_is_of_record(uint64_t mark)
{
    return (mark & 1) != 0;
}

bool witness_open(struct kafka_witness *witness, struct kafka_task *task)
{
    const struct kafka_config *config = &task->run->config;
    bool fine = kafka_open(&witness->handle, task, KAFKA_ROLE_WITNESS);
    for (size_t i = 0; fine && i < config->input_count; i++) {
        witness->topics[i] =
            rd_kafka_topic_new(witness->handle.kafka, config->inputs[i].topic, NULL);
        fine =
            witness->topics[i] != NULL ||
            kafka_check(&witness->handle, rd_kafka_last_error(), config->inputs[i].topic);
    }
    return fine;
}

void witness_close(struct kafka_witness *witness)
{
    for (size_t i = 0; i < KAFKA_ROUTES_MAX && witness->topics[i] != NULL; i++) {
        rd_kafka_topic_destroy(witness->topics[i]);
        witness->topics[i] = NULL;
    }
    kafka_close(&witness->handle);
}

bool witness_fail_shorter(const struct kafka_partition *partition, int64_t high)
{
    return kafka_fail(
        partition->input->task, true,
        "%s: the store has applied it up to offset %" PRId64 ", but it ends at %" PRId64
        ". If the topic was created again or truncated, raise the input's epoch",
        partition->source_id, partition->next, high);
}

static bool witness_fail_other(const struct witness_fetch *fetch)
{
    return kafka_fail(fetch->partition->input->task, true,
                      "%s: the record at offset %" PRId64
                      " is not the one that was applied. If the topic was created again "
                      "or truncated, raise the input's epoch",
                      fetch->partition->source_id, fetch->offset);
}

/* Only retention and compaction explain that the record is gone. */
static bool witness_judge_absence(struct kafka_witness *witness,
                                  const struct witness_fetch *fetch, bool passed)
{
    struct kafka_partition *partition = fetch->partition;
    struct kafka_input *input = partition->input;
    const char *topic = input->route->topic;
    int64_t low, high;
    if (!kafka_check(&witness->handle,
                     rd_kafka_query_watermark_offsets(witness->handle.kafka, topic,
                                                      partition->id, &low, &high,
                                                      KAFKA_REQUEST_MS),
                     topic)) {
        return false;
    }
    if (high <= fetch->offset) {
        return witness_fail_shorter(partition, high);
    }
    if (fetch->offset < low || !mark_is_of_record(fetch->mark)) {
        return true;
    }
    if (!passed) {
        return kafka_fail(input->task, false, "%s: cannot read offset %" PRId64 " again",
                          partition->source_id, fetch->offset);
    }
    return input->task->run->skip_deleted ||
           kafka_topic_cleanup(&witness->handle, topic, &input->cleanup) !=
               KAFKA_CLEANUP_DELETE ||
           kafka_fail(
               input->task, true,
               "%s: the record that was applied at offset %" PRId64
               " is gone. If the topic was created again or truncated, raise the input's "
               "epoch. If it used to be compacted, run with --skip-deleted",
               partition->source_id, fetch->offset);
}

static bool witness_judge(struct kafka_witness *witness,
                          const struct witness_fetch *fetch)
{
    rd_kafka_message_t *message =
        rd_kafka_consume(fetch->topic, fetch->partition->id, KAFKA_REQUEST_MS);
    if (message == NULL) {
        return kafka_check(&witness->handle, RD_KAFKA_RESP_ERR__TIMED_OUT,
                           fetch->partition->input->route->topic);
    }
    const bool record = message->err == RD_KAFKA_RESP_ERR_NO_ERROR;
    bool fine;
    if (!record || message->offset != fetch->offset) {
        fine = witness_judge_absence(
            witness, fetch,
            message->offset > fetch->offset &&
                (record || message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF));
    } else if (mark_is_of_record(fetch->mark)) {
        fine = witness_mark(message) == fetch->mark || witness_fail_other(fetch);
    } else {
        fine = rd_kafka_message_timestamp(message, NULL) < (int64_t)(fetch->mark >> 1) ||
               witness_fail_other(fetch);
    }
    rd_kafka_message_destroy(message);
    return fine;
}

static bool witness_fetch_all(struct kafka_witness *witness,
                              const struct witness_fetch *fetches, size_t count)
{
    size_t started = 0;
    while (started < count &&
           rd_kafka_consume_start(fetches[started].topic, fetches[started].partition->id,
                                  fetches[started].offset) == 0) {
        started++;
    }
    bool fine =
        started == count || kafka_check(&witness->handle, rd_kafka_last_error(),
                                        fetches[started].partition->input->route->topic);
    for (size_t i = 0; i < started; i++) {
        fine = fine && witness_judge(witness, &fetches[i]);
        (void)rd_kafka_consume_stop(fetches[i].topic, fetches[i].partition->id);
    }
    return fine;
}

static rd_kafka_topic_t *witness_topic(const struct kafka_witness *witness,
                                       const struct kafka_input *input)
{
    return witness->topics[input->route - input->task->run->config.inputs];
}

/* A response that arrives after a stop stays queued, and would delay the next fetch by a second. Polling drops it. */
static void witness_drop_late(const struct kafka_witness *witness,
                              const struct kafka_partition *partitions, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        rd_kafka_message_t *late = rd_kafka_consume(
            witness_topic(witness, partitions[i].input), partitions[i].id, 0);
        if (late != NULL) {
            rd_kafka_message_destroy(late);
        }
    }
}

static void witness_note_delivery(rd_kafka_message_t *message, void *delivered)
{
    (void)message;
    *(bool *)delivered = true;
}

static int64_t witness_position(const struct kafka_witness *witness,
                                const struct kafka_partition *partition)
{
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, partition->input->route->topic,
                                      partition->id);
    (void)rd_kafka_position(witness->handle.kafka, list);
    const int64_t position = list->elems[0].offset;
    rd_kafka_topic_partition_list_destroy(list);
    return position;
}

/* librdkafka delivers no marker, but moves the position past it. So the fetched entries are
 * served one at a time (consume.callback.max.messages), until one is delivered or has that effect. */
bool witness_find_marker(struct kafka_witness *witness, struct kafka_partition *partition,
                         int64_t offset)
{
    const char *name = partition->input->route->topic;
    rd_kafka_topic_t *topic = witness_topic(witness, partition->input);
    bool delivered = false;
    int served = 1;
    if (rd_kafka_consume_start(topic, partition->id, offset) != 0) {
        return kafka_check(&witness->handle, rd_kafka_last_error(), name);
    }
    while (served > 0 && !delivered && !partition->transactional) {
        served = rd_kafka_consume_callback(topic, partition->id, KAFKA_REQUEST_MS,
                                           witness_note_delivery, &delivered);
        partition->transactional =
            !delivered && witness_position(witness, partition) == offset + 1;
    }
    (void)rd_kafka_consume_stop(topic, partition->id);
    return served > 0 ||
           kafka_check(&witness->handle, RD_KAFKA_RESP_ERR__TIMED_OUT, name);
}

static struct witness_fetch witness_plan(const struct kafka_witness *witness,
                                         struct kafka_partition *partition)
{
    const struct kafka_input *input = partition->input;
    const rd_kafka_message_t *last =
        partition->record_count > 0
            ? partition->records[partition->record_count - 1].message
            : NULL;
    return (struct witness_fetch){
        .partition = partition,
        .topic = witness_topic(witness, input),
        .offset = last != NULL ? last->offset : partition->marked - 1,
        .mark = last != NULL ? witness_mark(last) : partition->mark};
}

static bool witness_wanted(const struct kafka_partition *partition, uint64_t now_us)
{
    return partition->active && now_us - partition->witnessed_us >= WITNESS_VALID_US;
}

bool witness_check(struct kafka_witness *witness, struct kafka_partition *partitions,
                   size_t count, bool all)
{
    struct witness_fetch fetches[WITNESS_FETCHES_MAX];
    size_t planned = 0;
    const uint64_t start_us = progress_now_us();
    (void)rd_kafka_poll(witness->handle.kafka, 0);
    for (size_t i = 0; i < count; i++) {
        if (all || witness_wanted(&partitions[i], start_us)) {
            fetches[planned] = witness_plan(witness, &partitions[i]);
            planned += fetches[planned].mark != 0;
        }
        if (planned == WITNESS_FETCHES_MAX || i + 1 == count) {
            witness_drop_late(witness, partitions, count);
            if (!witness_fetch_all(witness, fetches, planned)) {
                return false;
            }
            planned = 0;
        }
    }
    const uint64_t now_us = progress_now_us();
    for (size_t i = 0; i < count; i++) {
        if (all || witness_wanted(&partitions[i], start_us)) {
            partitions[i].witnessed_us = now_us;
            partitions[i].active = false;
        }
    }
    return true;
}

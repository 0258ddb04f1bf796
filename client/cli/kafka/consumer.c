/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/consumer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/progress.h"
#include "client/cli/kafka/start.h"
#include "shard/base/memory.h"

enum {
    ROUND_RECORDS = 40000, /* below the failures that a shard remembers of a source */
    ROUND_BYTES = 8 << 20,
    ROUND_US = 500 * 1000,
    ROUND_LINGER_MS = 5,
    RECALL_RECORDS =
        2000, /* of stock that are read again at a start, to set the level clock */
    TOPICS_CHECK_US = 10 * 1000 * 1000,
};

static bool every_partition(struct kafka_consumer *consumer,
                            bool (*step)(struct kafka_partition *partition))
{
    for (size_t i = 0; i < consumer->partition_count; i++) {
        if (!step(&consumer->partitions[i])) {
            return false;
        }
    }
    return true;
}

static bool consumer_witness(struct kafka_consumer *consumer, bool all)
{
    return witness_check(&consumer->witness, consumer->partitions,
                         consumer->partition_count, all);
}

/* --- Starting -------------------------------------------------------------------------- */

/* The offsets that only matter without a position. */
static bool start_find_first(struct kafka_handle *source,
                             const struct kafka_partition *partition,
                             struct kafka_start_facts *facts)
{
    const struct kafka_route *route = partition->input->route;
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_t *one =
        rd_kafka_topic_partition_list_add(list, route->topic, partition->id);
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
    if (route->since_ms == 0) {
        facts->since = facts->low;
    } else if (route->since_ms > 0) {
        one->offset = route->since_ms;
        error = rd_kafka_offsets_for_times(source->kafka, list, KAFKA_REQUEST_MS);
        facts->since = one->offset >= 0 ? one->offset : facts->high;
    } else {
        error = rd_kafka_committed(source->kafka, list, 2 * KAFKA_REQUEST_MS);
        facts->committed = one->offset;
    }
    error = error != RD_KAFKA_RESP_ERR_NO_ERROR ? error : one->err;
    /* With `since`, the connector also works without access to its group. */
    if (route->since_ms >= 0 && facts->low > 0 &&
        rd_kafka_committed(source->kafka, list, 2 * KAFKA_REQUEST_MS) ==
            RD_KAFKA_RESP_ERR_NO_ERROR) {
        facts->committed = one->offset;
    }
    rd_kafka_topic_partition_list_destroy(list);
    return kafka_check(source, error, route->topic);
}

static bool start_find(struct kafka_consumer *consumer, struct kafka_partition *partition,
                       int64_t *out_offset)
{
    struct kafka_task *task = &consumer->task;
    const char *topic = partition->input->route->topic, *name = partition->source_id;
    struct kafka_start_facts facts = {.position = partition->position,
                                      .marked = partition->marked,
                                      .committed = -1,
                                      .since = -1,
                                      .skip_deleted =
                                          task->run->skip_deleted && !task->started};
    if (!kafka_check(&consumer->source,
                     rd_kafka_query_watermark_offsets(consumer->source.kafka, topic,
                                                      partition->id, &facts.low,
                                                      &facts.high, KAFKA_REQUEST_MS),
                     topic) ||
        (facts.position == 0 &&
         !start_find_first(&consumer->source, partition, &facts))) {
        return false;
    }
    switch (kafka_start_decide(&facts, out_offset)) {
    case KAFKA_START_OTHER_STORE:
        return kafka_fail(task, true,
                          "%s: the partition was read up to offset %" PRId64
                          ", but this store has no position for "
                          "it. Give the input 'since: earliest' to apply all records, or "
                          "the time from which the "
                          "store lacks them",
                          name, facts.committed);
    case KAFKA_START_SHORTER:
        return witness_fail_shorter(partition, facts.high);
    case KAFKA_START_DELETED:
        return kafka_fail(task, true,
                          "%s: Kafka deleted offsets %" PRId64 " to %" PRId64
                          " before they were applied. Run once "
                          "with --skip-deleted, and send their changes again",
                          name, facts.position, facts.low - 1);
    case KAFKA_START_READ:
        break;
    }
    partition->announces = facts.position == 0 && *out_offset == 0;
    if (facts.position > 0 && partition->input->route->kind == KAFKA_IN_STOCK) {
        *out_offset = *out_offset - RECALL_RECORDS > facts.low
                          ? *out_offset - RECALL_RECORDS
                          : facts.low;
    }
    if (facts.position < facts.low && facts.since <= facts.low) {
        kafka_say(task, "%s: skipping the deleted offsets %" PRId64 " to %" PRId64, name,
                  facts.position, facts.low - 1);
    }
    return true;
}

static bool consumer_assign(struct kafka_consumer *consumer,
                            const rd_kafka_topic_partition_list_t *list)
{
    rd_kafka_error_t *error =
        list->cnt > 0 ? rd_kafka_incremental_assign(consumer->source.kafka, list) : NULL;
    rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    rd_kafka_error_destroy(error);
    return code == RD_KAFKA_RESP_ERR_NO_ERROR ||
           kafka_check(&consumer->source, code, list->elems[0].topic);
}

static bool consumer_count_partitions(struct kafka_consumer *consumer)
{
    int count;
    size_t total = 0;
    for (size_t i = 0; i < consumer->input_count; i++) {
        struct kafka_input *input = &consumer->inputs[i];
        if (!kafka_require_topic(&consumer->source, input->route->topic,
                                 &input->partition_count)) {
            return false;
        }
        if (input->partition_count > KAFKA_PARTITIONS_MAX) {
            return kafka_fail(&consumer->task, true,
                              "topic %s has more than %d partitions", input->route->topic,
                              KAFKA_PARTITIONS_MAX);
        }
        total += (size_t)input->partition_count;
    }
    consumer->partitions = memory_zalloc((total + 1) * sizeof *consumer->partitions);
    return kafka_require_topic(&consumer->source,
                               consumer->task.run->config.dead_letter_topic, &count);
}

static bool consumer_start(struct kafka_consumer *consumer)
{
    struct kafka_task *task = &consumer->task;
    rd_kafka_topic_partition_list_t *catalog = rd_kafka_topic_partition_list_new(0);
    consumer->waiting = rd_kafka_topic_partition_list_new(0);
    bool fine = kafka_open(&consumer->source, task, KAFKA_ROLE_CONSUMER) &&
                witness_open(&consumer->witness, task) &&
                kafka_open(&consumer->dead_letters, task, KAFKA_ROLE_DEAD_LETTERS) &&
                consumer_count_partitions(consumer);
    for (size_t i = 0; fine && i < consumer->input_count; i++) {
        struct kafka_input *input = &consumer->inputs[i];
        input->cleanup = KAFKA_CLEANUP_NOT_ASKED;
        level_clock_close(&input->clock);
        input->partitions = &consumer->partitions[consumer->partition_count];
        for (int32_t id = 0; fine && id < input->partition_count; id++) {
            struct kafka_partition *partition =
                &consumer->partitions[consumer->partition_count++];
            rd_kafka_topic_partition_t *start = rd_kafka_topic_partition_list_add(
                input->route->kind == KAFKA_IN_CATALOG ? catalog : consumer->waiting,
                input->route->topic, id);
            fine = !kafka_stopping(task) && kafka_partition_open(partition, input, id) &&
                   start_find(consumer, partition, &start->offset);
        }
    }
    fine = fine && consumer_witness(consumer, true) && consumer_assign(consumer, catalog);
    rd_kafka_topic_partition_list_destroy(catalog);
    return fine;
}

/* --- A round --------------------------------------------------------------------------- */

static struct kafka_partition *consumer_find(struct kafka_consumer *consumer,
                                             const rd_kafka_message_t *message)
{
    for (size_t i = 0; message->rkt != NULL && i < consumer->input_count; i++) {
        const struct kafka_input *input = &consumer->inputs[i];
        if (message->partition >= 0 && message->partition < input->partition_count &&
            strcmp(input->route->topic, rd_kafka_topic_name(message->rkt)) == 0) {
            return &input->partitions[message->partition];
        }
    }
    return NULL;
}

/* Whether a record may follow those that were taken from its partition. */
static bool consumer_follows(struct kafka_consumer *consumer,
                             struct kafka_partition *partition)
{
    partition->active = true;
    return progress_now_us() - partition->witnessed_us < WITNESS_VALID_US ||
           consumer_witness(consumer, false);
}

/* Compaction loses deltas and events, because the record that it keeps does not include them. The end of a
 * transaction takes one offset too, so in a partition with transactions a gap of one proves nothing. */
static bool consumer_accepts_gap(struct kafka_consumer *consumer,
                                 struct kafka_partition *partition, int64_t first,
                                 int64_t offset)
{
    struct kafka_input *input = partition->input;
    if (!partition->additive ||
        kafka_topic_cleanup(&consumer->source, input->route->topic, &input->cleanup) !=
            KAFKA_CLEANUP_COMPACT) {
        return true;
    }
    const bool single = offset - first == 1;
    if (single && !partition->transactional &&
        !witness_find_marker(&consumer->witness, partition, first)) {
        return false;
    }
    if (first == 0 || (single && partition->transactional) ||
        consumer->task.run->skip_deleted) {
        char text[WARNING_BYTES];
        (void)snprintf(text, sizeof text,
                       "%.128s is compacted and lacks offsets, so deltas or events may "
                       "be lost; set its cleanup.policy to delete",
                       input->route->topic);
        warnings_add(&input->warnings, 0, text);
        return true;
    }
    return kafka_fail(&consumer->task, true,
                      "%s: compaction may have removed offsets %" PRId64 " to %" PRId64
                      " before they were applied. Set the topic's cleanup.policy to "
                      "delete, and send their changes again",
                      partition->source_id, first, offset - 1);
}

/* Takes the message, and adds its rows to those of the round. */
static bool consumer_take(struct kafka_consumer *consumer, rd_kafka_message_t *message,
                          size_t *rows)
{
    struct kafka_partition *partition = consumer_find(consumer, message);
    bool fine = true;
    ++*rows;
    if (partition != NULL && message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        const size_t before = partition->update_count;
        const int64_t expected = partition->next, offset = message->offset;
        if (!consumer_follows(consumer, partition)) {
            rd_kafka_message_destroy(message);
            return false;
        }
        fine = kafka_partition_take(partition, message) &&
               (offset <= expected ||
                consumer_accepts_gap(consumer, partition, expected, offset));
        *rows += partition->held != NULL            ? ROUND_RECORDS
                 : partition->update_count > before ? partition->update_count - before - 1
                                                    : 0;
        return fine;
    }
    if (partition != NULL && message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        partition->end = message->offset;
    } else {
        fine = kafka_check(&consumer->source, message->err,
                           message->rkt != NULL ? rd_kafka_topic_name(message->rkt)
                                                : "of an input");
    }
    rd_kafka_message_destroy(message);
    return fine;
}

static bool consumer_read(struct kafka_consumer *consumer)
{
    uint64_t end_us = progress_now_us() + ROUND_US;
    size_t bytes = 0;
    for (size_t count = 0; count < ROUND_RECORDS && bytes < ROUND_BYTES;) {
        rd_kafka_message_t *message = rd_kafka_consumer_poll(consumer->source.kafka, 0);
        if (message == NULL && progress_now_us() < end_us) {
            /* What is at hand need not wait for the end of the round. */
            if (!every_partition(consumer, kafka_partition_send)) {
                return false;
            }
            message = rd_kafka_consumer_poll(consumer->source.kafka,
                                             count > 0 ? ROUND_LINGER_MS : KAFKA_POLL_MS);
        }
        if (message == NULL) {
            break;
        }
        bytes += message->len + message->key_len;
        if (!consumer_take(consumer, message, &count)) {
            return false;
        }
    }
    return true;
}

/* The group's offsets are for monitoring lag; positions are read from Souk. */
static bool consumer_checkpoint(struct kafka_consumer *consumer)
{
    rd_kafka_topic_partition_list_t *moved = rd_kafka_topic_partition_list_new(0);
    bool fine = true;
    for (size_t i = 0; fine && i < consumer->partition_count; i++) {
        struct kafka_partition *partition = &consumer->partitions[i];
        int64_t before = partition->position;
        fine = kafka_partition_checkpoint(partition);
        kafka_partition_release(partition);
        if (partition->position != before || partition->announces) {
            partition->announces = false;
            rd_kafka_topic_partition_list_add(moved, partition->input->route->topic,
                                              partition->id)
                ->offset = partition->position;
        }
    }
    if (moved->cnt > 0) {
        (void)rd_kafka_commit(consumer->source.kafka, moved, !consumer->task.run->once);
    }
    rd_kafka_topic_partition_list_destroy(moved);
    return fine;
}

static bool consumer_round(struct kafka_consumer *consumer)
{
    bool fine = every_partition(consumer, kafka_partition_resume) &&
                consumer_read(consumer) &&
                every_partition(consumer, kafka_partition_send) &&
                every_partition(consumer, kafka_partition_drain);
    for (size_t i = 0; fine && i < consumer->partition_count; i++) {
        fine = kafka_partition_dead_letters(&consumer->partitions[i],
                                            &consumer->dead_letters);
    }
    fine = fine &&

           consumer_checkpoint(consumer) &&
           every_partition(consumer, kafka_partition_check);
    for (size_t i = 0; i < consumer->input_count; i++) {
        arena_reset(&consumer->inputs[i].arena);
        warnings_print(&consumer->inputs[i].warnings, true);
    }
    return fine;
}

/* --- An attempt ------------------------------------------------------------------------ */

static bool partition_ended(struct kafka_partition *partition)
{
    return partition->end >= 0 && partition->position >= partition->end &&
           partition->held == NULL;
}

static bool catalog_ended(struct kafka_partition *partition)
{
    return partition->input->route->kind != KAFKA_IN_CATALOG || partition->end >= 0;
}

/* Also shows that the brokers respond, which an idle consumer would not notice. */
static bool consumer_check_topics(struct kafka_consumer *consumer)
{
    for (size_t i = 0; i < consumer->input_count; i++) {
        const struct kafka_input *input = &consumer->inputs[i];
        int count;
        if (!kafka_require_topic(&consumer->source, input->route->topic, &count)) {
            return false;
        }
        if (count != input->partition_count) {
            return kafka_fail(&consumer->task, false, "topic %s now has %d partitions",
                              input->route->topic, count);
        }
    }
    kafka_task_works(&consumer->task);
    return true;
}

static void consumer_report(struct kafka_consumer *consumer)
{
    uint64_t read = 0, rejected = 0;
    for (size_t i = 0; i < consumer->input_count; i++) {
        read += consumer->inputs[i].counts.read;
        rejected += consumer->inputs[i].counts.rejected;
    }
    if (read != consumer->reported_read) {
        kafka_say(&consumer->task, "%" PRIu64 " records read, %" PRIu64 " rejected", read,
                  rejected);
        consumer->reported_read = read;
    }
}

static bool consumer_follow(struct kafka_consumer *consumer)
{
    struct kafka_task *task = &consumer->task;
    uint64_t checked_us = progress_now_us();
    task->started = true;
    kafka_say(task, "reading %zu partitions", consumer->partition_count);
    while (!kafka_stopping(task) &&
           !(task->run->once && every_partition(consumer, partition_ended))) {
        if (consumer->waiting->cnt > 0 && every_partition(consumer, catalog_ended)) {
            bool assigned = consumer_assign(consumer, consumer->waiting);
            rd_kafka_topic_partition_list_destroy(consumer->waiting);
            consumer->waiting = rd_kafka_topic_partition_list_new(0);
            if (!assigned) {
                return false;
            }
        }
        if (!consumer_round(consumer)) {
            return false;
        }
        if (progress_now_us() - checked_us >= TOPICS_CHECK_US) {
            consumer_report(consumer);
            if (!consumer_check_topics(consumer) || !consumer_witness(consumer, true)) {
                return false;
            }
            checked_us = progress_now_us();
        }
    }
    return true;
}

static bool consumer_attempt(struct kafka_task *task)
{
    struct kafka_consumer *consumer = CONTAINER_OF(task, struct kafka_consumer, task);
    bool done = consumer_start(consumer) && consumer_follow(consumer);
    kafka_close(&consumer->dead_letters); /* first, because its queue points to records */
    for (size_t i = 0; i < consumer->partition_count; i++) {
        kafka_partition_close(&consumer->partitions[i]);
    }
    free(consumer->partitions);
    consumer->partitions = NULL;
    consumer->partition_count = 0;
    rd_kafka_topic_partition_list_destroy(consumer->waiting);
    kafka_close(&consumer->source);
    witness_close(&consumer->witness);
    return done;
}

bool kafka_consumer_open(struct kafka_consumer *consumer, struct kafka_run *run,
                         const struct cli *cli)
{
    kafka_task_init(&consumer->task, run, cli, "inputs");
    while (consumer->input_count < run->config.input_count) {
        size_t i = consumer->input_count++;
        if (!kafka_input_open(&consumer->inputs[i], &consumer->task,
                              &run->config.inputs[i])) {
            return false;
        }
    }
    return consumer->input_count == 0 || cli_client(&consumer->task.cli) != NULL;
}

void kafka_consumer_run(struct kafka_consumer *consumer)
{
    kafka_task_run(&consumer->task, consumer_attempt);
}

void kafka_consumer_close(struct kafka_consumer *consumer)
{
    kafka_task_close(&consumer->task);
    for (size_t i = 0; i < consumer->input_count; i++) {
        kafka_input_close(&consumer->inputs[i]);
    }
}

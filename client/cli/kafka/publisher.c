/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/publisher.h"

#include <inttypes.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/kafka/dead_letter.h"
#include "shard/base/memory.h"

enum {
    SAVE_EVERY_US = 1000 * 1000,
    STATE_SILENCE_MS = 15000,
    SINGLY_US = 60 * 1000 * 1000,
};

static const struct {
    const char *command;
    const char *key; /* the member of a row that is its record's key */
} watches[KAFKA_KINDS] = {
    [KAFKA_OUT_STOCK] = {"stock", "sku_id"},
    [KAFKA_OUT_ORDERS] = {"hold", "hold_id"},
    [KAFKA_OUT_HOLDS] = {"hold", "hold_id"},
    [KAFKA_OUT_TRIGGERS] = {"trigger", "customer_id"},
};

/* --- The state topic ------------------------------------------------------------------- */

static bool state_read(struct kafka_publisher *publisher, struct kafka_handle *consumer,
                       int partitions)
{
    const char *topic = publisher->task.run->config.state_topic;
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, topic, 0)->offset = RD_KAFKA_OFFSET_BEGINNING;
    rd_kafka_resp_err_t error = rd_kafka_assign(consumer->kafka, list);
    rd_kafka_topic_partition_list_destroy(list);
    if (partitions != 1) {
        return kafka_fail(&publisher->task, true,
                          "the state topic %s must have one partition", topic);
    }
    for (int silent_ms = 0; error == RD_KAFKA_RESP_ERR_NO_ERROR;) {
        rd_kafka_message_t *message =
            rd_kafka_consumer_poll(consumer->kafka, KAFKA_POLL_MS);
        if (message == NULL) {
            silent_ms += KAFKA_POLL_MS;
            error = silent_ms > STATE_SILENCE_MS || kafka_stopping(&publisher->task)
                        ? RD_KAFKA_RESP_ERR__TIMED_OUT
                        : error;
            continue;
        }
        error = message->err;
        silent_ms = 0;
        if (error == RD_KAFKA_RESP_ERR_NO_ERROR &&
            slice_equal(slice_of(message->key, message->key_len),
                        slice_from_string(publisher->state_key))) {
            buffer_clear(&publisher->start);
            if (message->len > 0) {
                buffer_append(&publisher->start, message->payload, message->len);
                buffer_append(&publisher->start, "", 1);
            }
        }
        rd_kafka_message_destroy(message);
    }
    return error == RD_KAFKA_RESP_ERR__PARTITION_EOF ||
           kafka_check(consumer, error, topic);
}

static bool state_load(struct kafka_publisher *publisher)
{
    const char *topic = publisher->task.run->config.state_topic;
    struct kafka_handle consumer;
    int count = 0;
    buffer_clear(&publisher->start);
    bool fine = kafka_open(&consumer, &publisher->task, KAFKA_ROLE_CONSUMER) &&
                kafka_require_topic(&consumer, publisher->route->topic, &count) &&
                kafka_partition_count(&consumer, topic, &count);
    /* A topic that seems to be missing may have a token, so it is read in any case. */
    fine = fine && (count > 0 || kafka_create_compacted(&publisher->producer, topic)) &&
           state_read(publisher, &consumer, count > 0 ? count : 1);
    kafka_close(&consumer);
    return fine;
}

static bool state_save(struct kafka_publisher *publisher)
{
    struct kafka_task *task = &publisher->task;
    const char *topic = task->run->config.state_topic;
    if (publisher->token.size == 0) {
        return true;
    }
    if (!kafka_flush(&publisher->producer, publisher->route->topic) ||
        !kafka_produce(
            &publisher->producer,
            (struct kafka_outgoing){.topic = topic,
                                    .key = slice_from_string(publisher->state_key),
                                    .value = buffer_slice(&publisher->token)}) ||
        !kafka_flush(&publisher->producer, topic)) {
        return false;
    }
    buffer_clear(&publisher->token);
    if (publisher->saved_us == 0) {
        kafka_say(task, "publishing changes");
    }
    publisher->saved_us = progress_now_us();
    publisher->singly =
        publisher->singly && publisher->saved_us - publisher->refused_us < SINGLY_US;
    kafka_task_works(task);
    return true;
}

/* --- The watch, on the library's thread ------------------------------------------------ */

static int text_append(const char *text, size_t size, void *context)
{
    buffer_append(context, text, size);
    return 0;
}

static bool is_order(const json_t *hold)
{
    const char *state = field_text(hold, "state");
    return strcmp(state, "committed") == 0 || strcmp(state, "fulfilled") == 0 ||
           strcmp(state, "cancelled") == 0;
}

/* Returns whether the topic has the record. One that it refuses becomes a dead letter, if there is a topic for those. */
static bool publisher_write_singly(struct kafka_publisher *publisher,
                                   struct kafka_outgoing record)
{
    struct kafka_handle *producer = &publisher->producer;
    producer->refusal = RD_KAFKA_RESP_ERR_NO_ERROR;
    record.refusal =
        publisher->task.run->config.dead_letter_topic != NULL ? &producer->refusal : NULL;
    const bool flushed =
        kafka_produce(producer, record) && kafka_flush(producer, record.topic);
    if (!flushed || producer->refusal == RD_KAFKA_RESP_ERR_NO_ERROR) {
        return flushed;
    }
    const struct dead_letter letter = {.topic = record.topic,
                                       .offset = -1,
                                       .key = record.key,
                                       .value = record.value,
                                       .reason = "NOT_PUBLISHED",
                                       .why = rd_kafka_err2str(producer->refusal)};
    kafka_say(&publisher->task, "a record becomes a dead letter: %s", letter.why);
    (void)dead_letter_deliver(producer, &letter);
    return false;
}

static void publisher_row(void *context, const json_t *row)
{
    struct kafka_publisher *publisher = context;
    const struct kafka_route *route = publisher->route;
    if (route->kind == KAFKA_OUT_ORDERS && !is_order(row)) {
        return;
    }
    buffer_clear(&publisher->text);
    (void)json_dump_callback(row, text_append, &publisher->text, JSON_COMPACT);
    const struct kafka_outgoing record = {
        .topic = route->topic,
        .key = slice_from_string(field_text(row, watches[route->kind].key)),
        .value = buffer_slice(&publisher->text)};
    publisher->written += publisher->singly ? publisher_write_singly(publisher, record)
                                            : kafka_produce(&publisher->producer, record);
}

static bool publisher_goes_on(void *context)
{
    const struct kafka_publisher *publisher = context;
    return !kafka_stopping(&publisher->task);
}

static bool publisher_part(void *context, const char *token)
{
    struct kafka_publisher *publisher = context;
    uint64_t now_us = progress_now_us();
    if (!kafka_check(&publisher->producer, publisher->producer.undelivered,
                     publisher->route->topic)) {
        return false;
    }
    if (token[0] != '\0') {
        buffer_clear(&publisher->token);
        buffer_append(&publisher->token, token, strlen(token));
    }
    if (publisher->written != publisher->reported &&
        now_us - publisher->reported_us >= KAFKA_REPORT_US) {
        kafka_say(&publisher->task, "%" PRIu64 " records written", publisher->written);
        publisher->reported = publisher->written;
        publisher->reported_us = now_us;
    }
    bool due = publisher->saved_us == 0 || now_us - publisher->saved_us >= SAVE_EVERY_US;
    return (!due || state_save(publisher)) && publisher_goes_on(publisher);
}

/* --- An attempt ------------------------------------------------------------------------ */

static bool publisher_watch(struct kafka_publisher *publisher)
{
    struct kafka_task *task = &publisher->task;
    struct cli *cli = &task->cli;
    kafka_task_set_options(task, publisher->route);
    cli->line.options[cli->line.option_count].name = "outage";
    cli->line.options[cli->line.option_count++].value = "10s";
    publisher->sink.start =
        publisher->start.size > 0 ? (const char *)publisher->start.data : NULL;
    enum command_exit result = cli->line.command->run(cli);
    if (result == COMMAND_USAGE) {
        return kafka_fail(task, true, "correct this output in the document");
    }
    if (task->problem[0] != '\0' || !state_save(publisher)) {
        return false;
    }
    if (strcmp(cli->error.reason, "BAD_TOKEN") == 0 ||
        strcmp(cli->error.reason, "RESUME_POINT_COMPACTED") == 0) {
        return kafka_fail(
            task, true,
            "%s: the store cannot resume from the saved token, because it was restored "
            "or replaced, "
            "or the token is too old. Raise the output's epoch to start again",
            cli->error.reason);
    }
    return kafka_stopping(task) || kafka_souk_failed(task, "the watch");
}

static bool publisher_attempt(struct kafka_task *task)
{
    struct kafka_publisher *publisher = CONTAINER_OF(task, struct kafka_publisher, task);
    publisher->saved_us = 0;
    buffer_clear(&publisher->token);
    bool done = kafka_open(&publisher->producer, task, KAFKA_ROLE_PRODUCER) &&
                state_load(publisher) && publisher_watch(publisher);
    /* Kafka refuses whole batches, so the next attempt finds out which record is at fault. */
    if (kafka_is_refusal(publisher->producer.undelivered) && !publisher->singly) {
        publisher->singly = true;
        publisher->refused_us = progress_now_us();
        task->fatal = false;
    }
    kafka_close(&publisher->producer);
    return done;
}

bool kafka_publisher_open(struct kafka_publisher *publisher, struct kafka_run *run,
                          const struct cli *cli, const struct kafka_route *route)
{
    struct kafka_task *task = &publisher->task;
    const struct command_table *table = command_table();
    char path[32];
    kafka_task_init(task, run, cli, route->topic);
    publisher->route = route;
    publisher->reported_us = progress_now_us();
    publisher->sink = (struct watch_sink){.row = publisher_row,
                                          .part = publisher_part,
                                          .goes_on = publisher_goes_on,
                                          .context = publisher};
    (void)snprintf(publisher->state_key, sizeof publisher->state_key, "%s:%s:%" PRId64,
                   run->config.name, route->topic, route->epoch);
    if (cli_client(&task->cli) == NULL) {
        return false;
    }
    (void)snprintf(path, sizeof path, "%s watch", watches[route->kind].command);
    for (size_t i = 0; i < table->count; i++) {
        if (strcmp(table->commands[i].path, path) == 0) {
            task->cli.line.command = &table->commands[i];
        }
    }
    task->cli.output = (struct output){.format = OUTPUT_JSONL, .data = stderr};
    task->cli.watch_sink = &publisher->sink;
    return true;
}

void kafka_publisher_run(struct kafka_publisher *publisher)
{
    kafka_task_run(&publisher->task, publisher_attempt);
}

void kafka_publisher_close(struct kafka_publisher *publisher)
{
    kafka_task_close(&publisher->task);
    buffer_close(&publisher->start);
    buffer_close(&publisher->token);
    buffer_close(&publisher->text);
}

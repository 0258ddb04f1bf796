/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/handle.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/core/progress.h"

enum {
    STOP_FLUSH_US = 5 * 1000 * 1000,
};

/* clang-format off */
static const struct property {
    const char *name;
    const char *consumer; /* NULL: not set, as for the next */
    const char *producer;
    bool fixed;           /* the guarantees depend on it */
} defaults[] = {
    {"enable.auto.commit",         "false", NULL,             true},
    {"enable.partition.eof",       "true",  NULL,             true},
    {"auto.offset.reset",          "error", NULL,             true},
    {"allow.auto.create.topics",   "false", NULL,             true},
    {"enable.idempotence",         NULL,    "true",           true},
    {"acks",                       NULL,    "all",            true},
    {"transactional.id",           NULL,    NULL,             true},
    {"delivery.report.only.error", NULL,    "true",           true},
    {"isolation.level",            "read_committed", NULL,    false},
    {"queued.max.messages.kbytes", "16384", NULL,             false},
    /* librdkafka pauses for a second when its queue is full, so that must last as long. */
    {"queued.min.messages",        "250000", NULL,            false},
    {"fetch.max.bytes",            "8388608", NULL,           false},
    {"queue.buffering.max.kbytes", NULL,    "16384",          false},
    {"message.timeout.ms",         NULL,    "30000",          false},
    {"partitioner",                NULL,    "murmur2_random", false}, /* as the Java client */
    {"compression.codec",          NULL,    "lz4",            false},
    {"reconnect.backoff.max.ms",   "2000",  "2000",           false},
    {"client.id",                  "souk",  "souk",           false},
    {"log_level",                  "0",     "0",              false}, /* errors come by callback */
};

/* These override the document's properties. */
static const struct {
    enum kafka_role role;
    const char *name;
    const char *value;
} role_properties[] = {
    {KAFKA_ROLE_WITNESS,      "queued.min.messages",       "3"}, /* librdkafka queues markers too */
    {KAFKA_ROLE_WITNESS,      "max.partition.fetch.bytes", "16384"},
    {KAFKA_ROLE_WITNESS,      "fetch.min.bytes",           "1"},
    {KAFKA_ROLE_WITNESS,      "fetch.wait.max.ms",         "1"},
    {KAFKA_ROLE_WITNESS,      "fetch.error.backoff.ms",    "10"},
    {KAFKA_ROLE_WITNESS,      "fetch.queue.backoff.ms",    "10"}, /* from librdkafka 2.2 on */
    {KAFKA_ROLE_WITNESS,      "enable.auto.offset.store",  "false"},
    {KAFKA_ROLE_WITNESS,      "consume.callback.max.messages", "1"},
    {KAFKA_ROLE_DEAD_LETTERS, "enable.idempotence",        "false"},
    {KAFKA_ROLE_DEAD_LETTERS, "max.in.flight",             "1"},
};
/* clang-format on */

/* --- Properties ------------------------------------------------------------------------ */

/* Values may be secrets, so no message repeats one. */
static enum status property_add(json_t *properties, const char *name, const char *value,
                                const char *field, struct problem *problem)
{
    char why[256];
    for (size_t i = 0; i < sizeof defaults / sizeof defaults[0]; i++) {
        if (defaults[i].fixed && strcmp(defaults[i].name, name) == 0) {
            return problem_set(problem, STATUS_INVALID, field,
                               "%s: the connector sets %s itself; remove it", field,
                               name);
        }
    }
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_res_t result =
        value != NULL ? rd_kafka_conf_set(conf, name, value, why, sizeof why)
                      : RD_KAFKA_CONF_INVALID;
    rd_kafka_conf_destroy(conf);
    if (result != RD_KAFKA_CONF_OK ||
        json_object_set_new(properties, name, json_string(value)) != 0) {
        return problem_set(problem, STATUS_INVALID, field,
                           "%s: %s '%.64s'; see librdkafka's CONFIGURATION.md", field,
                           result == RD_KAFKA_CONF_UNKNOWN ? "unknown property"
                                                           : "wrong value for",
                           name);
    }
    return STATUS_OK;
}

static enum status properties_read_line(json_t *properties, char *line, size_t number,
                                        struct problem *problem)
{
    line[strcspn(line, "\r\n")] = '\0';
    char *name = line + strspn(line, " \t"), *value = strchr(name, '=');
    if (name[0] == '\0' || name[0] == '#') {
        return STATUS_OK;
    }
    if (value == NULL) {
        return problem_set(problem, STATUS_INVALID, "spec.propertiesFile",
                           "spec.propertiesFile: line %zu is not NAME=VALUE", number);
    }
    name[strcspn(name, " \t=")] = '\0';
    value++;
    return property_add(properties, name, value + strspn(value, " \t"),
                        "spec.propertiesFile", problem);
}

static enum status properties_read_file(json_t *properties, const char *path,
                                        struct problem *problem)
{
    FILE *in = fopen(path, "re");
    char *line = NULL;
    size_t capacity = 0;
    enum status status = STATUS_OK;
    for (size_t number = 1;
         in != NULL && status == STATUS_OK && getline(&line, &capacity, in) >= 0;
         number++) {
        status = properties_read_line(properties, line, number, problem);
    }
    if (in == NULL || ferror(in)) {
        status = problem_set(problem, STATUS_IO, "spec.propertiesFile",
                             "spec.propertiesFile: %s: %s", path, strerror(errno));
    }
    free(line);
    if (in != NULL) {
        (void)fclose(in);
    }
    return status;
}

enum status kafka_properties_read(struct kafka_run *run, struct problem *problem)
{
    const char *name;
    json_t *value;
    run->properties = json_object();
    json_object_foreach(run->config.properties, name, value)
    {
        TRY(property_add(run->properties, name, kafka_scalar(value), "spec.properties",
                         problem));
    }
    return run->config.properties_file != NULL
               ? properties_read_file(run->properties, run->config.properties_file,
                                      problem)
               : STATUS_OK;
}

/* --- Handles --------------------------------------------------------------------------- */

static void handle_error(rd_kafka_t *kafka, int error, const char *reason, void *context)
{
    struct kafka_handle *handle = context;
    (void)kafka;
    if (error != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
        /* What follows is a timing, which would make every line differ. */
        const char *end = strstr(reason, " (after ");
        (void)snprintf(handle->cause, sizeof handle->cause, "%.*s",
                       (int)(end != NULL ? (size_t)(end - reason) : strlen(reason)),
                       reason);
    }
}

bool kafka_is_refusal(rd_kafka_resp_err_t error)
{
    return error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
           error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
           error == RD_KAFKA_RESP_ERR_INVALID_RECORD ||
           error == RD_KAFKA_RESP_ERR_INVALID_MSG;
}

static void handle_delivered(rd_kafka_t *kafka, const rd_kafka_message_t *message,
                             void *context)
{
    struct kafka_handle *handle = context;
    (void)kafka;
    if (message->_private != NULL && kafka_is_refusal(message->err)) {
        *(rd_kafka_resp_err_t *)message->_private = message->err;
    } else if (handle->undelivered == RD_KAFKA_RESP_ERR_NO_ERROR) {
        handle->undelivered = message->err;
    }
}

bool kafka_open(struct kafka_handle *handle, struct kafka_task *task,
                enum kafka_role role)
{
    const rd_kafka_type_t type =
        role < KAFKA_ROLE_PRODUCER ? RD_KAFKA_CONSUMER : RD_KAFKA_PRODUCER;
    const struct kafka_config *config = &task->run->config;
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    const char *name;
    json_t *given;
    char why[512];
    *handle = (struct kafka_handle){.task = task};
    (void)rd_kafka_conf_set(conf, "bootstrap.servers", config->brokers, NULL, 0);
    if (role == KAFKA_ROLE_CONSUMER) {
        (void)rd_kafka_conf_set(conf, "group.id", config->name, NULL, 0);
    } else if (type == RD_KAFKA_PRODUCER) {
        rd_kafka_conf_set_dr_msg_cb(conf, handle_delivered);
    }
    for (size_t i = 0; i < sizeof defaults / sizeof defaults[0]; i++) {
        const char *value =
            type == RD_KAFKA_CONSUMER ? defaults[i].consumer : defaults[i].producer;
        if (value != NULL) {
            (void)rd_kafka_conf_set(conf, defaults[i].name, value, NULL, 0);
        }
    }
    json_object_foreach(task->run->properties, name, given)
    {
        (void)rd_kafka_conf_set(conf, name, json_string_value(given), NULL, 0);
    }
    for (size_t i = 0; i < sizeof role_properties / sizeof role_properties[0]; i++) {
        if (role_properties[i].role == role) {
            (void)rd_kafka_conf_set(conf, role_properties[i].name,
                                    role_properties[i].value, NULL, 0);
        }
    }
    rd_kafka_conf_set_opaque(conf, handle);
    rd_kafka_conf_set_error_cb(conf, handle_error);
    handle->kafka = rd_kafka_new(type, conf, why, sizeof why);
    if (handle->kafka == NULL) {
        rd_kafka_conf_destroy(conf);
        return kafka_fail(task, true, "spec.properties: %s", why);
    }
    return true;
}

void kafka_close(struct kafka_handle *handle)
{
    if (handle->kafka != NULL) {
        /* No group was joined, and waiting for a commit could take as long as the brokers are down. */
        rd_kafka_destroy_flags(handle->kafka, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
        handle->kafka = NULL;
    }
}

bool kafka_check(struct kafka_handle *handle, rd_kafka_resp_err_t error,
                 const char *topic)
{
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        return true;
    }
    (void)rd_kafka_poll(handle->kafka, 0);
    bool fatal = error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
                 error == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED ||
                 error == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED ||
                 kafka_is_refusal(error);
    bool explained = !fatal && handle->cause[0] != '\0';
    return kafka_fail(handle->task, fatal, "Kafka, topic %s: %s%s%s%s", topic,
                      rd_kafka_err2str(error), explained ? " (" : "",
                      explained ? handle->cause : "", explained ? ")" : "");
}

/* --- Topics ---------------------------------------------------------------------------- */

bool kafka_partition_count(struct kafka_handle *consumer, const char *topic,
                           int *out_count)
{
    const struct rd_kafka_metadata *metadata = NULL;
    rd_kafka_topic_t *named = rd_kafka_topic_new(consumer->kafka, topic, NULL);
    rd_kafka_resp_err_t error =
        named != NULL
            ? rd_kafka_metadata(consumer->kafka, 0, named, &metadata, KAFKA_REQUEST_MS)
            : rd_kafka_last_error();
    *out_count = 0;
    if (metadata != NULL) {
        if (metadata->topic_cnt == 1 &&
            metadata->topics[0].err != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
            error = metadata->topics[0].err;
            *out_count = metadata->topics[0].partition_cnt;
        }
        rd_kafka_metadata_destroy(metadata);
    }
    if (named != NULL) {
        rd_kafka_topic_destroy(named);
    }
    return kafka_check(consumer, error, topic);
}

bool kafka_require_topic(struct kafka_handle *consumer, const char *topic, int *out_count)
{
    return kafka_partition_count(consumer, topic, out_count) &&
           (*out_count > 0 || kafka_fail(consumer->task, !consumer->task->started,
                                         "Kafka has no topic %s; create it", topic));
}

static enum kafka_cleanup cleanup_described(rd_kafka_event_t *event)
{
    size_t count = 0;
    if (event == NULL || rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        return KAFKA_CLEANUP_UNKNOWN;
    }
    const rd_kafka_ConfigResource_t **topics = rd_kafka_DescribeConfigs_result_resources(
        rd_kafka_event_DescribeConfigs_result(event), &count);
    const rd_kafka_ConfigEntry_t **entries =
        count > 0 ? rd_kafka_ConfigResource_configs(topics[0], &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        const char *value = rd_kafka_ConfigEntry_value(entries[i]);
        if (value != NULL &&
            strcmp(rd_kafka_ConfigEntry_name(entries[i]), "cleanup.policy") == 0) {
            return strstr(value, "compact") != NULL ? KAFKA_CLEANUP_COMPACT
                                                    : KAFKA_CLEANUP_DELETE;
        }
    }
    return KAFKA_CLEANUP_UNKNOWN;
}

enum kafka_cleanup kafka_topic_cleanup(struct kafka_handle *handle, const char *topic,
                                       enum kafka_cleanup *known)
{
    if (*known == KAFKA_CLEANUP_NOT_ASKED) {
        rd_kafka_ConfigResource_t *wanted =
            rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic);
        rd_kafka_queue_t *queue = rd_kafka_queue_new(handle->kafka);
        rd_kafka_DescribeConfigs(handle->kafka, &wanted, 1, NULL, queue);
        rd_kafka_event_t *event = rd_kafka_queue_poll(queue, KAFKA_REQUEST_MS);
        *known = cleanup_described(event);
        rd_kafka_event_destroy(event);
        rd_kafka_queue_destroy(queue);
        rd_kafka_ConfigResource_destroy(wanted);
    }
    return *known;
}

bool kafka_create_compacted(struct kafka_handle *producer, const char *topic)
{
    rd_kafka_NewTopic_t *wanted = rd_kafka_NewTopic_new(topic, 1, -1, NULL, 0);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(producer->kafka);
    (void)rd_kafka_NewTopic_set_config(wanted, "cleanup.policy", "compact");
    (void)rd_kafka_NewTopic_set_config(wanted, "segment.bytes",
                                       "16777216"); /* the newest is read whole */
    rd_kafka_CreateTopics(producer->kafka, &wanted, 1, NULL, queue);
    rd_kafka_event_t *event = rd_kafka_queue_poll(queue, 2 * KAFKA_REQUEST_MS);
    rd_kafka_resp_err_t error =
        event != NULL ? rd_kafka_event_error(event) : RD_KAFKA_RESP_ERR__TIMED_OUT;
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        size_t count;
        const rd_kafka_topic_result_t **results = rd_kafka_CreateTopics_result_topics(
            rd_kafka_event_CreateTopics_result(event), &count);
        error = count > 0 ? rd_kafka_topic_result_error(results[0])
                          : RD_KAFKA_RESP_ERR__BAD_MSG;
    }
    rd_kafka_event_destroy(event);
    rd_kafka_queue_destroy(queue);
    rd_kafka_NewTopic_destroy(wanted);
    return error == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS ||
           kafka_check(producer, error, topic);
}

/* --- Producing ------------------------------------------------------------------------- */

bool kafka_produce(struct kafka_handle *producer, struct kafka_outgoing record)
{
    rd_kafka_resp_err_t error = producer->undelivered;
    while (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        error = rd_kafka_producev(
            producer->kafka, RD_KAFKA_V_TOPIC(record.topic),
            RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
            RD_KAFKA_V_KEY(record.key.data, record.key.size),
            RD_KAFKA_V_VALUE((void *)(uintptr_t)record.value.data, record.value.size),
            RD_KAFKA_V_HEADERS(record.headers), RD_KAFKA_V_OPAQUE(record.refusal),
            RD_KAFKA_V_END);
        if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
            return true;
        }
        if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL && !kafka_stopping(producer->task)) {
            (void)rd_kafka_poll(producer->kafka, 1);
            error = producer->undelivered;
        }
    }
    if (record.headers != NULL) {
        rd_kafka_headers_destroy(record.headers);
    }
    if (record.refusal != NULL && kafka_is_refusal(error)) {
        *record.refusal = error;
        return true;
    }
    producer->undelivered = error;
    return kafka_check(producer, error, record.topic);
}

bool kafka_flush(struct kafka_handle *producer, const char *topic)
{
    uint64_t start_us = progress_now_us();
    while (producer->undelivered == RD_KAFKA_RESP_ERR_NO_ERROR &&
           rd_kafka_flush(producer->kafka, KAFKA_POLL_MS) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        if (kafka_stopping(producer->task) &&
            progress_now_us() - start_us > STOP_FLUSH_US) {
            producer->undelivered = RD_KAFKA_RESP_ERR__TIMED_OUT;
        }
    }
    return kafka_check(producer, producer->undelivered, topic);
}

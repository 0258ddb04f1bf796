/* SPDX-License-Identifier: Apache-2.0 */
/* Consumers and producers of librdkafka. Functions that return false have ended the task's attempt. */
#ifndef SOUK_CLIENT_CLI_KAFKA_HANDLE_H
#define SOUK_CLIENT_CLI_KAFKA_HANDLE_H

#include <librdkafka/rdkafka.h>

#include "client/cli/kafka/task.h"

enum {
    KAFKA_REQUEST_MS = 5000,
    KAFKA_POLL_MS = 100,
};

/* Zeroed at first. It must not move while it is open. */
struct kafka_handle {
    rd_kafka_t *kafka;
    struct kafka_task *task;
    char cause[256];                 /* the latest error of a connection */
    rd_kafka_resp_err_t undelivered; /* the first record that failed */
    rd_kafka_resp_err_t refusal; /* room for that of a record that is flushed by itself */
};

/* Sets run->properties from the document and its file, and checks them. INVALID, IO. */
MUST_USE enum status kafka_properties_read(struct kafka_run *run,
                                           struct problem *problem);

enum kafka_role {
    KAFKA_ROLE_CONSUMER,
    KAFKA_ROLE_WITNESS, /* a consumer of single records */
    KAFKA_ROLE_PRODUCER,
    KAFKA_ROLE_DEAD_LETTERS, /* a producer that continues after a refused record */
};

bool kafka_open(struct kafka_handle *handle, struct kafka_task *task,
                enum kafka_role role);
void kafka_close(struct kafka_handle *handle);
/* Ends the attempt for an error of Kafka; true without one. */
bool kafka_check(struct kafka_handle *handle, rd_kafka_resp_err_t error,
                 const char *topic);
/* Asks through a consumer, so that no topic is created. 0 partitions: there is no such topic. */
bool kafka_partition_count(struct kafka_handle *consumer, const char *topic,
                           int *out_count);
/* The same for a topic that must exist. */
bool kafka_require_topic(struct kafka_handle *consumer, const char *topic,
                         int *out_count);
enum kafka_cleanup {
    KAFKA_CLEANUP_NOT_ASKED,
    KAFKA_CLEANUP_UNKNOWN,
    KAFKA_CLEANUP_DELETE,
    KAFKA_CLEANUP_COMPACT,
};
/* Asks for a topic's cleanup.policy, unless `*known` has it. */
enum kafka_cleanup kafka_topic_cleanup(struct kafka_handle *handle, const char *topic,
                                       enum kafka_cleanup *known);
bool kafka_create_compacted(struct kafka_handle *producer, const char *topic);

struct kafka_outgoing {
    const char *topic;
    struct slice key, value;     /* copied */
    rd_kafka_headers_t *headers; /* taken; may be NULL */
    /* If given, it gets an error that kafka_is_refusal accepts, by the next flush, and the attempt continues. */
    rd_kafka_resp_err_t *refusal;
};

/* Whether the topic will never accept the record, or another one of its batch. */
bool kafka_is_refusal(rd_kafka_resp_err_t error);
/* Waits while the queue is full. */
bool kafka_produce(struct kafka_handle *producer, struct kafka_outgoing record);
/* True once all in-sync replicas have everything that was produced. */
bool kafka_flush(struct kafka_handle *producer, const char *topic);

#endif

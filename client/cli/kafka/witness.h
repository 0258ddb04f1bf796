/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that a partition is still the log that was read so far. After a topic is created again or
 * truncated, a consumer continues at its offset without an error, if the new log has grown that far. So
 * a second consumer fetches the last record that was taken, and compares it with its mark.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_WITNESS_H
#define SOUK_CLIENT_CLI_KAFKA_WITNESS_H

#include "client/cli/kafka/partition.h"

enum {
    /* A consumer takes longer to resume after its log was replaced, because it backs off. */
    WITNESS_VALID_US = 500 * 1000,
};

/* Zeroed at first. */
struct kafka_witness {
    struct kafka_handle handle;
    rd_kafka_topic_t *topics[KAFKA_ROUTES_MAX]; /* of the inputs */
};

/* Souk stores marks, so how they are made must never change. */
uint64_t witness_mark(const rd_kafka_message_t *message);
/* The mark of a position that was reached without a record. Any record below it is older than `since_ms`. */
uint64_t witness_mark_unread(int64_t since_ms);

/* Functions that return false have ended the task's attempt. */
bool witness_open(struct kafka_witness *witness, struct kafka_task *task);
void witness_close(struct kafka_witness *witness);
/* Checks the active partitions whose last check is no longer valid, or with `all` every one. */
bool witness_check(struct kafka_witness *witness, struct kafka_partition *partitions,
                   size_t count, bool all);
/* Sets partition->transactional if the offset holds a transaction's marker. */
bool witness_find_marker(struct kafka_witness *witness, struct kafka_partition *partition,
                         int64_t offset);
/* Reports a partition that ends before the records that were taken. */
bool witness_fail_shorter(const struct kafka_partition *partition, int64_t high);

#endif

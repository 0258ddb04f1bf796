/* SPDX-License-Identifier: Apache-2.0 */
/* The task that reads all inputs. It assigns itself every partition, and joins no group. */
#ifndef SOUK_CLIENT_CLI_KAFKA_CONSUMER_H
#define SOUK_CLIENT_CLI_KAFKA_CONSUMER_H

#include "client/cli/kafka/witness.h"

/* Zeroed at first. */
struct kafka_consumer {
    struct kafka_task task;
    struct kafka_input inputs[KAFKA_ROUTES_MAX];
    size_t input_count;
    uint64_t reported_read;
    /* Of one attempt. */
    struct kafka_handle source, dead_letters;
    struct kafka_witness witness;
    struct kafka_partition *partitions; /* of all inputs */
    size_t partition_count;
    rd_kafka_topic_partition_list_t
        *waiting; /* not assigned until the catalogue is read */
};

/* False: a usage error has been reported. To be closed in any case. */
bool kafka_consumer_open(struct kafka_consumer *consumer, struct kafka_run *run,
                         const struct cli *cli);
void kafka_consumer_run(struct kafka_consumer *consumer);
void kafka_consumer_close(struct kafka_consumer *consumer);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The task of one output: it runs a watch command and produces its rows. The resume token goes to the state topic
 * once Kafka has every row before it.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_PUBLISHER_H
#define SOUK_CLIENT_CLI_KAFKA_PUBLISHER_H

#include "client/cli/kafka/handle.h"
#include "shard/base/buffer.h"

/* Zeroed at first. */
struct kafka_publisher {
    struct kafka_task task;
    const struct kafka_route *route;
    struct watch_sink sink;
    char state_key[400];
    uint64_t written;
    uint64_t reported, reported_us;
    /* Of one attempt. */
    struct kafka_handle producer;
    struct buffer start; /* the stored token, as a string; empty: none */
    struct buffer token; /* after the last row; empty: it is saved */
    struct buffer text;
    uint64_t saved_us;   /* 0: not yet */
    bool singly;         /* each record is flushed by itself */
    uint64_t refused_us; /* since then */
};

/* False: a usage error has been reported. To be closed in any case. */
bool kafka_publisher_open(struct kafka_publisher *publisher, struct kafka_run *run,
                          const struct cli *cli, const struct kafka_route *route);
void kafka_publisher_run(struct kafka_publisher *publisher);
void kafka_publisher_close(struct kafka_publisher *publisher);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs splits (shard/placement/split.h) while this node leads the directory: it begins those
 * that the spec or the size limit asks for, and takes any running one to its end. It remembers nothing that the
 * next leader would need. server/node/splitter.c drives it from a timer, the simulator from
 * events. Pure; belongs to the thread of the directory's replica.
 */
#ifndef SOUK_SERVER_HOST_SPLIT_DRIVER_H
#define SOUK_SERVER_HOST_SPLIT_DRIVER_H

#include "server/host/shard_call.h"
#include "shard/placement/split.h"
#include "shard/replica/replica.h"

/* What the calls of the last step are for. */
enum split_round {
    SPLIT_ROUND_NONE,
    SPLIT_ROUND_SURVEY,
    SPLIT_ROUND_THAW,
    SPLIT_ROUND_MEASURE,
};

struct split_driver_call {
    struct split_driver *driver;
    struct shard_call call;
    struct replica_answer answer;
    struct arena arena;
};

struct split_driver {
    struct layout
        seed; /* the store's shards before its first split; the caller fills it */
    uint64_t
        sku_max_bytes; /* the setting sku_shard_max_bytes, or 0; the caller fills it */
    struct sizes measured; /* of this node's replicas, while there is no spec */
    size_t measure_turn;
    uint64_t measure_us;
    uint32_t buckets;
    uint64_t node_id;
    struct split_driver_call calls[DIRECTORY_NODES_MAX];
    size_t call_count;
    struct split_command proposed; /* by the last step, for the log; phase 0: nothing */
    uint64_t shard_id;
    struct replica_query query;
    struct slice command;
    struct replica_outcome outcome;
    enum split_round round;
    uint64_t round_revision; /* of the layout, when the round began */
    struct split_survey survey;
    uint64_t operation; /* that the two times below are of */
    uint64_t began_us;
    uint64_t ready_us;
    uint64_t rest_until_us;
    uint64_t serving_half_id; /* all of its replicas were seen ready */
    bool surveys_half;        /* the round only asks for that */
};

/* `buckets`: the setting virtual_buckets. */
void split_driver_init(struct split_driver *driver, uint64_t node_id, uint32_t buckets);
void split_driver_close(struct split_driver *driver);
/*
 * Reads the results of the last step's calls, which must all have ended, and fills the first
 * `call_count` of `calls`. The caller sets their `done` and submits them; one that cannot be
 * submitted gets the reason as its status. `replica` is the directory's local one, or NULL.
 */
void split_driver_step(struct split_driver *driver, const struct replica *replica,
                       uint64_t now_us);
/* Until the next step: short while a shard may be frozen. */
uint64_t split_driver_pause_us(const struct replica *replica);

#endif

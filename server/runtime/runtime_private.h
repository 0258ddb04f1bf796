/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the runtime share; stays in this folder. */
#ifndef SOUK_SERVER_RUNTIME_RUNTIME_PRIVATE_H
#define SOUK_SERVER_RUNTIME_RUNTIME_PRIVATE_H

#include "server/runtime/loop.h"
#include "shard/base/map.h"

/* Where a shard lives; but for its standing, never changes after runtime_start. */
struct runtime_place {
    struct map_node node; /* by shard id */
    uint64_t shard_id;
    enum replica_kind kind;
    struct key_range range;
    struct loop *loop;
    uint64_t damaged_replica_id;             /* left out at the start; 0: none */
    _Atomic(enum replica_standing) standing; /* written by its loop */
    uint64_t trusted_until_us;               /* without a leader; its loop's */
};

struct runtime {
    const struct settings *settings;
    struct runtime_options options; /* of what is opened later; its shards are gone */
    struct loop *loops;
    unsigned loop_count;
    struct runtime_place *places;
    size_t place_count;
    struct map by_shard; /* read by any thread once started */
    struct log_writer log_writer;
    struct apply_writer apply_writer;
    struct search_pool search_pool;
    size_t queue_share_bytes;              /* proposal_queue_max_bytes, of each loop */
    const struct runtime_network *network; /* or NULL */
    _Atomic(uint32_t) cluster_level;
    _Atomic(bool) draining;
    _Atomic(size_t) tasks_pending;
};

/* NULL: there is no such shard. */
struct runtime_place *runtime_find(const struct runtime *runtime, uint64_t shard_id);
/* Gives every shard a place, and opens the replicas that are here; before any thread runs. */
MUST_USE enum status runtime_open_all(struct runtime *runtime,
                                      const struct runtime_options *options,
                                      struct problem *problem);

#endif

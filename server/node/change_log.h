/* SPDX-License-Identifier: Apache-2.0 */
/* The newest changes of nodes, replicas and shards, from versions of the metadata. Pure. */
#ifndef SOUK_SERVER_NODE_CHANGE_LOG_H
#define SOUK_SERVER_NODE_CHANGE_LOG_H

#include "shard/placement/directory.h"

enum {
    CHANGE_LOG_MAX = 100,
};

/* As souk.v1.ClusterChange. */
struct change {
    int64_t time_ms;
    const char *action; /* static */
    uint64_t shard_id;
    uint64_t child_ids[2];
    uint64_t generation;
    char node[SPEC_LABEL_BYTES_MAX + 1];
    char from_node[SPEC_LABEL_BYTES_MAX + 1];
};

/* A zeroed struct is an empty log. */
struct change_log {
    struct change changes[CHANGE_LOG_MAX];
    uint64_t added;
};

void change_log_compare(struct change_log *log, const struct directory *before,
                        const struct directory *after, int64_t time_ms);
/* The newest has the age 0. NULL after the oldest. */
const struct change *change_log_at(const struct change_log *log, size_t age);

#endif

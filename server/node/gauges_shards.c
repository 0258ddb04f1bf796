/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/gauges_shards.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/exposition.h"
#include "shard/replica/work.h"

enum shard_gauge {
    SHARD_LEADER,
    SHARD_HAS_LEADER,
    SHARD_TERM,
    SHARD_APPLIED,
    SHARD_VOTERS,
    SHARD_VOTERS_ACTIVE,
    SHARD_LAG,
    SHARD_MEMORY,
    SHARD_ROWS,
    SHARD_GAUGE_COUNT,
};

enum {
    SHARD_ABSENT = -1, /* a value that this replica does not report */
};

static const struct {
    const char *name;
    const char *help;
} shard_gauges[SHARD_GAUGE_COUNT] = {
    [SHARD_LEADER] = {"souk_shard_leader", "1 if this node leads the shard, else 0"},
    [SHARD_HAS_LEADER] = {"souk_shard_has_leader",
                          "1 if this node's replica knows a leader, else 0"},
    [SHARD_TERM] = {"souk_shard_term", "Raft term of this node's replica"},
    [SHARD_APPLIED] = {"souk_shard_applied_index",
                       "Last log index that this node's replica has applied"},
    [SHARD_VOTERS] = {"souk_shard_voters", "Voters of the shard; reported by its leader"},
    [SHARD_VOTERS_ACTIVE] = {"souk_shard_voters_active",
                             "Voters that respond; reported by the shard's leader"},
    [SHARD_LAG] = {"souk_shard_lag_entries",
                   "Log entries that the slowest follower lacks; reported by the leader"},
    [SHARD_MEMORY] = {"souk_shard_memory_bytes",
                      "Estimated memory of this node's replica, in bytes"},
    [SHARD_ROWS] = {"souk_shard_rows",
                    "Stock levels of a SKU shard, or events of a customer shard"},
};

struct shard_sample {
    char labels[64];
    int64_t values[SHARD_GAUGE_COUNT];
};

void gauges_shards_init(struct gauges_shards *shards)
{
    buffer_init(&shards->round);
    buffer_init(&shards->published);
    ASSERT(pthread_mutex_init(&shards->lock, NULL) == 0);
}

void gauges_shards_close(struct gauges_shards *shards)
{
    buffer_close(&shards->round);
    buffer_close(&shards->published);
    pthread_mutex_destroy(&shards->lock);
}

void gauges_shards_begin(struct gauges_shards *shards)
{
    buffer_clear(&shards->round);
}

static void shard_sample_followers(const struct replica_status *status, int64_t *values)
{
    values[SHARD_VOTERS] = 1;
    values[SHARD_VOTERS_ACTIVE] = 1;
    values[SHARD_LAG] = 0;
    for (uint32_t i = 0; i < status->follower_count; i++) {
        const struct raft_follower *follower = &status->followers[i];
        int64_t lag = (int64_t)status->last_index - (int64_t)follower->match;
        values[SHARD_VOTERS] += follower->voter;
        values[SHARD_VOTERS_ACTIVE] += follower->voter && follower->active;
        values[SHARD_LAG] = lag > values[SHARD_LAG] ? lag : values[SHARD_LAG];
    }
}

void gauges_shards_add(struct gauges_shards *shards, const struct replica_status *status)
{
    const char *table = "metadata";
    struct shard_sample sample = {
        .values = {[SHARD_LEADER] = status->role == RAFT_LEADER,
                   [SHARD_HAS_LEADER] = status->leader_replica_id != 0,
                   [SHARD_TERM] = (int64_t)status->term,
                   [SHARD_APPLIED] = (int64_t)status->applied_index,
                   [SHARD_VOTERS] = SHARD_ABSENT,
                   [SHARD_VOTERS_ACTIVE] = SHARD_ABSENT,
                   [SHARD_LAG] = SHARD_ABSENT,
                   [SHARD_MEMORY] = SHARD_ABSENT,
                   [SHARD_ROWS] = SHARD_ABSENT}};
    if (status->role == RAFT_LEADER) {
        shard_sample_followers(status, sample.values);
    }
    if (status->kind == REPLICA_SKU) {
        table = "sku";
        sample.values[SHARD_MEMORY] = (int64_t)status->inventory.memory_bytes;
        sample.values[SHARD_ROWS] = (int64_t)status->inventory.levels;
    } else if (status->kind == REPLICA_CUSTOMER) {
        table = "customer";
        sample.values[SHARD_MEMORY] = (int64_t)status->customer.memory_bytes;
        sample.values[SHARD_ROWS] = (int64_t)status->customer.events;
    }
    snprintf(sample.labels, sizeof sample.labels, "shard=\"%" PRIu64 "\",table=\"%s\"",
             status->shard_id, table);
    buffer_append(&shards->round, &sample, sizeof sample);
}

void gauges_shards_publish(struct gauges_shards *shards)
{
    ASSERT(pthread_mutex_lock(&shards->lock) == 0);
    struct buffer previous = shards->published;
    shards->published = shards->round;
    shards->round = previous;
    pthread_mutex_unlock(&shards->lock);
}

void gauges_shards_render(struct gauges_shards *shards, struct buffer *out)
{
    struct shard_sample sample;
    struct buffer copy; /* a shard loop must not wait while the text is formatted */
    buffer_init(&copy);
    ASSERT(pthread_mutex_lock(&shards->lock) == 0);
    buffer_append_slice(&copy, buffer_slice(&shards->published));
    pthread_mutex_unlock(&shards->lock);
    for (unsigned gauge = 0; gauge < SHARD_GAUGE_COUNT; gauge++) {
        const char *name = shard_gauges[gauge].name;
        exposition_family(out, name, METRIC_KIND_GAUGE, shard_gauges[gauge].help);
        for (size_t at = 0; at < copy.size; at += sizeof sample) {
            memcpy(&sample, copy.data + at, sizeof sample);
            if (sample.values[gauge] != SHARD_ABSENT) {
                exposition_sample(out, name, sample.labels, sample.values[gauge]);
            }
        }
    }
    buffer_close(&copy);
}

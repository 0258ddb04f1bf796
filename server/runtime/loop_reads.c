/* SPDX-License-Identifier: Apache-2.0 */
/* Drives the follower reads of a loop's host (server/host/host_reads.h). */
#include <stdlib.h>

#include "server/host/host_reads.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

/* By the node's last place, which also names a replica that is leaving. */
static bool reads_may_vote(const struct loop *loop, const struct directory *directory,
                           uint64_t shard_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    for (size_t i = first + count; i-- > first;) {
        if (directory->places[i].node_id == loop->node_id) {
            return !directory->places[i].reader;
        }
    }
    return false;
}

/* A stage of a recommendation reads the shards of one table, so each table has its own cover. */
static void reads_follow_table(struct loop *loop, const struct directory *directory,
                               enum replica_kind kind, size_t place_count)
{
    const struct runtime *runtime = loop->runtime;
    struct read_holders *shards = memory_zalloc(place_count * sizeof *shards);
    size_t count = 0;
    for (size_t i = 0; i < place_count; i++) {
        if (runtime->places[i].kind == kind) {
            read_holders_of(directory, runtime->places[i].shard_id, loop->node_id,
                            &shards[count]);
            shards[count++].count *= !atomic_load(&runtime->places[i].retired);
        }
    }
    read_holders_order(shards, count, loop->node_id);
    for (size_t i = 0; i < count; i++) {
        if (runtime_owns(runtime, loop, shards[i].shard_id)) {
            host_set_holders(loop->host, &shards[i]);
            struct runtime_place *place = runtime_find(runtime, shards[i].shard_id);
            place->follower_reads = shards[i].count > 1;
            place->may_vote = reads_may_vote(loop, directory, shards[i].shard_id);
            loop->has_rounds = loop->has_rounds || shards[i].count > 1;
        }
    }
    free(shards);
}

void runtime_follow_holders(struct runtime *runtime, unsigned loop_index,
                            const struct directory *directory)
{
    struct loop *loop = &runtime->loops[loop_index];
    size_t place_count = runtime->place_count;
    uint64_t version = directory->version + place_count; /* both only grow */
    ASSERT(loop_is_current(loop));
    if (directory->version == 0 || version == loop->holders_version ||
        runtime_cluster_level(runtime) < FEATURE_LEVEL_2) {
        return;
    }
    if (loop->holders_version == 0) {
        host_start_reads(loop->host, loop->node_id, runtime->options.seed + loop_index);
    }
    loop->holders_version = version;
    reads_follow_table(loop, directory, REPLICA_SKU, place_count);
    reads_follow_table(loop, directory, REPLICA_CUSTOMER, place_count);
}

bool runtime_has_follower_reads(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL && place->follower_reads;
}

struct runtime_sight runtime_sight(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    if (place == NULL) {
        return (struct runtime_sight){0};
    }
    return (struct runtime_sight){.loop = place->loop->index,
                                  .only_here = runtime->network == NULL ||
                                               (place->leads && !place->follower_reads),
                                  .orphaned = place->standing == REPLICA_ORPHANED,
                                  .read_here = runtime->network == NULL || place->leads ||
                                               (place->follower_reads && place->follows)};
}

bool runtime_may_vote(const struct runtime *runtime, uint64_t shard_id)
{
    const struct runtime_place *place = runtime_find(runtime, shard_id);
    return place != NULL && place->may_vote;
}

uint64_t runtime_prepare_reads(struct runtime *runtime, uint64_t staleness_us)
{
    uint64_t since_us = system_clock_monotonic_us();
    for (unsigned i = 0; i < runtime->loop_count && staleness_us == 0; i++) {
        struct loop *loop = &runtime->loops[i];
        /* If a concurrent request wins with an earlier time, the calls ask for themselves. */
        if (loop->has_rounds && atomic_exchange(&loop->reads_wanted_us, since_us) == 0) {
            loop_wake(loop);
        }
    }
    return since_us;
}

void loop_advance_reads(struct loop *loop, struct moment now)
{
    if (loop->has_rounds) {
        host_prepare_reads(loop->host, atomic_exchange(&loop->reads_wanted_us, 0));
        host_advance_reads(loop->host, now);
    }
}

static bool reads_offer_search(void *context, struct shard_call *call,
                               size_t calls_behind)
{
    struct loop *loop = context;
    enum search_offer offer =
        search_pool_offer(loop->search_pool, loop->host, loop, call, calls_behind);
    if (offer == SEARCH_OFFER_REFUSED) {
        loop_end_call(loop, call);
    }
    return offer != SEARCH_OFFER_DECLINED;
}

bool loop_serve_reads(struct loop *loop, struct moment now)
{
    const struct host_search_offer offer = {reads_offer_search, loop};
    return host_serve_reads(loop->host, now, &offer);
}

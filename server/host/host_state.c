/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the replicas of a shard_host on its way to the store. */
#include "server/host/shard_host_private.h"
#include "shard/base/assert.h"

uint64_t host_dirty_bytes(const struct shard_host *host)
{
    uint64_t bytes = 0;
    for (const struct list *link = host->dirty.next; link != &host->dirty;
         link = link->next) {
        const struct host_shard *shard = LIST_ENTRY(link, struct host_shard, dirty);
        bytes += replica_dirty_bytes(shard->replica);
    }
    return bytes;
}

/* A flush copies the changed rows twice, into its batch and into the store's write buffer. So
 * their limit shrinks with the queue of state writes, which follows the memory budget. */
static size_t host_dirty_bytes_max(const struct shard_host *host)
{
    size_t share = (size_t)host->settings->apply_queue_max_bytes / 16 * 3;
    return share < HOST_DIRTY_BYTES_MAX ? share : HOST_DIRTY_BYTES_MAX;
}

uint64_t host_state_due_us(const struct shard_host *host)
{
    return host->dirty_since_us +
           (uint64_t)host->settings->flush_interval_ms * MILLISECOND_US;
}

bool host_state_turn(struct shard_host *host, struct moment now, bool force,
                     struct store_batch *batch)
{
    if (host->state_on_its_way || list_empty(&host->dirty)) {
        return false;
    }
    if (!force && !host->state_urgent && now.monotonic_us < host_state_due_us(host) &&
        host_dirty_bytes(host) < host_dirty_bytes_max(host)) {
        return false;
    }
    store_batch_clear(batch);
    host->state_urgent = false;
    while (!list_empty(&host->dirty) &&
           store_batch_bytes(batch) < HOST_STATE_BATCH_BYTES_MAX) {
        struct host_shard *shard =
            LIST_ENTRY(list_pop(&host->dirty), struct host_shard, dirty);
        shard->state_index = replica_collect_state(shard->replica, batch);
        list_append(&host->flushing, &shard->flushing);
    }
    for (struct list *link = host->dirty.next; link != &host->dirty; link = link->next) {
        const struct host_shard *left = LIST_ENTRY(link, struct host_shard, dirty);
        host->state_urgent = host->state_urgent || replica_state_urgent(left->replica);
    }
    host->state_on_its_way = true;
    return true;
}

void host_state_written(struct shard_host *host)
{
    ASSERT(host->state_on_its_way);
    host->state_on_its_way = false;
    struct list *link;
    while ((link = list_pop(&host->flushing)) != NULL) {
        struct host_shard *shard = LIST_ENTRY(link, struct host_shard, flushing);
        if (!list_empty(&shard->retired)) {
            continue;
        }
        replica_state_written(shard->replica, host->now, shard->state_index);
        host_harvest(host, shard);
        host_note_dirty(host, shard, host->now);
        host_follow(host, shard);
    }
}

void host_state_persisted(struct shard_host *host, uint64_t shard_id, uint64_t index)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard != NULL) {
        replica_state_persisted(shard->replica, host->now, index);
        host_follow(host, shard);
    }
}

struct replica *host_take_load(struct shard_host *host)
{
    for (size_t i = 0; i < host->shard_count; i++) {
        if (replica_load_take(host->shards[i]->replica)) {
            return host->shards[i]->replica;
        }
    }
    return NULL;
}

void host_loaded(struct shard_host *host, struct moment now, uint64_t shard_id,
                 uint64_t loaded_replica_id)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard == NULL || replica_id(shard->replica) != loaded_replica_id) {
        return; /* it was retired meanwhile */
    }
    replica_load_end(shard->replica, now);
    host_harvest(host, shard);
    host_note_dirty(host, shard, now);
    host_follow(host, shard);
}

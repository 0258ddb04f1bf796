/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/explain/erasures.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

/* Its loop's, but for `absent`. */
struct erasures_shard {
    struct erasures *erasures;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    struct runtime_watcher watcher;
    _Atomic(bool) absent; /* neither a replica nor a subscription is here */
};

struct erasures {
    struct runtime *runtime;
    const struct shard_map *map;
    struct answer_memory *answers;
    _Atomic(bool) stopped;
    struct erasures_shard shards[]; /* as in the map */
};

static void erasures_moved(struct runtime_watcher *watcher, struct moment now)
{
    struct erasures_shard *shard = CONTAINER_OF(watcher, struct erasures_shard, watcher);
    const struct erasures *erasures = shard->erasures;
    struct runtime *runtime = erasures->runtime;
    bool absent =
        host_replica(runtime_host(runtime, shard->loop), watcher->shard_id) == NULL &&
        !runtime_is_subscribed(runtime, watcher->shard_id);
    enum replica_erased erased;
    struct hash128 actor;
    (void)now;
    atomic_store(&shard->absent, absent);
    if (absent) {
        answer_memory_forget_everybody(erasures->answers);
    }
    while ((erased = runtime_take_erased(runtime, watcher->shard_id, &actor)) !=
           REPLICA_ERASED_NOBODY) {
        if (erased == REPLICA_ERASED_ONE) {
            answer_memory_forget(erasures->answers, actor, NULL, NULL);
        } else {
            answer_memory_forget_everybody(erasures->answers);
        }
    }
}

static void erasures_watch(struct runtime_task *task, struct moment now)
{
    struct erasures_shard *shard = CONTAINER_OF(task, struct erasures_shard, start);
    runtime_watch(shard->erasures->runtime, shard->loop, &shard->watcher);
    erasures_moved(&shard->watcher, now); /* also where nothing is applied yet */
}

static void erasures_unwatch(struct runtime_task *task, struct moment now)
{
    (void)now;
    runtime_unwatch(&CONTAINER_OF(task, struct erasures_shard, stop)->watcher);
}

struct erasures *erasures_start(struct runtime *runtime, const struct shard_map *map,
                                struct answer_memory *answers)
{
    unsigned count = shard_map_count(map, SHARD_MAP_CUSTOMER);
    struct erasures *erasures =
        memory_zalloc(sizeof *erasures + count * sizeof erasures->shards[0]);
    erasures->runtime = runtime;
    erasures->map = map;
    erasures->answers = answers;
    for (unsigned i = 0; i < count; i++) {
        struct erasures_shard *shard = &erasures->shards[i];
        shard->erasures = erasures;
        shard->start.run = erasures_watch;
        shard->stop.run = erasures_unwatch;
        shard->watcher.shard_id = shard_map_range(map, SHARD_MAP_CUSTOMER, i)->shard_id;
        shard->watcher.moved = erasures_moved;
        ASSERT(runtime_loop_of(runtime, shard->watcher.shard_id, &shard->loop));
        runtime_post(runtime, shard->loop, &shard->start);
    }
    return erasures;
}

void erasures_stop(struct erasures *erasures)
{
    if (atomic_exchange(&erasures->stopped, true)) {
        return; /* by a split, while the node stops */
    }
    for (unsigned i = 0; i < shard_map_count(erasures->map, SHARD_MAP_CUSTOMER); i++) {
        struct erasures_shard *shard = &erasures->shards[i];
        runtime_post(erasures->runtime, shard->loop, &shard->stop);
    }
}

void erasures_free(struct erasures *erasures)
{
    free(erasures);
}

bool erasures_heard(const struct erasures *erasures, struct hash128 actor)
{
    unsigned place =
        shard_map_find(erasures->map, SHARD_MAP_CUSTOMER, customer_hash(actor));
    return !atomic_load(&erasures->stopped) &&
           !atomic_load(&erasures->shards[place].absent);
}

/* SPDX-License-Identifier: Apache-2.0 */
/* The item counts, product map and neighbour lists that the loops of a node share. */
#include <stdlib.h>

#include "server/runtime/barrier.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/recommend/list_cache.h"

enum {
    POOL_TURN_US = 250,
};

/* No loop reads a table across two tasks, so a barrier outlasts every reader. */
struct retired_block {
    struct runtime_barrier barrier;
    void *block;
    struct runtime_barrier_stop stops[];
};

static void degrees_reclaim(struct runtime_barrier *barrier)
{
    struct retired_block *retired = CONTAINER_OF(barrier, struct retired_block, barrier);
    free(retired->block);
    free(retired);
}

static void degrees_retire(struct degree_threads *threads, void *block)
{
    struct runtime *runtime = CONTAINER_OF(threads, struct runtime, degree_threads);
    struct retired_block *retired =
        memory_zalloc(sizeof *retired + runtime->loop_count * sizeof *retired->stops);
    retired->block = block;
    runtime_barrier_start(runtime, &retired->barrier, retired->stops, degrees_reclaim);
}

static void degrees_lock(struct degree_threads *threads, bool held)
{
    struct runtime *runtime = CONTAINER_OF(threads, struct runtime, degree_threads);
    (held ? pthread_mutex_lock : pthread_mutex_unlock)(&runtime->degree_lock);
}

static void lists_lock(void *mutex, bool held)
{
    (held ? pthread_mutex_lock : pthread_mutex_unlock)(mutex);
}

void runtime_degrees_init(struct runtime *runtime, const struct settings *settings)
{
    pthread_mutex_init(&runtime->product_lock, NULL);
    runtime->products = product_map_new(lists_lock, &runtime->product_lock);
    pthread_mutex_init(&runtime->list_lock, NULL);
    runtime->lists = list_cache_new((uint64_t)settings->walk_kept_max_bytes, lists_lock,
                                    &runtime->list_lock);
    runtime->degree_threads = (struct degree_threads){degrees_lock, degrees_retire};
    pthread_mutex_init(&runtime->degree_lock, NULL);
    for (unsigned i = 1; i < runtime->loop_count; i++) {
        host_share_degrees(runtime->loops[i].host, runtime->loops[0].host);
    }
}

void runtime_degrees_start(struct runtime *runtime)
{
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        struct product_records records;
        for (uint64_t shard_id;
             host_take_products(runtime->loops[i].host, &shard_id, &records);
             free(records.items)) {
            product_map_apply(runtime->products, records);
        }
    }
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        struct host_news news;
        for (bool worked = true; worked;) {
            (void)host_pool(runtime->loops[i].host, 0, &worked);
        }
        while (host_take_degrees(runtime->loops[i].host, &news)) {
            host_tell_degrees(runtime->loops[i].host, &news);
            degree_delta_close(&news.delta);
        }
    }
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS && runtime->loop_count > 1;
         kind++) {
        degree_table_set_threads(
            runtime_degrees(runtime, 0, (enum recommend_degrees)kind),
            &runtime->degree_threads);
    }
}

void runtime_degrees_close(struct runtime *runtime)
{
    pthread_mutex_destroy(&runtime->degree_lock);
    product_map_free(runtime->products);
    pthread_mutex_destroy(&runtime->product_lock);
    list_cache_free(runtime->lists);
    pthread_mutex_destroy(&runtime->list_lock);
}

void runtime_publish_degrees(struct runtime *runtime, struct loop *from,
                             struct host_news *news)
{
    change_feed_add_degrees(&runtime_find(runtime, news->shard_id)->publisher.feed,
                            news->kind, &news->delta);
    host_tell_degrees(from->host, news);
    degree_delta_close(&news->delta);
}

struct degree_table *runtime_degrees(struct runtime *runtime, unsigned loop,
                                     enum recommend_degrees kind)
{
    ASSERT(loop < runtime->loop_count);
    return host_degrees(runtime->loops[loop].host, kind);
}

uint64_t runtime_degrees_bytes(struct runtime *runtime)
{
    uint64_t bytes = product_map_bytes(runtime->products);
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        bytes +=
            degree_table_bytes(runtime_degrees(runtime, 0, (enum recommend_degrees)kind));
    }
    return bytes;
}

struct list_cache *runtime_lists(struct runtime *runtime)
{
    return runtime->lists;
}

struct trending *runtime_trending(struct runtime *runtime, unsigned loop)
{
    ASSERT(loop < runtime->loop_count);
    return host_trending(runtime->loops[loop].host);
}

const struct product_map *runtime_products(const struct runtime *runtime)
{
    return runtime->products;
}

void runtime_publish_products(struct runtime *runtime, uint64_t shard_id,
                              struct product_records records)
{
    const uint64_t version = product_map_version(runtime->products);
    change_feed_add_products(&runtime_find(runtime, shard_id)->publisher.feed, records);
    product_map_apply(runtime->products, records);
    if (runtime->loop_count > 1 && version != product_map_version(runtime->products)) {
        degrees_retire(&runtime->degree_threads,
                       NULL); /* its barrier gives every loop a turn */
    }
}

void loop_publish_products(struct loop *loop)
{
    struct product_records records;
    for (uint64_t shard_id; host_take_products(loop->host, &shard_id, &records);
         free(records.items)) {
        runtime_publish_products(loop->runtime, shard_id, records);
    }
}

bool loop_pool(struct loop *loop, struct moment now)
{
    bool any = false;
    loop->pool_due_us = UINT64_MAX;
    if (product_map_version(loop->runtime->products) == 0 ||
        atomic_load(&loop->stopping)) {
        return false;
    }
    uint64_t until_us = 0;
    for (bool worked = true; worked;) {
        loop->pool_due_us = host_pool(loop->host, now.monotonic_us, &worked);
        if (worked && !any) {
            any = true;
            until_us = system_clock_monotonic_us() + POOL_TURN_US;
        } else if (worked && system_clock_monotonic_us() >= until_us) {
            loop->again = true;
            break;
        }
    }
    return any;
}

/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/splitter.h"

#include <stdlib.h>

#include "server/coordinator/shard_layout.h"
#include "server/host/split_driver.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

struct splitter {
    struct runtime *runtime;
    unsigned loop;
    struct runtime_task start;
    struct runtime_timer timer;
    _Atomic(unsigned) open; /* calls; they end on the loop of their shard */
    struct split_driver driver;
};

static void splitter_answered(struct shard_call *call)
{
    struct split_driver *driver =
        CONTAINER_OF(call, struct split_driver_call, call)->driver;
    atomic_fetch_sub(&CONTAINER_OF(driver, struct splitter, driver)->open, 1);
}

static void splitter_step(struct splitter *splitter, const struct replica *replica,
                          struct moment now)
{
    static const char *const phases[] = {"", "begin", "commit", "abort", "end"};
    struct split_driver *driver = &splitter->driver;
    const struct split_command *split = &driver->proposed;
    split_driver_step(driver, replica, now.monotonic_us);
    if (split->phase != 0) {
        log_event(split->phase == SPLIT_ABORT ? LOG_WARN : LOG_INFO, "split step",
                  LOG_STRING("phase", phases[split->phase]),
                  LOG_U64("shard", driver->shard_id),
                  LOG_U64("operation", split->operation));
    }
    for (size_t i = 0; i < driver->call_count; i++) {
        struct shard_call *call = &driver->calls[i].call;
        call->done = splitter_answered;
        atomic_fetch_add(&splitter->open, 1);
        enum status status = runtime_submit(splitter->runtime, call);
        if (status != STATUS_OK) {
            call->status = status;
            splitter_answered(call);
        }
    }
}

static void splitter_tick(struct runtime_timer *timer, struct moment now)
{
    struct splitter *splitter = CONTAINER_OF(timer, struct splitter, timer);
    const struct replica *replica =
        host_replica(runtime_host(splitter->runtime, splitter->loop), DIRECTORY_SHARD_ID);
    if (atomic_load(&splitter->open) == 0) {
        splitter_step(splitter, replica, now);
    }
    uint64_t pause_us = split_driver_pause_us(replica);
    timer->lazy = pause_us > RUNTIME_LAZY_US;
    runtime_timer_set(splitter->runtime, splitter->loop, timer,
                      now.monotonic_us + pause_us);
}

static void splitter_run(struct runtime_task *task, struct moment now)
{
    splitter_tick(&CONTAINER_OF(task, struct splitter, start)->timer, now);
}

struct splitter *splitter_start(struct runtime *runtime, const struct shard_map *map,
                                uint64_t node_id, uint64_t sku_max_bytes)
{
    struct splitter *splitter = memory_zalloc(sizeof *splitter);
    splitter->runtime = runtime;
    splitter->start.run = splitter_run;
    splitter->timer.fire = splitter_tick;
    split_driver_init(&splitter->driver, node_id, map->virtual_buckets);
    splitter->driver.sku_max_bytes = sku_max_bytes;
    shard_layout_of_map(map, &splitter->driver.seed);
    bool found = runtime_loop_of(runtime, DIRECTORY_SHARD_ID, &splitter->loop);
    ASSERT(found);
    runtime_post(runtime, splitter->loop, &splitter->start);
    return splitter;
}

void splitter_free(struct splitter *splitter)
{
    if (splitter == NULL) {
        return;
    }
    split_driver_close(&splitter->driver);
    free(splitter);
}

/* SPDX-License-Identifier: Apache-2.0 */
/* Installed snapshots are loaded, and retired replicas freed, in libuv's thread pool, so that the loop's other
 * replicas keep their heartbeats. */
#include <stdlib.h>

#include "server/runtime/loop.h"
#include "server/runtime/system_clock.h"
#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

struct loop_load {
    uv_work_t work;
    struct runtime_task task;
    struct loop *loop;
    struct replica *replica; /* may be closed once the load has run */
    uint64_t shard_id;
    uint64_t replica_id;
    uint64_t started_us;
};

static void loop_load_run(uv_work_t *work)
{
    thread_lower_priority();
    replica_load_run(CONTAINER_OF(work, struct loop_load, work)->replica);
}

static void loop_load_end(struct runtime_task *task, struct moment now)
{
    struct loop_load *load = CONTAINER_OF(task, struct loop_load, task);
    log_event(LOG_INFO, "snapshot loaded", LOG_U64("shard", load->shard_id),
              LOG_U64("took_ms", (now.monotonic_us - load->started_us) / 1000));
    host_loaded(load->loop->host, now, load->shard_id, load->replica_id);
    load->loop->loaded = true;
    free(load);
}

/* On the loop's thread, but outside a turn. */
static void loop_load_done(uv_work_t *work, int status)
{
    struct loop_load *load = CONTAINER_OF(work, struct loop_load, work);
    ASSERT(status == 0);
    load->task.run = loop_load_end;
    loop_post_task(load->loop, &load->task);
    atomic_fetch_sub(load->loop->tasks_pending, 1);
    uv_async_send(&load->loop->wake);
}

void loop_start_loads(struct loop *loop)
{
    struct replica *replica;
    while ((replica = host_take_load(loop->host)) != NULL) {
        struct loop_load *load = memory_alloc(sizeof *load);
        *load = (struct loop_load){.loop = loop,
                                   .replica = replica,
                                   .shard_id = replica_shard_id(replica),
                                   .replica_id = replica_id(replica),
                                   .started_us = system_clock_monotonic_us()};
        atomic_fetch_add(loop->tasks_pending,
                         1); /* the runtime does not stop before it */
        int failed = uv_queue_work(&loop->uv, &load->work, loop_load_run, loop_load_done);
        ASSERT(failed == 0);
    }
}

static void loop_free_run(uv_work_t *work)
{
    thread_lower_priority();
    replica_free_machine(work->data);
}

static void loop_free_done(uv_work_t *work, int status)
{
    ASSERT(status == 0);
    free(work);
}

/* The libuv loop does not end while the work is queued. */
void loop_free_machine(void *context, struct machine *machine)
{
    struct loop *loop = context;
    uv_work_t *work = memory_zalloc(sizeof *work);
    work->data = machine;
    int failed = uv_queue_work(&loop->uv, work, loop_free_run, loop_free_done);
    ASSERT(failed == 0);
}

/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the jobs that reads leave (read_job.h), and brings the reads back to their loop. */
#include <stdlib.h>

#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct loop_job {
    struct runtime_job job;
    uv_work_t work;
    struct runtime_task task;
    struct loop *loop;
    struct shard_call *call;
};

static void loop_job_end(struct runtime_task *task, struct moment now)
{
    struct loop_job *job = CONTAINER_OF(task, struct loop_job, task);
    host_end_job(job->loop->host, now, job->call);
    free(job);
}

static bool loop_job_run(struct runtime_job *pooled)
{
    struct loop_job *job = CONTAINER_OF(pooled, struct loop_job, job);
    host_run_job(system_clock_now(), job->call);
    loop_post_task(job->loop, &job->task);
    return true;
}

static void loop_digest_run(uv_work_t *work)
{
    host_run_job(system_clock_now(), CONTAINER_OF(work, struct loop_job, work)->call);
}

/* On the loop's thread, but outside a turn. */
static void loop_digest_done(uv_work_t *work, int status)
{
    struct loop_job *job = CONTAINER_OF(work, struct loop_job, work);
    ASSERT(status == 0);
    loop_post_task(job->loop, &job->task);
    atomic_fetch_sub(job->loop->tasks_pending, 1);
    uv_async_send(&job->loop->wake);
}

/* A digest runs in libuv's pool. It can take seconds, which other jobs cannot wait, and its shard's
 * writes wait for it, so it must not queue behind them. */
void loop_start_jobs(struct loop *loop)
{
    struct shard_call *call;
    while ((call = host_take_job(loop->host)) != NULL) {
        struct loop_job *job = memory_alloc(sizeof *job);
        *job = (struct loop_job){.job.run = loop_job_run,
                                 .task.run = loop_job_end,
                                 .loop = loop,
                                 .call = call};
        if (call->query->kind != REPLICA_QUERY_DIGEST) {
            runtime_offload(loop->runtime, &job->job);
            continue;
        }
        atomic_fetch_add(loop->tasks_pending, 1);
        int failed =
            uv_queue_work(&loop->uv, &job->work, loop_digest_run, loop_digest_done);
        ASSERT(failed == 0);
    }
}

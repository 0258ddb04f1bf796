/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps of a run that are too long for its home loop. A job counts as an open ask, which keeps
 * the run's memory, and returns to the loop as a task.
 */
#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_reply.h"
#include "server/service/recommend/recommend_run_private.h"
#include "shard/base/working_memory.h"

enum {
    JOB_REASON_BYTES = 64,
    JOB_ON_LOOP_BYTES_MAX = 256
                            << 10, /* of names and of reasons by rules and preferences */
};

static void job_begin(struct recommend_run *run, bool (*work)(struct runtime_job *job))
{
    run->asks_open++;
    run->job_status = STATUS_OK;
    run->job.run = work;
    runtime_offload(run->edge.service->runtime, &run->job);
}

static bool job_end(struct recommend_run *run,
                    void (*back)(struct runtime_task *task, struct moment now))
{
    run->job_back.run = back;
    runtime_post_paced(run->edge.service->runtime, run->home, &run->job_back);
    return true;
}

/* --- The flow's work ------------------------------------------------------------------- */

static void work_back(struct runtime_task *task, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(task, struct recommend_run, job_back);
    run->asks_open--;
    run->working = false;
    if (run->job_status != STATUS_OK) {
        recommend_flow_abort(&run->flow, run->job_status);
    } else {
        recommend_flow_resume(&run->flow, now);
    }
    recommend_run_go_on(run, now);
}

static bool work_slice(struct runtime_job *job)
{
    struct recommend_run *run = CONTAINER_OF(job, struct recommend_run, job);
    if (rpc_call_cancelled(run->caller)) {
        run->job_status = STATUS_OUTCOME_UNKNOWN;
    } else if (!recommend_flow_work(&run->flow, &run->job_arena)) {
        return false;
    }
    return job_end(run, work_back);
}

void recommend_job_work(struct recommend_run *run)
{
    run->working = true;
    runtime_timer_clear(run->edge.service->runtime, run->home, &run->timer);
    job_begin(run, work_slice);
}

/* --- The response ---------------------------------------------------------------------- */

static void items_back(struct runtime_task *task, struct moment now)
{
    struct recommend_run *run = CONTAINER_OF(task, struct recommend_run, job_back);
    run->flow.status = run->job_status;
    run->finish(run);
    run->asks_open--;
    recommend_run_go_on(run, now);
}

static bool items_build(struct runtime_job *job)
{
    struct recommend_run *run = CONTAINER_OF(job, struct recommend_run, job);
    struct reply reply = {.arena = run->items_arena};
    if (!working_memory_keeps(reply.arena->request, JOB_ON_LOOP_BYTES_MAX)) {
        run->job_status = STATUS_OVERLOADED;
    } else {
        recommend_reply_prepare(run, &reply);
        run->job_status = reply.failed ? STATUS_TOO_LARGE : STATUS_OK;
    }
    return job_end(run, items_back);
}

void recommend_job_finish(struct recommend_run *run)
{
    const struct recommend_flow *flow = &run->flow;
    size_t bytes = 0;
    for (uint32_t i = 0; i < flow->answer.count; i++) {
        const struct recommend_shown *shown = &flow->answer.items[i];
        size_t reasons =
            shown->verdict.rule_count + (size_t)__builtin_popcount(shown->favours);
        bytes += reasons * JOB_REASON_BYTES;
        bytes += shown->stock != NULL && shown->stock->sku != NULL
                     ? shown->stock->sku->name.size
                     : 0;
    }
    if (bytes > JOB_ON_LOOP_BYTES_MAX && flow->status == STATUS_OK &&
        run->items_arena != NULL) {
        job_begin(run, items_build);
    } else {
        run->finish(run);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps reads from delaying writes. Each turn of a loop gives LOOP_PACE_US to bulk reads and as
 * much to the steps of coordinators, so a write waits for a few of them however many are queued.
 */
#include "server/runtime/loop_travel.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"

enum {
    LOOP_PACE_US = 500, /* after which no further read or step is begun */
    LOOP_CPU_PERIOD_US = 10 * 1000 * 1000,
    LOOP_SHARE_STEP_US =
        100 * 1000, /* keeps the loops from writing one cache line in every turn */
};

void runtime_post_paced(struct runtime *runtime, unsigned loop, struct runtime_task *task)
{
    ASSERT(loop < runtime->loop_count);
    atomic_fetch_add(&runtime->tasks_pending, 1);
    if (mailbox_post(&runtime->loops[loop].paced_tasks, &task->node)) {
        loop_wake(&runtime->loops[loop]);
    }
}

void runtime_offload(struct runtime *runtime, struct runtime_job *job)
{
    job_pool_post(&runtime->job_pool, job);
}

void loop_run_paced_tasks(struct loop *loop, struct moment now)
{
    bool resumes = loop->paced_next != NULL;
    if (!resumes) {
        loop->paced_next = mailbox_take(&loop->paced_tasks);
    }
    if (loop->paced_next == NULL) {
        return;
    }
    loop_flush(loop);
    uint64_t until_us = system_clock_monotonic_us() + LOOP_PACE_US;
    do {
        struct runtime_task *task =
            CONTAINER_OF(loop->paced_next, struct runtime_task, node);
        loop->paced_next = loop->paced_next->next;
        task->run(task, now);
        atomic_fetch_sub(loop->tasks_pending, 1);
    } while (loop->paced_next != NULL && system_clock_monotonic_us() < until_us);
    /* The wake-up of what was posted meanwhile may have been spent on this turn. */
    loop->again = loop->again || resumes || loop->paced_next != NULL;
}

void loop_serve_paced_reads(struct loop *loop, struct moment now)
{
    if (host_has_paced(loop->host) || loop->multi_ready_count > 0) {
        loop_flush(loop);
    }
    struct moment later = {.monotonic_us = system_clock_monotonic_us(),
                           .wall_ms = now.wall_ms};
    uint64_t until_us = later.monotonic_us + LOOP_PACE_US;
    for (;;) {
        bool served = host_serve_paced(loop->host, now);
        if (!loop_serve_multi(loop, later) && !served) {
            return;
        }
        later.monotonic_us = system_clock_monotonic_us();
        if (later.monotonic_us >= until_us) {
            loop->again = true;
            return;
        }
    }
}

static void loop_share_checkouts(struct loop *loop)
{
    const uint64_t shared_us =
        atomic_load_explicit(&loop->runtime->narrow_until_us, memory_order_relaxed);
    const uint64_t own_us = host_share_checkouts(loop->host, shared_us);
    if (own_us > shared_us + LOOP_SHARE_STEP_US) {
        atomic_store_explicit(&loop->runtime->narrow_until_us, own_us,
                              memory_order_relaxed);
    }
}

static void loop_measure_cpu(struct loop *loop, uint64_t now_us)
{
    if (now_us >= loop->period_us + LOOP_CPU_PERIOD_US) {
        const uint64_t cpu_us = system_clock_thread_cpu_us();
        loop->cpu_percent =
            (uint32_t)(100 * (cpu_us - loop->period_cpu_us) / (now_us - loop->period_us));
        loop->period_us = now_us;
        loop->period_cpu_us = cpu_us;
    }
}

uint32_t runtime_loop_cpu_percent(const struct runtime *runtime, unsigned loop)
{
    return runtime->loops[loop].cpu_percent;
}

void loop_note_turn(struct loop *loop, uint64_t begin_us, uint64_t end_us)
{
    const uint64_t took_us = end_us - begin_us;
    loop_share_checkouts(loop);
    loop_measure_cpu(loop, end_us);
    metric_observe_us(METRIC_LOOP_TURN, took_us);
    if (took_us > atomic_load_explicit(&loop->longest_turn_us, memory_order_relaxed)) {
        atomic_store_explicit(&loop->longest_turn_us, took_us, memory_order_relaxed);
    }
}

uint64_t runtime_take_longest_turn_us(struct runtime *runtime)
{
    uint64_t longest_us = 0;
    for (unsigned i = 0; i < runtime->loop_count; i++) {
        uint64_t took_us = atomic_exchange(&runtime->loops[i].longest_turn_us, 0);
        longest_us = took_us > longest_us ? took_us : longest_us;
    }
    return longest_us;
}

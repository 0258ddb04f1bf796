/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"
#include "tests/unit/runtime/runtime_world.h"

static struct runtime_world world;

/* Work that repeats itself until it is told to stop. */
static struct endless {
    struct runtime_task task;
    struct runtime_job job;
    _Atomic(bool) stops;
    sem_t ended;
} endless;

static void endless_step(struct runtime_task *task, struct moment now)
{
    (void)now;
    if (endless.stops) {
        sem_post(&endless.ended);
    } else {
        runtime_post_paced(world.runtime, 0, task);
    }
}

static bool endless_slice(struct runtime_job *job)
{
    (void)job;
    return endless.stops && sem_post(&endless.ended) == 0;
}

static bool stop_endless(struct runtime_job *job)
{
    (void)job;
    endless.stops = true;
    return true;
}

TEST(pace, endless_steps_and_jobs_hold_up_neither_a_write_nor_another_job)
{
    static const char *const skus[] = {"A"};
    static struct runtime_job stopper = {.run = stop_endless};
    runtime_world_open(&world, 1, 1, 1);
    runtime_world_start(&world);
    endless.task.run = endless_step;
    endless.job.run = endless_slice;
    EXPECT_EQ(sem_init(&endless.ended, 0, 0), 0);
    runtime_post_paced(world.runtime, 0, &endless.task);
    runtime_offload(world.runtime, &endless.job);
    runtime_world_stock(&world, skus, 1);
    runtime_offload(world.runtime, &stopper);
    for (unsigned ended = 0; ended < 2;) {
        ended += sem_wait(&endless.ended) == 0;
    }
    EXPECT(runtime_take_longest_turn_us(world.runtime) > 0);
    runtime_world_stop(&world);
    runtime_world_close(&world);
}

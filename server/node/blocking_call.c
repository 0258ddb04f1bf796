/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/blocking_call.h"

#include <semaphore.h>

#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"

struct blocking_call {
    struct shard_call call;
    sem_t done;
};

static void blocking_call_done(struct shard_call *call)
{
    sem_post(&CONTAINER_OF(call, struct blocking_call, call)->done);
}

enum status blocking_call(struct runtime *runtime, const struct shard_call *call,
                          uint32_t timeout_ms)
{
    struct blocking_call waiting = {.call = *call};
    int failed = sem_init(&waiting.done, 0, 0);
    ASSERT(failed == 0);
    waiting.call.deadline_us = system_clock_monotonic_us() + (uint64_t)timeout_ms * 1000;
    waiting.call.done = blocking_call_done;
    enum status status = runtime_submit(runtime, &waiting.call);
    if (status == STATUS_OK) {
        while (sem_wait(&waiting.done) != 0) {
        }
        status = waiting.call.status;
    }
    sem_destroy(&waiting.done);
    return status;
}

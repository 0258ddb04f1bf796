/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/query/read_job.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/working_memory.h"

enum {
    JOB_WAITING_BYTES = 256 << 10, /* a copied block, and what its cursor pins */
};

void *read_job_new(size_t size, const struct read_job *callbacks,
                   const struct read_result *result)
{
    struct read_job *job = memory_zalloc(size);
    *job = *callbacks;
    job->status = STATUS_OUTCOME_UNKNOWN;
    arena_init(&job->arena, NULL, 0, 0);
    if (result->arena != NULL && result->arena->charged) {
        arena_charge(&job->arena, result->arena->request);
    }
    return job;
}

void read_job_free(struct read_job *job)
{
    job->close(job);
    arena_close(&job->arena);
    free(job);
}

enum status read_job_finish(struct read_job *job, enum status status, bool is_long,
                            struct read_result *result)
{
    if (status == STATUS_OK && !(is_long && result->may_defer)) {
        status = job->run(job, result->arena, &result->response);
        status = status == STATUS_OK && job->resume != NULL ? job->resume(job) : status;
    } else if (status == STATUS_OK) {
        if (!job->arena.charged ||
            working_memory_keeps(job->arena.request, JOB_WAITING_BYTES)) {
            result->job = job;
            return STATUS_OK;
        }
        status = STATUS_OVERLOADED;
    }
    read_job_free(job);
    return status;
}

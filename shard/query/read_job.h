/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rest of a read that would hold a shard loop for too long. The read copies what it needs from
 * the shard, such as a history (history_walk.h), and leaves a job. The host has another thread
 * run it, and then ends the read with the stamp of the state that was copied.
 */
#ifndef SOUK_SHARD_QUERY_READ_JOB_H
#define SOUK_SHARD_QUERY_READ_JOB_H

#include "shard/base/arena.h"
#include "shard/base/status.h"

struct machine;

struct read_job {
    /* Any thread. Packs the response into `arena`. */
    enum status (*run)(struct read_job *job, struct arena *arena,
                       struct slice *out_response);
    /* NULL, or the job has no response: this completes the read's answer, on the shard's thread.
     * It is left out if `machine` has been replaced. */
    enum status (*resume)(struct read_job *job);
    struct machine *machine;
    /* The shard's thread, whether or not it ran. The shard may be gone. */
    void (*close)(struct read_job *job);
    struct arena arena; /* for its work; has no limit, and counts as working memory */
    struct slice response;
    enum status status;
};

/* Where a read of a shard puts its result. */
struct read_result {
    struct arena *arena;
    bool may_defer;
    struct slice response; /* out, unless there is a job */
    struct read_job *job;  /* out */
};

/* A zeroed struct of `size` bytes that begins with a job. */
void *read_job_new(size_t size, const struct read_job *callbacks,
                   const struct read_result *result);
void read_job_free(struct read_job *job);
/* Takes a job that has come so far with `status`. Runs it now, or leaves it in the result if it is
 * long and that is allowed. OVERLOADED: working memory has no room for it to wait. */
MUST_USE enum status read_job_finish(struct read_job *job, enum status status,
                                     bool is_long, struct read_result *result);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The threads that run jobs (runtime_offload). Jobs take turns slice by slice, and new jobs get
 * every other turn, so that long jobs barely delay a short one. Each job is part of a request, so
 * admission control bounds their number.
 */
#ifndef SOUK_SERVER_RUNTIME_JOB_POOL_H
#define SOUK_SERVER_RUNTIME_JOB_POOL_H

#include <pthread.h>

#include "server/runtime/runtime.h"

struct job_pool {
    pthread_mutex_t lock; /* guards the queues and the two flags */
    pthread_cond_t changed;
    struct list fresh;
    struct list begun;
    bool begun_next;
    bool stopping;
    _Atomic(size_t) *pending; /* counts the jobs that have not ended */
    pthread_t *threads;
    unsigned thread_count;
};

void job_pool_start(struct job_pool *pool, unsigned thread_count,
                    _Atomic(size_t) *pending);
/* Finishes the jobs and joins the threads. */
void job_pool_stop(struct job_pool *pool);
/* Any thread. */
void job_pool_post(struct job_pool *pool, struct runtime_job *job);

#endif

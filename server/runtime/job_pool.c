/* SPDX-License-Identifier: Apache-2.0 */
#include "server/runtime/job_pool.h"

#include <stdio.h>
#include <stdlib.h>

#include "server/runtime/thread.h"
#include "shard/base/assert.h"
#include "shard/base/deferred.h"
#include "shard/base/memory.h"

enum {
    JOB_POOL_NAME_BYTES = 16,
};

/* With the lock held. NULL when the pool stops. */
static struct runtime_job *job_pool_take(struct job_pool *pool)
{
    while (list_empty(&pool->fresh) && list_empty(&pool->begun)) {
        if (pool->stopping) {
            return NULL;
        }
        pthread_cond_wait(&pool->changed, &pool->lock);
    }
    bool begun =
        list_empty(&pool->fresh) || (pool->begun_next && !list_empty(&pool->begun));
    struct list *link = list_pop(begun ? &pool->begun : &pool->fresh);
    pool->begun_next = !begun;
    return LIST_ENTRY(link, struct runtime_job, link);
}

static void *job_pool_run(void *context)
{
    struct job_pool *pool = context;
    struct runtime_job *job;
    pthread_mutex_lock(&pool->lock);
    while ((job = job_pool_take(pool)) != NULL) {
        pthread_mutex_unlock(&pool->lock);
        deferred_scope_begin();
        bool ended = job->run(job);
        deferred_scope_end();
        pthread_mutex_lock(&pool->lock);
        if (ended) {
            atomic_fetch_sub(pool->pending, 1);
        } else {
            list_append(&pool->begun, &job->link);
        }
    }
    pthread_mutex_unlock(&pool->lock);
    return NULL;
}

void job_pool_start(struct job_pool *pool, unsigned thread_count,
                    _Atomic(size_t) *pending)
{
    ASSERT(thread_count > 0);
    *pool = (struct job_pool){.pending = pending, .thread_count = thread_count};
    ASSERT(pthread_mutex_init(&pool->lock, NULL) == 0);
    ASSERT(pthread_cond_init(&pool->changed, NULL) == 0);
    list_init(&pool->fresh);
    list_init(&pool->begun);
    pool->threads = memory_zalloc(thread_count * sizeof *pool->threads);
    for (unsigned i = 0; i < thread_count; i++) {
        char name[JOB_POOL_NAME_BYTES];
        (void)snprintf(name, sizeof name, "souk-job-%u", i % 100);
        thread_start(&pool->threads[i], name, job_pool_run, pool);
    }
}

void job_pool_stop(struct job_pool *pool)
{
    pthread_mutex_lock(&pool->lock);
    pool->stopping = true;
    pthread_cond_broadcast(&pool->changed);
    pthread_mutex_unlock(&pool->lock);
    for (unsigned i = 0; i < pool->thread_count; i++) {
        pthread_join(pool->threads[i], NULL);
    }
    free(pool->threads);
    pthread_cond_destroy(&pool->changed);
    pthread_mutex_destroy(&pool->lock);
}

void job_pool_post(struct job_pool *pool, struct runtime_job *job)
{
    atomic_fetch_add(pool->pending, 1);
    pthread_mutex_lock(&pool->lock);
    list_append(&pool->fresh, &job->link);
    pthread_cond_signal(&pool->changed);
    pthread_mutex_unlock(&pool->lock);
}
